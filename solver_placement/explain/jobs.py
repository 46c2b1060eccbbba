"""Jobs whose pods need each other, although the scheduler places them one by one.

A Spark driver cannot finish until an executor runs. A training job or a LeaderWorkerSet group needs all its pods.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Final

from reference.cluster import Application, Cluster, GangStatus, InterPodConstraints, RunningPod, TaskGroup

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
_JOB_LABELS: Final = (
    ("training.kubeflow.org/job-name",),
    ("leaderworkerset.sigs.k8s.io/name", "leaderworkerset.sigs.k8s.io/group-index"),
)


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
class SparkJob:
    """A job with no bound executor."""

    driver: str = ""
    """The name of a bound pod or of a waiting gang."""
    executors: set[str] = field(default_factory=set)
    """The gangs with its waiting executors, which may include the driver's. Empty if the input has none."""


def jobs_without_executors(cluster: Cluster) -> list[SparkJob]:
    """Return the jobs that have no executor yet, unless their gang's minimum includes one."""
    jobs: dict[str, SparkJob] = {}
    for app in cluster.applications:
        job, roles = _spark_job(app.task_groups[0].neighbours, app.namespace), [role(g) for g in app.task_groups]
        if not job or (app.is_gang and "driver" in roles and max(app.members, app.min_members or 0) > 1):
            continue
        own = jobs.setdefault(job, SparkJob())
        if "driver" in roles:
            own.driver = app.name
        # A task group of equal drivers and executors has no role. Only an executor can still be waiting in it.
        if roles != ["driver"]:
            own.executors.add(app.name)
    if not jobs:
        return []
    gangs, reserving = cluster.gangs(), {pod.application for pod in cluster.running if pod.is_placeholder}
    for pod in (*cluster.running, *cluster.foreign):
        if (job := _spark_job(pod.neighbours, pod.namespace)) in jobs and not pod.is_terminating:
            gang = gangs.get(pod.application)
            is_reserved = pod.application in reserving or (gang and gang.definition.is_gang and gang.minimum > 1)
            if role(pod) == "executor" or is_reserved:
                del jobs[job]
            elif role(pod) == "driver":
                jobs[job].driver = pod.name
    return [each for each in jobs.values() if each.driver]


def driver_group(app: Application) -> TaskGroup:
    """Return the task group of a waiting driver."""
    return next(group for group in app.task_groups if role(group) == "driver")


def role(pods: TaskGroup | RunningPod) -> str:
    """Return the ``spark-role`` label, or ""."""
    return pods.neighbours.label_map.get("spark-role", "")


def _spark_job(pod: InterPodConstraints, namespace: str) -> str:
    """Pods derived from a SparkApplication have the label of the operator, but not yet that of Spark."""
    labels = pod.label_map
    name = labels.get("sparkoperator.k8s.io/app-name")
    return f"{namespace}/{name}" if name else labels.get("spark-app-selector", "")
