"""The cycles of the state graph, found once for all liveness properties.

If the graph does not fit in memory, the states from which every path ends are removed first, last level first.
"""

from __future__ import annotations

from typing import Final

import numpy as np

from model.explore.graph import Flags, Graphs
from model.explore.search.budget import Budget
from model.explore.traces.steps import Steps

_PASSES = 32  # inside one batch
_SWEEPS = 8  # over all states


class Core:
    """``cyclic`` flags the states on cycles. ``graph`` has their edges, and those of all states if it is ``whole``."""

    def __init__(self, steps: Steps, graphs: Graphs, budget: Budget) -> None:
        self.whole: Final = graphs.whole is not None
        # Nothing is charged to the budget unless everything succeeds.
        own = budget.part()
        if graphs.whole is not None:
            graph, components = graphs.whole
        else:
            endless = _endless(steps, own.part())
            graph = graphs.part(endless, own)
            components = graph.components(endless, own.part())
        own.take(steps.count)
        budget.adopt(own)
        self.graph: Final = graph
        self.cyclic: Final = graph.cyclic(components)


def _endless(steps: Steps, budget: Budget) -> Flags:
    """The states from which some path does not end, and possibly a few more."""
    alive = np.ones(steps.count, np.uint8)
    budget.take(alive.nbytes)
    left = len(alive)
    for _ in range(_SWEEPS):
        for level in steps.backwards():
            for batch in steps.batches(level[alive[level] != 0]):
                budget.check_time()
                inner = batch.only((alive[batch.targets] != 0) & (batch.targets != batch.sources))
                for _ in range(_PASSES):
                    going = np.zeros(len(batch.states), np.bool_)
                    going[inner.rows[alive[inner.targets] != 0]] = True
                    dead = batch.states[~going & (alive[batch.states] != 0)]
                    if not len(dead):
                        break
                    alive[dead] = 0
        before, left = left, int(np.count_nonzero(alive))
        if left == before:
            break
    return alive


__all__ = ["Core"]
