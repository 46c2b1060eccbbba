"""Growth of tables and state arrays within the budgets for states and memory."""

import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Final

from gangproof.runtime.deadline import StopReason, out_of_states
from gangproof.runtime.diagnostic import Diagnostic
from model.explore.codegen.native import Kernels
from model.explore.kernels import context as c
from model.explore.search.memory import default_budget
from model.explore.search.shard import FULL, Shard
from model.explore.search.spill import Spill

MAX_BITS = 32
_SMALL_BITS = 21
_PLENTY = 1 << 30
_SHARED_BITS = 16  # smaller tables are rebuilt on one thread
_UNLIMITED = 1 << 62
_REFRESH_SECONDS = 0.05
# Spill only while memory holds this many times the states that a round can add.
_MIN_SPILL_ROUNDS = 4


class Growth:
    """Grows the tables and state arrays ahead of the kernels. All tables have the same size.

    ``memory_limit`` is in bytes; None means a share of the free memory. Once a budget prevents growth, the sizes are
    *final*: the kernels fill the remaining room and then drop new states.
    """

    def __init__(
        self,
        shards: Sequence[Shard],
        kernels: Kernels,
        memory_limit: int | None,
        most_states: int | None,
        spill: Spill | None = None,
        threads: int = 1,
        held: int = 0,
    ) -> None:
        self._shards: Final = shards
        self._kernels: Final = kernels
        self._memory_limit: Final = memory_limit
        self._held: Final = held
        """The part of the limit that other searches hold."""
        self._max_states: Final = most_states
        self._spill: Final = spill
        self._threads: Final = threads
        self._row: Final = shards[0].row_bytes
        self._final: str | None = None
        # The state limit of each shard once sizes are final.
        self._last = [_UNLIMITED] * len(shards)
        self.peak = self._available = 0
        self._refreshed = -_REFRESH_SECONDS
        self.marks = 0
        if any(self._share(n) < s.most for n, s in enumerate(shards)):
            self._final = self._memory_message()
            self._settle()
        self.update()

    @property
    def memory(self) -> int:
        """Bytes in use, including ``marks``, the search's level and batch boundaries."""
        return self._fixed + self._states

    @property
    def spilled(self) -> int:
        """Bytes of states on disk."""
        return 0 if self._spill is None else self._spill.bytes

    @property
    def _states(self) -> int:
        """Bytes of states in memory."""
        return sum(s.count for s in self._shards) * self._row - self.spilled

    @property
    def _fixed(self) -> int:
        return self.marks + sum(s.fixed_bytes for s in self._shards)

    @property
    def limit(self) -> int:
        """The memory budget in bytes."""
        if self._memory_limit is not None:
            return max(0, self._memory_limit - self._held)
        now = time.perf_counter()
        if now - self._refreshed > _REFRESH_SECONDS:
            # The system call is slow, so its result is cached.
            self._refreshed, self._available = now, self.memory + default_budget()
        return self._available

    @property
    def dropped(self) -> bool:
        """Whether states were dropped for lack of room."""
        return any(s.block.words[c.DROPPED] for s in self._shards)

    @property
    def final(self) -> bool:
        """Whether states may be dropped from now on."""
        return self._final is not None or self._left() == 0

    @property
    def tight(self) -> bool:
        """Whether the next round could exhaust the state budget. Each insertion then needs `prepare`."""
        return 0 < self._left() < _UNLIMITED and self._left() // len(self._shards) < max(s.most for s in self._shards)

    @property
    def reason_for_dropping(self) -> Diagnostic:
        """The limit that has caused states to be dropped."""
        if self._max_states is not None and self._left() == 0:
            return out_of_states(self._max_states)
        return Diagnostic(StopReason.MEMORY_LIMIT, self._final or self._memory_message())

    def _memory_message(self) -> str:
        budget = "memory" if self._memory_limit is None else f"memory budget of {self._memory_limit:,} bytes"
        problem = "" if self._spill is None or self._spill.problem is None else f", and {self._spill.problem}"
        return f"{budget} ran out{problem}"

    def _left(self) -> int:
        """The remaining state budget."""
        return _UNLIMITED if self._max_states is None else max(0, self._max_states - sum(s.count for s in self._shards))

    def _share(self, number: int) -> int:
        """The most states that shard ``number`` can hold within the memory budget, at the current table size."""
        limit = self.limit
        # Leave a margin for future marks.
        inside = max(0, limit - limit // 256 - self._fixed) // self._row // len(self._shards)
        return inside if self._spill is None else inside + self._spill.bytes_of(number) // self._row

    def prepare(self, number: int, more: int) -> None:
        """Make room for ``more`` states, at most one round's, in shard ``number``, as far as the budgets allow."""
        shard = self._shards[number]
        while self._final is None and shard.count + more > self._room(number):
            self.grow()
        shard.block.words[c.LIMIT] = min(self._last[number], shard.count + self._left())

    def update(self) -> None:
        """Write the array addresses, growth thresholds and state limits to the blocks."""
        left = self._left()
        if self._final is not None:
            self._last = [
                max(s.count, min(last, self._share(n)))
                for n, (s, last) in enumerate(zip(self._shards, self._last, strict=True))
            ]
        for number, (shard, last) in enumerate(zip(self._shards, self._last, strict=True)):
            words = shard.block.words
            words[c.STATES], words[c.TABLE], words[c.BITS] = shard.rows.address, shard.table.address, shard.bits
            words[c.CAPACITY] = shard.capacity
            words[c.LIMIT] = last if left else shard.count
            room = _UNLIMITED if self._final is not None or not left else self._room(number)
            words[c.PAUSE] = min(room, shard.count + left // len(self._shards)) if left else _UNLIMITED

    def _room(self, number: int) -> int:
        """The number of states that shard ``number`` can hold without growing."""
        shard = self._shards[number]
        return min(shard.capacity, self._table_limit(shard), max(shard.count, self._share(number)))

    def _table_limit(self, shard: Shard) -> int:
        """Small tables grow when half full if memory is plentiful: fewer buckets overflow, and rehashing is cheaper."""
        is_cheap = shard.bits <= _SMALL_BITS and self.limit >= _PLENTY
        return 1 << shard.bits - 1 if is_cheap else shard.resize_threshold

    # ---- growth

    def grow(self) -> None:
        """Grow the tables and state arrays that the next round could overfill."""
        try:
            if self._final is None and any(s.count + s.most > self._table_limit(s) for s in self._shards):
                self._grow_tables()
            if self._final is None and self._crowded and not (self._move() and not self._crowded):
                self._final = self._memory_message()
            for shard in self._shards:
                if self._final is None and shard.count + shard.most > shard.capacity:
                    # Untouched pages cost nothing, so this may exceed the budget.
                    shard.rows.grow(2 * shard.rows.size)
            if self._final is not None and self._last[0] == _UNLIMITED:
                self._settle()
        except MemoryError:
            self._final = self._memory_message()
            self._last = [min(s.capacity, int(FULL * (1 << s.bits))) for s in self._shards]
        self.update()

    @property
    def _crowded(self) -> bool:
        """Whether a round could add more states than there is memory for."""
        return any(s.count + s.most > self._share(n) for n, s in enumerate(self._shards))

    def _move(self) -> bool:
        """Spill older states to disk if possible, and return whether any were moved."""
        least = _MIN_SPILL_ROUNDS * sum(s.most for s in self._shards) * self._row
        return self._spill is not None and self._states >= least and self._spill.move(self._shards) > 0

    def _make_room(self, size: int) -> bool:
        """Spill until ``size`` more bytes fit in the budget. If they cannot, sizes become final."""
        while self.memory + size > self.limit:
            # Spill even a few states, because none are spilled once sizes are final.
            if self._spill is None or not self._spill.move(self._shards):
                self._final = self._memory_message()
                return False
        return True

    def enlarge_buffers(self, room: int) -> None:
        """Give every shard buffers for ``room`` records, if the memory budget allows."""
        if self._make_room(sum(s.block.bytes_with(room) - s.block.nbytes for s in self._shards)):
            for shard in self._shards:
                shard.block.allocate_buffers(room)
        self.grow()

    def _grow_tables(self) -> None:
        shards, bits, size = len(self._shards), self._shards[0].bits + 1, 8 << self._shards[0].bits
        if bits > MAX_BITS:
            self._final = f"the limit of {shards * int(FULL * (1 << MAX_BITS)):,} states was reached"
            return
        # Larger tables are useless without room for more states.
        if not self._make_room((shards + 1) * size // 2):
            return
        self._expect(in_order=True)

        def rebuild(shard: Shard) -> None:
            shard.enlarge_table(bits)
            self._kernels.rehash(shard.block.address)

        if self._threads == 1 or bits < _SHARED_BITS:
            for shard in self._shards:
                rebuild(shard)
        else:
            with ThreadPoolExecutor(self._threads) as pool:
                for each in [pool.submit(rebuild, shard) for shard in self._shards]:
                    each.result()
        self.peak = max(self.peak, self.memory)
        self._expect(in_order=False)

    def _expect(self, in_order: bool) -> None:
        if self._spill is not None:
            self._spill.expect(self._shards, in_order)

    def _settle(self) -> None:
        """Give the rest of the memory budget to the state arrays."""
        self._last = [max(s.count, min(self._share(n), int(FULL * (1 << s.bits)))) for n, s in enumerate(self._shards)]
        for shard, last in zip(self._shards, self._last, strict=True):
            shard.rows.grow(max(1, last) * self._row)

    # ---- from a checkpoint

    def allow(self, bits: Sequence[int], room: Sequence[int], counts: Sequence[int]) -> None:
        """Allocate the tables and arrays of a checkpoint. Raises MemoryError if they exceed the budget."""
        tables = sum(4 << b for b in bits) - sum(s.table.size for s in self._shards)
        states = 0 if self._spill is not None else sum(counts) * self._row
        if self.memory + tables + states > self.limit:
            raise MemoryError
        for shard, b, capacity in zip(self._shards, bits, room, strict=True):
            shard.enlarge_table(b)
            shard.rows.grow(max(capacity * self._row, shard.rows.size))

    def relieve(self) -> None:
        """Spill states until memory is within the budget, or raise MemoryError."""
        while self.memory > self.limit:
            if not self._move():
                raise MemoryError

    def refill(self) -> None:
        """Insert all states into the empty tables."""
        self._expect(in_order=True)
        for shard in self._shards:
            shard.block.words[c.STATES] = shard.rows.address
            self._kernels.rehash(shard.block.address)
        self._expect(in_order=False)
        self.peak = max(self.peak, self.memory)
        self.update()
