"""A snapshot of a cluster, which is the input of schedulers, the solver and the verifier."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Final

from gangproof.runtime.display_names import DisplayNames
from reference.cluster.budgets import DisruptionBudget
from reference.cluster.controller import Controller
from reference.cluster.gang import NOBODY, Application, TaskGroup, User
from reference.cluster.neighbours import ALONE, InterPodConstraints
from reference.cluster.node import ANYWHERE, DEVICE, Constraints, Node
from reference.cluster.node_pool import NodePool
from reference.cluster.node_type import NodeType
from reference.cluster.owners import Ownership, PodOrigin
from reference.cluster.printing import print_without_defaults
from reference.cluster.queue import QueueTree
from reference.cluster.reasons import Caveat, CaveatCode, Reason
from reference.cluster.resource_quota import ResourceQuota
from reference.cluster.resources import Resources, total
from reference.cluster.settings import Settings
from reference.cluster.status import GangState, GangStatus, Lifetime, required_pods
from reference.cluster.topology import Topology
from reference.cluster.view import ClusterView
from reference.errors import one_line

MAX_LEVELS: Final = 50
"""The maximum nesting depth of composite groups."""
FOREIGN_SERVICE: Final = CaveatCode.FOREIGN_SERVICE.value
FOREIGN_PREEMPTOR: Final = CaveatCode.FOREIGN_PREEMPTOR.value
TIED_PREEMPTOR: Final = "tied preemptor"
"""A FOREIGN_PREEMPTOR that may be unable to use the nodes that have room, for example because of a claim."""


@dataclass(frozen=True, slots=True)
class RunningPod:
    """A bound pod. Its ``resources``, including ``pods``, are charged to its node, its queue and the queue's parents.

    ``application`` and ``task_group`` are empty if unknown. ``constraints`` limit the nodes that it may be moved to.
    """

    name: str
    node: str
    queue: str
    resources: Resources
    application: str = ""
    task_group: str = ""
    priority: int = 0
    neighbours: InterPodConstraints = ALONE
    namespace: str = ""
    constraints: Constraints = ANYWHERE
    user: User = NOBODY
    is_placeholder: bool = False
    is_terminating: bool = False
    """It has a deletionTimestamp, and holds its resources until it is gone."""
    preemptable: bool = True
    """False if the pod opts out of preemption in a way that its scheduler respects."""
    created: int = 0
    """creationTimestamp in microseconds since 1970, 0 if unknown."""
    started: int = 0
    """status.startTime, in the same unit."""
    priority_class: str = ""
    lifetime: Lifetime = Lifetime.UNKNOWN
    is_pinned: bool = False
    """Whether it cannot move: it is a DaemonSet's or a static pod, or has data on its node or in an unknown volume."""
    is_bare: bool = False
    """Whether it is known to have no controller, so that nothing creates it again."""
    controller: Controller | None = field(default=None, kw_only=True)
    """That of a pod in no task group, if the input has its workload."""
    outlives_first: bool = field(default=False, kw_only=True)
    """Whether the first pod of its application is known to be gone, so that it is not YuniKorn's originator."""
    origin: PodOrigin | None = field(default=None, kw_only=True, compare=False)
    """None unless it was read from a Pod object."""
    uid: str = field(default="", kw_only=True, compare=False)
    refusal: str = field(default="", kw_only=True)
    """Why the API server would not create it again, as a clause."""


