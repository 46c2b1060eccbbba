"""The quota and topology domains that each Workload holds."""

from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from reference.cluster import NOTHING, Cluster, Queue, Resources, total
from reference.cluster.flavor_quota import UNLIMITED, FlavorResource, QuotaNode, charge_admitted, quota_tree, usage_of
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import (
    FlavorQuota,
    KueueSettings,
    PodSetAssignment,
    QueueSpec,
    ResourceGroup,
    Workload,
)
from reference.schedulers.kueue.topology import Topologies


@dataclass(eq=False, slots=True)
class WorkloadState:
    """A Workload during a run."""

    spec: Workload
    queue: QuotaNode
    priority: int
    created: int
    submitted: int
    admission: tuple[PodSetAssignment, ...] = ()
    usage: Counter[FlavorResource] = field(default_factory=Counter)
    reserved_at: int = 0
    is_evicted: bool = False
    next_flavor: dict[tuple[str, ResourceGroup], int] = field(default_factory=dict)
    """Where the next attempt resumes its search, by pod set and resource group."""
    shape: Hashable = None
    """Once it has waited: equal for the Workloads that get the same nomination."""
    preempted_at: int = 0
    """Without ``PrioritySortingWithinCohort``, the victim of a borrower queues by this time (kueue#2807)."""

    @property
    def queued_at(self) -> int:
        """The time that gives it its place in the queue."""
        return self.preempted_at or self.created

    @property
    def name(self) -> str:
        """The gang's name."""
        return self.spec.name

    @property
    def cohort(self) -> QuotaNode:
        """The root of the tree of queues that lend quota to its queue. A queue that stands alone is its own root."""
        return self.queue.path()[-1]

    @property
    def rank(self) -> tuple[int, int, str, int, str]:
        """The order within a queue. Kueue breaks ties by UID."""
        return -self.priority, self.queued_at, self.spec.uid, self.submitted, self.name

    def cohort_rank(self, settings: KueueSettings) -> tuple[int, int, str, int, str]:
        """Return the order among the heads of a cohort."""
        return self.rank if settings.sorts_cohort_by_priority else (0, *self.rank[1:])


