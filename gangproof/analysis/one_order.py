"""Caveats for what the placement of one scheduler run does not show, and the transition model does."""

import itertools
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Final

from gangproof.analysis.first_idle import starts_in
from gangproof.analysis.losses import loss_caveats, losses
from gangproof.analysis.regions import effort
from gangproof.analysis.verification.parts import split
from reference.cluster import Caveat, Cluster, Effect, Reason, ReasonCode, total
from reference.cluster.reasons import CaveatCode
from reference.dynamics import Model, Scheduler, State
from reference.dynamics.scheduler import TimerKind
from reference.dynamics.workloads import workloads_of
from reference.errors import sample
from reference.framework import PolicyRun

_CYCLES_TO_START: Final = 3
"""Enough for the first pods, those that wait for them, and a launcher. A longer chain is left in doubt."""
_CYCLES_WITH_EVICTIONS: Final = 16
"""Victims return and evict others, with a cycle or two for each priority. A large cluster gets fewer cycles."""
_UNSETTLED: Final = Caveat(
    "controller",
    "evicted pods return and compete for room for longer than one run shows; explain-pending follows them further",
    effects=Effect.BLOCKS | Effect.ADMITS,
)


def quota_races(cluster: Cluster, run: PolicyRun) -> Iterator[Caveat]:
    """Name the admitted gangs whose new pods may lose the room of a ResourceQuota to another workload."""
    owners = cluster.owners() if cluster.resource_quotas else {}
    for quota in cluster.resource_quotas:
        new, room = [each for each in quota.charges if each.uncreated], quota.hard - quota.used
        wanted = total(each.amounts * each.uncreated for each in new)
        if all(amount <= room.amount(key) for key, amount in wanted.items()):
            continue
        racing = {each.gang for each in new if all(n <= room.amount(key) for key, n in each.amounts.items() if n)}
        rivals = sorted({owners.get(name) or name for name in racing})
        text = (
            f"the controllers of {sample(rivals)} race for ResourceQuota {quota.name}, so this start is only one "
            "outcome; explain-pending covers the others"
        )
        if len(rivals) > 1:
            for name in sorted(racing.intersection(run.placement.admitted)):
                yield Caveat("quota race", text, name)


def controller_doubts(
    cluster: Cluster, run: PolicyRun, scheduler: Scheduler, later: Collection[str]
) -> Iterator[Caveat]:
    """Name the gangs that fare otherwise with their controllers, apart from those that start ``later``.

    One run takes all pods to exist, and a minimum for a start. But a Spark driver does nothing without an executor, and
    creates that only once it runs. Another gang may have taken the room by then. One run also forgets its victims. But
    their replacements can evict a gang that it has admitted, and a Job that fails frees the room of its other pods.
    """
    has_victims = any(eviction.preemptor for eviction in run.placement.evictions)
    if not (has_victims or _depends_on_controllers(cluster, run)):
        return
    model = Model(cluster, scheduler, run)
    state = _follow_cycles(model)
    admitted = set(run.placement.admitted).difference(later)
    started = {
        name
        for name, gang in state.gangs.items()
        if gang.was_admitted and (gang.has_started or gang.awaits_stage) and starts_in(model, state, name)
    }
    for name in sorted(admitted - started):
        yield Caveat(
            "controller", f"{name} is admitted, but may not get or keep all the pods that its work needs", name
        )
    cause = "react to the evictions" if state.evictions else "create some pods only later"
    for name in sorted(started.intersection(run.placement.pending)):
        yield Caveat("controller", f"{name} may get room, because controllers {cause}", name, effects=Effect.ADMITS)
    if state.evictions and (
        not state.is_idle or model.controllers.retrying(state) or model.controllers.competing(state)
    ):
        unsettled = {*run.placement.admitted, *run.placement.pending} - _out_of_reach(model, state)
        yield from (replace(_UNSETTLED, gang=name) for name in sorted(unsettled))


def _out_of_reach(model: Model, state: State) -> set[str]:
    """Return the gangs that no victim can affect, even if each victim evicts others in turn."""
    victims = {eviction.victim for eviction in state.evictions}
    before = (*model.snapshot.pods.values(), *model.snapshot.base.foreign)
    freed_nodes = {pod.node for pod in before if pod.name in victims}
    preemptors = {eviction.preemptor for eviction in state.evictions}
    involved = {gang.workload for gang in state.gangs.values() if gang.losses or gang.name in preemptors}
    reached = set(involved)
    for part in split(model, state, {*state.pods, *(pod.name for pod in state.base.foreign)}):
        own = [gang for gang in state.gangs.values() if gang.workload in part.workloads]
        other_queues = {gang.definition.queue for gang in state.gangs.values() if gang.workload not in part.workloads}
        is_hit = part.workloads & involved or part.places & freed_nodes
        if is_hit or any(model.scheduler.is_affected_by(state, own, queue) for queue in other_queues):
            reached |= part.workloads
    return {name for name, gang in state.gangs.items() if gang.workload not in reached}


