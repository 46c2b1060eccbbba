"""Breadth-first search over packed states. The kernels run the inner loop; this module enforces the budgets.

A hash of a state picks its *shard*, which has its own hash table, so that threads need no locks. Each shard stores its
states in the order found. So a *level*, the states at one distance from the start, is a range of numbers in each shard.
A *batch* is the part of a level that is expanded before Python looks at the budgets again. An *event* is something that
the spec watches for, such as the violation of an invariant; only its first occurrence is kept.

To *expand* a state is to compute its successors, one for each enabled *instance*: an action with concrete arguments.
The *kernels* are compiled loops that do so in *rounds*. In a round, each shard expands some states and puts their
successors, as *records*, into a buffer for the shard that owns them. Then each shard inserts what it has received.
Python and the kernels talk through arrays of integers: a ``block`` for each shard, and one array that all threads
share. The constants ``c.NAME`` are positions in those arrays, and `context` describes each.

`Growth` enlarges the tables within the budgets for states and memory. Its sizes are *final* once a budget prevents
that: new states that do not fit are then *dropped*, and the search still expands those that it has. It is *tight* while
the next round could use up the state budget.

Predecessors are not stored: a trace expands again the batch during which a state was found. The states and their order
do not depend on the number of threads, unless time or memory runs out.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Final, Protocol, TypeVar

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import Native, nap_address
from model.explore.kernels import context as c
from model.explore.packing import PackedProgram
from model.explore.search.batches import batch_ends
from model.explore.search.edges import Edges, Recording
from model.explore.search.growth import Growth
from model.explore.search.initial import initial_batches
from model.explore.search.limits import FIRST_VIOLATION, Limits, Progress, out_of_time
from model.explore.search.memory import keep_freed_memory
from model.explore.search.shard import Block, Rows, Shard
from model.explore.search.spill import Spill

_BATCH_STATES = 1 << 14
"""Enough to hide Python's overhead. With symmetry, it is divided by the permutations that are tried for each state."""
_STATES_FOR_THREADS = 1 << 11
"""In a smaller batch, waking a second thread costs more than it gains. It is divided likewise."""
_ROOM = 1 << 10
"""The states that a buffer between two shards holds at first."""
_LARGE_LEVEL = 1 << 17
"""The number of states in a level from which the buffers are enlarged."""
_BUFFER_WORDS = 3 << 12
"""The size of the buffers after a `_LARGE_LEVEL`: threads meet less often, and a round still fits the cache."""
_FIRST_BITS = 13
"""log2 of the size of the first hash table, which has more slots than one round usually fills."""
_LEVELS = 1 << 10
"""The most small levels that a kernel expands in one call. A long chain of states would otherwise be slow."""
_PROGRESS_SECONDS = 0.1
_PART = 1 << 16
"""The states that an analysis reads at once, between two looks at the time limit."""
INTERRUPTED: Final = "interrupted"

Item = TypeVar("Item")
Result = TypeVar("Result")


@dataclass(frozen=True, slots=True)
class Found:
    """A state, identified by its shard and its number there."""

    shard: int
    number: int


