"""A bound below the linear one: gangs are whole, and only patterns may be fractional (Benders decomposition).

CP-SAT chooses how many gangs of each class to admit. Of the nodes it knows only cuts: at any proven prices, the
admitted pods are worth no more than all nodes. The linear master then tries to hold that choice. Where it cannot, its
prices are the next cut; where it can, its solution is the best start there is for a dive. Cuts are rounded to the safe
side and CP-SAT computes on integers, so the bound is exact.
"""

# float: prices, rounded to the safe side before they become a cut
from __future__ import annotations

import math
from dataclasses import replace

import numpy as np
from ortools.sat.python import cp_model

from solver_placement.engine import Effort, Outcome, Run, run
from solver_placement.formulations.cpsat import LinearExpr, add_gangs, weight_of
from solver_placement.methods.arrays import Floats, Ints
from solver_placement.methods.columns.master import Master
from solver_placement.methods.prices import SCALE, Prices, lagrangian


class Admissions:
    """The cuts found so far for ``master``, which is of the first phase and the whole cluster."""

    def __init__(self, master: Master) -> None:
        self.master = master
        arrays = master.arrays
        self._cuts = [self._row(asked, free) for asked, free in zip(arrays.requests.T, arrays.free.T, strict=True)]

    def _row(self, pods: Ints, nodes: Ints) -> tuple[list[int], int]:
        """What each gang class takes and what there is, where no node of class c holds more than ``nodes[c]``."""
        arrays, each = self.master.arrays, pods.tolist()
        return [sum(k * each[t] for t, k in gang.pods) for gang in arrays.problem.gangs], int(nodes @ arrays.nodes)

    def _cut(self, proven: Prices) -> tuple[list[int], int]:
        arrays = self.master.arrays
        largest = np.max([proven.nodes @ arrays.nodes, proven.pods @ arrays.needs.times(arrays.gangs), 1])
        scale = 2.0 ** (40 - math.ceil(math.log2(largest)))
        return self._row((proven.pods * scale).astype(np.int64), np.ceil(proven.nodes * scale).astype(np.int64))

    def choose(self, reached: int, bound: int, effort: Effort) -> tuple[int, Run]:
        """A new bound, given a weight ``reached`` and a ``bound``; and the run, whose first values are the gangs."""
        problem, proven = self.master.arrays.problem, self.master.proven
        assert proven is not None
        model = cp_model.CpModel()
        gangs = add_gangs(model, problem)
        # Reduced-cost fixing: a better packing loses less than this against the Lagrangian bound.
        total, gains = lagrangian(problem, proven, None)
        slack = max(total - (reached + 1) * SCALE, 0)
        for count, gang, gain in zip(gangs, problem.gangs, gains, strict=True):
            if gain and (off := slack // abs(gain)) < gang.count:
                model.add(count >= gang.count - off if gain > 0 else count <= off)
        for takes, most in (*self._cuts, self._cut(proven)):
            # a row that could overflow CP-SAT's integers is left out, which only weakens the bound
            if most < sum(n * gang.count for n, gang in zip(takes, problem.gangs, strict=True)) < 2**61:
                model.add(LinearExpr.weighted_sum(gangs, takes) <= most)
        model.add_linear_constraint(weight_of(problem, gangs), reached + 1, bound)
        model.maximize(weight_of(problem, gangs))
        found = run(model, replace(effort, workers=1), maximise=True)
        if found.outcome is Outcome.IMPOSSIBLE:
            return reached, found
        return bound if found.bound is None else min(bound, found.bound), found

    def hold(self, chosen: Run, effort: Effort) -> Floats | None:
        """A linear solution with the ``chosen`` gangs; None, and one more cut, where none was found."""
        master, weight = self.master, chosen.objective - 1e-4
        before, proven = (master.lower[: master.first], master.upper[: master.first]), master.proven
        gangs = np.array(chosen.values, np.float64)[master.gangs]
        master.restrict(gangs, gangs)
        try:
            solved = master.generate(effort, lambda value, bound: value >= weight or 2 * bound < weight + value, 3)
            if solved and master.value >= weight:
                return master.program.primal()
            if master.proven is not None and master.proven is not proven:
                self._cuts.append(self._cut(master.proven))
            return None
        finally:
            master.restrict(*before)
            master.proven = proven
