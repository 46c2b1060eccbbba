"""The hierarchy of groups that the scheduler has seen, and its readiness for scheduling.

The unit of scheduling is a root: a CompositePodGroup or PodGroup without a parent, or a pod without a group.
"""

import enum
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from reference.cluster import DisruptionBudget
from reference.schedulers.kubernetes.api import (
    MAX_LEVELS,
    CompositePodGroup,
    DisruptionMode,
    Pod,
    PodGroup,
    PreemptionPolicy,
)
from reference.schedulers.kubernetes.options import Edition


class Phase(enum.Enum):
    """The scheduling state of a pod."""

    PENDING = "pending"
    ASSUMED = "assumed"
    """It has a node, and its binding is in progress."""
    BOUND = "bound"


_PENDING = Phase.PENDING  # a global is faster to look up than a member


@dataclass(slots=True)
class TrackedPod:
    """A pod and its state.

    ``first_seen`` (time, sequence number) breaks priority ties. ``started`` is the bind time.
    """

    pod: Pod
    first_seen: tuple[int, int]
    phase: Phase = Phase.PENDING
    node: str = ""
    started: int = 0


@dataclass(slots=True)
class Group:
    """A group as one cycle sees it. Its children and pending pods are in the order in which they are tried."""

    name: str
    least: int
    topology_key: str
    children: tuple[Group, ...] = ()
    pods: tuple[Pod, ...] = ()
    is_composite: bool = False

    def leaves(self) -> Iterator[Group]:
        """Yield the PodGroups of this subtree."""
        if not self.is_composite:
            yield self
        for child in self.children:
            yield from child.leaves()

    def walk(self) -> Iterator[Group]:
        """Yield the groups of this subtree, parents first."""
        yield self
        for child in self.children:
            yield from child.walk()


class UnitKind(enum.IntEnum):
    """At equal priority, lower kinds are preempted first. A single member of a group counts as a PodGroup."""

    POD = 1
    POD_GROUP = 2
    COMPOSITE = 3


class Unit(NamedTuple):
    """A unit of preemption: a pod, or all pods below a group with ``disruptionMode: all``."""

    name: str
    kind: UnitKind
    priority: int


Shape = tuple[tuple[str, str], ...]
"""The sorted (group, parent) pairs of a hierarchy. A cycle uses it to detect changes since the root was queued."""


