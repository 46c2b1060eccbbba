"""The time and state limits of one search, and the deadline that all searches of a command share."""

# float: seconds only
import math
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, replace
from typing import Final

from gangproof.runtime.deadline import OutOfBudget, OutOfTime, StopReason
from gangproof.runtime.diagnostic import Diagnostic
from reference.dynamics.meter import metered

_TOTAL_FACTOR: Final = 3
_MIN_TOTAL_SECONDS: Final = 60.0


class Exhausted(OutOfBudget):
    """One search has stopped without an answer, which makes that answer UNKNOWN."""

    default_reason = StopReason.GAVE_UP


def task_out_of_time() -> OutOfTime:
    """Return the error that ends a task of many searches. Unlike Exhausted, no search turns it into UNKNOWN."""
    return OutOfTime(Diagnostic(StopReason.TIME_LIMIT, "the time limit was reached"))


@dataclass(slots=True)
class TotalLimit:
    """The time limit of a whole command."""

    seconds: float
    timeout: str = ""
    """Why a search of the command ran out of time, at this limit or at its own. Empty if none did."""


@dataclass(frozen=True, slots=True)
class SharedLimit:
    """The deadline of all searches in a block. ``at`` is a value of ``clock``."""

    at: float = math.inf
    total: TotalLimit | None = None
    interrupts: bool = False
    """Whether a search raises OutOfTime at the deadline, instead of answering UNKNOWN."""


_NO_LIMIT: Final = SharedLimit()
_current: ContextVar[SharedLimit] = ContextVar("deadline", default=_NO_LIMIT)


def clock() -> float:
    """Return the time in seconds. Every deadline of a cluster's analysis reads it here."""
    return time.monotonic()


def shared_limit() -> SharedLimit:
    """Return the limit of the innermost block."""
    return _current.get()


def time_left() -> float:
    """Return the seconds until the deadline."""
    return max(_current.get().at - clock(), 0.0)


class DefaultLimit(float):
    """The default of a time limit, which can be told from the same number given by a caller."""


def chosen_total(total: float | None, *limits: float) -> float | None:
    """Return the ``seconds`` for ``total_limit``. The default total must not cut a search short of a caller's limit."""
    are_defaults = all(isinstance(limit, DefaultLimit) for limit in limits)
    return math.inf if total is None and not are_defaults else total


@contextmanager
def total_limit(seconds: float | None, longest_search: float) -> Iterator[TotalLimit]:
    """End all searches in this block after ``seconds``. The default grows with the limit of the longest search."""
    if seconds is None:
        seconds = max(_TOTAL_FACTOR * longest_search, _MIN_TOTAL_SECONDS)
    total = TotalLimit(seconds)
    with _using(SharedLimit(clock() + min(seconds, time_left()), total)):
        yield total


def time_share(fraction: float) -> AbstractContextManager[None]:
    """Give this block at most a fraction of the remaining time, so that later searches get some too."""
    return _using(replace(_current.get(), at=clock() + fraction * time_left()))


def time_limited(seconds: float) -> AbstractContextManager[None]:
    """Give this block at most ``seconds``."""
    return _using(replace(_current.get(), at=clock() + min(seconds, time_left())))


def interrupted_at(deadline: float) -> AbstractContextManager[None]:
    """Make every budget in this block raise OutOfTime at this deadline, or at the current one if that is earlier."""
    return _using(SharedLimit(min(deadline, _current.get().at), interrupts=True))


@contextmanager
def past_deadline() -> Iterator[None]:
    """Let work finish that even an UNKNOWN answer needs. Only ``interrupted_at`` stops it."""
    with _using(_current.get() if _current.get().interrupts else _NO_LIMIT):
        yield


@contextmanager
def _using(deadline: SharedLimit) -> Iterator[None]:
    token = _current.set(deadline)
    try:
        yield
    finally:
        _current.reset(token)


class Budget:
    """Counts from its creation, and ends at the current deadline at the latest."""

    def __init__(self, seconds: float, states: int) -> None:
        self._seconds, self._states = seconds, states
        self._deadline, self._spent = clock() + seconds, 0
        self._origin, self._is_share = self, False
        self.timed_out = False
        """Whether the time limit has stopped a search with this budget, or with one that was derived from it."""

    @property
    def seconds_left(self) -> float:
        """The time until the deadline."""
        return max(min(self._deadline, shared_limit().at) - clock(), 0.0)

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
            raise Exhausted(Diagnostic(StopReason.STATE_LIMIT, f"the limit of {self._states:,} states was reached"))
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
        if self.seconds_left:
            return
        shared = shared_limit()
        if shared.interrupts and clock() >= shared.at:
            raise task_out_of_time()
        self.timed_out = self._origin.timed_out = True
        reason = f"the time limit of {self._seconds:g} s was reached"
        if shared.total:
            if shared.at < self._deadline:
                reason = f"the total time limit of {shared.total.seconds:g} s left too little time for this search"
            shared.total.timeout = reason
        raise Exhausted(Diagnostic(StopReason.TIME_LIMIT, reason))

    def renewed(self) -> Budget:
        """Return a budget with the same limits that counts from now."""
        new = Budget(self._seconds, self._states)
        new._origin = self._origin
        return new

    def with_time(self, fraction: float) -> Budget:
        """Return a budget that ends after a fraction of the time that is left."""
        part = self.renewed()
        part._deadline = clock() + fraction * self.seconds_left
        return part

    def share(self, states: int) -> Budget:
        """Return a budget of at most ``states`` with the same deadline."""
        part = self.renewed()
        part._states, part._deadline = min(states, self._states), self._deadline
        part._is_share = states < self._states
        return part
