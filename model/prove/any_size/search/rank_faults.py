"""Tests a stated rank on sample states, to show the user a state or a step in which it is wrong."""

from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from model.language import Expr, Property
from model.parameters.smt.terms import TRUE, both, elements, freshened, no
from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.logic.effects import staying
from model.prove.any_size.search.samples import Samples
from model.prove.any_size.search.transitions import Transitions, transitions
from model.semantics import Semantics


class RankFault(NamedTuple):
    """What is wrong with a rank in one ``state``."""

    reason: str
    """Such as "retry raises the stated rank"."""
    example: str
    """Such as "retry(job1) takes the rank from (1, 0) to (1, 2)"."""
    state: Samples


class RankTester:
    """Tests the rank of ``claim``, which every step must lower.

    With ``waiting``, the rank is about the claim's parameters, such as one gang. It then applies only while that gang
    waits, and a step may leave it alone.
    """

    def __init__(self, logic: Consequences, claim: Property, waiting: Expr | None) -> None:
        self.idle_actions: Final[set[str]] = set()
        """Those that were seen to take a step which changes nothing. Such a step need not lower the rank."""
        self._logic: Final = logic
        self._levels: Final = [freshened(level) for level in claim.remarks.rank]
        self._parameters: Final = () if waiting is None else claim.parameters
        self._applies: Final = TRUE if waiting is None else both(waiting, no(claim.condition))

    def find_fault(self, samples: Samples) -> RankFault | None:
        """The fault in the smallest machine that has one, because its state is the easiest to read."""
        stay = staying(self._logic.read.sums)
        for sample in sorted(samples, key=lambda sample: len(sample[0].cells())):
            self._logic.read.signature.deadline.check()
            for states in transitions(stay, [sample], self._parameters):
                if fault := self._find_negative_number(states):
                    return fault
            for action, step in self._logic.steps.items():
                for steps in transitions(step, [sample], self._parameters):
                    if fault := self._find_wrong_step(action, steps):
                        return fault
        return None

    def _find_negative_number(self, states: Transitions) -> RankFault | None:
        applies = self._applies_to(states)
        for number, level in enumerate(self._levels, 1):
            values, _ = states.values(level)
            is_wrong = applies & (values < 0)
            if is_wrong.any():
                row = is_wrong.argmax()
                return RankFault(
                    reason=f"number {number} of the stated rank can be negative",
                    example=f"number {number} of {self._rank_text(states)} is {values[row]}",
                    state=[(states.machine, states.before[[row]])],
                )
        return None

    def _find_wrong_step(self, action: str, steps: Transitions) -> RankFault | None:
        is_idle = (steps.before == steps.after).all(axis=1)
        if is_idle.any():
            self.idle_actions.add(action)

        # These have a row for each step, and a column for each number. The first number that changes decides.
        before, after = np.stack([steps.values(level) for level in self._levels], axis=-1)
        deciding_column = (before != after).argmax(axis=1)
        change = (after - before)[np.arange(len(before)), deciding_column]

        must_fall = not self._parameters
        is_wrong = (change >= 0 if must_fall else change > 0) & self._applies_to(steps) & ~is_idle
        if not is_wrong.any():
            return None
        row = is_wrong.argmax()
        old = ", ".join(map(str, before[row]))
        new = ", ".join(map(str, after[row]))
        return RankFault(
            reason=f"{action} {'raises' if change[row] else 'does not lower'} the stated rank",
            example=f"{_call_text(action, steps)} takes {self._rank_text(steps)} from ({old}) to ({new})",
            state=[(steps.machine, steps.before[[row]])],
        )

    def _applies_to(self, steps: Transitions) -> NDArray[np.bool_]:
        """A step that begins or ends the wait may do anything to the rank."""
        before, after = steps.values(self._applies)
        return np.logical_and(before, after)

    def _rank_text(self, steps: Transitions) -> str:
        sorts = steps.machine.sorts
        names = [sorts[type(symbol)].names[steps.env[symbol.uid]] for symbol in elements(self._parameters)]
        return f"the rank of {', '.join(names)}" if names else "the rank"


def _call_text(action: str, steps: Transitions) -> str:
    """Such as ``retry(job1)``."""
    semantics = Semantics(steps.machine)
    of_action = (instance for instance in semantics.instances if instance.action.name == action)
    taken = next(instance for instance in of_action if instance.environment().items() <= steps.env.items())
    return semantics.call(taken)
