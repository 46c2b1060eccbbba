"""Group the nodes that no gang can distinguish, so that filters run once for each kind."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from reference.cluster import PODS, Application, Cluster, Node, Resources, TaskGroup, Topology, total
from reference.cluster.node import DEVICE
from solver_placement.classes.arrange import loads
from solver_placement.classes.options import ladder

Free = Mapping[str, int | None]
"""The free amount of each resource, at least 0. ``pods`` is None (unlimited) if the node does not list it."""


@dataclass(frozen=True, slots=True)
class Detail:
    """Distinctions that classes must keep for objectives other than admission and node count.

    Gangs, task groups and nodes are merged only if their tags are equal. ``grow`` allows pods beyond a gang's minimum,
    and gangs of weight 0. ``topologies`` gives the levels for scoring preferred topology. Running pods in ``lifted``
    free their nodes but still count against their queues. The gangs in ``required`` may start although they weigh 0.
    """

    gang_tag: Callable[[Application], Hashable] = lambda app: None
    pod_tag: Callable[[TaskGroup], Hashable] = lambda group: None
    node_tags: Mapping[str, Hashable] = field(default_factory=dict)
    grow: bool = False
    topologies: Sequence[Topology] | None = None
    lifted: frozenset[str] = frozenset()
    required: frozenset[str] = frozenset()

    def levels(self, apps: Sequence[Application]) -> set[tuple[str, ...]]:
        """Return the labels of every level at which one of ``apps`` chooses a domain."""
        return {keys for app in apps for near in app.all_topology for keys in ladder(near, self.topologies) if keys}


PLAIN = Detail()


@dataclass(frozen=True, slots=True)
class NodeKind:
    """Nodes with the same free amounts, taints and relevant labels.

    ``held`` are the shares of running pods, by resource. ``crowded`` means that the shares of some resource do not fit
    the devices, so none of it is free.
    """

    node: Node
    free: Free
    held: Mapping[str, tuple[int, ...]]
    names: tuple[str, ...]
    tag: Hashable = None
    crowded: bool = False


def node_kinds(cluster: Cluster, detail: Detail = PLAIN) -> list[NodeKind]:
    """Return the kinds of nodes, ordered by their first node's name."""
    asked = _labels_that_matter(cluster, detail)
    used_on, shares = _in_use(cluster, detail)
    alike: dict[object, tuple[NodeKind, list[str]]] = {}
    for node in sorted(cluster.nodes, key=lambda n: n.name):
        free = _free(node, total(used_on[node.name]))
        labels = frozenset([pair for pair in node.labels.items() if pair[0] in asked])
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
        if (found := alike.get(key)) is None:
            found = alike[key] = NodeKind(node, free, held_here, (), key[-1], bool(crowded)), []
        found[1].append(node.name)
    return [replace(kind, names=tuple(names)) for kind, names in alike.values()]


def _labels_that_matter(cluster: Cluster, detail: Detail) -> set[str]:
    """Return the keys of the labels that any rule reads. Nodes that differ only in other labels are equal."""
    constraints = {group.constraints for app in cluster.applications for group in app.task_groups}
    asked = {key for c in constraints for key, _ in c.node_selector}
    asked |= {requirement.key for c in constraints for term in c.affinity_terms for requirement in term}
    asked |= {key for keys in detail.levels(cluster.applications) for key in keys}
    if cluster.settings.kueue:
        asked |= {key for flavor in cluster.settings.kueue.flavors for key, _ in flavor.node_labels}
    return asked


def _in_use(cluster: Cluster, detail: Detail) -> tuple[dict[str, list[Resources]], dict[str, dict[str, list[int]]]]:
    """Return by node the requests of the pods that stay, and their shares of devices by resource."""
    used_on: dict[str, list[Resources]] = {node.name: [] for node in cluster.nodes}
    shares: dict[str, dict[str, list[int]]] = {node.name: {name: [] for name in node.devices} for node in cluster.nodes}
    for pod in cluster.running:
        if pod.name in detail.lifted:
            continue
        used_on[pod.node].append(pod.resources)
        for name, held in shares[pod.node].items():
            if 0 < (amount := pod.resources.amount(name)) < DEVICE:
                held.append(amount)
    return used_on, shares


def _crowded(held: tuple[int, ...], free: int) -> bool:
    return loads(held, (free + sum(held)) // DEVICE, DEVICE) is None


def _free(node: Node, used: Resources) -> Free:
    """Return the free amounts of ``node``. An overcommitted resource counts as 0."""
    available = node.available
    free: dict[str, int | None] = {r: max(available.amount(r) - used.amount(r), 0) for r in node.capacity}
    free.setdefault(PODS, None)
    return free
