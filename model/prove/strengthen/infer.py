"""Lemma inference: the two learners take turns.

`reachable` always succeeds when the exploration was complete, but may need hundreds of lemmas, and very many where sums
matter. `learn` looks for a few quantified lemmas that a person can read, and may not find them. Each turn is bounded by
counts, not by time, so the proof does not depend on the load of the machine.
"""

import math
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final

import numpy as np

from model.lowering.lower import Program
from model.parameters.smt.solving import Deadline, OutOfTime
from model.prove.claims import Claim
from model.prove.encoding import Encoding
from model.prove.strengthen.cover import Samples
from model.prove.strengthen.equalities import equalities
from model.prove.strengthen.learn import Learned, Learner, SampledGuesses
from model.prove.strengthen.reachable import ReachableLearner
from model.prove.strengthen.samples import States
from model.prove.strengthen.schema import Schemas
from model.prove.strengthen.vocabulary import plain_atoms, vocabulary

_PLAIN_LEMMAS: Final = 1500
_SHORT_LEMMAS: Final = 200
_SHORT_WORK: Final = 50_000_000
"""The first turn of each learner, in lemmas and in z3's resource units. All double in every round."""
_CHEAP_STATES: Final = 25_000
"""With more states, guessing a lemma costs more than proving it, and `learn` gets fewer lemmas in a turn."""
_GUESSED_FROM: Final = 100_000
"""States nearest to the start from which `learn` guesses, or a fifth of all if that is more: it keeps thousands of
bits for each."""


class Inference:
    """Lemmas for claims of ``program`` that hold in ``states``, nearest first. ``complete``: no other is reachable."""

    def __init__(
        self, program: Program, states: States, complete: bool, deadline: Deadline, tell: Callable[[str], None]
    ) -> None:
        self._program: Final = program
        self._states: Final = states
        self._complete: Final = complete
        self._deadline: Final = deadline
        self._tell: Final = tell

    def provable(self, claims: Sequence[Claim], most_lemmas: int) -> set[str]:
        """The names of the ``claims`` that a bounded effort proves, by an invariant of any length."""
        if self._complete and self._plain(claims).learn(_PLAIN_LEMMAS) is not None:
            return {claim.name for claim in claims}
        needs = self._short(claims).learn(most_lemmas=most_lemmas).needs
        return {claim.name for claim in claims if claim.name in needs}

    def invariants(self, claims: Sequence[Claim], most_atoms: int | None) -> tuple[Learned | None, Learned | None]:
        """The proof from all reachable states, and the shorter proofs of some claims; either is None if there is none.
        With ``most_atoms`` the search for short proofs goes on to its end."""
        plain = self._plain(claims) if self._complete else None
        learner: Learner | None = None
        whole, short, share = None, None, 1
        lemmas = _SHORT_LEMMAS * min(1, _CHEAP_STATES / min(len(self._states), _GUESSED_FROM))
        try:
            while whole is None and (learner is None or not learner.is_done):
                whole = None if plain is None else plain.learn(_PLAIN_LEMMAS * share, self._progress)
                learner = learner or self._short(claims)
                to_the_end = plain is None or (whole is not None and most_atoms is not None)
                allowance = math.inf if to_the_end else share
                short = learner.learn(self._progress, lemmas * allowance, _SHORT_WORK * allowance)
                share *= 2
            while plain is not None and whole is None and short is not None and short.blocked:
                whole = plain.learn(_PLAIN_LEMMAS * share, self._progress)
                share *= 2
        except OutOfTime as out:
            short = Learned({}, {}, {}, str(out)) if short is None else replace(short, why=str(out))
        if learner is not None and short is not None:
            self._tell(f"{len(short.lemmas)} lemmas  looking for those that are needed")
            short = learner.shrink(short, most_atoms, self._deadline)
        return whole, short

    def _progress(self, lemmas: int, left: int) -> None:
        self._tell(f"{lemmas} lemmas  {left} properties and lemmas not inductive yet")

    def _plain(self, claims: Sequence[Claim]) -> ReachableLearner:
        atoms = plain_atoms(self._program, claims)
        return ReachableLearner(Encoding(self._program), claims, atoms, self._states, self._deadline)

    def _short(self, claims: Sequence[Claim]) -> Learner:
        program, machine, tick = self._program, self._program.machine, self._deadline.check
        states = self._states[: max(_GUESSED_FROM, len(self._states) // 5)]
        cells = [machine.values(c.variable.domain) for c in machine.cells()]
        sizes = np.array([[each.start, each.stop - each.start] for each in cells], np.int64).reshape(-1, 2)
        known = Samples(vocabulary(program, claims, equalities(program, states, tick)), states, sizes, tick)
        # The encoding comes last: its words must be wide enough for what the lemmas add up.
        encoding = Encoding(program)
        return Learner(encoding, claims, SampledGuesses(program.graph, known, Schemas(program, states)), self._deadline)
