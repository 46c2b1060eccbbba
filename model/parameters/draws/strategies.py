"""Has Hypothesis draw points. Faults sit where a limit just takes some demands, so most values follow earlier ones."""

from collections.abc import Iterator, Sequence
from typing import Any, Final

from hypothesis import strategies as st

from model.parameters.draws.running import distinct_points
from model.parameters.draws.space import Space, Value
from model.parameters.points import Point, value_of
from model.parameters.tuples import fitted

_SCALES: Final = (3, 2, 4, 3, 6, 12)
"""The greatest free number of a point. Small ones are more frequent, because their searches are complete."""
_MAX_SMALL_SCALE: Final = 4
"""Above this a sort gets at most two elements, or the search would be cut short."""
_BATCH: Final = 9
"""After ten examples Hypothesis mostly varies earlier ones. That suits cheap tests, but a point costs a search."""


def drawn_points(space: Space, numbers: Sequence[int]) -> Iterator[Point]:
    """Yield distinct points. ``numbers`` are those that the spec mentions."""
    return distinct_points(_points(space, numbers).map(lambda point: [point]), _BATCH)


@st.composite
def _points(draw: st.DrawFn, space: Space, numbers: Sequence[int]) -> Point:
    # A spec with many conditions accepts only points near its defaults, and real amounts are far from any scale.
    is_near = draw(st.sampled_from([False, False, True]))
    scale = _SCALES[0] if is_near else draw(st.sampled_from([*_SCALES, draw(st.sampled_from([*numbers, 23])) + 1]))
    changes: dict[str, Any] = {}
    for size in space.sizes:
        given = value_of(size, space.given)
        small = [1, 2, given, given, given + 1] if is_near else [1, 2, 2, 3, 3, max(3, given + 1)]
        changes[size] = draw(st.sampled_from(small if scale <= _MAX_SMALL_SCALE else [1, 2]))
    sized = space.point(changes)
    earlier = [scale]
    for value in space.values:
        is_unequal = value.length is not None and draw(st.sampled_from([False, True, True, True]))
        count = value_of(value.length, sized) if value.length and is_unequal else 1
        items = []
        for given in fitted(sized[value.name], count):
            if value.positions_in:
                items.append(draw(st.integers(0, value_of(value.positions_in, sized) - 1)))
            elif is_near:
                items.append(draw(st.sampled_from([given, given, given, given - 1, given + 1, given // 2, 2 * given])))
            else:
                items.append(_amount(draw, value, scale, earlier, is_limit=_looks_like_a_limit(space, value)))
        earlier += filter(None, items)
        changes[value.name] = tuple(items) if is_unequal else items[0]
    return space.point(changes)


def _looks_like_a_limit(space: Space, value: Value) -> bool:
    """A limit below every demand lets nothing happen, and so wastes a draw."""
    return space.greatest(value.name) == space.greatest(space.values[-1].name)


def _amount(draw: st.DrawFn, value: Value, scale: int, earlier: Sequence[int], *, is_limit: bool) -> int:
    """A free number, or else about an earlier one, or the sum or the product of two."""
    if draw(st.integers(0, 5)) < (1 if is_limit else 4):
        return draw(st.integers(value.least, scale))
    first = draw(st.sampled_from(earlier))
    second = draw(st.sampled_from(earlier))
    related = [first, max(earlier), first + second]
    if is_limit:
        related += [sum(earlier), first * second, 2 * first * second]
    return draw(st.sampled_from(related)) - draw(st.sampled_from([0, 0, 1]))
