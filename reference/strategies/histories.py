"""A Hypothesis strategy for an idle cluster and a trace in which gangs compete for it.

The cluster is a small boundary cluster, whose limits are the demand of some of its gangs. The jobs are copies of those
gangs, and arrive faster than they end, so they queue up and preempt each other. Nodes leave, return and are replaced.
Long pauses let the cluster become idle, which is when a forgotten gang shows.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from typing import Final

from hypothesis import strategies as st

from reference.cluster import Application, Cluster, Node, Resources
from reference.cluster.features import Feature
from reference.simulation.workload import Job, NodeChange, PodFailure, Workload
from reference.strategies.boundaries import build_limits, shapes
from reference.strategies.boundaries.shape import UNITS, Aspect, Shape

_FREQUENT: Final = (Aspect.FULL_NODES, Aspect.QUOTAS, Aspect.PRIORITIES)
_SNAPSHOT_ONLY: Final = frozenset({Aspect.RUNNING, Aspect.PARTLY_PLACED, Feature.COMPOSITE, Feature.FLAVORS})
_SECOND: Final = 1000
_PAUSE: Final = 7200 * _SECOND
_MAX_SIZE: Final = 5


def histories(features: frozenset[Feature] = frozenset()) -> st.SearchStrategy[tuple[Cluster, Workload]]:
    """Draw a cluster without gangs or pods, and a valid trace whose rules are the basic ones and some ``features``."""
    return shapes(features).map(build_history)


def build_history(drawn: Shape, without: Collection[Feature | Aspect] = ()) -> tuple[Cluster, Workload]:
    """Return a cluster and a trace with the kinds of rules of a shape, and more often with scarcity and priorities."""
    kinds = drawn.kinds | {kind for kind in _FREQUENT if drawn.chance(0.5)}
    shape = Shape(drawn.seed, kinds.difference(_SNAPSHOT_ONLY, without))
    shape.sizes = {name: min(size, _MAX_SIZE) for name, size in shape.sizes.items()}
    cluster = build_limits(shape)
    jobs = tuple(_jobs(shape, cluster))
    late = [node for node in cluster.nodes[1:] if shape.chance(0.15)]
    nodes = tuple(node for node in cluster.nodes if node not in late)
    changes = tuple(_node_changes(shape, jobs, nodes, late, may_cordon=Aspect.CORDONS not in without))
    victims = [shape.pick(jobs) for _ in range(shape.pick([0, 0, 1, 2]))]
    failures = tuple(
        PodFailure(job.arrival + shape.upto(10) * _SECOND, job.name, shape.pick(job.application.task_groups).name)
        for job in victims
    )
    return replace(cluster, nodes=nodes, applications=(), foreign=()), Workload(jobs, changes, failures)


def _jobs(shape: Shape, cluster: Cluster) -> Iterator[Job]:
    now, leaves = 0, [queue.name for queue in cluster.queues.leaves()]
    models = [gang for gang in cluster.applications if _may_start(cluster, gang) or shape.chance(0.1)]
    for number in range(1, shape.pick([3, 4, 5, 6, 6, 8, 8, 10, 12, 24]) + 1):
        gang = replace(shape.pick(models or cluster.applications), name=f"job{number}", submitted=number)
        if shape.chance(0.2):
            gang = replace(gang, queue=shape.pick(leaves))
        if shape.has(Aspect.PRIORITIES):
            gang = replace(gang, priority=shape.pick([0, 1, 2, number]))
        durations = [shape.pick([1, 3, 5, 10, 10, 20, 60]) * _SECOND for _ in gang.task_groups]
        yield Job(gang, now, tuple(durations if shape.chance(0.2) else durations[:1] * len(durations)))
        now += _PAUSE if shape.chance(0.08) else shape.pick([0, 1, 1, 2, 5]) * _SECOND


def _may_start(cluster: Cluster, gang: Application) -> bool:
    """A quick test. A history of gangs that never start would test little."""
    return gang.placeholder_ask.fits_in_limit(cluster.queues.effective_maximum(gang.queue)) and all(
        any(n.admits(g.constraints) and n.counted(g.pod_resource).fits_in(n.available) for n in cluster.nodes)
        for g in gang.task_groups
    )


def _node_changes(
    shape: Shape, jobs: Sequence[Job], present: Sequence[Node], late: Sequence[Node], *, may_cordon: bool
) -> Iterator[NodeChange]:
    def soon_after(time: int) -> int:
        return time + (_PAUSE if shape.chance(0.3) else shape.upto(15) * _SECOND)

    for node in late:
        yield NodeChange(soon_after(shape.pick(jobs).arrival), node.name, node)
    if not shape.chance(0.6):
        return
    for node in shape.some(present)[:2]:
        time = shape.pick(jobs).arrival + shape.upto(10) * _SECOND
        yield NodeChange(time, node.name)
        if shape.chance(0.75):
            successor = node if shape.chance(0.5) else _replacement(shape, node, [*present, *late])
            if not may_cordon:
                successor = replace(successor, schedulable=True)
            yield NodeChange(soon_after(time), successor.name, successor)


def _replacement(shape: Shape, node: Node, nodes: Sequence[Node]) -> Node:
    """Return a node with another name, another size, or the labels and taints of another."""
    resized = {
        name: shape.pick([amount * 2, max(amount // UNITS[name] // 2 * UNITS[name], node.occupied.amount(name))])
        for name, amount in node.capacity.items()
    }
    other = shape.pick(nodes)
    return shape.pick(
        [
            replace(node, name=f"{node.name}b"),
            replace(node, capacity=Resources(resized)),
            replace(node, labels=other.labels, taints=other.taints, schedulable=not node.schedulable),
        ]
    )
