"""Collects where each event first occurs.

An *event* is something that a search watches for, such as the violation of an invariant. It may occur in millions of
states, but a shortest counterexample needs only the one nearest to the start. So the compiled code of each shard (a
part of the states) keeps a bit for each event, and writes to its log only when it sets a new bit. `read_logs` merges
these logs into one dictionary, from the number of an event to its first `Occurrence`.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from model.explore.kernels import context as c
from model.explore.search.levels import Levels, StoredState
from model.explore.search.shard import Block

_EVENTS_PER_WORD = 64


@dataclass(frozen=True, slots=True)
class Occurrence:
    """The first occurrence of an event: in ``state``, or in a step from it.

    ``instance`` is the number of that step's action with its arguments, or None for an event of the state itself.
    """

    state: StoredState
    instance: int | None


def read_logs(blocks: Iterable[Block], levels: Levels, first: dict[int, Occurrence]) -> None:
    """Empty the log in each shard's block into ``first``, keeping the occurrence nearest to an initial state."""
    for shard, block in enumerate(blocks):
        entries = block.log[: block.words[c.LOG_COUNT]].tolist()
        for word, new_bits, state, instance in entries:
            found = Occurrence(StoredState(shard, state), instance if instance >= 0 else None)
            events = [_EVENTS_PER_WORD * word + bit for bit in range(_EVENTS_PER_WORD) if new_bits >> bit & 1]
            for event in events:
                if event not in first or levels.rank(found.state) < levels.rank(first[event].state):
                    first[event] = found
        block.words[c.LOG_COUNT] = 0
