"""A state of the kubernetes spec as a cluster."""

from __future__ import annotations

from typing import Any

from model.scene import Scene
from specs.kubernetes.parameters import Scope


def picture(scope: Scope, s: Any, cluster: Scene) -> None:
    """Assumed pods and the proposals of the current cycle are tentative."""
    for n in s.Node:
        status = ""
        if scope.memory:
            used = sum(s.needs[g] * (s.bound[g, n] + s.assumed[g, n] + s.proposed[g, n]) for g in s.PodGroup)
            status = f"memory {used} of {scope.memory}"
        cluster.node(n, scope.capacity, status=status)
    for g in s.PodGroup:
        status = "done" if s.done[g] else "" if s.queue[g] == "OUTSIDE" else s.queue[g]
        cluster.gang(g, scope.min_count, status=status)
        bound = "leaving" if s.disrupted[g] else "victim" if s.candidate[g] else "running"
        pending = 0 if s.done[g] else s.seen[g]
        for n in s.Node:
            counts = {
                bound: s.bound[g, n],
                "tentative": s.assumed[g, n] + s.proposed[g, n],
                "nominated": max(s.nominated[g, n] - s.proposed[g, n], 0),
            }
            cluster.pods(g, n, **counts)
            pending -= sum(counts.values())
        cluster.pods(g, pending=max(pending, 0))


def picture_of_unequal_pods(scope: Scope, s: Any, cluster: Scene) -> None:
    """Each pod is as wide as its request."""
    for n in s.Node:
        cluster.node(n, scope.capacity)
    for g in s.PodGroup:
        cluster.gang(g, scope.min_count, status="done" if s.done[g] else "UNSCHEDULABLE" if s.unschedulable[g] else "")
        if s.done[g] or not s.seen[g]:
            continue
        cluster.note(f"Requests of {g}, oldest first: {', '.join(str(s.request[p]) for p in s.seen[g])}")
        for p in s.seen[g]:
            node = next((n for n in s.Node if s.assigned[g, p, n]), None)
            state = "pending" if node is None else "running" if s.bound[g, p] else "tentative"
            cluster.pods(g, node, size=s.request[p], **{state: 1})
