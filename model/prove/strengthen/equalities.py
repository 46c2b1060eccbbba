"""Linear equalities that hold in all samples, such as asked + placed + released == size.

The unknowns are numeric cells, and indicators for the values of other cells. The coefficients are the null space of the
samples modulo a prime. Small vectors are kept, and checked exactly against the samples. Later unknowns are expressed by
earlier ones, which keeps the equalities short.
"""

from collections.abc import Callable, Sequence
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.lowering.ground import Graph
from model.lowering.lower import Program
from model.prove.strengthen.samples import States, numbers
from model.results.node import Node

_PRIME: Final = 2**31 - 1
_LARGEST: Final = 64
"""Coefficients beyond it are an accident of the samples."""
_MAX_UNKNOWNS: Final = 24
_FIRST: Final = 1024
_DENOMINATORS: Final = (1, 2, 3)


def equalities(
    program: Program, states: States, tick: Callable[[], None] = lambda: None, terms: Sequence[Node] = ()
) -> list[Node]:
    """The linear equalities that hold in all ``states``, of shape (states, cells). ``tick`` is called regularly and may
    raise to stop the work. ``terms`` are further unknowns."""
    unknowns = [*_unknowns(program), *terms]
    values = numbers(unknowns, states)
    found = (_equality(program.graph, unknowns, v.tolist()) for v in _vectors(values, tick))
    return [node for node in found if node.op != "const"]


def _vectors(values: NDArray[np.int64], tick: Callable[[], None]) -> list[NDArray[np.int64]]:
    """The null space of ``values``, of shape (states, unknowns)."""
    some = values[np.random.default_rng(0).permutation(len(values))[:_FIRST]]
    while True:
        tick()
        vectors = [v for v in map(_small, _null_space(_independent(some))) if v is not None]
        wrong = {int(np.argmax(off)) for off in ((values @ v) != 0 for v in vectors) if off.any()}
        if not wrong:
            return vectors
        # Add the states that refute a vector.
        some = np.concatenate([some, values[sorted(wrong)]])


def _unknowns(program: Program) -> list[Node]:
    """The constant 1 comes first, so that any equality can use it."""
    graph, machine = program.graph, program.machine
    found = [graph.const(1)]
    told_apart = []
    for number, cell in enumerate(machine.cells()):
        domain = cell.variable.domain
        values = machine.values(domain)
        read = graph.cell(number, values, domain is bool)
        if isinstance(domain, range):
            found.append(read)
        elif domain is bool:
            told_apart.append(graph.integer(read))
        else:
            # The last value is implied by the others.
            told_apart += [graph.integer(graph.equal(read, graph.const(value))) for value in values[:-1]]
    return [found[0], *told_apart, *found[1:]]


def _independent(values: NDArray[np.int64]) -> NDArray[np.int64]:
    """The samples as rows in echelon form, modulo the prime; shape (rank, unknowns)."""
    rows = np.unique(values, axis=0) % _PRIME
    echelon: list[NDArray[np.int64]] = []
    for column in range(rows.shape[1]):
        there = np.flatnonzero(rows[:, column])
        if not len(there):
            continue
        pivot = rows[there[0]] * pow(int(rows[there[0], column]), -1, _PRIME) % _PRIME
        for i, known in enumerate(echelon):
            echelon[i] = (known - known[column] * pivot) % _PRIME
        echelon.append(pivot)
        rows[there] = (rows[there] - rows[there, column, None] * pivot) % _PRIME
        rows = rows[rows.any(axis=1)]
        # Elimination makes rows equal.
        if len(rows) > 4 * rows.shape[1]:
            rows = np.unique(rows, axis=0)
    return np.array(echelon, np.int64).reshape(-1, values.shape[1])


def _null_space(echelon: NDArray[np.int64]) -> list[NDArray[np.int64]]:
    """A vector for each dependent unknown, modulo the prime."""
    pivots = [int(np.flatnonzero(row)[0]) for row in echelon]
    found = []
    for column in sorted(set(range(echelon.shape[1])) - set(pivots)):
        vector = np.zeros(echelon.shape[1], np.int64)
        vector[column] = 1
        vector[pivots] = -echelon[:, column] % _PRIME
        found.append(vector)
    return found


def _small(vector: NDArray[np.int64]) -> NDArray[np.int64] | None:
    """The integer coefficients of ``vector``, if they are small and few."""
    if np.count_nonzero(vector) > _MAX_UNKNOWNS:
        return None
    for by in _DENOMINATORS:
        scaled = vector * by % _PRIME
        signed = np.where(scaled > _PRIME // 2, scaled - _PRIME, scaled)
        if np.abs(signed).max() <= _LARGEST:
            return np.asarray(signed)
    return None


def _equality(graph: Graph, unknowns: Sequence[Node], coefficients: Sequence[int]) -> Node:
    """The equation, with positive coefficients on one side and negative ones on the other."""
    sides = [graph.const(0), graph.const(0)]
    for unknown, coefficient in zip(unknowns, coefficients, strict=True):
        if coefficient:
            side = int(coefficient < 0)
            sides[side] = graph.add(sides[side], graph.mul(unknown, graph.const(abs(coefficient))))
    return graph.equal(*sides)
