"""The cycles of the state graph, found once for all liveness properties.

If the graph does not fit in memory, states that cannot reach a cycle are trimmed first, and only the rest get edges.
"""

from typing import Final

import numpy as np

from model.explore.graph import Flags, Graphs
from model.explore.search.budget import Budget
from model.explore.traces.steps import Steps

_PASSES = 32  # inside one batch
_SWEEPS = 8  # over all states


class Core:
    """``cyclic`` includes all states on cycles. ``graph`` has their edges, or all edges if it is ``whole``."""

    def __init__(self, steps: Steps, graphs: Graphs, budget: Budget) -> None:
        self.whole: Final = graphs.whole is not None
        # Nothing is charged to the budget unless everything succeeds.
        own = budget.part()
        own.take(steps.count)
        states = np.ones(steps.count, np.uint8)
        if not self.whole:
            _trim(steps, states, own)
        self.graph: Final = graphs.whole or graphs.part(states, own)
        # A system that can return to its start is mostly one component, so looking for cycles would rule out little.
        self.cyclic: Final = states if graphs.restarts else self.graph.cyclic(states, own)
        budget.adopt(own)


def _trim(steps: Steps, alive: Flags, budget: Budget) -> None:
    """Clear the flags of most states that cannot reach a cycle."""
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
