"""Binds the volcano spec to the reference scheduler with gang, drf, proportion and allocate.

Every task takes one unit of ``vcore``, and its namespace's memory. The tests check that each event and session step
is an enabled action and that the states agree. They also check the converse, and bind preempt and reclaim.

The reference revisits a ready job while it has untried tasks, even if none fits. The spec visits it once and ignores
the rest. It also ignores a session without pending tasks. ``preempt``, ``slow_ends`` and ``repaired`` are not bound.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from model.language import Machine
from model.results.trace import Value
from reference.cluster import Node, Resources
from reference.schedulers.volcano.api import Job, JobSpec, PodGroupPhase, Queue, TaskSpec, TaskStatus
from reference.schedulers.volcano.events import EventName, Record
from reference.schedulers.volcano.options import Configuration, Edition, tiers
from reference.schedulers.volcano.plugins.drf import Drf
from reference.schedulers.volcano.plugins.proportion import Proportion
from reference.schedulers.volcano.scheduler import Scheduler
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind
from specs._support.walking import Call, Report
from specs.volcano import design as spec
from specs.volcano.parameters import CheckedParameters, Layout, Sizes, check_parameters
from specs.volcano.parameters import Edition as SpecEdition

UNIT = 1000
"""Milli-cores in a unit of the spec."""

_JOB_ACTIONS = {EventName.ADD_JOB: "submit", EventName.DELETE_JOB: "finish", EventName.UPDATE_JOB: "policy_arrives"}

Place = tuple[str, str, str]
"""A job of the spec: queue, namespace, number."""


@dataclass(frozen=True, slots=True)
class Setup:
    """The configuration, nodes, queues and possible jobs for one machine."""

    configuration: Configuration
    nodes: tuple[Node, ...]
    queues: tuple[Queue, ...]
    jobs: Mapping[Place, JobSpec]
    weights: Mapping[str, int]
    is_static: bool

    def scheduler(self) -> Scheduler:
        """Return a new scheduler. In a one-session layout it already has all jobs."""
        scheduler = Scheduler(self.configuration, self.nodes, self.queues)
        for namespace, weight in self.weights.items():
            if weight > 1:  # as in the spec, whose first quota has the weight
                scheduler.set_quota(namespace, "quota1", weight)
        if self.is_static:
            for job in self.jobs.values():
                scheduler.add_job(job)
        return scheduler


def job_name(place: Place) -> str:
    """The reference's name of a job of the spec."""
    return "/".join(place)


def subject_for(machine: Machine) -> Setup:
    """Build the subject for a machine. Raise ValueError for parameters that are not bound."""
    p: Mapping[str, Any] = machine.parameters
    for name, unbound in (("slow_ends", 0), ("repaired", False), ("preempt", False)):
        if p[name] != unbound:
            raise ValueError(f"the binding requires {name}={unbound}, not {p[name]}")
    if p["memory_capacity"] and p["drains"]:
        raise ValueError("the binding requires drains=0 with memory, which the spec does not divide among nodes")
    checked = _scope(p)
    names = {sort: machine.sorts[sort].names for sort in (spec.Queue, spec.Namespace, spec.Job)}
    jobs: dict[Place, JobSpec] = {}
    minima = checked.minima()
    for q, queue in enumerate(names[spec.Queue]):
        for n, namespace in enumerate(names[spec.Namespace]):
            for j, job in enumerate(names[spec.Job]):
                size, place = checked.sizes[q][n][j], (queue, namespace, job)
                if size:
                    request = Resources(vcore=UNIT, memory=checked.memory[n])
                    tasks = tuple(TaskSpec(f"{job_name(place)}/{i}", request) for i in range(size))
                    jobs[place] = JobSpec(
                        job_name(place), queue, minima[q][n][j], tasks, namespace, phase=PodGroupPhase.INQUEUE
                    )
    drains = p["drains"] > 0
    count, units = (checked.capacity, 1) if drains else (1, checked.capacity)
    edition = Edition(SpecEdition(p["edition"]).value)
    return Setup(
        Configuration(("allocate",), tiers(("gang", "drf", "predicates", "proportion")), edition),
        tuple(Node(f"node{i}", Resources(vcore=units * UNIT, memory=checked.memory_capacity)) for i in range(count)),
        tuple(Queue(name, w) for name, w in zip(names[spec.Queue], checked.queue_weights, strict=True)),
        jobs,
        dict(zip(names[spec.Namespace], checked.namespace_weights, strict=True)),
        checked.static,
    )


def _scope(p: Mapping[str, Any]) -> CheckedParameters:
    def each(value: Any) -> Any:
        return tuple(value) if isinstance(value, list) else value

    named = ("queues", "namespaces", "jobs", "size", "minimum", "capacity", "memory", "memory_capacity")
    numbers: dict[str, Any] = {name: each(p[name]) for name in named}
    sizes = Sizes(**numbers, queue_weight=each(p["queue_weight"]), namespace_weight=each(p["namespace_weight"]))
    return check_parameters(Layout(p["layout"]), SpecEdition(p["edition"]), sizes)


