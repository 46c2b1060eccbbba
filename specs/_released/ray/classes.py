"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.ray.design")
class Instance(Sort):
    """A record of the instance manager, and the cloud instance that it names."""


@shared_with("specs.ray.design")
class Status(enum.Enum):
    """The status of a record. ABSENT stands for an unused record, and only later releases use ALLOCATION_TIMEOUT."""

    ABSENT = 0
    QUEUED = 1
    REQUESTED = 2
    ALLOCATED = 3
    ALLOCATION_TIMEOUT = 4
    RAY_INSTALLING = 5
    RAY_RUNNING = 6
    RAY_STOP_REQUESTED = 7
    RAY_STOPPING = 8
    RAY_STOPPED = 9
    RAY_INSTALL_FAILED = 10
    TERMINATING = 11
    TERMINATION_FAILED = 12
    TERMINATED = 13
    ALLOCATION_FAILED = 14


@shared_with("specs.ray.design")
class Loop(enum.Enum):
    """The phases of a loop. STUCK checks timeouts, so it is empty in the design."""

    REST = 0
    SYNC = 1
    STUCK = 2
    SCALE = 3
    TERMINATE = 4
    LAUNCH = 5
    INSTALL = 6


@shared_with("specs.ray.design")
class Order(enum.Enum):
    """A record's request to a subscriber. The record's status says which: launch, install, drain or terminate."""

    NONE = 0
    ASKED = 1
    FORCED = 2
    """A drain that no busy node can refuse."""
    FAILED = 3
    """The subscriber reported an error that no loop has read yet."""


@shared_with("specs.ray.design")
class Node(enum.Enum):
    """The GCS's status of an instance's Ray node."""

    NONE = 0
    IDLE = 1
    BUSY = 2
    DRAINING = 3
    DEAD = 4


@shared_with("specs.ray.parameters")
class Edition(enum.Enum):
    """The Ray release."""

    SEED = "seed"
    """Ray 2.48, which the design text describes."""
    DESIGN = SEED
    CURRENT = "current"
    """Ray 2.60."""


@shared_with("specs.ray.parameters")
class Timers(enum.Enum):
    """When a row may time out."""

    OFF = "off"
    """Never."""
    SLOW = "slow"
    """Only when nothing that it waits for is outstanding, because timeouts take minutes."""
    FREE = "free"
    """At any time: a boot or a launch may take longer than its timeout."""
