"""Measures the time and the peak memory of a command, with all the processes that it starts.

On Linux a new process inherits the peak memory of the one that starts it, and a benchmark that has generated its inputs
is often larger than the command. So a bare Python process of about 10 MB starts the command, and reports on it.
"""

import json
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

_LAUNCHER = """
import os, sys, time
report, *command = sys.argv[1:]
if sys.platform == "linux":
    import ctypes
    ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)  # PR_SET_CHILD_SUBREAPER: workers that outlive the command count too
started, cpu, peak = time.perf_counter(), 0, 0
child = os.posix_spawnp(command[0], command, os.environ)
while True:
    try:
        pid, status, usage = os.wait4(-1, 0)
    except ChildProcessError:
        break
    cpu += usage.ru_utime + usage.ru_stime
    peak = max(peak, usage.ru_maxrss * (1 if sys.platform == "darwin" else 1024))
    if pid == child:
        code, wall = os.waitstatus_to_exitcode(status), time.perf_counter() - started
with open(report, "w") as file:
    print([code, wall, cpu, peak], file=file)
"""


@dataclass(frozen=True)
class Usage:
    """``status`` is negative for a signal. ``peak_bytes`` is that of the largest process."""

    status: int
    wall_seconds: float
    cpu_seconds: float
    peak_bytes: int


def usage_of(command: Sequence[object], **options: Any) -> Usage:
    """Run a command to its end. ``options`` are those of `subprocess.run`."""
    with tempfile.NamedTemporaryFile("r") as report:
        launcher = [sys.executable, "-I", "-S", "-c", _LAUNCHER, report.name]
        subprocess.run([*launcher, *map(str, command)], check=True, **options)
        return Usage(*json.load(report))
