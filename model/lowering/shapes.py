"""Recognizes expressions that differ only in the names of their symbols, as two calls of one helper do.

``used(q)`` and ``used(r)`` are separate trees, with separate bound symbols. They have one *shape*, so they ground to
the same node if ``q`` and ``r`` have the same value, and if the variables that they read have the same values.

Two expressions have one shape if their roots are alike, their operands have the same shapes in order, and their free
symbols meet those operands in the same pattern. The pattern tells ``f(a) + g(a)`` from ``f(a) + g(b)``.

Every verdict trusts this. It is safe to give equal expressions different shapes, but never the reverse.
"""

import copy
from typing import Final, NamedTuple

from model.language import After, Const, Expr, Ite, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.expressions import Let
from model.language.terms.variables import VariableBase
from model.language.terms.walking import in_scope

_ALL_VARIABLES: Final = -1


class Shape(NamedTuple):
    """Expressions with one ``number`` are equal if their ``free`` symbols, which are uids, are equal in order."""

    number: int
    free: tuple[int, ...]
    reads: int
    """Has the `Shapes.bit` of each variable that the value may depend on."""


class Shapes:
    """The shapes of the expressions of one machine."""

    def __init__(self) -> None:
        # Keep the expression alive, because an id is unique only among live objects.
        self._known: dict[int, tuple[Expr, Shape]] = {}
        self._numbers: dict[object, int] = {}
        self._bits: dict[int | str, int] = {}

    def copy(self) -> Shapes:
        """Return shapes that know these, and grow separately."""
        other = copy.copy(self)
        other._known = self._known.copy()
        other._numbers = self._numbers.copy()
        other._bits = self._bits.copy()
        return other

    def bit(self, variable: VariableBase) -> int:
        """The bit of ``variable``. As in `CellNumbers`, only a variable of the state is identified by its name."""
        key = id(variable) if variable.is_local else variable.name
        return self._bits.setdefault(key, 1 << len(self._bits))

    def of(self, expr: Expr) -> Shape:
        """The shape of ``expr``."""
        if (known := self._known.get(id(expr))) is not None:
            return known[1]
        label, reads = self._root(expr)
        bound = expr.symbols if isinstance(expr, Quantified) else ()
        # Symbols are numbered in the order in which they first occur, the bound ones first.
        places = {expr.uid: 0} if isinstance(expr, Symbol) else {symbol.uid: i for i, symbol in enumerate(bound)}
        operands = []
        for child in in_scope(expr):
            operand = self.of(child)
            pattern = [places.setdefault(uid, len(places)) for uid in operand.free]
            operands.append((operand.number, *pattern))
            reads |= operand.reads
        number = self._numbers.setdefault((type(expr), expr.type, label, *operands), len(self._numbers))
        shape = Shape(number, tuple(places)[len(bound) :], reads)
        self._known[id(expr)] = expr, shape
        return shape

    def _root(self, expr: Expr) -> tuple[object, int]:
        """What tells ``expr`` from others of its class with the same operands, and what it reads besides them."""
        if isinstance(expr, Op):
            return expr.op, 0
        if isinstance(expr, Symbol):
            return (expr.domain,), 0
        if isinstance(expr, Const):
            return expr.raw, 0
        if isinstance(expr, Read):
            bit = self.bit(expr.variable)
            return bit, bit
        if isinstance(expr, Lookup):
            return id(expr.table), 0
        if isinstance(expr, Quantified):
            return (expr.kind, *(symbol.domain for symbol in expr.symbols)), 0
        if isinstance(expr, Ite | After):
            return None, 0
        if not isinstance(expr, Let):
            raise TypeError(f"not an expression: {expr!r}")
        definition = expr.definition
        if definition.updates:  # a guard that is read after writes
            return id(definition), _ALL_VARIABLES
        # The operands are the arguments, so record which of them each free symbol of the body stands for.
        body = self.of(definition.body)
        parameters = [symbol.uid for symbol in definition.parameters]
        return (definition.is_encoding, body.number, *map(parameters.index, body.free)), body.reads
