"""The answer of ``review``: the problems, their fixes, and then the verdicts."""

from collections.abc import Collection, Hashable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.doubt_kinds import DoubtCode, kind_of
from gangproof.analysis.support import CONTRADICTION
from gangproof.analysis.verification import Question, Result, Verdict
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
    Status,
    Table,
)
from gangproof.placements.wording.placement import caveat_lines, doubts_first, validation_line
from gangproof.review.build import PROBLEM_CAVEATS, Review
from gangproof.review.causes import by_outlook, outlook_in_words, samples_in_words
from gangproof.review.details import details, first_lines
from gangproof.review.difference import Changes
from gangproof.review.draws.answer import (
    coverage_blocks,
    draws_headline,
    refusal_blocks,
    setting_blocks,
    workload_blocks,
)
from gangproof.review.effects import doubt_list, effect_list, is_about_answer, paragraphs
from gangproof.review.fixes.report import fix_lines, fix_sentences
from gangproof.review.loops import loops_clause
from gangproof.review.messages import is_in_reason, release_sentence
from gangproof.review.problems import ReportedProblem, is_drawn, open_questions, remedies
from gangproof.review.problems import problems as problems_of
from gangproof.review.record import ReviewRecord
from gangproof.review.summary import cluster_in_words, headline, placement_summary
from gangproof.runtime.english import counted, plural
from reference.cluster import Caveat, Cluster
from reference.cluster.features import Feature
from reference.errors import one_line, series

_MAX_LINES: Final = 35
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
    yield validation_line(verbose and review.subject.has_unapplied_manifests)
    yield release_sentence(review.subject.release)


def _differences(changes: Changes, verbose: bool) -> Lines:
    """Return the changed settings, their effects, and what may hide others."""
    count = f"The review found {counted(len(changes.regressions), 'regression')} in this change"
    if changes.after.loops:
        count += f" (afterwards, {loops_clause(changes.after.loops)})"
    differences = (
        f"The two inputs have {counted(len(changes.settings), 'difference')}{':' if changes.settings else '.'}"
    )
    settings = first_lines([f"- {setting.name}: {setting.before} -> {setting.after}" for setting in changes.settings])
    rows = [(setting.name, setting.before, setting.after) for setting in changes.settings]
    in_comment = Only(Medium.COMMENT, [Table(("setting", "before", "after"), rows, may_be_cut=True)])
    return Lines(
        [
            Headline(f"{count}."),
            differences,
            Only(~Medium.COMMENT, [settings]),
            in_comment,
            effect_list(changes, verbose=verbose),
            doubt_list(changes, verbose=verbose),
        ]
    )


def _violated_afterwards(review: Review) -> Iterator[Block]:
    """A violation that both inputs have is no difference, but it decides the exit status."""
    titles = [f"'{check.title}'" for check in review.checks if check.result.verdict is Verdict.VIOLATED]
    titles += [f"'{result.question.title}' with more gangs" for result in review.lasting if result.violations]
    if titles:
        yield f"VIOLATED after the change: the {plural('check', len(titles))} {series(titles)}."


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
    explained = {gang for question in questions for gang in question.gangs[:1]}  # only the first gets its cause
    fixes: list[Block] = []
    if is_about_input:
        fixes += [
            Only(Medium.TERMINAL, list(_fixes(review, found, count, verbose, Medium.TERMINAL))),
            Only(~Medium.TERMINAL, list(_fixes(review, found, count, verbose=True, medium=Medium.COMMENT))),
        ]
    # A fix follows what it fixes. Without a problem, that is a gang that waits.
    is_for_problem = bool(found or questions)
    yield from fixes if is_for_problem else ()
    yield from () if own else setting
    yield from refusal_blocks(draws) if draws else ()
    yield from _verdicts(review, found, explained)
    if draws:
        yield from coverage_blocks(draws, cluster_in_words(review), verbose=verbose)
    if review.subject.has_gangs:
        named = {gang for problem in (*found[:count], *questions) for gang in problem.gangs}
        yield Lines([paragraphs(_outlooks(review, named)), one_line(placement_summary(review))])
        yield Lines(list(_loss(review)))
    yield from () if is_for_problem else fixes
    yield paragraphs(_notes(review, notes, explained))


