"""The greatest total of a cost in one run, for many sets at once. A count of calls is the cost of 1 for each call.

Call the states that a run can reach with a total of at least ``k`` *level* ``k``. A step that adds ``a`` leads from
level ``k - a`` into level ``k``, and each level is a part of the one before. A set drops out at its total. If the
levels stay the same for longer than the greatest amount, a loop adds to the cost, and there is no limit.
"""

import heapq
import itertools
from collections import defaultdict, deque
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from model.lowering.amounts import amounts_of
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.graph import StateGraph, States
from model.parameters.ranges.program import OpenProgram
from model.results.costs import size_of
from model.results.node import Node
from model.semantics import Semantics

type Totals = dict[int | None, Sets]
"""The sets with each greatest total. None is for no limit."""


class _Step(NamedTuple):
    """At ``sets``, the step from ``source`` to ``target`` adds ``amount``."""

    source: int
    target: int
    sets: Sets
    amount: int = 1


class CostCounter:
    """Counts in the runs of ``graph``, which is that of ``opened``, at the sets ``among``."""

    def __init__(self, opened: OpenProgram, graph: StateGraph, among: Sets) -> None:
        self._opened: Final = opened
        self._actions: Final = [instance.action.name for instance in Semantics(opened.machine).instances]
        self._graph: Final = graph
        self._among: Final = among
        reached = graph.within(graph.reached, lambda _: among)
        self._states: Final = list(reached)
        numbers = {state: number for number, state in enumerate(reached)}
        self._reached: Final = dict(enumerate(reached.values()))
        self._successors: Final[list[States]] = [{} for _ in reached]
        self._steps: Final[defaultdict[int, list[_Step]]] = defaultdict(list)
        """The steps of each instance."""
        for source, (state, sets) in enumerate(reached.items()):
            graph.diagrams.count_step()
            for step in graph.steps(state):
                if (taking := sets & step.sets) != graph.none:
                    self._steps[step.instance].append(_Step(source, numbers[step.other], taking))
                    self._add(self._successors[source], numbers[step.other], taking)

    def most_calls(self, action: str) -> Totals:
        """Divide the sets by the most calls of ``action``."""
        own = [steps for instance, steps in self._steps.items() if self._actions[instance] == action]
        return self._totals(list(itertools.chain(*own)))

    def totals(self, name: str) -> Totals:
        """Divide the sets by the greatest total of a cost. With an index, that is the total of the worst element."""
        opened = self._opened
        (cost,) = (cost for cost in opened.machine.costs if cost.name == name)
        worst: Totals = {0: self._among}
        for amounts in amounts_of(opened.program, opened.grounder, cost):
            own = self._totals(list(self._additions(amounts.by_instance)))
            merged: Totals = defaultdict(lambda: self._graph.none)
            for (first, with_first), (second, with_second) in itertools.product(worst.items(), own.items()):
                merged[max(first, second, key=size_of)] |= with_first & with_second
            worst = merged
        return worst

    def _additions(self, amounts: Mapping[int, Node]) -> Iterator[_Step]:
        """Yield each step with each amount that it adds at some of its sets."""
        nodes = self._opened.program.graph
        for instance, amount in amounts.items():
            for step in self._steps.get(instance, ()):
                state = self._states[step.source]
                left = step.sets & self._graph.where(nodes.less(nodes.const(0), amount), state)
                value = max(1, amount.low)
                while left != self._graph.none:
                    self._graph.diagrams.count_step()
                    has_value = left & self._graph.where(nodes.equal(amount, nodes.const(value)), state)
                    if has_value != self._graph.none:
                        yield step._replace(sets=has_value, amount=value)
                    left, value = left & ~has_value, value + 1

    def _totals(self, additions: Sequence[_Step]) -> Totals:
        greatest = max((step.amount for step in additions), default=1)
        recent = deque([self._reached], maxlen=greatest)  # all levels below 0 are level 0
        totals: Totals = {}
        left = self._among
        for total in itertools.count():
            level = self._next_level(additions, recent)
            if level == recent[0] and len(recent) == greatest:
                break
            going_on = self._graph.union(level)
            totals[total] = left & ~going_on
            left = going_on
            if not level:
                break
            recent.append(level)
        totals[None] = left
        return {total: sets for total, sets in totals.items() if sets != self._graph.none}

    def _next_level(self, additions: Sequence[_Step], recent: Sequence[States]) -> States:
        """Most steps lead to a later state, so in that order few states are visited twice."""
        found: States = {}
        for source, target, sets, amount in additions:
            states = recent[max(0, len(recent) - amount)]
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
