"""The lists, sets and dictionaries that a body makes. They last for one step, and are not part of the state.

A change inside a branch applies only where the branch is taken: ``if fits(j): chosen.append(j)`` adds an item that is
present where ``fits(j)`` holds. So a container needs no joining after the branch, and its aliases stay right.
"""

import collections
import contextlib
import functools
import itertools
import operator
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, ClassVar, NoReturn, Self, cast

from model.language.terms.expressions import Expr, Symbol
from model.language.terms.indexing import bound_symbol
from model.language.terms.per_element import refuse_text
from model.language.translation import items as contents
from model.language.translation.comparisons import equal, is_symbolic, ordered
from model.language.translation.conditions import (
    Condition,
    Symbols,
    both,
    either,
    exists,
    for_all,
    named,
    named_in_loops,
    negation,
)
from model.language.translation.flow import demand
from model.language.translation.items import ARBITRARY, Item, Rank
from model.language.translation.iteration import MAX_VALUES, expect_comparable, for_item, items_of
from model.language.translation.reading import Form, Repetition, Replan, current, refuse
from model.language.translation.values import (
    UNSET,
    Compound,
    Either,
    choice,
    computed_if,
    has_object,
    is_tuple,
    needed,
    sort_of,
    with_name,
)

_STALE = "this container is stored once for each element, and has been changed since. Store a copy, as in list(...)"
KEY = operator.itemgetter(0)


def _changing[F: Callable[..., Any]](method: F) -> F:
    """Let ``method`` change whichever container its object is, if that depends on the state."""

    @functools.wraps(method)
    def change(self: Container, *arguments: Any, **keywords: Any) -> Any:
        if not self.options:
            return method(self, *arguments, **keywords)
        if method.__name__ in ("extend", "update", "difference_update", "intersection_update"):
            arguments = (List(items_of(arguments[0])),)
        results = []
        for condition, option in self.options:
            with for_item(Item(None, (), condition), may_write=True):
                try:
                    results.append((condition, method(option, *arguments, **keywords)))
                except LookupError:  # as for the pop() of an empty list, which these states may never reach
                    demand(False)
        return contents.one_of(results)

    return cast(F, change)


