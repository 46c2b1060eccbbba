"""The JSON of ``schedule``."""

from __future__ import annotations

from typing import TYPE_CHECKING

from gangproof.render.answers.placement import (
    PLACEMENT,
    SNAPSHOT,
    PendingJson,
    SnapshotSummary,
    reasons_json,
    summarise,
)
from gangproof.render.answers.views import At, View

if TYPE_CHECKING:
    from gangproof.api.schedule import Scheduled


def _snapshot(result: Scheduled) -> SnapshotSummary:
    return summarise(result.snapshot, result.placement, result.caveats)


class OwnedPendingJson(PendingJson):
    """Why a gang is pending. owner is the Job or other object that the user created."""

    owner: str | None


def _pending(result: Scheduled) -> list[OwnedPendingJson]:
    owners = result.snapshot.owners()
    return [{**each, "owner": owners.get(each["gang"])} for each in reasons_json(result.placement.pending)]


SCHEDULE = View(
    "ScheduleAnswer",
    """The placement of a reference scheduler. refusals are the validator's objections to it.
    after_timeouts has the admitted gangs that start only after a timeout, each with the gangs that time out first.""",
    "policy",
    At("placement", PLACEMENT),
    At(_snapshot, SNAPSHOT),
    "usage refusals seconds warnings after_timeouts release",
    pending=_pending,
)
