"""Has Hypothesis draw points at the given sizes, at which the author has seen the design at work.

Some faults are next to the given point, and others have nothing in common with it, so points change few values or
all. A value changes for all elements alike, or for some of them.

Screens need thousands of points, and one example costs Hypothesis more than screening it. So an example is a string
of bytes, which gives the choices for dozens of points.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Final, TypeAlias

from hypothesis import strategies as st

from model.draws.running import distinct_points
from model.draws.space import Space, Value
from model.parameters.points import Point, value_of
from model.parameters.tuples import changed, items_of

_Pick: TypeAlias = Callable[[Sequence[Any]], Any]

_BYTES: Final = 2_048
_POINTS_PER_EXAMPLE: Final = 48
_EXAMPLES: Final = 4
"""For each run of Hypothesis. Its first example is all zeros."""
_MAX_COUNTED: Final = 8
"""Up to this a number is a count, so every lower one is worth trying. A greater one is an amount, such as memory."""


def nearby_points(space: Space, *, are_undeclared: bool = False) -> Iterator[Point]:
    """Yield distinct points. If they ``are_undeclared``, each has a 0 or a switch that the spec does not declare."""
    suspects = [*space.switches, *(value.name for value in space.values if value.least > 0)]
    if are_undeclared and not suspects:
        return iter(())
    widened = space.widened()

    def points(data: bytes) -> list[Point]:
        choices = itertools.cycle(data)

        def pick(options: Sequence[Any]) -> Any:
            return options[next(choices) % len(options)]

        drawn: list[Point] = []
        for _ in range(_POINTS_PER_EXAMPLE):
            changes = _other_values(space, pick)
            if are_undeclared:
                name = pick(suspects)
                is_switch = name in space.switches
                changes[name] = pick(space.switches[name].others) if is_switch else _with_zeros(changes[name], pick)
            drawn.append(widened.point(changes))
        return drawn

    return distinct_points(st.binary(min_size=_BYTES, max_size=_BYTES).map(points), _EXAMPLES)


def _other_values(space: Space, pick: _Pick) -> dict[str, Any]:
    """A tuple for each value."""
    given = changed(space.given, {}, {value.name: value.length or 1 for value in space.values})
    one_in = pick([1, 2, 3, 3])
    changes = {}
    for value in space.values:
        items, numbers = given[value.name], _numbers(space, value)
        way = pick(["alike", "some", "all"]) if pick(range(one_in)) == 0 else "none"
        if way == "alike":
            items = (pick(numbers),) * len(items)
        elif way == "some":
            items = tuple(pick([item, pick(numbers)]) for item in items)
        elif way == "all":
            items = tuple(pick(numbers) for _ in items)
        changes[value.name] = items
    return changes


def _with_zeros(items: tuple[int, ...], pick: _Pick) -> tuple[int, ...]:
    """All of ``items`` are 0, or one is and each other may be."""
    if pick([False, True]):
        return (0,) * len(items)
    certain = pick(range(len(items)))
    return tuple(0 if place == certain else pick([0, item]) for place, item in enumerate(items))


def _numbers(space: Space, value: Value) -> list[int]:
    if value.positions_in:
        return list(range(value_of(value.positions_in, space.given)))
    greatest = max(1, space.greatest(value.name))
    if greatest <= _MAX_COUNTED:
        return sorted({*range(max(value.least, -_MAX_COUNTED), greatest + 2), 2 * greatest})
    amounts = items_of(space.given[value.name])
    near = (number for amount in amounts for number in (amount // 2, amount - 1, amount, amount + 1, 2 * amount))
    return sorted({value.least, *(number for number in near if number > value.least)})
