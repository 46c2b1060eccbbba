"""Expressions: what a spec's guards, updates and properties are made of.

An expression is data. It has a type (`types`) and no truth value (`refused`), and the operators of Python build larger
ones. Engines walk these classes and no others:

``Const Symbol Read Lookup Op Ite Quantified After Let``
"""

from __future__ import annotations

import copy
import enum
import functools
import itertools
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, Final, TypeAlias

from model.language.python.errors import STANDING, Location, SpecError, precedence_hint, standing_at, where
from model.language.python.origins import STAGE, Site, note_built
from model.language.terms.open_values import Open
from model.language.terms.per_element import refuse_text
from model.language.terms.refused import NoPythonValue
from model.language.terms.sizes import within
from model.language.terms.types import BOOL, INT, NO_FLOATS, WIDER_ENUMS, Domain, EnumType, SortType, Type, domain_type

if TYPE_CHECKING:
    from model.language.terms.definitions import Definition
    from model.language.terms.enabling import Enabled
    from model.language.terms.tracing import Stage
    from model.language.terms.variables import Table, VariableBase

Operand: TypeAlias = "Expr | int | bool | enum.Enum"


class Expr(NoPythonValue):
    """Base of all expressions. ``at`` is the user's line that built it, and ``origin`` the call."""

    __slots__ = ("at", "origin", "stage", "stands_for", "type")

    type: Type
    at: Location
    origin: Site | None
    stage: Stage | None
    """The part of a body that built it; see `carrying`."""
    stands_for: Enabled | None

    def __init__(self, type_: Type) -> None:
        self.type = type_
        self.origin = site = note_built(self)
        self.at = where() if site is None else STANDING.get() or site.at  # the site has searched the stack already
        self.stage = STAGE.get()
        self.stands_for = None

    def operand(self) -> Expr:
        """The expression to use where this one is an operand (scalars note the read here)."""
        return self

    __hash__ = NoPythonValue.__hash__  # a class with __eq__ would have none

    def __add__(self, other: Operand) -> Expr:
        return arithmetic("+", self, other)

    def __radd__(self, other: Operand) -> Expr:
        return arithmetic("+", other, self)

    def __sub__(self, other: Operand) -> Expr:
        return arithmetic("-", self, other)

    def __rsub__(self, other: Operand) -> Expr:
        return arithmetic("-", other, self)

    def __mul__(self, other: Operand) -> Expr:
        return arithmetic("*", self, other)

    def __rmul__(self, other: Operand) -> Expr:
        return arithmetic("*", other, self)

    def __floordiv__(self, other: int) -> Expr:
        return divide("//", self, other)

    def __mod__(self, other: int) -> Expr:
        return divide("%", self, other)

    def __neg__(self) -> Expr:
        return arithmetic("-", 0, self)

    def __lt__(self, other: Operand) -> Expr:
        return NotImplemented if _is_share(other) else compare("<", self, other)

    def __le__(self, other: Operand) -> Expr:
        return NotImplemented if _is_share(other) else compare("<=", self, other)

    def __gt__(self, other: Operand) -> Expr:
        return NotImplemented if _is_share(other) else compare(">", self, other)

    def __ge__(self, other: Operand) -> Expr:
        return NotImplemented if _is_share(other) else compare(">=", self, other)

    def __eq__(self, other: object) -> Expr:  # type: ignore[override]
        if isinstance(other, NoPythonValue) and other._compares_with_symbols:
            return NotImplemented
        return compare("==", self, other)

    def __ne__(self, other: object) -> Expr:  # type: ignore[override]
        if isinstance(other, NoPythonValue) and other._compares_with_symbols:
            return NotImplemented
        return compare("!=", self, other)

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


def _is_share(value: object) -> bool:
    return isinstance(value, NoPythonValue) and value._compares_with_integers


class Const(Expr):
    """A literal: an int, a bool or an enum member. ``raw`` is its integer form (bools 0/1, enums their position)."""

    __slots__ = ("raw", "value")

    def __init__(self, value: int | bool | enum.Enum) -> None:
        if isinstance(value, enum.Enum):
            if wider := WIDER_ENUMS.get().get(type(value)):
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


