"""Explanations on 1,200 nodes. With -s, the tests print their CPU time."""

import time
from dataclasses import replace

import pytest

from reference.cluster import (
    Application,
    InterPodConstraints,
    Operator,
    PodAffinityTerm,
    Requirement,
    Resources,
    SpreadConstraint,
    TaskGroup,
    TopologyConstraint,
)
from reference.validate import validate
from solver_placement.explain import Status, explain_pending
from tests.helpers.samples import example_count
from tests.helpers.solver_placement.large_cluster import large_cluster

pytestmark = pytest.mark.extended


@pytest.mark.parametrize(
    ("seed", "gangs"),
    [
        (1, ["quota", "levels"]),
        *(
            pytest.param(s, ["rack", "quota", "roles", "levels", "many", "tight"], marks=pytest.mark.slow)
            for s in range(2, 6)
        ),
    ],
)
@pytest.mark.subset(1)
def test_gangs_of_a_large_cluster_are_explained_in_time(seed: int, gangs: list[str]) -> None:
    cluster = large_cluster(seed)
    assert cluster.problems() == []
    for gang in gangs:
        began = time.process_time()
        answer = explain_pending(cluster, gang, time_limit=60.0)
        print(f"{gang}: {time.process_time() - began:.1f} CPU s")
        assert answer.in_time
        if answer.status is Status.FITS:
            continue
        assert answer.complete
        for correction in answer.corrections:
            edited = cluster
            for constraint in correction.constraints:
                assert constraint.lift is not None
                edited = constraint.lift(edited)
            (app,) = [a for a in edited.applications if a.name == gang]
            faults = validate(replace(edited, applications=(app,)), correction.placement)
            assert faults == []


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("demand", ["node", "rack", "affinity", "spread"])
def test_inter_pod_rules_are_explained_on_a_large_cluster(demand: str) -> None:
    mine, labels = (Requirement("job", Operator.EXISTS),), (("job", "this"),)
    own = {
        "affinity": InterPodConstraints(labels, affinity=(PodAffinityTerm("rack", mine),)),
        "spread": InterPodConstraints(labels, spread=(SpreadConstraint("rack", 1, mine),)),
    }.get(demand, InterPodConstraints(labels, anti_affinity=(PodAffinityTerm(demand, mine),)))
    cluster = large_cluster(1)
    cluster = replace(cluster, nodes=tuple(replace(n, labels={**n.labels, "node": n.name}) for n in cluster.nodes))
    for app in cluster.applications[: example_count(2, full=6)]:
        gang = replace(app, task_groups=tuple(replace(group, neighbours=own) for group in app.task_groups))
        began = time.process_time()
        answer = explain_pending(replace(cluster, applications=(gang,)), app.name, time_limit=600.0)
        print(f"{demand}, {app.name}: {answer.status.value} in {time.process_time() - began:.1f} CPU s")
        assert answer.in_time
        assert answer.minimal


def test_counting_shows_that_one_rack_and_a_spread_exclude_each_other() -> None:
    """30 pods in one rack need 29 in every other, and the gang has 200 more. The solver gets no time."""
    own = InterPodConstraints(
        (("job", "this"),), spread=(SpreadConstraint("rack", 1, (Requirement("job", Operator.EXISTS),)),)
    )
    ps = TaskGroup("ps", 30, Resources(), topology=(TopologyConstraint(("rack",)),), neighbours=own)
    gang = Application("g", "root.t0.q0", (ps, TaskGroup("worker", 200, Resources(), neighbours=own)))
    cluster = replace(large_cluster(1), applications=(gang,))
    assert explain_pending(cluster, "g", time_limit=0.0).status is Status.BLOCKED
