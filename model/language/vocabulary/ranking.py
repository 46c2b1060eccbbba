"""The element with the least or the greatest key."""

from collections.abc import Callable
from typing import Any

from model.language.python import errors
from model.language.python.errors import SpecError
from model.language.terms.definitions import define, shared
from model.language.terms.expressions import Const, Expr, Op, Operand, Quantified, ite, lift
from model.language.terms.indexing import ComputedElement, DefinedElement, bound_symbol
from model.language.terms.operators import boolean
from model.language.terms.sorts import Sort, is_sort
from model.language.terms.tracing import OPEN
from model.language.terms.types import BOOL, EnumType
from model.language.vocabulary.shares import Share

type Key = Operand | Share | tuple[Operand | Share, ...]


class Ranked(Op):
    """``element`` is a candidate, and no rival is better. Explanations know it by its class."""

    __slots__ = ("element",)

    def __init__(self, is_candidate: Expr, is_best: Expr, element: Sort) -> None:
        super().__init__("&", BOOL, is_candidate, is_best)
        self.element = element


def is_argmin[S: Sort](element: S, key: Callable[[S], Key], *, where: Callable[[S], Operand] | None = None) -> Expr:
    """Test whether a job is the smallest by some measure.

    To model "the smallest job starts first", let job `j` start only if `is_argmin(j, lambda k: size[k])` is true, which
    means that no job is smaller. If several jobs tie, the result is true for each of them. gangproof then tries each
    tied job, so the check covers every way in which the real scheduler could break the tie.

    To rank jobs by several criteria, let the function `key` return a tuple, as you would for Python's `sorted`. For
    example, `lambda k: (-priority[k], size[k])` puts the highest priority first, and the smallest job first among equal
    priorities.

    Args:
        element: The job or node to test. Its type need not be declared with `ordered=True`.
        key: A function from a job to the value to compare: an integer, a condition (false is less than true), a
            `share`, an ordered job or node, or a tuple of these.
        where: A function that says which jobs to compare, such as the waiting ones. By default, all.

    Example:
        require(is_argmin(j, lambda k: size[k], where=lambda k: phase[k] is Phase.WAITING))
    """
    return _is_best("is_argmin", element, key, where, is_least=True)


def is_argmax[S: Sort](element: S, key: Callable[[S], Key], *, where: Callable[[S], Operand] | None = None) -> Expr:
    """Test whether a job is the greatest by some measure.

    To model "the job with the highest priority starts first", let job `j` start only if
    `is_argmax(j, lambda k: priority[k])` is true, which means that no job has a higher priority. If several jobs tie,
    the result is true for each of them.

    Args:
        element: The job or node to test.
        key: A function from a job to the value to compare, of the same kinds as for `is_argmin`.
        where: A function that says which jobs to compare, such as the waiting ones. By default, all.

    Example:
        require(is_argmax(j, lambda k: size[k]))
    """
    return _is_best("is_argmax", element, key, where, is_least=False)


def argmin[S: Sort](
    sort: type[S], key: Callable[[S], Key], *, where: Callable[[S], Operand] | None = None
) -> ComputedElement[S]:
    """Pick the job or node with the lowest value.

    To pick the smallest job, write `argmin(Job, lambda k: size[k])`, which works like Python's `min` with a `key`. You
    can use the result like any other job. If several jobs tie, the first of them wins, so the jobs must be declared
    with `ordered=True`.

    Args:
        sort: A type such as `Job`, declared with `ordered=True`.
        key: A function from a job to the value to compare, of the same kinds as for `is_argmin`.
        where: A function that says which jobs to consider. If there are none, the result is None.

    Example:
        require(j == argmin(Job, lambda k: size[k], where=lambda k: phase[k] == Phase.WAITING))
    """
    return _best("argmin", sort, key, where, is_least=True)


