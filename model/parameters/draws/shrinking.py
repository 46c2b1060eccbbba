"""Has Hypothesis shrink a failing point: first to few elements, then to the given values, and then to low numbers.

The caller refuses a point with a longer run, and first has `lowered` look for a shorter one.

Hypothesis shrinks only what it has generated, and the point may be an example or a scope. So it gets a strategy whose
every choice is from a list that ends with what the failing point has, and which nearly always takes that last entry.
For ``quota=7`` with a default of 4, the list is 4, 1, 2, 3, 4, 5, 6, 7. The shrinker then moves towards the front.
"""

import contextlib
import itertools
from collections.abc import Callable, Sequence
from typing import Any, Final

from hypothesis import strategies as st

from model.parameters.budget import OutOfWork
from model.parameters.draws.running import find
from model.parameters.draws.space import Space, Value
from model.parameters.points import Point, value_of
from model.parameters.tuples import fitted, items_of

_MAX_TRIES: Final = 300
"""To generate the failing point. These cost no search."""
_LEAST_RANGE: Final = 99
"""A choice draws a position up to this, and takes its last entry for each one beyond the list. Into a wider range,
Hypothesis mixes the constants of all imported modules, so only a long list gets one."""
_MAX_ALIKE: Final = 3


def lowered(space: Space, failing: Point, still_fails: Callable[[Point], bool]) -> Point:
    """Give each number its least value, and then remove elements, as long as the point ``still_fails``.

    A small gang needs few steps. `shrunk` would not find that, because it prefers the given values.
    """
    point = failing
    with contextlib.suppress(OutOfWork):
        for value in space.values:
            if not value.positions_in:
                point = _moved(space, point, value, (value.least,), still_fails)
        for size in space.sizes:
            for count in reversed(range(1, value_of(size, point))):
                if not still_fails(smaller := space.widened().point({size: count}, point)):
                    break
                point = smaller
    return point


def restored(space: Space, failing: Point, still_fails: Callable[[Point], bool]) -> Point:
    """Give each parameter, and then each number, its given value, as long as the point ``still_fails``.

    It keeps the sizes. `shrunk` changes those first, and for a costly spec it gets no further.
    """
    point = failing
    with contextlib.suppress(OutOfWork):
        for value in space.values:
            if still_fails(other := space.widened().point({value.name: space.given[value.name]}, point)):
                point = other
        for value in space.values:
            point = _moved(space, point, value, items_of(space.given[value.name]), still_fails)
    return point


def _moved(
    space: Space, point: Point, value: Value, targets: Sequence[int], still_fails: Callable[[Point], bool]
) -> Point:
    """Set one item of ``value`` after another to its target, if the point then ``still_fails``."""
    count = value_of(value.length or 1, point)
    for place, target in zip(range(count), itertools.cycle(targets)):
        items = list(fitted(point[value.name], count))
        items[place] = target
        if still_fails(other := space.widened().point({value.name: tuple(items)}, point)):
            point = other
    return point


def shrunk(space: Space, failing: Point, still_fails: Callable[[Point], bool]) -> Point:
    """Return the simplest point found that ``still_fails``, which gives one answer for a point or raises OutOfWork."""
    start = space.widened().point({}, failing)
    failures: list[Point] = []

    def is_example(point: Point) -> bool:
        # Hypothesis tries random points before the failing one, which would use up the searches that shrinking needs.
        if not (failures or point == start) or not still_fails(point):
            return False
        if point not in failures:
            failures.append(point)
        return True

    try:
        return find(_up_to(space, start), is_example, examples=_MAX_TRIES) or failing
    except OutOfWork:
        return failures[-1] if failures else failing


@st.composite
def _up_to(draw: st.DrawFn, space: Space, failing: Point) -> Point:
    changes: dict[str, Any] = {}
    for name in space.switches:
        changes[name] = _mostly_last(draw, [space.given[name], failing[name]])
    kept = {size: [_mostly_last(draw, [False, True]) for _ in range(value_of(size, failing))] for size in space.sizes}
    changes |= {size: max(1, sum(flags)) for size, flags in kept.items()}
    for value in space.values:
        own, given = items_of(failing[value.name]), space.given[value.name]
        pairs = zip(itertools.cycle(items_of(given)), own)
        # The given value is the simplest, and then one number for all elements.
        alike = range(value.least, min(max(own), _MAX_ALIKE) + 1) if len(set(own)) > 1 else ()
        whole = _mostly_last(draw, [given, *alike, None])
        items = tuple(_number(draw, value, default, item) for default, item in pairs)
        if whole is not None:
            changes[value.name] = whole
        elif isinstance(failing[value.name], tuple):
            changes[value.name] = tuple(itertools.compress(items, kept.get(str(value.length), ()))) or items
        else:
            changes[value.name] = items[0]
    return space.widened().point(changes, failing)


def _number(draw: st.DrawFn, value: Value, default: int, item: int) -> int:
    """Draw ``default``, or a number from the least one up to ``item``."""
    if item == default:
        return item
    least = min(value.least, item)
    number = _mostly_last(draw, range(least - 1, item + 1))
    return default if number < least else number


def _mostly_last[T](draw: st.DrawFn, options: Sequence[T]) -> T:
    position = draw(st.integers(0, max(_LEAST_RANGE, 10 * len(options))))
    return options[min(position, len(options) - 1)]
