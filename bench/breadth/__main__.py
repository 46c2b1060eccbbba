"""Time every feature through each interface, at a usual size and at about ten times the work.

    python -m bench.breadth                                    every row
    python -m bench.breadth 'compare-*' sweep --against VENV   some rows, beside another installation

A row is FEATURE (the command), FEATURE/json, /html or /markdown (the command with that output), or FEATURE/python (a
process that makes the call, and shows the result as a notebook does). Times are CPU seconds, with all child processes.
"?" marks exit status 3, ">" a run that was ended after 60 CPU seconds, and "!" an error. Linux only.
"""

import argparse
import fnmatch
import os
import resource
import shlex
import shutil
import sys
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from bench.breadth.inputs import write_inputs
from bench.breadth.rows import LARGE, USUAL, commands
from bench.usage import usage_of

MAX_CPU_SECONDS = 60
WORK = {"usual": USUAL, "large": LARGE}
ANSWERS = (0, 1, 3, 4)


@dataclass(frozen=True, order=True)
class Run:
    """The CPU time of one command, and the peak memory of its largest process."""

    seconds: float
    megabytes: int
    mark: str

    def __str__(self) -> str:
        return "!" if self.mark == "!" else f"{self.mark}{self.seconds:.2f}"


def _limit_cpu_time() -> None:
    resource.setrlimit(resource.RLIMIT_CPU, (MAX_CPU_SECONDS, MAX_CPU_SECONDS))


def measure(installation: Path, command: Sequence[str], folder: Path) -> Run:
    """Run a program of an installation in the folder of the inputs, whose stand-in for kubectl comes first."""
    shutil.rmtree(folder / "out", ignore_errors=True)
    (folder / "out").mkdir()
    environment = os.environ | {"PATH": f"{folder}{os.pathsep}{os.environ['PATH']}"}
    environment.pop("PYTHONDONTWRITEBYTECODE", None)  # an installed package is compiled
    with (folder / "stdout").open("w") as stdout, (folder / "stderr").open("w") as stderr:
        usage = usage_of(
            [installation / "bin" / command[0], *command[1:]],
            cwd=folder,
            env=environment,
            stdout=stdout,
            stderr=stderr,
            preexec_fn=_limit_cpu_time,
        )
    seconds = usage.cpu_seconds
    errors = (folder / "stderr").read_text()
    if usage.status in ANSWERS and "Traceback" not in errors:
        mark = "?" if usage.status == 3 else ""
    elif seconds > 0.9 * MAX_CPU_SECONDS:
        mark = ">"
    else:
        mark = "!"
        print(f"{installation}: {shlex.join(command)}\n{errors[-400:]}", file=sys.stderr)
    return Run(seconds, usage.peak_bytes >> 20, mark)


def cells(installations: Sequence[Path], command: Sequence[str], folder: Path, repeat: int) -> Iterator[str]:
    """Yield the best time of each installation. They take turns, so that both meet the same load."""
    rounds = [[measure(each, command, folder) for each in installations] for _ in range(repeat)]
    ours, *others = map(min, zip(*rounds, strict=True))
    yield from (str(ours), str(ours.megabytes))
    for other in others:
        yield str(other)
        yield "" if "!" in (ours.mark, other.mark) else f"{other.seconds / ours.seconds:.2f}"


def print_table(options: argparse.Namespace, names: Sequence[str], inputs: Path) -> None:
    """Print one line of Markdown for each row, as soon as it is measured."""
    installations = [Path(sys.prefix), *([options.against.absolute()] if options.against else [])]
    folders = {size: inputs.absolute() / f"seed{options.seed}-work{WORK[size]}" for size in options.sizes}
    for size, folder in folders.items():
        if not folder.exists():  # we can read what an older release writes, so it makes the inputs
            write_inputs(folder, WORK[size], options.seed, installations[-1] / "bin" / "gangproof")
    columns = ["s", "MB", "other s", "speed-up"][: 2 * len(installations)]
    header = ["Row", *(f"{size} {column}" for size in folders for column in columns)]
    print("|", " | ".join(header), "|")
    print("|---|" + "--:|" * len(header[1:]))
    for name in names:
        line = [name]
        for size, folder in folders.items():
            command = commands(WORK[size]).get(name)
            line += cells(installations, command, folder, options.repeat) if command else [""] * len(columns)
        print("|", " | ".join(line), "|", flush=True)


def main() -> None:
    """Measure the selected rows."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", default=["*"], metavar="ROW", help="names, or patterns such as 'diff*'")
    parser.add_argument("--against", type=Path, metavar="VENV", help="the virtual environment of another installation")
    parser.add_argument("--sizes", nargs="+", choices=WORK, default=list(WORK))
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--repeat", type=int, default=1, help="give the best of so many runs")
    parser.add_argument("--commands-only", action="store_true", help="skip the other outputs and the Python calls")
    parser.add_argument("--inputs", type=Path, metavar="DIR", help="keep the inputs here, and use them again")
    parser.add_argument("--list", action="store_true", help="print the commands, and stop")
    options = parser.parse_args()
    names = [name for name in commands(USUAL) if any(fnmatch.fnmatch(name, pattern) for pattern in options.rows)]
    if options.commands_only:
        names = [name for name in names if "/" not in name]
    if not names:
        parser.error("no such row; see --list")
    if options.list:
        for name in names:
            for size in options.sizes:
                if command := commands(WORK[size]).get(name):
                    print(f"{name}, {size}: {shlex.join(command)}")
        return
    with tempfile.TemporaryDirectory() as scratch:
        print_table(options, names, options.inputs or Path(scratch))


if __name__ == "__main__":
    main()
