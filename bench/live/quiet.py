"""Measures how long a system has had to act."""

import os
import time
from pathlib import Path

THREADS_PER_CORE = 5


class QuietClock:
    """Its time passes more slowly while the servers wait for a processor, so that a stall is not taken for rest."""

    def __init__(self) -> None:
        self._seconds = self._sampled = 0.0

    def since(self, changed: float) -> float:
        """Return the seconds since a change, given as `time.monotonic()`. Call it often."""
        now = time.monotonic()
        runnable = int(Path("/proc/loadavg").read_text().split()[3].partition("/")[0])
        speed = min(1, THREADS_PER_CORE * (os.cpu_count() or 1) / runnable)
        self._seconds = (self._seconds if changed < self._sampled else 0) + (now - max(changed, self._sampled)) * speed
        self._sampled = now
        return self._seconds
