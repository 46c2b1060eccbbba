"""Finds the *idle* steps of a finished search, which leave the state unchanged, without expanding its states again.

Each instance of an action has a condition for being idle: for ``used = min(used + 1, 2)`` it is ``used == 2``. Most
of these fold to false. The others are evaluated in every state, so the counts are exact.
"""

from collections.abc import Container
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.search.budget import Budget
from model.explore.search.events import Occurrence
from model.explore.search.levels import StoredState
from model.explore.search.search import Search
from model.explore.traces.recover import Recovery
from model.lowering.ground import fixed_cells
from model.lowering.grounding import Grounder
from model.lowering.lower import LoweredInstance, Program, Write
from model.results.coverage import Idle, Stuck
from model.results.node import Node


@dataclass(frozen=True, slots=True)
class IdleSteps:
    """The ``actions`` that have idle steps, and the non-terminal states that have no other steps, if there are any."""

    actions: tuple[Idle, ...]
    stuck: Stuck | None


def idle_steps(search: Search, recovery: Recovery, budget: Budget) -> IdleSteps:
    """Look at every state of a complete ``search``. Raises OutOfTime."""
    counter = _Counter(search)
    counter.count(budget)
    return IdleSteps(actions=counter.found(), stuck=counter.stuck(recovery))


class IdleConditions:
    """When the steps of ``program`` are idle. ``grounder`` reads its cells.

    Every step of the actions ``also_idle`` counts as idle.
    """

    def __init__(self, program: Program, grounder: Grounder, *, also_idle: Container[str] = ()) -> None:
        self._program: Final = program
        self._grounder: Final = grounder
        self._graph: Final = program.graph
        always = {number for number, action in enumerate(program.machine.actions) if action.name in also_idle}
        self._unchanged: Final = {
            instance.number: self._graph.true if instance.action in always else self._nothing_changes(instance)
            for instance in program.instances
        }
        conditions = [
            (instance.action, self._graph.both([*instance.conjuncts, self._unchanged[instance.number]]))
            for instance in program.instances
        ]
        self.by_action: Final = [(action, node) for action, node in conditions if node is not self._graph.false]
        """For each instance that may be idle, the number of its action, and when it is enabled and idle."""

    @property
    def some_step_is_idle(self) -> Node:
        """True in a non-terminal state that has an idle step."""
        graph = self._graph
        return graph.both([graph.either([node for _, node in self.by_action]), graph.no(self._program.terminal)])

    @property
    def no_step_moves(self) -> Node:
        """True in a state in which no enabled step changes anything."""
        graph = self._graph
        moves = [
            graph.both([*instance.conjuncts, graph.no(self._unchanged[instance.number])])
            for instance in self._program.instances
        ]
        return graph.no(graph.either(moves))

    @property
    def is_stuck(self) -> Node:
        """True in a non-terminal state that has steps, all of which are idle."""
        if not self.by_action:
            return self._graph.false
        return self._graph.both([self.some_step_is_idle, self.no_step_moves])

    def _nothing_changes(self, instance: LoweredInstance) -> Node:
        """The condition under which the instance, if enabled, leaves the state unchanged."""
        graph = self._graph
        known = fixed_cells(instance.conjuncts)
        same = [self._kept(write, known) for write in instance.writes]
        # A range fault needs no test, as it changes the cell.
        return graph.both([*same, graph.no(instance.write_fault)])

    def _kept(self, write: Write, known: dict[int, int]) -> Node:
        graph = self._graph
        if write.delta is not None:
            return graph.equal(write.delta, graph.const(0))
        old = self._grounder.read(write.cell)
        if write.cell in known:
            value = known[write.cell]
            old = graph.truth(bool(value)) if old.boolean else graph.const(value)
        return graph.equal(write.value, old)


class _Counter:
    """Counts the idle steps of each action, and finds the states that have no other steps."""

    def __init__(self, search: Search) -> None:
        self._search = search
        program = search.program
        self._conditions: Final = IdleConditions(program, Grounder(program.machine, program.graph))
        self._counts = np.zeros(program.actions, np.int64)
        # For each chunk, the rows of the non-terminal states that have an idle step.
        self._rows: Final[list[tuple[int, int, NDArray[np.int64]]]] = []

    def count(self, budget: Budget) -> None:
        """Count the idle steps of all states."""
        if not self._conditions.by_action:
            return
        search = self._search
        evaluate = search.native.counter_of([self._conditions.some_step_is_idle], self._conditions.by_action)

        def count_shard(shard: int) -> tuple[NDArray[np.int64], list[tuple[int, int, NDArray[np.int64]]]]:
            counts, rows = np.zeros_like(self._counts), []
            for first, states in search.parts(shard):
                if first:  # a small search is always decided
                    budget.check_time()
                words = np.empty(len(states), np.uint64)
                evaluate(states.ctypes.data, len(states), words.ctypes.data, counts.ctypes.data)
                if words.any():
                    rows.append((shard, first, np.flatnonzero(words != 0)))
            return counts, rows

        for counts, rows in search.map(count_shard, range(len(search.shards))):
            self._counts += counts
            self._rows.extend(rows)

    def found(self) -> tuple[Idle, ...]:
        """The actions that have idle steps."""
        return tuple(
            Idle(action.name, int(n), fired)
            for action, n, fired in zip(
                self._search.program.machine.actions, self._counts, self._search.fired, strict=True
            )
            if n
        )

    def stuck(self, recovery: Recovery) -> Stuck | None:
        """The non-terminal states that have only idle steps, or None."""
        if not self._rows:
            return None
        evaluate = self._search.native.predicates_of([self._conditions.no_step_moves])
        total, nearest = 0, list[StoredState]()
        for shard, start, rows in self._rows:
            states = self._search.shards[shard].states[start:].take(rows, axis=0)
            words = np.empty(len(states), np.uint64)
            evaluate(states.ctypes.data, len(states), words.ctypes.data)
            hits = rows[words != 0]
            total += len(hits)
            if len(hits):
                nearest.append(StoredState(shard, start + int(hits[0])))
        if not nearest:
            return None
        at = min(nearest, key=self._search.levels.rank)
        return Stuck(total, recovery.trace(Occurrence(at, None)))
