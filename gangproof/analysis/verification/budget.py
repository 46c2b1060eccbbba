"""The time and state limits of one search."""

# float: seconds only
from __future__ import annotations

import time


class Exhausted(Exception):
    """A search stopped without an answer. The message says why."""


class Budget:
    """Counts from its creation."""

    def __init__(self, seconds: float, states: int) -> None:
        self._seconds, self._states = seconds, states
        self._deadline, self._spent = time.monotonic() + seconds, 0

    @property
    def seconds_left(self) -> float:
        """The time until the deadline."""
        return max(self._deadline - time.monotonic(), 0.0)

    def spend(self) -> None:
        """Count one state. Raises Exhausted at either limit."""
        self._spent += 1
        if self._spent > self._states:
            raise Exhausted(f"the limit of {self._states:,} states was reached")
        self.check()

    def check(self) -> None:
        """Raise Exhausted if the time is up."""
        if not self.seconds_left:
            raise Exhausted(f"the time limit of {self._seconds:g} s was reached")

    def renewed(self) -> Budget:
        """Return a budget with the same limits that counts from now."""
        return Budget(self._seconds, self._states)

    def share(self, states: int) -> Budget:
        """Return a budget of at most ``states`` with the same deadline."""
        part = Budget(self._seconds, min(states, self._states))
        part._deadline = self._deadline
        return part
