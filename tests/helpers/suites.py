"""A pytest plugin that puts each test in exactly one suite, by its marks alone, and selects among the suites."""

import zlib
from collections import defaultdict

import pytest

from tests.helpers import samples

MARKED = ("slow", "upstream", "peers", "browser", "extended")
"""A test with several of these marks is in the suite of the first."""
SUITES = ("quick", *MARKED)


def assign(items: list[pytest.Item], *, full_samples: bool) -> dict[pytest.Item, str]:
    """Return the suite of each test. A test that the mark `subset` leaves out has none."""
    suites = {item: next(filter(item.get_closest_marker, MARKED), "quick") for item in items}
    for cases in _by_function(suites, "extended"):
        suites.update(dict.fromkeys(set(cases) - _kept(cases), "slow"))
    if not full_samples:
        for cases in _by_function(suites, "slow"):
            for case in _beyond_subset(cases):
                del suites[case]
    return suites


def _by_function(suites: dict[pytest.Item, str], suite: str) -> list[list[pytest.Item]]:
    cases = defaultdict(list)
    for item in suites:
        if suites[item] == suite:
            cases[item.nodeid.partition("[")[0]].append(item)
    return list(cases.values())


def _kept(cases: list[pytest.Item]) -> set[pytest.Item]:
    """The cases of one function that stay in the extended suite.

    `extended(cases=3)` keeps evenly spaced cases, such as numbers 0, 3 and 6 of ten. `extended(only=["kueue"])` keeps
    those whose ID contains one of the texts. If no ID does, all stay, so that renaming a case cannot drop the function.
    """
    options = cases[0].get_closest_marker("extended").kwargs
    named = {case for case in cases for text in options.get("only", ()) if text in case.nodeid.partition("[")[2]}
    count = options.get("cases", len(cases))
    return named or {cases[step * len(cases) // count] for step in range(count)}


def _beyond_subset(cases: list[pytest.Item]) -> list[pytest.Item]:
    marked = sorted((case for case in cases if case.get_closest_marker("subset")), key=_position)
    return [case for number, case in enumerate(marked) if number >= case.get_closest_marker("subset").args[0]]


def _position(item: pytest.Item) -> int:
    """A place in a shuffled order, which no other test affects."""
    return zlib.crc32(item.nodeid.encode())


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--suite", action="append", choices=SUITES, help="run only this suite; may be repeated")
    parser.addoption("--part", default="0/1", metavar="K/N", help="run only part K of N, counted from 0")


@pytest.hookimpl(tryfirst=True)  # before -k and -m, which would hide some cases of a function
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    wanted = config.getoption("suite") or SUITES
    part, parts = map(int, config.getoption("part").split("/"))
    suites = assign(items, full_samples=samples.IS_FULL)
    chosen = {item for item in items if suites.get(item) in wanted and _position(item) % parts == part % parts}
    for item in chosen:
        if suites[item] == "slow":
            item.add_marker(pytest.mark.slow)  # so that -m agrees with --suite
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = [item for item in items if item in chosen]
    # A long test that starts last would leave the other workers idle.
    items.sort(key=lambda item: item.get_closest_marker("timeout") is None)
