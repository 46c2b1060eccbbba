"""Applies the resource score plugins to the resources that a profile names."""

import itertools
from collections.abc import Sequence
from typing import Final

from reference.cluster import MEMORY, VCORE
from reference.cluster.settings.kubernetes import Profile, ScoringStrategy
from reference.framework.scores import allocation_score, balanced_allocation
from reference.schedulers.kubernetes.api import PodSpec
from reference.schedulers.kubernetes.nodeinfo import NodeInfo

STOCK: Final = Profile()
_ALWAYS_SCORED: Final = (VCORE, MEMORY, "ephemeral-storage")
"""Any other resource is scored only for pods that request it."""


def node_fit_score(strategy: ScoringStrategy, spec: PodSpec, info: NodeInfo, profile: Profile = STOCK) -> int:
    """Score NodeResourcesFit for the node with the pod on it."""
    asks, allocatable = spec.scored_request, info.allocatable
    if profile.resources == STOCK.resources:  # unrolled: most of a large run is spent in these two scores
        resources = [
            (info.cpu + asks[VCORE], allocatable.get(VCORE, 0), 1),
            (info.memory + asks[MEMORY], allocatable.get(MEMORY, 0), 1),
        ]
    else:
        resources = [
            (_used(info, name) + asks.get(name, 0), allocatable.get(name, 0), weight)
            for name, weight in profile.resources
            if name in _ALWAYS_SCORED or name in asks
        ]
    if profile.shape:
        return _ratio_score(resources, profile.shape)
    return allocation_score(resources, most=strategy is ScoringStrategy.MOST_ALLOCATED)


def balanced_score(spec: PodSpec, info: NodeInfo, profile: Profile = STOCK) -> int:
    """Score NodeResourcesBalancedAllocation."""
    asks, free = spec.demand, info.free
    if profile.balanced_resources == STOCK.balanced_resources:
        cpus, memory = info.allocatable.get(VCORE, 0), info.allocatable.get(MEMORY, 0)
        first = cpus - free.get(VCORE, 0), asks.get(VCORE, 0), cpus
        return balanced_allocation((first, (memory - free.get(MEMORY, 0), asks.get(MEMORY, 0), memory)))
    return balanced_allocation(
        [
            (info.used(name), asks.get(name, 0), info.allocatable.get(name, 0))
            for name in profile.balanced_resources
            if name in _ALWAYS_SCORED or name in asks
        ]
    )


def placement_score(nodes: Sequence[NodeInfo], specs: Sequence[PodSpec], profile: Profile) -> int:
    """Score a topology domain with the pods in it. NodeResourcesFit always uses MostAllocated for this."""
    resources = []
    for name, weight in profile.resources:
        asked = sum(spec.scored_request.get(name, 0) for spec in specs)
        if asked or name in _ALWAYS_SCORED:
            having = [info for info in nodes if info.allocatable.get(name)]
            used = sum(_used(info, name) for info in having)
            resources.append((used + asked, sum(info.allocatable[name] for info in having), weight))
    return allocation_score(resources, most=True)


def _used(info: NodeInfo, name: str) -> int:
    return info.cpu if name == VCORE else info.memory if name == MEMORY else info.used(name)


def _ratio_score(resources: Sequence[tuple[int, int, int]], shape: Sequence[tuple[int, int]]) -> int:
    """Score RequestedToCapacityRatio: the rounded weighted mean of the scores above 0."""
    total = weights = 0
    for requested, allocatable, weight in resources:
        if allocatable and (score := _interpolate(shape, min(requested * 100 // allocatable, 100))):
            total += score * weight
            weights += weight
    return (2 * total + weights) // (2 * weights) if weights else 0


def _interpolate(shape: Sequence[tuple[int, int]], utilization: int) -> int:
    for (x0, y0), (x1, y1) in itertools.pairwise(shape):
        if x0 < utilization <= x1:
            step = 10 * abs(y1 - y0) * (utilization - x0) // (x1 - x0)  # Go's division truncates towards zero
            return 10 * y0 + (step if y1 > y0 else -step)
    return 10 * shape[0 if utilization <= shape[0][0] else -1][1]
