"""Diving: an integer solution from the linear master, by rounding a few variables at a time and pricing again.

Gangs of several pods are rounded first, the largest first, then patterns, then single pods, which fill what is left.
New patterns are generated for the nodes and pods that remain. A rounding that puts the target out of reach is taken
back and another one tried, a limited number of times.
"""

# float: a linear program whose solution is only rounded; every packing is checked on integers
from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import islice

import numpy as np

from solver_placement.engine import Effort
from solver_placement.methods.arrays import Floats
from solver_placement.methods.columns.master import BUDGETS, Master

WHOLE = 1e-5
"""A value this near to an integer is one."""

TRIES = 4
"""Roundings tried in one step before the target is lowered."""

PRICINGS = 12
"""Rounds of pricing that may bring the target back in reach."""


def dive(
    master: Master, least: float, chance: np.random.Generator, effort: Effort, gangs_only: bool = False
) -> Floats | None:
    """Integer values of the variables of ``master`` that score ``least`` or more; None where none were found.

    With ``gangs_only``, patterns and single pods may stay fractional. The master's bounds are left as they were.
    """
    before = master.lower, master.upper
    members = master.arrays.needs.priced(np.ones(len(master.arrays.requests)))[master.gangs]
    released = 0.0
    try:
        while master.solve(effort):
            values, tried, target = master.program.primal(), [], math.floor(master.value + WHOLE)
            fixed = master.lower[master.first :]
            if values[len(members) : master.first].sum() > WHOLE and fixed.sum() > released:
                # The patterns fixed since do not hold the gangs that were chosen: choose them again.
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
    """The linear optimum, with new patterns as long as it is below ``target``."""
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
    """Lower and upper bounds to go on with, the most promising first; none where ``values`` are whole."""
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
            # One at a time, the fraction only moves on to the next gang like it: try to settle all of its size.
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
