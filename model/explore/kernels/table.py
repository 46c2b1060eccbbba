"""The hash table of a shard. It is exact: states are compared word by word.

It is open-addressed, in buckets of one cache line whose slots are compared at once. In a table of ``2**bits`` slots, a
32-bit slot holds the number of a state plus one in its low ``bits`` bits, and further bits of the hash above them, so
almost every state that is compared is the right one. The top bits of the hash select the bucket.

A lookup misses the cache twice, for the bucket and for the state. Records go through a pipeline that prefetches both.
"""

from collections.abc import Mapping
from typing import Final

from model.explore.kernels import context as c
from model.explore.kernels.primitives import (
    I64,
    SHARDS,
    U32,
    WORDS,
    copy_state,
    inline,
    llvm,
    lowest_bit,
    prefetch_far,
    unrolled,
)

BUCKET_BITS: Final = 4
BUCKET: Final = 1 << BUCKET_BITS
AHEAD: Final = 64
"""Records between two stages of the pipeline."""

# Odd numbers with well-mixed bits. Checkpoints depend on the hash, as it selects the shard of a state.
_MIX: Final = (0x9E3779B97F4A7C15, 0xBF58476D1CE4E5B9, 0x94D049BB133111EB, 0xD6E8FEB86659FD93)


def _hash_text(constants: Mapping[str, int], count: int) -> str:
    """LLVM text that computes ``%hash`` of the ``count`` states at ``%states``. The top bits are mixed best.

    The constant COLLIDE gives all states the same hash, for tests.
    """
    words, kind = constants["WORDS"], f"<{count} x i64>"
    whole = f"<{count * words} x i64>"

    def each(number: int) -> str:
        return f"<{', '.join([f'i64 {number - (number >> 63 << 64)}'] * count)}>"

    lines = ["%p = inttoptr i64 %states to ptr", f"%all = load {whole}, ptr %p, align 8"]
    total = "zeroinitializer"
    for k in range(words):
        places = ", ".join(f"i32 {j * words + k}" for j in range(count))
        lines += [
            f"%word{k} = shufflevector {whole} %all, {whole} poison, <{count} x i32> <{places}>",
            f"%term{k} = mul {kind} %word{k}, {each(_MIX[k & 3] * (2 * (k >> 2) + 1) % 2**64)}",
            f"%sum{k} = add {kind} {total}, %term{k}",
        ]
        total = f"%sum{k}"
    for name, shift, factor in (("mixed", 32, _MIX[3]), ("hash", 29, 0 if constants.get("COLLIDE") else _MIX[0])):
        lines += [
            f"%{name}.high = lshr {kind} {total}, {each(shift)}",
            f"%{name}.folded = xor {kind} {total}, %{name}.high",
            f"%{name} = mul {kind} %{name}.folded, {each(factor)}",
        ]
        total = f"%{name}"
    return "\n".join(lines)


@inline
@llvm(lambda constants: f"{_hash_text(constants, 1)}\n%one = extractelement <1 x i64> %hash, i64 0\nret i64 %one")
def hash_of(states: int) -> int:
    """The hash of one state."""
    raise NotImplementedError


_STORE_HASHES: Final = "%out = inttoptr i64 %to to ptr\nstore <8 x i64> %hash, ptr %out, align 8\nret i64 0"


@inline
@llvm(lambda constants: f"{_hash_text(constants, 8)}\n{_STORE_HASHES}")
def hash_eight(states: int, to: int) -> None:
    """Write the hashes of eight states."""


@inline
def shard_of(hashed: int) -> int:
    """The bits just below the 32 that the table uses."""
    return hashed >> 32 - lowest_bit(SHARDS) & SHARDS - 1


_SLOTS = f"<{BUCKET} x i32>"


def _splat(name: str) -> str:
    return f"""%{name}.t = trunc i64 %{name} to i32
%{name}.i = insertelement {_SLOTS} poison, i32 %{name}.t, i64 0
%{name}.v = shufflevector {_SLOTS} %{name}.i, {_SLOTS} poison, {_SLOTS} zeroinitializer"""


@inline
@llvm(f"""{_splat("low")}
{_splat("span")}
%p = inttoptr i64 %bucket to ptr
%slots = load {_SLOTS}, ptr %p, align 64
%above = sub {_SLOTS} %slots, %low.v
%inside = icmp ult {_SLOTS} %above, %span.v
%bits = bitcast <{BUCKET} x i1> %inside to i{BUCKET}
%result = zext i{BUCKET} %bits to i64
ret i64 %result""")
def slots_between(bucket: int, low: int, span: int) -> int:
    """A bit for each slot of the bucket whose value is one of the ``span`` values from ``low``."""
    raise NotImplementedError


@inline
def same(state: I64, other: I64) -> int:
    """Whether two states are equal."""
    difference = 0
    for k in unrolled(WORDS):
        difference |= state[k] ^ other[k]
    return difference == 0


@inline
def bucket_of(table: U32, bits: int, hashed: int) -> int:
    """The address of the first bucket to look in."""
    return table + (hashed >> 64 + BUCKET_BITS - bits << BUCKET_BITS)


@inline
def next_bucket(table: U32, bits: int, bucket: U32) -> int:
    """The address of the bucket that takes the overflow of this one."""
    return table + ((bucket - table >> 2) + BUCKET & (1 << bits) - 1)


