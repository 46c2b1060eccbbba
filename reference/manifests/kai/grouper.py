"""How KAI's pod grouper forms PodGroups. It has its own rule for each kind and ignores the operators' gang settings.

The rules follow the release that runs. If the input does not show it, they are those of 0.16.

    Release     The minimum of a JobSet, or of the JobSet of a TrainJob
    to 0.12     1
    0.13, 0.14  All its pods, or from 0.14.1 the annotation of the JobSet
    0.15        1, or the annotation of the JobSet
    from 0.16   The parallelism of each Job, or the annotation of that Job
"""

from collections.abc import Mapping, Sequence
from typing import Final

from reference.cluster.job_labels import REPLICATED_JOB
from reference.manifests.assembly.gangs import replicas
from reference.manifests.core.index import Index
from reference.manifests.core.objects import texts
from reference.manifests.core.pods import Pod
from reference.manifests.core.priorities import number
from reference.manifests.core.release_table import (
    KAI_DEFAULTS_JOB_SETS_TO_ONE,
    KAI_GROUPS_JOB_SETS,
    KAI_GROUPS_LEADER_WORKER_SETS,
    KAI_HAS_SUB_GROUPS_OF_JOBS,
    KAI_READS_MIN_MEMBER,
)
from reference.manifests.core.releases import Version
from reference.manifests.core.templates import text_at
from reference.manifests.workloads import PodSet
from reference.parsing.document import Field

MIN_MEMBER: Final = "kai.scheduler/batch-min-member"
TOPOLOGY: Final = "kai.scheduler/topology"
_JOB_SET_KINDS: Final = ("JobSet", "TrainJob")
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


def job_set_minimum(pod: Pod) -> Field | None:
    """Return the minimum that the pod's JobSet states. KAI copies that of a TrainJob to its JobSet."""
    job = pod.workload
    objects = (job.source, *job.embedded) if job and job.source.kind in _JOB_SET_KINDS else ()
    stated = (texts(obj.field.get("metadata"), "annotations").first(MIN_MEMBER) for obj in objects)
    return next(filter(None, stated), None)


def _has_rule(kind: str, release: Version) -> bool:
    """Without a rule for its kind, a workload is one PodGroup with a minimum of 1."""
    if kind == "LeaderWorkerSet":  # the rule came in 0.6.7 and 0.7.2
        return not KAI_GROUPS_LEADER_WORKER_SETS.is_ahead_of(release)
    return not (kind in _JOB_SET_KINDS and KAI_GROUPS_JOB_SETS.is_ahead_of(release))


def split(name: str, pods: list[Pod], release: Version = ()) -> Mapping[str, list[Pod]]:
    """Return the PodGroups of one workload's pods, by name."""
    if pods[0].workload is None:
        return {name: pods}
    source = pods[0].workload.source
    kind = (source.group, source.kind)
    # A Job is one PodGroup, but only a minimum or a topology ties its pods together.
    # Until KAI could read that minimum, each pod of a Job had its own PodGroup.
    is_tied = (stated_minimum(pods[0]) or TOPOLOGY in source.annotations()) and not KAI_READS_MIN_MEMBER.is_ahead_of(
        release
    )
    if (kind == ("batch", "Job") and not is_tied) or kind == ("apps", "Deployment"):
        return {one.full_name: [one] for pod in pods for one in replicas(pod)}
    if not (_starts_in_order(pods[0]) and _has_rule(source.kind, release)):
        return {name: pods}
    found: dict[str, list[Pod]] = {}
    for pod in pods:
        found.setdefault(f"{name}-{pod.labels.raw.get(REPLICATED_JOB, pod.role)}", []).append(pod)
    return found


def minima(pods: Sequence[Pod], release: Version = ()) -> tuple[int, Mapping[str, int]]:
    """Return how many pods of a PodGroup must run, in all and by role."""
    workload = pods[0].workload
    if workload is None or workload.source.group not in _GANG_GROUPS:
        stated = None if KAI_READS_MIN_MEMBER.is_ahead_of(release) else stated_minimum(pods[0])
        return _number(stated) if stated else 1, {}
    if not _has_rule(workload.source.kind, release):
        return 1, {}
    if workload.source.kind in _JOB_SET_KINDS and KAI_HAS_SUB_GROUPS_OF_JOBS.is_ahead_of(release):
        return _minimum_without_sub_groups(pods, workload.pod_sets, release), {}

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


def _minimum_without_sub_groups(pods: Sequence[Pod], pod_sets: Sequence[PodSet], release: Version) -> int:
    """Return the minimum of a JobSet's PodGroup in the releases from 0.13 to 0.15."""
    if release in KAI_READS_MIN_MEMBER and (stated := job_set_minimum(pods[0])):
        return max(_number(stated), 1)
    if release in KAI_DEFAULTS_JOB_SETS_TO_ONE:
        return 1
    roles = {pod.role for pod in pods}
    return sum(pod_set.count for pod_set in pod_sets if pod_set.name in roles or not _starts_in_order(pods[0]))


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
