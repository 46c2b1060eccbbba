"""The linear master: admitted gangs by class, and nodes by known pattern.

Its prices identify useful new patterns (Gilmore and Gomory 1961). They oscillate, so pricing uses a point between them
and the best prices so far (Wentges 1997). A master can cover a part of the cluster, with the other nodes fixed.
"""

# float: the linear master only guides; bounds are computed, and packings checked, on integers
import math
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace

import numpy as np

from solver_placement.classes.problem import Packing
from solver_placement.effort import Effort
from solver_placement.methods.arrays import Column, Floats, Ints
from solver_placement.methods.columns.pricing import Pricing
from solver_placement.methods.linear import Program
from solver_placement.methods.prices import Prices

BUDGETS = (4, 40, 600, 20_000)
"""Tree nodes for each knapsack branch. The next budget is used when one makes no progress."""

EPSILON = 1e-6


class Master:
    """Maximises the score (see ``prices``) on the nodes that are not ``kept``.

    Gang classes that these nodes cannot hold stay as in ``admitted``. The variables are the other classes (``gangs``),
    a penalised shortfall for each pod class that keeps the program feasible, and from index ``first`` the ``columns``.
    ``lower`` and ``upper`` are their bounds. ``proven`` holds the prices of the best bound so far.
    """

    def __init__(
        self, pricing: Pricing, at_least: int | None, kept: Sequence[Column] = (), admitted: Sequence[int] = ()
    ) -> None:
        self.pricing, self.at_least, self.kept = pricing, at_least, kept
        self.arrays = arrays = pricing.arrays
        self.nodes = arrays.nodes - np.bincount(np.array([c for c, _ in kept], np.int64), minlength=len(arrays.nodes))
        self._classes = np.flatnonzero(self.nodes)
        needs, uses = arrays.needs, arrays.uses
        free = needs.priced(arrays.fits[self._classes].sum(axis=0, dtype=np.float64)) > 0
        self._settled = np.where(free, 0, admitted or 0)
        self._room = arrays.limits - uses.times(self._settled)
        # The fixed gangs use up limits, which excludes most ways of gangs that are placed elsewhere.
        most, takes = arrays.gangs.copy(), (uses.value > 0) & ~np.isin(uses.row, uses.row[uses.value < 0])
        if kept:
            np.minimum.at(most, uses.column[takes], self._room[uses.row[takes]] // uses.value[takes])
        free &= most > 0
        self.gangs, self._most = np.flatnonzero(free), most[free]
        self._pods = np.unique(needs.row[free[needs.column]])
        self._stock = arrays.held(kept) - needs.times(self._settled)
        self._weight = int(arrays.weights @ self._settled)
        self._unit, self._cost = (arrays.weight_unit, 0.0) if at_least is None else (1.0, 1.0)
        self._offset = self._weight if at_least is None else -sum(1 for _, pattern in kept if pattern)
        self.program = self._program(free)
        self.first = len(self.gangs) + len(self._pods)
        self.columns: list[Column] = []
        self._known: set[Column] = set()
        self.lower: Floats = np.zeros(self.first)
        self.upper: Floats = np.r_[self._most, np.full(len(self._pods), np.inf)]
        self.proven: Prices | None = None
        self._wanted = self._lacking()

    def _lacking(self) -> Ints:
        """Return the most pods of each class that the gangs can need here under their current bounds."""
        gangs = np.zeros_like(self.arrays.gangs)
        gangs[self.gangs] = self.upper[: len(self.gangs)]
        return (self.arrays.needs.times(gangs) - self._stock).clip(0)

    def _program(self, free: np.ndarray) -> Program:
        """Build the program. Its rows are pod classes, node classes, limits and the required weight."""
        arrays, pods = self.arrays, len(self._pods)
        lacking = max((self.at_least or 0) - self._weight, 0) / arrays.weight_unit
        limits = np.r_[self._stock[self._pods], self.nodes[self._classes], self._room / arrays.limit_units, -lacking]
        program = Program(limits)
        place, weights = np.cumsum(free) - 1, arrays.weights[free] / arrays.weight_unit
        needs, uses = arrays.needs, arrays.uses
        n, u = free[needs.column], free[uses.column]
        scaled = uses.value[u] / arrays.limit_units[uses.row[u]]
        program.add(
            weights * (1 - self._cost),
            self._most,
            (np.searchsorted(self._pods, needs.row[n]), place[needs.column[n]], needs.value[n]),
            (pods + len(self._classes) + uses.row[u], place[uses.column[u]], scaled),
            (np.full(len(weights), len(limits) - 1), place[free], -weights * self._cost),
        )
        penalty = 2 * weights.max(initial=1) if self.at_least is None else 100.0
        program.add(np.full(pods, -penalty), np.full(pods, np.inf), (np.arange(pods), np.arange(pods), -np.ones(pods)))
        return program

    @property
    def value(self) -> float:
        """The score of the last solution."""
        return self.program.value * self._unit + self._offset

    def add(self, columns: Iterable[Column]) -> int:
        """Add the new ``columns`` whose node class is available, and return their number."""
        new = [each for each in dict.fromkeys(columns) if self.nodes[each[0]] and each not in self._known]
        if n := len(new):
            held = self.arrays.patterns(new)
            asked = np.isin(held.row, self._pods)
            self.program.add(
                np.full(n, -self._cost),
                np.full(n, np.inf),
                (np.searchsorted(self._pods, held.row[asked]), held.column[asked], -held.value[asked]),
                (len(self._pods) + np.searchsorted(self._classes, [c for c, _ in new]), np.arange(n), np.ones(n)),
            )
            self.columns += new
            self._known.update(new)
            self.lower, self.upper = np.append(self.lower, np.zeros(n)), np.append(self.upper, np.full(n, np.inf))
        return n

    def restrict(self, lower: Floats, upper: Floats) -> None:
        """Set the bounds of the first variables, and free the rest."""
        lower = np.append(lower, np.zeros(len(self.lower) - len(lower)))
        upper = np.append(upper, np.full(len(self.upper) - len(upper), np.inf))
        changed = np.flatnonzero((lower != self.lower) | (upper != self.upper))
        self.program.bound(changed, lower[changed], upper[changed])
        self.lower, self.upper = lower, upper

    def solve(self, effort: Effort) -> bool:
        """Solve over the known columns, and return whether an optimum was found."""
        before = self.program.work
        solved = self.program.solve(effort)
        self.pricing.work += self.program.work - before
        return solved

    def solve_whole(self, least: float, effort: Effort) -> Floats | None:
        """Briefly search for integer values that score at least ``least``. The master is unusable afterwards."""
        before, upper = self.program.work, self.upper.copy()
        upper[len(self.gangs) : self.first] = 0
        self.restrict(self.lower, upper)
        found = self.program.solve_whole(50, (least - 0.5 - self._offset) / self._unit, effort)
        self.pricing.work += self.program.work - before
        return self.program.primal().round() if found else None

    def prices(self) -> Prices:
        """Return the prices of the last solution."""
        arrays, dual = self.arrays, self.program.dual() * self._unit
        pods, nodes = np.zeros(len(arrays.requests)), np.zeros(len(arrays.nodes))
        a, b = len(self._pods), len(self._pods) + len(self._classes)
        pods[self._pods], nodes[self._classes] = dual[:a], dual[a:b]
        weight = 1.0 if self.at_least is None else dual[-1] / arrays.weight_unit
        return Prices(pods, dual[b:-1] / arrays.limit_units, weight, nodes + self._cost)

    def estimate(self, proven: Prices) -> float:
        """Return the Lagrangian bound in floating point, under the current bounds on gangs."""
        gains, n = proven.gains(self.arrays)[self.gangs], len(self.gangs)
        total = np.maximum(gains * self.lower[:n], gains * self.upper[:n]).sum() + self._offset
        total += proven.pods @ self._stock + proven.limits @ self._room
        total += (proven.nodes - self._cost).clip(0) @ self.nodes
        return float(total - proven.weight * max((self.at_least or 0) - self._weight, 0))

    def price(self, at: Prices, budget: int, effort: Effort, residual: bool = False) -> tuple[Prices | None, int]:
        """Add patterns that are profitable ``at`` these prices. Return the proven prices and the number added.

        The prices are None if the time runs out, or with ``residual``, which prices only the unfixed nodes and pods.
        """
        nodes, wanted = self.nodes.copy(), self._wanted
        if residual:
            fixed = self.used(self.lower)
            np.subtract.at(nodes, np.array([c for c, _ in fixed], np.int64), 1)
            wanted = (self._lacking() - self.arrays.held(fixed)).clip(0)
        classes = np.flatnonzero(nodes > 0).tolist()
        most = 1 + min(int(np.count_nonzero(wanted)), 300) // max(len(classes), 1)
        worths, found = at.nodes + EPSILON * self._unit, []
        for c in classes:
            if effort.left() <= 0:
                return None, 0
            worths[c], patterns = self.pricing.best(c, at.pods, wanted, worths[c], budget, most)
            found += [(c, pattern) for pattern in patterns]
        return None if residual else replace(at, nodes=worths), self.add(found)

    def seed(self, prices: Prices, effort: Effort) -> None:
        """Start from proven ``prices`` and their best patterns."""
        self.proven = prices
        self.price(replace(prices, nodes=np.zeros_like(prices.nodes)), BUDGETS[0], effort)

    def generate(self, effort: Effort, enough: Callable[[float, float], bool], budgets: int = len(BUDGETS)) -> bool:
        """Generate columns until none is profitable or ``enough(value, bound)``. Return whether a solution exists."""
        bound = math.inf if self.proven is None else self.estimate(self.proven)
        level, share = 0, 0.3
        while self.solve(effort):
            prices, added = self.prices(), 0
            while not added:
                if enough(self.value, bound) or bound - self.value < 2 * EPSILON * self._unit * self.nodes.sum():
                    return True
                at = prices if self.proven is None else self.proven.towards(prices, share)
                proven, added = self.price(at, BUDGETS[level], effort)
                if proven is None:
                    return False
                if is_tighter := (estimate := self.estimate(proven)) < bound - EPSILON:
                    self.proven, bound = proven, estimate
                if added:
                    share = max(0.3, share * 0.9)
                elif share < 1:
                    share = min(1.0, share * 2)
                elif level + 1 < budgets:
                    level, share = level + 1, 0.6
                elif not is_tighter:
                    return True
            self._forget(prices)
        return False

    def _forget(self, prices: Prices) -> None:
        """Drop the least profitable columns once there are many, because each one slows every pivot."""
        keep = 3 * (len(self._pods) + len(self._classes)) + 500
        if len(self.columns) > 2 * keep:
            losses = self.losses(prices, self.columns)
            gone = losses > max(np.partition(losses, keep)[keep], 100 * EPSILON * self._unit)
            variables = self.first + np.flatnonzero(gone)
            self.program.remove(variables)
            self.lower, self.upper = np.delete(self.lower, variables), np.delete(self.upper, variables)
            self.columns = [each for each, out in zip(self.columns, gone, strict=True) if not out]
            self._known = set(self.columns)

    def losses(self, prices: Prices, columns: Sequence[Column]) -> Floats:
        """Return the reduced cost of each of ``columns``."""
        return prices.nodes[[c for c, _ in columns]] - self.arrays.patterns(columns).priced(prices.pods)

    def used(self, values: Floats) -> list[Column]:
        """Return one column for each whole node in ``values``."""
        counts = (values[self.first :] + 10 * EPSILON).astype(np.int64)
        return [self.columns[i] for i in np.repeat(np.arange(len(counts)), counts).tolist()]

    def admitted(self, values: Floats) -> Ints:
        """Return the gang counts in ``values``, rounded down."""
        gangs: Ints = self._settled.copy()
        gangs[self.gangs] = values[: len(self.gangs)] + 10 * EPSILON
        return gangs

    def packing(self, values: Floats) -> Packing:
        """Return the packing of the whole cluster for ``values``, rounded down."""
        return self.arrays.packing(self.admitted(values), [*self.kept, *self.used(values)])
