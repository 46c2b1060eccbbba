"""The room that stays free on a node whichever pods come and go, such as the CPUs that its GPUs cannot use up.

A pod that fits in this room never has to preempt. Counting misses that, because it may charge every waiting pod to the
one node that a DaemonSet's pod can use.
"""

from collections import Counter
from dataclasses import replace

from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.claims import Claim
from reference.cluster import Application, Resources, TaskGroup, total


def reachable_nodes(room: Room, app: Application, group: TaskGroup) -> frozenset[str]:
    """Return the nodes that waiting pods may get. Kueue adds the tolerations of their flavor."""
    rules = group.constraints
    if app.queue and room.flavor_tolerations:
        rules = replace(rules, tolerations=(*rules.tolerations, *room.flavor_tolerations))
    return room.filters.eligible(rules)


class Headroom:
    """The bound for the running and waiting pods of one snapshot. ``room`` is a busy one."""

    def __init__(self, room: Room) -> None:
        self._room, cluster = room, room.inventory.cluster
        self._nodes = {node.name: node for node in cluster.nodes}
        self._sizes = {name: Counter[Resources]() for name in self._nodes}
        """By node, how many pods of each size are there or may come."""
        self._supply = {node.name: node.available for node in cluster.nodes}
        for pod in (each for each in (*cluster.running, *cluster.foreign) if each.node in self._nodes):
            self._sizes[pod.node][pod.resources] += 1
        for pod in (each for each in cluster.foreign if each.node in self._nodes):
            self._supply[pod.node] += self._nodes[pod.node].counted(pod.resources)
        self._held = {name: total(size * count for size, count in own.items()) for name, own in self._sizes.items()}
        waiting = Counter[tuple[frozenset[str], Resources]]()
        for app in room.inventory.left.values():
            for group in app.task_groups:
                waiting[reachable_nodes(room, app, group), group.pod_resource] += group.max_pods
        for (nodes, size), count in waiting.items():
            for name in nodes:
                self._sizes[name][size] += count

    def holds(self, claim: Claim) -> bool:
        """Return whether one node always has room for a waiting claim, whose pods are equal."""
        if len(claim.asks) != 1:
            return False
        ((shape, count),) = claim.asks
        if shape.neighbours is not None:
            return False
        own = Counter({shape.request: count})
        nodes = self._room.nodes.slots_of(shape).by_node
        return any(self._leaves_room(node, self._sizes[node] - own, shape.request * count) for node in nodes)

    def _leaves_room(self, node: str, others: Counter[Resources], request: Resources) -> bool:
        supply, held = self._supply[node], self._held[node]
        # Running pods can hold more than the node offers, for example after a GPU has failed.
        limits = {name: max(amount, held.amount(name)) for name, amount in supply.items() if amount > 0}
        for name, amount in self._nodes[node].counted(request).items():
            used = min((max_usage(name, others, limit, most) for limit, most in limits.items()), default=0)
            if used + amount > supply.amount(name):
                return False
        return True


def max_usage(resource: str, sizes: Counter[Resources], limit: str, supply: int) -> int:
    """Bound how much of ``resource`` the pods use if together they get at most ``supply`` of the resource ``limit``."""
    limited = [size for size in sizes if size.amount(limit)]
    by_ratio = max((size.amount(resource) * supply // size.amount(limit) for size in limited), default=0)
    by_count = sum(size.amount(resource) * sizes[size] for size in limited)
    unlimited = sum(size.amount(resource) * count for size, count in sizes.items() if not size.amount(limit))
    return min(by_ratio, by_count) + unlimited
