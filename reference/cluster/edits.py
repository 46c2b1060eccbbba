"""Which bound pods end, and a cluster without some of them."""

from collections.abc import Container, Sequence
from dataclasses import replace

from reference.cluster.cluster import Cluster, RunningPod
from reference.cluster.resources import Resources, total
from reference.cluster.status import Lifetime


def is_long_running(pod: RunningPod) -> bool:
    """Return whether the pod is known never to finish."""
    return pod.lifetime is Lifetime.SERVICE and not pod.is_terminating


def is_expected_to_finish(pod: RunningPod) -> bool:
    """Return whether there is a reason to expect the pod to finish."""
    return pod.lifetime in (Lifetime.BATCH, Lifetime.UNCERTAIN) or pod.is_terminating


def own_foreign_pods(cluster: Cluster) -> list[RunningPod]:
    """Return the pods outside the queues that the cluster's own scheduler has placed. Only kube-scheduler has any."""
    if cluster.system not in ("kubernetes", "kueue", "coscheduling"):
        return []
    of_others = cluster.settings.kubernetes.placed_by_others if cluster.settings.kubernetes else ()
    return [pod for pod in cluster.foreign if pod.name not in of_others]


def difference(old: Sequence[RunningPod], new: Sequence[RunningPod]) -> list[tuple[RunningPod, int]]:
    """Return the pods that only ``old`` has with -1, and then those that only ``new`` has with 1.

    Pods are told apart by identity, because the states of a run share the records that an event does not change.
    """
    before, after = set(map(id, old)), set(map(id, new))
    return [(pod, -1) for pod in old if id(pod) not in after] + [(pod, 1) for pod in new if id(pod) not in before]


def with_foreign(cluster: Cluster, pods: Sequence[RunningPod]) -> Cluster:
    """Add bound pods outside the queues, which occupy their nodes."""
    used: dict[str, list[Resources]] = {}
    for pod in pods:
        used.setdefault(pod.node, []).append(pod.resources)
    nodes = (replace(n, occupied=n.occupied + total(used[n.name])) if n.name in used else n for n in cluster.nodes)
    return replace(cluster, nodes=tuple(nodes), foreign=(*cluster.foreign, *pods))


def without_foreign(cluster: Cluster, names: Container[str]) -> Cluster:
    """Remove these pods of ``cluster.foreign``, and free their resources."""
    freed: dict[str, list[Resources]] = {}
    for pod in cluster.foreign:
        if pod.name in names:
            freed.setdefault(pod.node, []).append(pod.resources)
    nodes = (replace(n, occupied=n.occupied - total(freed[n.name])) if n.name in freed else n for n in cluster.nodes)
    return replace(cluster, nodes=tuple(nodes), foreign=tuple(pod for pod in cluster.foreign if pod.name not in names))


def without_pods(cluster: Cluster, names: Container[str]) -> Cluster:
    """Remove these bound pods, inside or outside the queues."""
    return replace(without_foreign(cluster, names), running=tuple(p for p in cluster.running if p.name not in names))