def _follow_cycles(model: Model) -> State:
    """Return the state in which the scheduler becomes idle, or the last one that we can afford."""
    cycles = model.cycles(model.initial)
    *_, state = itertools.islice(cycles, _CYCLES_TO_START)
    if state.evictions:
        for _ in range(_CYCLES_TO_START, min(_CYCLES_WITH_EVICTIONS, effort(model, state))):
            state = next(cycles, state)
    return state


def _depends_on_controllers(cluster: Cluster, run: PolicyRun) -> bool:
    """Return whether pods are left over, beside a gang that needs more than its minimum or has later pods."""
    placed = Counter[str]()
    for assignment in (*run.placement.assignments, *run.placement.partial):
        placed[assignment.application] += assignment.count
    short = {app.name for app in cluster.applications if placed[app.name] < sum(g.max_pods for g in app.task_groups)}
    if not (short and cluster.statuses):
        return False
    admitted = set(run.placement.admitted)
    return any(
        work.late or (work.is_interdependent and short.intersection(work.gangs) and admitted.intersection(work.gangs))
        for work in workloads_of(cluster).values()
        if any(name in placed or name in short for name in work.gangs)
    )


def partial_starts(cluster: Cluster, run: PolicyRun, scheduler: Scheduler) -> Iterator[Caveat]:
    """Name the pending workloads that can run with the pods that they get, such as Spark with fewer executors."""
    single = {app.name for app in cluster.applications if not app.is_gang} if run.placement.partial else set()
    placed = Counter[str]()
    for each in (each for each in run.placement.partial if each.application in single):
        placed[each.application] += each.count
    if not placed:
        return
    model = Model(cluster, scheduler, run)
    before, after = model.snapshot, next(model.cycles(model.snapshot))
    for name in sorted(placed.keys() & after.gangs.keys()):
        old, new = before.gangs[name], after.gangs[name]
        if new.has_started and not old.has_started and len(new.pods) - len(old.pods) == placed[name]:
            yield Caveat(
                "partial start", "it runs with the pods that are placed; only its other pods are pending", name
            )


def failing_starts(model: Model, state: State, admitted: Collection[str]) -> Iterator[Caveat]:
    """Name the admitted gangs whose controller gives them up if their other pods stay pending."""
    for timer in model.timers(state):
        if timer.kind is TimerKind.DEADLINE and timer.gang in admitted:
            text = f"{timer.gang} starts, but fails at its deadline unless its other pods start too ({timer.seconds} s)"
            yield Caveat.of(CaveatCode.POD_LOSS, text, timer.gang, effects=Effect.NONE)


def pending_timeouts(cluster: Cluster, run: PolicyRun, scheduler: Scheduler) -> Iterator[Caveat]:
    """Return ``failing_starts`` for the placement of one run."""
    limited = {each.name for each in cluster.statuses if each.controller and each.controller.limits.pending_timeouts}
    if admitted := limited.intersection(run.placement.admitted):
        model = Model(cluster, scheduler, run)
        yield from failing_starts(model, next(model.cycles(model.snapshot)), admitted)


def lost_victims(cluster: Cluster, run: PolicyRun, scheduler: Scheduler) -> Iterator[Caveat]:
    """Name the running work that the evictions of one run end for good."""
    evictions = [each for each in run.placement.evictions if each.preemptor]
    if evictions and cluster.statuses:
        model = Model(cluster, scheduler, run)
        lost = losses(model, {each.victim for each in evictions}, is_drain=False).lost
        yield from loss_caveats(model, lost, evictions)


def early_deadlines(
    cluster: Cluster, run: PolicyRun, scheduler: Scheduler, later: Mapping[str, tuple[str, ...]]
) -> Iterator[Caveat]:
    """Name the gangs whose controller gives them up before a placeholder timeout that the run has let pass.

    ``later`` has the gangs that start after timeouts, each with the gangs that time out first.
    """
    pending = run.placement.pending.items()
    expired = [name for name, why in pending if isinstance(why, Reason) and why.code is ReasonCode.PLACEHOLDER_TIMEOUT]
    waits = {**{name: (name,) for names in (expired, *later.values()) for name in names}, **later}
    if not waits or not any(each.controller for each in cluster.statuses):
        return
    model, gangs = Model(cluster, scheduler), cluster.gangs()
    # A scheduler without timers, because a gang's shorter placeholder timeout would hide its deadline.
    timers = Model(cluster, Scheduler(scheduler.policy)).timers(next(model.cycles(model.snapshot)))
    deadlines = {each.gang: each.seconds for each in timers}
    for name in sorted(waits.keys() & deadlines.keys()):
        timeouts = ((each, gangs[each].definition.placeholder_timeout_seconds) for each in waits[name])
        seconds = max(n if each == name else min(n, deadlines.get(each, n)) for each, n in timeouts)
        if deadlines[name] < seconds:
            text = f"{name} fails at its deadline ({deadlines[name]} s), before the timeout shown here ({seconds} s)"
            yield Caveat.of(CaveatCode.DEADLINE, text, name)
