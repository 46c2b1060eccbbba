"""Measures how long code has waited for a processor, which tells a busy machine from a hang.

Code that hangs either computes or is blocked. Code on an overloaded machine does neither: it is ready to run, and the
kernel does not run it. Linux counts that time for each thread. Elsewhere we measure 0.
"""

import contextlib
import threading
from pathlib import Path
from typing import Final, Self

import psutil

_LOOKS: Final = 20
"""Within one timeout. A process that is killed at its timeout takes its counts with it, so we look while it runs."""


class CpuWait:
    """Follows this process and those below it during a call that may take ``timeout`` seconds."""

    def __init__(self, timeout: float) -> None:
        self._interval: Final = min(timeout / _LOOKS, 1)
        self._first: dict[int, int] = {}
        self._latest: Final[dict[int, int]] = {}
        self._has_ended: Final = threading.Event()
        self._watcher: Final = threading.Thread(target=self._watch, daemon=True)

    def __enter__(self) -> Self:
        self._watcher.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._has_ended.set()
        self._watcher.join()

    @property
    def seconds(self) -> float:
        """The longest wait of any one thread, from the first look to the last."""
        threads = self._latest.keys() - {self._watcher.native_id}
        return max((self._latest[thread] - self._first.get(thread, 0) for thread in threads), default=0) / 1e9

    def _watch(self) -> None:
        """Most calls end before the first look, which so costs them nothing."""
        while not self._has_ended.wait(self._interval):
            waits = _waits()
            self._first = self._first or waits
            self._latest.update(waits)


def _waits() -> dict[int, int]:
    """For each thread, the nanoseconds for which it has been ready to run without running."""
    waits = {}
    ours = psutil.Process()
    for process in (ours, *ours.children(recursive=True)):
        for file in Path(f"/proc/{process.pid}/task").glob("*/schedstat"):
            with contextlib.suppress(OSError, IndexError):  # the thread has ended
                waits[int(file.parent.name)] = int(file.read_text().split()[1])
    return waits
