"""``sum_ count_ all_ any_ min_ max_`` close a generator over sorts or Python values; ``first`` needs an order."""

import functools
import itertools
from collections.abc import Callable, Iterable
from types import GeneratorType
from typing import Any

from gangproof.runtime.owners import owner_of
from model.language.python.errors import SpecError, where
from model.language.terms.expressions import Const, Expr, Operand, Quantified, Symbol, implies, ite
from model.language.terms.identity import call_checked
from model.language.terms.operators import boolean, integer, logic
from model.language.terms.properties import AllCases
from model.language.terms.sorts import Sort
from model.language.terms.tracing import OPEN, Quantifier

MAX_CASES = 1_000
_OF_NOTHING = {"all": True, "any": False, "sum": 0, "count": 0}

_OF_TWO = {
    "sum_": "the sum of two values is a + b",
    "count_": "how many of two conditions hold is ite(a, 1, 0) + ite(b, 1, 0)",
    "all_": "both conditions are a & b",
    "any_": "either condition is a | b",
}


def _of_one_generator[F: Callable[..., Expr]](quantifier: F) -> F:
    """Wrap ``quantifier`` to suggest an alternative if it is called with several values."""

    @functools.wraps(quantifier)
    def checked(*values: Any) -> Expr:
        if len(values) != 1:
            name = quantifier.__name__
            raise SpecError(
                f"{name} takes one generator over sorts, as in {name}(x[a] for a in App), but got {len(values)} "
                f"values. Note that {_OF_TWO[name]}",
                where(),
            )
        return quantifier(*values)

    return checked  # type: ignore[return-value]


class Cases(list[tuple[tuple[Symbol, ...], object]]):
    """The values of a generator that the translation of plain Python has run already."""


def cases_of(word: str, generator: object) -> list[tuple[tuple[Symbol, ...], object]]:
    """Return the values of a generator or a list, each with the symbols that it ranges over."""
    if isinstance(generator, Cases):
        return generator
    at = where()
    if isinstance(generator, list | tuple):
        generator = (each for each in generator)
    if not isinstance(generator, GeneratorType) or generator.gi_frame is None:
        raise SpecError(f"{word} takes one generator over sorts, as in {word}(x[a] for a in App)", at)
    quantifier = Quantifier(generator.gi_frame)
    # No one else watches a quantifier that the spec's function evaluates outside any body.
    is_unwatched = OPEN.recording is None and not OPEN.quantifiers and owner_of(quantifier.frame).is_users
    # A loop over a sort yields once. Loops over Python values, such as a range, are unrolled.
    cases = ((tuple(quantifier.symbols), body) for body in itertools.islice(generator, MAX_CASES + 1))
    OPEN.quantifiers.append(quantifier)
    try:
        bodies = call_checked(lambda: list(cases))[0] if is_unwatched else list(cases)
    finally:
        del OPEN.quantifiers[-1:]
    if len(bodies) > MAX_CASES:
        raise SpecError(f"{word} ranges over more than {MAX_CASES:,} Python values", at)
    if not bodies and quantifier.has_sort:  # most likely a Python filter that was meant for each element
        raise SpecError(f"{word}: this generator over a sort gives 0 values. Filter with implies() or ite()", at)
    return bodies


def _close(kind: str, generator: object, check: Callable[[object, str], Expr]) -> Expr:
    at, bodies = where(), cases_of(f"{kind}_", generator)
    cases = tuple(_case(kind, symbols, check(body, f"{kind}_")) for symbols, body in bodies)
    if not cases:
        if kind not in _OF_NOTHING:
            raise SpecError(f"{kind}_ needs at least one value, but the generator is empty", at)
        return Const(_OF_NOTHING[kind])
    return AllCases(cases) if kind == "all" and len(cases) > 1 else _fold(kind, cases)


def _case(kind: str, symbols: tuple[Symbol, ...], body: Expr) -> Expr:
    if symbols:
        return Quantified(kind, symbols, body)
    return ite(body, 1, 0) if kind == "count" else body


def _fold(kind: str, cases: tuple[Expr, ...]) -> Expr:
    """Combine ``cases`` in halves, which keeps the expression shallow."""
    if len(cases) == 1:
        return cases[0]
    half = len(cases) // 2
    left, right = _fold(kind, cases[:half]), _fold(kind, cases[half:])
    if kind in ("min", "max"):
        return ite(left < right if kind == "min" else left > right, left, right)
    return left | right if kind == "any" else left + right


@_of_one_generator
def sum_(values: Iterable[Operand]) -> Expr:
    """Return the sum of integers, as `sum` does.

    Args:
        values: A generator of integers.

    Example:
        require(sum_(size[k] for k in Job) <= free)
    """
    return _close("sum", values, integer)


@_of_one_generator
def count_(conditions: Iterable[Operand]) -> Expr:
    """Return how many of the conditions are true.

    Args:
        conditions: A generator of conditions.

    Example:
        require(count_(phase[k] == Phase.RUNNING for k in Job) < 2)
    """
    return _close("count", conditions, boolean)


@_of_one_generator
def all_(conditions: Iterable[Operand]) -> Expr:
    """Return whether all conditions are true, as `all` does.

    Args:
        conditions: A generator of conditions.

    Example:
        require(all_(phase[k] != Phase.RUNNING for k in Job))
    """
    return _close("all", conditions, boolean)


@_of_one_generator
def any_(conditions: Iterable[Operand]) -> Expr:
    """Return whether at least one condition is true, as `any` does.

    Args:
        conditions: A generator of conditions.

    Example:
        require(any_(phase[k] == Phase.DONE for k in Job))
    """
    return _close("any", conditions, boolean)


def min_(values: Iterable[Operand] | Operand, *others: Operand) -> Expr:
    """Return the least of a generator of integers, or of several integers, as `min` does.

    Args:
        values: A generator of integers, or the first of several integers.
        others: The other integers.

    Example:
        free.next -= min_(free, size[j])
    """
    return _close("min", (values, *others) if others else values, integer)


def max_(values: Iterable[Operand] | Operand, *others: Operand) -> Expr:
    """Return the greatest of a generator of integers, or of several integers, as `max` does.

    Args:
        values: A generator of integers, or the first of several integers.
        others: The other integers.

    Example:
        require(max_(size[k] for k in Job) <= free)
    """
    return _close("max", (values, *others) if others else values, integer)


def first[S: Sort](element: S, condition: Callable[[S], Operand]) -> Expr:
    """Return whether a job or node is the first that meets a condition. Its type needs `ordered=True`.

    Args:
        element: An element of an ordered sort.
        condition: A function from an element to a condition.

    Example:
        require(first(j, lambda k: phase[k] == Phase.WAITING))
    """
    if not isinstance(element, Sort):
        raise SpecError(f"first() takes an element of an ordered sort, but got {element!r}", where())
    mine = boolean(condition(element), "first()'s condition")
    return logic("&", mine, _none_before(element, condition))


def _none_before[S: Sort](element: S, condition: Callable[[S], Operand]) -> Expr:
    sort = type(element)
    return all_(implies(other < element, logic("~", condition(other))) for other in sort)
