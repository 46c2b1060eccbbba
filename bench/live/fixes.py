"""Applies the first fix of a review as its README.txt says, and checks what the fix promised."""

import json
import os
import re
import subprocess
import tempfile
from pathlib import Path
from unittest import mock

import yaml

from bench.live.client import Object, path_of
from bench.live.cluster import LiveCluster
from bench.live.play import Run, UnusableError
from bench.live.score import ask_about
from gangproof.review.fixes.goals import Goal
from gangproof.review.fixes.results import Problem
from gangproof.review.fixes.search import _FixSearch
from reference.parsing.pruning import REMOVED

_STEP = re.compile(r"^  (?:(To your files|By hand): +| +(?=kubectl |sleep ))(.*)", re.MULTILINE)


def apply_first(run: Run, snapshot: Object) -> Object:
    """Return the fix, with the steps that were taken and the error of the one that failed."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "snapshot.json")
        items = ",\n".join(map(json.dumps, snapshot["items"]))
        file.write_text(json.dumps(snapshot | {"items": []}).replace('"items": []', f'"items": [\n{items}\n]') + "\n")
        fix, fixes = _first_fix(file)
        blocks = (fixes / "README.txt").read_text().split("\n\n")
        steps = next(filter(None, map(_STEP.findall, blocks)))
        fix |= {"steps": [text.replace(f"{folder}/", "") for kind, text in steps if kind != "To your files"]}
        try:
            for kind, text in steps:
                if kind == "To your files":
                    _shell(run.cluster, text)
                elif kind == "By hand":
                    _by_hand(run.cluster, snapshot, file.read_text(), text)
                elif " rollout restart " in text:
                    run.cluster.restart()  # the programs are not Deployments here
                elif " rollout status " not in text:
                    _shell(run.cluster, text)
                    run.cluster.sync_files()
        except subprocess.SubprocessError as error:
            return fix | {"error": (getattr(error, "stderr", None) or b"timed out").decode().strip()}
        except RuntimeError as error:  # a program has stopped, such as over its new configuration
            return fix | {"error": str(error)}
    run.adopt_changes()
    return fix


def _first_fix(file: Path) -> tuple[Object, Path]:
    """Return the first fix and its directory. If all gangs only wait, it is the fix that starts the oldest one now."""
    asked: list[str] = []
    solve = _FixSearch.solve
    fixed: list[_FixSearch] = []

    def until_a_fix(search: _FixSearch, goal: Goal) -> Problem:
        """The later problems do not change the first fix, and would take most of the CPU time."""
        if search in fixed:
            return Problem(None, (goal.gang,), only_waits=True)
        problem = solve(search, goal)
        if problem.fixes:
            fixed.append(search)
        return problem

    for fixes in (file.with_name("fixes"), file.with_name("asked")):
        with mock.patch.object(_FixSearch, "solve", until_a_fix):
            answer = ask_about("review", file, "--fixes", fixes, "--skip-waiting", "--time-limit=90", *asked)
        problems = answer["fixes"]
        for problem in problems:
            if problem["alternatives"]:
                return problem["alternatives"][0] | {"asked": bool(asked)}, fixes
        if problems:
            raise UnusableError(f"no fix is proposed: {problems[0]['why_none']}")
        asked = [f"--gang={each['gang']}" for each in ask_about("explain-pending", file)["pending"][:1]]
    raise UnusableError("no fix is needed")


def _shell(cluster: LiveCluster, command: str) -> None:
    environment = os.environ | {"KUBECONFIG": str(cluster.plane.kubeconfig())}
    subprocess.run(["sh", "-c", command], env=environment, check=True, capture_output=True, timeout=90)


def _by_hand(cluster: LiveCluster, snapshot: Object, patched: str, step: str) -> None:
    """Take new nodes, or a configuration that no command may overwrite, from the patched snapshot."""
    objects = []
    while patched := patched.lstrip():
        obj, end = json.JSONDecoder().raw_decode(patched)
        objects += obj.get("items", [obj])
        patched = patched[end:]
    is_growth = step.startswith("add ") and " node" in step
    kind = "Node" if is_growth else "ConfigMap"
    if not (changed := [obj for obj in objects if obj["kind"] == kind and obj not in snapshot["items"]]):
        raise UnusableError(f"a step is by hand: {step}")
    present = {obj["metadata"]["name"] for obj in cluster.client.list("/api/v1/nodes")}
    for obj in changed:
        if not is_growth:
            live = cluster.client.request("GET", path_of(obj))["data"]
            data = {
                key: yaml.safe_dump(_restored(yaml.safe_load(text), yaml.safe_load(live[key])))
                if REMOVED in text
                else text
                for key, text in obj["data"].items()
            }
            cluster.client.request("PATCH", path_of(obj), {"data": data})
        elif obj["metadata"]["name"] not in present:
            cluster.client.create(obj)


def _restored(edited: object, live: object) -> object:
    """Whoever edits a configuration by hand keeps the settings that the snapshot left out."""
    if isinstance(edited, dict) and isinstance(live, dict):
        return {key: _restored(value, live.get(key)) for key, value in edited.items()}
    return live if edited == REMOVED else edited
