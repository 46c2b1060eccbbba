"""The working memory of the compiled search in domains, and its random numbers.

Compiled code may not allocate memory, so each list is an array of the greatest length that it can need, with its
current length in ``counters``. For example, the nodes of a step are ``nodes[: counters[NODES]]``.
"""

# float: scores and probabilities; what fits is decided on integers
from __future__ import annotations

from typing import NamedTuple

import numpy as np

from solver_placement.domains.tables import NONE, POD, Tables
from solver_placement.methods.arrays import Floats, Ints
from solver_placement.methods.compiled import compiled_part

MAX_WAYS = 512
"""The most ways that one step considers, beside those of the gangs that it removed."""

SEED, WORK, STAMP, TIGHT, NODES, REMOVED, ADDED, CANDIDATES = range(8)
"""The entries of ``Scratch.counters``. ``TIGHT`` is the rule for nodes. The last four are the lengths of lists."""


class Scratch(NamedTuple):
    """The lists of one step, and the best placement so far."""

    counters: Ints
    nodes: Ints
    listed: Ints
    """By node, whether it is in ``nodes``."""
    counts: Ints
    """For each of ``nodes``, how many pods of the current piece it can take."""
    tally: Ints
    """By domain, and last for NONE. It is all 0 between uses."""
    chosen: Ints
    """By scope, the domain of the current gang."""
    pooled: Ints
    """By resource, what is free on all of ``nodes`` together."""
    rooms: Ints
    """By pod class, the ``STAMP`` at which ``nodes`` had room for this many pods, and that number."""
    removed: Ints
    """Pairs of a gang and its way. Its pods are in ``saved``."""
    saved: Ints
    added: Ints
    candidates: Ints
    keys: Floats
    """For each of ``candidates``, its rank. The highest is tried first."""
    best: Ints
    """The weight and the number of nodes of the best placement so far."""
    best_way: Ints
    best_node: Ints


def scratch_for(tables: Tables, seed: int) -> Scratch:
    """Return the scratch space for a search from the empty placement."""
    nodes, gangs, pods = len(tables.capacity), tables.first_gang[-1], tables.first_pod[-1]

    def zeros(*shape: int) -> Ints:
        return np.zeros(shape, np.int64)

    counters = np.array([np.random.default_rng(abs(seed)).integers(2**62), *[0] * CANDIDATES], np.int64)
    return Scratch(
        counters=counters,
        nodes=zeros(nodes),
        listed=zeros(nodes),
        counts=zeros(nodes),
        tally=zeros(nodes + 1),
        chosen=zeros(tables.scopes[:, 0].max(initial=0) + 1),
        pooled=zeros(len(tables.scale)),
        rooms=zeros(len(tables.requests), 2),
        removed=zeros(gangs, 2),
        saved=np.zeros(pods, POD),
        added=zeros(gangs),
        candidates=zeros(MAX_WAYS + gangs),
        keys=np.zeros(MAX_WAYS + gangs),
        best=zeros(2),
        best_way=np.full(gangs, NONE),
        best_node=zeros(pods),
    )


@compiled_part
def draw(scratch: Scratch) -> float:
    """Return a number in [0, 1), from Knuth's 64-bit linear congruential generator."""
    scratch.counters[SEED] = scratch.counters[SEED] * 6364136223846793005 + 1442695040888963407
    return float((scratch.counters[SEED] >> 24) & (2**40 - 1)) / 2**40


@compiled_part
def draw_below(scratch: Scratch, end: int) -> int:
    """Return a whole number from 0 up to ``end``, which is excluded."""
    return int(draw(scratch) * end)