class Container(Compound):
    """What the three kinds share."""

    def __init__(self, items: Iterable[Item] = ()) -> None:
        reading = current()
        self._items = [item for item in items if item.is_present is not False]
        self._path = tuple(reading.recording.conditions)
        self._scopes = tuple(reading.scopes)
        self.options: list[tuple[Condition, Container]] = []
        """If it is one of several containers, depending on the state: each of those, with its condition."""
        self._views: list[Container] = []
        """Its copies for other elements, which cannot follow a change."""
        self._is_stale = False
        self._is_read_only = False

    def __repr__(self) -> str:
        text = self._name or f"a {self.kind.__name__}"
        refuse_text(text)
        return text

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("_") or not hasattr(self.kind, name):
            raise AttributeError(f"'{self.kind.__name__}' object has no attribute '{name}'")
        refuse(f"{self.kind.__name__}.{name}() is not supported in a spec. Use a comprehension or a for statement")

    # ---- reading

    def stored(self) -> list[Item]:
        """Return its items as they are stored."""
        if self._is_stale:
            refuse(_STALE)
        if self.options:
            parts = [[item.where(condition) for item in option.stored()] for condition, option in self.options]
            return functools.reduce(contents.concatenated, parts)
        for scope in self._foreign_scopes():
            if any(self is filled for filled in scope.filled):
                scope.need_sequence_for(self)
            scope.read.append(self)
        return self._items

    def version(self) -> list[object]:
        """See `Compound`. Each change makes a new list of items."""
        return [self._items, *(part for _, option in self.options for part in option.version())]

    def members(self) -> list[Item]:
        """Return what a loop over it gets."""
        return self.stored()

    def is_empty(self) -> Condition:
        """Return ``not self``."""
        return contents.is_empty(self.stored())

    def has(self, value: Any) -> Condition:
        """Return ``value in self``."""
        return contents.contains(self.members(), value)

    def equals(self, other: Any) -> Condition:
        """Return ``self == other``."""
        kinds = {self.kind, other.kind if isinstance(other, Container) else type(other)}
        if len(kinds) > 1 and kinds != {set, frozenset} and not isinstance(other, self.kind):
            refuse(f"this compares {self!r} with {other!r}, which is never equal to it")
        return self._equals(adopted(other))

    def _equals(self, other: Any) -> Condition:
        refuse("two dictionaries cannot be compared. Compare their values with all(...)")

    def is_subset(self, left: Any, right: Any, *, is_strict: bool) -> Condition:
        """Return ``left <= right``, or ``left < right``."""
        refuse(f"{self!r} cannot be compared with < or >. Use a tuple of a fixed length")

    def copy(self) -> Self:
        """Return a shallow copy."""
        return type(self)(self.stored())

    def _new(self, items: Iterable[Item]) -> Self:
        return type(self)(items)

    def as_python(self) -> Any:
        """Return Python's own container with the same values, for code that is not translated."""
        stored = self.stored()
        if not all(item.is_fixed for item in stored):
            refuse(
                f"the contents of this {self.kind.__name__} depend on the state, so a library cannot use it. Write a "
                "comprehension or a for statement"
            )
        in_order = stored if isinstance(self, Set) else contents.one_by_one(stored)
        values = [item.value for item in in_order]
        return self.kind(dict(values) if isinstance(self, Dict) else values)

    # ---- as a part of another value

    def parts(self) -> Iterator[Any]:
        """See `Compound`."""
        yield from self.options
        for item in self._items:
            yield item.value, item.is_present, *(rank.value for rank in item.ranks)

    def renamed(self, by: Mapping[int, Symbol]) -> Self:
        """See `Compound`."""
        return self._view(item.copy().renamed(dict(by)) for item in self.stored())

    def selected(self, symbols: Symbols, condition: Condition) -> Self:
        """See `Compound`."""
        return self._view(
            replace(item, symbols=(*symbols, *item.symbols), is_present=both(condition, item.is_present)).copy()
            for item in self.stored()
        )

    def _view(self, items: Iterable[Item]) -> Self:
        view = self._new(items)
        view._is_read_only, view._scopes = True, self._scopes
        for container in [option for _, option in self.options] or [self]:
            container._views.append(view)
        return view

    def chosen(self, condition: Expr, other: Any) -> Self:
        """See `Compound`."""
        conditions: dict[int, list[Condition]] = {}
        containers: dict[int, Container] = {}
        for side, one in enumerate((self, other)):
            for is_it, option in one.options or [(True, one)]:
                conditions.setdefault(id(option), [False, False])[side] = is_it
                containers[id(option)] = option
        joined = self._new(())
        joined.options = [(named("is_it", choice(condition, *conditions[key])), containers[key]) for key in containers]
        return joined

    # ---- changing

    def _foreign_scopes(self) -> list[Repetition]:
        """Return the running loops and comprehensions that have begun after it was made."""
        return [scope for scope in current().scopes if scope not in self._scopes]

    def _begin_change(self, *, only_adds: bool = False, keeps_keys: bool = False) -> Condition:
        """Return the condition under which the running statement changes it."""
        for scope in self._scopes:
            if scope not in current().scopes:  # so this one container stands for those of all elements
                if scope.of_generator is not None:
                    scope.of_generator.form = Form.UNROLLED
                    raise Replan
                if scope.plan is not None:
                    scope.give_up(Form.UNROLLED)
        if self._is_read_only:
            refuse(
                "a container that is stored once for each element cannot be changed. Use one dictionary with pairs "
                "as keys"
            )
        if self._is_stale:
            refuse(_STALE)
        for scope in reversed(self._foreign_scopes()):
            if scope.plan is None:
                refuse("a comprehension or a key must not change a container. Use a for statement")
            if not only_adds:
                scope.give_up(Form.UNROLLED)
            if id(self) in scope.added:
                continue
            if scope.form is not Form.AT_ONCE or any(self is read for read in scope.read):
                scope.need_sequence_for(self)
            scope.filled.append(self)
        for view in self._views:
            view._is_stale = True
        watching = (loop for loop in current().loops if self in loop)
        current().disturbed |= {loop for loop in watching if not (keeps_keys and loop.gets_only_keys)}
        current().effects += 1
        path = current().recording.conditions
        condition: Condition = named_in_loops(
            "condition", both(*(c for c in path if all(c is not old for old in self._path)))
        )
        return condition

    def add_items(self, new: Sequence[Item]) -> None:
        """Put ``new`` at the end."""
        condition = self._begin_change(only_adds=True)
        added = [replace(item, is_present=both(condition, item.is_present)) for item in new]
        added = [replace(item, value=with_name("value", item.value)) for item in added if item.is_present is not False]
        loops = self._foreign_scopes()
        if loops and id(self) in loops[0].added:
            if len(loops) > 1:
                loops[0].give_up(Form.UNROLLED)
            loops.pop().added[id(self)] += added
        if not loops:
            self._items = contents.concatenated(self._items, added)
            return
        # The passes of these loops happen at once, so the ranks must say which pass has added an item.
        if sum(self is filled for filled in loops[0].filled) > 1 or any(has_object(item.value) for item in added):
            loops[-1].give_up(Form.UNROLLED)
        ranks = tuple(rank for loop in loops for rank in loop.item.ranks)
        symbols = tuple(symbol for loop in loops for symbol in loop.item.symbols)
        added = [replace(item, ranks=(*ranks, *item.ranks), symbols=(*symbols, *item.symbols)) for item in added]
        self._items = contents.concatenated(self._items, added)

    @contextlib.contextmanager
    def extended_by(self, earlier: Item) -> Iterator[None]:
        """Inside the block, it also has what ``earlier`` passes have added. Then it is as before."""
        before = self._items
        self._items = contents.concatenated(before, [earlier])
        yield
        self._items = before

    def _drop(self, is_dropped: Callable[[Item], Condition]) -> None:
        condition = self._begin_change()
        copies = (item.copy() for item in self._items)
        kept = [item.where(negation(both(condition, is_dropped(item)))) for item in copies]
        self._items = [item for item in kept if item.is_present is not False]

    def _become(self, new: Sequence[Item]) -> None:
        condition = self._begin_change()
        old = [item.where(negation(condition)) for item in self._items if condition is not True]
        self._items = contents.concatenated(old, [replace(i, is_present=both(condition, i.is_present)) for i in new])

    @_changing
    def clear(self) -> None:
        """As in Python."""
        self._become([])


