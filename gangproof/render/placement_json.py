"""The JSON of placements: what ``schedule``, ``place`` and ``compare`` share."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from fractions import Fraction
from typing import Any

from reference.cluster import Assignment, Caveat, Cluster, Placement, Reason
from reference.cluster.progress import below_minimum, partly_placed
from reference.validate import Violation


def placement_json(placement: Placement) -> dict[str, Any]:
    """Return the placed pods, the admitted gangs, the pending gangs with their reasons, and the evictions."""
    reasons = {gang: Reason.of(reason) for gang, reason in placement.pending.items()}
    return {
        "placements": _assignments(placement.assignments),
        "admitted_gangs": len(placement.admitted),
        "admitted": list(placement.admitted),
        "pending": [
            {"gang": gang, "reason": str(why), "code": why.code.value, "details": dict(why.details)}
            for gang, why in reasons.items()
        ],
        "partial": _assignments(placement.partial),
        "evictions": [asdict(each) for each in placement.evictions],
        "flavors": [asdict(each) for each in placement.flavors],
        "released": list(placement.released),
    }


def snapshot_json(cluster: Cluster, placement: Placement, caveats: Sequence[Caveat]) -> dict[str, Any]:
    """Return what every answer about a snapshot includes: incomplete gangs and caveats."""
    return {
        "partly_placed": [
            {
                "gang": each.status.name,
                "state": each.status.state.value,
                "bound": each.bound,
                "placeholders": each.placeholders,
                "minimum": each.status.minimum,
                "holds": dict(each.holds),
                "lacks": dict(each.lacks),
            }
            for each in partly_placed(cluster)
        ],
        "below_minimum": [asdict(each) for each in below_minimum(cluster, placement)],
        "caveats": [asdict(each) for each in caveats],
    }


def _assignments(assignments: Sequence[Assignment]) -> list[dict[str, Any]]:
    return [
        {"application": a.application, "task_group": a.task_group, "node": a.node, "count": a.count}
        for a in assignments
    ]


def refusals_json(refusals: Sequence[Violation]) -> list[dict[str, str]]:
    """What the judge found, empty for a good placement."""
    return [{"rule": v.rule.value, "where": v.where, "message": v.message} for v in refusals]


def fraction_json(value: Fraction) -> float:
    """A fraction for people and programs to read; nothing is decided on it."""
    return round(float(value), 6)
