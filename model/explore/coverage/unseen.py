"""Computes the coverage report of `model.results.coverage` from the states of a finished search.

Idle steps, which leave the state unchanged, are found without expanding states. Each instance has a condition for being
idle. Most fold to false, and the others are evaluated in every state, so the counts are exact.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.coverage.blocked import Blockers
from model.explore.coverage.values import Values
from model.explore.search.budget import Budget, OutOfTime
from model.explore.search.search import Found, Occurrence, Search
from model.explore.traces.recover import Recovery
from model.lowering.ground import fixed_cells
from model.lowering.grounding import Grounder
from model.lowering.lower import Instance, Write
from model.results.coverage import Blocked, Idle, Stuck, Unseen
from model.results.node import Node
from model.semantics import Semantics

_SAMPLE: Final = 4_000
_SAMPLE_STRIDE: Final = 251
_MIN_CASES: Final = 20_000_000
_CASES_PER_STEP: Final = 2  # a case is much cheaper than a step of the search


def unseen(search: Search, recovery: Recovery, budget: Budget) -> Unseen:
    """The coverage report of ``search``. It has only the values if the search is incomplete or time has run out."""
    machine = search.program.machine
    values = Values(machine, search.program.layout)
    shards = range(len(search.shards))

    def collect_values(stride: int) -> None:
        def values_of(shard: int) -> NDArray[np.uint64]:
            seen = values.blank()
            values.look_into(search.shards[shard].states[::stride], seen)
            return seen

        for seen in search.map(values_of, shards):
            values.merge(seen)

    # A sample often shows every value.
    if is_large := search.count > _SAMPLE * _SAMPLE_STRIDE:
        collect_values(_SAMPLE_STRIDE)
    if not is_large or any(each.never for each in values.taken()):
        collect_values(1)
    if not search.complete:
        return Unseen((), values.taken() if search.count else (), (), None, search.budget)
    grounder = Grounder(machine, search.program.graph)
    most_cases = max(_MIN_CASES, _CASES_PER_STEP * search.transitions)
    never_fired = [a for a, fired in zip(machine.actions, search.fired, strict=True) if a.must_fire and not fired]
    blocked: list[Blocked] = []
    idle: tuple[Idle, ...] = ()
    stuck: Stuck | None = None

    def timed() -> Iterator[NDArray[np.uint64]]:
        for shard in shards:
            for _, states in search.parts(shard):
                budget.check_time()
                yield states

    try:
        budget.check_time()
        steps = _IdleSteps(search, grounder)
        steps.count(budget)
        idle = steps.found()
        stuck = steps.stuck(recovery)
        semantics = Semantics(machine)
        cases_each = most_cases // max(1, len(never_fired))
        blockers = Blockers(semantics, search.native, grounder, search.count, cases_each)
        for action in never_fired:
            blocked.append(blockers.explain(action, timed))
    except OutOfTime as out:
        return Unseen(tuple(blocked), values.taken(), idle, stuck, str(out))
    return Unseen(tuple(blocked), values.taken(), idle, stuck)


class _IdleSteps:
    """Counts the idle steps of each action, and finds the states that have no other steps."""

    def __init__(self, search: Search, grounder: Grounder) -> None:
        self._search = search
        self._grounder = grounder
        self._graph = search.program.graph
        self._unchanged = {i.number: self._nothing_changes(i) for i in search.program.instances}
        conditions = [
            (i.action, self._graph.both([*i.conjuncts, self._unchanged[i.number]])) for i in search.program.instances
        ]
        self._conditions: Final = [(action, node) for action, node in conditions if node is not self._graph.false]
        self._counts = np.zeros(search.program.actions, np.int64)
        # For each chunk, the rows of the non-terminal states that have an idle step.
        self._rows: Final[list[tuple[int, int, NDArray[np.int64]]]] = []

    def _nothing_changes(self, instance: Instance) -> Node:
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

    def count(self, budget: Budget) -> None:
        """Count the idle steps of all states."""
        if not self._conditions:
            return
        search, graph = self._search, self._graph
        idle = graph.both([graph.either([node for _, node in self._conditions]), graph.no(search.program.terminal)])
        evaluate = search.native.counter_of([idle], self._conditions)

        def count_shard(shard: int) -> tuple[NDArray[np.int64], list[tuple[int, int, NDArray[np.int64]]]]:
            counts, rows = np.zeros_like(self._counts), []
            for first, states in search.parts(shard):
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
        graph, program = self._graph, self._search.program
        moving = graph.either(
            [graph.both([*i.conjuncts, graph.no(self._unchanged[i.number])]) for i in program.instances]
        )
        evaluate = self._search.native.predicates_of([graph.no(moving)])
        total, nearest = 0, list[Found]()
        for shard, start, rows in self._rows:
            states = self._search.shards[shard].states[start:].take(rows, axis=0)
            words = np.empty(len(states), np.uint64)
            evaluate(states.ctypes.data, len(states), words.ctypes.data)
            hits = rows[words != 0]
            total += len(hits)
            if len(hits):
                nearest.append(Found(shard, start + int(hits[0])))
        if not nearest:
            return None
        at = min(nearest, key=self._search.rank)
        return Stuck(total, recovery.trace(Occurrence(at, None)))