class List(Container):
    """A list."""

    kind: ClassVar[type] = list

    def _equals(self, other: List) -> Condition:
        mine, theirs = self.stored(), items_of(other)
        if not mine or not theirs:
            return contents.is_empty(mine or theirs)
        are_equal = []
        for item in mine:
            counterpart = contents.value_at(theirs, contents.position_of(item, mine))
            is_matched = counterpart is not UNSET and equal(item.value, counterpart)
            are_equal.append(for_all(item.symbols, either(negation(item.is_present), is_matched)))
        return both(equal(contents.length(mine), contents.length(theirs)), *are_equal)

    def _position(self, index: Any) -> Any:
        index = needed(index)
        if (sort := sort_of(index)) is not None:
            refuse(
                f"a list or a tuple takes a number as its index, but {index!r} is an element of {sort.__name__}. "
                f'Declare the values as a constant, as in size = m.constant("size", {sort.__name__}, [1, 2]), '
                f"and write size[{index!r}]"
            )
        is_negative = ordered("<", index, 0)
        return index if is_negative is False else choice(is_negative, contents.length(self.stored()) + index, index)

    def _has_position(self, position: Any) -> Condition:
        is_inside = both(ordered("<=", 0, position), ordered("<", position, contents.length(self.stored())))
        if is_inside is False:
            raise IndexError("list index out of range")
        return is_inside

    def get_item(self, index: Any) -> Any:
        """Return ``self[index]``."""
        stored = self.stored()
        if isinstance(index, slice):
            return self._new(self._sliced(index))
        if type(index) is int and index < 0:
            stored, index = contents.reversed_items(stored), -index - 1
        position = self._position(index)
        return computed_if(self._has_position(position), contents.value_at(stored, position))

    def _sliced(self, part: slice) -> list[Item]:
        stored = self.stored()
        if all(item.is_fixed for item in stored) and not is_symbolic((part.start, part.stop, part.step)):
            return contents.numbered([item.value for item in contents.one_by_one(stored)][part])
        if part.step is not None:
            if part.start is None and part.stop is None and equal(part.step, -1) is True:
                return contents.reversed_items(stored)
            refuse("a slice of this list cannot have a step. Use a comprehension with enumerate()")
        bounds = [
            (sign, self._position(end)) for sign, end in ((">=", part.start), ("<", part.stop)) if end is not None
        ]
        return [
            item.where(both(*(ordered(sign, contents.position_of(item, stored), end) for sign, end in bounds)))
            for item in stored
        ]

    @_changing
    def set_item(self, index: Any, value: Any) -> None:
        """Do ``self[index] = value``."""
        if isinstance(index, slice):
            refuse("a slice cannot be assigned. Build a new list")
        position = self._position(index)
        demand(self._has_position(position))
        condition, old = self._begin_change(), self._items
        hits = [both(condition, equal(contents.position_of(item, old), position)) for item in old]
        self._items = [
            replace(item, value=with_name("value", choice(is_hit, value, item.value)))
            for item, is_hit in zip(old, hits, strict=True)
        ]

    @_changing
    def append(self, value: Any) -> None:
        """As in Python."""
        self.add_items(contents.numbered([value]))

    @_changing
    def extend(self, values: Any) -> None:
        """As in Python."""
        self.add_items(items_of(values))

    @_changing
    def insert(self, index: Any, value: Any) -> None:
        """As in Python."""
        head = contents.concatenated(self._sliced(slice(index)), contents.numbered([value]))
        self._become(contents.concatenated(head, self._sliced(slice(index, None))))

    @_changing
    def remove(self, value: Any) -> None:
        """As in Python."""
        matches = [item.where(equal(item.value, value)) for item in items_of(self)]
        possible = [item for item in matches if item.is_present is not False]
        is_unique = len(possible) == 1 and all(symbol is possible[0].value for symbol in possible[0].symbols)
        loop = next((loop for loop in reversed(current().loops) if loop.is_backwards and self in loop), None)
        if is_unique and loop is not None and loop.value is value and loop not in current().disturbed:
            self._drop(lambda item: equal(item.value, value))
            current().disturbed -= {loop}  # a loop from the end can lose its present item, and miss no other
            return
        demand(negation(contents.is_empty(possible)))
        if is_unique:
            self._drop(lambda item: equal(item.value, value))
        else:
            self._drop_first(possible, lambda item: equal(item.value, value))

    def _drop_first(self, candidates: list[Item], is_candidate: Callable[[Item], Condition]) -> None:
        def is_first(item: Item) -> Condition:
            rivals = (rival.copy() for rival in candidates)
            earlier = [exists(r.symbols, both(r.is_present, contents.comes_before(r, item))) for r in rivals]
            return both(item.is_present, is_candidate(item), negation(either(*earlier)))

        self._drop(is_first)

    @_changing
    def pop(self, index: Any = -1) -> Any:
        """As in Python."""
        value, position, old = self.get_item(index), self._position(index), self.stored()
        demand(self._has_position(position))
        self._drop(lambda item: both(item.is_present, equal(contents.position_of(item, old), position)))
        return value

    delete_item = pop

    def index(self, value: Any) -> Any:
        """As in Python."""
        stored = self.stored()
        places = [replace(i, value=contents.position_of(i, stored)).where(equal(i.value, value)) for i in stored]
        if (is_missing := contents.is_empty(places)) is True:
            raise ValueError("the value is not in the list")
        return computed_if(negation(is_missing), contents.first_value(places))

    def count(self, value: Any) -> Any:
        """As in Python."""
        return contents.length([item.where(equal(item.value, value)) for item in items_of(self)])

    @_changing
    def sort(self, *, key: Any = None, reverse: Any = False) -> None:
        """As in Python."""
        self._become(sorted_items(items_of(self), key, is_descending=reverse))

    @_changing
    def reverse(self) -> None:
        """As in Python."""
        self._become(contents.reversed_items(self.stored()))


