"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.coscheduling.machine")
class Gang(Sort):
    """A PodGroup of the coscheduling plugin, in order of creation."""


@shared_with("specs.coscheduling.machine")
class GangState(enum.Enum):
    """The state of a gang."""

    ACTIVE = 0
    BACKOFF = 1
    """It was rejected, and is not tried for some time."""
    DONE = 2
