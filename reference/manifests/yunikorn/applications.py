"""YuniKorn's applications: the pods with one application ID, and the gang that their task groups define."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import (
    Application,
    QueueTree,
    Reason,
)
from reference.manifests.builder import DEFAULT_QUEUE, ClusterBuilder
from reference.manifests.gangs import Part, workload_parts
from reference.manifests.pods import Pod, PodState
from reference.manifests.queue_system import without_created
from reference.manifests.queue_tree import NamedQueues
from reference.manifests.shapes import Shape
from reference.manifests.yunikorn.task_groups import read_policy, read_task_groups
from reference.manifests.yunikorn.users import user_of
from reference.parsing.document import Field

DOMAIN: Final = "yunikorn.apache.org/"
TASK_GROUPS: Final = DOMAIN + "task-groups"
TASK_GROUP_NAME: Final = DOMAIN + "task-group-name"


def application_id(pod: Pod) -> Field | None:
    """Return the application ID that a pod states."""
    key = DOMAIN + "app-id"
    return (
        pod.labels.first(key) or pod.annotations.first(key) or pod.labels.first("applicationId", "spark-app-selector")
    )


def queue_label(pod: Pod) -> Field | None:
    """Return the queue that a pod states."""
    return pod.labels.first(DOMAIN + "queue") or pod.annotations.first(DOMAIN + "queue") or pod.labels.first("queue")


def read_applications(builder: ClusterBuilder, pods: Sequence[Pod]) -> None:
    """Add the applications of ``pods``."""
    members: dict[str, list[Pod]] = {}
    for pod in pods:
        stated, workload = application_id(pod), pod.workload
        generated = workload.full_name if workload and workload.gang else f"yunikorn-{pod.namespace}-autogen"
        members.setdefault(stated.string() if stated else generated, []).append(pod)
    for name, own in members.items():
        with builder.isolated(own[0], name, own):
            _application(builder, name, without_created(own))


def _application(builder: ClusterBuilder, name: str, pods: list[Pod]) -> None:
    first = min(pods, key=lambda p: (p.is_template, _is_placeholder(p), p.created is None, p.created or 0))
    origin = next((pod for pod in pods if TASK_GROUPS in pod.annotations), first)
    policies = (pod.annotations.first(DOMAIN + "schedulingPolicyParameters") for pod in (origin, *pods))
    style, timeout = read_policy(next(filter(None, policies), None), builder.notices)
    header = Application(
        name,
        _queue(builder.queues, pods),
        (),
        style=style,
        placeholder_timeout_seconds=timeout,
        priority=builder.priorities.value(origin.spec),
        user=user_of(first, builder.notices),
    )
    parts: list[Part] = []
    if TASK_GROUPS in origin.annotations:
        for group in read_task_groups(origin.annotations[TASK_GROUPS], origin.namespace, builder.notices):
            own = [pod for pod in pods if pod.annotations.raw.get(TASK_GROUP_NAME) == group.name]
            counted = tuple(pod for pod in own if pod.is_active or pod.state is PodState.SUCCEEDED)
            shape = Shape(group.min_resource, group.constraints, group.neighbours)
            parts.append(Part(group.name, group.min_member, group.min_member, shape, pods=counted))
    elif origin.workload is not None and origin.workload.gang is not None:
        parts, _ = workload_parts(pods, builder.shapes)
    if parts:
        builder.add(first, header, parts, pods, finished=not any(pod.is_active for pod in pods))
    for pod in pods:
        if parts and _is_placeholder(pod) and pod.full_name in builder.running:
            builder.running[pod.full_name] = replace(builder.running[pod.full_name], is_placeholder=True)
        elif not parts and pod.is_bound and not isinstance(header.queue, Reason):
            builder.run(pod, header.queue, header)
        elif not parts and pod.is_waiting:
            priority = builder.priorities.value(pod.spec)
            builder.add_singly(pod, replace(header, name=f"{name}/{pod.name}", priority=priority, is_gang=False))


def _is_placeholder(pod: Pod) -> bool:
    return pod.annotations.raw.get("internal." + DOMAIN + "placeholder") in ("1", "t", "T", "true", "TRUE", "True")


def _queue(queues: QueueTree, pods: Sequence[Pod]) -> str | Reason:
    text = next((label.string().lower() for pod in pods if (label := queue_label(pod))), DEFAULT_QUEUE)
    name = text if "." in text or text == "root" else f"root.{text}"
    return NamedQueues(queues, {name: name}).resolve(name)
