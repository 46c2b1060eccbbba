"""The applications of a leaf queue that a cycle has to look at.

Upstream sorts all applications of a leaf in every cycle, and tries each. Here they stay sorted, and one that has failed
is skipped until something happens that may help it. The partition counts such events in its ``epoch``. If 500
applications have failed and a new one arrives, the next cycle tries only that one. Once a pod ends, it tries all again.
"""

from __future__ import annotations

import bisect
from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING

from reference.cluster import Resources

if TYPE_CHECKING:
    from reference.schedulers.yunikorn.current.application import Application


class InOrder:
    """Applications sorted by ``Application.order``. Call ``add`` again after that changes."""

    def __init__(self) -> None:
        self._keys: list[tuple[int, int, int]] = []
        self.apps: list[Application] = []
        self._key_of: dict[str, tuple[int, int, int]] = {}

    def add(self, app: Application) -> None:
        if (key := app.order) == self._key_of.get(app.id):
            return
        self.discard(app)
        self._key_of[app.id] = key
        at = bisect.bisect_left(self._keys, key)
        self._keys.insert(at, key)
        self.apps.insert(at, app)

    def discard(self, app: Application) -> None:
        if (key := self._key_of.pop(app.id, None)) is not None:
            at = bisect.bisect_left(self._keys, key)
            del self._keys[at], self.apps[at]

    def clear(self) -> None:
        self._keys, self.apps, self._key_of = [], [], {}

    def become(self, other: InOrder) -> None:
        """Copy the contents of ``other``."""
        self._keys, self.apps, self._key_of = other._keys[:], other.apps[:], dict(other._key_of)

    def __iter__(self) -> Iterator[Application]:
        return iter(self.apps)

    def first(self) -> Application | None:
        return self.apps[0] if self.apps else None


class Backlog:
    """The lists of one leaf."""

    __slots__ = ("waiting", "untried", "epoch", "untried_reserved", "reserved_epoch", "replacing", "ask_sizes")

    def __init__(self) -> None:
        self.waiting = InOrder()
        """The applications with pending asks."""
        self.untried = InOrder()
        """Those that have not failed a cycle since the partition's epoch was ``epoch``."""
        self.epoch = 0
        self.untried_reserved: set[Application] = set()
        """Like ``untried``, for asks with a reservation, since ``reserved_epoch``."""
        self.reserved_epoch = 0
        self.replacing = InOrder()
        """The applications with placeholders and pending real asks."""
        self.ask_sizes: Counter[Resources] = Counter()
        """Counts the pending asks by their size."""

    def update(self, app: Application) -> None:
        """Update the lists after the asks or allocations of ``app`` have changed."""
        app.has_changed = True
        if app.reservations:
            self.untried_reserved.add(app)
        if app.waiting:
            self.waiting.add(app)
            self.untried.add(app)
        else:
            self.waiting.discard(app)
            self.untried.discard(app)
        if app.wants_placeholders:
            self.replacing.add(app)
        else:
            self.replacing.discard(app)

    def count_asks(self, size: Resources, change: int) -> None:
        """Count asks that become pending, or that stop if ``change`` is negative."""
        self.ask_sizes[size] += change
        if not self.ask_sizes[size]:
            del self.ask_sizes[size]

    def discard(self, app: Application) -> None:
        for listed in (self.waiting, self.untried, self.replacing):
            listed.discard(app)