class Tuple(List):
    """A tuple whose length depends on the state or on a sort. `operators` keeps all changes from it."""

    kind = tuple

    def chosen(self, condition: Expr, other: Any) -> Self:
        """See `Compound`. Nobody can change either, so items in the same places can be joined, which keeps it short."""
        mine, theirs = self.stored(), other.stored()
        if not (_is_prefix(mine) and _is_prefix(theirs)):
            return super().chosen(condition, other)
        joined = []
        for position, pair in enumerate(itertools.zip_longest(mine, theirs)):
            is_present = choice(condition, *(item is not None and item.is_present for item in pair))
            values = [item.value for item in pair if item is not None]
            value = with_name("value", choice(condition, values[0], values[-1]))
            joined.append(Item(value, (Rank(position),), named("is_present", is_present)))
        return type(self)(joined)


def _is_prefix(items: Sequence[Item]) -> bool:
    """Whether each item is one value, and they are stored in their order."""
    ranks = [
        item.ranks[0].value if len(item.ranks) == 1 and not item.ranks[0].is_descending else None for item in items
    ]
    is_numbered = all(type(rank) is int and rank == position for position, rank in enumerate(ranks))
    return is_numbered and not any(item.symbols for item in items)


def sorted_items(items: Sequence[Item], key: Any, *, is_descending: Any) -> list[Item]:
    """Return ``items`` in the order of ``key``, which is None or a translated function."""
    if is_symbolic(is_descending):
        refuse("reverse= must not depend on the state. Negate the key instead")
    found = []
    for item in items:
        with for_item(item):
            value = item.value if key is None else key(item.value)
            ranks = contents.ranks_of(value, is_descending=bool(is_descending))
        expect_comparable(items, item, value)
        found.append(replace(item, ranks=(*ranks, *item.ranks)))
    return found


