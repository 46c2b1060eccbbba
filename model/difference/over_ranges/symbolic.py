"""Finds what a change of a spec does at all *sets* of parameter values in a *box* of ranges at once.

A value of type `Sets` is a decision diagram that stands for any number of sets, and ``&``, ``|`` and ``~`` combine
them. Both specs are searched with the same diagrams. That gives, for each property, the sets with each outcome. A fact
about the change is then a formula:

    Fact(HEALED, name)   old[VIOLATED] & (new[HOLDS] | new[VACUOUS])
    Fact(BROKE, name)    (old[HOLDS] | old[VACUOUS]) & new[VIOLATED]

The result is a `Chart`, with the sets for each fact. A spec's function may branch on its parameters, as in ``if quota >
3``. It then has a program for each *path* through those branches, and we compare each old path with each new one.

`model.difference.facts.facts_of` finds the same facts for one set, from a *plain diff*. The two must agree, and are
compared at a few sets, so change them together. Where the diagrams cannot decide a set, the chart calls it doubtful,
and it gets a plain diff. A property's *statement* is its formula, and `former` names the old one in the new spec.
"""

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
from model.parameters.ranges.circuit import Circuit, Sets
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
    """Compare the programs for the paths of the old and the new spec. ``meanwhile`` is called often.

    Raises OutOfRoom, OutOfTime or OutOfWork.
    """
    spent_before = budget.spent
    diagrams = Diagrams([*olds, *news][0], box, budget, meanwhile)
    circuit = diagrams.circuit
    before = [Outcomes(program, diagrams.shared_with(program), budget) for program in olds]
    after = [Outcomes(program, diagrams.shared_with(program), budget) for program in news]
    path_pairs = [_PathPair(old, new) for old in before for new in after if (old.sets & new.sets).satisfiable()]

    # The old statements are no properties of their own. The facts of each property have merged them with the new one.
    old_names = {name for old in before for name in old.of}
    old_statements = {former(name) for name in old_names} - old_names
    facts: defaultdict[Fact, Sets] = defaultdict(lambda: circuit.false)
    of_both = (fact for pair in path_pairs for fact in pair.facts())
    for fact, sets in itertools.chain(_of_one_sided_sets(before, after, old_statements, circuit), of_both):
        if fact.subject not in old_statements:
            facts[fact] |= sets

    # The figures are optional. If their share of work runs out, the block is left, and no set is COSTED.
    has_costs = any(program.machine.costs for program in news)
    share = _SHARE_FOR_COSTS if has_costs else _SHARE_FOR_CALLS
    with budget.trying_within(share * max(_LEAST_WORK_OF_A_CHART, budget.spent - spent_before)):
        with_other_runs = facts[Fact(FactKind.OLD_RUN)] | facts[Fact(FactKind.NEW_RUN)]
        figures = [fact for pair in path_pairs for fact in pair.costs(with_other_runs)]  # all or none
        for fact, sets in figures:
            facts[fact] |= sets
        facts[Fact(FactKind.COSTED)] = facts[Fact(FactKind.BOTH)]

    perhaps_worse = [sets for fact, sets in facts.items() if fact.kind is FactKind.PERHAPS_WORSE]
    doubtful = circuit.some([*perhaps_worse, *(side.doubtful for side in (*before, *after))])
    return Chart(box, diagrams, inhabited(facts), doubtful)


def _of_one_sided_sets(
    before: Sequence[Outcomes], after: Sequence[Outcomes], old_statements: set[str], circuit: Circuit
) -> _Facts:
    """Yield the facts of the sets that only one spec accepts."""
    accepted_by_old = circuit.some(old.sets for old in before)
    accepted_by_new = circuit.some(new.sets for new in after)
    for old in before:
        yield from _of_one_spec(FactKind.ONLY_OLD, old, old.of, old.sets & ~accepted_by_new)
    for new in after:
        yield from _of_one_spec(FactKind.ONLY_NEW, new, new.of.keys() - old_statements, new.sets & ~accepted_by_old)


