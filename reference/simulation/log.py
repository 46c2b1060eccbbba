"""The log of a run as JSON lines, from which every metric can be recomputed (``docs/placements/simulation.md``).

The first line is a header, and each other line an ``Entry``. Entries by the simulation are the same for all schedulers.
A scheduler's entries use its own event names, which ``specs/<system>/binding.py`` maps to its spec.
"""

import itertools
import json
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, overload

from reference.simulation.jobs import Pod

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


Describe = Callable[[Any, Any], Mapping[str, Any]]
"""Returns the fields of an entry, from a job and an item such as one of its pods."""


class Log(Sequence[Entry]):
    """Entries in the order in which they happened, which read like a tuple.

    A run has ten for each job, and few callers read them. An ``Entry`` is therefore made only when it is read.
    """

    def __init__(self) -> None:
        self._rows: list[tuple[int, str, str, Describe, object, Sequence[object]]] = []
        self._entries: tuple[Entry, ...] = ()
        self._count = 0

    def add(self, time: int, by: str, event: str, fields: Mapping[str, Any]) -> None:
        self._rows.append((time, by, event, _as_given, None, (fields,)))
        self._count += 1

    def add_each(self, time: int, event: str, describe: Describe, job: object, items: Sequence[object]) -> None:
        """Add an entry by the simulation for each of ``items``, which must not change."""
        self._rows.append((time, SIMULATION, event, describe, job, items))
        self._count += len(items)

    def add_pods(self, time: int, event: str, describe: Describe, job: object, pods: Sequence[Pod]) -> None:
        """Like ``add_each``, with an entry for each pod that one of ``pods`` stands for."""
        self._rows.append((time, SIMULATION, event, describe, job, pods))
        for pod in pods:
            self._count += pod.count

    @property
    def entries(self) -> list[Entry]:
        """A copy of all entries so far."""
        return list(self)

    def __len__(self) -> int:
        return self._count

    def __iter__(self) -> Iterator[Entry]:
        numbers = itertools.count(1)
        for time, by, event, describe, job, items in self._rows:
            for item in items:
                yield Entry(next(numbers), time, by, event, fields := describe(job, item))
                if not isinstance(item, Pod):
                    continue
                for pod in range(item.number + 1, item.number + item.count):
                    yield Entry(next(numbers), time, by, event, {**fields, "pod": pod})

    @overload
    def __getitem__(self, index: int) -> Entry: ...
    @overload
    def __getitem__(self, index: slice) -> tuple[Entry, ...]: ...
    def __getitem__(self, index: int | slice) -> Entry | tuple[Entry, ...]:
        if len(self._entries) != self._count:
            self._entries = tuple(self)
        return self._entries[index]

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Log | tuple) and tuple(self) == tuple(other)

    def __add__(self, other: Iterable[Entry]) -> tuple[Entry, ...]:
        return (*self, *other)

    def __radd__(self, other: Iterable[Entry]) -> tuple[Entry, ...]:
        return (*other, *self)

    def __repr__(self) -> str:
        return repr(tuple(self))


def _as_given(job: object, fields: Mapping[str, Any]) -> Mapping[str, Any]:
    return fields


def lines(head: Mapping[str, Any], entries: Iterable[Entry]) -> Iterator[str]:
    """Yield the lines of a log file, without line ends."""
    yield json.dumps({"gangproof": FORMAT, "time_unit": "ms", **head}, ensure_ascii=False)
    for entry in entries:
        yield json.dumps(entry.to_json(), ensure_ascii=False)
