"""Kueue's quota in a cluster that has no ClusterQueues.

The other policies start a gang only if the nodes have room for it. Kueue looks only at quota, and without any it would
admit every gang at once, whose pods would then hold the nodes piecemeal. So its quota is what the nodes have.
"""

from __future__ import annotations

from dataclasses import replace

from reference.cluster import NOTHING, PODS, Application, Cluster, Node, QueueTree, Resources, TaskGroup, total
from reference.framework.registry import is_external


def needs_default_quota(cluster: Cluster, policy: str) -> bool:
    """Return whether the policy is Kueue, and the input does not configure it."""
    return policy == "kueue" and not is_external(policy) and cluster.settings.kueue is None


class DefaultQuota:
    """A maximum of the root queue, which follows the nodes as they come and go."""

    def __init__(self) -> None:
        self._nodes: tuple[Node, ...] = ()
        self._capacity = NOTHING
        self._asks: dict[str, tuple[Application, Resources]] = {}
        self._fits: dict[TaskGroup, bool] = {}

    def applied(self, cluster: Cluster) -> Cluster:
        """Return the cluster with the quota, and with only the waiting gangs that may get it.

        A gang that the empty nodes cannot hold gets none, because it would keep it for ever.
        """
        if cluster.nodes is not self._nodes:
            self._nodes, self._fits = cluster.nodes, {}
            usable = [node for node in cluster.nodes if node.schedulable]
            capacity = total(node.available for node in usable)
            self._capacity = capacity if all(PODS in node.capacity for node in usable) else capacity.without_pods()
        cordoned = {node.name for node in cluster.nodes if not node.schedulable}
        elsewhere = total(pod.resources for pod in cluster.running if pod.node in cordoned)
        root, quota = cluster.queues.root, self._capacity.left_of_limit(elsewhere * -1)
        left = quota.left_of_limit(total(pod.resources for pod in cluster.running))
        started = {pod.application for pod in cluster.running}
        able = (app for app in cluster.applications if app.name in started or self._may_start(app, left))
        queues = QueueTree(replace(root, maximum=root.maximum.min_limit(quota)))
        return replace(cluster, queues=queues, applications=tuple(able))

    def _may_start(self, app: Application, left: Resources) -> bool:
        known = self._asks.get(app.name)
        if known is None or known[0] is not app:
            known = self._asks[app.name] = app, app.placeholder_ask
        return known[1].fits_in_limit(left) and all(map(self._may_fit, app.task_groups))

    def _may_fit(self, group: TaskGroup) -> bool:
        fits = self._fits.get(group)
        if fits is None:
            room = sum(_room(node, group) for node in self._nodes if node.admits(group.constraints))
            fits = self._fits[group] = room >= group.min_member
        return fits


def _room(node: Node, group: TaskGroup) -> int:
    """Return how many pods of the group an empty node holds."""
    request = node.counted(group.pod_resource)
    counts = (max(node.available.amount(name), 0) // amount for name, amount in request.items() if amount > 0)
    return min(counts, default=group.min_member)
