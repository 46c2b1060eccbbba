"""Proves claims in one open program, or finds a set in which they fail.

The `Learner` of the prover for one size does the induction step. It guesses its lemmas from the states of some sampled
sets, and those may mislead it. So when the step fails at some values, that set is explored too. This either gives more
samples, or a run that violates the claim. For example, a guard that lets a cluster be 2 % overfull is right up to
``total=49``. No small set shows the fault, but the step fails at ``total=50``, and exploring that set finds the run.
"""

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Final

from model.lowering.ground import parts
from model.parameters.budget import OutOfWork, WorkBudget
from model.parameters.ranges.program import OpenProgram
from model.parameters.smt.solving import OutOfTime, ask_also, limited_work, work_done
from model.prove.any_value.encoding import OpenEncoding, is_nonlinear
from model.prove.any_value.search.guesses import OpenGuesses, Refuted
from model.prove.any_value.search.sampler import Sampler
from model.prove.claims import Claim
from model.prove.encoding import View
from model.prove.strengthen.consecution import State
from model.prove.strengthen.learn import Learned, Learner, Lemma

_Z3_WORK_PER_UNIT: Final = 3_000_000
"""z3's resource units in one unit of a `WorkBudget`, which is about a second."""
_COST_PER_OBLIGATION: Final = 0.02
"""To state a claim or a lemma for z3, which does not count that."""
_SHARE_PER_QUERY: Final = 0.7
"""Of the work for all claims, so that one hard query leaves some for the others."""
_MAX_EXACT_PRODUCTS: Final = 64
"""With more products of unknowns, as in a tree of fair shares, z3 only uses up its work."""


@dataclass(frozen=True, slots=True)
class Invariant:
    """A claim is inductive together with these ``lemmas`` and with the claims ``helped_by``, which are proved too."""

    lemmas: tuple[Lemma, ...]
    helped_by: frozenset[str]


@dataclass(slots=True)
class Attempt:
    """What induction has shown in one program. A claim that fails in a sampled run is in the sampler's ``hits``."""

    proved: dict[str, Invariant] = field(default_factory=dict)
    blocked: dict[str, State] = field(default_factory=dict)
    """For an unproved claim, a state from which a step violates it, and which no lemma was found to exclude."""


def attempt_induction(
    opened: OpenProgram, claims: Sequence[Claim], sampler: Sampler, budget: WorkBudget, share_for_guesses: float = 1.0
) -> Attempt:
    """Prove as many of ``claims`` as the budget allows. A time limit keeps what is proved by then.

    Lemmas are guessed for ``share_for_guesses`` of the work. Then the claims that need more are given up, and the rest
    is left to prove the others without them.
    """
    attempt = Attempt()
    products = sum(map(is_nonlinear, parts(sampler.expressions)))
    passes = [False] if not products else [True, False] if products <= _MAX_EXACT_PRODUCTS else [True]
    with contextlib.suppress(OutOfWork, OutOfTime):
        for has_opaque_products in passes:
            if any(claim.name not in attempt.proved and claim.name not in sampler.hits for claim in claims):
                encoding = OpenEncoding(opened, has_opaque_products=has_opaque_products)
                guesses = OpenGuesses(opened, sampler, budget, end=budget.spent + share_for_guesses * budget.left)
                _Induction(encoding, guesses, sampler, budget, attempt).prove(claims)
    return attempt


class _Induction:
    """One pass with one encoding, which adds its results to ``attempt``."""

    def __init__(
        self, encoding: OpenEncoding, guesses: OpenGuesses, sampler: Sampler, budget: WorkBudget, attempt: Attempt
    ) -> None:
        self._encoding: Final = encoding
        self._guesses: Final = guesses
        self._sampler: Final = sampler
        self._budget: Final = budget
        self._attempt: Final = attempt
        self._work_per_query: Final = 1 + int(_Z3_WORK_PER_UNIT * _SHARE_PER_QUERY * budget.left)
        self._view: Final = View(self._encoding.state("initial"))
        self._initial: Final = self._encoding.solver()
        self._initial.add(self._encoding.in_domains(self._view.before), self._encoding.initial(self._view.before))
        self._charged = 0

    def prove(self, claims: Sequence[Claim]) -> None:
        """Raises OutOfWork and OutOfTime."""
        left = [claim for claim in claims if claim.name not in self._sampler.hits and self._holds_initially(claim)]
        while True:
            left = [claim for claim in left if claim.name not in self._sampler.hits]
            self._guesses.watch(left)
            learner = Learner(
                self._encoding,
                left,
                self._guesses,
                self._budget.deadline,
                first_share=1,  # so that an easy claim need not wait for the lemmas of a hard one
                work_per_query=self._work_per_query,
            )
            try:
                learner.learn(self._check_work)
            except Refuted:  # the learner has assumed a false claim, so it starts again without that
                continue
            finally:
                self._keep(learner.so_far())
                self._charge()
            return

    def _holds_initially(self, claim: Claim) -> bool:
        """The base case. Where it fails, the sampler gets the set, and so finds the violation."""
        if claim.state is None:
            return True
        violated = self._encoding.holds(claim.state, self._view)
        try:
            with limited_work(self._encoding.words.context, self._work_per_query):
                model, _ = ask_also(self._initial, violated, self._budget.deadline)
        except OutOfTime:  # or z3 has given up
            self._budget.deadline.check()
            return False
        if model is not None:
            self._sampler.explore_set_of(self._encoding.value(model, self._view.before))
        return model is None

    def _check_work(self, _lemmas: int, _obligations: int) -> None:
        self._charge()
        if self._budget.left == 0:
            raise OutOfWork

    def _charge(self) -> None:
        done = work_done(self._initial)
        new, self._charged = done - self._charged, done
        self._budget.spent += _COST_PER_OBLIGATION + new / _Z3_WORK_PER_UNIT

    def _keep(self, learned: Learned) -> None:
        for name in learned.needs:
            if isinstance(name, str):
                helpers = frozenset(other for other in learned.rests_on(name) if isinstance(other, str)) - {name}
                self._attempt.proved.setdefault(name, Invariant(learned.lemmas_of(name), helpers))
        if not self._encoding.has_opaque_products:  # or else the state may be no counterexample
            self._attempt.blocked |= learned.blocked
