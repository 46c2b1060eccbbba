"""Build a review: verify the cluster, compare its scheduler with the optimum, and diagnose the pending gangs."""

from __future__ import annotations

import os
import pkgutil
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from gangproof.analysis.diagnosis import BLOCKED, Diagnosis, Outlook, Prospects, prospects
from gangproof.analysis.editing.source import Source
from gangproof.analysis.eviction_loops import EvictionLoop, eviction_loops
from gangproof.analysis.lasting import lasting
from gangproof.analysis.profiles.registry import default_policy, stand_in_caveats
from gangproof.analysis.samples import PoolSamples
from gangproof.analysis.start_status import doubts_of
from gangproof.analysis.verification import Question, Result, Verdict, Verification, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import time_left, time_share
from gangproof.review.advisories import Advisory, advisories
from gangproof.review.checks import Check
from gangproof.review.draws.results import Draws, DrawsOutcome
from gangproof.review.fixes.results import Fixes
from gangproof.review.placing import MAX_DETAILED_NODES, Placed, place
from gangproof.review.subject import Subject, read
from gangproof.systems.remedies.scope import is_small
from model.results.verdict import Outcome
from reference.cluster import Application, Caveat, Cluster
from reference.cluster.features import RULES, features
from reference.cluster.reasons import CaveatCode
from reference.dynamics.shared_cycles import sharing_cycles
from reference.manifests import System

if TYPE_CHECKING:
    from gangproof.systems.ray.demand import RayAnalysis

PROBLEM_CAVEATS = (CaveatCode.POD_LOSS, CaveatCode.LOST_WORK)
"""A review lists these among its problems."""
QUICK_FIX_SECONDS = 20.0
MAX_EXPLAINED = 5
"""The number of pending gangs, oldest first, that get corrections."""


@dataclass(frozen=True, slots=True)
class ReviewLimits:
    """The seconds and states of each verification search, and the solver's seconds."""

    check_seconds: float = 30.0
    max_states: int = 20_000_000
    place_seconds: float = 60.0


@dataclass(frozen=True, slots=True)
class Waiting:
    """A gang that the scheduler or the optimum leaves pending. ``greedy`` and ``optimal`` are reasons or "admitted"."""

    gang: Application
    greedy: str
    optimal: str
    corrections: tuple[str, ...]
    """Each would make it fit beside the gangs that the scheduler admits."""
    diagnosis: Diagnosis | None = None


@dataclass(frozen=True, slots=True, repr=False)
class Review:
    """The content of the page. ``cautions`` concern the review as a whole."""

    subject: Subject
    checks: tuple[Check, ...]
    placed: Placed
    waiting: tuple[Waiting, ...]
    cautions: tuple[str, ...]
    not_checked: tuple[Result, ...] = ()
    """The questions that verification does not cover for this system."""
    advisories: tuple[Advisory, ...] = ()
    caveats: tuple[Caveat, ...] = ()
    """The caveats of the input, the placements and all checks."""
    fixes: Fixes | None = None
    """Set by ``with_fixes``."""
    lasting: tuple[Result, ...] = ()
    """For each check that holds, whether it still does when more gangs of the same shapes arrive."""
    is_own: bool = False
    """Whether the gangs are diagnosed under the cluster's own scheduler."""
    samples: tuple[PoolSamples, ...] = ()
    """For the pools with undecided gangs, who was left waiting or evicted in sample runs."""
    timeout: str = ""
    """In a comparison: why a search ran out of time. That may hide a regression."""
    loops: tuple[EvictionLoop, ...] = ()
    draws: Draws | None = None
    """Set by ``with_draws``, which also adds its violations to ``checks`` and ``loops``."""
    may_miss_loops: bool = False
    """Whether the search for eviction loops gave up."""
    uncertain_gangs: tuple[str, ...] = ()
    """In a comparison: the gangs that may be worse off than before, although no effect shows it."""

    @property
    def decided(self) -> bool:
        """Whether every check has an answer and the optimum is proved, and nothing may hide a regression."""
        if self.timeout or self.uncertain_gangs or self.may_miss_loops:
            return False
        if self.draws and self.draws.outcome is DrawsOutcome.UNKNOWN:
            return False
        return self.placed.proven and all(
            check.is_drawn or check.has_no_gangs or check.outcome is not Outcome.UNKNOWN for check in self.checks
        )

    @property
    def workload(self) -> list[dict[str, Any]]:
        """The manifests of the drawn workload that breaks the configuration, if one does."""
        return list(self.draws.breaking.manifests) if self.draws and self.draws.breaking else []

    @property
    def diagnoses(self) -> list[Diagnosis]:
        """The cause and the outlook of each pending gang."""
        return [row.diagnosis for row in self.waiting if row.diagnosis]

    def __repr__(self) -> str:
        return f"<Review of {self.subject.title}>"

    def _repr_html_(self) -> str:
        html: str = pkgutil.resolve_name("gangproof.review.result:review_html")(self)  # which imports this module
        return html


