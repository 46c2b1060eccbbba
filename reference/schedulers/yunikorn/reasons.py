"""One-line reasons why an application is rejected, killed or pending."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from gangproof.runtime.english import counted
from reference.cluster import Application, SortPolicy
from reference.cluster.amounts import resource_name, show
from reference.cluster.reasons import Reason, ReasonCode, clauses
from reference.framework.reasons import node_count, pod_of, reworded
from reference.schedulers.yunikorn.queues import Shortage

if TYPE_CHECKING:
    from reference.schedulers.yunikorn.partition_state import PartitionState
    from reference.schedulers.yunikorn.state import TrackedApplication


def why_rejected(core: PartitionState, application: Application) -> Reason | None:
    """Return the rule that refuses ``application`` at submission, or None."""
    leaf = core.queues.leaf(application.queue)
    if application.is_gang and core.options.reject_fair and core.policy(leaf) is SortPolicy.FAIR:
        text = f"it is rejected, because queue {leaf.name} has sort policy FAIR, which cannot keep gangs whole"
        return Reason(text, ReasonCode.REJECTED, queue=leaf.name)
    large = core.queues.too_large(leaf.name, application.placeholder_ask)
    if large is not None:
        return exceeded(
            "it is rejected, because it requests more than the quota of", large, ReasonCode.REJECTED, core.nodes.system
        )
    return None


def why_timed_out(core: PartitionState, app: TrackedApplication) -> Reason:
    """Return how far a gang came and what stopped it. Call it before the timer fires."""
    bound, members, cause = len(app.placeholders), app.application.members, _why_no_placeholder(core, app)
    return timed_out(cause, clauses(at_timeout(bound, members), cause), bound, members)


def why_pending(core: PartitionState, app: TrackedApplication) -> Reason:
    """Return why a live application cannot proceed."""
    from reference.schedulers.yunikorn import cycle  # `current` shares this module, but not the original core
    from reference.schedulers.yunikorn.state import ApplicationState

    if app.state is ApplicationState.NEW:
        return Reason("it has requested no placeholders")
    ahead = cycle.ahead_of(core, app)
    if ahead is not None:
        text = f"waits behind {ahead.name} in queue {app.leaf} ({core.policy(core.queues.leaf(app.leaf)).value})"
        return Reason(text, ReasonCode.QUEUE_ORDER, queue=app.leaf, holder=ahead.name)
    gate = cycle.stopped_by_gate(core, app)
    if gate is not None:
        opening = "the whole gang does not fit the free quota of"
        return exceeded(opening, gate, ReasonCode.QUOTA, core.nodes.system)
    full = core.queues.full_of_applications(app.leaf)
    if full is not None and not core.queues.is_counted(app):
        most = full.queue.max_applications or 0
        text = f"queue {full.name} runs {counted(full.begun, 'gang')}, and its maxapplications is {most}"
        return Reason(text, ReasonCode.MAX_APPLICATIONS, queue=full.name, limit=most)
    cause = _why_no_placeholder(core, app)
    if not app.begun:
        return cause
    return reworded(
        cause, clauses(f"it holds {len(app.placeholders)} of {app.application.members} placeholders", cause)
    )


def _why_no_placeholder(core: PartitionState, app: TrackedApplication) -> Reason:
    ask = next(iter((app.placeholder_asks or app.real_asks).values()), None)
    if ask is None:
        return Reason("no placeholder ask is pending")
    shortage = core.queues.shortage(app.leaf, ask.resources)
    if shortage is not None:
        return why_no_quota(ask.task_group, shortage, core.nodes.system)
    return why_no_node(
        ask.task_group,
        core.nodes.reasons.why_none(ask.resources, ask.constraints, ask.neighbours),
        **core.nodes.reasons.scarcest(ask.resources, ask.constraints),
    )


def why_no_quota(group: str, shortage: Shortage, system: str = "") -> Reason:
    """Name the quota that has no room for a pod of the task group."""
    return exceeded(f"one more {pod_of(group)} exceeds the quota of", shortage, ReasonCode.QUOTA, system)


def why_no_node(group: str, reasons: Counter[str | None], /, **details: int | str) -> Reason:
    """Count the nodes by what keeps a pod of the task group off them."""
    commonest = sorted((-count, reason) for reason, count in reasons.items() if reason)
    text = "".join((", " if i else ": ") + node_count(-count, reason) for i, (count, reason) in enumerate(commonest))
    text = f"{reasons[None]} of {reasons.total()} nodes can take a {pod_of(group)}{text}"
    return Reason(text, ReasonCode.NO_NODE_FITS, task_group=group, nodes=reasons.total(), **details)


def exceeded(opening: str, shortage: Shortage, code: ReasonCode, system: str = "", user: str = "the queue") -> Reason:
    """Return ``opening`` followed by the queue and the figures of ``shortage``. ``user`` is who has the limit."""
    total, limit = (show(shortage.resource, amount) for amount in (shortage.needed, shortage.limit))
    figures = f"{user} would use {total} {resource_name(shortage.resource, system)}, and its limit is {limit}"
    return Reason(
        f"{opening} queue {shortage.queue}: {figures}",
        code,
        queue=shortage.queue,
        resource=shortage.resource,
        needed=shortage.asked,
        available=max(shortage.limit - shortage.needed + shortage.asked, 0),
        limit=shortage.limit,
    )


def at_timeout(bound: int, members: int) -> str:
    """Say how far a gang has come when its placeholders time out."""
    return f"the placeholder timeout passes with {bound} of {members} pods reserved"


def timed_out(cause: Reason, text: str, bound: int, minimum: int) -> Reason:
    """Return a placeholder timeout that keeps the code and figures of its ``cause``."""
    return reworded(cause, text, ReasonCode.PLACEHOLDER_TIMEOUT, cause=cause.code.value, bound=bound, minimum=minimum)
