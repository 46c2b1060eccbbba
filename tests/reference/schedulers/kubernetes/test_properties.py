"""Random events on random clusters: decisions are valid, atomic, and the same without the index."""

import itertools
from dataclasses import replace
from random import Random
from unittest import mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from reference.cluster import Cluster, Node, Placement, Resources
from reference.cluster.settings.kubernetes import ScoringStrategy
from reference.schedulers import schedule
from reference.schedulers.kubernetes import Pod, PodGroup, PodSpec, Scheduler
from reference.schedulers.kubernetes.events import Outcome
from reference.schedulers.kubernetes.findnode import best_nodes, find_node
from reference.schedulers.kubernetes.index import Index
from reference.schedulers.kubernetes.invariants import broken_by, broken_invariants
from reference.schedulers.kubernetes.options import Edition, Options
from reference.schedulers.kubernetes.snapshot import Cache, Snapshot
from reference.validate import validate
from tests.helpers.reference.kubernetes_worlds import World, node, spec, violations_of
from tests.helpers.reference.strategies import clusters
from tests.helpers.samples import example_count

# Tracing would take longer than the tests, and other tests cover the same lines.
pytestmark = pytest.mark.no_cover

OPTIONS = st.builds(
    Options,
    edition=st.sampled_from(Edition),
    scoring_strategy=st.sampled_from(ScoringStrategy),
    seed=st.none() | st.integers(0, 3),
)
SEEDS = st.integers(0, 2**32)


@pytest.mark.extended
@settings(max_examples=example_count(60), deadline=None)
@given(SEEDS, OPTIONS)
def test_every_decision_is_valid(seed: int, options: Options) -> None:
    world = World(Random(seed), options)
    latched: set[str] = set()
    for _ in range(40):
        running = world.scheduler.running
        record = world.step()
        if record is None:
            continue
        assert broken_invariants(world.scheduler) == []
        if running is None:  # else pods may have left since the snapshot
            assert broken_by(world.scheduler, record) == []
        latched &= set(world.scheduler.registry.groups)
        assert all(world.scheduler.conditions[group].status for group in latched)
        latched |= {group for group, condition in world.scheduler.conditions.items() if condition.status}


@pytest.mark.extended
@settings(max_examples=example_count(40), deadline=None)
@given(SEEDS, OPTIONS)
def test_no_node_is_overfull_or_wrong(seed: int, options: Options) -> None:
    """The nodes of this test stay as they are, for a node that comes back smaller keeps its pods."""
    world = World(Random(seed), options)
    for _ in range(40):
        fixed = dict(world.scheduler.cache.infos)
        world.step()
        if set(world.scheduler.cache.infos) != set(fixed):
            return
        assert violations_of(world.scheduler) == []


@pytest.mark.extended
@settings(max_examples=example_count(60), deadline=None)
@given(SEEDS, OPTIONS)
def test_a_rollback_restores_the_snapshot(seed: int, options: Options) -> None:
    world = World(Random(seed), options)
    scheduler = world.scheduler
    for _ in range(30):
        popped = scheduler.pop() if scheduler.running is None else None
        if popped is not None and popped.outcome is Outcome.POPPED:
            before = scheduler.snapshot.state()
            scheduler.decide()
            assert scheduler.snapshot.state() == before
            assert scheduler.snapshot.mark() == 0
            # an updated snapshot equals a new one
            scheduler.snapshot.update(scheduler.cache)
            scheduler.cache.nodes_changed = True
            scheduler.cache.changed_groups = set(scheduler.cache.scheduled)
            fresh = Snapshot(options.seed)
            fresh.update(scheduler.cache)
            assert scheduler.snapshot.state() == fresh.state()
        world.step()


