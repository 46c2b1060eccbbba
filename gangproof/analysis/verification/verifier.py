"""Choose the analysis for each question."""

# float: seconds only
from __future__ import annotations

import pkgutil
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.verification import safety
from gangproof.analysis.verification.assumptions import qualified
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.drivers import Drivers
from gangproof.analysis.verification.inventory import Inventory, listed
from gangproof.analysis.verification.progress import Progress
from gangproof.analysis.verification.results import Question, Result, Verdict, Verification
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.runs import Runs
from gangproof.systems import PROFILES
from gangproof.systems.yunikorn.placeholders.analysis import Placeholders
from gangproof.systems.yunikorn.rules import YuniKornRules
from reference.cluster import Caveat, Cluster
from reference.cluster.features import reduce_with_caveats
from reference.framework import Policy, get_policy
from reference.schedulers.limits import refuse_too_many_pods
from solver_placement.explain.edits import if_uncertain_work_stays, leaves, uncertain_work, without_foreign


def verify(
    cluster: Cluster,
    *,
    system: str | None = None,
    questions: Iterable[Question] = Question,
    time_limit: float = 30.0,
    max_states: int = 1_000_000,
) -> Verification:
    """Answer ``questions`` for every order in which the cluster's gangs arrive, request pods and finish.

    ``system`` defaults to the cluster's own, or else to YuniKorn. A search that reaches ``time_limit`` (seconds) or
    ``max_states`` gives UNKNOWN. Raises InputError if the cluster has too many pods for the reference scheduler.
    """
    system = system or cluster.system or "yunikorn"
    if system not in PROFILES or not PROFILES[system].rules:
        text = f"verification does not cover {system}"
        return Verification(system, "", tuple(Result(each, Verdict.NOT_CHECKED, text) for each in questions))
    refuse_too_many_pods(cluster)
    name, rules = PROFILES[system].policy, pkgutil.resolve_name(PROFILES[system].rules)
    policy = get_policy(name)
    reduced, dropped = reduce_with_caveats(replace(cluster, system=system), policy.supported(), name)
    caveats, uncertain = (*cluster.caveats, *dropped), uncertain_work(reduced)

    def verifier_of(variant: Cluster) -> _Verifier:
        return _Verifier(rules(Inventory(_with_leaving_pods(variant))), policy, lambda: Budget(time_limit, max_states))

    ending = verifier_of(reduced)
    staying = verifier_of(if_uncertain_work_stays(reduced)) if uncertain and reduced.applications else None

    def answer(question: Question) -> Result:
        result = ending.answer(question, caveats)
        may_depend = result.verdict is Verdict.HOLDS and not result.by_design
        if may_depend and staying and staying.answer(question, caveats).verdict is not Verdict.HOLDS:
            text = f"it holds if {listed(uncertain, 'ends', 'end')}, but that work may keep its resources"
            return Result(question, Verdict.UNKNOWN, text, caveats=result.caveats)
        return result

    return Verification(system, name, tuple(map(answer, questions)))


def _with_leaving_pods(cluster: Cluster) -> Cluster:
    """Turn the batch pods and the terminating pods outside the queues into work that finishes."""
    leaving = {pod.name: replace(pod, queue="", application="") for pod in cluster.foreign if leaves(pod)}
    return replace(without_foreign(cluster, leaving), running=(*cluster.running, *leaving.values()))


class _Verifier:
    def __init__(self, rules: Rules, policy: Policy, budget: Callable[[], Budget]) -> None:
        self._rules, self._policy, self._budget, self._now = rules, policy, budget, rules.inventory

    def answer(self, question: Question, caveats: Iterable[Caveat]) -> Result:
        parts, runs = [], Runs(self._now, self._policy, self._budget())
        for analysis in self._analyses(question, runs):
            try:
                parts.append(analysis())
            except Exhausted as error:
                parts.append(Result(question, Verdict.UNKNOWN, str(error)))
        return qualified(_combined(parts), self._rules, (*runs.caveats, *caveats), self._policy)

    def _analyses(self, question: Question, runs: Runs) -> Iterator[Callable[[], Result]]:
        if question is Question.BELOW_MINIMUM:
            yield lambda: safety.below_minimum(self._rules, runs, self._evicts_between_requests)
        if self._drivers.concern(question):
            yield lambda: self._drivers.answer(question, self._budget())
        if question is Question.QUOTA:
            yield lambda: safety.quota(self._rules, runs)
        elif isinstance(self._rules, YuniKornRules):
            yield lambda: self._placeholders.answer(question, self._budget())
        elif question is Question.DEADLOCK:
            yield Progress(self._rules, runs).deadlock
        elif question is Question.NEVER_STARTS:
            yield Progress(self._rules, runs).never_starts
            if self._now.uncreated:
                yield Progress(self._rules, runs).never_admitted

    @cached_property
    def _drivers(self) -> Drivers:
        return Drivers(self._now, self._policy)

    def _evicts_between_requests(self) -> bool:
        return isinstance(self._rules, YuniKornRules) and self._placeholders.may_preempt(self._budget())

    @cached_property
    def _placeholders(self) -> Placeholders:
        assert isinstance(self._rules, YuniKornRules)
        return Placeholders(self._rules)


def _combined(parts: list[Result]) -> Result:
    """Return the answer to a question that holds if all its parts do."""
    violations = [each for part in parts for each in part.violations]
    if violations:
        result = Result.violated(parts[0].question, *sorted(violations, key=lambda each: not each.in_snapshot))
        return replace(result, caveats=tuple(each for part in parts if part.violations for each in part.caveats))
    deciding = [part for part in parts if part.verdict is Verdict.UNKNOWN] or parts
    return replace(
        deciding[0],
        summary="; ".join(dict.fromkeys(part.summary for part in deciding)),
        by_design=all(part.by_design for part in parts),
        caveats=tuple(each for part in parts for each in part.caveats),
    )
