"""Python's truth, ``==``, ``is`` and ``<`` on values that may depend on the state."""

import enum
import operator
from collections.abc import Callable
from fractions import Fraction
from typing import Any, Final

from model.language.data.queues import ElementQueue
from model.language.data.sets import SetValue
from model.language.terms.expressions import Const, Expr, Symbol, lift
from model.language.terms.indexing import ComputedElement, bound_symbol
from model.language.terms.open_values import Open
from model.language.terms.refused import NoPythonValue
from model.language.terms.sizes import Opaque, Size, UseKind
from model.language.terms.types import BOOL, INT, EnumType
from model.language.translation.conditions import Condition, both, either, exists, negation
from model.language.translation.reading import current, refuse
from model.language.translation.values import (
    Compound,
    Either,
    definite,
    holds,
    is_infinite,
    is_none,
    is_tuple,
    number,
    sort_of,
    type_of,
)
from model.language.vocabulary.shares import Share, share

ORDERINGS: Final[dict[str, Callable[[Any, Any], Any]]] = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}


def is_symbolic(value: object) -> bool:
    """Return whether ``value``, or a part of it, depends on the state or stands for any element."""
    if type(value) is list or is_tuple(value):
        return any(map(is_symbolic, value))  # type: ignore[call-overload]
    return isinstance(value, NoPythonValue)


def is_constant(value: object) -> bool:
    """Return whether ``value`` is a literal. ``any_enabled`` of no action is none, since a variation may add one."""
    return isinstance(value, Const) and value.stands_for is None


def truth(value: Any) -> Condition:
    """Return ``bool(value)``."""
    if isinstance(value, Either):
        is_true: Condition = value.apply(truth)
        return is_true
    if sort_of(value) is not None:
        return negation(is_none(value))
    if is_constant(value) and id(value) not in current().constants:
        return bool(value.value)
    if isinstance(value, Expr):
        if isinstance(value.type, EnumType):
            return both(*(value != member for member in value.type.members if not operator.truth(member)))
        return lift(value) if value.type == BOOL else value != 0
    if isinstance(value, Compound):
        return negation(value.is_empty())  # type: ignore[attr-defined]
    if isinstance(value, SetValue | ElementQueue):
        return ~value.is_empty()
    return value != 0 if isinstance(value, Share) else bool(value)


def equal(left: Any, right: Any) -> Any:
    """Return ``left == right``."""
    if _are_alike(left, right):
        return left == right
    if isinstance(left, Either):
        return left.apply(lambda value: equal(value, right))
    if isinstance(right, Either):
        return right.apply(lambda value: equal(left, value))
    if left is None or right is None:
        return is_none(right if left is None else left)
    for one, other in ((left, right), (right, left)):
        if isinstance(one, Compound):
            return one.equals(other)  # type: ignore[attr-defined]
    if is_tuple(left) and is_tuple(right):
        return len(left) == len(right) and both(*map(equal, left, right, strict=True))
    if sort_of(left) is not None and sort_of(left) is sort_of(right):
        return _are_one_element(left, right)
    left, right = _comparable(*_with_shares(*_beside_infinity(left, right)))
    return left == right


def _are_alike(left: object, right: object) -> bool:
    """Whether both are numbers, conditions or members of one enum. That is usual, and the core compares those."""
    return isinstance(left, Expr) and (kind := type_of(left)) is not None and kind == type_of(right)


def _are_one_element(left: Any, right: Any) -> Condition:
    if left is right:
        return True
    turns = getattr(left, "turn", None), getattr(right, "turn", None)
    if turns[0] and turns[1] and turns[0][0] is turns[1][0]:
        return bool(turns[0][1] == turns[1][1])
    is_same: Expr = left == right
    return is_same


def _beside_infinity(left: Any, right: Any) -> tuple[Any, Any]:
    """Every number compares with infinity as 0 does."""
    if is_infinite(left) or is_infinite(right):
        left, right = (0 if type_of(value) == INT or isinstance(value, Share) else value for value in (left, right))
    return left, right


def _with_shares(left: Any, right: Any) -> tuple[Any, Any]:
    """Beside a value of the state, a `Fraction` is a share."""
    if is_symbolic((left, right)):
        left, right = (share(*v.as_integer_ratio()) if type(v) is Fraction else v for v in (left, right))
    return left, right


