"""What is known about one snapshot of a cluster under one scheduler, before any search.

Every question of a review needs the same groundwork. `Facts` is where a question finds it, and computes each piece
once, on first use. There are three sorts:

- What can be proved: ``proofs`` and ``at_risk``.
- What happens in the likeliest order of events. The *present* is the state after all that the scheduler and the
  controllers do before any work ends. For example, a waiting gang evicts a pod, and the pod's replacement waits.
- What we do not know. A *caveat* names something that the input or the model leaves out, such as a plugin. ``support``
  judges which answers the caveats still allow.

A *gang* is a group of pods that must start together, and a *workload*, such as a JobSet, has one or more gangs. The
`Model` says what the cluster can do next in each `State`; ``model.snapshot`` is the state that was read. A *cycle* is
one run of the scheduler. The subclass `Analysis` adds the searches.
"""

# float: seconds only
from collections.abc import Mapping
from functools import cached_property
from typing import Final

from gangproof.analysis.at_risk import AtRisk
from gangproof.analysis.overdue_evictions import overdue_evictions
from gangproof.analysis.policies import indirect_doubts, policy_doubts
from gangproof.analysis.profiles.registry import (
    installation_caveats,
    profile_of,
    scheduler_of,
    stand_in_caveats,
    system_of,
)
from gangproof.analysis.proofs.snapshot_proofs import Proofs
from gangproof.analysis.regions import effort
from gangproof.analysis.single_runs import Beginning, beginning_of, present_after, run_alone
from gangproof.analysis.support import Support, victim_races
from gangproof.analysis.verification.budget import Budget, Exhausted, past_deadline
from gangproof.analysis.verification.expected import expected_caveats, input_caveats
from gangproof.analysis.verification.later_pods import crowded_out
from gangproof.analysis.verification.leaks import leak_caveats
from gangproof.analysis.verification.parts import Part, split
from gangproof.analysis.verification.runs import cause_of
from reference.cluster import Caveat, Cluster, Placement, ReasonCode
from reference.cluster.cards import has_shares
from reference.cluster.features import Feature
from reference.cluster.fewer_features import reduce_with_caveats
from reference.dynamics import Action, Event, Gang, Model, State
from reference.dynamics.pods import is_held
from reference.dynamics.stranded import stranded
from reference.framework import PolicyRun

_SUBMISSION_SECONDS: Final = 30
"""As long as a check may take by default."""
_CYCLES_PER_SUBMISSION: Final = 4
"""One admits a Job, and one confirms that nothing is left to do. The others are for its victims."""
_SHARED_CARDS: Final = Caveat(Feature.DEVICES.value, "the analysis does not know which card a share of a device is on")


