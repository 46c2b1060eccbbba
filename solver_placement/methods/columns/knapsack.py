"""The pricing problem: a bounded multidimensional knapsack, solved by branch and bound.

Feasibility is decided on integers. The simplex method only proposes row multipliers. A subtree is pruned by the
Lagrangian bound, which is valid for any nonnegative multipliers, widened by ``MARGIN``. Unexplored subtrees count with
their bounds, so the result is valid for any budget.
"""

# float: prices and multipliers; what fits is decided on integers
import numpy as np

from solver_placement.methods.arrays import Floats, Ints
from solver_placement.methods.compiled import compiled, compiled_part

MARGIN = 1e-9
"""Relative widening of a bound. It exceeds the error in a sum of a million doubles."""

DEEPEST = 96
"""The maximum tree depth. Deeper subtrees stay unexplored."""

MAX_WORK = 50_000_000
"""The limit for one call, about half a second. The clock and Ctrl-C are checked only between calls."""

THOROUGH = 100
"""From this budget on, subtrees that can only tighten the bound are searched too."""


@compiled_part
def _read_solution(
    table: Floats, basic: Ints, outside: Ints, most: Ints, n: int, free: Ints, x: Floats, dual: Floats
) -> None:
    """Write the nonzero values of the final tableau to ``x`` and ``dual``."""
    m = len(free)
    for j in range(n):
        v = outside[j]
        if v < 0:
            x[~v] = most[~v]
        elif v >= n and table[m, j] < 0:
            dual[v - n] = -table[m, j] / max(free[v - n], 1)
    for r in range(m):
        v = basic[r]
        if v < 0:
            x[~v] = most[~v] - table[r, n]
        elif v < n:
            x[v] = table[r, n]


@compiled("void(i8[:,::1], f8[::1], i8[::1], i8[::1], i8, i8[::1], f8[:,::1], i8[::1], i8[::1], f8[::1], f8[::1])")
def _simplex(
    sizes: Ints,
    price: Floats,
    items: Ints,
    most: Ints,
    n: int,
    free: Ints,
    table: Floats,
    basic: Ints,
    outside: Ints,
    x: Floats,
    dual: Floats,
) -> None:
    """Bounded primal simplex on a condensed tableau, for the first ``n`` of ``items``. Fills ``x`` and ``dual``.

    Variable j < n is an item, n + r the slack of row r, and ~j the distance of item j from its upper bound.
    """
    m = len(free)
    for r in range(m):
        scale = 1.0 / max(free[r], 1)
        for j in range(n):
            table[r, j] = sizes[items[j], r] * scale
        table[r, n], basic[r], dual[r] = 1.0, n + r, 0.0
    for j in range(n):
        table[m, j], outside[j], x[j] = price[items[j]], j, 0.0
    table[m, n] = 0.0
    for _ in range(4 * (n + m)):
        q, gain = -1, 1e-11
        for j in range(n):
            if table[m, j] > gain:
                q, gain = j, table[m, j]
        if q < 0:
            break
        v = max(outside[q], ~outside[q])
        p, step = -1, float(most[v]) if v < n else 1e30
        for r in range(m):
            a, v = table[r, q], max(basic[r], ~basic[r])
            if a > 1e-9 and table[r, n] < step * a:
                p, step = r, table[r, n] / a
            elif a < -1e-9 and v < n and table[r, n] - most[v] > step * a:
                p, step = r, (table[r, n] - most[v]) / a
        if step >= 1e30:
            break
        if p < 0:
            for r in range(m + 1):
                table[r, n] -= step * table[r, q]
                table[r, q] = -table[r, q]
            outside[q] = ~outside[q]
            continue
        inverse = 1.0 / table[p, q]
        table[p, q] = 1.0
        if inverse < 0:
            table[p, n] -= most[max(basic[p], ~basic[p])]
            table[p, q], basic[p] = -1.0, ~basic[p]
        for j in range(n + 1):
            table[p, j] *= inverse
        for r in range(m + 1):
            a = table[r, q]
            if r != p and a != 0:
                table[r, q] = 0.0
                for j in range(n + 1):
                    table[r, j] -= a * table[p, j]
        basic[p], outside[q] = outside[q], basic[p]
    _read_solution(table, basic, outside, most, n, free, x, dual)


