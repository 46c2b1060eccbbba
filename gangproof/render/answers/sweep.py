"""The JSON of ``sweep``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypedDict

from gangproof.sweeps.points import Point
from gangproof.sweeps.run import Sweep


class SweepAnswer(TypedDict):
    """The points in the order of the grid. verdict is the worst one; reused points were read from --results."""

    spec: str
    verdict: str
    reused: int
    points: Sequence[Point]


def sweep_answer(result: Sweep) -> SweepAnswer:
    """Write the answer of ``sweep``."""
    return {"spec": result.spec, "verdict": result.worst.verdict, "reused": result.reused, "points": result.points}
