"""A pytest plugin that puts each test in exactly one suite, and can select a part of it."""

from __future__ import annotations

import zlib

import pytest

SUITES = ("quick", "extended", "verdicts", "samples", "peers", "browser", "slow", "sweeps", "upstream")
TURNS = {"samples": 24, "slow": 80}
"""After how many commits CI has run all of a suite. Each turn then takes about five CPU minutes."""


def suite_of(item: pytest.Item) -> str:
    """Return the suite that a test's markers select. pyproject.toml describes the markers."""
    if item.get_closest_marker("slow"):
        candidates = ("sweeps", "samples", "verdicts")
        default = "slow"
    else:
        candidates = ("upstream", "peers", "browser", "extended")
        default = "quick"
    return next((suite for suite in candidates if item.get_closest_marker(suite)), default)


def is_long(item: pytest.Item) -> bool:
    """Return whether a slow test needs more than the default time limit."""
    return bool(item.get_closest_marker("slow") and item.get_closest_marker("timeout"))


def turns_of(item: pytest.Item) -> int:
    """Return N if CI runs the test for one commit in N."""
    marker = item.get_closest_marker("turns")
    return TURNS.get(suite_of(item), marker.args[0] if marker else 1)


def is_in_part(item: pytest.Item, part: int, parts: int) -> bool:
    return zlib.crc32(item.nodeid.encode()) % parts == part % parts


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--suite", action="append", choices=SUITES, help="run only this suite; may be repeated")
    parser.addoption("--part", default="0/1", metavar="K/N", help="run only part K of N, counted from 0")
    parser.addoption("--turn", type=int, metavar="N", help="of the tests that take turns, run those of commit number N")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    suites = config.getoption("suite") or SUITES
    part, parts = map(int, config.getoption("part").split("/"))
    turn = config.getoption("turn")
    kept, dropped = [], []
    for item in items:
        has_turn = turn is None or is_in_part(item, turn, turns_of(item))
        is_selected = suite_of(item) in suites and is_in_part(item, part, parts) and has_turn
        (kept if is_selected else dropped).append(item)
    config.hook.pytest_deselected(items=dropped)
    # A long test that starts last leaves the other workers idle.
    items[:] = sorted(kept, key=lambda item: not is_long(item))