def argmax[S: Sort](
    sort: type[S], key: Callable[[S], Key], *, where: Callable[[S], Operand] | None = None
) -> ComputedElement[S]:
    """Pick the job or node with the highest value.

    To pick the largest job, write `argmax(Job, lambda k: size[k])`, which works like Python's `max` with a `key`. If
    several jobs tie, the first of them wins, so the jobs must be declared with `ordered=True`.

    Args:
        sort: A type such as `Job`, declared with `ordered=True`.
        key: A function from a job to the value to compare, of the same kinds as for `is_argmin`.
        where: A function that says which jobs to consider. If there are none, the result is None.

    Example:
        require(j == argmax(Job, lambda k: size[k]))
    """
    return _best("argmax", sort, key, where, is_least=False)


def _best(word: str, sort: Any, key: Any, where: Any, *, is_least: bool) -> ComputedElement[Any]:
    machine = OPEN.recording.machine if OPEN.recording else None
    if not is_sort(sort):
        raise SpecError(f"{word}() takes a sort, but got {sort!r}. To test an element, use is_{word}()", errors.where())
    if machine is not None and sort in machine.sorts and not machine.sorts[sort].ordered:
        raise SpecError(
            f"{word}() breaks ties by order, but {sort.__name__} is not declared ordered=True. To allow any of the "
            f"ties, use is_{word}()",
            errors.where(),
        )
    symbol = bound_symbol(sort)
    is_best = _is_best(word, symbol, key, where, is_least=is_least, breaks_ties=True, is_shared=True)
    return DefinedElement(f"{word}({sort.__name__})", define(word, is_best, symbol), where is not None)


def rank(element: Sort, key: Any, where: Any, *, is_reversed: bool = False) -> Expr:
    """Return how many elements for which ``where`` holds come before ``element``, or -1 if it is not one of them."""
    ranked = _is_best("in_order", element, key, where, is_least=not is_reversed, is_shared=True)
    is_candidate, is_best = ranked.args
    assert isinstance(is_best, Quantified)
    return ite(is_candidate, Quantified("count", is_best.symbols, ~is_best.body), -1)


def _is_best(
    word: str,
    element: object,
    key: Any,
    where: Any,
    *,
    is_least: bool,
    breaks_ties: bool = False,
    is_shared: bool = False,
) -> Ranked:
    if not isinstance(element, Sort):
        raise SpecError(f"{word}() takes an element, such as a parameter, but got {element!r}", errors.where())
    if not callable(key) or not (where is None or callable(where)):
        raise SpecError(f"{word}(): key and where are functions of an element, as in lambda j: size[j]", errors.where())
    rival = type(element)("other")
    keys = _parts(word, key(element)), _parts(word, key(rival))
    if is_shared:
        keys = _shared(keys[0]), _shared(keys[1])
    mine, theirs = ([ite(x, 1, 0) if isinstance(x, Expr) and x.type == BOOL else x for x in each] for each in keys)
    pairs = list(zip(mine, theirs, strict=True) if is_least else zip(theirs, mine, strict=True))
    *earlier, (left, right) = pairs + [(element, rival)] * breaks_ties
    is_no_worse: Expr = left <= right
    for left, right in reversed(earlier):
        is_no_worse = (left < right) | ((left <= right) & is_no_worse)
    if where is None:
        return Ranked(Const(True), Quantified("all", (rival,), is_no_worse), element)
    is_candidate, is_rival = (boolean(where(each), f"{word}()'s where") for each in (element, rival))
    if is_shared:
        is_rival = shared("is_candidate", is_rival)
    return Ranked(is_candidate, Quantified("all", (rival,), ~is_rival | is_no_worse), element)


def _shared(parts: list[Any]) -> list[Any]:
    return [each.shared("key") if isinstance(each, Share) else shared("key", each) for each in parts]


def _parts(word: str, key: object) -> list[Any]:
    """Return the parts of a key as expressions and shares."""
    if isinstance(key, tuple) and key:
        return [part for each in key for part in _parts(word, each)]
    if isinstance(key, Share):
        return [key]
    value = lift(key)
    if isinstance(value.type, EnumType):
        raise SpecError(
            f"the key {value!r} of {word}() is an enum, which has no order. Compare it with a member, or map its "
            "members to numbers",
            errors.where(),
        )
    return [value]
