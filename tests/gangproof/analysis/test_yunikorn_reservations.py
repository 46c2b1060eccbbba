"""Reservations of nodes and of placeholders, from one cycle of the model to the next."""

from dataclasses import replace
from random import Random

import pytest

from gangproof.analysis.profiles.registry import scheduler_of
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.runs import DefaultRuns
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, RunningPod, TaskGroup
from reference.cluster.status import Lifetime
from reference.dynamics import Model
from tests.helpers.gangproof.shortcuts import diagnose
from tests.helpers.gangproof.small_clusters import snapshot, with_spare_node


@pytest.mark.extended
def test_an_idle_core_stays_idle_after_a_restart():
    memories = []
    for seed in range(100):
        model = Model(snapshot("yunikorn", Random(seed).choice), scheduler_of("yunikorn-current"))
        for state in DefaultRuns(model, Budget(1000, 1000)).play(model.initial):
            if state.looping or not any(gang.left for gang in state.gangs.values()):
                continue
            again = model.scheduler.cycle(model.cluster_of(state), None, state.memory)
            assert (*again.placement.assignments, *again.placement.partial, *again.placement.evictions) == (), seed
            assert again.memory.nodes >= state.memory.nodes, seed
            memories.append(state.memory)
    assert any(each.nodes for each in memories)


@pytest.mark.extended
def test_placeholders_deadlock_if_too_many_jobs_for_an_exhaustive_search_end_in_small_steps():
    def cpus(count):
        return Resources(vcore=1000 * count)

    queues = QueueTree(Queue("root", children=(Queue("root.a", maximum=cpus(16)),), is_parent=True))
    running = tuple(
        RunningPod(f"pod-{i}", f"n{i}", "root.a", cpus(1) + Resources(pods=1), f"job-{i}") for i in range(16)
    )
    gangs = (
        Application("old", "root.a", (TaskGroup("main", 2, cpus(5)),), 0),
        Application("new", "root.a", (TaskGroup("main", 16, cpus(1)),), 1),
    )
    cluster = Cluster(tuple(Node(f"n{i}", cpus(8)) for i in range(16)), queues, gangs, running, system="yunikorn")
    assert [each.depends_on_order for each in diagnose(cluster, "yunikorn-current")] == [True, True]
    assert verify(cluster, questions=[Question.NEVER_STARTS]).results[0].verdict is Verdict.VIOLATED


@pytest.mark.parametrize("seed", [78, 82])
def test_a_gang_that_comes_later_finds_the_nodes_reserved(seed):
    cluster = snapshot("yunikorn", Random(seed).choice)
    assert verify(cluster, questions=[Question.DEADLOCK]).results[0].verdict is Verdict.VIOLATED


@pytest.mark.extended
def test_a_soft_gang_keeps_its_place_among_the_applications_after_its_timeout():
    one = Resources(vcore=1000)
    queues = QueueTree(Queue("root", children=(Queue("root.a", max_applications=1),), is_parent=True))
    gangs = (
        Application("large", "root.a", (TaskGroup("main", 3, one * 2),), 0),
        Application("small", "root.a", (TaskGroup("main", 2, one),), 1),
    )
    cluster = Cluster((Node("n0", one * 3), Node("n1", one * 3)), queues, gangs, system="yunikorn")
    assert [each.after_timeouts for each in diagnose(cluster, "yunikorn-current")] == [(), ()]


def test_a_rejected_gang_casts_no_doubt_on_the_others():
    one = Resources(vcore=1000)
    queues = QueueTree(Queue("root", children=(Queue("root.a", maximum=one * 16),), is_parent=True))
    running = tuple(RunningPod(f"pod-{i}", f"n{i}", "root.a", one + Resources(pods=1), f"job-{i}") for i in range(16))
    gangs = (
        Application("large", "root.a", (TaskGroup("main", 17, one),), 0),
        Application("small", "root.a", (TaskGroup("main", 2, one),), 1),
    )
    cluster = Cluster(tuple(Node(f"n{i}", one * 8) for i in range(16)), queues, gangs, running, system="yunikorn")
    assert [each.outlook.value for each in diagnose(cluster, "yunikorn-current")] == ["never", "wait"]


