"""Expressions: what a spec's guards, updates and properties are made of.

A checker must evaluate a guard in millions of states, and a prover must turn it into a formula. So Python's operators
compute nothing here. They build a tree, and check its types on the way::

    held[j] + 1 <= quota      Op("<=", Op("+", Read(held, j), Const(1)), Read(quota))

Engines walk these classes and no others: ``Const Symbol Read Lookup Op Ite Quantified After Let``. The functions after
them build checked nodes, and raise SpecError with the user's line.

An expression has a type (`types`) but no truth value, so ``if held[j] > 0:`` is an error (`refused`). The *raw* form of
a value is the integer that engines use for it. A *sort* is a finite set, such as the jobs, and a *cell* is one variable
at one index.

The function of an action or a property, its *body*, runs once, on symbols. So the text of a symbol is the same for all
values, and ``refuse_text`` raises if a body uses it for more than a message. An ``in_order`` loop or ``then()`` divides
an action into *stages*, each of which sees the writes before it. A *variation* is a changed copy of a spec.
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
    """Base of all expressions. ``at`` is the user's line that built it.

    ``origin`` is the operator or call on that line, or None. Listings and the checks for lost expressions use it.
    """

    __slots__ = ("at", "origin", "stage", "stands_for", "type")

    type: Type
    at: Location
    origin: Site | None
    stage: Stage | None
    """The stage that built it and whose state it reads; see `carrying`. None if it was built outside all bodies."""
    stands_for: Enabled | None
    """The call of ``enabled`` or ``any_enabled`` whose result this is, so that a variation can build it again."""

    def __init__(self, type_: Type) -> None:
        self.type = type_
        site = note_built(self)
        self.origin = site
        # STANDING is set while the language builds expressions on behalf of some line of the spec.
        self.at = where() if site is None else STANDING.get() or site.at  # the site has searched the stack already
        self.stage = STAGE.get()
        self.stands_for = None

    def operand(self) -> Expr:
        """The expression to use where this one is an operand. A variable without indices returns a `Read` of itself."""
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

    # An element that may be none, as in ``job == holder``, builds the comparison itself.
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
    """Return whether ``value`` is a fraction from ``share``, which compares itself with integers."""
    return isinstance(value, NoPythonValue) and value._compares_with_integers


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


_symbol_numbers = itertools.count()


class Symbol(Expr):
    """A name that stands for one value of a domain: an action's parameter, a choice, or a bound variable."""

    __slots__ = ("_name", "domain", "uid")

    def __init__(self, name: str, domain: Domain) -> None:
        super().__init__(domain_type(domain))
        self._name = name
        self.domain: Final = domain
        self.uid = next(_symbol_numbers)
        """Identifies the symbol. Names may repeat, and ``==`` builds an expression."""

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

    # Python runs ``x[j] += 1`` as a read, this method and an assignment. The `Addition` tells the assignment to add.
    def __iadd__(self, amount: Operand) -> Any:
        from model.language.terms.variables import Addition

        return Addition(self, integer(amount, "+="))

    def __isub__(self, amount: Operand) -> Any:
        from model.language.terms.variables import Addition

        subtracted = integer(amount, "-=")
        return Addition(
            self, Const(-subtracted.raw) if isinstance(subtracted, Const) else arithmetic("-", 0, subtracted)
        )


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
        over = " ".join(f"for {symbol!r} in {getattr(symbol.domain, '__name__', symbol.domain)}" for symbol in symbols)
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
    """A use of a shared expression: the value of ``definition`` for ``arguments``, which are symbols.

    It keeps the tree small where a large expression is used many times. The user makes one with ``let``. The
    language also makes some, as for ``argmin``, and their definition is an *encoding*. A definition with a ``stage`` is
    a guard that follows writes, and reads the state after them.

    ``expand``, if given, computes `body` in place of the usual substitution of the arguments.
    """

    __slots__ = ("_body", "_expand", "arguments", "definition")

    def __init__(
        self, definition: Definition, arguments: tuple[Expr, ...], expand: Callable[[], Expr | None] | None = None
    ) -> None:
        super().__init__(definition.body.type)
        self.definition = definition
        self.arguments = arguments
        self._expand = expand
        self._body: Expr | None = None

    @property
    def body(self) -> Expr:
        """The definition's body with the arguments in place. Engines use `environment`, which copies nothing."""
        definition = self.definition
        has_own_parameters = list(map(id, self.arguments)) == list(map(id, definition.parameters))
        if has_own_parameters and not definition.is_encoding:
            return definition.body
        if self._body is None:
            with standing_at(self.at):
                self._body = self._expand() if self._expand else definition.expanded(self.arguments)
        assert self._body is not None
        return self._body

    def environment(self, env: Mapping[int, int]) -> dict[int, int]:
        """Return the raw values of the definition's parameters, given those of the arguments. Keys are uids."""
        values = (env[argument.uid] for argument in self.arguments if isinstance(argument, Symbol))
        return {parameter.uid: value for parameter, value in zip(self.definition.parameters, values, strict=True)}

    def with_definition(self, definition: Definition) -> Let:
        """Return the same use of a changed definition."""
        if definition is self.definition:
            return self
        other = copy.copy(self)
        other.definition = definition
        other._body = None
        other._expand = None
        return other

    def __repr__(self) -> str:
        if self.definition.stage is not None:
            return f"afterwards({self.body!r})"
        refuse_text(self.definition.name)
        return self.definition.name + (f"[{', '.join(map(repr, self.arguments))}]" if self.arguments else "")


def read_here(expr: Expr) -> Expr:
    """Tie ``expr`` to the state of the stage that is being recorded.

    An expression that was built outside all bodies has no stage, so it would read the state of whichever stage uses it.
    Constants and symbols read no state.
    """
    if expr.stage is not None or STAGE.get() is None or isinstance(expr, Const | Symbol):
        return expr
    other = copy.copy(expr)
    other.stage = STAGE.get()
    return other


def lift(value: object) -> Expr:
    """``value`` as an expression. Raises SpecError for other types, such as floats and strings."""
    if isinstance(value, Expr):
        return value.operand()
    if type(value) is Open:  # a parameter of the spec that a proof leaves without a value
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
    # ``within`` tests ``1 <= right`` in a way that a proof for any size or value can follow.
    if not isinstance(right, int) or isinstance(right, bool) or not within([right], 1, right):
        raise SpecError(f"'{op}' divides by a positive constant, found {right!r}", where())
    return Op(op, INT, integer(left, f"'{op}'"), lift(right))


def compare(op: str, left: object, right: object) -> Expr:
    """``left op right``: integers; equality of booleans and of one enum; positions of one sort."""
    first, second = lift(left), lift(right)
    if first.type != second.type:
        raise SpecError(
            f"'{op}' compares {first!r}, which is {first.type}, with {second!r}, which is {second.type}", where()
        )
    if op not in ("==", "!=") and first.type != INT and not isinstance(first.type, SortType):
        raise SpecError(
            f"'{op}' orders integers or elements of an ordered sort, found {first!r}, which is {first.type}", where()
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


def ite(condition: Operand, then: Operand, otherwise: Operand) -> Expr:
    """``then`` if ``condition`` else ``otherwise``, as an expression."""
    test = boolean(condition, "ite's condition")
    if_true = lift(then)
    if_false = lift(otherwise)
    if if_true.type != if_false.type:
        raise SpecError(
            f"ite's branches differ in type: {if_true!r} is {if_true.type}, {if_false!r} is {if_false.type}", where()
        )
    return Ite(test, if_true, if_false)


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
