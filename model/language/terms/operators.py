"""`Expr`, the base of all expressions, and what Python's operators do with one.

A checker must evaluate a guard in millions of states, and a prover must turn it into a formula. So operators compute
nothing here. They build a tree, and check its types on the way::

    held[j] + 1 <= quota      Op("<=", Op("+", Read(held, j), Const(1)), Read(quota))
    held[j] + True            SpecError, with the user's line, which ``where()`` finds on the stack

This file has `Expr`, the two nodes that operators make (`Const` and `Op`), and the functions that check their operands.
`expressions` has the other nodes. An expression has no truth value, so the base class `NoPythonValue` makes
``if held[j] > 0:`` an error.

A *sort* is a finite set, such as the jobs. A *variation* is a changed copy of a spec.
"""

from __future__ import annotations

import enum
import functools
from typing import TYPE_CHECKING, cast

from model.language.python.errors import STANDING, Location, SpecError, precedence_hint, where
from model.language.python.origins import STAGE, Site, note_built
from model.language.terms.open_values import Open
from model.language.terms.refused import NoPythonValue
from model.language.terms.sizes import within
from model.language.terms.types import (
    BOOL,
    INSTEAD_OF_FLOATS,
    INSTEAD_OF_STRINGS,
    INT,
    WIDER_ENUMS,
    EnumType,
    SortType,
    Type,
)

if TYPE_CHECKING:
    from model.language.terms.enabling import Enabled
    from model.language.terms.tracing import Stage

type Operand = Expr | int | bool | enum.Enum


class Expr(NoPythonValue):
    """Base of all expressions. Besides its type, each knows where it came from, for messages and listings."""

    __slots__ = ("at", "origin", "stage", "stands_for", "type")

    type: Type
    at: Location
    """The user's line that built it."""
    origin: Site | None
    """The operator or call on that line. None unless it was built while an action or a property was read."""
    stage: Stage | None
    """The part of an action that built it. ``then()`` begins a new one, which reads the state after the writes so far.

    None if it was built outside all actions and properties.
    """
    stands_for: Enabled | None
    """The call of ``enabled`` or ``any_enabled`` whose result this is, so that a variation can build it again."""

    def __init__(self, type_: Type) -> None:
        self.type = type_
        origin = note_built(self)  # also lets us warn later if the spec never uses this expression
        self.origin = origin
        if origin is None:
            self.at = where()
        else:
            # The origin spares a second search of the stack. STANDING is set while the language builds expressions
            # on behalf of some line of the spec.
            self.at = STANDING.get() or origin.at
        self.stage = STAGE.get()
        self.stands_for = None

    def operand(self) -> Expr:
        """The expression to use where this one is an operand. A variable without indices returns a `Read` of itself."""
        return self

    __hash__ = NoPythonValue.__hash__  # a class with __eq__ would have none

    def __add__(self, other: Operand) -> Expr:
        return arithmetic("+", self, other)

    def __radd__(self, other: Operand) -> Integer:
        return cast("Integer", arithmetic("+", other, self))

    def __sub__(self, other: Operand) -> Expr:
        return arithmetic("-", self, other)

    def __rsub__(self, other: Operand) -> Integer:
        return cast("Integer", arithmetic("-", other, self))

    def __mul__(self, other: Operand) -> Expr:
        return arithmetic("*", self, other)

    def __rmul__(self, other: Operand) -> Integer:
        return cast("Integer", arithmetic("*", other, self))

    def __floordiv__(self, other: int) -> Expr:
        return divide("//", self, other)

    def __mod__(self, other: int) -> Expr:
        return divide("%", self, other)

    def __neg__(self) -> Expr:
        return arithmetic("-", 0, self)

    # In ``used < share(a, b)``, the fraction builds the comparison. NotImplemented makes Python ask it.
    def __lt__(self, other: Operand) -> Expr:
        return NotImplemented if _is_share(other) else compare("<", self, other)

    def __le__(self, other: Operand) -> Expr:
        return NotImplemented if _is_share(other) else compare("<=", self, other)

    def __gt__(self, other: Operand) -> Expr:
        return NotImplemented if _is_share(other) else compare(">", self, other)

    def __ge__(self, other: Operand) -> Expr:
        return NotImplemented if _is_share(other) else compare(">=", self, other)

    # So does a variable that holds an element or none, in ``job == holder``.
    def __eq__(self, other: object) -> Expr:  # type: ignore[override]
        return NotImplemented if _is_element_or_none(other) else compare("==", self, other)

    def __ne__(self, other: object) -> Expr:  # type: ignore[override]
        return NotImplemented if _is_element_or_none(other) else compare("!=", self, other)

    def __and__(self, other: Operand) -> Expr:
        return logic("&", self, other)

    def __rand__(self, other: Operand) -> Expr:
        return logic("&", other, self)

    def __or__(self, other: Operand) -> Expr:
        return logic("|", self, other)

    def __ror__(self, other: Operand) -> Expr:
        return logic("|", other, self)

    def __invert__(self) -> Expr:
        return logic("~", self)


if TYPE_CHECKING:

    class Integer(Expr, int):  # type: ignore[misc]
        """For type checkers, what a Python number becomes in ``total += held[j]``. The name may keep its type."""


