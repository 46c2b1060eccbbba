"""Counts the sets that the draws have searched, so that the answer can say how far it looked."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from typing import Final

from model.parameters.draws.batches import Batch
from model.parameters.draws.counterexamples import Found
from model.parameters.points import sizes_of

_SETS_TO_REACH: Final = 5
"""A size counts once so many sets have it, or a greater one. A single set of 16 gangs says little about 16 gangs."""


class Coverage:
    """``given`` has the number of elements at the given set, for each sort whose size is drawn."""

    def __init__(self, given: Mapping[str, int]) -> None:
        self._given: Final = given
        self._sets_by_size: Final = {sort: Counter[int]() for sort in given}
        self.built = 0
        """The sets that were built, and at which some states were searched."""
        self.cut_short = 0
        self.screened = 0
        self.varied: Final[set[str]] = set()
        """The parameters that have another value than the given one at some set."""

    def add_built(self, found: Found) -> None:
        """Count the search of one set."""
        if not found.search.states:
            return
        self.built += 1
        self.varied.update(found.search.parameters)
        if found.search.is_complete:
            self._add_sizes(sizes_of(found.machine), 1)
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
        for sort, sets_by_size in self._sets_by_size.items():
            largest = sorted(sets_by_size.elements(), reverse=True)
            reach[sort] = max([self._given[sort], *largest[_SETS_TO_REACH - 1 : _SETS_TO_REACH]])
        return reach

    def _add_sizes(self, sizes: Mapping[str, int], sets: int) -> None:
        for sort, size in sizes.items():
            if sort in self._sets_by_size:
                self._sets_by_size[sort][size] += sets
