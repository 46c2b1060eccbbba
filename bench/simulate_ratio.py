"""Measure `gangproof simulate --json` beside another installation such as an earlier release.

    python bench/simulate_ratio.py OTHER/bin/python nodes.csv --trace jobs.csv --policy first-fit

Both run at once on one core, and ours is repeated until the other ends, so that both meet the same load. Times are CPU
seconds of the whole process.
"""

from __future__ import annotations

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor


def simulate(python: str, arguments: list[str]) -> tuple[float, int, object]:
    """Return the CPU seconds and the peak megabytes of one run, and its jobs."""
    with tempfile.TemporaryFile("w+") as output:
        command = [python, "-P", "-m", "gangproof", "simulate", *arguments, "--json"]
        process = subprocess.Popen(command, stdout=output, stderr=subprocess.DEVNULL)
        _, process.returncode, usage = os.wait4(process.pid, 0)
        output.seek(0)
        return usage.ru_utime + usage.ru_stime, usage.ru_maxrss // 1024, hash(str(json.load(output)["jobs"]))


def main() -> None:
    """Print the times, their ratio, and whether every job has the same start and end."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("python", type=os.path.abspath, help="the interpreter of the other installation")
    parser.add_argument("arguments", nargs=argparse.REMAINDER, help="of `gangproof simulate`")
    options = parser.parse_args()
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # an installed package is compiled
    if sys.platform == "linux":
        os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    with ThreadPoolExecutor(1) as pool:
        pending = pool.submit(simulate, options.python, options.arguments)
        ours = [simulate(sys.executable, options.arguments)]
        while not pending.done():
            ours.append(simulate(sys.executable, options.arguments))
    (other, memory, jobs), own = pending.result(), statistics.mean(run[0] for run in ours)
    print(f"other {other:.1f} s, {memory} MB; this {own:.1f} s, {ours[0][1]} MB; ratio {own / other:.2f}")
    print("the same schedule" if jobs == ours[0][2] else "DIFFERENT schedules")


if __name__ == "__main__":
    main()