class State:
    """The quota tree with the admitted Workloads of a snapshot. One without settings may have ``holders``."""

    def __init__(self, cluster: Cluster, holders: tuple[Workload, ...] = ()) -> None:
        self.settings = cluster.settings.kueue or KueueSettings(workloads=holders)
        self.flavors = Flavors(self.settings)
        self.tree = quota_tree(self.settings.queues) if self.settings.queues else _unflavored_tree(cluster)
        for queue in cluster.queues:
            self.tree.setdefault(queue.name, QuotaNode(QueueSpec(queue.name))).weight = queue.weight
        self.admitted: defaultdict[QuotaNode, dict[str, WorkloadState]] = defaultdict(dict)
        self._holding: dict[tuple[QuotaNode, FlavorResource], list[WorkloadState]] = {}
        self._gangs = {each.name: each.definition for each in cluster.statuses}
        self._gangs |= {app.name: app for app in cluster.applications}
        self._priorities = {pod.application or pod.name: pod.priority for pod in cluster.running}
        self._has_timestamps = all(gang.created for gang in self._gangs.values())
        held = charge_admitted(cluster, self.flavors, self.tree)
        self.topologies = Topologies(cluster, self.flavors)
        for spec in held:
            workload = self.track(spec)
            workload.admission, workload.usage = self.topologies.adopt(spec), usage_of(spec.admission)
            workload.reserved_at, workload.is_evicted = spec.reserved_at, spec.is_evicted
            self.admitted[workload.queue][spec.name] = workload
        self._clock = max([cluster.taken_at or 0, *(spec.reserved_at for spec in held)])

    def track(self, spec: Workload) -> WorkloadState:
        """Return the state of a Workload without quota."""
        gang, queue = self._gangs.get(spec.name), self.tree[spec.queue]
        if gang is None:
            return WorkloadState(spec, queue, self._priorities.get(spec.name, 0), 0, 0)
        created = gang.created if self._has_timestamps else gang.submitted
        if spec.requeued_at and self.settings.pods_ready and not self.settings.pods_ready.keeps_position:
            created = spec.requeued_at
        preempted_at = 0 if self.settings.sorts_cohort_by_priority else spec.preempted_at
        return WorkloadState(spec, queue, gang.priority, created, gang.submitted, preempted_at=preempted_at)

    def holders(self) -> list[WorkloadState]:
        """Return all admitted Workloads, in the order of admission."""
        found = (workload for queue in self.admitted.values() for workload in queue.values())
        return sorted(found, key=lambda each: (each.reserved_at, each.rank))

    def holding(self, node: QuotaNode, key: FlavorResource) -> list[WorkloadState]:
        """Return the Workloads in or below ``node`` that were assigned this quota, largest first."""
        if (node, key) not in self._holding:
            found = [each for queue in node.walk() for each in self.admitted[queue].values() if key in each.usage]
            self._holding[node, key] = sorted(found, key=lambda each: (-each.usage[key], each.name))
        return self._holding[node, key]

    def admit(self, workload: WorkloadState, admission: tuple[PodSetAssignment, ...]) -> None:
        """Reserve quota for ``workload``."""
        self._clock += 1
        self._holding.clear()
        workload.admission, workload.usage, workload.reserved_at = admission, usage_of(admission), self._clock
        workload.next_flavor, workload.preempted_at = {}, 0
        self.admitted[workload.queue][workload.name] = workload
        self.charge(workload)

    def release(self, workload: WorkloadState) -> None:
        """Take the quota of an evicted Workload back."""
        self.charge(workload, -1)
        self._holding.clear()
        del self.admitted[workload.queue][workload.name]
        workload.admission, workload.usage, workload.is_evicted = (), Counter(), False

    def charge(self, workload: WorkloadState, sign: int = 1) -> None:
        """Add the usage of ``workload``, or remove it if ``sign`` is -1."""
        workload.queue.charge(workload.usage, sign)
        self.topologies.charge(workload.spec, workload.admission, sign)

    @contextmanager
    def without(self, workloads: Iterable[WorkloadState]) -> Iterator[None]:
        """Remove the usage of ``workloads`` for the duration of the block."""
        removed = list(workloads)
        for each in removed:
            self.charge(each, -1)
        yield
        for each in removed:
            self.charge(each)

    @contextmanager
    def as_if_released(self, workloads: Collection[WorkloadState]) -> Iterator[None]:
        """Like ``without``, but they are no candidates for preemption either."""
        admitted = {each.queue: dict(self.admitted[each.queue]) for each in workloads}
        for each in workloads:
            del self.admitted[each.queue][each.name]
        self._holding.clear()
        with self.without(workloads):
            yield
        self.admitted.update(admitted)
        self._holding.clear()


def _unflavored_tree(cluster: Cluster) -> dict[str, QuotaNode]:
    """Read the queues of another system as cohorts with one nameless flavor that covers every resource."""
    names = {name for app in cluster.applications for group in app.task_groups for name in group.pod_resource}
    groups = (ResourceGroup(tuple(sorted(names)), (FlavorQuota("", NOTHING),)),)
    tree = quota_tree(QueueSpec(queue.name, queue.name.rpartition(".")[0], groups) for queue in cluster.queues)

    unshared = dict.fromkeys(names.difference(*(queue.deserved for queue in cluster.queues)), UNLIMITED)

    def fill(queue: Queue) -> Resources:
        node, below = tree[queue.name], total(map(fill, queue.children))
        unlent = Resources({name: max(amount - below.amount(name), 0) for name, amount in queue.reserved.items()})
        node.nominal = Counter({("", name): amount for name, amount in {**unshared, **queue.deserved}.items()})
        node.unlent = Counter({("", name): amount for name, amount in unlent.items()})
        node.ceiling = {("", name): amount - below.amount(name) for name, amount in queue.maximum.items()}
        return below + unlent

    fill(cluster.queues.root)
    return tree
