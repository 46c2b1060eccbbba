"""Evaluates an expression about any elements in the explored states of small machines.

A guess such as ``held[j] <= need[j]`` is about any job ``j``. Its *scope* is the symbols for such elements, here
``(j,)``. To test it on 100 states of a machine with two jobs, it is evaluated in 200 *rows*: each state, with each
choice of elements for the scope.
"""

import itertools
from collections.abc import Iterator, Sequence
from typing import NamedTuple

import numpy as np

from model.export.columns import Column, Columns
from model.language import Expr, Machine, Sort
from model.parameters.smt.terms import (
    TRUE,
)
from model.prove.any_size.search.evaluation import Evaluator, distinct

Samples = Sequence[tuple[Machine, Column]]
"""States of some machines: raw values, shape (states, cells)."""

BoundSymbols = tuple[Sort, ...]


class Rows(NamedTuple):
    """Some ``states`` of one machine, with one choice of ``elements``: the position of each symbol, by its uid."""

    evaluator: Columns
    states: Column
    elements: dict[int, int]

    def values(self, expr: Expr) -> Column:
        """The value of ``expr`` in each state."""
        return self.evaluator.value(expr, self.states, self.elements)


def values_in(expr: Expr, scope: BoundSymbols, samples: Samples) -> Column:
    """The values of ``expr`` in all sample states, for all elements of ``scope``."""
    return np.concatenate([rows.values(expr) for rows in _all_rows(scope, samples)])


def distinct_rows(exprs: Sequence[Expr], scope: BoundSymbols, samples: Samples) -> list[Rows]:
    """The rows that differ in ``exprs``. They are few, and say as much as all about what is made of ``exprs``."""
    seen: set[bytes] = set()
    found = []
    for rows in _all_rows(scope, samples):
        table = np.stack([rows.values(expr) for expr in (TRUE, *exprs)])  # TRUE, because ``exprs`` may be empty
        state_by_values = {table[:, state].tobytes(): state for state in distinct(table)}
        new = [state for values, state in state_by_values.items() if values not in seen]
        if new:
            found.append(rows._replace(states=rows.states[new]))
            seen.update(state_by_values)
    return found


def _all_rows(scope: BoundSymbols, samples: Samples) -> Iterator[Rows]:
    for machine, states in samples:
        evaluator = Evaluator(machine)
        for positions in itertools.product(*(machine.values(symbol.domain) for symbol in scope)):
            elements = {symbol.uid: position for symbol, position in zip(scope, positions, strict=True)}
            yield Rows(evaluator, states, elements)
