"""The answer of ``explain-pending``."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.holders import in_words
from gangproof.inputs.about import policy_title
from gangproof.inputs.loading import RAY
from gangproof.output.answer import first_that_fits
from gangproof.output.document import (
    Block,
    Bullets,
    Details,
    Headline,
    Hint,
    Labelled,
    Lines,
    Medium,
    Only,
    Section,
    Table,
)
from gangproof.output.document import Status as Tag
from gangproof.placements.wording.placement import caveat_list, validation_line
from gangproof.placements.wording.reasons import about, cause_sentence
from gangproof.review.causes import by_outlook, cause_key, outlook_in_words, samples_in_words
from gangproof.review.loops import loop_paragraphs, loops_clause
from gangproof.review.messages import evidence, is_in_reason, release_sentence
from gangproof.review.pending.record import PendingRecord
from gangproof.runtime.english import counted
from reference.cluster import ReasonCode
from reference.errors import sample, series
from solver_placement.explain import Explanation, Kind, Status

_MAX_LINES: Final = 38
"""The release follows."""
_SHOWN: Final = 3
_SEARCH: Final = "To search for a verified fix, run gangproof review on the same input with --fixes DIR --gang {}."
_SMALLER: Final = " A smaller change may be enough for it to start later."
_OWN_CAUSES: Final = (ReasonCode.OTHER, ReasonCode.UNSUPPORTED, ReasonCode.REJECTED, ReasonCode.MISSING_OBJECT)
"""Gangs with one of these codes need not have anything in common."""


class _Size(NamedTuple):
    """How many causes each outlook shows, how many of them with advice, and how many caveats follow. None is all."""

    causes: int | None
    advised: int | None
    caveats: int | None


_SIZES: Final = (
    *(_Size(count, None, None) for count in (4, 3)),
    *(_Size(count, 1, 5) for count in (3, 2, 1)),
    _Size(1, 0, 3),
)


def pending_document(report: PendingRecord, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the answer about one gang, or a summary of all that fits one screen. ``verbose`` has every cause."""
    sizes = [_Size(None, None, None)] if verbose or report.explanation else _SIZES
    yield from first_that_fits(report, (_of_size(report, size, verbose) for size in sizes), _MAX_LINES)
    if not report.explanation:
        yield Details("Every pending gang and note", lambda: _tables(report))
    yield validation_line(verbose and report.has_unapplied_manifests)
    yield release_sentence(report.release)


def _of_size(report: PendingRecord, size: _Size, verbose: bool) -> Iterator[Block]:
    blocks = _one(report, report.explanation, verbose) if report.explanation else _summary(report, size)
    first = next(blocks, "")
    if report.loops and report.explanation and isinstance(first, Headline):
        first = Headline(f"{first.text.removesuffix('.')} ({loops_clause(report.loops)}).")
    yield first
    yield loop_paragraphs(report.loops)
    yield from blocks
    yield Lines(list(samples_in_words(report.samples)))
    if report.to_launch:
        yield (
            "The autoscaler launches these nodes: "
            + ", ".join(f"{count} x {name}" for name, count in report.to_launch)
            + "."
        )
    stated = report.pending if len(report.pending) == 1 else ()  # of several gangs, some may show no reason
    news = [caveat for caveat in report.caveats if not any(is_in_reason(caveat, gang) for gang in stated)]
    yield caveat_list(news, size.caveats)


def _tables(report: PendingRecord) -> Iterator[Block]:
    causes = Counter((gang.reason.code.value, gang.outlook.value) for gang in report.pending)
    if len(causes) < len(report.pending):
        yield Table(("cause", "outlook", "gangs"), [(*key, count) for key, count in causes.most_common()])
    rows = [(gang.gang, gang.reason, Tag(gang.outlook.value), gang.advice) for gang in report.pending]
    yield Table(("gang", "cause", "outlook", "will waiting help?"), rows, may_be_cut=True)
    yield Table(("predicted to start", "but the cluster last reported"), report.last_reported, may_be_cut=True)
    yield caveat_list(report.caveats)


def _scheduler(report: PendingRecord) -> str:
    return policy_title(report.policy) if report.policy else "the scheduler"


def _headline(report: PendingRecord) -> str:
    """Return how many gangs wait, and the eviction loops."""
    waiting = counted(len(report.pending) + len(report.starting), "waiting gang")
    verb = "will certainly start" if report.doubts else "can start"
    text = f"{len(report.starting):,} of {waiting} {verb} now under {_scheduler(report)}"
    return f"{text} ({loops_clause(report.loops)})." if report.loops else f"{text}."


