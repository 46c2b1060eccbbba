"""Bounds what the nodes could hold of a gang if they were empty.

A gang beyond these bounds starts under no scheduler and in no queue, so a doubt about those cannot change its answer.
The bounds are generous: each task group is counted as if it had the nodes to itself.
"""

from collections.abc import Iterable, Sequence

from reference.cluster.gang import Application, TaskGroup
from reference.cluster.node import Node
from reference.cluster.status import is_whole
from reference.cluster.topology import TopologyConstraint


def may_hold_a_pod(nodes: Sequence[Node], gang: Application) -> bool:
    """Return whether some node can hold some pod of the gang. This is all that an unknown minimum allows us to ask."""
    return any(node.can_hold(group.pod_resource, group.constraints) for group in gang.task_groups for node in nodes)


def may_hold_minimum(nodes: Sequence[Node], gang: Application) -> bool:
    """Return whether the nodes may hold the gang's minimum, within the domains that it and its task groups require."""
    for domain in _domains(nodes, gang.topology):
        if is_whole(gang, {group.name: _most_pods(domain, group) for group in gang.task_groups}):
            return True
    return False


def _most_pods(nodes: Sequence[Node], group: TaskGroup) -> int:
    counts = (sum(_slots(node, group) for node in domain) for domain in _domains(nodes, group.topology))
    return min(max(counts, default=0), group.max_pods)


def _slots(node: Node, group: TaskGroup) -> int:
    if not node.admits(group.constraints):
        return 0
    request = node.counted(group.pod_resource)
    return min(
        (node.capacity.amount(name) // asked for name, asked in request.items() if asked), default=group.max_pods
    )


def _domains(nodes: Sequence[Node], topology: Iterable[TopologyConstraint]) -> Iterable[Sequence[Node]]:
    keys = [key for constraint in topology if constraint.required for key in constraint.keys]
    domains: dict[tuple[str | None, ...], list[Node]] = {}
    for node in nodes:
        domains.setdefault(tuple(map(node.labels.get, keys)), []).append(node)
    return domains.values()