class Set(Container):
    """A set. It stores each value as often as it was added."""

    kind: ClassVar[type] = set

    def members(self) -> list[Item]:
        """Return each value once."""
        stored = self.stored()
        values = [item.value for item in stored]
        if all(item.is_fixed for item in stored) and not is_symbolic(values):
            return contents.numbered(list(set(values)))
        shapes = {tuple(map(sort_of, value)) if is_tuple(value) else sort_of(value) for value in values}
        shape = shapes.pop()
        sorts = shape if isinstance(shape, tuple) else (shape,)
        if not shapes and None not in sorts and not any(getattr(v, "_may_be_none", False) for v in _leaves(values)):
            symbols = tuple(bound_symbol(sort) for sort in sorts if sort)
            value = symbols if isinstance(shape, tuple) else symbols[0]
            return [Item(value, (Rank(ARBITRARY),), named("is_member", self.has(value)), symbols)]
        single = contents.one_by_one(stored) if any(item.symbols for item in stored) else stored
        distinct = [item.where(negation(contents.contains(single[:n], item.value))) for n, item in enumerate(single)]
        return [replace(item, ranks=(Rank(ARBITRARY),)) for item in distinct]

    def has(self, value: Any) -> Condition:
        """Return ``value in self``."""
        return contents.contains(self.stored(), value)

    def _equals(self, other: Set) -> Condition:
        return both(self.issubset(other), other.issubset(self))

    def is_subset(self, left: Any, right: Any, *, is_strict: bool) -> Condition:
        """See `Container`."""
        left, right = Set(items_of(left)), Set(items_of(right))
        return both(left.issubset(right), negation(right.issubset(left)) if is_strict else True)

    def issubset(self, other: Any) -> Condition:
        """As in Python."""
        return self.difference(other).is_empty()

    def issuperset(self, other: Any) -> Condition:
        """As in Python."""
        return Set(items_of(other)).issubset(self)

    def isdisjoint(self, other: Any) -> Condition:
        """As in Python."""
        return self.intersection(other).is_empty()

    def union(self, other: Any) -> Set:
        """As in Python."""
        return self._new(contents.concatenated(self.stored(), items_of(other)))

    def intersection(self, other: Any) -> Set:
        """As in Python."""
        theirs = other.stored() if isinstance(other, Set) else items_of(other)
        return self._new(item.where(contents.contains(theirs, item.value)) for item in self.stored())

    def difference(self, other: Any) -> Set:
        """As in Python."""
        theirs = other.stored() if isinstance(other, Set) else items_of(other)
        return self._new(item.where(negation(contents.contains(theirs, item.value))) for item in self.stored())

    @_changing
    def add(self, value: Any) -> None:
        """As in Python."""
        self.add_items(contents.numbered([value]))

    @_changing
    def update(self, values: Any) -> None:
        """As in Python."""
        self.add_items(items_of(values))

    @_changing
    def difference_update(self, values: Any) -> None:
        """As in Python."""
        self._become(self.difference(values).stored())

    @_changing
    def intersection_update(self, values: Any) -> None:
        """As in Python."""
        self._become(self.intersection(values).stored())

    @_changing
    def discard(self, value: Any) -> None:
        """As in Python."""
        self._drop(lambda item: equal(item.value, value))

    @_changing
    def remove(self, value: Any) -> None:
        """As in Python."""
        demand(self.has(value))
        self.discard(value)