@pytest.mark.extended
@settings(max_examples=example_count(60), deadline=None)
@given(SEEDS, OPTIONS)
def test_the_index_answers_as_the_plain_rule(seed: int, options: Options) -> None:
    draw = Random(seed)
    cache, snapshot = Cache(), Snapshot(options.seed)
    for i in range(draw.randint(1, 6)):
        cache.put_node(node(draw, f"n{i}"))
    snapshot.update(cache)
    index = Index(snapshot, options)
    kinds = [spec(draw, minds=False) for _ in range(3)]
    tried: list[tuple[int, Pod]] = []
    for i in range(30):
        if tried and draw.random() < 0.2:
            mark, _ = tried.pop()
            snapshot.rollback(mark)
        if draw.random() < 0.05:
            snapshot.rollback(0)
            tried.clear()
            cache.put_node(node(draw, f"n{draw.randint(0, 6)}"))
            snapshot.update(cache)
        pod = Pod(f"p{i}", draw.choice(kinds))
        found = index.find(pod)
        assert found is find_node(snapshot, pod, snapshot.infos, options)
        if index.knows_ties(pod, may_sample=True):
            assert index.ties(pod) == best_nodes(snapshot, pod, snapshot.infos, options)
        if found is not None:
            tried.append((snapshot.mark(), pod))
            snapshot.assume(pod, found.node.name)


@settings(max_examples=example_count(25), deadline=None)
@given(SEEDS, OPTIONS)
def test_the_index_changes_nothing(seed: int, options: Options) -> None:
    with_index, without = World(Random(seed), options), World(Random(seed), replace(options, indexed=False))
    for _ in range(30):
        assert with_index.step() == without.step()


@pytest.mark.extended
@settings(max_examples=example_count(30), deadline=None)
@given(clusters(max_nodes=6, max_apps=5), st.sampled_from(ScoringStrategy), SEEDS)
def test_the_index_draws_the_same_ties(cluster: Cluster, strategy: ScoringStrategy, seed: int) -> None:
    def placement() -> Placement:
        return schedule(cluster, "kubernetes", scoring_strategy=strategy, tie_seed=seed).placement

    with_index = placement()
    with mock.patch.object(Index, "answers", return_value=False):
        assert placement() == with_index


@settings(max_examples=example_count(30), deadline=None)
@given(clusters(max_nodes=4, max_apps=4), OPTIONS, SEEDS)
def test_the_placement_is_valid_and_independent_of_input_order(cluster: Cluster, options: Options, seed: int) -> None:
    given_ = {"edition": options.edition, "scoring_strategy": options.scoring_strategy, "seed": options.seed}
    result = schedule(cluster, "kubernetes", **given_)
    assert validate(cluster, result.placement) == []
    draw = Random(seed)
    mixed = replace(
        cluster,
        nodes=tuple(draw.sample(cluster.nodes, len(cluster.nodes))),
        applications=tuple(draw.sample(cluster.applications, len(cluster.applications))),
        running=tuple(draw.sample(cluster.running, len(cluster.running))),
    )
    assert schedule(mixed, "kubernetes", **given_).placement == result.placement


@pytest.mark.extended
def test_equal_pods_are_placed_if_they_can_be() -> None:
    """K12, exhaustively: up to three nodes of up to four units, five pods of one to three units."""
    for strategy, size in itertools.product(ScoringStrategy, (1, 2, 3)):
        for free in itertools.chain.from_iterable(
            itertools.combinations_with_replacement(range(5), nodes) for nodes in (1, 2, 3)
        ):
            room = sum(units // size for units in free)
            for pods in range(1, 6):
                scheduler = Scheduler(Options(scoring_strategy=strategy))
                for i, units in enumerate(free):
                    scheduler.add_node(Node(f"n{i}", Resources(vcore=units)))
                scheduler.create_pod_group(PodGroup("g", pods))
                for i in range(pods):
                    scheduler.create_pod(Pod(f"p{i}", PodSpec(Resources(vcore=size)), "g"))
                record = scheduler.cycle()
                assert record is not None
                assert (record.outcome is Outcome.SCHEDULED) == (room >= pods), (strategy, size, free, pods)


def test_unequal_pods_may_not_be() -> None:
    """Nothing is promised there (X1): LeastAllocated puts the small pod where the large one has to go."""
    scheduler = Scheduler()
    scheduler.add_node(Node("n1", Resources(vcore=1)))
    scheduler.add_node(Node("n2", Resources(vcore=2)))
    scheduler.create_pod_group(PodGroup("g", 2))
    for name, size in (("p1", 1), ("p2", 2)):
        scheduler.create_pod(Pod(name, PodSpec(Resources(vcore=size)), "g"))
    record = scheduler.cycle()
    assert record is not None
    assert record.outcome is Outcome.UNSCHEDULABLE
