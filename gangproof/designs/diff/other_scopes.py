"""The short search of the declared scopes that `diff` makes if it is given no sizes.

A limit that never binds at the default sizes can be dropped without breaking anything there. So each scope gets a short
search for violations, which may skip it or cut it short. If only the new spec seems to have one, a plain diff of that
scope decides, and counts as with ``--scopes``. The budgets are in the units of `SearchCost`, not of the clock.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from gangproof.designs.diff.sides import Side, declared_scopes, machines_of
from gangproof.runtime.errors import UserError
from model.difference import Difference
from model.difference.restating import former, with_old_statements
from model.explore import Exploration
from model.language import Machine
from model.language.terms.components import Scope
from model.parameters.cost import SearchCost, cost_to_build
from model.results.verdict import Outcome
from specs._support.unread import UnreadParameter

_BUDGET: Final = 6.0
"""Enough for all scopes of a bundled design."""
_NEW_SEARCH: Final = 0.5
"""One large scope must leave work for the others."""
_OLD_SEARCH: Final = 2.0
"""The old spec is searched further, so that the change is not blamed for a fault that was already there."""
_STATES_PER_UNIT: Final = 200_000
"""`SearchCost` leaves out the work for liveness and for each depth, which dominates in a small machine."""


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
    _work_left: float = _BUDGET

    def suspects(self) -> list[Scope]:
        """Return the scopes in which a property seems to break that does so in no earlier one."""
        ignored = {change.name for change in self.found.left_out}
        suspects = []
        for scope in filter(self._can_set, declared_scopes(*self.found.machines)):
            if self._work_left <= 0 or self.stop():
                break
            try:
                names = self._broken_in(scope, ignored)
            except UnreadParameter:
                raise
            except UserError:  # a variation need not work at every size
                continue
            if names:
                ignored.update(names)
                suspects.append(scope)
        return suspects

    def _can_set(self, scope: Scope) -> bool:
        """The old spec may lack only a parameter that the change has added."""
        old, new = self.sides[0], self.sides[-1]
        inherited = {name for declared in self.found.machines[0].scopes for name in declared.parameters}
        is_old_ready = old.instance is not None and inherited.intersection(scope.parameters) <= set(old.accepts)
        return is_old_ready and scope.parameters.keys() <= set(new.accepts)

    def _broken_in(self, scope: Scope, ignored: set[str]) -> list[str]:
        """Building takes as long as searching, so the old machine is built only if it is needed."""
        restated = {
            former(change.name): change.name for change in self.found.properties if change.old_statement is not None
        }
        self._work_left -= cost_to_build(self.found.machines[1])
        if restated:
            new = with_old_statements(*machines_of(self.sides, scope), restated.values())
        else:
            new = self.sides[-1].build(scope)
        if SearchCost(new).to_compile > self._work_left:
            return []
        violated = dict.fromkeys(restated.get(name, name) for name in self._violated(new, _NEW_SEARCH))
        if violated.keys() <= ignored:
            return []
        old = self.sides[0].build(scope) if len(self.sides) == 2 else machines_of(self.sides, scope)[0]
        before = self._violated(old, _OLD_SEARCH)
        return [] if self.stop() else [name for name in violated if name not in (*ignored, *before)]

    def _violated(self, machine: Machine, budget: float) -> list[str]:
        cost = SearchCost(machine)
        states = min(cost.states_within(budget), int(budget * _STATES_PER_UNIT))
        verdict = Exploration(
            machine.without_slips(),
            max_states=min(states, self.max_states or states),
            max_memory=self.max_memory,
            stop=self.stop,
            any_traces=True,
        ).verdict
        self._work_left -= cost.of(verdict.coverage.distinct_states, verdict.coverage.transitions)
        return [result.name for result in verdict.properties if result.outcome is Outcome.VIOLATED]
