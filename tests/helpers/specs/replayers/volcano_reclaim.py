"""Binds the volcano_reclaim spec to the reference scheduler with priority, gang and capacity in one tier.

All queues deserve equal shares. ``Follower`` checks the reference against the spec, and ``SpecReplayer`` the converse.
README.md lists the differences and what is not bound.
"""

import copy
from collections import Counter
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass
from types import MappingProxyType
from typing import Any, Final

from model.language import Machine
from model.results.trace import NamedState, Value
from reference.cluster import Node, Resources
from reference.schedulers.volcano.api import Job, JobSpec, PodGroupPhase, Queue, Task, TaskSpec, TaskStatus
from reference.schedulers.volcano.events import EventName, Record
from reference.schedulers.volcano.options import ALL_POINTS, Configuration, PluginOption, Point
from reference.schedulers.volcano.plugins.plugin import Key
from reference.schedulers.volcano.scheduler import Scheduler
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind
from reference.schedulers.volcano.ties import Ties
from specs._support.parameters import shown as as_text
from specs._support.walking import Call, Divergence
from specs.volcano.reclaim import state as spec
from tests.helpers.specs.replayers.replaying import Excused
from tests.helpers.specs.sessions import SessionFollower, SessionPoint, lead

INTERLEAVED: Final = "interleaved enqueue"
UNIT: Final = 6000
"""Milli-cores per unit of the spec, divisible by two and three."""

_COUNTS: Final = ("running", "binding", "tentative", "releasing", "pipelined", "evicting", "piped")


@dataclass(frozen=True, slots=True)
class Subject:
    """The cluster for one machine. ``jobs`` lists the possible jobs, named like ``queue1/job1``."""

    configuration: Configuration
    nodes: tuple[Node, ...]
    queues: tuple[Queue, ...]
    jobs: Mapping[str, JobSpec]

    def scheduler(self) -> Scheduler:
        """Return a new scheduler without jobs."""
        return Scheduler(self.configuration, self.nodes, self.queues)

    def shared(self, scheduler: Scheduler, *more: object) -> dict[int, object]:
        """Return a ``deepcopy`` memo of the scheduler's immutable parts and ``more``, which are slow to copy."""
        of_tasks = (part for task in scheduler.tasks.values() for part in (task.spec, task.shape, task.resreq))
        given = (self, self.configuration, *self.nodes, *scheduler.queues.values(), *self.jobs.values())
        return {id(each): each for each in (*given, *of_tasks, scheduler.ties, *more)}


