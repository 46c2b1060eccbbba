"""Draws small sets near the given one, for ``check``, ``diff`` and ``fuzz``.

A design that is right at its defaults most often fails with one more gang or queue, and small values. So each sort
first gets one more element, with the given values. After that the sets are random, and usually have one more element
too. Around ``jobs=2 size=1,2 queues=2 quota=3``, they may be:

    jobs=3 size=1,2,1 queues=2 quota=3      one more job
    jobs=2 size=1,2   queues=3 quota=3      one more queue
    jobs=3 size=2,2,1 queues=2 quota=3      one parameter is drawn again
    jobs=3 size=3,1,3 queues=1 quota=4      all are, and the jobs share one queue

Some faults need one parameter changed and the others as given, and some have nothing in common with the defaults. So
each set first draws how many parameters change, and how far their numbers reach. Within that reach, every number is
equally likely. This is bad at a fault that needs a large number or an exact sum, which `strategies` and `examples` try.
"""

import itertools
from collections.abc import Iterable, Iterator, Sequence
from random import Random
from typing import Final

from model.parameters.draws.space import MAX_COUNTED, Space, Value
from model.parameters.points import Point, key_of, value_of
from model.parameters.tuples import items_of

_ADDED: Final = (1, 1, 0, 1, 2)
"""The further elements of one set after another. Each multiplies the states, so two are rare."""
_CHANCE_OF_FEWER: Final = 0.15
"""That a sort which does not grow loses elements. One queue or one node makes the gangs compete."""
_CHANCES_TO_CHANGE: Final = (0.3, 0.6, 1.0, 1.0)
"""A set takes one of these, as the chance of each of its parameters to be drawn again."""
_MAX_REPEATS: Final = 128
"""If so many draws in a row bring no new point, a small space is exhausted."""


def nearby_sets(space: Space, random: Random, added: Sequence[int] = _ADDED) -> Iterator[Point]:
    """Yield distinct sets. The random ones have so many ``added`` elements, in turn."""
    # A sort is more likely to grow if more parameters describe its elements, because it then has more cases.
    weights = {size: 1 + sum(value.length == size for value in space.values) for size in space.sizes}
    by_weight = sorted(weights, key=lambda size: -weights[size])
    one_more = (space.point({size: value_of(size, space.given) + 1}) for size in by_weight)
    resized = (_resized(space, weights, count, random) for count in itertools.cycle(added))
    drawn = (redrawn(space, point, space.values, random) for point in resized)
    return distinct(itertools.chain(one_more, drawn))


def redrawn(space: Space, base: Point, values: Sequence[Value], random: Random) -> Point:
    """Return ``base`` with other numbers in some of the ``values``."""
    chance = random.choice(_CHANCES_TO_CHANGE)
    changes = {}
    for value in values:
        if random.random() < chance:
            numbers = _numbers_for(space, value, base, random)
            changes[value.name] = tuple(random.choices(numbers, k=value_of(value.length or 1, base)))
    return space.point(changes, base)


def with_undeclared_value(space: Space, point: Point, random: Random) -> Point:
    """Return ``point`` with one 0 or one switch that the spec does not declare, if there is any."""
    names = [*space.switches, *(value.name for value in space.values if value.least > 0)]
    if not names:
        return point
    name = random.choice(names)
    if name in space.switches:
        return {**point, name: random.choice(space.switches[name].others)}
    items = list(items_of(point[name]))
    items[random.randrange(len(items))] = 0
    return space.widened().point({name: tuple(items)}, point)


def distinct(points: Iterable[Point]) -> Iterator[Point]:
    """Yield each of ``points`` once, until they only repeat."""
    seen = set()
    repeats = 0
    for point in points:
        if key_of(point) in seen:
            repeats += 1
            if repeats == _MAX_REPEATS:
                return
        else:
            seen.add(key_of(point))
            repeats = 0
            yield point


def _resized(space: Space, weights: dict[str, int], added: int, random: Random) -> Point:
    """Return the given point with ``added`` further elements, and sometimes with fewer of the other sorts."""
    growing = random.choices(list(weights), list(weights.values()), k=added) if weights else []
    sizes = {}
    for size in space.sizes:
        given = value_of(size, space.given)
        if size in growing:
            sizes[size] = given + growing.count(size)
        elif given > 1 and random.random() < _CHANCE_OF_FEWER:
            sizes[size] = random.randrange(1, given)
    return space.point(sizes)


def _numbers_for(space: Space, value: Value, point: Point, random: Random) -> Sequence[int]:
    """Return the numbers from which the items of ``value`` are drawn in one set."""
    if value.positions_in:
        return range(value_of(value.positions_in, point))
    if value.is_flag:
        return (0, 1)
    greatest = space.greatest(value.name)
    if greatest > MAX_COUNTED:  # an amount such as memory stays near the given ones, so that sums still meet its limits
        amounts = items_of(space.given[value.name])
        return [number for amount in amounts for number in (amount // 2, amount - 1, amount, amount + 1, 2 * amount)]
    if value.length is None:  # one number is often a limit, and far below its default nothing would fit
        return [random.randint(value.least, greatest), greatest, greatest + 1, greatest + 1, greatest + 2]
    # A low top gives ties and exact fits, and a higher one lets an element be neither the least nor the greatest.
    top = random.choice((2, 2, max(2, greatest), max(3, greatest + 1)))
    return range(max(value.least, -MAX_COUNTED), top + 1)
