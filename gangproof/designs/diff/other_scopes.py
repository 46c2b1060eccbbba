"""The short search of the declared scopes that `diff` makes if it is given no sizes.

A limit that never binds at the default sizes can be dropped without breaking anything there. So each scope gets a short
search for violations. A scope is a *suspect* if it would change the answer:

- Only the new spec seems to violate a property there, or to hide a deadlock.
- The new spec violates a property there that has healed at the default sizes.
- Both specs violate a property there, and it is or may be worse.

A plain diff of each suspect then decides, and counts as with ``--scopes``. A scope that is too large for the short
search stays *unsettled*, and needs a plain diff too, unless the answer is red by then. The budgets are in the units
of `SearchCost`, not of the clock.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from gangproof.designs.diff.sides import Side, declared_scopes, machines_of
from gangproof.runtime.errors import UserError
from model.difference import Difference, difference
from model.difference.declarations import edits_between
from model.difference.property_change import Trend
from model.difference.restating import former, with_old_statements
from model.explore import Exploration
from model.explore.coverage.endless import shows_a_sign
from model.language import Machine
from model.language.terms.components import Scope
from model.language.terms.properties import DEADLOCK_FREE
from model.parameters.cost import SearchCost, cost_to_build
from model.results.verdict import Outcome
from specs._support.unread import UnreadParameter

_BUDGET: Final = 6.0
"""Enough for all scopes of a bundled design."""
_NEW_SEARCH: Final = 0.5
"""One large scope must leave work for the others."""
_OLD_SEARCH: Final = 2.0
"""The old spec is searched further, so that the change is not blamed for a fault that was already there."""
_BUDGET_TO_COMPARE: Final = 3.0
"""For the scopes in which both specs fail. It is a budget of its own, so that they cannot crowd out a new violation."""
_SEARCHES_TO_COMPARE: Final = 10
"""A plain diff costs about as much as so many searches of the new spec."""
_STATES_PER_UNIT: Final = 200_000
"""`SearchCost` leaves out the work for liveness and for each depth, which dominates in a small machine."""


def _are_edited(old: Machine, new: Machine) -> bool:
    """Return whether the machines are declared differently. If not, no search can find a difference."""
    return next(edits_between(old, new), None) is not None


@dataclass(frozen=True, kw_only=True)
class _Searched:
    """What the short search of one machine has found, and the ``work`` that it took."""

    violated: list[str]
    may_hide_a_deadlock: bool
    is_complete: bool
    work: float


@dataclass
class ScopeSearch:
    """``found`` is the difference of the ``sides`` at their default sizes, in the properties that count.

    The limits are the user's.
    """

    sides: list[Side]
    found: Difference
    max_states: int | None
    max_memory: int | None
    stop: Callable[[], bool]
    unsettled: list[Scope] = field(default_factory=list)
    """After `suspects`, the other scopes in which the specs differ, and which a budget has left open."""
    _work_left: float = _BUDGET
    _work_left_to_compare: float = _BUDGET_TO_COMPARE
    _settled: set[str] = field(default_factory=set)
    """The properties that do not count, or that seem to break in an earlier scope."""
    _unhealed: set[str] = field(default_factory=set)
    """Those that have healed at the defaults, but not in an earlier scope."""

    def suspects(self) -> list[Scope]:
        """Return the scopes in which a property seems to be worse off than at the defaults and in each earlier one."""
        self._settled = {change.name for change in self.found.left_out}
        suspects = []
        for scope in filter(self._can_set, declared_scopes(*self.found.machines)):
            try:
                is_suspect = None if self._work_left <= 0 or self.stop() else self._is_suspect(scope)
                if is_suspect:
                    suspects.append(scope)
                elif is_suspect is None and _are_edited(*machines_of(self.sides, scope)):
                    self.unsettled.append(scope)
            except UnreadParameter:
                raise
            except UserError:  # a variation need not work at every size
                continue
        return suspects

    def _can_set(self, scope: Scope) -> bool:
        """The old spec may lack only a parameter that the change has added."""
        old, new = self.sides[0], self.sides[-1]
        inherited = {name for declared in self.found.machines[0].scopes for name in declared.parameters}
        is_old_ready = old.instance is not None and inherited.intersection(scope.parameters) <= set(old.accepts)
        return is_old_ready and scope.parameters.keys() <= set(new.accepts)

    def _is_suspect(self, scope: Scope) -> bool | None:
        """None if a budget leaves that open. The old machine is built only if it is needed, because that is slow."""
        restated = {
            former(change.name): change.name for change in self.found.properties if change.old_statement is not None
        }
        self._work_left -= cost_to_build(self.found.machines[1])
        if restated:
            new = with_old_statements(*machines_of(self.sides, scope), restated.values())
        else:
            new = self.sides[-1].build(scope)
        if SearchCost(new).to_compile > self._work_left:
            return None
        after = self._search(new, _NEW_SEARCH)
        violated = {restated.get(name, name) for name in after.violated} - self._settled
        may_hide_a_deadlock = after.may_hide_a_deadlock and DEADLOCK_FREE not in self._settled
        if not violated and not may_hide_a_deadlock:
            return False if after.is_complete else None

        old = self.sides[0].build(scope) if len(self.sides) == 2 else machines_of(self.sides, scope)[0]
        before = self._search(old, _OLD_SEARCH)
        if self.stop():
            return None
        faults = violated.difference(before.violated)
        if may_hide_a_deadlock and not before.may_hide_a_deadlock:
            faults.add(DEADLOCK_FREE)
        work = _SEARCHES_TO_COMPARE * after.work
        is_settled = before.is_complete and after.is_complete and (not violated or work <= self._work_left_to_compare)
        if violated and not faults and is_settled:
            faults = violated & self._worse_in(scope, work)
        unhealed = violated.intersection(self.found.healed) - self._unhealed
        self._settled |= faults
        self._unhealed |= unhealed
        if faults or unhealed:
            return True
        return False if is_settled else None

    def _worse_in(self, scope: Scope, work: float) -> set[str]:
        """Return the properties that a plain diff finds worse or perhaps worse. It takes about this ``work``."""
        self._work_left_to_compare -= work + 2 * cost_to_build(self.found.machines[1])
        old, new = machines_of(self.sides, scope)
        found = difference(old, new, max_states=self.max_states, max_memory=self.max_memory, stop=self.stop)
        return {change.name for change in found.properties if change.trend in (Trend.WORSE, Trend.UNKNOWN)}

    def _search(self, machine: Machine, budget: float) -> _Searched:
        cost = SearchCost(machine)
        states = min(cost.states_within(budget), int(budget * _STATES_PER_UNIT))
        explored = Exploration(
            machine.without_slips(),
            max_states=min(states, self.max_states or states),
            max_memory=self.max_memory,
            stop=self.stop,
            any_traces=True,
        )
        coverage = explored.verdict.coverage
        work = cost.of(coverage.distinct_states, coverage.transitions)
        self._work_left -= work
        violated = [result.name for result in explored.verdict.properties if result.outcome is Outcome.VIOLATED]
        return _Searched(
            violated=violated,
            may_hide_a_deadlock=coverage.complete and shows_a_sign(explored.search, machine, violated),
            is_complete=coverage.complete,
            work=work,
        )
