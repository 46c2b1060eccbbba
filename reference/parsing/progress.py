"""The progress of a long load."""

from collections.abc import Iterator
from contextlib import contextmanager

from gangproof.runtime.progress import Bar, Status, showing
from reference.errors import one_line


class Progress:
    """Counts the objects of each stage, on ``bar`` if there is one."""

    def __init__(self, bar: Bar | None = None) -> None:
        self._bar, self._stage, self._count = bar, "", 0

    def stage(self, text: str) -> None:
        """Start a stage, such as "Reading pods.json"."""
        self._stage, self._count = one_line(text), 0
        if self._bar:
            self._bar.update(Status(self._stage))

    def advance(self) -> None:
        """Count one object."""
        self._count += 1
        if self._bar:
            self._bar.update(Status(f"{self._stage}: {self._count:,} objects"))


@contextmanager
def shown_progress() -> Iterator[Progress]:
    """Show the stages of this block."""
    with showing("load") as bar:
        yield Progress(bar)
        bar.update(Status(""))
