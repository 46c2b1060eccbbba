"""Tighten the linear bound with integer gang counts and fractional patterns (Benders decomposition).

CP-SAT chooses the gang counts, subject to cuts: at proven prices, the admitted pods are worth no more than all nodes.
The linear master then tries to place that choice. If it fails, its prices give the next cut. Otherwise its solution
starts a dive. Cuts are rounded conservatively and CP-SAT uses integers, so the bound is exact.
"""

# float: prices, rounded to the safe side before they become a cut
import math
from dataclasses import replace

import numpy as np
from ortools.sat.python import cp_model

from solver_placement.attempts import run
from solver_placement.effort import Effort
from solver_placement.engine import Outcome, Run
from solver_placement.formulations.cpsat import LinearExpr, add_gangs, weight_of
from solver_placement.methods.arrays import Floats, Ints
from solver_placement.methods.columns.master import Master
from solver_placement.methods.prices import SCALE, Prices, lagrangian


class Admissions:
    """The cuts for ``master``, which must be the first-phase master of the whole cluster."""

    def __init__(self, master: Master) -> None:
        self.master = master
        arrays = master.arrays
        self._cuts = [self._row(asked, free) for asked, free in zip(arrays.requests.T, arrays.free.T, strict=True)]

    def _row(self, pods: Ints, nodes: Ints) -> tuple[list[int], int]:
        """Return a cut's coefficient for each gang class and its limit, given values of ``pods`` and ``nodes``."""
        arrays, each = self.master.arrays, pods.tolist()
        return [sum(k * each[t] for t, k in gang.pods) for gang in arrays.problem.gangs], int(nodes @ arrays.nodes)

    def _cut(self, proven: Prices) -> tuple[list[int], int]:
        arrays = self.master.arrays
        largest = np.max([proven.nodes @ arrays.nodes, proven.pods @ arrays.needs.times(arrays.gangs), 1])
        scale = 2.0 ** (40 - math.ceil(math.log2(largest)))
        return self._row((proven.pods * scale).astype(np.int64), np.ceil(proven.nodes * scale).astype(np.int64))

    def choose(self, reached: int, bound: int, effort: Effort) -> tuple[int, Run]:
        """Return a new bound above the weight ``reached``, and the run, whose first values are the gang counts."""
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
            # Omitting a row that could overflow 64 bits only weakens the bound.
            if most < sum(n * gang.count for n, gang in zip(takes, problem.gangs, strict=True)) < 2**61:
                model.add(LinearExpr.weighted_sum(gangs, takes) <= most)
        model.add_linear_constraint(weight_of(problem, gangs), reached + 1, bound)
        model.maximize(weight_of(problem, gangs))
        found = run(model, replace(effort, workers=1), maximise=True)
        if found.outcome is Outcome.IMPOSSIBLE:
            return reached, found
        return bound if found.bound is None else min(bound, found.bound), found

    def hold(self, chosen: Run, effort: Effort) -> Floats | None:
        """Return a linear solution with the ``chosen`` gangs. If there is none, add a cut and return None."""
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