def review(
    *paths: str | Path,
    system: str | None = None,
    policy: str | None = None,
    budget: ReviewLimits | None = None,
    options: Mapping[str, object] | None = None,
    objectives: Sequence[str] = (),
) -> Review:
    """Review the cluster in these files and directories.

    ``system`` and ``policy`` default to those of the files. ``policy``, its ``options`` and the ``objectives`` apply to
    the placements only. Raises InputError for bad input, and ValueError for an unknown system.
    """
    subject = read([str(path) for path in paths], System(system) if system else None)
    return build(subject, policy, budget, options=options, objectives=objectives)


@sharing_cycles()
def build(
    subject: Subject,
    policy: str | None = None,
    budget: ReviewLimits | None = None,
    *,
    options: Mapping[str, object] | None = None,
    objectives: Sequence[str] = (),
    analysis: Analysis | None = None,
) -> Review:
    """Review an input that is already loaded. ``analysis`` is one of it under this policy, if the caller has that."""
    budget, system, question = budget or ReviewLimits(), subject.system.value, subject.question
    if isinstance(question, Cluster):
        question = replace(question, system=system)
    placed = place(question, policy, min(budget.place_seconds, time_left() / 2), options, objectives)
    cluster = question if isinstance(question, Cluster) else placed.cluster
    if isinstance(question, Cluster):
        if analysis is None or analysis.policy != placed.policy:  # YuniKorn's, if the input names no scheduler
            analysis = Analysis(question, placed.policy, options, placed.run)
        verified, diagnoses, found = _analysed(question, placed, budget, options, analysis)
        loop_doubts = analysis.loop_doubts if found else ()
        loops = eviction_loops(analysis) if found else ()
        placed = _with_searched_doubts(placed, diagnoses) if placed.policy == verified.policy else placed
        waiting = tuple(_waiting(cluster, placed, budget, diagnoses))
    else:
        from gangproof.systems.ray.demand import RayAnalysis
        from gangproof.systems.ray.verdicts import verify_ray

        ray, found = RayAnalysis(question, min(budget.check_seconds, time_left())), None
        loops, loop_doubts = (), ()
        verified, waiting = verify_ray(ray, subject.caveats), tuple(_waiting_in_ray(ray, placed, budget))
    results = verified.results
    checks = tuple(Check(each, cluster, system) for each in results if each.verdict is not Verdict.NOT_CHECKED)
    is_same_policy = not options and placed.policy == verified.policy
    caveats = (each for check in checks for each in check.result.caveats)
    losses = [each for each in found.caveats if each.code in PROBLEM_CAVEATS] if found else []
    return Review(
        subject,
        checks,
        placed,
        waiting,
        tuple(_cautions(cluster, placed, verified, has_checks=bool(checks), is_same_policy=is_same_policy)),
        tuple(each for each in verified.results if each.verdict is Verdict.NOT_CHECKED),
        advisories(subject),
        tuple(dict.fromkeys((*loop_doubts, *caveats, *placed.caveats, *subject.caveats, *losses))),
        lasting=lasting(cluster, results, time_limit=budget.check_seconds / 10) if cluster is question else (),
        is_own=is_same_policy and not placed.refusals,
        samples=found.samples if found else (),
        loops=loops,
        may_miss_loops=bool(loop_doubts),
    )


def _cautions(
    cluster: Cluster, placed: Placed, verified: Verification, *, has_checks: bool, is_same_policy: bool
) -> Iterator[str]:
    yield from placed.cautions
    yield from (each.text for each in stand_in_caveats(cluster, placed.policy))
    if not has_checks:  # otherwise each check shows them
        yield from (each.text for each in cluster.caveats if not each.gang)
    elif not is_same_policy:
        yield f"the checks use {verified.policy} as configured in the input, whatever the policy and options"


def with_fixes(
    review: Review,
    *,
    time_limit: float = 60.0,
    quick: bool = False,
    gangs: Sequence[str] = (),
    skip_waiting: bool = False,
) -> Review:
    """Return the review with verified fixes. The arguments are those of ``fixes_of``.

    ``quick`` looks for one fix of each violation, in small clusters only.
    """
    subject = review.subject
    if not isinstance(subject.question, Cluster) or not subject.inputs:
        return replace(review, fixes=Fixes())
    own_checks = [check for check in review.checks if not check.is_drawn]
    if quick:
        if not is_small(subject.question) or not any(check.result.violations for check in own_checks):
            return review
        time_limit = min(time_limit, QUICK_FIX_SECONDS)
    from gangproof.review.fixes.search import fixes_of

    try:
        source = Source.read(subject.inputs, subject.system)
        known = [check.result for check in own_checks if check.cluster == source.cluster]
        pending = [each.diagnosis for each in review.waiting if each.diagnosis] if known and review.is_own else None
        found = fixes_of(
            source,
            time_limit=time_limit,
            quick=quick,
            gangs=gangs,
            skip_waiting=skip_waiting,
            known=known,
            pending=pending,
        )
    except Exception as error:
        if not quick or os.environ.get("GANGPROOF_DEBUG"):
            raise
        # Nobody asked for this search, so its failure must not cost the verdicts.
        text = f"the search for fixes failed with a bug in gangproof ({error!r}); GANGPROOF_DEBUG=1 shows where"
        return replace(review, cautions=(*review.cautions, text))
    return replace(review, fixes=found)


