"""Runs bytecode on tiles of states: computes their successors, counts their steps and logs events."""

from model.explore.kernels import context as c
from model.explore.kernels import opcodes as op
from model.explore.kernels.columns import count_lanes, occupied_groups, run_columns
from model.explore.kernels.primitives import (
    I8,
    I64,
    SHARDS,
    U32,
    WORDS,
    bit_count,
    call,
    copy_state,
    inline,
    lowest_bit,
    unrolled,
    update_state,
)
from model.explore.kernels.table import hash_eight, same, shard_of
from model.explore.layout import INSTANCE_BITS


def expand(block: I64, program: I64, workspace: int, first: int, last: int) -> int:
    """Write a record for each successor of the states ``first`` to ``last - 1`` into the emptied buffers.

    Stops early if the buffers fill, and returns the number of the first state that was not expanded. Where it stops
    depends on the states alone.
    """
    saved = I64(workspace + op.SAVED)
    for shard in unrolled(SHARDS):
        block[c.CURSORS + shard] = block[c.BUFFERS + shard]
    # Shards fill unevenly, so leave a margin.
    room = SHARDS * block[c.ROOM] * 7 >> 3
    at, lanes = first, op.LANES
    while at < last:
        for shard in unrolled(SHARDS):
            saved[shard] = block[c.CURSORS + shard]
        done = run_tile(block, program, workspace, at, min(lanes, last - at), at - first, room)
        if done > 0:
            at += done
            produced = I64(workspace + op.PRODUCED)[0]
            room -= produced
            if room < produced:
                break
        else:
            # A buffer overflowed. An empty one has room for all successors of one state.
            for shard in unrolled(SHARDS):
                block[c.CURSORS + shard] = saved[shard]
            if at > first:
                break
            lanes = -done >> 1
    return at


def evaluate(block: I64, program: I64, workspace: int, count: int) -> None:
    """Run a program without successors on the first ``count`` states of the block."""
    for first in range(0, count, op.LANES):
        run_tile(block, program, workspace, first, min(op.LANES, count - first), 0, 0)


def records(block: I64, program: I64, workspace: int, given: I64, count: int) -> None:
    """Append a record for each of the ``given`` states, at most ROOM, with row and instance 0."""
    chosen, successors = U32(workspace + op.CHOSEN), I64(workspace + op.SUCCESSORS)
    for first in range(0, count, op.LANES):
        lanes = min(op.LANES, count - first)
        for j in range(lanes):
            chosen[j] = 0
            copy_state(given + (first + j) * WORDS, successors + j * WORDS)
        canonicalise(program, workspace, lanes)
        route(block, workspace, lanes, 0)


