"""The CP-SAT model: a start for each job, its pods on each bin, and a cumulative constraint for each capacity.

Amounts that are too large for the solver are rounded down, which excludes no schedule. Each solution is checked with
the true amounts. If it overloads a capacity, that overload is ruled out exactly and the search is repeated.
"""

import itertools
import math
import time
from collections.abc import Sequence
from typing import Final, NamedTuple

from ortools.sat.python import cp_model

from reference.cluster.node import DEVICE
from solver_placement.engine import Attempt, Outcome, Run, solve
from solver_placement.over_time.problem import Domains, Problem, Solution, Task
from solver_placement.safe_numbers import max_load

MAX_JOBS: Final = 60
_MAX_VARIABLES: Final = 20_000


class Demand(NamedTuple):
    """``amount`` for each of ``pods``, of which there are at most ``most``, for ``duration`` from a job's start."""

    job: int
    duration: int
    amount: int
    pods: cp_model.IntVar | int
    most: int


def is_small(problem: Problem) -> bool:
    """Return whether CP-SAT has a chance."""
    cells = (1 + len(problem.bins[b].cards or ()) for gang in problem.gangs for task in gang.tasks for b in task.bins)
    return len(problem.jobs) <= MAX_JOBS and sum(cells) <= _MAX_VARIABLES


def solve_exactly(
    problem: Problem, waits: tuple[int, int], deadline: float, effort: float = math.inf
) -> tuple[Solution | None, bool]:
    """Search for the least total wait in the range ``waits``. Return the best solution, and whether that is proved.

    ``effort`` is a limit in CP-SAT's deterministic seconds.
    """
    model = _Model(problem, *waits)
    while True:
        found = solve(model.model, Attempt(max(deadline - time.monotonic(), 0), effort))
        if not found.values:
            return None, found.outcome is Outcome.IMPOSSIBLE
        if not model.forbid_overloads(found):
            return model.read(found), found.outcome is Outcome.OPTIMAL
        effort = max(effort - found.work, 0)


