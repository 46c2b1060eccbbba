"""The working memory of the compiled search in domains, and its random numbers.

Compiled code may not allocate memory, so each list is an array of the greatest length that it can need, with its
current length in ``counters``. For example, the nodes of a step are ``region[: counters.region_size]``.
"""

# float: scores and probabilities; what fits is decided on integers
from typing import NamedTuple

import numpy as np

from solver_placement.domains.tables import NONE, POD, Record, Tables, new_record
from solver_placement.methods.arrays import Floats, Ints
from solver_placement.methods.compiled import compiled_part

MAX_WAYS = 512
"""The most ways that one step considers, beside those of the gangs that it removed."""


class Scratch(NamedTuple):
    """The lists of one step, and the best placement so far."""

    counters: Record
    """See `_new_counters`."""
    region: Ints
    """The nodes of the step."""
    is_in_region: Ints
    counts: Ints
    """For each node of ``region``, how many pods of the current piece it can take."""
    tally: Ints
    """By domain, and last for NONE. It is all 0 between uses."""
    chosen: Ints
    """By scope, the domain of the current gang."""
    free_in_region: Ints
    """By resource."""
    room_in_region: Ints
    counted_at: Ints
    """By pod class, how many pods fit the region, and the value of ``counters.measurements`` when that was counted."""
    removed_gangs: Ints
    removed_ways: Ints
    saved: Ints
    """The pods of the removed gangs, as they were."""
    added: Ints
    candidates: Ints
    ranks: Floats
    """For each of ``candidates``. The highest is tried first."""
    best: Record
    """The ``weight`` and the number of ``nodes`` of the best placement so far."""
    best_way: Ints
    best_node: Ints


def _new_counters(seed: int) -> Record:
    counters = new_record(
        "random",  # the state of `draw`
        "work",  # the nodes and ways examined so far
        "measurements",  # how often the room of a region was measured
        "packs_tightly",  # whether the pods of this step go where they leave the least room
        # The lengths of the lists:
        "region_size",
        "removed",
        "added",
        "candidates",
    )
    counters.random = np.random.default_rng(abs(seed)).integers(2**62)
    return counters


def scratch_for(tables: Tables, seed: int) -> Scratch:
    """Return the scratch space for a search from the empty placement."""
    nodes, gangs, pods = len(tables.capacity), tables.first_gang[-1], tables.first_pod[-1]

    def zeros(*shape: int) -> Ints:
        return np.zeros(shape, np.int64)

    return Scratch(
        counters=_new_counters(seed),
        region=zeros(nodes),
        is_in_region=zeros(nodes),
        counts=zeros(nodes),
        tally=zeros(nodes + 1),
        chosen=zeros(int(tables.scopes[:, 0].max(initial=0)) + 1),
        free_in_region=zeros(len(tables.scale)),
        room_in_region=zeros(len(tables.requests)),
        counted_at=zeros(len(tables.requests)),
        removed_gangs=zeros(gangs),
        removed_ways=zeros(gangs),
        saved=np.zeros(pods, POD),
        added=zeros(gangs),
        candidates=zeros(MAX_WAYS + gangs),
        ranks=np.zeros(MAX_WAYS + gangs),
        best=new_record("weight", "nodes"),
        best_way=np.full(gangs, NONE),
        best_node=zeros(pods),
    )


@compiled_part
def draw(scratch: Scratch) -> float:
    """Return a number in [0, 1), from Knuth's 64-bit linear congruential generator."""
    scratch.counters.random = scratch.counters.random * 6364136223846793005 + 1442695040888963407
    return float((scratch.counters.random >> 24) & (2**40 - 1)) / 2**40


@compiled_part
def draw_below(scratch: Scratch, end: int) -> int:
    """Return a whole number from 0 up to ``end``, which is excluded."""
    return int(draw(scratch) * end)
