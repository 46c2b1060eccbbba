"""The JSON of ``schedule --policy ray``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from gangproof.placements.schedule.api import Autoscaled
from gangproof.systems.releases import Release
from reference.cluster import Caveat
from reference.schedulers.ray.reply import ReplyJson, reply_json


class RayAnswer(ReplyJson):
    """One decision of Ray's autoscaler."""

    policy: Literal["ray"]
    seconds: float
    warnings: Sequence[str]
    caveats: Sequence[Caveat]
    release: Release | None


def ray_answer(result: Autoscaled) -> RayAnswer:
    """Write the answer of ``schedule --policy ray``."""
    return {
        "policy": "ray",
        **reply_json(result.reply),
        "seconds": round(result.seconds, 3),
        "warnings": result.warnings,
        "caveats": result.caveats,
        "release": result.release,
    }
