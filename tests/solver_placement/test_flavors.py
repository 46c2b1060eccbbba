"""Kueue's quota per flavor in the solver, the comparison and the explanation."""

import itertools
from collections import Counter
from collections.abc import Iterator
from random import Random

import pytest

from bench.peers.kueue.agreement import predict
from bench.peers.kueue.clusters import HOST, kueue_object, pod_spec, random_cluster
from gangproof.placements.compare.brief import compare_policies
from gangproof.review.pending.api import fit_alone
from reference.cluster import VCORE, Application, Assignment, Cluster, Placement
from reference.cluster.placement import FlavorAssignment
from reference.validate import validate
from solver_placement import solve
from solver_placement.explain import Status, explain_pending, settled
from tests.reference.schedulers.kueue.test_policy import admitted, queue, run, waiting


def seeds(quick: int, total: int) -> list[object]:
    return [pytest.param(seed, marks=[pytest.mark.slow] * (seed >= quick)) for seed in range(total)]


def tiny(random: Random) -> Cluster:
    objects = [kueue_object("Cohort", "inner", {"parentName": "all"})]
    for name in "qr":
        quotas = {flavor: random.randint(1, 4) for flavor in random.choice(["a", "b", "ab", "ab"])}
        limits = {key: random.randint(0, 1) for key in ("borrowingLimit", "lendingLimit") if random.randint(0, 1)}
        objects += queue(name, quotas, limits, cohortName=random.choice(["all", "inner"]))
        if name == "q" and "a" in quotas and random.randint(0, 1):
            objects += admitted(random.randint(1, 3))
    for name in "xyz":
        count = random.randint(1, 4)
        objects.append(waiting(name, count, at=random.choice("qr"), minCount=random.choice([count, count, 1])))
    return run(*objects).cluster


def extensions(cluster: Cluster, base: Placement, app: Application) -> Iterator[Placement]:
    """Yield every way to add the gang that the validator accepts."""
    (group,) = app.task_groups
    pending = {name: why for name, why in base.pending.items() if name != app.name}
    for count, flavor in itertools.product(range(group.min_member, group.max_pods + 1), ("", "a", "b")):
        flavors = (FlavorAssignment(app.name, "main", VCORE, flavor, count),) if flavor else ()
        for nodes in itertools.combinations_with_replacement([node.name for node in cluster.nodes], count):
            cells = (Assignment(app.name, group.name, *each) for each in Counter(nodes).items())
            assignments, gangs = tuple(sorted((*base.assignments, *cells))), tuple(sorted((*base.admitted, app.name)))
            found = Placement(assignments, gangs, pending, flavors=base.flavors + flavors)
            if not validate(cluster, found):
                yield found


def pods(placement: Placement) -> int:
    return sum(each.count for each in placement.assignments)


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize("seed", seeds(8, 60))
@pytest.mark.subset(16)
def test_the_optimum_and_the_explanation_match_brute_force(seed: int) -> None:
    cluster = tiny(Random(seed))
    weights = {app.name: app.weight for app in cluster.applications}
    every = [Placement((), (), dict.fromkeys(sorted(weights), "waits"))]
    for app in cluster.applications:
        every += [found for base in every for found in extensions(cluster, base, app)]
    scores = [(sum(weights[name] for name in each.admitted), each) for each in every]
    best = solve(cluster).accepted()
    assert (best.bound, -best.objective.nodes) == max((weight, -each.nodes_used()) for weight, each in scores)
    assert best.weight_proven
    grown = solve(cluster, objectives=("admission", "members")).accepted()
    assert (grown.objective.weight, pods(grown.placement)) == max((weight, pods(each)) for weight, each in scores)
    fitting = {name for name in weights if explain_pending(cluster, name).status is Status.FITS}
    assert fitting == {name for each in every for name in each.admitted}


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("seed", seeds(8, 100))
@pytest.mark.subset(25)
def test_random_clusters_are_compared_and_explained_with_their_flavors(seed: int) -> None:
    predicted = predict(random_cluster(Random(seed)))
    cluster = predicted.cluster
    assert solve(cluster).refusals == ()
    found = compare_policies(cluster, quick=True).comparison
    assert not found.refused
    assert found.policies[0].placement == predicted.placement
    assert validate(cluster, found.solution.placement) == []
    for name in predicted.placement.pending.keys() & {app.name for app in cluster.applications}:
        assert fit_alone(settled(cluster, predicted.placement, name), name).is_decided


def test_a_queue_cannot_borrow_a_flavor_that_it_does_not_list() -> None:
    cluster = run(*queue("q", {"a": 1}), *queue("r", {"b": 4}), waiting("x", 3)).cluster
    assert "needs cpu 3 of flavor a, 1 available" in solve(cluster).placement.pending["default/x"]
    (correction,) = explain_pending(cluster, "x").corrections
    assert correction.steps == ("raise the nominalQuota of cpu in flavor a of queue root.all.q from 1 to 3",)
    assert [group.policies for group in compare_policies(cluster, ["kueue", "kubernetes"]).left_out] == [
        ("kubernetes",)
    ]


def test_an_admitted_workload_holds_quota_for_its_unbound_pods_until_it_is_evicted() -> None:
    preempting = queue("q", {"a": 4}, preemption={"withinClusterQueue": "LowerPriority"})
    cluster = run(*preempting, *admitted(3), waiting("x", 3, priority=1)).cluster
    assert "default/x" in solve(cluster).accepted().placement.pending
    assert len(explain_pending(cluster, "x").corrections) == 2
    compared = compare_policies(cluster)
    assert compared.comparison.solution.placement.admitted == ("default/x",)
    assert "default/old" in [each.gang for each in compared.caveats]


def test_anti_affinity_needs_no_quota() -> None:
    term = {"labelSelector": {"matchLabels": {"app": "x"}}, "topologyKey": HOST}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    template = {"metadata": {"labels": {"app": "x"}}, "spec": pod_spec({"cpu": 1}, affinity=affinity)}
    cluster = run(*queue("q", {"b": 2, "a": 2}), waiting("x", 2, template=template)).cluster
    assert solve(cluster).accepted().placement.flavors == (FlavorAssignment("default/x", "main", VCORE, "a", 2),)


def test_a_requeued_workload_needs_quota_while_its_old_pods_terminate() -> None:
    _, pod = admitted(1)
    pod["metadata"]["deletionTimestamp"] = "2020-01-01T00:00:00Z"
    cluster = run(*queue("q", {"a": 1, "b": 2}), waiting("old", 2), pod).cluster
    assert solve(cluster).accepted().placement.flavors == (FlavorAssignment("default/old", "main", VCORE, "b", 2),)
