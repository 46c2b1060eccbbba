"""Volcano as a queue system."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from reference.cluster import Caveat, Effect
from reference.cluster.settings.volcano import PluginSettings, VolcanoSettings
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import startup_deadlock
from reference.manifests.assembly.queue_system import Groups, QueueSystem, System
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.objects import CORE
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.core.release_table import VOLCANO_READS_MIN_MEMBER
from reference.manifests.core.releases import Version
from reference.manifests.kubernetes.resource_quotas import within_quotas
from reference.manifests.volcano import GROUP, GROUP_NAMES, MIN_MEMBER, QUEUE_LABEL, QUEUE_NAME, TOPOLOGY_GROUP
from reference.manifests.volcano.configuration import read_configuration, scheduler_conf
from reference.manifests.volcano.unknown_keys import note_unknown_keys
from reference.parsing.document import Field

if TYPE_CHECKING:
    from reference.manifests.contents import Contents
    from reference.manifests.volcano.pod_groups import PodGroup

_CONF: Final = "volcano-scheduler.conf"


def _claims(collection: Contents) -> Callable[[Pod], bool]:
    groups = Groups(collection.index.of(GROUP, "PodGroup"))

    def claims(pod: Pod) -> bool:
        if "volcano" in (pod.scheduler, pod.requested_system):
            return True
        if pod.scheduler == DEFAULT_SCHEDULER or pod.requested_system:
            return False
        return bool(pod.annotations.first(*GROUP_NAMES, QUEUE_NAME) or pod.label(QUEUE_LABEL) or groups.owning(pod))

    return claims


def _waiting(collection: Contents) -> int:
    phases = (each.status.mapping().get("phase") for each in collection.index.of(GROUP, "PodGroup"))
    return sum(phase in ("Pending", "Inqueue") for phase in phases)


def _configurations(collection: Contents) -> list[Field]:
    """Return the scheduler configurations in the input. A bare file goes before the ConfigMaps."""
    maps = sorted(collection.index.of(CORE, "ConfigMap"), key=lambda each: each.name != "volcano-scheduler-configmap")
    bare = [each for each in collection.config_files.of_schedulers if "tiers" in each.mapping()]
    return [*bare, *filter(None, (scheduler_conf(each.field) for each in maps))]


def _settings(builder: ClusterBuilder, groups: Sequence[PodGroup]) -> VolcanoSettings:
    diagnostics = builder.diagnostics
    found = _configurations(builder.collection)
    if not found:
        return _assumed_settings(builder, groups)
    settings, caveats = read_configuration(found[0], diagnostics)
    note_unknown_keys(found[0], builder.index)
    if any(each.value != found[0].value for each in found):
        text = f"the input has several Volcano configurations; the one at {found[0].location} is used"
        caveats.append(Caveat(_CONF, text, effects=Effect.ASSUMES))
    for caveat in caveats:
        diagnostics.caveat(found[0], caveat)
    return settings


def _assumed_settings(builder: ClusterBuilder, groups: Sequence[PodGroup]) -> VolcanoSettings:
    """Return the stock settings, with the plugins without which objects in the input would have no effect."""
    from reference.manifests.volcano.queues import limited_parent

    first, second = VolcanoSettings().tiers
    text = "volcano-scheduler-configmap is not in the input, so gangproof assumes Volcano's stock configuration"
    if parent := limited_parent(builder.index.of(GROUP, "Queue")):
        second = tuple(PluginSettings("capacity", hierarchy=True) if p.name == "proportion" else p for p in second)
        text += f", with hierarchical capacity because the parent queue {parent.name} has a capability"
    if builder.setup.topologies and any(each.topology or each.partitions or each.sub_groups for each in groups):
        second = (*second, PluginSettings("network-topology-aware"))
        text += ", plus network-topology-aware because jobs use HyperNodes"
    builder.diagnostics.caveats[Caveat(_CONF, text, effects=Effect.ASSUMES)] = None
    return VolcanoSettings(tiers=(first, second))


def _why_no_gang(group: PodGroup, pod: Pod, settings: VolcanoSettings, release: Version) -> str:
    """If an operator makes no PodGroup, Volcano makes one with a minimum of 1."""
    from reference.manifests.volcano.pod_groups import annotated_minimum

    if group.minimum <= 1:
        asked = pod.workload.gang.minimum if pod.workload and pod.workload.gang else None
        if not asked and annotated_minimum(pod) > 1 and VOLCANO_READS_MIN_MEMBER.is_ahead_of(release):
            return f"Volcano reads {MIN_MEMBER} only from release 1.12"
        asked = asked or annotated_minimum(pod)
        return "the minMember of its PodGroup is not that of the job" if asked > 1 else ""
    if (plugin := settings.plugin("gang")) is None:
        return "Volcano's configuration lacks the gang plugin"
    return "enableJobReady of Volcano's gang plugin is off" if "enableJobReady" in plugin.disabled else ""


def _read(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    from reference.manifests.volcano.gangs import VolcanoGangs
    from reference.manifests.volcano.hypernodes import read_hypernodes
    from reference.manifests.volcano.pod_groups import pod_groups
    from reference.manifests.volcano.queues import queue_status, read_queues

    index, diagnostics = builder.index, builder.diagnostics
    network = read_hypernodes(index.of(TOPOLOGY_GROUP, "HyperNode"), builder.nodes, diagnostics)
    builder.nodes = {name: network.labelled(node) for name, node in builder.nodes.items()}
    builder.setup.topologies = network.topology()
    for node in index.of(CORE, "Node"):
        if key := next((key for key in node.annotations() if key.startswith("volcano.sh/oversubscription-")), None):
            diagnostics.caveat(
                node.field,
                Caveat(key, f"the node annotation {key} is not modelled: it adds no capacity", effects=Effect.ASSUMES),
            )
    groups = pod_groups(builder, within_quotas(builder, pods))
    settings = _settings(builder, groups)
    if settings.is_configured and settings.plugin("network-topology-aware") is None:
        network = replace(network, is_enforced=False)
    objects = index.of(GROUP, "Queue")
    # Only the webhook for Volcano Jobs refuses a parent queue, and only in a new Job.
    in_use = {each.queue for each in groups if getattr(each.source, "group", "") != "batch.volcano.sh"}
    queues = read_queues(objects, {each.queue: each.place for each in groups}, settings, diagnostics, in_use)
    builder.setup.ties_by_name = True
    builder.setup.queues = queues.tree
    gangs = VolcanoGangs(builder, queues, network)
    for each in groups:
        with builder.isolated(each.source, each.name, each.pods):
            if settings.plugin("gang") is not None:
                each.hold = each.hold or startup_deadlock(each.pods, each.minimum, each.required_role_minima)
            gangs.add(each)
        if pod := next((pod for pod in each.pods if pod.is_active), None):
            builder.unenforced.add(Request.GANG, pod, each.place, _why_no_gang(each, pod, settings, builder.release))
    statuses = (queue_status(each, queues.paths[each.name]) for each in objects if each.name in queues.paths)
    settings = replace(
        settings,
        queues=tuple(sorted(statuses, key=lambda each: each.name)),
        pod_groups=tuple(sorted(gangs.statuses, key=lambda each: each.name)),
    )
    builder.setup.settings = replace(builder.setup.settings, volcano=settings)


VOLCANO: Final = QueueSystem(
    System.VOLCANO,
    ((GROUP, "Queue"), (GROUP, "PodGroup"), (TOPOLOGY_GROUP, "HyperNode")),
    _claims,
    _read,
    is_configured=lambda collection: bool(_configurations(collection)),
    waiting=_waiting,
)
