"""Answer each question: by a proof or a search, and then qualified by what is not modelled."""

# float: seconds only
from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.verification import safety
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import at_best, listed, may_stay
from gangproof.analysis.verification.progress import Progress
from gangproof.analysis.verification.qualification import qualified
from gangproof.analysis.verification.results import Question, Result, Verdict, Verification
from gangproof.analysis.verification.rules import Races, Rules
from gangproof.systems import PROFILES
from reference.cluster import Cluster
from reference.cluster.status import Lifetime
from reference.schedulers.limits import refuse_too_many_pods


def verify(
    cluster: Cluster,
    *,
    system: str | None = None,
    questions: Iterable[Question] = Question,
    time_limit: float = 30.0,
    max_states: int = 1_000_000,
    analysis: Analysis | None = None,
) -> Verification:
    """Answer ``questions`` for every order in which the cluster's gangs arrive, request pods and finish.

    ``system`` defaults to the cluster's own, or else to YuniKorn. A search that reaches ``time_limit`` (seconds) or
    ``max_states`` gives UNKNOWN. ``analysis`` is one of this cluster under its system's policy, whose work is reused.
    Raises InputError if the cluster has too many pods for the reference scheduler.
    """
    system = system or cluster.system or "yunikorn"
    if system not in PROFILES or not PROFILES[system].rules:
        text = f"verification does not cover {system}"
        return Verification(system, "", tuple(Result(each, Verdict.NOT_CHECKED, text) for each in questions))
    refuse_too_many_pods(cluster)
    policy = PROFILES[system].policy
    verifier = _Verifier(analysis or Analysis(replace(cluster, system=system), policy))
    results, timed_out = list[Result](), list[Question]()
    for question in questions:
        results.append(verifier.answer(question, budget := Budget(time_limit, max_states)))
        if budget.timed_out:
            timed_out.append(question)
    return Verification(system, policy, tuple(results), tuple(timed_out))


class _Verifier:
    def __init__(self, analysis: Analysis) -> None:
        self._analysis = analysis

    def answer(self, question: Question, budget: Budget) -> Result:
        parts: list[Result] = []
        for search in self._searches(question, budget, parts):
            try:
                parts.append(search())
            except Exhausted as error:
                parts.append(Result(question, Verdict.UNKNOWN, str(error)))
            budget = budget.renewed()
        return qualified(_combined(parts), self._analysis, budget.renewed())

    def _searches(self, question: Question, budget: Budget, parts: list[Result]) -> Iterator[Callable[[], Result]]:
        """Yield the searches that together decide a question. ``parts`` has the results of the earlier ones."""
        analysis, races = self._analysis, self._races
        if question is Question.QUOTA:
            yield lambda: safety.quota(analysis, self._rules, budget)
            return
        if question is Question.BELOW_MINIMUM:
            yield lambda: safety.below_minimum(analysis, budget, races[0].after_evictions(budget) if races else ())
        if races:
            yield lambda: self._raced(question, budget.renewed())
        if question is not Question.BELOW_MINIMUM:

            def progress() -> Result:
                search = Progress(analysis, budget.renewed(), timed_gangs_are_covered=bool(races))
                return search.deadlock() if question is Question.DEADLOCK else search.never_starts()

            yield progress
        if question is Question.DEADLOCK and all(each.verdict is Verdict.HOLDS for each in parts):
            yield lambda: Progress(analysis, budget.renewed()).deadlock_of_victims()

    @cached_property
    def _uncertain(self) -> list[str]:
        model = self._analysis.model
        names = [name for name in model.snapshot.members if may_stay(model, name)]
        names += [each.subjects[0] for each in model.endings(model.snapshot) if not each.is_certain]
        return [name for name in dict.fromkeys(names) if model.workloads[name].lifetime is not Lifetime.SERVICE]

    @cached_property
    def _rules(self) -> Rules:
        """The rules if all work ends that may."""
        analysis = self._analysis
        assert analysis.rules is not None
        return analysis.rules_for(at_best(analysis.model)) if self._uncertain else analysis.rules

    @cached_property
    def _races(self) -> list[Races]:
        """The system's own search, if all work ends that may, and if none of that work does."""
        return list(filter(None, map(self._analysis.races, dict.fromkeys((self._rules, self._analysis.rules)))))

    def _raced(self, question: Question, budget: Budget) -> Result:
        result = self._races[0].answer(question, budget)
        if result.verdict is Verdict.HOLDS and self._races[1:]:
            if (worst := self._races[1].answer(question, budget.renewed())).verdict is not Verdict.HOLDS:
                text = f"it holds if {listed(self._uncertain, 'ends', 'end')}, but that work may keep its resources"
                return Result(question, Verdict.UNKNOWN, text, caveats=result.caveats, doubtful=worst.gangs)
        return result


def _combined(parts: list[Result]) -> Result:
    """Return the answer to a question that holds if all its parts do."""
    violations, covered = [], set[str]()
    for part in parts:
        violations += [each for each in part.violations if not (each.reasons and covered.issuperset(each.reasons))]
        covered.update(part.gangs)
    if violations:
        result = Result.violated(parts[0].question, *sorted(violations, key=lambda each: not each.in_snapshot))
        return replace(result, caveats=tuple(each for part in parts if part.violations for each in part.caveats))
    deciding = [part for part in parts if part.verdict is Verdict.UNKNOWN] or parts
    return replace(
        deciding[0],
        summary="; ".join(dict.fromkeys(part.summary for part in deciding if part.summary)),
        doubtful=tuple(sorted({name for part in deciding for name in part.doubtful})),
        by_design=all(part.by_design for part in parts),
        caveats=tuple(each for part in parts for each in part.caveats),
    )
