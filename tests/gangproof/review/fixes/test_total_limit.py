"""All searches of a command share one deadline, and one that is cut never gives a pass."""

import math
from types import SimpleNamespace

import pytest

import gangproof
from gangproof.analysis.editing.source import Source
from gangproof.analysis.verification import Verdict, budget
from gangproof.cli import run
from gangproof.review.fixes.forecast import Forecast
from tests.gangproof.review.fixes.test_busy_clusters import busy
from tests.helpers.gangproof.fix_objects import node, saved, yunikorn_conf, yunikorn_job

pytestmark = pytest.mark.extended


@pytest.fixture
def clock(monkeypatch):
    """Each step of a search takes one second. The first run of the scheduler, which has no limit, takes none."""
    spend, found = budget.Budget.spend, SimpleNamespace(seconds=0)

    def counted(self):
        spend(self)
        if self.seconds_left < math.inf:
            found.seconds += 1

    monkeypatch.setattr(budget.Budget, "spend", counted)
    monkeypatch.setattr(budget, "time", SimpleNamespace(monotonic=lambda: found.seconds))
    return found


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("total", [0, 60])
@pytest.mark.parametrize("system", ["yunikorn", "volcano", "kueue", "kubernetes"])
def test_the_searches_of_a_command_stay_within_its_total(tmp_path, clock, system, total):
    path, limits = saved(tmp_path, busy(system, 6)), {"time_limit": 1000, "total_time_limit": total}
    result = gangproof.what_if(path, drain=["n0"], gangs=["g4"], moves=True, may_wait=True, **limits)
    assert clock.seconds <= total
    assert not result.is_acceptable()
    clock.seconds = 0
    gangproof.review_cluster(path, fixes=tmp_path / "fixes", check_time_limit=1000, **limits)
    assert clock.seconds <= total


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("total", [0, 3, 10, 30, 100])
def test_a_cut_comparison_hides_no_regression(tmp_path, clock, total):
    work = [yunikorn_conf({"name": "a"}), yunikorn_job("x", 3), yunikorn_job("y", 3)]
    before = saved(tmp_path, [node(4), node(1, "n2"), *work], "before.json")
    after = saved(tmp_path, [node(4), *work], "after.json")
    assert not gangproof.what_if(before, drain=["n2"], total_time_limit=total).is_acceptable()
    found = gangproof.review_cluster(before, after, total_time_limit=total)
    assert found.changes.regressions or (found.review.timeout and not found.review.decided)
    assert found.review.checks[0].result.verdict is not Verdict.HOLDS


@pytest.mark.parametrize(
    ("limits", "total"),
    [([], 180), (["--check-time-limit", "30"], math.inf), (["--time-limit", "500", "--total-time-limit", "40"], 40)],
)
def test_a_limit_of_the_caller_replaces_the_default_total(limits, total, tmp_path, monkeypatch):
    totals, limit = [], budget.TotalLimit
    monkeypatch.setattr(budget, "TotalLimit", lambda seconds: totals.append(seconds) or limit(seconds))
    path = saved(tmp_path, [node(4), yunikorn_conf({"name": "a"}), yunikorn_job("x", 3)])
    assert run(["review", str(path), "--json", *limits]) == 1  # several such gangs can deadlock
    gangproof.what_if(path, gangs=["x"], **({"time_limit": 30.0} if limits else {}))
    assert totals == [total, math.inf if limits else 90]


def test_sample_runs_depend_on_no_time_limit_that_they_keep(tmp_path, clock):
    source = Source.read([str(saved(tmp_path, busy("kubernetes", 6)))], None)
    first, second = (Forecast(source, 0).analysis.starts.regions[0] for _ in range(2))
    expected = [each.end.steps for each in first.sample(4, budget.Budget(10**6, 10**6))]
    needed = clock.seconds
    with pytest.raises(budget.Exhausted):
        list(second.sample(4, budget.Budget(2, 10**6)))
    assert len(expected) == 4
    assert [each.end.steps for each in second.sample(4, budget.Budget(needed + 1, 10**6))] == expected
