"""In ranges, a gang that can never fit does not hide the other answers."""

import pytest

import gangproof
from gangproof import Between, Outcome
from model.language import Machine, Sort, all_, ite, require, sum_
from model.parameters.ranges import check as range_check
from model.parameters.ranges import deciding

pytestmark = pytest.mark.extended


class Job(Sort):
    pass


def batch(size: int | tuple[int, ...] = 2, quota: int = 3, leak_at: int = 0, slack_at: int = 0) -> Machine:
    """At the quota ``leak_at``, the second job keeps its share. At ``slack_at``, two jobs may exceed the quota."""
    m = Machine("batch")
    m.sort(Job, 2, ordered=True)
    need = m.constant("need", Job, size)
    leaks = m.constant("leaks", Job, (0, leak_at))
    slack = m.constant("slack", Job, slack_at)
    runs = m.variable("runs", Job, bool, init=False)
    done = m.variable("done", Job, bool, init=False)

    def used():
        return sum_(ite(runs[k], need[k], 0) for k in Job)

    @m.action
    def start(j: Job):
        leaked = sum_(ite(done[k] & (leaks[k] == quota), quota, 0) for k in Job)
        require(~runs[j], ~done[j], need[j] <= quota, (leaked + used() + need[j] <= quota) | (slack[j] == quota))
        runs[j] = True

    @m.action
    def finish(j: Job):
        require(runs[j])
        runs[j] = False
        done[j] = True

    @m.terminal
    def all_done():
        return all_(done[j] for j in Job)

    @m.always
    def within_quota():
        return used() <= quota

    @m.leads_to(fairness=[m.progress()])
    def a_running_job_ends(j: Job):
        return runs[j], done[j]

    return m


@pytest.fixture
def stops_at_once(monkeypatch):
    """As in a large spec, the first search ends at its first violation."""
    monkeypatch.setattr(range_check, "AFTER_A_FAULT", 0.0)
    monkeypatch.setattr(deciding, "AFTER_A_FAULT", 0.0)


def test_one_gang_that_never_fits_is_named_and_an_assumption_removes_it():
    result = gangproof.check(batch, size=Between(1, 4))
    assert result.scope_of(result.leading_violation).scope.parameters in ({"size": (2, 4)}, {"size": (4, 2)})
    assert result.leading_violation.missing_actions in [(f"start(job{n})", f"finish(job{n})") for n in (1, 2)]
    assert "assume" in str(result)
    assert gangproof.check(batch, size=Between(1, 4), assume="max(size) <= quota").outcome is Outcome.HOLDS


def test_another_property_leads():
    result = gangproof.check(batch, size=Between(1, 4), quota=Between(1, 7), slack_at=7)
    assert (result.leading_violation.name, result["deadlock_free"].outcome) == ("within_quota", Outcome.VIOLATED)
    assert "assume" not in str(result)


def test_a_true_deadlock_leads_although_it_is_farther_from_the_defaults():
    result = gangproof.check(batch, size=Between(1, 4), quota=Between(1, 9), leak_at=8)
    assert result.scope_of(result.leading_violation).scope.parameters == {"size": (2, 2), "quota": 8}


def test_further_searches_decide_the_other_properties(stops_at_once):
    result = gangproof.check(batch, size=Between(4, 6), quota=Between(1, 9))
    assert result["within_quota"].outcome is result["a_running_job_ends"].outcome is Outcome.HOLDS
    assert (result.coverage.complete, result.ranges.searched) == (True, 81)


def test_further_searches_find_a_rare_fault(stops_at_once):
    result = gangproof.check(batch, size=Between(4, 6), quota=Between(1, 90), slack_at=11)
    assert result.scope_of(result["within_quota"]).scope.parameters == {"size": (6, 6), "quota": 11}


def test_further_searches_leave_out_a_violated_property(stops_at_once):
    result = gangproof.check(batch, size=Between(2, 3), quota=Between(3, 9), slack_at=3)
    assert (result["within_quota"].outcome, result["a_running_job_ends"].outcome) == (Outcome.VIOLATED, Outcome.HOLDS)


def test_an_unfinished_further_search_decides_nothing(stops_at_once, monkeypatch):
    monkeypatch.setattr(range_check, "_FURTHER_WORK_IF_SERIOUS", (0.0, 0.0))
    result = gangproof.check(batch, size=Between(4, 6), quota=Between(1, 9))
    assert (result["within_quota"].outcome, result.coverage.complete) == (Outcome.UNKNOWN, False)
