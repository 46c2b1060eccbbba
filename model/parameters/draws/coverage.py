"""Counts the sets that the draws have searched, so that the answer can say how far it looked."""

import operator
from collections import Counter
from collections.abc import Mapping
from typing import Final

from model.parameters.draws.batches import Batch
from model.results.claimed import SearchElsewhere

_SETS_TO_REACH: Final = 5
"""A size counts once so many sets have it, or a greater one. A single set of 16 gangs says little about 16 gangs."""


class Coverage:
    """``given`` has the number of elements at the given set, for each sort whose size is drawn."""

    def __init__(self, given: Mapping[str, int]) -> None:
        self._given: Final = given
        self._sets_by_sizes: Final = Counter[tuple[int, ...]]()
        """The complete searches for each combination of sizes, which are in the order of ``given``."""
        self.built = 0
        """The sets that were built, and at which some states were searched."""
        self.cut_short = 0
        self.screened = 0
        self.varied: Final[set[str]] = set()
        """The parameters that have another value than the given one at some set."""

    def add_built(self, search: SearchElsewhere, sizes: Mapping[str, int]) -> None:
        """Count the search of one set, whose sorts have these ``sizes``."""
        if not search.states:
            return
        self.built += 1
        self.varied.update(search.parameters)
        if search.is_complete:
            self._add_sizes(sizes, 1)
        else:
            self.cut_short += 1

    def add_batch(self, batch: Batch) -> None:
        """Count the sets of ``batch``."""
        self.screened += batch.count
        self.varied.update(batch.varied)
        self._add_sizes(batch.sizes, batch.count)

    @property
    def reach(self) -> dict[str, int]:
        """For each sort, the most elements that several complete searches have had, or else the given number."""
        reach = {}
        for place, (sort, given) in enumerate(self._given.items()):
            largest = sorted((sizes[place] for sizes in self._sets_by_sizes.elements()), reverse=True)
            reach[sort] = max([given, *largest[_SETS_TO_REACH - 1 : _SETS_TO_REACH]])
        return reach

    @property
    def is_reach_joint(self) -> bool:
        """Whether the numbers of `reach` were also searched together, and not only one sort at a time."""
        reach = self.reach
        if reach == self._given:
            return True
        as_large = [
            sizes
            for sizes in self._sets_by_sizes.elements()
            if all(map(operator.ge, sizes, reach.values(), strict=False))
        ]
        return len(as_large) >= _SETS_TO_REACH

    def _add_sizes(self, sizes: Mapping[str, int], sets: int) -> None:
        self._sets_by_sizes[tuple(sizes.get(sort, 0) for sort in self._given)] += sets
