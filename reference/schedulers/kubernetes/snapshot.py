"""The scheduler's cache, and the snapshot of it that a cycle works on.

As in kube-scheduler, events update the cache at once, and a cycle starts by copying the changed nodes to the snapshot.
A cycle records its trial placements in a journal, so that it can roll them back.
"""

import hashlib
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from reference.cluster import Constraints, Node, Reason
from reference.framework.neighbourhood import Neighbourhood
from reference.framework.scores import intolerable_taints, node_affinity_weight
from reference.schedulers.kubernetes.api import Pod, PodSpec
from reference.schedulers.kubernetes.nodeinfo import NodeInfo


class Cache:
    """The nodes, and the bound and assumed pods."""

    def __init__(self) -> None:
        self.infos: dict[str, NodeInfo] = {}
        self.node_of: dict[str, str] = {}
        self.pods: dict[str, Pod] = {}
        self.scheduled: dict[str, dict[str, str]] = {}
        self.changed_nodes: set[str] = set()
        self.changed_groups: set[str] = set()
        self.nodes_changed = False

    def put_node(self, node: Node) -> None:
        """Add or replace a node. Pods that are still on a node of that name count again."""
        info = NodeInfo(node)
        for name, where in self.node_of.items():
            if where == node.name:
                info.add(self.pods[name])
        self.infos[node.name] = info
        self.nodes_changed = True

    def remove_node(self, name: str) -> None:
        """Remove a node. As upstream, its pods stay scheduled until they are deleted."""
        del self.infos[name]
        self.nodes_changed = True

    def add(self, pod: Pod, node: str) -> None:
        """Record ``pod`` as scheduled on ``node``."""
        self.pods[pod.name] = pod
        self.node_of[pod.name] = node
        if node in self.infos:
            self.infos[node].add(pod)
            self.changed_nodes.add(node)
        if pod.pod_group:
            self.scheduled.setdefault(pod.pod_group, {})[pod.name] = node
            self.changed_groups.add(pod.pod_group)

    def remove(self, name: str) -> str:
        """Remove a pod and return its node."""
        pod, node = self.pods.pop(name), self.node_of.pop(name)
        if node in self.infos:
            self.infos[node].remove(pod)
            self.changed_nodes.add(node)
        if pod.pod_group:
            del self.scheduled[pod.pod_group][name]
            self.changed_groups.add(pod.pod_group)
        return node


@dataclass(frozen=True, slots=True)
class Nominated:
    """A pod that waits for victims to leave ``node``."""

    pod: Pod
    node: str
    is_own: bool
    """Whether it belongs to the root of the running cycle, against which it holds no room."""


