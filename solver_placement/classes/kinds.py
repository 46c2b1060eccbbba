"""Groups the nodes that no gang can tell apart, so that the solver counts them and filters run once for each kind.

Two nodes are of one kind if they have the same free amounts, taints and relevant labels. A label is relevant if some
rule reads it. For example, 100 idle nodes that differ only in their hostname are one kind, but become 100 kinds if a
gang selects a hostname.

A mistake here gives a wrong bound: if nodes that differ are merged, the solver takes them all to be like the first.

Some resources, such as GPUs, may be allocated by device. One device is ``DEVICE`` (1000) units, and a smaller request
is a *share*, which must fit on one device. So nodes of one kind must also hold the same shares.

The solver groups gangs and pods into *classes* in the same way. `Detail` says what an objective needs to keep apart,
for those as well as for nodes.
"""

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
    """What must be kept apart for objectives other than the admitted weight and the number of nodes.

    - Gangs, task groups and nodes are merged only if their *tags* are equal. A tag is any value by which an objective
      tells them apart. ``node_tags`` is by node name.
    - ``grow`` allows pods beyond a gang's minimum, and gangs of weight 0.
    - ``topologies`` gives the levels for scoring preferred topology. With None, preferences are ignored.
    - The running pods named in ``lifted`` free their nodes, but still count against their queues.
    - The gangs named in ``required`` may start although they weigh 0.
    """

    gang_tag: Callable[[Application], Hashable] = lambda app: None
    pod_tag: Callable[[TaskGroup], Hashable] = lambda group: None
    node_tags: Mapping[str, Hashable] = field(default_factory=dict)
    grow: bool = False
    topologies: Sequence[Topology] | None = None
    lifted: frozenset[str] = frozenset()
    required: frozenset[str] = frozenset()

    def levels(self, apps: Sequence[Application]) -> set[tuple[str, ...]]:
        """Return the label keys of every level, such as the rack, at which one of ``apps`` chooses a domain.

        A domain is a set of nodes with the same values of those labels, such as one rack. ``ladder`` lists the levels
        that one topology constraint accepts, with () for anywhere.
        """
        return {keys for app in apps for near in app.all_topology for keys in ladder(near, self.topologies) if keys}


PLAIN = Detail()


@dataclass(frozen=True, slots=True)
class NodeKind:
    """Nodes with the same free amounts, taints and relevant labels.

    ``names`` are all nodes of the kind, and ``node`` is the first by name, which stands for them. ``held`` are the
    shares of running pods, by resource. ``crowded`` means that the shares of some resource do not fit the devices, so
    none of it is free.
    """

    node: Node
    free: Free
    held: Mapping[str, tuple[int, ...]]
    names: tuple[str, ...]
    tag: Hashable = None
    crowded: bool = False


def node_kinds(cluster: Cluster, detail: Detail = PLAIN) -> list[NodeKind]:
    """Return the kinds of nodes, ordered by their first node's name."""
    relevant = _labels_that_matter(cluster, detail)
    requests_on, shares_on = _in_use(cluster, detail)
    first_of_kind: dict[Hashable, NodeKind] = {}
    names: dict[Hashable, list[str]] = {}
    for node in sorted(cluster.nodes, key=lambda node: node.name):
        free = _free(node, total(requests_on[node.name]))
        held = {resource: tuple(sorted(shares)) for resource, shares in shares_on[node.name].items()}
        crowded = [name for name, shares in held.items() if shares and _crowded(shares, free.get(name) or 0)]
        for resource in crowded:
            free[resource] = 0
            held[resource] = ()
        tag = detail.node_tags.get(node.name)

        labels = frozenset([pair for pair in node.labels.items() if pair[0] in relevant])
        room = (tuple(sorted(free.items())), tuple(sorted(held.items())), bool(crowded))
        key = (room, labels, frozenset(node.taints), node.schedulable, tag)
        if key not in names:
            first_of_kind[key] = NodeKind(node=node, free=free, held=held, names=(), tag=tag, crowded=bool(crowded))
            names[key] = []
        names[key].append(node.name)
    return [replace(kind, names=tuple(names[key])) for key, kind in first_of_kind.items()]


def _labels_that_matter(cluster: Cluster, detail: Detail) -> set[str]:
    """Return the keys of the labels that any rule reads. Nodes that differ only in other labels are equal."""
    keys: set[str] = set()
    for constraints in {group.constraints for app in cluster.applications for group in app.task_groups}:
        keys.update(key for key, _ in constraints.node_selector)
        keys.update(requirement.key for term in constraints.affinity_terms for requirement in term)
    for level in detail.levels(cluster.applications):
        keys.update(level)
    # A flavor of Kueue is a sort of node with its own quota, and it selects its nodes by labels.
    if cluster.settings.kueue:
        for flavor in cluster.settings.kueue.flavors:
            keys.update(key for key, _ in flavor.node_labels)
    return keys


def _in_use(cluster: Cluster, detail: Detail) -> tuple[dict[str, list[Resources]], dict[str, dict[str, list[int]]]]:
    """Return by node the requests of the pods that stay, and their shares of devices by resource."""
    used_on: dict[str, list[Resources]] = {node.name: [] for node in cluster.nodes}
    shares: dict[str, dict[str, list[int]]] = {node.name: {name: [] for name in node.devices} for node in cluster.nodes}
    for pod in cluster.running:
        if pod.name in detail.lifted:
            continue
        used_on[pod.node].append(pod.resources)
        for name, held in shares[pod.node].items():
            amount = pod.resources.amount(name)
            if 0 < amount < DEVICE:
                held.append(amount)
    return used_on, shares


def _crowded(held: tuple[int, ...], free: int) -> bool:
    """Return whether the shares of running pods cannot be arranged on the devices, though their sum may fit."""
    # Free and shared units together give the number of devices. ``loads`` is None if there is no arrangement.
    return loads(held, (free + sum(held)) // DEVICE, DEVICE) is None


def _free(node: Node, used: Resources) -> dict[str, int | None]:
    """Return the free amounts of ``node``. An overcommitted resource counts as 0."""
    available = node.available
    free: dict[str, int | None] = {
        resource: max(available.amount(resource) - used.amount(resource), 0) for resource in node.capacity
    }
    free.setdefault(PODS, None)
    return free
