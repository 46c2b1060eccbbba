"""The view of ``compare`` for Ray's autoscaler."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from gangproof.output.blocks import Block, Table, caveats
from gangproof.placements.launches.answer import basis, notes_of, resource_rows, side_rows, sides, summary

if TYPE_CHECKING:
    from gangproof.placements.launches.api import LaunchComparison


def comparison(result: LaunchComparison) -> Iterator[Block]:
    """Yield the launches of Ray and of the optimum, and the difference in words."""
    yield Table(*side_rows(result))
    for row in result.rows:
        if result.others:
            yield f"Under {row.name}:"
        yield Table(*resource_rows(sides(row)))
        yield f"{summary(row, 'Ray')} {basis(row)}"
    yield from notes_of(result)
    yield from caveats(result.caveats)
    if result.release:
        yield f"release: {result.release}"
