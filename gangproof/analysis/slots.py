"""Counts the pods of one task group that fit nodes without other gangs."""

from collections.abc import Collection

from reference.cluster import Cluster, Node, TaskGroup


def slots(node: Node, group: TaskGroup) -> int:
    """Return how many of a group's pods fit a node without other gangs, whatever its labels and taints."""
    request = node.counted(group.pod_resource)
    return min(
        (max(node.available.amount(name), 0) // n for name, n in request.items() if n > 0), default=group.max_pods
    )


def occupants(cluster: Cluster, groups: Collection[TaskGroup]) -> tuple[str, ...]:
    """Return the pods outside the queues that hold what one more pod of the groups lacks, on a large enough node."""
    found = set[str]()
    for group in groups:
        lacking = {}
        for node in cluster.nodes:
            request = node.counted(group.pod_resource) * (slots(node, group) + 1)
            if node.admits(group.constraints) and request.fits_in(node.capacity):
                lacking[node.name] = node, [name for name in request if request[name] > node.available.amount(name)]
        for pod in cluster.foreign:
            if pod.node in lacking:
                node, names = lacking[pod.node]
                if any(map(node.counted(pod.resources).amount, names)):
                    found.add(pod.name)
    return tuple(sorted(found))


def room(nodes: Collection[Node], group: TaskGroup) -> int:
    """Return how many of a group's pods fit the nodes that it may use."""
    return sum(slots(node, group) for node in nodes if node.admits(group.constraints))
