"""Evaluates an expression in many states at once, with numpy."""

import functools
import itertools
from collections.abc import Mapping
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.language import Const, Expr, Ite, Lookup, Machine, Op, Quantified, Read, Symbol
from model.language.terms.expressions import Let
from model.language.terms.listed import bound_values
from model.semantics import Semantics

Column = NDArray[np.int64]

OPERATORS: Final[Mapping[str, np.ufunc]] = {
    "+": np.add,
    "-": np.subtract,
    "*": np.multiply,
    "//": np.floor_divide,
    "%": np.mod,
    "==": np.equal,
    "!=": np.not_equal,
    "<": np.less,
    "<=": np.less_equal,
    ">": np.greater,
    ">=": np.greater_equal,
    "&": np.bitwise_and,
    "|": np.bitwise_or,
    "=>": np.less_equal,
}
FOLDS: Final[Mapping[str, np.ufunc]] = {
    "sum": np.add,
    "count": np.add,
    "all": np.bitwise_and,
    "any": np.bitwise_or,
    "min": np.minimum,
    "max": np.maximum,
}


class Columns:
    """Evaluates expressions of one machine on raw states of shape (n, cells), cells as in ``machine.cells()``."""

    def __init__(self, machine: Machine) -> None:
        self._machine: Final = machine
        self._tables: Final = {table.name: table for table in machine.tables}
        self._index: Final = {(c.variable.name, c.indices): i for i, c in enumerate(machine.cells())}

    def value(self, expr: Expr, states: Column, env: Mapping[int, int]) -> Column:
        """The raw value in each state: shape (n,). ``env`` has the raw values of free symbols by uid."""
        match expr:
            case Const(raw=raw):
                return np.full(len(states), raw, np.int64)
            case Symbol(uid=uid):
                return np.full(len(states), env[uid], np.int64)
            case Read(variable=variable, indices=indices):
                return states[:, self._index[variable.name, self._position(indices, env)]]
            case Lookup(table=table, indices=indices):
                return np.full(
                    len(states), self._tables.get(table.name, table).values[self._position(indices, env)], np.int64
                )
            case Ite(condition=c, then=t, otherwise=e):
                test, then, otherwise = (self.value(x, states, env) for x in (c, t, e))
                return np.where(test != 0, then, otherwise)
            case Op(op="~", args=(arg,)):
                return 1 - self.value(arg, states, env)
            case Op(op=op, args=(left, right)):
                return np.asarray(
                    OPERATORS[op](self.value(left, states, env), self.value(right, states, env)), np.int64
                )
            case Quantified(kind=kind, symbols=symbols, body=body):
                ranges = bound_values(self._machine, expr)
                uids = [s.uid for s in symbols]
                parts = (
                    self.value(body, states, {**env, **dict(zip(uids, values, strict=True))})
                    for values in itertools.product(*ranges)
                )
                return functools.reduce(lambda a, b: FOLDS[kind](a, b).astype(np.int64), parts)
            case Let(definition=definition) if definition.is_encoding:
                return self.value(definition.body, states, expr.environment(env))
            case Let():  # the interpreter computes each named value once
                evaluate = Semantics(self._machine).evaluate
                return np.array([evaluate(expr, tuple(row), dict(env)) for row in states.tolist()], np.int64)
        raise TypeError(f"not an expression over one state: {expr!r}")

    @staticmethod
    def _position(indices: tuple[Expr, ...], env: Mapping[int, int]) -> tuple[int, ...]:
        return tuple(env[i.uid] for i in indices if isinstance(i, Symbol))
