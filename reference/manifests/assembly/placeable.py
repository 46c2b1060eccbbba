"""Finds the part of a waiting gang that a scheduler can place now.

Suppose a gang needs 4 workers, of which 1 is bound and 3 wait. A remainder of 3 is then left to place. If the 3 have a
scheduling gate, nothing is left, and the gang has a *hold*: the reason why no scheduler can act on it. If only some
pods are on hold, their task groups are left out, provided that the gang can start without them.
"""

from collections.abc import Mapping, Sequence

from reference.cluster import (
    Application,
    Node,
    Reason,
    ReasonCode,
)
from reference.cluster.controller import Needs
from reference.cluster.status import is_whole, remainder, without_groups
from reference.manifests.assembly.census import Census
from reference.manifests.assembly.gangs import Part
from reference.manifests.core.pods import Pod


def placeable_part(
    gang: Application, parts: Sequence[Part], census: Census, nodes: Mapping[str, Node]
) -> tuple[Application | None, Reason | None]:
    """Return what a scheduler can place now, or None with the hold that leaves nothing to place."""
    hold = next((pod.hold for pod in census.unbound if pod.hold), None)
    if hold is not None:
        blocked = {part.name for part in parts if any(pod.hold for pod in part.pods)}
        available = {part.name: part.size for part in parts if part.name not in blocked}
        if all(pod.hold for pod in census.unbound) or not _may_start_with(gang, available, census.pods, hold):
            return None, hold
        gang = without_groups(gang, blocked)
    # The labels of a node with a bound pod keep the remainder in the same topology domain, if that is required.
    labels = {
        part.name: nodes[pod.node].labels for part in parts for pod in part.pods if pod.is_bound and pod.node in nodes
    }
    left = remainder(gang, census.placed, labels)
    return left, hold if left is None else None


def _may_start_with(gang: Application, available: Mapping[str, int], pods: Sequence[Pod], hold: Reason) -> bool:
    """Return whether a gang can start with the ``available`` pods, while its others are on hold."""
    # The hold QUOTA means that a ResourceQuota refuses some pods. Only then may a Job start below its minimum.
    if hold.code is not ReasonCode.QUOTA:
        return is_whole(gang, available)
    if pods[0].workload and pods[0].workload.controller.creation.depends_on:
        return False  # without its later jobs, it would seem to finish with the first
    return is_whole(gang, available) or _needs_any_pod(gang, pods)


def _needs_any_pod(gang: Application, pods: Sequence[Pod]) -> bool:
    """Return whether it is a Job without gang scheduling, whose pods finish one by one."""
    job = pods[0].workload
    if gang.is_gang or job is None or job.source.group != "batch":
        return False
    return job.controller.may_need is Needs.ANY_POD
