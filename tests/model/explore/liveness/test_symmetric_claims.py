"""Claims that are equivalent by symmetry are examined once, and no others."""

import itertools

import pytest

from model.explore.liveness.symmetric import representatives
from model.language import Machine, Sort, each, one_of, require, weak
from model.lowering.lower import lower
from model.results.verdict import Outcome
from tests.helpers.model.lively import check_liveness


class Job(Sort):
    """A job."""


class Node(Sort):
    """A node."""


def jobs(*, blocked=False, fits=1, symmetric=True):
    """A job starts unless it is blocked, or does not fit."""
    m = Machine("jobs")
    m.sort(Job, 3, symmetric=symmetric)
    runs = m.variable("runs", Job, bool, init=False)
    is_blocked, does_fit = m.variable("blocked", Job, bool, init=blocked), m.constant("fits", Job, fits)

    @m.action
    def start(j: Job):
        require(~runs[j] & ~is_blocked[j] & (does_fit[j] == 1))
        runs[j] = True

    @m.eventually(fairness=[weak(each(start))])
    def starts(j: Job):
        return runs[j]

    return m


def pairs(*, waits=False, same=True):
    """``waits[j, k]`` never changes, and nothing starts."""
    m = Machine("pairs")
    m.sort(Job, 3, symmetric=True)
    m.sort(Node, 2, symmetric=True)
    waiting, on = m.variable("waits", (Job, Job), bool, init=waits), m.scalar("on", bool, init=False)

    @m.action
    def switch():
        on.next = ~on

    @m.eventually(fairness=[])
    def none_waits(j: Job, k: Job):
        return ~waiting[j, k] & ((j == k) | same)

    @m.eventually(fairness=[weak(switch)])
    def switched(j: Job, n: Node):
        return on

    return m


def examined(machine):
    return representatives(machine, lower(machine).live)


@pytest.mark.parametrize(
    ("given", "expected", "violator"),
    [
        ({}, [0, 0, 0], None),
        ({"symmetric": False}, [0, 1, 2], None),
        ({"blocked": one_of(False, True)}, [0, 0, 0], "job1"),
        ({"blocked": [False, False, True]}, [0, 0, 2], "job3"),
        ({"blocked": [False, one_of(True, False), one_of(False, True)]}, [0, 1, 1], "job2"),
        ({"fits": [1, 0, 1]}, [0, 1, 0], "job2"),
    ],
)
def test_tables_and_initial_values_tell_elements_apart(given, expected, violator):
    machine = jobs(**given)
    assert examined(machine) == expected
    answer = check_liveness(machine)[1]["starts"]
    assert answer.outcome is (Outcome.VIOLATED if violator else Outcome.HOLDS)
    assert violator is None or f"j = {violator}" in answer.how


def test_equal_arguments_differ_from_distinct_ones_but_only_within_a_sort():
    machine = pairs(same=False)
    assert examined(machine) == [0, 1, 1, 1, 0, 1, 1, 1, 0, *[9] * 6]
    assert check_liveness(machine)[1]["none_waits"].outcome is Outcome.VIOLATED


@pytest.mark.extended
def test_equivalent_claims_agree_for_every_initial_relation():
    for bits in itertools.product((False, True), repeat=9):
        machine = pairs(waits=[list(bits[row : row + 3]) for row in (0, 3, 6)])
        assert [bits[i] for i in examined(machine)[:9]] == list(bits)
