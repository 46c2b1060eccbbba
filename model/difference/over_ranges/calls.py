"""The most times that an action can happen in one run, for many sets at once.

The states that a run can reach after ``k + 1`` calls follow from those after ``k`` calls, and are among them. A set
drops out at its figure. If the states stay the same, a loop has the action, and there is no limit.
"""

from __future__ import annotations

import heapq
import itertools
from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from model.difference.over_ranges.runs import Observed
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.graph import States


class CallCounter:
    """Counts in the runs of ``side`` at the sets ``among``. It numbers the states as they were found."""

    def __init__(self, side: Observed, among: Sets) -> None:
        self._graph: Final = side.graph
        self._among: Final = among
        reached = side.graph.within(side.graph.reached, lambda _: among)
        numbers = {state: number for number, state in enumerate(reached)}
        self._reached: Final = dict(enumerate(reached.values()))
        self._successors: Final[list[States]] = [{} for _ in reached]
        self._calls: Final[defaultdict[object, list[tuple[int, int, Sets]]]] = defaultdict(list)
        """The source, the target and the sets of each step of an action."""
        for source, (state, sets) in enumerate(reached.items()):
            side.graph.diagrams.count_step()
            for step in side.graph.steps(state):
                if (taking := sets & step.sets) != side.graph.none:
                    self._calls[side.calls[step.instance][0]].append((source, numbers[step.other], taking))
                    self._add(self._successors[source], numbers[step.other], taking)

    def most_calls(self, action: str) -> Iterator[tuple[int | None, Sets]]:
        """Divide the sets by the most calls of ``action``. None is for no limit."""
        states, left = self._reached, self._among
        for calls in itertools.count():
            later = self._after_a_call(action, states)
            if later == states:
                break
            going_on = self._graph.union(later)
            yield calls, left & ~going_on
            states, left = later, going_on
        yield None, left

    def _after_a_call(self, action: str, states: States) -> States:
        """Most steps lead to a later state, so in that order few states are visited twice."""
        found: States = {}
        for source, target, sets in self._calls[action]:
            if source in states:
                self._add(found, target, states[source] & sets)
        queue, waiting = sorted(found), set(found)
        while queue:
            waiting.remove(source := heapq.heappop(queue))
            for target, sets in self._successors[source].items():
                if self._add(found, target, found[source] & sets) and target not in waiting:
                    waiting.add(target)
                    heapq.heappush(queue, target)
        return found

    def _add(self, states: States, state: int, sets: Sets) -> bool:
        """Return whether ``states`` has grown."""
        self._graph.diagrams.count_step()
        before = states.get(state, self._graph.none)
        if (after := before | sets) == before:
            return False
        states[state] = after
        return True
