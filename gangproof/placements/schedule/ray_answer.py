"""One decision of Ray's autoscaler as text."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Final

from gangproof.output.text import paragraph
from gangproof.placements.schedule.api import Autoscaled
from gangproof.placements.wording.placement import caveats_text, cut, release_text
from reference.schedulers.ray import NodeStatus, SchedulingReply, Source
from reference.schedulers.ray.dynamics import request_name
from reference.schedulers.ray.request import Counted, ResourceRequest

_CHOICE: Final = (
    "Ray chooses among the types that fit by labels, by sparing GPUs, and by the kinds of resource that are requested. "
    "Then the least used resource decides: a type loses if it leaves one wholly unused."
)


def autoscaled_text(result: Autoscaled) -> str:
    """Return the text of ``schedule`` for Ray."""
    return ray_text(result) + release_text(result.release)


def ray_text(result: Autoscaled) -> str:
    """Return the nodes to launch and to terminate, the infeasible demand and the caveats."""
    reply, seconds = result.reply, result.seconds
    launched = sum(reply.to_launch.values())
    head = f"ray: {launched} to launch, {len(reply.to_terminate)} to terminate ({seconds:.2f} s)"
    rows = [
        (node.instance or NAMES[node.status], node.node_type, _listed(node.scheduled[Source.PENDING_DEMAND], reply))
        for node in reply.nodes
        if any(node.scheduled) or node.status is NodeStatus.TO_LAUNCH
    ]
    alike = [(f"{count} {name}" if name == "new" else name, *rest) for (name, *rest), count in Counter(rows).items()]
    parts = [paragraph(head)]
    if alike:
        parts += ["", cut(["node", "type", "demand"], alike)]
    if any(node.status is NodeStatus.TO_LAUNCH and any(node.scheduled) for node in reply.nodes):
        parts += ["", paragraph(_CHOICE)]
    if reply.to_terminate:
        gone = [(n.instance or "not launched", n.node_type, n.cause.value) for n in reply.to_terminate if n.cause]
        parts += ["", cut(["terminated", "type", "because"], gone)]
    infeasible = [("request", _listed([counted], reply)) for counted in reply.infeasible_requests]
    infeasible += [
        (f"gang {gang.details}", _listed(((each, 1) for each in gang.requests), reply))
        for gang in reply.infeasible_gangs
    ]
    if not reply.constraint_is_met:
        infeasible.append(("constraint", "the resources of request_resources()"))
    if infeasible:
        parts += ["", cut(["infeasible", "demand"], infeasible), "", "To see why, run gangproof explain-pending."]
    if result.caveats:
        parts += ["", caveats_text(result.caveats)]
    return "\n".join(parts)


NAMES = {NodeStatus.TO_LAUNCH: "new", NodeStatus.SCHEDULABLE: "existing", NodeStatus.TO_TERMINATE: "not launched"}


def _listed(scheduled: Iterable[Counted], reply: SchedulingReply) -> str:
    counts: Counter[ResourceRequest] = Counter()
    for request, count in scheduled:
        counts[request] += count
    return ", ".join(f"{count} x {request_name(request, reply.arithmetic.unit)}" for request, count in counts.items())
