"""The answer of ``review``: the problems, their fixes, and then the verdicts."""

from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.output.answer import first_that_fits
from gangproof.output.document import (
    Block,
    Details,
    Headline,
    Hint,
    Labelled,
    Lines,
    Medium,
    Only,
    Section,
    Status,
    Table,
)
from gangproof.placements.wording.placement import caveat_lines, doubts_first, release_line, validation_line
from gangproof.review.build import PROBLEM_CAVEATS, Review
from gangproof.review.causes import by_outlook, outlook_in_words, samples_in_words
from gangproof.review.details import details, first_lines
from gangproof.review.difference import Changes
from gangproof.review.draws.answer import coverage_blocks, draws_headline, setting_blocks, workload_blocks
from gangproof.review.effects import doubt_list, effect_list, paragraphs
from gangproof.review.fixes.report import describe, fix_lines
from gangproof.review.loops import loops_clause
from gangproof.review.problems import ReportedProblem, is_drawn, open_questions, remedies
from gangproof.review.problems import problems as problems_of
from gangproof.review.record import ReviewRecord
from gangproof.review.summary import cluster_in_words, headline, placement_summary
from gangproof.runtime.english import counted, plural
from reference.cluster import Cluster
from reference.errors import one_line, series

_MAX_LINES: Final = 45
"""The command adds the release and the name of the page."""
_MAX_PROBLEMS: Final = 5
_MAX_NOTES: Final = 3
_SEARCH_FOR_FIXES: Final = Hint(
    command="To search for fixes, add --fixes DIR", python='To search for fixes, pass fixes="DIR"'
)


def review_document(result: ReviewRecord, *, verbose: bool = False, with_fixes: bool = False) -> Iterator[Block]:
    """For two inputs, yield only the differences, unless there are fixes or more is wanted."""
    review, changes = result.review, result.changes
    if changes:
        yield _differences(changes, verbose)
    if not changes or verbose or with_fixes or review.fixes or (changes.regressions and review.workload):
        yield from _whole(review) if verbose else _fitted(result)
    else:
        if not result.fails_on_regression:
            yield from _violated_afterwards(review)
        if changes.regressions and isinstance(review.subject.question, Cluster) and review.subject.has_gangs:
            yield _SEARCH_FOR_FIXES
    yield validation_line(review.subject.has_unapplied_manifests)
    yield release_line(review.subject.release)


def _differences(changes: Changes, verbose: bool) -> Lines:
    """Return the changed settings, their effects, and what may hide others."""
    count = f"{counted(len(changes.settings), 'difference')} in the input"
    if changes.after.loops:
        count += f" (afterwards, {loops_clause(changes.after.loops)})"
    settings = first_lines([f"- {setting.name}: {setting.before} -> {setting.after}" for setting in changes.settings])
    rows = [(setting.name, setting.before, setting.after) for setting in changes.settings]
    in_comment = Only(Medium.COMMENT, [Table(("setting", "before", "after"), rows, may_be_cut=True)])
    return Lines(
        [
            Headline(count),
            Only(~Medium.COMMENT, [settings]),
            in_comment,
            effect_list(changes, verbose=verbose),
            doubt_list(changes),
        ]
    )


def _violated_afterwards(review: Review) -> Iterator[Block]:
    """A violation that both inputs have is no difference, but it decides the exit status."""
    titles = [f"'{check.title}'" for check in review.checks if check.result.verdict is Verdict.VIOLATED]
    titles += [f"'{result.question.title}' with more gangs" for result in review.lasting if result.violations]
    if titles:
        yield f"VIOLATED after the change: {series(titles)}."


def _whole(review: Review) -> Iterator[Block]:
    found = problems_of(review)
    yield from _short(review, found, len(found), 0, verbose=True)
    yield from details(review)


