"""Improves a schedule by simulated annealing. This module fills the kernels' arrays and reads them back."""

# float: temperatures and rates of progress, which decide no capacity

import time
from collections.abc import Sequence
from typing import Final

import numpy as np

from solver_placement.over_time import timetable as tt
from solver_placement.over_time.moves import EXCHANGE, SHIFT, improve
from solver_placement.over_time.problem import Problem, Solution

_MAX_CELLS: Final = 40_000_000
_WORK_PER_ROUND: Final = 3_000_000
_TEMPERATURE: Final = 0.02
"""The first temperature, as a share of the mean wait."""


def search(problem: Problem, start: Solution, deadline: float, rounds: int | None = None, bound: int = 0) -> Solution:
    """Return the best solution found by the deadline, or the first whose total wait is ``bound``.

    With a number of ``rounds``, the result is reproducible.
    """
    columns = len(problem.limits) + sum(len(each.free) + len(each.cards or ()) for each in problem.bins)
    tasks = sum(len(gang.tasks) + 1 for gang in problem.gangs)
    if columns * tasks > _MAX_CELLS or time.monotonic() >= deadline:
        return start
    arrays = _Arrays(problem)
    if not arrays.load(start, deadline):
        return start
    jobs, uses = arrays.tables[:2]
    old, best, least = (jobs.copy(), uses.copy()), None, sum(start.starts)
    state, rates = np.array([0x9E3779B97F4A7C15], dtype=np.uint64), [0.0, 0.0]
    began, done, total = time.monotonic(), 0, sum(jobs[:, tt.START].tolist())
    arrivals = sum(job.arrival for job in problem.jobs)
    while (now := time.monotonic()) < deadline and done != rounds and total > arrivals + bound:
        progress = (now - began) / (deadline - began) if rounds is None else done / rounds
        temperature = _TEMPERATURE * (total - arrivals) / len(jobs) * max(1 - 1.1 * progress, 0)
        kind = (EXCHANGE, SHIFT, int(rates[SHIFT] > rates[EXCHANGE]), int(rates[SHIFT] > rates[EXCHANGE]))[done % 4]
        order = np.argsort(jobs[:, tt.START], kind="stable")
        work = _WORK_PER_ROUND + 100 * len(jobs)
        improve(
            arrays.table,
            arrays.tables,
            *old,
            arrays.areas,
            order,
            jobs[order, tt.START],
            state,
            kind,
            work,
            temperature,
        )
        before, total, done = total, sum(jobs[:, tt.START].tolist()), done + 1
        rates[kind] = 0.9 * rates[kind] + 0.1 * (before - total)
        if total < least:
            best, least = (jobs.copy(), uses.copy()), total
    return start if best is None else _solution(problem, *best)


def _solution(problem: Problem, jobs: tt.Ints, uses: tt.Ints) -> Solution:
    if problem.is_pooled:
        cells = [[(task.group, 0, task.count) for task in gang.tasks] for gang in problem.gangs]
    else:
        held = (uses[job[tt.FLEXIBLE] : job[tt.END]].tolist() for job in jobs.tolist())
        cells = [[(u[tt.GROUP], u[tt.BIN], u[tt.AMOUNT]) for u in each if u[tt.COLUMN] < 0] for each in held]
    return Solution(jobs[:, tt.START].tolist(), cells)


def _matrix(rows: Sequence[Sequence[int]], width: int) -> tt.Ints:
    return np.array(rows, dtype=np.int64).reshape(-1, width)


class _Arrays:
    """The problem as `timetable` describes it."""

    def __init__(self, problem: Problem) -> None:
        self._problem = problem
        free, bins = list(problem.limits), list[tuple[int, int, int]]()
        self._has_bins = not problem.is_pooled
        if self._has_bins:
            for each in problem.bins:
                cards = len(free) + len(each.free)
                bins.append((len(free), -1 if each.cards is None else cards, cards + len(each.cards or ())))
                free += (*each.free, *(each.cards or ()))
        self._domains: dict[object, tuple[int, list[int]]] = {}
        self._tasks: list[tuple[int, ...]] = []
        self._uses: list[tuple[int, ...]] = []
        self._most_cards = max(len(each.cards or ()) for each in problem.bins)
        jobs = [self._job(number) for number in range(len(problem.jobs))]
        segments = len(jobs) + sum(len(gang.tasks) for gang in problem.gangs) + 4
        self.table = (
            np.zeros(segments, np.int64),
            np.arange(segments),
            np.zeros((segments, len(free)), np.int64),
            np.array([1, 0]),
        )
        self.table[2][0] = free
        self.tables = (
            _matrix(jobs, tt.GANG_DOMAINS + 1),
            _matrix(self._uses, tt.GROUP + 1),
            _matrix(self._tasks, tt.REQUEST + len(problem.bins[0].free)),
            _matrix([row for _, row in self._domains.values()], len(problem.bins) + 1),
            _matrix(bins, tt.END_CARDS + 1),
            np.zeros(len(free), np.int64),
        )
        shares = ([d * a // problem.limits[limit] for limit, a, d in problem.uses(j)] for j in range(len(jobs)))
        self.areas = np.array([max(each, default=0) + 1 for each in shares], dtype=np.int64)

    def _job(self, number: int) -> tuple[int, ...]:
        job, gang, places = self._problem.jobs[number], self._problem.gangs[number], range(len(self._problem.bins))
        first, first_task = len(self._uses), len(self._tasks)
        own = list(self._problem.uses(number))
        for limit, amount, duration in own:
            needed = sum(other[1] for other in own if other[0] == limit and other[2] >= duration)
            self._uses.append((limit, amount, duration, needed, 0))
        flexible = len(self._uses)
        if self._has_bins:
            for task in gang.tasks:
                row = self._row(task, task.domains, task.bins)
                self._tasks.append(
                    (task.count, task.on_cards, job.durations[task.group], row, task.group, *task.request)
                )
                each = 1 + len(task.request) + (self._most_cards if task.on_cards else 0)
                self._uses += [(0,) * 5] * (min(task.count, len(task.bins)) * each)
        row = self._row(gang, gang.domains, places)
        return job.arrival, 0, max(job.durations), first, flexible, flexible, first_task, len(self._tasks), row

    def _row(self, owner: object, domains: tuple[int, ...], allowed: tuple[int, ...] | range) -> int:
        if owner not in self._domains:
            row = [-1] * len(self._problem.bins)
            for place in allowed:
                row[place] = domains[place] if domains else 0
            self._domains[owner] = len(self._domains), [*row, max(row) + 1]
        return self._domains[owner][0]

    def load(self, solution: Solution, deadline: float) -> bool:
        """Enter the jobs. One whose cards turn out otherwise than in ``solution`` goes where it fits."""
        jobs = self.tables[0]
        jobs[:, tt.START] = solution.starts
        for job in np.argsort(solution.starts, kind="stable").tolist():
            tasks = {task.group: n for n, task in enumerate(self._problem.gangs[job].tasks, jobs[job, tt.FIRST_TASK])}
            cells = [(tasks[group], place, count) for group, place, count in solution.cells[job] if self._has_bins]
            fits = tt.insert_as_given(self.table, self.tables, job, _matrix(cells, 3))
            if not (fits or tt.insert(self.table, self.tables, job, tt.NEVER, 0)) or time.monotonic() >= deadline:
                return False
        return True
