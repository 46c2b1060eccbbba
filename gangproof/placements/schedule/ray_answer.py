"""One decision of Ray's autoscaler, and its JSON."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, Literal

from gangproof.analysis.profiles.releases import Release
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Headline, Hint, Table
from gangproof.output.rows import Row
from gangproof.placements.wording.placement import UNKNOWN_OPENING, caveat_list, release_line, validation_line
from gangproof.runtime.diagnostic import Diagnostic, DiagnosticJson, diagnostics_json
from gangproof.runtime.english import counted
from reference.cluster import Caveat
from reference.cluster.reasons import CaveatCode
from reference.errors import series
from reference.schedulers.ray.dynamics import request_name
from reference.schedulers.ray.node import NodeStatus, Source
from reference.schedulers.ray.reply import ReplyJson, SchedulingReply, reply_json
from reference.schedulers.ray.request import Counted, ResourceRequest

_CHOICE: Final = (
    "Among the node types that fit, Ray prefers those that match the requested labels, have no needless GPUs, and "
    "have the requested kinds of resource. Among those, it takes the type that the demand fills best, judged by the "
    "resource that stays emptiest."
)
_NAMES: Final = {
    NodeStatus.TO_LAUNCH: "new",
    NodeStatus.SCHEDULABLE: "existing",
    NodeStatus.TO_TERMINATE: "not launched",
}


class RayAnswer(ReplyJson):
    """One decision of Ray's autoscaler."""

    policy: Literal["ray"]
    seconds: float
    warnings: Sequence[str]
    diagnostics: list[DiagnosticJson]
    caveats: Sequence[Caveat]
    release: Release | None
    has_unapplied_manifests: bool


def _json(result: Autoscaled) -> RayAnswer:
    return {
        "policy": "ray",
        **reply_json(result.reply),
        "seconds": round(result.seconds, 3),
        "warnings": result.warnings,
        "diagnostics": diagnostics_json(result.warnings),
        "caveats": result.caveats,
        "release": result.release,
        "has_unapplied_manifests": result.has_unapplied_manifests,
    }


@dataclass(frozen=True, slots=True)
class Autoscaled(Answer):
    """One decision of Ray's autoscaler."""

    reply: SchedulingReply
    seconds: float
    warnings: tuple[Diagnostic, ...]
    caveats: tuple[Caveat, ...]
    release: Release | None = None
    has_unapplied_manifests: bool = False
    """Whether no API server has seen the KubeRay manifest."""

    json_format = Json("schedule_ray", _json)

    @property
    def is_unknown(self) -> bool:
        """Whether the node types or the demand may not be what we have read, or the running release may refuse some."""
        return any(caveat.is_about_input or caveat.code is CaveatCode.RELEASE_BLOCKS for caveat in self.caveats)

    @property
    def exit_status(self) -> int:
        """3 if the real autoscaler may decide otherwise."""
        return 3 if self.is_unknown else 0

    @property
    def rows(self) -> list[Row]:
        """One row for each node type that is launched, for ``pandas.DataFrame``."""
        return [{"node_type": name, "launches": count} for name, count in self.reply.to_launch.items()]

    def document(self) -> Iterator[Block]:
        """Yield the nodes to launch and to terminate, the infeasible demand and the caveats."""
        reply = self.reply
        launched = sum(reply.to_launch.values())
        opening = UNKNOWN_OPENING if self.is_unknown else ""
        decision = f"launches {counted(launched, 'node')} and terminates {len(reply.to_terminate):,}"
        infeasible = list(_infeasible(reply))
        unserved = series(dict.fromkeys(name for name, _ in infeasible), 3)
        shortfall = f" It cannot provide nodes for {unserved}." if infeasible else ""
        yield Headline(f"{opening}Ray's autoscaler {decision}.{shortfall}")
        yield Table(("nodes", "type", "demand that each serves"), _node_rows(reply), may_be_cut=True)
        if any(node.status is NodeStatus.TO_LAUNCH and any(node.scheduled) for node in reply.nodes):
            yield _CHOICE
        gone = [(n.instance or "not launched", n.node_type, n.cause.value) for n in reply.to_terminate if n.cause]
        yield Table(("terminated", "type", "because"), gone, may_be_cut=True)
        if infeasible:
            yield Table(("what gets no nodes", "demand"), infeasible, may_be_cut=True)
            yield Hint(command="To see why, run gangproof explain-pending", python="To see why, call explain_pending")
        yield caveat_list(self.caveats)
        yield validation_line(self.has_unapplied_manifests)
        yield release_line(self.release)


def _node_rows(reply: SchedulingReply) -> list[tuple[str, ...]]:
    """New nodes of one type with the same demand share a row."""
    rows = Counter(
        (node.instance or _NAMES[node.status], node.node_type, _listed(node.scheduled[Source.PENDING_DEMAND], reply))
        for node in reply.nodes
        if any(node.scheduled) or node.status is NodeStatus.TO_LAUNCH
    )
    return [(counted(count, "new node") if name == "new" else name, *rest) for (name, *rest), count in rows.items()]


def _infeasible(reply: SchedulingReply) -> Iterator[tuple[str, str]]:
    for requests in reply.infeasible_requests:
        yield "some tasks or actors", _listed([requests], reply)
    for gang in reply.infeasible_gangs:
        yield f"gang {gang.name} ({gang.strategy.value})", _listed(((request, 1) for request in gang.requests), reply)
    if not reply.constraint_is_met:
        yield "request_resources()", "the resources of that call"


def _listed(scheduled: Iterable[Counted], reply: SchedulingReply) -> str:
    counts: Counter[ResourceRequest] = Counter()
    for request, count in scheduled:
        counts[request] += count
    return ", ".join(f"{count} x {request_name(request, reply.arithmetic.unit)}" for request, count in counts.items())
