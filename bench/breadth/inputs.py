"""Writes the files that the rows read. The specs are a bundled example and three edits, so a seed changes only data."""

import json
import math
import random
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

import yaml

from bench import load
from bench.breadth.busy_cluster import BusyCluster
from bench.breadth.rows import flawed_gang, long_run

KUBECTL = r"""#!/bin/sh
case $1 in
    api-resources) printf 'nodes v1 false Node\npods v1 true Pod\n';;
    get) cat "$2.json";;
    *) echo bench;;
esac
"""
"""A stand-in, so that `snapshot` contacts no cluster."""
EDITS = {
    "design.py": {},
    "stuck.py": {"used() + gang_size[a] <= quota": "used() + gang_size[a] < quota"},
    "patient.py": {"is_not_needed=": "is_not_needed=all(phase[a] != Phase.ACCEPTED for a in App) and "},
    "overfull.py": {"gang_size[a] <= quota and ": "", "fits_quota=used() + gang_size[a] <= quota, ": ""},
}
WITHOUT_QUOTA = """import gangproof


def without_quota(**sizes):
    return gangproof.vary("gang", **sizes).drop_guard("allocate", "total() < quota")
"""
"""A spec with the flaw of the driver OverQuota."""
GPUS_PER_JOB = {1: 1411, 2: 273, 4: 772, 8: 611, 16: 106, 32: 5}
"""The number of jobs of each size in two Philly traces."""


def write_inputs(folder: Path, work: int, seed: int, gangproof: Path) -> None:
    """Create the folder, with every input for this amount of work."""
    folder.mkdir(parents=True)

    def run(arguments: str) -> None:
        done = subprocess.run([gangproof, *arguments.split()], cwd=folder, capture_output=True, text=True, check=False)
        if done.returncode not in (0, 1, 3):
            raise SystemExit(f"gangproof {arguments}: {done.stderr}")

    for name in ("reservation", "own-driver", "scenarios"):
        run(f"example {name}")
    _write_specs(folder)
    run(f"check overfull.py {long_run(work)} --trace-format itf --trace run.itf.json")
    (folder / "without_quota.py").write_text(WITHOUT_QUOTA)
    run(f"check {flawed_gang(work)} --only quota_never_exceeded --trace-format itf --trace flaw.json")
    run("prove gang --certificate proof.smt2")
    _write_lines(folder / "log.jsonl", _log(apps=4 * work))
    scenario = json.loads((folder / "scenarios/yunikorn.json").read_text())["scenarios"][0]
    (folder / "scenarios.json").write_text(json.dumps([scenario | {"id": f"s{i}"} for i in range(100 * work)]))
    _write_lines(folder / "table.csv", _table(40 * work, random.Random(seed)))
    _write_lines(folder / "nodes.csv", ["name,gpus,cpus", *(f"n{i},8,96" for i in range(24 * work))])
    (folder / "trace").mkdir()
    _write_lines(folder / "trace/jobs.csv", _trace(1000 * work, random.Random(seed)))
    _write_clusters(folder, 30 * work, seed)
    run("place table.csv --nodes nodes.csv --steps 100")  # compiles the solver, once for an installation


def _write_lines(path: Path, lines: Iterable[str]) -> None:
    path.write_text("".join(f"{line}\n" for line in lines))


def _write_specs(folder: Path) -> None:
    for name, edits in EDITS.items():
        text = (folder / "reservation/design.py").read_text()
        for old, new in edits.items():
            if old not in text:
                raise SystemExit(f"the example reservation no longer has {old!r}")
            text = text.replace(old, new)
        (folder / name).write_text(text)


def _log(apps: int) -> Iterator[str]:
    for app in range(apps):
        for action in ["submit", *["allocate"] * 10, *["replace"] * 10, "finish"]:
            yield json.dumps({"action": action, "args": {"a": f"job-{app}"}})


def _table(jobs: int, chance: random.Random) -> Iterator[str]:
    yield "name,members,gpus,cpus"
    for job in range(jobs):
        (members,) = chance.choices((1, 2, 4, 8), (10, 4, 2, 1))
        gpus = chance.choice((1, 1, 2, 4, 8))
        yield f"j{job},{members},{gpus},{gpus * chance.choice((6, 8, 12))}"


def _trace(jobs: int, chance: random.Random) -> Iterator[str]:
    """Jobs of 3.8 GPUs and one hour on average keep 90 % of 128 GPUs busy."""
    yield "name,arrival_ms,duration_ms,members,gpu"
    arrival = 0.0
    for job in range(jobs):
        arrival += chance.expovariate(0.9 * 128 / (3.8 * 3600))
        duration = chance.lognormvariate(math.log(3600) - 1.125, 1.5)
        (members,) = chance.choices(list(GPUS_PER_JOB), list(GPUS_PER_JOB.values()))
        yield f"j{job:06},{int(arrival) * 1000},{int(duration + 1) * 1000},{members},1000"


def _write_clusters(folder: Path, nodes: int, seed: int) -> None:
    blocked = list(BusyCluster(nodes, seed, preempts=False).blocked())
    lists = {
        "cluster.json": blocked,
        "preempting.json": list(BusyCluster(nodes, seed, preempts=True).blocked()),
        "backlog.json": list(BusyCluster(nodes, seed, preempts=seed % 2 == 1).after_some_work_ends()),
        "nodes.json": [item for item in blocked if item["kind"] == "Node"],
        "pods.json": [item for item in blocked if item["kind"] == "Pod"],
    }
    for name, items in lists.items():
        (folder / name).write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    dump = {"apiVersion": "v1", "kind": "List", "items": list(load.cluster(nodes))}
    (folder / "dump.yaml").write_text(yaml.dump(dump, Dumper=yaml.CSafeDumper))
    (folder / "kubectl").write_text(KUBECTL)
    (folder / "kubectl").chmod(0o755)