def _summary(report: PendingRecord, size: _Size) -> Iterator[Block]:
    if not report.pending and not report.starting and not report.to_launch:
        is_unknown = report.has_unread_work
        yield Headline(
            "UNKNOWN: no gang waits among the objects that gangproof has read, but it skipped some that may have pods."
            if is_unknown
            else "Nothing is waiting."
        )
        return
    yield Headline(_headline(report))
    for own in by_outlook(report.pending):
        yield Lines([f"{counted(len(own), 'gang')} {outlook_in_words(own[0], len(own))}:", *_items(own, size)])
    if report.policy == RAY and report.starting:  # the user has not named the tasks, and may not know of them
        yield f"Can start: {sample(list(report.starting))}."
    elif report.starting and not report.pending:
        yield f"The {'gangs are' if report.starting[1:] else 'gang is'} {series(report.starting, _SHOWN)}."
    if reported := report.last_reported:
        items = [f"{gang}: {message}" for gang, message in reported[:_SHOWN]]
        items += [f"also {sample([gang for gang, _ in reported[_SHOWN:]])}"] if reported[_SHOWN:] else []
        yield _list("These gangs start in gangproof's model, but the cluster last reported a refusal:", items)
    if report.pending:
        example = report.display_names.of(report.pending[0].gang)
        advice = f"To see what would make a gang fit, add its name, such as {example}"
        yield Hint(command=advice, python=advice)


def _one(report: PendingRecord, found: Explanation, verbose: bool) -> Iterator[Block]:
    if found.status is Status.UNKNOWN and report.pending:
        yield Headline(f"UNKNOWN: gangproof cannot tell whether {report.pending[0].gang} starts now.")
        yield Lines([cause_sentence(report.pending[0].reason)])
        yield from (Lines([line]) for line in evidence(report.pending[0]))
        yield Lines([f"Will it start? {report.pending[0].advice_after_reason}"])
        if constraints := [each.text for each in found.blocking if each.kind is not Kind.SCHEDULER]:
            yield _list("In gangproof's model, these constraints together block it:", constraints)
        return
    if found.status is Status.UNKNOWN:
        yield Headline(
            f"UNKNOWN: the time limit was reached before gangproof could tell whether {found.gang} fits. "
            f"To search longer, raise --time-limit."
        )
        if report.message:
            yield Labelled("The cluster reports", report.message)
        return
    yield from _fits(report, found) if found.status is Status.FITS else _blocked(report, found, verbose)


def _fits(report: PendingRecord, found: Explanation) -> Iterator[Block]:
    if found.placement is not None:
        how = f"starts now under {_scheduler(report)}" if report.policy else "can be placed beside the running pods"
        victims = [each.victim for each in found.placement.evictions]
        yield Headline(f"FITS: {found.gang} {how}" + (f" after evicting {series(victims)}." if victims else "."))
        if report.message:
            yield Labelled("The cluster last reported", report.message)
        rows = [(each.node, f"{each.task_group} x{each.count}") for each in found.placement.assignments]
        yield Table(("node", "pods"), rows, may_be_cut=True)


def _blocked(report: PendingRecord, found: Explanation, verbose: bool) -> Iterator[Block]:
    if not report.pending:
        yield Headline(f"BLOCKED: {found.gang} does not fit beside the running pods.")
    for each in report.pending:
        yield Headline(f"BLOCKED: {each.gang}{_progress(each)} {_state(each)} {_scheduler(report)}.")
        held = (
            [f"What it lacks is held by {_holders(each)}."]
            if each.holders and "holder" not in each.reason.details
            else []
        )
        lines = [cause_sentence(each.reason), *held, f"Will waiting help? {each.advice}"]
        lines += [f"The cluster reports: {each.message}"] if each.message else []
        yield Lines(lines)
    if first := found.placed_first:
        yield f"Pods of {series(first, _SHOWN)} are not bound yet. They go first, and count as running here."
    if found.placement is not None:
        yield "The nodes and the maxima of its queues have room for it, so only the scheduler's own rules block it."
    if not any(each.kind is Kind.SCHEDULER for each in found.blocking):
        yield from _constraints(found, verbose)
    if not found.in_time:
        yield "The time limit was reached, so the constraints may be incomplete or not minimal."
    elif not found.complete:
        yield "Other constraints may block it too, and other changes may make it fit."
    if report.pending and report.policy != RAY:
        yield Only(Medium.TERMINAL, [_SEARCH.format(found.gang) + (_SMALLER if found.corrections else "")])


