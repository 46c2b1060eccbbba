"""Counts the pods of one task group that fit nodes without other gangs."""

from __future__ import annotations

from collections.abc import Collection

from reference.cluster import Node, TaskGroup


def slots(node: Node, group: TaskGroup) -> int:
    """Return how many of a group's pods fit a node without other gangs, whatever its labels and taints."""
    request = node.counted(group.pod_resource)
    return min(
        (max(node.available.amount(name), 0) // n for name, n in request.items() if n > 0), default=group.max_pods
    )


def room(nodes: Collection[Node], group: TaskGroup) -> int:
    """Return how many of a group's pods fit the nodes that it may use."""
    return sum(slots(node, group) for node in nodes if node.admits(group.constraints))
