"""The evidence of a review, for ``--verbose``."""

from collections.abc import Callable, Iterator, Sequence

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.output.document import Block, Hint, Lines, Status, Table
from gangproof.placements.compare.answer.moves import plan_details
from gangproof.placements.wording.placement import caveat_list, incomplete_gangs
from gangproof.review.build import Review
from gangproof.review.messages import evidence
from gangproof.review.summary import lasting_summary, verdict_rows
from reference.manifests.assembly.gangs import WEIGHT

LINES = 10
"""The most gangs or changes that the terminal lists."""
_SHORT = 80
"""A reason up to this long is repeated instead of referred to."""
_TERMS = (
    f"The weight counts admitted gangs, each as 1 unless it has the annotation {WEIGHT}. "
    "The bound is a weight that no placement can beat, and the gap is the distance to it. The best placement ignores "
    "queue order and fair shares."
)

_Line = Callable[[str, str], str]
"""Turns a gang and a reason into an item of a list."""


def details(review: Review) -> Iterator[Block]:
    """Yield the reason for each verdict, the evidence of each violation, the pending gangs and the caveats."""
    placed, line = review.placed, _without_repeated_causes(review)
    rows = [
        (row.question, Status(row.answer) if row.answer.isupper() else row.answer, row.more)
        for row in verdict_rows(review)
    ]
    yield Table(("question", "answer", "detail"), rows)
    yield lasting_summary(review)
    yield from _violations(review, line)
    if pending := list(_pending(review, line)):
        yield Lines([f"Pending under {placed.policy}:", first_lines(pending)])
    yield first_lines(placed.loss_lines)
    yield from plan_details(placed.plan)
    yield first_lines(list(_notes(review)))
    yield from incomplete_gangs(placed.cluster, placed.greedy)
    yield caveat_list([caveat for caveat in review.caveats if caveat.text not in review.cautions])


def first_lines(lines: Sequence[str]) -> Lines:
    """Return the first of these paragraphs, and the number of the others."""
    rest = Hint(f"... and {len(lines) - LINES} more", command="To list them all, add --json")
    return Lines([*lines[:LINES], rest] if len(lines) > LINES else lines)


def _without_repeated_causes(review: Review) -> _Line:
    """Print the scheduler's reason for a gang only once, unless another has been printed since."""
    is_last: dict[str, bool] = {}
    diagnosed = {row.gang.name: row.diagnosis.reason for row in review.waiting if row.diagnosis}
    causes = {**review.placed.greedy.pending, **diagnosed}

    def line(gang: str, why: str) -> str:
        cause = causes.get(gang, "")
        was_last, is_last[gang] = is_last.get(gang), len(cause) > _SHORT and cause in why
        return f"- {gang}: {why.replace(cause, 'cause as above') if was_last and is_last[gang] else why}"

    return line


def _violations(review: Review, line: _Line) -> Iterator[Block]:
    for number, check in enumerate(review.checks):
        if (earlier := check.repeats(review.checks[:number])) is not None:
            yield f"Violation of '{check.title}': as for '{earlier.title}'."
            continue
        violations = check.result.violations
        reasons = [pair for violation in violations for pair in violation.reasons.items()]
        lines = [line(*pair) if i < LINES else "" for i, pair in enumerate(reasons)]
        lines += [f"- {violation.summary}" for violation in violations if not violation.reasons]
        if lines:
            yield Lines([f"Violation of '{check.title}':", first_lines(lines)])


def _pending(review: Review, line: _Line) -> Iterator[str]:
    for row in review.waiting:
        gang, is_admitted = row.diagnosis, row.gang.name in review.placed.greedy.admitted
        if gang and (not is_admitted or review.placed.run is None or _is_reported(gang)):
            reported = evidence(gang) if _is_reported(gang) else []
            yield " ".join([f"{line(row.gang.name, gang.reason)}. Will waiting help? {gang.advice}", *reported])
        elif not is_admitted:
            yield line(row.gang.name, row.greedy)


def _is_reported(gang: Diagnosis) -> bool:
    """Without an answer of ours, the real scheduler's message is the best evidence."""
    return gang.outlook is Outlook.UNKNOWN and bool(gang.message)


def _notes(review: Review) -> Iterator[str]:
    placed = review.placed
    if placed.gap and placed.result:
        yield f"{placed.gap_text} {_TERMS}"
    elif (not placed.gap and placed.may_lose) or (placed.ray is not None and placed.falls_short):
        yield placed.gap_text
    yield from (f"caution: {caution}" for caution in review.cautions)
    yield from (f"known risk for {advisory}" for advisory in review.advisories)
