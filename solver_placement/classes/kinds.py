"""Nodes that no gang of the input can tell apart, found before anything is asked of a single node."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from reference.cluster import PODS, Application, Cluster, Node, TaskGroup, Topology
from reference.cluster.node import DEVICE
from solver_placement.classes.arrange import loads
from solver_placement.classes.options import ladder

Free = Mapping[str, int | None]
"""Free amount per type that a node lists, at least 0; ``pods`` is None (any number) where the node does not list it."""


@dataclass(frozen=True, slots=True)
class Detail:
    """What classes have to keep apart, beyond what admission and the number of nodes depend on.

    Gangs, task groups and nodes (by name) are alike only with equal tags. With ``grow``, more than what makes a gang
    whole may be placed, and gangs of no weight; with ``topologies``, preferred topology is counted over those levels.
    Running pods that are ``lifted`` hold nothing of their nodes, and still count for their queues.
    """

    gang_tag: Callable[[Application], Hashable] = lambda app: None
    pod_tag: Callable[[TaskGroup], Hashable] = lambda group: None
    node_tags: Mapping[str, Hashable] = field(default_factory=dict)
    grow: bool = False
    topologies: Sequence[Topology] | None = None
    lifted: frozenset[str] = frozenset()

    def levels(self, apps: Sequence[Application]) -> set[tuple[str, ...]]:
        """The labels of every level on which a domain is chosen for some of ``apps``."""
        return {keys for app in apps for near in app.all_topology for keys in ladder(near, self.topologies) if keys}


PLAIN = Detail()


@dataclass(frozen=True, slots=True)
class NodeKind:
    """Nodes with the same free amounts and taints, and the same labels as far as a gang asks for them.

    ``held`` are the shares of running pods per type that the node hands out by device. It is ``crowded`` where
    they do not fit on the devices of some type: it then hands out nothing of that.
    """

    node: Node
    free: Free
    held: Mapping[str, tuple[int, ...]]
    names: tuple[str, ...]
    tag: Hashable = None
    crowded: bool = False


def node_kinds(cluster: Cluster, detail: Detail = PLAIN) -> list[NodeKind]:
    """The kinds of ``cluster``'s nodes, by first name; names within a kind are sorted."""
    constraints = {group.constraints for app in cluster.applications for group in app.task_groups}
    asked = {key for c in constraints for key, _ in c.node_selector}
    asked |= {requirement.key for c in constraints for term in c.affinity_terms for requirement in term}
    asked |= {key for keys in detail.levels(cluster.applications) for key in keys}
    if cluster.settings.kueue:
        asked |= {key for flavor in cluster.settings.kueue.flavors for key, _ in flavor.node_labels}
    used_on: dict[str, Counter[str]] = {node.name: Counter() for node in cluster.nodes}
    shares: dict[str, dict[str, list[int]]] = {node.name: {name: [] for name in node.devices} for node in cluster.nodes}
    for pod in cluster.running:
        if pod.name in detail.lifted:
            continue
        used_on[pod.node].update(pod.resources)
        for name, held in shares[pod.node].items():
            if 0 < (amount := pod.resources.amount(name)) < DEVICE:
                held.append(amount)
    alike: dict[object, tuple[NodeKind, list[str]]] = {}
    for node in sorted(cluster.nodes, key=lambda n: n.name):
        free = _free(node, used_on[node.name])
        labels = frozenset((k, v) for k, v in node.labels.items() if k in asked)
        held_here = {name: tuple(sorted(held)) for name, held in shares[node.name].items()}
        crowded = [name for name, held in held_here.items() if held and _crowded(held, free.get(name) or 0)]
        free = {**free, **dict.fromkeys(crowded, 0)}
        held_here |= dict.fromkeys(crowded, ())
        devices = tuple(sorted(held_here.items()))
        key = (
            tuple(sorted(free.items())),
            labels,
            frozenset(node.taints),
            node.schedulable,
            devices,
            bool(crowded),
            detail.node_tags.get(node.name),
        )
        alike.setdefault(key, (NodeKind(node, free, held_here, (), key[-1], bool(crowded)), []))[1].append(node.name)
    return [replace(kind, names=tuple(names)) for kind, names in alike.values()]


def _crowded(held: tuple[int, ...], free: int) -> bool:
    return loads(held, (free + sum(held)) // DEVICE, DEVICE) is None


def _free(node: Node, used: Mapping[str, int]) -> Free:
    """What ``node`` has left beside ``used``, its running pods; an overcommitted type counts as 0."""
    available = node.available
    free: dict[str, int | None] = {r: max(available.amount(r) - used.get(r, 0), 0) for r in node.capacity}
    free.setdefault(PODS, None)
    return free
