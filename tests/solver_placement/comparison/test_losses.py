"""The packing loss, the gangs passed over and the price of the order equal those of a brute force."""

from collections import Counter
from dataclasses import replace
from functools import partial

import pytest

import gangproof as gp
from gangproof.inputs.loading import policy_name
from gangproof.placements.compare.brief import compare_policies
from reference.cluster import GangStyle, Settings
from reference.cluster.features import Feature
from reference.cluster.settings.volcano import PluginSettings, VolcanoSettings
from reference.framework import Policy, get_policy
from reference.validate import validate
from solver_placement.fuzzing.search import Search
from solver_placement.fuzzing.trial import Subject
from tests.helpers.samples import example_count
from tests.helpers.solver_placement import brute_force_losses as brute_force
from tests.helpers.solver_placement import expected_turns
from tests.helpers.solver_placement.brute_force_losses import GPU, crowded_cluster, perfect_packer, random_cluster

pytestmark = pytest.mark.extended

NO_HURRY = 3600
SAMPLES = [
    pytest.param(range(10), marks=pytest.mark.extended),
    pytest.param(range(10, example_count(35, full=160)), marks=pytest.mark.slow),
]
CROWDED_SAMPLES = [
    pytest.param(range(20_000, 20_040), marks=pytest.mark.extended),
    pytest.param(range(20_000, example_count(20_120, full=21_000)), marks=pytest.mark.slow),
]
RULES = frozenset({Feature.PRIORITY, Feature.TOPOLOGY})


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


def lazy(cluster):
    """Packs perfectly, but never tries every second gang."""
    tried = tuple(gang for gang in cluster.applications if gang.submitted % 2)
    return perfect_packer(lambda gang: (-gang.priority, gang.submitted))(replace(cluster, applications=tried))


def wasteful(cluster):
    """Gives each gang nodes of its own."""
    pods = {}
    started = []
    for gang in expected_turns.in_order(cluster):
        taken = {node for *_, node in pods}
        nodes = tuple(node for node in cluster.nodes if node.name not in taken)
        running = tuple(pod for pod in cluster.running if pod.node not in taken)
        own = brute_force.pack(replace(cluster, nodes=nodes, running=running), [gang])
        if own and brute_force.within_quotas(cluster, [*started, gang]):
            started.append(gang)
            pods.update(own)
    return pods


def with_volcano_preemption(seed):
    plugins = (
        PluginSettings("gang", ("enablePreemptable",)),
        *map(PluginSettings, ("priority", "predicates", "nodeorder")),
    )
    volcano = VolcanoSettings(("enqueue", "allocate", "preempt"), (plugins,))
    cluster = crowded_cluster(seed, priorities=(10,), quotas=False, topology=False)
    return replace(cluster, settings=Settings(volcano=volcano))


CROWDED = [
    ("kubernetes", crowded_cluster),
    ("kubernetes", partial(crowded_cluster, queues="ab")),
    ("kubernetes", partial(crowded_cluster, quotas=False)),
    ("volcano", crowded_cluster),
    ("volcano", with_volcano_preemption),
    ("kueue", crowded_cluster),
    ("yunikorn", partial(crowded_cluster, priorities=(0,), topology=False)),
    ("yunikorn-current", partial(crowded_cluster, topology=False, styles=tuple(GangStyle))),
    (Policy("lazy", lazy, RULES), partial(crowded_cluster, queues="ab")),
    (Policy("wasteful", wasteful, RULES), partial(crowded_cluster, queues="ab")),
]
TURNS = {
    "volcano": expected_turns.of_volcano,
    "kueue": expected_turns.of_kueue,
    "yunikorn-current": expected_turns.of_current_yunikorn,
}


def compared(cluster, policy):
    found = compare_policies(cluster, [policy_name(policy)], quick=True, time_limit=NO_HURRY)
    (row,) = found.comparison.policies
    return found.cluster, found.runs[row.name], row.losses


