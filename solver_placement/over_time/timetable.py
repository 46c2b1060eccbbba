"""Compiled kernels on a timetable: what is free of each capacity, as a step function of time.

Segment ``i`` begins at ``times[i]``, and its amounts are ``free[rows[i]]``. The columns are the limits, and then the
resources and cards of each bin. A job holds the rows of ``uses`` from ``FIRST`` to ``END``. Those before ``FLEXIBLE``
are its limits, and the others depend on its bins. A row without a column records a count of pods on a bin.
"""

from typing import Final

import numpy as np
import numpy.typing as npt

from solver_placement.methods.compiled import compiled

Ints = npt.NDArray[np.int64]
Timetable = tuple[Ints, Ints, Ints, Ints]
"""``times``, ``rows``, ``free``, and the counters ``SEGMENTS`` and ``WORK``."""
Tables = tuple[Ints, Ints, Ints, Ints, Ints, Ints]
"""``jobs``, ``uses``, ``tasks``, ``domains`` (a row for each task and gang), ``bins``, and a scratch row."""

TIMETABLE: Final = "Tuple((i8[::1], i8[::1], i8[:, ::1], i8[::1]))"
TABLES: Final = "Tuple((i8[:, ::1], i8[:, ::1], i8[:, ::1], i8[:, ::1], i8[:, ::1], i8[::1]))"

SEGMENTS, WORK = range(2)
ARRIVAL, START, LENGTH, FIRST, FLEXIBLE, END, FIRST_TASK, END_TASK, GANG_DOMAINS = range(9)
COLUMN, AMOUNT, DURATION, BIN, GROUP = range(5)
NEEDED: Final = BIN
"""In place of a bin, the use of a limit has the sum of the job's uses of it that last as long."""
COUNT, ON_CARDS, TASK_DURATION, TASK_DOMAINS, TASK_GROUP, REQUEST = range(6)
RESOURCES, CARDS, END_CARDS = range(3)
"""The first columns of a bin. ``CARDS`` is -1 if it pools that resource."""
NEVER: Final = 2**62
_CARD: Final = 1000


@compiled("i8(i8[::1], i8, i8)")
def segment_at(times: Ints, count: int, time: int) -> int:
    """Return the last of the first ``count`` entries that is at most ``time``, or 0."""
    low, high = 0, count
    while high - low > 1:
        middle = (low + high) >> 1
        if times[middle] <= time:
            low = middle
        else:
            high = middle
    return low


@compiled(f"i8({TIMETABLE}, i8)")
def _split(table: Timetable, time: int) -> int:
    times, rows, free, counters = table
    count = counters[SEGMENTS]
    i = segment_at(times, count, time)
    if times[i] == time:
        return i
    spare = rows[count]
    for k in range(np.uint64(count - i - 1)):
        at = np.uint64(count) - np.uint64(k)  # an unsigned index needs no check for wraparound
        times[at], rows[at] = times[at - np.uint64(1)], rows[at - np.uint64(1)]
    times[i + 1], rows[i + 1] = time, spare
    for column in range(free.shape[1]):
        free[spare, column] = free[rows[i], column]
    counters[SEGMENTS] += 1
    counters[WORK] += (count + free.shape[1]) >> 3
    return i + 1


@compiled(f"void({TIMETABLE}, i8)")
def _merge(table: Timetable, i: int) -> None:
    """Join segment ``i`` to an equal one before it, so that a busy period is few segments."""
    times, rows, free, counters = table
    if i == 0:
        return
    spare = rows[i]
    for column in range(free.shape[1]):
        if free[spare, column] != free[rows[i - 1], column]:
            return
    counters[SEGMENTS] -= 1
    for k in range(np.uint64(i), np.uint64(counters[SEGMENTS])):
        at = np.uint64(k)
        times[at], rows[at] = times[at + np.uint64(1)], rows[at + np.uint64(1)]
    rows[counters[SEGMENTS]] = spare


