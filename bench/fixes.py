"""Measure `review --fixes` and `what-if` against the plain review of the same busy cluster.

    python bench/fixes.py --generator busy_cluster.py    four systems, 60 nodes, seeds 0 and 1
    python bench/fixes.py a.json b.json

The generator is called as `GENERATOR OUT --system=SYSTEM --nodes=N --seed=SEED`, and writes a snapshot. Times are CPU
seconds of the whole process. Both reviews write their page. The what-if submits a renamed copy of the last Job.
"""

from __future__ import annotations

import argparse
import itertools
import json
import os
import resource
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

SYSTEMS = ("volcano", "yunikorn", "kueue", "kubernetes")
TIME_LIMIT = 1800
"""Wall-clock limits must not cut a search short on a loaded machine."""


def new_job(snapshot: Path) -> dict[str, Any]:
    """Return a manifest like the snapshot's last Job that no other object owns, with its PodGroup."""
    items = json.loads(snapshot.read_text())["items"]
    job = [e for e in items if e["kind"] == "Job" and "ownerReferences" not in e["metadata"]][-1]
    name, namespace = job["metadata"]["name"], job["metadata"].get("namespace")
    groups = (e for e in items if e["kind"] == "PodGroup" and e["metadata"].get("namespace") == namespace)
    copies = []
    for each in (job, *(group for group in groups if group["metadata"]["name"] == name)):
        kept = {k: v for k, v in each["metadata"].items() if k in ("name", "namespace", "labels", "annotations")}
        copies.append(json.loads(json.dumps({**each, "metadata": kept, "status": None}).replace(f'"{name}"', '"new"')))
    return {"apiVersion": "v1", "kind": "List", "items": copies}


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


def measure(snapshot: Path, scratch: Path) -> bool:
    """Print a row of the table, and return whether it meets the targets."""
    manifest = scratch / "job.json"
    manifest.write_text(json.dumps(new_job(snapshot)))
    limit = ("--time-limit", TIME_LIMIT)
    review = ("review", snapshot, "-o", scratch / "report.html", "--check-time-limit", TIME_LIMIT, *limit)
    plain, _ = run(*review)
    fixing, answer = run(*review, "--fixes", tempfile.mkdtemp(dir=scratch))
    asking, asked = run("what-if", snapshot, "--submit", manifest, *limit)
    for each in asked["gangs"]:
        print(f"  what-if: {(each['pending'] or {}).get('outlook', 'starts')}", file=sys.stderr)
    checks = [each for each in answer["fixes"] if each["check"]]
    for each in checks:
        best = ", and ".join(each["alternatives"][0]["changes"]) if each["alternatives"] else each["why_none"]
        print(f"  {each['check']}: {best[:300]}", file=sys.stderr)
    fixed = sum(bool(each["alternatives"]) for each in checks)
    explained = sum(each["complete"] and not each["alternatives"] for each in checks)
    ratios = f"{fixing / plain:.1f} × | {asking / plain:.2f} ×"
    print(f"| {snapshot.stem} | {plain:.1f} s | {ratios} | {len(checks)} | {fixed} | {explained} |", flush=True)
    return fixing <= 5 * plain and asking < plain and fixed + explained == len(checks)


def parse_options(parser: argparse.ArgumentParser) -> argparse.Namespace:
    """Add the options that choose the snapshots, and parse the command line."""
    parser.add_argument("snapshots", type=Path, nargs="*")
    parser.add_argument("--generator", type=Path)
    parser.add_argument("--system", action="append", choices=SYSTEMS, help="default: all")
    parser.add_argument("--nodes", action="append", type=int)
    parser.add_argument("--seed", action="append", type=int)
    options = parser.parse_args()
    if not (options.snapshots or options.generator):
        parser.error("give snapshots or --generator")
    return options


def snapshots(options: argparse.Namespace, scratch: Path, *, nodes: list[int], seeds: list[int]) -> Iterator[Path]:
    """Yield the given snapshots, and then the generated ones. ``nodes`` and ``seeds`` are the defaults."""
    yield from options.snapshots
    if not options.generator:
        return
    for size, seed, system in itertools.product(
        options.nodes or nodes, options.seed or seeds, options.system or SYSTEMS
    ):
        path = scratch / f"{system}-{size}-{seed}.json"
        arguments = (options.generator, path, f"--system={system}", f"--nodes={size}", f"--seed={seed}")
        subprocess.run([sys.executable, *arguments], check=True, capture_output=True)
        yield path


def main() -> None:
    """Measure each snapshot. Exit with 1 if one misses a target."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options = parse_options(parser)
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # an installed package is compiled
    print("| Cluster | Review | With fixes | What-if | Violated checks | Fixed | No fix, with a reason |")
    with tempfile.TemporaryDirectory() as scratch:
        found = snapshots(options, Path(scratch), nodes=[60], seeds=[0, 1])
        results = [measure(each, Path(scratch)) for each in found]
    sys.exit(not all(results))


if __name__ == "__main__":
    main()
