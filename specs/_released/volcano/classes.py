"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.volcano.design")
class Queue(Sort):
    """A queue."""


@shared_with("specs.volcano.design")
class Namespace(Sort):
    """A namespace: a user."""


@shared_with("specs.volcano.design")
class Job(Sort):
    """The jobs of one namespace in one queue, by number."""


@shared_with("specs.volcano.design")
class Quota(Sort):
    """The ResourceQuotas of a namespace, by number."""


@shared_with("specs.volcano.design")
class Phase(enum.Enum):
    """The PodGroup's phase."""

    NEW = 0
    INQUEUE = 1
    RUNNING = 2
    DONE = 3


@shared_with("specs.volcano.design")
class Session(enum.Enum):
    """The scheduling session."""

    CLOSED = 0
    OPEN = 1
    OVER = 2
    """Closed for good. Only a variation that has one session gets here."""


@shared_with("specs.volcano.parameters")
class Edition(enum.Enum):
    """The order of jobs."""

    SEED = "seed"
    """The design of 2019: a queue, a namespace of that queue, a job of that namespace."""
    DESIGN = SEED
    SHIPPED = "shipped"
    """The released code: a namespace by its share over all queues, then a queue."""
    CURRENT = "current"
    """The code of August 2026: a queue, never beyond its deserved share, then its jobs by DRF share."""


@shared_with("specs.volcano.parameters")
class Layout(enum.Enum):
    """Which jobs there are."""

    GRID = "grid"
    """``jobs`` jobs for each namespace in each queue, submitted at any time, each finishes."""
    CASE1 = "case1"
    """The design's first case. This and the following layouts have one session, in which no job ends."""
    CASE2 = "case2"
    CASE3 = "case3"
    """The design leaves the request of ns1 in q1 blank. Here it is enough for the queue's share."""
    CASE3_BLANK = "case3_blank"
    """The same, with no request."""
    EXAMPLE = "example"
    """The design's example: job1 and job2 of ns1, job3 and job4 of ns2, in one queue."""
    MOTIVATION = "motivation"
    """A job of one pod of one user, six of another, in a queue with room for three."""