@compiled(f"void({TIMETABLE}, i8[:, ::1], i8[:, ::1], i8, i8)")
def hold(table: Timetable, jobs: Ints, uses: Ints, job: int, sign: int) -> None:
    """Enter a job at its start, or remove it if ``sign`` is -1."""
    _, rows, free, counters = table
    start, use = jobs[job, START], jobs[job, FIRST]
    first = _split(table, start)
    while use < jobs[job, END]:
        duration = uses[use, DURATION]
        end = _split(table, start + duration)
        while use < jobs[job, END] and uses[use, DURATION] == duration:
            column, amount = uses[use, COLUMN], sign * uses[use, AMOUNT]
            for i in range(first, end if column >= 0 else first):
                free[rows[i], column] -= amount
            counters[WORK] += end - first + 20
            use += 1
        _merge(table, end)
    _merge(table, first)


@compiled(f"i8({TIMETABLE}, i8, i8, i8, i8)")
def _least(table: Timetable, column: int, first: int, end: int, needed: int) -> int:
    """Return the least free amount from segment ``first`` until the time ``end``, or any below ``needed``."""
    times, rows, free, counters = table
    least, i = NEVER, first
    while i < counters[SEGMENTS] and times[i] < end and least >= needed:
        least = min(least, free[rows[i], column])
        i += 1
    counters[WORK] += i - first + 5
    return least


@compiled(f"void({TABLES}, i8, i8, i8, i8, i8)")
def _add_use(tables: Tables, job: int, task: int, place: int, column: int, amount: int) -> None:
    jobs, uses, tasks, _, _, taken = tables
    use = jobs[job, END]
    uses[use, COLUMN], uses[use, AMOUNT], uses[use, BIN] = column, amount, place
    uses[use, DURATION], uses[use, GROUP] = tasks[task, TASK_DURATION], tasks[task, TASK_GROUP]
    jobs[job, END] += 1
    if column >= 0:
        taken[column] += amount


@compiled(f"void({TABLES}, i8, i8)")
def _drop_uses(tables: Tables, job: int, end: int) -> None:
    jobs, uses, _, _, _, taken = tables
    for use in range(end, jobs[job, END]):
        taken[uses[use, COLUMN]] -= uses[use, AMOUNT] if uses[use, COLUMN] >= 0 else 0
    jobs[job, END] = end


@compiled("i8(i8[::1], i8, i8)")
def _take_cards(cards: Ints, amount: int, pods: int) -> int:
    """Put up to ``pods`` pods on the fullest cards with room, and return how many fit."""
    for pod in range(pods):
        whole, share = divmod(amount, _CARD)
        best, empty = -1, 0
        for card in range(len(cards)):
            empty += cards[card] == _CARD
            if share and cards[card] >= share and (best < 0 or cards[card] < cards[best]):
                best = card
        if (share and best < 0) or empty < whole + (share > 0 and cards[best] == _CARD):
            return pod
        if share:
            cards[best] -= share
        for card in range(len(cards)):
            if whole and cards[card] == _CARD:
                cards[card], whole = 0, whole - 1
    return pods


