"""The JSON of ``place``, and the parts of a solution that other answers share."""

from __future__ import annotations

from typing import TYPE_CHECKING

from gangproof.output.json_views import At, View, each
from gangproof.placements.json import (
    PLACEMENT,
    SNAPSHOT,
    SnapshotSummary,
    owned_pending,
    summarise,
)

if TYPE_CHECKING:
    from gangproof.placements.place.api import Placed

SOLUTION = View(
    "Solution",
    "",
    "bound gap is_valid nodes_bound status method seconds",
    At("placement", PLACEMENT),
    objective="objective.weight",
    nodes_used="objective.nodes",
)


def _placed_snapshot(result: Placed) -> SnapshotSummary:
    return summarise(result.snapshot, result.placement, result.cluster.caveats)


PHASE = View("Phase", "One objective. sense is maximise or minimise.", "name sense value bound proven")
MOVE = View("Move", "A running pod to move first.", "pod", **{"from": "source", "to": "target"})
PLACE = View(
    "PlaceAnswer",
    """objective and bound are weights of admitted gangs, and gap is (bound - objective) / bound.
    phases are the objectives in order, and launched the new nodes by type. launches is for Ray.
    With doubts, status holds only for the input as it was read.""",
    SOLUTION,
    "launched launches doubts refusals warnings release owners",
    At(_placed_snapshot, SNAPSHOT),
    pending=owned_pending,
    phases=each("phases", PHASE),
    moves=each("placement.moves", MOVE),
)
