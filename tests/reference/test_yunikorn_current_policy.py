"""Today's YuniKorn on a user's cluster: against its full shim, against cycles that skip nothing, and small cases."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from simulation_runs import Case, cases, crowded
from tiny_clusters import cluster, gang, leaf, tree

from reference.cluster import Cluster, GangStyle, Queue, QueueTree, SortPolicy
from reference.errors import InputError
from reference.schedulers import SUPPORTED_FEATURES, schedule
from reference.schedulers.yunikorn import NodeOrder
from reference.schedulers.yunikorn.current import Partition, Result, timers
from reference.schedulers.yunikorn.current.from_cluster import ClusterPartition
from reference.schedulers.yunikorn.current.gangs import StepKind
from reference.schedulers.yunikorn.current.shim.shim import Shim
from reference.schedulers.yunikorn.current.shim.states import TaskState
from reference.schedulers.yunikorn.current.shim.task import ShimApplication, Task
from reference.simulation import make, simulate
from reference.simulation.settings import Settings
from reference.simulation.workload import Job, NodeChange, Workload
from reference.strategies import clusters
from reference.strategies.rich import rich_clusters
from specs._support.loading import load_spec

TODAY = "yunikorn-current"
QUEUE = tree(leaf("root.a"))
FEW = settings(max_examples=settings.default.max_examples // 3)


def by_the_full_shim(question: Cluster) -> Counter[tuple[str, str, str]]:
    """The pods of whole gangs, where the shim with all of its states has had its say before each cycle."""
    partition = ClusterPartition(question, NodeOrder.FAIR)
    shim = Shim(partition)
    for node in question.nodes:
        partition.add_node(node)
    for app in sorted(question.applications, key=lambda app: (app.submitted, app.name)):
        groups = tuple(replace(group, min_resource=group.pod_resource) for group in app.task_groups)
        timeout = app.placeholder_timeout_seconds * 1000
        shim.add_application(ShimApplication(app.name, app.queue, groups, app.style, timeout))
        for i, g in enumerate(group for group in groups for _ in range(group.min_member)):
            shim.add_pod(Task(f"{app.name}-{i}", app.name, g.min_resource, g.name, constraints=g.constraints))
    while True:
        for _ in range(4):  # submit, reserve, ask; or resume, confirm, run, ask
            shim.schedule()
            shim.hear()
            shim.settle()
        if partition.schedule() is None:
            partition.ended.clear()
            if (timer := timers.first(partition)) is None:
                break
            assert partition.fire_placeholder_timer(timer[1].id)
    reals = ([task for task in app.tasks.values() if not task.placeholder] for app in shim.applications.values())
    whole = (tasks for tasks in reals if all(task.state is TaskState.BOUND for task in tasks))
    return Counter((task.application, task.task_group, task.node) for tasks in whole for task in tasks)


def at_once(case: Case) -> Cluster:
    return replace(case.cluster, applications=tuple(job.application for job in case.workload.jobs))


@FEW
@given(clusters() | crowded().map(at_once), st.sampled_from(GangStyle))
def test_the_full_shim_places_the_same(question: Cluster, style: GangStyle) -> None:
    question = replace(question, applications=tuple(replace(app, style=style) for app in question.applications))
    placed = schedule(question, TODAY).placement.assignments
    assert {(a.application, a.task_group, a.node): a.count for a in placed} == by_the_full_shim(question)


@FEW
@given(rich_clusters(SUPPORTED_FEATURES[TODAY]), cases((TODAY,)) | crowded((TODAY,)))
def test_cycles_that_skip_nothing_do_the_same(question: Cluster, case: Case) -> None:
    quick = schedule(question, TODAY), case.text(case.run())

    def thorough(partition: Partition) -> Result | None:
        partition.epoch += 1
        partition.predicates = lambda *_: True
        partition.nodes._no_room.clear()
        partition.nodes._to_reserve.clear()
        return Partition.schedule(partition)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ClusterPartition, "schedule", thorough)
        assert (schedule(question, TODAY), case.text(case.run())) == quick


def test_steps_are_named_as_actions_of_the_spec() -> None:
    scopes = (["style=hard"], ["style=soft"], ["leaf_quota=1"])
    actions = {each.name for scope in scopes for each in load_spec("yunikorn", ["edition=current", *scope]).actions}
    assert {kind.value for kind in StepKind} <= actions


@pytest.mark.parametrize(
    ("style", "admitted", "reason"),
    [
        (GangStyle.HARD, ("small",), "placeholder timeout: 2 of 3 reserved; 0 of 1 nodes"),
        (
            GangStyle.SOFT,
            ("small",),
            "placeholder timeout, resumed without its gang (Soft): 1 of 3 pods run; 0 of 1 nodes",
        ),
    ],
)
def test_a_gang_that_times_out_leaves_its_room_to_those_that_wait(
    style: GangStyle, admitted: tuple[str, ...], reason: str
) -> None:
    large = replace(gang("large", "root.a", 3), style=style)
    placement = schedule(cluster([2], QUEUE, large, gang("small", "root.a", 1, submitted=1)), TODAY).placement
    assert placement.admitted == admitted
    assert placement.pending["large"].startswith(reason)


@pytest.mark.parametrize(
    ("queue", "reason"),
    [
        (leaf("root.a", 1), "rejected: the gang is larger than the maximum of queue root.a"),
        (leaf("root.a", policy=SortPolicy.FAIR), "unsupported sort type"),
        (leaf("root.a", 2), "one more pod of g0 exceeds the quota of queue root.a"),
        (leaf("root.a", most=1), "queue root.a has reached maxapplications"),
        (leaf("root.a", most=0), "queue root.a has reached maxapplications"),
    ],
)
def test_the_reason_names_the_queue(queue: Queue, reason: str) -> None:
    question = cluster([9], tree(queue), gang("a", "root.a", 2), gang("b", "root.a", 2))
    assert reason in schedule(question, TODAY).placement.pending["b"]


@pytest.mark.parametrize("queues", [QueueTree(Queue("all")), tree(leaf("root.example.com"))])
def test_queues_may_have_names_that_yunikorn_has_not(queues: QueueTree) -> None:
    question = cluster([1], queues, gang("a", queues.leaves()[0].name, 1))
    assert schedule(question, TODAY).placement.admitted == ("a",)


@pytest.mark.parametrize("policy", ["yunikorn", TODAY])
@pytest.mark.parametrize(("order", "nodes"), [("fair", 2), ("binpacking", 1)])
def test_the_node_sort_policy_of_the_cluster_counts(policy: str, order: str, nodes: int) -> None:
    question = replace(cluster([2, 2], QUEUE, gang("a", "root.a", 2)), node_sort_policy=order)
    assert schedule(question, policy).placement.nodes_used() == nodes
    run = simulate(question, Workload((Job(question.applications[0], 0, (1,)),)), make(policy, question), Settings())
    assert len({entry.fields["node"] for entry in run.log if entry.event == "allocate"}) == nodes


def test_an_option_of_the_design_is_refused() -> None:
    with pytest.raises(InputError, match="gate"):
        schedule(cluster([1], QUEUE), TODAY, gate="none")


@pytest.mark.parametrize(("arrival", "started"), [(1_000, 1_000), (5_000, 11_000)])
def test_after_two_seconds_a_node_is_kept_for_an_ask(arrival: int, started: int) -> None:
    """Only n0 could hold the large pod, and only n0 has room for the late one."""
    nodes = cluster([4, 1, 1], QUEUE)
    jobs = (
        Job(gang("first", "root.a", 1, unit=2), 0, (10_000,)),
        Job(gang("large", "root.a", 1, unit=4), 1, (1_000,)),
        Job(gang("late", "root.a", 1, unit=2), arrival, (1,)),
    )
    assert simulate(nodes, Workload(jobs), make(TODAY, nodes), Settings()).jobs[2].started == started


def test_a_soft_gang_that_lost_a_placeholder_starts_after_its_timeout() -> None:
    nodes = cluster([1, 1], QUEUE)
    larger = cluster({"larger": 9}, QUEUE).nodes[0]
    changes = (NodeChange(10, "n0"), NodeChange(20, larger.name, larger))
    work = Workload((Job(gang("a", "root.a", 3), 0, (1,)),), changes)
    assert simulate(nodes, work, make(TODAY, nodes), Settings()).jobs[0].started == 900_000
