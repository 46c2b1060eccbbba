"""Binds the predicate_cache spec to the Volcano reference with gang, predicates and allocate.

One step of the reference is several of the spec. An allocated task was popped, checked on every node and placed on a
remaining one. A discarded statement popped a task for which no node remained. So on both sides the cache decides which
nodes remain. The tests check the reference against the spec, and the converse too.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

from model.language import Machine
from model.results.trace import Value
from reference.cluster import Constraints, Node, Operator, Requirement, Resources
from reference.schedulers.volcano.api import JobSpec, PodGroupPhase, Queue, Task, TaskSpec, TaskStatus
from reference.schedulers.volcano.events import EventName, Record
from reference.schedulers.volcano.options import Configuration, Edition, tiers
from reference.schedulers.volcano.scheduler import Scheduler
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind
from specs._support.walking import Call, Divergence, Report
from specs.predicate_cache.design import Annotation, Constraint, First, Host, Selection, Template, Workload, cluster
from specs.predicate_cache.parameters import Edition as SpecEdition

UNIT: Final = 1000
"""A pod's milli-cores and thousandths of a GPU. A node holds ``room`` pods of any kind."""
GPU: Final = "nvidia.com/gpu"
QUEUE: Final = "queue"


@dataclass(frozen=True, slots=True)
class Setup:
    """The configuration, nodes and jobs for one machine."""

    configuration: Configuration
    nodes: tuple[Node, ...]
    jobs: tuple[JobSpec, ...]

    def scheduler(self) -> Scheduler:
        """Return a new scheduler with all jobs."""
        scheduler = Scheduler(self.configuration, self.nodes, [Queue(QUEUE)])
        for job in self.jobs:
            scheduler.add_job(job)
        return scheduler


def subject_for(machine: Machine) -> Setup:
    """Build the subject for a machine. Raise ValueError for ``repaired``, which no code implements."""
    return subject_of(machine.parameters)


def cluster_of(p: Mapping[str, Any]) -> tuple[list[Host], list[Template]]:
    """Return the nodes and templates for the parameters of the spec."""
    spare = p["spare_nodes"], p["spare_cpu_nodes"]
    return cluster(Workload(p["workload"]), Constraint(p["constraint"]), p["workers"], *spare)


def subject_of(p: Mapping[str, Any]) -> Setup:
    """Build the subject for the parameters of the spec."""
    if p["repaired"]:
        raise ValueError("the binding requires repaired=false")
    annotation, first = Annotation(p["annotation"]), First(p["first"])
    edition = SpecEdition(p["edition"])
    hosts, templates = cluster_of(p)
    jobs = tuple(
        JobSpec(name, QUEUE, len(tasks), tasks, phase=PodGroupPhase.INQUEUE)
        for name in (f"job{number + 1}" for number in range(p["jobs"]))
        for tasks in [tuple(_tasks(name, templates, annotation, first))]
    )
    nodes = tuple(
        Node(n.name, Resources({"vcore": p["room"] * UNIT, GPU: n.gpus * p["room"] * UNIT}), dict(n.labels))
        for n in hosts
    )
    configuration = Configuration(
        ("allocate",), tiers(("priority", "gang", "predicates")), Edition(edition.value), p["cache"]
    )
    return Setup(configuration, nodes, jobs)


def _tasks(job: str, templates: Sequence[Template], annotation: Annotation, first: First) -> list[TaskSpec]:
    comes_first = 1 if first is First.WORKER else 0
    roles = {Annotation.REPLICA_TYPE: None, Annotation.NONE: "", Annotation.ONE_ROLE: "all"}
    return [
        TaskSpec(
            f"{job}/{template.name}/{k}",
            Resources({"vcore": UNIT, GPU: template.gpus * UNIT}),
            template.name if roles[annotation] is None else str(roles[annotation]),
            _constraints(template.selection),
            2 if first is not First.ANY and i == comes_first else 1,
        )
        for i, template in enumerate(templates)
        for k in range(template.pods)
    ]


def _constraints(selection: Selection) -> Constraints:
    terms = tuple(
        tuple(Requirement(r.key, Operator(r.operator.value), r.values) for r in term) for term in selection.terms or ()
    )
    return Constraints(selection.selector, affinity_terms=terms)


class Reporter:
    """Translates what a scheduler does into steps and states. Set ``is_idle`` for a session without pending tasks."""

    def __init__(self, subject: Setup, scheduler: Scheduler) -> None:
        self._subject, self._scheduler, self.is_idle = subject, scheduler, False

    def of_record(self, record: Record) -> list[Report]:
        """Return the action of an event between sessions, and the state."""
        state = observed(self._subject, self._scheduler)
        return [("finish", record.subject), state] if record.event is EventName.DELETE_JOB else [state]

    def of_step(self, step: SessionStep) -> list[Report]:
        """Return the actions of a session step, and the state."""
        steps: list[Report] = []
        if step.kind in (SessionStepKind.ALLOCATE, SessionStepKind.DISCARD):
            (task,) = (
                [step.task] if step.kind is SessionStepKind.ALLOCATE else self._scheduler.jobs[step.job].fit_errors
            )
            steps.append(("pop_task", step.job, _template(task)))
            steps += [("check_node", step.job, _template(task), node.name) for node in self._subject.nodes]
        if step.kind is SessionStepKind.ALLOCATE:
            steps.append(self._fitting_nodes(self._scheduler.tasks[step.task]))
        if (call := call_of(step)) and not (
            self.is_idle and step.kind in (SessionStepKind.OPEN, SessionStepKind.CLOSE)
        ):
            steps.append((call[0], *call[1]))
        return [*steps, observed(self._subject, self._scheduler, self.is_idle)]

    def _fitting_nodes(self, task: Task) -> dict[str, Value]:
        """The scheduler reports only the node that it chose, so ask its predicates about the others."""
        session = self._scheduler.session
        assert session is not None
        if any(other.role == task.role and other.shape != task.shape for other in task.job.tasks.values()):
            return {}  # the cache may refuse a node that fits
        return {
            f"checked[{name}]": "FITS"
            for name, node in session.nodes.by_name.items()
            if not session.chooser.why_not(task, node)
        }


def observed(subject: Setup, scheduler: Scheduler, is_idle: bool = False) -> dict[str, Value]:
    """Return the scheduler's state as cells of the spec. ``is_idle``: no job is pending in this session."""
    seen: dict[str, Value] = {"session": scheduler.session is not None and not is_idle}
    on_node = (TaskStatus.ALLOCATED, TaskStatus.BINDING, TaskStatus.RUNNING)
    where = Counter(
        (task.job.name, _template(name), task.node) for name, task in scheduler.tasks.items() if task.status in on_node
    )
    for job in subject.jobs:
        for template in dict.fromkeys(_template(task.name) for task in job.tasks):
            for node in subject.nodes:
                cell = (job.name, template, node.name)
                seen[f"placed[{', '.join(cell)}]"] = where[cell]
    return seen


def _template(task: str) -> str:
    return task.split("/")[1]


def call_of(step: SessionStep) -> Call | None:
    """Return the last action of a session step."""
    match step.kind:
        case SessionStepKind.OPEN:
            return "open_session", ()
        case SessionStepKind.START:
            return None
        case SessionStepKind.POP:
            return "pop_job", (step.job,)
        case SessionStepKind.ALLOCATE:
            return "allocate", (step.job, _template(step.task), step.node)
        case SessionStepKind.COMMIT | SessionStepKind.DISCARD:
            return step.kind.value, (step.job,)
        case SessionStepKind.CLOSE:
            return "close_session", ()
    raise Divergence(f"the spec has no step for: {step}")
