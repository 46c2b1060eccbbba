"""Tells apart the sets of parameter values in one search of many sets.

Such a search keeps the values of a set in the last cells of each state, and no action writes those. So if the last two
cells are ``size`` and ``quota``, and only the states that end in (1, 2) and (2, 2) satisfy a condition, then exactly
those two sets reach it.
"""

from dataclasses import replace

import numpy as np
from numpy.typing import NDArray

from model.explore.search.search import Search
from model.explore.traces.steps import Numbers, Steps
from model.results.node import Node


def sets_searched(search: Search, cells: int) -> set[tuple[int, ...]]:
    """Return the values of the last ``cells`` cells in each initial state."""
    initial = [shard.states[:end] for shard, end in zip(search.shards, search.levels.end(0), strict=True)]
    return _sets_of(np.concatenate(initial), search, cells)


def sets_reaching(search: Search, cells: int, condition: Node) -> set[tuple[int, ...]]:
    """Return the values of the last ``cells`` cells in each state in which ``condition`` is true."""
    evaluate = search.native.predicates_of([condition])
    found: set[tuple[int, ...]] = set()
    for shard in range(len(search.shards)):
        for _, states in search.parts(shard):
            words = np.zeros(len(states), np.uint64)
            evaluate(states.ctypes.data, len(states), words.ctypes.data)
            found |= _sets_of(states[words != 0], search, cells)
    return found


def sets_with(search: Search, cells: int, numbers: Numbers) -> set[tuple[int, ...]]:
    """Return the values of the last ``cells`` cells in the states with these ``numbers``."""
    return _sets_of(Steps(search).packed(numbers), search, cells)


def _sets_of(states: NDArray[np.uint64], search: Search, cells: int) -> set[tuple[int, ...]]:
    if cells == 0:  # a search of one set
        return {()} if len(states) else set()
    layout = search.program.layout
    last_cells = replace(layout, fields=layout.fields[-cells:])
    return set(map(tuple, last_cells.unpack_all(states).tolist()))
