"""Compiled kernels on partial schedules under pooled limits. Jobs are added in the order of their starts.

A partial schedule is one row: the fields below, the start of each job, and a profile for each limit. A profile lists
(end, amount) of the uses, latest first, and ends with a zero. The load only falls after the last start, so a job that
fits at its start fits until its end.
"""

from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from solver_placement.methods.compiled import compiled_for, compiled_part

Ints = npt.NDArray[np.int64]

STARTED, WAIT, BOUND, NOW, NEXT, STARTS = range(6)
"""The jobs that have started as bits, their total wait, a bound on the final wait, the earliest start of another job,
and the next row in its hash bucket. A job that has not started has its earliest start."""
NEVER: Final = 2**62


class Instance(NamedTuple):
    """The jobs in order of arrival, and the limits."""

    arrivals: Ints
    lengths: Ints
    twins: Ints
    """For each job, the bits of the earlier jobs with the same uses."""
    demands: Ints
    """By job and limit."""
    first_use: Ints
    uses: Ints
    """Rows of (limit, amount, duration)."""
    capacities: Ints
    profiles: Ints
    """Where each limit's profile begins in a row."""
    exclusive: Ints
    """Rows of (job, duration), for jobs of which no two run together."""
    suffix_bounds: Ints
    """For each job, a bound on the total wait of that job and all later ones."""
    scratch: Ints


@compiled_part
def _start(instance: Instance, row: Ints, job: int) -> None:
    """Start a job as early as possible, and update the earliest starts of the others."""
    start = row[STARTS + job]
    row[STARTED] |= 1 << job
    row[WAIT] += start - instance.arrivals[job]
    for use in range(instance.first_use[job], instance.first_use[job + 1]):
        at, amount, end = instance.profiles[instance.uses[use, 0]], instance.uses[use, 1], start + instance.uses[use, 2]
        while end > start:
            if row[at] < end:
                row[at], row[at + 1], end, amount = end, amount, row[at], row[at + 1]
            at += 2
        row[at] = 0
    row[NOW] = NEVER
    for other in range(len(instance.arrivals)):
        if not row[STARTED] >> other & 1:
            earliest = max(row[STARTS + other], start)
            for limit in range(len(instance.capacities)):
                at, room = instance.profiles[limit], instance.capacities[limit] - instance.demands[other, limit]
                while row[at] > earliest and row[at + 1] <= room:
                    room -= row[at + 1]
                    at += 2
                earliest = max(earliest, row[at])
            row[STARTS + other] = earliest
            row[NOW] = min(row[NOW], earliest)


@compiled_part
def _exclusive_delay(instance: Instance, row: Ints, end_job: int) -> int:
    """Return how much the exclusive jobs before ``end_job`` delay each other, even with preemption.

    On one machine, serving the shortest remaining time first is optimal.
    """
    releases, left = instance.scratch[0], instance.scratch[1]
    count = delay = now = 0
    for k in range(len(instance.exclusive)):
        job = instance.exclusive[k, 0]
        if job < end_job and not row[STARTED] >> job & 1:
            releases[count], left[count] = row[STARTS + job], instance.exclusive[k, 1]
            delay -= releases[count] + left[count]
            count += 1
    while count:
        shortest, next_release = -1, NEVER
        for k in range(count):
            if releases[k] > now:
                next_release = min(next_release, releases[k])
            elif shortest < 0 or left[k] < left[shortest]:
                shortest = k
        if shortest >= 0 and now + left[shortest] <= next_release:
            now += left[shortest]
            delay += now
            count -= 1
            releases[shortest], left[shortest] = releases[count], left[count]
        else:
            if shortest >= 0:
                left[shortest] -= next_release - now
            now = next_release
    return delay


@compiled_part
def _bound(instance: Instance, row: Ints) -> int:
    """Return a bound on the final wait. Each job waits until its earliest start, and some jobs wait for each other."""
    jobs = suffix = len(instance.arrivals)
    wait = suffix_delay = 0
    for job in range(jobs - 1, -1, -1):
        if not row[STARTED] >> job & 1:
            wait += row[STARTS + job] - instance.arrivals[job]
            if not row[STARTED] >> job and instance.suffix_bounds[job] - wait > suffix_delay:
                suffix, suffix_delay = job, instance.suffix_bounds[job] - wait
    delay = _exclusive_delay(instance, row, jobs)
    if suffix_delay:
        delay = max(delay, suffix_delay + _exclusive_delay(instance, row, suffix))
    return int(row[WAIT] + wait + delay)


@compiled_part
def _dominates(instance: Instance, row: Ints, other: Ints, jobs_left: int) -> bool:
    """Return whether ``row`` can follow any completion of ``other``, at a lag that its lower wait pays for."""
    if row[WAIT] > other[WAIT]:
        return False
    if not jobs_left:
        return True
    lag = (other[WAIT] - row[WAIT]) // jobs_left
    if row[NOW] - lag > other[NOW]:
        return False
    for limit in range(len(instance.profiles)):
        at = other_at = instance.profiles[limit]
        excess = 0
        while row[at] - lag > other[NOW]:
            excess += row[at + 1]
            while other[other_at] >= row[at] - lag:
                excess -= other[other_at + 1]
                other_at += 2
            if excess > 0:
                return False
            at += 2
    return True


@compiled_part
def _enter(instance: Instance, rows: Ints, buckets: Ints, new: int, jobs_left: int) -> bool:
    """Add row ``new`` to the hash table unless it is dominated. The rows that it dominates get the bound NEVER."""
    bucket = rows[new, STARTED] % len(buckets)
    previous, at = new, buckets[bucket]
    rows[new, NEXT] = at
    while at >= 0:
        is_comparable = rows[at, STARTED] == rows[new, STARTED]
        if is_comparable and _dominates(instance, rows[at], rows[new], jobs_left):
            buckets[bucket] = rows[new, NEXT]
            return False
        if is_comparable and _dominates(instance, rows[new], rows[at], jobs_left):
            rows[at, BOUND], rows[previous, NEXT] = NEVER, rows[at, NEXT]
        else:
            previous = at
        at = rows[at, NEXT]
    buckets[bucket] = new
    return True


def _expand(instance: Instance, parents: Ints, rows: Ints, buckets: Ints, count: int, cutoff: int) -> int:
    """Add to the first ``count`` rows each child of the ``parents`` that may beat ``cutoff``. Return the new count."""
    for number in range(len(parents)):
        parent, first_end, waiting = parents[number], NEVER, 0
        for job in range(len(instance.arrivals)):
            if not parent[STARTED] >> job & 1:
                first_end = min(first_end, parent[STARTS + job] + instance.lengths[job])
                waiting += 1
        for job in range(len(instance.arrivals)):
            # A job is not next if an equal one came earlier, or if another can run entirely before it.
            if (
                parent[STARTED] >> job & 1
                or instance.twins[job] & ~parent[STARTED]
                or parent[STARTS + job] >= first_end
            ):
                continue
            child = rows[count]
            for k in range(len(child)):
                child[k] = parent[k]
            _start(instance, child, job)
            child[BOUND] = _bound(instance, child)
            if child[BOUND] < cutoff and _enter(instance, rows, buckets, count, waiting - 1):
                count += 1
    return count


_ROW, _TABLE = np.zeros(2, np.int64), np.zeros((2, 2), np.int64)
_EXAMPLE = Instance(_ROW, _ROW, _ROW, _TABLE, _ROW, _TABLE, _ROW, _ROW, _TABLE, _ROW, _TABLE)
expand = compiled_for(_expand, _EXAMPLE, _TABLE, _TABLE, _ROW, 0, 0)
