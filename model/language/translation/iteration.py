"""Turns anything that a body iterates over into items: a sort, a set or a queue of the state, or a comprehension."""

import contextlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from model.language.data.queues import ElementQueue
from model.language.data.sets import SetValue
from model.language.terms.expressions import Expr, read_here
from model.language.terms.indexing import bound_symbol
from model.language.terms.per_element import refuse_text
from model.language.terms.refused import NoPythonValue
from model.language.terms.sorts import is_sort
from model.language.translation.comparisons import ordered
from model.language.translation.conditions import Condition, both, named_in_loops, negation
from model.language.translation.demands import supposing
from model.language.translation.items import Item, Rank, concatenated, length, numbered, one_by_one
from model.language.translation.reading import Form, Plan, Repetition, Replan, current, refuse
from model.language.translation.values import Compound, Either, expect_not_none, has_object, is_none, is_tuple, needed

MAX_VALUES = 1_000


class Generated(NoPythonValue):
    """A generator expression. As in Python, its code runs only when it is used.

    ``step`` takes one value of ``source``. It adds the conditions of its filters to the path, and returns False, a
    tuple with one result, or the `Generated` of the next ``for``.
    """

    _hint = ". Use a generator in sum, all, any, min, max, next, sorted, list or a for statement"

    def __init__(
        self, source: Any, name: str | None, step: Callable[[Any], Any], follows: tuple[Any, ...] = ()
    ) -> None:
        self.source, self.name, self.step = source, name, step
        self.follows: tuple[Any, ...] = follows or (source,)
        """What it iterates over, in the user's terms. For ``zip(a, b)``, ``source`` has the finished pairs."""
        self._is_used = False
        self._scopes = tuple(current().scopes)
        self._made_from = self._version() if follows else None

    def __repr__(self) -> str:
        refuse_text("a generator")
        return "a generator"

    def _version(self) -> list[object]:
        """Return what must stay as it is between ``zip(a, b)`` and its use, since Python would read them only then."""
        found: list[object] = []
        for part in self.follows:
            if isinstance(part, Compound):
                found += part.version()
            elif isinstance(part, Generated):
                found += part._version() if part.step is unchanged else [current().effects]
        return found

    def __bool__(self) -> bool:
        refuse("a generator is always true. Write all(...) or any(...) around it")

    def begin(self) -> Iterator[Item]:
        """Return the items of its source."""
        if self._is_used or any(scope not in self._scopes for scope in current().scopes):
            refuse("this generator is used more than once, so it would be empty or incomplete. Make it a list")
        if self._made_from is not None and self._made_from != self._version():
            refuse(
                "the values that this iterator reads have changed since it was made. Make it a list, or make it here"
            )
        self._is_used = True
        return each_item(self.source, self.name)

    def apply(self, item: Item) -> tuple[Condition, Any]:
        """Return the condition of the filters for ``item``, and the result of ``step``."""
        path, needs = current().recording.conditions, current().needs
        start, first_need = len(path), len(needs)
        result = self.step(item.value)
        for need in needs[first_need:]:
            need.ranks = ()  # which were those of some other generator
        if isinstance(result, Generated):
            result = list(result.items())
        for need in needs[first_need:]:
            need.ranks = (*item.ranks, *need.ranks)
        passes_filters = both(*path[start:])
        del path[start:]
        return passes_filters, result

    def items(self, *, may_write: bool = False) -> Iterator[Item]:
        """Yield its values. If it ``may_write``, each of Python's own values runs its code like a pass of a loop."""
        plan = current().plan_for(getattr(self.step, "__code__", None))
        source = self.begin()
        for item in one_by_one(list(source)) if plan.form is Form.UNROLLED else source:
            with for_item(item, may_write=may_write and not item.symbols, plan=plan if item.symbols else None):
                passes_filters, result = self.apply(item)
            if result is False:
                continue
            values = result if isinstance(result, tuple) else tuple(inner.value for inner in result)
            if item.symbols and has_object(values):
                plan.form = Form.UNROLLED
                raise Replan
            is_present = both(item.is_present, passes_filters)
            if isinstance(result, tuple):
                yield replace(item, value=result[0], is_present=is_present)
                continue
            for inner in result:
                ranks, symbols = (*item.ranks, *inner.ranks), (*item.symbols, *inner.symbols)
                yield Item(inner.value, ranks, both(is_present, inner.is_present), symbols)


