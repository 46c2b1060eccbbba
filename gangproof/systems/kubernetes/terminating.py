"""Terminating pods count for minCount, so the replacements of an evicted group can be bound one by one."""

from collections.abc import Callable, Iterator
from dataclasses import replace

from reference.cluster import Assignment, Cluster, GangStatus, Placement, RunningPod
from reference.cluster.controller import Controller
from reference.cluster.edits import without_pods
from reference.cluster.loss_rules import PodLoss
from reference.dynamics.pods import first_pods


def replaces_pods_at_once(gang: GangStatus) -> bool:
    """Return whether the gang can get new pods before its evicted ones are gone. A restart or back-off prevents it."""
    controller = gang.controller or Controller()
    if 0 < controller.losses.backs_off_after <= gang.minimum - gang.succeeded:
        return False
    reactions = controller.losses.reactions
    may_go_on = controller.losses.tolerated_losses > 0 or controller.losses.may_miss_loss
    return may_go_on or not reactions <= {PodLoss.RESTART, PodLoss.ABORT, PodLoss.IGNORE}


def early_replacements(
    cluster: Cluster, placement: Placement, place: Callable[[Cluster], Placement]
) -> Iterator[tuple[Assignment, ...]]:
    """For each gang that loses all its pods, yield the new pods that fit beside the old ones, if the rest never fit."""
    if not (victims := {each.victim for each in placement.evictions}):
        return
    gangs = cluster.gangs()
    during = replace(cluster, running=(*cluster.running, *_bound(cluster, placement)))
    for name, pods in cluster.pods_by_gang().items():
        gang = gangs.get(name)
        if not (gang and gang.minimum > 1 and victims.issuperset(pod.name for pod in pods)):
            continue
        if not (gang.definition.is_gang and replaces_pods_at_once(gang)):
            continue
        single = replace(first_pods(gang.definition, gang.minimum - 1), can_preempt=False)
        early = place(replace(during, applications=(single,)))
        after = replace(without_pods(during, victims), applications=(gang.definition,))
        if (cells := (*early.assignments, *early.partial)) and name not in place(after).admitted:
            yield cells


def _bound(cluster: Cluster, placement: Placement) -> Iterator[RunningPod]:
    apps = {app.name: app for app in cluster.applications}
    for number, cell in enumerate((*placement.assignments, *placement.partial)):
        app = apps[cell.application]
        group = next(each for each in app.task_groups if each.name == cell.task_group)
        for index in range(cell.count):
            yield RunningPod(
                f"{app.name}/nominated-{number}-{index}",
                cell.node,
                app.queue,
                group.pod_resource,
                priority=app.priority,
                neighbours=group.neighbours,
                namespace=app.namespace,
            )
