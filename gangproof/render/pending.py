"""The terminal output of ``explain-pending``."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.holders import in_words
from gangproof.api.pending import PendingReport
from gangproof.render.causes import cause_key, outlook_in_words
from gangproof.render.messages import evidence
from gangproof.render.owners import showing_owners
from gangproof.render.placement import caveats_text, cut, release_text
from gangproof.render.text import paragraph
from reference.cluster import ReasonCode
from reference.errors import sample
from solver_placement.explain import Explanation, Kind, Status

_URGENCY: Final = (Outlook.STUCK, Outlook.NEVER, Outlook.EXTERNAL, Outlook.UNKNOWN, Outlook.WAIT)
_SHOWN: Final = 3
_OWN_CAUSES: Final = (ReasonCode.OTHER, ReasonCode.UNSUPPORTED, ReasonCode.REJECTED, ReasonCode.MISSING_OBJECT)
"""Gangs with one of these codes need not have anything in common."""


def pending_text(report: PendingReport) -> str:
    """Render the answer about one gang, or the summary of all."""
    with showing_owners(report.display_names):
        return _text(report) + release_text(report.release)


def _text(report: PendingReport) -> str:
    parts = list(_one(report, report.explanation) if report.explanation else _summary(report))
    if report.to_launch:
        parts.append(paragraph("Nodes to launch: " + ", ".join(f"{n} x {name}" for name, n in report.to_launch) + "."))
    return "\n\n".join([*parts, caveats_text(report.caveats)] if report.caveats else parts)


def _summary(report: PendingReport) -> Iterator[str]:
    if not report.pending and not report.starting and not report.to_launch:
        yield "UNKNOWN: objects that may have pods were skipped." if report.has_unread_work else "Nothing is waiting."
        return
    yield paragraph(f"{report.policy}: {len(report.pending)} pending, {len(report.starting)} can start")
    groups: dict[tuple[Outlook, ReasonCode, str], list[Diagnosis]] = {}
    for each in report.pending:
        groups.setdefault((each.outlook, each.reason.code, outlook_in_words(each)), []).append(each)
    for (_, code, heading), own in sorted(groups.items(), key=lambda pair: (_URGENCY.index(pair[0][0]), -len(pair[1]))):
        items = list(_items(own))
        yield _list(f"{code.value.replace('_', ' ').capitalize()} ({len(own)}): {heading}", items)
    if reported := report.last_reported:
        items = [f"{gang}: {message}" for gang, message in reported[:_SHOWN]]
        items += [f"also {sample([gang for gang, _ in reported[_SHOWN:]])}"] if reported[_SHOWN:] else []
        yield _list("Predicted to start, but the cluster last reported:", items)
    if report.pending:
        yield "Add a gang's name for details, or --json for every gang."


def _one(report: PendingReport, found: Explanation) -> Iterator[str]:
    if found.status is Status.UNKNOWN and report.pending:
        yield paragraph(f"UNKNOWN: {report.pending[0].reason}.")
        yield from (paragraph(line, indent="  ") for line in evidence(report.pending[0]))
        yield paragraph(f"Will it start? {report.pending[0].advice}", indent="  ")
        return
    if found.status is Status.UNKNOWN:
        yield paragraph(f"UNKNOWN: the time limit was reached before deciding whether {found.gang} fits.")
        if report.message:
            yield paragraph(f"The cluster reports: {report.message}", indent="  ")
        return
    yield from _fits(report, found) if found.status is Status.FITS else _blocked(report, found)


def _fits(report: PendingReport, found: Explanation) -> Iterator[str]:
    if found.placement is not None:
        how = f"is admitted by {report.policy}" if report.policy else "can be placed beside the running pods"
        victims = [each.victim for each in found.placement.evictions]
        yield paragraph(f"FITS: {found.gang} {how}" + (f" after evicting {sample(victims)}." if victims else "."))
        if report.message:
            yield paragraph(f"The cluster last reported: {report.message}", indent="  ")
        if rows := [(each.node, f"{each.task_group} x{each.count}") for each in found.placement.assignments]:
            yield cut(["node", "pods"], rows)


def _blocked(report: PendingReport, found: Explanation) -> Iterator[str]:
    if not report.pending:
        yield paragraph(f"BLOCKED: {found.gang} does not fit beside the running pods.")
    for each in report.pending:
        yield paragraph(f"BLOCKED: {each.gang}{_progress(each)} stays pending under {report.policy}.")
        held = [f"Held by: {_holders(each)}"] if each.holders else []
        lines = [f"Cause: {each.reason}", *held, f"Will waiting help? {each.advice}"]
        lines += [f"The cluster reports: {each.message}"] if each.message else []
        yield "\n".join(paragraph(line, indent="  ") for line in lines)
    if found.placement is not None:
        yield "It fits the free nodes and queue maxima: only the scheduler's rules block it."
    if not any(each.kind is Kind.SCHEDULER for each in found.blocking):
        yield from _constraints(found)
    if not found.in_time:
        yield "The time limit was reached, so the constraints may be incomplete or not minimal."
    elif not found.complete:
        yield "There may be more blocking sets and more corrections."


def _constraints(found: Explanation) -> Iterator[str]:
    yield _list("These constraints together block it:", (each.text for each in found.blocking))
    for other in found.other_blocking:
        yield _list("So do these:", (each.text for each in other))
    for i, correction in enumerate(found.corrections):
        changes = "this change" if len(correction.steps) == 1 else "all of these changes"
        yield _list(f"{'Or' if i else 'It fits'} with {changes}:", correction.steps)


def _holders(gang: Diagnosis, count: int | None = None) -> str:
    return ", ".join(f"{each.workload} ({in_words(each.resource, each.amount)})" for each in gang.holders[:count])


def _items(gangs: Sequence[Diagnosis]) -> Iterator[str]:
    """Explain each cause once, for its first gang."""
    causes: dict[object, list[Diagnosis]] = {}
    for each in gangs:
        is_own = each.reason.code in _OWN_CAUSES or not each.reason.details
        causes.setdefault((cause_key(each.reason), each.gang if is_own else "", each.message), []).append(each)
    groups = list(causes.values())
    for first, *others in groups[:_SHOWN]:
        yield _item(first)
        yield from [f"likewise {sample([each.gang for each in others])}"] if others else []
    if rest := [each.gang for own in groups[_SHOWN:] for each in own]:
        yield f"also {sample(rest)}"


def _item(gang: Diagnosis) -> str:
    text = f"{gang.gang}{_progress(gang)}: {gang.reason}"
    has_timeout = gang.after_timeouts or gang.times_out
    if gang.outlook is Outlook.UNKNOWN:
        return " ".join([f"{text}. {gang.advice}", *evidence(gang)])
    if gang.depends_on_order or has_timeout or gang.outlook is Outlook.STUCK:
        return f"{text}. {gang.advice}"
    if gang.holders and "holder" not in gang.reason.details:
        return f"{text}. Held by {_holders(gang, 2)}."
    return text


def _progress(gang: Diagnosis) -> str:
    return f" ({gang.bound} bound, minimum {gang.minimum})" if gang.bound else ""


def _list(head: str, items: Iterable[str]) -> str:
    return "\n".join([paragraph(head), *(paragraph(f"- {item}", indent="  ") for item in items)])