def _fitted(result: ReviewRecord) -> Iterator[Block]:
    """Yield as many problems as fit one screen."""
    review, found = result.review, problems_of(result.review)
    sizes = [(count, _MAX_NOTES) for count in range(_MAX_PROBLEMS, 2, -1)] + [(3, 1), (2, 1), (1, 1)]
    yield from first_that_fits(result, (_short(review, found, count, notes) for count, notes in sizes), _MAX_LINES)
    yield Details("The reason for each verdict, and the evidence", lambda: details(review))


def _short(
    review: Review, found: Sequence[ReportedProblem], count: int, notes: int, *, verbose: bool = False
) -> Iterator[Block]:
    draws = review.draws
    breaking = draws.breaking if draws else None
    own = [problem for problem in found if not is_drawn(problem, review)]
    is_about_input = draws is None or review.subject.has_gangs or bool(own)
    if is_about_input:
        yield Headline(headline(review, len(found)))
    if draws:
        yield draws_headline(draws)
    if breaking:
        yield from workload_blocks(breaking)
    # The setting follows the problem that it removes, unless the input has other problems.
    setting = list(setting_blocks(breaking.settings, verbose=verbose)) if breaking else []
    yield from setting if own else ()
    yield Lines(list(_problems(found, count)))
    questions = open_questions(review, found)[: None if verbose else max(count - len(found), 0)]
    yield Lines([_problem(question) for question in questions])
    if is_about_input:
        yield Only(Medium.TERMINAL, [paragraphs(_fixes(review, found, count, verbose, Medium.TERMINAL))])
        yield Only(~Medium.TERMINAL, [paragraphs(_fixes(review, found, count, verbose=True, medium=Medium.COMMENT))])
    yield from () if own else setting
    yield Lines(list(_verdicts(review, found)))
    if draws:
        yield from coverage_blocks(draws, cluster_in_words(review), verbose=verbose)
    if review.subject.has_gangs:
        yield Lines([paragraphs(_outlooks(review)), *_loss(review), one_line(placement_summary(review))])
    yield paragraphs(_notes(review, notes))


def _loss(review: Review) -> Iterator[Block]:
    """Yield what the scheduler's choice of nodes loses, as ``compare`` says it."""
    if (finding := review.placed.finding()).lost:
        yield Only(Medium.TERMINAL, list(finding.blocks()))
        yield Only(~Medium.TERMINAL, list(review.placed.finding(is_view=True).blocks()))


def _more(count: int, noun: str) -> Hint:
    return Hint(f"... and {counted(count, f'more {noun}')}", command="--verbose lists all")


def _problems(found: Sequence[ReportedProblem], count: int) -> Iterator[Block]:
    for number, problem in enumerate(found[:count], 1):
        yield Only(~Medium.COMMENT, [_problem(problem, f"{number}. ")])
        yield Only(Medium.COMMENT, [Labelled(f"Problem {number}", " ".join([f"{problem.title}.", *problem.why]))])
    if rest := len(found[count:]):
        yield _more(rest, "problem")


def _problem(problem: ReportedProblem, number: str = "") -> Section:
    return Section(one_line(f"{number}{problem.title}."), [one_line(" ".join(problem.why))])


def _fixes(
    review: Review, found: Sequence[ReportedProblem], count: int, verbose: bool, medium: Medium
) -> Iterator[str | Hint]:
    known = remedies(found, review.fixes, medium)
    for each in (each for each in known if each.numbers[0] <= count):
        yield f"{each.label}: {describe(each.fixes[0], verbose=verbose) if each.fixes else each.why_none}"
    yield from _other_fixes(review, found, verbose, medium)
    yield from review.fixes.untried if review.fixes else ()
    if not found and any(row.diagnosis and row.diagnosis.likely for row in review.waiting):
        why = "To see why each gang waits"
        yield Hint(command=f"{why}, run gangproof explain-pending", python=f"{why}, call explain_pending")
    needs_no_fix = all(problem.is_loop or is_drawn(problem, review) for problem in found)
    if needs_no_fix or known or not isinstance(review.subject.question, Cluster):
        return
    if review.fixes is None or review.fixes.is_quick:
        yield _SEARCH_FOR_FIXES
    elif not review.fixes.problems and any(each.questions for each in found):
        yield "To get a fix, review manifests or a snapshot: this input cannot be patched."


