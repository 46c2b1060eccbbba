"""Whether a verdict still holds when any number of gangs of the same shapes keep arriving.

A shape is a batch gang of the snapshot, running or waiting, without its name. The question is about the cluster after
its present work has finished. HOLDS has a proof that does not depend on the number of gangs. VIOLATED has a run of
some copies, which comes from ``verify`` like any other.
"""

# float: seconds only
from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis.arrivals import Arrivals
from gangproof.analysis.doubt_kinds import DoubtCode, doubt_from
from gangproof.analysis.policies import policy_doubts
from gangproof.analysis.profiles.registry import DEFAULT_POLICIES, profile_of
from gangproof.analysis.verification import Question, Result, Verdict, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.inventory import Inventory
from gangproof.analysis.verification.rules import Rules
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Cluster, Effect
from reference.errors import sample

_MAX_SHAPES: Final = 4
"""How many shapes get copies in the search for a run."""
_MAX_NODES: Final = 500
_MAX_PROVED_SHAPES: Final = 24
_MAX_COPIES: Final = 12
_MAX_STATES: Final = 2_000
_LIKELY_STATES: Final = 400
"""Enough for the likely runs, which find nearly all violations."""


def lasting(cluster: Cluster, results: Iterable[Result], *, time_limit: float = 5.0) -> tuple[Result, ...]:
    """For each of the ``results`` that holds, decide whether it lasts. Each search may take ``time_limit`` seconds."""
    holding = [each for each in results if each.verdict is Verdict.HOLDS]
    if not holding or not profile_of(cluster.system or "yunikorn").rules:  # Ray has demand, not gangs with shapes
        return ()
    prover = _Prover(cluster, time_limit)
    return tuple(prover.answer(each) for each in holding)


def may_not_last(question: Question, why: str) -> Result:
    """Return UNKNOWN as the verdict about future gangs."""
    return Result.unknown(question, Diagnostic(DoubtCode.FUTURE_GANGS, why))