@compiled(f"i8({TIMETABLE}, {TABLES}, i8, i8, i8, i8, i8)")
def _fill(table: Timetable, tables: Tables, job: int, task: int, place: int, first: int, pods: int) -> int:
    """Put up to ``pods`` pods of a task on a bin, from the job's start in segment ``first``. Return how many fit."""
    jobs, _, tasks, _, bins, taken = tables
    end, base = jobs[job, START] + tasks[task, TASK_DURATION], bins[place, RESOURCES]
    for resource in range(tasks.shape[1] - REQUEST):
        amount = tasks[task, REQUEST + resource]
        if amount:
            pods = min(pods, (_least(table, base + resource, first, end, amount) - taken[base + resource]) // amount)
            if pods <= 0:
                return 0
    column = bins[place, CARDS]
    if tasks[task, ON_CARDS] and column >= 0:
        before = np.empty(bins[place, END_CARDS] - column, np.int64)
        for card in range(len(before)):
            before[card] = _least(table, column + card, first, end, 1) - taken[column + card]
        after = before.copy()
        pods = _take_cards(after, tasks[task, ON_CARDS], pods)
        for card in range(len(before)):
            if after[card] != before[card]:
                _add_use(tables, job, task, place, column + card, before[card] - after[card])
    if pods:
        _add_use(tables, job, task, place, -1, pods)
        for resource in range(tasks.shape[1] - REQUEST):
            amount = tasks[task, REQUEST + resource]
            if amount:
                _add_use(tables, job, task, place, base + resource, amount * pods)
    return pods


@compiled(f"b1({TIMETABLE}, {TABLES}, i8, i8, i8)")
def _assign(table: Timetable, tables: Tables, job: int, first: int, offset: int) -> bool:
    """Find bins by first fit from bin ``offset`` on. The last column of ``domains`` counts those of its row."""
    jobs, _, tasks, domains, bins, _ = tables
    outer = jobs[job, GANG_DOMAINS]
    for gang_domain in range(domains[outer, -1]):
        left = 0
        for task in range(jobs[job, FIRST_TASK], jobs[job, END_TASK]):
            inner, before, left = tasks[task, TASK_DOMAINS], jobs[job, END], 1
            for domain in range(domains[inner, -1]):
                _drop_uses(tables, job, before)
                left = tasks[task, COUNT]
                for step in range(offset, offset + len(bins)):
                    place = step % len(bins)
                    if left and domains[inner, place] == domain and domains[outer, place] == gang_domain:
                        left -= _fill(table, tables, job, task, place, first, left)
                table[3][WORK] += len(bins)
                if not left:
                    break
            if left:
                break
        end = jobs[job, END]
        _drop_uses(tables, job, jobs[job, FLEXIBLE])  # this also clears the scratch row
        if not left:
            jobs[job, END] = end
            return True
    return False


@compiled(f"b1({TIMETABLE}, {TABLES}, i8, i8, i8)")
def insert(table: Timetable, tables: Tables, job: int, latest: int, offset: int) -> bool:
    """Enter a job at the earliest time at which it fits. Return False if that is after ``latest``."""
    times, rows, free, counters = table
    jobs, uses = tables[0], tables[1]
    start, count = jobs[job, ARRIVAL], counters[SEGMENTS]
    first = segment_at(times, count, start)
    jobs[job, END] = jobs[job, FLEXIBLE]
    while start <= latest:
        tried = start
        for use in range(jobs[job, FIRST], jobs[job, FLEXIBLE]):
            column, amount, duration, i = uses[use, COLUMN], uses[use, NEEDED], uses[use, DURATION], first
            counters[WORK] -= i
            while i < count - 1 and times[i] < start + duration and start <= latest:
                i += 1
                if free[rows[i - 1], column] < amount:
                    first, start = i, times[i]
            counters[WORK] += i
        if start > latest or (start > tried and jobs[job, FLEXIBLE] - jobs[job, FIRST] > 1):
            continue
        jobs[job, START] = start
        if jobs[job, FIRST_TASK] == jobs[job, END_TASK] or _assign(table, tables, job, first, offset):
            hold(table, jobs, uses, job, 1)
            return True
        if first == count - 1:
            break
        first += 1
        start = times[first]
    return False


@compiled(f"b1({TIMETABLE}, {TABLES}, i8, i8[:, ::1])")
def insert_as_given(table: Timetable, tables: Tables, job: int, cells: Ints) -> bool:
    """Enter a job at its start, with ``cells`` of (task, bin, count). Return False if they do not fit."""
    jobs, uses = tables[0], tables[1]
    first = segment_at(table[0], table[3][SEGMENTS], jobs[job, START])
    fits = True
    for use in range(jobs[job, FIRST], jobs[job, FLEXIBLE]):
        end, amount = jobs[job, START] + uses[use, DURATION], uses[use, NEEDED]
        fits &= _least(table, uses[use, COLUMN], first, end, amount) >= amount
    for k in range(len(cells)):
        fits &= _fill(table, tables, job, cells[k, 0], cells[k, 1], first, cells[k, 2]) == cells[k, 2]
    end = jobs[job, END]
    _drop_uses(tables, job, jobs[job, FLEXIBLE])
    if fits:
        jobs[job, END] = end
        hold(table, jobs, uses, job, 1)
    return fits
