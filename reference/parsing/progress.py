"""A progress line for long loads. It appears only on a terminal, and only after the first second."""

from __future__ import annotations

import shutil
import sys
import time
from typing import Final

from reference.errors import one_line

DELAY_NS: Final = 1_000_000_000
_INTERVAL_NS: Final = 200_000_000
_CLEAR: Final = "\r\x1b[K"


class Progress:
    """Counts the objects of each stage. As a context manager, it erases its line at the end."""

    def __init__(self) -> None:
        self._stream = sys.stderr if sys.stderr and sys.stderr.isatty() else None
        self._due = time.monotonic_ns() + DELAY_NS
        self._stage, self._count, self._shown = "", 0, False

    def __enter__(self) -> Progress:
        return self

    def __exit__(self, *_: object) -> None:
        if self._shown:
            self._write("")

    def stage(self, text: str) -> None:
        """Start a stage, such as "Reading pods.json"."""
        self._stage, self._count = one_line(text), 0
        if self._shown:
            self._write(self._stage)

    def advance(self) -> None:
        """Count one object."""
        self._count += 1
        if self._stream is not None and time.monotonic_ns() >= self._due:
            self._due, self._shown = time.monotonic_ns() + _INTERVAL_NS, True
            self._write(f"{self._stage}: {self._count:,} objects")

    def _write(self, line: str) -> None:
        assert self._stream is not None
        self._stream.write(_CLEAR + line[1 - shutil.get_terminal_size().columns :])
        self._stream.flush()
