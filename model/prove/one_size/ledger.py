"""The claims of a proof for one machine, and what is known of each so far.

A *claim* is an `always` or `step` property, a built-in one, or a *goal*: a state that some run must reach. It is *open*
until it has an answer, a `Claimed`. The two *fault claims* of `NO_FAULT`, that no step leaves a range or writes a cell
twice, are always among the claims, because the other proofs may need them.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import Final

from model.language import Machine, SpecError
from model.language.terms.properties import NO_FAULT
from model.lowering.lower import Program
from model.parameters.smt.solving import Deadline
from model.prove.claims import Claim, claims
from model.results.claimed import Claimed
from model.results.main_properties import why_unprovable
from model.results.verdict import Outcome


class Ledger:
    """The claims ``properties`` of ``program``, or all but its goals.

    Raises SpecError for a property that cannot be proved, and KeyError for an unknown one.
    """

    def __init__(self, program: Program, properties: Collection[str], deadline: Deadline) -> None:
        every = claims(program)
        known = [claim.name for claim in every]
        for name in properties:
            if name not in known:
                _refuse(program.machine, name, known)
        self.selected: Final = set(properties) or {claim.name for claim in every if not claim.is_goal}
        self.claims: Final = [claim for claim in every if claim.name in self.selected or claim.name in NO_FAULT]
        self.open: Final = {claim.name: claim for claim in self.claims}
        self.answers: Final[dict[str, Claimed]] = {}
        self.unselected_fault_claims: Final = frozenset(NO_FAULT) - self.selected
        self.postponed = self.unselected_fault_claims
        """The claims for which no method is run, though a search or an induction may answer them along with others.

        Their lemmas can take minutes, so they are taken up only if a selected proof needs them.
        """
        self._deadline: Final = deadline

    def answer(self, claimed: Claimed) -> Claim:
        """Enter the answer for an open claim, and return that claim."""
        name = claimed.verdict.name
        self.answers[name] = replace(claimed, seconds=self._deadline.spent)
        return self.open.pop(name)

    @property
    def has_work_left(self) -> bool:
        """Whether a claim is open, and not postponed."""
        return bool(self.open.keys() - self.postponed)

    @property
    def provable(self) -> list[Claim]:
        """The open claims that are to be proved now. A goal needs a run instead."""
        return [claim for claim in self.open.values() if not claim.is_goal and claim.name not in self.postponed]

    @property
    def assumable(self) -> list[Claim]:
        """The proved and the open claims, which an induction step may assume."""
        return [
            claim
            for claim in self.claims
            if not claim.is_goal and (claim.name in self.open or self.answers[claim.name].outcome is Outcome.HOLDS)
        ]

    @property
    def proofs(self) -> dict[str, Claimed]:
        """The answers that are proofs. Only these have a depth of induction."""
        return {name: claimed for name, claimed in self.answers.items() if claimed.k is not None}


def _refuse(machine: Machine, name: str, known: Sequence[str]) -> None:
    for claim in machine.properties:
        if claim.name == name:
            needs_any = claim.kind.is_liveness and not why_unprovable(machine)
            unless = " without --any or --any-size" if needs_any else ""
            problem = (
                f"{name} is of kind {claim.kind.value}, which cannot be proved{unless}. Use `gangproof check` for it"
            )
            raise SpecError(problem, claim.at)
    raise KeyError(f"{machine.name} has no property {name!r}; it has {', '.join(known)}")
