"""Applies a scheduler's predicted decisions about the other gangs, so that one gang is explained against what is left.

For example, 8 GPUs are free, and the scheduler would give them to an earlier gang. That gang's pods then count as
running, and so appear in the explanation.
"""

from dataclasses import replace

from reference.cluster import Application, Cluster, Placement, RunningPod, TaskGroup
from reference.cluster.edits import without_foreign
from solver_placement.reservations import with_reservations


def settled(cluster: Cluster, placement: Placement, gang: str) -> Cluster:
    """Return ``cluster`` with the placement and evictions applied to all gangs but ``gang``, which alone waits."""
    apps = {app.name: app for app in cluster.applications}
    gangs = (*(each.definition for each in cluster.statuses), *cluster.applications)
    groups = {(app.name, group.name): group for app in gangs for group in app.task_groups}
    pods = tuple(
        pod
        for a in (*placement.assignments, *placement.partial)
        if a.application != gang
        for pod in _settled_pods(apps[a.application], groups[a.application, a.task_group], a.node, a.count)
    )
    reserved = (each for each in placement.flavors if each.application != gang)
    cluster = with_reservations(cluster, reserved, set(placement.released) - {gang})
    victims = {each.victim for each in placement.evictions}
    staying = (pod for pod in cluster.running if pod.name not in victims or pod.application == gang)
    return replace(without_foreign(cluster, victims), applications=(apps[gang],), running=(*staying, *pods))


class SettledPod(RunningPod):
    """A pod that is not bound in the input, and that the scheduler is predicted to place."""

    __slots__ = ()


def _settled_pods(app: Application, group: TaskGroup, node: str, count: int) -> list[RunningPod]:
    """Return ``count`` running pods of ``group`` on ``node``."""
    return [
        SettledPod(
            name=f"{app.name}/{group.name}@{node}/{i}",
            node=node,
            queue=app.queue,
            resources=group.pod_resource,
            application=app.counts_as,
            task_group=group.name,
            priority=app.priority,
            neighbours=group.neighbours,
            namespace=app.namespace,
            constraints=group.constraints,
            user=app.user,
        )
        for i in range(count)
    ]
