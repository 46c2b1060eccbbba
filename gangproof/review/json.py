"""The JSON of ``review``."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TypedDict

from gangproof.analysis.diagnosis import Diagnosis
from gangproof.output.json_views import DIAGNOSTICS, At, Key, View, each
from gangproof.placements.compare.new_nodes import Launches
from gangproof.placements.compare.stranding_json import STRANDED, Stranded, stranded
from gangproof.placements.json import PLACEMENT, SNAPSHOT, SnapshotSummary, reasons_json, summarise
from gangproof.placements.wording.placement import VALIDATION_KEY
from gangproof.review.actions import Action, actions
from gangproof.review.build import Review
from gangproof.review.difference import Change, Changes
from gangproof.review.draws.results import TriedSetting
from gangproof.review.fixes.report import file_stems, without_fix
from gangproof.review.fixes.results import Fix, Fixes, Problem
from gangproof.review.instructions import Instructions
from gangproof.review.lint.answer import FINDING
from gangproof.review.placing import Placed
from model.results.verdict import Verdict


@dataclass(frozen=True, slots=True)
class _NamedFix:
    name: str
    fix: Fix


@dataclass(frozen=True, slots=True)
class _NamedProblem:
    problem: Problem
    alternatives: tuple[_NamedFix, ...]
    likely: tuple[_NamedFix, ...]
    suggestions: tuple[_NamedFix, ...]


@dataclass(frozen=True, slots=True)
class Rejected:
    """A candidate that does not resolve the problem, and why."""

    change: str
    reason: str


def _problems(review: Review) -> list[_NamedProblem]:
    return _named(review.fixes or Fixes())


def _named(fixes: Fixes) -> list[_NamedProblem]:
    found, stems = [], file_stems(fixes)
    for own in fixes.problems:
        every = tuple(_NamedFix(stems[fix.changes], fix) for fix in own.offered)
        verified, tried = len(own.fixes), len(own.fixes) + len(own.likely)
        found.append(_NamedProblem(own, every[:verified], every[verified:tried], every[tried:]))
    return found


def _actions(review: Review) -> list[Action]:
    return list(actions(review))


def _verdicts(own: _NamedFix) -> dict[str, str]:
    return {question.value: after.value for question, _, after in own.fix.verdicts}


def _steps(own: _NamedFix) -> list[str]:
    return Instructions(stem=own.name, steps=own.fix.steps).step_texts()


def _rejected(own: _NamedProblem) -> list[Rejected]:
    return [Rejected(*pair) for pair in own.problem.rejected]


def _why_none(own: _NamedProblem) -> str | None:
    return None if own.alternatives else without_fix(own.problem)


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
_LASTING = View(
    "Lasting",
    "Whether a verdict that holds still does when any number of gangs of the same shapes keep arriving.",
    "question verdict summary",
    violations=each("violations", _COUNTEREXAMPLE),
)
_FIX = View(
    "Fix",
    "A verified fix. name is the stem of its files, verdicts are those that it changes, and steps are its commands.",
    "name fix.changes fix.gains fix.unblocks fix.loses fix.at_risk fix.undecided fix.risk fix.lasts_for",
    "fix.cautions fix.may_time_out fix.still_pending fix.deleted_pods fix.prices fix.provided",
    verdicts=_verdicts,
    steps=_steps,
    lasting=At("fix.lasting", _LASTING),
)
_LIKELY_FIX = View(
    "LikelyFix",
    "A fix that is not proved. The keys of a verified fix have only what is proved, and the likely ones the rest.",
    At("", _FIX),
    "fix.likely_holds fix.likely_starts fix.orders_tried",
)
_SUGGESTION = View(
    "Suggestion",
    "A change that is not verified. It helps only if its assumptions about new nodes are true.",
    "name fix.changes fix.assumptions fix.loses fix.risk fix.cautions fix.still_pending fix.deleted_pods fix.prices",
    steps=_steps,
)
_PROBLEM = View(
    "Problem",
    "A violated check or a pending gang, with its fixes. complete is false if the search ran out of time.",
    "problem.gangs problem.complete problem.only_waits problem.untried",
    check="problem.question",
    alternatives=each("alternatives", _FIX),
    likely_alternatives=each("likely", _LIKELY_FIX),
    suggestions=each("suggestions", _SUGGESTION),
    why_none=_why_none,
    rejected=_rejected,
)
_ACTION = View(
    "Action",
    "A problem to act on. idle is the amount of resource that it leaves unused, in thousandths of a GPU or CPU.",
    "title cause gangs is_present resource idle",
)
_CHECK = View(
    "Check",
    "The verdict of one question.\nlikely is set if the verdict is unknown only because not every order was tried.",
    "title result.question result.summary result.by_design result.gangs result.queues result.resources result.caveats",
    "result.depends_on_order result.after_timeouts result.likely is_drawn has_passed",
    At("verdict", Verdict.to_json),
    violations=each("result.violations", _COUNTEREXAMPLE),
)
_NOT_CHECKED = View(
    "NotChecked", "A question that verification does not cover for this system.", "question", reason="summary"
)
_GREEDY = View(
    "Greedy",
    "The scheduler's placement. objective is the weight of the admitted gangs.",
    "policy launched after_timeouts",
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
    "gang outlook advice message depends_on_order after_timeouts holders is_sampled owner likely orders_tried",
    "provided",
)


class LaunchesJson(TypedDict):
    """What Ray's autoscaler and the optimum launch, and about what the input says too little."""

    greedy: Launches
    optimal: Launches
    doubts: Mapping[str, str]


