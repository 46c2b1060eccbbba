"""Kueue in the transition model: admission and binding are separate events, and unready Workloads time out."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from gangproof.systems.kubernetes.dynamics import has_unequal_priorities
from gangproof.systems.kueue.reclaimable import present_workloads, reclaimed
from reference.cluster import (
    Application,
    Caveat,
    Cluster,
    Effect,
    Placement,
    Reason,
    ReasonCode,
    RunningPod,
    Settings,
    TaskGroup,
)
from reference.cluster.controller import PodLoss
from reference.cluster.features import reduce_with_caveats
from reference.cluster.flavors import Flavors, with_flavors
from reference.cluster.settings.kueue import KueueSettings, WaitForPodsReady, Workload
from reference.cluster.status import Lifetime, required_pods, without_groups
from reference.dynamics import Action, Cycle, Event, Gang, Model, Scheduler, State, Step, Timer
from reference.dynamics.loops import Loop
from reference.dynamics.pods import is_transient, refreshed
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
    delays_readiness,
    in_other_orders,
    outlasts_eviction,
)
from reference.schedulers.kueue.victim_orders import order_caveats
from reference.schedulers.limits import refuse_too_many_pods

BACKOFF = "requeue backoff"
_ALL_PODS = Caveat(
    "all pods",
    "Indexed Jobs, training jobs and pod groups are assumed to need all their pods at once",
    effects=Effect.NONE,
)


@dataclass(frozen=True, slots=True)
class _Cycle(Cycle):
    workloads: Mapping[str, Workload] = field(default_factory=dict)
    """The Workloads that get or lose quota, as they are afterwards."""
    looping: frozenset[str] = frozenset()
    has_woken: bool = False
    """Whether it is the first cycle of all queues after a change."""


class KueueScheduler(Scheduler):
    """The settings hold each Workload's admission, and its gang has the labels and the size that follow from it."""

    has_admission = True
    interleaves = draws_nodes = True
    charges_failed_jobs = False  # its Workload is finished
    races = frozenset({"freed room", "sleeping workloads", "waking queues", "tied nodes", "slow victims"})

    def actions(self, model: Model, state: State) -> Iterator[Action]:
        """Admitted jobs create their pods in any order, and kube-scheduler retries the waiting ones in any order."""
        single = self.single_bindings(state)
        racing = single if single[1:] or (single and _pods_may_preempt(model.cluster)) else ()
        yield from dict.fromkeys((*super().actions(model, state), *racing))
        if state.base.resource_quotas and len(model.controllers.create(state).steps) > len(state.steps):
            yield Action(Event.CREATE)
        if state.is_settling and not state.steps:
            yield from (Action(Event.CYCLE, names) for names in _without_set_aside(model, state))
        if state.memory is True:
            yield from (Action(Event.CYCLE, names) for names in _early_queues(state))

    def after_change(self, state: State, *, has_new_nodes: bool, is_restarted: bool) -> Iterator[State]:
        """Its memory is whether it has yet to return to all its queues after a change."""
        yield replace(state, memory=True)

    def may_evict(self, cluster: Cluster) -> bool:
        return _settings(cluster).preempts or _pods_may_preempt(cluster) or has_unequal_priorities(cluster)

    def cycle(self, cluster: Cluster, known: PolicyRun | None = None, memory: Hashable = None) -> Cycle:
        check_names("kueue", self.options, [TIE_SEED])
        has_gangs = any(app.is_gang and app.members > 1 and app.queue != UNMANAGED for app in cluster.applications)
        assumed = (_ALL_PODS,) if has_gangs else ()
        if known and isinstance(known.state, Changes) and not (known.state.has_loops or known.state.has_uneven_victims):
            return _cycle(known.placement, known.caveats + assumed, known.state)
        reduced, caveats = reduce_with_caveats(cluster, self.policy.features, "kueue")
        refuse_too_many_pods(reduced)
        withheld, looping, kept = dict[str, str](), set[str](), self.tables(cluster)
        kept.apply_tie_seed(self.options)
        result, run = admit_and_bind(reduced, withheld, kept)
        others = in_other_orders(reduced, run)
        caveats += tuple(order_caveats(others))
        loops = [Loop(gangs, each.condition) for each in others for gangs in each.loops]
        slow = self.choices.choose_once([(), *(each.slow for each in others)], "slow victims") if self.choices else ()
        if slow:
            result, run = admit_and_bind(reduced, withheld, kept, slow=slow)
        while True:
            if not slow:  # a loop that takes a slow victim is noted above, with that condition
                caveats += result.caveats
                loops += (Loop(tuple(each)) for each in run.loops.values())
            # A loop has no last state. Its cohort stays as it is, and its members can neither start nor finish.
            members = {name for loop in run.loops.values() for name in loop}
            stopped = (w.name for w in run.workloads.values() if not w.admission and w.queue.path()[-1] in run.loops)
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
        """A Workload is queued even if none of its pods exists."""
        cluster, names = super().with_only(cluster, gangs), set(gangs)
        if (settings := cluster.settings.kueue) is None:
            return cluster
        workloads = tuple(each for each in settings.workloads if each.admission or each.name in names)
        return replace(cluster, settings=replace(cluster.settings, kueue=replace(settings, workloads=workloads)))

    def admit(self, cluster: Cluster) -> Cycle:
        placement, run = admit(reduce_with_caveats(cluster, self.policy.features, "kueue")[0])
        if run.loops:
            return super().admit(cluster)
        return _cycle(placement, (), run.changes())

    def bind(self, cluster: Cluster) -> Cycle:
        reduced, _ = reduce_with_caveats(cluster, self.policy.features, "kueue")
        return Cycle(bind_admitted(reduced, self.tables(cluster)).placement)

    def places_singly(self, gang: Gang) -> bool:
        """Kueue chooses the nodes of a gang with a topology, so the order of its pods changes nothing."""
        return (
            not gang.definition.all_topology
            if gang.status.holds_quota
            else not _is_managed(gang) and not gang.definition.is_gang
        )

    def may_create(self, state: State, gang: Gang) -> bool:
        """A job is suspended until it is admitted."""
        return gang.status.holds_quota or gang.name not in _workloads(state)

    def may_admit_otherwise(self, state: State, gang: str) -> bool:
        flavors = Flavors(_settings(state.base))
        workload = flavors.workloads.get(gang)
        if workload is None or workload.admission or (queue := flavors.queues.get(workload.queue)) is None:
            return False
        options = (each for pod_set in workload.pod_sets for each in flavors.options(queue, pod_set).values())
        return any(each[1:] for each in options) or any(each.min_count < each.count for each in workload.pod_sets)

    def starts_resumed(self, cluster: Cluster) -> Collection[str]:
        """kube-scheduler binds the pods that a ResourceQuota admits, however few, and those of each stage."""
        limited = {each.gang for quota in cluster.resource_quotas for each in quota.charges}
        limited.update(gang.name for gang in cluster.statuses if runs_in_stages(cluster, gang))
        return limited.intersection(each.name for each in _settings(cluster).workloads)

    def after_stage(self, state: State, groups: Collection[tuple[str, str]]) -> State:
        return _with_reclaimed(state, {name for name, _ in groups})

    def after_success(self, state: State, gang: str, pods: Sequence[RunningPod]) -> State:
        return _with_reclaimed(state, {gang})

    def shared(self, state: State, gang: Gang) -> set[Hashable]:
        settings, flavors = _settings(state.base), Flavors(_settings(state.base))
        if (workload := flavors.workloads.get(gang.name)) is None or workload.queue not in flavors.queues:
            return set()
        if settings.pods_ready and settings.pods_ready.block_admission:
            return {"blockAdmission"}
        queue, cohort = flavors.queues[workload.queue], workload.queue.split(".")[:2]
        if settings.fair_sharing or any(q.strict_fifo and q.name.split(".")[:2] == cohort for q in settings.queues):
            return {(*cohort,)}
        options = (each for pod_set in workload.pod_sets for each in flavors.options(queue, pod_set).values())
        held = (flavor for each in workload.admission for _, flavor in each.flavors)
        return {(*cohort, name) for name in (*held, *(flavor.name for each in options for flavor in each))}

    # Admissions

    def before_binding(self, state: State, cycle: Cycle) -> State:
        if not isinstance(cycle, _Cycle):
            return state
        known = _workloads(state) if cycle.workloads else {}  # a queue may have moved to another cohort since
        changed = [replace(each, queue=known.get(name, each).queue) for name, each in cycle.workloads.items()]
        memory = None if cycle.has_woken else state.memory
        return _with_workloads(replace(state, looping=cycle.looping, memory=memory), changed)

    def visible_settings(self, state: State) -> Settings:
        settings = state.base.settings
        if settings.kueue is None:
            return settings
        short = {name for name, gang in state.gangs.items() if gang.uncreated}
        workloads = (replace(w, has_uncreated_pods=True) if w.name in short else w for w in present_workloads(state))
        return replace(settings, kueue=replace(settings.kueue, workloads=tuple(workloads)))

    def key(self, state: State) -> Hashable:
        settings = _settings(state.base)
        present = list(present_workloads(state))
        held = [each for each in present if each.admission]
        if settings.preempts:  # the newest are preempted first
            held.sort(key=lambda each: each.reserved_at)
        by_return = sorted(present, key=lambda each: each.requeued_at)
        requeued = ((each.name, each.requeues, each.backoff) for each in by_return if each.requeued_at or each.backoff)
        nominated = tuple(each.name for each in present if each.is_nominated)
        delayed = [] if settings.sorts_cohort_by_priority else [each for each in present if each.preempted_at]
        by_preemption = tuple(each.name for each in sorted(delayed, key=lambda each: each.preempted_at))
        return tuple((each.name, each.admission) for each in held), tuple(requeued), nominated, by_preemption

    # Timers

    def timers(self, state: State) -> Iterator[Timer]:
        """The timeouts of a deadlock come in any order. Any other only frees what a Workload cannot use."""
        config = _settings(state.base).pods_ready
        if config is None and not any(each.backoff for each in _settings(state.base).workloads):
            return
        workloads = _workloads(state)
        waiting = [(g, workloads[n]) for n, g in state.gangs.items() if n in workloads and g.lacks_pods]
        unready = [(gang, workload) for gang, workload in waiting if config and _is_unready(config, gang, workload)]
        if config and unready and not _keeps_returning(config, state, waiting):
            yield from _readiness_timers(config, state, unready)
        elif not unready:
            for _, workload in [each for each in waiting if each[1].backoff][:1]:
                seconds = _backoff(config, workload.requeues) if config else 0
                yield Timer(workload.name, seconds, seconds, True, BACKOFF)

    def expire(self, state: State, timer: Timer) -> State:
        name, workloads, config = timer.gang, _workloads(state), _settings(state.base).pods_ready
        gang, workload = state.gangs[name], workloads[name]
        if config is None or timer.name == BACKOFF:
            state = state.changed(Step(Event.TIMEOUT, (name,), f"{name} returns to its queue after its backoff"))
            return _with_workloads(state, [replace(workload, backoff="")])
        # A Workload that has failed alone twice fails every time, and each of its backoffs lets the others through.
        is_futile = timer.is_harmless and gang.has_timed_out_alone
        is_deactivated = config.backoff_limit is not None and workload.requeues >= config.backoff_limit
        owner = gang.status.controller  # a job is only suspended, but plain pods are deleted
        is_deleted = owner is not None and owner.on_pod_loss is PodLoss.IGNORE and not owner.loss_rule
        text = f"{name} is evicted at the waitForPodsReady timeout ({timer.seconds} s)"
        state = state.changed(Step(Event.TIMEOUT, (name,), text, count=int(timer.is_harmless)))
        if is_futile or is_deactivated or is_deleted:
            ending = (
                "deactivated" if is_deactivated else "its pods are deleted" if is_deleted else "requeued, every time"
            )
            reason = Reason(
                f"its pods do not all start, so it is evicted at the waitForPodsReady timeout and {ending}",
                ReasonCode.PREEMPTED,
            )
            return replace(state.without_workloads([gang.workload]), failed={**state.failed, name: reason})
        times = (max(w.requeued_at, w.reserved_at) for w in workloads.values())
        now = 1 + max(*times, *(each.definition.created for each in state.gangs.values()), len(state.gangs))
        until = f"its backoff of {_backoff(config, workload.requeues + 1)} s ends"
        evicted = replace(
            workload, admission=(), is_ready=False, requeues=workload.requeues + 1, requeued_at=now, backoff=until
        )
        waiting = Counter(gang.waiting) + Counter(pod.task_group for pod in gang.pods if pod.task_group)
        gang = replace(
            gang, pods=(), waiting=waiting, has_timed_out_alone=gang.has_timed_out_alone or timer.is_harmless
        )
        state = replace(state.with_gangs([gang]), running=state.running - {gang.workload})
        return _with_workloads(state, [evicted])


