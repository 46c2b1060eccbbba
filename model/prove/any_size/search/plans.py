"""Plans the deductions of `logic.tails` without a solver: it adds likely guesses until no sample step is left."""

import itertools
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.logic.tails import Tail
from model.prove.any_size.progress_text import deduction_text
from model.prove.any_size.search.deductions import Guess, Guesser, namings
from model.prove.any_size.search.measures import DeductionParts
from model.prove.any_size.search.samples import Samples
from model.prove.any_size.search.waiting_steps import Bits
from model.results.argument import Deduction, ElementNaming, Stopping

_MAX_NAMINGS: Final = 8
"""Each costs a whole further search."""


@dataclass(frozen=True, slots=True)
class Plan:
    """Likely ``deductions``, and the ``shorter`` series that suffices in the samples. If there are none, the actions in
    ``repeating`` seem able to go on for ever."""

    deductions: Sequence[Deduction] = ()
    shorter: Sequence[Deduction] = ()
    repeating: Sequence[str] = ()


class Planner:
    """Plans for the runs that have ``tail``."""

    def __init__(self, logic: Consequences, tail: Tail, samples: Samples) -> None:
        self._deadline: Final = logic.read.signature.deadline
        self._tail: Final = tail
        self._vocabulary: Final = DeductionParts(logic, tail, samples)
        self._steps: Final = self._vocabulary.steps
        self._guesser: Final = Guesser(self._vocabulary, tail.claim, tail.named)
        self._plans: Final[dict[frozenset[str], Plan]] = {}
        self._failed: frozenset[str] = frozenset()

    def plan(self, failed: Collection[Deduction]) -> Plan:
        """A plan without the ``failed`` deductions."""
        self._failed = frozenset(deduction_text(deduction, self._tail.claim) for deduction in failed)
        if self._failed not in self._plans:
            self._plans[self._failed] = self._plan()
        return self._plans[self._failed]

    def _plan(self) -> Plan:
        guesses, left = self._extend(self._steps.every, self._guesser.about_all)
        if repeating := self._live(left):
            for naming, guesser in self._viewpoints(left):
                further, rest = self._extend(left, guesser.about_some)
                if not self._live(rest):
                    guesses += [*naming, *further]
                    break
            else:
                return Plan(repeating=repeating)
        return Plan(self._with_stops(guesses), self._with_stops(self._shortened(guesses)))

    def _viewpoints(self, left: Bits) -> Iterator[tuple[list[Guess], Guesser]]:
        """A plan about the first in line is less often an accident than one about the property's own elements."""
        tail = self._tail
        firsts = (
            ([guess], Guesser(self._vocabulary, tail.claim, (*tail.named, element)))
            for element, guess in namings(self._vocabulary, list(tail.machine.sorts), left)
            if self._is_likely(guess, left)
        )
        yield from itertools.islice(firsts, 1 if self._vocabulary.orders else 0)
        yield [], self._guesser
        yield from itertools.islice(firsts, _MAX_NAMINGS - 1)

    def _live(self, left: Bits) -> list[str]:
        return [action for action, steps in self._steps.of_action.items() if (steps & left).any()]

    def _is_likely(self, guess: Guess, left: Bits) -> bool:
        if (guess.refuting & left).any():
            return False
        return deduction_text(guess.deduction, self._tail.claim) not in self._failed

    def _extend(self, left: Bits, guess_for: Callable[[Bits], Iterator[Guess]]) -> tuple[list[Guess], Bits]:
        """Useful guesses, until there is no other or the run is at rest, and the steps that are then left."""
        found = []
        while self._live(left):
            self._deadline.check()
            useful = (guess for guess in guess_for(left) if (guess.excluded & left).any())
            if (guess := next((guess for guess in useful if self._is_likely(guess, left)), None)) is None:
                break
            found.append(guess)
            left = left & ~guess.excluded
        return found, left

    def _shortened(self, guesses: list[Guess]) -> list[Guess]:
        """Later guesses mention a named element, and the stages often need all disabled actions. So those stay."""
        for guess in reversed(guesses):
            is_kept = isinstance(guess.deduction, ElementNaming) or guess in self._guesser.plain_disablings
            fewer = [other for other in guesses if other is not guess]
            if not is_kept and self._brings_rest(fewer):
                guesses = fewer
        return guesses

    def _brings_rest(self, guesses: Sequence[Guess]) -> bool:
        left = self._steps.every
        for guess in guesses:
            if (guess.refuting & left).any():
                return False
            left = left & ~guess.excluded
        return not self._live(left)

    def _with_stops(self, guesses: Sequence[Guess]) -> list[Deduction]:
        """Stop each action as early as possible, which saves its later queries. At rest, all fair ones are disabled."""
        done = {deduction_text(guess.deduction, self._tail.claim) for guess in guesses} | self._failed
        last = [g for g in self._guesser.plain_disablings if deduction_text(g.deduction, self._tail.claim) not in done]
        found: list[Deduction] = []
        left = self._steps.every
        live = list(self._steps.of_action)
        for guess in (*guesses, *last):
            still_live = self._live(left)
            found += [Stopping(action) for action in live if action not in still_live]
            found.append(guess.deduction)
            live = still_live
            left = left & ~guess.excluded
        return found
