"""Answers which gangs may wait, hold a part or deadlock in a state at rest. All others are proved not to.

A state is at rest if the scheduler is idle, no work is sure to finish, and only harmless timeouts have passed.
"""

from __future__ import annotations

import pkgutil
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from functools import cached_property

from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.inventory import needs_peers
from gangproof.analysis.verification.parts import split
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.suspects import Proof, Suspects
from gangproof.analysis.verification.victims import Victims
from reference.cluster.status import Lifetime
from reference.dynamics import Model


@dataclass(frozen=True)
class Hint:
    """A candidate state at rest, to guide the search to a real run."""

    lacking: frozenset[str]
    """The workloads that lack pods in it."""
    held: Mapping[tuple[str, str], int]
    """By gang and task group, the new pods that they hold."""


class Prover:
    """The proofs for one snapshot. ``counting`` names a ``Proof``. Methods raise Exhausted when the time is up."""

    def __init__(self, model: Model, rules: Rules, counting: str, starts_alone: Callable[[str], bool]) -> None:
        self._model, self._state, self._rules = model, model.snapshot, rules
        self._counting: Proof = pkgutil.resolve_name(counting)(rules, model, starts_alone)
        self._counted: dict[frozenset[str], Suspects] = {}
        self.victims = Victims(model, rules)
        self.hints: list[Hint] = []
        """The states that the solver has found so far."""

    def may_wait(
        self, budget: Budget, *, blocked: Collection[str] = (), solve: Collection[str] = ()
    ) -> Mapping[str, str]:
        """Return the gangs that have not started and are not proved to, oldest first, each with the reason.

        The ``blocked`` gangs may never start, for reasons outside the model. The solver is tried for ``solve``.
        """
        found, gangs = self._count(blocked), self._state.gangs
        reasons = dict.fromkeys(found.gangs, "other work may keep the room that it needs")
        unknown = [g.name for g in gangs.values() if self._model.workloads[g.workload].awaits_admission]
        admitted = set(unknown) - self._rules.not_admitted(unknown, found.blocked) if self._rules.is_atomic else set()
        reasons |= dict.fromkeys(gangs.keys() - self._rules.inventory.left.keys() - admitted, "it is on hold")
        reasons |= dict.fromkeys(self._near_evictions, "evictions may keep it from starting")
        reasons |= dict.fromkeys(blocked, "something outside the model may block it")
        names = (name for name in reasons if name in gangs and not gangs[name].has_started)
        return {name: reasons[name] for name in sorted(names, key=lambda n: (gangs[n].definition.submitted, n))}

    def may_hold(self, budget: Budget, *, solve: bool = False) -> Collection[str]:
        """Return the workloads that may have only a part of their pods in a state at rest."""
        state = self._state
        begun = (name for name in state.members if name not in state.running and state.pods_of(name))
        held = (name for name in begun if any(gang.status.hold for gang in state.members[name][0]))
        return sorted(filter(self._needs_peers, {*self._count(()).holders, *self.victims.stuck, *held}))

    def may_deadlock(self, budget: Budget, *, solve: bool = False) -> Collection[str]:
        """Return the workloads that may be in a deadlock. It is empty only if no state at rest has one."""
        holders = self.may_hold(budget, solve=solve)
        names = sorted({*holders, *self._count(()).reserving})
        return names if holders and names[1:] else []

    def can_grow(self, gang: str) -> bool:
        """Return whether a gang that has started is sure to find room for another pod."""
        found = self._count(())
        return gang not in self._near_evictions and not found.reserving and self._counting.can_grow(gang, found.holders)

    def _needs_peers(self, name: str) -> bool:
        workload, gangs = self._model.workloads[name], self._state.members[name][0]
        is_loose = workload.lifetime is Lifetime.SERVICE and not any(needs_peers(gang.status) for gang in gangs)
        return workload.is_interdependent and not is_loose

    def _count(self, blocked: Collection[str]) -> Suspects:
        if (
            key := frozenset({*blocked, *self._near_evictions} & self._rules.inventory.left.keys())
        ) not in self._counted:
            self._counted[key] = self._counting.at_rest(key)
        return self._counted[key]

    @cached_property
    def _near_evictions(self) -> set[str]:
        """The gangs that evictions can reach in a way that counting does not cover."""
        rules = self._rules
        if not (rules.gap() or self.victims.stuck or self.victims.may_fail):
            return set()
        if not rules.has_local_evictions:
            return {name for name, gang in self._state.gangs.items() if gang.lacks_pods}
        parts = split(self._model, self._state, self.victims.evictable)
        return {name for part in parts if part.gangs & rules.contended for name in part.gangs}
