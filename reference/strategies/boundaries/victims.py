"""Fills the free room of a cluster with running gangs, so that a waiting one starts only by evicting some."""

from dataclasses import replace
from typing import Final

from reference.cluster import Application, Cluster, GangState, GangStatus, Resources, RunningPod, TaskGroup
from reference.cluster.features import Feature
from reference.strategies.boundaries.shape import Aspect, Shape

_MAX_VICTIMS: Final = 6
_MAX_MEMBERS: Final = 4


def with_victims(shape: Shape, cluster: Cluster) -> Cluster:
    """Start smaller copies of the waiting gangs wherever they fit, most of them at a lower priority.

    Return ``cluster`` itself if it has no priorities, and by chance.
    """
    if shape.has(Feature.FLAVORS, Feature.DEVICES) or not shape.sometimes(Aspect.PRIORITIES, 0.7):
        return cluster
    leaves = [queue.name for queue in cluster.queues.leaves()]
    for number in range(1, _MAX_VICTIMS + 1):
        model = shape.pick(cluster.applications)
        groups = tuple(_smaller(shape, group) for group in model.task_groups[:2])
        queue = model.queue if shape.chance(0.6) else shape.pick(leaves)
        priority = model.priority - shape.pick([0, 1, 1, 2])
        gang = Application(f"victim{number}", queue, groups, priority=priority, user=model.user)
        if _has_quota(cluster, gang) and (pods := _placed(shape, cluster, gang)):
            status = GangStatus(gang, GangState.RUNNING, gang.members)
            cluster = replace(cluster, running=(*cluster.running, *pods), statuses=(*cluster.statuses, status))
    return cluster


def _smaller(shape: Shape, group: TaskGroup) -> TaskGroup:
    members = min(max(group.min_member, 1), _MAX_MEMBERS)
    members = shape.pick([members, shape.upto(members)])
    return TaskGroup(group.name, members, group.min_resource, size=group.size and members + 1)


def _has_quota(cluster: Cluster, gang: Application) -> bool:
    return all(
        (cluster.queue_usage(queue.name) + gang.placeholder_ask).fits_in_limit(queue.maximum)
        and (queue.max_applications is None or len(cluster.running_applications(queue.name)) < queue.max_applications)
        for queue in cluster.queues.path(gang.queue)
    )


def _placed(shape: Shape, cluster: Cluster, gang: Application) -> list[RunningPod]:
    """Return all pods of the gang on random nodes, or none."""
    free: dict[str, Resources] = cluster.free_by_node()
    pods: list[RunningPod] = []
    for group in gang.task_groups:
        request = group.pod_resource
        for _ in range(group.max_pods):
            nodes = [node for node in cluster.nodes if node.counted(request).fits_in(free[node.name])]
            if not nodes:
                return []
            node, name = shape.pick(nodes), f"{gang.name}-{len(pods) + 1}"
            free[node.name] -= node.counted(request)
            pods.append(
                RunningPod(name, node.name, gang.queue, request, gang.name, group.name, gang.priority, user=gang.user)
            )
    return pods
