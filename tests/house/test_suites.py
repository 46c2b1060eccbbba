"""Marks alone decide which command runs a test."""

import pytest

from tests.helpers.suites import assign

mark = pytest.mark


class Item:
    def __init__(self, nodeid, *marks):
        self.nodeid = nodeid
        self.marks = marks

    def get_closest_marker(self, name):
        return next((mark for mark in self.marks if mark.name == name), None)


def cases(function, count, *marks):
    return [Item(f"{function}[{number}]", *marks) for number in range(count)]


@pytest.mark.parametrize(
    ("marks", "suite"),
    [
        ([], "quick"),
        ([mark.extended], "extended"),
        ([mark.extended, mark.slow], "slow"),
        ([mark.extended, mark.peers], "peers"),
        ([mark.peers, mark.slow], "slow"),
    ],
)
def test_the_costliest_mark_decides(marks, suite):
    item = Item("test_a", *marks)
    assert assign([item], full_samples=False) == {item: suite}


def test_ci_runs_some_cases_of_each_function_and_a_release_the_rest():
    items = [*cases("test_a", 10, mark.extended(cases=3)), *cases("test_b", 2, mark.extended(cases=3))]
    suites = assign(items, full_samples=False)
    in_ci = [item.nodeid for item in items if suites[item] == "extended"]
    assert in_ci == ["test_a[0]", "test_a[3]", "test_a[6]", "test_b[0]", "test_b[1]"]
    assert list(suites.values()).count("slow") == 7


@pytest.mark.parametrize(("only", "expected"), [(["1", "3"], [1, 3]), (["test_a"], [0, 1, 2, 3])])
def test_ci_runs_the_named_cases_or_all_if_none_has_the_name(only, expected):
    items = cases("test_a", 4, mark.extended(only=only))
    suites = assign(items, full_samples=False)
    assert [number for number, item in enumerate(items) if suites[item] == "extended"] == expected
    assert len(suites) == 4


def test_a_subset_keeps_the_cheap_cases_and_the_same_slow_ones_in_any_order():
    cheap = Item("test_a[cheap]", mark.subset(3))
    items = [cheap, *cases("test_a", 45, mark.subset(3), mark.slow), *cases("test_b", 5, mark.slow)]
    suites = assign(items, full_samples=False)
    assert suites[cheap] == "quick"
    assert len(suites) == 1 + 3 + 5
    assert suites == assign(items[::-1], full_samples=False)
    assert len(assign(items, full_samples=True)) == len(items)
