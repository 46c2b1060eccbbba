"""The current YuniKorn on a cluster: against its full shim, against cycles without caches, and small cases."""

from collections import Counter
from dataclasses import replace

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from reference.cluster import Cluster, GangStyle, Node, Queue, QueueTree, RunningPod, SortPolicy
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.errors import InputError
from reference.schedulers import schedule
from reference.schedulers.yunikorn.current import timers
from reference.schedulers.yunikorn.current.from_cluster import ClusterPartition
from reference.schedulers.yunikorn.current.messages import (
    AddApplication,
    Allocation,
    AllocationRelease,
    TerminationType,
)
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.partition_state import PartitionOptions
from reference.schedulers.yunikorn.current.queue import QueueConfig
from reference.schedulers.yunikorn.current.reservations import RESERVATION_DELAY_MS
from reference.schedulers.yunikorn.current.result import Result
from reference.schedulers.yunikorn.current.shim.shim import Shim
from reference.schedulers.yunikorn.current.shim.states import ShimState, TaskState
from reference.schedulers.yunikorn.current.shim.task import ShimApplication, Task
from reference.schedulers.yunikorn.current.snapshot import SHIM_INTERVAL_MS
from reference.schedulers.yunikorn.current.steps import GangStepKind
from reference.schedulers.yunikorn.options import NodeOrder
from reference.simulation import make, simulate
from reference.simulation.settings import Settings
from reference.simulation.workload import Job, NodeChange, Workload
from specs._support.loading import load_spec
from tests.helpers.reference.all_policies import SUPPORTED_FEATURES
from tests.helpers.reference.rich_clusters import rich_clusters
from tests.helpers.reference.simulation_runs import Case, cases, crowded
from tests.helpers.reference.strategies import clusters
from tests.helpers.reference.tiny_clusters import cluster, gang, leaf, tree, units

TODAY = "yunikorn-current"
QUEUE = tree(leaf("root.a"))
FEW = settings(max_examples=settings.default.max_examples // 3)


def by_the_full_shim(question: Cluster) -> Counter[tuple[str, str, str]]:
    """Return the pods of whole gangs. A gang's real pods come one shim interval after the shim lets it run."""
    partition = ClusterPartition(question, NodeOrder.FAIR)
    shim = Shim(partition)
    for node in question.nodes:
        partition.add_node(node)
    for app in sorted(question.applications, key=lambda app: (app.submitted, app.name)):
        groups = tuple(replace(group, min_resource=group.pod_resource) for group in app.task_groups)
        timeout = app.placeholder_timeout_seconds * 1000
        shim.add_application(ShimApplication(app.name, app.queue, groups, app.style, timeout))
    for _ in ("submit", "reserve", "ask"):
        shim.schedule()
        shim.hear()
        shim.settle()
    starts: dict[ShimApplication, int] = {}

    def settle() -> None:
        busy = True
        while busy:
            shim.hear()
            shim.settle()
            before = partition.progress.reservations_made
            busy = bool(partition.outbox or partition.schedule()) or partition.progress.reservations_made > before
        for app in shim.applications.values():
            if app.state is ShimState.RUNNING:
                starts.setdefault(app, partition.now + SHIM_INTERVAL_MS)
        partition.departures.ended.clear()

    while True:
        settle()
        now = partition.now
        for app in (app for app, start in starts.items() if start == now):
            for i, g in enumerate(group for group in app.task_groups for _ in range(group.min_member)):
                shim.add_pod(Task(f"{app.id}-{i}", app.id, g.min_resource, g.name, False, g.constraints, now))
        shim.schedule()
        settle()
        asks = (
            ask.created + RESERVATION_DELAY_MS + 1 for app in partition.applications.values() for ask in app.waiting
        )
        times = [time for time in (timers.next_due(partition), *starts.values(), *asks) if time and time > now]
        if not times:
            break
        partition.advance(min(times))
    reals = ([task for task in app.tasks.values() if not task.placeholder] for app in shim.applications.values())
    whole = (tasks for tasks in reals if all(task.state is TaskState.BOUND for task in tasks))
    return Counter((task.application, task.task_group, task.node) for tasks in whole for task in tasks)


def at_once(case: Case) -> Cluster:
    return replace(case.cluster, applications=tuple(job.application for job in case.workload.jobs))


@pytest.mark.slow
@FEW
@given(clusters() | crowded().map(at_once), st.sampled_from(GangStyle))
@example(cluster([2], QUEUE, gang("resumes", "root.a", 3), gang("waits", "root.a", 1, submitted=1)), GangStyle.SOFT)
def test_the_full_shim_places_the_same(question: Cluster, style: GangStyle) -> None:
    question = replace(question, applications=tuple(replace(app, style=style) for app in question.applications))
    question = replace(question, settings=replace(question.settings, yunikorn=YuniKornSettings(preemption=False)))
    placed = schedule(question, TODAY).placement.assignments
    assert {(a.application, a.task_group, a.node): a.count for a in placed} == by_the_full_shim(question)


@pytest.mark.extended
@FEW
@given(rich_clusters(SUPPORTED_FEATURES[TODAY]), cases((TODAY,)) | crowded((TODAY,)))
def test_cycles_that_skip_nothing_do_the_same(question: Cluster, case: Case) -> None:
    quick = schedule(question, TODAY), case.text(case.run())

    def thorough(partition: Partition) -> Result | None:
        partition.progress.epoch += 1
        partition.steering.predicates = lambda *_: True
        partition.nodes._no_room.clear()
        partition.nodes.to_reserve.forget_usable_nodes()
        return Partition.schedule(partition)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ClusterPartition, "schedule", thorough)
        assert (schedule(question, TODAY), case.text(case.run())) == quick


