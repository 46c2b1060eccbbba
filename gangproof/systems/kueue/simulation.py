"""The simulation adapter of Kueue. It keeps quota usage, queues and nodes between events.

Its events equal those of the transition model, which builds all three again in each cycle.
"""

import functools
import itertools
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from gangproof.systems.kueue.reclaimable import reclaimed
from reference.cluster import Application, Cluster, InterPodConstraints, Node, QueueTree, TaskGroup
from reference.cluster.edits import is_expected_to_finish
from reference.cluster.flavors import with_flavors
from reference.cluster.settings.kubernetes import KubernetesSettings
from reference.framework.kept import Kept
from reference.framework.seeded_ties import SeededTies
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.kubernetes.algorithm import Algorithm
from reference.schedulers.kubernetes.api import Pod
from reference.schedulers.kubernetes.bound_pods import Tables
from reference.schedulers.kubernetes.findnode import why_unschedulable
from reference.schedulers.kubernetes.options import Options
from reference.schedulers.kubernetes.plan import pod_spec
from reference.schedulers.kubernetes.scheduler import Scheduler
from reference.schedulers.kueue.backlog import Backlog
from reference.schedulers.kueue.state import State, WorkloadState
from reference.schedulers.names import pod_name
from reference.simulation.default_quota import TOO_LARGE, capacity_of, fits_empty_nodes
from reference.simulation.scheduler import Bound, Change, OnlineScheduler, Released
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from reference.simulation.schedulers.handover import Handover, NeedsModel
from reference.simulation.workload import Workload


def with_adapter(model: DynamicsScheduler, cluster: Cluster, workload: Workload) -> OnlineScheduler:
    """Return a scheduler with the events of ``model``, which is quicker for plain jobs on a cluster without work."""
    gangs = [job.application for job in workload.jobs]
    has_copies = cluster.settings.kueue is not None and any(job.template for job in workload.jobs)
    adds_cards = any(change.node and change.node.devices for change in workload.node_changes)
    if has_copies or adds_cards or not _has_plain_load(cluster) or not all(map(_is_plain, gangs)):
        return model
    if settings := cluster.settings.kueue:
        are_managed = {gang.queue for gang in gangs} <= {queue.name for queue in settings.queues}
        if not are_managed or any(flavor.levels for flavor in settings.flavors):
            return model
    elif len({gang.queue for gang in gangs}) > 1:
        return model  # the default quota hides gangs from Kueue, which changes the heads that meet in a cycle
    return Handover(KueueAdapter(cluster, gangs), model)


def _has_plain_load(cluster: Cluster) -> bool:
    """Return whether the pods of the cluster only take room, for ever."""
    if cluster.running or cluster.statuses or cluster.applications or cluster.resource_quotas:
        return False
    if any(pod.priority < 0 or is_expected_to_finish(pod) or _has_rules(pod.neighbours) for pod in cluster.foreign):
        return False
    return not any(node.devices for node in cluster.nodes)


def _is_plain(gang: Application) -> bool:
    if gang.all_topology or gang.composites or gang.min_members or gang.created or gang.application_id:
        return False
    return all(group.max_pods == group.min_member and not _has_rules(group.neighbours) for group in gang.task_groups)


def _has_rules(rules: InterPodConstraints) -> bool:
    return rules.has_required_rules or bool(rules.preferred or rules.preferred_spread)


@dataclass(slots=True, eq=False)
class _Job:
    gang: Application
    workload: WorkloadState
    position: int
    """The changes of one cycle are reported in this order."""
    groups: dict[str, TaskGroup]
    """The task groups that have not ended."""
    pods: dict[int, tuple[TaskGroup, str]] = field(default_factory=dict)
    """The task group and the node of each bound pod, by its number."""
    has_quota: bool = False


