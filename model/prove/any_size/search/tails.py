"""Proves the deductions of a plan one by one, and plans again without one that fails."""

from collections.abc import Callable, Iterator, Sequence
from typing import Final, NamedTuple

from model.language import Expr, Property
from model.prove.any_size.logic.consequences import Consequence, Consequences
from model.prove.any_size.logic.tails import Tail
from model.prove.any_size.progress_text import deduction_text
from model.prove.any_size.search.obstacles import Obstacle, no_rank, unproved_deduction
from model.prove.any_size.search.plans import Planner
from model.prove.any_size.search.samples import Samples
from model.results.argument import Deduction, Stopping

_MAX_PLANS: Final = 3
"""If these fail, a lemma is more likely to be missing than a plan."""

Prove = Callable[[Consequence], bool]


class Deduced(NamedTuple):
    """The ``deductions`` are proved, and lead to ``tail``."""

    tail: Tail
    deductions: tuple[Deduction, ...]


class TailSearch:
    """Looks for deductions about a run in which ``claim`` is ``waiting`` for ever."""

    def __init__(self, logic: Consequences, claim: Property, waiting: Expr, samples: Samples) -> None:
        self._logic: Final = logic
        self._start: Final = Tail.of(logic.read.signature.machine, claim, waiting)
        self._planner: Final = Planner(logic, self._start, samples)

    def run(self, prove: Prove) -> Iterator[Deduced | Obstacle]:
        """Yield tails that seem to have no state, and what stands in the way of the first plan."""
        plan = self._planner.plan(())
        if plan.repeating:
            yield no_rank(plan.repeating)
        if 0 < len(plan.shorter) < len(plan.deductions) and isinstance(
            found := self._follow(plan.shorter, prove), Deduced
        ):
            yield found
        failed: list[Deduction] = []
        while len(failed) < _MAX_PLANS and (deductions := self._planner.plan(failed).deductions):
            found = self._follow(deductions, prove)
            if isinstance(found, Deduced):
                yield found
                return
            deduction, obstacle = found
            if not failed:
                yield obstacle
            failed.append(deduction)

    def _follow(self, deductions: Sequence[Deduction], prove: Prove) -> Deduced | tuple[Deduction, Obstacle]:
        """Return the last tail, or the first failure. An action that cannot be stopped only makes more work."""
        tail = self._start
        proved = []
        for deduction in deductions:
            later, conditions = tail.after(deduction)
            unproved = next((needed for needed in conditions if not prove(needed.consequence(self._logic))), None)
            if unproved is None:
                tail = later
                proved.append(deduction)
            elif not isinstance(deduction, Stopping):
                return deduction, unproved_deduction(deduction_text(deduction, tail.claim), unproved, self._logic)
        return Deduced(tail, tuple(proved))
