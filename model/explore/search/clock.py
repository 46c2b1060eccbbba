"""Tells a search when to give up, and when to report its progress. The search asks between two batches of states."""

import time
from collections.abc import Callable
from typing import Final

from gangproof.runtime.deadline import INTERRUPTED, out_of_time
from gangproof.runtime.diagnostic import Diagnostic
from model.explore.search.limits import Limits

_PROGRESS_SECONDS = 0.1


class Clock:
    """The time of one search. ``stop`` returns True once the caller wants it to end, as after Ctrl-C."""

    def __init__(self, limits: Limits, stop: Callable[[], bool] | None) -> None:
        self._limits: Final = limits
        self._stop: Final = stop
        self._started = 0.0
        self._reported = 0.0
        self.seconds = 0.0
        """How long the search took, once it has ended."""

    def start(self) -> None:
        self._started = time.perf_counter()

    def end(self) -> None:
        self.seconds = self.elapsed

    @property
    def elapsed(self) -> float:
        """The seconds since `start`."""
        return time.perf_counter() - self._started

    @property
    def is_interrupted(self) -> bool:
        """Whether the caller asks to stop."""
        return self._stop is not None and self._stop()

    def reason_to_stop(self) -> Diagnostic | None:
        """Return why the search must end now, or None if it may go on."""
        limit = self._limits.seconds
        if limit is not None and self._limits.spent + self.elapsed > limit:
            return out_of_time(limit)
        return INTERRUPTED if self.is_interrupted else None

    def is_report_due(self) -> bool:
        """Return whether a report is due. If so, the wait for the next one begins."""
        now = time.perf_counter()
        if now - self._reported < _PROGRESS_SECONDS:
            return False
        self._reported = now
        return True
