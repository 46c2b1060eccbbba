"""Answer each question: by a proof or a search, and then qualified by what is not modelled."""

# float: seconds only
from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from gangproof.analysis import questions as answers
from gangproof.analysis.profiles.registry import DEFAULT_POLICIES, profile_of
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted, time_share
from gangproof.analysis.verification.qualification import qualified
from gangproof.analysis.verification.results import Question, Result, Verdict, Verification
from reference.cluster import Cluster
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
    if not profile_of(system).rules:
        text = f"gangproof cannot verify {system}"
        return Verification(system, "", tuple(Result(each, Verdict.NOT_CHECKED, text) for each in questions))
    refuse_too_many_pods(cluster)
    policy = DEFAULT_POLICIES[system]
    analysis = analysis or Analysis(replace(cluster, system=system), policy)
    results, timed_out = dict[Question, Result](), list[Question]()
    wanted = list(questions)
    # A question reuses the runs of the earlier ones, with their caveats. The caller's order must not change an answer.
    asked = [each for each in Question if each in wanted]
    for question in asked:
        budget, completed = Budget(time_limit, max_states), analysis.completed_searches
        with time_share(1 if question is asked[-1] else 1 / 2):
            result = _answer(analysis, question, budget)
        # The questions share their searches, so this one may have completed the search of an earlier one.
        if analysis.completed_searches > completed:
            for earlier in tuple(timed_out):
                rest = Budget(budget.seconds_left, max_states)
                again = qualified(_answer(analysis, earlier, rest), analysis, rest)
                if not rest.timed_out and again.verdict is not Verdict.UNKNOWN:
                    results[earlier] = again
                    timed_out.remove(earlier)
        results[question] = qualified(result, analysis, budget.renewed())
        if budget.timed_out:
            timed_out.append(question)
    return Verification(system, policy, tuple(results[each] for each in wanted), tuple(timed_out))


def _answer(analysis: Analysis, question: Question, budget: Budget) -> Result:
    try:
        match question:
            case Question.DEADLOCK:
                return answers.no_deadlock(analysis, budget)
            case Question.BELOW_MINIMUM:
                return answers.gangs_keep_minimum(analysis, budget)
            case Question.QUOTA:
                return answers.quotas_honoured(analysis, analysis.proofs.rules_at_best, budget)
            case Question.NEVER_STARTS:
                return answers.every_gang_can_start(analysis, budget)
    except Exhausted as error:
        return Result.unknown(question, error.why)
