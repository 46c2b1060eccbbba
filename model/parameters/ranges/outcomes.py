"""The verdict of each property at each set of one spec, as the facts of a `Census`.

A property is VACUOUS here at each set where it has no case or checks nothing, even if the spec excuses that. Only a
build of that set could read an excuse from `by_size`.
"""

import functools
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence, Set
from typing import Final, NamedTuple

from model.language import PropertyKind
from model.lowering.amounts import counted_costs
from model.lowering.validity import Undecided
from model.parameters.budget import WorkBudget
from model.parameters.points import Point
from model.parameters.ranges.box import Box, Numbers
from model.parameters.ranges.cases import cases_of
from model.parameters.ranges.chart import Chart, inhabited
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.diagrams import Diagrams
from model.parameters.ranges.lengths import lengths_of
from model.parameters.ranges.one_set import PlainCosts, Rejection, build_set, charge, require_complete, search_set
from model.parameters.ranges.program import OpenProgram
from model.parameters.ranges.question import Question
from model.parameters.ranges.symbolic import SymbolicSearch
from model.parameters.ranges.symbolic_build import Opened, open_or_narrow
from model.parameters.ranges.totals import CostCounter
from model.parameters.ranges.trivial import checking_nothing
from model.results.costs import size_of
from model.results.merging import bare_outcome
from model.results.verdict import Outcome, Verdict


class Result(NamedTuple):
    """The fact that the property ``name`` has this ``outcome``."""

    name: str
    outcome: Outcome


class Greatest(NamedTuple):
    """The fact that the cost ``name`` has this greatest total in one run. It is infinite if there is no limit."""

    name: str
    total: float


type SetFact = Result | Greatest

ACCEPTED: Final = Result("", Outcome.HOLDS)


class Outcomes:
    """Searches ``opened`` when it is created, and has the sets with each result."""

    def __init__(self, opened: OpenProgram, diagrams: Diagrams, budget: WorkBudget) -> None:
        self.opened: Final = opened
        self.search: Final = SymbolicSearch(opened, diagrams, budget)
        self.sets: Final = self.search.sets
        self.cases: Final[Mapping[Hashable, Sets]] = {
            key: self.search.having(case) for key, case in cases_of(opened, exercised=()).items()
        }
        """The sets that exercise each action, property and ``when`` block."""
        violating = dict(self.search.violations())
        goals = [claim.name for claim in opened.machine.properties if claim.kind is PropertyKind.SOMETIMES]
        self.of: Final = {name: self._outcomes(name, budget) for name in (*violating, *goals)}
        """For each property, the sets with each outcome."""
        self.doubtful: Final = diagrams.circuit.some(sets[Outcome.UNKNOWN] for sets in self.of.values())

    def _outcomes(self, name: str, budget: WorkBudget) -> dict[Outcome, Sets]:
        graph = self.search.graph
        violated, unknown = self.search.violating.get(name, graph.none), self.search.undecided.get(name, graph.none)
        holding = self.sets & ~violated & ~unknown & self.cases.get(("property", name), self.sets)
        if claim := next((claim for claim in self.opened.machine.properties if claim.name == name), None):
            try:
                holding &= ~checking_nothing(self.opened, graph, claim, holding, budget)
            except Undecided:
                unknown, holding = unknown | holding, graph.none
        return {
            Outcome.VIOLATED: violated,
            Outcome.UNKNOWN: unknown,
            Outcome.HOLDS: holding,
            Outcome.VACUOUS: self.sets & ~(violated | unknown | holding),
        }


class OutcomeSurvey:
    """Asks for the results of the properties ``names``, or of all. ``explore`` checks one machine plainly."""

    accepted: Final = ACCEPTED

    def __init__(
        self, question: Question, explore: Callable[..., Verdict], budget: WorkBudget, names: Sequence[str]
    ) -> None:
        self._question: Final = question
        self._explore: Final = explore
        self._budget: Final = budget
        self._names: Final = names
        self.costs: Final = PlainCosts()

    def lengths(self, question: Question) -> Mapping[str, int] | None:
        return lengths_of(question, self._budget.deadline)

    def facts_at(self, point: Point) -> Set[SetFact]:
        budget, before = self._budget, self._budget.spent
        machine = build_set(self._question.build, self._question.given, point, budget)
        if isinstance(machine, Rejection):
            return set()
        limits = {"time_limit": budget.deadline.seconds, "time_spent": budget.deadline.spent}
        verdict = search_set(functools.partial(self._explore, machine, costs=True, **limits), point)
        if isinstance(verdict, Rejection):
            return set()
        charge(machine, verdict, budget)
        require_complete(verdict)
        self.costs.add(budget.spent - before, verdict.coverage.transitions)
        totals = (Greatest(name, size_of(total.most)) for name, total in verdict.costs.items())
        return {ACCEPTED, *(Result(result.name, bare_outcome(result)) for result in verdict.properties), *totals}

    def open(self, box: Box, *, assuming: bool) -> Opened:
        question = self._question if assuming else self._question.without_assumption
        return open_or_narrow(question.build, box, self._budget, self._names)

    def chart(self, box: Box, built: Opened) -> Chart[SetFact]:
        diagrams = Diagrams(built.programs[0], box, self._budget, lambda: None)
        searched = [Outcomes(program, diagrams.shared_with(program), self._budget) for program in built.programs]
        facts: defaultdict[SetFact, Sets] = defaultdict(lambda: diagrams.circuit.false)
        for outcomes in searched:
            facts[ACCEPTED] |= outcomes.sets
            for name, by_outcome in outcomes.of.items():
                for outcome, sets in by_outcome.items():
                    facts[Result(name, outcome)] |= sets
            if costs := counted_costs(outcomes.opened.machine):
                counter = CostCounter(outcomes.opened, outcomes.search.graph, outcomes.sets)
                for cost in costs:
                    for total, sets in counter.totals(cost.name).items():
                        facts[Greatest(cost.name, size_of(total))] |= sets
        doubtful = diagrams.circuit.some(outcomes.doubtful for outcomes in searched)
        return Chart(box, diagrams, inhabited(facts), doubtful)

    def is_exact(self, fact: SetFact) -> bool:
        return isinstance(fact, Greatest) or fact == ACCEPTED or fact.outcome is Outcome.VIOLATED

    def examples(self, chart: Chart[SetFact]) -> Iterable[Numbers]:
        return ()


def columns(facts: Set[SetFact]) -> dict[str, object]:
    """The verdict of each property, and then the total of each cost, for a row."""
    ordered = sorted(facts - {ACCEPTED}, key=lambda fact: (isinstance(fact, Greatest), fact.name))
    return {fact.name: fact.total if isinstance(fact, Greatest) else fact.outcome.value for fact in ordered}
