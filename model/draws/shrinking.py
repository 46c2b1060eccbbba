"""Has Hypothesis shrink a failing point.

Hypothesis shrinks only what it has generated, and the point may be an example or a scope. So it gets a strategy for the
points up to the failing one, which nearly always gives that very point. For ``quota=7`` it draws a number up to 99, and
takes 7 for every greater one. From there the shrinker lowers the numbers, and drops elements.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable
from typing import Any, Final

from hypothesis import strategies as st

from model.draws.running import find
from model.draws.space import Space
from model.parameters.points import Point, value_of

_MAX_TRIES: Final = 300
"""To generate the failing point. These cost no search."""
_LEAST_RANGE: Final = 99


def shrunk(space: Space, failing: Point, still_fails: Callable[[Point], bool]) -> Point:
    """Return the smallest point found that ``still_fails``, which must give one answer for each point."""
    return find(_up_to(space, failing), still_fails, examples=_MAX_TRIES) or failing


@st.composite
def _up_to(draw: st.DrawFn, space: Space, failing: Point) -> Point:
    def number(least: int, most: int) -> int:
        return min(most, draw(st.integers(least, max(_LEAST_RANGE, 10 * most))))

    kept = {size: [number(0, 1) for _ in range(value_of(size, failing))] for size in space.sizes}
    changes: dict[str, Any] = {size: max(1, sum(flags)) for size, flags in kept.items()}
    for value in space.values:
        if isinstance(failing[value.name], tuple):
            items = tuple(number(value.least, item) for item in failing[value.name])
            changes[value.name] = tuple(itertools.compress(items, kept.get(str(value.length), ()))) or items
        else:
            changes[value.name] = number(value.least, failing[value.name])
    return space.point(changes, failing)
