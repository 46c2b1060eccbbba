"""Kueue in the transition model: admission and binding are separate events.

Kueue only gives a Workload quota. Its job then creates pods, which kube-scheduler binds one by one. So two Workloads
can both be admitted, and get their pods in any interleaving. For example, with a quota of 8 GPUs on nodes that have 6,
two gangs of 4 are admitted, and each may end up with 3 pods.

A search explores a cluster's possible futures, and asks a `Scheduler` what can happen in each `State`. `KueueScheduler`
offers it those orders, and overrides the other hooks in which Kueue differs. The base class documents each hook.
``records.py`` keeps the Workloads in a state, and ``timeouts.py`` has waitForPodsReady.

A *gang* is a group of pods that must start together, and a *Workload* is Kueue's record of it, under the same name. A
*cycle* runs Kueue and kube-scheduler until nothing changes. A *caveat* tells the user of an assumption. A *loop* is a
set of Workloads that preempt each other without end. ``state.base`` is the cluster's nodes, queues and settings.

``state.memory`` is True after the cluster has been changed, until a cycle has served all queues. Otherwise it is None.
"""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from gangproof.systems.kubernetes.dynamics import has_unequal_priorities
from gangproof.systems.kueue import timeouts
from gangproof.systems.kueue.reclaimable import present_workloads
from gangproof.systems.kueue.records import settings_of, with_reclaimed, with_workloads, workloads_in
from reference.cluster import (
    Caveat,
    Cluster,
    Effect,
    Placement,
    RunningPod,
    Settings,
)
from reference.cluster.fewer_features import reduce_with_caveats
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import Workload
from reference.dynamics import Action, Cycle, Event, Gang, Model, Scheduler, State, Timer
from reference.dynamics.loops import Loop
from reference.dynamics.workloads import runs_in_stages
from reference.framework import PolicyRun
from reference.framework.options import check_names
from reference.framework.policy import with_gangs_on_hold
from reference.framework.ties import TIE_SEED
from reference.manifests.kueue.system import UNMANAGED
from reference.schedulers.kueue.admission import Changes
from reference.schedulers.kueue.policy import (
    admit,
    admit_and_bind,
    bind_admitted,
    in_other_orders,
)
from reference.schedulers.kueue.victim_orders import order_caveats
from reference.schedulers.limits import refuse_too_many_pods

_ALL_PODS = Caveat(
    "all pods",
    "Indexed Jobs, training jobs and pod groups are assumed to need all their pods at once",
    effects=Effect.NONE,
)


@dataclass(frozen=True, slots=True)
class _Cycle(Cycle):
    """The decisions of a cycle, with what `before_binding` must write into the state for Kueue."""

    workloads: Mapping[str, Workload] = field(default_factory=dict)
    """The Workloads that get or lose quota, as they are afterwards."""
    looping: frozenset[str] = frozenset()
    """The Workloads that are in a loop."""
    has_woken: bool = False
    """Whether it is the first cycle of all queues after a change."""


