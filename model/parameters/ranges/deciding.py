"""Decides one open program, with whichever engine is faster.

The explorer pays for each set, and the diagrams for the states of all sets together. Only the first cost can be
foreseen. So the explorer takes a sample, and goes on alone if the rest is cheap. Otherwise the diagrams start, and the
explorer keeps sampling beside them, because it often meets a fault long before they end.
"""

import contextlib
import itertools
import math
from typing import Final

from gangproof.runtime.deadline import OutOfRoom
from model.language import SpecError
from model.parameters.budget import WorkBudget
from model.parameters.ranges.box import Box
from model.parameters.ranges.explicit import ExplicitSearch
from model.parameters.ranges.findings import Findings
from model.parameters.ranges.program import OpenProgram
from model.parameters.ranges.symbolic import search_symbolically

_TO_SAMPLE: Final = 0.5
"""In units of `parameters.cost`, like all work here."""
_CHEAP: Final = 3.0
"""The diagrams of a real design rarely need less."""
_EXPLORERS_SHARE: Final = 0.25
AFTER_A_FAULT: Final = 4.0
"""To count the faulty sets and to decide the other properties. The answer is red already, so it must not wait long."""
_TO_MOVE_NEARER: Final = 2.0
_HOPELESS: Final = 3_600.0
"""If the diagrams run out of memory, the explorer does not begin a search that is longer than this."""


class _GiveUp(Exception):
    """Ends the search with diagrams."""


class Decision:
    """The search of ``box``, which lies within that of ``opened``. ``findings`` stay true if a budget ends it."""

    def __init__(
        self,
        opened: OpenProgram,
        box: Box,
        budget: WorkBudget,
        findings: Findings,
        explorer: ExplicitSearch | None = None,
    ) -> None:
        self.findings: Final = findings
        self.opened: Final = opened
        self._box: Final = box
        self._budget: Final = budget
        with contextlib.suppress(SpecError):  # its states have a limited size
            explorer = explorer or ExplicitSearch(opened, budget)
        self._explorer: Final = explorer
        self._batches: Final = iter(()) if explorer is None else explorer.search(box.in_random_order(), findings)
        self._left = box.count
        self.cost_per_set = math.inf
        self._explorers_work = 0.0
        self._fault_at = math.inf

    @property
    def work_to_list(self) -> float:
        """What the explorer would still need, judging by its last batch."""
        return self._left * self.cost_per_set if self._left else 0.0

    @property
    def can_sample(self) -> bool:
        """Whether the explorer has sets left, and can search them."""
        return self._left > 0 and self._explorer is not None

    def within(self, box: Box) -> Decision:
        """A new search of a part of the box, with the explorer that is compiled already."""
        return Decision(self.opened, box, self._budget, Findings(), self._explorer)

    def run(self, *, counts_faults: bool = True) -> None:
        """Decide the box, unless it has a fault. Raises OutOfRoom, OutOfTime or OutOfWork."""
        findings = self.findings
        # First the explorer samples, and finishes if that is cheap.
        self.sample(_TO_SAMPLE)
        if self.work_to_list <= _CHEAP:
            self.sample(math.inf, ends_at_a_fault=False)
        # Then the diagrams decide the rest. Only they can count the faulty sets.
        is_undecided = not (findings.is_complete or self._has_fault)
        if is_undecided or (counts_faults and findings.witnesses):
            try:
                self._race()
            except _GiveUp:
                pass
            except OutOfRoom:
                if self.work_to_list > _HOPELESS and not self._has_fault:
                    raise
        # If they have given up, the explorer goes on alone.
        self.sample(math.inf)

    def sample(self, work: float, *, ends_at_a_fault: bool = True) -> None:
        """Let the explorer search further sets, in a random order."""
        end = self._explorers_work + work
        while self._explorers_work < end and not self.findings.is_complete:
            before = self._budget.spent
            if (ends_at_a_fault and self._has_fault) or (taken := next(self._batches, None)) is None:
                return
            self._left -= taken
            self._explorers_work += self._budget.spent - before
            self.cost_per_set = (self._budget.spent - before) / taken
            self.findings.is_complete = self._left == 0
            self._budget.tell(f"{self._box.count - self._left:,} of {self._box.count:,} configurations")

    @property
    def _has_fault(self) -> bool:
        expected = {*self.opened.machine.known_violations, *self.findings.settled}
        return not expected.issuperset(self.findings.witnesses)

    def _race(self) -> None:
        budget = self._budget
        started, sampled = budget.spent, self._explorers_work

        def meanwhile() -> None:
            work = budget.spent - started
            self.sample(_EXPLORERS_SHARE * work - (self._explorers_work - sampled))
            if self._has_fault or (self.findings.is_complete and self.findings.witnesses):
                self._fault_at = min(self._fault_at, work)
                if work > self._fault_at + AFTER_A_FAULT:
                    raise _GiveUp
            elif work > self.work_to_list:
                raise _GiveUp

        search_symbolically(self.opened, self._box, budget, self.findings, meanwhile)

    def move_nearer(self) -> None:
        """Move each witness towards the centre, and then look for a nearer one among the sets around the centre."""
        explorer, witnesses, box = self._explorer, self.findings.witnesses, self._box
        if explorer is None or not witnesses or self.findings.faulty:  # the diagrams give the nearest ones
            return
        with self._budget.trying_within(_TO_MOVE_NEARER):
            for name in witnesses:
                while nearer := explorer.nearer(box, name, witnesses[name]):
                    witnesses[name] = nearer
        farthest = max(map(box.distance, witnesses.values()))
        nearest = Findings()
        with self._budget.trying_within(_CHEAP if self.findings.is_complete else _TO_SAMPLE):
            around = itertools.takewhile(lambda numbers: box.distance(numbers) < farthest, box.nearest_first())
            for _ in explorer.search(around, nearest):
                if nearest.witnesses.keys() >= witnesses.keys():
                    break
        for name, numbers in nearest.witnesses.items():
            witnesses[name] = min(witnesses.get(name, numbers), numbers, key=box.distance)
