"""Drives the reference scheduler along the runs of the spec `volcano`."""

import copy
from collections import Counter
from collections.abc import Hashable, Mapping, Sequence
from types import MappingProxyType

from model.results.trace import NamedState, Value
from reference.schedulers.volcano.api import Job, TaskSpec, TaskStatus
from reference.schedulers.volcano.events import Record
from reference.schedulers.volcano.plugins.plugin import Key
from reference.schedulers.volcano.scheduler import Scheduler
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind
from reference.schedulers.volcano.ties import Ties
from specs._support.walking import Call, Divergence
from specs.volcano.conformance.binding import Place, SessionReader, Setup, job_name, observed
from tests.helpers.specs.sessions import SessionPoint, lead


class Chosen(Ties):
    """Breaks ties as the spec's run does. ``taken`` of its ``turns`` are over."""

    def __init__(self, turns: Sequence[Place]) -> None:
        self._turns, self.taken = turns, 0

    def job(self, job: Job) -> Key:
        numbered = enumerate(map(job_name, self._turns[self.taken :]), self.taken)
        return (next((n for n, name in numbered if name == job.name), len(self._turns)), *super().job(job))

    def queue(self, queue: str) -> Key:
        return (not self._is_next(0, queue), *super().queue(queue))

    def namespace(self, namespace: str) -> Key:
        return (not self._is_next(1, namespace), *super().namespace(namespace))

    def _is_next(self, part: int, name: str) -> bool:
        return self.taken < len(self._turns) and self._turns[self.taken][part] == name


Point = SessionPoint[Scheduler]


class SpecReplayer:
    """Drives a scheduler along the spec's runs. The run only breaks the plugins' ties, so nothing is excused."""

    code = "reference"
    excuses: Mapping[str, str] = MappingProxyType({})

    def __init__(self, subject: Setup) -> None:
        self.subject = subject

    def start(self) -> Point:
        return self._point(self.subject.scheduler(), ())

    def perform(self, subject: Point, call: Call, before: NamedState, after: NamedState) -> Point:
        if call[0] == "open_session" or subject.session:
            return self._lead(subject.base, (*subject.session, call))
        scheduler = self._copy(subject.base)
        record = self._happen(scheduler, *call)
        if record.reason:
            raise Divergence(record.reason)
        return self._point(scheduler, ())

    def observed(self, subject: Point, shown: NamedState) -> Mapping[str, Value]:
        return {cell: value for cell, value in subject.shows.items() if cell in shown}

    def key(self, subject: Point) -> Hashable:
        """A job's tasks are interchangeable, so only their counts matter."""
        base = subject.base
        jobs = tuple(
            (job.name, job.phase, job.min_available, frozenset(Counter((t.status, t.node) for t in tasks).items()))
            for job in base.jobs.values()
            for tasks in [job.tasks.values()]
        )
        cordoned = tuple(name for name, info in base.nodes.by_name.items() if not info.node.schedulable)
        return frozenset(jobs), cordoned, frozenset(base.quotas.items()), subject.session

    def _copy(self, scheduler: Scheduler) -> Scheduler:
        """Share the immutable parts, which are slow to copy."""
        subject = self.subject
        tasks = (part for task in scheduler.tasks.values() for part in (task.spec, task.shape, task.resreq))
        shared = (subject.configuration, *subject.nodes, *scheduler.queues.values(), *subject.jobs.values(), *tasks)
        return copy.deepcopy(scheduler, {id(each): each for each in shared})

    def _point(self, base: Scheduler, session: tuple[Call, ...]) -> Point:
        return Point(base, session, observed(self.subject, base, None))

    def _happen(self, scheduler: Scheduler, action: str, arguments: tuple[str, ...]) -> Record:
        """Apply the event for an action between sessions."""
        if action == "change_quota":
            namespace, quota, weight = arguments
            exists = (namespace, quota) in scheduler.quotas  # the spec's 0 is a deleted quota, or an invalid weight
            return scheduler.set_quota(namespace, quota, int(weight) or (None if exists else 0))
        if action == "return_node":
            return scheduler.uncordon_node(
                next(n for n, i in scheduler.nodes.by_name.items() if not i.node.schedulable)
            )
        queue, namespace, number = arguments
        place = (queue, namespace, number)
        name = job_name(place)
        match action:
            case "submit":
                return scheduler.add_job(self.subject.jobs[place])
            case "finish":
                return scheduler.delete_job(name)
            case "policy_arrives":
                return scheduler.update_job(name, scheduler.jobs[name].min_available + 1)
            case "pod_arrives":
                return scheduler.add_task(name, TaskSpec(f"{name}/extra", self.subject.jobs[place].tasks[0].resreq))
            case "drain_node":
                task = next(scheduler.jobs[name].in_status(TaskStatus.RUNNING))
                return scheduler.drain_node(task.node)
        raise Divergence("this step needs an open session")

    def _lead(self, base: Scheduler, session: tuple[Call, ...]) -> Point:
        """Rerun the session up to its last call, or raise Divergence."""
        scheduler = self._copy(base)
        ties = Chosen([(q, n, j) for _, (q, n, j) in (call for call in session if call[0] == "pop_job")])
        scheduler.ties = ties
        reader = SessionReader(self.subject)

        def made(step: SessionStep, done: int) -> int:
            ties.taken += step.kind is SessionStepKind.POP
            while done < len(session) and session[done][0] == "change_quota":
                self._happen(scheduler, *session[done])
                done += 1
            if done < len(session) and session[done][0] == "commit_fails":
                scheduler.failing_binds.add(step.task)
            return done

        lead(scheduler, session, reader.read, made)
        shows = observed(self.subject, scheduler, reader.turn, is_over=True)
        return Point(base, session, shows) if scheduler.session else Point(scheduler, (), shows)
