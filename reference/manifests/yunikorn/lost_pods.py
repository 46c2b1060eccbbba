"""Judges a gang of YuniKorn that has started, and has since lost pods that may not come back.

YuniKorn itself checks the minimum only at the start. If the task groups declare 4 pods and only 3 are left, the job may
still wait for the fourth for ever. So the gang keeps its minimum, and shows as short of pods.
"""

from reference.cluster import (
    Caveat,
    Effect,
)
from reference.manifests.assembly.gangs import pod_count
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.yunikorn.labels import (
    is_placeholder,
)


def minimum_after_losses(gang: str, pods: list[Pod], declared: int, diagnostics: Diagnostics) -> int | None:
    """Return how many pods must run in a gang whose task groups have ``declared`` so many, if it has lost some.

    Return None if it has lost none. While a pod waits or a placeholder stays, the loss is only a caveat, and the result
    is None too.
    """
    members = [pod for pod in pods if _remains(pod) and not is_placeholder(pod)]
    if not _has_lost_pods(members, declared):
        return None
    if not any(pod.is_waiting or is_placeholder(pod) for pod in pods if _remains(pod)):
        return declared - sum(pod.state is PodState.SUCCEEDED for pod in members)
    if not any(pod.is_template for pod in members):  # with a template, its controller still creates pods
        text = f"{gang} has only {len(members)} of its {declared} pods, and the others may never be created"
        diagnostics.caveats[Caveat("lost pods", text, gang, effects=Effect.BLOCKS | Effect.EVICTS)] = None
        for pod in members:
            pod.mark_failing_peer()
    return None


def _remains(pod: Pod) -> bool:
    """Return whether a pod waits, is bound or has done its work, and is not being deleted."""
    return (pod.is_active or pod.state is PodState.SUCCEEDED) and not pod.is_terminating


def _has_lost_pods(members: list[Pod], declared: int) -> bool:
    """Return whether the pods are too few, and no more are known to come.

    Spark is exempt, because a driver creates its executors itself.
    """
    has_controller = any(pod.owners or pod.is_template for pod in members)
    may_stay_short = any(pod.troubles.has_missing_peer for pod in members) or not has_controller
    return may_stay_short and pod_count(members) < declared and not any("spark-role" in pod.labels for pod in members)