class KueueScheduler(Scheduler):
    """Kueue together with kube-scheduler.

    The cluster's Kueue settings hold each Workload's admission. Its gang has the node labels and the size that follow
    from that admission.
    """

    has_admission = True
    # Pods are bound in no fixed order, and the search chooses among equally good nodes.
    interleaves = draws_nodes = True
    charges_failed_jobs = False  # its Workload is finished
    # The names of the orders and choices that this class adds. A proof is used only if it covers them all.
    races = frozenset({"freed room", "sleeping workloads", "waking queues", "tied nodes", "slow victims"})

    def actions(self, model: Model, state: State) -> Iterator[Action]:
        """Yield the steps that can happen instead of a whole cycle.

        Admitted jobs create their pods in any order, and kube-scheduler retries the waiting ones in any order.
        """
        single = self.single_bindings(state)
        # Binding one pod is a step of its own only if several workloads compete, or if a pod may preempt another.
        racing = single if len(single) > 1 or (single and _pods_may_preempt(model.cluster)) else ()
        yield from dict.fromkeys((*super().actions(model, state), *racing))
        # Under a ResourceQuota, creating a pod is a step too, if some controller has a pod to create.
        if state.base.resource_quotas and len(model.controllers.create(state).steps) > len(state.steps):
            yield Action(Event.CREATE)
        # Only at the snapshot, before any step, is it unknown which Workloads Kueue has already set aside.
        if state.is_settling and not state.steps:
            yield from (Action(Event.CYCLE, names) for names in _without_set_aside(model, state))
        if state.memory is True:
            yield from (Action(Event.CYCLE, names) for names in _early_queues(state))

    def after_change(self, state: State, *, has_new_nodes: bool, is_restarted: bool) -> Iterator[State]:
        """Note in the memory that Kueue has yet to return to all its queues."""
        yield replace(state, memory=True)

    def may_evict(self, cluster: Cluster) -> bool:
        return settings_of(cluster).preempts or _pods_may_preempt(cluster) or has_unequal_priorities(cluster)

    def cycle(self, cluster: Cluster, known: PolicyRun | None = None, memory: Hashable = None) -> Cycle:
        """Run Kueue and kube-scheduler until nothing changes, and return their decisions.

        ``known`` is a run on this cluster that the caller already has. It is reused unless it has a loop, or may depend
        on the order in which the victims of a preemption stop. Otherwise the schedulers run, in that order of the
        victims which the search chooses. If they find a loop, they run again without the Workloads that it holds up.
        """
        check_names("kueue", self.options, [TIE_SEED])
        has_gangs = any(app.is_gang and app.members > 1 and app.queue != UNMANAGED for app in cluster.applications)
        assumed = (_ALL_PODS,) if has_gangs else ()
        if known and isinstance(known.state, Changes) and not (known.state.has_loops or known.state.has_uneven_victims):
            return _cycle(known.placement, known.caveats + assumed, known.state)
        # Drop the features that this scheduler's model lacks, with a caveat for each.
        reduced, caveats = reduce_with_caveats(cluster, self.policy.features, "kueue")
        refuse_too_many_pods(reduced)
        withheld: dict[str, str] = {}  # the Workloads that a repeated run leaves out, each with its reason
        looping: set[str] = set()
        kept = self.tables(cluster)  # what earlier cycles have computed
        kept.apply_tie_seed(self.options)
        result, run = admit_and_bind(reduced, withheld, kept)
        others = in_other_orders(reduced, run)
        caveats += tuple(order_caveats(others))
        loops = [Loop(gangs, order.condition) for order in others for gangs in order.loops]
        # ``slow`` are the victims that release their quota after all others. It is empty if all stop at once.
        # The search chooses among the orders that give different results.
        slow = self.choices.choose_once([(), *(order.slow for order in others)], "slow victims") if self.choices else ()
        if slow:
            result, run = admit_and_bind(reduced, withheld, kept, slow=slow)
        while True:
            if not slow:  # a loop that takes a slow victim is noted above, with that condition
                caveats += result.caveats
                loops += (Loop(tuple(gangs)) for gangs in run.loops.values())
            # A loop has no last state. Its cohort stays as it is, and its members can neither start nor finish.
            members = {name for loop in run.loops.values() for name in loop}
            # ``run.loops`` is keyed by the root cohort, which is the last on a queue's path.
            stopped = (
                workload.name
                for workload in run.workloads.values()
                if not workload.admission and workload.queue.path()[-1] in run.loops
            )
            pending = result.placement.pending
            new = {name: pending[name] for name in (*members, *stopped) if name in pending and name not in withheld}
            looping |= members
            if not new:
                break
            withheld |= new
            result, run = admit_and_bind(reduced, withheld, kept, slow=slow)
        placement = with_gangs_on_hold(cluster, result.placement)
        cycle = _cycle(placement, caveats + assumed, run.changes(), looping)
        return replace(cycle, has_woken=memory is True, has_victim_race=bool(others), loops=tuple(loops))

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
        """Run Kueue alone, without binding a pod. If that ends in a loop, decide nothing: `cycle` handles loops."""
        placement, run = admit(reduce_with_caveats(cluster, self.policy.features, "kueue")[0])
        if run.loops:
            return super().admit(cluster)
        return _cycle(placement, (), run.changes())

    def bind(self, cluster: Cluster) -> Cycle:
        reduced, _ = reduce_with_caveats(cluster, self.policy.features, "kueue")
        return Cycle(bind_admitted(reduced, self.tables(cluster)).placement)

    def places_singly(self, gang: Gang) -> bool:
        """Return whether one waiting pod of the gang can be bound without the others.

        That holds for an admitted gang, unless it has a topology: then Kueue chooses its nodes, so the order of its
        pods changes nothing. Without quota, it holds only for independent pods that Kueue does not manage.
        """
        return (
            not gang.definition.all_topology
            if gang.status.holds_quota
            else not _is_managed(gang) and not gang.definition.is_gang
        )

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

    def after_stage(self, state: State, groups: Collection[tuple[str, str]]) -> State:
        """Release the quota of the pods that have succeeded. ``groups`` are pairs of a gang and a task group."""
        return with_reclaimed(state, {name for name, _ in groups})

    def after_success(self, state: State, gang: str, pods: Sequence[RunningPod]) -> State:
        return with_reclaimed(state, {gang})

    def shared(self, state: State, gang: Gang) -> set[Hashable]:
        """Return keys for what the gang competes for in Kueue. Gangs with a common key must be searched together.

        Under blockAdmission, any Workload can hold up any other, so all have one key. With fair sharing or a StrictFIFO
        queue, the whole cohort has one. Otherwise there is a key for each flavor of the cohort that the gang holds or
        may use.
        """
        settings, flavors = settings_of(state.base), Flavors(settings_of(state.base))
        workload = flavors.workloads.get(gang.name)
        if workload is None or workload.queue not in flavors.queues:
            return set()
        if settings.pods_ready and settings.pods_ready.block_admission:
            return {"blockAdmission"}
        # A queue's name is a path such as root.COHORT.QUEUE. Without a cohort, the first two parts are the queue
        # itself.
        queue, cohort = flavors.queues[workload.queue], workload.queue.split(".")[:2]
        has_strict_queue = any(other.strict_fifo and other.name.split(".")[:2] == cohort for other in settings.queues)
        if settings.fair_sharing or has_strict_queue:
            return {(*cohort,)}
        options = (usable for pod_set in workload.pod_sets for usable in flavors.options(queue, pod_set).values())
        names = {flavor.name for usable in options for flavor in usable}
        names.update(flavor for assignment in workload.admission for _, flavor in assignment.flavors)
        return {(*cohort, name) for name in names}

    # Admissions

    def before_binding(self, state: State, cycle: Cycle) -> State:
        """Record the admissions and evictions of a cycle. A plain `Cycle` comes from a step that has none."""
        if not isinstance(cycle, _Cycle):
            return state
        known = workloads_in(state) if cycle.workloads else {}  # a queue may have moved to another cohort since
        changed = [
            replace(workload, queue=known.get(name, workload).queue) for name, workload in cycle.workloads.items()
        ]
        memory = None if cycle.has_woken else state.memory
        return with_workloads(replace(state, looping=cycle.looping, memory=memory), changed)

    def visible_settings(self, state: State) -> Settings:
        """Return the settings with only the present Workloads, and mark those with pods yet to be created."""
        settings = state.base.settings
        if settings.kueue is None:
            return settings
        short = {name for name, gang in state.gangs.items() if gang.uncreated}
        workloads = (
            replace(workload, has_uncreated_pods=True) if workload.name in short else workload
            for workload in present_workloads(state)
        )
        return replace(settings, kueue=replace(settings.kueue, workloads=tuple(workloads)))

    def key(self, state: State) -> Hashable:
        """Return the part of Kueue's records by which the search tells two states apart.

        It has the admissions, the requeues after timeouts, the Workloads that only wait for blockAdmission, and those
        whose preemption has moved them back in their queue. Of the times of these events, it keeps only the order.
        """
        settings = settings_of(state.base)
        present = list(present_workloads(state))
        held = [workload for workload in present if workload.admission]
        if settings.preempts:  # the newest are preempted first
            held.sort(key=lambda workload: workload.reserved_at)
        by_return = sorted(present, key=lambda workload: workload.requeued_at)
        requeued = (
            (workload.name, workload.requeues, workload.backoff)
            for workload in by_return
            if workload.requeued_at or workload.backoff
        )
        nominated = tuple(workload.name for workload in present if workload.is_nominated)
        delayed = (
            [] if settings.sorts_cohort_by_priority else [workload for workload in present if workload.preempted_at]
        )
        by_preemption = tuple(workload.name for workload in sorted(delayed, key=lambda workload: workload.preempted_at))
        return (
            tuple((workload.name, workload.admission) for workload in held),
            tuple(requeued),
            nominated,
            by_preemption,
        )

    # Timers

    def timers(self, state: State) -> Iterator[Timer]:
        return timeouts.timers(state)

    def expire(self, state: State, timer: Timer) -> State:
        return timeouts.expire(state, timer)


