"""A lower bound on the total wait, by Lagrangian relaxation of the limits.

Give each limit a price in each interval of time. Every job then picks the start that minimises its wait plus its rent.
The sum, less the rent of the whole capacity, is a bound for any prices of 0 or more. The volume algorithm (Barahona and
Anbil, 2000) improves the prices, on intervals that are halved from stage to stage.
"""

# float: prices only give a bound, from which more than the rounding error is subtracted

import math
import time
from collections.abc import Sequence
from typing import Final

import numpy as np
import numpy.typing as npt

from solver_placement.methods.compiled import compiled
from solver_placement.over_time.problem import Problem

Floats = npt.NDArray[np.float64]
Ints = npt.NDArray[np.int64]

_FIRST_INTERVALS: Final = 64
_MAX_LIMITS: Final = 24
_ROUNDS: Final = 300
_ROUNDING: Final = 2.0**-48
"""32 times the relative error of one operation."""


@compiled("f8(f8[::1], f8[:, ::1], f8[::1], i8[::1], i8[::1], f8[::1], f8[::1], f8[::1])")
def _cheapest_starts(
    grid: Floats,
    prices: Floats,
    arrivals: Floats,
    first: Ints,
    limits: Ints,
    shares: Floats,
    lengths: Floats,
    out: Floats,
) -> float:
    """Return the sum of the least costs. A cost is linear between the starts at which a use meets the grid.

    The last entry of ``grid`` is infinite, and the last interval is free. Times are whole, and so exact.
    """
    rent = np.zeros(prices.shape)
    for limit in range(len(prices)):
        for i in range(1, prices.shape[1]):
            rent[limit, i] = rent[limit, i - 1] + prices[limit, i - 1] * (grid[i] - grid[i - 1])
    total, ends = 0.0, np.zeros(len(limits), np.int64)
    for job in range(len(arrivals)):
        start = out[job] = arrivals[job]
        i, best = np.searchsorted(grid, start, side="right") - 1, np.inf
        for use in range(first[job], first[job + 1]):
            ends[use] = np.searchsorted(grid, start + lengths[use], side="right") - 1
        while start - arrivals[job] < best:
            cost, following = start - arrivals[job], grid[i + 1]
            for use in range(first[job], first[job + 1]):
                limit, end = limits[use], start + lengths[use]
                k = ends[use] = ends[use] + (grid[ends[use] + 1] <= end)
                until_end = rent[limit, k] + prices[limit, k] * (end - grid[k])
                cost += shares[use] * (until_end - rent[limit, i] - prices[limit, i] * (start - grid[i]))
                following = min(following, grid[k + 1] - lengths[use])
            if cost < best:
                best, out[job] = cost, start
            start = following
            i += grid[i + 1] <= start
        total += best
    return total


