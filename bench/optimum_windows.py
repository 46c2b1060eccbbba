"""Count the windows of an SWF log on which `gangproof simulate --policy optimal` proves its schedule.

    python bench/optimum_windows.py kth.swf.gz --python OTHER/bin/python

The log is cut into equal parts. Of each, the window with the longest waits under EASY is solved on the idle machine.
Times are CPU seconds of the whole process.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from fractions import Fraction
from pathlib import Path

from reference.cluster import Cluster
from reference.simulation import Job, Workload, make, simulate
from reference.simulation.traces.machine import cluster_of
from reference.simulation.traces.read import read_trace, text_of
from reference.simulation.traces.swf import processors_of


def mean_wait(cluster: Cluster, jobs: tuple[Job, ...]) -> Fraction:
    """Return the mean wait under EASY."""
    waits = simulate(cluster, Workload(jobs), make("easy", cluster)).metrics.wait
    return waits.mean if waits else Fraction(0)


def solve(python: str, processors: int, jobs: Sequence[Job], time_limit: str) -> tuple[float, float]:
    """Return the gap and the CPU seconds. The files are in formats that earlier releases read too."""
    with tempfile.TemporaryDirectory() as folder:
        rows = (f"{job.name},{job.arrival},{job.durations[0]},{job.application.members},1000\n" for job in jobs)
        Path(folder, "jobs.csv").write_text("name,arrival_ms,duration_ms,members,cpu\n" + "".join(rows))
        Path(folder, "nodes.csv").write_text(f"sn,cpu_milli,memory_mib,gpu\nn,{processors}000,1,0\n")
        command = [python, "-m", "gangproof", "simulate", "nodes.csv", "--trace=jobs.csv", "--policy=optimal", "--json"]
        before = sum(os.times()[2:4])
        run = subprocess.run([*command, "--time-limit", time_limit], cwd=folder, capture_output=True, check=False)
        return json.loads(run.stdout)["gap"], sum(os.times()[2:4]) - before


def main() -> None:
    """Print a line for each window."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("log")
    parser.add_argument("--python", type=os.path.abspath, help="the interpreter of an installation to compare with")
    parser.add_argument("--windows", type=int, default=12)
    parser.add_argument("--jobs", type=int, default=20)
    parser.add_argument("--time-limit", default="10")
    options = parser.parse_args()
    processors = processors_of(text_of(options.log).text) or parser.error("the header has no MaxProcs")
    cluster = cluster_of([f"1:cpu={processors}"])
    jobs = read_trace(options.log, cluster).workload.jobs
    windows = [jobs[at : at + options.jobs] for at in range(0, len(jobs) - options.jobs + 1, options.jobs)]
    size = len(windows) // options.windows
    for part in range(options.windows):
        window = max(windows[part * size : (part + 1) * size], key=lambda each: mean_wait(cluster, each))
        runs = (
            solve(each, processors, window, options.time_limit) for each in (sys.executable, options.python) if each
        )
        cells = (f"{f'gap {gap:.1%}' if gap else 'proved'} in {seconds:.1f} s" for gap, seconds in runs)
        print(f"from job {window[0].name}: {'; other: '.join(cells)}", flush=True)


if __name__ == "__main__":
    main()
