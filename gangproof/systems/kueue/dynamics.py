"""Tells the search of a cluster's futures what can happen under Kueue, where admission and binding are separate events.

Kueue only *admits* a job, which gives it quota. The job then creates pods, which kube-scheduler binds one by one. So
two jobs can both be admitted, and get their pods in any interleaving. For example, with a quota of 8 GPUs on nodes that
have 6, two gangs of 4 are admitted, and each may end up with 3 pods.

The search asks a `Scheduler` questions about each `State`, such as which steps are possible. `KueueScheduler` overrides
those to which Kueue has another answer than a scheduler that binds whole gangs. Longer answers have their own modules.

- A *gang* is a group of pods that must start together. A *Workload* is Kueue's record of it, under the same name.
- A *flavor* is a sort of node with its own quota.
- A *cycle* runs Kueue and kube-scheduler until nothing changes.
- ``state.base`` is the cluster's nodes, queues and settings. Kueue's settings include the Workloads.
"""

from collections.abc import Collection, Hashable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.systems.kubernetes.dynamics import has_unequal_priorities
from gangproof.systems.kueue import timeouts
from gangproof.systems.kueue.cycles import KueueCycle, assumptions, cycle_of, run_cycle
from gangproof.systems.kueue.queue_orders import early_queues, without_set_aside
from gangproof.systems.kueue.reclaimable import present_workloads
from gangproof.systems.kueue.records import settings_of, with_reclaimed, with_workloads, workloads_in
from gangproof.systems.kueue.state_keys import contested_keys, records_key
from reference.cluster import (
    Caveat,
    Cluster,
    RunningPod,
    Settings,
)
from reference.cluster.fewer_features import reduce_with_caveats
from reference.cluster.flavors import Flavors
from reference.dynamics import Action, Cycle, Event, Gang, Model, Scheduler, State, Timer
from reference.dynamics.workloads import runs_in_stages
from reference.framework import PolicyRun
from reference.framework.options import check_names
from reference.framework.ties import TIE_SEED
from reference.manifests.kueue.system import UNMANAGED
from reference.schedulers.kueue.admission import Changes
from reference.schedulers.kueue.policy import (
    admit,
    bind_admitted,
)
from reference.schedulers.limits import refuse_too_many_pods

_WAKING: Final = True
"""``state.memory`` from a change of the cluster until a cycle has served all queues. Otherwise that is None."""


