"""Accounts for the cluster's own running pods, which stay for the whole simulation."""

from dataclasses import replace

from reference.cluster import Cluster, Node, QueueTree, Resources, RunningPod
from reference.cluster import Queue as ClusterQueue
from reference.cluster.cards import occupied_by


class OwnNodes:
    """Keeps the cluster's running pods on its initial nodes, even after a removal."""

    def __init__(self, cluster: Cluster) -> None:
        self._start = {node.name: node for node in cluster.nodes}
        self._pods: dict[str, list[RunningPod]] = {}
        for pod in cluster.running:
            self._pods.setdefault(pod.node, []).append(pod)

    def with_pods(self, node: Node) -> Node:
        """Return an initial node with its running pods as ``occupied``, and any other node unchanged."""
        if self._start.get(node.name) is not node:
            return node
        return occupied_by(node, self._pods.get(node.name, ()))


def left_by_pods(cluster: Cluster) -> QueueTree:
    """Return the cluster's queues with its running pods deducted from their limits and guarantees."""

    def left(amounts: Resources, used: Resources) -> Resources:
        return Resources({name: max(amount - used.amount(name), 0) for name, amount in amounts.items()})

    def of(queue: ClusterQueue) -> ClusterQueue:
        used = cluster.queue_usage(queue.name)
        most, running = queue.max_applications, len(cluster.running_applications(queue.name))
        return replace(
            queue,
            max_applications=None if most is None else max(most - running, 0),
            maximum=left(queue.maximum, used),
            guaranteed=left(queue.guaranteed, used),
            deserved=left(queue.deserved, used),
        )

    return cluster.queues.map(of)
