"""The size limit of the reference schedulers."""

from reference.cluster import Cluster, Node, TaskGroup
from reference.errors import InputError

MAX_PODS = 2_000_000
"""A reference scheduler keeps an object for each pod, so this bounds its memory."""
MAX_SURPLUS = 500_000
"""By how many pods a task group may exceed all nodes. Such a count is a slip, and trying each pod takes minutes."""


def refuse_too_many_pods(cluster: Cluster) -> None:
    """Raise InputError if the gangs have more than ``MAX_PODS`` pods in total, or far more than the nodes hold."""
    pods = sum(group.max_pods for app in cluster.applications for group in app.task_groups)
    if pods > MAX_PODS:
        expected = f"at most {MAX_PODS:,} for a reference scheduler"
        raise InputError(f"{pods:,} pods in all gangs", expected, where="gangs")
    if pods <= MAX_SURPLUS or cluster.settings.kueue:  # Kueue checks the quota before there are pods
        return
    for app in cluster.applications:
        for group in (each for each in app.task_groups if each.max_pods > MAX_SURPLUS):
            room = sum(_slots(node, group) for node in cluster.nodes)
            if group.max_pods > room + MAX_SURPLUS:
                expected = f"at most {MAX_SURPLUS:,} more than the {room:,} that the empty nodes hold"
                raise InputError(f"{group.max_pods:,} pods", expected, where=f"gang {app.name}")


def _slots(node: Node, group: TaskGroup) -> int:
    request = node.counted(group.pod_resource)
    return min((node.capacity.amount(name) // n for name, n in request.items() if n > 0), default=MAX_PODS)
