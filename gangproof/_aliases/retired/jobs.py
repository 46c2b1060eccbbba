"""Jobs whose pods need each other, although the scheduler places them one by one.

A Spark driver cannot finish without an executor, a RayJob without its submitter, or an MPIJob without its launcher. A
training job or a LeaderWorkerSet group needs all its pods.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from reference.cluster import Application, Cluster, GangStatus, InterPodConstraints, RunningPod, TaskGroup
from reference.cluster.controller import DRIVER_LABEL, JOB_LABELS
from reference.cluster.status import Lifetime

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
_LATE_GROUPS: Final = {"submitter": "RayJob", "submittergroup": "RayJob", "launcher": "MPIJob"}
_LATE_PODS: Final = {"Spark driver": "executor", "RayJob": "submitter", "MPIJob": "launcher"}
_VOLCANO_JOB: Final = "volcano.sh/job-name"
_PLAIN_JOB: Final = frozenset({"job-name", "batch.kubernetes.io/job-name", _VOLCANO_JOB})


def elastic_jobs(cluster: Cluster) -> set[str]:
    """Return the jobs that have or can get running pods, and may finish with fewer than the gang's minimum."""
    gangs = {each.name for each in cluster.statuses if each.definition.is_gang}
    names = (_with_caveat(cluster, "spec.elasticPolicy") & gangs) | _with_caveat(cluster, "elastic job")
    names |= _with_caveat(cluster, "launcher command")
    started = {pod.application for pod in cluster.running if not pod.is_placeholder}
    return {
        app.name
        for app in cluster.applications
        if app.name in names and (app.name in started or app.name not in gangs)
        if any(group.name != "launcher" for group in app.task_groups)
    }


def _with_caveat(cluster: Cluster, subject: str) -> set[str]:
    return {each.gang for each in cluster.caveats if each.subject == subject}


def bound_pods(cluster: Cluster) -> Counter[str]:
    """Count the bound pods of each gang, without those that are terminating."""
    return Counter(pod.application for pod in cluster.running if not pod.is_terminating)


def independent_jobs(cluster: Cluster) -> set[str]:
    """Return the waiting gangs that are plain Jobs, whose pods finish one by one and so make room for the rest."""
    gangs, bound, marked = cluster.gangs(), bound_pods(cluster), _with_caveat(cluster, "job minimum")
    return {
        app.name
        for app in cluster.applications
        if not _PLAIN_JOB.isdisjoint((own := app.task_groups[0].neighbours).label_map)
        if not _labelled(own, app.namespace) and len(gangs[app.name].definition.task_groups) == 1
        if app.name not in marked and gangs[app.name].lifetime is not Lifetime.SERVICE
        if not needs_minimum(gangs[app.name]) or gangs[app.name].minimum <= max(bound[app.name], 1)
        if sum(group.most for group in gangs[app.name].definition.task_groups) > 1
    }


def is_volcano_job(app: Application) -> bool:
    """Return whether these are tasks of a Volcano Job, whose pods may finish one by one."""
    return _VOLCANO_JOB in app.task_groups[0].neighbours.label_map


def needs_minimum(gang: GangStatus) -> bool:
    """Return whether the workload makes no progress below its minimum, with or without gang scheduling."""
    return gang.definition.is_gang or gang.kind in _NEED_ALL_PODS


@dataclass(slots=True)
class LabelledJob:
    """A job that probably needs all its pods, although no gang states that as its minimum."""

    name: str
    waiting: list[str] = field(default_factory=list)
    """The gangs with its waiting pods."""
    bound: list[RunningPod] = field(default_factory=list)


def labelled_jobs(cluster: Cluster) -> list[LabelledJob]:
    """Return the jobs of several pods that have waiting pods, and no gang that states their minimum."""
    gangs, jobs = cluster.gangs(), dict[str, LabelledJob]()
    marked = _with_caveat(cluster, "job minimum")
    elastic = _with_caveat(cluster, "spec.elasticPolicy") | _with_caveat(cluster, "elastic job")
    for app in cluster.applications:
        name = _labelled(app.task_groups[0].neighbours, app.namespace) or app.counts_as * (app.name in marked)
        if name and app.name not in elastic and not _only_evaluators(app):
            gang = gangs[app.name]
            if not (needs_minimum(gang) and gang.minimum >= max(sum(g.most for g in gang.definition.task_groups), 2)):
                jobs.setdefault(name, LabelledJob(name)).waiting.append(app.name)
    for pod in (*cluster.running, *cluster.foreign) if jobs else ():
        if not pod.is_terminating and (name := _labelled(pod.neighbours, pod.namespace) or pod.application) in jobs:
            jobs[name].bound.append(pod)
    sizes = {app.name: sum(group.most for group in app.task_groups) for app in cluster.applications}
    return [job for job in jobs.values() if len(job.bound) + sum(sizes[name] for name in job.waiting) > 1]


