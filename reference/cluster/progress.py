"""Finds the gangs that are partly placed, and those that a placement leaves below their minimum."""

from collections import Counter
from dataclasses import dataclass

from reference.cluster.cluster import Cluster
from reference.cluster.placement import Placement
from reference.cluster.resources import Resources, total
from reference.cluster.status import GangState, GangStatus, is_whole


@dataclass(frozen=True, slots=True)
class PartlyPlaced:
    """A gang with bound pods and missing ones. ``lacks`` is the request of its pods that wait."""

    status: GangStatus
    bound: int
    placeholders: int
    holds: Resources
    lacks: Resources


@dataclass(frozen=True, slots=True)
class BelowMinimum:
    """A gang that runs with ``pods`` pods, which are not enough. ``evicted`` of its pods are victims."""

    gang: str
    pods: int
    minimum: int
    evicted: int


def partly_placed(cluster: Cluster) -> list[PartlyPlaced]:
    """Return the gangs of the snapshot that have some of their pods bound."""
    bound, left = cluster.pods_by_gang(), {app.name: app for app in cluster.applications}
    found: list[PartlyPlaced] = []
    for name, status in cluster.gangs().items():
        if status.state in (GangState.PARTLY_PLACED, GangState.SHORT_OF_PODS) and (pods := bound.get(name)):
            placed = Counter(pod.task_group for pod in pods if name not in left)
            groups = left.get(name, status.definition).task_groups
            lacks = total(group.pod_resource * max(group.max_pods - placed[group.name], 0) for group in groups)
            holds = total(pod.resources for pod in pods)
            found.append(PartlyPlaced(status, len(pods), sum(pod.is_placeholder for pod in pods), holds, lacks))
    return found


def below_minimum(cluster: Cluster, placement: Placement) -> list[BelowMinimum]:
    """Return the gangs that have real pods running after ``placement``, but fewer than they need."""
    victims = {each.victim for each in placement.evictions}
    new: dict[str, Counter[str]] = {}
    for each in (*placement.assignments, *placement.partial):
        new.setdefault(each.application, Counter())[each.task_group] += each.count
    bound, admitted = cluster.pods_by_gang(), set(placement.admitted)
    found: list[BelowMinimum] = []
    for name, status in cluster.gangs().items():
        if name not in bound and name not in new:
            continue
        pods = [pod for pod in bound.get(name, ()) if pod.task_group and not pod.is_terminating]
        evicted = sum(pod.name in victims and not pod.is_placeholder for pod in pods)
        is_complete = name in admitted or status.state in (GangState.RUNNING, GangState.FINISHED)
        if not status.definition.is_gang or (is_complete and not evicted):
            continue
        staying = [pod for pod in pods if pod.name not in victims]
        counts = Counter(pod.task_group for pod in staying) + new.get(name, Counter())
        if name in new or not all(pod.is_placeholder for pod in staying):
            if not _has_minimum(status, counts):
                found.append(BelowMinimum(name, counts.total(), status.minimum, evicted))
    return found


def _has_minimum(status: GangStatus, counts: Counter[str]) -> bool:
    """Succeeded pods count too. Their task groups are not known, so only the total is then checked."""
    has_roles = bool(status.succeeded) or is_whole(status.definition, counts)
    return has_roles and counts.total() + status.succeeded >= status.minimum