@functools.lru_cache(maxsize=4096)
def _member(cls: type[enum.Enum], name: str) -> tuple[EnumType, int]:
    return EnumType(cls), [member._name_ for member in cls].index(name)


_symbol_numbers = itertools.count()


class Symbol(Expr):
    """A name that stands for one value of a domain: an action's parameter, a choice, or a bound variable."""

    __slots__ = ("_name", "domain", "uid")

    def __init__(self, name: str, domain: Domain) -> None:
        super().__init__(domain_type(domain))
        self._name = name
        self.domain: Final = domain
        self.uid = next(_symbol_numbers)

    @property
    def name(self) -> str:
        """The symbol's name in the source. It is not the name of an element."""
        refuse_text(self._name)
        return self._name

    @name.setter
    def name(self, name: str) -> None:
        self._name = name

    def __repr__(self) -> str:
        refuse_text(self._name)
        return self._name


class Read(Expr):
    """The value of one cell of a variable, before the step."""

    __slots__ = ("indices", "variable")

    def __init__(self, variable: VariableBase, indices: tuple[Expr, ...]) -> None:
        super().__init__(domain_type(variable.domain))
        self.variable = variable
        self.indices = indices

    def __repr__(self) -> str:
        refuse_text(self.variable.name)
        return self.variable.name + (f"[{', '.join(map(repr, self.indices))}]" if self.indices else "")

    def __iadd__(self, amount: Operand) -> Any:
        from model.language.terms.variables import Addition

        return Addition(self, integer(amount, "+="))

    def __isub__(self, amount: Operand) -> Any:
        from model.language.terms.variables import Addition

        less = integer(amount, "-=")
        return Addition(self, Const(-less.raw) if isinstance(less, Const) else arithmetic("-", 0, less))


class Lookup(Expr):
    """An entry of a constant table."""

    __slots__ = ("indices", "table")

    def __init__(self, table: Table[Any], indices: tuple[Expr, ...]) -> None:
        super().__init__(INT)
        self.table = table
        self.indices = indices

    def __repr__(self) -> str:
        return f"{self.table.name}[{', '.join(map(repr, self.indices))}]"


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


class Ite(Expr):
    """``then`` where ``condition`` holds, else ``otherwise``."""

    __slots__ = ("condition", "otherwise", "then")

    def __init__(self, condition: Expr, then: Expr, otherwise: Expr) -> None:
        super().__init__(then.type)
        self.condition = condition
        self.then = then
        self.otherwise = otherwise

    def __repr__(self) -> str:
        return f"ite({self.condition!r}, {self.then!r}, {self.otherwise!r})"


class Quantified(Expr):
    """``kind`` (sum, all, any, count, min or max) of ``body`` over every value of ``symbols``."""

    __slots__ = ("body", "kind", "symbols")

    def __init__(self, kind: str, symbols: tuple[Symbol, ...], body: Expr) -> None:
        super().__init__(BOOL if kind in ("all", "any") else INT)
        self.kind = kind
        self.symbols = symbols
        self.body = body

    def __repr__(self) -> str:
        from model.language.terms.walking import without_shadowing

        symbols, body = without_shadowing(self)
        over = " ".join(f"for {s!r} in {getattr(s.domain, '__name__', s.domain)}" for s in symbols)
        return f"{self.kind}_({body!r} {over})"


class After(Expr):
    """``body`` read in the state after the step; only in step properties."""

    __slots__ = ("body",)

    def __init__(self, body: Expr) -> None:
        super().__init__(body.type)
        self.body = body

    def __repr__(self) -> str:
        return f"after({self.body!r})"


