"""How releases of kube-scheduler differ from the modelled one, according to the stages of their KEPs."""

from __future__ import annotations

from typing import Final

from gangproof.analysis.profiles.releases import Difference, Effect, Releases

RELEASES: Final = Releases(
    "Kubernetes",
    "1.37.2",
    differences=(
        Difference(
            "has no CompositePodGroups",
            "KEP-6012",
            ("1.37.0",),
            Effect.BLOCKS,
            lambda now: [app for app in now.cluster.applications if app.composites],
        ),
        Difference(
            "may preempt for single pods rather than for a whole group",
            "KEP-5710",
            ("1.37.0",),
            Effect.BLOCKS,
            lambda now: [app for app in now.evicting() if app.is_gang and app.members > 1],
        ),
    ),
)
