"""Parses the core's events: responses of ``/ws/v1/events/batch``, or the records of ``/ws/v1/events/stream``.

The numbers are those of EventRecord in the scheduler interface.
"""

from __future__ import annotations

import enum
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from model.conform.fields import Fields
from model.conform.stream import values
from model.errors import FileError


class Subject(enum.IntEnum):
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
    NEW = 203
    ACCEPTED = 204
    STARTING = 205
    DECOMMISSION = 300
    ON_NODE = 303
    CAPACITY = 304
    QUEUE_MAX = 403
    QUEUE_APP = 405
    CANCELLED = 500
    PREEMPTED = 501
    TIMEOUT = 502
    REPLACED = 503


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
_SUBJECTS: Final = frozenset(Subject)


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

    def __str__(self) -> str:
        kind = Subject(self.type).name
        change = {each.value: each.name for each in Change}.get(self.change, str(self.change))
        state = f" {STATES[self.detail]}" if self.detail in STATES else ""
        return f"{kind} {change} {self.detail}{state} {self.subject} {self.key}".rstrip()


def parse(text: str, name: str) -> Iterator[Event | str]:
    """Yield the events of applications, nodes and queues. For a gap, yield its location."""
    core, following, was_last_page, number = "", None, False, 0
    earlier: set[str] = set()
    is_reopened = False
    for value, where in _values(text, name):
        batch = Fields(value, name, where)
        now = batch.get("InstanceUUID", str) or core
        records = [value] if "type" in value else batch.get("EventRecords", list)
        is_gap = core not in ("", now)
        if "EventRecords" in value and records:
            # The IDs are those of the core's buffer. A response may be one page of it, with any first record.
            lowest, end = batch.get("LowestID", int), batch.get("HighestID", int) + 1
            fresh = sum(repr(each) not in earlier for each in records)
            if following is None or is_gap:
                following = lowest
            elif lowest > following or (was_last_page and following + fresh < end):
                following, is_gap = max(lowest, following), True
            following = min(end, following + fresh)
            was_last_page = following == end
        if "type" in value:  # A stream that is opened again has lost records, unless it repeats one.
            is_gap, is_reopened = is_reopened and repr(value) not in earlier, False
        elif "EventRecords" not in value:
            is_reopened = number > 0 and not is_gap
        if is_gap:
            yield where
        core = now
        for each in records:
            number += 1
            record = Fields(each, name, f"record {number}")
            # Batches that were polled overlap, and a stream that is opened again repeats its history.
            if (kind := record.get("type", int)) in _SUBJECTS and repr(each) not in earlier:
                change, detail = record.get("eventChangeType", int), record.get("eventChangeDetail", int)
                yield Event(
                    record.where,
                    kind,
                    change,
                    detail,
                    record.name("objectID"),
                    record.get("referenceID", str),
                    _resources(record),
                    record.get("timestampNano", int),
                )
        earlier |= {repr(each) for each in records if "timestampNano" in each}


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
