"""Answers which gangs may wait, hold a part or deadlock in a state at rest. All others are proved not to.

A state is at rest if the scheduler is idle, no work is sure to finish, and only harmless timeouts have passed.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from functools import cache, cached_property
from typing import TYPE_CHECKING

from gangproof.analysis.proofs.evictions import near_evictions
from gangproof.analysis.proofs.hints import Hint
from gangproof.analysis.proofs.priorities import PriorityProofs
from gangproof.analysis.proofs.remaining import Remaining
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.inventory import Inventory, at_worst, needs_peers
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.suspects import Counting, ProofFactory, Suspects
from gangproof.analysis.verification.victims import Victims
from reference.cluster import Cluster
from reference.cluster.fewer_features import reduce_with_caveats
from reference.cluster.status import Lifetime
from reference.dynamics import Model

if TYPE_CHECKING:
    from gangproof.analysis.proofs.solver import Solver

__all__ = ["Hint", "Prover"]
_NONE: frozenset[str] = frozenset()


class Prover:
    """The proofs for one snapshot. Methods raise Exhausted when the time is up."""

    def __init__(
        self, model: Model, rules: Rules, counting: ProofFactory | None, starts_alone: Callable[[str], bool]
    ) -> None:
        self._model, self._state, self._rules = model, model.snapshot, rules
        self._proof: ProofFactory = counting or Counting
        self._counting = self._proof(rules, model, starts_alone)
        self._by_priority = cache(self._new_by_priority)
        self._count, self._solver = cache(self._new_count), cache(self._new_solver)
        self.victims = Victims(model, rules)
        self.hints: list[Hint] = []
        """The states that the solver has found so far."""

    def may_wait(
        self, budget: Budget, *, blocked: Collection[str] = (), solve: Collection[str] = ()
    ) -> Mapping[str, str]:
        """Return the gangs that have not started and are not proved to, oldest first, each with the reason.

        The ``blocked`` gangs may never start, for reasons outside the model. The solver runs if counting leaves one of
        ``solve``, and may then clear others too.
        """
        gangs, forced = self._state.gangs, frozenset(self._rules.inventory.left.keys() & set(blocked))
        found = self._count(forced)
        suspects, stuck = [*found.gangs], [*found.blocked]
        cleared = self._by_priority(forced)
        if not (set(solve) - cleared).isdisjoint(suspects) and (solver := self._solver(forced)):
            lacking = solver.lacking(budget)
            stuck = [name for name in suspects if gangs[name].workload in lacking]
            refused = self._rules.not_admitted(set(suspects).difference(stuck), stuck)
            suspects = [*stuck, *refused]
        suspects = [name for name in suspects if name not in cleared]
        reasons = dict.fromkeys(suspects, "other work may keep the room that it needs")
        reasons |= dict.fromkeys(self._near_evictions.intersection(suspects), "evictions may keep it from starting")
        failing = (gang.name for name in self.victims.may_fail for gang in self._state.members[name][0])
        reasons |= dict.fromkeys(failing, "an eviction may fail it before it starts")
        reasons |= dict.fromkeys(self._held - self._admitted(stuck), "its workload is on hold")
        reasons |= dict.fromkeys(blocked, "something outside the model may block it")
        names = (name for name in reasons if name in gangs and not gangs[name].has_started)
        return {name: reasons[name] for name in sorted(names, key=lambda n: (gangs[n].definition.submitted, n))}

    def may_wait_without_evictions(self) -> Collection[str]:
        """Return the gangs that counting does not clear even if no pod is evicted."""
        return self._counting.suspects(_NONE).gangs

    def proved_by_priority(self) -> set[str]:
        """Return the gangs that the lemmas about preemption by priority clear."""
        return self._by_priority(_NONE)

    def may_hold(self, budget: Budget, *, solve: bool = False) -> Collection[str]:
        """Return the workloads that may have only a part of their pods in a state at rest."""
        names = set(filter(self._needs_peers, {*self._count(_NONE).holders, *self.victims.stuck}))
        if solve and names - self._unsolved and (solver := self._solver(_NONE)):
            names &= solver.lacking(budget) | self._unsolved
        return sorted(names | self._holders_on_hold)

    def may_deadlock(self, budget: Budget, *, solve: bool = False) -> Collection[str]:
        """Return the workloads that may be in a deadlock. It is empty only if no state at rest has one."""
        holders, reserving = self.may_hold(budget), set(self._count(_NONE).reserving)
        if solve and holders and len({*holders, *reserving}) > 1 and (solver := self._solver(_NONE)):
            holders = self.may_hold(budget, solve=True)
            sure = self._unsolved.intersection(holders)
            if holders and len(sure) < 2 and not (sure and reserving):
                holders = holders if solver.has_holders(set(holders) - sure, 2 - len(sure), budget) else []
        names = sorted({*holders, *reserving})
        return names if holders and names[1:] else []

    def can_grow(self, gang: str) -> bool:
        """Return whether a gang that has started is sure to find room for another pod."""
        found = self._count(_NONE)
        return gang not in self._near_evictions and not found.reserving and self._counting.can_grow(gang, found.holders)

    def _new_count(self, blocked: frozenset[str]) -> Suspects:
        return self._counting.suspects(
            {*blocked, *self._near_evictions, *self._held} & self._rules.inventory.left.keys()
        )

    def _new_by_priority(self, blocked: frozenset[str]) -> set[str]:
        if not self._near_evictions:
            return set()
        return PriorityProofs(self._model, self._rules, self.victims, self._count_in).starting(blocked | self._held)

    def _count_in(self, variant: Cluster, blocked: Collection[str]) -> Collection[str]:
        model, policy = Model(variant, self._model.scheduler), self._model.scheduler.policy
        model.workloads.update(self._model.workloads)
        reduced, _ = reduce_with_caveats(at_worst(model), policy.supported(), policy.name)
        rules = type(self._rules)(Inventory(reduced))
        return self._proof(rules, model, lambda _: False).suspects(rules.inventory.left.keys() & blocked).gangs

    def _new_solver(self, blocked: frozenset[str]) -> Solver | None:
        """Return None if the solver cannot do better than counting."""
        rules, suspects = self._rules, self._count(blocked).gangs
        unsure = {*blocked, *self._held, *(() if rules.evictions_end() else self._near_evictions)}
        unsure.update(self._count(blocked).without_slot)
        if not rules.has_fixed_limits() or (unsure.issuperset(suspects) and self._unsolved >= {*self.victims.stuck}):
            return None
        from gangproof.analysis.proofs.solver import Solver  # OR-Tools is slow to import

        return Solver(Remaining(self._model, rules, self.victims, suspects, unsure), self.hints)

    @cached_property
    def _near_evictions(self) -> set[str]:
        return near_evictions(self._model, self._rules, self.victims)

    @cached_property
    def _held(self) -> set[str]:
        """The gangs of the workloads that lack pods for which they do not ask."""
        state, left = self._state, self._rules.inventory.left
        names = {gang.workload for gang in state.gangs.values() if gang.lacks_pods and gang.name not in left}
        return {gang.name for name in names - state.running for gang in state.members[name][0]}

    @cached_property
    def _holders_on_hold(self) -> set[str]:
        names = {self._state.gangs[name].workload for name in self._held}
        return {name for name in names if self._state.pods_of(name) and self._needs_peers(name)}

    @cached_property
    def _unsolved(self) -> set[str]:
        """The holders that the solver does not describe."""
        return self._holders_on_hold.union(() if self._rules.evictions_end() else self.victims.stuck)

    def _admitted(self, stuck: Collection[str]) -> set[str]:
        """Return the gangs whose pods are unknown, and that are sure to be admitted beside the ``stuck`` ones."""
        unknown = {
            name for name in self._held if self._model.workloads[self._state.gangs[name].workload].awaits_admission
        }
        unknown -= self._near_evictions
        return unknown - self._rules.not_admitted(unknown, stuck) if unknown and self._rules.is_atomic else set()

    def _needs_peers(self, name: str) -> bool:
        workload, gangs = self._model.workloads[name], self._state.members[name][0]
        is_loose = workload.lifetime is Lifetime.SERVICE and not any(needs_peers(gang.status) for gang in gangs)
        return workload.is_interdependent and not is_loose
