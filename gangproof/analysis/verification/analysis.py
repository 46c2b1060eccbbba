"""One snapshot under one scheduler. Verdicts and outlooks share its model, its proof and its searches."""

# float: seconds only
from __future__ import annotations

import contextlib
import functools
import pkgutil
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis.support import OVERDUE_EVICTION, PATIENCE_MINUTES, Support
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.expected import expected_caveats
from gangproof.analysis.verification.forecast import Forecast
from gangproof.analysis.verification.inventory import Inventory, at_worst, may_stay
from gangproof.analysis.verification.parts import Part, split
from gangproof.analysis.verification.rules import EVICTIONS, Races, Rules
from gangproof.analysis.verification.runs import Runs, cause_of
from gangproof.analysis.verification.stranded import mark_stranded
from gangproof.analysis.verification.suspects import Proof, Suspects
from gangproof.analysis.verification.victims import Victims
from gangproof.systems import installation_caveats, profile_of, scheduler_of, stand_in_caveats
from reference.cluster import Caveat, Cluster, Effect, Placement
from reference.cluster.features import reduce_with_caveats
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Model, State
from reference.dynamics.pods import is_held
from reference.framework import PolicyRun

_SPARE_WORK: Final = 20_000
"""The pods and nodes, summed over all cycles, that a search may spend on gangs that counting clears."""
_MIN_ROUNDS: Final = 2
_UNSETTLED: Final = Caveat(
    "preemption loop",
    "evicted pods were still returning and evicting others when the search stopped following them",
    effects=Effect.NONE,
)
_UNPROVED: Final = Caveat("orders", "no proof covers this policy, so a large cluster is tried in sample runs only")


