"""Choose the analysis for each question, and attach what the answers leave out."""

# float: seconds only
from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import cached_property
from typing import Final

from reference.cluster import Caveat, Cluster, ReasonCode
from reference.cluster.features import reduce_with_caveats
from reference.framework import Policy, get_policy
from reference.framework.neighbourhood import selects
from reference.schedulers.limits import refuse_too_many_pods
from solver_placement.explain.edits import without_foreign
from solver_placement.verification import safety
from solver_placement.verification.budget import Budget, Exhausted
from solver_placement.verification.inventory import Inventory, listed
from solver_placement.verification.placeholders.analysis import Placeholders
from solver_placement.verification.progress import Progress
from solver_placement.verification.results import Question, Result, Verdict, Verification
from solver_placement.verification.rules import KubernetesRules, Rules, YuniKornRules
from solver_placement.verification.runs import Runs
from solver_placement.verification.volcano_rules import VolcanoRules

_SYSTEMS: Final[dict[str, tuple[str, type[Rules]]]] = {
    "yunikorn": ("yunikorn-current", YuniKornRules),
    "volcano": ("volcano", VolcanoRules),
    "kubernetes": ("kubernetes", KubernetesRules),
}
_PERMANENT_HOLDS: Final = frozenset({ReasonCode.MISSING_QUEUE, ReasonCode.QUEUE_CLOSED, ReasonCode.REJECTED})
_SERVICES: Final = frozenset({"Deployment", "StatefulSet", "LeaderWorkerSet", "RayCluster", "RayService"})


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
    if system not in _SYSTEMS:
        text = f"verification does not cover {system}"
        return Verification(system, "", tuple(Result(each, Verdict.NOT_CHECKED, text) for each in questions))
    refuse_too_many_pods(cluster)
    name, rules = _SYSTEMS[system]
    policy = get_policy(name)
    reduced, dropped = reduce_with_caveats(replace(cluster, system=system), policy.supported(), name)
    verifier = _Verifier(rules(Inventory(_with_leaving_pods(reduced))), policy, lambda: Budget(time_limit, max_states))
    results = (verifier.answer(question, (*cluster.caveats, *dropped)) for question in questions)
    return Verification(system, name, tuple(results))


def _with_leaving_pods(cluster: Cluster) -> Cluster:
    """Turn the terminating pods outside the queues into work that finishes."""
    leaving = {pod.name: replace(pod, queue="", application="") for pod in cluster.foreign if pod.is_terminating}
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
        result = _combined(parts)
        if question is Question.NEVER_STARTS:
            result = self._with_holds(self._without_dependants(result))
        every = (*result.caveats, *self._caveats(result), *runs.caveats, *caveats)
        return replace(result, caveats=tuple(dict.fromkeys(every)))

    def _analyses(self, question: Question, runs: Runs) -> Iterator[Callable[[], Result]]:
        if question is Question.BELOW_MINIMUM:
            yield lambda: safety.below_minimum(self._rules, runs, self._evicts_between_requests)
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

    def _evicts_between_requests(self) -> bool:
        return isinstance(self._rules, YuniKornRules) and self._placeholders.may_preempt(self._budget())

    @cached_property
    def _placeholders(self) -> Placeholders:
        assert isinstance(self._rules, YuniKornRules)
        return Placeholders(self._rules)

    def _with_holds(self, result: Result) -> Result:
        held = {name: hold for name, hold in self._now.cluster.on_hold().items() if hold.code in _PERMANENT_HOLDS}
        if not held:
            return result
        refused = self._now.violation(f"the scheduler does not accept {listed(held)}", held, in_snapshot=True)
        return Result.violated(result.question, refused, *result.violations)

    def _without_dependants(self, result: Result) -> Result:
        """A gang with affinity to other work cannot start once that work has finished. This proves no fault."""
        if result.violations and all(map(self._needs_others, result.gangs)):
            text = f"{listed(result.gangs, 'has', 'have')} pod affinity to other work, so the answer depends on timing"
            return Result(result.question, Verdict.UNKNOWN, text)
        return result

    def _needs_others(self, name: str) -> bool:
        now = self._now
        selectors = [
            term.selector for group in now.gangs[name].definition.task_groups for term in group.neighbours.affinity
        ]
        others = [pod.neighbours for owner in now.running for pod in now.pods[owner]]
        others += [group.neighbours for app in now.left.values() if app.name != name for group in app.task_groups]
        return any(selects(selector, other) for selector in selectors for other in others)

    def _caveats(self, result: Result) -> Iterator[Caveat]:
        now = self._now
        held = [name for name, hold in now.cluster.on_hold().items() if hold.code not in _PERMANENT_HOLDS]
        if held and not result.by_design and result.question is not Question.QUOTA:
            yield Caveat("on hold", f"{listed(held, 'is', 'are')} on hold and assumed to stay so")
        if result.verdict is not Verdict.HOLDS or result.question is Question.QUOTA:
            return
        if result.question is Question.DEADLOCK and any(self._rules.threats()):
            yield Caveat("evictions", "evicted pods are assumed not to be recreated")
        if result.by_design:
            return
        services = [
            name
            for name in now.running
            if not now.pods[name][0].is_terminating
            and (name not in now.gangs or now.gangs[name].kind in _SERVICES or not now.gangs[name].definition.is_gang)
        ]
        if services and now.waiting.keys() & self._rules.contended:
            yield Caveat("services", f"{listed(services, 'is', 'are')} assumed to finish, but may be long-running")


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