def subject_for(machine: Machine) -> Subject:
    """Build the subject for a machine. Raise ValueError for parameters that are not bound."""
    p: Mapping[str, Any] = machine.parameters
    for name, today in (("claims", spec.Claims.WITHIN), ("needs", spec.Needs.STARVING), ("repaired", False)):
        if as_text(p[name]) != as_text(today):
            raise ValueError(f"the binding requires {name}={as_text(today)}, not {as_text(p[name])}")
    queues, numbers, nodes = (machine.sorts[sort].names for sort in (spec.Queue, spec.Job, spec.Node))
    widths = (p["width"],) * len(queues) if isinstance(p["width"], int) else p["width"]
    if len(set(widths)) > 1 and (len(queues), len(numbers)) != (2, 1):
        found = f"queues={len(queues)} jobs={len(numbers)}"
        raise ValueError(f"with unequal widths, the binding requires queues=2 jobs=1, not {found}")
    jobs: dict[str, JobSpec] = {}
    for queue, width in zip(queues, widths, strict=True):
        for rank, number in enumerate(numbers):
            name = f"{queue}/{number}"
            tasks = tuple(TaskSpec(f"{name}/{i}", Resources(vcore=width * UNIT)) for i in range(p["size"]))
            jobs[name] = JobSpec(name, queue, p["minimum"], tasks, priority=rank if p["preempt"] else 0)
    gang = PluginOption("gang", ALL_POINTS if p["gang"] else ALL_POINTS - {Point.PREEMPTABLE, Point.RECLAIMABLE})
    actions = ("enqueue", "allocate", *(["preempt"] if p["preempt"] else []), "reclaim")
    part = Resources(vcore=len(nodes) * p["room"] * UNIT // len(queues))
    return Subject(
        Configuration(actions, ((PluginOption("priority"), gang, PluginOption("capacity")),), index=False),
        tuple(Node(name, Resources(vcore=p["room"] * UNIT)) for name in nodes),
        tuple(Queue(name, deserved=part) for name in queues),
        jobs,
    )


def _place(name: str) -> tuple[str, ...]:
    """Return the spec's queue and job for the name of a job or task."""
    return tuple(name.split("/")[:2])


class Reader:
    """Translates session steps into calls of the spec, and the scheduler's state into cells."""

    def __init__(self, subject: Subject, scheduler: Scheduler) -> None:
        self._subject, self._scheduler = subject, scheduler
        self._turn = ""
        self._operations: list[SessionStep] = []
        """The operations of the open statement."""

    def read(self, step: SessionStep) -> Call | None:
        """Return the call, or None for a step that forms one call with the next."""
        place = _place(step.job)
        match step.kind:
            case SessionStepKind.OPEN:
                return None
            case SessionStepKind.START:
                return "open_session" if step.action == "enqueue" else f"start_{step.action}", ()
            case SessionStepKind.CLOSE:
                return "close_session", ()
            case SessionStepKind.ENQUEUE:
                return "enqueue", place
            case SessionStepKind.POP:
                self._turn = step.job
                return "pop_job", place
            case SessionStepKind.ALLOCATE | SessionStepKind.PIPELINE:
                self._operations.append(step)
                return (step.kind.value, (*place, step.node)) if self._turn else None
            case SessionStepKind.EVICT:
                self._operations.append(step)
                if step.action == "preempt":
                    return "preempt", (*_place(self._turn), place[1], step.node)
                return "evict", (*_place(self._turn), *place, step.node)
            case SessionStepKind.COMMIT | SessionStepKind.LEAVE | SessionStepKind.DISCARD:
                turn, done = self._turn, self._operations
                self._turn, self._operations = "", []
                if not turn:
                    return "pipeline_alone", (*place, *(each.node for each in done))
                return "commit" if done and step.kind is not SessionStepKind.DISCARD else "discard", place
        raise Divergence(f"{step}: the spec has no such step")

    def observed(self) -> dict[str, Value]:
        """Return the action, the turn, each job's phase and its tasks, as cells of the spec."""
        session = self._scheduler.session
        seen: dict[str, Value] = {"stage": session.log.action.upper() if session else spec.Stage.CLOSED.name}
        counts = Counter(
            (variable, task.job.name, task.node)
            for task in self._scheduler.tasks.values()
            for variable in self._counted_in(task)
        )
        for name in self._subject.jobs:
            cell = ", ".join(_place(name))
            seen[f"turn[{cell}]"] = name == self._turn
            if job := self._scheduler.jobs.get(name):
                phase = spec.Phase.PENDING if job.phase is PodGroupPhase.PENDING else spec.Phase.INQUEUE
                seen[f"phase[{cell}]"] = phase.name
            for node in self._scheduler.nodes.by_name:
                seen |= {f"{variable}[{cell}, {node}]": counts[variable, name, node] for variable in _COUNTS}
        return seen

    def _counted_in(self, task: Task) -> tuple[str, ...]:
        is_open = any(step.task == task.name for step in self._operations)
        match task.status:
            case TaskStatus.RELEASING if is_open:
                return "running", "evicting"
            case TaskStatus.PIPELINED if is_open:
                return ("piped",)
            case TaskStatus.ALLOCATED:
                return ("tentative",)
        return (task.status.name.lower(),)


class Follower(SessionFollower[Subject, Scheduler]):
    """Follows a scheduler in the spec, as its observer."""

    def __init__(self, machine: Machine, subject: Subject, scheduler: Scheduler) -> None:
        super().__init__(machine, subject, scheduler)
        self._reader = Reader(subject, scheduler)
        self._evicted_from: dict[str, str] = {}

    def follow(self, record: Record) -> None:
        """Take the action of an event other than a session. Raise Divergence if it is disabled or the states differ."""
        place = _place(record.subject)
        match record.event:
            case EventName.ADD_JOB:
                self._take("submit", *place)
            case EventName.DELETE_JOB:
                self._take("finish" if self.is_enabled(("finish", place)) else "finish_early", *place)
            case EventName.TASK_ENDED if record.subject in self._evicted_from:
                self._take("terminated", *place, self._evicted_from.pop(record.subject))
            case EventName.RUN_SESSION:
                self._evicted_from |= {name: self.scheduler.tasks[name].node for name in record.evicted}
            case _:
                raise Divergence(f"{record}: the spec has no such event")
        self.compare(record, self._reader.observed())

    def step(self, step: SessionStep) -> None:
        """Take the action of a session step. A session without jobs has none."""
        if self.scheduler.jobs and (call := self._reader.read(step)):
            self._take(call[0], *call[1])
            self.compare(step, self._reader.observed())


# ---- the other direction: the spec goes first


class Chosen(Ties):
    """Breaks ties as the spec's run does. ``ahead`` lists the session's remaining calls.

    Turns and nodes go to the smallest key, and victims have the largest.
    """

    def __init__(self, calls: Sequence[Call]) -> None:
        self.ahead = calls

    def job(self, job: Job) -> Key:
        return (self._when(_place(job.name)), *super().job(job))

    def queue(self, queue: str) -> Key:
        victim = self._victim()
        return (victim[0] == queue if victim else self._when((queue,)), *super().queue(queue))

    def task(self, task: Task) -> Key:
        """Order tasks that gang protects after the run's victim, so that capacity offers no other."""
        is_protected = task.job.ready_task_num <= task.job.min_available
        return (_place(task.name) == self._victim(), is_protected, *super().task(task))

    def node(self, task: Task, node: str) -> Key:
        return (node not in self.ahead[0][1], *super().node(task, node))

    def _victim(self) -> tuple[str, ...]:
        action, arguments = self.ahead[0]
        return arguments[2:4] if action == "evict" else ()

    def _when(self, who: tuple[str, ...]) -> int:
        """Count from the end, so that keys from different times are comparable."""
        numbered = enumerate(self.ahead, -len(self.ahead))
        return next((n for n, (_, arguments) in numbered if arguments[: len(who)] == who), 0)


Led = SessionPoint[Scheduler]


class SpecReplayer:
    """The spec chooses only where the reference consults its ``Ties``, except in enqueue."""

    code = "reference"
    excuses: Mapping[str, str] = MappingProxyType(
        {INTERLEAVED: "the spec may alternate between tied queues in enqueue, and the reference finishes one first"}
    )

    def __init__(self, subject: Subject) -> None:
        self.subject = subject

    def start(self) -> Led:
        return self._between_sessions(self.subject.scheduler())

    def perform(self, subject: Led, call: Call, before: NamedState, after: NamedState) -> Led | Excused:
        if call[0] == "enqueue" and subject.session[-1][0] == "enqueue":
            queue = subject.session[-1][1][0]
            is_left = any(cell.startswith(f"phase[{queue},") and phase == "PENDING" for cell, phase in before.items())
            if is_left and call[1][0] != queue:
                return Excused(INTERLEAVED)
        scheduler = copy.deepcopy(subject.base, self.subject.shared(subject.base))
        if call[0] != "open_session" and not subject.session:
            if reason := self._happen(scheduler, *call).reason:
                raise Divergence(reason)
            return self._between_sessions(scheduler)
        calls = (*subject.session, call)
        reader, ties = Reader(self.subject, scheduler), Chosen(calls)
        scheduler.ties = ties

        def made(step: SessionStep, done: int) -> int:
            ties.ahead = calls[done:]
            return done

        lead(scheduler, calls, reader.read, made)
        return Led(subject.base, calls, reader.observed()) if scheduler.session else self._between_sessions(scheduler)

    def observed(self, subject: Led, shown: NamedState) -> Mapping[str, Value]:
        return subject.shows

    def key(self, subject: Led) -> Hashable:
        """A job's tasks are interchangeable, and the run decides in place of their age."""
        tasks = Counter((t.job.name, t.job.phase, t.status, t.node) for t in subject.base.tasks.values())
        return frozenset(tasks.items()), subject.session

    def _between_sessions(self, scheduler: Scheduler) -> Led:
        return Led(scheduler, (), Reader(self.subject, scheduler).observed())

    def _happen(self, scheduler: Scheduler, action: str, arguments: tuple[str, ...]) -> Record:
        name = "/".join(arguments[:2])
        match action:
            case "submit":
                return scheduler.add_job(self.subject.jobs[name])
            case "finish" | "finish_early":
                return scheduler.delete_job(name)
            case "terminated":
                for task in scheduler.jobs[name].in_status(TaskStatus.RELEASING):
                    if task.node == arguments[2]:
                        return scheduler.task_ended(task.name)
        raise Divergence("the reference has no such event between two sessions")
