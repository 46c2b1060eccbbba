"""The state graph of all sets together. A state or a step is kept once, with the sets that have it."""

import itertools
from collections import defaultdict, deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from gangproof.runtime.deadline import OutOfRoom, out_of_states
from model.language import Const
from model.lowering.lower import BUILT_IN_EVENTS, LoweredInstance
from model.parameters.budget import WorkBudget
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.diagrams import Diagrams
from model.parameters.ranges.evaluation import Evaluation
from model.parameters.ranges.program import OpenProgram
from model.results.node import Node

type States = dict[int, Sets]
"""Some states, each with the sets for which it is meant. No entry is empty."""

DEADLOCK, LEAVES_RANGE, WRITES_TWICE = range(len(BUILT_IN_EVENTS))


class Edge(NamedTuple):
    """At ``sets``, ``instance`` has a valid step. ``other`` is its other end."""

    other: int
    sets: Sets
    instance: int


class StateGraph:
    """Finds the states that ``diagrams.sets`` reach."""

    def __init__(self, opened: OpenProgram, diagrams: Diagrams, budget: WorkBudget) -> None:
        self.diagrams: Final = diagrams
        self.none: Final = diagrams.circuit.false
        self._opened: Final = opened
        self._budget: Final = budget
        self._evaluation: Final = Evaluation(opened, diagrams)
        self.where: Final = self._evaluation.where
        self.value_of: Final = self._evaluation.value_of
        program = opened.program
        self._guards: Final = [program.graph.both(instance.conjuncts) for instance in program.instances]
        self.successors: Final[dict[int, list[Edge]]] = {}
        self._idle_steps: Final[dict[int, list[Edge]]] = {}
        """The valid steps that change nothing. No property sees them, but a comparison of runs does."""
        self._predecessors: Final[defaultdict[int, list[Edge]]] = defaultdict(list)
        self._events: Final[defaultdict[int, States]] = defaultdict(dict)
        """For the number of each violation, the states in which or from which it occurs, if they are reached."""
        self.initial: Final = self._initial_states()
        self.reached: Final = self.closure(self.initial, self._expanded)

    def occurring(self, event: int) -> Sets:
        """The sets at which the violation with this number occurs."""
        return self.union(self.with_event(event))

    def with_event(self, event: int) -> States:
        """The reached states in which or from which the violation with this number occurs."""
        return self.within(self._events[event], self.reached.__getitem__)

    def unable_to_reach(self, goal: Node) -> States:
        """The reached states from which no path leads to ``goal``."""
        able = self.before(self.satisfying(goal), self.reached)
        return self.within(self.reached, lambda state: ~able.get(state, self.none))

    def satisfying(self, condition: Node) -> States:
        """The reached states in which ``condition`` is true."""
        return self.within(self.reached, lambda state: self.where(condition, state))

    def before(self, targets: States, inside: States) -> States:
        """``targets``, and the states from which a path ``inside`` leads to one."""
        return self.closure(targets, self._predecessors.__getitem__, inside)

    def steps(self, state: int) -> list[Edge]:
        """The valid steps from a reached state, also those that change nothing."""
        return [*self.successors[state], *self._idle_steps.get(state, ())]

    def within(self, states: States, sets_at: Callable[[int], Sets]) -> States:
        """``states``, each for only those sets that ``sets_at`` gives."""
        found = {}
        for state, sets in states.items():
            self.diagrams.count_step()
            if (both := sets & sets_at(state)) != self.none:
                found[state] = both
        return found

    def union(self, states: States) -> Sets:
        """The sets that have one of ``states``."""
        found = self.none
        for sets in states.values():
            self.diagrams.count_step()
            found |= sets
        return found

    def _initial_states(self) -> States:
        opened, machine = self._opened, self._opened.machine
        choices = [one_of for variable in machine.variables for _, one_of in machine.initial_choices(variable)]
        states = {0: self.diagrams.sets}
        for cell, one_of in enumerate(choices[: -len(opened.cells)]):
            if cell in opened.starts:
                values = [pair for node in opened.start_nodes[cell] for pair in self._evaluation.values(node, 0, cell)]
            else:
                values = [(Const(value).raw, ~self.none) for value in one_of.values]
            states = self._assigned(states, cell, values)
        return self.within(states, lambda state: self.where(opened.program.initially, state))

    def _assigned(self, states: States, cell: int, values: Sequence[tuple[int, Sets]]) -> States:
        """``states`` with each of ``values`` in ``cell``, at the sets that it is paired with."""
        found: States = {}
        for (state, sets), (value, where) in itertools.product(states.items(), values):
            self.diagrams.count_step()
            if (both := sets & where) != self.none:
                after = self._evaluation.with_value(state, cell, value)
                found[after] = found[after] | both if after in found else both
        return found

    def closure(
        self, start: States, edges_of: Callable[[int], Sequence[Edge]], inside: Mapping[int, Sets] | None = None
    ) -> States:
        """``start``, and the states that its edges lead to. One is visited again whenever further sets reach it."""
        none, found = self.none, dict(start)
        queue, waiting = deque(found), set(found)
        while queue:
            state = queue.popleft()
            waiting.remove(state)
            for other, sets, _ in edges_of(state):
                self.diagrams.count_step()
                arriving = found[state] & (sets if inside is None else sets & inside.get(other, none))
                old = found.get(other, none)
                if (new := old | arriving) != old:
                    found[other] = new
                    if other not in waiting:
                        waiting.add(other)
                        queue.append(other)
        return found

    def _expanded(self, state: int) -> list[Edge]:
        """The steps from ``state``, for all sets, because more may reach it later. It also notes the violations."""
        if state in self.successors:
            return self.successors[state]
        if len(self.successors) == self._budget.max_states:
            raise OutOfRoom(out_of_states(self._budget.max_states))
        program = self._opened.program
        steps: list[Edge] = []
        enabled = self.none
        for instance, condition in zip(program.instances, self._guards, strict=True):
            if (guard := self.where(condition, state)) != self.none:
                enabled |= guard
                steps += self._steps(state, instance, guard)
        edges = self.successors[state] = [step for step in steps if step.other != state]
        if len(edges) < len(steps):
            self._idle_steps[state] = [step for step in steps if step.other == state]
        for edge in edges:
            self.diagrams.count_item()
            self._predecessors[edge.other].append(edge._replace(other=state))
        self._note(DEADLOCK, state, ~enabled & ~self.where(program.terminal, state))
        self._note_violations(program.state_events, state, ~self.none)
        if len(self.successors) % 64 == 0:
            self._budget.tell(f"{len(self.successors):,} states of many configurations")
        return edges

    def _steps(self, state: int, instance: LoweredInstance, guard: Sets) -> Iterator[Edge]:
        clashes = guard & self.where(instance.write_fault, state)
        leaves = guard & ~clashes & self.where(instance.range_fault, state)
        valid = guard & ~clashes & ~leaves
        self._note(WRITES_TWICE, state, clashes)
        self._note(LEAVES_RANGE, state, leaves)
        self._note_violations(instance.events, state, valid)
        afterwards = {state: valid}
        for write in instance.writes:
            values = list(self._evaluation.values(write.value, state, write.cell))
            afterwards = self._assigned(afterwards, write.cell, values)
        return (Edge(after, sets, instance.number) for after, sets in afterwards.items() if sets != self.none)

    def _note_violations(self, events: Sequence[tuple[int, Node]], state: int, sets: Sets) -> None:
        for event, condition in events:
            if self._opened.program.events[event].is_violation:
                self._note(event, state, sets & self.where(condition, state))

    def _note(self, event: int, state: int, sets: Sets) -> None:
        if sets != self.none:
            self._events[event][state] = self._events[event].get(state, self.none) | sets
