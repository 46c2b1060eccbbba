"""Finds the best schedule within a time limit: baselines, bounds, annealing, and exact methods for small traces."""

# float: time limits in seconds

import heapq
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Final

from reference.cluster import Assignment, Cluster
from reference.errors import InputError
from reference.framework.quotas import Quotas
from reference.schedulers.packing.node_rules import NodeRule
from reference.schedulers.packing.room import Room
from reference.simulation import Job, Settings, Workload, simulate
from reference.simulation.engine import check_workload
from reference.simulation.schedulers.baselines import BaselineScheduler
from solver_placement.over_time.bounds import busy_time_bound
from solver_placement.over_time.exact import MAX_JOBS, is_small, solve_exactly
from solver_placement.over_time.problem import Problem, Solution, build, shape_of
from solver_placement.over_time.replay import PlannedScheduler, Schedule, Start, violations

_FIRST_EFFORT: Final = 0.3
"""CP-SAT's deterministic seconds before the compiled search is loaded."""
_SMALL_ROUNDS: Final = 60
_PACKING_EFFORT: Final = 10
_MAX_TOTAL_MS: Final = 2**52
_BASELINES: Final[tuple[tuple[str, dict[str, str]], ...]] = (
    ("smallest-gpu-time-first", {}),
    ("shortest-first", {}),
    ("easy", {}),
    ("easy", {"backfill": "any"}),
    ("smallest-gpu-time-first", {"rule": "best-fit"}),
    ("shortest-first", {"rule": "best-fit"}),
)

_Cells = list[tuple[int, str, int]]
"""The pods of a job as (task group, node, count)."""


@dataclass(frozen=True, slots=True)
class BestSchedule:
    """The means are in milliseconds, over the jobs that can run at all, and None if there are none."""

    schedule: Schedule
    mean_completion: Fraction | None
    mean_bound: Fraction | None


def best_schedule(cluster: Cluster, workload: Workload, settings: Settings, time_limit: float) -> BestSchedule:
    """Return a validated schedule and a proved bound. Raises InputError for what a fixed schedule cannot honour."""
    deadline = time.monotonic() + time_limit
    _refuse(cluster, workload, settings)
    cluster = replace(cluster, applications=(), statuses=())
    alone, rejected = _placements_alone(cluster, workload.jobs)
    jobs = [job for job in workload.jobs if job.name in alone]
    if not jobs:
        return BestSchedule(Schedule({}, rejected), None, None)
    problem = build(cluster, jobs)
    best = _Best(problem)
    began = time.monotonic()
    for number, solution in enumerate(_baselines(cluster, problem, alone), 1):
        best.offer(solution)
        each = (time.monotonic() - began) / number
        # Validating the schedule and simulating it take about as long as three baselines.
        if best.is_done(deadline - 5 * each) or (number == 3 and each > time_limit / 50):
            break
    _improve(best, deadline - 3 * each - time_limit / 30)
    schedule = Schedule(dict(_starts(problem, best.solution)), rejected)
    for fault in violations(cluster, jobs, schedule):
        raise AssertionError(f"the schedule is invalid {fault}")
    assert best.bound <= best.wait
    running = sum(max(job.durations) for job in jobs)
    return BestSchedule(schedule, Fraction(best.wait + running, len(jobs)), Fraction(best.bound + running, len(jobs)))


class _Best:
    """The best solution so far, its total wait, and a bound on that."""

    solution: Solution

    def __init__(self, problem: Problem) -> None:
        self.problem, self.bound = problem, busy_time_bound(problem)
        self.wait: int = -1

    def is_done(self, deadline: float) -> bool:
        return self.wait == self.bound or time.monotonic() >= deadline

    def offer(self, solution: Solution) -> None:
        wait = sum(solution.starts) - sum(job.arrival for job in self.problem.jobs)
        if self.wait < 0 or wait < self.wait:
            self.solution, self.wait = solution, wait

    def solve_exactly(self, deadline: float, effort: float) -> None:
        if not self.is_done(deadline):
            found, is_proved = solve_exactly(self.problem, (self.bound, self.wait - 1), deadline, effort)
            if found is not None:
                self.offer(found)
            self.bound = self.wait if is_proved else self.bound

    def branch_and_bound(self, deadline: float) -> None:
        if self.is_done(deadline):
            return
        from solver_placement.over_time.branching import least_pooled_wait

        # The import may have compiled the kernels, so the time is divided only now.
        deadline = _part(deadline, 0.6 if self.problem.is_pooled else 0.2)
        bound, starts = least_pooled_wait(self.problem, self.solution.starts, deadline)
        self.bound = max(self.bound, bound)
        if self.problem.is_pooled:
            self.offer(Solution(starts, self.solution.cells))


def _improve(best: _Best, deadline: float) -> None:
    problem, has_exact = best.problem, is_small(best.problem)
    if has_exact:
        best.solve_exactly(_part(deadline, 0.2), _FIRST_EFFORT / (10 if problem.is_pooled else 1))
    if len(problem.jobs) <= MAX_JOBS:
        best.branch_and_bound(deadline)
    if best.is_done(deadline):
        return
    from solver_placement.over_time.prices import price_bound

    best.bound = max(best.bound, price_bound(problem, best.solution.starts, _part(deadline, 0.2)))
    if best.is_done(deadline):
        return
    from solver_placement.over_time.search import search

    if has_exact:
        best.offer(search(problem, best.solution, _part(deadline, 0.3), _SMALL_ROUNDS, best.bound))
        best.solve_exactly(_part(deadline, 0.85), float("inf"))
    if not best.is_done(deadline):
        best.offer(search(problem, best.solution, deadline, bound=best.bound))


