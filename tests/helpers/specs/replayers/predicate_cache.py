"""Drives the reference scheduler along the runs of the spec `predicate_cache`."""

import copy
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import replace
from types import MappingProxyType

from model.results.trace import NamedState, Value
from reference.schedulers.volcano.api import Job, Task
from reference.schedulers.volcano.plugins.plugin import Key
from reference.schedulers.volcano.scheduler import Scheduler
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind
from reference.schedulers.volcano.ties import Ties
from specs._support.walking import Call, Divergence
from specs.predicate_cache.conformance.binding import Setup, _template, call_of, observed
from tests.helpers.specs.sessions import SessionPoint, lead


class Chosen(Ties):
    """Breaks ties as the spec's run does. ``allocated`` of its tasks have been placed."""

    def __init__(self, session: Sequence[Call]) -> None:
        self._jobs = [arguments[0] for action, arguments in session if action == "pop_job"]
        self._tasks = [arguments for action, arguments in session if action == "pop_task"]
        self._nodes = [arguments[2] for action, arguments in session if action == "allocate"]
        self.allocated = 0

    def job(self, job: Job) -> Key:
        return (_rank(self._jobs, job.name), *super().job(job))

    def task(self, task: Task) -> Key:
        """A template's tasks are interchangeable, so the first is popped first."""
        mine = (task.job.name, _template(task.name))
        before = sum((t.job.name, _template(name)) == mine and t.number < task.number
                     for name, t in task.job.tasks.items())  # fmt: skip
        turns = [n for n, popped in enumerate(self._tasks) if popped == mine]
        return (turns[before] if before < len(turns) else len(self._tasks), *super().task(task))

    def node(self, task: Task, node: str) -> Key:
        return (node not in self._nodes[self.allocated : self.allocated + 1], *super().node(task, node))


def _rank(names: Sequence[str], name: str) -> int:
    return names.index(name) if name in names else len(names)


Point = SessionPoint[Scheduler]


class SpecReplayer:
    """Drives a scheduler along the spec's runs, in their order of jobs, nodes and equal-priority tasks.

    Pops and node checks are visible only in a task's result, so nothing is excused.
    """

    code = "reference"
    excuses: Mapping[str, str] = MappingProxyType({})

    def __init__(self, subject: Setup) -> None:
        self.subject = replace(subject, configuration=replace(subject.configuration, index=False))

    def start(self) -> Point:
        return self._point(self.subject.scheduler())

    def perform(self, subject: Point, call: Call, before: NamedState, after: NamedState) -> Point:
        action, arguments = call
        if action == "check_node":
            return subject
        if action == "pop_task":
            return replace(subject, session=(*subject.session, call))
        if action == "open_session" or subject.session:
            return self._lead(subject.base, (*subject.session, call))
        scheduler = copy.deepcopy(subject.base)
        record = scheduler.delete_job(arguments[0])
        if action != "finish" or record.reason:
            raise Divergence(record.reason or "this step needs an open session")
        return self._point(scheduler)

    def observed(self, subject: Point, shown: NamedState) -> Mapping[str, Value]:
        return subject.shows

    def key(self, subject: Point) -> Hashable:
        """A template's pods are interchangeable, so the key is the observed state and the finished jobs."""
        shown = observed(self.subject, subject.base)
        return frozenset(shown.items()), frozenset(subject.base.jobs), subject.session

    def _point(self, base: Scheduler) -> Point:
        return Point(base, (), observed(self.subject, base))

    def _lead(self, base: Scheduler, session: tuple[Call, ...]) -> Point:
        """Rerun the session up to its last call, or raise Divergence."""
        scheduler = copy.deepcopy(base)
        scheduler.ties = ties = Chosen(session)
        seen = [call for call in session if call[0] != "pop_task"]

        def made(step: SessionStep, done: int) -> int:
            ties.allocated += step.kind is SessionStepKind.ALLOCATE
            return done

        lead(scheduler, seen, call_of, made)
        shows = observed(self.subject, scheduler)
        return Point(base, session, shows) if scheduler.session else Point(scheduler, (), shows)