def _settings(cluster: Cluster) -> KueueSettings:
    return cluster.settings.kueue or KueueSettings()


def _workloads(state: State) -> dict[str, Workload]:
    return {each.name: each for each in _settings(state.base).workloads}


def _lines(state: State) -> dict[str, list[str]]:
    """Return the Workloads that wait in each queue."""
    lines: dict[str, list[str]] = {}
    for each in _settings(state.base).workloads:
        if not each.admission and (gang := state.gangs.get(each.name)) and gang.lacks_pods and each.is_queued:
            lines.setdefault(each.queue, []).append(each.name)
    return lines


def _pods_may_preempt(cluster: Cluster) -> bool:
    """Return whether kube-scheduler may evict a pod for that of a Workload."""
    priorities = {own.pod_priority for each in _settings(cluster).workloads for own in each.pod_sets}
    highest = max(priorities, default=0)
    return len(priorities) > 1 or any(pod.priority < highest for pod in (*cluster.running, *cluster.foreign))


def _early_queues(state: State) -> Iterator[tuple[str, ...]]:
    """Yield the waiting Workloads of each queue that may be served before the others after a change.

    Kueue tries a StrictFIFO queue all the time, and the others a moment later. With a topology, it wakes them singly.
    """
    settings, waiting = _settings(state.base), _lines(state)
    has_topology = any(each.levels for each in settings.flavors)
    early = (each.name for each in settings.queues if each.name in waiting and (has_topology or each.strict_fifo))
    return (tuple(waiting[name]) for name in early if len(waiting) > 1)


