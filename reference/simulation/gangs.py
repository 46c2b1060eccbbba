"""The life cycle of gangs in a run: bindings, starts, ends and failures."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from reference.cluster import Cluster, Node
from reference.framework.fragmentation import pod_classes
from reference.simulation.autoscaler import Autoscaler, Fleet
from reference.simulation.clock import Event, EventQueue, Rank
from reference.simulation.faults import Faults
from reference.simulation.jobs import JobState, Pod, TrackedJob
from reference.simulation.log import SIMULATION, Log
from reference.simulation.meter import Meter
from reference.simulation.scheduler import (
    Bound,
    Change,
    Closed,
    Ending,
    OnlineScheduler,
    Released,
    SchedulerError,
    SchedulerEvent,
    SupportsElasticGroups,
)
from reference.simulation.settings import Settings
from reference.simulation.workload import Job, PodFailure, Workload


@dataclass(frozen=True, slots=True)
class OfAttempt:
    """The task group or pod of an event, within one attempt of a gang."""

    attempt: int
    group: str = ""
    pod: int = 0


_MAX_LOSSES_PER_POD = 100
"""Timeouts can evict a workload without end. Past this, each loss costs it an attempt, so that the run ends."""


class Gangs:
    """The state of a run, and the changes of its gangs.

    ``held`` counts pods by node, and ``left`` the unfinished jobs. ``progress`` is when a job last changed.
    """

    def __init__(
        self,
        cluster: Cluster,
        workload: Workload,
        scheduler: OnlineScheduler,
        settings: Settings,
        autoscaler: Autoscaler | None,
    ) -> None:
        self.cluster, self.scheduler, self.settings = cluster, scheduler, settings
        self._elastic_scheduler = scheduler if isinstance(scheduler, SupportsElasticGroups) else None
        self.jobs = {job.name: TrackedJob(job) for job in workload.jobs}
        self.start = min((job.arrival for job in workload.jobs), default=0)
        self.now = 0
        self.progress = 0
        self.left = len(self.jobs)
        self.queue = EventQueue()
        self.log = Log()
        self.nodes: dict[str, Node] = {}
        self.held: Counter[str] = Counter()
        nodes = (
            *cluster.nodes,
            *(c.node for c in workload.node_changes if c.node),
            *(autoscaler.nodes() if autoscaler else ()),
        )
        classes = pod_classes(group for job in workload.jobs for group in job.application.task_groups)
        self.meter = Meter(self.start, nodes, classes, settings)
        self.faults = Faults(settings)
        self.fleet = Fleet(autoscaler, settings.autoscaler) if autoscaler and settings.autoscaler else None

    # --- the scheduler's changes ---

    def _take_all(self, changes: Sequence[Change]) -> None:
        """Apply ``changes`` in order, skipping those of a gang that an earlier one has withdrawn."""
        lives = {c.application: self.jobs[c.application].life for c in changes if not isinstance(c, SchedulerEvent)}
        for change in changes:
            if isinstance(change, SchedulerEvent) or self.jobs[change.application].life == lives[change.application]:
                self._take(change)

    def _take(self, change: Change) -> None:
        match change:
            case SchedulerEvent(event, fields):
                self.log.add(self.now, self.scheduler.name, event, fields)
            case Bound():
                self._bind(change)
            case Released(application, number, reason):
                self._release(self.jobs[application], number, reason, is_tolerated=change.is_tolerated)
            case Closed(application, ending, reason):
                self._close(self.jobs[application], ending, reason)

    def _bind(self, bound: Bound) -> None:
        job = self.jobs[bound.application]
        group = next((g for g in job.application.task_groups if g.name == bound.task_group), None)
        joins = job.state is JobState.RUNNING and bound.task_group in job.open_groups and not bound.placeholder
        is_wanted = joins or job.state is JobState.PENDING
        if not is_wanted or group is None or bound.pod in job.pods or bound.node not in self.nodes:
            raise SchedulerError(f"{self.scheduler.name} made an invalid binding at {self.now} ms: {bound}")
        pod = Pod(bound.pod, group.name, bound.node, group.pod_resource, bound.placeholder)
        try:
            self.meter.allocate(pod.number, job.application.queue, pod.node, pod.resources, self.now)
        except ValueError as error:
            raise SchedulerError(f"{self.scheduler.name} at {self.now} ms: {error}") from None
        job.pods[pod.number] = pod
        self.held[pod.node] += 1
        self.progress = self.now
        self._touch(pod.node)
        self._say(
            "allocate",
            application=job.name,
            task_group=group.name,
            pod=pod.number,
            node=pod.node,
            placeholder=pod.placeholder,
        )
        if not pod.placeholder:
            job.bound[group.name] += 1
            if job.bound[group.name] > group.max_pods:
                raise SchedulerError(f"{self.scheduler.name} bound too many pods of a gang at {self.now} ms: {bound}")
            if joins:
                self._join(job, pod)
            elif job.is_whole:
                self._start(job)

    def _release(self, job: TrackedJob, number: int, reason: str, *, is_tolerated: bool) -> None:
        pod = job.pods.get(number)
        if pod is None:
            raise SchedulerError(f"{self.scheduler.name} releases pod {number} of {job.name!r}, which has no such pod")
        self._drop(job, pod)
        self._say("release", application=job.name, pod=number, reason=reason)
        if pod.placeholder or job.state.is_over:
            return
        job.losses += 1
        size = sum(group.max_pods for group in job.application.task_groups)
        if not job.job.has_controller or job.losses > _MAX_LOSSES_PER_POD * size:
            self._gang_fails(job, reason)
            return
        job.bound[pod.task_group] -= 1
        if job.state is JobState.RUNNING and not job.is_whole and not is_tolerated:
            self._stall(job, reason)

    def _stall(self, job: TrackedJob, reason: str) -> None:
        """Stop the work of a gang that keeps its other pods. It starts again once it has its minimum."""
        for pod in (pod for pod in job.pods.values() if not pod.placeholder):
            self.meter.run(pod.resources, -1, self.now)
        job.state, job.stalls, self.progress = JobState.PENDING, job.stalls + 1, self.now
        self._say("stall", application=job.name, reason=reason)

    def _close(self, job: TrackedJob, ending: Ending, reason: str) -> None:
        if job.state is not JobState.PENDING and not (job.state is JobState.RUNNING and job.job.has_controller):
            return
        for pod in list(job.pods.values()):
            self._drop(job, pod)
            self._say("release", application=job.name, pod=pod.number, reason=ending.value)
        self._say(ending.value, application=job.name, reason=reason)
        self._over(job, JobState.REJECTED if ending is Ending.REJECTED else JobState.KILLED, reason)

    # --- gangs ---

    def _submit(self, job: TrackedJob) -> None:
        job.attempt += 1
        job.state = JobState.PENDING
        job.bound.clear()
        job.open_groups = {group.name for group in job.application.task_groups}
        self._say("submit", application=job.name, attempt=job.attempt, **_described(job.job))
        self.progress = self.now
        if self.fleet:
            self.fleet.submitted()
        self.scheduler.submit(job.application, self.now)

    def _start(self, job: TrackedJob) -> None:
        """Start the work of a gang whose minimum is bound."""
        job.state = JobState.RUNNING
        job.started = self.now if job.started is None else job.started
        self._say("start", application=job.name, attempt=job.attempt)
        groups = zip(job.application.task_groups, job.job.durations, strict=True)
        for duration, name in sorted((duration, group.name) for group, duration in groups):
            job.ends[name] = self.now + duration
            ends = OfAttempt(job.epoch, group=name)
            self.queue.put(Event(job.ends[name], Rank.GROUP_ENDS, job.name, ends))
        members = [pod for pod in job.pods.values() if not pod.placeholder]
        for pod in members:
            self.meter.run(pod.resources, 1, self.now)
        failure = self.faults.first_failure(job, self.now)
        if failure is not None:
            time, number = failure
            self.queue.put(Event(time, Rank.POD_FAILS, job.name, OfAttempt(job.epoch, pod=number)))

    def _join(self, job: TrackedJob, pod: Pod) -> None:
        """Start a pod beyond the minimum. It works until its task group ends."""
        self.meter.run(pod.resources, 1, self.now)
        time = self.faults.late_failure(job, pod.task_group, self.now)
        if time is not None:
            self.queue.put(Event(time, Rank.POD_FAILS, job.name, OfAttempt(job.epoch, pod=pod.number)))

    def _end_group(self, job: TrackedJob, group: str) -> None:
        for pod in [p for p in job.pods.values() if p.task_group == group and not p.placeholder]:
            self._drop(job, pod)
            self._say("finish_pod", application=job.name, pod=pod.number)
            self.scheduler.pod_ended(job.name, pod.number, self.now)
        if self._elastic_scheduler:
            self._elastic_scheduler.group_ended(job.name, group, self.now)
        job.open_groups.discard(group)
        self.progress = self.now
        if not job.open_groups:
            self._say("finish", application=job.name)
            self._over(job, JobState.FINISHED, "")

    def _fail_pod(self, job: TrackedJob, detail: object) -> None:
        if job.state is not JobState.RUNNING:
            return
        number = 0
        if isinstance(detail, PodFailure):
            running = (n for n, p in job.pods.items() if p.task_group == detail.task_group and not p.placeholder)
            number = next(running, 0)
        elif isinstance(detail, OfAttempt) and detail.attempt == job.epoch:
            number = detail.pod
        pod = job.pods.get(number)
        if pod is not None:
            self._drop(job, pod)
            self._say("fail_pod", application=job.name, pod=number)
            self._gang_fails(job, "a pod failed")

    def _gang_fails(self, job: TrackedJob, reason: str) -> None:
        """Stop the attempt's other pods, and resubmit the gang if it has attempts left."""
        for pod in list(job.pods.values()):
            self._drop(job, pod)
            self._say("stop_pod", application=job.name, pod=pod.number)
        self.scheduler.withdraw(job.name, self.now)
        final = job.attempt >= self.settings.attempts
        self._say("fail", application=job.name, attempt=job.attempt, reason=reason, final=final)
        self.progress = self.now
        if final:
            self._over(job, JobState.FAILED, reason)
        else:
            self._submit(job)

    def _over(self, job: TrackedJob, state: JobState, reason: str) -> None:
        job.state, job.reason, job.ended = state, reason, self.now
        self.progress = self.now
        self.left -= 1

    def _drop(self, job: TrackedJob, pod: Pod) -> None:
        """Free the resources of ``pod``."""
        del job.pods[pod.number]
        self.held[pod.node] -= 1
        self.meter.release(pod.number, job.application.queue, pod.node, pod.resources, self.now)
        if job.state is JobState.RUNNING and not pod.placeholder:
            self.meter.run(pod.resources, -1, self.now)
        self._touch(pod.node)

    def _touch(self, node: str) -> None:
        if self.fleet:
            self.fleet.touch(node, self.now)

    def _say(self, event: str, **fields: Any) -> None:
        self.log.add(self.now, SIMULATION, event, fields)


def _described(job: Job) -> dict[str, Any]:
    """Return the fields of a gang's ``submit`` entry in the log."""
    application = job.application
    groups = zip(application.task_groups, job.durations, strict=True)
    return {
        "queue": application.queue,
        "weight": application.weight,
        "task_groups": [
            {"name": g.name, "min_member": g.min_member, "pod": dict(g.pod_resource), "duration_ms": duration}
            | ({"size": g.max_pods} if g.max_pods > g.min_member else {})
            for g, duration in groups
        ],
    }
