"""Keeps a proof from resting on the *faulty* steps that it leaves out. A mistake here gives a false proof.

A faulty step leaves a range or writes a cell twice, and the methods of proof ignore it. With ``used`` in ``range(4)``,
they would prove ``used <= 3`` even if a step added 10. So a proof is *conditional* at first. The two *fault claims* of
`NO_FAULT`, `values_in_range` and `one_write_per_cell`, say that no run has such a step. A proof becomes final if:

- both fault claims hold, by a proof or by a complete exploration; or
- `Unbounded` repeats it with unbounded integers, so that it does not rest on a range that a step may leave.

A proof that stays conditional is withdrawn, and reported as UNKNOWN.
"""

from typing import Final

from model.language.terms.properties import NO_FAULT, ONE_WRITE
from model.parameters.smt.solving import OutOfTime
from model.prove.one_size.grounded import Grounded
from model.prove.one_size.ledger import Ledger
from model.prove.one_size.methods import Methods
from model.prove.unbounded import Repeated, Unbounded
from model.results.proof import FaultySteps
from model.results.verdict import Outcome


class FaultClaims:
    """What the answers in ``ledger``, and the exploration of ``methods``, show about faulty steps."""

    def __init__(self, grounded: Grounded, ledger: Ledger, methods: Methods) -> None:
        self._grounded: Final = grounded
        self._ledger: Final = ledger
        self._methods: Final = methods
        self._without_ranges = Repeated(proved=frozenset(), unbounded={}, reasons={})
        """What the latest repetition of the proofs with unbounded integers has shown."""

    @property
    def violated(self) -> list[str]:
        """The fault claims that a step is known to violate."""
        answers = self._ledger.answers
        return [name for name in NO_FAULT if name in answers and answers[name].verdict.trace is not None]

    @property
    def _both_hold(self) -> bool:
        """The proof of each leaves out the other's faults. That is no circle: together they rule out a first fault."""
        explored, proofs = self._methods.explored, self._ledger.proofs
        return all(
            name in proofs or (explored is not None and explored.verdict[name].outcome is Outcome.HOLDS)
            for name in NO_FAULT
        )

    @property
    def conditional(self) -> list[str]:
        """The selected claims that are proved only of runs without a faulty step."""
        if self._both_hold:
            return []
        settled = self._ledger.unselected_fault_claims | self._without_ranges.proved
        return [name for name in self._ledger.proofs if name not in settled]

    def repeat_without_ranges(self) -> None:
        """Repeat the proofs with unbounded integers, if one is conditional. Raises OutOfTime."""
        if not self.conditional:
            return
        grounded = self._grounded
        grounded.tell("repeating the proofs without the ranges")
        try:
            proofs = list(self._ledger.proofs.values())
            self._without_ranges = Unbounded(grounded.machine, grounded.deadline).repeat(proofs)
        except OutOfTime:
            grounded.deadline.check()  # or else z3 has given up, which proves nothing

    def withdraw_conditional(self, ended_by: str | None) -> None:
        """Turn each conditional proof into UNKNOWN. ``ended_by`` is the limit that has ended the work early."""
        answers = self._ledger.answers
        for name in self.conditional:
            missing = " and ".join(claim for claim in NO_FAULT if claim not in self._ledger.proofs)
            why = self._without_ranges.reasons.get(name, f"it needs a proof of {missing}")
            answers[name] = answers[name].withdrawn(why if ended_by is None else f"{why}; {ended_by}")

    def result(self) -> FaultySteps:
        """The fault claims that hold, and the ends of ranges that the proofs do without."""
        if self._both_hold:
            return FaultySteps(ruled_out=NO_FAULT)
        if ONE_WRITE in self._without_ranges.proved:  # every proof without the ranges includes that one
            return FaultySteps(ruled_out=(ONE_WRITE,), unbounded=self._without_ranges.unbounded)
        return FaultySteps()