def _without_set_aside(model: Model, state: State) -> Iterator[tuple[str, ...]]:
    """Yield the waiting gangs without the Workloads that one queue, or each, may have set aside before the snapshot.

    The Workloads behind those become heads earlier, and so meet other heads of their cohort.
    """
    settings, lines = _settings(state.base), _lines(state)
    strict, refused = {each.name for each in settings.queues if each.strict_fifo}, list[frozenset[str]]()
    if len(lines) > 1:
        for queue, line in lines.items():
            if queue not in strict and len(line) > 1:
                alone = model.scheduler.admit(model.scheduler.with_only(model.cluster_of(state), line)).enqueued
                if alone:
                    refused.append(frozenset(line).difference(alone))
    for aside in filter(None, dict.fromkeys((frozenset[str]().union(*refused), *refused))):
        yield tuple(name for name, gang in state.gangs.items() if gang.lacks_pods and name not in aside)


def _with_reclaimed(state: State, names: set[str]) -> State:
    workloads, changed = _workloads(state), []
    for gang in (state.gangs[name] for name in names & state.gangs.keys() & workloads.keys()):
        left = Counter(pod.task_group for pod in gang.pods) + Counter(gang.waiting) + Counter(gang.uncreated)
        changed.append(reclaimed(workloads[gang.name], left))
    return _with_records(state, changed)


