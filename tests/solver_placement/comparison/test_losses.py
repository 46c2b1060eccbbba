"""The packing loss, the gangs passed over and the price of the order equal those of a brute force."""

from collections import Counter

import pytest

import gangproof as gp
from gangproof.api.compare import compare_policies
from gangproof.api.inputs import policy_name
from reference.cluster import GangStyle
from reference.framework import get_policy
from reference.validate import validate
from solver_placement.fuzzing.search import Search
from solver_placement.fuzzing.trial import Subject
from tests.helpers.solver_placement import brute_force_losses as brute_force
from tests.helpers.solver_placement.brute_force_losses import GPU, perfect_packer, random_cluster

NO_HURRY = 3600
SAMPLES = [pytest.param(range(10), marks=pytest.mark.extended), pytest.param(range(10, 160), marks=pytest.mark.slow)]


def own_policy(cluster):
    cells = gp.schedule(cluster, "dot-product").placement.assignments
    return {(cell.application, cell.task_group, cell.node): cell.count for cell in cells}


# With one queue, or with a policy that ignores queues, the order is known without the scheduler's log.
SHAPES = {
    "first-fit": {"queues": "ab"},
    own_policy: {"queues": "ab"},
    "kubernetes": {"priorities": True, "topology": True},
    "volcano": {"priorities": True},
    "kueue": {"topology": True},
    "yunikorn": {},
    "yunikorn-current": {"styles": tuple(GangStyle)},
}


def compared(cluster, policy):
    found = compare_policies(cluster, [policy_name(policy)], quick=True, time_limit=NO_HURRY)
    (row,) = found.comparison.policies
    return found.cluster, row.placement, row.losses


def check(policy, seed):
    cluster, placement, losses = compared(random_cluster(seed, **SHAPES[policy]), policy)
    held_back = {held.gang for held in losses.held_back if held.holders}
    resource = {"gpu": GPU, "cpu": "vcore"}.get(losses.packing.resource, losses.packing.resource)
    order = sorted(cluster.applications, key=lambda gang: (-gang.priority, gang.submitted))
    expected = brute_force.packing_loss(cluster, placement, resource, held_back)
    assert (losses.packing.value, losses.packing.bound) == (expected, expected), seed
    assert set(losses.passed_over) == brute_force.passed_over(cluster, placement, order) - held_back, seed
    assert not losses.undecided, seed
    assert losses.order_price.value == losses.order_price.bound == brute_force.order_price(cluster, placement), seed
    assert losses.repacked is None or not validate(cluster, losses.repacked), seed
    return Counter(
        packing=bool(expected),
        passed_over=bool(losses.passed_over),
        price=bool(losses.order_price.value),
        held_back=bool(held_back),
        evictions=bool(placement.evictions),
    )


@pytest.mark.parametrize("seeds", SAMPLES)
def test_the_answers_equal_brute_force(seeds):
    seen = Counter()
    for number, policy in enumerate(SHAPES):
        for seed in seeds:
            seen += check(policy, 1000 * number + seed)
    assert seen.keys() == {"packing", "passed_over", "price", "held_back", "evictions"}


@pytest.mark.parametrize("seeds", SAMPLES)
@pytest.mark.parametrize("key", [lambda gang: gang.submitted, lambda gang: -brute_force.asked([gang], GPU)])
def test_a_perfect_packer_has_neither_loss_in_any_order(key, seeds):
    for seed in seeds:
        *_, losses = compared(random_cluster(seed, queues="ab"), perfect_packer(key))
        assert not losses.may_have_loss, seed


@pytest.mark.parametrize("seeds", SAMPLES)
@pytest.mark.parametrize("policy", ["kubernetes", "volcano", "kueue", "yunikorn", "yunikorn-current"])
def test_no_scheduler_can_pack_a_single_node_badly(policy, seeds):
    """Whatever is lost there comes from order, shares, evictions or what pending gangs hold."""
    for seed in seeds:
        cluster = random_cluster(seed, nodes=(1,), queues="ab", priorities=True, styles=tuple(GangStyle))
        *_, losses = compared(cluster, policy)
        assert not losses.may_have_loss, seed


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["kubernetes", "volcano", "kueue", "yunikorn", "yunikorn-current"])
def test_the_better_packing_is_valid_with_every_rule(policy):
    search = Search(Subject(get_policy(policy), None), 0, lambda: False)
    search.random_clusters(120, search.subject.features)
    for trial in search.sample:
        cluster, placement, losses = compared(trial.cluster, policy)
        assert set(losses.packing.gangs) <= set(losses.passed_over) <= placement.pending.keys()
        assert not {held.gang for held in losses.held_back}.intersection(losses.passed_over)
        if losses.packing.gangs:
            assert not validate(cluster, losses.repacked)
            assert set(losses.repacked.admitted) == {*placement.admitted, *losses.packing.gangs}


@pytest.mark.extended
def test_a_gang_has_its_turn_when_placeholders_fill_the_cluster():
    assert check("yunikorn-current", 6119)["held_back"]
