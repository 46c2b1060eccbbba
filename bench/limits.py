"""Check that `review --fixes` and `what-if` keep their time limits and stay below 2 GB on busy clusters.

    python bench/limits.py --generator busy_cluster.py    four systems, 60 and 300 nodes, seeds 900, 901 and 903
    python bench/limits.py a.json --total-time-limit 20

The generator is called as in bench/fixes.py. The what-if drains the first node, and with --submit it also submits
a copy of the last Job. A command may take its total time limit plus a quarter. Times are CPU seconds of the whole
process. Its deadlines run on the CPU clock too, so that a loaded machine does not shorten the searches.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from fixes import new_job, parse_options, snapshots

MAX_MEGABYTES = 2048
DEFAULT_TOTALS = {"review": 180, "what-if": 90}
"""As stated by --help."""
CAPPED = """
import resource, runpy, time
resource.setrlimit(resource.RLIMIT_CPU, ({seconds}, {seconds}))
resource.setrlimit(resource.RLIMIT_DATA, (4 << 30, 4 << 30))
time.monotonic = time.process_time
runpy.run_module("gangproof", run_name="__main__")
"""


def run(snapshot: Path, limit: float | None, command: str, *options: object) -> bool:
    """Print a row of the table, and return whether the command has answered within its limits."""
    if limit is None:
        limit = DEFAULT_TOTALS[command]
    else:
        options = (*options, "--total-time-limit", limit)
    program = CAPPED.format(seconds=int(3 * limit) + 10)
    arguments = [sys.executable, "-c", program, command, str(snapshot), "--json", *map(str, options)]
    with subprocess.Popen(arguments, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    seconds, megabytes, code = usage.ru_utime + usage.ru_stime, usage.ru_maxrss >> 10, os.waitstatus_to_exitcode(status)
    print(f"| {snapshot.stem} | {command} | {seconds:.1f} s | {limit:g} s | {megabytes} MB | {code} |", flush=True)
    return code in (0, 1, 3) and seconds <= 1.25 * limit and megabytes < MAX_MEGABYTES


def measure(snapshot: Path, limit: float | None, *, submits: bool) -> bool:
    """Run both commands on one snapshot."""
    node = next(each for each in json.loads(snapshot.read_text())["items"] if each["kind"] == "Node")
    question = ["--drain", node["metadata"]["name"]]
    with tempfile.TemporaryDirectory() as scratch:
        if submits:
            manifest = Path(scratch, "job.json")
            manifest.write_text(json.dumps(new_job(snapshot)))
            question += ["--submit", manifest]
        is_kept = run(snapshot, limit, "review", "--fixes", Path(scratch, "fixes"), "-o", Path(scratch, "report.html"))
        return run(snapshot, limit, "what-if", *question) and is_kept


def main() -> None:
    """Measure each snapshot. Exit with 1 if a command exceeds a limit."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--total-time-limit", type=float, help="default: that of each command")
    parser.add_argument("--submit", action="store_true")
    options = parse_options(parser)
    print("| Cluster | Command | CPU | Total limit | Memory | Exit status |")
    with tempfile.TemporaryDirectory() as scratch:
        found = snapshots(options, Path(scratch), nodes=[60, 300], seeds=[900, 901, 903])
        results = [measure(each, options.total_time_limit, submits=options.submit) for each in found]
    sys.exit(not all(results))


if __name__ == "__main__":
    main()
