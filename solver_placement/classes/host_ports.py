"""Encodes host ports as pod anti-affinity within a node."""

import functools
from collections.abc import Callable
from dataclasses import replace
from typing import Final

from reference.cluster import (
    Cluster,
    InterPodConstraints,
    Operator,
    PodAffinityTerm,
    Requirement,
    RunningPod,
    TaskGroup,
)

NODE: Final = "node with a free host port"
"""The label that gives each node a domain of its own. No real label contains spaces."""


def ports_as_anti_affinity(cluster: Cluster, *, of_bound_pods: bool = False) -> Cluster:
    """Return an equivalent cluster in which a pod that needs a port repels the pods that have a conflicting one."""
    asking = [group.neighbours for app in cluster.applications for group in app.task_groups]
    asking += [pod.neighbours for pod in cluster.running] if of_bound_pods else []
    ports = sorted({port for each in asking for port in each.host_ports})
    if not ports:
        return cluster
    labels = {port: f"host port {port.address}:{port.port}/{port.protocol}" for port in ports}

    @functools.cache
    def encoded(own: InterPodConstraints) -> InterPodConstraints:
        marks = [(labels[port], "") for port in ports if any(map(port.conflicts, own.host_ports))]
        wanted = (Requirement(labels[port], Operator.EXISTS) for port in own.host_ports if port in labels)
        terms = (*own.anti_affinity, *(PodAffinityTerm(NODE, (each,)) for each in wanted))
        return replace(own, labels=tuple(sorted((*own.labels, *marks))), anti_affinity=terms, host_ports=())

    return replace(
        cluster,
        nodes=tuple(replace(node, labels={**node.labels, NODE: node.name}) for node in cluster.nodes),
        applications=tuple(replace(a, task_groups=_each(a.task_groups, encoded)) for a in cluster.applications),
        running=_each(cluster.running, encoded),
        foreign=_each(cluster.foreign, encoded),
    )


def _each[P: (RunningPod, TaskGroup)](
    pods: tuple[P, ...], encoded: Callable[[InterPodConstraints], InterPodConstraints]
) -> tuple[P, ...]:
    return tuple(replace(pod, neighbours=encoded(pod.neighbours)) if pod.neighbours.host_ports else pod for pod in pods)
