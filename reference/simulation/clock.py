"""The event queue of the virtual clock. Times are whole milliseconds from the start of the trace.

Events at one instant are ordered by ``Rank``, so that room is freed before it is taken, and then by insertion. The same
input therefore gives the same run.
"""

import enum
import heapq
from dataclasses import dataclass

from reference.framework.serial_numbers import serial_numbers

MS_PER_SECOND = 1000
MS_PER_HOUR = 3_600_000


class Rank(enum.IntEnum):
    """The order of events at one instant."""

    NODE_COMES = 0
    GROUP_ENDS = 1
    POD_FAILS = 2
    NODE_GOES = 3
    SUBMIT = 4
    AUTOSCALE = 5


@dataclass(slots=True)
class Event:
    """An event at ``time``. ``subject`` is the name of a job or node.

    ``background`` events, such as node failures and autoscaler runs, recur forever and do not keep a run alive.
    """

    time: int
    rank: Rank
    subject: object
    detail: object = None
    background: bool = False


class EventQueue:
    """Events ordered by time, rank and insertion."""

    def __init__(self) -> None:
        self._heap: list[tuple[int, Rank, int, Event]] = []
        self._numbers = serial_numbers()
        self.foreground = 0
        """The number of queued events that are not background."""

    def put(self, event: Event) -> None:
        heapq.heappush(self._heap, (event.time, event.rank, next(self._numbers), event))
        self.foreground += not event.background

    def next_time(self) -> int | None:
        """Return the time of the next event, or None."""
        return self._heap[0][0] if self._heap else None

    def take(self, now: int) -> Event | None:
        """Pop the next event that is due at ``now``, or return None."""
        if not self._heap or self._heap[0][0] > now:
            return None
        event = heapq.heappop(self._heap)[3]
        self.foreground -= not event.background
        return event