def _with_records(state: State, changed: Iterable[Workload]) -> State:
    if (kueue := state.base.settings.kueue) is None:
        return state
    workloads = tuple((_workloads(state) | {each.name: each for each in changed}).values())
    settings = replace(state.base.settings, kueue=replace(kueue, workloads=workloads))
    return replace(state, base=replace(state.base, settings=settings))


def _is_managed(gang: Gang) -> bool:
    return gang.definition.queue != UNMANAGED


def _is_admitted(gang: Gang) -> bool:
    """The timeout does not run while an admission check is pending, and frees nothing if the job does not stop."""
    hold = gang.status.hold
    return hold is None or not ("check" in hold.details or outlasts_eviction(hold))


def _timeout(config: WaitForPodsReady, workload: Workload) -> int:
    return config.recovery_timeout_seconds if workload.is_ready else config.timeout_seconds


def _backoff(config: WaitForPodsReady, requeues: int) -> int:
    return min(config.backoff_base_seconds << min(max(requeues - 1, 0), 40), config.backoff_max_seconds)


def _is_unready(config: WaitForPodsReady, gang: Gang, workload: Workload) -> bool:
    """Return whether the Workload's waitForPodsReady timer runs."""
    has_timer = workload.admission and _timeout(config, workload) and _is_admitted(gang)
    return bool(has_timer) and delays_readiness(gang.definition, (*gang.waiting, *gang.uncreated))


