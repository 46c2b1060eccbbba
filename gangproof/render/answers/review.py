"""The JSON of ``review``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fractions import Fraction
from typing import Any, TypedDict, cast

from gangproof.api.review import Reviewed
from gangproof.fixes.report import ProblemJson, fixes_json
from gangproof.render.answers.lint import FindingJson, findings_json
from gangproof.render.answers.placement import (
    PendingJson,
    PlacementJson,
    SnapshotJson,
    pending_json,
    placement_json,
    snapshot_json,
)
from gangproof.render.answers.plain import plain
from gangproof.render.gap import GapJson
from gangproof.review.advisories import Advisory
from gangproof.review.build import Review
from gangproof.review.checks import Check
from gangproof.review.difference import Change, Changes
from model.json_types import VerdictJson
from reference.cluster import Caveat
from reference.manifests import System
from solver_placement import Status
from solver_placement.explain import Outlook
from solver_placement.verification import Question


class EventJson(TypedDict):
    """A step of a counterexample: arrive, enqueue, bind, evict, finish or timeout."""

    event: str
    gangs: Sequence[str]
    nodes: Sequence[str]
    text: str


class CounterexampleJson(TypedDict):
    """A violation, and the steps that lead to it. in_snapshot means that it has already happened."""

    summary: str
    in_snapshot: bool
    gangs: list[PendingJson]
    steps: list[EventJson]


class CheckJson(VerdictJson):
    """The verdict of one question. mapping is always empty, and dropped repeats the texts of the caveats."""

    title: str
    question: Question
    summary: str
    by_design: bool
    gangs: Sequence[str]
    queues: Sequence[str]
    resources: Sequence[str]
    violations: list[CounterexampleJson]
    caveats: Sequence[Caveat]
    mapping: list[dict[str, str]]
    dropped: list[str]


def _check(check: Check) -> CheckJson:
    result = check.result
    return {
        "title": check.title,
        "question": result.question,
        "summary": result.summary,
        "by_design": result.by_design,
        "gangs": result.gangs,
        "queues": result.queues,
        "resources": result.resources,
        "violations": [
            {
                "summary": each.summary,
                "in_snapshot": each.in_snapshot,
                "gangs": [pending_json(*reason) for reason in each.reasons.items()],
                "steps": [
                    {"event": s.event.value, "gangs": s.gangs, "nodes": s.nodes, "text": s.text} for s in each.steps
                ],
            }
            for each in result.violations
        ],
        "caveats": result.caveats,
        "mapping": [],
        "dropped": list(dict.fromkeys(each.text for each in result.caveats)),
        **check.verdict.to_json(),
    }


class NotCheckedJson(TypedDict):
    """A question that verification does not cover for this system."""

    question: Question
    reason: str


class GreedyJson(PlacementJson):
    """The scheduler's placement. objective is the weight of the admitted gangs."""

    policy: str
    objective: int
    launched: Mapping[str, int]


class BestJson(PlacementJson):
    """The best placement found, and a bound on the weight of any other."""

    objective: int
    bound: int
    gap: Fraction
    status: Status
    method: str
    launched: Mapping[str, int]


class OutlookJson(TypedDict):
    """Whether waiting helps a pending gang. message is the real scheduler's."""

    gang: str
    outlook: Outlook
    advice: str
    message: str


class ReviewJson(SnapshotJson, GapJson):
    """The review of one input. dropped lists the rules that both placements ignore."""

    title: str
    system: System
    checks: list[CheckJson]
    fixes: list[ProblemJson]
    not_checked: list[NotCheckedJson]
    advisories: Sequence[Advisory]
    greedy: GreedyJson
    optimal: BestJson
    gap: Fraction
    findings: list[FindingJson]
    dropped: Sequence[str]
    refusals: Sequence[str]
    cautions: Sequence[str]
    warnings: Sequence[str]
    outlooks: list[OutlookJson]


class ReviewAnswer(ReviewJson, total=False):
    """The review of a cluster. For BEFORE and AFTER it is that of AFTER, with the keys before and changes."""

    before: ReviewJson
    changes: Sequence[Change]


def review_answer(result: Reviewed) -> ReviewAnswer:
    """Write the answer of ``review``."""
    if (changed := result.changes) is None:
        return cast(ReviewAnswer, _review(result.review))
    return {
        **_review(changed.after),
        "before": _review(changed.before),
        "changes": (*changed.effects, *changed.settings),
    }


def review_json(review: Review) -> dict[str, Any]:
    """Return the JSON of one review."""
    answer: dict[str, Any] = plain(_review(review))
    return answer


def changes_json(changed: Changes) -> dict[str, Any]:
    """Return the JSON of a comparison of two reviews."""
    answer: dict[str, Any] = plain(review_answer(Reviewed(changed.after, changed)))
    return answer


def _review(review: Review) -> ReviewJson:
    subject, placed, best = review.subject, review.placed, review.placed.solution
    return {
        "title": subject.title,
        "system": subject.system,
        "checks": list(map(_check, review.checks)),
        "fixes": fixes_json(review.fixes) if review.fixes else [],
        "not_checked": [{"question": each.question, "reason": each.summary} for each in review.not_checked],
        "advisories": review.advisories,
        "greedy": {
            "policy": placed.policy,
            "objective": placed.weight,
            "launched": placed.launched,
            **placement_json(placed.greedy),
        },
        "optimal": {
            "objective": best.objective.weight,
            "bound": best.bound,
            "gap": best.gap,
            "status": best.status,
            "method": best.method,
            "launched": best.launched,
            **placement_json(best.placement),
        },
        "gap": placed.gap,
        **placed.idle_json(),
        "findings": findings_json(subject.findings),
        "dropped": placed.dropped,
        "refusals": placed.refusals,
        "cautions": review.cautions,
        "warnings": subject.warnings,
        "outlooks": [
            {"gang": found.gang, "outlook": found.outlook, "advice": found.advice, "message": found.message}
            for each in review.waiting
            if (found := each.diagnosis)
        ],
        **snapshot_json(placed.cluster, placed.greedy, review.caveats),
    }