def _comparable(left: Any, right: Any) -> tuple[Any, Any]:
    """In Python, a boolean is also a number."""
    if is_symbolic((left, right)) and (type_of(left), type_of(right)) in ((INT, BOOL), (BOOL, INT)):
        return as_number(left), as_number(right)
    return left, right


def as_number(value: Any) -> Any:
    """Return a boolean as 1 or 0, and any other value as it is."""
    return int(value) if type(value) is bool else number(value)


def identical(left: Any, right: Any) -> Any:
    """Return ``left is right``. For elements, booleans and members of an enum, that is equality."""
    if isinstance(left, Either):
        return left.apply(lambda value: identical(value, right))
    if isinstance(right, Either):
        return right.apply(lambda value: identical(left, value))
    if left is None or right is None:
        return equal(left, right)
    if isinstance(left, Expr | ComputedElement) or isinstance(right, Expr | ComputedElement):
        return _is_same_value(left, right)
    for one, other in ((left, right), (right, left)):
        if type(one) in (Open, Size, Opaque) and not isinstance(other, enum.Enum):
            one._used("is tested with 'is'", kind=UseKind.TYPE_TEST)
        if isinstance(one, Compound | SetValue) and isinstance(other, NoPythonValue) and one is not other:
            refuse("'is' cannot tell whether two containers are one. Compare their contents with ==")
    return left is right


def _is_same_value(left: Any, right: Any) -> Any:
    kinds = [sort_of(value) or type_of(value) for value in (left, right)]
    is_int_enum = any(isinstance(value, enum.IntEnum) for value in (left, right))
    if kinds == [INT, INT] or (INT in kinds and is_int_enum):
        refuse("'is' does not compare numbers. Use == or !=")
    if INT in kinds and BOOL in kinds:  # as in `(free and fits) is False`
        refuse("'is' compares a number with a boolean here. Test its truth, or use ==")
    if any(type(value) is str for value in (left, right)):
        refuse("a value of the state is never a string. Compare it with a member of its enum")
    if kinds[0] != kinds[1]:  # a marker, such as Default.UNSET
        return both(is_none(left), is_none(right))
    return equal(left, right)


def ordered(sign: str, left: Any, right: Any) -> Any:
    """Return ``left < right``, or the like for another ``sign``."""
    if _are_alike(left, right) and left.type == INT:
        return ORDERINGS[sign](left, right)
    if isinstance(left, Either) and left.second is not None:
        return left.apply(lambda value: ordered(sign, value, right))
    if isinstance(right, Either) and right.second is not None:
        return right.apply(lambda value: ordered(sign, left, value))
    left, right = _beside_infinity(definite(left), definite(right))
    if not is_symbolic((left, right)):
        return ORDERINGS[sign](left, right)
    left, right = _with_shares(left, right)
    if sign in (">", ">=") and not (type_of(left) or type_of(right)):
        return ordered(sign.replace(">", "<"), right, left)
    if isinstance(left, Compound) or isinstance(right, Compound):
        container: Any = left if isinstance(left, Compound) else right
        return container.is_subset(left, right, is_strict=sign == "<")
    if is_tuple(left) and is_tuple(right):
        result = ORDERINGS[sign](len(left), len(right))
        for one, other in reversed(list(zip(left, right, strict=False))):
            result = either(ordered("<", one, other), both(equal(one, other), result))
        return result
    if sort_of(left) is not None and sort_of(left) is sort_of(right):
        return _ordered_elements(sign, left, right)
    return ORDERINGS[sign](as_number(left), as_number(right))


def _ordered_elements(sign: str, left: Any, right: Any) -> Any:
    turns = getattr(left, "turn", None), getattr(right, "turn", None)
    if turns[0] and turns[1] and turns[0][0] is turns[1][0] is left._sort:
        return ORDERINGS[sign](turns[0][1], turns[1][1])
    symbols: list[Symbol] = []
    conditions: list[Condition] = []

    def symbol_for(element: Any) -> Any:
        if isinstance(element, ComputedElement):
            symbols.append(bound_symbol(element._sort))
            conditions.append(holds(element, symbols[-1]))
            return symbols[-1]
        return element

    comparison = ORDERINGS[sign](symbol_for(left), symbol_for(right))
    return exists(tuple(symbols), both(*conditions, comparison))
