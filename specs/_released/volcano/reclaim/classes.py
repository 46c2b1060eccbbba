"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.volcano.reclaim.state")
class Queue(Sort):
    """A queue."""


@shared_with("specs.volcano.reclaim.state")
class Job(Sort):
    """The jobs of one queue, by number."""


@shared_with("specs.volcano.reclaim.state")
class Node(Sort):
    """A node."""


@shared_with("specs.volcano.reclaim.state")
class Phase(enum.Enum):
    """The PodGroup's phase."""

    NEW = 0
    PENDING = 1
    INQUEUE = 2
    DONE = 3


@shared_with("specs.volcano.reclaim.state")
class Stage(enum.Enum):
    """The action that the session runs, in their order."""

    CLOSED = 0
    ENQUEUE = 1
    ALLOCATE = 2
    PREEMPT = 3
    RECLAIM = 4


@shared_with("specs.volcano.reclaim.state")
class Line(enum.Enum):
    """Whether the action that runs has more to do for a job."""

    OUT = 0
    WAITS = 1
    AGAIN = 2
    """It had its turn in preempt, whose second pass will come back to it."""
    SECOND_PASS = 3


@shared_with("specs.volcano.reclaim.state")
class Claims(enum.Enum):
    """How far a queue may reclaim."""

    WITHIN = "within"
    """While it stays within what it deserves, with the task that it claims for."""
    UNTIL = "until"
    """Until it has what it deserves or more: the last task may go beyond."""


@shared_with("specs.volcano.reclaim.state")
class Needs(enum.Enum):
    """The jobs for which a queue may reclaim."""

    STARVING = "starving"
    """For a job with fewer than minAvailable tasks."""
    PENDING = "pending"
    """For any job with pending tasks, as it was until 2024."""
