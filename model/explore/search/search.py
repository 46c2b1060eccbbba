"""Breadth-first search over all states of a spec, until none is left or a budget runs out.

Python is too slow to touch each of a hundred million states, and compiled code cannot watch the clock or the memory.
So the two take turns. To *expand* a state is to compute its successors, and `Search.run` is this loop:

    store the initial states
    while some state is not expanded, and no budget has run out:
        expand a *batch*: some thousand states at one distance from the start       compiled; see `Expander`
        note the *events* in it, such as the violation of an invariant
        enlarge the hash tables if they are full                                    see `Growth`
        look at the clock, perhaps write a checkpoint, and report progress

A hash of a state picks the *shard* that stores it, so that threads need no locks. A *level* is the states at one
distance from the start. The states and their order do not depend on the number of threads, unless time or memory runs
out.

Once the budget for states or memory forbids larger tables, new states that do not fit are *dropped*. The search still
expands those that it has, so it can find violations, but it is incomplete.

A finished search keeps its states for the analyses that follow, such as liveness and the recovery of traces.
"""

from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Final, Protocol

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.deadline import StopReason
from gangproof.runtime.diagnostic import Diagnostic
from model.explore.codegen.native import Native
from model.explore.packing import PackedProgram
from model.explore.search.clock import Clock
from model.explore.search.edges import Edges, Recording
from model.explore.search.events import Occurrence, read_logs
from model.explore.search.expansion import Expander
from model.explore.search.growth import Growth
from model.explore.search.initial import initial_batches
from model.explore.search.levels import Levels
from model.explore.search.limits import FIRST_VIOLATION, Limits, Progress
from model.explore.search.memory import keep_freed_memory
from model.explore.search.shard import Block, Shard
from model.explore.search.spill import Spill

_ROOM = 1 << 10
"""The states that a buffer holds at first. A shard has one buffer for its successors in each shard."""
_LARGE_LEVEL = 1 << 17
"""The number of states in a level from which the buffers are enlarged."""
_BUFFER_WORDS = 3 << 12
"""The size of the buffers after a `_LARGE_LEVEL`: threads meet less often, and the buffers still fit the cache."""
_FIRST_BITS = 13
"""log2 of the size of the first hash table, which has more slots than full buffers usually need."""
_PART = 1 << 16
"""The states that an analysis reads at once, between two looks at the time limit."""


class Keeper(Protocol):
    """Hooks for writing checkpoints. See `saving`."""

    def at_start(self, search: Search, /) -> None:
        """Called before the search begins."""

    def before_losing(self, search: Search, /) -> None:
        """Called before the first batch that may drop states."""

    def now_and_then(self, search: Search, /) -> None:
        """Called between batches."""

    def at_end(self, search: Search, interrupted: bool, /) -> None:
        """Called when a budget ran out or the search was interrupted."""


