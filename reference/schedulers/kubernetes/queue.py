"""The scheduling queue on a virtual clock: PreEnqueue, activeQ, backoffQ and the unschedulable pool.

Its entries are roots: a hierarchy of groups, one PodGroup, or one pod.

In v1.37.2 no event wakes a rejected group: it is tried again after each backoff. Those tries fail until something
changes, so they are skipped here. The group waits in the pool, and after an event until its next try would be due.
"""

import enum
import heapq
import math
from dataclasses import dataclass

from reference.schedulers.kubernetes.groups import Shape
from reference.schedulers.kubernetes.options import Edition, Options


class Place(enum.Enum):
    """The part of the queue that holds a root."""

    GATED = "gated"
    """PreEnqueue rejects it, or it has no pending pod."""
    ACTIVE = "active"
    BACKOFF = "backoff"
    UNSCHEDULABLE = "unschedulable"
    POPPED = "popped"
    """Its cycle is running."""


@dataclass(slots=True)
class Queued:
    """A root in the queue.

    ``timestamp`` is the enqueue time with a sequence number, and ``shape`` the hierarchy at that time. Each of the
    ``attempts`` doubles the backoff, which ends at ``until``. ``since`` is when it became unschedulable.
    """

    name: str
    priority: int
    timestamp: tuple[int, int]
    place: Place = Place.GATED
    attempts: int = 0
    until: int = 0
    since: int = 0
    shape: Shape = ()
    members: int = 0
    """The pending pods of a group at its last cycle. It is 0 for a single pod."""

    def order(self) -> tuple[int, tuple[int, int], str]:
        """QueueSort: priority, then time."""
        return -self.priority, self.timestamp, self.name


class SchedulingQueue:
    """The queued roots. ``now`` is the clock in seconds."""

    def __init__(self, options: Options) -> None:
        self.options = options
        self.now = 0
        self.entries: dict[str, Queued] = {}
        self._active: list[tuple[tuple[int, tuple[int, int], str], int, Queued]] = []
        self._due: list[tuple[int, int, Queued]] = []
        self._unschedulable: dict[str, Queued] = {}
        self._numbers = 0

    def number(self) -> int:
        """Return the next sequence number."""
        self._numbers += 1
        return self._numbers

    def place(self, name: str) -> Place:
        return self.entries[name].place if name in self.entries else Place.GATED

    def entry(self, name: str, priority: int) -> Queued:
        """Return the entry of a root, creating it if necessary."""
        if name not in self.entries:
            self.entries[name] = Queued(name, priority, (self.now, self.number()))
        self.entries[name].priority = priority
        return self.entries[name]

    def activate(self, entry: Queued, shape: Shape) -> None:
        """Move an entry to activeQ, keeping its timestamp."""
        entry.shape = shape
        self._put(entry, Place.ACTIVE)

    def _put(self, entry: Queued, place: Place) -> None:
        if entry.place is Place.UNSCHEDULABLE:
            del self._unschedulable[entry.name]
        entry.place = place
        match place:
            case Place.ACTIVE:
                heapq.heappush(self._active, (entry.order(), self.number(), entry))
            case Place.BACKOFF:
                heapq.heappush(self._due, (entry.until, self.number(), entry))
            case Place.UNSCHEDULABLE:
                self._unschedulable[entry.name] = entry
                end = entry.since + self.options.unschedulable_timeout
                heapq.heappush(self._due, (end, self.number(), entry))

    def pop(self) -> Queued | None:
        """Pop the head of activeQ and count its attempt."""
        while self._active:
            order, _, entry = heapq.heappop(self._active)
            # Skip stale heap items: an entry that moved or changed priority was pushed again.
            if self.entries.get(entry.name) is entry and entry.place is Place.ACTIVE and entry.order() == order:
                entry.place = Place.POPPED
                entry.attempts += 1
                return entry
        return None

    def back_off(self, entry: Queued) -> None:
        """Move an entry to backoffQ with a new timestamp."""
        self._hold(entry)
        self._put(entry, Place.BACKOFF)

    def set_aside(self, entry: Queued) -> None:
        """Move an entry to the unschedulable pool. Its backoff runs meanwhile."""
        self._hold(entry)
        entry.since = self.now
        self._put(entry, Place.UNSCHEDULABLE)

    def _hold(self, entry: Queued) -> None:
        entry.until = self.now + self._backoff(entry)
        entry.timestamp = (self.now, self.number())

    def _is_retried(self, entry: Queued) -> bool:
        return entry.members > 0 and self.options.edition is Edition.CURRENT

    def _backoff(self, entry: Queued) -> int:
        doubled = self.options.backoff_initial << min(max(entry.attempts - 1, 0), 62)
        return min(doubled, self._longest_backoff(entry))

    def _longest_backoff(self, entry: Queued) -> int:
        """For a group, it grows with the square root of its pods."""
        longest = self.options.backoff_max
        return math.isqrt(longest * longest * entry.members) if self._is_retried(entry) else longest

    def _skip_failed_tries(self, entry: Queued) -> None:
        """Move the end of the backoff to the first try that is not in the past."""
        while entry.until < self.now and self._backoff(entry):
            entry.attempts += 1
            backoff = self._backoff(entry)
            if backoff == self._longest_backoff(entry):
                entry.until = self.now + (entry.until - self.now) % backoff
            else:
                entry.until += backoff

    def drop(self, name: str) -> None:
        """Remove a root that has no pending pod."""
        self.entries.pop(name, None)
        self._unschedulable.pop(name, None)

    def wake(self, name: str) -> bool:
        """Move an unschedulable root to activeQ, or to backoffQ if it must wait for the end of a backoff."""
        entry = self._unschedulable.get(name)
        if entry is None:
            return False
        if self._is_retried(entry):
            self._skip_failed_tries(entry)
            entry.until = max(entry.until, self.now)
            self._put(entry, Place.BACKOFF)
        else:
            self._put(entry, Place.BACKOFF if entry.until > self.now else Place.ACTIVE)
        return True

    def unschedulable(self) -> list[str]:
        """Return the roots that wait for an event."""
        return sorted(self._unschedulable)

    def flush(self) -> list[str]:
        """Move the roots whose backoff or unschedulable timeout has ended. Return those that entered activeQ."""
        moved: list[str] = []
        while self._due and self._due[0][0] <= self.now:
            _, _, entry = heapq.heappop(self._due)
            if self.entries.get(entry.name) is entry and self._flush(entry):
                moved.append(entry.name)
        return moved

    def flush_one(self, name: str) -> bool:
        """Flush one root, and return whether it entered activeQ."""
        return name in self.entries and self._flush(self.entries[name])

    def _flush(self, entry: Queued) -> bool:
        if entry.place is Place.BACKOFF and entry.until <= self.now:
            self._put(entry, Place.ACTIVE)
            return True
        if entry.place is Place.UNSCHEDULABLE and self.now - entry.since >= self.options.unschedulable_timeout:
            self.wake(entry.name)
            return self.place(entry.name) is Place.ACTIVE
        return False

    def next_backoff(self) -> int | None:
        """Return when the next backoff ends, or None."""
        return min((e.until for e in self.entries.values() if e.place is Place.BACKOFF), default=None)

    def next_flush(self) -> int | None:
        """Return when ``flush`` may next move a root, or None."""
        while self._due:
            time, _, entry = self._due[0]
            if self.entries.get(entry.name) is entry and entry.place in (Place.BACKOFF, Place.UNSCHEDULABLE):
                return max(time, self.now)
            heapq.heappop(self._due)
        return None
