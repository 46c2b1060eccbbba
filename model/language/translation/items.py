"""The contents of anything that can be iterated, as a list of `Item`.

    [a, b]                                    two items
    [size[j] for j in Job if runs[j]]         one item: the value size[j], for each j for which runs[j] holds

So a sum is a quantifier, and is the same for any number of jobs. Each item also has ranks, which give its position.
Sorting puts the key before those ranks, so it is stable, as in Python.
"""

import functools
import itertools
import operator
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, Final, NamedTuple

from model.language.python.errors import SpecError, where
from model.language.terms.amendments import AMENDING
from model.language.terms.components import SortDeclaration
from model.language.terms.expressions import Expr, Quantified, Read, Symbol, lift
from model.language.terms.operators import integer
from model.language.terms.partial import Partial
from model.language.terms.sizes import Names
from model.language.terms.sorts import Sort
from model.language.terms.types import BOOL
from model.language.terms.walking import walk
from model.language.translation.comparisons import as_number, equal, ordered, truth
from model.language.translation.conditions import (
    Condition,
    Symbols,
    both,
    either,
    exists,
    named,
    negation,
    new_symbol,
)
from model.language.translation.reading import current, refuse
from model.language.translation.values import (
    UNSET,
    Element,
    choice,
    definite,
    expressions_in,
    is_infinite,
    is_tuple,
    renamed,
    selected,
    sort_of,
    type_of,
    with_name,
)

ARBITRARY: Final = object()
"""The rank of the items of a set."""

_MAX_IN_A_ROW = 16
"""Up to so many options, ``in`` gives the expression of ``among``. With more, that would be too deep."""


class Rank(NamedTuple):
    """One part of an item's position. The next part decides between items in which this one is equal."""

    value: Any
    is_descending: bool = False


@dataclass(frozen=True, eq=False)
class Item:
    """``value``, for each value of ``symbols`` for which it ``is_present``."""

    value: Any
    ranks: tuple[Rank, ...]
    is_present: Condition = True
    symbols: Symbols = ()

    @property
    def is_fixed(self) -> bool:
        """Whether it is exactly one value in every state."""
        return self.is_present is True and not self.symbols

    def renamed(self, by: dict[int, Symbol]) -> Item:
        """Return it with other symbols."""
        ranks = tuple(Rank(renamed(rank.value, by), rank.is_descending) for rank in self.ranks)
        symbols = tuple(by.get(symbol.uid, symbol) for symbol in self.symbols)
        return Item(renamed(self.value, by), ranks, renamed(self.is_present, by), symbols)

    def copy(self, name: str | None = None) -> Item:
        """Return it with new symbols, so that it can be used inside a quantifier over itself."""
        by = {symbol.uid: new_symbol(symbol, name if symbol is self.value else None) for symbol in self.symbols}
        return self.renamed(by) if by else self

    def where(self, condition: Condition) -> Item:
        """Return it only where ``condition`` holds too."""
        return replace(self, is_present=named("is_present", both(self.is_present, condition)))


class OrderMatters(SpecError):
    """The result depends on an order that the spec has not declared."""


def declaration_of(sort: type[Sort]) -> SortDeclaration:
    """Return the declaration of a sort whose order matters."""
    amending = AMENDING.get()
    machine = current().recording.machine or (amending.machine if amending else None)
    if machine is None or sort not in machine.sorts:
        refuse(
            f"the order of {sort.__name__} is not known here. Declare the sort with m.sort, or declare this whole "
            "action or property again"
        )
    if not machine.sorts[sort].ordered:
        raise OrderMatters(
            f"the result may depend on the order of the elements of {sort.__name__}, for example if two of them tie, "
            f"and {sort.__name__} has no order. Declare it with m.sort({sort.__name__}, ..., ordered=True)",
            where(),
        )
    return machine.sorts[sort]


# ---- order


def numbered(values: Sequence[Any]) -> list[Item]:
    """Return one item for each of ``values``."""
    return [Item(value, (Rank(position),)) for position, value in enumerate(values)]


