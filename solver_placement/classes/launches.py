"""Add the nodes that an autoscaler may launch to the cluster."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from reference.cluster import MEMORY, VCORE, Cluster, Node, Placement
from solver_placement.classes.sizes import ProblemTooLarge

HOSTNAME = "kubernetes.io/hostname"
MAX_LAUNCHES = 200_000
"""The most new nodes of one type."""


@dataclass(frozen=True, slots=True)
class Offer:
    """A cluster that includes every node that may be launched.

    ``types`` gives the type of each new node. ``forced`` are those that a type's minimum requires, and ``prices``
    covers the rest. ``max_launches`` limits the rest, if their types' maxima do not.
    """

    cluster: Cluster
    prices: Mapping[str, int] = field(default_factory=dict)
    types: Mapping[str, str] = field(default_factory=dict)
    forced: frozenset[str] = frozenset()
    max_launches: int | None = None

    def launched(self, placement: Placement) -> tuple[Cluster, dict[str, int]]:
        """Return the cluster with only the new nodes that ``placement`` needs, and their count by type."""
        used = {a.node for a in placement.assignments} | {move.target for move in placement.moves} | self.forced
        kept = tuple(node for node in self.cluster.nodes if node.name not in self.types or node.name in used)
        counts = Counter(self.types[node.name] for node in kept if node.name in self.types)
        return replace(self.cluster, nodes=kept), dict(sorted(counts.items()))


def offer(cluster: Cluster, moves: bool = False, max_launches: int | None = None) -> Offer:
    """Add nodes of each type up to its maximum, and at most one for each pod to place. Raises ProblemTooLarge."""
    if not cluster.node_types:
        return Offer(cluster)
    pods = sum(group.max_pods for app in cluster.applications for group in app.task_groups) + moves * len(
        cluster.running
    )
    taken = {node.name for node in cluster.nodes}
    there = Counter(node.node_type for node in cluster.nodes)
    nodes: list[Node] = list(cluster.nodes)
    prices: dict[str, int] = {}
    types: dict[str, str] = {}
    forced: set[str] = set()
    for kind in cluster.node_types:
        needed = max(kind.minimum - there[kind.name], 0)
        room = pods if kind.maximum is None else min(kind.maximum - there[kind.name], pods)
        if max_launches is not None:
            room = min(room, needed + max_launches)
        if max(needed, room) > MAX_LAUNCHES:
            raise ProblemTooLarge(
                f"node type {kind.name!r}: {'minimum' if needed > room else 'maximum'}: "
                f"{max(needed, room)} nodes may be launched, expected at most {MAX_LAUNCHES}"
            )
        for i in range(max(needed, room)):
            name = f"{kind.name}-new-{i + 1:05}"
            while name in taken:
                name += "'"
            taken.add(name)
            nodes.append(replace(kind.node(name), labels={**kind.labels, HOSTNAME: name}))
            types[name] = kind.name
            if i < needed:
                forced.add(name)
            else:
                prices[name] = kind.price
    binding = max_launches if max_launches is not None and max_launches < min(len(prices), pods) else None
    return Offer(replace(cluster, nodes=tuple(nodes)), prices, types, frozenset(forced), binding)


def size_resources(cluster: Cluster) -> list[str]:
    """Return the resources by which launches are compared, in order: accelerators, CPUs and memory.

    Memory counts only if every type with CPUs states it.
    """
    capacities = [kind.capacity for kind in cluster.node_types if kind.maximum is None or kind.maximum > kind.minimum]
    stated = sorted({name for capacity in capacities for name, amount in capacity.items() if amount > 0})
    found = [name for name in stated if name.rpartition("/")[2].lower() in ("gpu", "tpu")]
    if VCORE in stated:
        found.append(VCORE)
    if MEMORY in stated and all(capacity.amount(MEMORY) for capacity in capacities if capacity.amount(VCORE)):
        found.append(MEMORY)
    return found
