"""Proves that the actions which no explored run takes never fire, at any size or value.

"The guard is false" is an invariant like any other. Those of several actions often prove each other: if `launch` never
fires then no gang runs, so `finish` never fires either.
"""

import contextlib
import itertools
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from model.language.python.errors import standing_at
from model.language.terms.components import Action
from model.parameters.smt.solving import OutOfTime
from model.parameters.smt.terms import Candidate, Unreadable, no, variables_in
from model.prove.any_size.logic.consequences import closed
from model.prove.any_size.logic.effects import parts_of
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.search.budget import Exhausted, GuessingBudget
from model.prove.any_size.search.guesses import Guesses
from model.prove.any_size.search.refutation import Refuter
from model.prove.any_size.search.samples import Samples
from model.prove.any_size.search.support import Support
from model.prove.sightings import Sightings
from model.results.proof import Proof
from model.results.verdict import Outcome

_SHARE: Final = 0.25
"""The properties are proved by now, so this search must not delay the answer for long."""


def with_dead_actions(proof: Proof, read: Translation, refuter: Refuter) -> Proof:
    """Add what no run reaches to a proof that has succeeded."""
    if proof.outcome not in (Outcome.HOLDS, Outcome.VACUOUS):
        return proof
    sightings, deadline = refuter.sightings, read.signature.deadline
    dead: list[str] = []
    with contextlib.suppress(OutOfTime, Unreadable), standing_at(read.signature.machine.actions[0].at):
        sightings.walk(deadline)
        if sightings.unseen:
            dead.extend(_search(read, sightings, refuter.samples()))  # keeps those before an exception
    return sightings.added_to(replace(proof, seconds=deadline.spent), dead)


def _search(read: Translation, sightings: Sightings, samples: Samples) -> Iterator[str]:
    guesses = Guesses(read, samples)
    goals: dict[str, list[Candidate]] = {}
    for action in read.signature.machine.actions:
        if action.name not in sightings.unseen:
            continue
        disabled = _disabled(read, action)
        if all(map(guesses.is_plausible, disabled)):
            goals[action.name] = disabled
        else:
            sightings.note_fired([action.name])
    if goals:
        plausible = filter(guesses.is_plausible, read.candidates)
        tried = [*itertools.chain.from_iterable(goals.values()), *plausible, *guesses.likely()]
        # Whether a proof is vacuous must not depend on what its search has left of the budget.
        budget = GuessingBudget(read.signature)
        support = Support(read.keeping_with_all_guards, tried, read.signature.deadline, budget)
        with contextlib.suppress(Exhausted), budget.trying(lambda: False, _SHARE):
            for name, disabled in goals.items():
                if (invariant := support.invariant(disabled)) is not None and read.is_inductive(invariant):
                    yield name


def _disabled(read: Translation, action: Action) -> list[Candidate]:
    """The parts of the invariant that ``action`` is enabled for no arguments."""
    parts = parts_of(closed("all", action.symbols, no(action.guard)))
    return [Candidate(symbols, read.sums.normal(body), None, variables_in(body)) for symbols, body in parts]