@dataclass(frozen=True, slots=True)
class Cluster:
    """Nodes, queues, waiting gangs and bound pods. ``problems`` checks that names are unique and references resolve.

    ``node_types`` are nodes that may be launched. ``namespace_weights`` are sorted pairs, and the default weight is 1.
    """

    nodes: tuple[Node, ...]
    queues: QueueTree
    applications: tuple[Application, ...]
    """The gangs to place: waiting ones, and the ``status.remainder`` of partly placed ones."""
    running: tuple[RunningPod, ...] = ()
    node_types: tuple[NodeType, ...] = ()
    topologies: tuple[Topology, ...] = ()
    node_sort_policy: str = "fair"
    """YuniKorn tries the emptiest nodes first with ``fair``, and the fullest with ``binpacking``."""
    namespace_weights: tuple[tuple[str, int], ...] = ()
    statuses: tuple[GangStatus, ...] = ()
    """The state of each gang. Read it through ``gangs``: one that simply waits needs no entry."""
    foreign: tuple[RunningPod, ...] = ()
    """Bound pods outside the queues: service pods and those of other schedulers. ``Node.occupied`` includes them."""
    disruption_budgets: tuple[DisruptionBudget, ...] = ()
    settings: Settings = field(default_factory=Settings)
    caveats: tuple[Caveat, ...] = ()
    system: str = ""
    """The scheduler that the snapshot describes, such as ``volcano``. Empty if the input names none."""
    release: str = ""
    """The tag of that scheduler's image, such as ``v1.13.0``. Empty if the input does not show it."""
    ownerships: tuple[Ownership, ...] = ()
    """The other names of the gangs that have any."""
    taken_at: int | None = None
    """When ``gangproof snapshot`` collected the input, in microseconds since 1970. None for any other input."""
    resource_quotas: tuple[ResourceQuota, ...] = ()
    quota_namespaces: tuple[str, ...] = ()
    """The namespaces that have a ResourceQuota, even if it refuses no pod now."""
    unread_work: tuple[str, ...] = ()
    """The subjects of the caveats about objects that may have pods which are missing here."""
    expected: tuple[Application, ...] = ()
    """Pods that may be created at any later time and then stay, such as the replacement of a pod that a taint evicts.

    No scheduler places them. Each has one task group and a name that describes it, and no queue if it is outside them.
    A replacement has the name of the bound pod as its ``application_id``. The task group of pods that already wait for
    another scheduler is named like the subject of their caveat: FOREIGN_SERVICE, or FOREIGN_PREEMPTOR, which may end.
    """
    node_pools: tuple[NodePool, ...] = ()
    """Where a node autoscaler may add nodes."""
    kubectl_context: str = field(default="", compare=False)
    """The context in which ``gangproof snapshot`` collected the input, if the snapshot records it."""
    has_unapplied_manifests: bool = field(default=False, compare=False, kw_only=True)
    """Whether some of its objects have not been through an API server, which checks more than we do."""

    _repr_pretty_ = print_without_defaults

    def _repr_mimebundle_(self, **_: object) -> dict[str, str]:
        return ClusterView(self)._repr_mimebundle_()

    def _repr_html_(self) -> str:
        return ClusterView(self)._repr_html_()

    @property
    def gpu_resource(self) -> str:
        """The name of the nodes' GPUs, such as ``nvidia.com/gpu``. It is ``gpu`` for a table, or if they have none."""
        names = {name for node in self.nodes for name, amount in node.capacity.items() if amount > 0}
        return min((name for name in names if name == "gpu" or name.endswith("/gpu")), default="gpu")

    def gangs(self) -> dict[str, GangStatus]:
        """Return every gang by name, in any state.

        Waiting gangs come from ``applications``, so ``replace(cluster, applications=...)`` takes effect.
        """
        known = {each.definition.name: each for each in self.statuses}
        found = {name: each for name, each in known.items() if each.hold or each.state is not GangState.WAITING}
        for app in self.applications:
            if app.name not in found:
                status = known.get(app.name) or GangStatus(app, GangState.WAITING, required_pods(app))
                if status.definition is not app and not status.succeeded:
                    status = replace(status, definition=app, minimum=required_pods(app))
                found[app.name] = status
        return found

    def gangs_named(self, name: str) -> list[str]:
        """Return the gangs with this name, or else with such an owner or pod. The namespace is optional."""
        owners = [(each.owner, each.gang) for each in self.ownerships]
        others = [(other, each.gang) for each in self.ownerships for other in each.others]
        pods = [(pod.name, pod.application) for pod in self.running if pod.application]
        own = [(gang, gang) for gang in {*self.gangs(), *(gang for _, gang in pods)}]
        for pairs in (own, owners, [*others, *pods]):
            exact = {gang for known, gang in pairs if known == name}
            if found := exact or {gang for known, gang in pairs if known.endswith(f"/{name}")}:
                return sorted(found)
        return []

    def gangs_of_owner(self, name: str) -> list[str]:
        """Return ``gangs_named`` if they have one owner, as the driver and executors of a SparkApplication do."""
        found, owners = self.gangs_named(name), self.owners()
        return found if found and found[0] in owners and len(set(map(owners.get, found))) == 1 else []

    def owners(self) -> dict[str, str]:
        """Return the owner of each gang that has one."""
        return {each.gang: each.owner for each in self.ownerships if each.owner}

    def display_names(self) -> DisplayNames:
        """Return the owner of each gang with a generated name, unless that could be mistaken for another gang."""
        generated = [each for each in self.ownerships if each.is_generated]
        uses = Counter([*self.gangs(), *(each.owner for each in generated)] if generated else ())
        owners = {each.gang: each.owner for each in generated if uses[each.owner] == 1}
        messages = {status.message for status in self.statuses}
        return DisplayNames(owners, {*messages, *map(one_line, messages)})  # a reason has the latter form

    def on_hold(self) -> dict[str, Reason]:
        """Return the gangs that are pending under every policy, with the reason."""
        return {each.name: each.hold for each in self.statuses if each.hold is not None}

    def pods_by_gang(self) -> dict[str, list[RunningPod]]:
        """Return the bound pods of each gang that has any."""
        found: dict[str, list[RunningPod]] = {}
        for pod in self.running:
            if pod.application:
                found.setdefault(pod.application, []).append(pod)
        return found

    def free(self, node: Node) -> Resources:
        """Return the unused resources of a node. See ``Node.counted`` for nodes without a pod limit."""
        return node.available - node.counted(total(pod.resources for pod in self.running if pod.node == node.name))

    def free_by_node(self) -> dict[str, Resources]:
        """Return ``free`` for every node, in one pass over the running pods."""
        held: dict[str, list[Resources]] = {}
        for pod in self.running:
            held.setdefault(pod.node, []).append(pod.resources)
        return {
            node.name: node.available - node.counted(total(held[node.name])) if node.name in held else node.available
            for node in self.nodes
        }

    def queue_usage(self, queue: str) -> Resources:
        """Return the resources of the running pods in ``queue`` and its descendants."""
        return total(p.resources for p in self.running if p.queue == queue or p.queue.startswith(queue + "."))

    def running_applications(self, queue: str) -> frozenset[str]:
        """Return the applications with a pod in ``queue`` or its descendants. They count for ``max_applications``."""
        return frozenset(
            pod.application
            for pod in self.running
            if pod.application and (pod.queue == queue or pod.queue.startswith(queue + "."))
        )

    def problems(self) -> list[str]:
        """Return a message for each inconsistency."""
        found = self._repeated_names()
        leaves = {q.name for q in self.queues.leaves()}
        found += [
            f"application {a.name!r}: {a.queue!r} is not a leaf queue"
            for a in self.applications
            if a.queue not in leaves
        ]
        for app in self.applications:
            found += [f"application {app.name!r}{problem}" for problem in _gang_problems(app)]
        nodes = {n.name for n in self.nodes}
        found += [f"pod {p.name!r} runs on unknown node {p.node!r}" for p in self.running if p.node not in nodes]
        types = {t.name for t in self.node_types}
        found += [
            f"node {n.name!r} is of unknown node type {n.node_type!r}"
            for n in self.nodes
            if n.node_type and n.node_type not in types
        ]
        return [*found, *self._device_problems()]

    def _repeated_names(self) -> list[str]:
        found: list[str] = []
        for kind, names in (
            ("nodes", [n.name for n in self.nodes]),
            ("queues", [q.name for q in self.queues]),
            ("applications", [a.name for a in self.applications]),
            ("running pods", [p.name for p in self.running]),
            ("node types", [t.name for t in self.node_types]),
            ("topologies", [t.name for t in self.topologies]),
        ):
            found += [f"two {kind} are named {name!r}" for name in _repeated(names)]
        for queue in self.queues:
            limited = [f"user {name!r}" for limit in queue.limits for name in limit.users]
            limited += [f"group {name!r}" for limit in queue.limits for name in limit.groups]
            found += [f"queue {queue.name!r} limits {who} twice" for who in _repeated(limited)]
        return found

    def _device_problems(self) -> Iterator[str]:
        """A resource that is allocated by device is requested as a share of one device, or as whole devices."""
        by_device = {name for node in self.nodes for name in node.devices}
        for node in self.nodes:
            for name in node.devices:
                for what, amounts in (("capacity", node.capacity), ("occupied", node.occupied)):
                    if amounts.amount(name) % DEVICE:
                        yield f"node {node.name!r}: {what} {name} {amounts.amount(name)} is not whole devices"
        if not by_device:
            return
        asked = [(f"application {a.name!r}: task group {g.name!r}", g.pod_resource) for a, g in self._groups()]
        asked += [(f"pod {pod.name!r}", pod.resources) for pod in self.running]
        for where, amounts in asked:
            for name in sorted(by_device):
                if (amount := amounts.amount(name)) > DEVICE and amount % DEVICE:
                    yield f"{where}: {name} {amount} is neither a share of one device nor whole devices"

    def _groups(self) -> Iterator[tuple[Application, TaskGroup]]:
        return ((app, group) for app in self.applications for group in app.task_groups)