@compiled("i8(i8[:,::1], i8, i8, i8[::1])")
def _room(sizes: Ints, i: int, most: int, free: Ints) -> int:
    """Return how many of item ``i`` fit, up to ``most``."""
    for r in range(len(free)):
        if sizes[i, r] > free[r]:
            return 0
        if sizes[i, r] * most > free[r]:
            most = free[r] // sizes[i, r]
    return most


@compiled("i8(i8[:,::1], f8[::1], i8[::1], i8[::1], i8[::1], i8[::1])")
def _undominated(sizes: Ints, price: Floats, limit: Ints, free: Ints, items: Ints, most: Ints) -> int:
    """List the useful items. An item is dominated by a smaller, more valuable one that cannot run out."""
    useful = np.empty(len(price), np.int64)
    for i in range(len(price)):
        useful[i] = _room(sizes, i, limit[i], free) if price[i] > 0 else 0
    for i in range(len(price)):
        if useful[i] and _room(sizes, i, useful[i] + 1, free) == useful[i]:
            for j in range(len(price)):
                if j != i and useful[j] and price[j] <= price[i]:
                    r = 0
                    while r < len(free) and sizes[i, r] <= sizes[j, r]:
                        r += 1
                    if r == len(free):
                        useful[j] = 0
    n = 0
    for i in range(len(price)):
        if useful[i]:
            items[n], most[n] = i, useful[i]
            n += 1
    return n


@compiled("b1(i8[:,::1], i8[::1], i8[:,::1], i8)")
def _on_devices(shares: Ints, devices: Ints, path: Ints, length: int) -> bool:
    """Whether best-fit decreasing finds devices for the first ``length`` (item, count) of ``path``."""
    free, share = devices.copy(), 1 << 62
    while True:
        last, share, pieces = share, 0, 0
        for level in range(length):
            i = path[level, 0]
            if share < shares[i, 0] < last:
                share, pieces = shares[i, 0], 0
            if shares[i, 0] == share:
                pieces += shares[i, 1] * path[level, 1]
        if not share:
            return True
        for _ in range(pieces):
            tightest = -1
            for d in range(len(free)):
                if free[d] >= share and (tightest < 0 or free[d] < free[tightest]):
                    tightest = d
            if tightest < 0:
                return False
            free[tightest] -= share


@compiled_part
def _write_filling(path: Ints, length: int, found: Ints, row: int) -> None:
    """Sum the first ``length`` (item, count) of ``path`` by item, into a row of ``found``."""
    for j in range(found.shape[1]):
        found[row, j] = 0
    for level in range(length):
        found[row, path[level, 0]] += path[level, 1]


