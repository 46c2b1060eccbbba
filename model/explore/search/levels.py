"""Tells a state's distance from the start, and where to look for its predecessor, without a byte for each state.

The states are divided among *shards*, and each shard numbers its own in the order found. The search is breadth-first,
so a *level*, the states at one distance, is a range of numbers in each shard. It is enough to keep where each level
starts. With two shards:

    starts[0] = (0, 0)      the initial states begin here
    starts[1] = (1, 0)      there was one of them, in shard 0
    starts[2] = (3, 4)      2 + 4 states are one step away

State 2 of shard 0 thus has depth 1.

To *expand* a state is to compute its successors, and the search does so in *batches*. For each batch we keep where it
began to expand, and where it began to add states. That tells which batch has found a state, and a trace expands just
that batch again to find a predecessor.
"""

import itertools
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from model.explore.search.shard import Rows, Shard


@dataclass(frozen=True, slots=True)
class StoredState:
    """A state, identified by its shard and its number there."""

    shard: int
    number: int


class Levels:
    """The boundaries of the levels and batches in ``shards``. Each row has one state number for each shard."""

    def __init__(self, shards: Sequence[Shard]) -> None:
        self._shards: Final = shards
        self.starts: Final = Rows(len(shards))
        """A row for each depth. The last one is that of the level which is being filled."""
        self.starts.append((0,) * len(shards))
        self.parents: Final = Rows(len(shards))
        """A row for each batch: the first states that it has expanded."""
        self.children: Final = Rows(len(shards))
        """A row for each batch: the numbers that its first new states have got."""
        self.last_whole: int | None = None
        """If a budget has made the search leave out states, the greatest depth at which none is missing."""

    # ---- during the search

    @property
    def current(self) -> int:
        """The depth that is being expanded; -1 before the first level."""
        return len(self.starts) - 2

    @property
    def is_current_done(self) -> bool:
        """Whether all states of the `current` level are expanded, so that the next level is complete."""
        return self._expanded() == self.starts[-1]

    def begin_level(self) -> None:
        """Note that the states found from now on are one step further away."""
        self.starts.append(self._counts())

    def begin_batch(self) -> None:
        """Note where the next batch begins."""
        self.parents.append(self._expanded())
        self.children.append(self._counts())

    @property
    def largest_size(self) -> int:
        """The number of states in the largest level whose expansion has begun."""
        totals = [sum(row) for row in self.starts]
        return max((end - start for start, end in itertools.pairwise(totals)), default=0)

    @property
    def nbytes(self) -> int:
        return self.starts.nbytes + self.parents.nbytes + self.children.nbytes

    # ---- about the states found

    @property
    def depth(self) -> int:
        """The greatest depth of any state."""
        latest = [StoredState(shard, count - 1) for shard, count in enumerate(self._counts()) if count]
        return max(map(self.depth_of, latest), default=0)

    def depth_of(self, state: StoredState) -> int:
        """The length of a shortest path to ``state``."""
        return self.starts.last_at_most(state.shard, state.number)

    def rank(self, state: StoredState) -> tuple[int, int, int]:
        """A sort key that puts the states nearest to an initial state first."""
        return self.depth_of(state), state.number, state.shard

    def end(self, depth: int) -> tuple[int, ...]:
        """The number of states up to and including ``depth`` in each shard."""
        return self.starts[depth + 1] if depth + 1 < len(self.starts) else self._counts()

    def parents_of(self, state: StoredState) -> list[range]:
        """A range in each shard. Together they contain a shortest-path predecessor of the non-initial ``state``."""
        batch = self.children.last_at_most(state.shard, state.number)
        batch_ends = self.parents[batch + 1] if batch + 1 < len(self.parents) else self._expanded()
        # A batch may cover several small levels, so keep only its part in the level before that of the state.
        depth = self.depth_of(state)
        firsts = map(max, self.parents[batch], self.starts[depth - 1], strict=False)
        ends = map(min, batch_ends, self.starts[depth], strict=False)
        return [range(first, end) for first, end in zip(firsts, ends, strict=True)]

    def _counts(self) -> tuple[int, ...]:
        return tuple(shard.count for shard in self._shards)

    def _expanded(self) -> tuple[int, ...]:
        return tuple(shard.expanded for shard in self._shards)
