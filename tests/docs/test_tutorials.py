"""The outputs in the introductory pages support their text. test_pages.py checks that they are current."""

import contextlib
import re
import runpy
from pathlib import Path
from typing import Any

import pytest

from tests.helpers.docs.console_blocks import ROOT, Command, File, blocks, renewed, replaced, run, steady

PAGES = (
    "README.md",
    "docs/reference/designs.md",
    "docs/tutorials/verify-invariants.md",
    "docs/tutorials/greedy-and-optimal.md",
    "docs/tutorials/review-a-design.md",
    "docs/tutorials/from-spec-to-code.md",
    "docs/specs/writing-a-spec.md",
    "docs/specs/verifying.md",
    "docs/specs/proving.md",
)


@pytest.fixture(scope="module")
def steps() -> dict[str, list[Command | File]]:
    return {page: blocks((ROOT / page).read_text(encoding="utf-8")) for page in PAGES}


# The text around the outputs relies on these, so updated outputs must keep them.
PROMISED = {
    "gangproof check gangs.py": "VIOLATED: quota_never_exceeded",
    "gangproof prove gangs.py --any": "HOLDS",
    "gangproof compare busy": "16 GPUs",
    "pytest -q test_greedy.py": "1 passed",
    "gangproof prove scheduler.py --any": "HOLDS",
    "gangproof check jobs.py": "HOLDS",
    "gangproof prove pool.py --any": "for any number of jobs, and for every size and quota",
    "gangproof prove cycle.py --any": "HOLDS: within_quota",
    "gangproof prove cycle.py slack=2": "VIOLATED: within_quota",
    "gangproof verify-certificate pool.smt2": "VERIFIED",
    "gangproof check yunikorn queues=two_leaves capacity=3": "queue_has_room",
    "gangproof check mine.py size=2 --only": "HOLDS: one_gang_reserves",
    "gangproof check mine.py size=2 queues=two_leaves": "VIOLATED: one_gang_reserves",
    "gangproof compare cluster --placements": "tune is placed on gpu-1 (2 pods), gpu-2 and gpu-3",
    "gangproof compare cluster --policy mine.py": "reaches the optimum",
    "gangproof compare eight-shapes": "kubernetes leaves 22.9 %",
    "gangproof compare stranded-gpus": "Cordon gpu-2 and gpu-3",
    "gangproof fuzz --policy mine.py": "VIOLATED",
    "gangproof check proposal.py:proposal": "VIOLATED: quota_never_exceeded",
    "gangproof fuzz --spec proposal.py:proposal": "does not take admit(app2)",
    "gangproof fuzz --spec proposal.py:repair": "VIOLATED with size=4",
    "python -m pytest -q test_quota.py": "2 passed",
    "python review.py": "today: HOLDS proposal: VIOLATED",
    "gangproof check my_spec.py:toy slots=2": "HOLDS: every property",
    "gangproof prove my_spec.py:fitting --any --only deadlock_free": "HOLDS: deadlock_free",
}


@pytest.mark.parametrize("beginning", PROMISED)
def test_outputs_support_the_text(steps: dict[str, list[Command | File]], beginning: str) -> None:
    shown = [s for page in steps.values() for s in page if isinstance(s, Command) and ">" not in s.line]
    commands = [command for command in shown if command.line.startswith(beginning)]
    assert PROMISED[beginning] in steady(commands[-1].printed)


def test_the_first_tutorial_gets_each_verdict_that_it_explains(steps: dict[str, list[Command | File]]) -> None:
    commands = [step for step in steps["docs/tutorials/verify-invariants.md"] if isinstance(step, Command)]
    answers = [command.printed for command in commands if command.line.startswith("gangproof check scheduler.py")]
    headlines = [re.search(r"^([A-Z]+): (.*(?:\n .*)*)", answer, re.MULTILINE) for answer in answers]
    assert [headline[1] for headline in headlines] == ["VIOLATED", "VIOLATED", "HOLDS", "VACUOUS"]
    assert "deadlock_free" in headlines[0][2]
    assert "every_gang_finishes" in headlines[1][2]
    assert "time_out(gang2)" in answers[1]
    assert "time_out" in headlines[3][2]


@pytest.mark.parametrize("page", ["README.md", *(page for page in PAGES if "tutorials" in page)])
def test_answers_are_shown_whole(steps: dict[str, list[Command | File]], page: str) -> None:
    lines = [step.line for step in steps[page] if isinstance(step, Command)]
    assert [line for line in lines if line.startswith("gangproof") and "|" in line] == []


