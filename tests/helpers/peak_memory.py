"""Measures the memory of a command.

On Linux a new process inherits the peak of the one that starts it, and pytest's can exceed the limit under test. So a
small Python process starts the command, and reports on it.
"""

import subprocess
import sys
from pathlib import Path

_LAUNCHER = """
import resource, subprocess, sys
status = subprocess.call(sys.argv[1:])
print()
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss, end="")
sys.exit(status)
"""


def output_and_kilobytes(command: list[str], cwd: Path) -> tuple[str, int]:
    """Run a command that must succeed. Return what it printed, and the peak memory of its largest process."""
    run = subprocess.run(
        [sys.executable, "-c", _LAUNCHER, *command], stdout=subprocess.PIPE, cwd=cwd, text=True, check=False
    )
    printed, _, peak = run.stdout.rpartition("\n")
    assert run.returncode == 0, printed
    return printed, int(peak) // (1024 if sys.platform == "darwin" else 1)
