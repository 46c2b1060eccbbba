"""What is known about one snapshot under one scheduler without a search: its model, caveats, proofs and first run.

Every question of a review needs the same groundwork, so `Facts` computes each piece once, on first use:

- The caveats say what the input or the model leaves out. ``support`` judges which answers they allow.
- The rules say what a proof may assume about the scheduler. Some work may or may not end, so they come in two forms:
  at worst all such work stays, which a HOLDS must allow for, and at best it ends, which a violation must.
- The present is the state after all that the scheduler and the controllers do before any work ends, in the likeliest
  order of events. For example, a waiting gang evicts a pod, the pod's replacement waits, and nothing else changes.

The subclass `Analysis` adds the searches. These words are used below:

- A *gang* is a group of pods that must start together. A *workload* has one or more gangs. It is a *service* if it
  never ends. A gang's ``left`` is what it still asks the scheduler for.
- A *cycle* is one run of the scheduler. A state is *idle* if the scheduler has nothing to do in it.
- *Admission* is the step in which a scheduler such as Kueue gives a gang quota, before its pods get nodes.
- A *race* is a named way in which the scheduler's result depends on timing or chance.
- The *profile* has the code that is specific to one scheduling system, such as its rules.
- ``cluster.release`` is the version of the scheduler that the cluster runs. It is empty if the input does not show it.
"""

# float: seconds only
from __future__ import annotations

import functools
import math
import sys
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis.conditions import Condition
from gangproof.analysis.overdue_evictions import overdue_evictions
from gangproof.analysis.policies import indirect_doubts, policy_doubts
from gangproof.analysis.profiles.registry import (
    installation_caveats,
    profile_of,
    scheduler_of,
    stand_in_caveats,
    system_of,
)
from gangproof.analysis.proofs.prover import Hint, Prover
from gangproof.analysis.regions import effort
from gangproof.analysis.support import Support, victim_races
from gangproof.analysis.verification.budget import Budget, Exhausted, past_deadline
from gangproof.analysis.verification.expected import expected_caveats, input_caveats
from gangproof.analysis.verification.inventory import Inventory, at_best, at_worst, may_stay
from gangproof.analysis.verification.later_pods import crowded_out
from gangproof.analysis.verification.leaks import leak_caveats
from gangproof.analysis.verification.parts import Part, split
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.runs import DefaultRuns, cause_of
from reference.cluster import Caveat, Cluster, Effect, Placement, ReasonCode
from reference.cluster.cards import has_shares
from reference.cluster.features import Feature
from reference.cluster.fewer_features import reduce_with_caveats
from reference.cluster.reasons import CaveatCode
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Model, State, Transitions
from reference.dynamics.pods import is_held
from reference.dynamics.stranded import stranded
from reference.framework import PolicyRun

COVERED_RACES: Final = frozenset(
    {
        "delayed evictions",
        "freed room",
        "outdated phases",
        "random victims",
        "reservations",
        "retries",
        "single requests",
        "sleeping workloads",
        "slow victims",
        "terminating pods",
        "tied nodes",
        "tied pods",
        "unseen gangs",
        "waking queues",
    }
)
"""The races of schedulers that the proofs allow for. With any other, only a complete search decides."""
_MIN_ROUNDS: Final = 2
"""Even in the largest cluster, the present follows the first victims until they have returned."""
_ROUNDS_SHARE: Final = 4
"""Further rounds of evictions get this part of ``effort``. The searches need the rest."""
_MAX_FIRST_PARTS: Final = 8
"""A cycle that evicts pods which it has just bound is played in parts. This bounds how many count as one cycle."""
_SHARED_CARDS: Final = Caveat(Feature.DEVICES.value, "the analysis does not know which card a share of a device is on")
_UNSETTLED: Final = Caveat.of(
    CaveatCode.PREEMPTION_LOOP,
    "evicted pods were still returning and evicting others when the search stopped following them",
    effects=Effect.NONE,
)


