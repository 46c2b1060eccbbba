"""Shows by counting that it does not matter where the replacements go. No search could try that in a large cluster.

Suppose that a gang needs a node of 8 GPUs, that three pods of 1 GPU must leave node a, and that b and c have 2 free.

1. The gang fits neither b nor c, so a replacement takes nothing from it there.
2. It takes four pods to fill b and c, so each of the three finds room, wherever the other two have gone.

One choice of nodes then stands for all.
"""

from collections.abc import Sequence
from dataclasses import replace

from gangproof.analysis.ample_room import always_has_room
from gangproof.systems.moves.batches import Batches
from gangproof.systems.moves.other_scheduler import with_waiting_pods
from reference.cluster import Node, RunningPod, TaskGroup
from reference.cluster.neighbours import matches_all
from reference.dynamics import Event, Model, State


def any_nodes_will_do(model: Model, start: State, batches: Batches, pods: Sequence[RunningPod]) -> bool:
    """Return whether the open nodes take the ``pods`` in any order, and are of no use to a pod that waits."""
    if len({batch.cordoned for batch in batches}) > 1 or not _only_room_matters(model, start, pods):
        return False
    cluster = with_waiting_pods(start, pods)
    open_nodes = tuple(node for node in cluster.nodes if node.name not in batches[0].cordoned)
    if _has_rules_between_pods(start, pods, cluster.foreign) or _may_take_waiting_pod(open_nodes, start):
        return False
    return always_has_room(replace(cluster, nodes=open_nodes, foreign=()))


def _only_room_matters(model: Model, start: State, evicted: Sequence[RunningPod]) -> bool:
    """Counting knows nothing of pods that the scheduler is about to place, preemption, quotas or reserved nodes."""
    has_placed = any(step.event is not Event.ENQUEUE for step in start.steps)
    may_meet_reservation = "reservations" in model.scheduler.races and any(pod.queue for pod in evicted)
    return not (has_placed or model.may_evict or start.base.resource_quotas or may_meet_reservation)


def _has_rules_between_pods(start: State, evicted: Sequence[RunningPod], bound: Sequence[RunningPod]) -> bool:
    """Return whether the node of one pod can rule out a node for another, although it has room."""
    avoided = {term.selector for pod in bound for term in pod.neighbours.anti_affinity}
    moved_gangs = (start.gangs[pod.application].definition for pod in evicted if pod.application in start.gangs)
    return (
        any(matches_all(selector, pod.neighbours.label_map) for selector in avoided for pod in evicted)
        or any(group.neighbours.has_required_rules for group in _waiting_groups(start))
        or any(gang.all_topology for gang in moved_gangs)
    )


def _may_take_waiting_pod(nodes: Sequence[Node], start: State) -> bool:
    for request, constraints in {(group.pod_resource, group.constraints) for group in _waiting_groups(start)}:
        # Kueue may yet add the tolerations of a flavor.
        usable = (node for node in nodes if node.admits(constraints) or start.base.settings.kueue)
        if any(node.counted(request).fits_in(node.available) for node in usable):
            return True
    return False


def _waiting_groups(start: State) -> list[TaskGroup]:
    waiting = (gang for gang in start.gangs.values() if gang.left or gang.uncreated)
    return [group for gang in waiting for group in gang.definition.task_groups]
