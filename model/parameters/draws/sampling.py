"""Lets the explorer search an open box batch by batch: at random sets, and at the sets of its pairs of parameters.

A box is *open* once the spec has been built with symbols in place of its numbers. That gives a *program*, which stands
for many sets, for each outcome of the spec's comparisons. `model.parameters.ranges` has the method.
"""

import contextlib
import copy
import math
from collections.abc import Iterator
from typing import Final

from gangproof.runtime.deadline import OutOfRoom
from model.language import SpecError
from model.parameters.budget import OutOfWork, WorkBudget
from model.parameters.draws.parts import Parts
from model.parameters.draws.search import round_robin
from model.parameters.ranges.deciding import Decision
from model.parameters.ranges.explicit import ExplicitSearch
from model.parameters.ranges.findings import Findings
from model.parameters.ranges.symbolic_build import Opened

_PER_BATCH: Final = 0.3
"""The work for one batch, in the units of `parameters.cost`, which are about seconds."""
_PER_SET: Final = 4.0
"""If one set costs more, its box is out of reach."""

type Sample = tuple[Decision, int]
"""A search, and the number of sets that its last batch has added."""


class Sampler:
    """The box of ``parts``, which is ``opened``. ``decisions`` has a search of each program. Raises OutOfWork."""

    def __init__(self, parts: Parts, opened: Opened, budget: WorkBudget) -> None:
        self.parts: Final = parts
        self.rejects_some: Final = opened.rejects_some
        self.decisions: Final[list[Decision]] = []
        self.is_out_of_reach = False
        """Whether a random set was too costly. The parts may still be within reach."""
        self._budget: Final = budget
        self._pair_work = 0.0
        self._pair_sets = 0
        of_pairs = []
        for program in opened.programs:
            try:
                explorer = ExplicitSearch(program, budget)
            except SpecError:  # its states are too wide for the explorer, so its sets stay undecided
                self.decisions.append(Decision(program, parts.whole, budget, Findings(), None))
                continue
            self.decisions.append(Decision(program, parts.whole, budget, Findings(), explorer))
            # The pairs are a search of their own, so that no set is counted twice. A copy of the explorer shares the
            # compiled code, but sizes its own batches: the spec rejects fewer of these sets.
            own = copy.copy(explorer)
            of_pairs.append(self._pairs(Decision(program, parts.whole, budget, Findings(), own), own))
        self.pairs: Final = round_robin(*of_pairs)
        """The batches of the pairs that are left."""

    @property
    def work_to_list(self) -> float:
        """What the explorer would still need for the whole box."""
        return sum(decision.work_to_list for decision in self.decisions)

    @property
    def cost_per_set_of_a_pair(self) -> float:
        """For all programs together."""
        return len(self.decisions) * self._pair_work / self._pair_sets if self._pair_sets else math.inf

    def samples(self) -> Iterator[Sample]:
        """Yield both kinds of batch in turn."""
        return round_robin(self._random_sets(), self._pairs_while_needed())

    def sample(self, decision: Decision, work: float = _PER_BATCH + _PER_SET) -> bool:
        """Search one batch of random sets. Returns False from the first batch for which ``work`` was not enough."""
        if not self.is_out_of_reach:
            try:
                with self._budget.limited_to(work):
                    decision.sample(_PER_BATCH, ends_at_a_fault=False)
            except OutOfWork, OutOfRoom:
                self.is_out_of_reach = True
        return not self.is_out_of_reach

    def _random_sets(self) -> Iterator[Sample]:
        while active := [decision for decision in self.decisions if decision.can_sample]:
            for decision in active:
                sets = decision.findings.sets
                if not self.sample(decision):
                    return
                yield decision, decision.findings.sets - sets

    def _pairs_while_needed(self) -> Iterator[Sample]:
        """The pairs add nothing to a box whose every set is soon searched."""
        while self.work_to_list > _PER_SET and (sample := next(self.pairs, None)):
            yield sample

    def _pairs(self, decision: Decision, explorer: ExplicitSearch) -> Iterator[Sample]:
        budget, findings = self._budget, decision.findings
        batches = explorer.search(self.parts.sets_of_pairs(), findings)
        while True:
            before, sets = budget.spent, findings.sets
            taken = 0
            with contextlib.suppress(OutOfWork, OutOfRoom), budget.limited_to(_PER_BATCH + _PER_SET):
                taken = next(batches, 0)
            if not taken:
                return
            self._pair_work += budget.spent - before
            self._pair_sets += taken
            yield decision, findings.sets - sets
