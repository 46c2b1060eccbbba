"""A machine as the steps and obligations of a proof by induction, and the check that every proof must pass."""

import functools
from collections.abc import Collection, Sequence
from typing import Final

from model.language import PropertyKind
from model.language.terms.properties import IN_RANGE, NO_FAULT, ONE_WRITE, Property
from model.parameters.smt.signature import Signature
from model.parameters.smt.terms import Unreadable, freshened, variables_in
from model.prove.any_size.logic.abstraction import with_simple_guards
from model.prove.any_size.logic.effects import Goal, parts_of, start_of, step_of, write_goals
from model.prove.any_size.logic.invariant import Candidate, Keeping
from model.prove.any_size.logic.obligations import Obligations
from model.prove.any_size.logic.patterns import Patterns
from model.prove.any_size.logic.sums import Sums
from model.prove.any_size.logic.termwise import Weigh


class Translation:
    """The machine of ``ground_printer`` and its properties in ``claims``. An unsupported step raises Unreadable.

    ``steps`` are the start, and the actions with only their simple guards. ``candidates`` are the parts of state
    invariants, among them the ``ends`` of the ranges. ``goals`` has each step's other obligations. ``unread`` has the
    reason for each unsupported claim.
    """

    def __init__(self, signature: Signature, claims: Collection[str], weigh: Weigh | None = None) -> None:
        machine = signature.machine
        self.signature: Final = signature
        self.obligations: Final = Obligations(signature, signature.deadline)
        self.sums: Final = Sums(self.obligations.prove, signature.deadline.check, signature.open)
        self.patterns: Final = Patterns(signature, weigh)
        actions = [step_of(with_simple_guards(action), self.sums) for action in machine.actions]
        self.steps: Final = [start_of(machine, self.sums, signature.known.starts), *actions]
        self.ends: Final = [end for ends in signature.ends.values() for end in ends]
        self.optional_ends: Final = list(signature.optional_ends(self.sums.normal))
        self.candidates: Final[list[Candidate]] = [*self.ends, *(self.optional_ends if IN_RANGE in claims else ())]
        self.goals: Final = [{ONE_WRITE: write_goals(step)} for step in self.steps]
        self.unread: Final[dict[str, str]] = {}
        self._claims: Final = {*NO_FAULT}
        self._note_unknown_ends()
        for claim in machine.properties:
            if claim.name in claims and claim.kind.is_universal:
                self._read_claim(claim)
        self.keeping: Final = [
            Keeping(step, self.patterns, goals) for step, goals in zip(self.steps, self.goals, strict=True)
        ]

    def _note_unknown_ends(self) -> None:
        cause = "a parameter in a way that is not known" if self.signature.known.parameters else "a size"
        for variable in self.signature.machine.variables:
            ends = [end for end in self.candidates if variable.name in end.reads]
            if isinstance(variable.domain, range) and len(ends) < 2:
                self.unread[IN_RANGE] = f"{variable.at}: the range of {variable.label} depends on {cause}"

    def _read_claim(self, claim: Property) -> None:
        self._claims.add(claim.name)
        parts = parts_of(freshened(claim.condition))
        try:
            if claim.kind is PropertyKind.ALWAYS:
                bodies = [(symbols, self.sums.normal(body)) for symbols, body in parts]
                self.candidates.extend(Candidate(s, body, claim.name, variables_in(body)) for s, body in bodies)
                return
            for step, goals in zip(self.steps[1:], self.goals[1:], strict=True):
                goals[claim.name] = [Goal(symbols, step.across(body), claim.at) for symbols, body in parts]
        except Unreadable as why:
            self.unread[claim.name] = str(why)

    @functools.cached_property
    def keeping_with_all_guards(self) -> list[Keeping]:
        """Like ``keeping``. The other guards are slow to translate, and most proofs do without them."""
        found = [self.keeping[0]]
        for action, simpler, goals in zip(
            self.signature.machine.actions, self.keeping[1:], self.goals[1:], strict=True
        ):
            is_whole = simpler.step.action is action
            found.append(simpler if is_whole else Keeping(step_of(action, self.sums), self.patterns, goals, simpler))
        return found

    def proves(self, claim: str, invariant: Sequence[Candidate]) -> bool:
        """Whether ``invariant`` is inductive and implies ``claim``, wherever it came from. After a search this is
        cheap, because each step remembers its proofs."""
        if claim not in self._claims or claim in self.unread or not self.is_inductive(invariant):
            return False
        has_parts = all(part in invariant for part in self.candidates if part.claim == claim)
        return has_parts and self._is_kept(claim, invariant)

    def is_inductive(self, invariant: Sequence[Candidate]) -> bool:
        """Whether ``invariant`` holds initially, and each step from it writes no cell twice and preserves it."""
        return self._is_kept(ONE_WRITE, invariant) and all(self._is_kept(part, invariant) for part in invariant)

    def _is_kept(self, goal: Candidate | str, invariant: Sequence[Candidate]) -> bool:
        deadline = self.signature.deadline
        return all(
            keeping.core(goal, invariant, deadline) is not None
            or self.keeping_with_all_guards[number].core(goal, invariant, deadline) is not None
            for number, keeping in enumerate(self.keeping)
        )
