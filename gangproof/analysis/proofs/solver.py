"""Chooses the programs that are worth solving for the work that may remain, and keeps their answers."""

# float: seconds only
from collections.abc import Collection, Iterator
from typing import Final

from gangproof.analysis.proofs.hints import Hint
from gangproof.analysis.proofs.remaining import Remaining
from gangproof.analysis.proofs.rest_states import RestStates
from gangproof.analysis.verification.budget import Budget
from reference.cluster import total

WORK: Final = 1.0
"""What one program may cost, in CP-SAT's deterministic seconds."""
MAX_TASK_GROUPS: Final = 2_000
MAX_CELLS: Final = 400
"""The most pairs of a pod shape and a node for which single nodes are modelled."""
_MAX_AMOUNT: Final = 2**60


class Solver:
    """Methods raise Exhausted, and then keep nothing, so that a time limit changes no later answer."""

    def __init__(self, remaining: Remaining, hints: list[Hint]) -> None:
        self._remaining, self._hints = remaining, hints
        self._lacking: set[str] | None = None
        self._holding: set[str] = set()
        """The most workloads that hold a part in one solution of the last program."""

    def _programs(self) -> Iterator[bool]:
        """Yield for each program whether it models single nodes."""
        remaining = self._remaining
        pods = [each for work in remaining.work for each in work.pods]
        cells = sum(len(remaining.room.filters.eligible(shape.constraints)) for shape in {each.shape for each in pods})
        sizes = [each.shape.request * each.count for each in pods]
        sizes += [pod.resources for pod in remaining.room.inventory.cluster.running]
        if len(pods) <= MAX_TASK_GROUPS and max(total(sizes).values(), default=0) <= _MAX_AMOUNT:
            yield False
            amounts = (amount for free in remaining.room.nodes.free.values() for amount in free.values())
            if remaining.rules.reserves_nodes and cells <= MAX_CELLS and max(amounts, default=0) <= _MAX_AMOUNT:
                yield True

    def lacking(self, budget: Budget) -> set[str]:
        """Return the workloads that nodes or limits may leave without a pod that they need."""
        if self._lacking is None:
            work, hints = self._remaining.work, list[Hint]()
            names = {each.name for each in work if each.may_lack}
            for is_exact in self._programs():
                if any(each.name in names and not each.is_unsure for each in work):
                    states = RestStates(self._remaining, names, WORK, is_exact=is_exact)
                    names, hints = states.lacking(budget), [*states.hints, *hints]
                    self._holding = states.holding
            self._lacking = names
            self._hints += hints
        return self._lacking

    def has_holders(self, names: Collection[str], least: int, budget: Budget) -> bool:
        """Return whether ``least`` of these workloads may each hold a part, or one behind another's reservation."""
        lacking, hints = self.lacking(budget), list[Hint]()
        if len(self._holding.intersection(names)) >= least:
            return True
        for is_exact in self._programs():
            states = RestStates(self._remaining, lacking, WORK, is_exact=is_exact)
            if not states.has_holders(names, least, budget):
                return False
            hints = states.hints or hints
        self._hints += [each for each in hints if each not in self._hints]
        return True
