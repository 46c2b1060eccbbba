"""``range(need[j])`` and ``free // need[j]``, which the core lacks. They have a case for each possible value."""

import itertools
import operator
from collections.abc import Callable
from typing import Any

from model.language.terms.expressions import Const, Expr, Ite, Let, Lookup, Op, Quantified, Read
from model.language.terms.partial import Partial
from model.language.terms.variables import Table, VariableBase
from model.language.translation.comparisons import as_number, is_symbolic, ordered
from model.language.translation.conditions import either, named
from model.language.translation.containers import List
from model.language.translation.flow import demand
from model.language.translation.items import Item, Rank, one_of
from model.language.translation.reading import current, refuse
from model.language.translation.values import computed_if, defined_if, needed

_MAX_LENGTH = 64
"""Each value is one more copy of the loop's statements."""
_OPERATORS = {"+": operator.add, "-": operator.sub, "*": operator.mul, "//": operator.floordiv}
_UNBOUNDED = (
    "this range depends on the state, and the declared ranges give it no small limit. Loop up to the greatest "
    "possible value, and leave early, as in 'for i in range(MOST): if i >= count: break'"
)
_ANY_DIVISOR = (
    "this divisor depends on the state, and its declarations do not show that it has only a few values. Multiply "
    "instead, as in 'count * size[j] <= free'"
)


def range_of(*ends: Any) -> List:
    """``range``."""
    start, stop, step = [as_number(needed(end)) for end in ((0, *ends, 1) if len(ends) == 1 else (*ends, 1))[:3]]
    if is_symbolic(step) or step not in (1, -1):
        refuse("a range that depends on the state must have the step 1 or -1")
    starts_at_zero = type(start) is int and start == 0
    length = start - stop if step == -1 else stop if starts_at_zero else stop - start
    bounds = _bounds_if_known(length)
    if bounds is None or bounds[1] > _MAX_LENGTH:
        refuse(_UNBOUNDED)
    _, most = bounds
    demand(ordered("<=", length, most))  # a variable may leave its range in the middle of a step
    return List(Item(start + step * turn, (Rank(turn),), ordered("<", turn, length)) for turn in range(most))


def divided(dividend: Any, operation: Callable[[Any, int], Any], divisor: Expr) -> Any:
    """Return ``dividend // divisor`` or ``dividend % divisor``."""
    bounds = _bounds_if_known(divisor)
    if bounds is None or bounds[1] - bounds[0] > _MAX_LENGTH:
        refuse(_ANY_DIVISOR)
    dividend, divisor = named("dividend", dividend), named("divisor", divisor)

    def result_for(value: int) -> Any:
        if value > 0:
            return operation(dividend, value)
        return operation(-dividend, -value) if operation is operator.floordiv else -operation(-dividend, -value)

    cases = [(divisor == value, result_for(value)) for value in range(bounds[0], bounds[1] + 1) if value != 0]
    result = computed_if if bounds[0] <= 0 <= bounds[1] else defined_if
    return result(either(*(is_it for is_it, _ in cases)), one_of(cases) if cases else 0)


class _Unbounded(Exception):
    """The declarations do not bound an expression."""


def _bounds_if_known(expr: Expr) -> tuple[int, int] | None:
    try:
        return _bounds(expr)
    except _Unbounded:
        return None


def _bounds(expr: Expr) -> tuple[int, int]:
    """Return a least and a greatest value of ``expr``."""
    if (known := current().cells.get(id(expr))) is not None:
        return _declared_bounds(known[1])
    match expr:
        case Const(raw=raw):
            return int(raw), int(raw)
        case Read(variable=owner) | Lookup(table=owner):
            return _declared_bounds(owner)
        case Partial(then=then):
            return _bounds(then)
        case Let(definition=definition):
            return _bounds(definition.body)
        case Ite(condition=Op(op="<", args=(left, right)), then=then, otherwise=otherwise) if (
            left is then and right is otherwise
        ):
            pairs = zip(_bounds(then), _bounds(otherwise), strict=True)
            values = list(map(min, pairs))
        case Ite(then=then, otherwise=otherwise):
            values = [*_bounds(then), *_bounds(otherwise)]
        case Op(op="%", args=(_, divisor)):
            values = [0, _bounds(divisor)[1] - 1]
        case Op(op=sign, args=(left, right)) if sign in _OPERATORS:
            values = list(itertools.starmap(_OPERATORS[sign], itertools.product(_bounds(left), _bounds(right))))
        case Quantified(kind="min" | "max", body=body):
            return _bounds(body)
        case Quantified(kind=kind, symbols=symbols, body=body) if (machine := current().recording.machine) is not None:
            values = [0, 1] if kind == "count" else list(_bounds(body))
            for symbol in symbols:
                values = [value * len(machine.values(symbol.domain)) for value in values]
        case _:
            raise _Unbounded
    return min(values), max(values)


def _declared_bounds(owner: VariableBase | Table[Any]) -> tuple[int, int]:
    if isinstance(owner, Table):
        values = list(map(int, owner.values.values()))
        return min(values), max(values)
    if owner.is_local or not isinstance(owner.domain, range):
        raise _Unbounded
    return owner.domain[0], owner.domain[-1]
