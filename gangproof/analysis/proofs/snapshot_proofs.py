"""The proofs about one snapshot, as the questions of a review ask for them.

Each ``may_...`` method returns what is *not* proved safe, and so is left to the searches. For example, if three gangs
wait and counting shows that two always find room, `may_wait` returns the third. For a scheduler that no proof covers,
it returns all three.

The *rules* say what a proof may assume about the scheduler. Some work may or may not end, so they come in two forms: at
worst all such work stays, which a HOLDS must allow for, and at best it ends, which a violation must. A *race* is a
named way in which the scheduler's result depends on timing or chance. The *profile* has the code that is specific to
one scheduling system.
"""

import functools
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import cached_property
from typing import Final

from gangproof.analysis.conditions import Condition
from gangproof.analysis.profiles.profile import Profile
from gangproof.analysis.proofs.prover import Hint, Prover
from gangproof.analysis.single_runs import run_alone
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.inventory import Inventory, at_best, at_worst, may_stay
from gangproof.analysis.verification.rules import Rules
from gangproof.analysis.verification.victims import Victims
from reference.cluster import Cluster
from reference.cluster.fewer_features import reduce_with_caveats
from reference.cluster.status import Lifetime
from reference.dynamics import Model, State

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
        "tied queues",
        "unseen gangs",
        "waking queues",
    }
)
"""The races of schedulers that the proofs allow for. With any other, only a complete search decides."""


class Proofs:
    """``alone`` plays a gang's workload without rivals. The methods raise Exhausted when their budget's time is up."""

    def __init__(self, model: Model, profile: Profile, policy: str, alone: Callable[[str, Budget], State]) -> None:
        self._model = model
        self._profile = profile
        self._policy = policy
        self._alone = alone
        self.has_known_races = model.scheduler.races <= COVERED_RACES
        """Whether the proofs cover every race. A caller that adds runs of its own, as for a rollout, may clear it."""
        self._budget = Budget(0, 0)
        """That of the question that is being answered."""

    def rules_for(self, cluster: Cluster) -> Rules:
        """Return the rules of the profile for a variant of the snapshot."""
        assert self._profile.rules is not None
        scheduler = self._model.scheduler
        reduced, _ = reduce_with_caveats(cluster, scheduler.policy.supported(), self._policy)
        return self._profile.rules(Inventory(reduced))

    @cached_property
    def rules(self) -> Rules | None:
        """What proofs may assume if all work stays that is not sure to end. None for a policy without rules."""
        return self.rules_for(at_worst(self._model)) if self._profile.rules else None

    @cached_property
    def rules_at_best(self) -> Rules:
        """What proofs may assume if all work that may end does end."""
        assert self.rules is not None
        is_sure = not self._unsure and all(ending.is_certain for ending in self._model.endings(self._model.snapshot))
        return self.rules if is_sure else self.rules_for(at_best(self._model))

    @cached_property
    def _unsure(self) -> list[str]:
        """The workloads that are no services, but may never end."""
        model = self._model
        batch = (name for name in model.snapshot.members if model.workloads[name].lifetime is not Lifetime.SERVICE)
        return [name for name in batch if may_stay(model, name)]

    @cached_property
    def _prover(self) -> Prover | None:
        """The proofs under ``rules``, or None without rules. They spend the budget last given to `prover`."""

        @functools.cache
        def starts_alone(name: str) -> bool:
            # A proof must not count on the end of unsure work, or of a stage (pods that later ones wait for) that may
            # never complete.
            if self._unsure or self._model.workloads[self._model.initial.gangs[name].workload].has_stages:
                after = run_alone(
                    self._model, self._policy, name, self._budget, staying=self._unsure, only_certain=True
                )
                return after.has_started(name)
            return self._alone(name, self._budget).has_started(name)

        return Prover(self._model, self.rules, self._profile.counting, starts_alone) if self.rules else None

    def prover(self, budget: Budget) -> Prover | None:
        """Return the proofs, if there are any that cover this scheduler."""
        self._budget = budget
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
            if self._model.cluster.release:
                for name in prover.proved_by_priority().intersection(prover.may_wait_without_evictions()):
                    self._alone(name, budget)  # adds the caveats of the release, if the gang needs its evictions
            return unproved
        gangs = self._model.snapshot.gangs.values()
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
        prover = Prover(self._model, self.rules.assuming(conditions), self._profile.counting, lambda _: False)
        unproved = prover.may_wait(budget, blocked=blocked, solve=names)
        return {name: conditions for name in names if name not in unproved}

    def may_hold(self, budget: Budget, *, solve: bool = False) -> Sequence[str]:
        """Return the workloads that are not proved to have all their pods or none in a state at rest."""
        prover = self.prover(budget)
        return list(prover.may_hold(budget, solve=solve) if prover else self._model.snapshot.members)

    def may_deadlock(self, budget: Budget, *, solve: bool = False) -> Collection[str]:
        """Return the workloads that are not proved to stay out of deadlocks."""
        prover = self.prover(budget)
        return prover.may_deadlock(budget, solve=solve) if prover else self._model.snapshot.members.keys()

    def counting_prover(self) -> Prover | None:
        """Return a prover that only counts room and quota, or None if no proof covers the scheduler.

        It never runs the scheduler, and so needs no time limit. It takes no gang to be known to start alone.
        """
        if not (self._profile.rules and self.has_known_races):
            return None
        return Prover(self._model, self.rules_for(at_worst(self._model)), self._profile.counting, lambda _: False)

    @property
    def hints(self) -> Sequence[Hint]:
        """The states that the solver could not rule out."""
        return self._prover.hints if self._prover else ()

    @property
    def victims(self) -> Victims | None:
        """Whom the rules let the scheduler evict. Without rules, nothing is known about that."""
        return self._prover.victims if self._prover else None
