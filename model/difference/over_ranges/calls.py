"""The most times that an action can happen in one run, for many sets at once.

The states that a run can reach after ``k + 1`` calls follow from those after ``k`` calls, and are among them. A set
drops out at its figure. If the states stay the same, a loop has the action, and there is no limit.
"""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterator

from model.difference.over_ranges.runs import Observed
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.graph import StateGraph, States


def most_calls(side: Observed, action: str, among: Sets) -> Iterator[tuple[int | None, Sets]]:
    """Divide the sets ``among`` by the most calls of ``action``. None is for no limit."""
    graph = side.graph
    instances = {number for number, (name, *_) in enumerate(side.calls) if name == action}
    states, left = graph.within(graph.reached, lambda _: among), among
    for calls in itertools.count():
        later = graph.after(_after_a_call(graph, states, instances))
        if later == states:
            break
        going_on = graph.union(later)
        yield calls, left & ~going_on
        states, left = later, going_on
    yield None, left


def _after_a_call(graph: StateGraph, states: States, instances: Collection[int]) -> States:
    found: States = {}
    for state, sets in states.items():
        graph.diagrams.count_step()
        for step in graph.steps(state):
            if step.instance in instances and (taking := sets & step.sets) != graph.none:
                found[step.other] = found.get(step.other, graph.none) | taking
    return found