class _Prover:
    def __init__(self, cluster: Cluster, seconds: float) -> None:
        system = cluster.system or "yunikorn"
        profile = profile_of(system)
        assert profile.rules is not None
        self._rules_of, self._policy, self._seconds = profile.rules, DEFAULT_POLICIES[system], seconds
        self._arrivals = (profile.arrivals or Arrivals)(replace(cluster, system=system))
        self._answers: dict[tuple[Question, tuple[tuple[str, int], ...]], Result] = {}

    def answer(self, now: Result) -> Result:
        question = now.question
        if now.by_design:
            return replace(now, caveats=())
        if question is Question.NEVER_STARTS and (policies := policy_doubts(self._arrivals.cluster)):
            return Result.unknown(question, doubt_from(policies[0]))  # a new gang has yet to make every request
        if not self._arrivals.shapes:
            return may_not_last(question, "the input has no batch gang whose shape could arrive again")
        if question is Question.QUOTA and self._enforces_maxima():
            return Result(question, Verdict.HOLDS, "the scheduler checks each pod against every maximum")
        if len(self._arrivals.cluster.nodes) > _MAX_NODES:
            return may_not_last(question, f"future gangs are not tried on more than {_MAX_NODES} nodes")
        if proof := self._proof(question):
            return Result(question, Verdict.HOLDS, proof)
        for copies in self._candidates(question):
            if (found := self._verified(question, copies, _LIKELY_STATES)).verdict is Verdict.VIOLATED:
                like = sample([f"{count} like {name}" for name, count in copies.items()])
                first = replace(found.violations[0], in_snapshot=False)
                text = f"when new gangs arrive ({like}), {first.summary}"
                if self._arrivals.has_quota(self._arrivals.shapes[name] for name in copies):
                    return may_not_last(question, f"unless a ResourceQuota refuses them: {text}")
                return Result(question, Verdict.VIOLATED, text, violations=(first,))
        text = "gangproof found neither a proof for any number of gangs nor a counterexample"
        return replace(may_not_last(question, text), is_unrefuted=True)

    def _proof(self, question: Question) -> str:
        """Each proof needs the oracle's HOLDS for some copies, so that what it does not model is not overlooked."""
        if question is Question.QUOTA or not self._arrivals.is_complete:
            return ""
        if question is Question.NEVER_STARTS and len(self._arrivals.shapes) > _MAX_PROVED_SHAPES:
            return ""
        reason = self._no_deadlock(lone_gangs_too=question is not Question.DEADLOCK)
        if question is Question.BELOW_MINIMUM and self._rules.evicts() and self._arrivals.may_evict():
            return ""
        if question is Question.BELOW_MINIMUM and self._may_crowd:
            return ""
        if question is Question.NEVER_STARTS and self._arrivals.may_starve():
            return ""
        if not reason or self._verified(question, self._pairs).verdict is not Verdict.HOLDS:
            return ""
        if question is Question.DEADLOCK:
            return reason
        if question is Question.BELOW_MINIMUM:
            return f"no such gang can evict another, and {reason}"
        each_once = dict.fromkeys(self._arrivals.shapes, 1)
        if len(each_once) > _MAX_SHAPES and self._verified(question, each_once).verdict is not Verdict.HOLDS:
            return ""
        return f"each shape starts on the idle cluster, and {reason}; by induction, all gangs start"

    def _no_deadlock(self, lone_gangs_too: bool) -> str:
        if not self._may_be_partial and self._places_whole_gangs():
            return "no gang is ever partly placed"
        if not lone_gangs_too and self._arrivals.admits_one_at_a_time():
            return "no gang is admitted while another lacks pods"
        # A single gang of equal pods that fits the idle cluster completes wherever its first pods are.
        is_mixed = any(len(each.definition.task_groups) > 1 for each in self._arrivals.shapes.values())
        if self._arrivals.blocked_gangs(1 if lone_gangs_too and is_mixed else 2) == {}:
            return "by counting, any number of partly placed gangs leave room for one of them to continue"
        return ""

    def _places_whole_gangs(self) -> bool:
        """What we do not model, such as Volcano's action shuffle, may evict a part of a gang that was placed whole."""
        result = self._verified(Question.DEADLOCK, self._pairs, _LIKELY_STATES)
        return result.rests_on_rule and not any(Effect.EVICTS in caveat.effects for caveat in result.caveats)

    @cached_property
    def _may_be_partial(self) -> bool:
        """Whether a gang can be placed in part, or lose a part."""
        return self._arrivals.may_run_in_part or (self._arrivals.may_evict() and self._rules.evicts())

    @cached_property
    def _pairs(self) -> dict[str, int]:
        return dict.fromkeys(list(self._arrivals.shapes)[:_MAX_SHAPES], 2)

    def _candidates(self, question: Question) -> Iterable[Mapping[str, int]]:
        counted = self._arrivals.blocked_gangs(2)
        if counted and sum(counted.values()) <= _MAX_COPIES:
            yield counted
        yield self._pairs
        if question is Question.BELOW_MINIMUM and self._may_crowd:
            yield dict.fromkeys(self._pairs, _MAX_COPIES // len(self._pairs))

    @cached_property
    def _may_crowd(self) -> bool:
        copies = self._arrivals.with_copies(dict.fromkeys(self._arrivals.shapes, 1))
        return self._rules_of(Inventory(copies)).copies_may_run_in_part()

    def _verified(self, question: Question, copies: Mapping[str, int], states: int = _MAX_STATES) -> Result:
        key = question, tuple(copies.items())
        if key not in self._answers or (self._answers[key].verdict is Verdict.UNKNOWN and states > _LIKELY_STATES):
            cluster = self._arrivals.with_copies(copies)
            analysis = Analysis.of_made_up_gangs(cluster, self._policy)
            found = verify(
                cluster, questions=[question], time_limit=self._seconds, max_states=states, analysis=analysis
            )
            self._answers[key] = found[question]
        return self._answers[key]

    @cached_property
    def _rules(self) -> Rules:
        """These must see every shape, since even the smallest may have the priority that evicts the others."""
        copies = dict.fromkeys(self._arrivals.shapes, 1) | self._pairs
        return self._rules_of(Inventory(self._arrivals.with_copies(copies)))

    def _enforces_maxima(self) -> bool:
        queues = self._arrivals.idle.queues
        return all(self._rules.enforces(queue.name, name) for queue in queues for name in queue.maximum)
