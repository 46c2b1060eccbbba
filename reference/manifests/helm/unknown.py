"""The doubts about a cluster whose scheduler has a configuration that the input only points to."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from reference.cluster import Application, Caveat, Cluster, Effect, ReasonCode, Resources, total
from reference.manifests.core.pods import Pod

_SUBJECT: Final = "unknown configuration"
_WHATEVER_THE_CONFIGURATION: Final = (
    ReasonCode.GATED,
    ReasonCode.SUSPENDED,
    ReasonCode.MISSING_OBJECT,
    ReasonCode.MISSING_QUEUE,
    ReasonCode.QUEUE_CLOSED,
)


def configuration_caveats(cluster: Cluster, text: str) -> Iterator[Caveat]:
    """The configuration may have quotas and may evict pods. It cannot start a gang that the nodes are too small for."""
    yield Caveat(_SUBJECT, text, effects=Effect.BLOCKS | Effect.EVICTS | Effect.EXCEEDS_QUOTA)
    sizes = {node.capacity for node in cluster.nodes}
    supply = total(node.capacity for node in cluster.nodes)
    waiting = {gang.name for gang in cluster.applications}
    for gang in cluster.statuses:
        is_held = gang.hold is not None and gang.hold.code in _WHATEVER_THE_CONFIGURATION
        is_waiting = gang.hold is not None or gang.name in waiting
        if is_waiting and not is_held and _may_fit(gang.definition, sizes, supply):
            yield Caveat(_SUBJECT, text, gang.name, effects=Effect.ADMITS)


def handover_caveats(members: Mapping[str, Sequence[Pod]], text: str) -> Iterator[Caveat]:
    """A pod that does not ask for YuniKorn may go to kube-scheduler, outside every queue."""
    for gang, pods in members.items():
        if any(pod.is_waiting and "yunikorn" not in (pod.scheduler, pod.requested_system) for pod in pods):
            yield Caveat(_SUBJECT, text, gang, effects=Effect.BLOCKS | Effect.ADMITS)


def _may_fit(gang: Application, sizes: set[Resources], supply: Resources) -> bool:
    requests = (group.pod_resource.without_pods() for group in gang.task_groups if group.min_member)
    has_nodes = all(any(request.fits_in(size) for size in sizes) for request in requests)
    return has_nodes and gang.placeholder_ask.without_pods().fits_in(supply)
