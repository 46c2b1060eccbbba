"""Shows by counting that it does not matter where the replacements go. No search could try that in a large cluster."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from gangproof.api.comparison.tie_outcomes import always_has_room
from gangproof.moves.other_scheduler import with_waiting_pods
from gangproof.moves.turns import Turns
from reference.cluster import RunningPod
from reference.cluster.neighbours import matches_all
from reference.dynamics import Event, Model, State


def any_nodes_will_do(model: Model, start: State, turns: Turns, pods: Sequence[RunningPod]) -> bool:
    """Return whether the open nodes take the ``pods`` in any order, and are of no use to a pod that waits."""
    has_placed = any(step.event is not Event.ENQUEUE for step in start.steps)
    if has_placed or model.may_evict or start.base.resource_quotas or len({turn.cordoned for turn in turns}) > 1:
        return False
    if "reservations" in model.scheduler.races and any(pod.queue for pod in pods):
        return False  # a waiting pod keeps others off a node that it cannot use yet
    cluster = with_waiting_pods(start, pods)
    avoided = {term.selector for pod in cluster.foreign for term in pod.neighbours.anti_affinity}
    if any(matches_all(selector, pod.neighbours.label_map) for selector in avoided for pod in pods):
        return False
    groups = [
        group for gang in start.gangs.values() if gang.left or gang.uncreated for group in gang.definition.task_groups
    ]
    moved = (start.gangs[pod.application].definition for pod in pods if pod.application in start.gangs)
    if any(group.neighbours.has_required_rules for group in groups) or any(gang.all_topology for gang in moved):
        return False
    nodes = tuple(node for node in cluster.nodes if node.name not in turns[0].cordoned)
    for request, constraints in {(group.pod_resource, group.constraints) for group in groups}:
        # Kueue may yet add the tolerations of a flavor.
        usable = (node for node in nodes if node.admits(constraints) or start.base.settings.kueue)
        if any(node.counted(request).fits_in(node.available) for node in usable):
            return False
    return always_has_room(replace(cluster, nodes=nodes, foreign=()))
