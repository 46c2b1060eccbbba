"""Adapters for the released protocol, in which a scheduler could not choose among nodes itself."""

from __future__ import annotations

from dataclasses import replace

from reference.cluster import Cluster, RunningPod
from reference.dynamics.scheduler import Cycle, Scheduler


def bind_preferring(scheduler: Scheduler, cluster: Cluster, node: str) -> Cycle:
    """Serve a BIND that names a node. Under another name, that node wins the ties of any policy that goes by name."""
    first = f" {node}"

    def moved(pods: tuple[RunningPod, ...]) -> tuple[RunningPod, ...]:
        return tuple(replace(pod, node=first) if pod.node == node else pod for pod in pods)

    nodes = tuple(replace(each, name=first) if each.name == node else each for each in cluster.nodes)
    cycle = scheduler.bind(
        replace(cluster, nodes=nodes, running=moved(cluster.running), foreign=moved(cluster.foreign))
    )
    cells = (*cycle.placement.assignments, *cycle.placement.partial)
    partial = tuple(replace(each, node=node) if each.node == first else each for each in cells)
    return replace(cycle, placement=replace(cycle.placement, assignments=(), partial=partial))
