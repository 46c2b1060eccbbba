"""A review in the terminal: the problems, their fixes, and then the verdicts."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.output.text import counted, paragraph
from gangproof.placements.compare.answer.screen import finding_text
from gangproof.placements.wording.placement import caveat_lines, doubts_first
from gangproof.review.build import PROBLEM_CAVEATS, Review
from gangproof.review.causes import by_outlook, outlook_in_words, samples_in_words
from gangproof.review.fixes.report import describe, fixes_text
from gangproof.review.problems import Problem, open_questions, remedies
from gangproof.review.problems import problems as problems_of
from gangproof.review.summary import details_text, headline, placement_summary
from reference.cluster import Cluster
from reference.errors import one_line, series

_MAX_LINES: Final = 45
"""The command adds the release and the name of the page."""
_MAX_PROBLEMS: Final = 5
_MAX_NOTES: Final = 3
_INDENT: Final = "   "


def review_text(review: Review, *, verbose: bool = False) -> str:
    """Return as many problems as fit one screen. ``verbose`` has them all, and adds the evidence."""
    found = problems_of(review)
    if verbose:
        return f"{_short(review, found, len(found), 0, verbose=True)}\n\n{details_text(review)}"
    sizes = [(count, _MAX_NOTES) for count in range(_MAX_PROBLEMS, 2, -1)] + [(3, 1), (2, 1), (1, 1)]
    for count, notes in sizes:
        if (text := _short(review, found, count, notes)).count("\n") < _MAX_LINES:
            break
    return text


def _short(review: Review, found: Sequence[Problem], count: int, notes: int, *, verbose: bool = False) -> str:
    parts = (
        [paragraph(headline(review, len(found)))],
        _problems(found, count),
        _open_questions(review, found, None if verbose else max(count - len(found), 0)),
        _fixes(review, found, count, verbose),
        _verdicts(review, found),
        _outlooks(review),
        _notes(review, notes),
    )
    return "\n\n".join(filter(None, map("\n".join, parts)))


def _wrapped(text: str) -> str:
    return paragraph(one_line(text), indent=_INDENT)


def _problems(found: Sequence[Problem], count: int) -> Iterator[str]:
    for number, each in enumerate(found[:count], 1):
        yield _wrapped(f"{number}. {each.title}.")
        if each.why:
            yield paragraph(_INDENT + one_line(" ".join(each.why)), indent=_INDENT)
    if rest := len(found[count:]):
        yield f"... and {counted(rest, 'more problem')}; --verbose lists all"


def _open_questions(review: Review, found: Sequence[Problem], count: int | None) -> Iterator[str]:
    for each in open_questions(review, found)[:count]:
        yield _wrapped(f"{each.title}.")
        yield paragraph(_INDENT + one_line(" ".join(each.why)), indent=_INDENT)


def _fixes(review: Review, found: Sequence[Problem], count: int, verbose: bool) -> Iterator[str]:
    known = remedies(found, review.fixes)
    for each in (each for each in known if each.numbers[0] <= count):
        yield _wrapped(f"{each.label}: {describe(each.fixes[0], verbose=verbose) if each.fixes else each.why_none}")
    yield from _other_fixes(review, found, verbose)
    if not found and any(row.diagnosis and row.diagnosis.likely for row in review.waiting):
        yield _wrapped("To see why each gang waits, run gangproof explain-pending.")
    if all(each.is_loop for each in found) or known or not isinstance(review.subject.question, Cluster):
        return
    if review.fixes is None or review.fixes.is_quick:
        yield "To search for fixes, add --fixes DIR."
    elif not review.fixes.problems and any(each.questions for each in found):
        yield "To get a fix, review manifests or a snapshot: this input cannot be patched."


def _other_fixes(review: Review, found: Sequence[Problem], verbose: bool) -> Iterator[str]:
    """Yield the fixes for gangs that have no problem: those that the user has named, or that are held on purpose."""
    if review.fixes is None:
        return
    covered = {gang for each in found for gang in each.gangs}
    others = [e for e in review.fixes.problems if not (e.question or e.name in covered)]
    if text := fixes_text(review.fixes, others, verbose=verbose):
        yield text


def _verdicts(review: Review, found: Sequence[Problem]) -> Iterator[str]:
    for result in (*(check.result for check in review.checks), *review.not_checked):
        row = f"{result.question.title:<22}{result.verdict.name.replace('_', ' '):<8}  "
        yield paragraph(row + one_line(_remark(result, found)), indent=" " * len(row))
    if findings := review.subject.findings:
        rules = ", ".join(dict.fromkeys(each.rule.value for each in findings))
        text = f"{counted(len(findings), 'finding')}: {rules}; see gangproof lint"
        yield paragraph(f"{'lint':<22}{text}", indent=" " * 22)


def _remark(result: Result, found: Sequence[Problem]) -> str:
    if numbers := [str(i) for i, each in enumerate(found, 1) if result.question in each.questions]:
        shown = [*numbers[:9], "..."] if len(numbers) > 9 else numbers
        return f"{'problems' if len(numbers) > 1 else 'problem'} {', '.join(shown)}"
    if result.likely:
        orders = counted(result.orders_tried, "order")
        if result.is_probable:
            return f"probably holds: {orders} tried, no proof"
        return f"no violation in {orders}, too few to judge"
    if result.verdict is Verdict.HOLDS:
        return "by design" if result.by_design else ""
    return result.summary


def _outlooks(review: Review) -> Iterator[str]:
    pending = review.diagnoses
    groups = by_outlook(pending)
    if len(groups) == 1:
        yield _wrapped(f"{counted(len(pending), 'pending gang')} {outlook_in_words(pending[0], len(pending))}.")
    elif groups:
        parts = (f"{len(own):,} {outlook_in_words(own[0], len(own))}" for own in groups)
        yield _wrapped(f"Of {len(pending):,} pending gangs, {'; '.join(parts)}.")
    starving = (each.result for each in review.checks if each.result.question is Question.NEVER_STARTS)
    may_starve = {name for each in starving if each.verdict is Verdict.VIOLATED for name in each.gangs}
    if lucky := [e.gang for e in pending if e.outlook is Outlook.WAIT and e.gang in may_starve]:
        yield _wrapped(f"For {series(lucky, 3)}, that relies on the order in which the gangs are submitted.")
    yield from map(_wrapped, samples_in_words(review.samples))
    yield from _reported(review, pending)
    if (finding := review.placed.finding).lost:
        yield finding_text(finding)
    yield _wrapped(placement_summary(review))


def _reported(review: Review, pending: Sequence[Diagnosis]) -> Iterator[str]:
    """Without an answer of ours, the real scheduler's message is the best evidence."""
    said = [check.result.summary for check in review.checks if check.result.verdict is Verdict.UNKNOWN]
    unsure = [each for each in pending if each.outlook is Outlook.UNKNOWN and each.message and not each.likely]
    if unsure and not any(unsure[0].message in text for text in said):
        more = f" (--json has {len(unsure) - 1:,} more)" if unsure[1:] else ""
        yield _wrapped(f"The cluster reports for {unsure[0].gang}: {unsure[0].message}{more}")


def _notes(review: Review, count: int) -> Iterator[str]:
    """With a ``count`` of 0, the details follow and have them all."""
    caveats = [each for each in review.caveats if each.code not in PROBLEM_CAVEATS and each.text not in review.cautions]
    notes = [f"caution: {each}" for each in review.cautions] + caveat_lines(doubts_first(caveats))
    notes += [f"advisory for {each}" for each in review.advisories]
    yield from map(_wrapped, notes[:count])
    if count and notes[count:]:
        yield f"... and {counted(len(notes) - count, 'more caveat')}; --verbose lists all"