def run_tile(block: I64, program: I64, workspace: int, first: int, lanes: int, row: int, room: int) -> int:
    """Run the program on up to ``lanes`` states, with about ``room`` successors at most.

    Returns the number of states done, or its negative if a buffer overflowed before anything was counted or logged.
    """
    states = I64(block[c.STATES]) + first * WORDS
    logged = block[c.LOG_COUNT]
    total, count, produced = 0, 0, 0
    set_valid(workspace, lanes)
    at = program + op.HEADER
    while True:
        if at[0] < op.WORD:
            at = I64(run_columns(at, workspace, lanes))
        result, a, b = I64(workspace + at[1]), at[2], at[3]
        match at[0]:
            case op.WORD:
                for j in range(lanes):
                    result[j] = states[j * WORDS + a]
            case op.DIVIDE:
                for j in range(lanes):
                    value = I64(workspace + a)[j]
                    sign = -(value < 0)
                    result[j] = (value ^ sign) // b ^ sign
            case op.TOTAL:
                total += count_lanes(workspace, a, a)
            case op.CUT:
                if total > room:
                    lanes = max(1, lanes * room // total)
                    set_valid(workspace, lanes)
            case op.STEP:
                count = choose_lanes(workspace, a)
                produced += count
                start_successors(states, at + b, workspace, count)
            case op.PATCH:
                patch(I8(workspace + a), workspace, b, at[4], count)
            case op.WIDE_PATCH:
                wide_patch(I64(workspace + a), workspace, b, at[4], count)
            case op.ROUTE:
                canonicalise(program, workspace, count)
                if block[c.MOVES_ONLY] and b | program[op.CANON]:
                    count = drop_idle(states, workspace, count)
                if count and not route(block, workspace, count, row << INSTANCE_BITS | a):
                    return -lanes
            case op.COUNT:
                I64(block[c.FIRED])[b] += count_lanes(workspace, a, a)
            case op.QUIET:
                if I64(block[c.SEEN])[a] == -1:
                    break
            case op.EVENT:
                group = lowest_bit(occupied_groups(workspace, a, b))
                if group < 64:
                    lane = lowest_bit(mask_word(workspace, a, group) & mask_word(workspace, b, group))
                    log_event(block, logged, at[4], first + 64 * group + lane, at[5])
            case op.SKIP:
                if I64(block[c.SEEN])[a >> 6] >> (a & 63) & 1:
                    at += b - op.SIZE
            case op.STORE:
                for j in range(lanes):
                    I64(block[c.OUTPUT])[first + j] = I64(workspace + a)[j]
            case _:
                break
        at += op.SIZE
    I64(workspace + op.PRODUCED)[0] = produced
    return lanes


def set_valid(workspace: int, lanes: int) -> None:
    """Make the first ``lanes`` states the tile."""
    for group in range(op.LANES >> 6):
        left = max(0, lanes - 64 * group)
        I64(workspace + op.VALID)[group] = -1 if left >= 64 else (1 << (left & 63)) - 1


@inline
def mask_word(workspace: int, mask: int, group: int) -> int:
    """The bits of a mask operand for 64 states."""
    return (I64(workspace + (mask & -2))[group] ^ -(mask & 1)) & I64(workspace + op.VALID)[group]


def choose_lanes(workspace: int, mask: int) -> int:
    """List the states of the mask in CHOSEN, and return their number."""
    groups = occupied_groups(workspace, mask, mask)
    count = 0
    while groups:
        group = lowest_bit(groups)
        groups &= groups - 1
        word = mask_word(workspace, mask, group)
        to = U32(workspace + op.CHOSEN) + count
        count += bit_count(word)
        # Writing too many costs less than a mispredicted branch for each.
        while word:
            for k in unrolled(8):
                to[k] = 64 * group + lowest_bit(word)
                word &= word - 1
            to += 8
    return count


def start_successors(states: I64, constants: I64, workspace: int, count: int) -> None:
    """Copy the chosen states, with the part of the update that is the same for all of them."""
    for j in range(count):
        state = states + U32(workspace + op.CHOSEN)[j] * WORDS
        update_state(state, constants, constants + WORDS, I64(workspace + op.SUCCESSORS) + j * WORDS)


def patch(values: I8, workspace: int, word: int, shift: int, count: int) -> None:
    """Add a narrow value to a field of each successor. Within its domain a field never carries into the next."""
    target = I64(workspace + op.SUCCESSORS) + word
    for j in range(count):
        target[j * WORDS] += values[U32(workspace + op.CHOSEN)[j]] << shift


def wide_patch(values: I64, workspace: int, word: int, shift: int, count: int) -> None:
    """The same for a wide value."""
    target = I64(workspace + op.SUCCESSORS) + word
    for j in range(count):
        target[j * WORDS] += values[U32(workspace + op.CHOSEN)[j]] << shift


def drop_idle(states: I64, workspace: int, count: int) -> int:
    """Remove the successors that equal their source, and return the number of the others."""
    successors, chosen, kept = I64(workspace + op.SUCCESSORS), U32(workspace + op.CHOSEN), 0
    for j in range(count):
        state, lane = successors + j * WORDS, chosen[j]
        moves = 1 - same(state, states + lane * WORDS)
        copy_state(state, successors + kept * WORDS)
        chosen[kept] = lane
        kept += moves
    return kept


def route(block: I64, workspace: int, count: int, origin: int) -> int:
    """Append the successors to the buffers of their shards. Returns 0 if one overflows into its margin."""
    successors, chosen, cursors = I64(workspace + op.SUCCESSORS), U32(workspace + op.CHOSEN), block + c.CURSORS
    hashes = I64(workspace + op.PLACES)
    for j in range(0, count, 8):
        hash_eight(successors + j * WORDS, hashes + j)
    # 16 bits for each shard count its new records. Updating the cursors in memory would stall the processor.
    counts = 0
    for j in range(count):
        state, hashed = successors + j * WORDS, hashes[j]
        shard = shard_of(hashed)
        to = I64(cursors[shard]) + (counts >> 16 * shard & 0xFFFF) * (WORDS + 1)
        counts += 1 << 16 * shard
        copy_state(state, to)
        to[WORDS] = (hashed >> 32 << 32) + origin + (chosen[j] << INSTANCE_BITS)
    fits = 1
    for shard in unrolled(SHARDS):
        cursors[shard] = I64(cursors[shard]) + (counts >> 16 * shard & 0xFFFF) * (WORDS + 1)
        fits &= cursors[shard] - block[c.BUFFERS + shard] <= block[c.BYTES]
    return fits


@inline
def canonicalise(program: I64, workspace: int, count: int) -> None:
    """With symmetry reduction, replace each successor by the state that stands for it."""
    if program[op.CANON] and count:
        call(program[op.CANON], workspace + op.SUCCESSORS, count)


def log_event(block: I64, logged: int, event: int, state: int, instance: int) -> None:
    """Log the first occurrence of an event. Entries from ``logged`` on are of this tile, and may still move up."""
    seen, word, bit = I64(block[c.SEEN]), event >> 6, 1 << (event & 63)
    if not seen[word] & bit:
        seen[word] |= bit
        entry = I64(block[c.LOG]) + block[c.LOG_COUNT] * c.LOG_WORDS
        entry[0], entry[1], entry[2], entry[3] = word, bit, state, instance
        block[c.LOG_COUNT] += 1
    for number in range(logged, block[c.LOG_COUNT]):
        entry = I64(block[c.LOG]) + number * c.LOG_WORDS
        if entry[0] == word and entry[1] == bit and state < entry[2]:
            entry[2], entry[3] = state, instance