class Facts:
    """The groundwork for ``cluster`` under the scheduler named ``policy``.

    ``known`` is the policy's result on the cluster, if the caller has it already.
    """

    def __init__(
        self, cluster: Cluster, policy: str, options: Mapping[str, object] | None = None, known: PolicyRun | None = None
    ) -> None:
        self.cluster = cluster
        self.policy = policy
        self.profile = profile_of(None if options else system_of(policy))
        """What we know about the scheduling system. With ``options`` it may act otherwise, so nothing is assumed."""
        self.model = Model(cluster, scheduler_of(policy, options), known)
        # The model assumes that a started job finishes. One that may never get its further pods need not, and finding
        # those takes a model. So if there are any, the model is built a second time.
        first_proofs = Proofs(self.model, self.profile, policy, self.alone)
        may_not_finish = stranded(self.model) | crowded_out(self.model, first_proofs.counting_prover)
        if may_not_finish:
            self.model = Model(cluster, self.model.scheduler, known, uncertain=may_not_finish)
        self.proofs = Proofs(self.model, self.profile, policy, self.alone)
        self.at_risk = AtRisk(self.model, self.proofs)

        self.sample_runs = 8
        """Where no proof applies, the searches first try this many runs that end one job at a time."""
        self.completed_searches = 0
        """The searches count here how often they have visited all the states that matter to a question."""
        self._alone: dict[str, State] = {}
        self._present: State | None = None
        self._contradictions: tuple[Caveat, ...] | None = None

    # The likeliest run

    @cached_property
    def _beginning(self) -> Beginning:
        return beginning_of(self.model)

    @property
    def first_cycle(self) -> Placement:
        """The scheduler's first decisions on the way to ``present``."""
        return self._beginning.cycle.placement

    @cached_property
    def victim_races(self) -> dict[str, str]:
        """The gangs whose first admission depends on the order in which evicted pods stop, each with such an order."""
        return victim_races(self._beginning.cycle.caveats)

    @past_deadline()  # even an UNKNOWN answer builds on it, so it is finished after the time limit too
    def present(self) -> State:
        """Return the likeliest state after all that happens with no timeout and no work ending."""
        if self._present is None:
            self._present = present_after(self.model, self._beginning.state)
        return self._present

    def alone(self, gang: str, budget: Budget) -> State:
        """Return the state after a gang's workload has been scheduled beside only the work that never ends."""
        workload = self.model.initial.gangs[gang].workload
        if workload not in self._alone:
            self._alone[workload] = run_alone(self.model, self.policy, gang, budget)
        return self._alone[workload]

    @cached_property
    def loop_doubts(self) -> tuple[Caveat, ...]:
        """Play the run in which the Jobs of manifests are created one after another, so that a later one preempts.

        The model notes the eviction loops of that run. If it cannot be finished, the result has a caveat.
        """
        if self.cluster.taken_at or not self.at_risk.admissions:
            return ()
        model = self.model
        state = model.unsubmitted()
        names = sorted(state.absent, key=lambda name: state.absent[name][0].definition.submitted)
        try:
            with Budget(_SUBMISSION_SECONDS, self.effort + _CYCLES_PER_SUBMISSION * len(names)).charged():
                for name in names:
                    state = model.next_state(state, Action(Event.ARRIVE, (name,)))
                    state = model.next_state(state, Action(Event.CYCLE))
        except Exhausted as limit:
            return (Caveat("eviction loops", f"the search for eviction loops gave up, because {limit}"),)
        return ()

    def waiting(self) -> list[str]:
        """Return the gangs that have yet to start and that the model can start, oldest first."""
        unstarted = [gang for gang in self.model.snapshot.gangs.values() if not gang.has_started]
        waiting = [gang for gang in unstarted if _needs_nodes(gang)]
        waiting += [gang for gang in unstarted if self._is_refused_admission(gang)]
        return [gang.name for gang in sorted(waiting, key=lambda gang: (gang.definition.submitted, gang.name))]

    def _is_refused_admission(self, gang: Gang) -> bool:
        """Return whether the input lacks a gang's pods, and the scheduler refuses it quota even so."""
        if not self.model.workloads[gang.workload].awaits_admission:
            return False
        present = self.present()
        lacks_only_its_pods = cause_of(present, gang.name).code is ReasonCode.SHORT_OF_PODS
        return not lacks_only_its_pods and not present.has_started(gang.name)

    def parts(self, state: State, *, with_copies: bool = False) -> list[Part]:
        """Split the work of a state into parts that cannot affect each other, and so can be searched one by one."""
        return split(self.model, state, self.at_risk.pods, with_copies=with_copies)

    @cached_property
    def effort(self) -> int:
        """How many cycles a search may spend on an optional attempt. A larger cluster gets fewer, as each is slower."""
        return effort(self.model, self.model.snapshot)

    # What we do not know

    @property
    def caveats(self) -> tuple[Caveat, ...]:
        """The caveats to show. They grow, because each run of the model may add some."""
        every = [
            *stand_in_caveats(self.cluster, self.policy),  # we run another scheduler in place of the cluster's own
            *input_caveats(self.cluster),
            *self._leftover_groups,
            *self._shared_devices,
            *self._unsupported_features,
            *self._of_installation,
            *self.model.caveats,
        ]
        return tuple(dict.fromkeys(every))

    @property
    def support(self) -> Support:
        """Judges answers by ``caveats``, and by the further doubts about single gangs that we derive."""
        derived = (*self._future_rivals, *self._behind_admission_policies, *(self._contradictions or ()))
        return Support(self.cluster, (*self.caveats, *derived))

    def contradictions(self, budget: Budget) -> tuple[Caveat, ...]:
        """Return the doubts about what the model does at once, and the real scheduler has long left undone.

        Finding them can be slow, so ``support`` allows for them only once somebody has asked.
        """

        def admitted_gangs() -> set[str]:
            present = self.present()
            admitted = {name for name, gang in present.gangs.items() if gang.was_admitted}
            return admitted - present.looping  # those are evicted again and again

        if self._contradictions is None:
            self._contradictions = (*self.support.contradictions(admitted_gangs), *overdue_evictions(self, budget))
        return self._contradictions

    @cached_property
    def _leftover_groups(self) -> tuple[Caveat, ...]:
        """The doubts about gangs that a leftover PodGroup without pods may keep from being admitted."""
        return tuple(leak_caveats(self.model, self.proofs.counting_prover))

    @cached_property
    def _shared_devices(self) -> tuple[Caveat, ...]:
        """A doubt if some pod asks for a part of a device, such as half a GPU."""
        return (_SHARED_CARDS,) if has_shares(self.cluster) else ()

    @cached_property
    def _unsupported_features(self) -> tuple[Caveat, ...]:
        """What the input uses, and our version of the scheduler lacks."""
        scheduler = self.model.scheduler
        _, caveats = reduce_with_caveats(self.cluster, scheduler.policy.supported(scheduler.options), self.policy)
        return caveats

    @cached_property
    def _of_installation(self) -> tuple[Caveat, ...]:
        """What the scheduler as it is installed in this cluster may do, and the model does not."""
        return installation_caveats(self.cluster, self.policy, lambda: self.first_cycle)

    @cached_property
    def _future_rivals(self) -> tuple[Caveat, ...]:
        """The doubts about gangs that may lose room to pods which do not exist yet, but may come at any time."""
        return tuple(expected_caveats(self)) if self.cluster.expected else ()

    @cached_property
    def _behind_admission_policies(self) -> tuple[Caveat, ...]:
        """The doubts about gangs that wait for other work, whose pods an API server's admission policy may refuse."""
        direct_doubts = policy_doubts(self.cluster)
        if not direct_doubts:
            return ()
        started = {name for name, gang in self.model.snapshot.gangs.items() if gang.has_started}
        gangs_by_part = [
            {gang for workload in part.workloads for gang in self.model.workloads[workload].gangs}
            for part in self.parts(self.model.initial)
        ]
        return tuple(indirect_doubts(direct_doubts, gangs_by_part, started, self.at_risk.gangs))


def _needs_nodes(gang: Gang) -> bool:
    """Return whether a gang has pending pods (``left``), or pods yet to be created that nothing holds back for good."""
    return bool(gang.left or (gang.uncreated and not is_held(gang)))