def _part(deadline: float, share: float) -> float:
    now = time.monotonic()
    return now + (deadline - now) * share


def _refuse(cluster: Cluster, workload: Workload, settings: Settings) -> None:
    limited = [queue.name for queue in cluster.queues if queue.max_applications is not None]
    slots = Counter(job.application.counts_as for job in workload.jobs if limited)
    slots.update({pod.application for pod in cluster.running} & slots.keys())
    for what, is_given in (
        ("random failures", settings.pod_mtbf_ms or settings.node_mtbf_ms),
        ("an autoscaler", settings.autoscaler),
        ("nodes that come or go", workload.node_changes),
        ("pod failures", workload.pod_failures),
        ("jobs that count as one application against maxapplications", max(slots.values(), default=0) > 1),
    ):
        if is_given:
            raise InputError(f"optimal plans on fixed nodes without failures, and does not support {what}", "")
    check_workload(cluster, workload, PlannedScheduler(Schedule({})))
    if (
        sum(max(job.durations) for job in workload.jobs) + max((j.arrival for j in workload.jobs), default=0)
        > _MAX_TOTAL_MS
    ):
        raise InputError("durations and arrivals of over 100,000 years in total", "less for optimal", where="trace")


def _placements_alone(cluster: Cluster, jobs: Sequence[Job]) -> tuple[dict[str, _Cells], dict[str, str]]:
    """Return where each job fits if it is the only one, and the reasons of those that a quota rejects."""
    room, quotas = Room(cluster), Quotas(cluster)
    for node in cluster.nodes:
        room.add(node)
    known: dict[object, _Cells | None] = {}
    alone, rejected = dict[str, _Cells](), dict[str, str]()
    for job in jobs:
        app = job.application
        if not quotas.admits(app):
            if not quotas.has_room(app.queue, app.placeholder_ask, if_empty=True):
                rejected[job.name] = quotas.why_not(app) or ""
            continue
        if (key := shape_of(app)) not in known:
            if isinstance(cells := room.place(NodeRule.FIRST_FIT, shape := room.shape(app)), list):
                room.release_all(cells)
                known[key] = [(cell.group, room.nodes[cell.node].name, cell.pods) for cell in cells]
            else:
                known[key] = (
                    _exact_placement(cluster, job) if len(app.task_groups) > 1 and room.may_fit(shape) else None
                )
        if found := known[key]:
            alone[job.name] = found
    return alone, rejected


def _exact_placement(cluster: Cluster, job: Job) -> _Cells | None:
    """Place one job on the idle cluster with CP-SAT, or return None. First fit can fail for pods of several sizes."""
    problem = build(cluster, [job])
    if not all(task.bins for task in problem.gangs[0].tasks):
        return None
    found, is_proved = solve_exactly(problem, (0, 0), time.monotonic() + 10 * _PACKING_EFFORT, _PACKING_EFFORT)
    if found is None and not is_proved:
        raise InputError(f"optimal cannot decide whether {job.name!r} fits on the idle cluster", "", where="trace")
    groups = [group.name for group in job.application.task_groups]
    starts = [start for _, start in _starts(problem, found)] if found else []
    return [(groups.index(a.task_group), a.node, a.count) for start in starts for a in start.assignments] or None


def _baselines(cluster: Cluster, problem: Problem, alone: dict[str, _Cells]) -> Iterator[Solution]:
    """Yield the schedules of the baselines. A job that one of them cannot place runs alone at the end."""
    places = {node: place for place, each in enumerate(problem.bins) for node, _ in each.slots}
    for name, options in _BASELINES[: 4 if problem.is_pooled else None]:
        run = simulate(cluster, Workload(problem.jobs), BaselineScheduler(name, cluster, options))
        end, starts, cells = run.metrics.window[1], list[int](), list[list[tuple[int, int, int]]]()
        pods: dict[str, Counter[tuple[str, int]]] = {job.name: Counter() for job in problem.jobs}
        for fields in (entry.fields for entry in run.log if entry.event == "allocate"):
            pods[fields["application"]][fields["task_group"], places[fields["node"]]] += 1
        for job in run.jobs:
            starts.append(end if job.started is None else job.started)
            groups = [group.name for group in job.application.task_groups]
            if job.started is None:
                end += max(job.job.durations)
                for group, node, count in alone[job.name]:
                    pods[job.name][groups[group], places[node]] += count
            cells.append([(groups.index(group), place, count) for (group, place), count in pods[job.name].items()])
        yield Solution(starts, cells)


def _starts(problem: Problem, solution: Solution) -> Iterator[tuple[str, Start]]:
    """Yield the start of each job, with nodes for the slots of a pool."""
    # For each bin, a heap of (when the slots become free, node, slots).
    free = [[(0, node, slots or 0) for node, slots in sorted(each.slots)] for each in problem.bins]
    for number in sorted(range(len(problem.jobs)), key=solution.starts.__getitem__):
        job, start, pods = problem.jobs[number], solution.starts[number], Counter[tuple[str, str]]()
        for group, place, count in solution.cells[number]:
            name, (only, size) = job.application.task_groups[group].name, problem.bins[place].slots[0]
            if size is None:
                pods[name, only] += count
            while size is not None and count:
                since, node, slots = heapq.heappop(free[place])
                taken = min(slots, count)
                heapq.heappush(free[place], (start + job.durations[group], node, taken))
                if slots > taken:
                    heapq.heappush(free[place], (since, node, slots - taken))
                pods[name, node] += taken
                count -= taken
        yield job.name, Start(start, tuple(Assignment(job.name, *cell, count) for cell, count in sorted(pods.items())))
