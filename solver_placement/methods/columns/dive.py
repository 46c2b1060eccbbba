"""Diving: round a few variables of the linear master at a time, and price again.

Gangs of several pods are rounded first, largest first, then patterns, then single pods. A rounding that makes the
target unreachable is undone, a limited number of times.
"""

# float: a linear program whose solution is only rounded; every packing is checked on integers
import math
from collections.abc import Iterator
from itertools import islice

import numpy as np

from solver_placement.effort import Effort
from solver_placement.methods.arrays import Floats
from solver_placement.methods.columns.master import BUDGETS, Master

WHOLE = 1e-5
"""The integrality tolerance."""

TRIES = 4
"""Roundings tried in one step before the target is lowered."""

PRICINGS = 12
"""Pricing rounds allowed to reach the target again."""


def dive(
    master: Master, least: float, chance: np.random.Generator, effort: Effort, gangs_only: bool = False
) -> Floats | None:
    """Return integer values for ``master`` that score at least ``least``, or None if none were found.

    With ``gangs_only``, patterns and single pods may stay fractional. The master's bounds are restored afterwards.
    """
    before = master.lower, master.upper
    members = master.arrays.needs.priced(np.ones(len(master.arrays.requests)))[master.gangs]
    released = 0.0
    try:
        while master.solve(effort):
            values, tried, target = master.program.primal(), [], math.floor(master.value + WHOLE)
            fixed = master.lower[master.first :]
            if values[len(members) : master.first].sum() > WHOLE and fixed.sum() > released:
                # The fixed patterns cannot hold the chosen gangs, so choose the gangs again.
                released = fixed.sum()
                master.restrict(np.r_[before[0][: master.first], fixed], before[1])
                continue
            if target < least:
                break
            for bounds in islice(_roundings(master, values, members, chance, gangs_only), TRIES):
                master.restrict(*bounds)
                tried.append((_reach(master, target, effort), bounds))
                if tried[-1][0] >= target - WHOLE:
                    break
            if not tried:
                return values
            master.restrict(*max(tried, key=lambda each: each[0])[1])
        return None
    finally:
        master.restrict(*before)


def _reach(master: Master, target: int, effort: Effort) -> float:
    """Return the linear optimum, adding patterns while it is below ``target``."""
    for left in range(PRICINGS, -1, -1):
        if not master.solve(effort):
            return -math.inf
        if master.value >= target - WHOLE or not left:
            break
        if not master.price(master.prices(), BUDGETS[0], effort, residual=True)[1]:
            break
    return master.value


def _roundings(
    master: Master, values: Floats, members: Floats, chance: np.random.Generator, gangs_only: bool
) -> Iterator[tuple[Floats, Floats]]:
    """Yield candidate variable bounds, most promising first, or nothing if ``values`` are integral."""
    lower, upper, whole = master.lower.copy(), master.upper.copy(), np.floor(values + WHOLE)
    parts = values - whole
    gangs = np.flatnonzero(parts[: len(members)] > WHOLE)
    patterns = master.first + np.flatnonzero(parts[master.first :] > WHOLE)
    if (members[gangs] > 1).any() or (len(gangs) and not len(patterns) and not gangs_only):
        if not len(patterns) and members[gangs].max() == 1:
            lower[master.first :] = whole[master.first :]
        g = gangs[(members[gangs] + chance.random(len(gangs))).argmax()]
        large = np.flatnonzero(members * 3 > members[g] * 2)
        if members[g] > 1 and chance.random() < 0.5:
            # Rounding one gang only moves the fraction to a similar gang, so round all of its size.
            raised, lowered = lower.copy(), upper.copy()
            raised[large] = lowered[large] = whole[large] + (parts[large] > chance.uniform(0.4, 1))
            yield raised, lowered
        raised, lowered = lower.copy(), upper.copy()
        raised[g], lowered[g] = whole[g] + 1, whole[g]
        yield from [(raised, upper), (lower, lowered)][:: 1 if chance.random() < parts[g] else -1]
    elif len(patterns) and not gangs_only:
        order = patterns[np.argsort(-parts[patterns] - 0.2 * chance.random(len(patterns)))]
        bold = lower.copy()
        bold[master.first :] = whole[master.first :]
        bold[order[: 1 + len(order) // 40]] += 1
        yield bold, upper
        for j in order:
            raised = lower.copy()
            raised[j] = whole[j] + 1
            yield raised, upper
