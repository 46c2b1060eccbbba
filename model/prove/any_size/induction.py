"""Searches for the invariants that prove the open properties, in attempts with more and more candidate lemmas.

For ``used <= quota``, the first *attempt* has no lemmas, and the next may add ``used == count_(runs[j] for j in Job)``.
A `Support` selects from an attempt's candidates an invariant that each step preserves. Deadlock freedom and liveness
are then proved *in stages*: a chain of facts, each of which follows from the invariant and the earlier ones. Every
result goes to `Acceptance`, which checks it again, so a mistake here gives only UNKNOWN.

- A property is *open* while it has no answer. The `Refuter` looks for a violation instead of a proof.
- A `Translation` is the machine in the prover's logic. Its ``candidates`` are the *parts* of the spec's properties, and
  its ``keeping`` decides for each step what that preserves.
- An *end* is the lower or upper bound of a variable's range. The ends are the parts of the built-in IN_RANGE.
- Of a support's candidates, ``holding`` has those that have not failed, and ``chosen`` those that proofs use.
- ``tries.make`` runs the search for one property within a share of the budget of work, and ``tries.resume`` returns to
  those that have used theirs. Work under ``tries.aside()`` is optional, and is silently left when its share is spent.
"""

import functools
import itertools
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import Final

from model.language.terms.properties import IN_RANGE, NO_FAULT
from model.parameters.smt.signature import End
from model.parameters.smt.terms import Unreadable
from model.prove.any_size.acceptance import Acceptance
from model.prove.any_size.answers import Answers
from model.prove.any_size.logic.invariant import Candidate
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.search.attempts import attempts
from model.prove.any_size.search.budget import GuessingBudget, evaluations_charged_to
from model.prove.any_size.search.explanation import GIVEN_UP, Explanation
from model.prove.any_size.search.history import History
from model.prove.any_size.search.progress import ProgressSearch, Route, SharedWork, is_proved_in_stages
from model.prove.any_size.search.refutation import Refuter
from model.prove.any_size.search.support import Support
from model.prove.any_size.search.tries import Tries
from model.results.progress_lines import EarlyVerdict

_CHEAP_ATTEMPTS: Final = 2
"""One without lemmas, which even right designs fail, and the first with some."""


