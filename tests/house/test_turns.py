"""Taking turns leaves no test out."""

from collections import Counter
from types import SimpleNamespace

import pytest

from tests.helpers.suites import TURNS, pytest_collection_modifyitems


def selected(marks, turn):
    by_name = {mark.name: mark for mark in marks}
    items = [SimpleNamespace(nodeid=f"test_{number}", get_closest_marker=by_name.get) for number in range(100)]
    options = {"suite": None, "part": "0/1", "turn": turn}
    config = SimpleNamespace(getoption=options.get, hook=SimpleNamespace(pytest_deselected=lambda items: None))
    pytest_collection_modifyitems(config, items)
    return [item.nodeid for item in items]


@pytest.mark.parametrize(
    ("marks", "commits"),
    [
        ([pytest.mark.extended], 1),
        ([pytest.mark.slow, pytest.mark.verdicts], 1),
        ([pytest.mark.extended, pytest.mark.turns(4)], 4),
        ([pytest.mark.slow, pytest.mark.samples], TURNS["samples"]),
        ([pytest.mark.slow, pytest.mark.turns(4)], TURNS["slow"]),
    ],
)
def test_consecutive_commits_run_each_test_once(marks, commits):
    runs = Counter(name for turn in range(1001, 1001 + commits) for name in selected(marks, turn))
    assert runs == Counter(selected(marks, None))
    assert runs.total() == 100
