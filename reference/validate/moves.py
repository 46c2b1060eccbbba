"""Validates moves by treating each as an eviction followed by a placement."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from reference.cluster import (
    PODS,
    Application,
    Assignment,
    Cluster,
    DisruptionBudget,
    Placement,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.cluster.budgets import guarding_budgets
from reference.validate.gangs import Fault


def as_placed(cluster: Cluster, placement: Placement) -> tuple[Cluster, Placement, list[Fault]]:
    """Return the cluster and placement with each moved pod as a gang of one, and the impossible moves.

    Use them only for the rules on nodes and between pods. A move does not change a queue's usage.
    """
    staying = {pod.name: pod for pod in (*cluster.running, *cluster.foreign)}
    nodes, foreign = {node.name: node for node in cluster.nodes}, {pod.name for pod in cluster.foreign}
    moved = [staying[move.pod] for move in placement.moves if move.pod in staying]
    apps, assignments, faults = list(cluster.applications), list(placement.assignments), []
    for move in placement.moves:
        pod = staying.get(move.pod)
        if pod is None:
            faults.append((move.pod, "no such pod is running, or it is moved twice"))
        elif pod.node != move.source:
            faults.append((move.pod, f"is moved from {move.source!r}, but runs on {pod.node!r}"))
        elif move.target not in nodes or move.target == pod.node:
            faults.append((move.pod, f"is moved to {move.target!r}, expected another node of the cluster"))
        elif pod.is_pinned:
            faults.append((move.pod, "is moved, but is tied to its node"))
        else:
            del staying[move.pod]
            if pod.name in foreign:
                nodes[pod.node] = replace(nodes[pod.node], occupied=nodes[pod.node].occupied - pod.resources)
            request = Resources({**pod.resources, PODS: pod.resources.get(PODS, 0) - 1})
            group = TaskGroup("pod", 1, request, pod.constraints, neighbours=pod.neighbours)
            apps.append(Application(f"moved {pod.name}", pod.queue, (group,)))
            assignments.append(Assignment(apps[-1].name, group.name, move.target, 1))
    faults += _refused_evictions(cluster.disruption_budgets, moved)
    after = replace(
        cluster,
        nodes=tuple(nodes.values()),
        applications=tuple(apps),
        running=tuple(pod for name, pod in staying.items() if name not in foreign),
        foreign=tuple(pod for name, pod in staying.items() if name in foreign),
    )
    return after, replace(placement, assignments=tuple(assignments), moves=()), faults


def _refused_evictions(budgets: Sequence[DisruptionBudget], moved: Sequence[RunningPod]) -> Iterator[Fault]:
    evictions = Counter[DisruptionBudget]()
    for pod in moved:
        own = guarding_budgets(budgets, pod.name, pod.neighbours.label_map, is_terminating=pod.is_terminating)
        evictions.update(own)
        if len(own) > 1:
            yield pod.name, f"is moved, but {len(own)} budgets select it, so it cannot be evicted"
    for budget, count in evictions.items():
        if count > max(budget.allowed, 0):
            yield budget.name, f"{count} of its pods are moved, but the budget allows {budget.allowed}"
