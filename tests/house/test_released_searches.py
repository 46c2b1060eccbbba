"""The released queries of the cluster searches answer from today's search, and reassure only with evidence."""

import pytest

from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated:DeprecationWarning")


def analysis_of(**pods):
    """Gangs with pods of one CPU, on a node with three."""
    gangs = (Application(name, "root.q", (TaskGroup("g", n, Resources(vcore=1000)),)) for name, n in pods.items())
    queues = QueueTree(Queue("root", children=(Queue("root.q"),)))
    return Analysis(Cluster((Node("n", Resources(vcore=3000, pods=9)),), queues, tuple(gangs)), "yunikorn-current")


@pytest.fixture
def budget():
    return Budget(60, 100_000)


@pytest.mark.parametrize(("pods", "stuck"), [(3, []), (4, ["a"])])
def test_a_forecast_decides_whether_a_gang_starts(pods, stuck, budget):
    analysis = analysis_of(a=pods)
    with pytest.warns(DeprecationWarning, match="Analysis.forecast") as caught:
        outcomes = analysis.forecast.outcomes
    assert caught[0].filename == __file__
    assert analysis.forecast.sample(["a"], budget) == list(analysis.suspects(budget).gangs) == stuck
    assert analysis.forecast.covers(["a"], budget)
    assert list(outcomes.bad) == list(analysis.forecast.hopeless) == stuck
    assert ("a" in outcomes.good) == list(analysis.forecast.after_evictions(budget))[-1].has_started("a") == (not stuck)
    assert (analysis.forecast.limits, analysis.gap(budget), analysis.victims.stuck) == ({}, None, [])


def test_a_good_sample_clears_no_gang(budget):
    from gangproof.analysis.verification.forecast import Forecast

    analysis = analysis_of(a=1)
    analysis.has_known_races = False
    forecast = Forecast(analysis)
    with pytest.raises(Exhausted):
        forecast.seek_start("a", Budget(60, 0))
    assert forecast.sample(["a"], budget) == list(forecast.outcomes.good) == list(forecast.endangered) == ["a"]
    assert not forecast.proved
    assert analysis.gap(budget)
    forecast.examine(["a"], budget)
    assert (forecast.proved, forecast.endangered) == ({"a"}, {})


@pytest.mark.parametrize(("pods", "stuck"), [(1, set()), (3, {"a", "b"})])
def test_all_runs_include_those_in_which_placeholders_interleave(pods, stuck, budget):
    from gangproof.analysis.verification.forecast import Outcomes
    from gangproof.analysis.verification.progress import every_run
    from gangproof.analysis.verification.runs import Runs

    analysis = analysis_of(a=pods, b=pods)
    runs = Runs(analysis.model, budget)
    [(every, names)] = every_run(analysis, runs, ["a"])
    for states in (every, runs.explore([analysis.model.unsubmitted()], names)):
        outcomes = Outcomes()
        for state in states:
            outcomes.add(runs, state, names)
        assert outcomes.good.keys() == {"a", "b"}
        assert set(filter(outcomes.is_settled, names)) == stuck
    races = analysis.races(analysis.rules)
    assert (set(races.endangered(budget)), bool(races.gap(budget))) == (stuck, bool(stuck))
    assert list(races.after_evictions(budget)) == []


def test_too_many_runs_are_refused(budget):
    from gangproof.analysis.verification.progress import every_run
    from gangproof.analysis.verification.runs import Runs

    analysis = analysis_of(**{f"g{n}": n for n in range(1, 15)})
    runs = Runs(analysis.model, budget)
    for states in (runs.explore([analysis.start], analysis.start.members), every_run(analysis, runs, ["g1"])):
        with pytest.raises(Exhausted, match="too many"):
            next(states)


@pytest.mark.parametrize(("pods", "is_blocked"), [(3, False), (4, True)])
def test_a_gang_that_one_run_leaves_waiting(pods, is_blocked, budget):
    from gangproof.analysis.impasse import Impasse
    from gangproof.analysis.verification.forecast import Outcomes
    from gangproof.analysis.verification.runs import Runs

    analysis, outcomes = analysis_of(a=pods, b=1), Outcomes()
    runs = Runs(analysis.model, budget)
    states = list(runs.play(analysis.model.unsubmitted(), waves=[["a"]]))
    outcomes.follow(runs, states, ["a", "b"])
    assert list(outcomes.bad) == ["a"] * is_blocked
    assert Impasse(runs, analysis.start).blocks("a", states[-1]) is is_blocked


def test_the_forecast_of_a_fix():
    from gangproof.analysis.editing.source import Source
    from gangproof.review.fixes.forecast import Forecast, remedies_of
    from gangproof.review.fixes.plan import Plan
    from gangproof.review.fixes.trials import Race, Trial

    source = Source.read([str(ROOT / "examples/spark-gangs")], None)
    after, gang = Forecast(source, 60), "nightly-etl"
    assert after.takers == {gang: (5, False), "churn-features": (5, False)}  # as in 1dd89b19
    assert after.nodes_of(gang).total() == 5
    assert not any(map(after.is_cleared, source.cluster.gangs()))
    assert not after.is_likely(gang)
    assert not after.fits_wherever(gang, ())
    plan, race = Plan(source, [], remedies_of(source.cluster)), Race(movers=frozenset({"other"}))
    assert plan.stages() == []
    assert "other" in Trial([], plan, after, {}, None, "", race).race.rivals(after, gang)
