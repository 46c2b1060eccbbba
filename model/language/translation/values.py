"""Values that depend on a condition, such as that of a name after ``if fits: best = node``.

Numbers, booleans and members of an enum become an ``ite``. Elements and None become an `Element`, and tuples are joined
item by item. Any other pair is kept as an `Either`, which can be tested and compared.
"""

import collections
import enum
import math
from collections.abc import Callable, Hashable, Iterator, Mapping
from types import SimpleNamespace
from typing import Any, ClassVar, Final, NoReturn

from gangproof.runtime.owners import owner_of
from model.language.data.base import Handle
from model.language.python.errors import SpecError, where
from model.language.python.origins import current_site
from model.language.terms.expressions import Const, Expr, Quantified, Symbol, ite, lift
from model.language.terms.indexing import ComputedElement, bound_symbol
from model.language.terms.open_values import Open
from model.language.terms.partial import Partial
from model.language.terms.per_element import refuse_text
from model.language.terms.refused import NoPythonValue
from model.language.terms.sorts import Sort
from model.language.terms.types import BOOL, INT, EnumType, Type
from model.language.translation.conditions import (
    Condition,
    Symbols,
    both,
    either,
    exists,
    mentions,
    named,
    named_in_loops,
    negation,
    with_symbols,
)
from model.language.translation.demands import expect, supposing
from model.language.translation.reading import Repetition, refuse
from model.language.vocabulary.shares import Ratio, Share


class Element(ComputedElement[Any]):
    """The value of ``symbol`` for which ``condition`` holds, or None where it ``is_missing``."""

    def __init__(self, symbol: Symbol, condition: Condition, is_missing: Condition, name: str = "") -> None:
        assert isinstance(symbol, Sort)
        self._sort, self._name = type(symbol), name or symbol._name
        self.symbol = symbol
        self.condition = lift(named(f"is_{self._name}", condition))
        self.is_missing: Condition = named(f"no_{self._name}", is_missing)
        self._may_be_none = is_missing is not False
        self.turn: tuple[Hashable, int] | None = None
        """For the element of an unrolled pass: its sequence and its position. Other positions have other elements."""

    def _holds(self, symbol: Symbol) -> Expr:
        return with_symbols(self.condition, {self.symbol.uid: symbol})

    def is_none(self) -> Expr:
        """Whether it is None."""
        return lift(self.is_missing)


class Either(NoPythonValue):
    """``first`` where ``condition`` holds, else ``second``. No expression can have both, as with a number and None."""

    def __init__(self, condition: Expr, first: Any, second: Any) -> None:
        self.condition, self.first, self.second = condition, first, second

    def __repr__(self) -> str:
        refuse_text("this value")
        return f"({self.first!r} or {self.second!r}, depending on the state)"

    def apply(self, function: Callable[[Any], Any]) -> Any:
        """Return ``function`` of whichever value it has."""
        return choice(self.condition, function(self.first), function(self.second))


class Compound(NoPythonValue):
    """A list, set or dictionary; see `containers`."""

    kind: ClassVar[type]
    """The class of Python's for which it stands."""
    _name = ""

    def parts(self) -> Iterator[Any]:
        """Yield the values and conditions that it is made of."""
        raise NotImplementedError

    def version(self) -> list[object]:
        """Return objects of which one is replaced at each change."""
        raise NotImplementedError

    def renamed(self, by: Mapping[int, Symbol]) -> Any:
        """See `renamed`."""
        raise NotImplementedError

    def selected(self, symbols: Symbols, condition: Condition) -> Any:
        """See `selected`."""
        raise NotImplementedError

    def chosen(self, condition: Expr, other: Any) -> Any:
        """See `choice`."""
        raise NotImplementedError


class Unknown:
    """The value of a name that another pass of a loop may have set. Reading it needs a more general form of loop."""

    def __init__(self, loop: Repetition) -> None:
        self.loop: Final = loop


UNSET: Final = object()
"""The value of a name that has not been assigned."""


PYTHONS_CONTAINERS: Final = (list, dict, set, collections.deque)
_ENCODED: Final = (ComputedElement, Either, Compound, Handle, Share)
_INFINITIES: Final = {math.inf: math.inf, -math.inf: -math.inf}
"""One object for each. A search for the least cost often starts with one of them."""


def is_infinite(value: object) -> bool:
    """Return whether ``value`` is infinite in some state."""
    last = value.second if isinstance(value, Either) else value
    return type(last) is float and math.isinf(last)


