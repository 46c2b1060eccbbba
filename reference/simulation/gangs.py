"""The life cycle of gangs in a run: bindings, starts, ends and failures."""

import itertools
import operator
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from reference.cluster import Cluster, Node, TaskGroup
from reference.framework.fragmentation import pod_classes
from reference.framework.online import BoundTogether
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
    SeesEstimates,
    SupportsElasticGroups,
    UsesDurations,
)
from reference.simulation.settings import Settings
from reference.simulation.workload import Job, PodFailure, Workload


@dataclass(slots=True)
class OfAttempt:
    """The task group or pod of an event, within one attempt of a gang."""

    attempt: int
    group: str = ""
    pod: int = 0


_name: Callable[[TaskGroup], str] = operator.attrgetter("name")
_count: Callable[[Pod], int] = operator.attrgetter("count")

_MAX_LOSSES_PER_POD = 100
"""Timeouts can evict a workload without end. Past this, each loss costs it an attempt, so that the run ends."""
_MAX_FUTILE_PREEMPTIONS = 100
"""Gangs can preempt each other without end. After this many preemptions without progress, each costs an attempt."""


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
        self._planning_scheduler = scheduler if isinstance(scheduler, UsesDurations) else None
        self._shows_estimates = isinstance(scheduler, SeesEstimates) and scheduler.sees_estimates
        self.jobs = {job.name: TrackedJob(job) for job in workload.jobs}
        self.start = min((job.arrival for job in workload.jobs), default=0)
        self.now = 0
        self.progress = 0
        self.left = len(self.jobs)
        self.queue = EventQueue()
        self.log = Log()
        self.nodes: dict[str, Node] = {}
        self.held: defaultdict[str, int] = defaultdict(int)
        nodes = (
            *cluster.nodes,
            *(c.node for c in workload.node_changes if c.node),
            *(autoscaler.nodes() if autoscaler else ()),
        )
        classes = pod_classes(_with_all_pods(group) for job in workload.jobs for group in job.application.task_groups)
        self.meter = Meter(self.start, nodes, classes, settings)
        self._ended: set[str] = set()
        """The gangs whose attempt has ended since the scheduler last reported changes."""
        self._leaving = ""
        """The node that is being removed. Its pods are lost, and not preempted."""
        self.faults = Faults(settings)
        self.fleet = Fleet(autoscaler, settings.autoscaler) if autoscaler and settings.autoscaler else None

    # --- the scheduler's changes ---

    def _take_all(self, changes: Sequence[Change]) -> None:
        """Apply ``changes`` in order, skipping those of a gang that an earlier one has withdrawn."""
        self._ended.clear()
        if len(changes) == 1 and isinstance(only := changes[0], Bound):  # the usual case
            self._bind(self.jobs[only.application], [only])
            return
        for key, alike in itertools.groupby(changes, _binds):
            if key is not None:
                if key[0] not in self._ended:
                    self._bind(self.jobs[key[0]], list(alike))  # type: ignore[arg-type]
                continue
            for change in alike:
                if isinstance(change, SchedulerEvent):
                    self.log.add(self.now, self.scheduler.name, change.event, change.fields)
                elif change.application in self._ended:
                    continue
                elif isinstance(change, Released):
                    self._release(self.jobs[change.application], change)
                elif isinstance(change, Closed):
                    self._close(self.jobs[change.application], change.ending, change.reason)

    def _bind(self, job: TrackedJob, alike: list[Bound]) -> None:
        """Bind pods of one task group. Those that it still needs cannot start the gang, so they are bound together."""
        first = alike[0]
        for group in job.job.application.task_groups:
            if group.name == first.task_group:
                break
        else:
            raise self._invalid(first)
        joins = job.state is not JobState.PENDING
        if joins and (job.state is not JobState.RUNNING or group.name not in job.open_groups or first.placeholder):
            raise self._invalid(first)
        if first.placeholder:
            self._allocate(job, group, alike)
            return
        needed = max(group.min_member - job.bound.get(group.name, 0), 1) if not joins else 1
        for step in [alike] if len(alike) <= needed else [alike[:needed], *([each] for each in alike[needed:])]:
            pods = self._allocate(job, group, step)
            count = job.bound[group.name] = job.bound.get(group.name, 0) + sum(map(_count, pods))
            if count > group.max_pods:
                raise SchedulerError(f"{self.scheduler.name} bound too many pods of a gang at {self.now} ms: {step[0]}")
            if joins:
                self._join(job, pods[0])
            elif joins := job.is_whole:
                self._start(job)

    def _allocate(self, job: TrackedJob, group: TaskGroup, bounds: Sequence[Bound]) -> list[Pod]:
        request, pods = group.pod_resource, []
        for bound in bounds:
            if bound.pod in job.pods or bound.node not in self.nodes:
                raise self._invalid(bound)
            count = bound.count if type(bound) is BoundTogether else 1
            pod = job.pods[bound.pod] = Pod(bound.pod, group.name, bound.node, request, bound.placeholder, count)
            self.held[bound.node] += count
            pods.append(pod)
        try:
            self.meter.change(pods, job.job.application.queue, 1, self.now)
        except ValueError as error:
            raise SchedulerError(f"{self.scheduler.name} at {self.now} ms: {error}") from None
        self.progress = self.now
        if self.fleet:
            for pod in pods:
                self._touch(pod.node)
        self.log.add_pods(self.now, "allocate", _allocation, job.job, pods)
        return pods

    def _invalid(self, bound: Bound) -> SchedulerError:
        return SchedulerError(f"{self.scheduler.name} made an invalid binding at {self.now} ms: {bound}")

    def _release(self, job: TrackedJob, change: Released) -> None:
        number, reason = change.pod, change.reason
        pod = job.pods.get(number)
        if pod is None:
            raise SchedulerError(f"{self.scheduler.name} releases pod {number} of {job.name!r}, which has no such pod")
        if pod.count > 1:  # the others stop with the gang
            job.pods[number + 1] = replace(pod, number=number + 1, count=pod.count - 1)
            job.pods, pod = dict(sorted(job.pods.items())), replace(pod, count=1)
        self._drop(job, [pod])
        self._say("release", application=job.name, pod=number, reason=reason)
        if pod.placeholder or job.state.is_over:
            return
        job.losses += 1
        may_resume = self.settings.resume and job.futile_preemptions < _MAX_FUTILE_PREEMPTIONS
        is_preempted = not self._leaving or all(each.node != self._leaving for each in (pod, *job.pods.values()))
        resumes = change.keeps_progress or (may_resume and is_preempted)
        size = sum(group.max_pods for group in job.application.task_groups)
        if job.job.has_controller and job.losses <= _MAX_LOSSES_PER_POD * size:
            job.bound[pod.task_group] -= 1
            if job.state is JobState.RUNNING and not job.is_whole and not change.is_tolerated:
                self._stall(job, reason, resumes=resumes)
        elif resumes:
            self._suspend(job, reason)
        else:
            self._gang_fails(job, reason, is_preempted=is_preempted)

    def _suspend(self, job: TrackedJob, reason: str) -> None:
        """Stop the other pods of a preempted gang, and submit the work that remains."""
        self._withdraw(job)
        job.keep_progress(self.now, self.settings.restart_ms)
        self._say("suspend", application=job.name, reason=reason)
        self._submit(job)

    def _stall(self, job: TrackedJob, reason: str, *, resumes: bool) -> None:
        """Stop the work of a gang that keeps its other pods. It starts again once it has its minimum."""
        for pod in (pod for pod in job.pods.values() if not pod.placeholder):
            self.meter.run(pod.resources, -1, self.now)
        if resumes:
            job.keep_progress(self.now, self.settings.restart_ms)
        else:
            job.lose_progress()
        job.enter(JobState.PENDING, self.now)
        job.stalls, self.progress = job.stalls + 1, self.now
        self._say("stall", application=job.name, reason=reason)

    def _close(self, job: TrackedJob, ending: Ending, reason: str) -> None:
        if job.state is not JobState.PENDING and not (job.state is JobState.RUNNING and job.job.has_controller):
            return
        for pod in list(job.pods.values()):
            self._drop(job, [pod])
            self._say("release", application=job.name, pod=pod.number, reason=ending.value)
        self._ended.add(job.name)
        self._say(ending.value, application=job.name, reason=str(reason))
        self._over(job, JobState.REJECTED if ending is Ending.REJECTED else JobState.KILLED, reason)

    # --- gangs ---

    def _submit(self, job: TrackedJob) -> None:
        application = job.rest.application
        job.attempt += 1
        job.enter(JobState.PENDING, self.now)
        job.bound.clear()
        job.open_groups = set(map(_name, application.task_groups))
        self.log.add_each(self.now, "submit", _submission, job.rest, (job.attempt,))
        self.progress = self.now
        if job.is_withheld:
            return
        if self.fleet:
            self.fleet.submitted()
        if self._planning_scheduler:
            durations = job.rest.estimates if self._shows_estimates else job.rest.durations
            self._planning_scheduler.expect(application.name, job.job.arrival, durations)
        self.scheduler.submit(application, self.now)

    def _start(self, job: TrackedJob) -> None:
        """Start the work of a gang whose minimum is bound."""
        job.enter(JobState.RUNNING, self.now)
        job.started = self.now if job.started is None else job.started
        job.nodes = tuple([pod.node for pod in job.pods.values() if not pod.placeholder])
        application, epoch = job.rest.application, job.epoch
        self.log.add_each(self.now, "start", _attempt, job.job, (job.attempt,))
        for duration, name in sorted(zip(job.rest.durations, map(_name, application.task_groups), strict=True)):
            if name not in job.open_groups:  # it had ended before the gang stalled
                continue
            end = job.ends[name] = self.now + duration
            self.queue.put(Event(end, Rank.GROUP_ENDS, application.name, OfAttempt(epoch, name)))
            if members := job.members(name):
                self.meter.run(members[0].resources, sum(map(_count, members)), self.now)
        failure = self.faults.first_failure(job, self.now) if self.settings.pod_mtbf_ms else None
        if failure is not None:
            time, number = failure
            self.queue.put(Event(time, Rank.POD_FAILS, job.name, OfAttempt(job.epoch, pod=number)))

    def _join(self, job: TrackedJob, pod: Pod) -> None:
        """Start a pod beyond the minimum. It works until its task group ends."""
        job.nodes += (pod.node,)
        self.meter.run(pod.resources, 1, self.now)
        time = self.faults.late_failure(job, pod.task_group, self.now)
        if time is not None:
            self.queue.put(Event(time, Rank.POD_FAILS, job.name, OfAttempt(job.epoch, pod=pod.number)))

    def _end_group(self, job: TrackedJob, group: str) -> None:
        name = job.job.application.name
        if pods := job.members(group):
            self._drop(job, pods)
            self.log.add_pods(self.now, "finish_pod", _of_pod, job.job, pods)
        for pod in pods:
            self.scheduler.pod_ended(name, pod.number, self.now)
        if self._elastic_scheduler:
            self._elastic_scheduler.group_ended(name, group, self.now)
        job.open_groups.discard(group)
        self.progress = self.now
        if not job.open_groups:
            self.log.add_each(self.now, "finish", _of_job, job.job, (None,))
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
            self._drop(job, [pod])
            self._say("fail_pod", application=job.name, pod=number)
            self._gang_fails(job, "a pod failed")

    def _withdraw(self, job: TrackedJob) -> None:
        for pod in list(job.pods.values()):
            self._drop(job, [pod])
            self.log.add_pods(self.now, "stop_pod", _of_pod, job.job, (pod,))
        self.scheduler.withdraw(job.name, self.now)
        self._ended.add(job.name)

    def _gang_fails(self, job: TrackedJob, reason: str, *, is_preempted: bool = False) -> None:
        """Stop the attempt's other pods, and resubmit the gang if it has attempts left."""
        self._withdraw(job)
        job.lose_progress()
        job.failures += 1
        final = job.failures >= self.settings.attempts
        self._say("fail", application=job.name, attempt=job.attempt, reason=reason, final=final)
        if not final:
            self._submit(job)
            return
        setting = f"failures.attempts is {self.settings.attempts}"
        if is_preempted and not self.settings.resume:
            setting += ", and preemption.resume is off"
        self._over(job, JobState.FAILED, f"{reason} ({setting})")

    def _over(self, job: TrackedJob, state: JobState, reason: str) -> None:
        job.state, job.reason, job.ended = state, reason, self.now
        self.progress = self.now
        self.left -= 1

    def _drop(self, job: TrackedJob, pods: Sequence[Pod]) -> None:
        """Free the resources of equal pods."""
        for pod in pods:
            del job.pods[pod.number]
            self.held[pod.node] -= pod.count
        self.meter.change(pods, job.job.application.queue, -1, self.now)
        if job.state is JobState.RUNNING and not pods[0].placeholder:
            self.meter.run(pods[0].resources, -sum(map(_count, pods)), self.now)
        if self.fleet:
            for pod in pods:
                self._touch(pod.node)

    def _touch(self, node: str) -> None:
        if self.fleet:
            self.fleet.touch(node, self.now)

    def _say(self, event: str, **fields: Any) -> None:
        self.log.add(self.now, SIMULATION, event, fields)


