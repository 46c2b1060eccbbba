"""Searches all sets of an open program at once. Each result is the exact diagram of the sets that have it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from model.parameters.budget import Budget, OutOfRoom
from model.ranges.box import Box, Numbers
from model.ranges.circuit import Sets
from model.ranges.diagrams import OUT_OF_MEMORY, Diagrams
from model.ranges.fairness import Fairness
from model.ranges.findings import Findings, Summary
from model.ranges.graph import LEAVES_RANGE, WRITES_TWICE, StateGraph
from model.ranges.program import OpenProgram


def search_symbolically(
    opened: OpenProgram, box: Box, budget: Budget, findings: Findings, meanwhile: Callable[[], None] = lambda: None
) -> None:
    """Decide ``box``. Raises OutOfRoom, OutOfTime or OutOfWork, and ``findings`` then stays incomplete.

    ``meanwhile`` is called regularly, and may raise too.
    """
    try:
        diagrams = Diagrams(opened, box, budget, meanwhile)
        SymbolicSearch(opened, diagrams, budget).decide(findings)
        diagrams.meanwhile = lambda: None  # it may refer to the findings, and a cycle would keep all nodes alive
    except (MemoryError, RecursionError):
        raise OutOfRoom(OUT_OF_MEMORY) from None


class SymbolicSearch:
    """Finds the reachable states when it is created."""

    def __init__(self, opened: OpenProgram, diagrams: Diagrams, budget: Budget) -> None:
        self._program: Final = opened.program
        self._diagrams: Final = diagrams
        self._graph: Final = StateGraph(opened, self._diagrams, budget)
        self._budget: Final = budget
        self._invalid: Final = self._graph.occurring(LEAVES_RANGE) | self._graph.occurring(WRITES_TWICE)
        self._violating: Final[dict[str, Sets]] = {}
        self._undecided: Final[dict[str, Sets]] = {}

    def decide(self, findings: Findings) -> None:
        """Check every property."""
        graph, diagrams = self._graph, self._diagrams
        for name, sets in self._violations():
            self._violating[name] = sets
            if sets.satisfiable():
                findings.witnesses[name] = diagrams.nearest(sets)
        for key, case in findings.cases.items():
            having = diagrams.circuit.every(graph.union(graph.satisfying(condition)) for condition in case)
            if having.satisfiable():
                findings.with_case[key] = diagrams.nearest(having)
        findings.undecided = {name for name, sets in self._undecided.items() if sets.satisfiable()}
        counted = (name for name in findings.witnesses if name not in findings.undecided)
        findings.faulty = {name: diagrams.count(self._violating[name]) for name in counted}
        findings.sets = diagrams.count(graph.union(graph.initial))
        findings.engine, findings.is_complete = self, True

    def summary(self, numbers: Numbers) -> Summary:
        only = self._diagrams.only(numbers)

        def having_it(results: dict[str, Sets]) -> frozenset[str]:
            return frozenset(name for name, sets in results.items() if (sets & only).satisfiable())

        states = sum((sets & only).satisfiable() for sets in self._graph.reached.values())
        return Summary(states, having_it(self._violating), having_it(self._undecided))

    def _violations(self) -> Iterator[tuple[str, Sets]]:
        """Yield each property that can be violated, with the sets at which it is."""
        graph, program = self._graph, self._program
        for number, event in enumerate(program.events):
            if event.is_violation:
                yield event.name, graph.occurring(number)
        for name, goal in program.possible:
            able = graph.before(graph.satisfying(goal), graph.reached)
            unable = {state: sets & ~able.get(state, graph.none) for state, sets in graph.reached.items()}
            yield name, graph.union(unable)
        fairness = Fairness(graph, program.machine)
        for name in dict.fromkeys(claim.property.name for claim in program.live):
            self._budget.tell(f"checking {name} in {len(graph.reached):,} states of many sets at once")
            claims = (claim for claim in program.live if claim.property.name == name)
            sets = self._diagrams.circuit.some(map(fairness.violating, claims))
            self._undecided[name] = sets & self._invalid
            yield name, sets & ~self._invalid
