"""Draws points at the given sizes, with each small value as likely as the default.

Some faults need one parameter changed and the others as given, and some have nothing in common with the defaults. So
`alone` changes one parameter, and `mixtures` changes several. The sequence is always the same.
"""

from __future__ import annotations

import itertools
import random
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

from model.parameters.draws.space import MAX_COUNTED, Space, Value
from model.parameters.points import Point, value_of
from model.parameters.tuples import items_of

_SMALL: Final = 3
_MAX_TRIES: Final = 128
"""For the values of one parameter. If so many draws in a row bring no new point, a small space is exhausted."""


def alone(space: Space, value: Value, *, with_zeros: bool = False) -> Iterator[Point]:
    """Yield points that differ from the given one only in ``value``: for all its elements alike, and then for each.

    ``with_zeros`` asks for those with a 0 that the spec does not declare.
    """
    if with_zeros and value.least <= 0:
        return iter(())
    choose = random.Random(value.name).choice
    numbers = [0, *_numbers(space, value)] if with_zeros else _numbers(space, value)
    count = value_of(value.length or 1, space.given)
    alike = ((number,) * count for number in numbers)
    unequal = (tuple(choose(numbers) for _ in range(count)) for _ in range(_MAX_TRIES))
    wanted = (items for items in itertools.chain(alike, unequal) if not with_zeros or 0 in items)
    widened = space.widened()
    return _distinct(space, (widened.point({value.name: items}) for items in wanted))


def mixtures(space: Space, pools: Mapping[str, Sequence[Any]], count: int) -> Iterator[Point]:
    """Yield sets at which ``count`` parameters of ``pools`` each have one of their values there."""
    source = random.Random(0)

    def point() -> Point:
        return {**space.given, **{name: source.choice(pools[name]) for name in source.sample(list(pools), count)}}

    return _distinct(space, (point() for _ in itertools.count()))


def mixed_points(space: Space, *, are_undeclared: bool = False) -> Iterator[Point]:
    """Yield points that change about half of the values, for a spec that may reject most mixtures.

    If they ``are_undeclared``, each has a 0 or a switch that the spec does not declare.
    """
    pools = {value.name: [point[value.name] for point in alone(space, value)] for value in space.values}
    undeclared = {name: list(switch.others) for name, switch in space.switches.items()}
    for value in space.values:
        undeclared[value.name] = [point[value.name] for point in alone(space, value, with_zeros=True)]
    suspects = [name for name, pool in undeclared.items() if pool]
    source = random.Random(0)

    def point() -> Point:
        changes = {name: source.choice(pool) for name, pool in pools.items() if pool and source.randrange(2)}
        if are_undeclared:
            name = source.choice(suspects)
            changes[name] = source.choice(undeclared[name])
        return {**space.given, **changes}

    if are_undeclared and not suspects:
        return iter(())
    return _distinct(space, (point() for _ in itertools.count()))


def _distinct(space: Space, points: Iterable[Point]) -> Iterator[Point]:
    seen = {tuple(space.given.values())}
    repeats = 0
    for point in points:
        if (key := tuple(point.values())) not in seen:
            seen.add(key)
            repeats = 0
            yield point
        elif (repeats := repeats + 1) == _MAX_TRIES:
            return


def _numbers(space: Space, value: Value) -> list[int]:
    if value.positions_in:
        return list(range(value_of(value.positions_in, space.given)))
    greatest = space.greatest(value.name)
    if greatest <= MAX_COUNTED:
        return list(range(max(value.least, -MAX_COUNTED), max(_SMALL, greatest + 1) + 1))
    amounts = items_of(space.given[value.name])
    near = (number for amount in amounts for number in (amount // 2, amount - 1, amount, amount + 1, 2 * amount))
    return sorted({value.least, *(number for number in near if number > value.least)})
