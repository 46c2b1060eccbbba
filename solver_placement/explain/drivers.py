"""Spark jobs without gang scheduling. A driver keeps its resources, and cannot finish, until an executor runs."""

from __future__ import annotations

from dataclasses import dataclass, field

from reference.cluster import Cluster, InterPodConstraints


@dataclass(slots=True)
class SparkJob:
    """``driver`` is the name of a bound pod or of a waiting gang of one. ``executors`` are waiting gangs of one."""

    driver: str = ""
    executors: set[str] = field(default_factory=set)


def jobs_without_executors(cluster: Cluster) -> list[SparkJob]:
    """Return the jobs whose executors all wait."""
    jobs: dict[str, SparkJob] = {}
    for app in cluster.applications:
        job, role = _job_and_role(app.task_groups[0].neighbours)
        if job and role in ("driver", "executor") and len(app.task_groups) == app.members == 1:
            own = jobs.setdefault(job, SparkJob())
            if role == "driver":
                own.driver = app.name
            else:
                own.executors.add(app.name)
    for pod in (*cluster.running, *cluster.foreign) if jobs else ():
        job, role = _job_and_role(pod.neighbours)
        if job in jobs and not pod.is_terminating:
            if role == "driver":
                jobs[job].driver = pod.name
            elif role == "executor":
                del jobs[job]
    return [each for each in jobs.values() if each.driver and each.executors]


def _job_and_role(pod: InterPodConstraints) -> tuple[str, str]:
    labels = pod.label_map
    return labels.get("spark-app-selector", ""), labels.get("spark-role", "")