def _waiting_by_queue(state: State) -> dict[str, list[str]]:
    """Return the Workloads that wait in each queue."""
    lines: dict[str, list[str]] = {}
    for workload in settings_of(state.base).workloads:
        gang = state.gangs.get(workload.name)
        if not workload.admission and gang and gang.lacks_pods and workload.is_queued:
            lines.setdefault(workload.queue, []).append(workload.name)
    return lines


def _pods_may_preempt(cluster: Cluster) -> bool:
    """Return whether kube-scheduler may evict a pod for that of a Workload."""
    priorities = {pod_set.pod_priority for workload in settings_of(cluster).workloads for pod_set in workload.pod_sets}
    highest = max(priorities, default=0)
    return len(priorities) > 1 or any(pod.priority < highest for pod in (*cluster.running, *cluster.foreign))


def _early_queues(state: State) -> Iterator[tuple[str, ...]]:
    """Yield the waiting Workloads of each queue that may be served before the others after a change.

    Kueue tries a StrictFIFO queue all the time, and the others a moment later. With a topology, it wakes them singly.
    """
    settings, waiting = settings_of(state.base), _waiting_by_queue(state)
    has_topology = any(flavor.levels for flavor in settings.flavors)
    early = (queue.name for queue in settings.queues if queue.name in waiting and (has_topology or queue.strict_fifo))
    return (tuple(waiting[name]) for name in early if len(waiting) > 1)


