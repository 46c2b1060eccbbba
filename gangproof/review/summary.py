"""A review in short: its verdict table, for the page and the terminal; and its JSON."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass
from typing import Any

from gangproof.answers import fraction_json, percent, placement_json
from gangproof.linting import SOURCES
from gangproof.output import paragraph, table
from gangproof.review.build import Check, Review
from gangproof.review.difference import Changes
from model.display import counted
from model.verdict import Outcome
from solver_placement import Status

LINES = 10
"""The terminal shows so many gangs or changes, and counts the rest."""


@dataclass(frozen=True, slots=True)
class Answer:
    """A row of the verdict table. ``tone`` is how good it is, None for neutral; ``anchor`` where the page has more."""

    question: str
    answer: str
    more: str
    tone: Outcome | None
    anchor: str


def answers(review: Review) -> Iterator[Answer]:
    """Design, greedy, optimal, lint."""
    for number, check in enumerate(review.checks, 1):
        outcome = check.outcome
        yield Answer(f"design, {check.abstraction.title}", outcome.name, _found(check), outcome, f"check-{number}")
    placed, best = review.placed, review.placed.solution
    gangs = counted(len(placed.cluster.applications), "gang")
    more = f"weight {placed.weight}, gap {percent(placed.gap)}{_launches(placed.launched)}"
    tone = (
        Outcome.VIOLATED if placed.falls_short or placed.refusals else Outcome.UNKNOWN if placed.gap else Outcome.HOLDS
    )
    yield Answer(f"greedy ({placed.policy})", f"{len(placed.greedy.admitted):,} of {gangs}", more, tone, "placements")
    more = f"weight {best.objective.weight} of at most {best.bound}, {best.status.value}{_launches(best.launched)}"
    name, doubt = ("optimal", None) if best.status is Status.OPTIMAL else ("best found", Outcome.UNKNOWN)
    yield Answer(name, f"{len(best.placement.admitted):,} of {gangs}", more, doubt, "placements")
    findings = review.subject.findings
    rules = ", ".join(dict.fromkeys(each.rule.value for each in findings))
    tone = Outcome.VIOLATED if findings else Outcome.HOLDS
    yield Answer("lint", counted(len(findings), "finding"), rules, tone, "lint")


def _launches(launched: Mapping[str, int]) -> str:
    return "; launches " + ", ".join(f"{count} {name}" for name, count in launched.items()) if launched else ""


def _found(check: Check) -> str:
    verdict = check.verdict
    if violated := check.counterexamples:
        found = f"{violated[0].name} is violated" + (f", and {len(violated) - 1} more" if violated[1:] else "")
    elif verdict.outcome is Outcome.UNKNOWN:
        found = verdict.coverage.budget or "not every property is decided"
    elif check.unreached:
        found = f"no violation; never happens here: {', '.join(check.unreached).replace('_', ' ')}"
    else:
        idle = sum(p.outcome is Outcome.VACUOUS for p in verdict.properties)
        found = f"{len(verdict.properties) - idle} properties" + (f", {idle} more not applicable" if idle else "")
    return f"{found}; {check.abstraction.covers}, {verdict.coverage.distinct_states:,} states"


def review_text(review: Review) -> str:
    """Verdicts, placements and gap."""
    parts = [table(["question", "answer", "more"], [(a.question, a.answer, a.more) for a in answers(review)])]
    waiting = [f"{w.gang.name} ({w.gang.queue}): greedy: {w.greedy}; optimal: {w.optimal}" for w in review.waiting]
    return "\n".join([*parts, *_some(waiting), *_some([f"caution: {each}" for each in review.cautions])])


def changes_text(changed: Changes) -> str:
    """What was changed, and what follows from it."""
    parts = [f"{counted(len(changed.settings), 'difference')} in the input"]
    parts += _some([f"- {c.name}: {c.before} -> {c.after}" for c in changed.settings])
    parts.append(f"{counted(len(changed.effects), 'effect')}, {counted(len(changed.regressions), 'regression')}")
    parts += _some(
        [
            f"{'!' if c.regression else '-'} {c.kind} {c.name}: {c.before} -> {c.after}"
            + (f": {c.why}" if c.why and c.kind != "property" else "")
            for c in changed.effects
        ]
    )
    for side, review in (("before", changed.before), ("after", changed.after)):
        undecided = [] if review.decided else ["a check or the optimum is undecided"]
        parts += _some([f"caution, {side}: {each}" for each in (*undecided, *review.cautions)])
    return "\n".join(parts)


def _some(lines: list[str]) -> list[str]:
    rest = [f"... and {len(lines) - LINES} more; --json has them all"] if len(lines) > LINES else []
    return [paragraph(line, indent="  ") for line in lines[:LINES]] + rest


def review_json(review: Review) -> dict[str, Any]:
    """As ``schemas/review.json`` says."""
    subject, placed, best = review.subject, review.placed, review.placed.solution
    return {
        "title": subject.title,
        "system": subject.system.value,
        "checks": [
            {
                "title": check.abstraction.title,
                "mapping": [{"cluster": here, "spec": there} for here, there in check.abstraction.mapping],
                "dropped": list(check.abstraction.dropped),
                **check.verdict.to_json(),
                "verdict": check.outcome.value,
            }
            for check in review.checks
        ],
        "greedy": {
            "policy": placed.policy,
            "objective": placed.weight,
            "launched": dict(placed.launched),
            **placement_json(placed.greedy),
        },
        "optimal": {
            "objective": best.objective.weight,
            "bound": best.bound,
            "gap": fraction_json(best.gap),
            "status": best.status.value,
            "method": best.method,
            "launched": dict(best.launched),
            **placement_json(best.placement),
        },
        "gap": fraction_json(placed.gap),
        "findings": [
            {"rule": f.rule.value, "where": list(f.where), "why": f.why, "source": SOURCES[f.rule]}
            for f in subject.findings
        ],
        "dropped": list(placed.dropped),
        "refusals": list(placed.refusals),
        "cautions": list(review.cautions),
        "warnings": list(subject.warnings),
    }


def changes_json(changed: Changes) -> dict[str, Any]:
    """The review of AFTER, with that of BEFORE in ``before`` and what differs in ``changes``."""
    found = [asdict(each) for each in (*changed.effects, *changed.settings)]
    return {**review_json(changed.after), "before": review_json(changed.before), "changes": found}