class Snapshot:
    """The nodes by rank, the scheduled pods by group, and the nominations.

    ``leaving`` says that preempted pods are still terminating. The other fields serve the index: ``changes`` lists the
    ranks of changed nodes without the oldest ``changes_dropped``, and ``shape`` counts changes of the node set.
    """

    MAX_CHANGES = 1 << 16
    MAX_EXCLUSIONS = 512

    def __init__(self, seed: int | None = None) -> None:
        self.seed = seed
        self.infos: list[NodeInfo] = []
        self.by_name: dict[str, NodeInfo] = {}
        self.scheduled: dict[str, dict[str, str]] = {}
        self.nominated: dict[str, list[Nominated]] = {}
        self.nominated_node: dict[str, str] = {}
        self.leaving = False
        self.around = Neighbourhood()
        self.shape = 0
        self.changes: list[int] = []
        self.changes_dropped = 0
        self.updates = 0
        """How often ``update`` has replaced nodes."""
        self.reasons: dict[object, Reason] = {}
        """Why a kind of pod fits on no node without trial placements."""
        self._roomy: dict[object, list[NodeInfo]] = {}
        self._journal: list[tuple[bool, Pod, str]] = []
        self._exclusions: dict[Constraints, list[str | None]] = {}
        self._buckets: dict[tuple[Constraints, Constraints], list[tuple[int, int] | None]] = {}
        self._siftings: dict[Constraints, tuple[list[int], Counter[str]]] = {}

    # ---- start of a cycle

    def update(self, cache: Cache, leaving: bool = False) -> None:
        """Catch up with the cache. The journal must be empty."""
        assert not self._journal, "a cycle left something behind"
        if cache.nodes_changed or cache.changed_nodes:
            self.updates, self.reasons, self._roomy = self.updates + 1, {}, {}
        if cache.nodes_changed:
            self._take_nodes(cache)
        else:
            for name in sorted(cache.changed_nodes):
                self._take(cache.infos[name])
        for group in cache.changed_groups:
            self.scheduled[group] = dict(cache.scheduled[group])
        cache.nodes_changed = False
        cache.changed_nodes.clear()
        cache.changed_groups.clear()
        self.leaving = leaving
        if len(self.changes) > self.MAX_CHANGES:
            self.changes_dropped += len(self.changes)
            self.changes = []

    def nominate(self, nominated: Iterable[Nominated]) -> None:
        """Set the nominations.

        Upstream keeps them outside the snapshot, so one that is dropped during a cycle holds no room (K4).
        """
        self.nominated, self.nominated_node = {}, {}
        for each in nominated:
            if not each.is_own:
                self.nominated.setdefault(each.node, []).append(each)
            self.nominated_node[each.pod.name] = each.node

    def _take_nodes(self, cache: Cache) -> None:
        self.infos = [cache.infos[name].copy() for name in sorted(cache.infos, key=self.order_of)]
        for rank, info in enumerate(self.infos):
            info.rank = rank
        self.by_name = {info.node.name: info for info in self.infos}
        self.around = Neighbourhood(info.node for info in self.infos)
        for name, info in self.by_name.items():
            for pod in info.pods.values():
                self._count(pod, name, 1)
        self.shape += 1
        self._exclusions, self._buckets, self._siftings = {}, {}, {}

    def share_rules(self, other: Snapshot) -> None:
        """Use what a snapshot of the same nodes knows about their labels and taints."""
        self._exclusions, self._buckets, self._siftings = other._exclusions, other._buckets, other._siftings

    def _take(self, original: NodeInfo) -> None:
        old = self.by_name[original.node.name]
        new = original.copy()
        new.rank = old.rank
        self.infos[old.rank] = self.by_name[new.node.name] = new
        for pods, others, count in ((old.pods, new.pods, -1), (new.pods, old.pods, 1)):
            for name, pod in pods.items():
                if others.get(name) is not pod:
                    self._count(pod, new.node.name, count)
        self.changes.append(new.rank)

    def _count(self, pod: Pod, node: str, count: int) -> None:
        self.around.change(node, pod.spec.neighbours, count, pod.spec.is_terminating)

    def order_of(self, name: str) -> tuple[str, str]:
        """Return the key that breaks ties between names."""
        if self.seed is None:
            return "", name
        return hashlib.sha256(f"{self.seed}:{name}".encode()).hexdigest(), name

    # ---- trial placements

    def mark(self) -> int:
        """Return a position for ``rollback``."""
        return len(self._journal)

    def assume(self, pod: Pod, node: str) -> None:
        """Add ``pod`` to ``node`` until the next rollback."""
        self._put(pod, node)
        self._journal.append((True, pod, node))

    def assume_nominated(self, node: str, rival: Pod) -> None:
        """Assume the pods that hold ``node`` against ``rival``: those of other groups with at least its priority."""
        for pod in (each.pod for each in self.nominated[node]):
            if pod.name not in self.by_name[node].pods and pod.spec.priority >= rival.spec.priority:
                self.assume(pod, node)

    def evict(self, pod: Pod, node: str) -> None:
        """Remove ``pod`` from ``node`` until the next rollback."""
        self._drop(pod, node)
        self._journal.append((False, pod, node))

    def rollback(self, mark: int) -> None:
        """Undo all changes since ``mark``."""
        while len(self._journal) > mark:
            added, pod, node = self._journal.pop()
            if added:
                self._drop(pod, node)
            else:
                self._put(pod, node)

    def _put(self, pod: Pod, node: str) -> None:
        info = self.by_name[node]
        info.add(pod)
        self._count(pod, node, 1)
        self.changes.append(info.rank)
        if pod.pod_group:
            self.scheduled.setdefault(pod.pod_group, {})[pod.name] = node

    def _drop(self, pod: Pod, node: str) -> None:
        info = self.by_name[node]
        info.remove(pod)
        self._count(pod, node, -1)
        self.changes.append(info.rank)
        if pod.pod_group:
            del self.scheduled[pod.pod_group][pod.name]

    # ---- queries

    def exclusions(self, constraints: Constraints) -> list[str | None]:
        """Return by rank the rule that excludes each node for a pod, or None."""
        if (found := self._exclusions.get(constraints)) is None:
            if len(self._exclusions) >= self.MAX_EXCLUSIONS:
                self._exclusions, self._buckets, self._siftings = {}, {}, {}
            found = self._exclusions[constraints] = [info.node.why_not(constraints) for info in self.infos]
        return found

    def sifted(self, constraints: Constraints) -> tuple[list[int], Counter[str]]:
        """Return the ranks of the nodes that admit a pod, and count the others by their rule. Both are shared."""
        if (found := self._siftings.get(constraints)) is None:
            rules = self.exclusions(constraints)
            found = [rank for rank, rule in enumerate(rules) if not rule], Counter(filter(None, rules))
            self._siftings[constraints] = found
        return found

    def with_room(self, spec: PodSpec) -> list[NodeInfo]:
        """Return the nodes that admit a pod and have its resources, in order."""
        key = spec.request, spec.constraints
        known = {} if self._journal else self._roomy
        if (found := known.get(key)) is None:
            infos = map(self.infos.__getitem__, self.sifted(spec.constraints)[0])
            found = known[key] = [info for info in infos if info.has_room(spec)]
        return found

    def buckets(self, spec: PodSpec) -> list[tuple[int, int] | None]:
        """Return by rank the raw taint and node affinity scores, or None for a node that is excluded."""
        if (found := self._buckets.get(key := (spec.constraints, spec.node_rules))) is None:
            tolerations, rules = spec.constraints.tolerations, self.exclusions(spec.constraints)
            found = self._buckets[key] = [
                None if rule else (intolerable_taints(tolerations, info.node), node_affinity_weight(key[1], info.node))
                for info, rule in zip(self.infos, rules, strict=True)
            ]
        return found

    def scheduled_of(self, group: str) -> Mapping[str, str]:
        """Return the node of each scheduled pod of ``group``."""
        return self.scheduled.get(group, {})

    def state(self) -> tuple[object, ...]:
        """Return a comparable value of everything that a rollback must restore."""
        groups = tuple((g, tuple(sorted(pods.items()))) for g, pods in sorted(self.scheduled.items()) if pods)
        indexed = sorted((node.name, count) for node, count in self.around.selected(()))
        return tuple(info.state() for info in self.infos), groups, tuple(indexed)
