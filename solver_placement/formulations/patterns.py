"""The exact model over patterns: the number of nodes of each class that hold each maximal pattern.

This model has no symmetry. Surplus pods are allowed, so maximal patterns suffice for both objectives.
"""

from __future__ import annotations

import operator
from collections.abc import Sequence

from ortools.sat.python import cp_model

from solver_placement.classes.arrange import GaveUp
from solver_placement.classes.problem import NodeClass, Packing, Pattern, Problem, packing_of
from solver_placement.engine import set_hint
from solver_placement.formulations.cpsat import LinearExpr, add_gangs, demand_of, weight_of

MAX_CLASSES = 500
"""The most pod classes for which a node's patterns are listed."""


def maximal_patterns(problem: Problem, node: NodeClass, most: int) -> list[Pattern] | None:
    """Return the maximal patterns of ``node``, or None if that takes more than ``most`` steps."""
    classes = [t for t, fit in enumerate(node.fits) if fit]
    if len(classes) > MAX_CLASSES:
        return None
    # Large pods first narrow the tree early.
    classes.sort(key=lambda t: (node.fits[t], problem.pods[t].request))
    by_device = any(node.devices)
    smallest_first = [(i, node.fits[t], problem.pods[t].request) for i, t in enumerate(classes)][::-1]
    level: list[tuple[tuple[int, ...], tuple[int, ...]]] = [((), node.free)]

    def fit(counts: Sequence[int]) -> bool:
        return bool(problem.arranged(node, list(zip(classes, counts, strict=False))))

    def is_maximal(counts: tuple[int, ...], free: tuple[int, ...]) -> bool:
        for i, limit, request in smallest_first:
            if counts[i] < limit and all(map(operator.le, request, free)):
                if not by_device or fit((*counts[:i], counts[i] + 1, *counts[i + 1 :])):
                    return False
        return True

    try:
        for i, t in enumerate(classes):
            most -= len(level)
            request, parents, level = problem.pods[t].request, level, []
            asked = [(r, amount) for r, amount in enumerate(request) if amount]
            for counts, free in parents:
                room = min([free[r] // amount for r, amount in asked])
                for k in range(min(room, node.fits[t]), -1, -1):
                    more = (*counts, k)
                    if not by_device or fit(more):
                        left = tuple([f - a * k for a, f in zip(request, free, strict=True)]) if k else free
                        level.append((more, left))
                    if len(level) * (len(classes) - i) > most:  # no later level is smaller
                        return None
        maximal = [counts for counts, free in level if is_maximal(counts, free)]
    except GaveUp:
        return None
    return [tuple(sorted((t, k) for t, k in zip(classes, counts, strict=True) if k)) for counts in maximal]


def all_patterns(problem: Problem, most: int = 20_000) -> list[list[Pattern]] | None:
    """Return the maximal patterns of each node class, or None if there are too many."""
    lists: list[list[Pattern]] = []
    for node in problem.nodes:
        patterns = maximal_patterns(problem, node, most)
        if patterns is None:
            return None
        most -= len(patterns)
        lists.append(patterns)
    return lists


class PatternModel:
    """A count for each of ``patterns[c]``. The model is exact if they include all maximal patterns."""

    def __init__(self, problem: Problem, patterns: Sequence[Sequence[Pattern]]) -> None:
        self.problem = problem
        self.patterns = patterns
        self.model = cp_model.CpModel()
        self.gangs = add_gangs(self.model, problem)
        self.counts: list[list[cp_model.IntVar]] = []
        supply: list[tuple[list[cp_model.IntVar], list[int]]] = [([], []) for _ in problem.pods]
        for c, (node, here) in enumerate(zip(problem.nodes, patterns, strict=True)):
            counts = [self.model.new_int_var(0, node.count, f"nodes{c},{p}") for p in range(len(here))]
            self.model.add(LinearExpr.sum(counts) <= node.count)
            for count, pattern in zip(counts, here, strict=True):
                for t, k in pattern:
                    supply[t][0].append(count)
                    supply[t][1].append(k)
            self.counts.append(counts)
        for (variables, amounts), need in zip(supply, demand_of(problem, self.gangs), strict=True):
            self.model.add(LinearExpr.weighted_sum(variables, amounts) >= need)

    def weight(self) -> cp_model.LinearExprT:
        """Return the weight of the admitted gangs."""
        return weight_of(self.problem, self.gangs)

    def nodes_used(self) -> cp_model.LinearExprT:
        """Return the number of nodes in use."""
        return LinearExpr.sum([count for counts in self.counts for count in counts])

    def hint(self, packing: Packing) -> None:
        """Hint ``packing``, replacing each pattern with the first listed one that covers it."""
        values = dict(zip(self.gangs, packing.gangs, strict=True))
        for here, counts, held in zip(self.patterns, self.counts, packing.nodes, strict=True):
            times = [0] * len(here)
            tables = [dict(p) for p in here]
            for pattern in held:
                cover = (i for i, p in enumerate(tables) if all(p.get(t, 0) >= k for t, k in pattern))
                times[next(cover)] += 1
            values.update(zip(counts, times, strict=True))
        set_hint(self.model, values)

    def read(self, values: Sequence[int]) -> Packing:
        """Convert a solution to a trimmed packing."""
        gangs = [values[v.index] for v in self.gangs]
        slots = [
            [dict(pattern) for pattern, count in zip(here, counts, strict=True) for _ in range(values[count.index])]
            for here, counts in zip(self.patterns, self.counts, strict=True)
        ]
        return self.problem.trim(packing_of(gangs, slots))
