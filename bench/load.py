"""Measure `gangproof schedule` on kubectl dumps against Python's `json.load` of the same file.

    python bench/load.py                       generated dumps of 200 nodes and 5,000 pods
    python bench/load.py --nodes 200 2000      and the growth to 2,000 nodes
    python bench/load.py --dump a.json a.yaml  your own dumps of one cluster; repeat --dump for a larger one

Every figure is of a whole process: the median of its CPU seconds, and its peak memory.
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from bench.usage import usage_of

JSON_LOAD = "import json, sys; json.load(open(sys.argv[1]))"
TO_NATIVE = "import json, sys, reference.manifests as m; print(json.dumps(m.to_native(m.load(sys.argv[1]).cluster)))"
COMPARED_WITH = {"JSON": "json.load", "YAML": "JSON"}
VOLCANO = "scheduling.volcano.sh/v1beta1"
TIME = "2026-01-01T00:00:00Z"


def stored(version: str, kind: str, name: str, **parts: Any) -> dict[str, Any]:
    """Return an object with the metadata that an API server adds."""
    metadata = {"name": name, "uid": f"uid-{name}", "creationTimestamp": TIME, **parts.pop("metadata", {})}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **parts}


def pod(app: str, index: int, cpu: int, node: str | None, is_gang: bool) -> dict[str, Any]:
    """Return a pod of the usual size, about 16 kB as kubectl prints it."""
    name = f"{app}-{index}"
    mounts = [{"name": f"v{i}", "mountPath": f"/mnt/{i}", "readOnly": True} for i in range(7)]
    container = {
        "name": "main",
        "image": "example.test/app:1",
        "env": [{"name": f"OPTION_{i}", "value": f"{name}-value-{i}"} for i in range(45)],
        "resources": {"requests": {"cpu": f"{cpu}m", "memory": "1Gi"}},
        "volumeMounts": mounts,
    }
    spec = {
        "containers": [container],
        "nodeName": node,
        "schedulerName": "volcano" if is_gang else "default-scheduler",
        "tolerations": [{"key": "node.kubernetes.io/not-ready", "operator": "Exists", "effect": "NoExecute"}],
        "volumes": [{"name": each["name"], "configMap": {"name": app, "defaultMode": 420}} for each in mounts],
    }
    conditions = ("Initialized", "Ready", "ContainersReady", "PodScheduled")
    running = {
        "phase": "Running",
        "conditions": [{"type": each, "status": "True", "lastTransitionTime": TIME} for each in conditions],
        "containerStatuses": [{"name": "main", "ready": True, "volumeMounts": [dict(each) for each in mounts]}],
    }
    metadata = {"labels": {"app": app}, "annotations": {"scheduling.k8s.io/group-name": app} if is_gang else {}}
    return stored("v1", "Pod", name, metadata=metadata, spec=spec, status=running if node else {"phase": "Pending"})


def cluster(nodes: int) -> Iterator[dict[str, Any]]:
    """Yield a Volcano cluster with 20 service pods and 5 waiting gang members for each node."""
    for n in range(nodes):
        yield stored("v1", "Node", f"node-{n}", status={"allocatable": {"cpu": "32", "memory": "128Gi", "pods": "110"}})
    for p in range(20 * nodes):
        yield pod(f"service-{p // 8}", p % 8, 100 * (1 + p // 8 % 13), f"node-{p % nodes}", False)
    for q in range(20):
        yield stored(VOLCANO, "Queue", f"team-{q}", spec={"weight": 1 + q % 3})
    for g in range(nodes // 2):
        yield stored(VOLCANO, "PodGroup", f"gang-{g}", spec={"minMember": 10, "queue": f"team-{g % 20}"})
        yield from (pod(f"gang-{g}", i, 1000 * (1 + g % 8), None, True) for i in range(10))


def generate(nodes: int, directory: Path) -> tuple[Path, Path]:
    """Write the cluster as `kubectl get -o json` and `-o yaml` print it."""
    paths = directory / f"{nodes}.json", directory / f"{nodes}.yaml"
    with paths[0].open("w") as as_json, paths[1].open("w") as as_yaml:
        as_json.write('{\n    "apiVersion": "v1",\n    "items": [')
        as_yaml.write("apiVersion: v1\nitems:\n")
        for number, obj in enumerate(cluster(nodes)):
            as_json.write((",\n" if number else "\n") + textwrap.indent(json.dumps(obj, indent=4), " " * 8))
            as_yaml.write(yaml.dump([obj], Dumper=yaml.CSafeDumper))
        as_json.write('\n    ],\n    "kind": "List"\n}\n')
        as_yaml.write("kind: List\n")
    return paths


def run(arguments: list[str | Path]) -> tuple[float, float]:
    """Run Python, and return its CPU seconds and its peak memory in MB."""
    with tempfile.TemporaryFile("w+") as errors:
        usage = usage_of([sys.executable, *arguments], stdout=subprocess.DEVNULL, stderr=errors)
        if usage.status:
            errors.seek(0)
            sys.exit(f"{arguments} failed:\n{errors.read()}")
    return usage.cpu_seconds, usage.peak_bytes / 1e6


def measure(as_json: Path, as_yaml: Path, native: Path, runs: int, first: dict[str, float]) -> dict[str, float]:
    """Print the figures of one cluster, with their growth since the `first` one, and return the times."""
    with native.open("w") as stream:
        subprocess.run([sys.executable, "-c", TO_NATIVE, as_json], stdout=stream, check=True)
    commands: dict[str, list[str | Path]] = {"json.load": ["-c", JSON_LOAD, as_json]}
    for name, path in (("JSON", as_json), ("YAML", as_yaml), ("native", native)):
        commands[name] = ["-m", "gangproof", "schedule", "--json", path]
    rounds = [{name: run(command) for name, command in commands.items()} for _ in range(runs)]
    seconds = {name: statistics.median(each[name][0] for each in rounds) for name in commands}
    print(f"{as_json} ({as_json.stat().st_size / 1e6:.0f} MB)")
    for name in commands:
        line = f"  {name:10}{seconds[name]:7.2f} s {max(each[name][1] for each in rounds):6.0f} MB"
        if first:
            line += f"  {seconds[name] / first[name]:.1f} x the first cluster"
        elif peer := COMPARED_WITH.get(name):
            line += f"  {seconds[name] / seconds[peer]:.2f} x {peer}"
        print(line, flush=True)
    return seconds


def main() -> None:
    """Measure each cluster."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, nargs="+", default=[200])
    parser.add_argument("--dump", type=Path, nargs=2, action="append", metavar=("JSON", "YAML"))
    parser.add_argument("--runs", type=int, default=3, help="runs on the first cluster; the others run once")
    options = parser.parse_args()
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # an installed package is compiled
    first: dict[str, float] = {}
    with tempfile.TemporaryDirectory() as scratch:
        for as_json, as_yaml in options.dump or (generate(nodes, Path(scratch)) for nodes in options.nodes):
            seconds = measure(as_json, as_yaml, Path(scratch, "native.json"), 1 if first else options.runs, first)
            first = first or seconds


if __name__ == "__main__":
    main()
