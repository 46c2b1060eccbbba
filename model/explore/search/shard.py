"""One shard of the state space: its states in the order found, its hash table, and its block for the kernels."""

import array
import bisect
import math
from collections.abc import Callable, Iterable, Iterator
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray

from model.explore.kernels import context as c
from model.explore.kernels.opcodes import LANES
from model.explore.layout import INSTANCE_BITS, INSTANCES
from model.explore.packing import PackedProgram
from model.explore.search.memory import LARGE, Array, address_of, reserve

LOAD = 3 / 4  # load factor at which a table grows
_LINES = 128  # processors fetch cache lines of 64 bytes in pairs
FULL = 15 / 16  # maximum load factor of a table that cannot grow


class Block:
    """The kernels' context for one shard, and the small arrays that it points to.

    ``buffers`` holds the outgoing records, with shape (shards, records, words + 1).
    """

    def __init__(self, program: PackedProgram, shards: int, room: int) -> None:
        self.shards: Final = shards
        self.record_words: Final = program.layout.words + 1
        self._instances: Final = max(1, len(program.instances))
        self.words = _aligned((c.SIZE,), np.int64)
        self.seen = _aligned((len(program.events) // 64 + 1,), np.uint64)
        self.fired = _aligned((program.actions,), np.int64)
        self.log = _aligned((len(program.events) + 1, c.LOG_WORDS), np.int64)
        for slot, used in ((c.SEEN, self.seen), (c.FIRED, self.fired), (c.LOG, self.log)):
            self.words[slot] = address_of(used)
        self.address: Final = address_of(self.words)
        self.allocate_buffers(room)

    def allocate_buffers(self, room: int) -> None:
        """Replace the buffers by empty ones for ``room`` records, plus all successors of one state."""
        shards, records = self.shards, room + self._instances
        # An overflow is noticed only after a step of a whole tile. Whole cache lines are copied between threads.
        padded = -(-(records + LANES) // 32) * 32
        self.buffers = _aligned((shards, padded, self.record_words), np.uint64, zeroed=False)
        self.numbers = _aligned((shards, padded), np.uint32, zeroed=False)
        self._copies = _aligned(self.buffers.shape, np.uint64, zeroed=False)
        self._scratch = _aligned((padded,), np.uint32, zeroed=False)
        self.words[c.ROOM], self.words[c.MOST] = room, shards * records
        self.words[c.BYTES], self.words[c.SCRATCH] = 8 * records * self.record_words, address_of(self._scratch)
        for slot, rows in ((c.BUFFERS, self.buffers), (c.NUMBERS, self.numbers), (c.COPIES, self._copies)):
            self.words[slot : slot + shards] = range(address_of(rows), address_of(rows) + rows.nbytes, rows[0].nbytes)
        self.rewind()
        self.nbytes = self.bytes_with(room)

    def bytes_with(self, room: int) -> int:
        """The block's memory with buffers for ``room`` records, counted as far as they usually fill."""
        buffers = self.shards * self.record_words * 8 * room + (self.shards + 1) * 4 * (room + self._instances)
        return buffers + sum(each.nbytes for each in (self.words, self.seen, self.fired, self.log))

    @property
    def room(self) -> int:
        """The number of records for which each buffer was made."""
        return int(self.words[c.ROOM])

    def ignore_events(self) -> None:
        """Count all events as seen, so that none is evaluated or logged."""
        self.seen[:] = np.uint64(2**64 - 1)

    def rewind(self) -> None:
        """Empty all buffers."""
        self.words[c.CURSORS : c.CURSORS + self.shards] = self.words[c.BUFFERS : c.BUFFERS + self.shards]

    def records(self, shard: int) -> NDArray[np.uint64]:
        """The records for ``shard``, with shape (records, words + 1)."""
        used = int(self.words[c.CURSORS + shard] - self.words[c.BUFFERS + shard])
        return self.buffers[shard, : used // (8 * self.record_words)]

    def send(self, shard: int, kernel: Callable[[int, int, int, int], None], target: Block) -> NDArray[np.uint32]:
        """Call the `insert` or `find` kernel of ``target`` on the records for ``shard``, and return their numbers."""
        buffer, cursor, numbers = (self.words.item(slot + shard) for slot in (c.BUFFERS, c.CURSORS, c.NUMBERS))
        count = (cursor - buffer) // (8 * self.record_words)
        if count:
            kernel(target.address, buffer, count, numbers)
        return self.numbers[shard, :count]


def _aligned(shape: tuple[int, ...], kind: type[np.generic], *, zeroed: bool = True) -> NDArray[Any]:
    """An array that shares no cache line with others, which avoids false sharing between threads."""
    size = math.prod(shape) * np.dtype(kind).itemsize
    memory = (np.zeros if zeroed else np.empty)(-(-size // _LINES) * _LINES + _LINES, np.uint8)
    return np.ndarray(shape, kind, memory, -address_of(memory) % _LINES)


class Rows:
    """A growing list of rows with one integer per shard, 8 bytes each."""

    def __init__(self, shards: int) -> None:
        self.columns: Final = [array.array("q") for _ in range(shards)]

    def append(self, row: Iterable[int]) -> None:
        for column, value in zip(self.columns, row, strict=True):
            column.append(value)

    def __len__(self) -> int:
        return len(self.columns[0])

    def __getitem__(self, index: int) -> tuple[int, ...]:
        return tuple(column[index] for column in self.columns)

    def __iter__(self) -> Iterator[tuple[int, ...]]:
        return zip(*self.columns, strict=True)

    def last_at_most(self, shard: int, value: int) -> int:
        """The index of the last row whose entry for ``shard`` is at most ``value``. Columns must be sorted."""
        return bisect.bisect_right(self.columns[shard], value) - 1

    @property
    def nbytes(self) -> int:
        return 8 * len(self) * len(self.columns)


class Shard:
    """The states, hash table and block of one shard.

    ``bits`` is log2 of the table size, at least 5. ``beyond`` reserves addresses for more states than fit in memory.
    """

    def __init__(self, program: PackedProgram, shards: int, room: int, bits: int, beyond: bool = False) -> None:
        self.block: Final = Block(program, shards, room)
        self.row_bytes: Final = 8 * program.layout.words
        self.bits = bits
        self.table = Array(4 << bits)
        self.rows = Array(self.row_bytes * (2 * self.most + (1 << bits)), reserve(beyond))

    def enlarge_table(self, bits: int) -> None:
        """Replace the table by an empty one of ``2**bits`` slots. On MemoryError the table is unchanged."""
        if self.table.size < LARGE:
            self.table = Array(4 << bits, reserve() if 4 << bits >= LARGE else 0)
        else:
            # Clearing pages is several times faster than getting new ones.
            used = self.table.size
            self.table.grow(4 << bits)
            self.table.view(used // 8).fill(0)
        self.bits = bits
        self.block.words[c.TABLE], self.block.words[c.BITS] = self.table.address, bits

    def scratch(self, program: PackedProgram, room: int) -> Block:
        """Return a new block that shares this shard's states and table, and that logs no events."""
        block = Block(program, self.block.shards, room)
        for slot in (c.STATES, c.COUNT, c.TABLE, c.BITS):
            block.words[slot] = self.block.words[slot]
        block.ignore_events()
        return block

    @property
    def count(self) -> int:
        return int(self.block.words[c.COUNT])

    @property
    def expanded(self) -> int:
        return int(self.block.words[c.NEXT])

    @property
    def most(self) -> int:
        """The most states that one round can add."""
        return int(self.block.words[c.MOST])

    @property
    def capacity(self) -> int:
        """The number of states that fit in the array."""
        return self.rows.size // self.row_bytes

    @property
    def resize_threshold(self) -> int:
        """The number of states at which the table should grow."""
        return int(LOAD * (1 << self.bits))

    @property
    def fixed_bytes(self) -> int:
        """Memory used by everything except the states."""
        return self.table.size + self.block.nbytes

    @property
    def states(self) -> NDArray[np.uint64]:
        """The packed states: shape (count, words)."""
        words = self.row_bytes // 8
        return self.rows.view(self.count * words).reshape(self.count, words)


def rows_of(records: NDArray[np.uint64]) -> NDArray[np.int64]:
    """For each record, the row of its source state in the `expand` call that wrote it."""
    return ((records[:, -1] & np.uint64(0xFFFFFFFF)) >> np.uint64(INSTANCE_BITS)).astype(np.int64)


def instances_of(records: NDArray[np.uint64]) -> NDArray[np.int64]:
    """For each record, the action instance that produced it."""
    return (records[:, -1] & np.uint64(INSTANCES - 1)).astype(np.int64)