class _Model:
    """Some optimum starts every job at its arrival or at an end, so times are multiples of their common divisor."""

    def __init__(self, problem: Problem, least: int, most: int) -> None:
        self._problem, self.model = problem, cp_model.CpModel()
        jobs = problem.jobs
        self._origin = min(job.arrival for job in jobs)
        self._unit = math.gcd(
            *(job.arrival - self._origin for job in jobs), *(d for job in jobs for d in job.durations)
        )
        arrivals = [(job.arrival - self._origin) // self._unit for job in jobs]
        latest = max(arrivals) + sum(max(job.durations) for job in jobs) // self._unit
        most //= self._unit
        self._starts = [self.model.new_int_var(each, min(each + most, latest), "") for each in arrivals]
        self._demands: dict[object, tuple[int, list[Demand]]] = {}
        self._intervals: dict[tuple[int, int], cp_model.IntervalVar] = {}
        self._cells = [self._add_job(number) for number in range(len(jobs))]
        self._rounded: list[tuple[int, list[Demand]]] = []
        horizon = latest + max(max(job.durations) for job in jobs) // self._unit
        for capacity, demands in self._demands.values():
            self._add_capacity(capacity, demands, max_load(horizon))
        self._order_equal_jobs()
        self._start_at_events(arrivals)
        wait = sum(self._starts) - sum(arrivals)
        self.model.add_linear_constraint(wait, -(-least // self._unit), most)
        self.model.minimize(wait)

    def read(self, found: Run) -> Solution:
        return Solution(
            [self._origin + found.value(start) * self._unit for start in self._starts],
            [[(group, b, count) for group, b, pods in job if (count := found.value(pods))] for job in self._cells],
        )

    def forbid_overloads(self, found: Run) -> bool:
        """Rule out each overload that the rounding has let through. Return whether there was one."""
        starts = [found.value(start) * self._unit for start in self._starts]
        is_overloaded = False
        for capacity, demands in self._rounded:
            placed = [(demand, pods) for demand in demands if (pods := found.value(demand.pods))]
            for now in sorted({starts[demand.job] for demand, _ in placed}):
                running = [(demand, pods) for demand, pods in placed if 0 <= now - starts[demand.job] < demand.duration]
                if sum(demand.amount * pods for demand, pods in running) > capacity:
                    self._fit_or_take_turns(capacity, [demand for demand, _ in running])
                    is_overloaded = True
        return is_overloaded

    def _fit_or_take_turns(self, capacity: int, demands: Sequence[Demand]) -> None:
        """Intervals that overlap in pairs all share an instant. So they fit together, or one ends before another."""
        ways = [self.model.new_bool_var("")]
        self.model.add(sum(demand.amount * demand.pods for demand in demands) <= capacity).only_enforce_if(ways[0])
        for first, second in itertools.permutations(demands, 2):
            if first.job != second.job:
                ways.append(self.model.new_bool_var(""))
                end = self._starts[first.job] + first.duration // self._unit
                self.model.add(end <= self._starts[second.job]).only_enforce_if(ways[-1])
        self.model.add_bool_or(ways)

    def _add_capacity(self, capacity: int, demands: list[Demand], largest: int) -> None:
        """Add a cumulative constraint, in a unit in which its capacity and demands add up to at most ``largest``."""
        unit = math.gcd(*(demand.amount for demand in demands))
        load = (capacity + sum(demand.amount * max(demand.most, 1) for demand in demands)) // unit
        if load > largest:
            unit <<= (load // max(largest, 1)).bit_length()
            self._rounded.append((capacity, demands))
        intervals = [self._intervals[demand.job, demand.duration] for demand in demands]
        heights = [demand.amount // unit * demand.pods for demand in demands]
        self.model.add_cumulative(intervals, heights, capacity // unit)

    def _demand(self, key: object, capacity: int, demand: Demand) -> None:
        if (demand.job, demand.duration) not in self._intervals:
            interval = self.model.new_fixed_size_interval_var(
                self._starts[demand.job], demand.duration // self._unit, ""
            )
            self._intervals[demand.job, demand.duration] = interval
        if demand.amount:
            self._demands.setdefault(key, (capacity, []))[1].append(demand)

    def _add_job(self, job: int) -> list[tuple[int, int, cp_model.IntVar | int]]:
        problem = self._problem
        for limit, amount, duration in problem.uses(job):
            self._demand(limit, problem.limits[limit], Demand(job, duration, amount, pods=1, most=1))
        if problem.is_pooled and len(problem.jobs) > 1:
            return [(task.group, 0, task.count) for task in problem.gangs[job].tasks]
        cells: list[tuple[int, int, cp_model.IntVar]] = []
        for task in problem.gangs[job].tasks:
            own = [(task.group, place, self._add_cell(job, task, place)) for place in task.bins]
            self.model.add(sum(pods for _, _, pods in own) == task.count)
            self._in_one_domain(own, task.domains)
            cells += own
        self._in_one_domain(cells, problem.gangs[job].domains)
        return list(cells)

    def _add_cell(self, job: int, task: Task, place: int) -> cp_model.IntVar:
        target, duration = self._problem.bins[place], self._problem.jobs[job].durations[task.group]
        most = min(task.count, *(free // each for free, each in zip(target.free, task.request, strict=True) if each))
        pods = self.model.new_int_var(0, most, "")
        for resource, amount in enumerate(task.request):
            self._demand((place, resource), target.free[resource], Demand(job, duration, amount, pods, most))
        whole, share = divmod(task.on_cards, DEVICE)
        for size, each in ((DEVICE, whole), (share, 1)):
            if target.cards is not None and size and each:
                counts = [self.model.new_int_var(0, min(free // size, most), "") for free in target.cards]
                self.model.add(sum(counts) == each * pods)
                for card, count in enumerate(counts):
                    self._demand((place, "card", card), target.cards[card], Demand(job, duration, size, count, most))
        return pods

    def _in_one_domain(self, cells: Sequence[tuple[int, int, cp_model.IntVar]], domains: Domains) -> None:
        if domains:
            chosen = {each: self.model.new_bool_var("") for each in sorted({domains[place] for _, place, _ in cells})}
            self.model.add_exactly_one(chosen.values())
            for _, place, pods in cells:
                self.model.add(pods == 0).only_enforce_if(~chosen[domains[place]])

    def _start_at_events(self, arrivals: Sequence[int]) -> None:
        """Choose the arrival or the end at which each job starts. The solver would otherwise try each millisecond."""
        for job, start in enumerate(self._starts):
            ends = [self._starts[other] + length // self._unit for other, length in self._intervals if other != job]
            chosen = [self.model.new_bool_var("") for _ in range(len(ends) + 1)]
            for event, is_chosen in zip((arrivals[job], *ends), chosen, strict=True):
                self.model.add(start == event).only_enforce_if(is_chosen)
            self.model.add_bool_or(chosen)

    def _order_equal_jobs(self) -> None:
        """Of two jobs that differ only in their arrival, the earlier may as well start first."""
        alike: dict[object, list[tuple[int, int]]] = {}
        for number, (job, gang) in enumerate(zip(self._problem.jobs, self._problem.gangs, strict=True)):
            alike.setdefault((gang, job.durations), []).append((job.arrival, number))
        for jobs in alike.values():
            for (_, first), (_, second) in itertools.pairwise(sorted(jobs)):
                self.model.add(self._starts[first] <= self._starts[second])
