"""Judges whether a gang ends, and marks the pods that may hang because of another pod of their gang.

If one of four workers is in CrashLoopBackOff or is being evicted, the other three may wait for it for ever. They are
then marked as having a failing peer, which makes their own lifetimes uncertain.
"""

from reference.cluster import (
    Application,
    Caveat,
    Effect,
    GangState,
)
from reference.cluster.status import Lifetime
from reference.manifests.assembly.census import Census
from reference.manifests.core.lifetimes import container_failure, lifetime_of
from reference.manifests.core.pods import Pod
from reference.manifests.diagnostics import Diagnostics


def mark_losses(gang: Application, state: GangState, census: Census, diagnostics: Diagnostics) -> None:
    """Mark the bound pods of a gang that is losing pods, by termination or by a taint."""
    is_failing = state is GangState.RUNNING and census.is_losing_pods
    evicted = next((pod for pod in census.bound if pod.troubles.evicting_taint), None)
    if evicted and len(census.pods) > 1:
        taint = evicted.troubles.evicting_taint
        text = f"pod {evicted.full_name} is evicted if node {evicted.node} keeps the taint {taint}"
        diagnostics.caveat(evicted.source, Caveat("tolerationSeconds", text, effects=Effect.EVICTS))
        is_failing = is_failing or census.minimum > 1
    if gang.is_gang and is_failing:
        for pod in census.bound:
            pod.mark_failing_peer()


def gang_lifetime(gang: str, census: Census, diagnostics: Diagnostics) -> Lifetime:
    """Return whether the gang ends. A failing container makes that uncertain, and marks all its bound pods."""
    first = next((pod for pod in census.pods if not _is_stuck_terminating(pod)), None)
    lifetime = lifetime_of(first) if first else Lifetime.UNKNOWN
    broken = next((pod for pod in census.bound if not pod.is_terminating and container_failure(pod)), None)
    if broken is None or lifetime is Lifetime.SERVICE:
        return lifetime
    text = f"pod {broken.full_name} is in {container_failure(broken)}, so the gang may never finish"
    diagnostics.caveat(broken.source, Caveat("container status", text, gang, effects=Effect.NONE))
    for pod in census.bound:
        pod.mark_failing_peer()
    return Lifetime.UNCERTAIN


def _is_stuck_terminating(pod: Pod) -> bool:
    """Return whether a deleted pod may never go: its node is not ready, or it should have gone long ago."""
    return pod.is_terminating and (pod.troubles.is_on_lost_node or pod.troubles.is_left_over)
