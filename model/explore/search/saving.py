"""Decides when to write a checkpoint: on interruption, periodically, and before a budget drops states."""

import glob
import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

from model.explore.search.checkpoint.file_format import CheckpointError, short_digest
from model.explore.search.checkpoint.writing import LongerCheckpoint, check_target, write
from model.explore.search.search import Search


class Saving:
    """Maintains a checkpoint of a search at ``path``.

    Write errors go to ``warn`` and ``warnings``, and the search continues. ``written`` is the size of the last
    checkpoint, or None.

    - ``required``: raise CheckpointError at the start if ``path`` is unusable. Otherwise warn after the first batch.
    - ``own_name``: add a digest of the spec, parameters and options to the file name.
    - ``every``: also write at this interval, in seconds.
    - ``always``: also write when a budget runs out, and not only on interruption.
    """

    def __init__(
        self,
        path: Path,
        *,
        required: bool = True,
        own_name: bool = False,
        every: float | None = None,
        always: bool = True,
        warn: Callable[[str], None] | None = None,
    ) -> None:
        self.path = path
        self._required: Final = required
        self._own_name = own_name
        self._unusable: str | None = None
        self._failures: Final[list[str]] = []
        self._kept: str | None = None
        """Why the file was kept, until this search has overtaken it."""
        self.written: int | None = None
        self._every: Final = every
        self._always: Final = always
        self._warn: Final = warn
        self._last = time.perf_counter()
        self._at: tuple[int, ...] | None = None

    @property
    def warnings(self) -> list[str]:
        """Why a checkpoint was not written."""
        return self._failures if self._kept is None else [*self._failures, self._kept]

    def at_start(self, search: Search) -> None:
        """Check that the checkpoint can be written."""
        # Computing the digest takes as long as a small search, and most searches write no checkpoint.
        others = self.path.parent.glob(f"{glob.escape(self.path.stem)}-*")
        if self._own_name and os.access(self.path.parent, os.W_OK | os.X_OK) and not any(others):
            return
        self._name(search)
        try:
            check_target(self.path, search)
        except CheckpointError as error:
            if self._required:
                raise
            self._unusable = f"{error}; an interrupted run will not write a checkpoint"

    def _name(self, search: Search) -> None:
        if self._own_name:
            self.path = self.path.with_name(f"{self.path.stem}-{short_digest(search.program)}{self.path.suffix}")
            self._own_name = False

    def before_losing(self, search: Search) -> None:
        """Save the last point from which ``search`` can resume, before it may drop states."""
        if self._always:
            self._save(search)

    def now_and_then(self, search: Search) -> None:
        """Save if the interval has passed. Called between batches."""
        if self._unusable is not None and self._warn is not None:
            self._warn(self._unusable)
        self._unusable = None
        if self._every is not None and time.perf_counter() - self._last >= self._every:
            self._save(search)

    def at_end(self, search: Search, interrupted: bool) -> None:
        """Save a search that did not finish."""
        if interrupted or (self._always and search.budget is not None):
            self._save(search)

    def _save(self, search: Search) -> None:
        if not search.can_go_on or search.expanded + search.counts == self._at:
            return
        self._name(search)
        try:
            self.written = write(self.path, search)
            self._at, self._kept = search.expanded + search.counts, None
        except LongerCheckpoint as error:
            if self._kept is None and self._warn is not None:
                self._warn(str(error))
            self._kept = str(error)
        except (OSError, CheckpointError) as error:
            reason = error.strerror if isinstance(error, OSError) else error
            kept = "" if self.written is None else "; the previous checkpoint is intact"
            text = str(error) if isinstance(error, CheckpointError) else f"no checkpoint in {self.path}: {reason}"
            self._failures.append(text + kept)
            if self._warn is not None:
                self._warn(text + kept)
        self._last = time.perf_counter()
