"""The time and state limits of one search, and a deadline for many."""

# float: seconds only
from __future__ import annotations

import math
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar

from reference.dynamics.meter import metered

_shared_deadline: ContextVar[float] = ContextVar("shared_deadline", default=math.inf)


class Exhausted(Exception):
    """A search stopped without an answer. The message says why."""


class OutOfTime(Exception):
    """A task of many searches has used up its time. Unlike Exhausted, no search turns this into UNKNOWN."""


@contextmanager
def interrupted_at(deadline: float) -> Iterator[None]:
    """Make every budget raise OutOfTime in this block once ``time.monotonic`` reaches the deadline."""
    token = _shared_deadline.set(min(deadline, _shared_deadline.get()))
    try:
        yield
    finally:
        _shared_deadline.reset(token)


class Budget:
    """Counts from its creation."""

    def __init__(self, seconds: float, states: int) -> None:
        self._seconds, self._states = seconds, states
        self._deadline, self._spent = time.monotonic() + seconds, 0
        self._origin, self._is_share = self, False
        self.timed_out = False
        """Whether the time limit has stopped a search with this budget, or with one that was derived from it."""

    @property
    def seconds_left(self) -> float:
        """The time until the deadline."""
        return max(min(self._deadline, _shared_deadline.get()) - time.monotonic(), 0.0)

    @property
    def is_share_spent(self) -> bool:
        """Whether the states of a ``share`` are used up, which is no limit that the user has set."""
        return self._is_share and self._spent > self._states

    @property
    def spent(self) -> int:
        """The states counted so far."""
        return self._spent

    def spend(self) -> None:
        """Count one state. Raises Exhausted at either limit."""
        self._spent += 1
        if self._spent > self._states:
            raise Exhausted(f"the limit of {self._states:,} states was reached")
        self.check()

    def charged(self) -> AbstractContextManager[None]:
        """Count each cycle that a scheduler runs in this block."""
        return metered(self.spend)

    def step(self) -> AbstractContextManager[None]:
        """Count one step of a search, and the cycles inside it."""
        self.spend()
        return self.charged()

    def check(self) -> None:
        """Raise Exhausted if the time is up."""
        if not self.seconds_left:
            if time.monotonic() >= _shared_deadline.get():
                raise OutOfTime
            self.timed_out = self._origin.timed_out = True
            raise Exhausted(f"the time limit of {self._seconds:g} s was reached")

    def renewed(self) -> Budget:
        """Return a budget with the same limits that counts from now."""
        new = Budget(self._seconds, self._states)
        new._origin = self._origin
        return new

    def share(self, states: int) -> Budget:
        """Return a budget of at most ``states`` with the same deadline."""
        part = self.renewed()
        part._states, part._deadline = min(states, self._states), self._deadline
        part._is_share = states < self._states
        return part