@compiled("Tuple((f8, i8, i8))(i8[:,::1], i8[::1], i8[:,::1], i8[::1], f8[::1], i8[::1], f8, i8, i8[:,::1])")
def knapsack(
    sizes: Ints,
    capacity: Ints,
    shares: Ints,
    devices: Ints,
    price: Floats,
    limit: Ints,
    floor: float,
    budget: int,
    found: Ints,
) -> tuple[float, int, int]:
    """Find fillings worth more than ``floor``: the best of each top-level branch, so that they differ.

    ``sizes`` is items x rows, ``limit`` bounds each item, and ``budget`` is the tree nodes for one branch. Fillings are
    written to the rows of ``found`` until it is full. Returns an upper bound on any filling's value (at least
    ``floor``), the number found, and the work in tableau cells.

    Item i also takes ``shares[i, 0]`` of each of ``shares[i, 1]`` devices, whose free amounts are ``devices``. Fillings
    that best fit cannot arrange on the devices are not returned, but count for the bound.
    """
    total, m = sizes.shape
    items, most = np.empty((DEEPEST, total), np.int64), np.empty((DEEPEST, total), np.int64)
    x, gain = np.empty((DEEPEST, total), np.float64), np.empty((DEEPEST, total), np.float64)
    free, path = np.empty((DEEPEST, m), np.int64), np.empty((DEEPEST, 2), np.int64)
    count, worth, base = np.empty(DEEPEST, np.int64), np.empty(DEEPEST, np.float64), np.empty(DEEPEST, np.float64)
    table, dual = np.empty((m + 1, total + 1), np.float64), np.empty(m, np.float64)
    basic, outside = np.empty(m, np.int64), np.empty(total, np.int64)
    for r in range(m):
        free[0, r] = capacity[r]
    count[0], worth[0] = _undominated(sizes, price, limit, capacity, items[0], most[0]), 0.0
    bound, best, filled, spent, work, d, solve = floor, floor, 0, 0, 0, 0, True
    while d >= 0:
        n = count[d]
        if d == 0:
            filled += best > floor
            best, spent = floor, 0
        if solve:
            work += (n + 4) * (m + 1)
            _simplex(sizes, price, items[d], most[d], n, free[d], table, basic, outside, x[d], dual)
            base[d] = worth[d]
            for r in range(m):
                base[d] += dual[r] * free[d, r]
            for j in range(n):
                cost = 0.0
                for r in range(m):
                    cost += dual[r] * sizes[items[d, j], r]
                gain[d, j] = price[items[d, j]] - cost
        top = base[d]
        for j in range(n):
            top += max(gain[d, j], 0.0) * most[d, j]
        # Reduced-cost fixing; the branch is on the item that carries most of the linear solution.
        kept, pick, share = 0, 0, 0.0
        for j in range(n):
            if most[d, j] and top + min(gain[d, j], 0.0) > best:
                items[d, kept], most[d, kept], x[d, kept], gain[d, kept] = items[d, j], most[d, j], x[d, j], gain[d, j]
                if x[d, j] * price[items[d, j]] > share:
                    pick, share = kept, x[d, j] * price[items[d, j]]
                kept += 1
        count[d] = kept
        if not kept or spent >= budget or work > MAX_WORK or filled == len(found) or d + 1 == DEEPEST:
            if kept:
                bound = max(bound, top)
            d, solve, spent = d - 1, False, max(spent, 1)
            continue
        if share == 0 and not solve:
            solve = True
            continue
        i, k = items[d, pick], min(max(int(x[d, pick] + 1e-9), 1), most[d, pick])
        path[d, 0], path[d, 1], worth[d + 1] = i, k, worth[d] + k * price[i]
        arranged = len(devices) == 0 or _on_devices(shares, devices, path, d + 1)
        if not arranged and budget < THOROUGH:
            bound, most[d, pick], solve = max(bound, top), k - 1, True
            continue
        left = free[d + 1]
        for r in range(m):
            left[r] = free[d, r] - k * sizes[i, r]
        most[d, pick] -= k
        n, top = 0, worth[d + 1]
        for j in range(kept):
            room = _room(sizes, items[d, j], most[d, j], left)
            if room:
                items[d + 1, n], most[d + 1, n] = items[d, j], room
                top += room * price[items[d, j]]
                n += 1
        most[d, pick], x[d, pick], count[d + 1] = k - 1, 0.0, n
        work += kept
        bound = max(bound, worth[d + 1])
        if arranged and worth[d + 1] > best:
            best = worth[d + 1]
            _write_filling(path, d + 1, found, filled)
        solve = top > best
        # The first descent is free, so every branch yields a full node on any budget.
        spent += spent > 0 or not solve
        d += solve
    return bound * (1 + MARGIN), filled, work