class _Relaxation:
    """A use takes a share of its limit, so a price is the cost of losing the whole limit for a millisecond."""

    def __init__(self, problem: Problem) -> None:
        rows = [(job, *use) for job in range(len(problem.jobs)) for use in problem.uses(job)]
        jobs, limits = (np.array([row[k] for row in rows], dtype=np.int64) for k in (0, 1))
        shares = np.array([amount / problem.limits[limit] for _, limit, amount, _ in rows])
        lengths = np.array([row[3] for row in rows], dtype=np.float64)
        busiest = np.argsort(-np.bincount(limits, shares * lengths), kind="stable")[:_MAX_LIMITS]
        kept = np.isin(limits, busiest)
        self.count = len(busiest)
        self._jobs, self._shares, self._lengths = jobs[kept], shares[kept], lengths[kept]
        self._limits = np.searchsorted(np.sort(busiest), limits[kept])
        self.arrivals = np.array([job.arrival for job in problem.jobs], dtype=np.float64)
        self._first = np.searchsorted(self._jobs, np.arange(len(problem.jobs) + 1))

    def events(self, starts: Floats) -> Floats:
        return np.unique(np.concatenate([self.arrivals, starts[self._jobs] + self._lengths]))

    def evaluate(self, grid: Floats, prices: Floats) -> tuple[float, Floats]:
        """Return the bound, and by how much each limit is exceeded on average in each interval."""
        starts, padded = np.empty(len(self.arrivals)), np.zeros((self.count, len(grid)))
        padded[:, :-1] = prices  # the kernel needs C order, whatever the order of the prices
        uses = self._first, self._limits, self._shares, self._lengths
        cost = _cheapest_starts(np.append(grid, np.inf), padded, self.arrivals, *uses, starts)
        rent = float((prices * np.diff(grid)).sum())
        # A rent is a sum of len(grid) terms and at most ``rent``. The cost is a sum over the uses.
        error = _ROUNDING * (len(grid) * rent * (self._shares.sum() + self.count) + len(self._shares) * cost)
        return cost - rent - error, self.load(grid, starts) - 1

    def load(self, grid: Floats, starts: Floats) -> Floats:
        """Return the mean share of each limit that is in use in each interval."""
        widths, size = np.diff(grid), self.count * len(grid)
        whole, parts = np.zeros(size), np.zeros(size)
        for times, sign in ((starts[self._jobs], 1), (starts[self._jobs] + self._lengths, -1)):
            i = np.searchsorted(grid, times, side="right") - 1
            cells = self._limits * len(grid) + i
            whole += sign * np.bincount(cells, self._shares, size)
            parts -= sign * np.bincount(cells, self._shares * (times - grid[i]), size)
        load: Floats = (
            whole.reshape(self.count, -1).cumsum(axis=1)[:, :-1] + parts.reshape(self.count, -1)[:, :-1] / widths
        )
        return load


def price_bound(problem: Problem, starts: Sequence[int], deadline: float) -> int:
    """Return a bound in milliseconds. The ``starts`` of a good schedule suggest the intervals and the first prices."""
    if not problem.limits:
        return 0
    relaxation, known = _Relaxation(problem), np.array(starts, dtype=np.float64)
    events, target = relaxation.events(known), float((known - relaxation.arrivals).sum())
    step = 2 ** max(math.ceil(math.log2(len(events) / _FIRST_INTERVALS)), 0)
    grid = np.append(events[:-1:step], events[-1])
    middles = (grid[:-1] + grid[1:]) / 2
    backlog = np.searchsorted(np.sort(relaxation.arrivals), middles) - np.searchsorted(np.sort(known), middles)
    load = relaxation.load(grid, known)
    prices, best = backlog * (load >= load.max(axis=0)) / 2, 0.0
    while True:
        value, prices = _ascend(relaxation, grid, prices, target, deadline)
        best = max(best, value)
        if step == 1 or time.monotonic() >= deadline:
            return math.ceil(best)
        step //= 2
        coarse, grid = grid, np.append(events[:-1:step], events[-1])
        prices = prices[:, np.searchsorted(coarse, grid[:-1], side="right") - 1]


def _ascend(
    relaxation: _Relaxation, grid: Floats, prices: Floats, target: float, deadline: float
) -> tuple[float, Floats]:
    widths, factor, misses = np.diff(grid), 0.1, 0
    best, direction = relaxation.evaluate(grid, prices)
    for _ in range(_ROUNDS):
        # High prices may change more than low ones.
        move = np.where((prices > 0) | (direction > 0), direction, 0) * (prices + 1)
        norm = float((move * direction * widths).sum())
        if norm <= 0 or time.monotonic() >= deadline:
            break
        trial = np.maximum(prices + factor * (target - best) / norm * move, 0)
        value, excess = relaxation.evaluate(grid, trial)
        direction = 0.9 * direction + 0.1 * excess
        if value > best:
            best, prices, factor, misses = value, trial, min(factor * 1.1, 2), 0
        elif (misses := misses + 1) % 5 == 0:
            factor *= 0.66
    return best, prices
