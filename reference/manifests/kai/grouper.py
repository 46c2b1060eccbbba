"""How KAI's pod grouper forms PodGroups. It has its own rule for each kind and ignores the operators' gang settings."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from reference.cluster.controller import REPLICATED_JOB
from reference.manifests.assembly.builder import replicas
from reference.manifests.core.index import Index
from reference.manifests.core.objects import texts
from reference.manifests.core.pods import Pod
from reference.manifests.core.priorities import number
from reference.manifests.core.templates import text_at
from reference.manifests.workloads import PodSet
from reference.parsing.document import Field

MIN_MEMBER: Final = "kai.scheduler/batch-min-member"
TOPOLOGY: Final = "kai.scheduler/topology"
_GANG_GROUPS: Final = ("kubeflow.org", "trainer.kubeflow.org", "ray.io", "jobset.x-k8s.io", "leaderworkerset.x-k8s.io")
_STOCK_PRIORITIES: Final = {"train": 50, "build-preemptible": 75, "build": 100, "inference": 125}


def stated_minimum(pod: Pod) -> Field | None:
    """Return the minimum of the pod's Job, if that stands alone or is part of a JobSet."""
    job = pod.workload
    if job is None or any(kind == "CronJob" for kind, _ in pod.owners):
        return None
    return pod.owner_annotation(MIN_MEMBER) if job.source.group in ("batch", *_GANG_GROUPS) else None


def _number(stated: Field) -> int:
    if not stated.string().isdecimal() or len(stated.string()) > 9:
        raise stated.error("a whole number")
    return int(stated.string())


def split(name: str, pods: list[Pod]) -> Mapping[str, list[Pod]]:
    """Return the PodGroups of one workload's pods, by name."""
    if pods[0].workload is None:
        return {name: pods}
    source = pods[0].workload.source
    kind = (source.group, source.kind)
    # A Job is one PodGroup, but only a minimum or a topology ties its pods together.
    is_plain_job = kind == ("batch", "Job") and not stated_minimum(pods[0]) and TOPOLOGY not in source.annotations()
    if is_plain_job or kind == ("apps", "Deployment"):
        return {one.full_name: [one] for pod in pods for one in replicas(pod)}
    if not _starts_in_order(pods[0]):
        return {name: pods}
    found: dict[str, list[Pod]] = {}
    for pod in pods:
        found.setdefault(f"{name}-{pod.labels.raw.get(REPLICATED_JOB, pod.role)}", []).append(pod)
    return found


def minima(pods: Sequence[Pod]) -> tuple[int, Mapping[str, int]]:
    """Return how many pods of a PodGroup must run, in all and by role."""
    workload = pods[0].workload
    if workload is None or workload.source.group not in _GANG_GROUPS:
        return _number(stated) if (stated := stated_minimum(pods[0])) else 1, {}

    def least(pod_set: PodSet) -> int:
        if per_job := texts(pod_set.owner_metadata, "annotations").first(MIN_MEMBER):
            return _number(per_job) * pod_set.count // max(pod_set.job_size, 1)
        if pod_set.job_parallelism > pod_set.job_size:
            return pod_set.job_parallelism * pod_set.count // max(pod_set.job_size, 1)
        if pod_set.starts_late:
            return 0 if workload.source.kind == "MPIJob" else pod_set.required
        return pod_set.count if pod_set.elastic_minimum is None else pod_set.elastic_minimum

    roles = {each.name: least(each) for each in workload.pod_sets}
    if _starts_in_order(pods[0]):
        roles = {pod.role: roles.get(pod.role, 0) for pod in pods}
    if workload.gang is not None and workload.gang.minimum is not None:
        return workload.gang.minimum, {"master": roles.get("master", 0)} if workload.source.kind == "PyTorchJob" else {}
    return sum(roles.values()), roles


def priority_class(pod: Pod) -> str:
    """Return the priority class of a pod's PodGroup."""
    label = pod.label("ray.io/priority-class-name", "priorityClassName")
    default = "inference" if any(kind == "Deployment" for kind, _ in pod.owners) else "train"
    return label.string() if label else text_at(pod.spec, "priorityClassName") or default


def priority(name: str, index: Index) -> int | None:
    """Return the value of a priority class that is in the input or that KAI installs."""
    found = index.find("scheduling.k8s.io", "PriorityClass", name)
    return found.field.optional("value", number, 0) if found else _STOCK_PRIORITIES.get(name)


def _starts_in_order(pod: Pod) -> bool:
    if pod.workload is None:
        return False
    objects = (pod.workload.source, *pod.workload.embedded) if pod.workload.source.group in _GANG_GROUPS else ()
    return any(
        text_at(each.spec, "startupPolicy", "startupPolicyOrder") == "InOrder"
        for each in objects
        if each.kind == "JobSet"
    )
