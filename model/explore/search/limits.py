"""Limits and progress reports of a search."""

import os
from dataclasses import dataclass
from typing import Final

from gangproof.runtime.deadline import StopReason
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.parallel import is_worker
from model.lowering.lower import EventKind

FIRST_VIOLATION: Final = Diagnostic(StopReason.FOUND, "stopped at the first violation")


@dataclass(frozen=True, slots=True)
class Progress:
    """A progress report. ``queue`` counts the unexpanded states, and ``depth`` is the level being expanded."""

    states: int
    transitions: int
    depth: int
    queue: int
    memory_bytes: int
    seconds: float


@dataclass(frozen=True, slots=True)
class Limits:
    """The budgets of a search. None means no limit, except that ``memory`` (bytes) defaults to a share of free memory.

    ``until`` stops the search at the first event of that kind. Earlier searches have ``spent`` part of ``seconds``,
    and part of ``memory`` is ``held`` by them.
    """

    memory: int | None = None
    states: int | None = None
    seconds: float | None = None
    stop_at_first: bool = False
    until: EventKind | None = None
    spent: float = 0.0
    held: int = 0


def workers(threads: int | None) -> int:
    """The number of threads to use: ``threads``, or one per available processor. A worker process has one."""
    if threads is not None and threads < 1:
        raise ValueError(f"threads must be at least 1, got {threads}")
    if is_worker():
        return 1
    return threads or os.process_cpu_count() or 1
