"""The view of a driver's test."""

from __future__ import annotations

from collections.abc import Iterator

from gangproof.api.fuzz_driver import FuzzedDriver
from gangproof.render.fuzz_driver import cause, headline, main_table, notes
from gangproof.views.blocks import Block, Details, Preformatted, Status, Table


def fuzzed(result: FuzzedDriver) -> Iterator[Block]:
    """Yield the outcome, and the failing run or the actions covered."""
    yield Status(result.outcome, headline(result).partition(" ")[2])
    yield Table(*main_table(result), limit=None)
    if failure := result.failure:
        if text := cause(failure):
            yield Preformatted(text)
        if failure.trace and 0 < len(failure.trace) <= 100:
            yield Details("The run as a diagram", [failure.trace])
    yield from notes(result)
