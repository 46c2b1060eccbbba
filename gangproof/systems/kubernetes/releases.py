"""How releases of kube-scheduler differ from the modelled one.

The entries for older releases follow from the stages of their KEPs, and those for newer ones from their commits.
"""

from __future__ import annotations

from typing import Final

from gangproof.analysis.profiles.releases import Difference, Effect, Releases

RELEASES: Final = Releases(
    "Kubernetes",
    "1.37.2",
    "kubernetes",
    doubts_older=False,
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
        Difference(
            "also respects a PodDisruptionBudget with an empty selector when it chooses victims",
            "kubernetes#141785",
            (),
            Effect.VICTIMS,
            lambda now: now.evicting() if now.cluster.disruption_budgets else (),
            since=("1.38.0",),
        ),
        Difference(
            "ranks the nodes by their victims when it preempts for a PodGroup",
            "commit a7ae1e5b4db",
            (),
            Effect.VICTIMS,
            lambda now: [app for app in now.evicting() if app.is_gang],
            since=("1.38.0",),
        ),
    ),
)