@inline
def tag_of(bits: int, hashed: int) -> int:
    """The bits of a slot above the state's number."""
    return hashed >> 32 << bits


@inline
def guess(table: U32, bits: int, states: I64, hashed: int) -> int:
    """The number of the state that probably has this hash, or 0 if there is none. Prefetches that state."""
    bucket, numbers = U32(bucket_of(table, bits, hashed)), (1 << bits) - 1
    near = slots_between(bucket, tag_of(bits, hashed) + 1, numbers)
    number = (bucket[lowest_bit(near) & BUCKET - 1] & numbers) - 1 & -(near != 0)
    state = states + number * WORDS
    prefetch_far(state)
    if WORDS > 2:
        prefetch_far(state + (WORDS - 1))
    return number


@inline
def probe(table: U32, bits: int, states: I64, record: I64) -> int:
    """The number of the record's state, or the negated address of the free slot for it."""
    bucket, numbers = U32(bucket_of(table, bits, record[WORDS])), (1 << bits) - 1
    while True:
        near = slots_between(bucket, tag_of(bits, record[WORDS]) + 1, numbers)
        while near:
            number = (bucket[lowest_bit(near)] & numbers) - 1
            if same(states + number * WORDS, record):
                return number
            near &= near - 1
        free = slots_between(bucket, 0, 1)
        if free:
            return -(bucket + lowest_bit(free))
        bucket = U32(next_bucket(table, bits, bucket))


@inline
def start_pipeline(block: I64, given: I64, count: int, guesses: U32) -> None:
    """Prefetch the buckets of the first two groups of records, and guess for the first group."""
    table, bits, states, hashes = U32(block[c.TABLE]), block[c.BITS], I64(block[c.STATES]), given + WORDS
    for j in range(min(count, 2 * AHEAD)):
        prefetch_far(bucket_of(table, bits, hashes[j * (WORDS + 1)]))
    for j in range(min(count, AHEAD)):
        guesses[j] = guess(table, bits, states, hashes[j * (WORDS + 1)])


def wrong_guesses(block: I64, given: I64, count: int, guesses: U32, first: int) -> int:
    """Advance the pipeline by a group. Returns a bit for each record from ``first`` whose guess is wrong.

    Nothing here branches on a record, as that could not be predicted. It runs ahead of ``count``, into the padding of
    the buffers: any bits are a valid hash.
    """
    table, bits, states, hashes = U32(block[c.TABLE]), block[c.BITS], I64(block[c.STATES]), given + WORDS
    wrong = 0
    for j in range(first, min(first + AHEAD, count)):
        ahead = hashes + (j + 2 * AHEAD) * (WORDS + 1)
        prefetch_far(bucket_of(table, bits, ahead[0]))
        # Another thread may have written the records.
        prefetch_far(ahead + 2 * AHEAD * (WORDS + 1))
        guesses[j + AHEAD] = guess(table, bits, states, hashes[(j + AHEAD) * (WORDS + 1)])
        wrong |= 1 - same(states + guesses[j] * WORDS, given + j * (WORDS + 1)) << j - first
    return wrong if block[c.COUNT] else -1 >> 64 - min(AHEAD, count - first)


def insert(block: I64, given: I64, count: int, numbers: U32) -> None:
    """Add the states of the records that are new, in order, and write the ``numbers`` of all.

    States beyond LIMIT are dropped.
    """
    start_pipeline(block, given, count, numbers)
    table, bits, states = U32(block[c.TABLE]), block[c.BITS], I64(block[c.STATES])
    size, limit = block[c.COUNT], block[c.LIMIT]
    for first in range(0, count, AHEAD):
        wrong = wrong_guesses(block, given, count, numbers, first)
        while wrong:
            j = first + lowest_bit(wrong)
            wrong &= wrong - 1
            record = given + j * (WORDS + 1)
            found = probe(table, bits, states, record)
            if found < 0:
                if size >= limit:
                    block[c.DROPPED] += 1
                    continue
                copy_state(record, states + size * WORDS)
                U32(-found)[0] = tag_of(bits, record[WORDS]) | size + 1
                found, size = size, size + 1
            numbers[j] = found
        block[c.COUNT] = size


def find(block: I64, given: I64, count: int, numbers: U32) -> None:
    """Write the ``numbers`` of the records' states: -1 for those that are not in the table."""
    start_pipeline(block, given, count, numbers)
    table, bits, states = U32(block[c.TABLE]), block[c.BITS], I64(block[c.STATES])
    for first in range(0, count, AHEAD):
        wrong = wrong_guesses(block, given, count, numbers, first)
        while wrong:
            j = first + lowest_bit(wrong)
            wrong &= wrong - 1
            numbers[j] = max(probe(table, bits, states, given + j * (WORDS + 1)), -1)


def rehash(block: I64) -> None:
    """Put every state into the table, which is empty and large enough."""
    table, bits, states, count = U32(block[c.TABLE]), block[c.BITS], I64(block[c.STATES]), block[c.COUNT]
    for number in range(count):
        prefetch_far(bucket_of(table, bits, hash_of(states + min(number + AHEAD, count - 1) * WORDS)))
        hashed = hash_of(states + number * WORDS)
        bucket = U32(bucket_of(table, bits, hashed))
        while not slots_between(bucket, 0, 1):
            bucket = U32(next_bucket(table, bits, bucket))
        bucket[lowest_bit(slots_between(bucket, 0, 1))] = tag_of(bits, hashed) | number + 1
