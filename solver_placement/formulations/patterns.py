"""The exact model over patterns: the number of nodes of each class that hold each maximal pattern.

This model has no symmetry. Surplus pods are allowed, so maximal patterns suffice for both objectives.
"""

from collections.abc import Sequence

import numpy as np
import numpy.typing as npt
from ortools.sat.python import cp_model

from reference.cluster.cards import GaveUp
from solver_placement.classes.neighbours import Numbers
from solver_placement.classes.packings import fits_devices, packing_of, trimmed
from solver_placement.classes.problem import NodeClass, Packing, Pattern, Problem
from solver_placement.engine import TightModel
from solver_placement.formulations.cpsat import LinearExpr, add_gangs, demand_of, weight_of
from solver_placement.safe_numbers import set_hint

MAX_CLASSES = 500
"""The most pod classes for which a node's patterns are listed."""


def maximal_patterns(problem: Problem, node: NodeClass, most: int) -> list[Pattern] | None:
    """Return the maximal patterns of ``node``, or None if that takes more than ``most`` steps."""
    classes = [t for t, fit in enumerate(node.fits) if fit]
    if len(classes) > MAX_CLASSES:
        return None
    # Large pods first narrow the tree early.
    classes.sort(key=lambda t: (node.fits[t], problem.pods[t].request))
    on_devices = _use_of_devices(problem, node, classes)
    known: dict[tuple[int, ...], bool] = {}
    counts, free = np.zeros((1, len(classes)), np.int64), np.array([node.free], np.int64)

    def room(i: int, limit: int) -> Numbers:
        """Return how many more pods of the i-th class each partial pattern takes, up to ``limit``."""
        request = np.array(problem.pods[classes[i]].request, np.int64)
        found: Numbers = (free[:, request > 0] // request[request > 0]).min(axis=1, initial=limit)
        found = np.minimum(found, node.fits[classes[i]] - counts[:, i])
        if not on_devices[i].any():
            return found
        rows = np.flatnonzero(found)
        while len(rows):
            trials = counts[rows]
            trials[:, i] += found[rows]
            rows = rows[~fit(trials)]
            found[rows] -= 1
            rows = rows[found[rows] > 0]
        return found

    def fit(trials: Numbers) -> npt.NDArray[np.bool_]:
        """Return which patterns fit the devices. Most differ only in what the devices do not see."""
        answers = []
        for row, use in enumerate(map(tuple, (trials @ on_devices).tolist())):
            if use not in known:
                known[use] = fits_devices(problem, node, list(zip(classes, trials[row].tolist(), strict=True)))
            answers.append(known[use])
        return np.array(answers)

    try:
        for i, t in enumerate(classes):
            most -= len(counts)
            children = room(i, node.fits[t]) + 1
            if sum(children.tolist()) * (len(classes) - i) > most:  # no later level is smaller
                return None
            parents = np.repeat(np.arange(len(counts)), children)
            added = (np.cumsum(children) - 1)[parents] - np.arange(len(parents))  # from the most down to 0
            counts, free = counts[parents], free[parents] - np.outer(added, problem.pods[t].request)
            counts[:, i] = added
        for i in reversed(range(len(classes))):
            is_full = room(i, 1) == 0
            counts, free = counts[is_full], free[is_full]
    except GaveUp:
        return None
    return [tuple(sorted((t, k) for t, k in zip(classes, row, strict=True) if k)) for row in counts.tolist()]


def _use_of_devices(problem: Problem, node: NodeClass, classes: Sequence[int]) -> Numbers:
    """Return a row for each pod class: its whole devices of each resource, and whether it takes each size of share."""
    columns: list[list[int]] = []
    for r, devices in enumerate(node.devices):
        if devices is not None:
            asked = [problem.pods[t].request[r] for t in classes]
            columns.append([amount // devices.size for amount in asked])
            columns += ([amount == share for amount in asked] for share in set(asked) if 0 < share < devices.size)
    return np.array(columns, np.int64).reshape(len(columns), len(classes)).T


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
        self.model: cp_model.CpModel = TightModel()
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
        return trimmed(self.problem, packing_of(gangs, slots))
