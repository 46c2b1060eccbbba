"""Prices and their Lagrangian bound.

Any nonnegative prices give a bound (Farley 1990). They come from floating-point linear programs, but the bound is
computed on integers, so it does not depend on solver tolerances.

Both phases maximise a *score*: the weight or, if a weight of ``at_least`` is required, minus the nodes in use.
"""

# float: prices; they are rounded to the safe side before a bound is computed
import math
from dataclasses import dataclass

from solver_placement.classes.problem import Packing, Problem
from solver_placement.methods.arrays import Arrays, Floats

SCALE = 1 << 80
"""Prices are rounded to multiples of 1 / SCALE. It is a power of two, so scaling a float is exact."""


@dataclass(frozen=True, slots=True)
class Prices:
    """Prices by pod class, by limit, and per unit of weight (1 in the first phase).

    ``nodes[c]`` is the value of a node of class c. The prices are *proven* if no pattern is worth more than its node.
    """

    pods: Floats
    limits: Floats
    weight: float
    nodes: Floats

    def towards(self, other: Prices, share: float) -> Prices:
        """Interpolate towards ``other`` by the fraction ``share``."""
        return Prices(
            self.pods + share * (other.pods - self.pods),
            self.limits + share * (other.limits - self.limits),
            self.weight + share * (other.weight - self.weight),
            self.nodes + share * (other.nodes - self.nodes),
        )

    def gains(self, arrays: Arrays) -> Floats:
        """Return the reduced profit of one gang of each class."""
        return self.weight * arrays.weights - arrays.needs.priced(self.pods) - arrays.uses.priced(self.limits)


def score(problem: Problem, packing: Packing, at_least: int | None) -> float:
    """Return the score of ``packing``, or minus infinity if it is below the required weight."""
    weight = problem.weight(packing)
    return weight if at_least is None else -packing.nodes_used() if weight >= at_least else -math.inf


def lagrangian(problem: Problem, proven: Prices, at_least: int | None) -> tuple[int, list[int]]:
    """Return an upper bound on the score, and the reduced profit of each gang class, both times ``SCALE``."""
    pods = [int(price * SCALE) for price in proven.pods.tolist()]
    per_weight, per_node = (SCALE, 0) if at_least is None else (int(proven.weight * SCALE), SCALE)
    gains = [gang.weight * per_weight - sum(k * pods[t] for t, k in gang.pods) for gang in problem.gangs]
    total = -per_weight * (at_least or 0)
    for row, price in zip(problem.limits, proven.limits.tolist(), strict=True):
        if rounded := int(price * SCALE):
            total += rounded * row.limit
            for g, n in row.uses.items():
                gains[g] -= rounded * n
    total += sum(max(gain, 0) * gang.count for gain, gang in zip(gains, problem.gangs, strict=True))
    for node, worth in zip(problem.nodes, proven.nodes.tolist(), strict=True):
        total += max(math.ceil(worth * SCALE) - per_node, 0) * node.count
    return total, gains


def bound_at(problem: Problem, proven: Prices, at_least: int | None) -> int:
    """Return an upper bound on the score."""
    return lagrangian(problem, proven, at_least)[0] // SCALE