class Let(Expr):
    """The value of ``definition`` for ``arguments``, which are symbols."""

    __slots__ = ("_body", "_expand", "arguments", "definition")

    def __init__(
        self, definition: Definition, arguments: tuple[Expr, ...], expand: Callable[[], Expr | None] | None = None
    ) -> None:
        super().__init__(definition.body.type)
        self.definition, self.arguments, self._expand = definition, arguments, expand
        self._body: Expr | None = None

    @property
    def body(self) -> Expr:
        """The definition's body with the arguments in place. Engines use `environment`, which copies nothing."""
        definition = self.definition
        if not definition.is_encoding and list(map(id, self.arguments)) == list(map(id, definition.parameters)):
            return definition.body
        if self._body is None:
            with standing_at(self.at):
                self._body = self._expand() if self._expand else definition.expanded(self.arguments)
        assert self._body is not None
        return self._body

    def environment(self, env: Mapping[int, int]) -> dict[int, int]:
        """Return the raw values of the definition's parameters, given those of the arguments. Keys are uids."""
        values = (env[each.uid] for each in self.arguments if isinstance(each, Symbol))
        return {each.uid: value for each, value in zip(self.definition.parameters, values, strict=True)}

    def with_definition(self, definition: Definition) -> Let:
        """Return the same use of a changed definition."""
        if definition is self.definition:
            return self
        other = copy.copy(self)
        other.definition, other._body, other._expand = definition, None, None
        return other

    def __repr__(self) -> str:
        if self.definition.stage is not None:
            return f"afterwards({self.body!r})"
        refuse_text(self.definition.name)
        return self.definition.name + (f"[{', '.join(map(repr, self.arguments))}]" if self.arguments else "")


def read_here(expr: Expr) -> Expr:
    """Return ``expr`` as a value of the open stage. One from outside all bodies is otherwise read where it is used."""
    if expr.stage is not None or STAGE.get() is None or isinstance(expr, Const | Symbol):
        return expr
    other = copy.copy(expr)
    other.stage = STAGE.get()
    return other


def lift(value: object) -> Expr:
    """``value`` as an expression. Raises SpecError for other types, such as floats and strings."""
    if isinstance(value, Expr):
        return value.operand()
    if type(value) is Open:
        return value.expression()
    if isinstance(value, (bool, int, enum.Enum)):
        return Const(value)
    hint = f"; {NO_FLOATS}" if isinstance(value, float) else getattr(type(value), "_hint", "")
    raise SpecError(f"expected an expression, an int, a bool or an enum member, found {value!r}{hint}", where())


def _expect(value: object, type_: Type, use: str) -> Expr:
    expr = lift(value)
    if expr.type is not type_ and expr.type != type_:
        raise SpecError(f"{use} takes {type_}, found {expr!r}, which is {expr.type}", where())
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
    if not isinstance(right, int) or isinstance(right, bool) or not within([right], 1, right):
        raise SpecError(f"'{op}' divides by a positive constant, found {right!r}", where())
    return Op(op, INT, integer(left, f"'{op}'"), lift(right))


def compare(op: str, left: object, right: object) -> Expr:
    """``left op right``: integers; equality of booleans and of one enum; positions of one sort."""
    a, b = lift(left), lift(right)
    if a.type != b.type:
        raise SpecError(f"'{op}' compares {a!r}, which is {a.type}, with {b!r}, which is {b.type}", where())
    if op not in ("==", "!=") and a.type != INT and not isinstance(a.type, SortType):
        raise SpecError(
            f"'{op}' orders integers or elements of an ordered sort, found {a!r}, which is {a.type}", where()
        )
    return Op(op, BOOL, a, b)


def logic(op: str, *operands: object) -> Expr:
    """A boolean operator: ``& | ~ =>``."""
    try:
        checked = [boolean(x, f"'{op}'") for x in operands]
    except SpecError as error:
        if hint := precedence_hint(error.at):
            raise SpecError(error.message + hint, error.at) from None
        raise
    return Op(op, BOOL, *checked)


def ite(condition: Operand, then: Operand, otherwise: Operand) -> Expr:
    """``then`` if ``condition`` else ``otherwise``, as an expression."""
    c, t, e = boolean(condition, "ite's condition"), lift(then), lift(otherwise)
    if t.type != e.type:
        raise SpecError(f"ite's branches differ in type: {t!r} is {t.type}, {e!r} is {e.type}", where())
    return Ite(c, t, e)


def implies(premise: Operand, conclusion: Operand) -> Expr:
    """Where ``premise`` holds, ``conclusion`` does. A property whose premise never holds is reported as vacuous."""
    return logic("=>", premise, conclusion)


def among(value: Expr, *options: Operand) -> Expr:
    """Whether ``value`` equals one of ``options``. Use it instead of ``in``."""
    if not options:
        raise SpecError("among() takes at least one option", where())
    result = compare("==", value, options[0])
    for option in options[1:]:
        result = logic("|", result, compare("==", value, option))
    return result
