"""The few things to act on, each with its cause, evidence and fixes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.verification import Question
from gangproof.fixes import Problem
from gangproof.review.build import Review
from reference.cluster import ReasonCode

_EXAMPLES: Final = 2
_TITLES: Final = {
    Question.DEADLOCK: ("Gangs can deadlock", "Gangs are deadlocked"),
    Question.BELOW_MINIMUM: ("A gang can fall below its minimum", "A gang is below its minimum"),
    Question.QUOTA: ("A quota can be exceeded", "A quota is not honoured"),
    Question.NEVER_STARTS: ("A gang can wait forever", "A gang cannot start"),
}
"""For a possible run, and for the snapshot itself."""


@dataclass(frozen=True, slots=True)
class Action:
    """A violated check, or the gangs that are pending for one cause. ``anchor`` leads to the details."""

    title: str
    cause: str
    evidence: Sequence[str]
    anchor: str
    problem: Problem | None
    """None if no fix was searched for."""


def actions(review: Review) -> Iterator[Action]:
    """Yield violations first, then the causes that waiting does not remove, then the others."""
    problems = {each.question or each.name: each for each in review.fixes.problems} if review.fixes else {}
    covered: set[str] = set()
    for number, check in enumerate(review.checks, 1):
        if (violations := check.result.violations) and not check.repeats(review.checks[: number - 1]):
            first = violations[0]
            evidence = [f"{gang}: {reason}" for gang, reason in first.reasons.items()][:_EXAMPLES]
            covered.update(check.result.gangs)
            yield Action(
                _TITLES[check.result.question][first.in_snapshot],
                check.summary,
                evidence,
                f"check-{number}",
                problems.get(check.result.question),
            )
    groups: dict[tuple[Outlook, ReasonCode], list[Diagnosis]] = {}
    for row in review.waiting:
        if row.diagnosis is not None and row.gang.name not in covered:
            groups.setdefault((row.diagnosis.outlook, row.diagnosis.reason.code), []).append(row.diagnosis)
    for (_, code), own in sorted(groups.items(), key=lambda each: (each[0][0] is Outlook.WAIT, -len(each[1]))):
        shown = next((each for each in own if each.gang in problems and problems[each.gang].fixes), own[0])
        evidence = [
            f"Will waiting help? {shown.advice}",
            *([f"The real scheduler says: {shown.message}"] if shown.message else []),
        ]
        title = f"{len(own):,} pending: {code.value.replace('_', ' ')}"
        yield Action(
            title,
            f"{'for example, ' * (len(own) > 1)}{shown.gang}: {shown.reason}",
            evidence,
            "gangs",
            problems.get(shown.gang),
        )
