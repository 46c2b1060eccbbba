"""The time limit and the stop request that all searches of one command share."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Final

INTERRUPTED: Final = "interrupted"


class OutOfTime(Exception):
    """The budget ran out, or the solver gave up; the message says which and after how many seconds."""


class Deadline:
    """A time limit in seconds for all queries together, or None. ``stop`` returns true to stop at once."""

    def __init__(self, seconds: float | None, stop: Callable[[], bool] | None = None, *, spent: float = 0.0) -> None:
        self.started: Final = time.perf_counter() - spent
        self.seconds: Final = seconds
        self.stop: Final = stop or (lambda: False)
        self.checks = 0
        """The calls of `check`, which measure the work outside the solver."""
        self._is_interrupted = False

    def interrupt(self) -> None:
        """Make every later check fail."""
        self._is_interrupted = True

    @property
    def spent(self) -> float:
        """Seconds since the start."""
        return time.perf_counter() - self.started

    @property
    def left(self) -> float | None:
        """Seconds that are left, at least 0; None for no limit."""
        return None if self.seconds is None else max(0.0, self.seconds - self.spent)

    def check(self) -> None:
        """Raise OutOfTime if the time is up or a stop is requested."""
        self.checks += 1
        if self._is_interrupted or self.stop():
            raise OutOfTime(INTERRUPTED)
        if self.left == 0:
            raise OutOfTime(f"time limit of {self.seconds:g} s ran out")

    def charge(self, checks: int) -> None:
        """Like `check`, after work that counts as this many further calls of it."""
        self.checks += checks
        self.check()
