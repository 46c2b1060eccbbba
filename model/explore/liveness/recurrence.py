"""Finds the fair cycles on which something happens again and again, which violate ``finitely_often``.

A run that goes round all of a fair component is fair. So it is enough that the component has one state in which the
event holds, or one step of a counted action. The loop that is shown must pass that state or step. The search for loops
gets this as one more weak demand, which is enabled wherever the event does not hold, and which a counted step meets.
"""

from collections.abc import Sequence

import numpy as np

from model.explore.graph import Flags, Graph
from model.explore.liveness.fair import FairParts, demanded_of
from model.explore.search.budget import Budget
from model.explore.traces.steps import Numbers
from model.semantics.liveness import Demand

_CHUNK = 1 << 16  # states whose edges are listed at once


class Recurrence:
    """An event that holds in the states ``holds``, or is a step of one of the ``counted`` instances."""

    def __init__(self, graph: Graph, holds: Flags, counted: frozenset[int]) -> None:
        self._graph = graph
        self._holds = holds
        self._counted = counted

    def components_with_event(self, fair: Flags, budget: Budget) -> Flags:
        """Return the states of those components of ``fair`` in which the event happens."""
        graph = self._graph
        marks = graph.components(fair, budget).marks  # the component of each state
        with_event = [np.unique(marks[(fair & self._holds) != 0])]
        states = np.flatnonzero(fair)
        if self._counted:
            for first in range(0, len(states), _CHUNK):
                budget.check_time()
                chunk = states[first : first + _CHUNK]
                edges, counts = graph.edges_of(chunk)
                of_source = np.repeat(marks[chunk], counts)
                is_inner = marks[graph.targets[edges]] == of_source
                is_counted = np.isin(graph.instances[edges], list(self._counted))
                with_event.append(np.unique(of_source[is_inner & is_counted]))
        return fair & np.isin(marks, np.concatenate(with_event)).view(np.uint8)

    def parts(self, asked: Sequence[Demand], instances: int, fair: Flags, ends: Numbers, budget: Budget) -> FairParts:
        """Return the components of ``fair`` that contain a state of ``ends``, for the search for a loop.

        A loop must meet the fairness demands ``asked``, and have the event. The spec has ``instances`` instances.
        """
        event = Demand("the event", strong=False, instances=self._counted)
        parts = FairParts(self._graph, demanded_of([event, *asked], instances), fair, ends, budget)
        # The event is the first demand, so it has the lowest bit of the first word.
        parts.enabled[self._holds[parts.states] == 0, 0] |= np.uint64(1)
        return parts
