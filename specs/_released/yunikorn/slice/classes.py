"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.yunikorn.slice.state")
class Queue(Sort):
    """A leaf queue; all have one parent."""


@shared_with("specs.yunikorn.slice.state")
class Life(enum.Enum):
    """The phase of an application."""

    NEW = 0
    ACCEPTED = 1
    RUNNING = 2
    """Running or Waiting."""
    TIMED_OUT = 3
    """Accepted, and its placeholders are being released."""
    OVER = 4
    """Completed, Killed or Rejected."""
