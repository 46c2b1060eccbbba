"""The search for changes that start gangs which only wait."""

import pytest

from gangproof.analysis.editing.source import Source
from gangproof.review.fixes.forecast import Forecast
from tests.gangproof.review.fixes.test_busy_clusters import busy
from tests.helpers.gangproof.fix_objects import node, saved, volcano_conf, volcano_queue
from tests.helpers.gangproof.public_reports import volcano_gang
from tests.helpers.gangproof.shortcuts import find_fixes
from tests.helpers.gangproof.step_clock import step_clock


def full_cluster(waiting):
    """The gangs of one queue fill 20 nodes, and those of another queue wait. Reclaim would evict for them."""
    objects = [*map(volcano_queue, "ab"), volcano_conf("enqueue, allocate", "gang", "predicates", "proportion")]
    for i in range(20):
        objects += [node(2, f"n{i}"), *volcano_gang(f"holder{i}", [f"n{i}"] * 2, "a", minimum=2)]
    for i in range(waiting):
        objects += volcano_gang(f"g{i}", [""] * 2, "b", minimum=2, phase="Pending")
    return objects


@pytest.mark.slow
def test_of_many_waiting_gangs_only_a_named_one_gets_a_fix(tmp_path):
    with step_clock():
        problems = find_fixes(saved(tmp_path, full_cluster(waiting=9)), gangs=["g3"], time_limit=2).problems
    assert {problem.name for problem in problems} == {f"default/g{i}" for i in range(9)}
    (named,) = [problem for problem in problems if problem.offered]
    fix = named.offered[0]
    assert named.name == "default/g3"
    assert named.name in (*fix.gains, *fix.likely_starts)
    assert all(problem.only_waits for problem in problems if problem is not named)


@pytest.mark.extended(only=["kubernetes"])
@pytest.mark.parametrize("system", ["yunikorn", "volcano", "kueue", "kubernetes"])
def test_the_cause_without_a_search_is_that_of_the_whole_diagnosis(tmp_path, system):
    source = Source.read([saved(tmp_path, busy(system, 4))])
    with step_clock():
        quick, whole = Forecast(source, 1), Forecast(source, 1)
        pending = {name: found for name in source.cluster.gangs() if (found := quick.pending_now(name))}
        assert pending
        for name, found in pending.items():
            assert found.cause == whole.diagnoses[name].cause
