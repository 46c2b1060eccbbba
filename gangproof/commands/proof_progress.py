"""The progress of a proof on a terminal: the verdicts so far, and a line with the time and the current work."""

from __future__ import annotations

import contextlib
import os
import sys
import threading
import time
from collections.abc import Iterator
from typing import Final

from gangproof.commands.terminal import warn
from model.results.proof import EarlyVerdict, Notice

_REFRESH_SECONDS: Final = 0.5
_CLEAR_LINE: Final = "\r\x1b[K"
_LINE_UP: Final = "\x1b[A"
_USUAL_SIZE: Final = os.terminal_size((80, 24))


class ProofProgress:
    """A thread redraws the lines, so that the time also advances while the solver runs."""

    def __init__(self) -> None:
        self._verdicts: Final[list[str]] = []
        self._status = "building the spec"
        self._started: Final = time.monotonic()
        self._finished: Final = threading.Event()
        self._lock: Final = threading.Lock()
        self._height = 0

    @contextlib.contextmanager
    def shown(self) -> Iterator[ProofProgress]:
        """Draw on stderr, if it is a terminal. At the end all is erased, because the answer repeats it."""
        thread = threading.Thread(target=self._refresh, daemon=True)
        thread.start()
        try:
            yield self
        finally:
            self._finished.set()
            thread.join()
            self._erase()

    def tell(self, line: str) -> None:
        """Take a line from the prover."""
        with self._lock:
            if isinstance(line, Notice):
                self._erase()
                warn([line])
            elif isinstance(line, EarlyVerdict):
                self._verdicts.append(line)
                self._draw()
            else:
                self._status = line

    def _refresh(self) -> None:
        while sys.stderr.isatty() and not self._finished.wait(_REFRESH_SECONDS):
            with self._lock:
                self._draw()

    def _draw(self) -> None:
        if not sys.stderr.isatty():
            return
        # A line that wraps or scrolls away could not be erased. Ctrl-C adds two characters.
        columns, rows = _terminal_size()
        lines = [*self._verdicts, f"{time.monotonic() - self._started:,.0f} s  {self._status}"][-rows:]
        self._erase()
        sys.stderr.write("\n".join(line[: columns - 3] for line in lines))
        sys.stderr.flush()
        self._height = len(lines)

    def _erase(self) -> None:
        if self._height:
            sys.stderr.write(_LINE_UP.join([_CLEAR_LINE] * self._height))
            sys.stderr.flush()
            self._height = 0


def _terminal_size() -> os.terminal_size:
    """That of stderr. `shutil` asks stdout, which may be a file."""
    with contextlib.suppress(OSError):
        if all(size := os.get_terminal_size(sys.stderr.fileno())):
            return size
    return _USUAL_SIZE
