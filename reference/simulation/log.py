"""The log of a run as JSON lines, from which every metric can be recomputed (``docs/designers/simulation.md``).

The first line is a header, and each other line an ``Entry``. Entries by the simulation are the same for all schedulers.
A scheduler's entries use its own event names, which ``specs/<system>/binding.py`` maps to its spec.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

FORMAT = "log/v1"
SIMULATION = "simulation"


@dataclass(frozen=True, slots=True)
class Entry:
    """One line of a log. ``number`` counts from 1, ``time`` is in milliseconds, and ``by`` is the source."""

    number: int
    time: int
    by: str
    event: str
    fields: Mapping[str, Any]

    def to_json(self) -> dict[str, Any]:
        """Return the line as a mapping, with the event's own fields last."""
        return {"number": self.number, "time": self.time, "by": self.by, "event": self.event, **self.fields}


class Log:
    """Entries in the order in which they happened."""

    def __init__(self) -> None:
        self.entries: list[Entry] = []

    def add(self, time: int, by: str, event: str, fields: Mapping[str, Any]) -> None:
        self.entries.append(Entry(len(self.entries) + 1, time, by, event, fields))


def lines(head: Mapping[str, Any], entries: Iterable[Entry]) -> Iterator[str]:
    """Yield the lines of a log file, without line ends."""
    yield json.dumps({"gangproof": FORMAT, "time_unit": "ms", **head}, ensure_ascii=False)
    for entry in entries:
        yield json.dumps(entry.to_json(), ensure_ascii=False)
