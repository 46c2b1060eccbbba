"""Records the edges of the state graph, during the search or afterwards.

An edge's target is written as its number in its shard, times the number of shards, plus the shard.
"""

from model.explore.kernels import context as c
from model.explore.kernels import opcodes as op
from model.explore.kernels.interpreter import expand
from model.explore.kernels.primitives import I64, SHARDS, U32, WORDS, inline, store_sized
from model.explore.kernels.table import find
from model.explore.layout import INSTANCE_BITS, INSTANCES


@inline
def record_count(block: I64, shard: int) -> int:
    """The number of records that the block has for a shard."""
    return (block[c.CURSORS + shard] - block[c.BUFFERS + shard]) // (8 * (WORDS + 1))


def record_edges(block: I64, workspace: int) -> None:
    """Append the records in the buffers, whose NUMBERS are known, as the edges of the states from LINKED to NEXT.

    If there is no room, recording ends: TARGETS becomes 0.
    """
    first, rows, edge = block[c.LINKED], block[c.NEXT] - block[c.LINKED], block[c.EDGE]
    if (edge + block[c.MOST] > block[c.EDGE_LIMIT]) | (first + rows > block[c.EDGE_LIMIT]):
        block[c.TARGETS] = 0
        return
    # A counting sort by source.
    places, size = U32(workspace + op.PLACES), block[c.INSTANCE_BYTES]
    for row in range(rows):
        places[row] = 0
    for shard in range(SHARDS):
        origins = I64(block[c.BUFFERS + shard]) + WORDS
        for j in range(record_count(block, shard)):
            places[origins[j * (WORDS + 1)] >> INSTANCE_BITS & c.ROWS - 1] += 1
    total, degrees = 0, block[c.DEGREES]
    for row in range(rows):
        store_sized(degrees, size, first + row, places[row])
        places[row], total = total, total + places[row]
    targets, instances = U32(block[c.TARGETS]) + edge, block[c.INSTANCES] + edge * size
    for shard in range(SHARDS):
        origins, numbers = I64(block[c.BUFFERS + shard]) + WORDS, U32(block[c.NUMBERS + shard])
        for j in range(record_count(block, shard)):
            origin = origins[j * (WORDS + 1)]
            row = origin >> INSTANCE_BITS & c.ROWS - 1
            place = places[row]
            places[row], targets[place] = place + 1, numbers[j] * SHARDS + shard
            store_sized(instances, size, place, origin & INSTANCES - 1)
    block[c.LINKED], block[c.EDGE] = first + rows, edge + total


def link(blocks: I64, program: I64, workspace: int, source: int, last: int) -> None:
    """Expand the states of a shard again, from NEXT up to ``last``, and record their edges."""
    block = I64(blocks[source])
    while block[c.NEXT] < last:
        first = block[c.NEXT]
        block[c.NEXT] = expand(block, program, workspace, first, min(last, first + c.ROWS))
        for shard in range(SHARDS):
            given, numbers = I64(block[c.BUFFERS + shard]), U32(block[c.NUMBERS + shard])
            find(I64(blocks[shard]), given, record_count(block, shard), numbers)
        record_edges(block, workspace)