def concatenated(first: Sequence[Item], second: Sequence[Item]) -> list[Item]:
    """Return the items of ``first``, and after them those of ``second``."""
    heads = [item.ranks[0] for item in first]
    if not all(type(rank.value) is int and not rank.is_descending for rank in heads):
        first, heads = [replace(item, ranks=(Rank(0), *item.ranks)) for item in first], [Rank(0)]
    following = Rank(max((rank.value for rank in heads), default=-1) + 1)
    return [*first, *(replace(item, ranks=(following, *item.ranks)) for item in second)]


def reversed_items(items: Sequence[Item]) -> list[Item]:
    """Return the items from last to first."""
    return [replace(item, ranks=tuple(Rank(r.value, not r.is_descending) for r in item.ranks)) for item in items]


def ranks_of(key: Any, *, is_descending: bool) -> tuple[Rank, ...]:
    """Return the ranks by which ``key`` sorts."""
    key = key if is_infinite(key) else definite(key)
    if is_tuple(key):
        return tuple(rank for part in key for rank in ranks_of(part, is_descending=is_descending))
    return (Rank(with_name("key", as_number(key)), is_descending),)


def comes_before(first: Item, second: Item) -> Condition:
    """Return whether ``first`` has an earlier position than ``second``. They must not share a symbol."""
    steps: list[tuple[Condition, Any, Any]] = []
    is_before: Condition = False
    for one, other in zip(first.ranks, second.ranks, strict=False):
        if one.value is ARBITRARY:
            raise OrderMatters("the result may depend on the order of a set, which has none. Use sorted()", where())
        if isinstance(one.value, Sort):
            declaration_of(type(one.value))
        is_less = ordered("<", *((other.value, one.value) if one.is_descending else (one.value, other.value)))
        identifies_both = all(
            len(i.symbols) == 1 and i.symbols[0] is r.value for i, r in ((first, one), (second, other))
        )
        if is_less is True or (identifies_both and _are_copies(first, second, one)):
            is_before = is_less
            break
        if is_less is False and equal(one.value, other.value) is False:
            break
        steps.append((is_less, one.value, other.value))
    for is_less, mine, theirs in reversed(steps):
        is_before = is_less if is_before is False else either(is_less, both(equal(mine, theirs), is_before))
    return is_before


def _are_copies(first: Item, second: Item, deciding: Rank) -> bool:
    """Whether the ranks after ``deciding`` can tell the items apart only by their elements, which it has done."""
    start = next(position for position, rank in enumerate(first.ranks) if rank is deciding)
    pairs = zip(first.ranks[start:], second.ranks[start:], strict=False)
    return all(one.value == other.value for one, other in pairs if type(one.value) is type(other.value) is int)


def _rivals(item: Item, items: Sequence[Item]) -> Iterator[Item]:
    """Yield the items that come before ``item``."""
    for other in items:
        if other is not item or item.symbols:
            rival = other.copy("other")
            yield replace(rival, is_present=both(rival.is_present, comes_before(rival, item)))


def position_of(item: Item, items: Sequence[Item]) -> Any:
    """Return how many of ``items`` come before ``item``, which is one of them."""
    return length(list(_rivals(item, items)))


def is_first(item: Item, items: Sequence[Item]) -> Condition:
    """Return whether ``item``, which is one of ``items``, is present and the first."""
    condition: Condition = named("is_first", both(item.is_present, is_earliest(item, items)))
    return condition


def is_earliest(item: Item, items: Sequence[Item]) -> Condition:
    """Return whether none of ``items`` comes before ``item``."""
    return is_empty(list(_rivals(item, items)))


# ---- questions that need no order


def is_empty(items: Sequence[Item]) -> Condition:
    """Return whether no item is present."""
    return negation(either(*(exists(item.symbols, item.is_present) for item in items)))


def length(items: Sequence[Item]) -> Any:
    """Return how many items are present."""
    counts = (
        Quantified("count", item.symbols, lift(item.is_present)) if item.symbols else as_number(item.is_present)
        for item in items
        if item.is_present is not False
    )
    return _added(list(counts))


