"""A pytest plugin that puts each test in exactly one suite, and selects among the suites.

A test's measured cost decides its suite. Marks decide for a test that needs an external program or is not measured.
"""

from __future__ import annotations

import subprocess
import zlib
from collections import Counter
from dataclasses import dataclass

import pytest

from tests.helpers import changes, costs, samples

EXTERNAL = ("upstream", "peers", "browser")
KINDS_OF_SLOW = ("sweeps", "samples", "verdicts")
SUITES = ("quick", "extended", "costly", "slow", *KINDS_OF_SLOW, *EXTERNAL)
ADDED_BY_A_CHANGE = ("extended", "costly", "verdicts")
IN_TURNS = ("costly", "verdicts", "samples", "slow")

# CPU seconds. The first two make `make test` take about four minutes on two cores.
QUICK_CASE = 0.2
QUICK_FUNCTION = 2.0
EXTENDED_CASE = 1.0
COSTLY_CASE = 20.0
ESTIMATES = {"quick": 0.1, "extended": 0.7, "verdicts": 2.0, "slow": 6.0, "samples": 6.0}
"""The mean cost of a test in each suite, which stands in until the test is measured."""
CHANGED_SHARE = 2 / 3
"""Of a turn's budget. The rest is kept for the other tests, so that they run even if every commit changes much."""


@dataclass(frozen=True)
class Placed:
    """A test, with its suite and its cost in CPU seconds."""

    item: pytest.Item
    suite: str
    seconds: float

    @property
    def position(self) -> int:
        """A place in the order of the turns that no other test affects."""
        return _position(self.item)


def _position(item: pytest.Item) -> int:
    return zlib.crc32(item.nodeid.encode())


def subsets(items: list[pytest.Item]) -> list[pytest.Item]:
    """Return the tests without the slow cases that a mark `subset` leaves out. Every run keeps the same cases."""
    seen: Counter[str] = Counter()
    left_out = set()
    for item in sorted(items, key=_position):
        if (subset := item.get_closest_marker("subset")) and item.get_closest_marker("slow"):
            row = costs.row_name(item)
            seen[row] += 1
            if seen[row] > subset.args[0]:
                left_out.add(item.nodeid)
    return [item for item in items if item.nodeid not in left_out]


def suite_of(item: pytest.Item, seconds: float | None, cases: int) -> str:
    """Return the suite of a test whose function has ``cases`` cases of ``seconds`` each. None means unmeasured."""
    marks = {mark.name for mark in item.iter_markers()}
    marked = _suite_by_marks(marks)
    if seconds is None or marked in KINDS_OF_SLOW or not marks.isdisjoint(EXTERNAL):
        return marked
    if "quick" in marks or (seconds <= QUICK_CASE and seconds * cases <= QUICK_FUNCTION):
        return "quick"
    if seconds < EXTENDED_CASE:
        return "extended"
    return "costly" if seconds < COSTLY_CASE else "slow"


def _suite_by_marks(marks: set[str]) -> str:
    if "slow" in marks:
        return next((suite for suite in KINDS_OF_SLOW if suite in marks), "slow")
    return next((suite for suite in (*EXTERNAL, "extended") if suite in marks), "quick")


def place(items: list[pytest.Item], measured: dict[str, float]) -> list[Placed]:
    rows = [costs.row_name(item) for item in items]
    cases = Counter(rows)
    tests = []
    for item, row in zip(items, rows, strict=True):
        suite = suite_of(item, measured.get(row), cases[row])
        tests.append(Placed(item, suite, measured.get(row, ESTIMATES.get(suite, 0.0))))
    return tests


def window(tests: list[Placed], turn: int, budget: float) -> list[Placed]:
    """Return tests that cost about ``budget`` together. The next turn goes on where this one ends."""
    total = sum(test.seconds for test in tests)
    start = -turn * budget
    chosen = []
    for test in sorted(tests, key=lambda test: test.position):
        if total <= budget or start % total < budget:
            chosen.append(test)
        start += test.seconds
    return chosen


def is_concerned(test: Placed, concerned: tuple[str, ...]) -> bool:
    return test.suite in ADDED_BY_A_CHANGE and test.item.nodeid.startswith(concerned)


def of_turn(tests: list[Placed], turn: int, budget: float, concerned: tuple[str, ...]) -> list[Placed]:
    """Return the cheap tests, and as many of the costlier ones as fit ``budget``."""
    kept, changed, others = [], [], []
    for test in tests:
        if test.suite in IN_TURNS:
            (changed if is_concerned(test, concerned) else others).append(test)
        elif (mark := test.item.get_closest_marker("turns")) is None or (test.position - turn) % mark.args[0] == 0:
            kept.append(test)
    for_changed = min(budget * CHANGED_SHARE, sum(test.seconds for test in changed))
    return kept + window(changed, turn, for_changed) + window(others, turn, budget - for_changed)


def is_long(test: Placed) -> bool:
    """A long test that starts last leaves the other workers idle."""
    has_more_time = test.suite in ("slow", *KINDS_OF_SLOW) and bool(test.item.get_closest_marker("timeout"))
    return has_more_time or test.seconds >= COSTLY_CASE


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--suite", action="append", choices=SUITES, help="run only this suite; may be repeated")
    parser.addoption("--part", default="0/1", metavar="K/N", help="run only part K of N, counted from 0")
    parser.addoption("--changed-since", metavar="COMMIT", help="add or, with --turn, prefer the tests of what changed")
    parser.addoption("--turn", type=int, metavar="N", help="of the tests that take turns, run those of commit number N")
    parser.addoption("--budget", type=float, default=600, metavar="SECONDS", help="the CPU time of a turn")


def _concerned_tests(commit: str | None) -> tuple[str, ...]:
    try:
        return changes.concerned_tests(changes.changed_files(commit)) if commit else ()
    except subprocess.CalledProcessError:
        raise pytest.UsageError(f"git cannot compare the files with {commit}") from None


def select(tests: list[Placed], config: pytest.Config) -> list[Placed]:
    suites = config.getoption("suite") or SUITES
    concerned = _concerned_tests(config.getoption("changed_since"))
    if (turn := config.getoption("turn")) is None:
        chosen = [test for test in tests if test.suite in suites or is_concerned(test, concerned)]
    else:
        in_suites = [test for test in tests if test.suite in suites]
        chosen = of_turn(in_suites, turn, config.getoption("budget"), concerned)
    part, parts = map(int, config.getoption("part").split("/"))
    return [test for test in chosen if test.position % parts == part % parts]


@pytest.hookimpl(tryfirst=True)  # before -k and -m, which would hide some cases of a function
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    tests = place(items if samples.IS_FULL else subsets(items), costs.read())
    chosen = {test.item for test in select(tests, config)}
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = [test.item for test in sorted(tests, key=lambda test: not is_long(test)) if test.item in chosen]
