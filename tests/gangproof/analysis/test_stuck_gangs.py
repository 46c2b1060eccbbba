"""A gang is `stuck` only if no order of events lets it start, and `wait` only if every order does."""

import gzip
from dataclasses import replace
from random import Random

import pytest

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.inquiry import Attempt
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.regions import before_timeouts
from gangproof.analysis.search import Search
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from reference.cluster import (
    Application,
    Cluster,
    Constraints,
    GangState,
    GangStatus,
    Node,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.cluster.status import Lifetime
from reference.dynamics import Transitions
from reference.manifests import load
from tests.helpers.gangproof.shortcuts import diagnose
from tests.helpers.gangproof.small_clusters import snapshot
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

CPU, POD = Resources(vcore=1000), Resources(vcore=1000, pods=1)
QUEUES = QueueTree(Queue("root", children=(Queue("root.a"),), is_parent=True))


@pytest.mark.parametrize("system", ["yunikorn", "volcano"])
@pytest.mark.parametrize("needed", ["n0", "n1"])
def test_the_pod_that_ends_first_decides_which_node_a_service_takes(system, needed):
    nodes = tuple(Node(name, Resources(vcore=1000, pods=9), {"host": name}) for name in ("n0", "n1"))
    running = tuple(RunningPod(f"old-{i}", f"n{i}", "root.a", POD, "old", lifetime=Lifetime.BATCH) for i in range(2))
    web = Application("web", "root.a", (TaskGroup("main", 1, CPU),), 0)
    picky = Application("picky", "root.a", (TaskGroup("main", 1, CPU, Constraints((("host", needed),))),), 1)
    service = GangStatus(web, GangState.WAITING, 1, lifetime=Lifetime.SERVICE)
    cluster = Cluster(nodes, QUEUES, (web, picky), running, statuses=(service,), system=system)
    found = {each.gang: each for each in diagnose(cluster, default_policy(cluster))}
    assert (found["picky"].outlook, found["picky"].depends_on_order) == (Outlook.UNKNOWN, True)


def cpus(count):
    return Resources(vcore=1000 * count, pods=1)


def two_shapes(nodes, sizes, *, first=0, has_holder=False):
    """One job fills the nodes of pool x, which ``g`` needs. As a holder, it keeps ``behind`` out of pool y."""
    x, y = (Constraints((("pool", each),)) for each in "xy")
    pool = [Node(f"n{i}", Resources(vcore=1000 * n, pods=9), {"pool": "x"}) for i, n in enumerate(nodes)]
    names = [f"old-{(i + first) % len(nodes)}" for i in range(len(nodes))]
    pods = [
        RunningPod(names[i], f"n{i}", "root.a", cpus(n), "old", lifetime=Lifetime.BATCH) for i, n in enumerate(nodes)
    ]
    pods.sort(key=lambda pod: pod.name)
    groups = tuple(TaskGroup(f"t{i}", 1, Resources(vcore=1000 * n), x) for i, n in enumerate(sizes))
    gang = Application("g", "root.a", groups, 0)
    if not has_holder:
        return Cluster(tuple(pool), QUEUES, (gang,), tuple(pods), system="yunikorn")
    whole = Application("g", "root.a", (TaskGroup("held", 1, CPU, y), *groups), 0)
    return Cluster(
        (*pool, Node("y", Resources(vcore=1000, pods=9), {"pool": "y"})),
        QUEUES,
        (gang, Application("behind", "root.a", (TaskGroup("main", 1, CPU, y),), 1)),
        (*pods, RunningPod("ph", "y", "root.a", POD, "g", "held", is_placeholder=True)),
        statuses=(GangStatus(whole, GangState.PARTLY_PLACED, len(groups) + 1),),
        system="yunikorn",
    )


@pytest.mark.parametrize("first", [0, 1])
@pytest.mark.parametrize("has_holder", [False, True])
def test_a_gang_that_fails_on_the_emptied_cluster_may_start_on_a_fuller_one(first, has_holder):
    cluster = two_shapes([4, 1], [1, 4], first=first, has_holder=has_holder)
    found = diagnose(cluster, default_policy(cluster))
    assert [(each.outlook, each.depends_on_order) for each in found] == [(Outlook.UNKNOWN, True)] * (1 + has_holder)


@pytest.mark.parametrize("sizes", [[1, 5], [2, 3, 3]])
def test_a_gang_that_no_choice_of_nodes_fits_never_starts_among_many_jobs(sizes):
    cluster = two_shapes([4, 4, *[1] * 14], sizes)
    cluster = replace(cluster, running=tuple(replace(pod, application=pod.name) for pod in cluster.running))
    assert [each.outlook for each in diagnose(cluster, default_policy(cluster))] == [Outlook.NEVER]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("system", ["yunikorn", "volcano", "kubernetes"])
def test_no_order_starts_a_gang_that_an_impasse_blocks(system):
    blocked = 0
    for seed in range(example_count(40, full=300)):
        cluster = snapshot(system, Random(seed).choice, operators=seed % 2 == 1)
        analysis, budget = Analysis(cluster, default_policy(cluster)), Budget(1000, 10**6)
        analysis.starts.ask(analysis.waiting())
        for attempt in (Attempt.FIRST_RUN, Attempt.LIKELY_RUNS):
            analysis.starts.attempt(attempt, budget, lambda: False)
        names = analysis.starts.blocked
        for node in Search(Transitions(analysis.model)).explore(before_timeouts, budget.charged) if names else ():
            assert not (node.state.is_idle and any(map(node.state.has_started, names))), seed
        blocked += len(names)
    assert blocked


@pytest.mark.slow
def test_an_eviction_loop_that_only_some_orders_reach_is_found_among_many_gangs(tmp_path):
    """The cluster is synthetic, and too large to explore. The typical orders of endings let both gangs start."""
    packed = ROOT / "tests" / "data" / "busy-volcano.json.gz"
    (path := tmp_path / "c.json").write_bytes(gzip.decompress(packed.read_bytes()))
    found = diagnose(load(path).cluster, "volcano", time_limit=300)
    assert {each.gang for each in found if each.depends_on_order} >= {"team-01/pytorch-67", "team-06/pytorch-59"}


def misplaced(minimum):
    """A pod of ``g`` is on the only node that its peer can use, and ``urgent`` will evict it."""
    on_n0 = Constraints((("host", "n0"),))
    nodes = tuple(Node(name, Resources(vcore=1000, pods=9), {"host": name}) for name in ("n0", "n1"))
    whole = Application(
        "g", "root.a", (TaskGroup("picky", minimum - 1, CPU, on_n0, size=1), TaskGroup("any", 1, CPU)), 0
    )
    running = (
        RunningPod("g-0", "n0", "root.a", POD, "g", task_group="any", lifetime=Lifetime.BATCH),
        RunningPod("old-0", "n1", "root.a", POD, "old", priority=9, lifetime=Lifetime.BATCH),
    )
    urgent = Application("urgent", "root.a", (TaskGroup("main", 2, CPU),), 1, priority=5)
    left = replace(whole, task_groups=(TaskGroup("picky", 1, CPU, on_n0),))
    status = GangStatus(whole, GangState.PARTLY_PLACED, minimum)
    return Cluster(nodes, QUEUES, (left, urgent), running, statuses=(status,), system="kubernetes")


def test_a_started_gang_may_grow_after_its_eviction():
    (found,) = diagnose(misplaced(1), "kubernetes", gangs=["g"])
    assert found.outlook is Outlook.UNKNOWN


def test_an_eviction_can_move_a_pod_off_the_node_that_its_peer_needs():
    cluster = misplaced(2)
    analysis = Analysis(cluster, default_policy(cluster))
    assert analysis.impasse.blocks("g", None, Budget(30, 10**6)) is None
    (found,) = diagnose(cluster, default_policy(cluster), gangs=["g"])
    assert found.outlook is Outlook.WAIT or found.depends_on_order
