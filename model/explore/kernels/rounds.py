"""The rounds of a search: threads expand states of their shards, meet, and insert the successors."""

from typing import Final

from model.explore.kernels import context as c
from model.explore.kernels.edges import record_count, record_edges
from model.explore.kernels.interpreter import expand
from model.explore.kernels.primitives import (
    I64,
    SHARDS,
    U8,
    U32,
    WORDS,
    atomic_increment,
    atomic_load,
    call,
    inline,
    stream_line,
)
from model.explore.kernels.table import insert

# About a hundred microseconds, longer than threads usually wait for each other. Then they sleep: a thread that only
# yields on a busy machine would wait for a whole time slice at every barrier.
_SPINS: Final = 300_000
_NAP_MICROSECONDS: Final = 20
_MORE: Final = 1
_GROW: Final = 2


def run(blocks: I64, low: int, high: int, shared: I64, threads: int, me: int, workspace: int) -> int:
    """Expand the shards ``low`` to ``high - 1`` up to their END. ``blocks`` has the addresses of all shards' blocks.

    Returns 0 when all threads are done, 1 when a shard has to grow, and 2 on ABORT. In a round, each thread expands
    some states of each of its shards. Then it inserts the records for its shards, in the order of the shards that they
    come from, so the result does not depend on the number of threads.
    """
    arrivals = 0
    while True:
        status = 0
        for shard in range(low, high):
            block = I64(blocks[shard])
            status |= _MORE if block[c.NEXT] < block[c.END] else 0
            status |= _GROW if block[c.COUNT] + block[c.MOST] > block[c.PAUSE] else 0
        shared[c.STATUS + me * c.STATUS_STRIDE] = status
        arrivals += threads
        if not barrier(shared, arrivals):
            return 2
        for shard in range(low, high):
            block = I64(blocks[shard])
            if block[c.TARGETS] and block[c.LINKED] < block[c.NEXT]:
                record_edges(block, workspace)
        for thread in range(threads):
            status |= shared[c.STATUS + thread * c.STATUS_STRIDE]
        if status & _GROW:
            return 1
        if not status:
            if not begin_level(blocks, shared):
                return 0
            continue
        if threads > 1:
            touch_states(blocks, low, high)
        for shard in range(low, high):
            block = I64(blocks[shard])
            first = block[c.NEXT]
            block[c.NEXT] = expand(block, I64(shared[c.PROGRAM]), workspace, first, min(block[c.END], first + c.ROWS))
            for target in range(SHARDS):
                if (target < low) | (target >= high):
                    start = block[c.BUFFERS + target]
                    publish(start, block[c.CURSORS + target] - start, block[c.COPIES + target])
        arrivals += threads
        if not barrier(shared, arrivals):
            return 2
        if threads > 1:
            touch_edges(blocks, low, high)
        for shard in range(low, high):
            for source in range(SHARDS):
                receive(I64(blocks[shard]), I64(blocks[source]), shard, (source >= low) & (source < high))


@inline
def receive(block: I64, source: I64, shard: int, same_thread: int) -> None:
    """Insert the records that ``source`` has for ``shard``, and give it their numbers if it records edges."""
    count, numbers = record_count(source, shard), source[c.NUMBERS + shard]
    if not count:
        return
    if same_thread:
        insert(block, I64(source[c.BUFFERS + shard]), count, U32(numbers))
        return
    insert(block, I64(source[c.COPIES + shard]), count, U32(block[c.SCRATCH]))
    if source[c.TARGETS]:
        publish(block[c.SCRATCH], 4 * count, numbers)


def publish(start: int, size: int, to: int) -> None:
    """Copy whole cache lines for another thread to read.

    An ordinary store to a line that another core has read must first take it back. Between cores that share no cache,
    that is twenty times slower than a non-temporal store.
    """
    for offset in range(0, size, 64):
        stream_line(start + offset, to + offset)


def touch_states(blocks: I64, low: int, high: int) -> None:
    """Write ahead of the states, at the same place in every shard.

    A new huge page takes milliseconds to clear. This makes all threads do so in the same round, instead of each in
    turn while the others wait.
    """
    ahead = furthest(blocks, c.COUNT)
    for shard in range(low, high):
        block = I64(blocks[shard])
        if ahead < block[c.CAPACITY]:
            I64(block[c.STATES])[ahead * WORDS] = 0


def touch_edges(blocks: I64, low: int, high: int) -> None:
    """The same for the edges."""
    ahead = furthest(blocks, c.EDGE)
    for shard in range(low, high):
        block = I64(blocks[shard])
        if block[c.TARGETS] and ahead < block[c.EDGE_LIMIT]:
            U32(block[c.TARGETS])[ahead] = 0
            U8(block[c.INSTANCES])[ahead * block[c.INSTANCE_BYTES]] = 0


@inline
def furthest(blocks: I64, counter: int) -> int:
    """A value that the word ``counter`` of no shard passes in the next round. No thread may be changing that word."""
    found = 0
    for shard in range(SHARDS):
        found = max(found, I64(blocks[shard])[counter] + I64(blocks[shard])[c.MOST])
    return found


def barrier(shared: I64, arrivals: int) -> int:
    """Wait until there were this many arrivals. Returns 0 on ABORT."""
    atomic_increment(shared + c.ARRIVED)
    spins = 0
    while atomic_load(shared + c.ARRIVED) < arrivals:
        spins += 1
        if spins > _SPINS:
            call(shared[c.NAP], _NAP_MICROSECONDS, 0)
            if atomic_load(shared + c.ABORT):
                return 0
    return 1


@inline
def begin_level(blocks: I64, shared: I64) -> int:
    """Start the next level if it is a single small batch. Only a lone thread is allowed to.

    A deep graph of small levels would otherwise spend its time in Python.
    """
    number = shared[c.LEVEL_COUNT]
    if number >= shared[c.LEVEL_MOST]:
        return 0
    total, largest = 0, 0
    for shard in range(SHARDS):
        block = I64(blocks[shard])
        total += block[c.COUNT]
        largest = max(largest, block[c.COUNT] - block[c.NEXT])
    if (largest == 0) | (largest > shared[c.EACH]) | (total >= shared[c.STOP]):
        return 0
    for shard in range(SHARDS):
        block = I64(blocks[shard])
        block[c.END] = block[c.COUNT]
        I64(shared[c.LEVELS])[number * SHARDS + shard] = block[c.COUNT]
    shared[c.LEVEL_COUNT] = number + 1
    return 1
