"""A lower bound on the total wait, from mean busy times (Goemans, 1997).

A task that runs without a break is busy, on average, half its duration after its start. Treat one limit as a single
machine that may preempt. Serving the smallest area first then gives the least sum of mean busy times.
"""

import heapq
from collections.abc import Sequence
from typing import Final

from solver_placement.over_time.problem import Problem

_BITS: Final = 32


def busy_time_bound(problem: Problem) -> int:
    """Return the best bound that any one limit gives, in milliseconds."""
    by_limit: list[list[tuple[int, int, int]]] = [[] for _ in problem.limits]
    for number, job in enumerate(problem.jobs):
        areas: dict[int, tuple[int, int]] = {}
        for limit, amount, duration in problem.uses(number):
            area, moment = areas.get(limit, (0, 0))
            areas[limit] = area + amount * duration, moment + amount * duration**2
        for limit, (area, moment) in areas.items():
            by_limit[limit].append((job.arrival, area, moment))
    return max([0, *map(_total_wait, by_limit, problem.limits, strict=True)])


def _total_wait(jobs: Sequence[tuple[int, int, int]], capacity: int) -> int:
    """Return a lower bound on the total wait by serving the job of least area first, with preemption.

    ``jobs`` are (arrival, area, twice the area's moment about its start), where area is amount times duration.
    Time is multiplied by ``capacity``, so that it stays an integer.
    """
    coming = sorted(jobs, reverse=True)
    waiting: list[list[int]] = []
    now = total = 0
    while coming or waiting:
        now = now if waiting else max(now, coming[-1][0] * capacity)
        while coming and coming[-1][0] * capacity <= now:
            arrival, area, moment = coming.pop()
            heapq.heappush(waiting, [area, area, -(2 * arrival * area + moment) * capacity])
        first = area, left, _ = waiting[0]
        end = min(now + left, coming[-1][0] * capacity) if coming else now + left
        first[1:] = left - (end - now), first[2] + end**2 - now**2
        now = end
        if not first[1]:
            total += (heapq.heappop(waiting)[2] << _BITS) // (2 * area * capacity)
    return -(-total >> _BITS)
