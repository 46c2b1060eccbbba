"""The composites between the root and the leaf groups of the composite spec."""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass

from specs._support.parameters import check_size

MAX_LEVELS = 2
"""A hierarchy has at most four levels, those of the root and of the leaf groups among them."""


@dataclass(frozen=True)
class Levels:
    """``sizes``: the number of composites on each level, from the top. ``least``: their ``minGroupCount``.

    Each level's composites are assigned in order to those of the level above. The first level belongs to the root.
    """

    sizes: tuple[int, ...]
    least: tuple[int, ...]
    children: int
    min_groups: int

    def places(self) -> Iterator[tuple[int, int]]:
        """Return each composite as (level, index), from the top."""
        return ((level, place) for level, size in enumerate(self.sizes) for place in range(size))

    def above_child(self, child: int, level: int) -> int:
        """Return the index of a leaf group's ancestor on a level."""
        return child // (self.children // self.sizes[level])

    def above(self, level: int, place: int) -> tuple[int, int] | None:
        """Return a composite's parent, or None if that is the root."""
        return (level - 1, place // (self.sizes[level] // self.sizes[level - 1])) if level else None

    @property
    def spares(self) -> bool:
        """Whether the root can succeed without some composite."""
        below = [n // m for m, n in itertools.pairwise(self.sizes)]
        return any(
            n > least for n, least in zip((*self.sizes[:1], *below), (self.min_groups, *self.least), strict=False)
        )


def levels(children: int, min_groups: int, middles: int | tuple[int, ...], middle_min: int | tuple[int, ...]) -> Levels:
    """Build the levels, or raise ValueError for an invalid parameter."""
    sizes = tuple(n for n in ((middles,) if isinstance(middles, int) else middles) if middles != 0)
    least = (middle_min,) * (len(sizes) or 1) if isinstance(middle_min, int) else tuple(middle_min)
    check_size("the number of levels in middles", len(sizes), least=0, most=MAX_LEVELS)
    if len(least) != (len(sizes) or 1):
        raise ValueError(
            f"middle_min needs a number for each of the {len(sizes)} levels of middles; found {len(least)}"
        )
    for level, (size, below) in enumerate(itertools.pairwise((*sizes, children)), 1):
        check_size("middles", size, most=below)
        if below % size:
            what = "children" if level == len(sizes) else "the next level of middles"
            raise ValueError(f"middles must divide {what}, which is {below}; found {size}")
    widths = [n // m for m, n in itertools.pairwise((*sizes, children))] or [1]
    for wanted, width in zip(least, widths, strict=True):
        check_size("middle_min", wanted, most=width)
    check_size("min_groups", min_groups, most=sizes[0] if sizes else children)
    return Levels(sizes, least, children, min_groups)