def _loss(review: Review) -> Iterator[Block]:
    """Yield what the scheduler's choice of nodes loses, as ``compare`` says it."""
    has_fix = bool(review.fixes and any(problem.offered for problem in review.fixes.problems))
    for medium, is_view in ((Medium.TERMINAL, False), (~Medium.TERMINAL, True)):
        if (finding := review.placed.finding(is_view=is_view)).lost:
            changes = [change for change in finding.changes if not (has_fix and change.is_referral)]
            yield Only(medium, list(replace(finding, changes=changes).blocks()))


def _more(count: int, noun: str) -> Hint:
    return Hint(f"... and {counted(count, f'more {noun}')}", command="To list them all, add --verbose")


def _problems(found: Sequence[ReportedProblem], count: int) -> Iterator[Block]:
    for number, problem in enumerate(found[:count], 1):
        yield Only(~Medium.COMMENT, [_problem(problem, f"{number}. ")])
        yield Only(Medium.COMMENT, [Labelled(f"Problem {number}", " ".join([f"{problem.title}.", *problem.why]))])
    if rest := len(found[count:]):
        yield _more(rest, "problem")


def _problem(problem: ReportedProblem, number: str = "") -> Section:
    return Section(one_line(f"{number}{problem.title}."), list(map(one_line, problem.why)))


def _fixes(
    review: Review, found: Sequence[ReportedProblem], count: int, verbose: bool, medium: Medium
) -> Iterator[Block]:
    known = remedies(found, review.fixes, medium)
    for remedy in (remedy for remedy in known if remedy.numbers[0] <= count):
        change, *effects = fix_sentences(remedy.fixes[0], verbose=verbose) if remedy.fixes else [remedy.why_none]
        yield Lines([one_line(f"{remedy.label}: {change}"), Bullets(effects)])
    yield paragraphs(_about_fixes(review, found, verbose, medium, has_remedies=bool(known)))


def _about_fixes(
    review: Review, found: Sequence[ReportedProblem], verbose: bool, medium: Medium, *, has_remedies: bool
) -> Iterator[str | Hint]:
    yield from _other_fixes(review, found, verbose, medium)
    yield from review.fixes.untried if review.fixes else ()
    if not found and any(row.diagnosis and row.diagnosis.likely for row in review.waiting):
        why = "To see why each gang waits"
        yield Hint(
            command=f"{why}, run gangproof explain-pending on the same input", python=f"{why}, call explain_pending"
        )
    needs_no_fix = all(problem.is_loop or is_drawn(problem, review) for problem in found)
    if needs_no_fix or has_remedies or not isinstance(review.subject.question, Cluster):
        return
    if review.fixes is None or review.fixes.is_quick:
        yield _SEARCH_FOR_FIXES
    elif not review.fixes.problems and any(each.questions for each in found):
        yield "gangproof cannot patch this kind of input. To get a fix, review manifests or a snapshot."


def _other_fixes(review: Review, found: Sequence[ReportedProblem], verbose: bool, medium: Medium) -> Iterator[str]:
    """Yield the fixes for gangs that have no problem: those that the user has named, or that are held on purpose."""
    if review.fixes is None:
        return
    covered = {gang for each in found for gang in each.gangs}
    others = [e for e in review.fixes.problems if not (e.question or e.name in covered)]
    yield from fix_lines(review.fixes, others, verbose=verbose, medium=medium)


def _verdicts(review: Review, found: Sequence[ReportedProblem], explained: Collection[str]) -> Iterator[Block]:
    """Yield the table of checks, and the findings of lint. The cause of each ``explained`` gang stands above."""
    rows = []
    reason_doubts = {each.gang: each.reason_doubt for each in review.diagnoses}
    may_lend_guarantees = any(caveat.subject == Feature.RESERVED.value for caveat in review.caveats)
    first_with_doubt: dict[Hashable, str] = {}
    for check in review.checks:
        remark, doubt = _remark(check.result, found), check.result.doubt
        if doubt and doubt.code is DoubtCode.CAVEAT:
            gang = doubt.details["gang"]
            first = first_with_doubt.setdefault((kind_of(doubt), gang), check.title)
            if first != check.title:
                remark = f"as for '{first}'"
            elif gang in explained and (doubt.details["subject"] == CONTRADICTION or doubt == reason_doubts.get(gang)):
                remark = f"see {gang} above"
        if check.result.question is Question.QUOTA and check.result.verdict is Verdict.HOLDS and may_lend_guarantees:
            remark = "not checked: whether guarantees stay free"
        rows.append((check.title, Status(check.word.upper()), one_line(remark)))
    rows += [(result.question.title, Status("NOT CHECKED"), one_line(result.summary)) for result in review.not_checked]
    yield Only(~Medium.COMMENT, [Table((), rows)])
    yield Only(Medium.COMMENT, [Table(("check", "verdict", "remark"), rows)])
    if findings := review.subject.findings:
        rules = ", ".join(dict.fromkeys(finding.rule.value for finding in findings))
        statement = f"Lint has {counted(len(findings), 'finding')} ({rules})"
        yield Hint(statement, command="For details, run gangproof lint")


