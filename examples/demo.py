"""`make demo`: the README's uses, shown with public commands. It fails if a verdict is unexpected."""

import re
import shlex
import shutil
import subprocess
import sys
import textwrap
from pathlib import Path
from typing import NamedTuple

FOLDER = Path("build/demo")
WIDTH = 80
PASSED, VIOLATED = 0, 1
WHOLE = r"(?s).*"
FIRST_PARAGRAPH = r"(.+\n)+"
THREE_PARAGRAPHS = r"((.+\n)+\n){2}(.+\n)+"
VERDICT = r"PASSED.*\n(  .*\n)*"


class Step(NamedTuple):
    """A command, the sentence before it, and the exit status and the words that its result must have."""

    story: str
    command: str
    status: int = PASSED
    words: str = ""
    shown: str = WHOLE
    """A pattern for the part of the result that is printed."""


STEPS = (
    Step(
        "1. A proof. Gangs reserve placeholders under a quota, on instances that come and go. This takes about 20 "
        "seconds.",
        "prove reservation --any",
        words="HOLDS",
    ),
    Step(
        "2. A counterexample. In YuniKorn's design, two queues under one quota let each gang hold a part and wait for "
        "the other. This is the shortest such run.",
        f"check yunikorn capacity=3 queues=two_leaves --trace-format table --html {FOLDER}/blocked.html",
        VIOLATED,
        "VIOLATED: no_starving_gangs",
    ),
    Step(
        "3. Its repair. A gang begins only if the quota covers what others still need.",
        "check yunikorn capacity=3 queues=two_leaves gate=reserves",
        words="HOLDS: every property",
        shown=FIRST_PARAGRAPH,
    ),
    Step(
        "4. Tests of the reference scheduler, on generated events and clusters.",
        "fuzz --spec yunikorn size=3 --driver reference --inputs 5000",
        words="PASSED",
        shown=VERDICT,
    ),
    Step("", "fuzz --policy yunikorn --clusters 100", words="PASSED", shown=VERDICT),
    Step(
        "5. Greedy against optimal. This cluster is yours to edit.",
        f"example eight-shapes {FOLDER}/cluster",
        shown="",
    ),
    Step(
        "",
        f"compare {FOLDER}/cluster --samples 100 --html {FOLDER}/ranking.html",
        words="although all would fit",
        shown=THREE_PARAGRAPHS,
    ),
)
ENDING = f"""
The pictures are in {FOLDER}/blocked.html and {FOLDER}/ranking.html.
To repeat a command and see its whole answer, first run: . .venv/bin/activate
To review a design in a notebook, run: make lab"""


def run(step: Step) -> None:
    """Print the command and its result, and exit if the result is not the expected one."""
    if step.story:
        print(f"\n{textwrap.fill(step.story, WIDTH)}\n")
    lines = textwrap.wrap(f"$ gangproof {step.command}", WIDTH - 2, subsequent_indent="    ", break_on_hyphens=False)
    print(" \\\n".join(lines), flush=True)
    command = [sys.executable, "-m", "gangproof", *shlex.split(step.command)]
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    shown = re.search(step.shown, result.stdout)
    if result.returncode != step.status or shown is None or step.words not in shown[0]:
        print(result.stdout, flush=True)
        sys.exit(f"The demo failed: expected exit status {step.status} and {step.words!r}, got {result.returncode}.")
    print(shown[0], end="", flush=True)


def main() -> None:
    """Tell the story."""
    shutil.rmtree(FOLDER, ignore_errors=True)
    FOLDER.mkdir(parents=True)
    for step in STEPS:
        run(step)
    print(ENDING)


if __name__ == "__main__":
    main()
