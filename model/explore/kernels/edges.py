"""Builds the graph of a finished search: expands its states again and looks up the successors."""

from __future__ import annotations

from model.explore.kernels import context as c
from model.explore.kernels.interpreter import expand
from model.explore.kernels.primitives import I32, I64, SHARDS, U8, U32, WORDS, store_sized
from model.explore.kernels.table import find
from model.explore.layout import INSTANCE_BITS, INSTANCES


def link(job: I64, program: I64, workspace: int, shard: int, first: int, last: int, edge: int) -> int:
    """Write the edges of the states ``first`` to ``last - 1`` of a shard, from number ``edge`` on. Returns the next."""
    block = I64(job[c.JOB_BLOCKS + shard])
    places, offsets, kept = I64(job[c.JOB_PLACES]), I64(job[c.JOB_OFFSETS]), U8(job[c.JOB_KEPT])
    asks, busy = I64(job[c.JOB_ASKS]), places + c.ROWS
    while first < last:
        rows = expand(block, program, workspace, first, min(last, first + c.ROWS)) - first
        source = job[c.JOB_BASES + shard] + first
        for row in range(rows):
            places[row], busy[row] = 0, 0
        for to in range(SHARDS):
            count_edges(job, block, to, source, asks)
        # A counting sort by source.
        for row in range(rows):
            store_sized(job[c.JOB_BUSY], job[c.JOB_BUSY_BYTES], source + row, busy[row])
            count, places[row] = places[row], edge
            if kept and not kept[source + row]:
                count, places[row] = 0, -1 << 62
            edge += count
            offsets[source + row + 1] = edge
        for to in range(SHARDS):
            write_edges(job, block, to)
        first += rows
    return edge


def count_edges(job: I64, block: I64, to: int, source: int, asks: I64) -> None:
    """Look up the records for the shard ``to``. Count them by source, and note which steps change the state."""
    given, target = I64(block[c.BUFFERS + to]), I64(job[c.JOB_BLOCKS + to])
    count = (block[c.CURSORS + to] - given) // (8 * (WORDS + 1))
    find(target, given, count)
    numbers, places, own = U32(target[c.GUESSES]), I64(job[c.JOB_PLACES]), source - job[c.JOB_BASES + to]
    for j in range(count):
        origin = given[j * (WORDS + 1) + WORDS]
        row = origin >> INSTANCE_BITS & c.ROWS - 1
        places[row] += 1
        places[c.ROWS + row] |= asks[origin & INSTANCES - 1] & -(numbers[j] != own + row)


def write_edges(job: I64, block: I64, to: int) -> None:
    """Write the records for the shard ``to`` as edges, unless their source has a negative place."""
    given, numbers = I64(block[c.BUFFERS + to]), U32(I64(job[c.JOB_BLOCKS + to])[c.GUESSES])
    places, targets, base = I64(job[c.JOB_PLACES]), I32(job[c.JOB_TARGETS]), job[c.JOB_BASES + to]
    instances, size = job[c.JOB_INSTANCES], job[c.JOB_INSTANCE_BYTES]
    for j in range((block[c.CURSORS + to] - given) // (8 * (WORDS + 1))):
        origin = given[j * (WORDS + 1) + WORDS]
        row = origin >> INSTANCE_BITS & c.ROWS - 1
        edge = places[row]
        places[row] = edge + 1
        if edge >= 0:
            targets[edge] = base + numbers[j]
            store_sized(instances, size, edge, origin & INSTANCES - 1)
