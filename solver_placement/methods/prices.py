"""Prices, and the Lagrangian bound that they prove.

Any prices that are not negative give a bound, good ones a sharp one (Farley 1990). They come from linear programs on
floats; the bound is computed from them on integers, so no tolerance of a linear solver is in it.

Both phases maximise a *score*: the weight, or, where ``at_least`` a weight is demanded, minus the nodes in use.
"""

# float: prices; they are rounded to the safe side before a bound is computed
from __future__ import annotations

import math
from dataclasses import dataclass

from solver_placement.classes.problem import Packing, Problem
from solver_placement.methods.arrays import Arrays, Floats

SCALE = 1 << 80
"""Prices are rounded to multiples of 1 / SCALE. A power of two: multiplying a float by it is exact."""


@dataclass(frozen=True, slots=True)
class Prices:
    """Per pod class, per limit, and per unit of weight (1 in the first phase).

    ``nodes[c]`` is what a node of class c is worth. The prices are *proven* if no pattern of it is worth more.
    """

    pods: Floats
    limits: Floats
    weight: float
    nodes: Floats

    def towards(self, other: Prices, share: float) -> Prices:
        """The prices ``share`` of the way to ``other``."""
        return Prices(
            self.pods + share * (other.pods - self.pods),
            self.limits + share * (other.limits - self.limits),
            self.weight + share * (other.weight - self.weight),
            self.nodes + share * (other.nodes - self.nodes),
        )

    def gains(self, arrays: Arrays) -> Floats:
        """What one gang of each class is worth beyond what it pays."""
        return self.weight * arrays.weights - arrays.needs.priced(self.pods) - arrays.uses.priced(self.limits)


def score(problem: Problem, packing: Packing, at_least: int | None) -> float:
    """The score of ``packing``; minus infinity where it lacks the weight demanded."""
    weight = problem.weight(packing)
    return weight if at_least is None else -packing.nodes_used() if weight >= at_least else -math.inf


def lagrangian(problem: Problem, proven: Prices, at_least: int | None) -> tuple[int, list[int]]:
    """A bound on the score of any packing, and the gain of each gang class in it, both times ``SCALE``."""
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
    """No packing has a higher score."""
    return lagrangian(problem, proven, at_least)[0] // SCALE