def infinities_of(value: object) -> list[float]:
    """Return the infinite values that ``value`` may have, also if it may be None."""
    if isinstance(value, Either):
        return infinities_of(value.first) + infinities_of(value.second)
    return [value] if type(value) is float and math.isinf(value) else []


def note_encoding(*operands: Any) -> None:
    """If what is built from ``operands`` would tell a reader nothing, let listings show the running source instead."""
    for operand in operands:
        if isinstance(operand, _ENCODED) and (site := current_site()) is not None and not site.is_construct:
            site.mark_as_construct()


def type_of(value: object) -> Type | None:
    """Return the type of a number, a boolean or a member of an enum, and None for any other value."""
    if isinstance(value, Expr):
        return None if isinstance(value, Sort) else value.type
    if type(value) is bool:
        return BOOL
    if type(value) in (int, Open):
        return INT
    return Const(value).type if isinstance(value, enum.Enum) else None


def sort_of(value: object) -> type[Sort] | None:
    """Return the sort of an element, and None for any other value."""
    if isinstance(value, Sort):
        return type(value)
    return value._sort if isinstance(value, ComputedElement) else None


def is_tuple(value: object) -> bool:
    """Return whether ``value`` is a real tuple. A proof's stand-in for one would record an `isinstance`."""
    return issubclass(type(value), tuple)


def tuple_like(model: Any, parts: list[Any]) -> Any:
    """Return a tuple of ``parts``, with the names of ``model`` if that has any."""
    return model._make(parts) if hasattr(model, "_make") else tuple(parts)


def number(value: Any) -> Any:
    """Return a condition as 1 or 0, and any other value as it is."""
    return ite(value, 1, 0) if isinstance(value, Expr) and value.type == BOOL else value


def holds(element: Any, symbol: Symbol) -> Condition:
    """Return whether ``element``, which may be None, is ``symbol``."""
    if element is None or element is symbol:
        return element is symbol
    is_same: Expr = element._holds(symbol) if isinstance(element, ComputedElement) else symbol == element
    return is_same


def is_none(value: Any) -> Condition:
    """Return ``value is None``."""
    if isinstance(value, Either):
        is_missing: Condition = value.apply(is_none)
        return is_missing
    if isinstance(value, ComputedElement) and value._may_be_none:
        return value.is_none()
    return value is None


def choice(condition: Condition, first: Any, second: Any) -> Any:
    """Return ``first if condition else second``."""
    if isinstance(condition, bool) or first is second:
        return first if condition is not False else second
    for value in (first, second):
        if isinstance(value, Unknown):
            return Unknown(value.loop)
    types = type_of(first), type_of(second)
    if types == (BOOL, BOOL):
        return _choice_of_conditions(condition, first, second)
    if types in ((INT, BOOL), (BOOL, INT)):
        first, second = (int(value) if type(value) is bool else number(value) for value in (first, second))
        types = INT, INT
    if types[0] is not None and types[0] == types[1]:
        is_same = type(first) is int and type(second) is int and first == second
        return first if is_same else ite(condition, first, second)
    sorts = {sort_of(value) for value in (first, second) if value is not None}
    if len(sorts) == 1 and (sort := sorts.pop()) is not None:
        symbol = bound_symbol(sort)
        is_held = choice(condition, holds(first, symbol), holds(second, symbol))
        return Element(symbol, is_held, choice(condition, is_none(first), is_none(second)))
    if is_tuple(first) and type(first) is type(second) and len(first) == len(second):
        return tuple_like(first, [choice(condition, *pair) for pair in zip(first, second, strict=True)])
    if _is_plain_tuple(first) and _is_plain_tuple(second):
        first, second = map(_as_compound, (first, second))
    if isinstance(first, Compound) and type(first) is type(second):
        return first.chosen(condition, second)
    if _is_one_ratio(first) and _is_one_ratio(second) and first.is_negated == second.is_negated:
        (one,), (other,) = first.ratios, second.ratios
        ratio = Ratio(ite(condition, one.amount, other.amount), ite(condition, one.total, other.total))
        return Share((ratio,), is_negated=first.is_negated)
    return _either(condition, first, second)


def _is_plain_tuple(value: object) -> bool:
    return type(value) is tuple or (isinstance(value, Compound) and value.kind is tuple)


def _as_compound(value: Any) -> Any:
    """Return a tuple in the form in which its length may depend on the state."""
    from model.language.translation.containers import Tuple  # which imports this module
    from model.language.translation.items import numbered

    return Tuple(numbered(value)) if type(value) is tuple else value


