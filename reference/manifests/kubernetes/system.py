"""kube-scheduler, with or without the coscheduling plugin, as a queue system."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from reference.cluster import (
    Caveat,
    Effect,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.queue_system import Groups, QueueSystem, System
from reference.manifests.assembly.scheduler_setup import DEFAULT_QUEUE
from reference.manifests.core.objects import is_stored
from reference.manifests.core.pods import COSCHEDULING_NAMES, DEFAULT_SCHEDULER, Pod
from reference.manifests.kubernetes import COSCHEDULING, GROUP, LABELS
from reference.manifests.kubernetes.configuration import is_configured

if TYPE_CHECKING:
    from reference.manifests.contents import Contents

_KINDS: Final = (
    *((GROUP, kind) for kind in ("Workload", "PodGroup", "CompositePodGroup")),
    *((COSCHEDULING, kind) for kind in ("PodGroup", "ElasticQuota")),
)


def is_coscheduled(pod: Pod) -> bool:
    """Return whether a pod asks for the Coscheduling plugin, by the name of its scheduler or by a group's label."""
    return (
        pod.requested_system == "coscheduling" or pod.scheduler in COSCHEDULING_NAMES or bool(pod.labels.first(*LABELS))
    )


def _claims(collection: Contents) -> Callable[[Pod], bool]:
    groups = Groups([*collection.index.of(GROUP, "PodGroup"), *collection.index.of(COSCHEDULING, "PodGroup")])

    def claims(pod: Pod) -> bool:
        names_group = pod.spec.get("schedulingGroup") or pod.spec.get("workloadRef") or groups.owning(pod)
        return bool(names_group) or pod.requested_system == "kubernetes" or is_coscheduled(pod)

    return claims


def _read(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    from reference.manifests.kubernetes.pod_groups import read_gangs

    index = builder.index
    quotas: Mapping[str, str] = {}
    if objects := index.of(COSCHEDULING, "ElasticQuota"):
        from reference.manifests.kubernetes.elastic_quotas import read_quotas

        builder.setup.queues, quotas = read_quotas(objects, builder.diagnostics, pods)
        text = "ElasticQuotas are applied as limits only: their rules for preemption and reclaim are not modelled"
        builder.diagnostics.caveats[Caveat("CapacityScheduling", text, effects=Effect.ASSUMES)] = None
    profiles = read_gangs(builder, pods, lambda namespace: quotas.get(namespace, DEFAULT_QUEUE))
    for pod in pods:
        if pod.is_bound and pod.namespace in quotas and pod.full_name not in builder.bound.running:
            builder.bound.charge(pod, quotas[pod.namespace])
    others = (pod for pod in pods if pod.is_waiting and pod.scheduler not in ("", DEFAULT_SCHEDULER, *profiles))
    unmodelled = [pod for pod in others if not is_coscheduled(pod)]
    builder.unmodelled = dict.fromkeys(unmodelled, "is not modelled: its pods are placed as kube-scheduler would")
    if index.of(COSCHEDULING, "ElasticQuota", "PodGroup") or any(map(is_coscheduled, pods)):
        builder.setup.system = System.COSCHEDULING.value
        text = (
            "gangproof's model of kube-scheduler's PodGroups stands in for the Coscheduling plugin, "
            "which places and preempts pod by pod and holds nodes until its timeout"
        )
        builder.diagnostics.caveats[Caveat("Coscheduling", text, effects=Effect.ASSUMES)] = None
    elif len(ray := index.of("ray.io", "RayCluster")) == 1 and not is_stored(ray[0].field):
        # One new RayCluster alone is a question for Ray's autoscaler.
        is_alone = all(pod.workload is not None and pod.workload.source is ray[0] for pod in pods)
        if is_alone and not index.of(GROUP, "Workload", "PodGroup", "CompositePodGroup"):
            builder.setup.system = System.RAY.value


KUBERNETES: Final = QueueSystem(
    System.KUBERNETES,
    _KINDS,
    _claims,
    _read,
    adopts=lambda collection: lambda pod: True,
    is_configured=is_configured,
)
