"""What the sample runs, in which one job ends at a time, show for each pool of nodes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from typing import TYPE_CHECKING, Final

from reference.cluster import Constraints, Node, Resources

if TYPE_CHECKING:
    from gangproof.analysis.regions import Region

_POOL_LABELS: Final = ("pool", "nodepool", "nodegroup", "agentpool", "gpu.product", "instance-type")
"""The endings of the labels that name a node's pool, best first."""


@dataclass(frozen=True, slots=True)
class PoolSamples:
    """The sample runs of the gangs that use ``pools``. A frequency in the model is not a probability."""

    pools: tuple[str, ...]
    """Empty if the nodes have no pool label."""
    runs: int
    left_waiting: dict[str, int]
    """In how many runs each gang had not started when no more work was sure to end, the most frequent first."""
    evicted: dict[str, int]
    """In how many runs each gang lost a pod."""


def pool_of(node: Node) -> str:
    """Return the name of a node's pool, or the empty string."""
    return next((v for end in _POOL_LABELS for k, v in node.labels.items() if k.endswith(end)), node.node_type)


def by_pool(regions: Sequence[Region]) -> Iterator[PoolSamples]:
    """Summarise the sample runs. Regions are independent, so those of one pool are read side by side."""
    members: dict[tuple[str, ...], dict[str, Region]] = {}
    for region in (each for each in regions if each.samples and each.samples[0].had_choice):
        for name, pools in _pools_of_gangs(region).items():
            members.setdefault(pools, {})[name] = region
    for pools, gangs in sorted(members.items()):
        runs, waiting, evicted = min(len(each.samples) for each in gangs.values()), Counter[str](), Counter[str]()
        for name, region in sorted(gangs.items()):
            for sample in region.samples[:runs]:
                waiting[name] += name in region.gangs and not sample.end.has_started(name)
                evicted[name] += name in sample.evicted
        yield PoolSamples(pools, runs, dict((+waiting).most_common()), dict((+evicted).most_common()))


def _pools_of_gangs(region: Region) -> dict[str, tuple[str, ...]]:
    """A gang belongs to the pools of its workers: the pods that ask for most kinds of resources, such as GPUs."""
    state = region.transitions.model.snapshot

    @cache
    def pools(size: Resources, constraints: Constraints) -> tuple[str, ...]:
        nodes = (n for n in state.base.nodes if n.admits(constraints) and n.counted(size).fits_in(n.capacity))
        return tuple(sorted({pool_of(node) for node in nodes} - {""}))

    found = {}
    for name in region.gangs.union(*(sample.evicted for sample in region.samples)):
        if name in state.gangs and (groups := state.gangs[name].definition.task_groups):
            workers = max(groups, key=lambda group: (sum(n > 0 for n in group.pod_resource.values()), group.max_pods))
            found[name] = pools(workers.pod_resource, workers.constraints)
        elif pods := state.pods_of(name):
            found[name] = pools(pods[0].resources, pods[0].constraints)
    return found