def _is_one_ratio(value: object) -> bool:
    return isinstance(value, Share) and len(value.ratios) == 1 and not value.ratios[0].symbols


def _choice_of_conditions(condition: Expr, first: Condition, second: Condition) -> Condition:
    if second is condition and first is True:  # as in `fits and True`
        return condition
    if first is True or first is condition:
        return either(condition, second)
    if second is False or second is condition:
        return both(condition, first)
    if first is False:
        return both(negation(condition), second)
    if second is True:
        return either(negation(condition), first)
    return ite(condition, first, second)


def _either(condition: Expr, first: Any, second: Any) -> Any:
    """A value that may be missing has one form: it is the ``first`` of an `Either`, whose ``second`` is the gap."""
    first, second = (_INFINITIES.get(value, value) if type(value) is float else value for value in (first, second))
    for gap in (UNSET, None, *_INFINITIES.values()):
        (has_first, one), (has_second, other) = _without(gap, first), _without(gap, second)
        if has_first is not True or has_second is not True:
            value = other if has_first is False else one if has_second is False else choice(condition, one, other)
            if has_first is False and has_second is False:
                return gap
            has_value = named("has_value", choice(condition, has_first, has_second))
            return Either(lift(has_value), value, gap)
    return Either(condition, first, second)


def _without(gap: object, value: Any) -> tuple[Condition, Any]:
    """Return where ``value`` is not ``gap``, and what it is there."""
    if isinstance(value, Either) and value.second is gap:
        return value.condition, value.first
    return value is not gap, value


def defined_if(condition: Condition, value: Any) -> Any:
    """Return ``value``. Using it where ``condition`` is false violates ``NAME_is_well_defined``."""
    if condition is True:
        return value
    if (sort := sort_of(value)) is not None:
        symbol = bound_symbol(sort)
        return Element(symbol, defined_if(condition, holds(value, symbol)), is_none(value))
    if (kind := type_of(value)) is not None:
        default = kind.members[0] if isinstance(kind, EnumType) else False if kind == BOOL else 0
        return Partial(lift(condition), lift(value), Const(default))
    if isinstance(value, Either):
        return Either(defined_if(condition, value.condition), value.first, value.second)
    return tuple_like(value, [defined_if(condition, part) for part in value]) if is_tuple(value) else value


def computed_if(condition: Condition, value: Any) -> Any:
    """Return the ``value`` of an operation for which Python raises an error unless ``condition`` holds."""
    expect(condition)
    return defined_if(condition, value)


def expect_not_none(*operands: Any) -> None:
    """Call this for an operation that Python refuses for None."""
    for operand in operands:
        if isinstance(operand, (Either, ComputedElement)):
            expect(negation(is_none(operand)))


def expect_finite(value: Any) -> None:
    """Call this for an operand of an operation, such as a division, that the engines have only for integers.

    That must be an error at once, since nothing may use the result: ``cost < math.inf`` does not even read ``cost``.
    """
    if is_infinite(value):
        expect(value.condition if isinstance(value, Either) else False)
    if isinstance(value, Either):
        expect_finite(value.first)


def needed(value: Any) -> Any:
    """Like `definite`, for an operand of the user's own operation."""
    if isinstance(value, Either):
        expect_not_none(value)
        expect_finite(value)
    return definite(value)


def definite(value: Any) -> Any:
    """Return ``value`` for a use that None does not have, such as a sum."""
    if not isinstance(value, Either):
        return value
    if value.second is not None and not is_infinite(value):
        _refuse_mixture(value)
    return defined_if(value.condition, definite(value.first))


def applied(function: Callable[[Any], Any], value: Any) -> Any:
    """Return ``function`` of whichever value ``value`` has. Where that is None, the result is undefined."""
    if not isinstance(value, Either):
        return function(value)
    if value.second is None:
        with supposing(value.condition):
            result = applied(function, value.first)
        return computed_if(value.condition, result)
    with supposing(value.condition):
        first = applied(function, value.first)
    with supposing(value.condition, False):
        second = applied(function, value.second)
    return choice(value.condition, first, second)


def _refuse_mixture(value: Either) -> NoReturn:
    raise SpecError(
        f"this value is {value!r}, so it can only be tested and compared. Give it one type in all branches: an "
        "integer, a boolean, a member of an enum, or an element",
        where(),
    )


