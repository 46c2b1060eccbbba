"""Parameter types that both editions of the yunikorn spec share."""

from __future__ import annotations

import enum


class Edition(enum.Enum):
    """The version of YuniKorn."""

    SEED = "seed"
    """The design document of 2020/21."""
    DESIGN = SEED
    CURRENT = "current"
    """The code of 2026."""


class Queues(enum.Enum):
    """The leaf queues. Applications take turns: the first, third, ... go to the first leaf."""

    ONE_LEAF = "one_leaf"
    """One leaf queue."""
    TWO_LEAVES = "two_leaves"
    """Two leaf queues under one parent."""


class Timers(enum.Enum):
    """When the placeholder timeout may fire. The timer of Waiting or Completing applications always exists."""

    OFF = "off"
    """Never."""
    SLOW = "slow"
    """Only while no message or confirmation is outstanding: timers take minutes, and messages milliseconds."""
    FREE = "free"
    """At any time."""
