"""Kueue as a queue system. kube-scheduler places its pods, beside those that Kueue does not manage."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from reference.cluster import (
    Caveat,
    Queue,
    QueueTree,
)
from reference.cluster.flavors import Flavors
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.queue_system import Groups, QueueSystem, System
from reference.manifests.assembly.queue_tree import without_use_of
from reference.manifests.assembly.topologies import read_topologies
from reference.manifests.core.objects import is_stored
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.kubernetes.pod_groups import read_gangs
from reference.manifests.kubernetes.system import KUBERNETES
from reference.manifests.kueue.configuration import manages_unlabelled, read_configuration
from reference.manifests.kueue.gangs import QUEUE_NAME, WORKLOAD, KueueGangs
from reference.manifests.kueue.queues import GROUP, read_kueue_queues
from reference.schedulers.amounts import resource_name

if TYPE_CHECKING:
    from reference.manifests.collect import Collection

UNMANAGED: Final = "root.unmanaged"
_KINDS: Final = (
    "Cohort",
    "ClusterQueue",
    "LocalQueue",
    "ResourceFlavor",
    "Topology",
    "Workload",
    "WorkloadPriorityClass",
)


def _claims(collection: Collection) -> Callable[[Pod], bool]:
    groups = Groups(collection.index.of(GROUP, "Workload"))
    defaulted = {each.namespace for each in collection.index.of(GROUP, "LocalQueue") if each.name == "default"}
    manages = manages_unlabelled(collection.index)

    def claims(pod: Pod) -> bool:
        if pod.label(QUEUE_NAME) or groups.owning(pod) or WORKLOAD in pod.annotations:
            return True
        # The webhooks put every new job of the namespace into its LocalQueue "default".
        source = pod.workload.source.field if pod.workload else pod.source
        if not pod.is_waiting:
            return False
        if is_stored(source):
            return pod.workload is not None and pod.workload.suspended and manages(pod)
        return pod.namespace in defaulted or manages(pod)

    return claims


def _waiting(collection: Collection) -> int:
    workloads = collection.index.of(GROUP, "Workload")
    return sum(each.status.get("admission") is None and not each.has_condition("Finished") for each in workloads)


def _read(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    index, notices = builder.index, builder.notices
    builder.topologies = read_topologies(index.of(GROUP, "Topology"), notices)
    cohorts, cluster_queues, local_queues, flavors = (index.of(GROUP, kind) for kind in _KINDS[:4])
    queues = read_kueue_queues(cohorts, cluster_queues, local_queues, flavors, notices, builder.topologies)
    settings = replace(read_configuration(index), flavors=tuple(queues.flavors.values()), queues=queues.specs)
    managed = set(filter(_claims(builder.collection), pods))
    gangs = KueueGangs(builder, queues, Flavors(settings))
    gangs.read([pod for pod in pods if pod in managed])
    builder.settings = replace(builder.settings, kueue=replace(settings, workloads=gangs.workloads()))
    nothing = {queues.queues.paths[name]: missing for name, missing in gangs.uncovered.items() if missing}
    for name, missing in sorted(nothing.items()):
        resources = ", ".join(sorted(map(resource_name, missing)))
        notices.add_general(f"queue {name} has no quota of {resources}: Workloads that request it are not admitted")
    root = without_use_of(queues.queues.tree.root, nothing)
    builder.queues = QueueTree(root)

    def unmanaged(namespace: str) -> str:
        if builder.queues.find(UNMANAGED) is None:
            notices.add_general(f"gangs that no queue manages are in {UNMANAGED}, without limits")
            builder.queues = QueueTree(replace(root, children=(*root.children, Queue(UNMANAGED))))
        return UNMANAGED

    profiles = read_gangs(builder, [pod for pod in pods if pod not in managed], unmanaged, claimed=managed)
    for pod in pods:
        if pod.is_waiting and pod.scheduler not in ("", DEFAULT_SCHEDULER, *profiles):
            text = f"the scheduler {pod.scheduler} and its queues are not modelled: kube-scheduler places its pods"
            notices.caveat(pod.source, Caveat("spec.schedulerName", text))


KUEUE: Final = QueueSystem(
    System.KUEUE, tuple((GROUP, kind) for kind in _KINDS), _claims, _read, KUBERNETES.adopts, waiting=_waiting
)
