"""The facts of one set, from a plain diff. Every verdict and every run in the answer comes from here."""

from __future__ import annotations

import functools
from collections.abc import Callable, Hashable, Iterator
from dataclasses import dataclass
from typing import Final, TypeAlias

from model.difference.over_ranges.facts import FAULT_OF, Fact, Kind
from model.difference.over_ranges.pair import Pair
from model.difference.result import SLIP, Difference, PropertyChange
from model.language import Machine, PropertyKind
from model.language.terms.components import DEFAULT_SCOPE
from model.parameters.budget import Budget, OutOfRoom
from model.parameters.points import Point, sizes_of
from model.parameters.ranges.cases import exercised_by
from model.parameters.ranges.one_set import PlainCosts, Rejection, build_set, charge, require_complete, search_set
from model.parameters.ranges.outcomes import outcome_of
from model.parameters.ranges.set_counts import ValuesSeen
from model.results.verdict import CHECKS_NOTHING, STOPS_AT_INVALID_STEP, Outcome, PropertyVerdict, ScopeVerdict

Compare: TypeAlias = Callable[[Machine, Machine, Budget], Difference]
"""The plain diff of an old and a new machine, within the limits of the budget."""

_COST_TO_COMPARE: Final = 0.05
"""Beyond the builds and the searches, a plain diff lists both machines, follows their runs and explains them."""


@dataclass(frozen=True, slots=True)
class Example:
    """The plain diff at ``point``. If only one spec accepts that, it is compared with itself."""

    point: Point
    distance: int
    difference: Difference


class PlainDiffs:
    """Compares single sets, and keeps the diffs that an answer needs."""

    def __init__(self, pair: Pair, compare: Compare, budget: Budget) -> None:
        self._pair: Final = pair
        self._compare: Final = compare
        self._budget: Final = budget
        self._known: Final[dict[Hashable, frozenset[Fact]]] = {}
        self.costs: Final = PlainCosts()
        self.sizes: Final = ValuesSeen()
        self.old_parameters: Final = ValuesSeen()
        self.new_parameters: Final = ValuesSeen()
        self.examples: Final[dict[Fact, Example]] = {}
        """For each fact so far, the set that is nearest to the defaults."""
        self.rejections: Final[dict[Kind | None, Rejection]] = {}
        """The first for ONLY_OLD, for ONLY_NEW, and for a set that neither spec accepts."""

    def facts_at(self, point: Point) -> frozenset[Fact]:
        """Compare the specs at ``point``. Raises OutOfRoom if a limit ends that."""
        if (key := tuple(point.items())) in self._known:
            return self._known[key]
        before = self._budget.spent
        if (compared := self._compared(point)) is None:
            return frozenset()
        found, facts = compared
        self._keep(point, found, facts)
        self.costs.add(self._budget.spent - before, found.old.coverage.transitions + found.new.coverage.transitions)
        self._known[key] = facts
        return facts

    def _compared(self, point: Point) -> tuple[Difference, frozenset[Fact]] | None:
        old = build_set(self._pair.build_old, {}, point, self._budget)
        new = build_set(self._pair.build_new, {}, point, self._budget)
        found = self._difference(old, new, point)
        if isinstance(found, Difference):
            return found, frozenset(facts_of(found))
        alone = {Kind.ONLY_OLD: self._difference(old, old, point), Kind.ONLY_NEW: self._difference(new, new, point)}
        for kind, own in alone.items():
            if isinstance(own, Difference):
                self.rejections.setdefault(kind, found)
                return own, frozenset(_facts_of_one_spec(kind, own))
        self.rejections.setdefault(None, found)
        return None

    def _difference(self, old: Machine | Rejection, new: Machine | Rejection, point: Point) -> Difference | Rejection:
        if isinstance(old, Rejection):
            return old
        if isinstance(new, Rejection):
            return new
        return search_set(functools.partial(self._compare, old, new, self._budget), point)

    def _keep(self, point: Point, found: Difference, facts: frozenset[Fact]) -> None:
        """A diff that a limit has ended is kept too, because it may have a violation."""
        example = Example(point, self._pair.question.distance(point), found)
        for fact in facts:
            if fact not in self.examples or example.distance < self.examples[fact].distance:
                self.examples[fact] = example
        if Fact(Kind.BOTH) in facts:
            for machine in found.machines:
                self.sizes.add(sizes_of(machine))
            self.old_parameters.add(found.old.parameters)
            self.new_parameters.add(found.new.parameters)
        self._budget.spent += _COST_TO_COMPARE
        for machine, verdict in zip(found.machines, (found.old, found.new), strict=True):
            charge(machine, verdict, self._budget)
            require_complete(verdict)
        if limit := next(_limits_reached(found), None):
            raise OutOfRoom(limit)


