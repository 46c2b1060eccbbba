"""YuniKorn as a queue system."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from reference.manifests.builder import ClusterBuilder
from reference.manifests.pods import Pod
from reference.manifests.queue_system import QueueSystem, System
from reference.manifests.yunikorn.applications import (
    TASK_GROUPS,
    application_id,
    queue_label,
    read_applications,
)
from reference.manifests.yunikorn.dump import read_dump_applications, read_dump_queues
from reference.manifests.yunikorn.queue_source import find_queues

if TYPE_CHECKING:
    pass


def _claims(pod: Pod) -> bool:
    if pod.scheduler or pod.requested_system:
        return "yunikorn" in (pod.scheduler, pod.requested_system)
    return bool(application_id(pod) or queue_label(pod) or TASK_GROUPS in pod.annotations)


def _read(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    c = builder.collection
    if c.dump and (c.configs or c.config_maps):
        text = "queues.yaml is passed over: the answer of the running YuniKorn has its queues"
        builder.notices.add((c.configs or c.config_maps)[0], text)
    config = read_dump_queues(c.dump) if c.dump else find_queues(c.configs, c.config_maps, builder.notices)
    builder.queues, builder.node_sort_policy = config.tree, config.node_sort_policy
    read_dump_applications(c.dump, builder)
    read_applications(builder, pods)


YUNIKORN: Final = QueueSystem(
    System.YUNIKORN,
    (),
    lambda collection: _claims,
    _read,
    # The admission controller hands new pods to YuniKorn.
    adopts=lambda pod: pod.is_waiting and not pod.scheduler and pod.namespace != "kube-system",
    is_configured=lambda c: bool(c.configs or c.config_maps or c.dump),
    waiting=lambda c: sum(bool(each.list_of("requests")) for _, each in c.dump.applications),
)
