"""The JSON that all answers about a placement share."""

# No postponed annotations: on Python 3.14, msgspec cannot resolve those that another module inherits.
from collections.abc import Mapping, Sequence
from typing import Any, TypedDict

from reference.cluster import Assignment, Caveat, Cluster, Placement, Reason, Resources
from reference.cluster.placement import Eviction, FlavorAssignment
from reference.cluster.progress import BelowMinimum, below_minimum, partly_placed


class PendingJson(TypedDict):
    """Why a gang is pending. Programs should read code and details; reason is for people."""

    gang: str
    reason: str
    code: str
    details: Mapping[str, Any]


def pending_json(gang: str, reason: str) -> PendingJson:
    """Write the reason of a pending gang."""
    why = Reason.of(reason)
    return {"gang": gang, "reason": str(why), "code": why.code.value, "details": why.details}


class PlacementJson(TypedDict):
    """The placed pods, the admitted and pending gangs, and the evictions."""

    placements: Sequence[Assignment]
    admitted_gangs: int
    admitted: Sequence[str]
    pending: list[PendingJson]
    partial: Sequence[Assignment]
    evictions: Sequence[Eviction]
    flavors: Sequence[FlavorAssignment]
    released: Sequence[str]


def placement_json(placement: Placement) -> PlacementJson:
    """Write a placement."""
    return {
        "placements": placement.assignments,
        "admitted_gangs": len(placement.admitted),
        "admitted": placement.admitted,
        "pending": [pending_json(*each) for each in placement.pending.items()],
        "partial": placement.partial,
        "evictions": placement.evictions,
        "flavors": placement.flavors,
        "released": placement.released,
    }


class PartlyPlacedJson(TypedDict):
    """A gang that holds resources in the snapshot, but is below its minimum."""

    gang: str
    state: str
    bound: int
    placeholders: int
    minimum: int
    holds: Resources
    lacks: Resources


class SnapshotJson(TypedDict):
    """The incomplete gangs and the caveats of a snapshot."""

    partly_placed: list[PartlyPlacedJson]
    below_minimum: Sequence[BelowMinimum]
    caveats: Sequence[Caveat]


def snapshot_json(cluster: Cluster, placement: Placement, caveats: Sequence[Caveat]) -> SnapshotJson:
    """Write what every answer about a snapshot includes."""
    return {
        "partly_placed": [
            {
                "gang": each.status.name,
                "state": each.status.state.value,
                "bound": each.bound,
                "placeholders": each.placeholders,
                "minimum": each.status.minimum,
                "holds": each.holds,
                "lacks": each.lacks,
            }
            for each in partly_placed(cluster)
        ],
        "below_minimum": below_minimum(cluster, placement),
        "caveats": caveats,
    }
