"""The input of a simulation: timed jobs, node changes and pod failures."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from typing import ClassVar

from reference.cluster import Application, Cluster, Node


@dataclass(frozen=True, slots=True)
class Job:
    """A gang that arrives at ``arrival``, with a duration of at least 1 ms for each task group.

    All pods start working when the gang's minimum is bound, and end with their task group. Pods beyond the minimum may
    join later.
    """

    application: Application
    arrival: int
    durations: tuple[int, ...]
    has_controller: bool = field(default=False, kw_only=True)
    """Whether the scheduler's model decides what follows an eviction. Otherwise the whole gang restarts."""
    requested_ms: int | None = field(default=None, kw_only=True)
    """How long its user expected it to run, if the trace says so."""
    template: str = field(default="", kw_only=True)
    """The gang of the cluster that it is a copy of, and whose controller it follows."""

    @property
    def name(self) -> str:
        """The application's name."""
        return self.application.name

    @property
    def estimates(self) -> tuple[int, ...]:
        """The durations that its user expects. No job is killed at its estimate, so none is below the real one."""
        return tuple([max(each, self.requested_ms or 0) for each in self.durations])


@dataclass(frozen=True, slots=True)
class NodeChange:
    """Adds ``node`` at ``time``, or removes the node ``name`` if that is None."""

    time: int
    name: str
    node: Node | None = None


@dataclass(frozen=True, slots=True)
class PodFailure:
    """Fails the first allocated pod of a task group at ``time``, if the job is running."""

    time: int
    job: str
    task_group: str


@dataclass(frozen=True, slots=True)
class Problem:
    """An error in entry ``number`` of ``part`` (jobs, nodes or pod_failures), at ``path`` in the JSON trace."""

    part: str
    number: int
    path: tuple[str, ...]
    text: str

    EXPECTED: ClassVar = "a workload whose names are unique and resolve"

    @property
    def where(self) -> str:
        """The path of the field within the trace."""
        return f"{self.part}[{self.number}].{'.'.join(self.path)}"

    def __str__(self) -> str:
        return self.text


@dataclass(frozen=True, slots=True)
class Workload:
    """The jobs in file order, and the trace's node changes and pod failures."""

    jobs: tuple[Job, ...]
    node_changes: tuple[NodeChange, ...] = ()
    pod_failures: tuple[PodFailure, ...] = ()

    def problems(self, cluster: Cluster) -> list[Problem]:
        """Return the errors that keep this workload from running on ``cluster``."""
        leaves = {queue.name for queue in cluster.queues.leaves()}
        named: dict[str, Job] = {}
        found: list[Problem] = []
        sound: set[int] = set()  # the jobs of a trace share few tuples of task groups
        for number, job in enumerate(self.jobs):
            app = job.application
            problems = list(_job_problems(job, leaves, app.name in named))
            named.setdefault(app.name, job)
            if id(app.task_groups) not in sound:
                problems += _group_problems(app)
                sound.update(() if problems or not app.members else (id(app.task_groups),))
            found += [Problem("jobs", number, path, text) for path, text in problems] if problems else ()
        for number, failure in enumerate(self.pod_failures):
            groups = named[failure.job].application.task_groups if failure.job in named else ()
            if all(group.name != failure.task_group for group in groups):
                path = ("task_group",) if groups else ("job",)
                text = f"a pod failure names {failure.job}/{failure.task_group}, which no job has"
                found.append(Problem("pod_failures", number, path, text))
        return found + self._node_problems(cluster)

    def gangs(self) -> list[Application]:
        """Return one gang for all that have the same object as their task groups, and the same rules of their own."""
        apps = (job.application for job in self.jobs)
        return list({(id(a.task_groups), a.topology, a.min_members, a.composites): a for a in apps}.values())

    def _node_problems(self, cluster: Cluster) -> list[Problem]:
        there = {node.name for node in cluster.nodes}
        found: list[Problem] = []
        in_time = sorted(enumerate(self.node_changes), key=lambda each: (each[1].time, each[1].node is None))
        for number, change in in_time:
            if (change.node is None) is not (change.name in there):
                kind = "is removed, but does not exist" if change.node is None else "is added, but already exists"
                path = ("remove",) if change.node is None else ("add", "name")
                text = f"node {change.name!r} {kind} at {change.time} ms"
                found.append(Problem("nodes", number, path, text))
            (there.discard if change.node is None else there.add)(change.name)
        return found


def _job_problems(job: Job, leaves: Collection[str], again: bool) -> Iterator[tuple[tuple[str, ...], str]]:
    """Yield the path and description of each error."""
    app = job.application
    if again:
        yield ("application", "name"), f"two jobs are named {job.name!r}"
    if app.queue not in leaves:
        yield ("application", "queue"), f"job {job.name!r}: {app.queue!r} is not a leaf queue of the cluster"
    if len(job.durations) != len(app.task_groups) or (job.durations and min(job.durations) < 1):
        yield ("durations_ms",), f"job {job.name!r}: each task group needs a duration of at least 1 ms"
    if job.arrival < 0:
        yield ("arrival_ms",), f"job {job.name!r}: it arrives before time 0"


def _group_problems(app: Application) -> Iterator[tuple[tuple[str, ...], str]]:
    if not app.task_groups:
        yield ("application", "task_groups"), f"job {app.name!r} has no task group"
    elif not app.members and not app.min_members:
        yield ("application", "task_groups"), f"job {app.name!r} needs no pod: every task group has the minimum 0"
    if len({group.name for group in app.task_groups}) != len(app.task_groups):
        yield ("application", "task_groups"), f"job {app.name!r}: two task groups have the same name"
