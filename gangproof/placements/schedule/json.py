"""The JSON of ``schedule``."""

from __future__ import annotations

from typing import TYPE_CHECKING

from gangproof.output.json_views import At, View
from gangproof.placements.json import (
    PLACEMENT,
    SNAPSHOT,
    SnapshotSummary,
    owned_pending,
    summarise,
)

if TYPE_CHECKING:
    from gangproof.placements.schedule.api import Scheduled


def _snapshot(result: Scheduled) -> SnapshotSummary:
    return summarise(result.snapshot, result.placement, result.caveats)


SCHEDULE = View(
    "ScheduleAnswer",
    """The placement of a reference scheduler. refusals are the validator's objections to it, and violations
    are the other checks that a user's policy has failed.
    after_timeouts has the admitted gangs that start only after a timeout, each with the gangs that time out first.
    doubts has the gangs of which it is unknown whether they start now, with the reason.""",
    "policy",
    At("placement", PLACEMENT),
    At(_snapshot, SNAPSHOT),
    "usage refusals seconds warnings after_timeouts doubts release owners violations",
    pending=owned_pending,
)
