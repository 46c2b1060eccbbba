"""Validates moves by treating each as an eviction followed by a placement."""

from __future__ import annotations

from dataclasses import replace

from reference.cluster import PODS, Application, Assignment, Cluster, Placement, Resources, TaskGroup
from reference.validate.gangs import Fault


def as_placed(cluster: Cluster, placement: Placement) -> tuple[Cluster, Placement, list[Fault]]:
    """Return the cluster and placement with each moved pod as a gang of one, and the impossible moves.

    Use them only for the rules on nodes and between pods. A move does not change a queue's usage.
    """
    staying = {pod.name: pod for pod in cluster.running}
    nodes = {node.name for node in cluster.nodes}
    apps, assignments, faults = list(cluster.applications), list(placement.assignments), []
    for move in placement.moves:
        pod = staying.get(move.pod)
        if pod is None:
            faults.append((move.pod, "no such pod is running, or it is moved twice"))
        elif pod.node != move.source:
            faults.append((move.pod, f"is moved from {move.source!r}, but runs on {pod.node!r}"))
        elif move.target not in nodes or move.target == pod.node:
            faults.append((move.pod, f"is moved to {move.target!r}, expected another node of the cluster"))
        else:
            del staying[move.pod]
            request = Resources({**pod.resources, PODS: pod.resources.get(PODS, 0) - 1})
            group = TaskGroup("pod", 1, request, pod.constraints, neighbours=pod.neighbours)
            apps.append(Application(f"moved {pod.name}", pod.queue, (group,)))
            assignments.append(Assignment(apps[-1].name, group.name, move.target, 1))
    after = replace(cluster, applications=tuple(apps), running=tuple(staying.values()))
    return after, replace(placement, assignments=tuple(assignments), moves=()), faults