class Facts:
    """The groundwork for ``cluster`` under ``policy``.

    ``known`` is the policy's result on the cluster, if the caller has it. A policy with ``options`` gets the empty
    profile, which has no rules and so no proofs.
    """

    def __init__(
        self, cluster: Cluster, policy: str, options: Mapping[str, object] | None = None, known: PolicyRun | None = None
    ) -> None:
        self.cluster, self.policy = cluster, policy
        self.profile = profile_of(None if options else system_of(policy))
        self.model = Model(cluster, scheduler_of(policy, options), known)
        self.has_known_races = self.model.scheduler.races <= COVERED_RACES
        """Whether the proofs cover every race of the scheduler."""
        uncertain = stranded(self.model) | crowded_out(self.model, self._counting)
        if uncertain:  # batch work that may never get the pods that it needs to finish
            self.model = Model(cluster, self.model.scheduler, known, uncertain=uncertain)
        self.admits_in_order = True
        """Whether a scheduler with an admission step gives its quota to the same gangs in every first state."""
        self.sample_runs = 8
        """How many runs that end one job at a time are tried where no proof applies."""
        self.completed_searches = 0
        """How often a search has visited all the states that matter to its question."""
        self._alone: dict[str, State] = {}
        self._present: State | None = None
        self._contradictions: tuple[Caveat, ...] | None = None
        self.budget = Budget(0, 0)
        """The budget of the question that is being answered."""

    # Caveats

    @cached_property
    def _unsupported_features(self) -> tuple[Caveat, ...]:
        scheduler = self.model.scheduler
        _, caveats = reduce_with_caveats(self.cluster, scheduler.policy.supported(scheduler.options), self.policy)
        return caveats

    @property
    def caveats(self) -> tuple[Caveat, ...]:
        """The caveats of the input, and of all runs so far."""
        own = (*stand_in_caveats(self.cluster, self.policy), *input_caveats(self.cluster), *self._leaks)
        if self._has_shares:
            own += (_SHARED_CARDS,)
        every = (*own, *self._unsupported_features, *self._installation_caveats, *self.model.caveats)
        return tuple(dict.fromkeys(every))

    @cached_property
    def _leaks(self) -> tuple[Caveat, ...]:
        """The doubts about gangs that a leftover PodGroup without pods may keep from being admitted."""
        return tuple(leak_caveats(self.model, self._counting))

    def _counting(self) -> Prover | None:
        """Return a prover that only counts room and quota, or None if no proof covers the scheduler.

        It never runs the scheduler, and so needs no time limit. It takes no gang to be known to start alone.
        """
        if not (self.profile.rules and self.has_known_races):
            return None
        return Prover(self.model, self.rules_for(at_worst(self.model)), self.profile.counting, lambda _: False)

    @cached_property
    def _has_shares(self) -> bool:
        return has_shares(self.cluster)

    @cached_property
    def _installation_caveats(self) -> tuple[Caveat, ...]:
        """What the scheduler as it is installed in this cluster may do, and the model does not."""
        return installation_caveats(self.cluster, self.policy, lambda: self.first_cycle)

    @property
    def support(self) -> Support:
        """Whether answers are supported, given the caveats so far."""
        derived = (*self._expected, *self._behind_policies, *(self._contradictions or ()))
        return Support(self.cluster, (*self.caveats, *derived))

    @cached_property
    def _behind_policies(self) -> tuple[Caveat, ...]:
        """The doubts about gangs that wait for work which an admission policy may keep from ending."""
        caveats = policy_doubts(self.cluster)
        if not caveats:
            return ()
        gangs = self.model.snapshot.gangs
        started = {name for name, gang in gangs.items() if gang.has_started}
        workloads = (part.workloads for part in self.parts(self.model.initial))
        parts = [{gang for name in names for gang in self.model.workloads[name].gangs} for names in workloads]
        return tuple(indirect_doubts(caveats, parts, started, self.possible_victims))

    @cached_property
    def possible_victims(self) -> set[str]:
        """The gangs that an eviction, or Kueue's timeout, may take pods from."""
        gangs = self.model.snapshot.gangs
        names = set(self.preemptible_admissions)
        if self.model.may_evict:
            names.update(self.rules.at_risk if self.rules else gangs)
            names.update(pod.application for pod in self.cluster.running if pod.name in self.evictable)
        kueue = self.cluster.settings.kueue
        if kueue:
            names.update(workload.name for workload in kueue.workloads if workload.is_evicted)
            if kueue.pods_ready:
                names.update(name for name, gang in gangs.items() if gang.status.holds_quota and gang.lacks_pods)
        return names

    @cached_property
    def _expected(self) -> tuple[Caveat, ...]:
        """The doubts about gangs that may lose room to pods which do not exist yet, but may come at any time."""
        return tuple(expected_caveats(self)) if self.cluster.expected else ()

    def contradictions(self, budget: Budget) -> tuple[Caveat, ...]:
        """Return the starts and evictions that the snapshot contradicts. From now on, ``support`` allows for them."""

        # The gangs that the model admits before any work ends, except those that are evicted again and again.
        def starting() -> set[str]:
            present = self.present()
            return {name for name, gang in present.gangs.items() if gang.was_admitted} - present.looping

        if self._contradictions is None:
            self._contradictions = (*self.support.contradictions(starting), *overdue_evictions(self, budget))
        return self._contradictions

    # Rules

    def rules_for(self, cluster: Cluster) -> Rules:
        """Return the rules of the profile for a variant of the snapshot."""
        assert self.profile.rules is not None
        scheduler = self.model.scheduler
        reduced, _ = reduce_with_caveats(cluster, scheduler.policy.supported(), self.policy)
        return self.profile.rules(Inventory(reduced))

    @cached_property
    def rules(self) -> Rules | None:
        """What proofs may assume if all work stays that is not sure to end. None for a policy without rules."""
        return self.rules_for(at_worst(self.model)) if self.profile.rules else None

    @cached_property
    def rules_at_best(self) -> Rules:
        """What proofs may assume if all work that may end does end."""
        assert self.rules is not None
        is_sure = not self._unsure and all(ending.is_certain for ending in self.model.endings(self.model.snapshot))
        return self.rules if is_sure else self.rules_for(at_best(self.model))

    @cached_property
    def _unsure(self) -> list[str]:
        """The workloads that are no services, but may never end."""
        model = self.model
        batch = (name for name in model.snapshot.members if model.workloads[name].lifetime is not Lifetime.SERVICE)
        return [name for name in batch if may_stay(model, name)]

    # Proofs. They raise Exhausted when the time is up.

    @cached_property
    def _prover(self) -> Prover | None:
        """The proofs under ``rules``, or None without rules. They spend ``self.budget``, which `prover` sets."""

        @functools.cache
        def starts_alone(name: str) -> bool:
            # A proof must not count on the end of unsure work, or of a stage (pods that later ones wait for) that may
            # never complete.
            if self._unsure or self.model.workloads[self.model.initial.gangs[name].workload].has_stages:
                return self._run_alone(name, self.budget, self._unsure, only_certain=True).has_started(name)
            return self.alone(name, self.budget).has_started(name)

        return Prover(self.model, self.rules, self.profile.counting, starts_alone) if self.rules else None

    def prover(self, budget: Budget) -> Prover | None:
        """Return the proofs, if there are any that cover this scheduler."""
        self.budget = budget
        return self._prover if self.has_known_races else None

    def may_wait(
        self, budget: Budget, *, blocked: Collection[str] = (), solve: Collection[str] = ()
    ) -> Mapping[str, str]:
        """Return the gangs that are not proved to start, each with the reason.

        The ``blocked`` ones may never start, for reasons outside the model. The proof by counting comes first. The
        solver runs only if that leaves a gang of ``solve`` unproved.
        """
        prover = self.prover(budget)
        if prover:
            unproved = prover.may_wait(budget, blocked=blocked, solve=solve)
            if self.cluster.release:
                for name in prover.proved_by_priority().intersection(prover.may_wait_without_evictions()):
                    self.alone(name, budget)  # adds the caveats of the release, if the gang needs its evictions
            return unproved
        gangs = self.model.snapshot.gangs.values()
        return {gang.name: "no proof covers this scheduler" for gang in gangs if not gang.has_started}

    def starts_provided(
        self, budget: Budget, names: Collection[str], blocked: Collection[str] = ()
    ) -> dict[str, tuple[Condition, ...]]:
        """Return each of ``names`` that is proved to start under conditions, with those conditions.

        They are about evictions: for example, that there are only finitely many.
        """
        if not (self.rules and self.has_known_races):
            return {}
        conditions = self.rules.eviction_conditions()
        if not conditions:
            return {}
        prover = Prover(self.model, self.rules.assuming(conditions), self.profile.counting, lambda _: False)
        unproved = prover.may_wait(budget, blocked=blocked, solve=names)
        return {name: conditions for name in names if name not in unproved}

    def may_hold(self, budget: Budget, *, solve: bool = False) -> Sequence[str]:
        """Return the workloads that are not proved to have all their pods or none in a state at rest."""
        prover = self.prover(budget)
        return list(prover.may_hold(budget, solve=solve) if prover else self.model.snapshot.members)

    def may_deadlock(self, budget: Budget, *, solve: bool = False) -> Collection[str]:
        """Return the workloads that are not proved to stay out of deadlocks."""
        prover = self.prover(budget)
        return prover.may_deadlock(budget, solve=solve) if prover else self.model.snapshot.members.keys()

    def is_uncontended(self, gang: str) -> bool:
        """Return whether a gang that starts at once in the likeliest run is proved to do so in every run."""
        # The gang must not have to compete for resources, nor depend on the order in which victims stop.
        if not (self.rules and self.has_known_races) or self.cluster.resource_quotas or gang in self.rules.contended:
            return False
        if gang in self.victim_races:
            return False
        # What remains is a race for admission. There is none if this gang has its quota, or if all that wait get
        # theirs.
        if not self.model.scheduler.has_admission or self.model.snapshot.gangs[gang].status.holds_quota:
            return True
        gangs = self.present().gangs
        if all(other.status.holds_quota or not other.left for other in gangs.values()):
            return True
        # Otherwise a gang that gets quota must also get it in each first cycle that serves only some of the gangs.
        needs_quota = gang in gangs and gangs[gang].status.holds_quota
        if not self.admits_in_order:
            return False
        return not needs_quota or all(gang in admitted for admitted in self._other_admissions)

    @cached_property
    def _other_admissions(self) -> list[set[str]]:
        """The gangs that get quota, for each possible first cycle that serves only some of the gangs."""
        model, scheduler = self.model, self.model.scheduler
        first = next(Transitions(model).initial_states())
        served = (action.subjects for action in scheduler.actions(model, first) if action.event is Event.CYCLE)
        return [{*scheduler.admit(scheduler.with_only(model.cluster_of(first), names)).enqueued} for names in served]

    @property
    def hints(self) -> Sequence[Hint]:
        """The states that the solver could not rule out."""
        return self._prover.hints if self._prover else ()

    @cached_property
    def evictable(self) -> Collection[str]:
        """The bound pods that may be evicted."""
        if not self.model.may_evict:
            return frozenset()
        cluster, managed = self.cluster, self.preemptible_admissions
        # Without rules, nothing is known about the choice of victims.
        if self._prover is None:
            return {pod.name for pod in (*cluster.running, *cluster.foreign)}
        return {*self._prover.victims.evictable, *(pod.name for pod in cluster.running if pod.application in managed)}

    @cached_property
    def preemptible_admissions(self) -> Collection[str]:
        """The gangs whose admission a preemption may take back."""
        kueue = self.cluster.settings.kueue
        return {workload.name for workload in kueue.workloads} if kueue and kueue.preempts else ()

    def may_lose_pods(self, workload: str) -> bool:
        """Return whether the scheduler may evict a pod of this workload, now or once it is bound."""
        return self.model.may_evict and (self._prover is None or workload in self._prover.victims.workloads)

    # Parts and single runs

    def parts(self, state: State, *, with_copies: bool = False) -> list[Part]:
        """Return the independent parts of a state."""
        return split(self.model, state, self.evictable, with_copies=with_copies)

    @cached_property
    def effort(self) -> int:
        """How many cycles an optional attempt may take. A larger cluster gets fewer, as each is slower."""
        return effort(self.model, self.model.snapshot)

    @cached_property
    def _beginning(self) -> tuple[State, Placement]:
        """The likeliest state in which the scheduler first runs, and its decisions there."""
        model, state = self.model, self.model.initial
        competing = model.controllers.competing(state)
        while competing:  # the oldest controller wins each race for a ResourceQuota
            state = model.next_state(state, Action(Event.CREATE, (competing[0],)))
            competing = model.controllers.competing(state)
        with past_deadline(), Budget(math.inf, sys.maxsize).charged():
            return state, model.cycle(model.controllers.create(state)).placement

    @cached_property
    def first_cycle(self) -> Placement:
        """The first decisions on the way to ``present``."""
        return self._beginning[1]

    @cached_property
    def victim_races(self) -> dict[str, str]:
        """The gangs whose first admission depends on the order in which victims stop, each with such an order."""
        model = self.model
        state, _ = self._beginning
        with past_deadline(), Budget(math.inf, sys.maxsize).charged():
            return victim_races(model.cycle(model.controllers.create(state)).caveats)

    @past_deadline()
    def present(self, budget: Budget | None = None) -> State:
        """Return the likeliest state after all that happens with no timeout and no work ending.

        Every answer builds on it, so ``budget`` has no effect. On a busy cluster, evicted pods can return and evict
        others for a long time. Those rounds are limited, and the state is then not idle.
        """
        if self._present is None:
            model, unlimited = self.model, Budget(math.inf, sys.maxsize)
            state, _ = self._beginning
            rounds = unlimited.share(max(_MIN_ROUNDS, effort(model, state, with_victims=False) // _ROUNDS_SHARE))
            try:
                cycles = model.cycles(state)
                # A cycle that evicts pods which it has just bound is played in parts (``first_part``).
                # They do not count as rounds, unless victims are random: then the parts rarely come to an end.
                with unlimited.charged():
                    for _ in range(0 if model.scheduler.chooses_victims else _MAX_FIRST_PARTS):
                        if state.is_idle or not model.cycle(model.controllers.create(state)).first_part:
                            break
                        state = next(cycles)
                while not state.is_idle:
                    with (rounds if state.evictions else unlimited).charged():
                        state = next(cycles)
                state = DefaultRuns(model, unlimited).settle(state)
            except Exhausted:
                model.caveats[_UNSETTLED] = None
                state = replace(state, is_idle=False)
            # Why each gang waits is computed lazily. Read after the next cycle, it would run the last one again.
            dict(state.causes)
            self._present = state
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
        """Schedule the gang's workload beside only the services and the workloads in ``staying``.

        Its stages complete one after another, or with ``only_certain`` only while they are sure to. If it must evict
        even here, the result depends on how the installed release evicts. The first cycle of the whole snapshot may not
        show that, so the caveats of this run are added to the model.
        """
        model, runs = self.model, DefaultRuns(self.model, budget)
        workload = model.initial.gangs[gang].workload
        before = runs.beside_services(model.initial, workload, staying)
        after = runs.past_stages(before, workload, only_certain=only_certain)
        if self.cluster.release and after.evictions:
            state = model.controllers.create(before)
            found = installation_caveats(model.cluster_of(state), self.policy, lambda: model.cycle(state).placement)
            model.caveats.update(dict.fromkeys(caveat for caveat in found if caveat.gang))
        return after

    def waiting(self) -> list[str]:
        """Return the gangs that have yet to start and that the model can start, oldest first."""
        gangs = [gang for gang in self.model.snapshot.gangs.values() if not gang.has_started]
        # A gang counts if it asks for pods, or if its pods are yet to be created and nothing holds it back for good.
        names = [gang.name for gang in gangs if gang.left or (gang.uncreated and not is_held(gang))]
        # A gang whose pods are unknown waits only for admission, and only if the scheduler has refused that.
        unknown = [gang for gang in gangs if self.model.workloads[gang.workload].awaits_admission]
        present = self.present() if unknown else self.model.snapshot
        names += [
            gang.name
            for gang in unknown
            if cause_of(present, gang.name).code is not ReasonCode.SHORT_OF_PODS and not present.has_started(gang.name)
        ]
        return sorted(names, key=lambda name: (self.model.snapshot.gangs[name].definition.submitted, name))