def _of_one_spec(only: FactKind, side: Outcomes, names: Iterable[str], sets: Sets) -> _Facts:
    yield Fact(only), sets
    for name in sorted(names):
        violating = sets & side.of[name][Outcome.VIOLATED]
        yield Fact(FAULT_OF[only]), violating
        yield Fact(FAULT_OF[only], name), violating


class _PathPair:
    """One path of each spec, at the sets that take both. ``old.of[name][outcome]`` are the sets with that outcome."""

    def __init__(self, old: Outcomes, new: Outcomes) -> None:
        self._old: Final = old
        self._new: Final = new
        self._sets: Final = old.sets & new.sets
        self._old_steps: Final = SymbolicSide(old, new)
        self._new_steps: Final = SymbolicSide(new, old)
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
        for side_name, side in (("old", old), ("new", new)):
            yield from ((Fact(FactKind.HINT, (side_name, key)), sets & self._sets) for key, sets in side.cases.items())

    def costs(self, with_other_runs: Sets) -> _Facts:
        """Yield the total of each cost that the specs name, and the most calls of each action where they change."""
        cost_names = shared_costs(self._old.opened.machine, self._new.opened.machine)
        # With the same runs, the calls are the same. But a cost may still differ.
        among = self._sets if cost_names else with_other_runs & self._sets
        before = CostCounter(self._old.opened, self._old.search.graph, among)
        after = CostCounter(self._new.opened, self._new.search.graph, among)
        for name in cost_names:
            for figures, sets in _paired(before.totals(name), after.totals(name)):
                yield Fact(FactKind.TOTAL, (name, figures)), sets
                if figures.increase:
                    yield Fact(FactKind.CALLS, (name, figures)), sets
                    yield Fact(FactKind.EFFECT), sets
        for action in dict.fromkeys(call[0] for call in (*self._old_steps.calls, *self._new_steps.calls)):
            for figures, sets in _paired(before.most_calls(action), after.most_calls(action)):
                if figures.increase and action not in cost_names:
                    yield Fact(FactKind.CALLS, (action, figures)), sets

    def _of_property(self, name: str) -> Iterator[tuple[FactKind, Sets]]:
        """Yield the facts about one property. A kind may come several times, and has the union of those sets."""
        old, new = self._old, self._new
        if name not in new.of:
            yield FactKind.REMOVED, old.of[name][Outcome.VIOLATED]
            yield FactKind.UNKNOWN, old.of[name][Outcome.UNKNOWN]
            return

        now: _ByOutcome = new.of[name]
        yield FactKind.VIOLATED_AS_STATED, now[Outcome.VIOLATED]
        has_old_statement = former(name) in new.of and former(name) not in old.of
        if has_old_statement:
            as_before = new.of[former(name)]
            yield FactKind.ONLY_AS_RESTATED, as_before[Outcome.VIOLATED] & ~now[Outcome.VIOLATED]
            now = _outcome_that_counts(own=now, as_before=as_before)
        yield FactKind.HOLDS, now[Outcome.HOLDS]
        yield FactKind.VACUOUS, now[Outcome.VACUOUS]
        yield FactKind.UNKNOWN, now[Outcome.UNKNOWN]
        yield FactKind.UNDECIDED, now[Outcome.UNKNOWN]

        if name in old.of:
            yield from self._of_change(name, old.of[name], now, has_old_statement=has_old_statement)
        else:
            yield FactKind.ADDED, now[Outcome.VIOLATED]
            must_be_exercised = name in new.opened.required
            yield FactKind.UNTESTED, now[Outcome.VACUOUS] if must_be_exercised else self._circuit.false

    def _of_change(
        self, name: str, was: _ByOutcome, now: _ByOutcome, *, has_old_statement: bool
    ) -> Iterator[tuple[FactKind, Sets]]:
        """Yield the facts about a property that both specs have."""
        yield FactKind.UNKNOWN, was[Outcome.UNKNOWN]
        yield FactKind.UNDECIDED, was[Outcome.UNKNOWN] & ~now[Outcome.HOLDS]
        yield FactKind.BROKE, (was[Outcome.HOLDS] | was[Outcome.VACUOUS]) & now[Outcome.VIOLATED]

        healed = was[Outcome.VIOLATED] & (now[Outcome.HOLDS] | now[Outcome.VACUOUS])
        yield FactKind.HEALED, healed
        for sets in self._lost_triggers(name, former(name) if has_old_statement else name, healed):
            yield FactKind.HOLLOW, healed & sets
        if name in self._new.opened.required:
            yield from self._of_vacuity(name, (was[Outcome.HOLDS] | healed) & now[Outcome.VACUOUS], healed)

        still = was[Outcome.VIOLATED] & now[Outcome.VIOLATED] & self._sets
        if not still.satisfiable():
            return
        yield FactKind.STILL, still
        if has_old_statement:  # which statement to compare is for a plain diff to decide
            yield FactKind.PERHAPS_WORSE, still
        else:
            yield from self._of_trend(name, still)

    def _of_vacuity(self, name: str, untested: Sets, healed: Sets) -> Iterator[tuple[FactKind, Sets]]:
        yield FactKind.UNTESTED, untested
        (claim,) = (claim for claim in self._new.opened.machine.properties if claim.name == name)
        if claim.kind is not PropertyKind.FINITELY_OFTEN:
            yield FactKind.BECAME_VACUOUS, untested
            yield FactKind.EMPTIED, untested & healed
            yield FactKind.HOLLOW, untested & healed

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
        perhaps_worse = in_doubt(self._new_steps, self._old_steps, name, still)
        yield FactKind.PERHAPS_WORSE, perhaps_worse
        yield FactKind.BETTER, in_doubt(self._old_steps, self._new_steps, name, still & ~perhaps_worse)

    def _of_runs(self) -> _Facts:
        """Yield the facts about runs and actions that only one spec has."""
        old, new = self._old, self._new
        any_run = AnyRun(self._circuit)
        sound = self._sets & ~self._circuit.some(old.search.violating.values())
        loses_run = RunSearch(self._old_steps, self._new_steps, any_run).sets_with_a_run(self._sets)
        gains_run = RunSearch(self._new_steps, self._old_steps, any_run).sets_with_a_run(self._sets)
        # Runs are compared only in the shared variables. So with other variables, we assume an effect.
        has_same_variables = _variable_names(old) == _variable_names(new)
        yield Fact(FactKind.EFFECT), (loses_run | gains_run) if has_same_variables else self._sets
        yield Fact(FactKind.OLD_RUN), loses_run
        yield Fact(FactKind.NEW_RUN), gains_run
        yield Fact(FactKind.SOUND), sound
        yield Fact(FactKind.LOSES_RUN), sound & loses_run
        yield Fact(FactKind.GAINS_RUN), sound & gains_run
        for action in old.opened.machine.actions:
            fired, fires = (side.cases.get(("action", action.name), self._circuit.false) for side in (old, new))
            yield Fact(FactKind.LOSES_ACTION, action.name), sound & fired & ~fires


def _variable_names(side: Outcomes) -> set[str]:
    return {variable.name for variable in side.opened.machine.variables}


def _paired(before: Totals, after: Totals) -> Iterator[tuple[MostCalls, Sets]]:
    """Yield each old figure with each new one, and the sets that have both."""
    for (old, with_old), (new, with_new) in itertools.product(before.items(), after.items()):
        yield MostCalls(old, new), with_old & with_new


def _outcome_that_counts(own: _ByOutcome, as_before: _ByOutcome) -> _ByOutcome:
    """As in a plain diff, the old statement decides unless it holds or the new one is violated."""
    is_own = own[Outcome.VIOLATED] | as_before[Outcome.HOLDS]
    return {outcome: is_own.ite(own[outcome], as_before[outcome]) for outcome in own}
