"""A fault that is switched off gives the runs of the full machine in which only that fault cannot begin."""

import pytest

from model.explore import Exploration, explore
from model.language import Variation, all_, require
from model.language.mutation import disabled
from model.results.verdict import Outcome
from specs.volcano.reclaim import victims
from specs.volcano.reclaim.state import Stage, State
from tests.helpers.specs.graphs import graph_differences
from tests.helpers.specs.tables import load

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

# In today's code either update can be the first of a scale-up.
BEGINS_WITH = {
    "quota_changes": ["change_quota"],
    "drains": ["drain_node"],
    "scale_ups": ["policy_arrives", "pod_arrives"],
    "bind_failures": ["commit_fails"],
    "slow_ends": ["finish_slowly"],
}
SCOPES = {
    "queues=1 capacity=3 namespace_weight=3,1 minimum=1": BEGINS_WITH,
    "namespaces=1 capacity=3 edition=current": BEGINS_WITH.keys() - {"quota_changes"},
    "queues=1 edition=shipped preempt=true repaired=true": BEGINS_WITH.keys() - {"slow_ends"},
}


def assert_same_runs(first, second):
    """Only the cells of ``first`` are compared."""
    explored = [Exploration(machine, threads=1, any_traces=True) for machine in (first, second)]
    assert dict(graph_differences(*explored)) == {}
    assert explored[0].search.count == explored[1].search.count


def assert_off_is_disabled(scope, fault):
    full = Variation(load("volcano", f"{scope} {fault}=1")).apply(*map(disabled, BEGINS_WITH[fault]))
    assert_same_runs(load("volcano", scope), full)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("scope", "fault"), [(scope, fault) for scope in SCOPES for fault in sorted(SCOPES[scope])])
def test_one_fault(scope, fault):
    assert_off_is_disabled(scope, fault)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("edition", ["design", "current"])
def test_a_job_whose_new_pod_has_not_arrived_binds_no_more_tasks_than_it_has(edition):
    new = Variation(load("volcano", f"queues=1 namespaces=1 size=2 scale_ups=1 edition={edition}"))
    s = new.state

    @new.always
    def only_pods_are_bound():
        return all_(s.bound[q, n, j] <= s.total(q, n, j) for q in s.Queue for n in s.Namespace for j in s.Job)

    verdict = explore(new)
    assert verdict["only_pods_are_bound"].outcome is verdict["every_submitted_job_ends"].outcome is Outcome.HOLDS


@pytest.mark.slow
@pytest.mark.subset(4)
@pytest.mark.parametrize("edition", ["design", "current"])
@pytest.mark.parametrize("fault", sorted(BEGINS_WITH.keys() - {"quota_changes"}))
def test_one_fault_among_the_others(edition, fault):
    others = " ".join(f"{other}=1" for other in BEGINS_WITH if other not in (fault, "quota_changes"))
    assert_off_is_disabled(f"queues=1 size=2 capacity=3 edition={edition} {others}", fault)


# ---- volcano_reclaim has no faults, but its parameters leave out the preempt action and some guards


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("scope", ["queues=1 size=2 minimum=2", "size=1 nodes=1", "size=1 nodes=1 repaired=true"])
def test_reclaim_without_preempt_is_the_full_machine_that_never_starts_it(scope):
    full = Variation(load("volcano_reclaim", f"{scope} jobs=2 preempt=true")).remove("start_preempt")
    s = full.attached(State)
    full.replace_guard("start_reclaim", "is_over", lambda: s.is_over(Stage.ALLOCATE))
    # preempt=true also gives the jobs priorities.
    full.replace_helper("comes_before", lambda q, j, i: ~s.is_ready(q, j) & s.is_ready(q, i))
    assert_same_runs(load("volcano_reclaim", f"{scope} jobs=2"), full)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "scope",
    [
        "nodes=2 size=2",
        "nodes=1 room=4 width=2 size=2",
        "nodes=2 room=2 size=4 minimum=2 gang=false",
        "queues=3 size=2",
    ],
)
def test_the_guards_that_sizes_leave_out_of_reclaim_decide_nothing(scope):
    base = load("volcano_reclaim", scope)
    full = Variation(base)
    s = full.attached(State)

    @full.extend("evict")
    def every_guard(q, p, i, n):
        require(victims.is_last_job(s, p, i, n), victims.is_last_queue(s, p, n), victims.are_enough(s, q, n))

    assert_same_runs(base, full)
