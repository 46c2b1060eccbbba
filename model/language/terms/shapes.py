"""Tells whether two runs of a body state the same.

Each run makes new symbols and nodes, so they cannot be compared as objects. An expression's *shape* is its operator,
variable or literal, together with the shapes of its operands.
"""

import enum
from collections.abc import Mapping

from model.language.terms.components import Action
from model.language.terms.definitions import expressions_of
from model.language.terms.expressions import Const, Expr, Let, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.properties import Property
from model.language.terms.variables import VariableBase
from model.language.terms.walking import children


class Shapes:
    """Numbers expressions, so that two runs of one body get the same numbers."""

    def __init__(self, owner: str, successors: Mapping[int, VariableBase]) -> None:
        self._owner = owner
        self._successors = successors
        self._numbers: dict[object, int] = {}
        self._known: dict[int, int] = {}

    def differ(self, first: Action | Property, second: Action | Property) -> bool:
        """Return whether the two state something else."""
        return self._of_part(first) != self._of_part(second)

    def _of_part(self, part: Action | Property) -> object:
        shapes = [self.number_of(each) for each in roots_of(part)]
        if isinstance(part, Property):
            return shapes
        cells = [(self._variable(u.variable), u.adds, [self.number_of(i) for i in u.indices]) for u in part.updates]
        return shapes, cells, [self.number_of(each) for each in part.choices]

    def number_of(self, expr: Expr) -> int:
        """Return the number that all expressions of this shape have."""
        if id(expr) not in self._known:
            self._known[id(expr)] = self._numbers.setdefault(self._key(expr), len(self._numbers))
        return self._known[id(expr)]

    def _key(self, expr: Expr) -> object:
        meaning = expr.stands_for
        if meaning is not None and not is_enabled_of(expr, self._owner):
            return meaning.actions[0].name if meaning.but is None else meaning.but
        below = (expr.definition.body, *expr.arguments) if isinstance(expr, Let) else children(expr)
        return self._label(expr), *map(self.number_of, below)

    def _label(self, expr: Expr) -> object:
        match expr:
            case Const(raw=raw):
                return raw
            case Symbol(domain=domain):
                return expr.name, domain.__name__ if isinstance(domain, enum.EnumType) else domain
            case Read(variable=variable):
                return self._variable(variable)
            case Lookup(table=table):
                return "table", id(table)
            case Op(op=op) | Quantified(kind=op):
                return op
        return type(expr)

    def _variable(self, variable: VariableBase) -> object:
        return "variable", variable.name if variable.is_local else id(self._successors.get(id(variable), variable))


class ShapesByName(Shapes):
    """Each build of a spec has its own sorts, tables and variables. Here they count by their names."""

    def _label(self, expr: Expr) -> object:
        match expr:
            case Symbol(domain=type() as domain):
                return expr.name, domain.__name__
            case Lookup(table=table):
                return "table", table.name, tuple(table.values.items())
        return super()._label(expr)

    def _variable(self, variable: VariableBase) -> object:
        return "variable", variable.name


def roots_of(part: Action | Property) -> list[Expr]:
    """Return the expressions of ``part`` that are no part of another."""
    if isinstance(part, Action):
        return [*(guard.condition for guard in part.guards), *expressions_of(part.updates)]
    return [root for root in (part.trigger, part.condition, *part.remarks.rank) if root is not None]


def is_enabled_of(expr: Expr, action: str) -> bool:
    """Return whether ``expr`` is the result of ``m.enabled(action)``."""
    meaning = expr.stands_for
    return meaning is not None and meaning.but is None and meaning.actions[0].name == action
