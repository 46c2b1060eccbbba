"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.yunikorn.design")
class App(Sort):
    """An application with one task group. Their order is the order of submission."""


@shared_with("specs.yunikorn.design")
class Node(Sort):
    """A node."""


@shared_with("specs.yunikorn.design")
class AppState(enum.Enum):
    """The core's application states."""

    NEW = 0
    ACCEPTED = 1
    RUNNING = 2
    WAITING = 3
    COMPLETED = 4
    KILLED = 5
    REJECTED = 6


@shared_with("specs.yunikorn.design")
class Policy(enum.Enum):
    """How the queue sorts its applications (Y6)."""

    FIFO = "fifo"
    """One application at a time reserves its placeholders, in the order of submission."""
    STATEAWARE = "stateaware"
    """One application at a time is on its way from New to Running."""
    FAIR = "fair"
    """Any application may be next."""


@shared_with("specs.yunikorn.parameters")
class Edition(enum.Enum):
    """The version of YuniKorn."""

    SEED = "seed"
    """The design document of 2020/21."""
    DESIGN = SEED
    CURRENT = "current"
    """The code of 2026."""


@shared_with("specs.yunikorn.parameters")
class Queues(enum.Enum):
    """The leaf queues. Applications take turns: the first, third, ... go to the first leaf."""

    ONE_LEAF = "one_leaf"
    """One leaf queue."""
    TWO_LEAVES = "two_leaves"
    """Two leaf queues under one parent."""


@shared_with("specs.yunikorn.parameters")
class Timers(enum.Enum):
    """When the placeholder timeout may fire. The timer of Waiting or Completing applications always exists."""

    OFF = "off"
    """Never."""
    SLOW = "slow"
    """Only while no message or confirmation is outstanding: timers take minutes, and messages milliseconds."""
    FREE = "free"
    """At any time."""


@shared_with("specs.yunikorn.parameters")
class Gate(enum.Enum):
    """When an application may have its first placeholder allocated."""

    NONE = "none"
    """When that one placeholder fits."""
    FITS = "fits"
    """When its whole placeholderAsk fits what is free in the queue and above it."""
    RESERVES = "reserves"
    """When its whole placeholderAsk fits what is free less what started applications still have to reserve."""