def check(policy, given, seed):
    cluster, run, losses = compared(given, policy)
    placement = run.placement
    turns = list(TURNS.get(run.policy, expected_turns.one_by_one)(run))
    passed_over = brute_force.passed_over(cluster, turns)
    held_back = brute_force.passed_over(cluster, turns, with_holders=False) - passed_over
    resource = {"gpu": GPU, "cpu": "vcore"}.get(losses.packing.resource, losses.packing.resource)
    expected = brute_force.packing_loss(cluster, placement, resource, held_back)
    assert set(losses.passed_over) == passed_over, seed
    assert (losses.packing.value, losses.packing.bound) == (expected, expected), seed
    assert held_back <= {held.gang for held in losses.held_back if held.holders}, seed
    assert not losses.undecided, seed
    assert losses.order_price.value == losses.order_price.bound == brute_force.order_price(cluster, placement), seed
    assert losses.repacked is None or not validate(cluster, losses.repacked), seed
    # A rule is counted only where it changes the answer.
    no_quotas = cluster.queues.map(lambda queue: replace(queue, maximum=gp.Resources()))
    anywhere = [turn._replace(gang=replace(turn.gang, topology=())) for turn in turns]
    return Counter(
        packing=bool(expected),
        passed_over=bool(losses.passed_over),
        price=bool(losses.order_price.value),
        held_back=bool(held_back),
        evictions=bool(placement.evictions),
        priorities=bool(placement.pending) and expected_turns.in_order(cluster) != list(cluster.applications),
        quotas=brute_force.passed_over(replace(cluster, queues=no_quotas), turns) != passed_over,
        topology=brute_force.passed_over(cluster, anywhere) != passed_over,
    )


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [pytest.param([*range(10), 34], marks=pytest.mark.extended), SAMPLES[1]])
def test_the_answers_equal_brute_force(seeds):
    seen = Counter()
    for number, policy in enumerate(SHAPES):
        for seed in seeds:
            seen += check(policy, random_cluster(1000 * number + seed, **SHAPES[policy]), seed)
    assert seen.keys() >= {"packing", "passed_over", "price", "held_back", "evictions"}


@pytest.mark.parametrize("seeds", CROWDED_SAMPLES)
def test_the_answers_equal_brute_force_where_many_rules_decide(seeds):
    seen = Counter()
    for seed in seeds:
        policy, generate = CROWDED[seed % len(CROWDED)]
        seen += check(policy, generate(seed), seed)
    print(dict(seen))
    for kind in ("packing", "passed_over", "evictions", "priorities", "quotas"):
        assert seen[kind] >= len(seeds) / 20, kind


@pytest.mark.parametrize("seeds", SAMPLES)
def test_the_answers_equal_brute_force_where_racks_decide(seeds):
    seen = Counter()
    for seed in seeds:
        seen += check(("kubernetes", "volcano", "kueue")[seed % 3], brute_force.cluster_of_racks(seed), seed)
    print(dict(seen))
    assert seen["topology"] >= len(seeds) / 10


@pytest.mark.parametrize("seeds", SAMPLES)
@pytest.mark.parametrize("key", [lambda gang: gang.submitted, lambda gang: -brute_force.asked([gang], GPU)])
def test_a_perfect_packer_has_neither_loss_in_any_order(key, seeds):
    for seed in seeds:
        *_, losses = compared(random_cluster(seed, queues="ab"), perfect_packer(key))
        assert not losses.may_have_loss, seed
        *_, losses = compared(crowded_cluster(seed, queues="ab"), Policy("perfect", perfect_packer(key), RULES))
        assert not losses.may_have_loss, seed


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("seeds", SAMPLES)
@pytest.mark.parametrize("policy", ["kubernetes", "volcano", "kueue", "yunikorn", "yunikorn-current"])
def test_no_scheduler_can_pack_a_single_node_badly(policy, seeds):
    """Whatever is lost there comes from order, shares, evictions or what pending gangs hold."""
    for seed in seeds:
        cluster = random_cluster(seed, nodes=(1,), queues="ab", priorities=True, styles=tuple(GangStyle))
        *_, losses = compared(cluster, policy)
        assert not losses.may_have_loss, seed


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("policy", ["kubernetes", "volcano", "kueue", "yunikorn", "yunikorn-current"])
def test_the_better_packing_is_valid_with_every_rule(policy):
    search = Search(Subject(get_policy(policy), None), 0, lambda: False)
    search.random_clusters(example_count(30, full=120), search.subject.features)
    for trial in search.sample:
        cluster, run, losses = compared(trial.cluster, policy)
        assert set(losses.packing.gangs) <= set(losses.passed_over) <= run.placement.pending.keys()
        assert not {held.gang for held in losses.held_back}.intersection(losses.passed_over)
        if losses.packing.gangs:
            assert not validate(cluster, losses.repacked)
            assert set(losses.repacked.admitted) == {*run.placement.admitted, *losses.packing.gangs}


def test_a_gang_has_its_turn_when_placeholders_fill_the_cluster():
    assert check("yunikorn-current", random_cluster(6119, **SHAPES["yunikorn-current"]), 6119)["held_back"]
