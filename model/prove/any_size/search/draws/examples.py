"""Points that often show a fault, and that a strategy reaches late or never."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import Final

from model.prove.any_size.family.terms import Point, value_of
from model.prove.any_size.family.tuples import items_of
from model.prove.any_size.search.draws.space import Space

_UNEQUAL: Final = (1, 2, 1)
_SCARCE: Final = (3, 2, 1)
"""Of the `_UNEQUAL` gangs, a limit of 3 takes any two but not all, 2 equals the largest, and 1 excludes it."""
_AMOUNTS: Final = (4, 9, 16)
_MANY: Final = (4, 6, 8, 16)
"""Rounding and counting can give a spec a threshold that it does not mention."""


def small_and_unequal(space: Space) -> Iterator[Point]:
    """Three elements of one sort have small unequal values, and each other value in turn is scarce.

    With two gangs, a test against each other gang is a test against all of them together. With equal ones, it does not
    matter whose size a rule reads.
    """
    few = {size: min(2, value_of(size, space.given)) for size in space.sizes}
    lengths = dict.fromkeys([*space.sizes, *(value.length for value in space.values if value.length)])
    for length in lengths:
        three = {size: 3 for size in space.sizes if size == length}
        own = [value for value in space.values if value.length == length]
        unequal = {value.name: tuple(value.least + item - 1 for item in _UNEQUAL) for value in own}
        yield space.point({**few, **three, **unequal})
        for limit in _SCARCE:
            for value in reversed(space.values):
                if value not in own:
                    yield space.point({**few, **three, **unequal, value.name: limit})


def exact_fits(space: Space, numbers: Sequence[int]) -> Iterator[Point]:
    """All values are equal, at or just above one of the spec's ``numbers``. Few elements let a search count that far.

    Then a small element joins the large one. It lets every action fire, so that it counts if the large one is stuck.
    """
    ones = dict.fromkeys(space.sizes, 1)
    for amount in (*(number + 1 for number in numbers), *_AMOUNTS, *numbers):
        equal = {value.name: amount for value in space.values}
        yield space.point(ones | equal)
        for size in space.sizes[:1]:
            unequal = {value.name: (amount, 1) for value in space.values if value.length == size}
            yield space.point({**ones, **equal, size: 2, **unequal})


def many_elements(space: Space) -> Iterator[Point]:
    """One sort has many elements: with the given values, and with a limit that just fails to take them all."""
    for count in _MANY:
        for size in space.sizes:
            sizes = dict.fromkeys(space.sizes, 1) | {size: count}
            yield space.point(sizes)
            amounts = {value.name: 1 if value.length == size else count for value in space.values}
            yield space.point(sizes | amounts | {value.name: count - 1 for value in space.values[-1:]})


def other_values(space: Space, names: Collection[str], numbers: Sequence[int]) -> Iterator[Point]:
    """Each of ``names`` is next to its given value, and then at each of the spec's ``numbers`` and its successor."""
    for change in (-1, 1):
        for name in names:
            yield space.point({name: max(1, max(items_of(value_of(name, space.given))) + change)})
    for number in numbers:
        for amount in (number + 1, number):
            for name in names:
                yield space.point({name: amount})
                # A large limit matters only beside a demand that reaches it.
                alike = {value.name: amount + 1 for value in space.values}
                yield space.point(dict.fromkeys(space.sizes, 1) | alike | {name: amount})
