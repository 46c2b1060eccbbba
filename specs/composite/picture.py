"""A state of the composite spec as a cluster."""

from typing import Any

from model.scene import Scene


def picture(min_count: int, s: Any, cluster: Scene) -> None:
    """The spec pools the nodes of a rack.

    A cycle proposes the same pods in each block that it tries. Only one block's proposals are drawn as pods.
    """
    drawn = max(s.Block, key=lambda b: (s.outcome[b] == "TRYING", s.outcome[b] == "FEASIBLE"))
    block = {r: s.Block[s.block[r]] for r in s.Rack}
    alternatives = {r for r in s.Rack if block[r] != drawn and s.outcome[block[r]] == "FEASIBLE"}
    for r in s.Rack:
        others = sum(s.proposed[c, r] for c in s.Child) if r in alternatives else 0
        cluster.node(r, s.slots[r], rack=block[r], status=f"{others} proposed as an alternative" if others else "")
    for c in s.Child:
        cluster.gang(c, min_count)
        pending = 0 if s.done else s.seen[c]
        for r in s.Rack:
            tentative = s.assumed[c, r] + (0 if r in alternatives else s.proposed[c, r])
            cluster.pods(c, r, running=s.bound[c, r], tentative=tentative)
            pending -= s.bound[c, r] + tentative
        cluster.pods(c, pending=max(pending, 0))
    if any(s.busy.values()):
        cluster.gang("other pods")
        for r in s.Rack:
            cluster.pods("other pods", r, running=s.busy[r])
    cluster.note(f"Root group: {s.queue}")
    for b in s.Block:
        if s.outcome[b] != "UNTRIED":
            cluster.note(f"{b}: {s.outcome[b]}")
