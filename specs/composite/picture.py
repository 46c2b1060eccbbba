"""A state of the composite spec as a cluster."""

from __future__ import annotations

from typing import Any

from model.scene import Scene


def picture(min_count: int, s: Any, cluster: Scene) -> None:
    """The spec pools the nodes of a rack. A cycle has separate proposals for each block that it tries."""
    for r in s.Rack:
        cluster.node(r, s.slots[r], rack=s.Block[s.block[r]])
    for c in s.Child:
        cluster.gang(c, min_count)
        pending = 0 if s.done else s.seen[c]
        for r in s.Rack:
            cluster.pods(c, r, running=s.bound[c, r], tentative=s.assumed[c, r] + s.proposed[c, r])
            pending -= s.bound[c, r] + s.assumed[c, r] + s.proposed[c, r]
        cluster.pods(c, pending=max(pending, 0))
    if any(s.busy.values()):
        cluster.gang("other pods")
        for r in s.Rack:
            cluster.pods("other pods", r, running=s.busy[r])
    cluster.note(f"Root group: {s.queue}")
    for b in s.Block:
        if s.outcome[b] != "UNTRIED":
            cluster.note(f"{b}: {s.outcome[b]}")