def _analysed(
    cluster: Cluster, placed: Placed, budget: ReviewLimits, options: Mapping[str, object] | None, analysis: Analysis
) -> tuple[Verification, dict[str, Diagnosis], Prospects | None]:
    """Return the verdicts under the cluster's own scheduler, and the diagnoses under the policy that was placed."""
    seconds = budget.check_seconds
    is_own = not options and placed.policy == default_policy(cluster)
    with time_share(3 / 4):
        verified = verify(
            cluster, time_limit=seconds, max_states=budget.max_states, analysis=analysis if is_own else None
        )
    found = None if placed.refusals else prospects(cluster, placed.policy, time_limit=seconds, analysis=analysis)
    diagnoses = {each.gang: each for each in found.pending} if found else {}
    if is_own:
        verified = replace(verified, results=tuple(_with_outlooks(each, diagnoses) for each in verified.results))
    return verified, diagnoses, found


def _with_searched_doubts(placed: Placed, diagnoses: Mapping[str, Diagnosis]) -> Placed:
    """The search knows of open starts that one run of the scheduler does not show."""
    if placed.result is None:
        return placed
    searched = doubts_of({name: diagnosis.status for name, diagnosis in diagnoses.items()})
    return replace(placed, result=replace(placed.result, doubts={**searched, **placed.result.doubts}))


def _with_outlooks(result: Result, diagnoses: Mapping[str, Diagnosis]) -> Result:
    """Add whether the snapshot can still avoid a violation, and which timeouts end it."""
    if not result.gangs:
        return result
    own = [diagnoses[name] for name in result.gangs if name in diagnoses]
    is_certain = any(each.in_snapshot for each in result.violations) or (
        result.question is not Question.BELOW_MINIMUM and any(each.outlook in BLOCKED for each in own)
    )
    timeouts = sorted({name for each in own for name in each.after_timeouts})
    return replace(result, depends_on_order=not is_certain, after_timeouts=tuple(timeouts))


def _waiting(
    cluster: Cluster, placed: Placed, budget: ReviewLimits, diagnoses: Mapping[str, Diagnosis]
) -> Iterator[Waiting]:
    holds, left = cluster.on_hold(), {app.name for app in placed.cluster.applications}
    greedy, optimal = {**holds, **placed.greedy.pending}, {**holds, **placed.shown_solution.placement.pending}
    pending = greedy.keys() | optimal.keys() | diagnoses.keys()
    gangs = [each.definition for name, each in cluster.gangs().items() if name in pending]
    gangs.sort(key=lambda app: (app.name not in greedy, app.submitted, app.name))
    stuck = {name for name, each in diagnoses.items() if each.bound and each.outlook is Outlook.STUCK}
    explained = []
    if len(cluster.nodes) <= MAX_DETAILED_NODES and not placed.refusals and _can_explain(placed.cluster):
        explained = [app.name for app in gangs if app.name in greedy and app.name in left - stuck][:MAX_EXPLAINED]
    for app in gangs:
        corrections = _corrections(placed, app.name, budget.place_seconds / 20) if app.name in explained else ()
        reasons = greedy.get(app.name, "admitted"), optimal.get(app.name, "admitted")
        yield Waiting(app, *reasons, corrections, diagnoses.get(app.name))


def _waiting_in_ray(ray: RayAnalysis, placed: Placed, budget: ReviewLimits) -> Iterator[Waiting]:
    """Equal tasks and actors have a gang each in the placement, and share one diagnosis."""
    diagnoses, shown = {each.gang: each for each in ray.pending}, set[str]()
    for row in _waiting(placed.cluster, placed, budget, {}):
        if found := diagnoses.get(name := ray.demand_name(row.gang.name)):
            row = replace(row, greedy=found.reason, diagnosis=None if name in shown else found)
        shown.add(name)
        yield row
    gangs = {ray.demand_name(app.name): app for app in placed.cluster.applications}
    for name in (name for name in diagnoses if name not in shown):
        gang = replace(gangs[name], name=name) if name in gangs else Application(name, "", ())
        yield Waiting(gang, diagnoses[name].reason, "not covered by the optimum", (), diagnoses[name])


def _can_explain(cluster: Cluster) -> bool:
    from solver_placement import explain  # a review of a large cluster does not need it

    return features(cluster) & RULES <= explain.SUPPORTED_FEATURES


def _corrections(placed: Placed, gang: str, seconds: float) -> tuple[str, ...]:
    from solver_placement import explain

    if not (seconds := min(seconds, time_left())):
        return ()
    found = explain.explain_pending(explain.settled(placed.cluster, placed.greedy, gang), gang, time_limit=seconds)
    if found.status is explain.Status.FITS:
        return ("there is room within all limits: only the scheduler's rules block it",)
    return tuple(", and ".join(each.steps) for each in found.corrections[:3])