def _repeated(names: list[str]) -> list[str]:
    return [name for name, count in sorted(Counter(names).items()) if count > 1] if len(set(names)) < len(names) else []


def _gang_problems(app: Application) -> Iterator[str]:
    groups = [g.name for g in app.task_groups]
    if not groups:
        yield " has no task group"
    for name in _repeated(groups):
        yield f": two task groups are named {name!r}"
    for group in app.task_groups:
        least = 1 if group.size is None else 0
        if group.min_member < least:
            yield f": task group {group.name!r}: minMember must be at least {least}, found {group.min_member}"
    may_be_empty = all(group.size is not None and group.min_member == 0 for group in app.task_groups)
    if groups and app.min_members is None and may_be_empty:
        yield " needs no pod: every task group has the minimum 0"
    yield from _composite_problems(app, set(groups))


def _composite_problems(app: Application, groups: set[str]) -> Iterator[str]:
    """Check that the composites have unique names and form trees."""
    for name in _repeated([c.name for c in app.composites]):
        yield f": two composite groups are named {name!r}"
    parents: dict[str, str] = {}
    composites = {c.name for c in app.composites}
    for name in sorted(composites & groups):
        yield f": a task group and a composite group are named {name!r}"
    for composite in app.composites:
        for child in composite.children:
            if child not in groups | composites:
                yield f": composite group {composite.name!r} names the unknown group {child!r}"
            elif child in parents:
                yield f": group {child!r} is in composite groups {parents[child]!r} and {composite.name!r}"
            parents.setdefault(child, composite.name)
    for composite in app.composites:
        above, levels = composite.name, 1
        while above in parents and levels <= MAX_LEVELS:
            above, levels = parents[above], levels + 1
            if above == composite.name:
                yield f": composite group {composite.name!r} is inside itself"
                return
        if levels > MAX_LEVELS:
            yield f": composite group {composite.name!r} is more than {MAX_LEVELS} levels deep"
            return
