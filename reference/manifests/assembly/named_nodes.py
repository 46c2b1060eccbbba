"""The doubts about a pod template with a ``nodeName``.

The model has such a pod wait for its node. That is right only if the pod fits at once, and has no rival.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache, reduce
from typing import Final

from reference.cluster import Caveat, Cluster, Constraints, Effect, Node, Resources, TaskGroup, total
from reference.manifests.core.amounts import largest
from reference.manifests.core.pods import Pod
from reference.manifests.diagnostics import Diagnostics

_SUBJECT: Final = "spec.nodeName"
_OF_THE_GANG: Final = Effect.BLOCKS_LATER | Effect.PROTECTS_VICTIMS | Effect.ADMITS
_OF_A_RIVAL: Final = Effect.SKIPS_ADMISSION | Effect.MOVES_PODS


def note_named_nodes(cluster: Cluster, members: Mapping[str, Sequence[Pod]], diagnostics: Diagnostics) -> None:
    """Add caveats for each gang with such a template, and for the waiting gangs that want its node or its quota."""
    templates = {
        gang: own
        for gang, pods in members.items()
        if (own := [pod for pod in pods if pod.is_template and pod.is_waiting and pod.named_node])
    }
    if not templates:
        return
    scarce = _scarce_quotas(cluster)
    unaffected = {app.name: app for app in cluster.applications}
    for gang, pods in templates.items():
        text = f"the pods of {gang} have a nodeName, so they skip the scheduler: the kubelet runs or fails them at once"
        diagnostics.caveat(pods[0].source, Caveat(_SUBJECT, text, gang, effects=_OF_THE_GANG, is_about_input=True))
        names = {pod.named_node for pod in pods}
        nodes = [node for node in cluster.nodes if node.name in names]
        text = f"the pods of {gang} can take room on {pods[0].named_node} ahead of any other gang"
        for rival in [app for app in unaffected.values() if app.name != gang]:
            fits = (node.can_hold(g.pod_resource, g.constraints) for node in nodes for g in rival.task_groups)
            if any(fits) or any({gang, rival.name} <= sharing for sharing in scarce):
                diagnostics.caveat(pods[0].source, Caveat(_SUBJECT, text, rival.name, effects=_OF_A_RIVAL))
                del unaffected[rival.name]  # one reason is enough
    if unaffected.keys() <= templates.keys():  # every gang has its caveat
        return
    rivals = {app.name for app in cluster.applications} - unaffected.keys()
    for name, pushed in _displaced(cluster, rivals):
        if name not in templates:
            text = f"pods with a nodeName can push {pushed} onto the nodes that {name} needs"
            diagnostics.caveats[Caveat(_SUBJECT, text, name, effects=_OF_A_RIVAL)] = None


def _displaced(cluster: Cluster, rivals: set[str]) -> Iterator[tuple[str, str]]:
    """Yield each other gang that may lose its room to a rival that has lost the named node, with that rival."""
    if not rivals:
        return

    @cache
    def nodes_for(request: Resources, constraints: Constraints) -> frozenset[str]:
        return frozenset(node.name for node in cluster.nodes if node.can_hold(request, constraints))

    groups: dict[frozenset[str], list[TaskGroup]] = {}
    gangs: dict[frozenset[str], set[str]] = {}
    for app in cluster.applications:
        for group in app.task_groups:
            pool = nodes_for(group.pod_resource, group.constraints)
            groups.setdefault(pool, []).append(group)
            gangs.setdefault(pool, set()).add(app.name)
    free = cluster.free_by_node()
    scarce = []
    for pool in (pool for pool in gangs if gangs[pool] - rivals and pool):
        contenders = [group for other in groups if not pool.isdisjoint(other) for group in groups[other]]
        if not _has_room_for_all([node for node in cluster.nodes if node.name in pool], free, contenders):
            scarce.append(pool)
    reached = set(rivals)
    queue = sorted(rivals)
    while queue and scarce:
        rival = queue.pop()
        own = [pool for pool in gangs if rival in gangs[pool]]
        for pool in [pool for pool in scarce if not all(map(pool.isdisjoint, own))]:
            scarce.remove(pool)
            for name in sorted(gangs[pool] - reached):
                reached.add(name)
                queue.append(name)
                yield name, rival


def _has_room_for_all(nodes: Sequence[Node], free: Mapping[str, Resources], groups: Sequence[TaskGroup]) -> bool:
    """Return whether the pods fit however they are placed: on one node, or if each were as large as the largest."""
    asked = total(group.pod_resource * group.max_pods for group in groups)
    size = reduce(largest, (group.pod_resource for group in groups))
    slots = 0
    for node in nodes:
        if node.counted(asked).fits_in(free[node.name]):
            return True
        slots += min(free[node.name].amount(name) // amount for name, amount in node.counted(size).items() if amount)
    return slots >= sum(group.max_pods for group in groups)


def _scarce_quotas(cluster: Cluster) -> list[set[str]]:
    """Return the waiting gangs of each queue whose maximum is too small for them all."""
    found = []
    for queue in (queue for queue in cluster.queues if queue.maximum):
        below = {leaf.name for leaf in queue.walk()}
        waiting = [app for app in cluster.applications if app.queue in below]
        asked = total(group.pod_resource * group.max_pods for app in waiting for group in app.task_groups)
        used = total(pod.resources for pod in cluster.running if pod.queue in below)
        if not (asked + used).fits_in_limit(queue.maximum):
            found.append({app.name for app in waiting})
    return found
