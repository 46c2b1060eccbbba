"""KAI as a queue system."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final

from reference.cluster import (
    Caveat,
    Effect,
    Reason,
    ReasonCode,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.queue_system import Groups, QueueSystem, System, by_workload
from reference.manifests.assembly.topologies import read_topologies
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.kai import GROUP, POD_GROUP, QUEUE_LABELS, TOPOLOGY_KIND
from reference.manifests.kubernetes.resource_quotas import within_quotas

if TYPE_CHECKING:
    from reference.manifests.contents import Contents


def _claims(collection: Contents) -> Callable[[Pod], bool]:
    groups = Groups(collection.index.of(GROUP, "PodGroup"))

    def claims(pod: Pod) -> bool:
        if pod.scheduler in ("kai-scheduler", "runai-scheduler") or pod.requested_system == "kai":
            return True
        if pod.scheduler == DEFAULT_SCHEDULER:
            return False
        return bool(POD_GROUP in pod.annotations or pod.label(*QUEUE_LABELS) or groups.owning(pod))

    return claims


def _read(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    from reference.manifests.kai.gangs import KaiGangs, queue_name
    from reference.manifests.kai.grouper import split
    from reference.manifests.kai.queues import read_kai_queues

    index = builder.index
    # Early releases of KAI use Kueue's Topology kind.
    builder.setup.topologies = read_topologies(
        index.of(*TOPOLOGY_KIND) or index.of("kueue.x-k8s.io", "Topology"), builder.diagnostics
    )
    groups = Groups(index.of(GROUP, "PodGroup"))
    members, rest = groups.sort(within_quotas(builder, pods), lambda pod: pod.annotations.raw.get(POD_GROUP))
    ungrouped = [*rest, *(own[0] for name, own in members.items() if name not in groups.objects)]
    named = {queue_name(pod, builder.release): pod.source for pod in ungrouped}
    named |= {queue_name(each): each.field for each in groups.objects.values() if queue_name(each)}
    gangs = KaiGangs(builder, read_kai_queues(index.of(GROUP, "Queue"), named, builder.diagnostics))
    builder.setup.queues = gangs.queues.tree
    for name, own in members.items():
        with builder.isolated(groups.objects.get(name) or own[0], name, own):
            if name in groups.objects:
                gangs.stored(groups.objects[name], own)
            else:
                gangs.implied(
                    name,
                    own,
                    Reason(
                        f"PodGroup {name} is not in the input", ReasonCode.MISSING_OBJECT, kind="PodGroup", name=name
                    ),
                )
    for (namespace, _, name), own in by_workload(rest).items():
        with builder.isolated(own[0], f"{namespace}/{name}", own):
            for group_name, group_pods in split(f"{namespace}/{name}", own, builder.release).items():
                gangs.implied(group_name, group_pods)
    _note_evictions(builder, pods)


def _note_evictions(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    """KAI preempts, reclaims and consolidates by default. Its stand-in does none of these."""
    from reference.manifests.kai.gangs import NOT_PREEMPTIBLE

    waiting = next((pod for pod in pods if pod.is_waiting and pod.hold is None), None)
    if waiting and any(each.priority < NOT_PREEMPTIBLE for each in builder.bound.running.values()):
        text = "KAI's preemption, reclaim and consolidation are not modelled: a pending gang may evict running pods"
        builder.diagnostics.caveat(waiting.source, Caveat("preemption", text, effects=Effect.ASSUMES))


KAI: Final = QueueSystem(System.KAI, ((GROUP, "Queue"), (GROUP, "PodGroup"), TOPOLOGY_KIND), _claims, _read)