class FrozenSet(Set):
    """A set from which `operators` keeps all changes."""

    kind = frozenset


def _leaves(values: Iterable[Any]) -> Iterator[Any]:
    for value in values:
        yield from value if is_tuple(value) else (value,)


class Dict(Container):
    """A dictionary. The value of each item is a key with its value, and no two items have the same key."""

    kind: ClassVar[type] = dict

    def __init__(self, items: Iterable[Item] = (), default_factory: Callable[[], Any] | None = None) -> None:
        super().__init__(items)
        self.default_factory = default_factory

    @classmethod
    def of_pairs(cls, pairs: Iterable[Item]) -> Dict:
        """Return a dictionary of items whose keys may repeat."""
        found = cls()
        pairs = list(pairs)
        if len(pairs) == 1 and _tells_apart(pairs[0].value[0], pairs[0].symbols):
            return cls(pairs)
        for pair in contents.one_by_one(pairs):
            with for_item(pair, may_write=True):
                found.set_item(*pair.value)
        return found

    def members(self) -> list[Item]:
        """Return the keys."""
        return [replace(item, value=item.value[0]) for item in self.stored()]

    def copy(self) -> Self:
        """Return a shallow copy."""
        return type(self)(self.stored(), self.default_factory)

    def chosen(self, condition: Expr, other: Any) -> Self:
        """See `Compound`."""
        joined = super().chosen(condition, other)
        joined.default_factory = self.default_factory if self.default_factory is other.default_factory else None
        return joined

    def _find(self, key: Any) -> tuple[Condition, Any]:
        cases = [contents.lookup(item, item.value[0], key, item.value[1]) for item in self.stored()]
        return either(*(is_found for is_found, _ in cases)), contents.one_of(cases)

    def get_item(self, key: Any) -> Any:
        """Return ``self[key]``."""
        if self.default_factory is not None:
            return self.setdefault(key, self.default_factory())
        is_found, value = self._find(key)
        if is_found is False:
            raise KeyError(key)
        return computed_if(self._has_every_member(key) or is_found, value)

    def _has_every_member(self, key: Any) -> bool:
        """Whether ``key`` is of an enum, all of whose members are keys."""
        members = getattr(key.type, "members", ()) if isinstance(key, Expr) else ()
        keys = [item.value[0] for item in self._items if item.is_fixed and not is_symbolic(item.value[0])]
        return bool(members) and all(member in keys for member in members)

    def get(self, key: Any, default: Any = None) -> Any:
        """As in Python."""
        is_found, value = self._find(key)
        return choice(self._has_every_member(key) or is_found, value, default)

    @_changing
    def set_item(self, key: Any, value: Any) -> None:
        """Do ``self[key] = value``."""
        if isinstance(key, Either) and key.second is not None:  # such as a text: one case for each, so keys stay fixed
            for condition, one in ((key.condition, key.first), (negation(key.condition), key.second)):
                with for_item(Item(None, (), condition), may_write=True):
                    self.set_item(one, value)
            return
        loops = self._foreign_scopes()
        symbols = tuple(symbol for loop in loops if loop.item for symbol in loop.item.symbols)
        if loops and not self._items and _tells_apart(key, symbols):
            self.add_items(contents.numbered([(key, value)]))
            return
        value = with_name("value", value)
        if not is_symbolic(key) and self._has_only_fixed_keys():
            self._set_fixed_key(key, value)
            return
        is_new = False if self._has_every_member(key) else negation(self.has(key))
        self._replace(key, value)
        if is_new is not False:
            self.add_items([Item((key, value), (Rank(0),), is_new)])

    @_changing
    def change_item(self, key: Any, value: Any) -> None:
        """Do the assignment of ``self[key] += ...``, whose key has just been read."""
        if self.default_factory is None:
            demand(self._has_every_member(key) or self.has(key))
        self._replace(key, with_name("value", value))

    def _has_only_fixed_keys(self) -> bool:
        return all(
            len(item.ranks) == 1 and not item.ranks[0].is_descending and not is_symbolic(item.value[0])
            for item in self.stored()
        )

    def _set_fixed_key(self, key: Any, value: Any) -> None:
        """A key that several branches may insert has one item. Its rank is the time of the insertion."""
        condition = self._begin_change(keeps_keys=True)
        now = MAX_VALUES + current().effects  # which is after the keys that it was made with
        old = next((item for item in self._items if item.value[0] == key), None)
        if old is None or old.is_present is not True:
            self._begin_change()
        if old is None:
            self._items = [*self._items, Item((key, value), (Rank(now),), condition)]
            return
        rank = with_name("position", choice(old.is_present, old.ranks[0].value, now))
        value = with_name("value", choice(condition, value, old.value[1]))
        new = Item((old.value[0], value), (Rank(rank),), named("is_present", either(old.is_present, condition)))
        self._items = [new if item is old else item for item in self._items]

    def _replace(self, key: Any, value: Any) -> None:
        condition = self._begin_change(keeps_keys=True)

        def updated(item: Item) -> Item:
            old_key, old = item.value
            new = choice(both(condition, equal(old_key, key)), value, old)
            return replace(item, value=(old_key, with_name("value", new)))

        self._items = [updated(item.copy()) for item in self._items]

    def update(self, source: Any = (), /, **keywords: Any) -> None:
        """As in Python."""
        pairs = adopted(source).stored() if isinstance(source, Dict | Mapping) else items_of(source)
        for pair in contents.one_by_one([*pairs]) + contents.numbered(list(keywords.items())):
            with for_item(pair, may_write=True):
                self.set_item(*pair.value)

    @_changing
    def setdefault(self, key: Any, default: Any = None) -> Any:
        """As in Python."""
        value = self.get(key, default)
        if self.has(key) is not True:
            self.set_item(key, value)
        return value

    @_changing
    def pop(self, key: Any, default: Any = UNSET) -> Any:
        """As in Python."""
        if default is UNSET:
            demand(self.has(key))
        value = self._find(key)[1] if default is UNSET else self.get(key, default)
        self._drop(lambda item: equal(item.value[0], key))
        return value

    delete_item = pop

    def keys(self) -> View:
        """As in Python."""
        return View(self, KEY)

    def values(self) -> View:
        """As in Python."""
        return View(self, operator.itemgetter(1))

    def items(self) -> View:
        """As in Python."""
        return View(self, lambda pair: pair)