def _binds(change: Change) -> tuple[str, str, bool] | None:
    return (change.application, change.task_group, change.placeholder) if isinstance(change, Bound) else None


# --- the fields of the frequent entries in the log ---


def _allocation(job: Job, pod: Pod) -> dict[str, Any]:
    return {
        "application": job.name,
        "task_group": pod.task_group,
        "pod": pod.number,
        "node": pod.node,
        "placeholder": pod.placeholder,
    }


def _of_job(job: Job, _: None) -> dict[str, Any]:
    return {"application": job.name}


def _of_pod(job: Job, pod: Pod) -> dict[str, Any]:
    return {"application": job.name, "pod": pod.number}


def _attempt(job: Job, attempt: int) -> dict[str, Any]:
    return {"application": job.name, "attempt": attempt}


def _submission(job: Job, attempt: int) -> dict[str, Any]:
    application = job.application
    groups = zip(application.task_groups, job.durations, strict=True)
    return {
        **_attempt(job, attempt),
        "queue": application.queue,
        "weight": application.weight,
        "task_groups": [
            {"name": g.name, "min_member": g.min_member, "pod": dict(g.pod_resource), "duration_ms": duration}
            | ({"size": g.max_pods} if g.max_pods > g.min_member else {})
            for g, duration in groups
        ],
    }


def _with_all_pods(group: TaskGroup) -> TaskGroup:
    """Fragmentation is about any pod of the workload. A Job that can finish with one of its pods has a minimum of 0."""
    return group if group.min_member == group.max_pods else replace(group, min_member=group.max_pods)
