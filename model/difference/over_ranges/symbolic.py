"""The facts of all sets of a box at once. `plain` finds the same facts for one set."""

from __future__ import annotations

import itertools
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Final

from model.difference.costs import shared_costs
from model.difference.evidence import MostCalls
from model.difference.facts import FAULT_OF, HIDDEN_DEADLOCK, Fact, FactKind
from model.difference.over_ranges.failures import in_doubt
from model.difference.over_ranges.runs import AnyRun, RunSearch, SymbolicSide
from model.difference.restating import former
from model.language import PropertyKind
from model.parameters.budget import WorkBudget
from model.parameters.ranges.box import Box
from model.parameters.ranges.chart import Chart, inhabited
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.diagrams import Diagrams
from model.parameters.ranges.outcomes import Outcomes
from model.parameters.ranges.program import OpenProgram
from model.parameters.ranges.totals import CostCounter, Totals
from model.results.verdict import Outcome

type _Facts = Iterator[tuple[Fact, Sets]]
type _ByOutcome = Mapping[Outcome, Sets]

_SHARE_FOR_CALLS: Final = 2
"""The most calls change no verdict. So they get only this many times the work of the rest of the chart."""
_SHARE_FOR_COSTS: Final = 6
"""The costs that a spec names are what its author asks about, and they are counted in every set."""
_LEAST_WORK_OF_A_CHART: Final = 0.5
"""A smaller chart counts as this much, so that its figures are always found."""


def chart_of(
    box: Box,
    olds: Sequence[OpenProgram],
    news: Sequence[OpenProgram],
    budget: WorkBudget,
    meanwhile: Callable[[], None] = lambda: None,
) -> Chart[Fact]:
    """Each spec has a program for each path through its comparisons. ``meanwhile`` is called often.

    Raises OutOfRoom, OutOfTime or OutOfWork.
    """
    spent = budget.spent
    diagrams = Diagrams([*olds, *news][0], box, budget, meanwhile)
    before = [Outcomes(program, diagrams.shared_with(program), budget) for program in olds]
    after = [Outcomes(program, diagrams.shared_with(program), budget) for program in news]
    some = diagrams.circuit.some
    in_old, in_new = some(old.sets for old in before), some(new.sets for new in after)
    names_before = {name for old in before for name in old.of}
    old_statements = set(map(former, names_before)) - names_before
    paths = [_Paths(old, new) for old in before for new in after if (old.sets & new.sets).satisfiable()]
    found = itertools.chain(
        *(_of_one_spec(FactKind.ONLY_OLD, old, old.of, old.sets & ~in_new) for old in before),
        *(_of_one_spec(FactKind.ONLY_NEW, new, new.of.keys() - old_statements, new.sets & ~in_old) for new in after),
        *(path.facts() for path in paths),
    )
    facts: defaultdict[Fact, Sets] = defaultdict(lambda: diagrams.circuit.false)
    for fact, sets in found:
        if fact.subject not in old_statements:  # the facts of a property have merged each with the new statement
            facts[fact] |= sets
    has_costs = any(program.machine.costs for program in news)
    share = _SHARE_FOR_COSTS if has_costs else _SHARE_FOR_CALLS
    with budget.trying_within(share * max(_LEAST_WORK_OF_A_CHART, budget.spent - spent)):
        differing = facts[Fact(FactKind.OLD_RUN)] | facts[Fact(FactKind.NEW_RUN)]
        costs = [cost for path in paths for cost in path.costs(differing)]
        for fact, sets in [*costs, (Fact(FactKind.COSTED), facts[Fact(FactKind.BOTH)])]:
            facts[fact] |= sets
    unproved = (sets for fact, sets in facts.items() if fact.kind is FactKind.PERHAPS_WORSE)
    doubtful = some([*unproved, *(side.doubtful for side in (*before, *after))])
    return Chart(box, diagrams, inhabited(facts), doubtful)


