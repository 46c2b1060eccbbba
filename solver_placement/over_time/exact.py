"""The CP-SAT model: a start for each job, its pods on each bin, and a cumulative constraint for each capacity."""

from __future__ import annotations

import itertools
import math
import time
from collections.abc import Sequence
from typing import Final

from ortools.sat.python import cp_model

from reference.cluster.node import DEVICE
from solver_placement.effort import Watch
from solver_placement.over_time.problem import Domains, Problem, Solution, Task

MAX_JOBS: Final = 60
_MAX_VARIABLES: Final = 20_000

Demand = tuple[cp_model.IntervalVar, int, "cp_model.IntVar | int"]
"""An interval, the amount for each pod, and the number of pods."""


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
    solver = cp_model.CpSolver()
    solver.parameters.max_time_in_seconds = max(deadline - time.monotonic(), 0)
    solver.parameters.max_deterministic_time = effort
    solver.parameters.num_workers = 1
    solver.parameters.linearization_level = 2  # without cuts, bounds creep up by a millisecond at a time
    solver.parameters.presolve_inclusion_work_limit = 0  # see solver_placement.engine
    status = Watch().solve(solver, model.model)
    is_found = status in (int(cp_model.OPTIMAL), int(cp_model.FEASIBLE))
    return model.read(solver) if is_found else None, status in (int(cp_model.OPTIMAL), int(cp_model.INFEASIBLE))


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
        for capacity, demands in self._demands.values():
            unit = math.gcd(*(amount for _, amount, _ in demands))
            heights = [amount // unit * pods for _, amount, pods in demands]
            self.model.add_cumulative([each[0] for each in demands], heights, capacity // unit)
        self._order_equal_jobs()
        wait = sum(self._starts) - sum(arrivals)
        self.model.add_linear_constraint(wait, -(-least // self._unit), most)
        self.model.minimize(wait)

    def read(self, solver: cp_model.CpSolver) -> Solution:
        return Solution(
            [self._origin + solver.value(start) * self._unit for start in self._starts],
            [[(group, b, count) for group, b, pods in job if (count := solver.value(pods))] for job in self._cells],
        )

    def _demand(
        self, key: object, capacity: int, job: int, duration: int, amount: int, pods: cp_model.IntVar | int
    ) -> None:
        if (job, duration) not in self._intervals:
            size = duration // self._unit
            self._intervals[job, duration] = self.model.new_fixed_size_interval_var(self._starts[job], size, "")
        if amount:
            self._demands.setdefault(key, (capacity, []))[1].append((self._intervals[job, duration], amount, pods))

    def _add_job(self, job: int) -> list[tuple[int, int, cp_model.IntVar | int]]:
        problem = self._problem
        for limit, amount, duration in problem.uses(job):
            self._demand(limit, problem.limits[limit], job, duration, amount, 1)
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
            self._demand((place, resource), target.free[resource], job, duration, amount, pods)
        whole, share = divmod(task.on_cards, DEVICE)
        for size, each in ((DEVICE, whole), (share, 1)):
            if target.cards is not None and size and each:
                counts = [self.model.new_int_var(0, min(free // size, most), "") for free in target.cards]
                self.model.add(sum(counts) == each * pods)
                for card, count in enumerate(counts):
                    self._demand((place, "card", card), target.cards[card], job, duration, size, count)
        return pods

    def _in_one_domain(self, cells: Sequence[tuple[int, int, cp_model.IntVar]], domains: Domains) -> None:
        if domains:
            chosen = {each: self.model.new_bool_var("") for each in sorted({domains[place] for _, place, _ in cells})}
            self.model.add_exactly_one(chosen.values())
            for _, place, pods in cells:
                self.model.add(pods == 0).only_enforce_if(~chosen[domains[place]])

    def _order_equal_jobs(self) -> None:
        """Of two jobs that differ only in their arrival, the earlier may as well start first."""
        alike: dict[object, list[tuple[int, int]]] = {}
        for number, (job, gang) in enumerate(zip(self._problem.jobs, self._problem.gangs, strict=True)):
            alike.setdefault((gang, job.durations), []).append((job.arrival, number))
        for jobs in alike.values():
            for (_, first), (_, second) in itertools.pairwise(sorted(jobs)):
                self.model.add(self._starts[first] <= self._starts[second])
