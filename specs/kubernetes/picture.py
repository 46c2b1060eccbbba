"""A state of the kubernetes spec as a cluster."""

from types import SimpleNamespace
from typing import Any, Final

from model.scene import Scene
from specs.kubernetes.parameters import CheckedParameters, Cycle

_PLACES: Final = {
    "ACTIVE": "queued",
    "BACKOFF": "backs off",
    "UNSCHEDULABLE": "unschedulable",
    "POPPED": "in its cycle",
}


def picture(scope: CheckedParameters | SimpleNamespace, s: Any, cluster: Scene) -> None:
    """Assumed pods and the cycle's proposals are tentative. Proposals that count on an eviction take no room yet."""
    is_simulated = any(s.candidate.values())
    tentative = {at: count + (0 if is_simulated else s.proposed[at]) for at, count in s.assumed.items()}
    for n in s.Node:
        status = ""
        if scope.memory:
            used = sum(s.needs[g] * (s.bound[g, n] + tentative[g, n]) for g in s.PodGroup)
            status = f"memory {used} of {scope.memory}"
        cluster.node(n, scope.capacity, status=status)
    for g in s.PodGroup:
        cluster.gang(g, scope.min_count, status="done" if s.done[g] else _PLACES.get(s.queue[g], ""))
        bound = "leaving" if s.disrupted[g] else "victim" if s.candidate[g] else "running"
        waiting = 0 if s.done[g] else max(s.seen[g] - sum(s.bound[g, n] + tentative[g, n] for n in s.Node), 0)
        for n in s.Node:
            if is_simulated and s.queue[g] == "POPPED":
                nominated = s.proposed[g, n]
            else:  # the cycle may have proposed another node for a nominated pod
                nominated = min(max(s.nominated[g, n] - s.proposed[g, n], 0), waiting)
            cluster.pods(g, n, tentative=tentative[g, n], nominated=nominated, **{bound: s.bound[g, n]})
            waiting -= nominated
        cluster.pods(g, pending=max(waiting, 0))
        if scope.cycle is Cycle.POD_GROUP and s.seen[g] and not s.object[g] and not s.done[g]:
            cluster.note(f"{g} has no PodGroup object yet")
        if s.misfit[g] != "NONE":
            cluster.note(f"A pod of {g} has another {s.misfit[g].lower().replace('_', ' ')}")
    if scope.cycle is Cycle.POD_BY_POD:
        cluster.note("Each pod is scheduled on its own")
    if scope.cycle is Cycle.POD_GROUP and scope.ranked and scope.groups > 1:
        cluster.note(f"Priority: {' < '.join(s.PodGroup)}")


def picture_of_unequal_pods(scope: CheckedParameters, s: Any, cluster: Scene) -> None:
    """Each pod is as wide as its request."""
    for n in s.Node:
        cluster.node(n, scope.capacity)
    for g in s.PodGroup:
        cluster.gang(g, scope.min_count, status="done" if s.done[g] else "unschedulable" if s.unschedulable[g] else "")
        if s.done[g] or not s.seen[g]:
            continue
        cluster.note(f"Requests of {g}, oldest first: {', '.join(str(s.request[p]) for p in s.seen[g])}")
        for p in s.seen[g]:
            node = next((n for n in s.Node if s.assigned[g, p, n]), None)
            state = "pending" if node is None else "running" if s.bound[g, p] else "tentative"
            cluster.pods(g, node, size=s.request[p], **{state: 1})


def picture_of_design(sizes: dict[str, Any], s: Any, cluster: Scene) -> None:
    """The picture of design.py alone. ``sizes`` has its parameters."""
    picture(SimpleNamespace(**sizes, memory=0, cycle=Cycle.POD_GROUP), s, cluster)