def _without_set_aside(model: Model, state: State) -> Iterator[tuple[str, ...]]:
    """Yield the waiting gangs without the Workloads that one queue, or each, may have set aside before the snapshot.

    Kueue tries the first Workload of each queue, its *head*. Unless the queue is StrictFIFO, a head that does not fit
    is set aside, and a snapshot does not show that. The Workloads behind it become heads earlier, and so meet other
    heads of their cohort. Here a Workload may have been set aside if it is refused even when only its own queue waits.
    """
    settings, lines = settings_of(state.base), _waiting_by_queue(state)
    strict, refused = {spec.name for spec in settings.queues if spec.strict_fifo}, list[frozenset[str]]()
    if len(lines) > 1:
        for queue, line in lines.items():
            if queue not in strict and len(line) > 1:
                alone = model.scheduler.admit(model.scheduler.with_only(model.cluster_of(state), line)).enqueued
                if alone:
                    refused.append(frozenset(line).difference(alone))
    for aside in filter(None, dict.fromkeys((frozenset[str]().union(*refused), *refused))):
        yield tuple(name for name, gang in state.gangs.items() if gang.lacks_pods and name not in aside)


def _is_managed(gang: Gang) -> bool:
    return gang.definition.queue != UNMANAGED


def _cycle(placement: Placement, caveats: tuple[Caveat, ...], changes: Changes, looping: Iterable[str] = ()) -> _Cycle:
    return _Cycle(
        placement=placement,
        caveats=caveats,
        enqueued=changes.admitted,
        dequeued=placement.released,
        workloads=changes.workloads,
        looping=frozenset(looping),
    )