class Counter(Dict):
    """A ``collections.Counter``."""

    kind = collections.Counter

    @classmethod
    def of_values(cls, values: Any = ()) -> Counter:
        """``Counter(values)``."""
        if isinstance(values, Dict | Mapping):
            return cls(adopted(values).stored())
        items = items_of(values)
        counted = List(items)
        firsts = (item.where(contents.is_first(item, _equal_to(item, items))) for item in items)
        return cls(replace(item, value=(item.value, counted.count(item.value))) for item in firsts)

    def get_item(self, key: Any) -> Any:
        """Return ``self[key]``."""
        return self.get(key, 0)

    def change_item(self, key: Any, value: Any) -> None:
        """See `Dict`. Reading a missing key has not inserted it."""
        self.set_item(key, value)

    def total(self) -> Any:
        """As in Python."""
        return contents.total(self.values().stored())

    def update(self, source: Any = (), /, **keywords: Any) -> None:
        """As in Python."""
        for pair in contents.one_by_one(Counter.of_values(source).stored()) + contents.numbered([*keywords.items()]):
            with for_item(pair, may_write=True):
                self.set_item(pair.value[0], self.get_item(pair.value[0]) + pair.value[1])


def _equal_to(item: Item, items: Sequence[Item]) -> list[Item]:
    """Return the other items that have the value of ``item``."""
    others = (other.copy() for other in items if other is not item or item.symbols)
    return [other.where(equal(other.value, item.value)) for other in others]


