"""Volcano as a queue system."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final

from reference.manifests.builder import ClusterBuilder
from reference.manifests.objects import CORE, Object
from reference.manifests.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.queue_system import Groups, QueueSystem, System
from reference.manifests.volcano import hypernodes
from reference.manifests.volcano.gangs import GROUP_NAMES, QUEUE_LABEL, QUEUE_NAME, VolcanoGangs, pod_groups
from reference.manifests.volcano.queues import GROUP, namespace_weight, read_queues
from reference.parsing.document import value_field

if TYPE_CHECKING:
    from reference.manifests.collect import Collection


def _claims(collection: Collection) -> Callable[[Pod], bool]:
    groups = Groups(collection.index.of(GROUP, "PodGroup"))

    def claims(pod: Pod) -> bool:
        if "volcano" in (pod.scheduler, pod.requested_system):
            return True
        if pod.scheduler == DEFAULT_SCHEDULER or pod.requested_system:
            return False
        return bool(pod.annotations.first(*GROUP_NAMES, QUEUE_NAME) or pod.label(QUEUE_LABEL) or groups.owning(pod))

    return claims


def _waiting(collection: Collection) -> int:
    phases = (each.status.mapping().get("phase") for each in collection.index.of(GROUP, "PodGroup"))
    return sum(phase in ("Pending", "Inqueue") for phase in phases)


def _read(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    index, notices = builder.index, builder.notices
    network = hypernodes.read_hypernodes(index.of(hypernodes.GROUP, "HyperNode"), builder.nodes, notices)
    builder.nodes = {name: network.labelled(node) for name, node in builder.nodes.items()}
    builder.topologies = network.topology()
    for quota in index.of(CORE, "ResourceQuota"):
        if (weight := namespace_weight(quota.field, notices)) is not None:
            builder.namespace_weights[quota.namespace] = max(builder.namespace_weights.get(quota.namespace, 1), weight)
    groups = pod_groups(builder, pods)
    sources = {each.queue: each.source for each in groups}
    named = {
        name: s if isinstance(s, Object) else Object(s.source, "Pod", CORE, s.number) for name, s in sources.items()
    }
    objects = index.of(GROUP, "Queue")
    anywhere = next((each.field for each in (*objects, *named.values())), value_field({}))
    queues = read_queues(objects, named, notices, anywhere)
    builder.queues = queues.tree
    gangs = VolcanoGangs(builder, queues, network)
    for each in groups:
        with builder.isolated(each.source, each.name, each.pods):
            gangs.add(each)


VOLCANO: Final = QueueSystem(
    System.VOLCANO,
    ((GROUP, "Queue"), (GROUP, "PodGroup"), (hypernodes.GROUP, "HyperNode")),
    _claims,
    _read,
    waiting=_waiting,
)
