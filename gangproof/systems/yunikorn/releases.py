"""How YuniKorn's releases differ from the modelled commits. Each entry was checked against upstream's tags."""

from __future__ import annotations

from typing import Final

from gangproof.analysis.profiles.releases import Difference, Effect, Prediction, Releases
from reference.cluster import Application


def _preempting_beside_pending_gangs(now: Prediction) -> list[Application]:
    return now.evicting() if now.pending() else []


def _preempting_in_a_crowded_queue(now: Prediction) -> list[Application]:
    crowded = {app.queue for app in now.pending()}
    return [app for app in now.evicting() if app.queue in crowded]


RELEASES: Final = Releases(
    "YuniKorn",
    "be3bb487 (near 1.9.0)",
    ("1.7", "1.9"),
    (
        Difference(
            "never preempts on a node that another pending pod has reserved",
            "YUNIKORN-3092",
            ("1.8.0",),
            Effect.BLOCKS,
            _preempting_beside_pending_gangs,
        ),
        Difference(
            "can use up a queue's preemption attempts on pods that may not preempt",
            "YUNIKORN-3139",
            ("1.8.0",),
            Effect.BLOCKS,
            _preempting_in_a_crowded_queue,
        ),
        Difference(
            "chooses other victims, and looks for them outside a queue that is near its maximum",
            "YUNIKORN-3233 and YUNIKORN-3241",
            ("1.9.0",),
            Effect.VICTIMS,
            Prediction.evicting,
        ),
    ),
)
