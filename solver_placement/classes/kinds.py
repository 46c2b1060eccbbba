"""Groups the nodes that no gang can tell apart, so that the solver counts them and filters run once for each kind.

Two nodes are of one kind if they have the same free amounts, taints and relevant labels. A label is relevant if some
rule reads it. For example, 100 idle nodes that differ only in their hostname are one kind, but become 100 kinds if a
gang selects a hostname.

A mistake here gives a wrong bound: if nodes that differ are merged, the solver takes them all to be like the first.

Some resources, such as GPUs, may be allocated by device. One device is ``DEVICE`` (1000) units, and a smaller request
is a *share*, which must fit on one device. So nodes of one kind must also hold the same shares.

A `Detail` has the further needs of the objectives: it may give nodes a *tag* that keeps them apart, and name *lifted*
pods, which may move and so do not count on their nodes. With ``PLAIN``, there are none.
"""

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, replace

from reference.cluster import PODS, Cluster, Node, Resources, total
from reference.cluster.node import DEVICE
from solver_placement.classes.arrange import loads
from solver_placement.classes.detail import PLAIN, Detail

Free = Mapping[str, int | None]
"""The free amount of each resource, at least 0. ``pods`` is None (unlimited) if the node does not list it."""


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
    relevant_labels = _labels_that_matter(cluster, detail)
    requests_on: dict[str, list[Resources]] = {node.name: [] for node in cluster.nodes}
    for pod in cluster.running:
        if pod.name not in detail.lifted:
            requests_on[pod.node].append(pod.resources)

    equal_nodes: dict[Hashable, list[NodeKind]] = {}
    for node in sorted(cluster.nodes, key=lambda node: node.name):
        own = _kind_of_one(node, requests_on[node.name], detail.node_tags.get(node.name))
        equal_nodes.setdefault(_fingerprint(own, relevant_labels), []).append(own)
    return [replace(equal[0], names=tuple(own.node.name for own in equal)) for equal in equal_nodes.values()]


def _kind_of_one(node: Node, requests: Sequence[Resources], tag: Hashable) -> NodeKind:
    """Return the kind that has only this node, on which pods with these requests run."""
    free = _free(node, total(requests))
    held: dict[str, tuple[int, ...]] = {}
    is_crowded = False
    for resource in node.devices:  # the resources that are allocated by device
        amounts = (request.amount(resource) for request in requests)
        shares = tuple(sorted(amount for amount in amounts if 0 < amount < DEVICE))
        if shares and not _fit_the_devices(shares, free.get(resource) or 0):
            is_crowded = True
            free[resource] = 0
            shares = ()
        held[resource] = shares
    return NodeKind(node=node, free=free, held=held, names=(node.name,), tag=tag, crowded=is_crowded)


def _fingerprint(kind: NodeKind, relevant_labels: set[str]) -> Hashable:
    """Return all that must be equal for two nodes to be of one kind."""
    node = kind.node
    labels = frozenset([(key, value) for key, value in node.labels.items() if key in relevant_labels])
    room = (frozenset(kind.free.items()), frozenset(kind.held.items()), kind.crowded)
    return room, labels, frozenset(node.taints), node.schedulable, kind.tag


def _labels_that_matter(cluster: Cluster, detail: Detail) -> set[str]:
    """Return the keys of the labels that any rule reads. Nodes that differ only in other labels are equal."""
    keys: set[str] = set()
    for constraints in {group.constraints for app in cluster.applications for group in app.task_groups}:
        keys.update(key for key, _ in constraints.node_selector)
        keys.update(requirement.key for term in constraints.affinity_terms for requirement in term)
    # A gang may have to stay within one rack or zone. Each such level is a tuple of label keys.
    for level in detail.levels(cluster.applications):
        keys.update(level)
    # A flavor of Kueue is a sort of node with its own quota, and it selects its nodes by labels.
    if cluster.settings.kueue:
        for flavor in cluster.settings.kueue.flavors:
            keys.update(key for key, _ in flavor.node_labels)
    return keys


def _fit_the_devices(shares: tuple[int, ...], free: int) -> bool:
    """Return whether these shares can be arranged. Three of 600 do not fit two devices, although their sum does."""
    devices = (free + sum(shares)) // DEVICE  # those that no pod uses whole
    return loads(shares, devices, DEVICE) is not None  # the load of each device, or None without an arrangement


def _free(node: Node, used: Resources) -> dict[str, int | None]:
    """Return the free amounts of ``node``. An overcommitted resource counts as 0."""
    available = node.available
    free: dict[str, int | None] = {
        resource: max(available.amount(resource) - used.amount(resource), 0) for resource in node.capacity
    }
    free.setdefault(PODS, None)
    return free
