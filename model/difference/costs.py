"""Counts how often each action can happen in one run.

That is the longest path through the strongly connected components of the state graph, if only the action's steps count.
An action that is part of a loop has no limit.
"""

from __future__ import annotations

import numpy as np

from model.difference.result import MostCalls
from model.difference.sides import Side


def most_calls(old: Side, new: Side) -> dict[str, MostCalls]:
    """Return the figures for each action of either spec. Raises OutOfBudget."""
    before, after = _most_calls(old), _most_calls(new)
    return {name: MostCalls(before.get(name, 0), after.get(name, 0)) for name in before | after}


def _most_calls(side: Side) -> dict[str, int | None]:
    components = side.graph.components(np.ones(side.steps.count, np.uint8), side.budget.part())
    found = {}
    for action in side.semantics.machine.actions:
        side.budget.check_time()
        counted = np.array([instance.action is action for instance in side.semantics.instances], np.uint8)
        found[action.name] = side.graph.most_steps(components, counted)
    return found
