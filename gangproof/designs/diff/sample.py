"""The drawn sets that have had a plain diff, so that ``diff --draws`` can count gains as well as faults.

The search for faults looks only at the new spec, and compares the two only where that one fails. It would never meet a
set that the change has healed. So some of its other sets get a plain diff too. If those show no gain, a second search
looks for sets in which the *old* spec fails. Both have budgets of their own, and take no work from the search for
faults.
"""

import contextlib
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Final

from model.difference import Difference
from model.difference.facts import Fact, FactKind, facts_of
from model.difference.tally import Tally
from model.parameters.budget import WorkBudget
from model.results.doubts import hidden_deadlocks
from model.results.verdict import Outcome

_WORK_PER_DRAW: Final = 0.05
"""With 100 draws, a spec of one page gets about 40 further plain diffs. That shows a gain in one set of ten."""
_GAINS: Final = (FactKind.HEALED, FactKind.BETTER)


class Sample:
    """The ``tally`` of the ``declared`` sets, and of some of ``count`` draws. ``selected`` applies ``only``."""

    def __init__(
        self, declared: Sequence[Difference], count: int, selected: Callable[[Difference], Difference]
    ) -> None:
        self._selected: Final = selected
        self.tally: Final = Tally()
        self.work: Final = _WORK_PER_DRAW * count
        self._work_left = self.work
        self._counted: Final[set[str]] = set()
        for part in declared:
            self.add(part)

    @property
    def has_room(self) -> bool:
        """Whether work is left for a set at which no fault is suspected."""
        return self._work_left > 0

    @contextlib.contextmanager
    def paying(self, budget: WorkBudget) -> Iterator[None]:
        """Take the work of the block from that of the sample, and not from ``budget``."""
        before = budget.spent  # an inner block has given its work back, so none is taken twice
        try:
            yield
        finally:
            self._work_left -= budget.spent - before
            budget.spent = before

    def add(self, part: Difference) -> None:
        """Count one set, if both specs accept it and were searched to the end. Small sets are the best examples."""
        values = repr(part.new.parameters)
        is_complete = part.old.coverage.complete and part.new.coverage.complete
        if is_complete and not part.place.is_newly_accepted and values not in self._counted:
            self._counted.add(values)
            facts = set(facts_of(self._selected(part)))
            self.tally.counts.update(facts)
            self.tally.offer(part, facts, _magnitude(part.new.parameters.values()) if part.place.command else 0)

    @property
    def has_gain(self) -> bool:
        """Whether some property has healed in a set, or fails in fewer runs."""
        return any(self.tally.of(kind) for kind in _GAINS)

    def news(self, declared: Difference) -> list[Difference]:
        """Return a drawn set for each gain that the ``declared`` sets lack, or else for an effect that they lack."""
        known = {*declared.healed, *declared.better}
        wanted = [Fact(kind, name) for kind in _GAINS for name in self.tally.of(kind) if name not in known]
        if declared.effect.is_none and not wanted:
            wanted = [Fact(FactKind.EFFECT)]
        parts = {id(part): part for fact in wanted if (part := self.tally.examples.get(fact)) is not None}
        return [part for part in parts.values() if part.place.command and _is_harmless(self._selected(part))]


def _magnitude(values: Collection[object]) -> int:
    """The sum of all numbers, and one for each, so that a set with fewer elements is smaller."""
    numbers = (abs(value) + 1 for value in values if isinstance(value, int))
    return sum(numbers) + sum(_magnitude(value) for value in values if isinstance(value, list))


def _is_harmless(part: Difference) -> bool:
    """A fault or a doubt is for the search for faults to report, which knows whether the change is to blame."""
    return part.outcome in (Outcome.HOLDS, Outcome.VACUOUS) and not hidden_deadlocks(part.new.warnings)
