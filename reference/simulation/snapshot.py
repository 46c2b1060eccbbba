"""Turns the work of a snapshot into the jobs of a simulation. All of it is there at time 0.

Each workload is one of three things:

- Work that is not expected to end, such as a service, stays for the whole simulation.
- Batch work that the scheduler considers becomes a job, whose wait and completion time are measured.
- Other batch work that runs, such as a terminating pod or a pod outside the queues, only holds its room for a while.
"""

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
    state = model.initial
    durations = _draw_durations(model, duration_ms, seed)
    leaf_queues = {queue.name for queue in model.cluster.queues.leaves()}

    jobs: list[Job] = []
    job_members: dict[str, tuple[str, dict[str, str]]] = {}
    end_times: dict[str, int] = {}
    for name, duration in durations.items():
        application, group_of_pod = as_job(state, model.workloads[name])
        if application is not None and application.queue in leaf_queues and _is_active(model, name):
            group_durations = (duration,) * len(application.task_groups)
            jobs.append(Job(application, 0, group_durations, has_controller=True))
            job_members[name] = (name, group_of_pod)
        elif name in state.running:
            end_times[name] = _TERMINATION_MS if _is_terminating(model, name) else duration

    # A stage that a later one waits for, as in a JobSet with dependsOn, takes as long as the whole workload.
    stage_durations = {name: duration for name, duration in durations.items() if model.workloads[name].has_stages}
    staying = tuple(name for name in state.members if name not in durations)
    return SnapshotRun(
        cluster=_idle_cluster(model, staying, may_evict=may_evict),
        jobs=tuple(jobs),
        scheduler=DynamicsScheduler(model, job_members, end_times, stage_durations, templates),
        staying=staying,
        held=tuple(f"{name}: {gang.status.hold}" for name, gang in state.gangs.items() if is_held(gang)),
    )


def _draw_durations(model: Model, mean_ms: int, seed: int) -> dict[str, int]:
    """Return a duration for each batch workload. A snapshot does not show how long its work will take."""
    randomness = stream(seed, "durations")
    batch = [name for name in model.initial.members if model.workloads[name].lifetime is Lifetime.BATCH]
    return {name: exponential_ms(randomness, mean_ms) for name in batch}


def _is_active(model: Model, workload: str) -> bool:
    """Return whether none of a workload's gangs is on hold, and none of its pods is terminating."""
    gangs, _ = model.initial.members[workload]
    pods = model.initial.pods_of(workload)
    return not any(map(is_held, gangs)) and not any(pod.is_terminating for pod in pods)


def _is_terminating(model: Model, workload: str) -> bool:
    pods = model.initial.pods_of(workload)
    return bool(pods) and all(pod.is_terminating for pod in pods)


def _idle_cluster(model: Model, staying: tuple[str, ...], *, may_evict: bool) -> Cluster:
    """Return the cluster without gangs, and with only the pods that keep their room for the whole simulation."""
    cluster = model.cluster
    permanent = set() if may_evict else _permanent_pods(model, staying)
    leaving = {pod.name for pod in (*cluster.running, *cluster.foreign)} - permanent
    return replace(without_pods(cluster, leaving), applications=(), statuses=())


def _permanent_pods(model: Model, staying: tuple[str, ...]) -> set[str]:
    """Return the pods that only an eviction can remove."""
    state = model.initial
    # Even work that does not end can lose its pods: to a deadline or a timeout, or when its placeholders are replaced.
    with_timer = set(model.active_deadlines(state))
    with_timer.update(state.gangs[timer.gang].workload for timer in model.timers(state))
    permanent: set[str] = set()
    for name in staying:
        pods = state.pods_of(name)
        if name not in with_timer and not any(pod.is_placeholder for pod in pods):
            permanent.update(pod.name for pod in pods)
    # The model follows only some pods of other schedulers. The rest are fixed load.
    permanent.update(pod.name for pod in model.cluster.foreign if pod.name not in state.others)
    return permanent