@dataclass(frozen=True, slots=True)
class Occurrence:
    """The first occurrence of an event: in ``state``, or in the step of ``instance`` from it.

    ``instance`` is None for an event of the state itself.
    """

    state: Found
    instance: int | None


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
    """One breadth-first search. After `run`, it is ``complete`` or ``budget`` names the budget that ran out.

    ``program`` is the spec with its packed state layout, and ``native`` is its compiled code. ``spill`` moves old
    states to disk. With ``edges``, the search records the state graph while memory allows: see `take_edges`.

    ``first`` maps the number of each event to its first occurrence. ``starts``, ``parents`` and ``children`` have rows
    with one state number per shard. ``starts[d]`` has each shard's first state of depth d. Batch i began to expand at
    ``parents[i]`` and to add states at ``children[i]``.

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
        keep_freed_memory()
        self.program: Final = program
        self.native: Final = native
        self.limits: Final = limits
        may_spill = spill is not None
        self.shards: Final = [Shard(program, native.shards, room, first_bits, may_spill) for _ in range(native.shards)]
        self.first: dict[int, Occurrence] = {}
        self.starts: Final = Rows(native.shards)
        self.starts.append((0,) * native.shards)
        self.budget: str | None = None
        """Why the search is incomplete, as a message. None while nothing has cut it short."""
        self.seconds = 0.0
        self.resumed = False
        """Whether the states so far were loaded from a checkpoint."""
        self._has_saved_before_loss = False
        self._stop = stop
        self._saving = saving
        self._report = progress
        self._threads = min(threads, native.shards)
        arrangements = 1 if program.canonical is None else 1 + len(program.canonical.moves)
        self._chunk: Final = max(native.shards, _BATCH_STATES // arrangements)
        """The usual number of states in a batch."""
        self._alone: Final = _STATES_FOR_THREADS // arrangements
        """A batch with fewer states runs on one thread."""
        self._blocks = np.array([shard.block.address for shard in self.shards], np.int64)
        self._shared = np.zeros(c.STATUS + c.STATUS_STRIDE * self._threads, np.int64)
        self._shared[c.NAP], self._shared[c.PROGRAM] = nap_address(), native.program_address
        self._levels = np.zeros((_LEVELS, native.shards), np.int64)
        self._shared[c.LEVELS] = self._levels.ctypes.data
        self.parents: Final = Rows(native.shards)
        self.children: Final = Rows(native.shards)
        self._lost: int | None = None
        """If states were dropped, the greatest depth at which none is missing."""
        self._started = self._reported = 0.0
        self.growth: Final = Growth(
            self.shards, native.kernels, limits.memory, limits.states, spill, self._threads, limits.held
        )
        self._edges = Recording(program, self.shards, self.growth, wanted=edges)
        for shard in self.shards:
            shard.block.words[c.MOVES_ONLY] = 1  # a step that changes nothing finds no new state

    # ---- results

    @property
    def counts(self) -> tuple[int, ...]:
        """The number of states in each shard."""
        return tuple(shard.count for shard in self.shards)

    @property
    def count(self) -> int:
        return sum(self.counts)

    @property
    def offsets(self) -> NDArray[np.int64]:
        """The global number of each shard's first state, followed by the total."""
        return np.cumsum([0, *self.counts], dtype=np.int64)

    @property
    def expanded(self) -> tuple[int, ...]:
        """The number of expanded states in each shard."""
        return tuple(shard.expanded for shard in self.shards)

    @property
    def fired(self) -> list[int]:
        """How often each action was enabled, with any arguments."""
        return [int(n) for n in np.sum([shard.block.fired for shard in self.shards], axis=0)]

    @property
    def transitions(self) -> int:
        """The number of enabled instances, summed over the expanded states."""
        return sum(int(shard.block.fired.sum()) for shard in self.shards)

    @property
    def complete(self) -> bool:
        """Whether all reachable states were found and expanded."""
        return self.budget is None

    @property
    def stopped(self) -> bool:
        """Whether the ``stop`` callback asks to stop."""
        return self._stop is not None and self._stop()

    @property
    def can_go_on(self) -> bool:
        """Whether the search can be resumed: it has begun, and has dropped no state."""
        return self.count > 0 and self._lost is None and not self.growth.dropped

    @property
    def memory(self) -> int:
        """Bytes in use for states, tables, buffers, and level and batch boundaries."""
        return self.growth.memory

    @property
    def peak_memory(self) -> int:
        return max(self.growth.peak, self.memory)

    def depth_of(self, state: Found) -> int:
        """The length of a shortest path to ``state``."""
        return self.starts.last_at_most(state.shard, state.number)

    def rank(self, state: Found) -> tuple[int, int, int]:
        """A sort key that puts the states nearest to an initial state first."""
        return self.depth_of(state), state.number, state.shard

    def level_end(self, depth: int) -> tuple[int, ...]:
        """The number of states up to and including ``depth`` in each shard."""
        return self.starts[depth + 1] if depth + 1 < len(self.starts) else self.counts

    @property
    def depth(self) -> int:
        """The greatest depth of any state found."""
        return max((self.depth_of(Found(s, n - 1)) for s, n in enumerate(self.counts) if n), default=0)

    @property
    def complete_depth(self) -> int:
        """The depth up to which all states were found; -1 if initial states are missing."""
        if self.complete:
            return self.depth
        if self._lost is not None:
            return self._lost
        # Expanding a level completes the next one.
        return self._level + (self.expanded == self.starts[-1])

    @property
    def _level(self) -> int:
        """The depth being expanded; -1 before the first level."""
        return len(self.starts) - 2

    def parents_of(self, state: Found) -> list[range]:
        """A range in each shard. Together they contain a shortest-path predecessor of the non-initial ``state``."""
        mark = self.children.last_at_most(state.shard, state.number)  # the batch that found it
        ends = self.parents[mark + 1] if mark + 1 < len(self.parents) else self.expanded
        # A batch may cover several levels, so keep only its part in the level before that of the state.
        depth = self.depth_of(state)
        nearer = zip(self.parents[mark], ends, self.starts[depth - 1], self.starts[depth], strict=True)
        return [range(max(first, low), min(last, high)) for first, last, low, high in nearer]

    def take_edges(self) -> Edges | None:
        """Hand over the recorded edges; None unless all were recorded."""
        return self._edges.take()

    def scratch(self, room: int = 0) -> list[Block]:
        """New blocks that share this search's states and tables, for lookups."""
        blocks = []
        for shard in self.shards:
            block = Block(self.program, self.native.shards, max(room, _ROOM))
            for slot in (c.STATES, c.COUNT, c.TABLE, c.BITS):
                block.words[slot] = shard.block.words[slot]
            block.ignore_events()
            blocks.append(block)
        return blocks

    def parts(self, shard: int) -> Iterator[tuple[int, NDArray[np.uint64]]]:
        """The packed states of a shard in chunks, each with the number of its first state."""
        states = self.shards[shard].states
        return ((first, states[first : first + _PART]) for first in range(0, len(states), _PART))

    def map(self, function: Callable[[Item], Result], items: Iterable[Item], most: int | None = None) -> list[Result]:
        """Apply ``function`` to each item, on up to ``most`` threads if the search is large enough to gain from it."""
        threads = min(self._threads, most or self._threads)
        if threads == 1 or self.count < _PART:
            return [function(item) for item in items]
        with ThreadPoolExecutor(threads) as pool:
            return list(pool.map(function, items))

    # ---- the search

    def run(self) -> None:
        """Explore until done, or until a budget runs out."""
        self._started = time.perf_counter()
        if self._saving is not None:
            self._saving.at_start(self)
        helpers = ThreadPoolExecutor(self._threads - 1) if self._threads > 1 else None
        try:
            if not self.resumed:
                self._find_initial()
            self._enlarge_buffers(max(np.diff([sum(row) for row in self.starts]), default=0))
            while self.budget is None and self.expanded != self.counts:
                if self.expanded == self.starts[-1]:  # the level is done, so the next one is complete
                    self.starts.append(self.counts)
                    self._enlarge_buffers(self.count - sum(self.expanded))
                self._advance(helpers)
            if self.budget is None and self.growth.dropped:
                self.budget = self.growth.words  # the message that names the budget
            if self._saving is not None and self.budget is not None:
                self._saving.at_end(self, self.budget == INTERRUPTED)
        finally:
            if helpers is not None:
                helpers.shutdown()
            self.seconds = time.perf_counter() - self._started
        self._report_progress(last=True)

    def _find_initial(self) -> None:
        """Insert the initial states. The buffers of the first shard carry them to the shards that own them."""
        kernels, first = self.native.kernels, self.shards[0].block
        batches = initial_batches(self.program, self.native, int(first.words[c.ROOM]))
        for i, batch in enumerate(batches):
            if i:
                self._check_time(True)
            if self.growth.dropped or self.budget is not None:
                self._lost = -1
                return
            first.rewind()
            self.native.records(first.address, batch.ctypes.data, len(batch))
            for number, shard in enumerate(self.shards):
                self.growth.prepare(number, len(first.records(number)))
                first.send(number, kernels.insert, shard.block)
        self._check_time(True)
        if self.growth.dropped:
            self._lost = -1

    def _enlarge_buffers(self, level: int) -> None:
        """Enlarge the buffers if ``level``, the number of states in a level, is large.

        Buffer size affects the order of states, so it must depend only on the size of the largest level so far.
        """
        first = self.shards[0].block
        room = _BUFFER_WORDS // first.record_words
        if level >= _LARGE_LEVEL and room > first.words[c.ROOM] and not self.growth.final:
            self.growth.enlarge_buffers(room)

    def _advance(self, helpers: ThreadPoolExecutor | None) -> None:
        """Expand one batch, and grow the tables if needed. ``helpers`` are the other threads, if there are any."""
        self.parents.append(self.expanded)
        self.children.append(self.counts)
        self.growth.marks = 2 * self.parents.nbytes + self.starts.nbytes  # these rows count as memory too
        if self.growth.final:
            self.growth.update()
        ends = batch_ends(self.starts[-2], self.starts[-1], self.parents[-1], self._chunk)
        for shard, end in zip(self.shards, ends, strict=True):
            shard.block.words[c.END] = end
        # A search that has dropped a state cannot be resumed, so this is the last chance for a checkpoint.
        may_drop_states = self.growth.final or self.growth.tight
        if self._saving is not None and may_drop_states and not self._has_saved_before_loss:
            self._has_saved_before_loss = True
            self._saving.before_losing(self)
        # Edges are of use only if all are recorded. A checkpoint has none, and `_run_exactly` records none.
        if self.resumed or self.growth.tight or not self._edges.fits:
            self._edges.drop()
        must_grow = self._run_exactly() if self.growth.tight else self._run_threads(helpers)
        if self.growth.dropped and self._lost is None:
            self._lost = self._level
        self._read_logs(shard.block for shard in self.shards)
        more = self.expanded != self.counts
        if self.limits.stop_at_first and any(self.program.events[e].is_violation for e in self.first):
            if more or self.growth.dropped:  # otherwise the search is complete anyway
                self.budget = FIRST_VIOLATION
        elif self.limits.until is not None and any(
            self.program.events[e].kind is self.limits.until for e in self.first
        ):
            self.budget = self.budget or f"stopped at the first {self.limits.until.value}"
        elif must_grow:
            self.growth.grow()
        self._check_time(more)
        if self._saving is not None and more and self.budget is None:
            self._saving.now_and_then(self)
        self._report_progress()

    def _run_threads(self, helpers: ThreadPoolExecutor | None) -> bool:
        """Run the kernel up to each shard's END, or through several small levels. Returns whether a shard must grow."""
        ends = [int(shard.block.words[c.END]) for shard in self.shards]
        expanded = sum(self.parents[-1])
        small = sum(ends) - expanded < self._alone
        # A search that may stop early must stop after the same batch with any number of threads.
        single = helpers is None and not self.limits.stop_at_first and self.limits.until is None
        shared = self._shared
        shared[c.ARRIVED] = shared[c.LEVEL_COUNT] = 0
        # To spare calls from Python, a lone thread may go on to the next levels once its batch has ended this one.
        # It begins at most LEVEL_MOST of them, and none that would bring the expanded states to STOP or that has
        # more than EACH states in a shard. It notes their starts in ``_levels``.
        deepen = (single or small) and tuple(ends) == self.starts[-1] and not self.growth.final
        shared[c.LEVEL_MOST] = _LEVELS if deepen else 0
        shared[c.STOP] = expanded + (self._chunk if single else self._alone)
        shared[c.EACH] = self._chunk // len(self.shards)
        threads = 1 if helpers is None or small else self._threads
        share = len(self.shards) // threads
        run, blocks = self.native.kernels.run, self._blocks.ctypes.data

        def part(me: int) -> int:
            """Run thread number ``me`` on its share of the shards. The last thread also takes the remainder."""
            last = len(self.shards) if me == threads - 1 else (me + 1) * share
            try:
                return run(blocks, me * share, last, shared.ctypes.data, threads, me, self.native.workspace)
            except BaseException:
                # A helper can fail to allocate its workspace, and the others must not wait for it.
                shared[c.ABORT] = 1
                raise

        try:
            others = [helpers.submit(part, me) for me in range(1, threads)] if helpers else []
            answer = part(0)
            for other in others:
                other.result()
        except BaseException:
            # Otherwise the helpers would wait at the barrier forever, and so would their shutdown.
            shared[c.ABORT] = 1
            raise
        for level in self._levels[: shared[c.LEVEL_COUNT]].tolist():
            self.starts.append(level)
        return bool(answer)

    def _run_exactly(self) -> bool:
        """Run one round shard by shard, so that the state budget is met exactly.

        Returns False, for no shard must grow: `prepare` makes room before each insertion.
        """
        for shard in self.shards:
            words, first = shard.block.words, shard.expanded
            last = min(int(words[c.END]), first + c.ROWS)
            if last > first:
                words[c.NEXT] = self.native.expand(shard.block.address, first, last)
            else:
                shard.block.rewind()
        for number, shard in enumerate(self.shards):
            for source in self.shards:
                records = source.block.records(number)
                # On a long chain most shards receive nothing, and `prepare` is slow.
                if len(records):
                    self.growth.prepare(number, len(records))
                    source.block.send(number, self.native.kernels.insert, shard.block)
        self.growth.update()
        return False

    def find_events_again(self) -> None:
        """Compute the first occurrences anew, by expanding all expanded states again.

        A checkpoint of an earlier release may number its events or instances differently from ``program``.
        """
        self.first.clear()
        blocks = self.scratch()
        for shard, block in zip(self.shards, blocks, strict=True):
            block.seen[:] = 0
            first = 0
            while first < shard.expanded:
                first = self.native.expand(block.address, first, min(shard.expanded, first + c.ROWS))
            shard.block.seen[:] = block.seen
        self._read_logs(blocks)

    def _read_logs(self, blocks: Iterable[Block]) -> None:
        """Collect the events that the kernels logged, keeping the occurrence nearest to an initial state."""
        for number, block in enumerate(blocks):
            words = block.words
            # Events are kept in a bit set. An entry names one 64-bit word of it, and the bits that were newly set.
            for word, bits, state, instance in block.log[: words[c.LOG_COUNT]].tolist():
                found = Occurrence(Found(number, state), instance if instance >= 0 else None)
                for bit in range(64):
                    if bits >> bit & 1:
                        known = self.first.get(64 * word + bit)
                        if known is None or self.rank(found.state) < self.rank(known.state):
                            self.first[64 * word + bit] = found
            words[c.LOG_COUNT] = 0

    def _check_time(self, more: bool) -> None:
        """End the search if time is up or ``stop`` asks for it, but only if there is ``more`` to do."""
        limit = self.limits.seconds
        spent = self.limits.spent + time.perf_counter() - self._started
        if more and limit is not None and self.budget is None and spent > limit:
            self.budget = out_of_time(limit)
        if more and self.budget is None and self.stopped:
            self.budget = INTERRUPTED

    def _report_progress(self, last: bool = False) -> None:
        now = time.perf_counter()
        if self._report is None or not (last or now - self._reported >= _PROGRESS_SECONDS):
            return
        self._reported = now
        queue = self.count - sum(self.expanded)
        level = max(0, self._level)
        self._report(Progress(self.count, self.transitions, level, queue, self.memory, now - self._started))
