"""Doubts about the pods that kube-scheduler may evict so that a running pod can grow in place.

If a node has no room for a pod's new request, its kubelet *defers* the resize. kube-scheduler then preempts pods of a
lower priority on that node, whichever scheduler has placed them. The model counts the new request, but evicts nobody.
"""

from collections.abc import Iterator
from typing import Final

from reference.cluster import Caveat, Cluster, Effect
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.claims import Claims
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.core.release_table import KUBERNETES_PREEMPTS_FOR_RESIZE
from reference.manifests.core.releases import running_tag, version_of
from reference.manifests.core.requests import is_resize_deferred
from reference.manifests.kubernetes.configuration import profile_names

_SUBJECT: Final = "deferred resize"


def resize_doubts(builder: ClusterBuilder, cluster: Cluster, claims: Claims) -> Iterator[Caveat]:
    """Yield a caveat for each gang that may lose a pod, and for each that may get the room of a victim."""
    preemptors = _preemptors_by_node(builder)
    if not preemptors:
        return
    nodes, victim_gangs = set[str](), dict[str, str]()
    for pod in (*cluster.running, *cluster.foreign):
        preemptor = preemptors.get(pod.node)
        if preemptor and not pod.is_terminating and pod.priority < builder.priorities.value(preemptor.spec):
            nodes.add(pod.node)
            if pod.application:
                victim_gangs.setdefault(pod.application, pod.node)
    for name, node in victim_gangs.items():
        yield Caveat(_SUBJECT, _describe(preemptors[node]), name, effects=Effect.EVICTS | Effect.FREES_ROOM)
    for gang in cluster.applications:
        node = next((name for name in sorted(nodes) if claims.may_use(gang, name)), "")
        if node and gang.name not in victim_gangs:
            yield Caveat(_SUBJECT, _describe(preemptors[node]), gang.name, effects=Effect.ADMITS_IF_POSSIBLE)


def _preemptors_by_node(builder: ClusterBuilder) -> dict[str, Pod]:
    """Return, of the pods on each node for whose resize kube-scheduler may preempt, the one of the highest priority."""
    deferred = [pod for pod in builder.pods if _is_deferred(pod)]
    if not deferred or KUBERNETES_PREEMPTS_FOR_RESIZE.is_ahead_of(version_of(running_tag(builder.index, "kubernetes"))):
        return {}
    priorities, schedulers = builder.priorities, {"", DEFAULT_SCHEDULER, *profile_names(builder.collection)}
    preemptors = [pod for pod in deferred if pod.scheduler in schedulers and priorities.can_preempt(pod.spec)]
    preemptors.sort(key=lambda pod: priorities.value(pod.spec))
    return {pod.node: pod for pod in preemptors}


def _describe(preemptor: Pod) -> str:
    return (
        f"pod {preemptor.full_name} waits for room to be resized, and from Kubernetes "
        f"{KUBERNETES_PREEMPTS_FOR_RESIZE.first} it may evict pods of a lower priority from {preemptor.node}"
    )


def _is_deferred(pod: Pod) -> bool:
    status = pod.source.get("status") if pod.is_bound and not pod.is_terminating else None
    return status is not None and is_resize_deferred(status)
