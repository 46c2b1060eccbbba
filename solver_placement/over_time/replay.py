"""A schedule that is fixed in advance: its validation, and the scheduler that plays it in a simulation."""

import heapq
import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from reference.cluster import Application, Assignment, Cluster, Node, Placement, RunningPod
from reference.framework.online import Bound, Change, Closed, Ending
from reference.framework.quotas import Quotas
from reference.simulation import Job
from reference.simulation.schedulers.baselines import BaselineScheduler
from reference.validate import validate


@dataclass(frozen=True, slots=True)
class Start:
    """When a job starts, and where its pods run."""

    time: int
    assignments: tuple[Assignment, ...]


@dataclass(frozen=True, slots=True)
class Schedule:
    """``starts`` are by job. ``rejected`` has the reason of each job that exceeds a quota on its own."""

    starts: Mapping[str, Start]
    rejected: Mapping[str, str] = field(default_factory=dict)


def violations(cluster: Cluster, jobs: Sequence[Job], schedule: Schedule) -> Iterator[str]:
    """Yield the rules that the schedule breaks, by running the validator at each instant at which a job starts."""
    # A schedule has no flavors: the queue tree has their sums.
    cluster = replace(cluster, applications=(), statuses=(), settings=replace(cluster.settings, kueue=None))
    nodes, quotas = {node.name: node for node in cluster.nodes}, Quotas(cluster)
    # The validator sees the pods under a quota or on the nodes that get pods, and the nodes of all of them.
    on_node: dict[str, dict[int, RunningPod]] = {name: {} for name in nodes}
    in_quota: dict[int, RunningPod] = {}
    numbers, ends = itertools.count(), list[tuple[int, int, str]]()

    def bind(pod: RunningPod) -> int:
        on_node.setdefault(pod.node, {})[number := next(numbers)] = pod
        if quotas.limits(pod.queue):
            in_quota[number] = pod
        return number

    for pod in cluster.running:
        bind(pod)
    planned = sorted(((schedule.starts[job.name], job) for job in jobs if job.name in schedule.starts), key=_time)
    for now, together in itertools.groupby(planned, _time):
        while ends and ends[0][0] <= now:
            _, number, node = heapq.heappop(ends)
            del on_node[node][number]
            in_quota.pop(number, None)
        starting = list(together)
        yield from (f"at {now} ms: {job.name} has not arrived" for _, job in starting if now < job.arrival)
        cells = sorted(cell for start, _ in starting for cell in start.assignments)
        used = sorted({cell.node for cell in cells} & nodes.keys())
        running = in_quota | {number: pod for name in used for number, pod in on_node[name].items()}
        used = sorted({*used, *(pod.node for pod in in_quota.values())})
        apps = tuple(job.application for _, job in starting)
        instant = replace(
            cluster, nodes=tuple(map(nodes.__getitem__, used)), applications=apps, running=tuple(running.values())
        )
        placement = Placement(tuple(cells), tuple(sorted(app.name for app in apps)))
        yield from (f"at {now} ms: {each}" for each in validate(instant, placement))
        for start, job in starting:
            for duration, pod in _pods(job, start):
                heapq.heappush(ends, (now + duration, bind(pod), pod.node))


def _time(planned: tuple[Start, Job]) -> int:
    return planned[0].time


def _pods(job: Job, start: Start) -> Iterator[tuple[int, RunningPod]]:
    app = job.application
    for group, duration in zip(app.task_groups, job.durations, strict=True):
        for cell in (cell for cell in start.assignments if cell.task_group == group.name):
            pod = RunningPod(app.name, cell.node, app.queue, group.pod_resource, app.counts_as, group.name)
            yield from itertools.repeat((duration, pod), cell.count)


class PlannedScheduler:
    """An ``OnlineScheduler`` that follows a schedule. It expects no failure, and no change of the nodes."""

    name = "optimal"
    knows = BaselineScheduler.knows

    def __init__(self, schedule: Schedule) -> None:
        self._schedule, self._numbers = schedule, itertools.count(1)
        self._due: list[tuple[int, str]] = []
        self._closed: list[Change] = []

    def submit(self, application: Application, now: int) -> None:
        if start := self._schedule.starts.get(name := application.name):
            heapq.heappush(self._due, (start.time, name))
        elif name in self._schedule.rejected:
            self._closed.append(Closed(name, Ending.REJECTED, self._schedule.rejected[name]))

    def next_timer(self) -> int | None:
        return self._due[0][0] if self._due else None

    def cycle(self, now: int) -> Sequence[Change]:
        changes, self._closed = self._closed, []
        while self._due and self._due[0][0] <= now:
            for cell in self._schedule.starts[heapq.heappop(self._due)[1]].assignments:
                numbers = itertools.islice(self._numbers, cell.count)
                changes += (Bound(cell.application, cell.task_group, number, cell.node) for number in numbers)
        return changes

    def add_node(self, node: Node, now: int) -> None:
        """The schedule knows the nodes."""

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        """The schedule knows the durations."""

    def remove_node(self, node: str, now: int) -> None:
        raise NotImplementedError("a fixed schedule cannot lose a node")

    def withdraw(self, application: str, now: int) -> None:
        raise NotImplementedError("a fixed schedule cannot restart a job")