@dataclass(slots=True)
class Registry:
    """The groups and pods by name.

    ``nominated`` maps pods to nodes, ``terminating`` holds preempted pods, and ``lowest`` is the lowest priority of any
    group or pod seen so far.
    """

    groups: dict[str, PodGroup] = field(default_factory=dict)
    composites: dict[str, CompositePodGroup] = field(default_factory=dict)
    pods: dict[str, TrackedPod] = field(default_factory=dict)
    members: dict[str, dict[str, TrackedPod]] = field(default_factory=dict)
    children: dict[str, dict[str, None]] = field(default_factory=dict)
    nominated: dict[str, str] = field(default_factory=dict)
    assumed: set[str] = field(default_factory=set)
    """The pods whose binding is under way."""
    terminating: set[str] = field(default_factory=set)
    lowest: int | None = None
    budgets: tuple[DisruptionBudget, ...] = ()
    units: dict[str, Unit] = field(default_factory=dict)
    """The units of the bound pods of a snapshot, whose groups need not be registered."""
    roles: dict[str, object] = field(default_factory=dict)
    """By the name of such a unit, a value that is equal if they have the same role in the same workload."""

    # ---- objects

    def add_group(self, group: PodGroup | CompositePodGroup) -> None:
        if isinstance(group, PodGroup):
            self.groups[group.name] = group
        else:
            self.composites[group.name] = group
        if group.parent:
            self.children.setdefault(group.parent, {})[group.name] = None
        self._lower(group.priority)

    def remove_group(self, name: str) -> PodGroup | CompositePodGroup:
        """Remove a group and return it."""
        group = self.groups.pop(name, None) or self.composites.pop(name)
        if group.parent:
            del self.children[group.parent][name]
        return group

    def add_pod(self, tracked: TrackedPod) -> None:
        pod = tracked.pod
        self.pods[pod.name] = tracked
        if pod.pod_group:
            self.members.setdefault(pod.pod_group, {})[pod.name] = tracked
        self._lower(pod.spec.priority)

    def remove_pod(self, name: str) -> TrackedPod:
        tracked = self.pods.pop(name)
        if tracked.pod.pod_group:
            del self.members[tracked.pod.pod_group][name]
        self.nominated.pop(name, None)
        self.assumed.discard(name)
        self.terminating.discard(name)
        return tracked

    def set_unit(self, pod: str, unit: Unit) -> None:
        """Set the preemption unit of a snapshot's bound pod."""
        self.units[pod] = unit
        self._lower(unit.priority)

    def _lower(self, priority: int) -> None:
        if self.lowest is None or priority < self.lowest:
            self.lowest = priority

    def would_contain_itself(self, group: PodGroup | CompositePodGroup) -> bool:
        """Return whether adding ``group`` would create a cycle."""
        above, seen = group.parent, {group.name}
        while above and above not in seen:
            seen.add(above)
            above = self.composites[above].parent if above in self.composites else ""
        return bool(above)

    # ---- roots

    def root_of(self, group: str) -> str | None:
        """Return the root above a PodGroup, or None if an ancestor is missing or the hierarchy is too deep."""
        if group not in self.groups:
            return None
        name, parent = group, self.groups[group].parent
        for _ in range(MAX_LEVELS):
            if not parent:
                return name
            if parent not in self.composites:
                return None
            name, parent = parent, self.composites[parent].parent
        return None

    def is_group(self, name: str) -> bool:
        """Return whether ``name`` is a PodGroup or a CompositePodGroup."""
        return name in self.groups or name in self.composites

    def unit_of(self, pod: Pod) -> Unit:
        """Return the unit that ``pod`` is preempted with. It has the priority of the root."""
        if pod.name in self.units:
            return self.units[pod.name]
        name, kind, priority = (
            f"pod {pod.name}",
            UnitKind.POD_GROUP if pod.pod_group else UnitKind.POD,
            pod.spec.priority,
        )
        group: PodGroup | CompositePodGroup | None = self.groups.get(pod.pod_group)
        while group is not None:
            if group.disruption_mode is DisruptionMode.ALL:
                name, kind = group.name, UnitKind.POD_GROUP if isinstance(group, PodGroup) else UnitKind.COMPOSITE
            priority, group = group.priority, self.composites.get(group.parent)
        return Unit(name, kind, priority)

    def key_of(self, pod: Pod) -> str | None:
        """Return the root that ``pod`` is scheduled with. A standalone pod is its own root."""
        return self.root_of(pod.pod_group) if pod.pod_group else pod.name

    def leaves_of(self, root: str) -> list[str]:
        """Return the PodGroups below a root, in the order in which they are tried."""
        if root in self.groups:
            return [root]
        return [leaf for child in self.children_of(root) for leaf in self.leaves_of(child)]

    def children_of(self, composite: str) -> list[str]:
        """Return its children in the order in which they are tried: oldest first, then by name."""
        names = self.children.get(composite, ())
        return sorted(names, key=lambda name: ((self.groups.get(name) or self.composites[name]).created, name))

    # ---- readiness

    def seen(self, group: str) -> int:
        """Return the number of existing pods of a PodGroup."""
        return len(self.members.get(group, ()))

    def pending(self, root: str) -> list[TrackedPod]:
        """Return the pods of a root that have no node."""
        if self.is_group(root):
            members = [p for leaf in self.leaves_of(root) for p in self.members.get(leaf, {}).values()]
        else:
            members = [self.pods[root]] if root in self.pods else []
        return [p for p in members if p.phase is _PENDING]

    def has_pending(self, root: str) -> bool:
        """Return whether a pod of a root has no node."""
        if not self.is_group(root):
            return root in self.pods and self.pods[root].phase is _PENDING
        for leaf in self.leaves_of(root):
            for each in self.members.get(leaf, {}).values():
                if each.phase is _PENDING:
                    return True
        return False

    def is_ready(self, name: str, edition: Edition) -> bool:
        """Run PreEnqueue: enough pods exist, or enough children are ready. The design needs one pod per PodGroup."""
        if name in self.composites:
            ready = sum(self.is_ready(child, edition) for child in self.children_of(name))
            return ready >= self.composites[name].least
        if name in self.groups:
            least = self.groups[name].least if edition is Edition.CURRENT else 1
            return self.seen(name) >= least
        return name in self.pods

    def priority(self, root: str) -> int:
        """Return the priority that orders a root in the queue."""
        found = self.groups.get(root) or self.composites.get(root)
        return found.priority if found else self.pods[root].pod.spec.priority

    # ---- what a cycle takes

    def tree(self, root: str) -> Group:
        """Return the current hierarchy, with pending pods sorted by priority and then age (K3)."""
        if root in self.composites:
            composite = self.composites[root]
            children = tuple(self.tree(child) for child in self.children_of(root))
            return Group(root, composite.least, composite.topology_key, children, is_composite=True)
        if root in self.groups:
            group = self.groups[root]
            pods = sorted(
                (p for p in self.members.get(root, {}).values() if p.phase is _PENDING),
                key=lambda p: (-p.pod.spec.priority, p.first_seen),
            )
            return Group(root, group.least, group.topology_key, pods=tuple(p.pod for p in pods))
        return Group(root, 1, "", pods=(self.pods[root].pod,))

    def shape(self, root: str) -> Shape:
        """The groups below a root, and under which parent each is."""
        if root not in self.composites:
            return ((root, ""),)
        below = [(child, root) for child in self.children_of(root)]
        deeper = [pair for child, _ in below if child in self.composites for pair in self.shape(child)]
        return tuple(sorted([*below, *deeper]))

    def why_invalid(self, root: str, edition: Edition) -> str | None:
        """Return what the pods of a root disagree on, scheduled pods included, or None.

        The documentation requires one schedulerName, and one priority within a hierarchy. The code requires both, and
        one preemption policy, in every group.
        """
        if not self.is_group(root):
            return None
        members = [p.pod.spec for leaf in self.leaves_of(root) for p in self.members.get(leaf, {}).values()]
        names = sorted({spec.scheduler_name for spec in members})
        if len(names) > 1:
            return f"pods have different schedulerNames: {', '.join(names)}"
        if edition is Edition.CURRENT or root in self.composites:
            priority = self.priority(root)
            odd = sorted({spec.priority for spec in members} - {priority})
            if odd:
                return f"pods have priority {odd[0]}, their group {priority}"
        if edition is Edition.CURRENT and len({spec.preemption_policy for spec in members}) > 1:
            return "pods have different preemption policies"
        return None

    def never_preempts(self, root: str) -> bool:
        """Return whether the root or one of its pending pods has ``preemptionPolicy: Never``."""
        group = self.groups.get(root) or self.composites.get(root)
        stated = [tracked.pod.spec.preemption_policy for tracked in self.pending(root)]
        return PreemptionPolicy.NEVER in (*stated, group and group.preemption_policy)