def _state(gang: Diagnosis) -> str:
    if gang.reason.code is ReasonCode.REJECTED:
        return "is refused by"
    return "does not get all its pods at once under" if gang.is_one_by_one else "stays pending under"


def _constraints(found: Explanation, verbose: bool) -> Iterator[Block]:
    others, corrections = (found.other_blocking, found.corrections) if verbose else ((), found.corrections[:_SHOWN])
    yield _list("These constraints together block it:", (each.text for each in found.blocking))
    for other in others:
        yield _list("These constraints together block it too:", (each.text for each in other))
    for i, correction in enumerate(corrections):
        changes = "this change" if len(correction.steps) == 1 else "all of these changes"
        yield _list(f"{'Or' if i else 'It fits now'} with {changes}:", correction.steps)
    if (others, corrections) != (found.other_blocking, found.corrections):
        yield Hint(
            command=(
                f"--verbose lists all blocking constraints, and {counted(len(found.corrections), 'way')} to make it fit"
            )
        )


def _holders(gang: Diagnosis, count: int | None = None) -> str:
    named = [f"{each.workload} ({in_words(each.resource, each.amount)})" for each in gang.holders[:count]]
    return series(named, len(named))


def _items(gangs: Sequence[Diagnosis], size: _Size) -> Iterator[Block]:
    """Explain each cause once, for its first gang."""
    groups = _by_cause(gangs)
    shown = groups[: size.causes]
    for number, (first, *others) in enumerate(shown):
        progress = _progress(first)
        yield Bullets([about(first.gang + progress, first.reason)])
        is_repeated = bool(first.provided) and number > 0 and first.advice == shown[number - 1][0].advice
        lines = list(_advice(first, is_repeated=is_repeated)) if size.advised is None or number < size.advised else []
        if not lines and first.provided and number == 0:
            lines.append(f"Will waiting help? {first.advice}")
        lines += evidence(first) if first.outlook is Outlook.UNKNOWN else []
        if others:
            names = series([other.gang for other in others], _SHOWN if size.causes else len(others))
            lines.append(f"The cause is similar for {names}.")
        yield Section("", lines)
    if rest := Counter(each.reason.code.value.replace("_", " ") for own in groups[len(shown) :] for each in own):
        counts = ", ".join(f"{code} ({counted(count, 'gang')})" for code, count in rest.most_common())
        yield Hint(f"The others wait for these causes: {counts}", command="To list them all, add --verbose")


def _by_cause(gangs: Sequence[Diagnosis]) -> list[list[Diagnosis]]:
    """Return the commonest cause of each code first, and then the others."""
    causes: dict[object, list[Diagnosis]] = {}
    for each in gangs:
        is_own = each.cause.code in _OWN_CAUSES or not (each.cause.details or each.starts_in_likeliest_order)
        conditions = tuple(condition.code for condition in each.provided)
        causes.setdefault(
            (cause_key(each.cause), each.status.is_open, each.gang if is_own else "", each.message, conditions), []
        ).append(each)
    groups, leading = sorted(causes.values(), key=len, reverse=True), dict[ReasonCode, Diagnosis]()
    for own in groups:
        leading.setdefault(own[0].reason.code, own[0])
    return sorted(groups, key=lambda own: leading[own[0].reason.code] is not own[0])


def _advice(gang: Diagnosis, *, is_repeated: bool) -> Iterator[str]:
    """Advice that only repeats the heading is left out."""
    if gang.risk:
        yield f"It {gang.risk}."
    is_plain = gang.outlook is Outlook.WAIT or (gang.likely is Outlook.WAIT and gang.is_probable and not gang.risk)
    if gang.after_timeouts or gang.times_out or gang.provided or not is_plain:
        yield f"Will waiting help? {'As above.' if is_repeated else gang.advice_after_reason}"
    if is_plain and not gang.after_timeouts and gang.holders and "holder" not in gang.reason.details:
        yield f"What it lacks is held by {_holders(gang, 2)}."


def _progress(gang: Diagnosis) -> str:
    if not gang.bound or "placeholders" in gang.reason.details:  # that reason has the figures
        return ""
    return f" ({counted(gang.bound, 'pod')} bound, minimum {gang.minimum})"


def _list(head: str, items: Iterable[str]) -> Lines:
    return Lines([head, Bullets(list(items))])
