"""The baselines that know durations, against a simulator of one pool, and the cards of the heuristics."""

import random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup, TopologyConstraint
from reference.schedulers.packing.node_rules import NodeRule
from reference.schedulers.packing.room import Room
from reference.simulation import Job, Settings, Workload, make, simulate
from tests.helpers.samples import example_count


def cluster_of(*gpus, maximum=None, most=None):
    nodes = (
        Node(f"n{i}", Resources(gpu=1000 * count), {"rack": f"r{i // 2}"}, devices=("gpu",))
        for i, count in enumerate(gpus)
    )
    leaf = Queue("root.a", Resources({} if maximum is None else {"gpu": 1000 * maximum}), max_applications=most)
    return Cluster(tuple(nodes), QueueTree(Queue("root", children=(leaf,))), ())


def starts(policy, cluster, rows, topology=(), **options):
    """``rows`` are (arrival, duration, pods, thousandths of a GPU for each)."""
    jobs = tuple(
        Job(Application(f"j{i}", "root.a", (TaskGroup("g", pods, Resources(gpu=each)),), topology=topology), at, (d,))
        for i, (at, d, pods, each) in enumerate(rows)
    )
    return [job.started for job in simulate(cluster, Workload(jobs), make(policy, cluster, options=options)).jobs]


def on_one_pool(rows, size, most, key, backfill):
    """Step through every millisecond. EASY lets a job pass if the first one's earliest start stays the same."""
    found = {}

    def earliest(job, now, plan):
        def has_room(time):
            running = [rows[other][2] for other, start in plan.items() if start + rows[other][1] > time]
            return sum(running) + rows[job][2] <= size and len(running) < (most or len(rows))

        return next(time for time in range(now, 10**4) if has_room(time))

    now = 0
    while len(found) < len(rows):
        first = None
        for job in sorted((j for j, row in enumerate(rows) if j not in found and row[0] <= now), key=key):
            if earliest(job, now, found) > now:
                first = job if first is None else first
            elif first is None or backfill == "any":
                found[job] = now
            elif backfill == "easy" and earliest(first, now, found | {job: now}) == earliest(first, now, found):
                found[job] = now
        now += 1
    return [found[job] for job in range(len(rows))]


@pytest.mark.extended
@settings(max_examples=example_count(150), deadline=None)
@given(
    st.integers(0, 2**32),
    st.sampled_from(("easy", "shortest-first", "smallest-gpu-time-first")),
    st.sampled_from(("none", "easy", "easy", "any")),
    st.sampled_from(((None, None), (None, None), (6, None), (None, 3))),
)
def test_a_baseline_equals_a_simulator_of_one_pool(seed, policy, backfill, limits):
    draw = random.Random(seed)
    rows = sorted((draw.randrange(15), draw.randint(1, 9), draw.choice((1, 1, 2, 4, 6)), 1000) for _ in range(14))
    key = {
        "easy": lambda j: j,
        "shortest-first": lambda j: (rows[j][1], j),
        "smallest-gpu-time-first": lambda j: (rows[j][1] * rows[j][2], j),
    }[policy]
    cluster = cluster_of(3, 5, maximum=limits[0], most=limits[1])
    assert starts(policy, cluster, rows, backfill=backfill) == on_one_pool(
        rows, limits[0] or 8, limits[1], key, backfill
    )


def test_easy_keeps_the_reserved_node_free_although_the_pool_has_room():
    rows = [(0, 10, 1, 3000), (0, 99, 1, 2000), (1, 5, 1, 4000), (2, 50, 1, 1000), (3, 7, 1, 1000)]
    assert starts("easy", cluster_of(4, 4), rows) == [0, 0, 10, 10, 3]


def test_a_gang_that_never_fits_reserves_nothing():
    assert starts("easy", cluster_of(2), [(0, 9, 1, 1000), (1, 5, 3, 1000), (2, 50, 1, 1000)]) == [0, None, 2]


def test_a_baseline_keeps_a_gang_in_one_rack():
    rows = [(0, 10, 3, 1000), (0, 20, 3, 1000), (0, 30, 2, 1000)]
    assert starts("easy", cluster_of(2, 2, 2, 2), rows, (TopologyConstraint(("rack",)),)) == [0, 0, 10]


@pytest.mark.parametrize("policy", ["first-fit", "best-fit", "dot-product", "easy", "shortest-first"])
def test_a_share_comes_from_one_card_and_stays_there(policy):
    assert starts(policy, cluster_of(2), [(0, 100, 1, 600)] * 3) == [0, 0, 100]
    halves = [(0, 10, 1, 500), (1, 50, 1, 500), (2, 10, 1, 500), (3, 60, 1, 500), (20, 5, 1, 1000)]
    assert starts(policy, cluster_of(2), halves)[-1] == 51


@pytest.mark.parametrize("seed", range(10))
def test_easy_survives_failures(seed):
    draw, cluster = random.Random(seed), cluster_of(2, 2, 4, maximum=7, most=4)
    groups = [TaskGroup(name, draw.randint(1, 2), Resources(gpu=draw.choice((500, 1000)))) for name in "ab" * 30]
    jobs = tuple(
        Job(Application(f"j{i}", "root.a", tuple(groups[2 * i : 2 * i + 2])), 5 * i, (draw.randint(1, 40), 20))
        for i in range(30)
    )
    failing = Settings(seed, pod_mtbf_ms=400, node_mtbf_ms=300, node_repair_ms=20, attempts=100)
    metrics = simulate(cluster, Workload(jobs), make("easy", cluster), failing).metrics
    assert metrics.finished == 30
    assert metrics.restarts


@pytest.mark.parametrize("rule", NodeRule)
def test_a_room_places_single_pods(rule):
    cluster, pod = cluster_of(2), TaskGroup("g", 1, Resources(gpu=600))
    room = Room(cluster)
    room.add(cluster.nodes[0])
    for _ in range(2):
        room.take(room.best(rule, pod), pod)
    assert room.best(rule, pod) is None
    room.give("n0", pod)
    assert room.best(rule, pod) == "n0"