def _other_fixes(review: Review, found: Sequence[ReportedProblem], verbose: bool, medium: Medium) -> Iterator[str]:
    """Yield the fixes for gangs that have no problem: those that the user has named, or that are held on purpose."""
    if review.fixes is None:
        return
    covered = {gang for each in found for gang in each.gangs}
    others = [e for e in review.fixes.problems if not (e.question or e.name in covered)]
    yield from fix_lines(review.fixes, others, verbose=verbose, medium=medium)


def _verdicts(review: Review, found: Sequence[ReportedProblem]) -> Iterator[Block]:
    """The findings of lint are no verdict, so they have a table of their own, aligned with the first."""
    rows = [
        (check.title, Status(check.word.upper()), one_line(_remark(check.result, found))) for check in review.checks
    ]
    rows += [(result.question.title, Status("NOT CHECKED"), one_line(result.summary)) for result in review.not_checked]
    yield Only(~Medium.COMMENT, [Table((), rows)])
    yield Only(Medium.COMMENT, [Table(("check", "verdict", "remark"), rows)])
    if findings := review.subject.findings:
        rules = ", ".join(dict.fromkeys(finding.rule.value for finding in findings))
        label = "lint".ljust(max(len(question.title) for question in Question))
        count = f"{counted(len(findings), 'finding')}: {rules}"
        yield Only(Medium.TERMINAL, [Table((), [(label, f"{count}; see gangproof lint")])])
        yield Only(~Medium.TERMINAL, [f"Lint has {count}."])


def _remark(result: Result, found: Sequence[ReportedProblem]) -> str:
    if numbers := [str(i) for i, each in enumerate(found, 1) if result.question in each.questions]:
        shown = [*numbers[:9], "..."] if len(numbers) > 9 else numbers
        return f"{plural('problem', len(numbers))} {', '.join(shown)}"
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
        yield f"{counted(len(pending), 'pending gang')} {outlook_in_words(pending[0], len(pending))}."
    elif groups:
        parts = (f"{len(own):,} {outlook_in_words(own[0], len(own))}" for own in groups)
        yield f"Of {len(pending):,} pending gangs, {'; '.join(parts)}."
    starving = (each.result for each in review.checks if each.result.question is Question.NEVER_STARTS)
    may_starve = {name for each in starving if each.verdict is Verdict.VIOLATED for name in each.gangs}
    if lucky := [e.gang for e in pending if e.outlook is Outlook.WAIT and e.gang in may_starve]:
        yield f"For {series(lucky, 3)}, that relies on the order in which the gangs are submitted."
    yield from samples_in_words(review.samples)
    yield from _reported(review, pending)


def _reported(review: Review, pending: Sequence[Diagnosis]) -> Iterator[str]:
    """Without an answer of ours, the real scheduler's message is the best evidence."""
    said = [check.result.summary for check in review.checks if check.result.verdict is Verdict.UNKNOWN]
    unsure = [each for each in pending if each.outlook is Outlook.UNKNOWN and each.message and not each.likely]
    if unsure and not any(unsure[0].message in text for text in said):
        more = f" (it has messages for {len(unsure) - 1:,} more)" if unsure[1:] else ""
        yield f"The cluster reports for {unsure[0].gang}: {unsure[0].message}{more}"


def _notes(review: Review, count: int) -> Iterator[str | Hint]:
    """With a ``count`` of 0, the details follow and have them all."""
    caveats = [each for each in review.caveats if each.code not in PROBLEM_CAVEATS and each.text not in review.cautions]
    notes = [f"caution: {each}" for each in review.cautions] + caveat_lines(doubts_first(caveats))
    notes += [f"advisory for {each}" for each in review.advisories]
    yield from notes[:count]
    if count and notes[count:]:
        yield _more(len(notes) - count, "caveat")
