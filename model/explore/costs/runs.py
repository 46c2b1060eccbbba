"""Finds the run that shows the total of a cost: one that reaches it, or a loop that adds to it for ever.

A loop matters more if it is *fair*, because then even a scheduler that does all it should can stay in it. Fairness
belongs to liveness properties, so a fair loop here meets the demands of all of them together.
"""

import functools
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from model.explore.graph import Components, Flags, Graph, Prices
from model.explore.liveness.fair import FairParts, demanded_of, fair_states
from model.explore.liveness.recurrence import Recurrence
from model.explore.liveness.shortest import loops_of
from model.explore.search.budget import Budget
from model.explore.search.search import Search
from model.explore.traces.recover import Recovery
from model.explore.traces.steps import Numbers, Steps
from model.results.costs import Total
from model.semantics import Semantics
from model.semantics.liveness import Demand, demands

_CHUNK: Final = 1 << 16
"""States whose edges are listed at once."""


class _Step(NamedTuple):
    source: int
    instance: int
    target: int


class CostlyRuns:
    """``graph`` has every valid step and these ``components``, and ``moves`` only the steps that change the state.

    Each `Prices` here has one column. All methods may raise OutOfBudget.
    """

    def __init__(
        self, search: Search, graph: Graph, moves: Graph, components: Components, recovery: Recovery, budget: Budget
    ) -> None:
        self._steps: Final = Steps(search)
        self._semantics: Final = Semantics(search.program.machine)
        self._graph: Final = graph
        self._moves: Final = moves
        self._components: Final = components
        self._recovery: Final = recovery
        self._budget: Final = budget

    # ---- a cost with a limit

    def with_longest(self, total: Total, prices: Prices) -> Total:
        """Add a run that reaches the total. It takes the nearest costly step that gives none of it away, and so on."""
        most = self._graph.most_costs(self._components, prices)[0][:, 0]
        ahead = most[self._components.numbers(np.arange(self._steps.count))]
        starts = self._steps.at_depth(0)
        starts = starts[ahead[starts] == total.most]
        # Each search stays among the states with the same total ahead, so no two visit the same state.
        is_seen = np.zeros(self._steps.count, np.bool_)
        run: list[_Step] = []
        while ahead[starts[0]]:
            run += self._to_next_addition(starts, ahead, is_seen, prices)
            starts = np.array([run[-1].target])
        return self._with_run(total, run, prices)

    def _to_next_addition(
        self, level: Numbers, ahead: Numbers, is_seen: NDArray[np.bool_], prices: Prices
    ) -> list[_Step]:
        arrivals: list[tuple[Numbers, Numbers, Numbers]] = []  # for each level, its sorted states and their steps
        while True:
            is_seen[level] = True
            sources, instances, targets = self._leaving(self._graph, level)
            amounts = prices.of(0, sources, instances)
            keeps_total = ahead[targets] + amounts == ahead[sources]
            additions = np.flatnonzero(keeps_total & (amounts > 0))
            if len(additions):
                break
            onward = np.flatnonzero(keeps_total & ~is_seen[targets])
            level, first = np.unique(targets[onward], return_index=True)
            assert len(level), "some path has the total"
            arrivals.append((level, sources[onward[first]], instances[onward[first]]))
        last = additions[0]
        back = [_Step(int(sources[last]), int(instances[last]), int(targets[last]))]
        for states, parents, taken in reversed(arrivals):
            place = np.searchsorted(states, back[-1].source)
            back.append(_Step(int(parents[place]), int(taken[place]), back[-1].source))
        return back[::-1]

    # ---- a cost without a limit

    def with_loop(self, total: Total, endless: Mapping[str, Prices]) -> Total:
        """Add a loop that adds to one of the ``endless`` cells. It is fair if any of them has a fair one."""
        for cell, prices in endless.items():
            if (step := self._nearest_addition(prices, *self._fair_marks)) is not None:
                loop = self._loop_with(step, self._demands, self._fair)
                return self._with_lasso(replace(total, cell=cell, is_fair=True), loop, prices)
        prices, marks = endless[total.cell], self._components.marks
        step = self._nearest_addition(prices, np.ones(self._steps.count, np.bool_), marks)
        assert step is not None, "the cost has no limit"
        loop = self._loop_with(step, (), (marks == marks[step.source]).view(np.uint8))
        return self._with_lasso(replace(total, is_fair=False, delayed=self._delayed(loop)), loop, prices)

    @functools.cached_property
    def _demands(self) -> tuple[Demand, ...]:
        machine = self._semantics.machine
        assumed = [fairness for claim in machine.properties for fairness in claim.fairness]
        return tuple(dict.fromkeys(demands(machine, self._semantics.instances, assumed)))

    @functools.cached_property
    def _fair(self) -> Flags:
        """The states on fair cycles."""
        demanded = demanded_of(self._demands, len(self._semantics.instances))
        return fair_states(self._moves, demanded, np.ones(self._steps.count, np.uint8), self._budget)

    @functools.cached_property
    def _fair_marks(self) -> tuple[NDArray[np.bool_], Numbers]:
        """The states that a fair run can visit for ever, and a mark that those of one fair component share."""
        is_fair = self._fair.astype(np.bool_)
        marks = -1 - np.arange(self._steps.count)
        if is_fair.any():
            marks[is_fair] = self._moves.components(self._fair, self._budget.part()).marks[is_fair]
        if self._graph is self._moves:
            return is_fair, marks
        # A run may also repeat a step that changes nothing, in a state where fairness demands no other step.
        is_demanded = np.zeros(len(self._semantics.instances), np.bool_)
        is_demanded[[instance for demand in self._demands for instance in demand.instances]] = True
        may_stay = np.ones(self._steps.count, np.bool_)
        for first in range(0, self._steps.count, _CHUNK):
            sources, instances, _ = self._leaving(self._moves, np.arange(first, min(first + _CHUNK, len(marks))))
            may_stay[sources[is_demanded[instances]]] = False
        return is_fair | may_stay, marks

    def _nearest_addition(self, prices: Prices, among: NDArray[np.bool_], marks: NDArray[np.integer]) -> _Step | None:
        """Return the costly step nearest to the start that leads from a state ``among`` to one with the same mark."""
        for depth in range(self._steps.depth + 1):
            level = self._steps.at_depth(depth)
            level = level[among[level]]
            for first in range(0, len(level), _CHUNK):
                sources, instances, targets = self._leaving(self._graph, level[first : first + _CHUNK])
                found = np.flatnonzero((marks[sources] == marks[targets]) & (prices.of(0, sources, instances) > 0))
                if len(found):
                    return _Step(int(sources[found[0]]), int(instances[found[0]]), int(targets[found[0]]))
        return None

    def _loop_with(self, step: _Step, asked: Sequence[Demand], inside: Flags) -> list[_Step]:
        """Return a short loop from the source of ``step`` that has it, meets the demands and stays ``inside``."""
        count, start, budget = len(self._semantics.instances), np.array([step.source]), self._budget.part()
        is_idle = step.source == step.target
        if is_idle:
            enabled = self._leaving(self._moves, start)[1].tolist()
            if all(demand.instances.isdisjoint(enabled) for demand in asked):
                return [step]
            parts = FairParts(self._moves, demanded_of(asked, count), inside, start, budget)
        else:
            # The step gets an instance of its own, so that the search for a loop can be made to take it.
            graph = self._moves.copy_from(np.flatnonzero(inside), budget)
            edges = graph.edges_of(start)[0]
            graph.instances[edges[graph.instances[edges] == step.instance]] = count
            asked = [replace(d, instances=d.instances | {count}) if step.instance in d.instances else d for d in asked]
            never = np.zeros(self._steps.count, np.uint8)
            recurrence = Recurrence(graph, never, frozenset([count]))
            parts = recurrence.parts(asked, count + 1, inside, start, budget)
        (edges_of_loop,) = loops_of(parts, start, budget)[0].values()
        loop = [step] if is_idle else []
        for edge in edges_of_loop:
            instance = step.instance if edge.instance == count else edge.instance
            loop.append(_Step(int(parts.states[edge.source]), instance, int(parts.states[edge.target])))
        return loop

    def _delayed(self, loop: Sequence[_Step]) -> tuple[str, ...]:
        """Return a call for each demand of fairness that ``loop`` fails to meet."""
        enabled = [set(self._leaving(self._moves, np.array([step.source]))[1].tolist()) for step in loop]
        taken = {step.instance for step in loop if step.source != step.target}
        calls = []
        for demand in self._demands:
            waiting = [demand.instances & possible for possible in enabled]
            if demand.instances.isdisjoint(taken) and (any(waiting) if demand.strong else all(waiting)):
                instance = self._semantics.instances[min(frozenset().union(*waiting))]
                values = [str(value) for _, value in self._semantics.arguments(instance)]
                calls.append(f"{instance.action.name}({', '.join(values[: len(instance.action.parameters)])})")
        return tuple(dict.fromkeys(calls))

    # ---- both

    def _leaving(self, graph: Graph, states: Numbers) -> tuple[Numbers, Numbers, Numbers]:
        """Return the source, the instance and the target of each step from ``states``."""
        self._budget.check_time()
        edges, counts = graph.edges_of(states)
        return np.repeat(states, counts), graph.instances[edges].astype(np.int64), graph.targets[edges].astype(np.int64)

    def _with_lasso(self, total: Total, loop: list[_Step], prices: Prices) -> Total:
        path = self._recovery.path(self._steps.found(loop[0].source))
        states = [int(self._steps.offsets[found.shard]) + found.number for found, _ in path]
        instances = [instance for _, instance in path if instance is not None]
        stem = list(map(_Step, states[:-1], instances, states[1:], strict=True))
        return self._with_run(total, [*stem, *loop], prices, loop_start=len(stem))

    def _with_run(self, total: Total, run: list[_Step], prices: Prices, loop_start: int | None = None) -> Total:
        found = self._steps.found
        path = [(found(run[0].source), None), *((found(step.target), step.instance) for step in run)]
        sources, instances, _ = np.array(run).T
        amounts = enumerate(prices.of(0, sources, instances).tolist(), 1)
        additions = {number: amount for number, amount in amounts if amount}
        return replace(total, trace=self._recovery.along(path, loop_start), additions=additions)