class KueueAdapter:
    """An ``OnlineScheduler`` for ``gangs``. Raises NeedsModel for a preemption loop and for ``waitForPodsReady``."""

    name = "kueue"

    def __init__(self, cluster: Cluster, gangs: Sequence[Application]) -> None:
        self._cluster = cluster
        self._has_default_quota = cluster.settings.kueue is None
        if self._has_default_quota:
            root = cluster.queues.root
            root = replace(root, maximum=root.maximum.min_limit(capacity_of(cluster.nodes)))
            cluster = replace(cluster, queues=QueueTree(root), applications=tuple(gangs))
        self._state = State(cluster)
        self._backlog = Backlog(self._state)
        self._nodes = {node.name: node for node in cluster.nodes}
        self._jobs: dict[str, _Job] = {}
        self._unplaced: set[_Job] = set()
        """The jobs that have quota, and pods without a node."""
        self._withdrawn: set[str] = set()
        self._released: list[Released] = []
        self._submissions = itertools.count(1)
        self._pod_numbers = serial_numbers(1)
        self._may_fit = functools.cache(functools.partial(fits_empty_nodes, cluster.nodes))
        self._is_settled = True
        self._has_spreading = any(group.neighbours.default_spread for gang in gangs for group in gang.task_groups)
        self._ties: SeededTies | None = None
        self._load_nodes()

    def draw_ties(self, ties: SeededTies) -> None:
        self._ties = ties

    def why_waiting(self, application: str) -> str:
        job = self._jobs[application]
        if self._has_default_quota and not all(map(self._may_fit, job.gang.task_groups)):
            return str(TOO_LARGE)
        if not job.has_quota:
            return self._backlog.why_waiting(job.workload)
        snapshot = self._binder.snapshot
        snapshot.update(self._binder.cache)
        first = next(pod for _, pods in self._waiting_pods(job) for pod in pods)
        return f"has quota, but no nodes: {why_unschedulable(snapshot, first, snapshot.infos)}"

    # Nodes

    def add_node(self, node: Node, now: int) -> None:
        if node.name not in self._nodes:
            if self._has_default_quota or node.devices:
                raise NeedsModel
            self._nodes[node.name] = node
            self._load_nodes()

    def remove_node(self, node: str, now: int) -> None:
        if self._has_default_quota or self._cluster.foreign:  # the quota follows the nodes, and services move
            raise NeedsModel
        for job in self._jobs.values():
            lost = [number for number, (_, own) in job.pods.items() if own == node]
            self._release(job, lost, "its node was removed")
        del self._nodes[node]
        self._load_nodes()

    def _load_nodes(self) -> None:
        settings = self._cluster.settings.kubernetes or KubernetesSettings()
        self._binder = Scheduler(Options.of(settings.profile, {}))
        Tables(self._binder, replace(self._cluster, nodes=tuple(self._nodes.values())), {}, Kept())
        if self._has_spreading:
            self._binder.snapshot.update(self._binder.cache)  # for new nodes, this forgets the labels of all pods
            for pod in self._cluster.foreign:
                if pod.node in self._nodes:
                    self._binder.snapshot.around.change(pod.node, pod.neighbours, 1, pod.is_terminating)
        for job in self._jobs.values():
            for group, node in job.pods.values():
                self._charge_node(node, group, 1)
        self._is_settled = False

    def _charge_node(self, node: str, group: TaskGroup, count: int) -> None:
        cache = self._binder.cache
        cache.infos[node].change(group.pod_resource, count)
        cache.changed_nodes.add(node)
        if self._has_spreading:
            self._binder.snapshot.around.change(node, group.neighbours, count)

    # Jobs

    def submit(self, application: Application, now: int) -> None:
        groups = {group.name: group for group in application.task_groups}
        number = position = next(self._submissions)
        self._withdrawn.discard(application.name)
        if earlier := self._jobs.get(application.name):
            if earlier.groups.keys() == groups.keys():
                return  # its Workload keeps its quota, or its place in the queue
            position = earlier.position
            self._delete(earlier)
        spec = self._state.flavors.workload(application)
        workload = WorkloadState(spec, self._state.tree[spec.queue], application.priority, number, number)
        self._jobs[application.name] = _Job(application, workload, position, groups)
        if not self._has_default_quota or all(map(self._may_fit, application.task_groups)):
            self._backlog.add(workload)
        self._is_settled = False

    def withdraw(self, application: str, now: int) -> None:
        job = self._jobs[application]
        self._unbind(job, list(job.pods))
        self._withdrawn.add(application)
        if job.has_quota:
            self._unplaced.add(job)
        self._is_settled = False

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        self._unbind(self._jobs[application], [pod])

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        job = self._jobs[application]
        del job.groups[task_group]
        self._is_settled = False
        if not job.groups:
            self._delete(job)
            return
        workload = job.workload
        unfinished = Counter({name: group.max_pods for name, group in job.groups.items()})
        smaller = reclaimed(replace(workload.spec, admission=workload.admission), unfinished)
        reserved_at = workload.reserved_at
        self._state.release(workload)
        workload.spec = replace(smaller, admission=())
        self._state.admit(workload, smaller.admission)
        workload.reserved_at = reserved_at

    def _delete(self, job: _Job) -> None:
        del self._jobs[job.gang.name]
        self._unplaced.discard(job)
        self._backlog.discard(job.workload)
        if job.has_quota:
            self._state.release(job.workload)

    def _unbind(self, job: _Job, pods: Iterable[int]) -> None:
        for number in pods:
            group, node = job.pods.pop(number)
            self._charge_node(node, group, -1)

    def _release(self, job: _Job, pods: Sequence[int], reason: str) -> None:
        self._released += (Released(job.gang.name, number, reason) for number in pods)
        self._unbind(job, pods)

    # Cycles

    def next_timer(self) -> int | None:
        return None

    def cycle(self, now: int) -> Sequence[Change]:
        """Report lost pods before the next admission, because the simulation restarts their jobs."""
        while self._withdrawn:
            self._delete(self._jobs[self._withdrawn.pop()])
        bound: list[Bound] = []
        while not (self._is_settled or self._released or bound):
            victims = self._admit()
            bound = self._bind(victims)
            self._is_settled = not victims
        if self._unplaced and self._state.settings.pods_ready:
            raise NeedsModel
        released = sorted(self._released, key=lambda change: change.pod)
        self._released.clear()
        return [*released, *bound]

    def _admit(self) -> set[_Job]:
        """Run Kueue, and return the jobs that have lost the quota which they had before."""
        if (run := self._backlog.admit()) is None:
            return set()
        if run.loops:
            raise NeedsModel
        victims = set()
        for workload in dict.fromkeys((*run.preemptors, *run.order)):
            job = self._jobs[workload.name]
            if job.has_quota:
                if not job.pods:  # nothing is reported, so only the model would notice a loop
                    raise NeedsModel
                victims.add(job)
                self._release(job, list(job.pods), "evicted")
            job.has_quota = bool(workload.admission)
            if job.has_quota:
                self._unplaced.add(job)
            else:
                self._unplaced.discard(job)
                workload.spec = self._state.flavors.workload(replace(job.gang, task_groups=tuple(job.groups.values())))
                self._backlog.add(workload)
        return victims

    def _bind(self, victims: set[_Job]) -> list[Bound]:
        """Place pods in the order of admission. A victim with new quota keeps room, but gets its pods a cycle later."""
        in_order = sorted(self._unplaced, key=lambda job: job.workload.reserved_at)
        placed = {job: list(self._place(job)) for job in in_order}
        bound = []
        for job in sorted(placed, key=lambda job: job.position):
            for group, node in placed[job]:
                if job in victims:
                    self._charge_node(node, group, -1)
                else:
                    number = next(self._pod_numbers)
                    job.pods[number] = group, node
                    bound.append(Bound(job.gang.name, group.name, number, node))
            if len(job.pods) == sum(group.max_pods for group in job.groups.values()):
                self._unplaced.remove(job)
        return bound

    def _place(self, job: _Job) -> Iterator[tuple[TaskGroup, str]]:
        """Charge the waiting pods of a job to the nodes that kube-scheduler chooses."""
        binder = self._binder
        algorithm = Algorithm(binder.snapshot, binder.index, binder.options, ties=self._ties)
        for group, pods in self._waiting_pods(job):
            nodes = []
            for pod in pods:
                binder.snapshot.update(binder.cache)
                if (best := algorithm.find(pod, None)) is None:
                    break
                nodes.append(best.node.name)
                self._charge_node(best.node.name, group, 1)
            yield from ((group, node) for node in sorted(nodes))

    def _waiting_pods(self, job: _Job) -> Iterator[tuple[TaskGroup, Iterator[Pod]]]:
        """Yield each open task group of an admitted job with its pods that have no node, named as in the model."""
        present = Counter(group.name for group, _ in job.pods.values())
        for pod_set, assignment in zip(job.workload.spec.pod_sets, job.workload.admission, strict=True):
            if (group := job.groups.get(pod_set.name)) is None:
                continue
            flavors = [self._state.flavors[name] for _, name in assignment.flavors]
            constraints = with_flavors(group.constraints, pod_set, flavors)
            spec = pod_spec(group.pod_resource, group.neighbours, constraints, priority=0)
            numbers = range(group.max_pods - present[group.name])
            yield group, (Pod(pod_name(job.gang.name, group.name, number), spec) for number in numbers)