class Induction:
    """The search for proofs about ``translation``. ``effort`` multiplies its budget, and ``tell`` reports progress."""

    def __init__(
        self,
        translation: Translation,
        answers: Answers,
        refuter: Refuter,
        *,
        extent: str,
        effort: int,
        tell: Callable[[str], None],
    ) -> None:
        self.translation: Final = translation
        self._answers: Final = answers
        self._refuter: Final = refuter
        self._tell: Final = tell
        self._deadline: Final = translation.signature.deadline
        self._tries: Final = Tries(GuessingBudget(translation.signature, effort), answers.is_open)
        self.history: Final = History(self._tries)
        self.acceptance: Final = Acceptance(translation, answers, extent)
        self.explanation: Final = Explanation(translation, self.history, answers, refuter)

    def run(self) -> None:
        """Answer every open property, with a proof or with the cause of its failure. Raises OutOfTime."""
        if not self._answers.open:
            return
        with evaluations_charged_to(self._tries.budget):
            self._make_attempts()
            cause = GIVEN_UP if self._tries.budget.is_spent else None
            for name in self._answers.open:
                self._tell(f"looking for the cause of the failure of {name}")
                self.explanation.explain(name, cause)
            if self._answers.proved:
                self._prove_other_ends()
            self._prove_optional_ends()

    def _make_attempts(self) -> None:
        """Go on until no property is open, or the budget is spent."""
        answers, supports = self._answers, self.history.supports
        samples = self._refuter.samples()
        for keeping, new in attempts(self.translation, samples, answers.is_open, self._tell, self._is_worth_going_on):
            # A proof may need lemmas of several attempts, or those of another property.
            earlier = supports[-1].chosen if supports else []
            support = Support(keeping, _distinct(new, earlier), self._deadline, self._tries.budget)
            supports.append(support)
            self._attempt_safety(support)
            if len(supports) > 1:  # the first attempt has no lemmas, without which most stages fail
                self._attempt_stages(support)
            if len(supports) == _CHEAP_ATTEMPTS and answers.open:
                self._refuter.draw(answers.open)
            if not answers.open or self._tries.budget.is_spent:
                break
        self._tries.resume()

    def _is_worth_going_on(self) -> bool:
        """Called before the costly attempts. Search for a violation first, where the induction has failed."""
        answers = self._answers
        self._tell("looking for the smallest sizes at which induction fails")
        self.explanation.note_failures()
        self._refuter.search(answers.undecided)
        if answers.open_safety:  # an interrupt would leave no time for this
            self.explanation.find_failing_state(answers.open_safety[0])
        if any(name in self._refuter.violated for name in NO_FAULT):
            return False  # a step leaves a range or writes a cell twice, which the user must mend first
        if not answers.open_safety:  # the costly lemmas serve invariants, and progress more often lacks only time
            self._tries.resume()
        return bool(answers.open) and not self._tries.budget.is_spent

    # ---- safety

    def _attempt_safety(self, support: Support) -> None:
        """Answer each property as soon as it is proved, so that a time limit loses none. Then shorten the proofs."""
        names = self._answers.open_safety
        for name in names:
            self._tries.make(name, support, functools.partial(self._prove_safety, name))
        if not self._answers.open:
            self._shorten_proofs(names, support)

    def _prove_safety(self, name: str, support: Support) -> None:
        self._tell(f"proving {name} with {len(support.holding)} candidate lemmas")
        invariant = support.of(name, self.translation.candidates)
        if invariant is not None:
            self.acceptance.accept(name, invariant)
            self._tell_verdict(name)

    def _shorten_proofs(self, names: Sequence[str], support: Support) -> None:
        self._tell("looking for the lemmas that are needed")
        parts = self.translation.candidates
        # A property without parts is about steps, so `fewer` must be told its name. It keeps the parts of the others by
        # itself, except for the ends.
        about_steps = [name for name in names if all(part.claim != name for part in parts)]
        ends = [part for part in parts if isinstance(part, End) and IN_RANGE in names]
        with self._tries.aside():
            shorter = Support(support.keeping, support.fewer([*about_steps, *ends]), self._deadline)
            for name in names:
                if (invariant := shorter.of(name, parts)) is not None:
                    self.acceptance.accept(name, invariant)

    def _tell_verdict(self, name: str) -> None:
        if name in self._answers.proved:
            is_conditional = name in self._answers.proved_liveness and self.acceptance.unproved_ends()
            self._tell(EarlyVerdict(f"{name}: holds" + (", if no run leaves a range" if is_conditional else "")))
        elif name in self._answers.rows:
            self._tell(EarlyVerdict(f"{name}: {self._answers.rows[name].outcome.value}"))

    # ---- deadlock freedom and liveness

    @functools.cached_property
    def _shared(self) -> SharedWork:
        return SharedWork(self.acceptance.logic, self._refuter.samples())

    def _attempt_stages(self, support: Support) -> None:
        """Try each `Route` to a proof in stages, such as that by a rank: a number that the steps lower."""
        machine, answers = self.translation.signature.machine, self._answers
        names = [name for name in answers.open if is_proved_in_stages(name, machine)]
        if names and any(claim.remarks.is_auxiliary and answers.is_open(claim.name) for claim in machine.properties):
            # The spec states this invariant only as a lemma, so the stages probably need it. Failing without it costs
            # more than proving it with all guards, including the expensive ones that early attempts leave out.
            support = Support(self.translation.keeping_with_all_guards, support.tried, self._deadline, support.budget)
            self._attempt_safety(support)
        for name in names:
            search = self.history.staged.setdefault(name, ProgressSearch(self._shared, name))
            for route in search.routes():
                prove = functools.partial(self._prove_in_stages, name, route)
                is_last_hope = route is search.last_route and answers.open == [name]
                self._tries.make(name, support, prove, is_last_hope=is_last_hope)

    def _prove_in_stages(self, name: str, route: Route, support: Support) -> None:
        """Try one ``route``. If it gives a proof, check whether that is vacuous, and report the verdict."""
        self._tell(f"proving {name} in stages, with {len(support.holding)} candidate lemmas")
        search, rows = self.history.staged[name], self._answers.rows
        try:
            if (argument := search.attempt(route, support)) is not None:
                self.acceptance.accept(name, list(search.invariant), argument)
            if name in rows:
                # Whether the proof is vacuous must not depend on what is left of the budget.
                unlimited = Support(support.keeping, support.holding, self._deadline)
                with evaluations_charged_to(None):
                    rows[name] = replace(rows[name], verdict=search.qualified(rows[name].verdict, unlimited))
                self._tell_verdict(name)
        except Unreadable as why:  # the logic cannot express a part of this argument
            self._answers.give_up(name, str(why))

    # ---- the ends of ranges

    def _prove_other_ends(self) -> None:
        """Try the ends that no proof has needed. If they hold too, no run needs to be searched for a range fault."""
        translation, inductive = self.translation, self.acceptance.inductive
        support = Support(translation.keeping, _distinct(translation.ends, inductive), self._deadline)
        for end in translation.ends:
            if end not in inductive and (invariant := support.invariant([end])):
                self.acceptance.accept_invariant(invariant)

    def _prove_optional_ends(self) -> None:
        """Try the ends that are computed from a tuple, such as ``max(sizes)``.

        While one is unproved, liveness holds only "if no run leaves a range". They are added to the argument of each
        liveness proof, so that its certificate can do without that caveat too.
        """
        ends, rows = self.translation.optional_ends, self._answers.rows
        has_own_row = IN_RANGE in self._answers.kinds or IN_RANGE in self._refuter.violated
        if not self._answers.proved_liveness or not ends or has_own_row:
            return
        with self._tries.aside():
            self._tell("proving the ends of the ranges")
            last = self.history.supports[-1]
            candidates = _distinct(self.acceptance.inductive, ends, last.holding)
            invariant = Support(last.keeping, candidates, self._deadline, last.budget).invariant(ends)
            if invariant is None or not self.translation.is_inductive(invariant):
                return
            for name in self._answers.proved_liveness:
                earlier = rows[name]
                wider = _distinct(self.history.staged[name].invariant, invariant)
                self.acceptance.accept(name, wider, earlier.argument)
                rows[name] = replace(earlier, argument=rows[name].argument)


def _distinct(*groups: Iterable[Candidate]) -> list[Candidate]:
    """The candidates of all ``groups``, in order, each once."""
    return list(dict.fromkeys(itertools.chain(*groups)))