class KueueScheduler(Scheduler):
    """Kueue together with kube-scheduler."""

    has_admission = True
    interleaves = True  # the pods of several gangs are bound in no fixed order
    draws_nodes = True  # of equally good nodes, any may be chosen
    charges_failed_jobs = False  # the Workload of a failed job is finished, and holds no quota
    # The names of the orders and choices that this class adds. A proof is used only if it covers them all.
    races = frozenset({"freed room", "sleeping workloads", "waking queues", "tied nodes", "slow victims"})

    # What can happen next

    def actions(self, model: Model, state: State) -> Iterator[Action]:
        """Yield the steps that can happen instead of a whole cycle."""
        # Binding one pod is a step of its own only if several gangs compete, or if a pod may preempt another.
        bindings = self.single_bindings(state)
        order_matters = len(bindings) > 1 or (bool(bindings) and _pods_may_preempt(model.cluster))
        usual = super().actions(model, state)
        yield from dict.fromkeys((*usual, *bindings) if order_matters else usual)

        # Under a ResourceQuota, jobs race to create their pods too.
        if state.base.resource_quotas and _has_pods_to_create(model, state):
            yield Action(Event.CREATE)

        # In two situations, a cycle may serve only some of the Workloads. A snapshot does not show which ones Kueue has
        # set aside. And after a change, it returns to some queues before others.
        is_snapshot = state.is_settling and not state.steps
        if is_snapshot:
            yield from (Action(Event.CYCLE, served) for served in without_set_aside(model, state))
        if state.memory is _WAKING:
            yield from (Action(Event.CYCLE, served) for served in early_queues(state))

    def after_change(self, state: State, *, has_new_nodes: bool, is_restarted: bool) -> Iterator[State]:
        """Note that Kueue has yet to return to all its queues, after a fix has changed the cluster."""
        yield replace(state, memory=_WAKING)

    def may_evict(self, cluster: Cluster) -> bool:
        """Return whether Kueue may preempt a Workload, or kube-scheduler a pod."""
        return settings_of(cluster).preempts or _pods_may_preempt(cluster) or has_unequal_priorities(cluster)

    # Running the schedulers

    def cycle(self, cluster: Cluster, known: PolicyRun | None = None, memory: Hashable = None) -> Cycle:
        """Run Kueue and kube-scheduler until nothing changes. ``known`` is such a run, if the caller has one."""
        check_names("kueue", self.options, [TIE_SEED])
        # That run has one order of the victims, and does not deal with Workloads that preempt each other without end.
        if known and isinstance(known.state, Changes) and not (known.state.has_loops or known.state.has_uneven_victims):
            return cycle_of(known.placement, known.caveats + assumptions(cluster), known.state)
        reduced, caveats = self._modelled_part(cluster)
        refuse_too_many_pods(reduced)
        tables = self.tables(cluster)  # what earlier cycles have computed
        tables.apply_tie_seed(self.options)
        cycle = run_cycle(cluster, reduced, caveats, tables, self.choices)
        return replace(cycle, has_woken=memory is _WAKING)

    def _modelled_part(self, cluster: Cluster) -> tuple[Cluster, tuple[Caveat, ...]]:
        """Drop the features that our version of Kueue lacks, with a caveat for each."""
        return reduce_with_caveats(cluster, self.policy.features, "kueue")

    def with_only(self, cluster: Cluster, gangs: Sequence[str]) -> Cluster:
        """Return the cluster in which only these gangs wait.

        A Workload is queued even if none of its pods exists, so the other waiting Workloads are removed too.
        """
        cluster, names = super().with_only(cluster, gangs), set(gangs)
        settings = cluster.settings.kueue
        if settings is None:
            return cluster
        workloads = tuple(workload for workload in settings.workloads if workload.admission or workload.name in names)
        return replace(cluster, settings=replace(cluster.settings, kueue=replace(settings, workloads=workloads)))

    def admit(self, cluster: Cluster) -> Cycle:
        """Run Kueue alone, without binding a pod. If its preemptions never end, leave all to `cycle`."""
        reduced, _ = self._modelled_part(cluster)
        placement, run = admit(reduced)
        if run.loops:
            return super().admit(cluster)
        return cycle_of(placement, (), run.changes())

    def bind(self, cluster: Cluster) -> Cycle:
        """Run kube-scheduler alone, on the pods of the admitted Workloads."""
        reduced, _ = self._modelled_part(cluster)
        return Cycle(bind_admitted(reduced, self.tables(cluster)).placement)

    # What a gang may do

    def places_singly(self, gang: Gang) -> bool:
        """Return whether one waiting pod of the gang can be bound without the others."""
        if gang.status.holds_quota:
            # With a topology, Kueue has chosen the nodes, so the order of the pods changes nothing.
            return not gang.definition.all_topology
        # Without quota, only independent pods that Kueue does not manage are bound.
        return gang.definition.queue == UNMANAGED and not gang.definition.is_gang

    def may_create(self, state: State, gang: Gang) -> bool:
        """A job is suspended until it is admitted."""
        return gang.status.holds_quota or gang.name not in workloads_in(state)

    def may_admit_otherwise(self, state: State, gang: str) -> bool:
        """Return whether the free quota can decide the flavor of a waiting Workload, or its number of pods."""
        flavors = Flavors(settings_of(state.base))
        workload = flavors.workloads.get(gang)
        if workload is None or workload.admission or workload.queue not in flavors.queues:
            return False
        queue = flavors.queues[workload.queue]
        options = (usable for pod_set in workload.pod_sets for usable in flavors.options(queue, pod_set).values())
        has_choice_of_flavor = any(len(usable) > 1 for usable in options)
        return has_choice_of_flavor or any(pod_set.min_count < pod_set.count for pod_set in workload.pod_sets)

    def starts_resumed(self, cluster: Cluster) -> Collection[str]:
        """Return the Workloads of a snapshot whose pods are bound one by one from the start.

        kube-scheduler binds the pods that a ResourceQuota admits, however few. It also binds those of each stage, if a
        job creates its pods in stages.
        """
        limited = {charge.gang for quota in cluster.resource_quotas for charge in quota.charges}
        limited.update(gang.name for gang in cluster.statuses if runs_in_stages(cluster, gang))
        return limited.intersection(workload.name for workload in settings_of(cluster).workloads)

    # Keeping the Workloads in a state up to date

    def after_stage(self, state: State, groups: Collection[tuple[str, str]]) -> State:
        """Release the quota of the pods that have succeeded. ``groups`` are pairs of a gang and a task group."""
        return with_reclaimed(state, {name for name, _ in groups})

    def after_success(self, state: State, gang: str, pods: Sequence[RunningPod]) -> State:
        """Release the quota of these pods, which have succeeded while their job goes on."""
        return with_reclaimed(state, {gang})

    def before_binding(self, state: State, cycle: Cycle) -> State:
        """Record the admissions and evictions of a cycle."""
        if not isinstance(cycle, KueueCycle):  # a step without admissions
            return state
        # A queue may have moved to another cohort since, which changes its name. So take that from the state.
        present = workloads_in(state) if cycle.workloads else {}
        changed = [
            replace(workload, queue=present.get(name, workload).queue) for name, workload in cycle.workloads.items()
        ]
        memory = None if cycle.has_woken else state.memory
        return with_workloads(replace(state, looping=cycle.looping, memory=memory), changed)

    def visible_settings(self, state: State) -> Settings:
        """Return the settings for the next cycle: only the Workloads that exist now, marked if pods are uncreated."""
        settings = state.base.settings
        if settings.kueue is None:
            return settings
        short = {name for name, gang in state.gangs.items() if gang.uncreated}
        workloads = (
            replace(workload, has_uncreated_pods=True) if workload.name in short else workload
            for workload in present_workloads(state)
        )
        return replace(settings, kueue=replace(settings.kueue, workloads=tuple(workloads)))

    # Saving the search work

    def shared(self, state: State, gang: Gang) -> set[Hashable]:
        """Return keys for the quotas that the gang competes for. Gangs with a common key are searched together."""
        return contested_keys(settings_of(state.base), gang.name)

    def key(self, state: State) -> Hashable:
        """Return the part of Kueue's records by which the search tells two states apart."""
        return records_key(state)

    # The timeouts of waitForPodsReady

    def timers(self, state: State) -> Iterator[Timer]:
        return timeouts.timers(state)

    def expire(self, state: State, timer: Timer) -> State:
        return timeouts.expire(state, timer)


def _has_pods_to_create(model: Model, state: State) -> bool:
    after_creation = model.controllers.create(state)
    return len(after_creation.steps) > len(state.steps)  # the steps are the history of a state


def _pods_may_preempt(cluster: Cluster) -> bool:
    """Return whether kube-scheduler may evict a pod for that of a Workload."""
    priorities = {pod_set.pod_priority for workload in settings_of(cluster).workloads for pod_set in workload.pod_sets}
    highest = max(priorities, default=0)
    return len(priorities) > 1 or any(pod.priority < highest for pod in (*cluster.running, *cluster.foreign))
