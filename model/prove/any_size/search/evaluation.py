"""Evaluates guessed lemmas and ranks in many sample states at once, and charges that work to the search's budget.

A guess nests sums and maps several levels deep, and a plain evaluation repeats the inner ones for every element of the
outer. Here each quantifier is evaluated once for each value of the symbols that it mentions. A part that is the same in
all states, such as an entry of a map, stays one number, and so spares the operand that it makes irrelevant.
"""

import itertools
from collections.abc import Mapping
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray

from model.export.columns import FOLDS, OPERATORS, Column, Columns
from model.language import Const, Expr, Ite, Lookup, Machine, Op, Quantified, Read, Symbol
from model.language.terms.listed import bound_values
from model.language.terms.walking import free_symbols
from model.prove.any_size.search.budget import charge_evaluation

type _Values = Column | int
"""A value for each state, or one for all."""

_MAX_KEPT: Final = 5_000_000
"""Numbers in the remembered columns, which then take 40 MB."""
_DECIDED: Final = {("&", 0): 0, ("|", 1): 1, ("=>", 0): 1, ("*", 0): 0}
"""The result of an operator with this left operand."""


class Evaluator(Columns):
    """`Columns` that remember the quantifiers in the latest states, which must not change."""

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine)
        self._states: Column = np.zeros((0, 0), np.int64)
        self._free: Final[dict[int, tuple[Expr, tuple[int, ...]]]] = {}
        """By the id of a quantifier: itself, so that the id stays its own, and its free symbols."""
        self._known: Final[dict[tuple[int, ...], _Values]] = {}
        self._operations = 0

    def value(self, expr: Expr, states: Column, env: Mapping[int, int]) -> Column:
        if states is not self._states:
            self._states = states
            self._known.clear()
        self._operations = 0
        values = self._values(expr, env)
        charge_evaluation(self._operations, self._operations * len(states))
        return np.full(len(states), values, np.int64) if isinstance(values, int) else values

    def _values(self, expr: Expr, env: Mapping[int, int]) -> _Values:
        self._operations += 1
        if isinstance(expr, Op):
            left = self._values(expr.args[0], env)
            if expr.op == "~":
                return 1 - left
            if isinstance(left, int) and (expr.op, left) in _DECIDED:
                return _DECIDED[expr.op, left]
            return _apply(OPERATORS[expr.op], left, self._values(expr.args[1], env))
        if isinstance(expr, Read):
            return self._states[:, self._index[expr.variable.name, self._position(expr.indices, env)]]
        if isinstance(expr, Lookup):
            return int(self._tables.get(expr.table.name, expr.table).values[self._position(expr.indices, env)])
        if isinstance(expr, Const):
            return int(expr.raw)
        if isinstance(expr, Symbol):
            return int(env[expr.uid])
        if isinstance(expr, Ite):
            test = self._values(expr.condition, env)
            if isinstance(test, int):
                return self._values(expr.then if test else expr.otherwise, env)
            return np.where(test, self._values(expr.then, env), self._values(expr.otherwise, env))
        if isinstance(expr, Quantified):
            return self._remembered(expr, env)
        return Columns(self._machine).value(expr, self._states, env)

    def _remembered(self, expr: Quantified, env: Mapping[int, int]) -> _Values:
        if id(expr) not in self._free:
            self._free[id(expr)] = expr, tuple(symbol.uid for symbol in free_symbols(expr))
        key = (id(expr), *(env[uid] for uid in self._free[id(expr)][1]))
        if (values := self._known.get(key)) is None:
            values = self._folded(expr, env)
            if len(self._known) * len(self._states) > _MAX_KEPT:
                self._known.clear()
            self._known[key] = values
        return values

    def _folded(self, expr: Quantified, env: Mapping[int, int]) -> _Values:
        uids = [symbol.uid for symbol in expr.symbols]
        choices = itertools.product(*bound_values(self._machine, expr))
        terms = (self._values(expr.body, {**env, **dict(zip(uids, choice, strict=True))}) for choice in choices)
        result = next(terms)
        for term in terms:
            result = _apply(FOLDS[expr.kind], result, term)
        return result


def _apply(operator: np.ufunc, left: _Values, right: _Values) -> _Values:
    result = operator(left, right)
    return np.asarray(result, np.int64) if result.ndim else int(result)


def distinct(table: NDArray[Any]) -> NDArray[Any]:
    """The indices of the distinct columns of ``table``, in the arbitrary order of their hashes.

    The hash is a random linear combination. A collision loses a sample, which can only lead to a worse guess.
    """
    factors = np.random.default_rng(0).integers(2**62, size=len(table))
    return np.unique(np.einsum("i,ij->j", factors, table), return_index=True)[1]
