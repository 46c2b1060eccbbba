"""Branch and bound for the least total wait under the pooled limits. It ignores nodes, so it is exact for one pool.

A beam search adds one job in each layer, and is repeated with a wider beam until it drops nothing that could win. It
solves the last job, then the last two, and so on. Each optimum is a bound in the next problem (Russian doll search).
"""

# float: deadlines in seconds

import time
from collections.abc import Sequence
from typing import Final

import numpy as np

from solver_placement.over_time.partial import BOUND, NEVER, STARTED, STARTS, WAIT, Instance, Ints, expand
from solver_placement.over_time.problem import Problem

_FIRST_WIDTH: Final = 64
_WIDENING: Final = 16
_MAX_CELLS: Final = 24_000_000
"""The size of a layer. Two layers take up to 384 MB."""
_BATCH: Final = 256


def least_pooled_wait(problem: Problem, starts: Sequence[int], deadline: float) -> tuple[int, list[int]]:
    """Return a bound on the total wait of up to 62 jobs, and the best starts found. ``starts`` are the best so far."""
    order = sorted(range(len(starts)), key=lambda job: problem.jobs[job].arrival)
    instance, row_length = _instance(problem, order)
    known, widest = np.array([starts[job] for job in order]), max(_MAX_CELLS // row_length, 1)
    for first in reversed(range(len(order))):
        search, width = _Search(instance, row_length, first, known), min(_FIRST_WIDTH, widest)
        while not search.run(width, deadline):
            if width == widest or time.monotonic() >= deadline:
                return search.bound, list(starts) if first else search.starts[np.argsort(order)].tolist()
            width = min(width * _WIDENING, widest)
        instance.suffix_bounds[first] = search.bound
    return search.bound, search.starts[np.argsort(order)].tolist()


class _Search:
    """The problem of the jobs from ``first`` on, with its best ``starts``, their ``wait``, and a ``bound`` on that."""

    def __init__(self, instance: Instance, row_length: int, first: int, starts: Ints) -> None:
        self._instance, self._layers = instance, len(starts) - first
        self._root = np.zeros((1, row_length), np.int64)
        self._root[0, STARTED] = (1 << first) - 1
        self._root[0, STARTS : STARTS + len(starts)] = instance.arrivals
        self.starts, self.wait = starts, int((starts - instance.arrivals)[first:].sum())
        self.bound = int(instance.suffix_bounds.max())

    def run(self, width: int, deadline: float) -> bool:
        """Search with about ``width`` partial schedules in a layer. Return whether the best wait is proved."""
        rows, least_dropped = self._root, NEVER
        for _ in range(self._layers):
            rows, dropped = self._next_layer(rows, width, deadline)
            least_dropped = min(least_dropped, dropped)
        if len(rows):
            best = rows[rows[:, BOUND].argmin()]
            self.starts, self.wait = best[STARTS : STARTS + len(self.starts)].copy(), int(best[WAIT])
        self.bound = max(self.bound, min(least_dropped, self.wait))
        return self.bound == self.wait

    def _next_layer(self, parents: Ints, width: int, deadline: float) -> tuple[Ints, int]:
        """Return the children of the most promising parents, and the least bound of the other parents."""
        order = np.argsort(parents[:, BOUND], kind="stable")[: np.count_nonzero(parents[:, BOUND] < self.wait)]
        batch = min(width, _BATCH)
        size = min(width + batch * self._layers, len(order) * self._layers)
        rows, buckets, count = np.empty((size, parents.shape[1]), np.int64), np.full(2 * size + 11, -1), 0
        for at in range(0, len(order), batch):
            if count >= width or time.monotonic() >= deadline:
                return rows[:count], int(parents[order[at], BOUND])
            count = expand(self._instance, parents[order[at : at + batch]], rows, buckets, count, self.wait)
        return rows[:count], NEVER


def _instance(problem: Problem, order: Sequence[int]) -> tuple[Instance, int]:
    """Return the arrays for the jobs in this order, and the length of a partial schedule's row."""
    by_job = [sorted(problem.uses(job)) for job in order]
    uses = np.array([use for own in by_job for use in own], np.int64).reshape(-1, 3)
    demands = np.zeros((len(order), len(problem.limits)), np.int64)
    for job, own in enumerate(by_job):
        for limit, amount, _ in own:
            demands[job, limit] += amount
    capacities = np.array(problem.limits, np.int64)
    profiles = np.cumsum([STARTS + len(order), *(2 * np.bincount(uses[:, 0], minlength=len(capacities)) + 2)])
    durations = [[duration for _, _, duration in own] or [1] for own in by_job]
    instance = Instance(
        arrivals=np.array([problem.jobs[job].arrival for job in order]),
        lengths=np.array([max(each) for each in durations]),
        twins=np.array([sum(1 << k for k in range(job) if by_job[k] == own) for job, own in enumerate(by_job)]),
        demands=demands,
        first_use=np.cumsum([0, *map(len, by_job)]),
        uses=uses,
        capacities=capacities,
        profiles=profiles[:-1],
        exclusive=np.array([(job, min(durations[job])) for job in _exclusive_jobs(demands, capacities)]),
        suffix_bounds=np.zeros(len(order), np.int64),
        scratch=np.zeros((2, len(order)), np.int64),
    )
    return instance, int(profiles[-1])


def _exclusive_jobs(demands: Ints, capacities: Ints) -> list[int]:
    """Return jobs of which no two fit together, as a greedy clique."""
    conflicts = np.asarray((demands[:, None] + demands > capacities).any(axis=2))
    clique: list[int] = []
    for job in np.argsort(-conflicts.sum(axis=1), kind="stable").tolist():
        if conflicts[job, clique].all():
            clique.append(job)
    return clique
