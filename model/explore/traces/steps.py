"""Recomputes the steps of a finished search, by expanding states and looking up their successors.

States are numbered globally, shard by shard, so that analyses can keep arrays indexed by state.
"""

import functools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray

from model.explore.kernels import context as c
from model.explore.search.budget import Budget
from model.explore.search.edges import smallest
from model.explore.search.levels import StoredState
from model.explore.search.search import Search
from model.explore.search.shard import Block, instances_of, rows_of
from model.results.node import Node

_ROOM = 1 << 14
_STATES = 1 << 16
_COPIED_WORDS = 1 << 16

Numbers = NDArray[np.int64]


@dataclass(frozen=True, slots=True)
class Batch:
    """The steps from ``states``: for each, the row of its source in ``states``, its target, and its instance."""

    states: Numbers
    rows: Numbers
    targets: Numbers
    instances: Numbers

    @property
    def sources(self) -> Numbers:
        """The source of each step."""
        return self.states[self.rows]

    def only(self, chosen: NDArray[np.bool_]) -> Batch:
        """The steps that the mask ``chosen`` selects."""
        return Batch(self.states, self.rows[chosen], self.targets[chosen], self.instances[chosen])


class Steps:
    """Looks up the steps of a finished ``search``, except faulty ones.

    In an incomplete search, a dropped target has a number beyond all states.
    """

    def __init__(self, search: Search) -> None:
        self._search = search
        self.offsets: Final[Numbers] = search.offsets
        self._offsets: Final[list[int]] = self.offsets.tolist()
        self.count: Final = search.count
        self.depth: Final = search.levels.depth

    @functools.cached_property
    def _blocks(self) -> tuple[Block, list[Block]]:
        """A block to expand states with, and one for each shard to look them up in."""
        block = Block(self._search.program, len(self._search.shards), _ROOM)
        block.ignore_events()
        return block, self._search.scratch()

    @functools.cached_property
    def _copy(self) -> NDArray[np.uint64] | None:
        """A copy of all states if they are few, which saves NumPy calls."""
        few = self.count * self._search.program.layout.words <= _COPIED_WORDS
        return np.concatenate([shard.states for shard in self._search.shards]) if few else None

    def found(self, number: int) -> StoredState:
        """The state with this number."""
        shard = int(np.searchsorted(self.offsets, number, side="right")) - 1
        return StoredState(shard, number - int(self.offsets[shard]))

    def packed(self, numbers: Numbers) -> NDArray[np.uint64]:
        """The packed states with these numbers, which need not be sorted."""
        if self._copy is not None:
            return self._copy.take(numbers, axis=0)
        shards = np.searchsorted(self.offsets[1:-1], numbers, side="right")
        out = np.empty((len(numbers), self._search.program.layout.words), np.uint64)
        for shard, offset in enumerate(self._offsets[:-1]):
            here = np.flatnonzero(shards == shard)
            if len(here):
                out[here] = self._search.shards[shard].states[numbers[here] - offset]
        return out

    def raw(self, numbers: Numbers) -> Numbers:
        """The raw values of the states with these numbers: shape (n, cells)."""
        return self._search.program.layout.unpack_all(self.packed(numbers))

    def depth_of(self, number: int) -> int:
        """The length of a shortest path to the state."""
        return self._search.levels.depth_of(self.found(number))

    def at_depth(self, depth: int) -> Numbers:
        """The states at this depth, in order of number."""
        ranges = zip(self._offsets, self._search.levels.starts[depth], self._search.levels.end(depth), strict=False)
        return np.concatenate([np.arange(first + low, first + high) for first, low, high in ranges if low < high])

    def backwards(self, least: int = 1) -> Iterator[Numbers]:
        """All states in sorted chunks, last level first. Small levels are joined to reach ``least`` states."""
        starts, high = self._search.levels.starts, self._search.counts
        for level in range(len(starts) - 1, -1, -1):
            low = starts[level]
            if sum(high) - sum(low) >= least or level == 0:
                for offset, begin, end in zip(self._offsets, low, high, strict=False):
                    for first in range(offset + begin, offset + end, _STATES):
                        yield np.arange(first, min(first + _STATES, offset + end))
                high = low

    def bits(self, conditions: Sequence[Node], budget: Budget) -> NDArray[Any]:
        """Up to 64 ``conditions`` of every state, as the bits of the `smallest` integer that holds them."""
        predicates = self._search.native.predicates_of(conditions)
        found = np.empty(self.count, smallest(len(conditions)))

        def fill(shard: int) -> None:
            words = np.empty(_STATES, np.uint64)
            for first, states in self._search.parts(shard):
                budget.check_time()
                predicates(states.ctypes.data, len(states), words.ctypes.data)
                found[self._offsets[shard] + first :][: len(states)] = words[: len(states)]

        self._search.map(fill, range(len(self._search.shards)))
        return found

    def batches(self, numbers: Numbers) -> Iterator[Batch]:
        """The steps from the sorted states ``numbers``. Each state is in exactly one batch."""
        for first in range(0, len(numbers), _STATES):
            yield from self._expand(numbers[first : first + _STATES])

    def _expand(self, numbers: Numbers) -> Iterator[Batch]:
        (block, shards), native, states = self._blocks, self._search.native, self.packed(numbers)
        first = 0
        while first < len(states):
            block.words[c.STATES] = states.ctypes.data
            last = native.expand(block.address, first, min(len(states), first + c.ROWS))
            origins = np.concatenate([block.records(to)[:, -1:] for to in range(len(shards))])
            targets = [block.send(to, native.kernels.find, shard) + self.offsets[to] for to, shard in enumerate(shards)]
            yield Batch(numbers[first:last], rows_of(origins), np.concatenate(targets), instances_of(origins))
            first = last
