"""One machine in the forms that the prover needs, with the limits of its run."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from model.explore import Exploration
from model.language import Machine
from model.lowering.lower import Program
from model.parameters.smt.solving import Deadline
from model.prove.bounded import BoundedSearch
from model.prove.claims import Claim
from model.prove.encoding import Encoding
from model.prove.strengthen.infer import Inference


@dataclass(frozen=True, slots=True, kw_only=True)
class Grounded:
    """``program`` is ``machine`` with its quantifiers unrolled, and ``encoding`` is that program as z3 formulas."""

    machine: Machine
    program: Program
    encoding: Encoding
    deadline: Deadline
    tell: Callable[[str], None]
    """Reports progress."""

    def runs(self, claims: Sequence[Claim]) -> BoundedSearch:
        """A new search for short runs that violate ``claims``."""
        return BoundedSearch(self.encoding, claims, self.deadline)

    def inference(self, explored: Exploration) -> Inference:
        """A learner of lemmas from the ``explored`` states."""
        return Inference(self.program, explored.states, explored.verdict.coverage.complete, self.deadline, self.tell)
