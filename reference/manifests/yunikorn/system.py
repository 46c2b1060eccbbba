"""YuniKorn as a queue system."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from reference.cluster import NOBODY, Caveat, Effect
from reference.cluster.settings.yunikorn import DEFAULT_PROPERTIES, ZonalPods
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.queue_system import QueueSystem, System
from reference.manifests.core.constraints import read_constraints
from reference.manifests.core.pods import Pod
from reference.manifests.kubernetes.resource_quotas import within_quotas
from reference.manifests.yunikorn.admission import AdmissionController
from reference.manifests.yunikorn.dump import read_dump_queues
from reference.manifests.yunikorn.labels import TASK_GROUPS, application_id, queue_label
from reference.manifests.yunikorn.namespaces import read_namespace
from reference.manifests.yunikorn.queue_source import find_queues, shim_options
from reference.manifests.yunikorn.queues import QueueConfig

if TYPE_CHECKING:
    from reference.manifests.contents import Contents


def _claims(collection: Contents) -> Callable[[Pod], bool]:
    is_handed_over = AdmissionController(collection.index).takes

    def claims(pod: Pod) -> bool:
        if "yunikorn" in (pod.scheduler, pod.requested_system):
            return True
        is_marked = is_handed_over(pod) and (application_id(pod) or queue_label(pod) or TASK_GROUPS in pod.annotations)
        return bool(is_marked) and not pod.requested_system

    return claims


def _adopts(collection: Contents) -> Callable[[Pod], bool]:
    is_handed_over = AdmissionController(collection.index).takes
    return lambda pod: pod.is_waiting and is_handed_over(pod)


def _configuration(builder: ClusterBuilder, pods: Sequence[Pod]) -> QueueConfig:
    dump, files, diagnostics = builder.collection.dump, builder.collection.config_files, builder.diagnostics
    is_given = bool(files.queue_files or files.queue_config_maps)
    if dump and (dump.queues or not is_given):
        given = find_queues(files.queue_files, files.queue_config_maps, diagnostics) if is_given else None
        return read_dump_queues(dump, diagnostics, given)
    if pods and not is_given:
        text = (
            "the input has no queues.yaml, so gangproof assumes YuniKorn's default: "
            "a queue without limits for each namespace"
        )
        diagnostics.caveats[Caveat("queues.yaml", text, effects=Effect.ASSUMES)] = None
    return find_queues(files.queue_files, files.queue_config_maps, diagnostics)


def _is_configured(contents: Contents) -> bool:
    return bool(contents.config_files.queue_files or contents.config_files.queue_config_maps or contents.dump)


def _read(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    from reference.manifests.yunikorn.applications import ApplicationReader
    from reference.manifests.yunikorn.dump_applications import DumpReader
    from reference.manifests.yunikorn.placement import PlacementManager, Submission

    config = _configuration(builder, pods)
    queues = PlacementManager(config)
    from_pods = ApplicationReader(builder, queues, shim_options(builder.index))
    from_pods.read(within_quotas(builder, pods))
    from_dump = DumpReader(builder, queues)
    from_dump.read(builder.collection.dump, from_pods.names)
    if not queues.tree().leaves():
        # The rules create every leaf. Jobs from a table have no namespace, so they get the queue of ``default``.
        namespace = read_namespace("default", builder.index)
        queues.place(Submission("", NOBODY, namespace, is_user_known=False))
    builder.setup.queues, builder.setup.node_sort_policy = queues.tree(), config.node_sort_policy
    settings = replace(
        config.settings,
        queues=tuple(each for each in queues.properties.items() if each[1] != DEFAULT_PROPERTIES),
        snapshot_time=max(builder.collection.dump.time, builder.collection.times.newest_creation(builder.pods)),
        undersized=(*from_pods.gangs.parts.undersized, *from_dump.undersized),
        required_nodes=tuple((from_pods.required_nodes | from_dump.required_nodes).items()),
        without_placeholders=tuple(from_pods.gangs.without_placeholders),
        zonal_pods=tuple(_zonal_pods(builder)),
    )
    if builder.setup.system or pods:
        builder.setup.settings = replace(builder.setup.settings, yunikorn=settings)


def _zonal_pods(builder: ClusterBuilder) -> Iterator[ZonalPods]:
    for gang, pods in builder.collection.derived.members.items():
        for pod in pods:
            claimed = pod.claimed
            # The shim does not submit a pod that lacks a claim.
            if pod.is_waiting and (claimed.is_unlocated or claimed.terms) and not claimed.lacks_claim:
                binds = None if claimed.is_unlocated else builder.shapes.of(pod).constraints
                if binds != (reserves := read_constraints(pod.spec)):
                    yield ZonalPods(gang, pod.count, binds, reserves)


YUNIKORN: Final = QueueSystem(
    System.YUNIKORN,
    (),
    _claims,
    _read,
    _adopts,
    is_configured=_is_configured,
    waiting=lambda c: sum(bool(each.list_of("requests")) for _, each in c.dump.applications),
)
