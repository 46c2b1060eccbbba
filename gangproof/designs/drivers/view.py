"""The view of a driver's test."""

from __future__ import annotations

import re
from collections.abc import Iterator

from gangproof.designs.drivers.api import FuzzedDriver
from gangproof.designs.drivers.text import cause, headline, main_table, notes
from gangproof.output.blocks import Block, Details, Preformatted, Status, Table

_CELL_FILE = re.compile(r"[^\s\"]*/ipykernel_\d+/\d+\.py:")
"""The file of a notebook's cell, which has another name in each kernel."""


def fuzzed(result: FuzzedDriver) -> Iterator[Block]:
    """Yield the outcome, and the failing run or the actions covered."""
    yield Status(result.outcome, headline(result).partition(" ")[2])
    yield Table(*main_table(result), limit=None)
    if failure := result.failure:
        trace = failure.trace if failure.trace and 0 < len(failure.trace) <= 100 else None
        if text := _CELL_FILE.sub("in a cell, line ", cause(failure)):
            yield Details("The guards of that step", [Preformatted(text)]) if failure.guard else Preformatted(text)
        if trace:
            yield trace if trace.has_picture else Details("The run as a diagram", [trace])
    yield from notes(result)
