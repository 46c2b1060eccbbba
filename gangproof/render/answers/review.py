"""The JSON of ``review``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from gangproof.analysis.diagnosis import Diagnosis
from gangproof.api.review import Reviewed
from gangproof.fixes.report import ProblemJson, fixes_json
from gangproof.render.answers.lint import FINDING
from gangproof.render.answers.placement import PLACEMENT, SNAPSHOT, SnapshotSummary, reasons_json, summarise
from gangproof.render.answers.views import At, View, each, plain
from gangproof.review.build import Review
from gangproof.review.checks import Check
from gangproof.review.difference import Change, Changes
from gangproof.review.placing import Placed
from model.verdict import Verdict


def _no_mapping(check: Check) -> list[dict[str, str]]:
    return []


def _dropped(check: Check) -> list[str]:
    return list(dict.fromkeys(caveat.text for caveat in check.result.caveats))


def _fixes(review: Review) -> list[ProblemJson]:
    return fixes_json(review.fixes) if review.fixes else []


def _diagnoses(review: Review) -> list[Diagnosis]:
    return [waiting.diagnosis for waiting in review.waiting if waiting.diagnosis]


def _snapshot(review: Review) -> SnapshotSummary:
    return summarise(review.placed.cluster, review.placed.greedy, review.caveats)


def _changes(changed: Changes) -> Sequence[Change]:
    return (*changed.effects, *changed.settings)


_COUNTEREXAMPLE = View(
    "Counterexample",
    "A violation, and the steps that lead to it. in_snapshot means that it has already happened.",
    "summary in_snapshot",
    gangs=At("reasons", reasons_json),
    steps=each("steps", View("Step", "A step of a counterexample.", "event gangs nodes text")),
)
_CHECK = View(
    "Check",
    "The verdict of one question. mapping is always empty, and dropped repeats the texts of the caveats.",
    "title result.question result.summary result.by_design result.gangs result.queues result.resources result.caveats",
    At("verdict", Verdict.to_json),
    violations=each("result.violations", _COUNTEREXAMPLE),
    mapping=_no_mapping,
    dropped=_dropped,
)
_NOT_CHECKED = View(
    "NotChecked", "A question that verification does not cover for this system.", "question", reason="summary"
)
_GREEDY = View(
    "Greedy",
    "The scheduler's placement. objective is the weight of the admitted gangs.",
    "policy launched",
    At("greedy", PLACEMENT),
    objective="weight",
)
_BEST = View(
    "Best",
    "The best placement found, and a bound on the weight of any other.",
    "bound gap status method launched",
    At("placement", PLACEMENT),
    objective="objective.weight",
)
_OUTLOOK = View(
    "GangOutlook",
    "Whether waiting helps a pending gang. message is the real scheduler's.",
    "gang outlook advice message",
)
_REVIEW = View(
    "Review",
    "The review of one input. dropped lists the rules that both placements ignore.",
    "subject.title subject.system advisories placed.gap",
    At("placed", Placed.idle_json),
    "placed.dropped placed.refusals cautions subject.warnings",
    At(_snapshot, SNAPSHOT),
    checks=each("checks", _CHECK),
    fixes=_fixes,
    not_checked=each("not_checked", _NOT_CHECKED),
    greedy=At("placed", _GREEDY),
    optimal=At("placed.solution", _BEST),
    findings=each("subject.findings", FINDING),
    outlooks=each(_diagnoses, _OUTLOOK),
)
REVIEW = View(
    "ReviewAnswer",
    "The review of a cluster. For BEFORE and AFTER it is that of AFTER, with the keys before and changes.",
    At("review", _REVIEW),
    At("changes", View("Changes", "", before=At("before", _REVIEW), changes=_changes)),
)


def review_json(review: Review) -> dict[str, Any]:
    """Return the JSON of one review."""
    answer: dict[str, Any] = plain(_REVIEW(review))
    return answer


def changes_json(changed: Changes) -> dict[str, Any]:
    """Return the JSON of a comparison of two reviews."""
    answer: dict[str, Any] = plain(REVIEW(Reviewed(changed.after, changed)))
    return answer