@pytest.mark.parametrize("page", PAGES)
def test_lines_fit_a_terminal(steps: dict[str, list[Command | File]], page: str) -> None:
    lines = [line for step in steps[page] if isinstance(step, Command) for line in step.printed.splitlines()]
    # An error message is one line, for programs that collect them. So is a command, which users paste.
    assert [line for line in lines if len(line) > 80 and not line.startswith(("error: ", "  gangproof "))] == []


def review_of(steps: dict[str, list[Command | File]]) -> str:
    files = (step for step in steps["docs/tutorials/review-a-design.md"] if isinstance(step, File))
    *_, review = (file.text for file in files if file.name == "review.py")
    return review


def run_review(text: str, folder: Path) -> dict[str, Any]:
    """Run the tutorial's cells in ``folder``, where they write their comment, and return their variables."""
    (folder / "review.py").write_text(text, encoding="utf-8")
    with contextlib.chdir(folder):
        return runpy.run_path(str(folder / "review.py"))


@pytest.mark.slow
def test_the_cells_of_the_review_support_its_text(steps: dict[str, list[Command | File]], tmp_path) -> None:
    second_flaw = "\nflawed = gangproof.check(proposal, only=['quota_never_exceeded'], **ranges)\n"
    cells = run_review(review_of(steps) + second_flaw, tmp_path)
    comment = (tmp_path / "comment.md").read_text(encoding="utf-8")
    assert all(
        part in comment for part in ("deadlock_free", "| Step |", "cannot happen, because", "gangproof.check(proposal")
    )
    change = cells["change"]
    assert (change.label, change.ranges.covered.searched) == ("HOLDS", 486)
    assert "quota_never_exceeded" in change.healed
    assert "VIOLATED: quota_never_exceeded" in str(cells["flawed"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("right", "wrong"),
    [
        ("fits(promised() + s.size[a])", "fits(s.size[a])"),
        # Nothing gets worse and the proof holds, but the deadlock remains.
        (" and pods <= sum(s.capacity[i] for i in s.Instance)", ""),
    ],
)
def test_the_review_fails_with_a_broken_repair(steps: dict[str, list[Command | File]], right, wrong, tmp_path) -> None:
    with pytest.raises(AssertionError, match="the repair"):
        run_review(review_of(steps).replace(right, wrong), tmp_path)


# ---- the reader of console blocks itself

DOCUMENT = """
```python a.py
def answer():
    return 6 * 9

print(answer())
```
text
```python a.py answer
def answer():
    return 6 * 7
```
```console
$ python a.py
42
$ false
$ echo $?
1
$ ls examples | grep spark; echo "took 1.25 s" >&2
spark-gangs
took 3.50 s
```
"""


def test_blocks_run_in_order_in_one_shell() -> None:
    steps = blocks(DOCUMENT)
    assert steps[1] == File("a.py", "def answer():\n    return 6 * 7\n\nprint(answer())\n")
    printed = run(steps)
    wanted = [step.printed for step in steps if isinstance(step, Command)]
    assert list(map(steady, printed)) == list(map(steady, wanted))
    assert printed[3] == "spark-gangs\ntook 1.25 s\n"


def test_a_changed_output_is_detected() -> None:
    wrong = DOCUMENT.replace("42\n", "41\n")
    printed = run(blocks(wrong))
    wanted = [step.printed for step in blocks(wrong) if isinstance(step, Command)]
    assert [steady(a) == steady(b) for a, b in zip(printed, wanted, strict=True)] == [False, True, True, True]
    assert renewed(wrong) == DOCUMENT


def test_a_block_appends_to_a_file() -> None:
    steps = blocks("```python a.py\na = 1\n```\n```python a.py +\nprint(a)\n```\n")
    assert steps[1] == File("a.py", "a = 1\n\nprint(a)\n")


def test_a_block_goes_above_the_last_return() -> None:
    steps = blocks("```python a.py\ndef f():\n    return a\n```\n```python a.py return\n    a = 1\n```\n")
    assert steps[1] == File("a.py", "def f():\n    a = 1\n\n    return a\n")


def test_replacing_a_missing_function_is_an_error() -> None:
    with pytest.raises(ValueError, match="one function finish, found 0"):
        replaced("def answer():\n    pass\n", "finish", "")


def test_a_block_that_begins_with_output_is_refused() -> None:
    with pytest.raises(ValueError, match="begins with a command"):
        blocks("```console\noutput\n```\n")