def facts_of(found: Difference) -> Iterator[Fact]:
    """Yield the facts of a set that both specs accept."""
    yield Fact(Kind.BOTH)
    for change in found.properties:
        yield from (Fact(kind, change.name) for kind in _kinds_of(change))
        yield Fact(Kind.STATEMENT, (change.name, change.change, change.outcome, change.is_lost, change.is_redefined))
    loses_run = found.only_old is not None and found.only_old.trace is not None
    gains_run = found.only_new.trace is not None
    if loses_run:
        yield Fact(Kind.OLD_RUN)
    if gains_run:
        yield Fact(Kind.NEW_RUN)
    if not any(change.old and change.old.outcome is Outcome.VIOLATED for change in found.properties):
        yield Fact(Kind.SOUND)
        if loses_run:
            yield Fact(Kind.LOSES_RUN)
        if gains_run:
            yield Fact(Kind.GAINS_RUN)
        yield from (Fact(Kind.LOSES_ACTION, name) for name in found.old.coverage.fired - found.new.coverage.fired)
    old, new = found.machines
    yield from (Fact(Kind.OLD_CASE, key) for key in exercised_by(ScopeVerdict(DEFAULT_SCOPE, found.old, old)))
    yield from (Fact(Kind.NEW_CASE, key) for key in exercised_by(ScopeVerdict(DEFAULT_SCOPE, found.new, new)))
    yield Fact(Kind.STATEMENT, (found.never_run, found.has_no_effect))


def _kinds_of(change: PropertyChange) -> Iterator[Kind]:
    old, new = (None if result is None else outcome_of(result) for result in (change.old, change.new))
    if new is Outcome.HOLDS or new is Outcome.VACUOUS:
        yield Kind(new.value)
    if Outcome.UNKNOWN in (old, new):
        yield Kind.UNKNOWN
    elif old is Outcome.VIOLATED and new is Outcome.VIOLATED:
        yield Kind.STILL
    elif new is Outcome.VIOLATED:
        yield Kind.ADDED if old is None else Kind.BROKE
    elif old is Outcome.VIOLATED:
        yield Kind.REMOVED if new is None else Kind.HEALED
        if change.has_lost_a_trigger or _lacks_a_case(change.old_statement or change.new):
            yield Kind.HOLLOW
    own_statement = change.new_statement or change.new
    if own_statement and own_statement.outcome is Outcome.VIOLATED:
        yield Kind.VIOLATED_AS_STATED
    elif change.old_statement and change.old_statement.outcome is Outcome.VIOLATED:
        yield Kind.ONLY_AS_RESTATED


def _lacks_a_case(result: PropertyVerdict | None) -> bool:
    if result is None or result.kind == PropertyKind.FINITELY_OFTEN.value:
        return False
    return result.outcome is Outcome.VACUOUS and CHECKS_NOTHING not in result.how


def _facts_of_one_spec(only: Kind, found: Difference) -> Iterator[Fact]:
    yield Fact(only)
    for name in found.still_violated:
        yield from (Fact(FAULT_OF[only]), Fact(FAULT_OF[only], name))


def _limits_reached(found: Difference) -> Iterator[str]:
    """Yield the limits that came after the searches: in a check of liveness, or in the comparison of runs."""
    for result in (result for change in found.properties for result in (change.old, change.new) if result):
        if outcome_of(result) is Outcome.UNKNOWN and not result.how.endswith(STOPS_AT_INVALID_STEP):
            yield result.how
    yield from (runs.why for runs in found.comparisons if runs.outcome is Outcome.UNKNOWN and runs.why != SLIP)
