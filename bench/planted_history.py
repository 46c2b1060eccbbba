"""Schedulers with state, preemption or a clock, and one bug each. They were written without reading the generators.

``CORRECT`` lists the schedulers that the bugs are planted in. Each bug is a subclass that overrides one step.
"""

# ruff: noqa: D101 - the name of a class describes its bug
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace

from reference.cluster import (
    Application,
    Assignment,
    Cluster,
    Eviction,
    EvictionRule,
    Node,
    Placement,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.cluster.resources import NOTHING, total
from reference.framework.context import Context

Pods = Counter[tuple[str, str]]
"""The number of pods by task group and node."""


@dataclass
class Books:
    """The free resources by node, and the usage and the gangs of each queue."""

    free: dict[str, Resources]
    used: dict[str, Resources]
    gangs: dict[str, frozenset[str]]
    evicted: dict[RunningPod, str] = field(default_factory=dict)

    def copy(self) -> Books:
        return Books(dict(self.free), dict(self.used), dict(self.gangs), dict(self.evicted))


class FirstFit:
    """Starts whole gangs by priority, then by age, on the first nodes with room."""

    def __call__(self, cluster: Cluster, context: Context) -> Placement:
        self.cluster, self.context = cluster, context
        self.observe()
        self.books = self.open_books()
        placed: dict[str, Pods] = {}
        for gang in self.candidates():
            if pods := self.attempt(gang):
                placed[gang.name] = pods
                self.started(gang, pods)
            else:
                self.failed(gang)
        return Placement(
            tuple(Assignment(name, *cell, count) for name, pods in placed.items() for cell, count in pods.items()),
            tuple(placed),
            {gang.name: "no room" for gang in cluster.applications if gang.name not in placed},
            evictions=tuple(Eviction(pod.name, name, EvictionRule.PREEMPT) for pod, name in self.books.evicted.items()),
        )

    def observe(self) -> None:
        """Update the state from the new cluster."""

    def started(self, gang: Application, pods: Pods) -> None:
        """Record a start."""

    def failed(self, gang: Application) -> None:
        """Record a failed attempt."""

    def open_books(self) -> Books:
        cluster = self.cluster
        return Books(
            cluster.free_by_node(),
            {queue.name: cluster.queue_usage(queue.name) for queue in cluster.queues},
            {queue.name: cluster.running_applications(queue.name) for queue in cluster.queues},
        )

    def candidates(self) -> list[Application]:
        return sorted(self.cluster.applications, key=lambda gang: (-gang.priority, gang.submitted))

    def path(self, queue: str) -> list[str]:
        return [each.name for each in self.cluster.queues.path(queue)]

    def attempt(self, gang: Application) -> Pods | None:
        books = self.books.copy()
        if pods := self.place(gang, books):
            self.books = books
        return pods

    def place(self, gang: Application, books: Books) -> Pods | None:
        pods = self.find_nodes(gang, books) if self.has_quota(gang, books) else None
        for queue in self.path(gang.queue) if pods else ():
            books.used[queue] += gang.placeholder_ask
            books.gangs[queue] |= {gang.counts_as}
        return pods

    def has_quota(self, gang: Application, books: Books) -> bool:
        return all(
            (books.used[queue.name] + gang.placeholder_ask).fits_in_limit(queue.maximum)
            and (
                queue.max_applications is None
                or len(books.gangs[queue.name] | {gang.counts_as}) <= queue.max_applications
            )
            for queue in self.cluster.queues.path(gang.queue)
        )

    def eligible(self, gang: Application, group: TaskGroup) -> Sequence[Node]:
        return [node for node in self.cluster.nodes if node.admits(group.constraints)]

    def fits(self, request: Resources, free: Resources) -> bool:
        return request.fits_in(free)

    def find_nodes(self, gang: Application, books: Books) -> Pods | None:
        pods: Pods = Counter()
        for group in gang.task_groups:
            nodes = self.eligible(gang, group)
            for _ in range(group.min_member):
                node = next((n for n in nodes if self.fits(n.counted(group.pod_resource), books.free[n.name])), None)
                if node is None:
                    return None
                books.free[node.name] -= node.counted(group.pod_resource)
                pods[group.name, node.name] += 1
        return pods


class Preempting(FirstFit):
    """Evicts whole gangs of lower priority, and spares those that turn out not to be in the way."""

    def attempt(self, gang: Application) -> Pods | None:
        if any(pod.application == gang.name for pod in self.books.evicted):
            return None
        return super().attempt(gang) or (self.preempt(gang) if self.may_preempt(gang) else None)

    def may_preempt(self, gang: Application) -> bool:
        return gang.can_preempt

    def may_evict(self, pod: RunningPod, gang: Application) -> bool:
        return pod.preemptable and pod.priority < gang.priority and pod not in self.books.evicted

    def victim_sets(self, gang: Application) -> list[list[RunningPod]]:
        found: dict[str, list[RunningPod]] = {}
        for pod in self.cluster.running:
            found.setdefault(pod.application or pod.name, []).append(pod)
        return [pods for pods in found.values() if all(self.may_evict(pod, gang) for pod in pods)]

    def without(self, victims: Iterable[list[RunningPod]], gang: Application) -> Books:
        books = self.books.copy()
        for pods in victims:
            for pod in pods:
                books.evicted[pod] = gang.name
                self.free_node(pod, pods, books)
                self.free_quota(pod, gang, books)
        return books

    def free_node(self, pod: RunningPod, pods: list[RunningPod], books: Books) -> None:
        node = next(node for node in self.cluster.nodes if node.name == pod.node)
        books.free[pod.node] += node.counted(pod.resources)

    def free_quota(self, pod: RunningPod, gang: Application, books: Books) -> None:
        for queue in self.path(pod.queue):
            books.used[queue] -= pod.resources
            books.gangs[queue] -= {pod.application}

    def reprieve(self, victims: list[list[RunningPod]], gang: Application) -> list[list[RunningPod]]:
        for spared in sorted(victims, key=lambda pods: -pods[0].priority):
            others = [pods for pods in victims if pods is not spared]
            if self.place(gang, self.without(others, gang)):
                victims = others
        return victims

    def preempt(self, gang: Application) -> Pods | None:
        victims = self.victim_sets(gang)
        if not victims or not self.place(gang, self.without(victims, gang)):
            return None
        self.books = self.without(self.reprieve(victims, gang), gang)
        return self.place(gang, self.books)


class Ledger(Preempting):
    """Keeps the usage of the queues between cycles, and updates it when it sees pods come and go."""

    def __init__(self) -> None:
        self.known: dict[str, RunningPod] = {}
        self.usage: dict[str, Resources] = {}
        self.members: dict[str, frozenset[str]] = {}
        self.victims: set[str] = set()

    def observe(self) -> None:
        current = {pod.name: pod for pod in self.cluster.running}
        for name, pod in self.known.items():
            if current.get(name) != pod:
                self.release(pod)
                if all(other.application != pod.application for other in current.values()):
                    self.close(pod)
        for name, pod in current.items():
            if self.known.get(name) != pod:
                self.charge(pod)
        self.known = current

    def charge(self, pod: RunningPod) -> None:
        for queue in self.path(pod.queue):
            self.usage[queue] = self.usage.get(queue, NOTHING) + pod.resources
            self.members[queue] = self.members.get(queue, frozenset()) | ({pod.application} - {""})

    def release(self, pod: RunningPod) -> None:
        for queue in self.path(pod.queue):
            self.usage[queue] -= pod.resources

    def close(self, pod: RunningPod) -> None:
        for queue in self.path(pod.queue):
            self.members[queue] -= {pod.application}

    def started(self, gang: Application, pods: Pods) -> None:
        self.victims |= {pod.name for pod in self.books.evicted}

    def open_books(self) -> Books:
        names = [queue.name for queue in self.cluster.queues]
        return Books(
            self.cluster.free_by_node(),
            {name: self.usage.get(name, NOTHING) for name in names},
            {name: self.members.get(name, frozenset()) for name in names},
        )


class Parking(Preempting):
    """Parks a gang that does not fit, and tries it again when a pod has gone or the nodes have changed."""

    def __init__(self) -> None:
        self.parked: dict[str, Application] = {}
        self.previous: Cluster | None = None

    def observe(self) -> None:
        if self.previous:
            gone = [pod for pod in self.previous.running if pod not in self.cluster.running]
            nodes_changed = self.previous.nodes != self.cluster.nodes
            self.parked = {name: g for name, g in self.parked.items() if not self.wakes(g, gone, nodes_changed)}
        self.previous = self.cluster

    def wakes(self, gang: Application, gone: list[RunningPod], nodes_changed: bool) -> bool:
        return bool(gone) or nodes_changed

    def candidates(self) -> list[Application]:
        return [gang for gang in super().candidates() if gang.name not in self.parked]

    def failed(self, gang: Application) -> None:
        self.parked[gang.name] = gang


# History


class QuotaLeaksWithLostNode(Ledger):
    def release(self, pod: RunningPod) -> None:
        if any(node.name == pod.node for node in self.cluster.nodes):
            super().release(pod)


class QuotaLeaksInParents(Ledger):
    def release(self, pod: RunningPod) -> None:
        self.usage[pod.queue] -= pod.resources


class VictimReleasedTwice(Ledger):
    def started(self, gang: Application, pods: Pods) -> None:
        for pod, preemptor in self.books.evicted.items():
            if preemptor == gang.name:
                self.release(pod)


class VictimKeepsApplicationSlot(Ledger):
    def close(self, pod: RunningPod) -> None:
        if pod.name not in self.victims:
            super().close(pod)


class RestartIsNotCharged(Ledger):
    def __init__(self) -> None:
        super().__init__()
        self.ended: set[str] = set()

    def close(self, pod: RunningPod) -> None:
        self.ended.add(pod.application)
        super().close(pod)

    def charge(self, pod: RunningPod) -> None:
        super().charge(replace(pod, resources=NOTHING) if pod.application in self.ended else pod)


class NewNodeWakesNobody(Parking):
    def wakes(self, gang: Application, gone: list[RunningPod], nodes_changed: bool) -> bool:
        return bool(gone)


class EndingWakesOwnQueueOnly(Parking):
    def wakes(self, gang: Application, gone: list[RunningPod], nodes_changed: bool) -> bool:
        return nodes_changed or any(pod.queue == gang.queue for pod in gone)


class GivesUpAfterFiveAttempts(FirstFit):
    def __init__(self) -> None:
        self.failures: Counter[str] = Counter()

    def candidates(self) -> list[Application]:
        return [gang for gang in super().candidates() if self.failures[gang.name] < 5]

    def failed(self, gang: Application) -> None:
        self.failures[gang.name] += 1


class VictimIsNeverRetried(Preempting):
    def __init__(self) -> None:
        self.deleted: set[str] = set()

    def candidates(self) -> list[Application]:
        return [gang for gang in super().candidates() if gang.name not in self.deleted]

    def started(self, gang: Application, pods: Pods) -> None:
        self.deleted |= {pod.application for pod in self.books.evicted}


class LostNodeStaysInCache(FirstFit):
    def __init__(self) -> None:
        self.nodes: dict[str, Node] = {}

    def observe(self) -> None:
        self.nodes |= {node.name: node for node in self.cluster.nodes}
        self.cluster = replace(self.cluster, nodes=tuple(self.nodes.values()))


class ReturningNodeIsIgnored(FirstFit):
    def __init__(self) -> None:
        self.seen: set[str] = set()
        self.lost: set[str] = set()

    def observe(self) -> None:
        present = {node.name for node in self.cluster.nodes}
        self.lost |= self.seen - present
        self.seen |= present

    def eligible(self, gang: Application, group: TaskGroup) -> Sequence[Node]:
        return [node for node in super().eligible(gang, group) if node.name not in self.lost]


class ReplacedNodeKeepsOldCapacity(FirstFit):
    def __init__(self) -> None:
        self.first: dict[str, Node] = {}

    def observe(self) -> None:
        nodes = (replace(n, capacity=self.first.setdefault(n.name, n).capacity) for n in self.cluster.nodes)
        self.cluster = replace(self.cluster, nodes=tuple(nodes))


class ReservationOutlivesItsGang(FirstFit):
    """The first gang that fails reserves a node, which is not freed when that gang starts."""

    def __init__(self) -> None:
        self.reserved: dict[str, str] = {}

    def failed(self, gang: Application) -> None:
        if not self.reserved and self.cluster.running:
            self.reserved[self.cluster.running[0].node] = gang.name

    def eligible(self, gang: Application, group: TaskGroup) -> Sequence[Node]:
        return [n for n in super().eligible(gang, group) if self.reserved.get(n.name, gang.name) == gang.name]


class OverdueGangCountsAsEnded(FirstFit):
    """It expects a gang to end at its arrival plus its duration, although the gang may have waited."""

    def observe(self) -> None:
        clock = self.context

        def is_over(gang: str) -> bool:
            return gang in clock.duration_ms and clock.arrival_ms[gang] + clock.duration_ms[gang] <= clock.now_ms

        running = tuple(pod for pod in self.cluster.running if not is_over(pod.application))
        self.cluster = replace(self.cluster, running=running)


# Preemption


class EvictsSinglePods(Preempting):
    def victim_sets(self, gang: Application) -> list[list[RunningPod]]:
        return [[pod] for pods in super().victim_sets(gang) for pod in pods]


class EvictsOneTaskGroup(Preempting):
    def victim_sets(self, gang: Application) -> list[list[RunningPod]]:
        return [
            [pod for pod in pods if pod.task_group == group]
            for pods in super().victim_sets(gang)
            for group in dict.fromkeys(pod.task_group for pod in pods)
        ]


class EvictsBeforeCheckingQuota(Preempting):
    def preempt(self, gang: Application) -> Pods | None:
        victims = self.victim_sets(gang)
        if self.find_nodes(gang, self.books.copy()) or not self.find_nodes(gang, self.without(victims, gang)):
            return super().preempt(gang)
        if pods := super().preempt(gang):
            return pods
        self.books = self.without(victims, gang)
        return None


class EvictsByTotalsAlone(Preempting):
    """It evicts if the sum of the free resources would be enough, although no node may have room for a pod."""

    def preempt(self, gang: Application) -> Pods | None:
        if pods := super().preempt(gang):
            return pods
        books, ask = self.without(self.victim_sets(gang), gang), gang.placeholder_ask.without_pods()
        if self.has_quota(gang, books) and ask.fits_in(total(books.free.values())):
            self.books = books
        return None


class TwoPreemptorsShareAVictim(Preempting):
    def may_evict(self, pod: RunningPod, gang: Application) -> bool:
        return pod.preemptable and pod.priority < gang.priority


class VictimCreditsPreemptorsQueue(Preempting):
    def free_quota(self, pod: RunningPod, gang: Application, books: Books) -> None:
        super().free_quota(replace(pod, queue=gang.queue), gang, books)


class VictimFreesItsFirstNode(Preempting):
    def free_node(self, pod: RunningPod, pods: list[RunningPod], books: Books) -> None:
        super().free_node(replace(pod, node=pods[0].node), pods, books)


class PreemptionSkipsNodeFilters(Preempting):
    is_preempting = False

    def preempt(self, gang: Application) -> Pods | None:
        self.is_preempting = True
        pods = super().preempt(gang)
        self.is_preempting = False
        return pods

    def eligible(self, gang: Application, group: TaskGroup) -> Sequence[Node]:
        return self.cluster.nodes if self.is_preempting else super().eligible(gang, group)


class EvictsEqualPriority(Preempting):
    def may_evict(self, pod: RunningPod, gang: Application) -> bool:
        return super().may_evict(replace(pod, priority=pod.priority - 1), gang) and pod not in self.books.evicted


class IgnoresPreemptionPolicy(Preempting):
    def may_preempt(self, gang: Application) -> bool:
        return True


class SparesNobody(Preempting):
    def reprieve(self, victims: list[list[RunningPod]], gang: Application) -> list[list[RunningPod]]:
        return victims


# One decision


class FilterCacheKeyedByRequest(FirstFit):
    def observe(self) -> None:
        self.cache: dict[Resources, Sequence[Node]] = {}

    def eligible(self, gang: Application, group: TaskGroup) -> Sequence[Node]:
        return self.cache.setdefault(group.min_resource, super().eligible(gang, group))


class ComparesWholeMebibytes(FirstFit):
    def fits(self, request: Resources, free: Resources) -> bool:
        return all(
            amount >> 20 <= free.amount(name) >> 20 if name == "memory" else amount <= free.amount(name)
            for name, amount in request.items()
            if amount
        )


class UrgentGangSkipsApplicationLimit(FirstFit):
    def has_quota(self, gang: Application, books: Books) -> bool:
        if all(gang.priority > other.priority for other in self.cluster.applications if other is not gang):
            books = replace(books, gangs=dict.fromkeys(books.gangs, frozenset()))
        return super().has_quota(gang, books)


class UsageSkipsGrandchildren(FirstFit):
    """The usage of a parent counts its children, but not their children."""

    def open_books(self) -> Books:
        books = super().open_books()
        for name in books.used:
            near = (p for p in self.cluster.running if name in (p.queue, p.queue.rpartition(".")[0]))
            books.used[name] = total(pod.resources for pod in near)
        return books


CORRECT = (FirstFit, Preempting, Ledger, Parking)
HISTORY = (
    QuotaLeaksWithLostNode,
    QuotaLeaksInParents,
    VictimReleasedTwice,
    VictimKeepsApplicationSlot,
    RestartIsNotCharged,
    NewNodeWakesNobody,
    EndingWakesOwnQueueOnly,
    GivesUpAfterFiveAttempts,
    VictimIsNeverRetried,
    LostNodeStaysInCache,
    ReturningNodeIsIgnored,
    ReplacedNodeKeepsOldCapacity,
    ReservationOutlivesItsGang,
    OverdueGangCountsAsEnded,
)
PREEMPTION = (
    EvictsSinglePods,
    EvictsOneTaskGroup,
    EvictsBeforeCheckingQuota,
    EvictsByTotalsAlone,
    TwoPreemptorsShareAVictim,
    VictimCreditsPreemptorsQueue,
    VictimFreesItsFirstNode,
    PreemptionSkipsNodeFilters,
    EvictsEqualPriority,
    IgnoresPreemptionPolicy,
)
ONE_DECISION = (
    FilterCacheKeyedByRequest,
    ComparesWholeMebibytes,
    UrgentGangSkipsApplicationLimit,
    UsageSkipsGrandchildren,
)
NO_VIOLATION = (SparesNobody,)
"""Its needless evictions are reported, but break no check."""
