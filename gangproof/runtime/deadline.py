"""Why a search stops early, and the time limit and the stop request that all searches of one command share.

The reason for a stop is a `Diagnostic` whose code is a `StopReason`. A search that can still answer keeps it in its
result. One that cannot raises `OutOfBudget`, and the caller answers UNKNOWN with the exception's ``why``.
"""

import enum
import time
from collections.abc import Callable
from typing import ClassVar, Final

from gangproof.runtime.diagnostic import Diagnostic


class StopReason(enum.StrEnum):
    """What has ended a search before it was complete. The values appear in the JSON, so they never change."""

    INTERRUPTED = enum.auto()
    TIME_LIMIT = enum.auto()
    STATE_LIMIT = enum.auto()
    MEMORY_LIMIT = enum.auto()
    WORK_LIMIT = enum.auto()
    """Work is counted without a clock, so the same input always stops at the same point."""
    FOUND = enum.auto()
    """The caller has asked to stop at the first violation or goal."""
    AFTER_VIOLATION = enum.auto()
    """A violation has decided the answer, and the little work that is allowed after that is done."""
    GAVE_UP = enum.auto()
    """A solver or a method cannot go on, although no limit was reached."""


INTERRUPTED: Final = Diagnostic(StopReason.INTERRUPTED, "interrupted")
OUT_OF_MEMORY: Final = Diagnostic(StopReason.MEMORY_LIMIT, "memory ran out")


def out_of_time(seconds: float) -> Diagnostic:
    """Return the reason to give when the time limit ends a search."""
    return Diagnostic(StopReason.TIME_LIMIT, f"time limit of {seconds:g} s ran out")


def out_of_states(states: int) -> Diagnostic:
    """Return the reason to give when the limit on states ends a search."""
    return Diagnostic(StopReason.STATE_LIMIT, f"state budget of {states:,} ran out")


def as_stop(why: str, otherwise: StopReason = StopReason.GAVE_UP) -> Diagnostic:
    """Return ``why`` as the reason for a stop. Unless it has such a code already, it gets the code ``otherwise``."""
    if isinstance(why, Diagnostic) and isinstance(why.code, StopReason):
        return why
    return Diagnostic(otherwise, str(why))


class OutOfBudget(Exception):
    """A search cannot go on. A plain message gets the ``default_reason`` of the class."""

    default_reason: ClassVar = StopReason.STATE_LIMIT

    def __init__(self, why: str) -> None:
        super().__init__(why)
        self.why: Final = as_stop(why, self.default_reason)


class OutOfTime(OutOfBudget):
    """The time limit ran out, the user has interrupted, or a solver gave up."""

    default_reason = StopReason.GAVE_UP


class OutOfRoom(OutOfBudget):
    """A search has reached the limit on memory or on states. Another method may still have room."""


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

    def reason_to_stop(self) -> Diagnostic | None:
        """Return why the work must end now, or None if it may go on."""
        if self._is_interrupted or self.stop():
            return INTERRUPTED
        if self.seconds is not None and self.left == 0:
            return out_of_time(self.seconds)
        return None

    def check(self) -> None:
        """Raise OutOfTime if the time is up or a stop is requested."""
        self.checks += 1
        if (why := self.reason_to_stop()) is not None:
            raise OutOfTime(why)

    def charge(self, checks: int) -> None:
        """Like `check`, after work that counts as this many further calls of it."""
        self.checks += checks
        self.check()
