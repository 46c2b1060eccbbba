"""The facts of all sets of a box at once. `plain` finds the same facts for one set."""

from __future__ import annotations

import itertools
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TypeAlias

from model.difference.over_ranges.facts import FAULT_OF, Fact, Kind
from model.difference.over_ranges.runs import Observed, RunSearch
from model.difference.restating import former
from model.language import PropertyKind
from model.parameters.budget import Budget
from model.parameters.ranges.box import Box
from model.parameters.ranges.chart import Chart, inhabited
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.diagrams import Diagrams
from model.parameters.ranges.outcomes import Outcomes
from model.parameters.ranges.program import OpenProgram
from model.results.verdict import Outcome

_Facts: TypeAlias = "Iterator[tuple[Fact, Sets]]"
_ByOutcome: TypeAlias = "Mapping[Outcome, Sets]"


def chart_of(box: Box, olds: Sequence[OpenProgram], news: Sequence[OpenProgram], budget: Budget) -> Chart[Fact]:
    """Each spec has a program for each path through its comparisons. Raises OutOfRoom, OutOfTime or OutOfWork."""
    diagrams = Diagrams([*olds, *news][0], box, budget, lambda: None)
    before = [Outcomes(program, diagrams.shared_with(program), budget) for program in olds]
    after = [Outcomes(program, diagrams.shared_with(program), budget) for program in news]
    some = diagrams.circuit.some
    in_old, in_new = some(old.sets for old in before), some(new.sets for new in after)
    names_before = {name for old in before for name in old.of}
    old_statements = set(map(former, names_before)) - names_before
    found = itertools.chain(
        *(_of_one_spec(Kind.ONLY_OLD, old, old.of, old.sets & ~in_new) for old in before),
        *(_of_one_spec(Kind.ONLY_NEW, new, new.of.keys() - old_statements, new.sets & ~in_old) for new in after),
        *(_of_both(old, new) for old in before for new in after),
    )
    facts: defaultdict[Fact, Sets] = defaultdict(lambda: diagrams.circuit.false)
    for fact, sets in found:
        if fact.subject not in old_statements:  # `_of_property` has merged each with the new statement
            facts[fact] |= sets
    return Chart(box, diagrams, inhabited(facts), doubtful=some(side.doubtful for side in (*before, *after)))


def _of_one_spec(only: Kind, side: Outcomes, names: Iterable[str], sets: Sets) -> _Facts:
    yield Fact(only), sets
    for name in sorted(names):
        violating = sets & side.of[name][Outcome.VIOLATED]
        yield Fact(FAULT_OF[only]), violating
        yield Fact(FAULT_OF[only], name), violating


def _of_both(old: Outcomes, new: Outcomes) -> _Facts:
    both = old.sets & new.sets
    if not both.satisfiable():
        return
    yield Fact(Kind.BOTH), both
    yield Fact(Kind.STATEMENT, (old, new)), both  # only a plain diff sees what these two paths declare differently
    for name in old.of | new.of:
        yield from ((Fact(kind, name), sets & both) for kind, sets in _of_property(name, old, new))
    yield from _of_runs(old, new, both)
    yield from ((Fact(Kind.OLD_CASE, key), sets & both) for key, sets in old.cases.items())
    yield from ((Fact(Kind.NEW_CASE, key), sets & both) for key, sets in new.cases.items())


def _of_property(name: str, old: Outcomes, new: Outcomes) -> Iterator[tuple[Kind, Sets]]:
    if name not in new.of:
        yield Kind.REMOVED, old.of[name][Outcome.VIOLATED]
        yield Kind.UNKNOWN, old.of[name][Outcome.UNKNOWN]
        return
    now: _ByOutcome = new.of[name]
    yield Kind.VIOLATED_AS_STATED, now[Outcome.VIOLATED]
    name_after = former(name) if former(name) in new.of.keys() - old.of.keys() else name
    if name_after != name:
        yield Kind.ONLY_AS_RESTATED, new.of[name_after][Outcome.VIOLATED] & ~now[Outcome.VIOLATED]
        now = _worse(own=now, as_before=new.of[name_after])
    yield Kind.HOLDS, now[Outcome.HOLDS]
    yield Kind.VACUOUS, now[Outcome.VACUOUS]
    yield Kind.UNKNOWN, now[Outcome.UNKNOWN]
    if name not in old.of:
        yield Kind.ADDED, now[Outcome.VIOLATED]
        return
    was = old.of[name]
    healed = was[Outcome.VIOLATED] & (now[Outcome.HOLDS] | now[Outcome.VACUOUS])
    yield Kind.UNKNOWN, was[Outcome.UNKNOWN]
    yield Kind.STILL, was[Outcome.VIOLATED] & now[Outcome.VIOLATED]
    yield Kind.BROKE, (was[Outcome.HOLDS] | was[Outcome.VACUOUS]) & now[Outcome.VIOLATED]
    yield Kind.HEALED, healed
    if healed.satisfiable():
        yield from ((Kind.HOLLOW, healed & sets) for sets in _no_longer_tested(old, name, new, name_after))


def _worse(own: _ByOutcome, as_before: _ByOutcome) -> _ByOutcome:
    """As in a plain diff, the old statement decides unless it holds or the new one is violated."""
    is_own = own[Outcome.VIOLATED] | as_before[Outcome.HOLDS]
    return {outcome: is_own.ite(own[outcome], as_before[outcome]) for outcome in Outcome}


def _no_longer_tested(old: Outcomes, name: str, new: Outcomes, name_after: str) -> Iterator[Sets]:
    """Yield the sets at which the new spec lacks the premise of a property, or a trigger that led to its violation."""
    kinds = {claim.name: claim.kind for claim in new.opened.machine.properties}
    if kinds.get(name_after) is PropertyKind.FINITELY_OFTEN:
        return  # ending the event is a right repair
    if name_after in new.opened.required:
        yield new.of[name_after][Outcome.VACUOUS]
    for claim in new.opened.program.live:
        if claim.property.name == name_after and claim.property.kind is PropertyKind.LEADS_TO:
            assert claim.trigger is not None
            violated = old.search.violating_claims.get((name, claim.shown), old.search.graph.none)
            yield violated & ~new.search.having([claim.trigger])


def _of_runs(old: Outcomes, new: Outcomes, both: Sets) -> _Facts:
    graph = old.search.graph
    sound = both & ~graph.diagrams.circuit.some(old.search.violating.values())
    before, after = Observed(old, new), Observed(new, old)
    loses_run = RunSearch(leader=before, follower=after).sets_with_a_run(both)
    gains_run = RunSearch(leader=after, follower=before).sets_with_a_run(both)
    yield Fact(Kind.OLD_RUN), loses_run
    yield Fact(Kind.NEW_RUN), gains_run
    yield Fact(Kind.SOUND), sound
    yield Fact(Kind.LOSES_RUN), sound & loses_run
    yield Fact(Kind.GAINS_RUN), sound & gains_run
    for action in old.opened.machine.actions:
        fired, fires = (side.cases.get(("action", action.name), graph.none) for side in (old, new))
        yield Fact(Kind.LOSES_ACTION, action.name), sound & fired & ~fires