class Search:
    """One breadth-first search. After `run`, it is ``complete``, or ``budget`` names the budget that ran out.

    ``program`` is the spec with the layout of its states in bits, and ``native`` is its compiled code. ``spill`` moves
    old states to disk. With ``edges``, the search also records the steps between states while memory allows.

    ``stop`` and the time limit are checked between batches. A batch has up to 131,072 states and takes milliseconds, or
    tenths of a second if states have many successors.
    """

    def __init__(
        self,
        program: PackedProgram,
        native: Native,
        limits: Limits,
        progress: Callable[[Progress], None] | None = None,
        *,
        threads: int = 1,
        stop: Callable[[], bool] | None = None,
        saving: Keeper | None = None,
        spill: Spill | None = None,
        first_bits: int = _FIRST_BITS,
        room: int = _ROOM,
        edges: bool = False,
    ) -> None:
        if threads < 1:
            raise ValueError(f"threads must be at least 1, got {threads}")
        threads = min(threads, native.shards)
        keep_freed_memory()
        self.program: Final = program
        self.native: Final = native
        self.limits: Final = limits
        may_spill = spill is not None
        self.shards: Final = [Shard(program, native.shards, room, first_bits, may_spill) for _ in range(native.shards)]
        self.levels: Final = Levels(self.shards)
        self.first: dict[int, Occurrence] = {}
        """The first occurrence of each event that has occurred, by its position in ``program.events``."""
        self.budget: Diagnostic | None = None
        """Why the search is incomplete. None while nothing has cut it short."""
        self.clock: Final = Clock(limits, stop)
        self._expander: Final = Expander(program, native, self.shards, self.levels, threads)
        self.growth: Final = Growth(
            self.shards, native.kernels, limits.memory, limits.states, spill=spill, threads=threads, held=limits.held
        )
        self._edges: Final = Recording(program, self.shards, self.growth, wanted=edges)
        self._saving: Final = saving
        self._has_saved_before_loss = False
        self._on_progress: Final = progress

    # ---- the search

    def run(self) -> None:
        """Explore until done, or until a budget runs out. If a checkpoint was loaded, go on from its states."""
        self.clock.start()
        if self._saving is not None:
            self._saving.at_start(self)
        try:
            with self._expander.threads_started():
                self._explore()
            if self._saving is not None and self.budget is not None:
                self._saving.at_end(self, self.budget.code is StopReason.INTERRUPTED)
        finally:
            self.clock.end()
        self._report_progress()

    def _explore(self) -> None:
        if self.count == 0:
            self._store_initial_states()
        else:
            self._edges.drop()  # they are of use only if all are recorded, and a checkpoint has none
            self._enlarge_buffers(self.levels.largest_size)
        while self.budget is None and self._has_unexpanded:
            if self.levels.is_current_done:
                self.levels.begin_level()
                self._enlarge_buffers(level_size=self.count - sum(self.expanded))
            must_grow = self._expand_batch()
            read_logs((shard.block for shard in self.shards), self.levels, self.first)
            self._prepare_next_batch(must_grow)
            if self.clock.is_report_due():
                self._report_progress()
        if self.budget is None and self.growth.dropped:
            self.budget = self.growth.reason_for_dropping

    def _store_initial_states(self) -> None:
        """Put them into the buffers of the first shard, as if they were successors, and send them to their shards."""
        sender = self.shards[0].block
        for index, states in enumerate(initial_batches(self.program, self.native, sender.room)):
            if index > 0:
                self.budget = self.budget or self.clock.reason_to_stop()
            if self.growth.dropped or self.budget is not None:
                self.levels.last_whole = -1
                return
            sender.rewind()
            self.native.records(sender.address, states.ctypes.data, len(states))
            for number, shard in enumerate(self.shards):
                self.growth.prepare(number, len(sender.records(number)))
                sender.send(number, self.native.kernels.insert, shard.block)
        self.budget = self.budget or self.clock.reason_to_stop()
        if self.growth.dropped:
            self.levels.last_whole = -1

    def _enlarge_buffers(self, level_size: int) -> None:
        """Enlarge the buffers if a level of this size is large.

        Their size affects the order of states, so it must depend only on the size of the largest level so far.
        """
        block = self.shards[0].block
        room = _BUFFER_WORDS // block.record_words
        if level_size >= _LARGE_LEVEL and room > block.room and not self.growth.final:
            self.growth.enlarge_buffers(room)

    def _expand_batch(self) -> bool:
        """Expand one batch. Return whether it was cut short because a table must grow."""
        growth = self.growth
        self.levels.begin_batch()
        growth.marks = self.levels.nbytes  # the boundaries of levels and batches count as memory too
        # The sizes are ``final`` if no table may grow any more. The search is ``tight`` just before its state budget.
        if growth.final:
            growth.update()
        ends = self._expander.choose_batch()
        if growth.final or growth.tight:
            self._save_before_loss()
        if growth.tight or not self._edges.fits:
            self._edges.drop()  # `run_one_round` records none
        if growth.tight:
            self._expander.run_one_round(growth)
            must_grow = False
        else:
            may_stop_early = self.limits.stop_at_first or self.limits.until is not None
            must_grow = self._expander.run(ends, may_stop_early=may_stop_early, may_drop_states=growth.final)
        if growth.dropped and self.levels.last_whole is None:
            self.levels.last_whole = self.levels.current
        return must_grow

    def _save_before_loss(self) -> None:
        """A search that has dropped a state cannot be resumed, so this is the last chance for a checkpoint."""
        if self._saving is not None and not self._has_saved_before_loss:
            self._has_saved_before_loss = True
            self._saving.before_losing(self)

    def _prepare_next_batch(self, must_grow: bool) -> None:
        """End the search if it has found what it was to stop at, or if time is up. Otherwise make room, and save."""
        limits = self.limits
        events = [self.program.events[number] for number in self.first] if limits.stop_at_first or limits.until else []
        if limits.stop_at_first and any(event.is_violation for event in events):
            if self._has_unexpanded or self.growth.dropped:  # otherwise the search is complete anyway
                self.budget = FIRST_VIOLATION
        elif limits.until is not None and any(event.kind is limits.until for event in events):
            self.budget = Diagnostic(StopReason.FOUND, f"stopped at the first {limits.until.value}")
        elif must_grow:
            self.growth.grow()
        if self.budget is None and self._has_unexpanded:
            self.budget = self.clock.reason_to_stop()
            if self.budget is None and self._saving is not None:
                self._saving.now_and_then(self)

    @property
    def _has_unexpanded(self) -> bool:
        return any(shard.expanded < shard.count for shard in self.shards)

    def _report_progress(self) -> None:
        if self._on_progress is not None:
            report = Progress(
                states=self.count,
                transitions=self.transitions,
                depth=max(0, self.levels.current),
                queue=self.count - sum(self.expanded),
                memory_bytes=self.memory,
                seconds=self.clock.elapsed,
            )
            self._on_progress(report)

    # ---- how far it has got

    @property
    def counts(self) -> tuple[int, ...]:
        """The number of states in each shard."""
        return tuple(shard.count for shard in self.shards)

    @property
    def count(self) -> int:
        return sum(self.counts)

    @property
    def expanded(self) -> tuple[int, ...]:
        """The number of expanded states in each shard."""
        return tuple(shard.expanded for shard in self.shards)

    @property
    def fired(self) -> list[int]:
        """How often each action was enabled, with any arguments."""
        return [int(total) for total in np.sum([shard.block.fired for shard in self.shards], axis=0)]

    @property
    def transitions(self) -> int:
        """The number of steps from the expanded states."""
        return sum(int(shard.block.fired.sum()) for shard in self.shards)

    @property
    def complete(self) -> bool:
        """Whether all reachable states were found and expanded."""
        return self.budget is None

    @property
    def complete_depth(self) -> int:
        """The depth up to which all states were found; -1 if initial states are missing."""
        levels = self.levels
        if self.complete:
            return levels.depth
        if levels.last_whole is not None:
            return levels.last_whole
        return levels.current + 1 if levels.is_current_done else levels.current

    @property
    def can_go_on(self) -> bool:
        """Whether the search can be resumed: it has begun, and has dropped no state."""
        return self.count > 0 and self.levels.last_whole is None and not self.growth.dropped

    @property
    def memory(self) -> int:
        """Bytes in use for states, tables, buffers, and level and batch boundaries."""
        return self.growth.memory

    @property
    def peak_memory(self) -> int:
        return max(self.growth.peak, self.memory)

    # ---- the states, for later analyses

    @property
    def offsets(self) -> NDArray[np.int64]:
        """Analyses number all states, shard after shard. This is each shard's first number, followed by the total."""
        return np.cumsum([0, *self.counts], dtype=np.int64)

    def parts(self, shard: int) -> Iterator[tuple[int, NDArray[np.uint64]]]:
        """The packed states of a shard in chunks, each with the number of its first state."""
        states = self.shards[shard].states
        return ((first, states[first : first + _PART]) for first in range(0, len(states), _PART))

    def scratch(self, room: int = 0) -> list[Block]:
        """A new block for each shard, in which compiled code can expand and look up states without changing them."""
        return [shard.scratch(self.program, max(room, _ROOM)) for shard in self.shards]

    def take_edges(self) -> Edges | None:
        """Hand over the recorded steps between states; None unless all were recorded."""
        return self._edges.take()

    def map[Item, Result](
        self, function: Callable[[Item], Result], items: Iterable[Item], most: int | None = None
    ) -> list[Result]:
        """Apply ``function`` to each item, on up to ``most`` threads if the search is large enough to gain from it."""
        threads = min(self._expander.threads, most or self._expander.threads)
        if threads == 1 or self.count < _PART:
            return [function(item) for item in items]
        with ThreadPoolExecutor(threads) as pool:
            return list(pool.map(function, items))