class Analysis:
    """``known`` is the policy's result on the cluster, if the caller has it."""

    def __init__(
        self, cluster: Cluster, policy: str, options: Mapping[str, object] | None = None, known: PolicyRun | None = None
    ) -> None:
        self.cluster, self.policy, self._known = cluster, policy, known
        self.profile = None if options else profile_of(policy)
        self.model = Model(cluster, scheduler_of(policy, options), known)
        mark_stranded(self.model)
        self.forecast = Forecast(self)
        self._races: dict[Rules, Races] = {}
        self._suspects: Suspects | None = None
        self._crowded_out: list[str] | None = None
        self._alone: dict[str, State] = {}
        self._present: State | None = None
        self._contradictions: tuple[Caveat, ...] | None = None
        self._budget = Budget(0, 0)
        self.first_cycle = Placement((), ())
        """The decisions that led towards ``present``, once that has been asked for."""

    @cached_property
    def _reduced(self) -> tuple[Cluster, tuple[Caveat, ...]]:
        scheduler = self.model.scheduler
        return reduce_with_caveats(self.cluster, scheduler.policy.supported(scheduler.options), self.policy)

    @property
    def caveats(self) -> tuple[Caveat, ...]:
        """The caveats of the input, and of all runs so far."""
        own = (*stand_in_caveats(self.cluster, self.policy), *self.cluster.caveats)
        return tuple(dict.fromkeys((*own, *self._reduced[1], *self._installation_caveats, *self.model.caveats)))

    @cached_property
    def _installation_caveats(self) -> tuple[Caveat, ...]:
        def schedule() -> Placement:
            if self._present is not None:
                return self.first_cycle
            return self.model.scheduler.cycle(self.cluster, self._known).placement

        return installation_caveats(self.cluster, self.policy, schedule)

    @property
    def support(self) -> Support:
        """Whether answers are supported, given the caveats so far."""
        return Support(self.cluster, (*self.caveats, *self._expected, *(self._contradictions or ())))

    @cached_property
    def _expected(self) -> tuple[Caveat, ...]:
        return tuple(expected_caveats(self)) if self.cluster.expected else ()

    def contradictions(self, budget: Budget) -> tuple[Caveat, ...]:
        """Return the starts and evictions that the snapshot contradicts. From now on, ``support`` allows for them."""

        def starting() -> set[str]:
            present = self.present(budget)
            return {name for name, gang in present.gangs.items() if gang.was_admitted} - present.looping

        if self._contradictions is None:
            self._contradictions = (*self.support.contradictions(starting), *self._overdue_evictions(budget))
        return self._contradictions

    def _overdue_evictions(self, budget: Budget) -> Iterator[Caveat]:
        """Name the gangs that evict at once in the model, although the scheduler has had the time and has not."""
        cluster, delay = self.cluster, self.model.scheduler.eviction_delay
        refused = [gang for gang in cluster.statuses if gang.message and gang.definition.created and cluster.taken_at]
        ages = {gang.name: ((cluster.taken_at or 0) - gang.definition.created) // 1_000_000 for gang in refused}
        if not ages or (self.rules and not self.rules.evicts()):
            return
        self.present(budget)
        old = [g.name for g in refused if ages[g.name] > (delay(cluster, g.definition) or 60 * PATIENCE_MINUTES)]
        overdue = sorted({each.preemptor for each in self.first_cycle.evictions}.intersection(old))
        for name in self._relying_on(overdue, old, budget) if overdue else ():
            late = name if name in overdue else overdue[0]
            text = f"the evictions that would make room for {late} have not happened in {ages[late]} s"
            yield Caveat(
                OVERDUE_EVICTION, text, name, effects=Effect.BLOCKS | Effect.FREES_ROOM | Effect.SKIPS_EVICTION
            )

    def _relying_on(self, preemptors: list[str], old: list[str], budget: Budget) -> list[str]:
        """Return the gangs whose answers may change if these do not evict, nor any ``old`` gang in their place."""
        present, start = self.present(budget), self.start
        others = [n for n, g in start.gangs.items() if g.left and n not in preemptors and present.has_started(n)]
        with contextlib.suppress(Exhausted):
            if others:
                waiting = (start.gangs[name] for name in old if name in start.gangs)
                quiet = (gang.without_requests() for gang in waiting)
                without = Runs(self.model, budget).settle(start.with_gangs(quiet).changed())
                others = [name for name in others if not without.has_started(name)]
            if not (others or present.failed or self.suspects(budget).gangs):  # the rest starts when the victims end
                return [name for name in preemptors if present.has_started(name) or self.alone(name, budget).evictions]
        return [*preemptors, *others]

    def rules_for(self, cluster: Cluster) -> Rules:
        """Return the rules of the profile for a variant of the snapshot."""
        assert self.profile is not None
        scheduler = self.model.scheduler
        reduced, _ = reduce_with_caveats(cluster, scheduler.policy.supported(), self.policy)
        rules: Rules = pkgutil.resolve_name(self.profile.rules)(Inventory(reduced))
        return rules

    @cached_property
    def rules(self) -> Rules | None:
        """What proofs may assume if all work stays that is not sure to end. None for a policy without rules."""
        return self.rules_for(at_worst(self.model)) if self.profile and self.profile.rules else None

    def races(self, rules: Rules | None) -> Races | None:
        """Return the system's own shortcuts under these rules. Later questions continue their work."""
        if rules is None or self.profile is None or not self.profile.races:
            return None
        if rules not in self._races:
            self._races[rules] = pkgutil.resolve_name(self.profile.races)(rules, self)
        return self._races[rules]

    @cached_property
    def counting(self) -> Proof | None:
        """The proof by counting."""
        if self.rules is None:
            return None
        model = self.model
        unsure = [
            n
            for n in model.snapshot.members
            if model.workloads[n].lifetime is not Lifetime.SERVICE and may_stay(model, n)
        ]

        @functools.cache
        def starts_alone(name: str) -> bool:
            if unsure or model.workloads[model.initial.gangs[name].workload].has_stages:
                return self._run_alone(name, self._budget, unsure, only_certain=True).has_started(name)
            return self.alone(name, self._budget).has_started(name)

        assert self.profile is not None
        counting: Proof = pkgutil.resolve_name(self.profile.counting)(self.rules, model, starts_alone)
        return counting

    def suspects(self, budget: Budget, blocked: Collection[str] = ()) -> Suspects:
        """Return the gangs that counting does not clear, given that the ``blocked`` ones may never start."""
        self._budget = budget
        if self.counting is None:
            return Suspects((), (), ())
        if blocked:
            return self.counting.suspects(blocked)
        if self._suspects is None:
            found, state = self.counting.suspects(), self.model.snapshot
            unknown = [g.name for g in state.gangs.values() if self.model.workloads[g.workload].awaits_admission]
            refused = sorted(self.rules.not_admitted(unknown, found.blocked)) if unknown and self.rules else ()
            self._suspects = replace(found, gangs=(*found.gangs, *refused))
        return self._suspects

    def exposed(self, budget: Budget) -> tuple[str, ...]:
        """Return the gangs that may have to wait for the timeout of placeholders that block each other."""
        self._budget = budget
        return self.counting.exposed if self.counting else ()

    def gap(self, budget: Budget) -> Caveat | None:
        """Return what can happen in this cluster that counting does not cover."""
        races = self.races(self.rules)
        return (races and races.gap(budget)) or self.eviction_gap

    @cached_property
    def eviction_gap(self) -> Caveat | None:
        """The part of ``gap`` that does not come from the system's own races."""
        if self.rules is None:
            return _UNPROVED
        if (gap := self.rules.gap()) or not self.rules.inventory.waiting:
            return gap
        return EVICTIONS if self.victims.stuck or self.victims.may_fail else None

    @cached_property
    def victims(self) -> Victims:
        """What evictions may do to the workloads. It needs ``rules``."""
        assert self.rules is not None
        return Victims(self.model, self.rules)

    def parts(self, state: State, *, with_copies: bool = False) -> list[Part]:
        """Return the independent parts of a state."""
        return split(self.model, state, self.victims.evictable if self.rules else (), with_copies=with_copies)

    def crowded_out(self, budget: Budget) -> list[str]:
        """Return the gangs that counting clears only while the services keep their nodes."""
        if self._crowded_out is None and self.rules and self.eviction_gap:
            self._crowded_out = self.victims.crowded_out({each.victim for each in self.present(budget).evictions})
        return self._crowded_out or []

    @cached_property
    def spare_cycles(self) -> int:
        """How many cycles a search may use to close the ``gap``."""
        cluster = self.cluster
        pods = len(cluster.running) + len(cluster.foreign) // 4  # a cycle does little with pods outside the queues
        return _SPARE_WORK // (50 + pods + len(cluster.nodes) + 2 * len(cluster.applications))

    @cached_property
    def start(self) -> State:
        """The first state of the runs of the snapshot as it is.

        If no late pod may have to wait, it makes no difference when it is created. The snapshot's first cycle is then
        the run of the policy that the caller may have made already. On a large cluster with evictions, where only a
        few rounds are followed, it is enough that each late pod finds room in the end.
        """
        model = self.model
        staged = {g.workload for n, g in model.initial.gangs.items() if g is not model.snapshot.gangs[n]}
        if any(model.workloads[name].has_stages for name in staged):
            return model.initial
        gangs = (gang for name in staged for gang in model.snapshot.members[name][0])
        if any(gang.pods and not gang.has_minimum for gang in gangs):
            return model.initial  # a late pod could take the room that its own gang needs first
        names = (gang.name for name in staged for gang in model.snapshot.members[name][0])
        is_rough = self.spare_cycles // 4 <= _MIN_ROUNDS and self.rules and self.rules.evicts()
        if staged and self.rules and not is_rough and not self.rules.contended.isdisjoint(names):
            return model.initial
        if staged and self.counting and all(len(model.workloads[name].gangs) == 1 for name in staged):
            with contextlib.suppress(Exhausted):
                if staged.isdisjoint(self.suspects(self._budget).holders):
                    return model.snapshot
        return model.initial

    @cached_property
    def has_races(self) -> bool:
        """Whether the order in which pods are created or placed is open, even though they have been submitted."""
        model = self.model
        if model.scheduler.has_admission or model.controllers.competing(self.start):
            return True
        held = [g for g in self.start.gangs.values() if g.uncreated and not model.scheduler.may_create(self.start, g)]
        if held[1:]:  # they may race for a ResourceQuota once they are enqueued
            return True
        if model.scheduler.racing(self.start, [name for name, gang in self.start.gangs.items() if gang.left]):
            return True
        return model.scheduler.interleaves and bool(model.interleaved(self.start))

    def present(self, budget: Budget) -> State:
        """Return the state after all that happens with no timeout and no work ending.

        The first cycle runs whatever the budget. If a later one does not, the state is not idle. On a busy cluster,
        evicted pods can return and evict others without end, so the rounds are limited too.
        """
        if self._present is None:
            self._budget, model = budget, self.model
            state = self.start
            while names := model.controllers.competing(state):
                state = model.next_state(state, Action(Event.CREATE, (names[0],)))
            model.before_cycle = lambda: None
            self.first_cycle = model.cycle(model.controllers.create(state)).placement
            rounds = budget.share(max(_MIN_ROUNDS, self.spare_cycles // 4))
            try:
                for self._present in model.cycles(state):  # the last one counts
                    model.before_cycle = rounds.spend if self._present.evictions else budget.spend
                assert self._present is not None
                self._present = Runs(model, budget).settle(self._present)
            except Exhausted:
                if self._present and self._present.evictions:
                    model.caveats[_UNSETTLED] = None
            if self._present:
                dict(self._present.causes)  # after the next cycle, reading them would run the last one again
        assert self._present is not None
        return self._present

    def alone(self, gang: str, budget: Budget) -> State:
        """Return the state after a gang's workload has been scheduled beside nothing but the services."""
        workload = self.model.initial.gangs[gang].workload
        if workload not in self._alone:
            self._alone[workload] = self._run_alone(gang, budget)
        return self._alone[workload]

    def _run_alone(
        self, gang: str, budget: Budget, staying: Collection[str] = (), *, only_certain: bool = False
    ) -> State:
        """A gang that must evict even then depends on how the running release evicts, which the first cycle hides."""
        model, runs = self.model, Runs(self.model, budget)
        workload = model.initial.gangs[gang].workload
        before = runs.beside_services(model.initial, workload, staying)
        after = runs.past_stages(before, workload, only_certain=only_certain)
        if self.cluster.release and after.evictions:
            state = model.controllers.create(before)
            found = installation_caveats(model.cluster_of(state), self.policy, lambda: model.cycle(state).placement)
            model.caveats.update(dict.fromkeys(each for each in found if each.gang))
        return after

    def waiting(self, budget: Budget) -> list[str]:
        """Return the gangs that have yet to start and that the model can start, oldest first."""
        gangs = [gang for gang in self.model.snapshot.gangs.values() if not gang.has_started]
        names = [gang.name for gang in gangs if gang.left or (gang.uncreated and not is_held(gang))]
        # A gang whose pods are unknown waits only for admission, and only if the scheduler has refused that.
        unknown = [gang for gang in gangs if self.model.workloads[gang.workload].awaits_admission]
        present = self.present(budget) if unknown else self.model.snapshot
        names += [
            gang.name
            for gang in unknown
            if cause_of(present, gang.name) != gang.status.hold and not present.has_started(gang.name)
        ]
        return sorted(names, key=lambda name: (self.model.snapshot.gangs[name].definition.submitted, name))