def total(items: Sequence[Item]) -> Any:
    """Return the sum of the values."""
    terms = []
    for item in items:
        value = definite(item.value)
        if type_of(value) == BOOL:
            terms.append(length([replace(item, is_present=both(item.is_present, truth(value)))]))
        else:
            term = definite(choice(item.is_present, value, 0))
            terms.append(Quantified("sum", item.symbols, integer(term, "sum()")) if item.symbols else term)
    return _added(terms)


def _added(terms: list[Any]) -> Any:
    symbolic: list[Any] = [term for term in terms if isinstance(term, Expr)]
    plain = sum(term for term in terms if not isinstance(term, Expr))
    if not symbolic or type(plain) is not int or plain != 0:
        symbolic.append(plain)
    while len(symbolic) > 1:  # in pairs, which keeps the expression shallow
        symbolic = [functools.reduce(operator.add, pair) for pair in itertools.batched(symbolic, 2, strict=False)]
    return symbolic[0]


def contains(items: Sequence[Item], value: Any) -> Condition:
    """Return whether an item equals ``value``."""
    matches = [lookup(item, item.value, value, None)[0] for item in items]
    if 0 < len(matches) <= _MAX_IN_A_ROW:
        return functools.reduce(either, matches)
    return either(*matches)


def lookup(item: Item, key: Any, wanted: Any, result: Any) -> tuple[Condition, Any]:
    """Return whether ``item`` is present with a ``key`` that equals ``wanted``, and ``result`` at that place."""
    pairs = [(key, wanted)]
    if is_tuple(key) and is_tuple(wanted) and len(key) == len(wanted):
        pairs = list(zip(key, wanted, strict=True))
    by: dict[int, Symbol] = {}
    tests = []
    for part, given in pairs:
        is_own = any(part is symbol for symbol in item.symbols) and part.uid not in by
        if is_own and type(given) is type(part):
            by[part.uid] = given
        else:
            tests.append((part, given))
    others = {symbol.uid: new_symbol(symbol) for symbol in item.symbols if symbol.uid not in by}
    by |= others
    is_match = both(renamed(item.is_present, by), *(equal(given, renamed(part, by)) for part, given in tests))
    symbols = tuple(others.values())
    is_found = exists(symbols, is_match)
    if item.is_present is True and len(item.symbols) == 1 and key is item.symbols[0] and sort_of(wanted) is type(key):
        is_found = truth(wanted)  # it has every element
    return is_found, selected(renamed(result, by), symbols, is_match)


# ---- values by position


def first_value(items: Sequence[Item]) -> Any:
    """Return the first value, wherever there is one. Without items, that is UNSET."""
    if (sequence := _in_known_order(items)) is not None:
        cases = [(item.is_present, item.value) for item in sequence]
        return one_of(cases)
    return _value_where([(item, is_first(item, items)) for item in items])


def value_at(items: Sequence[Item], position: Any) -> Any:
    """Return the value at ``position``, wherever there is one."""
    if type(position) is int and position == 0:
        return first_value(items)
    return _value_where([(item, both(item.is_present, equal(position_of(item, items), position))) for item in items])


def _value_where(cases: list[tuple[Item, Condition]]) -> Any:
    return one_of([(exists(i.symbols, is_it), selected(i.value, i.symbols, is_it)) for i, is_it in cases])


def one_of(cases: list[tuple[Condition, Any]]) -> Any:
    """Return the value of the first case whose condition holds, wherever one does."""
    found = UNSET
    for condition, value in reversed(cases):
        if condition is not False:
            found = value if found is UNSET else with_name("value", choice(condition, value, found))
    return found


