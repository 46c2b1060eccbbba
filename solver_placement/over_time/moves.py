"""Compiled ruin and recreate: remove some jobs from the timetable, and enter each again as early as it fits."""

# float: random numbers only choose the moves

from typing import Final

import numpy as np
import numpy.typing as npt

from solver_placement.methods.compiled import compiled
from solver_placement.over_time.timetable import (
    ARRIVAL,
    END,
    FLEXIBLE,
    LENGTH,
    START,
    TABLES,
    TIMETABLE,
    WORK,
    Ints,
    Tables,
    Timetable,
    hold,
    insert,
    segment_at,
)

Seed = npt.NDArray[np.uint64]

EXCHANGE, SHIFT = range(2)
_NEIGHBOURS: Final = 14
_LOOK_BACK: Final = 400
_LONGEST_SHIFT: Final = 1000


@compiled("f8(u8[::1])")
def _random(state: Seed) -> float:
    """Return a number in (0, 1), by Marsaglia's xorshift."""
    state[0] ^= state[0] << np.uint64(13)
    state[0] ^= state[0] >> np.uint64(7)
    state[0] ^= state[0] << np.uint64(17)
    return float((state[0] >> np.uint64(12)) + 0.5) / 2.0**52


@compiled("i8(i8[:, ::1], i8[::1], i8[::1], i8[::1], i8[::1], u8[::1])")
def _exchange(jobs: Ints, areas: Ints, order: Ints, starts: Ints, chosen: Ints, state: Seed) -> int:
    """Choose a job that waits, and jobs near its start and near an earlier time. Return their number."""
    place = int(_random(state) * len(order))
    job = chosen[0] = order[place]
    wait = jobs[job, START] - jobs[job, ARRIVAL]
    if wait == 0:
        return 0
    target = jobs[job, ARRIVAL] + int(wait * max(1.25 * _random(state) ** 0.5 - 0.25, 0))
    near, count, size = segment_at(starts, len(starts), target), 1, 2 + int(_random(state) * _NEIGHBOURS)
    takes_running = _random(state) < 0.5
    for _ in range(8 * size):
        kind, step = _random(state), int((2 * _random(state) - 1) * size * (1 + 2 * _random(state) ** 2))
        if takes_running and kind < 0.7:
            other = order[max(near + size - int(_LOOK_BACK ** _random(state)), 0) % len(order)]
            if jobs[other, START] + jobs[other, LENGTH] <= target:
                continue
        else:
            other = order[min(max((place if kind > 0.6 + 0.2 * takes_running else near) + step, 0), len(order) - 1)]
        is_new = areas[other] > areas[job] // 5 or _random(state) < 0.2  # small jobs are seldom in the way
        for k in range(count):
            is_new &= chosen[k] != other
        chosen[count] = other
        count += is_new
        if count > size:
            break
    by_area, keys = _random(state) < 0.4, np.empty(count)
    for k in range(count):
        keys[k] = areas[chosen[k]] * 5 ** _random(state) if by_area else jobs[chosen[k], START]
    if _random(state) < 0.5:
        keys[0] = -1
    elif not by_area:
        keys[0] = target
    for last in range(1, count):  # an insertion sort compiles much faster than NumPy's
        for k in range(last, 0, -1):
            if keys[k] < keys[k - 1]:
                keys[k], keys[k - 1] = keys[k - 1], keys[k]
                chosen[k], chosen[k - 1] = chosen[k - 1], chosen[k]
    return count


@compiled("i8(i8[::1], i8[::1], u8[::1])")
def _shift(order: Ints, chosen: Ints, state: Seed) -> int:
    """Choose a run of jobs in the order of their starts, and move one of them. The others can follow it."""
    first = int(_random(state) * (len(order) - 1))
    distance = min(int(100 ** _random(state)), len(order) - 1 - first)
    count = min(distance + 1 + int(_LONGEST_SHIFT ** (_random(state) ** 0.5)), len(order) - first)
    for k in range(count):
        chosen[k] = order[first + k]
    step = 1 if _random(state) < 0.5 else distance
    for k in range(distance + 1):
        chosen[k] = order[first + (k + step) % (distance + 1)]
    return count


@compiled("void(i8[:, ::1], i8[:, ::1], i8[:, ::1], i8[:, ::1], i8)")
def _copy(jobs: Ints, uses: Ints, to_jobs: Ints, to_uses: Ints, job: int) -> None:
    to_jobs[job, START], to_jobs[job, END] = jobs[job, START], jobs[job, END]
    for use in range(jobs[job, FLEXIBLE], jobs[job, END]):
        for k in range(uses.shape[1]):
            to_uses[use, k] = uses[use, k]


@compiled(f"void({TIMETABLE}, {TABLES}, i8[:, ::1], i8[:, ::1], i8[::1], i8, i8)")
def _recreate(
    table: Timetable, tables: Tables, old_jobs: Ints, old_uses: Ints, chosen: Ints, allowance: int, offset: int
) -> None:
    """Enter the ``chosen`` jobs again. Undo that if their total wait grows by more than ``allowance``."""
    jobs, uses = tables[0], tables[1]
    for k in range(len(chosen) - 1, -1, -1):
        job = chosen[k]
        _copy(jobs, uses, old_jobs, old_uses, job)
        hold(table, jobs, uses, job, -1)
        allowance += jobs[job, START] - jobs[job, ARRIVAL]
    done = 0
    while done < len(chosen) and insert(table, tables, chosen[done], jobs[chosen[done], ARRIVAL] + allowance, offset):
        allowance -= jobs[chosen[done], START] - jobs[chosen[done], ARRIVAL]
        done += 1
    if done < len(chosen):
        for k in range(done - 1, -1, -1):
            hold(table, jobs, uses, chosen[k], -1)
        for job in chosen:
            _copy(old_jobs, old_uses, jobs, uses, job)
            hold(table, jobs, uses, job, 1)


@compiled(f"void({TIMETABLE}, {TABLES}, i8[:, ::1], i8[:, ::1], i8[::1], i8[::1], i8[::1], u8[::1], i8, i8, f8)")
def improve(
    table: Timetable,
    tables: Tables,
    old_jobs: Ints,
    old_uses: Ints,
    areas: Ints,
    order: Ints,
    starts: Ints,
    state: Seed,
    kind: int,
    work: int,
    temperature: float,
) -> None:
    """Anneal with one ``kind`` of move. ``order`` has the jobs by their ``starts``, which may become outdated."""
    counters, chosen = table[3], np.empty(len(order) + 1, np.int64)
    counters[WORK] = 0
    while counters[WORK] < work:
        counters[WORK] += 100
        count = (
            _shift(order, chosen, state) if kind == SHIFT else _exchange(tables[0], areas, order, starts, chosen, state)
        )
        offset = int(_random(state) * len(tables[4])) if _random(state) < 0.3 else 0
        _recreate(table, tables, old_jobs, old_uses, chosen[:count], int(-temperature * np.log(_random(state))), offset)