def _remark(result: Result, found: Sequence[ReportedProblem]) -> str:
    if numbers := [str(i) for i, each in enumerate(found, 1) if result.question in each.questions]:
        shown = [*numbers[:9], "..."] if len(numbers) > 9 else numbers
        return f"see {plural('problem', len(numbers))} {', '.join(shown)}"
    if result.likely:
        orders = counted(result.orders_tried, "order")
        if result.is_probable:
            return f"probably holds, as it did in {orders} of events, but there is no proof"
        return f"no violation in {orders} of events, which is too few to judge"
    if later := [str(i) for i, each in enumerate(found, 1) if each.future_question is result.question]:
        return f"only for the present gangs (see problem {later[0]})"
    if result.verdict is Verdict.HOLDS:
        return "also when more non-elastic gangs arrive" if result.by_design else ""
    return result.summary


def _outlooks(review: Review, named: Collection[str]) -> Iterator[str]:
    """Yield what becomes of the pending gangs, unless the problems above have ``named`` all with that outlook."""
    pending = review.diagnoses
    starving = (each.result for each in review.checks if each.result.question is Question.NEVER_STARTS)
    may_starve = {name for each in starving if each.verdict is Verdict.VIOLATED for name in each.gangs}
    lucky = [each.gang for each in pending if each.outlook is Outlook.WAIT and each.gang in may_starve]
    for alike in by_outlook(each for each in pending if each.gang not in lucky):
        if any(diagnosis.gang not in named for diagnosis in alike):
            names = series([diagnosis.gang for diagnosis in alike], 2)
            yield f"{counted(len(alike), 'pending gang')} {outlook_in_words(alike[0], len(alike))} ({names})."
    if unnamed := [gang for gang in lucky if gang not in named]:
        yield f"Whether {series(unnamed, 3)} will start depends on the order in which the gangs are submitted."
    yield from samples_in_words(review.samples)
    yield from _reported(review, pending)


def _reported(review: Review, pending: Sequence[Diagnosis]) -> Iterator[str]:
    """Without an answer of ours, the real scheduler's message is the best evidence."""
    said = [check.result.summary for check in review.checks if check.result.verdict is Verdict.UNKNOWN]
    unsure = [each for each in pending if each.outlook is Outlook.UNKNOWN and each.message and not each.likely]
    if unsure and not any(unsure[0].message in text for text in said):
        more = f" (it has messages for {len(unsure) - 1:,} more)" if unsure[1:] else ""
        yield f"The cluster reports for {unsure[0].gang}: {unsure[0].message}{more}"


def _notes(review: Review, count: int, explained: Collection[str]) -> Iterator[str | Hint]:
    """With a ``count`` of 0, the details follow and have them all."""
    shown = [gang for gang in review.diagnoses if gang.gang in explained]

    def is_news(caveat: Caveat) -> bool:
        is_said = caveat.code in PROBLEM_CAVEATS or any(is_in_reason(caveat, gang) for gang in shown)
        return not is_said and caveat.text not in review.cautions and is_about_answer(caveat)

    caveats = list(filter(is_news, review.caveats))
    notes = [f"caution: {each}" for each in review.cautions] + caveat_lines(doubts_first(caveats))
    notes += [f"known risk for {each}" for each in review.advisories]
    yield from notes[:count]
    if count and notes[count:]:
        yield _more(len(notes) - count, "note")