def _labelled(pod: InterPodConstraints, namespace: str) -> str:
    labels = pod.label_map
    names = ("-".join(labels[key] for key in keys) for keys in JOB_LABELS if all(key in labels for key in keys))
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
    kind: str = "Spark driver"

    @property
    def is_spark(self) -> bool:
        """Whether the first pod is a Spark driver."""
        return self.kind == "Spark driver"

    @property
    def late_pod(self) -> str:
        """The name of a late pod's role."""
        return _LATE_PODS[self.kind]

    def is_late(self, pods: TaskGroup | RunningPod) -> bool:
        """Return whether these are late pods."""
        if self.is_spark:
            return _role(pods) != "driver" and pods.name not in self.bound
        return (pods.name if isinstance(pods, TaskGroup) else pods.task_group) in _LATE_GROUPS


def staged_jobs(cluster: Cluster) -> list[StagedJob]:
    """Return the Spark jobs, RayJobs and MPIJobs whose late pods all wait and are not part of the gang's minimum."""
    return [*_spark_jobs(cluster), *_launched_jobs(cluster)]


def _spark_jobs(cluster: Cluster) -> list[StagedJob]:
    jobs: dict[str, StagedJob] = {}
    owners: dict[str, str] = {}
    for app in cluster.applications:
        first, roles = app.task_groups[0].neighbours, [_role(group) for group in app.task_groups]
        job = _spark_job(first, app.namespace)
        if not job or (app.is_gang and "driver" in roles and max(app.members, app.min_members or 0) > 1):
            continue
        own, owners[first.label_map.get(DRIVER_LABEL, "")] = jobs.setdefault(job, StagedJob()), job
        if "driver" in roles:
            own.name = app.name
        # A task group of equal drivers and executors has no role. Only an executor can still be waiting in it.
        if roles != ["driver"]:
            own.late.add(app.name)
    if not jobs:
        return []
    gangs, reserving = cluster.gangs(), {pod.application for pod in cluster.running if pod.is_placeholder}
    for pod in (*cluster.running, *cluster.foreign):
        if (
            job := owners.get(pod.name) or _spark_job(pod.neighbours, pod.namespace)
        ) in jobs and not pod.is_terminating:
            gang = gangs.get(pod.application)
            is_reserved = pod.application in reserving or (gang and gang.definition.is_gang and gang.minimum > 1)
            if _role(pod) == "executor" or is_reserved:
                del jobs[job]
            elif _role(pod) == "driver" or pod.name in owners:
                jobs[job].name, jobs[job].bound = pod.name, {pod.name}
    return [each for each in jobs.values() if each.name]


def _launched_jobs(cluster: Cluster) -> Iterator[StagedJob]:
    """KubeRay always creates the submitter after the other pods. mpi-operator does so with WaitForWorkersReady."""
    late = [
        (app, _LATE_GROUPS[g.name]) for app in cluster.applications for g in app.task_groups if g.name in _LATE_GROUPS
    ]
    gangs, pods = (cluster.gangs(), cluster.pods_by_gang()) if late else ({}, {})
    launch_late = _with_caveat(cluster, "spec.launcherCreationPolicy")
    for app, kind in late:
        bound = {pod.name for pod in pods.get(app.name, ()) if not pod.is_terminating}
        job, gang = StagedJob(app.name, bound, {app.name}, kind), gangs[app.name]
        first = [group for group in gang.definition.task_groups if not job.is_late(group)]
        label = "ray.io/cluster" if kind == "RayJob" else "training.kubeflow.org/job-name"
        if (
            any(label in group.neighbours.label_map for group in first)
            and (kind == "RayJob" or bound or app.name in launch_late)
            and all(not group.min_member for group in gang.definition.task_groups if job.is_late(group))
            and gang.minimum <= (len(bound) or sum(group.most for group in first))
        ):
            yield job


def can_finish(left: Application, pods: Sequence[RunningPod]) -> bool:
    """Return whether a job can finish with these pods, whatever its minimum. ``left`` is the part that waits."""
    roles = {_role(pod) for pod in pods if not pod.is_placeholder}
    return {"driver", "executor"} <= roles or (bool(roles) and _only_evaluators(left))


def _only_evaluators(left: Application) -> bool:
    """A TFJob succeeds without its evaluator."""
    types = (group.neighbours.label_map.get("training.kubeflow.org/replica-type", "") for group in left.task_groups)
    return all(each.lower() == "evaluator" for each in types)


def _role(pods: TaskGroup | RunningPod) -> str:
    return pods.neighbours.label_map.get("spark-role", "")


def _spark_job(pod: InterPodConstraints, namespace: str) -> str:
    """Pods derived from a SparkApplication have the label of the operator, but not yet that of Spark."""
    labels = pod.label_map
    name = labels.get("sparkoperator.k8s.io/app-name")
    return f"{namespace}/{name}" if name else labels.get("spark-app-selector", "")
