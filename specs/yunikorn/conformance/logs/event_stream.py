"""Parses the core's events: responses of ``/ws/v1/events/batch``, or the records of ``/ws/v1/events/stream``.

The numbers are those of EventRecord in the scheduler interface.
"""

import enum
import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from typing import Any, Final

from model.conform.fields import Fields
from model.conform.stream import values
from model.results.errors import FileError


class ObjectKind(enum.IntEnum):
    """The types of record that are read."""

    APP = 2
    NODE = 3
    QUEUE = 4


class Change(enum.IntEnum):
    """``eventChangeType``."""

    SET = 1
    ADD = 2
    REMOVE = 3


class Detail(enum.IntEnum):
    """The values of ``eventChangeDetail`` that need a name."""

    NONE = 0
    ASK_CANCELLED = 100
    ASK_TIMEOUT = 102
    ALLOCATION = 200
    ASK = 201
    REJECTED = 202
    NEW = 203
    ACCEPTED = 204
    STARTING = 205
    EXPIRED = 212
    DECOMMISSION = 300
    ON_NODE = 303
    CAPACITY = 304
    QUEUE_MAX = 403
    QUEUE_APP = 405
    CANCELLED = 500
    PREEMPTED = 501
    TIMEOUT = 502
    REPLACED = 503
    NODE_REMOVED = 504


STATES: Final = {
    202: "REJECTED",
    204: "ACCEPTED",
    206: "RUNNING",
    207: "COMPLETING",
    208: "COMPLETED",
    209: "FAILING",
    210: "FAILED",
    211: "RESUMING",
    212: "EXPIRED",
}
ASK_REMOVALS: Final = (100, 102)
ALLOCATION_REMOVALS: Final = (500, 501, 502, 503, 504)
_SUBJECTS: Final = frozenset(ObjectKind)
_CHANNEL: Final = 100_000
"""The core drops an event, which gets no ID, if this many wait to be stored. Those precede the loss in the log."""
_SLOWEST_STORE: Final = 20_000
"""Nanoseconds to store an event: about 20 times the measured time. Events that are further apart do not pile up."""
_MIN_BURST: Final = 100
_STREAM_HEADER: Final = re.compile(r'(?=\{"InstanceUUID":"[^"]*"\}\r?\n)')


@dataclass(frozen=True, slots=True)
class Event:
    """One record. ``where`` is its location in the file."""

    where: str
    type: int
    change: int
    detail: int
    subject: str
    key: str
    resources: Mapping[str, int] = field(default_factory=dict)
    nanoseconds: int = 0
    follows_burst: bool = False
    """Whether the core may have dropped earlier events."""

    @property
    def is_first(self) -> bool:
        """Whether this is the creation of the root queue, with which a core starts."""
        return (self.type, self.change, self.subject, self.key) == (ObjectKind.QUEUE, Change.ADD, "root", "")

    def __str__(self) -> str:
        kind = ObjectKind(self.type).name
        change = {each.value: each.name for each in Change}.get(self.change, str(self.change))
        state = f" {STATES[self.detail]}" if self.detail in STATES else ""
        return f"{kind} {change} {self.detail}{state} {self.subject} {self.key}".rstrip()


@dataclass(slots=True)
class _Page:
    """Consecutive records: one response, or one connection to the stream."""

    where: str
    core: str
    ids: range | None
    """The IDs in the core's buffer. A response is any part of them, and does not say which."""
    records: list[Fields] = field(default_factory=list)
    repeated: int = 0
    """The number of further records, which an earlier page has too."""


def parse(text: str, name: str) -> Iterator[Event | str]:
    """Yield the events of applications, nodes and queues. For a gap, yield its location."""
    for number, pages in enumerate(_stretches(_pages(text, name))):
        if number:
            yield pages[0].where
        records = [record for page in pages for record in page.records]
        times = [record.get("timestampNano", int) for record in records]
        burst = _first_after_burst(times, may_start_within=_may_start_late(pages))
        for position, (record, time) in enumerate(zip(records, times, strict=True)):
            if record.get("type", int) in _SUBJECTS:
                yield _event(record, time, position >= burst)


def _event(record: Fields, time: int = 0, follows_burst: bool = False) -> Event:
    kinds = record.get("type", int), record.get("eventChangeType", int), record.get("eventChangeDetail", int)
    subject, key = record.name("objectID"), record.get("referenceID", str)
    return Event(record.where, *kinds, subject, key, _resources(record), time, follows_burst)


