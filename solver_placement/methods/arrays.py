"""A problem as NumPy arrays."""

# float: copies of the counts for linear programs, which only guide
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import chain

import numpy as np
import numpy.typing as npt

from solver_placement.classes.packings import packing_of, trimmed
from solver_placement.classes.problem import Packing, Pattern, Problem

Ints = npt.NDArray[np.int64]
Floats = npt.NDArray[np.float64]
Column = tuple[int, Pattern]
"""A node class and the pattern of one of its nodes."""


@dataclass(frozen=True, slots=True)
class Sparse:
    """A sparse matrix in coordinate format."""

    row: Ints
    column: Ints
    value: Ints
    shape: tuple[int, int]

    @staticmethod
    def of(columns: Sequence[Sequence[tuple[int, int]]], rows: int) -> Sparse:
        """Build a matrix from the (row, value) pairs of each column."""
        entries = np.fromiter(chain.from_iterable(chain.from_iterable(columns)), np.int64).reshape(-1, 2)
        column = np.repeat(np.arange(len(columns)), np.array([len(each) for each in columns], np.int64))
        return Sparse(entries[:, 0], column, entries[:, 1], (rows, len(columns)))

    def times(self, counts: Ints) -> Ints:
        """Return the exact matrix-vector product."""
        total = np.zeros(self.shape[0], np.int64)
        np.add.at(total, self.row, self.value * counts[self.column])
        return total

    def priced(self, prices: Floats) -> Floats:
        """Return each column's value at the given row prices."""
        return np.bincount(self.column, self.value * prices[self.row], self.shape[1]).astype(np.float64)


class Arrays:
    """``needs`` is pod classes x gang classes, ``uses`` limits x gang classes, ``fits`` node classes x pod classes."""

    def __init__(self, problem: Problem) -> None:
        self.problem = problem
        self.requests = np.array([pod.request for pod in problem.pods], np.int64)
        self.free = np.array([node.free for node in problem.nodes], np.int64)
        self.fits = np.array([node.fits for node in problem.nodes], np.int64)
        self.nodes = np.array([node.count for node in problem.nodes], np.int64)
        self.gangs = np.array([gang.count for gang in problem.gangs], np.int64)
        self.weights = np.array([gang.weight for gang in problem.gangs], np.int64)
        self.limits = np.array([row.limit for row in problem.limits], np.int64)
        self.needs = Sparse.of([gang.pods for gang in problem.gangs], len(problem.pods))
        rows: list[list[tuple[int, int]]] = [[] for _ in problem.gangs]
        for i, row in enumerate(problem.limits):
            for g, n in row.uses.items():
                rows[g].append((i, n))
        self.uses = Sparse.of(rows, len(problem.limits))
        # Linear solvers have absolute tolerances, so weights and limits are scaled by these units.
        self.weight_unit = max(1.0, float(self.weights.max()) / 1000)
        self.limit_units = np.array([max([1, *map(abs, row.uses.values())]) for row in problem.limits], np.float64)

    def patterns(self, columns: Iterable[Column]) -> Sparse:
        """Return the matrix of pod classes by ``columns``."""
        return Sparse.of([pattern for _, pattern in columns], len(self.requests))

    def held(self, columns: Sequence[Column]) -> Ints:
        """Return the pods of each class in ``columns``."""
        return self.patterns(columns).times(np.ones(len(columns), np.int64))

    def packing(self, gangs: Ints, columns: Sequence[Column]) -> Packing:
        """Repair a rounded proposal by dropping gangs that lack pods or exceed a limit, lightest first."""
        slots: list[list[dict[int, int]]] = [[] for _ in self.nodes]
        taken = []
        for c, pattern in columns:
            if len(slots[c]) < self.nodes[c]:
                slots[c].append(dict(pattern))
                taken.append((c, pattern))
        gangs = np.clip(gangs, 0, self.gangs)
        rules = ((self.needs, self.held(taken)), (self.uses, self.limits))
        while True:
            violating = np.concatenate([m.column[(m.times(gangs) > most)[m.row] & (m.value > 0)] for m, most in rules])
            violating = violating[gangs[violating] > 0]
            if not len(violating):
                return trimmed(self.problem, packing_of(gangs.tolist(), slots))
            gangs[violating[self.weights[violating].argmin()]] -= 1


def columns_of(packing: Packing) -> list[Column]:
    """Return one column for each node in use."""
    return [(c, pattern) for c, patterns in enumerate(packing.nodes) for pattern in patterns]
