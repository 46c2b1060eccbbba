"""Minimises a history: first its events, then its cluster and gangs, and then its times."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Cluster
from reference.simulation.workload import Job, NodeChange, Workload
from solver_placement.fuzzing.minimise import MAX_ATTEMPTS, minimise, simpler

_SECOND: Final = 1000


def minimise_history(
    cluster: Cluster, trace: Workload, judge: Callable[[Cluster, Workload], bool], should_stop: Callable[[], bool]
) -> bool:
    """Offer ``judge`` ever smaller histories. Return whether no single step makes the last accepted one smaller."""
    attempts = 0

    def is_over() -> bool:
        return attempts >= MAX_ATTEMPTS or should_stop()

    def keeps(other: Cluster, events: Workload) -> bool:
        nonlocal attempts, cluster, trace
        if is_over() or not events.jobs or events.problems(other):
            return False
        attempts += 1
        if is_kept := judge(other, events):
            cluster, trace = other, events
        return is_kept

    def shrink(candidates: Callable[[Workload], Iterator[Workload]]) -> None:
        position: int | None = 0
        while position is not None:
            later = ((index, each) for index, each in enumerate(candidates(trace)) if index >= position)
            position = next((index for index, each in later if keeps(cluster, each)), None)

    while not is_over():
        before = cluster, trace
        shrink(_fewer_events)
        gangs = replace(cluster, applications=tuple(job.application for job in trace.jobs))
        minimise(gangs, lambda smaller: keeps(*_adapted(cluster, trace, smaller)), is_over)
        shrink(_simpler_events)
        if (cluster, trace) == before:
            break
    return not is_over()


def _fewer_events(trace: Workload) -> Iterator[Workload]:
    jobs, changes = trace.jobs, trace.node_changes
    if changes or trace.pod_failures:
        yield Workload(jobs)
    for size in sorted({len(jobs) // 2, len(jobs) // 4, 1} - {0}, reverse=True):
        for start in reversed(range(0, len(jobs), size)):
            yield _with_jobs(trace, jobs[:start] + jobs[start + size :])
    for name in dict.fromkeys(each.name for each in changes):
        yield replace(trace, node_changes=tuple(each for each in changes if each.name != name))
    for index in range(len(changes)):
        yield replace(trace, node_changes=changes[:index] + changes[index + 1 :])
    for index in range(len(trace.pod_failures)):
        yield replace(trace, pod_failures=trace.pod_failures[:index] + trace.pod_failures[index + 1 :])


def _with_jobs(trace: Workload, jobs: tuple[Job, ...]) -> Workload:
    groups = {(job.name, group.name) for job in jobs for group in job.application.task_groups}
    failures = tuple(each for each in trace.pod_failures if (each.job, each.task_group) in groups)
    return Workload(jobs, trace.node_changes, failures)


def _adapted(cluster: Cluster, trace: Workload, smaller: Cluster) -> tuple[Cluster, Workload]:
    """Return the history with the nodes, queues and gangs of ``smaller``. A node that returned unchanged still does."""
    old = {job.name: job for job in trace.jobs}
    jobs = []
    for gang in smaller.applications:
        job = old[gang.name]
        durations = dict(zip((group.name for group in job.application.task_groups), job.durations, strict=True))
        jobs.append(Job(gang, job.arrival, tuple(durations.get(g.name, job.durations[0]) for g in gang.task_groups)))
    nodes = {node.name: node for node in smaller.nodes}
    gone = {node.name for node in cluster.nodes} - nodes.keys()
    changes = tuple(
        replace(each, node=nodes[each.name]) if each.node in cluster.nodes else each
        for each in trace.node_changes
        if each.name not in gone
    )
    return replace(smaller, applications=()), _with_jobs(replace(trace, node_changes=changes), tuple(jobs))


def _simpler_events(trace: Workload) -> Iterator[Workload]:
    jobs, changes = trace.jobs, trace.node_changes
    times = sorted({*(j.arrival for j in jobs), *(c.time for c in changes), *(f.time for f in trace.pod_failures)})
    for earlier, later in zip([-_SECOND, *times], times, strict=False):
        for gap in (_SECOND, 10 * _SECOND, 100 * _SECOND):
            if later - earlier > gap:
                yield _shifted(trace, later, later - earlier - gap)
    for index, job in enumerate(jobs):
        for duration in (_SECOND, 2 * _SECOND, 5 * _SECOND, 10 * _SECOND):
            if duration < max(job.durations):
                shorter = replace(job, durations=(duration,) * len(job.durations))
                yield replace(trace, jobs=(*jobs[:index], shorter, *jobs[index + 1 :]))
    for index, change in enumerate(changes):
        for node in simpler(change.node):
            other = NodeChange(change.time, change.name, node)
            yield replace(trace, node_changes=(*changes[:index], other, *changes[index + 1 :]))


def _shifted(trace: Workload, first: int, by: int) -> Workload:
    """Move the events from time ``first`` on earlier."""

    def moved(time: int) -> int:
        return time - by if time >= first else time

    return Workload(
        tuple(replace(job, arrival=moved(job.arrival)) for job in trace.jobs),
        tuple(replace(each, time=moved(each.time)) for each in trace.node_changes),
        tuple(replace(each, time=moved(each.time)) for each in trace.pod_failures),
    )
