"""Check that `review --fixes` and `what-if` keep their time limits and stay below 2 GB on busy clusters.

    python bench/limits.py --generator busy_cluster.py    four systems, 60 and 300 nodes, three seeds
    python bench/limits.py a.json --time-limit 4 --check-time-limit 1

The generator is called as in bench/fixes.py. The what-if drains the first node, and gets --check-time-limit. Each
limit applies to one search, so a command may take the sum over its searches, plus a quarter. Times are CPU seconds of
the whole process. Its deadlines run on the CPU clock too, so that a loaded machine does not shorten the searches.
"""

from __future__ import annotations

import argparse
import itertools
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from fixes import SYSTEMS

MAX_MEGABYTES = 2048
REVIEW_SEARCHES = 5
"""Four verdicts, and the outlooks."""
WHAT_IF_SEARCHES = 16
"""Two reviews with their solvers, and four searches for the races of a drain."""
CAPPED = """
import resource, runpy, time
resource.setrlimit(resource.RLIMIT_CPU, ({seconds}, {seconds}))
resource.setrlimit(resource.RLIMIT_DATA, (4 << 30, 4 << 30))
time.monotonic = time.process_time
runpy.run_module("gangproof", run_name="__main__")
"""


def run(snapshot: Path, limit: float, command: str, *options: object) -> bool:
    """Print a row of the table, and return whether the command has answered within its limits."""
    program = CAPPED.format(seconds=int(3 * limit) + 10)
    arguments = [sys.executable, "-c", program, command, str(snapshot), "--json", *map(str, options)]
    with subprocess.Popen(arguments, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    seconds, megabytes, code = usage.ru_utime + usage.ru_stime, usage.ru_maxrss >> 10, os.waitstatus_to_exitcode(status)
    print(f"| {snapshot.stem} | {command} | {seconds:.1f} s | {limit:g} s | {megabytes} MB | {code} |", flush=True)
    return code in (0, 1, 3) and seconds <= 1.25 * limit and megabytes < MAX_MEGABYTES


def measure(snapshot: Path, seconds: float, check_seconds: float) -> bool:
    """Run both commands on one snapshot."""
    node = next(each for each in json.loads(snapshot.read_text())["items"] if each["kind"] == "Node")["metadata"][
        "name"
    ]
    with tempfile.TemporaryDirectory() as scratch:
        files = ("--fixes", Path(scratch, "fixes"), "-o", Path(scratch, "report.html"))
        limits = ("--time-limit", seconds, "--check-time-limit", check_seconds)
        is_kept = run(snapshot, 2 * seconds + REVIEW_SEARCHES * check_seconds, "review", *files, *limits)
    question = ("--drain", node, "--time-limit", check_seconds)
    return run(snapshot, WHAT_IF_SEARCHES * check_seconds, "what-if", *question) and is_kept


def main() -> None:
    """Measure each snapshot. Exit with 1 if a command exceeds a limit."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("snapshots", type=Path, nargs="*")
    parser.add_argument("--generator", type=Path)
    parser.add_argument("--seed", action="append", type=int, help="default: 900, 901 and 903")
    parser.add_argument("--time-limit", type=float, default=60)
    parser.add_argument("--check-time-limit", type=float, default=30)
    options = parser.parse_args()
    if not (options.snapshots or options.generator):
        parser.error("give snapshots or --generator")
    print("| Cluster | Command | CPU | Sum of limits | Memory | Exit status |")
    cases = itertools.product((60, 300), options.seed or (900, 901, 903), SYSTEMS)
    with tempfile.TemporaryDirectory() as scratch:
        snapshots = list(options.snapshots)
        for nodes, seed, system in cases if options.generator else ():
            snapshots.append(path := Path(scratch, f"{system}-{nodes}-{seed}.json"))
            arguments = (options.generator, path, f"--system={system}", f"--nodes={nodes}", f"--seed={seed}")
            subprocess.run([sys.executable, *arguments], check=True, capture_output=True)
        results = [measure(each, options.time_limit, options.check_time_limit) for each in snapshots]
    sys.exit(not all(results))


if __name__ == "__main__":
    main()
