"""Searches all sets of an open program at once. Each result is the exact diagram of the sets that have it."""

import functools
from collections.abc import Callable, Iterator
from typing import Final

from gangproof.runtime.deadline import OUT_OF_MEMORY, OutOfRoom
from model.explore.coverage.endless import explains_a_missed_end
from model.parameters.budget import WorkBudget
from model.parameters.ranges.box import Box, Numbers
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.diagrams import Diagrams
from model.parameters.ranges.fairness import Fairness
from model.parameters.ranges.findings import Case, Findings, Summary
from model.parameters.ranges.graph import LEAVES_RANGE, WRITES_TWICE, StateGraph
from model.parameters.ranges.program import OpenProgram


def search_symbolically(
    opened: OpenProgram, box: Box, budget: WorkBudget, findings: Findings, meanwhile: Callable[[], None] = lambda: None
) -> None:
    """Decide ``box``. Raises OutOfRoom, OutOfTime or OutOfWork, and ``findings`` then stays incomplete.

    ``meanwhile`` is called regularly, and may raise too.
    """
    try:
        diagrams = Diagrams(opened, box, budget, meanwhile)
        SymbolicSearch(opened, diagrams, budget).decide(findings)
        diagrams.end_race()
    except MemoryError, RecursionError:
        raise OutOfRoom(OUT_OF_MEMORY) from None


class SymbolicSearch:
    """Finds the reachable states when it is created."""

    def __init__(self, opened: OpenProgram, diagrams: Diagrams, budget: WorkBudget) -> None:
        self._opened: Final = opened
        self._program: Final = opened.program
        self._diagrams: Final = diagrams
        self.graph: Final = StateGraph(opened, self._diagrams, budget)
        self._budget: Final = budget
        self._invalid: Final = self.graph.occurring(LEAVES_RANGE) | self.graph.occurring(WRITES_TWICE)
        self.violating: Final[dict[str, Sets]] = {}
        """For each property that can be violated, the sets at which it is. `violations` fills it in."""
        self.violating_claims: Final[dict[tuple[str, str], Sets]] = {}
        """The same for each liveness property and its arguments, such as ("starts", "a = app1")."""
        self.undecided: Final[dict[str, Sets]] = {}
        """For each liveness property, the sets at which it may fail only because a run stops at an invalid step."""

    @functools.cached_property
    def sets(self) -> Sets:
        """Those that have an initial state."""
        return self.graph.union(self.graph.initial)

    def having(self, case: Case) -> Sets:
        """The sets that have ``case``."""
        return self._diagrams.circuit.every(self.graph.union(self.graph.satisfying(condition)) for condition in case)

    def hiding_a_deadlock(self, *, counts_known: bool = True) -> Sets:
        """The sets with a sign that steps which go on for ever hide a deadlock. `violations` must have run.

        ``counts_known`` says that the caller reports known violations too, so that they need no further sign.
        """
        signs = self._opened.deadlock_signs
        found = self.having([signs.stuck])
        if signs.end is not None:
            explained = self._diagrams.circuit.some(
                sets
                for name, sets in self.violating.items()
                if explains_a_missed_end(self._program.machine, name, even_if_known=counts_known)
            )
            found |= self.graph.union(self.graph.unable_to_reach(signs.end)) & ~explained
        return found

    def decide(self, findings: Findings) -> None:
        """Check every property."""
        diagrams = self._diagrams
        for name, sets in self.violations():
            if sets.satisfiable():
                findings.witnesses.setdefault(name, diagrams.first(sets))  # in case the budget ends the next line
                findings.witnesses[name] = diagrams.nearest(sets)
        for key, case in findings.cases.items():
            if (having := self.having(case)).satisfiable():
                findings.with_case[key] = diagrams.nearest(having)
        hiding = self.hiding_a_deadlock(counts_known=False)  # the draws do not
        if hiding.satisfiable():
            findings.hidden_deadlock = diagrams.nearest(hiding)
        findings.undecided = {name for name, sets in self.undecided.items() if sets.satisfiable()}
        counted = (name for name in findings.witnesses if name not in findings.undecided)
        findings.faulty = {name: diagrams.count(self.violating[name]) for name in counted}
        findings.sets = diagrams.count(self.sets)
        findings.engine, findings.is_complete = self, True

    def nearest_violating(self, name: str, case: Case) -> Numbers | None:
        """The nearest set that violates ``name`` and has ``case``, once the search is complete."""
        sets = self.violating[name] & self.having(case)
        return self._diagrams.nearest(sets) if sets.satisfiable() else None

    def summary(self, numbers: Numbers) -> Summary:
        only = self._diagrams.only(numbers)

        def having_it(results: dict[str, Sets]) -> frozenset[str]:
            return frozenset(name for name, sets in results.items() if (sets & only).satisfiable())

        states = len(self.graph.within(self.graph.reached, lambda _: only))
        return Summary(states, having_it(self.violating), having_it(self.undecided))

    def violations(self) -> Iterator[tuple[str, Sets]]:
        """Yield each property that can be violated, with the sets at which it is."""
        for name, sets in self._violations():
            self.violating[name] = sets
            yield name, sets

    def _violations(self) -> Iterator[tuple[str, Sets]]:
        graph, program = self.graph, self._program
        for number, event in enumerate(program.events):
            if event.is_violation:
                yield event.name, graph.occurring(number)
        for name, goal in program.possible:
            yield name, graph.union(graph.unable_to_reach(goal))
        fairness = Fairness(graph, program.machine)
        for name in dict.fromkeys(claim.property.name for claim in program.live):
            self._budget.tell(f"checking {name} in {len(graph.reached):,} states of many configurations")
            claims = (claim for claim in program.live if claim.property.name == name)
            by_claim = {(name, claim.shown): graph.union(fairness.failing_runs(claim).starts) for claim in claims}
            self.violating_claims.update(by_claim)
            sets = self._diagrams.circuit.some(by_claim.values())
            self.undecided[name] = sets & self._invalid
            yield name, sets & ~self._invalid
