"""Says why a property stays UNKNOWN: which step breaks its induction, and from which state.

For ``used <= quota`` without the right lemma, that may be "not inductive under bind", with a state in which
``reserved`` is too large. Such a state need not be reachable. It has three forms:

- A `Blocking` is the counterexample to induction as the logic sees it, with only some cells and sums.
- Its `InductionFailure` has the numbers, which tell the `Refuter` at which sizes to search for a real violation.
- A `Blocked` is what the user sees. It is *real* if the refuter has found a whole state of a small machine for it.

An `Obstacle` is a reason in words, with advice. A `Support` is one attempt's selection from its candidate lemmas:
``holding`` has those that have not failed, and ``chosen`` those that proofs use. A candidate is a part of the property
that its ``claim`` names, or a guess if that is None. Work under ``tries.aside()`` is optional, and is silently left
when its share of the budget is spent.
"""

import itertools
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from gangproof.runtime.deadline import StopReason, as_stop
from gangproof.runtime.diagnostic import Diagnostic
from model.language.terms.properties import IN_RANGE
from model.prove.any_size.answers import Answers
from model.prove.any_size.logic.effects import SymbolicStep
from model.prove.any_size.logic.invariant import Candidate
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.search.diagnosis import missing_built_in
from model.prove.any_size.search.failures import Blocking, InductionFailure
from model.prove.any_size.search.history import History
from model.prove.any_size.search.obstacles import SIMPLIFY_IT, Obstacle, not_inductive
from model.prove.any_size.search.refutation import Refuter
from model.prove.any_size.search.support import Support
from model.results.claimed import Blocked

GIVEN_UP: Final = Diagnostic(StopReason.WORK_LIMIT, "the prover gave up, but --effort 3 lets it search longer")
_DROPPED: Final = "a formula was too large for the solver"
_MAX_FAILURES: Final = 3
"""Each counterexample to induction costs about twenty queries, and several points of the search for a violation."""


class Explanation:
    """Gives up open properties of ``answers``, with what the ``history`` of the search shows about each."""

    def __init__(self, translation: Translation, history: History, answers: Answers, refuter: Refuter) -> None:
        self._translation: Final = translation
        self._history: Final = history
        self._answers: Final = answers
        self._refuter: Final = refuter
        self._failing_states: Final[dict[str, Blocked]] = {}
        """For an unproved property, a real state from which a step breaks it."""

    def note_failures(self) -> None:
        """Give the refuter some counterexamples to the latest induction."""
        support, staged = self._history.supports[-1], self._history.staged
        parts = self._translation.candidates
        broken = itertools.chain.from_iterable(support.blockings(name, parts) for name in self._answers.open_safety)
        stuck = (staged[name].blocking(support) for name in self._answers.open if name in staged)
        for blockings in (filter(None, stuck), itertools.islice(broken, _MAX_FAILURES)):
            with self._history.tries.aside():  # both are lazy, so their queries run here
                self._refuter.failures.extend(blocking.failure for blocking in blockings)

    def _obstacle(self, name: str) -> Obstacle | None:
        """What is known about the failures of ``name`` without further work."""
        if name not in self._answers.open_safety:
            return self._history.staged[name].obstacle if name in self._history.staged else None
        return next((not_inductive(step.name) for _, step in self._breaking_steps(name)), None)

    def _breaking_steps(self, name: str) -> Iterator[tuple[Support, SymbolicStep]]:
        """The step at which each attempt at a safety property has failed, the latest first."""
        for support in reversed(self._history.supports):
            for goal, step in support.broken_by.items():
                if name == (goal if isinstance(goal, str) else goal.claim):
                    yield support, step

    def find_failing_state(self, name: str) -> None:
        """Look in small machines for a whole state from which the latest failing step breaks ``name``. That needs
        neither the budget nor a query that may be too large."""
        supposed = [*self._translation.ends, *(part for part in self._translation.candidates if part.claim == name)]
        for support, step in itertools.islice(self._breaking_steps(name), 1):
            failure = InductionFailure(step.name, conditions=(), values={}, counts={}, largest={})
            blocked = self._refuter.explained(Blocking(step, {}, failure, name, [*supposed, *_lemmas_of(support)]))
            if blocked.is_real:
                self._failing_states[name] = blocked

    def give_up(self, name: str, cause: str | None) -> None:
        """Answer UNKNOWN with the most specific reason that is known. ``cause`` is what has ended the search early,
        such as the time limit, or None. It is added to that reason."""
        if (obstacle := self._obstacle(name)) is None:
            self._answers.give_up(name, cause or "the formulas are too large for the solver")
            return
        if (blocked := self._failing_states.get(name)) is not None:
            self._fail(name, not_inductive(str(blocked.call)).reason, cause, blocked)
            return
        advice, blocked = self._refuter.shown(obstacle, _lemmas_of(self._history.supports[-1]))
        self._fail(name, obstacle.reason, cause, blocked, advice)

    def _fail(self, name: str, how: str, cause: str | None, blocked: Blocked | None, advice: str | None = None) -> None:
        """Answer UNKNOWN because of ``how``, and show the state ``blocked``.

        If a query was too large even without lemmas, the advice is to simplify the spec, as more effort would not help.
        The exception is a real state, which is a whole state of a small machine and not only a model of the logic. It
        shows that a lemma is missing, whatever else was too large.
        """
        dropped = self._history.tries.dropped.get(name, ())  # for each, whether it was too large even without lemmas
        has_real_state = blocked is not None and blocked.is_real
        if any(dropped) and not has_real_state:
            blocked, advice = None, SIMPLIFY_IT
            if cause is not None and as_stop(cause).code is StopReason.WORK_LIMIT:
                cause = None
        why = f"{how}, and {_DROPPED}" if dropped else how
        self._answers.give_up(name, f"{why}. The search ended early ({cause})" if cause else why, blocked, advice)

    def explain(self, name: str, cause: str | None) -> None:
        """Answer UNKNOWN for an open property, after looking for the step and the state at which its proof fails."""
        with self._history.tries.aside():
            if name in self._answers.open_safety:
                self._blocked_by(name, cause)
            elif name in self._history.staged:
                stuck = self._history.staged[name].blocking(self._history.supports[-1])
                if stuck is not None:
                    self._refuter.failures.append(stuck.failure)
        if name in self._answers.open_safety:
            self.find_failing_state(name)
        if name in self._answers.open:
            self.give_up(name, cause)

    def _blocked_by(self, name: str, cause: str | None) -> None:
        """Answer UNKNOWN with a counterexample to induction, if one is found. If the proof fails for want of a built-in
        property, it is one for that property."""
        # To explain the failure of a try that was given up would be to finish it.
        supports = self._history.tries.finished(name, self._history.supports) or self._history.supports
        missing = missing_built_in(name, supports, self._translation)
        if missing is not None:
            how, blocking = missing
        else:
            latest_first = (support.blocking(name, self._translation.candidates) for support in reversed(supports))
            own = next(filter(None, latest_first), None)
            if own is None:
                return
            how, blocking = not_inductive(own.step.name).reason, own
        self._refuter.failures.insert(0, blocking.failure)
        needed = None if blocking.claim == name else blocking.claim
        blocked = replace(self._refuter.explained(blocking), needed=needed)
        self._fail(name, how, cause, blocked)


def _lemmas_of(support: Support) -> list[Candidate]:
    """The candidates that a state must satisfy to be shown to the user. Another property that nothing has proved may be
    false in just the state to show, so it is left out."""
    return [*(lemma for lemma in support.holding if lemma.claim in (None, IN_RANGE)), *support.chosen]