def _in_known_order(items: Sequence[Item]) -> list[Item] | None:
    """Return the items from first to last, if each is one value and their order is the same in every state."""
    if any(item.symbols for item in items):
        return None
    is_known = True

    def compare(first: Item, second: Item) -> int:
        nonlocal is_known
        is_before = comes_before(first, second)
        is_known &= isinstance(is_before, bool)
        return -1 if is_before is True else 1

    sequence = sorted(items, key=functools.cmp_to_key(compare))
    return sequence if is_known else None


def one_by_one(items: Sequence[Item]) -> list[Item]:
    """Return the same values as items without symbols, from first to last."""
    if len(items) == 1 and len(items[0].symbols) == 1 and not is_in_order_of_sort(items[0]):
        return _by_rank(items[0])
    single = [part for item in items for part in _for_each_element(item)]
    sequence = _in_known_order(single)
    if sequence is not None:
        return [replace(item, ranks=(Rank(turn),)) for turn, item in enumerate(sequence)]
    positions = [named("position", position_of(item, single)) for item in single]
    count = named("count", length(single))
    found = []
    for turn in range(len(single)):
        cases = [(both(i.is_present, equal(at, turn)), i.value) for i, at in zip(single, positions, strict=True)]
        found.append(Item(one_of(cases), (Rank(turn),), ordered("<", turn, count)))
    return found


def is_in_order_of_sort(item: Item) -> bool:
    """Return whether the values of ``item`` come in the order in which its sort declares the elements."""
    deciding = next(rank for rank in item.ranks if type(rank.value) is not int)
    return deciding.value is item.symbols[0] and not deciding.is_descending


def _size_to_unroll(sort: type[Sort]) -> int:
    """The machine then differs from size to size, which a proof for any size must know."""
    declared = declaration_of(sort)
    if isinstance(declared.names, Names):
        declared.names.size._used("is the number of passes of a loop")
    current().has_sequence = current().has_unrolled = True
    return declared.size


def _for_each_element(item: Item) -> Iterator[Item]:
    if not item.symbols:
        yield item
        return
    symbol, *others = item.symbols
    assert isinstance(symbol, Sort)
    earlier = new_symbol(symbol, "earlier")
    size = _size_to_unroll(type(symbol))
    position = Quantified("count", (earlier,), earlier < symbol)
    for turn in range(size):
        element = _element_of_turn(symbol, position == turn, (type(symbol), turn))
        ranks = tuple(Rank(_at(rank.value, symbol, element), rank.is_descending) for rank in item.ranks)
        value, is_present = _at(item.value, symbol, element), _at(item.is_present, symbol, element)
        yield from _for_each_element(Item(value, ranks, is_present, tuple(others)))


def _by_rank(item: Item) -> list[Item]:
    (symbol,) = item.symbols
    assert isinstance(symbol, Sort)
    size = _size_to_unroll(type(symbol))
    # If the order is constant, each turn has the same element in every state, and engines compute that only once.
    is_constant = not any(map(_may_vary, expressions_in(tuple(rank.value for rank in item.ranks))))
    ranked = replace(item, is_present=True) if is_constant else item
    position = named("position", position_of(ranked, [ranked]))
    found = []
    for turn in range(size):
        has_turn = both(ranked.is_present, position == turn)
        element = _element_of_turn(symbol, has_turn, (item, turn))
        is_present = _at(item.is_present, symbol, element) if is_constant else ordered("<", turn, length([item]))
        found.append(Item(_at(item.value, symbol, element), (Rank(turn),), is_present))
    return found


def _may_vary(expr: Expr) -> bool:
    return any(isinstance(part, Read | Partial) for part in walk(expr))


def _element_of_turn(symbol: Symbol, condition: Condition, turn: tuple[Any, int]) -> Element:
    element = Element(symbol, condition, False, f"{symbol._name}_{turn[1] + 1}")
    element.turn = turn
    return element


def _at(value: Any, symbol: Symbol, element: Element) -> Any:
    """Return ``value`` for ``element`` in place of ``symbol``."""
    if value is symbol:
        return element
    if type(value) is tuple:
        return tuple(_at(part, symbol, element) for part in value)
    return with_name("value", selected(value, (symbol,), element.condition))
