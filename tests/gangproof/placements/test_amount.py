"""The objective ``amount`` in a comparison, and causes that are true of a policy's own order."""

import itertools
import random
from collections import Counter
from dataclasses import replace

import numpy as np
import pytest

import gangproof
from gangproof import Application, Cluster, Node, Queue, Resources, TaskGroup
from solver_placement.comparison.regrets import Mistake


def cluster_of(jobs, nodes=2, **capacity):
    """Each job is a name, its pods and the request of each."""
    gangs = [
        Application(name, "root.ml", [TaskGroup("pod", pods, Resources(request))], submitted)
        for submitted, (name, pods, request) in enumerate(jobs)
    ]
    machines = [Node(f"n{number}", Resources(capacity or {"gpu": 8000})) for number in range(nodes)]
    return Cluster(machines, Queue("root", children=[Queue("root.ml")]), gangs)


def with_gangs(cluster, **changes):
    return replace(cluster, applications=[replace(gang, **changes) for gang in cluster.applications])


def compared(cluster, policy="first-fit", **options):
    return gangproof.compare(cluster, policy, witness=False, **options)


LARGE_FIRST = cluster_of([("train", 2, {"gpu": 8000}), *((f"nb{i}", 1, {"gpu": 1000}) for i in range(3))])
UNLUCKY = cluster_of([(name, 1, {"gpu": n * 1000}) for name, n in [("warmup", 3), ("tune", 3), ("b1", 5), ("b2", 5)]])


def test_the_default_says_what_it_counts_and_its_advice_closes_the_gap():
    text = " ".join(str(compared(LARGE_FIRST)).split())
    assert "66.7 % in gangs (2 gangs short)" in text
    assert "--objective amount" in text
    policy, optimal = compared(LARGE_FIRST, objectives="amount").rows
    assert (policy["gap"], optimal["started"]) == (0, 16)


def test_a_policy_sees_the_weights_of_the_input():
    alone = gangproof.schedule(LARGE_FIRST, "first-fit-by-density").placement
    (result,) = compared(LARGE_FIRST, "first-fit-by-density", objectives="amount").comparison.policies
    assert (result.placement, result.gap * 16) == (alone, 13)


def test_the_regrets_and_the_smallest_case_are_in_the_resource():
    found = gangproof.compare(UNLUCKY, "first-fit", objectives="amount").comparison
    (regret,) = found.policies[0].regrets.found
    assert (regret.gang, regret.kind, regret.cost) == ("tune", Mistake.NODES, 5000)
    assert found.witness.phase.resource == "gpu"


def test_pods_above_the_minimum_count():
    elastic = Application("train", "root.ml", [TaskGroup("pod", 1, Resources(gpu=4000), size=9)])
    (phase,) = gangproof.place(replace(UNLUCKY, applications=[elastic]), objectives="amount").phases
    assert (phase.value, phase.bound) == (16_000, 16_000)


def most_by_brute_force(cluster, resource):
    pods = [(gang, gang.task_groups[0]) for gang in cluster.applications]
    choices = [[(), *itertools.combinations_with_replacement(cluster.nodes, group.min_member)] for _, group in pods]
    best = 0
    for choice in itertools.product(*choices):
        used = Counter()
        for (_, group), nodes in zip(pods, choice, strict=True):
            for node, (name, amount) in itertools.product(nodes, group.min_resource.items()):
                used[node.name, name] += amount
        if all(amount <= cluster.nodes[0].capacity[name] for (_, name), amount in used.items()):
            best = max(best, sum(amount for (_, name), amount in used.items() if name == resource))
    return best


@pytest.mark.parametrize("seed", [*range(2), *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 40))])
@pytest.mark.parametrize("resource", ["gpu", "vcore", "memory"])
def test_the_optimum_is_that_of_brute_force_on_real_amounts(seed, resource):
    chance = random.Random(seed)

    def request(gpus):
        return {"gpu": gpus * 1000, "vcore": chance.randint(500, 60_000), "memory": chance.randint(2**33, 2**39)}

    jobs = [(f"job{i}", chance.randint(1, 2), request(chance.choice((0, 1, 3, 4, 5)) if i else 2)) for i in range(5)]
    cluster = cluster_of(jobs, gpu=8000, vcore=95_690, memory=767_431_254_017)
    best = most_by_brute_force(cluster, resource)
    for objectives in ("amount", "amount,admission"):  # as a weight, and as a phase of its own
        phase = gangproof.place(cluster, objectives=objectives, resource=resource).phases[0]
        assert (phase.value, phase.bound) == (best, best)


def test_a_gang_without_weight_is_blamed_for_starting_and_not_for_its_nodes():
    cluster = cluster_of(
        [("etl", 2, {"vcore": 6000}), ("train", 2, {"vcore": 6000, "gpu": 8000})], gpu=8000, vcore=8000
    )
    etl, train = cluster.applications
    cluster = replace(cluster, applications=[replace(etl, weight=0), replace(train, weight=16)])
    (regret,) = compared(cluster).comparison.policies[0].regrets.found
    assert (regret.gang, regret.kind, regret.cost) == ("etl", Mistake.ADMISSION, 16)


def first_fit_in(order):
    def policy(cluster):
        free, placement = cluster.free_by_node(), {}
        for gang in order(cluster.applications):
            request = gang.task_groups[0].min_resource
            if node := next((name for name in free if request.fits_in(free[name])), None):
                free[node] -= request
                placement[gang.name, "pod", node] = 1
        return placement

    return policy


def test_equal_submissions_get_a_warning_and_a_loop_its_true_cause():
    result = compared(with_gangs(UNLUCKY, submitted=0), ["first-fit", first_fit_in(list)])
    by_name, as_listed = result.comparison.policies
    assert [warning for warning in result.warnings if "`submitted`" in warning]
    assert not by_name.gap
    assert [(regret.gang, regret.kind) for regret in as_listed.regrets.found] == [("tune", Mistake.NODES)]
    assert not compared(UNLUCKY).warnings
    assert not gangproof.rank(with_gangs(UNLUCKY, submitted=0), "first-fit", samples=1).warnings


def test_a_policy_with_another_order_is_not_said_to_refuse_a_gang_that_had_no_room():
    large_first = cluster_of([(name, 1, {"gpu": n * 1000}) for name, n in [("a", 5), ("b", 5), ("c", 3), ("d", 3)]])
    smallest_first = first_fit_in(lambda gangs: sorted(gangs, key=lambda gang: gang.placeholder_ask["gpu"]))
    (result,) = compared(large_first, smallest_first).comparison.policies
    assert result.losses.packing.gangs == ("b",)
    assert Mistake.REFUSAL not in {regret.kind for regret in (*result.regrets.found, *result.losses.decisions.values())}


def test_a_typed_cluster_shows_in_a_notebook_and_takes_the_integers_of_numpy():
    cluster = cluster_of([("train", np.int64(2), {"gpu": np.int32(8000)})])
    assert "train" in cluster._repr_html_()
    assert gangproof.schedule(cluster, "first-fit").snapshot.applications[0].members.__class__ is int
    assert (Resources(memory=np.int64(2**62)) * 4)["memory"] == 2**64
