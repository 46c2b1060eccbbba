"""Turns a review of a cluster into cases. They all pass exactly if the review exits with 0."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.commands.ci.cases import Case, ReportedPlace, Status, Suite
from gangproof.review.build import Review
from gangproof.review.checks import Check
from gangproof.review.difference import Changes
from gangproof.review.loops import loop_ending, loop_title
from gangproof.review.problems import problems
from gangproof.review.result import Reviewed
from model.results.verdict import Outcome

_NO_REGRESSION: Final = {
    "gang": "No gang that was admitted becomes pending.",
    "property": "No property becomes violated.",
    "lint": "No lint rule has more findings than before.",
}


def of_review(result: Reviewed) -> Suite:
    """Return the cases of the checks, or of the regressions if those decide, and one for each input as a whole."""
    review, changes = result.review, result.changes
    if changes and result.fails_on_regression:
        cases = list(_regressions(changes))
    else:
        cases = [*(_check(review, check) for check in review.checks), *_with_more_gangs(review), *_loops(review)]
    if changes:
        cases += [_completeness("before", changes.before), _completeness("after", changes.after)]
    else:
        cases.append(_completeness("review", review))
    subject = " ".join(side.subject.title for side in result.reviews)
    not_checked = (f"'{each.question.title}' is not checked: {each.summary}" for each in review.not_checked)
    return Suite(subject, tuple(cases), tuple(not_checked))


def _check(review: Review, check: Check) -> Case:
    question = check.result.question
    if check.outcome is Outcome.VIOLATED:
        status = Status.FAILED
    elif check.outcome is Outcome.HOLDS or check.has_passed or check.has_no_gangs:
        status = Status.PASSED
    else:
        status = Status.UNKNOWN
    causes = (problem for problem in problems(review) if question in problem.questions)
    return Case(
        name=question.value,
        rule=question.value,
        about=question.claim,
        status=status,
        message=f"{check.title}: {check.word}: {check.summary}",
        places=_places(review, check.result.gangs),
        details="\n\n".join(" ".join([f"{problem.title}.", *problem.why]) for problem in causes),
    )


def _with_more_gangs(review: Review) -> Iterator[Case]:
    """Yield a case for each check that holds now, but is violated when more gangs of the same shapes arrive."""
    for result in review.lasting:
        if result.violations:
            question = result.question
            message = f"{question.title}: violated with more gangs: {result.summary}"
            name = f"{question.value} with more gangs"
            yield Case(name, question.value, question.claim, Status.FAILED, message, _places(review, result.gangs))


def _loops(review: Review) -> Iterator[Case]:
    """The search for loops proves nothing if it finds none, so there is no case that passes."""
    for loop in review.loops:
        yield Case(
            name=f"eviction_loop {' '.join(loop.gangs)}",
            rule="eviction_loop",
            about="Gangs do not evict each other in a loop.",
            status=Status.FAILED,
            message=loop_title(loop),
            places=_places(review, loop.gangs),
            details=loop_ending(loop),
        )


def _regressions(changes: Changes) -> Iterator[Case]:
    """Yield a case for each regression, and one that passes for each kind without any."""
    findings = changes.after.subject.findings
    for kind, about in _NO_REGRESSION.items():
        passed = Case(kind, f"{kind}-regression", about, Status.PASSED, "", ())
        regressions = [change for change in changes.regressions if change.kind == kind]
        if not regressions:
            yield passed
        for change in regressions:
            where = next((finding.where for finding in findings if finding.why == change.why), ())
            places = tuple(map(ReportedPlace.parse, where)) or _places(changes.after, [change.name])
            name = f"{kind} {change.name}"
            message = f"{name}: {change.before} -> {change.after}" + (f": {change.why}" if change.why else "")
            yield replace(passed, name=name, status=Status.FAILED, message=message, places=places)


def _completeness(name: str, review: Review) -> Case:
    if review.placed.refusals:
        status, message = Status.FAILED, "; ".join(review.placed.refusals)
    elif review.decided:
        status, message = Status.PASSED, "decided"
    else:
        status, message = Status.UNKNOWN, "a check or the optimum is undecided"
    about = "Every check and the optimum are decided, and both placements pass validation."
    return Case(name, "review", about, status, f"{name}: {message}", _places(review, ()))


def _places(review: Review, gangs: Sequence[str]) -> tuple[ReportedPlace, ...]:
    """Return where the gangs are defined. A drawn gang is in no file, so the first file of the input stands for it."""
    subject = review.subject
    known = tuple(ReportedPlace.parse(subject.gang_places[gang]) for gang in gangs if gang in subject.gang_places)
    return known or (ReportedPlace(subject.files[0] if subject.files else subject.title),)
