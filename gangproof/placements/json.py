"""The JSON that all answers about a placement share."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, TypedDict

from gangproof.output.json_views import At, View, each
from reference.cluster import Caveat, Cluster, Placement, Reason
from reference.cluster.progress import BelowMinimum, PartlyPlaced, below_minimum, partly_placed
from reference.manifests.native.write import to_native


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


def reasons_json(reasons: Mapping[str, str]) -> list[PendingJson]:
    """Write the reasons of pending gangs."""
    return [pending_json(*item) for item in reasons.items()]


class OwnedPendingJson(PendingJson):
    """Why a gang is pending. owner is the Job or other object that the user created."""

    owner: str | None


def owned_pending(result: Any) -> list[OwnedPendingJson]:
    """Write the pending gangs of a result that has a ``placement`` and ``owners``."""
    owners = result.owners
    return [{**each, "owner": owners.get(each["gang"])} for each in reasons_json(result.placement.pending)]


def _count(items: Sequence[object]) -> int:
    return len(items)


PLACEMENT = View(
    "Placement",
    "",
    "admitted partial evictions flavors released",
    admitted_gangs=At("admitted", _count),
    placements="assignments",
    pending=At("pending", reasons_json),
)


@dataclass(frozen=True)
class SnapshotSummary:
    """The incomplete gangs and the caveats, which every answer about a snapshot includes."""

    partly_placed: Sequence[PartlyPlaced]
    below_minimum: Sequence[BelowMinimum]
    caveats: Sequence[Caveat]


def summarise(cluster: Cluster, placement: Placement, caveats: Sequence[Caveat]) -> SnapshotSummary:
    """Return the source of `SNAPSHOT`."""
    return SnapshotSummary(partly_placed(cluster), below_minimum(cluster, placement), caveats)


_PARTLY_PLACED = View(
    "PartlyPlaced",
    "A gang that holds resources in the snapshot, but is below its minimum.",
    "status.state status.minimum bound placeholders holds lacks",
    gang="status.name",
)
SNAPSHOT = View("Snapshot", "", ..., partly_placed=each("partly_placed", _PARTLY_PLACED))


SOLUTION = View(
    "Solution",
    "",
    "bound gap is_valid nodes_bound status method seconds",
    At("placement", PLACEMENT),
    objective="objective.weight",
    nodes_used="objective.nodes",
)
PHASE = View("Phase", "One objective. sense is maximise or minimise.", "name sense value bound proven")
MOVE = View("Move", "A running pod to move first.", "pod", **{"from": "source", "to": "target"})


def native_cluster(cluster: Cluster) -> Mapping[str, Any]:
    """Write a cluster in the native format, so that it can be an input."""
    return to_native(cluster)
