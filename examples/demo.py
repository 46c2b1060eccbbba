"""`make demo`: shows the uses of gangproof with public commands. It fails if a verdict is unexpected."""

import shlex
import shutil
import subprocess
import sys
import textwrap
from pathlib import Path
from typing import NamedTuple

FOLDER = Path("build/demo")
WIDTH = 80
SUCCESS, VIOLATED = 0, 1


class Step(NamedTuple):
    """A command, the paragraph before it, and the exit status that it must have."""

    story: str
    command: str
    status: int = SUCCESS


STEPS = (
    Step(
        "1. Verify invariants. A gang in YuniKorn reserves room with one placeholder for each pod. gangproof tries "
        "every order of events, and finds two gangs that each reserve part of a quota and then wait for each other.",
        f"check yunikorn capacity=3 queues=two_leaves --html {FOLDER}/blocked.html",
        VIOLATED,
    ),
    Step(
        "2. Review a change. With the repair gate=reserves, a gang begins to reserve only if the quota also covers "
        "what the other gangs still need. The same check now passes.",
        "check yunikorn capacity=3 queues=two_leaves gate=reserves",
    ),
    Step(
        "3. Prove a design. A check covers a few gangs and nodes, and a proof covers any number of them. This design "
        "has a quota and an autoscaler. Its proof takes about 20 seconds.",
        "prove reservation --any",
    ),
    Step(
        "4. Compare greedy with optimal. Two jobs run on this cluster, and two wait. gangproof compares the choice of "
        "kube-scheduler with the best placement.",
        f"example busy-cluster {FOLDER}/busy",
    ),
    Step("", f"compare {FOLDER}/busy --policy kubernetes --html {FOLDER}/placements.html"),
    Step(
        "5. Test a scheduler's code. gangproof sends random events to its Python version of YuniKorn, and checks that "
        "the design allows every step.",
        "fuzz --spec yunikorn size=3 --driver reference --inputs 5000",
    ),
)
ENDING = f"""
To see the pictures, open these files in a browser:
  {FOLDER}/blocked.html
  {FOLDER}/placements.html
To run these commands yourself, first run: . .venv/bin/activate
To write a spec of your own, follow docs/tutorials/verify-invariants.md."""


def run(step: Step) -> None:
    """Print the command and its whole answer, and exit if the verdict is not the expected one."""
    if step.story:
        print(f"\n{textwrap.fill(step.story, WIDTH, break_on_hyphens=False)}\n")
    lines = textwrap.wrap(f"$ gangproof {step.command}", WIDTH - 2, subsequent_indent="    ", break_on_hyphens=False)
    print(" \\\n".join(lines), flush=True)
    command = [sys.executable, "-m", "gangproof", *shlex.split(step.command)]
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    print(result.stdout, end="", flush=True)
    if result.returncode != step.status:
        sys.exit(f"The demo failed: this command exited with status {result.returncode} instead of {step.status}.")


def main() -> None:
    """Tell the story."""
    shutil.rmtree(FOLDER, ignore_errors=True)
    FOLDER.mkdir(parents=True)
    for step in STEPS:
        run(step)
    print(ENDING)


if __name__ == "__main__":
    main()
