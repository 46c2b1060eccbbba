"""Points that often show a fault, and that a strategy reaches late or never."""

from collections.abc import Collection, Iterator, Sequence
from typing import Final

from model.language.terms.components import Scope
from model.parameters.draws.space import Space
from model.parameters.points import Point, value_of
from model.parameters.tuples import changed

_UNEQUAL: Final = (1, 2, 1)
_SCARCE: Final = (3, 2, 1)
"""Of the `_UNEQUAL` gangs, a limit of 3 takes any two but not all, 2 equals the largest, and 1 excludes it."""
_AMOUNTS: Final = (4, 9, 16)
_MANY: Final = (4, 6, 8, 16)
"""Rounding and counting can give a spec a threshold that it does not mention."""


def in_scopes(space: Space, scopes: Sequence[Scope]) -> Iterator[Point]:
    """The declared scopes, as far as they are within the space."""
    for scope in scopes:
        own = {name: value for name, value in scope.parameters.items() if name in space.names}
        yield {**space.given, **{name: tuple(value) if type(value) is list else value for name, value in own.items()}}


def small_and_unequal(space: Space) -> Iterator[Point]:
    """Three elements of one sort have small unequal values, and each other value in turn is scarce.

    With two gangs, a test against each other gang is a test against all of them together. With equal ones, it does not
    matter whose size a rule reads.
    """
    few = _few(space)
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


def scaled_up(space: Space, numbers: Sequence[int]) -> Iterator[Point]:
    """One value exceeds one of the spec's ``numbers``. The greater values grow in proportion, so that it still fits."""
    for amount in (*(number + 1 for number in numbers), max(_AMOUNTS)):
        for place, value in enumerate(space.values):
            if (given := space.greatest(value.name)) > 0:
                scaled = {other.name: space.greatest(other.name) * amount // given for other in space.values[place:]}
                yield space.point(_few(space) | scaled)


def many_elements(space: Space, numbers: Sequence[int]) -> Iterator[Point]:
    """One sort has many elements: with the given values, with a limit just below their number, and at it."""
    for count in sorted({*_MANY, *(number + 1 for number in numbers if number < max(_MANY))}):
        for size in space.sizes:
            sizes = dict.fromkeys(space.sizes, 1) | {size: count}
            yield space.point({size: count})
            amounts = {value.name: 1 if value.length == size else count for value in space.values}
            yield space.point(sizes | amounts | {value.name: count - 1 for value in space.values[-1:]})
            yield space.point(sizes | {value.name: count for value in space.values})


def other_values(space: Space, names: Collection[str], numbers: Sequence[int]) -> Iterator[Point]:
    """Each of ``names`` is next to its given value, and then at each of the spec's ``numbers`` and its successor."""
    for change in (-1, 1):
        for name in names:
            yield space.point({name: max(1, space.greatest(name) + change)})
    for number in numbers:
        for amount in (number + 1, number):
            for name in names:
                yield space.point({name: amount})
                # A large limit matters only beside a demand that reaches it.
                alike = {value.name: amount + 1 for value in space.values}
                yield space.point(dict.fromkeys(space.sizes, 1) | alike | {name: amount})


def flipped(space: Space) -> Iterator[Point]:
    """One switch has another value, as a feature gate does that is turned off."""
    for name, switch in space.switches.items():
        for other in switch.others:
            yield {**space.given, name: other}


def zeros(space: Space) -> Iterator[Point]:
    """One value is 0, which often means "not set": beside the given values, beside ones, and for one element."""
    widened = space.widened()
    positive = [value for value in space.values if value.least > 0]
    for value in positive:
        yield widened.point({value.name: 0})
    ones = {value.name: 1 for value in positive}
    for value in positive:
        yield widened.point(ones | {value.name: 0})
    for value in positive:
        if value.length is not None:
            items = changed(space.given, {}, {value.name: value.length})[value.name]
            yield widened.point({value.name: (0, *items[1:])})


def _few(space: Space) -> dict[str, int]:
    return {size: min(2, value_of(size, space.given)) for size in space.sizes}