@pytest.mark.slow
def test_steps_are_named_as_actions_of_the_spec() -> None:
    scopes = (["style=hard"], ["style=soft"], ["leaf_quota=1"])
    actions = {each.name for scope in scopes for each in load_spec("yunikorn", ["edition=current", *scope]).actions}
    assert {kind.value for kind in GangStepKind} <= actions


@pytest.mark.parametrize(
    ("style", "admitted", "reason"),
    [
        (GangStyle.HARD, ("small",), "the placeholder timeout passes with 2 of 3 pods reserved; 0 of 1 nodes"),
        (
            GangStyle.SOFT,
            ("small",),
            "after the placeholder timeout it runs 1 of 3 pods, as its style is Soft; 0 of 1 nodes",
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
        (leaf("root.a", 1), "it is rejected: the gang is larger than the maximum of queue root.a"),
        (leaf("root.a", policy=SortPolicy.FAIR), "unsupported sort type"),
        (leaf("root.a", 2), "one more pod of 'g0' exceeds the quota of queue root.a"),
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


def test_preemption_spares_the_first_pod_of_an_application_although_it_is_the_youngest() -> None:
    """The shim marks it as the originator. A driver of the core that does not would evict ``new-0``."""
    queues = tree(leaf("root.a"), replace(leaf("root.b"), guaranteed=units(1)))
    pods = tuple(
        RunningPod(name, "n0", "root.a", gang(name, "root.a", 1).placeholder_ask, name[:3], created=age * 10**6)
        for age, name in enumerate(("old-0", "old-1", "new-0"), 1)
    )
    question = cluster([3], queues, gang("b", "root.b", 1))
    question = replace(question, running=pods)
    assert [each.victim for each in schedule(question, TODAY).placement.evictions] == ["old-1"]


def test_a_failed_preemption_is_retried_every_fifteen_seconds_and_not_when_room_changes() -> None:
    """The ask fails at 30 s, because the only pod has a higher priority. A victim replaces that pod at 50 s."""
    queues = [QueueConfig("root"), QueueConfig("root.a"), QueueConfig("root.b", guaranteed=units(1))]
    partition = Partition(queues, PartitionOptions(preemption=True))
    partition.add_node(Node("n0", units(1)))
    for name in "ab":
        partition.add_application(AddApplication(name, f"root.{name}"))
    partition.update_allocation(Allocation("high", "a", units(1), "n0", priority=1))
    partition.update_allocation(Allocation("ask", "b", units(1)))
    for second in range(100):
        partition.advance(second * 1000)
        if second == 50:
            partition.update_allocation(Allocation("low", "a", units(1), "n0"))
            partition.release(AllocationRelease("a", "high", TerminationType.STOPPED_BY_RM))
        partition.schedule()
        if partition.applications["b"].requests["ask"].triggered_preemption:
            break
    assert partition.now == 60_000