def _of_one_spec(only: FactKind, side: Outcomes, names: Iterable[str], sets: Sets) -> _Facts:
    yield Fact(only), sets
    for name in sorted(names):
        violating = sets & side.of[name][Outcome.VIOLATED]
        yield Fact(FAULT_OF[only]), violating
        yield Fact(FAULT_OF[only], name), violating


class _Paths:
    """One path of each spec through its comparisons, at the sets that take both."""

    def __init__(self, old: Outcomes, new: Outcomes) -> None:
        self._old: Final = old
        self._new: Final = new
        self._sets: Final = old.sets & new.sets
        self._before: Final = SymbolicSide(old, new)
        self._after: Final = SymbolicSide(new, old)
        self._circuit: Final = old.search.graph.diagrams.circuit

    def facts(self) -> _Facts:
        """Yield all facts but the most calls."""
        old, new = self._old, self._new
        yield Fact(FactKind.BOTH), self._sets
        yield Fact(FactKind.HINT, self), self._sets  # only a plain diff sees what these two paths declare differently
        for name in old.of | new.of:
            yield from ((Fact(kind, name), sets & self._sets) for kind, sets in self._of_property(name))
        yield from self._of_runs()
        yield HIDDEN_DEADLOCK, new.search.hiding_a_deadlock() & self._sets
        for word, side in (("old", old), ("new", new)):
            yield from ((Fact(FactKind.HINT, (word, key)), sets & self._sets) for key, sets in side.cases.items())

    def costs(self, differing: Sets) -> _Facts:
        """Yield the totals of the costs, and the most calls that change, which needs ``differing`` runs."""
        named = shared_costs(self._old.opened.machine, self._new.opened.machine)
        among = self._sets if named else differing & self._sets
        before, after = (CostCounter(side.opened, side.search.graph, among) for side in (self._old, self._new))
        for name in named:
            for figures, sets in _paired(before.totals(name), after.totals(name)):
                yield Fact(FactKind.TOTAL, (name, figures)), sets
                if figures.increase:
                    yield from ((Fact(FactKind.CALLS, (name, figures)), sets), (Fact(FactKind.EFFECT), sets))
        for name in dict.fromkeys(call[0] for call in (*self._before.calls, *self._after.calls)):
            for figures, sets in _paired(before.most_calls(name), after.most_calls(name)):
                if figures.increase and name not in named:
                    yield Fact(FactKind.CALLS, (name, figures)), sets

    def _of_property(self, name: str) -> Iterator[tuple[FactKind, Sets]]:
        old, new = self._old, self._new
        if name not in new.of:
            yield FactKind.REMOVED, old.of[name][Outcome.VIOLATED]
            yield FactKind.UNKNOWN, old.of[name][Outcome.UNKNOWN]
            return
        now: _ByOutcome = new.of[name]
        yield FactKind.VIOLATED_AS_STATED, now[Outcome.VIOLATED]
        name_after = former(name) if former(name) in new.of.keys() - old.of.keys() else name
        if name_after != name:
            yield FactKind.ONLY_AS_RESTATED, new.of[name_after][Outcome.VIOLATED] & ~now[Outcome.VIOLATED]
            now = _worse(own=now, as_before=new.of[name_after])
        yield FactKind.HOLDS, now[Outcome.HOLDS]
        yield FactKind.VACUOUS, now[Outcome.VACUOUS]
        yield from ((kind, now[Outcome.UNKNOWN]) for kind in (FactKind.UNKNOWN, FactKind.UNDECIDED))
        if name not in old.of:
            yield FactKind.ADDED, now[Outcome.VIOLATED]
            yield FactKind.UNTESTED, now[Outcome.VACUOUS] if name in new.opened.required else self._circuit.false
            return
        was = old.of[name]
        yield FactKind.UNKNOWN, was[Outcome.UNKNOWN]
        yield FactKind.UNDECIDED, was[Outcome.UNKNOWN] & ~now[Outcome.HOLDS]
        yield FactKind.BROKE, (was[Outcome.HOLDS] | was[Outcome.VACUOUS]) & now[Outcome.VIOLATED]
        healed = was[Outcome.VIOLATED] & (now[Outcome.HOLDS] | now[Outcome.VACUOUS])
        yield FactKind.HEALED, healed
        yield from ((FactKind.HOLLOW, healed & sets) for sets in self._lost_triggers(name, name_after, healed))
        if name in new.opened.required:
            yield from self._of_vacuity(name, (was[Outcome.HOLDS] | healed) & now[Outcome.VACUOUS], healed)
        still = was[Outcome.VIOLATED] & now[Outcome.VIOLATED] & self._sets
        if still.satisfiable():
            yield FactKind.STILL, still
            yield from self._of_trend(name, still) if name_after == name else [(FactKind.PERHAPS_WORSE, still)]

    def _of_vacuity(self, name: str, untested: Sets, healed: Sets) -> Iterator[tuple[FactKind, Sets]]:
        yield FactKind.UNTESTED, untested
        (claim,) = (claim for claim in self._new.opened.machine.properties if claim.name == name)
        if claim.kind is not PropertyKind.FINITELY_OFTEN:
            yield FactKind.BECAME_VACUOUS, untested
            yield from ((kind, untested & healed) for kind in (FactKind.EMPTIED, FactKind.HOLLOW))

    def _lost_triggers(self, name: str, name_after: str, healed: Sets) -> Iterator[Sets]:
        """Yield the sets at which the new spec lacks a trigger that led to a violation."""
        if not healed.satisfiable():
            return
        for claim in self._new.opened.program.live:
            if claim.property.name == name_after and claim.property.kind is PropertyKind.LEADS_TO:
                assert claim.trigger is not None
                violated = self._old.search.violating_claims.get((name, claim.shown), self._circuit.false)
                yield violated & ~self._new.search.having([claim.trigger])

    def _of_trend(self, name: str, still: Sets) -> Iterator[tuple[FactKind, Sets]]:
        """The diagrams prove only that it is no worse. A plain diff must show that it is worse, or better."""
        perhaps_worse = in_doubt(self._after, self._before, name, still)
        yield FactKind.PERHAPS_WORSE, perhaps_worse
        yield FactKind.BETTER, in_doubt(self._before, self._after, name, still & ~perhaps_worse)

    def _of_runs(self) -> _Facts:
        old, new, any_run = self._old, self._new, AnyRun(self._circuit)
        sound = self._sets & ~self._circuit.some(old.search.violating.values())
        loses_run = RunSearch(self._before, self._after, any_run).sets_with_a_run(self._sets)
        gains_run = RunSearch(self._after, self._before, any_run).sets_with_a_run(self._sets)
        variables = {frozenset(variable.name for variable in side.opened.machine.variables) for side in (old, new)}
        yield Fact(FactKind.EFFECT), loses_run | gains_run if len(variables) == 1 else self._sets
        yield Fact(FactKind.OLD_RUN), loses_run
        yield Fact(FactKind.NEW_RUN), gains_run
        yield Fact(FactKind.SOUND), sound
        yield Fact(FactKind.LOSES_RUN), sound & loses_run
        yield Fact(FactKind.GAINS_RUN), sound & gains_run
        for action in old.opened.machine.actions:
            fired, fires = (side.cases.get(("action", action.name), self._circuit.false) for side in (old, new))
            yield Fact(FactKind.LOSES_ACTION, action.name), sound & fired & ~fires


def _paired(before: Totals, after: Totals) -> Iterator[tuple[MostCalls, Sets]]:
    for (old, with_old), (new, with_new) in itertools.product(before.items(), after.items()):
        yield MostCalls(old, new), with_old & with_new


def _worse(own: _ByOutcome, as_before: _ByOutcome) -> _ByOutcome:
    """As in a plain diff, the old statement decides unless it holds or the new one is violated."""
    is_own = own[Outcome.VIOLATED] | as_before[Outcome.HOLDS]
    return {outcome: is_own.ite(own[outcome], as_before[outcome]) for outcome in own}