def _is_share(value: object) -> bool:
    return isinstance(value, NoPythonValue) and value._compares_with_integers


def _is_element_or_none(value: object) -> bool:
    return isinstance(value, NoPythonValue) and value._compares_with_symbols


class Const(Expr):
    """A literal: an int, a bool or an enum member. ``raw`` is its integer form (bools 0/1, enums their position)."""

    __slots__ = ("raw", "value")

    def __init__(self, value: int | bool | enum.Enum) -> None:
        if isinstance(value, enum.Enum):
            wider = WIDER_ENUMS.get().get(type(value))  # a variation may have added members
            if wider:
                value = wider[value._name_]
            kind, self.raw = _member(type(value), value._name_)
            super().__init__(kind)
        elif isinstance(value, bool):
            super().__init__(BOOL)
            self.raw = int(value)
        else:
            super().__init__(INT)
            self.raw = value
        self.value = value

    def __repr__(self) -> str:
        return str(self.value)


@functools.lru_cache(maxsize=4096)  # bounded, because each build of a spec may define new enums
def _member(cls: type[enum.Enum], name: str) -> tuple[EnumType, int]:
    """Return the type of an enum's member, and its position."""
    return EnumType(cls), [member._name_ for member in cls].index(name)


class Op(Expr):
    """An operator on one or two operands.

    ``op`` is one of ``+ - *`` and ``// %`` (by a positive constant) on integers; ``== != < <= > >=``; ``& | ~`` and
    ``=>`` on booleans. Symbols of one sort compare by their position.
    """

    __slots__ = ("args", "op")

    def __init__(self, op: str, type_: Type, *args: Expr) -> None:
        super().__init__(type_)
        self.op = op
        self.args = args

    def __repr__(self) -> str:
        if len(self.args) == 1:
            return f"{self.op}{self.args[0]!r}"
        return f"({self.args[0]!r} {self.op} {self.args[1]!r})"


# ---- checking the operands


def lift(value: object) -> Expr:
    """``value`` as an expression. Raises SpecError for other types, such as floats and strings."""
    if isinstance(value, Expr):
        return value.operand()
    if type(value) is Open:  # a parameter of the spec that a proof leaves without a value
        return value.expression()
    if isinstance(value, (bool, int, enum.Enum)):
        return Const(value)
    if isinstance(value, float):
        raise SpecError(f"{value!r} is a float, but a spec has only integers. {INSTEAD_OF_FLOATS}", where())
    if isinstance(value, str):
        raise SpecError(f"{value!r} is a string, but a spec has no strings. {INSTEAD_OF_STRINGS}", where())
    hint = getattr(type(value), "_hint", "")
    raise SpecError(f"this needs a number, a boolean or an enum member, but got {value!r}{hint}", where())


def _expect(value: object, type_: Type, use: str) -> Expr:
    expr = lift(value)
    if expr.type is not type_ and expr.type != type_:
        raise SpecError(f"{use} takes {type_}, but got {expr!r}, which is {expr.type}", where())
    return expr


def boolean(value: object, use: str) -> Expr:
    """``value`` as a boolean expression, or SpecError that names ``use``."""
    return _expect(value, BOOL, use)


def integer(value: object, use: str) -> Expr:
    """``value`` as an integer expression, or SpecError that names ``use``."""
    return _expect(value, INT, use)


def arithmetic(op: str, left: object, right: object) -> Expr:
    """``left op right`` on integers."""
    return Op(op, INT, integer(left, f"'{op}'"), integer(right, f"'{op}'"))


def divide(op: str, left: object, right: object) -> Expr:
    """Floor division or remainder by a positive constant."""
    # ``within`` tests ``1 <= right`` in a way that a proof for any size or value can follow.
    if not isinstance(right, int) or isinstance(right, bool) or not within([right], 1, right):
        raise SpecError(f"'{op}' divides by a positive constant, but got {right!r}", where())
    return Op(op, INT, integer(left, f"'{op}'"), lift(right))


def compare(op: str, left: object, right: object) -> Expr:
    """``left op right``: integers; equality of booleans and of one enum; positions of one sort."""
    first, second = lift(left), lift(right)
    if first.type != second.type:
        raise SpecError(
            f"'{op}' compares {first!r}, which is {first.type}, with {second!r}, which is {second.type}. Both sides "
            "must have the same type",
            where(),
        )
    if op not in ("==", "!=") and first.type != INT and not isinstance(first.type, SortType):
        raise SpecError(
            f"'{op}' orders integers or elements of an ordered sort, but got {first!r}, which is {first.type}. Use "
            "==, != or 'in'",
            where(),
        )
    return Op(op, BOOL, first, second)


def logic(op: str, *operands: object) -> Expr:
    """A boolean operator: ``& | ~ =>``."""
    try:
        checked = [boolean(operand, f"'{op}'") for operand in operands]
    except SpecError as error:
        hint = precedence_hint(error.at)  # for a < b & c, which Python reads as a < (b & c)
        if hint:
            raise SpecError(error.message + hint, error.at) from None
        raise
    return Op(op, BOOL, *checked)
