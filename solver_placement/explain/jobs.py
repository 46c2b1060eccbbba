"""Jobs whose pods need each other, although the scheduler places them one by one.

A Spark driver cannot finish without an executor, nor a RayJob without its submitter. A training job or a
LeaderWorkerSet group needs all its pods.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Final

from reference.cluster import Cluster, GangStatus, InterPodConstraints, RunningPod, TaskGroup

_NEED_ALL_PODS: Final = frozenset(
    {
        "JAXJob",
        "LeaderWorkerSet",
        "MPIJob",
        "MXJob",
        "PaddleJob",
        "PyTorchJob",
        "RayJob",
        "TFJob",
        "TrainJob",
        "XGBoostJob",
    }
)
_SUBMITTERS: Final = ("submitter", "submittergroup")
_JOB_LABELS: Final = (
    ("training.kubeflow.org/job-name",),
    ("leaderworkerset.sigs.k8s.io/name", "leaderworkerset.sigs.k8s.io/group-index"),
)


def elastic_jobs(cluster: Cluster) -> set[str]:
    """Return the gangs with running pods whose job may finish with fewer than the gang's minimum."""
    names = {each.gang for each in cluster.caveats if each.subject == "spec.elasticPolicy"}
    names &= {each.name for each in cluster.statuses if each.definition.is_gang}
    return {pod.application for pod in cluster.running if pod.application in names and not pod.is_placeholder}


def needs_minimum(gang: GangStatus) -> bool:
    """Return whether the workload makes no progress below its minimum, with or without gang scheduling."""
    return gang.definition.is_gang or gang.kind in _NEED_ALL_PODS


@dataclass(slots=True)
class LabelledJob:
    """A job that is known only from the labels of its pods. It probably needs them all, but it may be elastic."""

    name: str
    waiting: list[str] = field(default_factory=list)
    """The gangs with its waiting pods."""
    bound: list[RunningPod] = field(default_factory=list)


def labelled_jobs(cluster: Cluster) -> list[LabelledJob]:
    """Return the jobs of several pods that have waiting pods, and no gang that states their minimum."""
    gangs, jobs = cluster.gangs(), dict[str, LabelledJob]()
    for app in cluster.applications:
        gang = gangs[app.name]
        if gang.minimum == 1 and gang.kind not in _NEED_ALL_PODS:
            if name := _labelled(app.task_groups[0].neighbours, app.namespace):
                jobs.setdefault(name, LabelledJob(name)).waiting.append(app.name)
    for pod in (*cluster.running, *cluster.foreign) if jobs else ():
        if not pod.is_terminating and (name := _labelled(pod.neighbours, pod.namespace)) in jobs:
            jobs[name].bound.append(pod)
    sizes = {app.name: sum(group.most for group in app.task_groups) for app in cluster.applications}
    return [job for job in jobs.values() if len(job.bound) + sum(sizes[name] for name in job.waiting) > 1]


def _labelled(pod: InterPodConstraints, namespace: str) -> str:
    labels = pod.label_map
    names = ("-".join(labels[key] for key in keys) for keys in _JOB_LABELS if all(key in labels for key in keys))
    return next((f"{namespace}/{name}" for name in names), "")


@dataclass(slots=True)
class StagedJob:
    """A job whose first pods keep their resources until one of its late pods runs. None of those is bound yet."""

    name: str = ""
    """The waiting gang with the first pods, or else a name for the bound ones."""
    bound: set[str] = field(default_factory=set)
    """The first pods, if they have started."""
    late: set[str] = field(default_factory=set)
    """The gangs with its late pods, which may include that of the first ones. Empty if the input has none."""
    is_spark: bool = True

    def is_late(self, pods: TaskGroup | RunningPod) -> bool:
        """Return whether these are late pods."""
        if self.is_spark:
            return _role(pods) != "driver"
        return (pods.name if isinstance(pods, TaskGroup) else pods.task_group) in _SUBMITTERS


def staged_jobs(cluster: Cluster) -> list[StagedJob]:
    """Return the Spark jobs without an executor and the RayJobs without a submitter, unless their minimum has one."""
    jobs: dict[str, StagedJob] = {}
    ray: dict[str, StagedJob] = {}
    for app in cluster.applications:
        if any(group.name in _SUBMITTERS for group in app.task_groups):
            ray[app.name] = StagedJob(app.name, late={app.name}, is_spark=False)
        job, roles = _spark_job(app.task_groups[0].neighbours, app.namespace), [_role(g) for g in app.task_groups]
        if not job or (app.is_gang and "driver" in roles and max(app.members, app.min_members or 0) > 1):
            continue
        own = jobs.setdefault(job, StagedJob())
        if "driver" in roles:
            own.name = app.name
        # A task group of equal drivers and executors has no role. Only an executor can still be waiting in it.
        if roles != ["driver"]:
            own.late.add(app.name)
    if not jobs and not ray:
        return []
    gangs, reserving = cluster.gangs(), {pod.application for pod in cluster.running if pod.is_placeholder}
    for pod in (*cluster.running, *cluster.foreign):
        if pod.application in ray and not pod.is_terminating:
            ray[pod.application].bound.add(pod.name)
        if (job := _spark_job(pod.neighbours, pod.namespace)) in jobs and not pod.is_terminating:
            gang = gangs.get(pod.application)
            is_reserved = pod.application in reserving or (gang and gang.definition.is_gang and gang.minimum > 1)
            if _role(pod) == "executor" or is_reserved:
                del jobs[job]
            elif _role(pod) == "driver":
                jobs[job].name, jobs[job].bound = pod.name, {pod.name}
    return [*(each for each in jobs.values() if each.name), *(j for j in ray.values() if _is_staged(j, gangs[j.name]))]


def _is_staged(job: StagedJob, gang: GangStatus) -> bool:
    """KubeRay creates the submitter once the RayCluster is ready, and leaves it out of Volcano's minMember."""
    first = [group for group in gang.definition.task_groups if not job.is_late(group)]
    is_ray = any("ray.io/cluster" in group.neighbours.label_map for group in first)
    is_optional = all(not group.min_member for group in gang.definition.task_groups if job.is_late(group))
    fits = gang.minimum <= (len(job.bound) or sum(group.most for group in first))
    return is_ray and is_optional and fits


def has_executor(pods: Sequence[RunningPod]) -> bool:
    """Return whether these pods are a Spark driver with an executor, which is enough to finish."""
    return {"driver", "executor"} <= {_role(pod) for pod in pods if not pod.is_placeholder}


def _role(pods: TaskGroup | RunningPod) -> str:
    return pods.neighbours.label_map.get("spark-role", "")


def _spark_job(pod: InterPodConstraints, namespace: str) -> str:
    """Pods derived from a SparkApplication have the label of the operator, but not yet that of Spark."""
    labels = pod.label_map
    name = labels.get("sparkoperator.k8s.io/app-name")
    return f"{namespace}/{name}" if name else labels.get("spark-app-selector", "")
