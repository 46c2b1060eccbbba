"""The answer of ``schedule``, and its JSON."""

from collections import Counter
from collections.abc import Iterator, Mapping

from gangproof.inputs.about import policy_title
from gangproof.output.document import Block, Headline, Hint, Lines, Table
from gangproof.output.json_views import DIAGNOSTICS, At, View
from gangproof.placements.json import PLACEMENT, SNAPSHOT, SnapshotSummary, owned_pending, summarise
from gangproof.placements.schedule.record import ScheduleRecord
from gangproof.placements.wording.amounts import show_resources
from gangproof.placements.wording.nodes import node_figure
from gangproof.placements.wording.placement import (
    UNKNOWN_OPENING,
    VALIDATION_KEY,
    caveat_list,
    incomplete_gangs,
    placement_tables,
    release_line,
    started_text,
    validation_line,
)
from gangproof.runtime.english import counted, with_period
from reference.cluster import Reason, ReasonCode, total
from reference.cluster.reasons import CaveatCode
from reference.dynamics.scheduler import TimerKind
from reference.errors import series


def schedule_document(result: ScheduleRecord, *, edition: object = None) -> Iterator[Block]:
    """Yield the placement, Volcano's shares of namespaces, the incomplete gangs and the caveats."""
    yield Lines(list(_headline(result, edition)))
    yield node_figure(result.cluster, {result.policy: result.placement}, result.snapshot)
    yield from placement_tables(result.snapshot, result.placement)
    if not result.refusals:
        yield Table(("pods left pending", "why"), list(_left_over(result)), may_be_cut=True)
    if result.policy == "volcano":
        yield from _fair_shares(result)
    yield from incomplete_gangs(result.snapshot, result.placement)
    if _blocking_each_other(result.placement.pending):
        yield Hint(
            command="To search for a fix, run `gangproof review` on this input",
            python="To search for a fix, call `gangproof.review`",
        )
    elif result.placement.pending and not result.refusals:
        yield Hint(
            command="To see whether a better placement exists, run `gangproof compare` on this input",
            python="To see whether a better placement exists, call `gangproof.compare`",
        )
    yield caveat_list(result.caveats)
    yield validation_line(result.has_unapplied_manifests)
    yield release_line(result.release)


def _headline(result: ScheduleRecord, edition: object) -> Iterator[Block]:
    """Yield how many gangs are admitted, and which of them may not start now."""
    cluster, placement = result.snapshot, result.placement
    policy = policy_title(result.policy) + ("" if edition is None else f" (version {edition})")
    opening = UNKNOWN_OPENING if result.is_unknown else ""
    if result.refusals:
        yield Headline(f"INVALID: {policy} starts {started_text(placement)}, but its placement breaks a rule.")
    elif placement.admitted or placement.pending:
        yield Headline(f"{opening}{policy} starts {started_text(placement)}.")
    else:
        yield Headline(f"{opening}{policy} has nothing to start, because no gang is waiting.")
    if not cluster.nodes:
        yield "The cluster has no nodes."
    if pair := _blocking_each_other(placement.pending):
        yield f"{series(pair)} block each other, because each holds a part of the quota that the other needs."
    if result.doubts:
        gangs = list(result.doubts)
        cause = result.doubts[gangs[0]]
        ending = (
            "The notes at the end say why."
            if any(caveat.text == cause for caveat in result.caveats)
            else f"Cause: {with_period(cause)}"
        )
        yield f"It is unknown whether {series(gangs, 3)} can start now. {ending}"
    failing = {each.gang for each in result.caveats if each.code is CaveatCode.DEADLINE}
    for gang, earlier in result.after_timeouts.items():
        kinds = " or ".join(
            sorted({TimerKind.DEADLINE if each in failing else TimerKind.PLACEHOLDER for each in earlier})
        )
        yield f"{gang} starts only after the {kinds} of {series(earlier)}."


def _blocking_each_other(pending: Mapping[str, str]) -> tuple[str, ...]:
    """Return the first two pending gangs of which each waits for quota that the other holds."""
    holders = {}
    for gang, text in pending.items():
        reason = Reason.of(text)
        if reason.details.get("cause", reason.code.value) == ReasonCode.QUOTA_HELD.value:
            holders[gang] = str(reason.details.get("holder", ""))
    return next(((gang, other) for gang, other in holders.items() if other != gang == holders.get(other)), ())


def _fair_shares(result: ScheduleRecord) -> Iterator[Table]:
    """Yield the resources of each namespace, if they share a queue. The first row of each queue has its total."""
    shares, system = result.usage, result.snapshot.system
    queues = {share.queue for share in shares}
    if len(queues) == len(shares) and not result.snapshot.namespace_weights:
        return
    left = {queue: total(share.allocated for share in shares if share.queue == queue) for queue in queues}
    rows = []
    for share in shares:
        queue = (share.queue, show_resources(left.pop(share.queue), system)) if share.queue in left else ("", "")
        amounts = show_resources(share.requested, system), show_resources(share.allocated, system)
        rows.append((*queue, share.namespace, *amounts))
    yield Table(("queue", "total", "namespace", "requested", "allocated"), rows, may_be_cut=True)


def _left_over(result: ScheduleRecord) -> Iterator[tuple[str, str]]:
    """Yield the task groups of admitted gangs that do not get all their pods."""
    placed, admitted = Counter[tuple[str, str]](), set(result.placement.admitted)
    for each in result.placement.assignments:
        placed[each.application, each.task_group] += each.count
    for app in (each for each in result.cluster.applications if each.name in admitted):
        for group in app.task_groups:
            if (left := group.max_pods - placed[app.name, group.name]) > 0:
                why = f"{left} of {counted(group.max_pods, 'pod')} not placed, but the gang has its minimum"
                yield f"{app.name}/{group.name}", why


def _snapshot(result: ScheduleRecord) -> SnapshotSummary:
    return summarise(result.snapshot, result.placement, result.caveats)


SCHEDULE = View(
    "ScheduleAnswer",
    """The placement of a reference scheduler. refusals are the validator's objections to it, and violations
    are the other checks that a user's policy has failed.
    after_timeouts has the admitted gangs that start only after a timeout, each with the gangs that time out first.
    doubts has the gangs of which it is unknown whether they start now, with the reason.""",
    "policy",
    At("placement", PLACEMENT),
    At(_snapshot, SNAPSHOT),
    "usage refusals seconds warnings after_timeouts doubts release owners violations",
    DIAGNOSTICS,
    VALIDATION_KEY,
    pending=owned_pending,
)