def _readiness_timers(config: WaitForPodsReady, state: State, unready: list[tuple[Gang, Workload]]) -> Iterator[Timer]:
    holding = [(gang, workload) for gang, workload in unready if gang.pods]
    # Work that may stay may also end, so a second failure beside it proves nothing.
    is_open = any(pod.lifetime is Lifetime.UNCERTAIN for pod in (*state.pods.values(), *state.base.foreign))
    for gang, workload in holding or unready[:1]:
        if is_open and gang.has_timed_out_alone:
            continue
        seconds, now = _timeout(config, workload), state.base.taken_at or 0
        passed = 0 if workload.is_ready or not workload.reserved_at else max(now - workload.reserved_at, 0)
        remaining = max(seconds - passed // 1_000_000, 0)
        yield Timer(gang.name, seconds, remaining, not holding[1:], "waitForPodsReady timeout")


def _keeps_returning(config: WaitForPodsReady, state: State, waiting: Sequence[tuple[Gang, Workload]]) -> bool:
    """Return whether Workloads that cannot start may take turns for ever, ahead of those that wait behind them."""
    failing = [gang for gang, workload in waiting if workload.backoff]
    is_covered = len(failing) * config.timeout_seconds >= config.backoff_max_seconds
    others = [gang.definition.priority for gang, w in waiting if not w.backoff and not w.admission]
    if config.backoff_limit is not None or not (failing and others and is_covered):
        return False
    return config.keeps_position or min(gang.definition.priority for gang in failing) > max(others)


def _cycle(placement: Placement, caveats: tuple[Caveat, ...], changes: Changes, looping: Iterable[str] = ()) -> _Cycle:
    return _Cycle(
        placement,
        caveats,
        changes.admitted,
        placement.released,
        workloads=changes.workloads,
        looping=frozenset(looping),
    )


def _with_workloads(state: State, changed: Collection[Workload]) -> State:
    """Record new admissions and evictions, and give the gangs the pods that their jobs then create."""
    settings = state.base.settings
    if not changed or settings.kueue is None:
        return state
    flavors = Flavors(settings.kueue)
    limited = {each.gang for quota in state.base.resource_quotas for each in quota.charges}
    own = [each for each in changed if each.name in state.gangs]
    gangs = [_restarted(state.gangs[each.name], each, flavors, each.name in limited) for each in own]
    return _with_records(state.with_gangs(gangs), own)


def _restarted(gang: Gang, workload: Workload, flavors: Flavors, is_limited: bool) -> Gang:
    status = replace(gang.status, holds_quota=bool(workload.admission))
    if gang.pods or not (gang.waiting or gang.uncreated) or (status.hold and not is_transient(status.hold)):
        return replace(gang, status=status)
    definition = _definition(gang.definition, workload, flavors)
    before = Counter({group.name: group.max_pods for group in gang.definition.task_groups})
    done = before - Counter(gang.waiting) - Counter(gang.uncreated)  # pods that have succeeded
    for name in (name for each in workload.pod_sets if each.min_count < each.count for name in each.task_groups):
        del done[name]  # the size of a partial admission is already without them
    missing = Counter({group.name: group.max_pods for group in definition.task_groups}) - done
    uncreated = missing if is_limited else Counter({name: missing[name] for name in gang.uncreated if missing[name]})
    if definition.members != gang.definition.members:
        status = replace(status, minimum=required_pods(definition))
    return refreshed(
        replace(gang, definition=definition, status=status, waiting=missing - uncreated, uncreated=uncreated), {}
    )


def _definition(app: Application, workload: Workload, flavors: Flavors) -> Application:
    """Return the gang with the size and the flavors of its admission, or as it asks for one."""
    groups: dict[str, TaskGroup] = {group.name: group for group in app.task_groups}
    assignments, dropped = {each.name: each for each in workload.admission}, []
    for pod_set in workload.pod_sets:
        own, names = assignments.get(pod_set.name), [name for name in pod_set.task_groups if name in groups]
        chosen = [flavors[name] for _, name in own.flavors] if own else []
        count = own.count if own else pod_set.count
        for name in names:
            group = replace(groups[name], constraints=with_flavors(pod_set.constraints, pod_set, chosen))
            if pod_set.min_count < pod_set.count:  # partial admission
                size = min(group.max_pods, count) if names[1:] else count
                least = size if own else min(group.min_member if names[1:] else pod_set.min_count, size)
                group = replace(group, min_member=least, size=size if size > least else None) if size else group
                if not size:
                    dropped.append(name)
                count -= size
            groups[name] = group
    app = replace(app, task_groups=tuple(groups.values()), min_members=None if workload.admission else app.min_members)
    return without_groups(app, dropped) if dropped else app