class SessionReader:
    """Translates the steps of one session into calls of the spec."""

    def __init__(self, subject: Setup) -> None:
        self._places = {job_name(place): place for place in subject.jobs}
        self.turn: Place | None = None
        """The job whose statement is open in the spec."""
        self._placed = 0
        self._has_failed = False
        self._out: set[Place] = set()

    def read(self, step: SessionStep) -> Call | None:
        """Return the call, or None for a step that the spec does not see."""
        place = self._places.get(step.job, ("", "", ""))
        match step.kind:
            case SessionStepKind.OPEN:
                return "open_session", ()
            case SessionStepKind.CLOSE:
                return "close_session", ()
            case SessionStepKind.POP:
                if place in self._out:
                    return None
                self.turn, self._placed, self._has_failed = place, 0, False
                return "pop_job", place
            case SessionStepKind.ALLOCATE:
                self._placed += 1
                return "allocate", place
            case SessionStepKind.BIND_FAILED:
                self._has_failed = True
            case SessionStepKind.COMMIT | SessionStepKind.DISCARD if self.turn is not None:
                self.turn = None
                if step.kind is SessionStepKind.COMMIT and self._placed > 0:
                    return "commit_fails" if self._has_failed else "commit", place
                self._out.add(place)
                return "discard", place
        return None


class Reporter:
    """Translates what a scheduler does into steps and states. Set ``is_idle`` for a session without pending tasks."""

    def __init__(self, machine: Machine, subject: Setup, scheduler: Scheduler) -> None:
        self._subject, self._scheduler, self._reader = subject, scheduler, SessionReader(subject)
        self._cells = set(map(machine.show_cell, machine.cells()))
        self._places = {job_name(place): place for place in subject.jobs}
        self.is_idle = self._is_over = False

    def of_record(self, record: Record) -> list[Report]:
        """Return the action of an event between sessions, and the state."""
        tasks, state = self._scheduler.tasks, self._state()
        match record.event:
            case event if event in _JOB_ACTIONS and record.subject in self._places:
                return [(_JOB_ACTIONS[event], *self._places[record.subject]), state]
            case EventName.ADD_TASK:
                return [("pod_arrives", *self._places[tasks[record.subject].job.name]), state]
            case EventName.DRAIN_NODE:
                (task,) = record.evicted
                return [("drain_node", *self._places[tasks[task].job.name]), state]
            case EventName.SET_QUOTA:
                namespace, quota = record.subject.split("/")
                weight = self._scheduler.quotas.get((namespace, quota), 0)
                return [("change_quota", namespace, quota, str(weight)), state]
            case EventName.UNCORDON_NODE:
                return [("return_node",), state]
        return [state]

    def of_step(self, step: SessionStep) -> list[Report]:
        """Return the action of a session step, and the state."""
        if step.kind is SessionStepKind.OPEN:
            self._reader = SessionReader(self._subject)
        call = self._reader.read(step)
        if call is None or self.is_idle:
            return [] if step.kind is SessionStepKind.BIND_FAILED else [self._state()]  # its commit is under way
        self._is_over |= step.kind is SessionStepKind.CLOSE
        return [(call[0], *call[1]), self._state()]

    def _state(self) -> dict[str, Value]:
        seen = observed(self._subject, self._scheduler, self._reader.turn, self.is_idle, self._is_over)
        return {cell: value for cell, value in seen.items() if cell in self._cells}


def observed(
    subject: Setup, scheduler: Scheduler, turn: Place | None, is_idle: bool = False, is_over: bool = False
) -> dict[str, Value]:
    """Return the scheduler's state as cells of the spec.

    ``is_idle``: no job has pending tasks in this session. ``is_over``: a session has run.
    """
    seen: dict[str, Value] = {}
    for place in subject.jobs:
        cell = f"[{', '.join(place)}]"
        job = scheduler.jobs.get(job_name(place))
        seen["bound" + cell] = _count(job, TaskStatus.RUNNING, TaskStatus.BINDING)
        seen["tentative" + cell] = _count(job, TaskStatus.ALLOCATED)
        seen["turn" + cell] = place == turn
    seen["down"] = sum(not info.node.schedulable for info in scheduler.nodes.by_name.values())
    session = scheduler.session
    seen["session"] = spec.Session.OVER.name if subject.is_static and is_over else spec.Session.CLOSED.name
    if session is None or is_idle:
        return seen
    seen["session"] = spec.Session.OPEN.name
    proportion, drf = session.plugins.by_class_name["Proportion"], session.plugins.by_class_name["Drf"]
    assert isinstance(proportion, Proportion)
    assert isinstance(drf, Drf)
    for queue, attr in proportion.attrs.items():
        seen[f"in_queue[{queue}]"] = attr.allocated.get("vcore", 0) // UNIT
    for (queue, namespace), amounts in drf.namespaces.items():
        seen[f"in_namespace[{queue}, {namespace}]"] = amounts.get("vcore", 0) // UNIT
        seen[f"weight[{namespace}]"] = session.namespace_weight(namespace)
    return seen


def _count(job: Job | None, *statuses: TaskStatus) -> int:
    return 0 if job is None else sum(job.counts[status] for status in statuses)
