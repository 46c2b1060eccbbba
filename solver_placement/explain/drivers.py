"""Spark jobs whose driver starts alone. A driver keeps its resources, and cannot finish, until an executor runs."""

from __future__ import annotations

from dataclasses import dataclass, field

from reference.cluster import Application, Cluster, InterPodConstraints, RunningPod, TaskGroup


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
        job, roles = _job(app.task_groups[0].neighbours, app.namespace), [role(g) for g in app.task_groups]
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
        if (job := _job(pod.neighbours, pod.namespace)) in jobs and not pod.is_terminating:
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


def _job(pod: InterPodConstraints, namespace: str) -> str:
    """Pods derived from a SparkApplication have the label of the operator, but not yet that of Spark."""
    labels = pod.label_map
    name = labels.get("sparkoperator.k8s.io/app-name")
    return f"{namespace}/{name}" if name else labels.get("spark-app-selector", "")
