"""The view of a comparison of policies over time."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from gangproof.output.blocks import Block, Table, caveats, figure
from gangproof.placements.figures.over_time import timelines, waits
from gangproof.placements.over_time.answer import columns, headline, notes

if TYPE_CHECKING:
    from gangproof.placements.over_time.result import ComparedOverTime


def comparison(result: ComparedOverTime) -> Iterator[Block]:
    """Yield the table, and the timelines and waits of the first seed."""
    yield headline(result)
    yield Table(*columns(result))
    yield from notes(result)
    runs = [(row.label, row.first.run.jobs) for row in result.rows]
    seed = f", seed {result.seeds[0]}" if len(result.seeds) > 1 else ""
    yield from figure("The jobs that wait and run under each policy", lambda: timelines(runs, seed))
    yield from figure("The share of the jobs that have started after each wait", lambda: waits(runs, seed))
    yield from caveats(result.caveats)
