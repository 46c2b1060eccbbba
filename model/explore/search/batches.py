"""Batch boundaries. They affect the order of states, so they must not depend on threads, growth or interruptions."""

from collections.abc import Sequence

# A batch is an eighth of a large level, up to eight usual batches. Larger batches need less synchronisation, but a
# trace expands one batch again for each of its steps.
_PARTS = 8
_TIMES = 8


def batch_ends(starts: Sequence[int], ends: Sequence[int], expanded: Sequence[int], chunk: int) -> list[int]:
    """The end of the current batch in each shard, within the unfinished level from ``starts`` to ``ends``.

    ``chunk`` is the usual batch size, at least the number of shards.
    """
    level = sum(ends) - sum(starts)
    size = max(chunk, min(level // _PARTS, chunk * _TIMES)) // len(starts)
    places = list(zip(starts, ends, expanded, strict=True))
    # Shards that have finished the batch wait for the others.
    number = min((at - start) // size for start, end, at in places if at < end)
    return [max(at, min(end, start + (number + 1) * size)) for start, end, at in places]
