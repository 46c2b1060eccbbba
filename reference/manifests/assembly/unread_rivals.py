"""Doubts the waiting gangs whose nodes an unreadable object that waits may take first.

If we can read its pods, it affects only the nodes that they select, and that lack room for all waiting pods at once.
A gang that loses such a node may take that of another, so the doubt spreads. Unknown pods may take any node,
and a required rule about other pods may reach any node.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from reference.cluster import Caveat, Cluster, Effect, TaskGroup, total
from reference.cluster.reasons import CaveatCode
from reference.manifests.core.objects import Object, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.shapes import Shapes
from reference.manifests.notices import Unread
from reference.parsing.document import ManifestError


def has_ended(work: Object) -> bool:
    """Return whether a pod, a job or its group is known to need no more nodes."""
    try:
        is_over = work.field.peek("status", "phase") in ("Succeeded", "Failed", "Completed")
        return bool(is_over or work.field.peek("status", "completionTime") or work.has_condition("Finished", "Failed"))
    except ManifestError:
        return False


def waiting_pods(source: Object | Pod, pods: Sequence[Pod], shapes: Shapes) -> Sequence[TaskGroup] | None:
    """Return the pods of an unreadable gang that need a node, or None if those cannot be read either."""
    if isinstance(source, Object) and has_ended(source):
        return ()
    try:
        found = [(pod.count, shapes.of(pod)) for pod in pods if pod.is_waiting]
        if not found:  # a Workload precedes its pods
            for pod_set in source.spec.list_of("podSets"):
                shape = shapes.of_template(pod_set.need("template", "a pod template"), source.namespace)
                found.append((whole_number(pod_set.get("count"), 1), shape))
    except ManifestError:
        return None
    return [TaskGroup("pods", n, s.request, s.constraints, neighbours=s.neighbours) for n, s in found] or None


def rival_doubts(skipped: Iterable[Unread], cluster: Cluster) -> Iterator[Caveat]:
    """Yield a caveat for each gang that may lose its room, and one on evictions. That a gang fits alone stays true."""
    rivals = [unread for unread in skipped if unread.waiting != ()]
    if not rivals:
        return
    unknown = [rival for rival in rivals if rival.waiting is None]
    pods = [group for rival in rivals for group in rival.waiting or ()]
    gangs = [gang.name for gang in cluster.applications] if unknown else _competing_with(pods, cluster)
    cause = (unknown or rivals)[0].text
    text = f"an unreadable object may take the free room first: {cause}"
    yield from (Caveat.of(CaveatCode.WAITING_RIVAL, text, gang, effects=Effect.BLOCKS_LATER) for gang in gangs)
    if any(status.definition.is_gang and status.definition.members > 1 for status in cluster.statuses):
        yield Caveat(
            "unreadable object", f"an unreadable object may evict a gang's pods: {cause}", effects=Effect.EVICTS
        )


def _competing_with(pods: Sequence[TaskGroup], cluster: Cluster) -> Iterator[str]:
    """Yield the gangs that share a scarce node with these pods, or with a gang that does."""
    groups = [*pods, *(group for gang in cluster.applications for group in gang.task_groups)]
    demand, free = total(group.pod_resource * group.max_pods for group in groups), cluster.free_by_node()
    has_rules = any(group.neighbours.has_required_rules for group in groups)  # those reach beyond a node
    scarce = [node for node in cluster.nodes if not node.counted(demand).fits_in(free[node.name])]
    selected = {  # taints are ignored, because a flavor can add tolerations
        rules: {node.name for node in scarce if node.why_not_selected(rules) is None}
        for rules in {group.constraints for group in groups}
    }
    reached = {name for group in pods for name in selected[group.constraints]}
    others = {
        gang.name: {n for g in gang.task_groups for n in selected[g.constraints]} for gang in cluster.applications
    }
    while gangs := [gang for gang, nodes in others.items() if has_rules or not reached.isdisjoint(nodes)]:
        yield from gangs
        reached.update(*map(others.pop, gangs))
