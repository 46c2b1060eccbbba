"""Runs the kubectl commands of the findings' pages, and compares their output with what the pages show."""

import os
import re
import shlex
import subprocess
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import yaml

from bench.live.client import Object, path_of
from bench.live.cluster import LiveCluster
from bench.live.situation import Situation

_SPECS = Path(__file__).parents[2] / "specs"
_PATIENCE = 45
"""Seconds for which a command is repeated until it prints the expected output."""


class StepError(Exception):
    """A command failed, or did not print what the page shows."""


@dataclass(frozen=True)
class Step:
    """A command without `output` only has to succeed."""

    command: str
    output: str


def folders(system: str) -> list[Path]:
    """Return the folders of manifests. Each is named like the page beside it."""
    specs = (system, "predicate_cache") if system == "volcano" else (system,)
    return sorted({file.parent for spec in specs for file in (_SPECS / spec).rglob("findings/*/*.yaml")})


def steps(folder: Path) -> list[Step]:
    """Return the commands in the console blocks of a folder's page."""
    page = folder.with_suffix(".md").read_text(encoding="utf-8")
    session = "".join(re.findall(r"^```console\n(.*?)^```", page, re.MULTILINE | re.DOTALL))
    return [Step(*text.split("\n", 1)) for text in re.split(r"^\$ ", session, flags=re.MULTILINE)[1:]]


def reproduce(cluster: LiveCluster, chosen: Sequence[Path]) -> bool:
    """Run the page of each folder, and return whether all went as written."""
    succeeded = True
    for folder in chosen:
        objects = [obj for file in sorted(folder.glob("*.yaml")) for obj in yaml.safe_load_all(file.read_text())]
        try:
            for step in steps(folder):
                if " rollout restart " in step.command:  # the programs are not Deployments here
                    _restart(cluster, objects[0])
                elif " rollout status " not in step.command:
                    _run(cluster, folder, step)
            print(f"{folder.name}: reproduced", flush=True)
        except StepError as error:
            print(f"{folder.name}: NOT reproduced\n{error}", flush=True)
            succeeded = False
        _clear(cluster, objects)
    return succeeded


def _restart(cluster: LiveCluster, config_map: Object) -> None:
    (key,) = config_map["data"]
    configuration = cluster.client.request("GET", path_of(config_map))["data"][key]
    cluster.configure(Situation("finding", [], [], configuration=configuration))


def _run(cluster: LiveCluster, folder: Path, step: Step) -> None:
    log = shlex.quote(str(cluster.plane.log(cluster.programs[0])))
    command = re.sub(r"kubectl logs [^|]*", f"cat {log} ", step.command)
    environment = {name: os.environ[name] for name in ("PATH", "HOME")}
    environment["KUBECONFIG"] = str(cluster.plane.kubeconfig())
    deadline = time.monotonic() + _PATIENCE
    while True:
        result = subprocess.run(
            ["sh", "-c", command], cwd=folder, env=environment, capture_output=True, text=True, check=False, timeout=300
        )
        if result.returncode == 0 and (not step.output or result.stdout.split() == step.output.split()):
            return
        # A webhook refuses an object until its own cache has the queue, so `apply` is repeated too.
        if time.monotonic() > deadline or not (step.output or command.startswith("kubectl apply")):
            raise StepError(f"$ {step.command}\n{result.stdout}{result.stderr}Expected:\n{step.output or 'success'}")
        time.sleep(2)


def _clear(cluster: LiveCluster, objects: list[Object]) -> None:
    for obj in objects:
        if obj["kind"] == "ValidatingAdmissionPolicy":  # it may forbid the deletion of pods
            cluster.delete([obj])
    cluster.clear(Situation("finding", [], [], [obj for obj in objects if obj["kind"] != "ConfigMap"]))
    cluster.client.request("DELETE", "/api/v1/namespaces/default/events")
