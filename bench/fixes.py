"""Measure `review --fixes` and `what-if` against the plain review of the same snapshot.

    python bench/fixes.py                 generated busy clusters of 60 nodes, under Volcano and Kueue
    python bench/fixes.py a.json b.json   your own snapshots

Times are CPU seconds of the whole process. Both reviews write their page. The what-if submits a renamed copy of the
snapshot's last Job.
"""

from __future__ import annotations

import argparse
import copy
import json
import os
import random
import resource
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

GPU = "nvidia.com/gpu"
TEAMS = 6


def busy_cluster(system: str, nodes: int) -> Iterator[dict[str, Any]]:
    """Yield full nodes of 8 GPUs and a backlog with priorities. Volcano may preempt, and Kueue's quota is too high."""
    draw = random.Random(nodes)

    def obj(
        api: str, kind: str, name: str, metadata: dict[str, Any] | None = None, **members: object
    ) -> dict[str, Any]:
        return {"apiVersion": api, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **members}

    for i in range(nodes):
        yield obj("v1", "Node", f"node-{i}", status={"allocatable": {"cpu": "96", GPU: "8", "pods": "110"}})
    for value in (10, 100):
        yield obj("scheduling.k8s.io/v1", "PriorityClass", f"p{value}", value=value)
    if system == "volcano":
        plugins = [{"name": "priority"}, {"name": "gang", "enablePreemptable": False}, {"name": "predicates"}]
        conf = json.dumps({"actions": "allocate, preempt", "tiers": [{"plugins": plugins}]})
        yield obj("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": conf})
    else:
        yield obj("kueue.x-k8s.io/v1beta2", "ResourceFlavor", "default")
    for team in (f"team-{i}" for i in range(TEAMS)):
        if system == "volcano":
            yield obj("scheduling.volcano.sh/v1beta1", "Queue", team, spec={"weight": 1})
            continue
        flavor = {"name": "default", "resources": [{"name": GPU, "nominalQuota": 12 * nodes // TEAMS}]}
        spec = {"namespaceSelector": {}, "resourceGroups": [{"coveredResources": [GPU], "flavors": [flavor]}]}
        yield obj("kueue.x-k8s.io/v1beta2", "ClusterQueue", team, spec=spec)
        yield obj("kueue.x-k8s.io/v1beta2", "LocalQueue", team, spec={"clusterQueue": team})
    for number in range(nodes):
        name, team, runs = f"job-{number}", f"team-{draw.randrange(TEAMS)}", number < nodes // 2
        size = 4 if runs else draw.choice([2, 4, 8])
        pod: dict[str, Any] = {
            "containers": [{"name": "main", "resources": {"limits": {GPU: "4"}}}],
            "restartPolicy": "Never",
        }
        pod |= {"priorityClassName": draw.choice(["p10", "p100"]), "schedulerName": "volcano" * (system == "volcano")}
        notes = {"scheduling.volcano.sh/queue-name": team, "scheduling.volcano.sh/group-min-member": str(size)}
        own = {"annotations": notes} if system == "volcano" else {"labels": {"kueue.x-k8s.io/queue-name": team}}
        job = {
            "parallelism": size,
            "completions": size,
            "completionMode": "Indexed",
            "template": {"metadata": own, "spec": pod},
        }
        yield obj("batch/v1", "Job", name, own, spec=job)
        for i in range(size if runs else 0):
            metadata = {**own, "ownerReferences": [{"apiVersion": "batch/v1", "kind": "Job", "name": name}]}
            yield obj("v1", "Pod", f"{name}-{i}", metadata, spec={**pod, "nodeName": f"node-{2 * number + i // 2}"})


def new_job(snapshot: Path) -> dict[str, Any]:
    """Return a manifest like the snapshot's last Job that no other object owns."""
    items = json.loads(snapshot.read_text())["items"]
    job = copy.deepcopy([e for e in items if e["kind"] == "Job" and "ownerReferences" not in e["metadata"]][-1])
    old = job["metadata"]["name"]
    kept = {
        key: job["metadata"][key] for key in ("name", "namespace", "labels", "annotations") if key in job["metadata"]
    }
    text = json.dumps({**job, "metadata": kept, "status": None}).replace(f'"{old}"', '"what-if"')
    manifest: dict[str, Any] = json.loads(text)
    return manifest


def run(*arguments: object) -> tuple[float, Any]:
    """Return the CPU seconds and the JSON of one command."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(
        [sys.executable, "-m", "gangproof", *map(str, arguments), "--json"], capture_output=True, check=False
    )
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if done.returncode not in (0, 1, 3):
        sys.exit(done.stderr.decode())
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, json.loads(done.stdout)


def measure(snapshot: Path, scratch: Path) -> str:
    """Return a row of the table."""
    page, manifest = scratch / "report.html", scratch / "job.json"
    manifest.write_text(json.dumps(new_job(snapshot)))
    plain, _ = run("review", snapshot, "-o", page)
    fixing, answer = run("review", snapshot, "-o", page, "--fixes", tempfile.mkdtemp(dir=scratch), "--time-limit", 600)
    asking, _ = run("what-if", snapshot, "--submit", manifest)
    checks = [each for each in answer["fixes"] if each["check"]]
    for each in answer["fixes"][:5]:
        best = each["alternatives"][0]["changes"] if each["alternatives"] else each["why_none"]
        print(f"  {each['check'] or each['gangs'][0]}: {str(best)[:300]}", file=sys.stderr)
    fixed = sum(bool(each["alternatives"]) for each in checks)
    explained = sum(each["complete"] and not each["alternatives"] for each in checks)
    return (
        f"| {snapshot.stem} | {plain:.1f} s | {fixing / plain:.1f} × | {asking / plain:.2f} × "
        f"| {len(checks)} | {fixed} | {explained} |"
    )


def main() -> None:
    """Measure each snapshot."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("snapshots", type=Path, nargs="*")
    parser.add_argument("--nodes", type=int, default=60, help="the size of the generated clusters")
    options = parser.parse_args()
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # an installed package is compiled
    print("| Cluster | Review | With fixes | What-if | Violated checks | Fixed | No fix, with a reason |")
    with tempfile.TemporaryDirectory() as scratch:
        snapshots = list(options.snapshots)
        for system in () if snapshots else ("volcano", "kueue"):
            snapshots.append(path := Path(scratch, f"{system}-{options.nodes}.json"))
            path.write_text(
                json.dumps({"apiVersion": "v1", "kind": "List", "items": list(busy_cluster(system, options.nodes))})
            )
        for each in snapshots:
            print(measure(each, Path(scratch)), flush=True)


if __name__ == "__main__":
    main()