class Fresh(list[Item]):
    """Items whose symbols nothing else uses. They need no copies, which would not know the helpers that built them."""


def unchanged(value: Any) -> tuple[Any]:
    """The ``step`` of a `Generated` that runs no code of the user, such as the result of ``zip``."""
    return (value,)


@contextlib.contextmanager
def for_item(item: Item, *, may_write: bool = False, plan: Plan | None = None) -> Iterator[None]:
    """Run the code inside the block for the values of ``item``."""
    reading = current()
    path, scopes, binders = len(reading.recording.conditions), len(reading.scopes), len(reading.binders)
    reading.binders += item.symbols
    assume(item.is_present)
    if not may_write:
        reading.scopes.append(Repetition(of_generator=plan))
    yield
    del reading.recording.conditions[path:], reading.scopes[scopes:], reading.binders[binders:]


def assume(condition: Condition) -> bool:
    """Add ``condition`` to the path. Return False if it never holds."""
    if isinstance(condition, Expr):
        current().recording.conditions.append(read_here(named_in_loops("condition", condition)))
        return True
    return condition


def items_of(source: Any, name: str | None = None) -> list[Item]:
    """Return the items of ``source``, with symbols of their own. ``name`` is the user's name for one of its values."""
    return list(each_item(source, name))


def expect_no_none_among(items: Iterable[Item]) -> None:
    """Call this for the items of a sum or the like, which Python refuses for None."""
    for item in items:
        if isinstance(item.value, Either):
            with for_item(item):
                expect_not_none(item.value)


def expect_comparable(items: Sequence[Item], item: Item, key: Any) -> None:
    """Call this for the ``key`` of one of ``items``. Python compares it, and so refuses None, unless it is alone.

    Whether Python comes to a later part of a tuple depends on how it sorts, so no part may be None.
    """
    if is_tuple(key):
        for part in key:
            expect_comparable(items, item, part)
    elif is_none(key) is not False:
        with supposing(ordered("<", 1, length(items))), for_item(item):
            expect_not_none(key)


def _are_both_collections(mixture: Either) -> bool:
    """As in ``victims or ()``. A generator is none, because its code would have to run in only some states."""
    return all(
        _are_both_collections(part)
        if isinstance(part, Either)
        else isinstance(part, Compound | SetValue | ElementQueue) or is_tuple(part) or is_sort(part)
        for part in (mixture.first, mixture.second)
    )


def each_item(source: Any, name: str | None = None) -> Iterator[Item]:
    """Like `items_of`, but the code of a generator runs only as far as the caller goes."""
    if isinstance(source, Either) and _are_both_collections(source):
        first = [item.where(source.condition) for item in items_of(source.first, name)]
        second = [item.where(negation(source.condition)) for item in items_of(source.second, name)]
        return iter(concatenated(first, second))
    source = needed(source)
    if isinstance(source, Fresh):
        return iter(source)
    if isinstance(source, Generated):
        return (item for item in source.items() if item.is_present is not False)
    if isinstance(source, Compound):
        return iter([item.copy(name) for item in source.members()])  # type: ignore[attr-defined]
    if is_sort(source):
        symbol = source(name) if name else bound_symbol(source)
        return iter([Item(symbol, (Rank(symbol),), True, (symbol,))])
    if isinstance(source, SetValue):
        symbols = tuple(map(bound_symbol, source._sorts))
        value = symbols if len(symbols) > 1 else symbols[0]
        return iter([Item(value, tuple(map(Rank, symbols)), source.contains(value), symbols).copy(name)])
    if isinstance(source, ElementQueue):
        symbol = source._variable.sorts[-1](name or "queued")
        return iter([Item(symbol, (Rank(source.position(symbol)),), source.contains(symbol), (symbol,))])
    if isinstance(source, Iterator) and (current().scopes or current().recording.conditions):
        refuse(
            "this iterator would advance in only some states, or once for each element, which gangproof cannot "
            "follow. Make it a list"
        )
    values = []
    for value in source:
        values.append(value)
        if len(values) > MAX_VALUES:
            refuse(f"this ranges over more than {MAX_VALUES:,} Python values. Use fewer values, or a sort")
    return iter(numbered(values))