def _launches(review: Review) -> LaunchesJson | None:
    ray = review.placed.ray
    return None if ray is None else {"greedy": ray.launches, "optimal": ray.best_launches, "doubts": ray.doubts}


def _stranded(review: Review) -> Stranded | None:
    placed = review.placed
    return stranded(placed.compared, placed.result) if placed.compared and placed.result else None


def _setting_steps(setting: TriedSetting) -> list[str]:
    return setting.instructions.step_texts()


_SETTING = View(
    "TriedSetting",
    "Changes of the configuration, tried with new draws. remaining is what one of those still shows, or empty.\n"
    "stopped lists the ordinary work that no longer starts, and waits has the change in its waiting time.",
    "changes prices cautions tried undecided remaining stopped waits instructions.diff",
    steps=_setting_steps,
)
_BREAKING = View(
    "Breaking",
    "The smallest workload that was found with the worst flaw, which is a question or eviction_loop.\n"
    "timeout_seconds is null unless a timeout ends the deadlock or the wait.",
    "flaw summary timeout_seconds timeout_name gangs",
    setting=At("settings.found", _SETTING),
    refuted=each("settings.refuted", _SETTING),
    settings_timed_out="settings.timed_out",
    settings_gave_up="settings.gave_up",
    untried="settings.untried",
    workaround="settings.workaround",
)
_DRAWS = View(
    "Draws",
    "The test with drawn workloads. passed is no proof, so it leaves the verdict of each check unknown.",
    "outcome seed tried kind undecided unreached refused_requests why_unknown",
    admitting_setting=At("admitting_setting", _SETTING),
    breaking=At("breaking", _BREAKING),
)
_REVIEW = View(
    "Review",
    "The review of one input. dropped lists the rules that both placements ignore.\n"
    "workload has the manifests of the drawn gangs that break the configuration.",
    "subject.title subject.system subject.release advisories placed.gap",
    At("placed", Placed.idle_json),
    "placed.dropped placed.refusals cautions subject.warnings samples loops",
    Key(DIAGNOSTICS.name, DIAGNOSTICS.description, At("subject", DIAGNOSTICS)),
    Key(VALIDATION_KEY.name, VALIDATION_KEY.description, "subject.has_unapplied_manifests"),
    At(_snapshot, SNAPSHOT),
    checks=each("checks", _CHECK),
    launches=_launches,
    stranded=At(_stranded, STRANDED),
    fixes=each(_problems, _PROBLEM),
    lasting=each("lasting", _LASTING),
    actions=each(_actions, _ACTION),
    not_checked=each("not_checked", _NOT_CHECKED),
    greedy=At("placed", _GREEDY),
    optimal=At("placed.solution", _BEST),
    findings=each("subject.findings", FINDING),
    outlooks=each(_diagnoses, _OUTLOOK),
    draws=At("draws", _DRAWS),
    workload="workload",
)
REVIEW = View(
    "ReviewAnswer",
    "The review of a cluster. For BEFORE and AFTER it is that of AFTER, with the keys before and changes.",
    At("review", _REVIEW),
    At("changes", View("Changes", "", before=At("before", _REVIEW), changes=_changes)),
)
