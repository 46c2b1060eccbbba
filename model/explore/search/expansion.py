"""Expands one batch of states: computes their successors in compiled code, and stores those that are new.

A hash of a state picks its *shard*, which has its own hash table, so that threads need no locks. The work goes in
*rounds*. In a round, each shard expands some states, and puts each successor into a buffer for the shard that owns it.
Then each shard inserts what it has received, in the order of the senders. So the states get the same numbers with any
number of threads.

There are two ways to run the rounds of a batch:

- `Expander.run` leaves them all to the *kernel*, a compiled loop that each thread runs on its share of the shards.
- `Expander.run_one_round` does one round from Python. That is slow, but lets a budget of 1,000 states end at exactly
  1,000.

Python and the kernel talk through arrays of integers: ``block.words`` for each shard, and one array that all threads
share. The constants ``c.NAME`` are positions in those arrays.
"""

import contextlib
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Final

import numpy as np

from model.explore.codegen.native import Native, nap_address
from model.explore.kernels import context as c
from model.explore.packing import PackedProgram
from model.explore.search.batches import batch_ends
from model.explore.search.growth import Growth
from model.explore.search.levels import Levels
from model.explore.search.shard import Shard

_BATCH_STATES = 1 << 14
"""Enough to hide Python's overhead."""
_STATES_FOR_THREADS = 1 << 11
"""In a smaller batch, waking a second thread costs more than it gains."""
_LEVELS = 1 << 10
"""The most small levels that the kernel expands in one call. A long chain of states would otherwise be slow."""


class Expander:
    """Expands the states of ``shards``, and adds the new ones to them. ``native`` is the compiled ``program``."""

    def __init__(
        self, program: PackedProgram, native: Native, shards: Sequence[Shard], levels: Levels, threads: int
    ) -> None:
        self._native: Final = native
        self._shards: Final = shards
        self._levels: Final = levels
        self.threads: Final = threads
        self._helpers: ThreadPoolExecutor | None = None
        """The threads beside the caller's, while they are started."""
        # With symmetry, each successor is tried in several permutations, so fewer states make the same work.
        permutations = 1 if program.canonical is None else 1 + len(program.canonical.moves)
        self._batch_states: Final = max(len(shards), _BATCH_STATES // permutations)
        self._states_for_threads: Final = _STATES_FOR_THREADS // permutations

        self._block_addresses: Final = np.array([shard.block.address for shard in shards], np.int64)
        self._new_starts: Final = np.zeros((_LEVELS, len(shards)), np.int64)
        """Here the kernel notes the start of each level that it begins by itself."""
        self._shared: Final = np.zeros(c.STATUS + c.STATUS_STRIDE * threads, np.int64)
        self._shared[c.NAP] = nap_address()
        self._shared[c.PROGRAM] = native.program_address
        self._shared[c.LEVELS] = self._new_starts.ctypes.data
        for shard in shards:
            shard.block.words[c.MOVES_ONLY] = 1  # a step that changes nothing finds no new state

    @contextlib.contextmanager
    def threads_started(self) -> Iterator[None]:
        """Let `run` use all threads inside the block."""
        self._helpers = ThreadPoolExecutor(self.threads - 1) if self.threads > 1 else None
        try:
            yield
        finally:
            if self._helpers is not None:
                self._helpers.shutdown()
                self._helpers = None

    def choose_batch(self) -> list[int]:
        """Return where the next batch ends in each shard. The batch is a part of the level that is being expanded."""
        starts = self._levels.starts
        ends = batch_ends(starts[-2], starts[-1], self._levels.parents[-1], self._batch_states)
        for shard, end in zip(self._shards, ends, strict=True):
            shard.block.words[c.END] = end
        return ends

    def run(self, ends: Sequence[int], *, may_stop_early: bool, may_drop_states: bool) -> bool:
        """Expand the batch up to ``ends``. Return whether the kernel has paused first, because a table must grow.

        A lone thread may also go on through the following levels while they are small, which spares calls from Python.
        """
        expanded = sum(self._levels.parents[-1])
        is_small = sum(ends) - expanded < self._states_for_threads
        # A search that ``may_stop_early`` must stop after the same batch with any number of threads. So even with one
        # thread, it goes on only as far as it would with several.
        is_always_alone = self._helpers is None and not may_stop_early
        finishes_level = tuple(ends) == self._levels.starts[-1]
        may_go_on = (is_always_alone or is_small) and finishes_level and not may_drop_states

        shared = self._shared
        shared[c.ARRIVED] = 0  # no thread has reached the barrier between rounds yet
        shared[c.LEVEL_COUNT] = 0
        # The kernel begins at most LEVEL_MOST levels. It begins none that would bring the number of expanded states
        # to STOP, or that has more than EACH states in a shard.
        shared[c.LEVEL_MOST] = _LEVELS if may_go_on else 0
        shared[c.STOP] = expanded + (self._batch_states if is_always_alone else self._states_for_threads)
        shared[c.EACH] = self._batch_states // len(self._shards)

        must_grow = self._run_kernel(threads=1 if self._helpers is None or is_small else self.threads)
        for start in self._new_starts[: shared[c.LEVEL_COUNT]].tolist():
            self._levels.starts.append(start)
        return must_grow

    def _run_kernel(self, threads: int) -> bool:
        """Run the kernel on the caller's thread and on ``threads - 1`` helpers. All get the same answer."""
        try:
            helpers = self._helpers
            others = [helpers.submit(self._run_share, me, threads) for me in range(1, threads)] if helpers else []
            must_grow = self._run_share(0, threads)
            for other in others:
                other.result()
        except BaseException:
            # Otherwise the helpers would wait at the barrier forever, and so would their shutdown.
            self._shared[c.ABORT] = 1
            raise
        return must_grow

    def _run_share(self, me: int, threads: int) -> bool:
        """Run thread number ``me`` on its share of the shards. The last thread also takes the remainder."""
        share = len(self._shards) // threads
        first = me * share
        end = len(self._shards) if me == threads - 1 else first + share
        blocks, shared = self._block_addresses.ctypes.data, self._shared.ctypes.data
        try:
            return bool(self._native.kernels.run(blocks, first, end, shared, threads, me, self._native.workspace))
        except BaseException:
            # A helper can fail to allocate its workspace, and the others must not wait for it.
            self._shared[c.ABORT] = 1
            raise

    def run_one_round(self, growth: Growth) -> None:
        """Run one round of the batch, and let ``growth`` apply the state budget before each insertion."""
        for shard in self._shards:
            words = shard.block.words
            end = min(int(words[c.END]), shard.expanded + c.ROWS)  # one call expands at most ROWS states
            if end > shard.expanded:
                words[c.NEXT] = self._native.expand(shard.block.address, shard.expanded, end)
            else:
                shard.block.rewind()  # it has nothing to send in this round
        for number, receiver in enumerate(self._shards):
            for sender in self._shards:
                successors = len(sender.block.records(number))
                if successors:  # on a long chain most shards receive nothing, and `prepare` is slow
                    growth.prepare(number, successors)
                    sender.block.send(number, self._native.kernels.insert, receiver.block)
        growth.update()
