"""The view of a ranking of policies."""

from __future__ import annotations

from collections.abc import Iterator

from gangproof.output.blocks import Block, Image, Preformatted, Table, caveats
from gangproof.placements.rankings.figure import dot_plot
from gangproof.placements.rankings.results import Ranking
from gangproof.placements.rankings.text import WORST_INPUTS, answer, ranking_table, scope, worst_command


def ranking(result: Ranking) -> Iterator[Block]:
    """Yield the answer, the plot and the table."""
    yield from answer(result)
    if result.samples:
        yield Image(dot_plot(result), "The loss of each policy in each workload")
        yield Table(*ranking_table(result), limit=None)
        yield scope(result)
    if command := worst_command(result):
        yield WORST_INPUTS
        yield Preformatted(command)
    yield from caveats(result.caveats)
