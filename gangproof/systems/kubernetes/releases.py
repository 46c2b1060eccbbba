"""How releases of kube-scheduler differ from the modelled one.

The entries for older releases follow from the stages of their KEPs, and those for newer ones from their commits.
"""

from collections.abc import Callable
from typing import Final

from gangproof.analysis.profiles.releases import Difference, Prediction, ReleaseEffect, Releases
from reference.cluster import Application
from reference.schedulers.kubernetes.api import MAX_LEVELS


def _depends_on_ranking(now: Prediction) -> bool:
    """Return whether a PodGroup preempts, or may have failed to only because of the order in which nodes were tried."""
    if any(app.is_gang or app.composites for app in now.evicting()):
        return True
    lowest = min((pod.priority for pod in (*now.cluster.running, *now.cluster.foreign)), default=None)
    return lowest is not None and any(
        app.is_gang
        and app.can_preempt
        and app.priority > lowest
        and any(group.neighbours.has_required_rules for group in app.task_groups)
        for app in now.pending()
    )


def _ranking_nodes(effect: ReleaseEffect, gangs: Callable[[Prediction], list[Application]]) -> Difference:
    """Other nodes and victims for one PodGroup change the room of all gangs, so it affects all ``gangs`` or none."""

    def affected(now: Prediction) -> list[Application]:
        return gangs(now) if _depends_on_ranking(now) else []

    text = "ranks the nodes by their victims when it preempts for a PodGroup, which can change who starts"
    return Difference(text, "commit a7ae1e5b4db", (), effect, affected, since=("1.38.0",))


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
            ReleaseEffect.BLOCKS,
            lambda now: [app for app in now.cluster.applications if app.composites],
        ),
        Difference(
            "may preempt for single pods rather than for a whole group",
            "KEP-5710",
            ("1.37.0",),
            ReleaseEffect.BLOCKS,
            lambda now: [app for app in now.evicting() if app.is_gang and app.members > 1],
        ),
        Difference(
            "also respects a PodDisruptionBudget with an empty selector when it chooses victims",
            "kubernetes#141785",
            (),
            ReleaseEffect.VICTIMS,
            lambda now: now.evicting() if now.cluster.disruption_budgets else (),
            since=("1.38.0",),
        ),
        Difference(
            "allows five levels of groups instead of four",
            "kubernetes#144193",
            (),
            ReleaseEffect.ADMITS,
            lambda now: [app for app in now.pending() if len(app.composites) >= MAX_LEVELS],
            since=("1.38.0",),
        ),
        _ranking_nodes(
            ReleaseEffect.BLOCKS,
            lambda now: [app for app in now.cluster.applications if app.name in now.placement.admitted],
        ),
        _ranking_nodes(ReleaseEffect.ADMITS, Prediction.pending),
    ),
)