def with_name(name: str, value: Any) -> Any:
    """Return ``value`` as it is kept under ``name``: its large expressions are computed once."""
    if isinstance(value, Either):
        return Either(named(f"has_{name}", value.condition), with_name(name, value.first), value.second)
    if type(value) is tuple and any(isinstance(part, NoPythonValue) for part in value):
        return tuple(with_name(name, part) for part in value)
    return named_in_loops(name, value)


def expressions_in(value: Any) -> Iterator[Expr]:
    """Yield the expressions that ``value`` is made of."""
    parts: Any = ()
    if isinstance(value, Expr):
        yield value
    elif isinstance(value, ComputedElement):
        symbol = bound_symbol(value._sort)
        parts = (exists((symbol,), value._holds(symbol)),)
    elif isinstance(value, Either):
        parts = value.condition, value.first, value.second
    elif isinstance(value, Share):
        parts = value._operands
    elif isinstance(value, Compound):
        parts = value.parts()
    elif is_tuple(value):
        parts = value
    for part in parts:
        yield from expressions_in(part)


def has_object(value: Any) -> bool:
    """Return whether ``value`` holds an object that may change or hide symbols, so that each element needs its own."""
    if isinstance(value, Either):
        return has_object(value.first) or has_object(value.second)
    if isinstance(value, Compound):
        return any(map(has_object, value.parts()))
    if is_tuple(value):
        return any(map(has_object, value))
    kind = type(value)
    if issubclass(kind, NoPythonValue | enum.Enum):
        return False
    return kind is SimpleNamespace or issubclass(kind, PYTHONS_CONTAINERS) or owner_of(kind).is_spec


def depends_on(value: Any, symbols: Symbols) -> bool:
    """Return whether ``value`` may differ between the values of ``symbols``."""
    uids = [symbol.uid for symbol in symbols]
    return bool(uids) and any(mentions(expr, uids) for expr in expressions_in(value))


def renamed(value: Any, by: Mapping[int, Symbol]) -> Any:
    """Return ``value`` with other symbols in place of those with these uids."""
    if not by:
        return value
    if isinstance(value, Expr):
        return with_symbols(value, by)
    if isinstance(value, ComputedElement):
        symbol = bound_symbol(value._sort)
        condition = value._holds(symbol)
        if not mentions(condition, by):
            return value
        return Element(symbol, with_symbols(condition, by), renamed(is_none(value), by), value._name)
    if isinstance(value, Either):
        return Either(with_symbols(value.condition, by), renamed(value.first, by), renamed(value.second, by))
    if isinstance(value, Share):
        ratios = (Ratio(with_symbols(r.amount, by), with_symbols(r.total, by), r.symbols) for r in value.ratios)
        return Share(tuple(ratios), is_negated=value.is_negated)
    if isinstance(value, Compound):
        return value.renamed(by)
    return tuple_like(value, [renamed(part, by) for part in value]) if is_tuple(value) else value


def selected(value: Any, symbols: Symbols, condition: Condition) -> Any:
    """Return ``value`` at those values of ``symbols`` for which ``condition`` holds. There must be exactly one."""
    if not depends_on(value, symbols):
        return value
    if (sort := sort_of(value)) is not None:
        if len(symbols) == 1 and value is symbols[0]:
            return Element(value, condition, False)
        symbol = bound_symbol(sort)
        is_held = exists(symbols, both(condition, holds(value, symbol)))
        return Element(symbol, is_held, selected(is_none(value), symbols, condition))
    if isinstance(value, Expr):
        return _selected_expression(value, symbols, condition)
    if isinstance(value, Either):
        return Either(*(selected(part, symbols, condition) for part in (value.condition, value.first, value.second)))
    if isinstance(value, Share):
        if any(ratio.symbols for ratio in value.ratios):
            refuse("a dominant share cannot be kept for each element. Compute it from the element where it is used")
        pairs = (selected((ratio.amount, ratio.total), symbols, condition) for ratio in value.ratios)
        return Share(tuple(Ratio(*pair) for pair in pairs), is_negated=value.is_negated)
    if isinstance(value, Compound):
        return value.selected(symbols, condition)
    return tuple_like(value, [selected(part, symbols, condition) for part in value])


def _selected_expression(value: Expr, symbols: Symbols, condition: Condition) -> Any:
    if value.type == BOOL:
        return exists(symbols, both(condition, value))
    if not isinstance(value.type, EnumType):
        return Quantified("sum", symbols, choice(condition, value, 0))
    found, *others = value.type.members
    for member in others:
        found = choice(exists(symbols, both(condition, value == member)), member, found)
    return found
