"""``possible(p)``: can a state where p holds be reached from every state?

States that can reach p are flagged. Passes over the states, last level first, flag most of them, and the strongly
connected components of the rest decide those. If the state graph does not fit in memory, only the rest get edges.
"""

import numpy as np

from model.explore.graph import Flags, Graphs
from model.explore.search.budget import Budget
from model.explore.search.levels import StoredState
from model.explore.search.search import Search
from model.explore.traces.steps import Steps
from model.results.node import Node

_SMALL_LEVEL = 1 << 12


def first_stuck(search: Search, graphs: Graphs, goal: Node, budget: Budget) -> StoredState | None:
    """The first state of a complete ``search`` that cannot reach ``goal``, if there is one. May raise OutOfBudget."""
    return first_unflagged(search, able_to_reach(search, graphs, goal, budget))


def able_to_reach(search: Search, graphs: Graphs, goal: Node, budget: Budget) -> Flags:
    """Flag the states of a complete ``search`` from which a path leads to ``goal``. May raise OutOfBudget."""
    budget.check_time()
    whole, steps = graphs.whole, Steps(search)
    budget = budget.part()
    budget.take(2 * search.count)
    flags = steps.bits([goal], budget)
    if whole is not None:
        whole.sweep(flags, budget)
    else:
        _sweep(steps, flags, budget)
    if not flags.all():
        rest = flags ^ np.uint8(1)
        graph = whole or graphs.part(rest, budget)
        graph.spread_back(graph.components(rest, budget), flags)
    return flags


def first_unflagged(search: Search, flags: Flags) -> StoredState | None:
    """The nearest state without a flag, if there is one."""
    shards = np.split(flags, search.offsets[1:-1])
    stuck = [StoredState(shard, int(own.argmin())) for shard, own in enumerate(shards) if not own.all()]
    return min(stuck, key=search.levels.rank, default=None)


def _sweep(steps: Steps, flags: Flags, budget: Budget) -> None:
    """Flag the states with a step to a flagged one, last level first."""
    for level in steps.backwards(_SMALL_LEVEL):
        for batch in steps.batches(level[flags[level] == 0]):
            budget.check_time()
            flags[batch.sources[flags[batch.targets] != 0]] = 1