def test_a_soft_gang_that_gets_stuck_as_pods_end_one_by_one_can_run_below_its_minimum():
    cluster = snapshot("yunikorn", Random(515).choice, operators=True)
    assert verify(cluster, questions=[Question.BELOW_MINIMUM]).results[0].verdict is Verdict.VIOLATED


def test_reservations_cast_no_doubt_on_a_large_cluster_with_nodes_to_spare():
    def gpus(count):
        return Resources(gpu=1000 * count)

    queues = QueueTree(Queue("root", children=(Queue("root.a"),), is_parent=True))
    running = tuple(RunningPod(f"p{i}", f"n{i}", "root.a", gpus(7) + Resources(pods=1), f"job-{i}") for i in range(60))
    gangs = tuple(Application(f"g{i}", "root.a", (TaskGroup("main", 3, gpus(2 << i % 3)),), i) for i in range(15))
    cluster = Cluster(tuple(Node(f"n{i}", gpus(8)) for i in range(60)), queues, gangs, running, system="yunikorn")
    assert {each.verdict for each in verify(cluster).results} == {Verdict.HOLDS}


def test_two_pods_can_each_reserve_the_node_that_the_other_needs():
    def size(cpus, memory):
        return Resources(vcore=1000 * cpus, memory=memory << 30)

    def pod(name, node, cpus, memory, lifetime=Lifetime.BATCH):
        return RunningPod(name, node, "root.a", size(cpus, memory) + Resources(pods=1), name, lifetime=lifetime)

    queues = QueueTree(Queue("root", children=(Queue("root.a"),), is_parent=True))
    services = pod("s1", "n1", 6, 1, Lifetime.SERVICE), pod("s2", "n2", 1, 6, Lifetime.SERVICE)
    running = (*services, pod("b1", "n1", 1, 6), pod("b2", "n2", 6, 1))
    asks = ("x", size(4, 1)), ("y", size(1, 4))
    gangs = tuple(Application(n, "root.a", (TaskGroup("pod", 1, own),), is_gang=False) for n, own in asks)
    # Without the third node, the root queue has no headroom for a reservation.
    nodes = (Node("n1", size(8, 8)), Node("n2", size(8, 8)), Node("n3", size(3, 3)))
    cluster = Cluster(nodes, queues, gangs, running, system="yunikorn")
    assert verify(cluster, questions=[Question.NEVER_STARTS]).results[0].verdict is Verdict.VIOLATED
    assert "wait" not in [each.outlook.value for each in diagnose(cluster, "yunikorn-current")]


def test_an_ask_that_loses_its_quota_keeps_its_node_from_equal_pods():
    one, slot = Resources(vcore=1000), Resources(pods=1)
    leaves = Queue("root.a", maximum=one * 2), Queue("root.b")
    service = RunningPod("s", "spare", "root.a", one + slot, "service", lifetime=Lifetime.SERVICE)
    running = tuple(RunningPod(f"p{i}", f"n{i}", "root.b", one * 4 + slot, f"job-{i}") for i in range(2))
    gangs = tuple(
        Application(n, f"root.{n}", (TaskGroup("m", count, one),), count) for n, count in (("a", 2), ("b", 5))
    )
    queues = QueueTree(Queue("root", children=leaves, is_parent=True))
    cluster = with_spare_node(Cluster((Node("n0", one * 4), Node("n1", one * 4)), queues, gangs, system="yunikorn"))
    cluster = replace(cluster, running=(service, *running))
    assert verify(cluster, questions=[Question.DEADLOCK]).results[0].verdict is Verdict.VIOLATED


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("seed", [2, 10])
def test_jobs_on_a_node_that_no_gang_can_use_change_no_verdict(seed):
    cluster = with_spare_node(snapshot("yunikorn", Random(seed).choice))
    root = replace(cluster.queues.root, children=(*cluster.queues.root.children, Queue("root.far")))
    cluster = replace(cluster, queues=QueueTree(root))
    jobs = (RunningPod(f"far-{i}", "spare", "root.far", Resources(vcore=100, pods=1), f"far-{i}") for i in range(14))
    padded = replace(cluster, running=(*cluster.running, *jobs))
    before, after = ([each.verdict for each in verify(each).results] for each in (cluster, padded))
    assert before == after
    assert Verdict.UNKNOWN not in after