def _pages(text: str, name: str) -> list[_Page]:
    pages: list[_Page] = []
    number = 0
    for value, where in _values(_without_cut_records(text), name):
        batch = Fields(value, name, where)
        core = batch.get("InstanceUUID", str) or (pages[-1].core if pages else "")
        if "EventRecords" in value:
            pages.append(_Page(where, core, range(batch.get("LowestID", int), batch.get("HighestID", int) + 1)))
        elif "type" not in value or not pages or pages[-1].ids is not None:  # a stream starts, or ends with an error
            pages.append(_Page(where, core, None))
        for each in [value] if "type" in value else batch.get("EventRecords", list):
            number += 1
            pages[-1].records.append(Fields(each, name, f"record {number}"))
    return [page for page in pages if page.records]


def _stretches(pages: Sequence[_Page]) -> Iterator[list[_Page]]:
    """Yield the runs of pages that are known to join, without repeated records."""
    for _, of_core in groupby(pages, lambda page: page.core):
        own = list(of_core)
        if all(page.ids for page in own):  # `cat` puts page10 before page2
            own.sort(key=lambda page: (page.ids.stop if page.ids else 0, page.records[0].get("timestampNano", int)))
        longest = max(len(page.records) for page in own)
        if len(own) > 1:
            own = list(_without_repeats(own))
        # An upper bound on the ID of each page's first new record, and a lower bound on the ID after the last page.
        latest: list[float] = [float("inf")]
        for page in reversed(own):
            latest.append(min(latest[-1], page.ids.stop if page.ids else latest[-1]) - len(page.records))
        following = 0
        stretch: list[_Page] = []
        for page, start in zip(own, reversed(latest), strict=False):
            if stretch and not page.repeated:
                last = stretch[-1]
                # Only the end of the buffer makes a response shorter than the others.
                if last.ids and start == last.ids.stop and len(last.records) + last.repeated < longest:
                    following = last.ids.stop
                if not (last.ids and page.ids and start <= following):
                    yield stretch
                    stretch = []
            following = max(following, page.ids.start if page.ids else 0) + len(page.records)
            stretch.append(page)
        yield stretch


def _without_repeats(pages: Sequence[_Page]) -> Iterator[_Page]:
    """Batches that were polled overlap, and a stream that is opened again repeats its history."""
    earlier: set[str] = set()
    for page in pages:
        new = [(record, text) for record in page.records if (text := repr(record.members)) not in earlier]
        earlier |= {text for record, text in new if "timestampNano" in record.members}
        if new:
            yield _Page(page.where, page.core, page.ids, [record for record, _ in new], len(page.records) - len(new))


def _may_start_late(pages: Sequence[_Page]) -> bool:
    """Whether enough records to fill the channel may precede the pages."""
    first, ids = pages[0].records[0], pages[-1].ids
    is_first = first.get("type", int) == ObjectKind.QUEUE and _event(first).is_first
    return not is_first and (ids is None or ids.stop > _CHANNEL)


def _first_after_burst(times: Sequence[int], *, may_start_within: bool) -> int:
    """Return the first position before which the channel may have been full, or the number of records."""
    for last in range(_MIN_BURST if may_start_within else _CHANNEL - 1, len(times)):
        first = max(0, last + 1 - _CHANNEL)
        if times[first] and times[last] - times[first] <= (last - first) * _SLOWEST_STORE:
            return last + 1 if last + 1 >= _CHANNEL else 0
    return len(times)


def _without_cut_records(text: str) -> str:
    """Drop the half record that is left when the reader of a stream is stopped."""
    before, *connections = _STREAM_HEADER.split(text) if _STREAM_HEADER.match(text) else [text]
    for number, each in enumerate(connections):
        whole, newline, last = each.rpartition("\n")
        try:
            json.loads(last)
        except ValueError, RecursionError:
            connections[number] = whole + newline
    return "".join([before, *connections])


def _values(text: str, name: str) -> Iterator[tuple[Mapping[str, Any], str]]:
    """Yield the file's concatenated JSON objects, or the items of a list."""
    count = 0
    for value in values(text, name):
        for each in value if isinstance(value, list) else [value]:
            count += 1
            if not isinstance(each, dict):
                raise FileError(f"{name}: object {count}: expected a batch of events or an event record, not {each!r}")
            yield each, f"object {count}"


def _resources(record: Fields) -> dict[str, int]:
    quantities = Fields(record.get("resource", dict), record.file, record.where).get("resources", dict)
    return {name: Fields(each, record.file, record.where).get("value", int) for name, each in quantities.items()}
