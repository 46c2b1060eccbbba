"""A pytest plugin that puts each test in exactly one suite, and can select a part of it."""

from __future__ import annotations

import zlib
from pathlib import Path

import pytest

SUITES = ("quick", "extended", "verdicts", "peers", "browser", "slow", "sweeps")
_LINES = Path(__file__).with_name("extended.txt").read_text(encoding="utf-8").splitlines()
EXTENDED = {f"tests/{line}" for line in _LINES if line and not line.startswith("#")}
# The slow tests that every run of CI includes.
_VERDICTS = (
    "tests/gangproof/analysis/",
    "tests/gangproof/fixes/",
    "tests/gangproof/test_api.py",
    "tests/gangproof/test_fuzz.py::test_a_correct_policy_passes",
    "tests/model/conform/test_yunikorn_real_logs.py",
)
_NOT_VERDICTS = (
    "tests/gangproof/analysis/test_consistency.py::test_the_answers_agree_on_many_clusters[kueue]",
    "tests/gangproof/analysis/test_simulation_adapters.py",
    "tests/gangproof/fixes/test_fixes.py::test_every_fix_of_an_example_works[spark-gangs]",
)


def suite_of(item: pytest.Item) -> str:
    name = item.nodeid
    if item.get_closest_marker("slow"):
        if name.startswith(_VERDICTS) and "thousand" in name:
            return "sweeps"
        return "verdicts" if name.startswith(_VERDICTS) and not name.startswith(_NOT_VERDICTS) else "slow"
    for marker in ("peers", "browser"):
        if item.get_closest_marker(marker):
            return marker
    module, function = name.partition("::")[0], name.partition("[")[0]
    return "extended" if module in EXTENDED or function in EXTENDED else "quick"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--suite", action="append", choices=SUITES, help="run only this suite; may be repeated")
    parser.addoption("--part", default="0/1", metavar="K/N", help="run only part K of N, counted from 0")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    suites = config.getoption("suite") or SUITES
    part, parts = map(int, config.getoption("part").split("/"))
    kept, dropped = [], []
    for item in items:
        is_selected = suite_of(item) in suites and zlib.crc32(item.nodeid.encode()) % parts == part
        (kept if is_selected else dropped).append(item)
    config.hook.pytest_deselected(items=dropped)
    items[:] = kept