def _tells_apart(key: Any, symbols: Symbols) -> bool:
    """Whether ``key`` differs between any two values of ``symbols``."""
    return all(any(part is symbol for part in _leaves([key])) for symbol in symbols)


class View(Container):
    """What ``reversed`` or ``items`` makes of a container. As in Python, it follows that one's changes."""

    kind = list

    def __init__(
        self, owner: Container, part: Callable[[Any], Any] | None = None, *, is_reversed: bool = False
    ) -> None:
        super().__init__()
        self.owner, self.part, self.is_reversed = owner, part, is_reversed
        self._is_read_only = True

    def stored(self) -> list[Item]:
        """See `Container`."""
        if self.part is not None:
            return [replace(item, value=self.part(item.value)) for item in self.owner.stored()]
        return contents.reversed_items(self.owner.members())

    def version(self) -> list[object]:
        """See `Compound`."""
        return self.owner.version()

    def _new(self, items: Iterable[Item]) -> Any:
        return List(items)


def adopted(value: Any) -> Any:
    """Return a copy of one of Python's own containers that can answer questions about the state."""
    if isinstance(value, Container):
        return value
    if isinstance(value, Mapping):
        return Dict(contents.numbered(list(value.items())))
    return (Set if isinstance(value, set | frozenset) else List)(items_of(value))
