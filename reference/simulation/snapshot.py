"""Turns the work of a snapshot into the jobs of a simulation. All of it is there at time 0."""

from __future__ import annotations

from dataclasses import dataclass, replace

from reference.cluster import Cluster
from reference.cluster.edits import without_pods
from reference.cluster.status import Lifetime
from reference.dynamics import Model
from reference.dynamics.pods import is_held
from reference.simulation.chance import exponential_ms, stream
from reference.simulation.needed_pods import as_job
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from reference.simulation.templates import Templates
from reference.simulation.workload import Job

_TERMINATION_MS = 30_000
"""The default terminationGracePeriodSeconds."""


@dataclass(frozen=True, slots=True)
class SnapshotRun:
    """The arguments of ``simulate``. The jobs are those of the snapshot, and a trace may be added to them."""

    cluster: Cluster
    jobs: tuple[Job, ...]
    scheduler: DynamicsScheduler
    staying: tuple[str, ...]
    """The workloads that are taken never to end."""
    held: tuple[str, ...] = ()
    """The gangs that the scheduler does not consider, each with the cause."""


def from_snapshot(
    model: Model, duration_ms: int, seed: int, *, may_evict: bool, templates: Templates | None = None
) -> SnapshotRun:
    """Draw the remaining duration of each batch workload around ``duration_ms``.

    The room of services is no part of the capacity, unless the scheduler ``may_evict`` them and give it to a job.
    """
    state, work = model.initial, stream(seed, "durations")
    jobs, members, ends, staying = list[Job](), {}, dict[str, int](), list[str]()
    stages = dict[str, int]()
    leaves = {queue.name for queue in model.cluster.queues.leaves()}
    for name, (gangs, _) in state.members.items():
        workload, pods = model.workloads[name], state.pods_of(name)
        if workload.lifetime is not Lifetime.BATCH:
            staying.append(name)
            continue
        duration = exponential_ms(work, duration_ms)
        if workload.has_stages:
            stages[name] = duration
        app, groups = as_job(state, workload)
        is_free = not any(map(is_held, gangs))
        if app is not None and app.queue in leaves and is_free and not any(pod.is_terminating for pod in pods):
            members[name] = name, groups
            jobs.append(Job(app, 0, (duration,) * len(app.task_groups), has_controller=True))
        elif name in state.running:
            ends[name] = _TERMINATION_MS if pods and all(pod.is_terminating for pod in pods) else duration
    cluster = _idle_cluster(model, staying, may_evict=may_evict)
    held = tuple(f"{name}: {gang.status.hold}" for name, gang in state.gangs.items() if is_held(gang))
    scheduler = DynamicsScheduler(model, members, ends, stages, templates)
    return SnapshotRun(cluster, tuple(jobs), scheduler, tuple(staying), held)


def _idle_cluster(model: Model, staying: list[str], *, may_evict: bool) -> Cluster:
    """Return the cluster with only the pods that keep their room for the whole simulation."""
    state, cluster = model.initial, model.cluster
    # A timeout may release the pods of a service.
    timed = {*model.active_deadlines(state), *(state.gangs[each.gang].workload for each in model.timers(state))}
    settled = [state.pods_of(name) for name in staying if name not in timed]
    fixed = {pod.name for pods in settled if not any(pod.is_placeholder for pod in pods) for pod in pods}
    fixed |= {pod.name for pod in cluster.foreign if pod.name not in state.others}
    moving = {pod.name for pod in (*cluster.running, *cluster.foreign) if may_evict or pod.name not in fixed}
    return replace(without_pods(cluster, moving), applications=(), statuses=())
