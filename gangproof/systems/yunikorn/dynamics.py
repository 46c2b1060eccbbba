"""YuniKorn in the transition model: gangs reserve room with placeholders, which time out."""

import functools
import itertools
import math
from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gangproof.systems.yunikorn.reservations import Reservations, after_evictions, reserve_by_age, seen_gangs
from reference.cluster import (
    Application,
    Assignment,
    Caveat,
    Cluster,
    Effect,
    GangStyle,
    Placement,
    Reason,
    ReasonCode,
    RunningPod,
)
from reference.cluster.fewer_features import reduce_with_caveats
from reference.cluster.settings.yunikorn import DEFAULT_PROPERTIES, YuniKornSettings
from reference.dynamics import Action, Cycle, Event, Gang, Model, Scheduler, State, Step, Timer
from reference.dynamics.pods import refreshed
from reference.dynamics.workloads import is_spare
from reference.errors import sample
from reference.framework import Policy, PolicyRun
from reference.framework.kept import Kept
from reference.framework.options import check_names
from reference.schedulers.limits import refuse_too_many_pods
from reference.schedulers.yunikorn.current.application import Request
from reference.schedulers.yunikorn.current.batch import NAME, placement_of, resume
from reference.schedulers.yunikorn.current.gang_reasons import why_not_running
from reference.schedulers.yunikorn.current.gangs import Gangs
from reference.schedulers.yunikorn.current.snapshot import SHIM_INTERVAL_MS, SnapshotGangs
from reference.schedulers.yunikorn.current.steps import GangStep, GangStepKind
from reference.schedulers.yunikorn.options import Options

_SECOND: Final = 1_000_000
_NEVER: Final = 2**62
_DISTURBED: Final = Reservations(frozenset(), is_disturbed=True)


@dataclass(frozen=True, slots=True)
class _Preemption(Cycle):
    asks: tuple[tuple[str, str], ...] = ()
    """The gang and task group of the request that has preempted."""


class YuniKornScheduler(Scheduler):
    """The core runs until its reservations and preemptions are done, with its placeholder timers stopped.

    A preemption that would come after a placeholder timeout is left to the cycle that follows that timeout.
    """

    requests_race, no_memory = True, Reservations(frozenset())
    races = frozenset(
        {"single requests", "reservations", "unseen gangs", "delayed evictions", "random victims", "tied queues"}
    )
    has_tied_victims = True

    def actions(self, model: Model, state: State) -> Iterator[Action]:
        """The shim creates placeholders one by one, so the core may get those of new gangs and groups in any order.

        Once an ask has waited, the core serves it first.
        """
        memory = state.memory
        if not isinstance(memory, Reservations) or memory.waited or memory.nodes or memory.counted:
            return
        gangs = self._unordered(model, state, memory)
        requests = [((gang.name, group),) for gang in gangs for group in gang.waiting]
        if requests[1:] or state.absent or model.may_evict:
            yield from (Action(Event.BIND, pods=each) for each in requests)
        spent = dict(memory.preempted)
        if model.may_evict:
            for ((name, group),) in requests:
                if spent.get((name, group), 0) < state.gangs[name].waiting.get(group, 1):
                    yield Action(Event.EVICT, pods=((name, group),))

    def _unordered(self, model: Model, state: State, memory: Reservations) -> list[Gang]:
        """Return the gangs whose requests can come in any order. A snapshot shows the order of most."""
        gangs = [gang for gang in model.controllers.create(state).gangs.values() if gang.left]
        if state.is_settling and not memory.is_disturbed:
            return [state.gangs[name] for name in self.racing(state, [gang.name for gang in gangs])]
        return gangs

    def before_binding(self, state: State, cycle: Cycle) -> State:
        """Count the requests that have preempted out of turn and still wait. Each preempts only once."""
        if cycle.memory is not None or not isinstance(state.memory, Reservations):
            return state
        spent = Counter(dict(state.memory.preempted)) + Counter(cycle.asks if isinstance(cycle, _Preemption) else ())
        spent -= Counter(
            (each.application, each.task_group) for each in cycle.placement.partial for _ in range(each.count)
        )
        return replace(state, memory=replace(state.memory, preempted=frozenset(spent.items())))

    def after_change(self, state: State, *, has_new_nodes: bool, is_restarted: bool) -> Iterator[State]:
        """A node can join in the middle of a cycle, and a restarted shim submits the pods in any order."""
        if not is_restarted:
            yield state
        if has_new_nodes or is_restarted:
            yield replace(state, memory=_DISTURBED)

    def may_evict(self, cluster: Cluster) -> bool:
        settings = cluster.settings.yunikorn or YuniKornSettings()
        preempts = settings.preemption and any(not queue.guaranteed.is_zero() for queue in cluster.queues)
        return preempts or bool(settings.required_nodes or settings.undersized)

    def cycle(self, cluster: Cluster, known: PolicyRun | None = None, memory: Hashable = None) -> Cycle:
        """``known`` is of no use, because the policy runs past the timeouts."""
        return self._until_idle(cluster, self.tables(cluster, memory), memory)

    def resumed_policy(self, kept: Kept) -> Policy:
        return replace(self.policy, schedule=functools.partial(resume, kept))

    def before_evictions(self, cluster: Cluster, memory: Hashable) -> Cycle:
        """An ask preempts only after ``preemption.delay``, and then tries at intervals."""
        return self._until_idle(cluster, self.tables(cluster, memory), memory, passes_delay=False)

    def _until_idle(
        self,
        cluster: Cluster,
        kept: Kept,
        memory: Hashable,
        *,
        passes_delay: bool = True,
        max_preemptions: int | None = None,
    ) -> Cycle:
        too_late: list[str] = []
        while True:
            run, dropped = self._core(cluster, kept)
            run.partition.steering.max_preemptions = max_preemptions
            if not passes_delay:
                run.partition.options = replace(run.partition.options, preemption=False)
            if isinstance(memory, Reservations):
                memory.restore(run, cluster)
            else:
                reserve_by_age(run, cluster)
            run.decide()
            late = _asks_behind(timer := _first_timer(run), run, cluster)
            for ask in (ask for name in too_late for ask in late[name]):
                ask.preemption_checked = _NEVER
            run.finish(timeouts=False)
            if not (names := [name for name, asks in late.items() if any(ask.triggered_preemption for ask in asks)]):
                break
            too_late += names
        if too_late:
            dropped += _delay_caveats(timer, too_late)
        else:
            run.keep(kept)
        whole = self._result(run, cluster, kept, memory, dropped)
        limit = min(run.losses.new_victims.values(), default=None)
        if limit in (None, max_preemptions):  # one step of the core can both evict and bind, and cannot be split
            return whole
        fresh = Kept()
        fresh.choices = self.choices
        first = self._until_idle(cluster, fresh, memory, passes_delay=passes_delay, max_preemptions=limit).next_part
        return whole if first.changes_nothing else replace(whole, first_part=first)

    def _result(
        self, run: SnapshotGangs, cluster: Cluster, kept: Kept, memory: Hashable, dropped: tuple[Caveat, ...]
    ) -> Cycle:
        waiting = {name: gang for name, gang in run.gangs.items() if not gang.is_running}
        reserving = frozenset(name for name, gang in waiting.items() if gang.unreserved)
        had_placeholders = {pod.application for pod in cluster.running if pod.is_placeholder and pod.task_group}
        past = (name for name, gang in waiting.items() if gang.application.is_gang and name not in reserving)
        pending = waiting | {name: gang for name, gang in run.ended.items() if not gang.is_running}
        causes = {
            **cluster.on_hold(),
            **{n: why_not_running(run, n) if gang.preempted else None for n, gang in pending.items()},
        }
        return Cycle(
            placement_of(run, kept.defer(causes, lambda name: {name: why_not_running(run, name)})),
            dropped,
            reserving=reserving,
            resumed=frozenset(name for name in past if waiting[name].preempted or name in had_placeholders),
            rejected={name: why_not_running(run, name) for name, gang in run.ended.items() if gang.rejected},
            memory=Reservations.of(run, memory),
            has_preempted=any(gang.preempted for gang in run.gangs.values()),
        )

    def allocate(self, cluster: Cluster, pods: Sequence[tuple[str, str]]) -> Cycle:
        """The shim creates placeholders one by one, so the core may get those of several gangs in any order."""
        run, dropped = self._core(cluster, kept := self.tables(cluster))
        served = Counter((name, group, node) for name, group in pods if (node := _allocated(run, name, group)))
        partial = tuple(Assignment(*cell, count) for cell, count in served.items())
        reserving = frozenset(name for name, gang in run.gangs.items() if gang.unreserved)
        run.keep(kept)
        return Cycle(Placement((), (), partial=partial), dropped, reserving=reserving)

    def preempt(self, cluster: Cluster, gang: str, task_group: str) -> Cycle:
        run, dropped = self._core(cluster, self.tables(cluster))  # not kept, because the ask is backdated
        is_late = _asks_behind(timer := _first_timer(run), run, cluster).get(gang)
        if run.allocate(gang, task_group) or not run.preempt(gang, task_group):  # an ask with room evicts nothing
            return Cycle(Placement((), ()), dropped)
        if is_late:
            return Cycle(Placement((), ()), dropped + _delay_caveats(timer, [gang]))
        node = _allocated(run, gang, task_group)
        partial = (Assignment(gang, task_group, node, 1),) if node else ()
        return _Preemption(
            Placement((), (), evictions=tuple(sorted(run.losses.evictions)), partial=partial),
            dropped,
            asks=((gang, task_group),),
            reserving=frozenset(name for name, each in run.gangs.items() if each.unreserved),
            resumed=frozenset(name for name, each in run.gangs.items() if each.preempted and each.application.is_gang),
        )

    def _core(self, cluster: Cluster, kept: Kept) -> tuple[SnapshotGangs, tuple[Caveat, ...]]:
        reduced, dropped = reduce_with_caveats(cluster, self.policy.features, NAME)
        refuse_too_many_pods(reduced)
        check_names(NAME, self.options, ["node_order"])
        order = Options.of(reduced, self.options).node_order
        return SnapshotGangs(reduced, order, kept), dropped

    def timeouts_before(self, cluster: Cluster, run: PolicyRun) -> dict[str, tuple[str, ...]]:
        found: dict[str, tuple[str, ...]] = {}
        fired: tuple[str, ...] = ()
        for step in (step for step in run.log if isinstance(step, GangStep)):
            if step.kind is GangStepKind.TIMEOUT:
                fired += (step.application,)
            elif step.kind is GangStepKind.ALLOCATION and fired:
                found[step.application] = fired
        anyway = set(self.cycle(cluster).placement.admitted) if found else set()
        return {name: found[name] for name in run.placement.admitted if name in found and name not in anyway}

    def alternatives(self, state: State, names: Collection[str]) -> Iterator[State]:
        """The core orders the gangs of one second at random, and the shim submits them in any order."""
        gangs = sorted((state.gangs[name] for name in names), key=lambda gang: gang.definition.submitted)
        if state.memory == self.no_memory:  # the other gangs have yet to arrive, but these may have waited
            if names:
                yield replace(state, memory=Reservations(frozenset(names)))
            return
        memories = list(self._memories(state, gangs))

        def in_order(order: list[Gang]) -> State:
            return state.with_gangs(
                g.submitted_as(old.definition.submitted) for g, old in zip(order, gangs, strict=True)
            )

        yield from map(in_order, _likely_orders(gangs))
        yield from (replace(state, memory=each) for each in memories)
        for other in map(in_order, itertools.islice(_all_orders(gangs), 1, None)):
            yield from (replace(other, memory=each) for each in (state.memory, *memories))

    def _memories(self, state: State, gangs: list[Gang]) -> Iterator[Reservations]:
        names, seen = {gang.name for gang in gangs}, seen_gangs(state.base)
        if holding := {gang.name for gang in gangs if gang.pods} - seen:  # it is not known for how long
            yield Reservations(seen | holding)
        running = {gang.name for gang in gangs if gang.runs_pods} & seen  # their waiting pods may be replacements
        if running and seen.intersection(names) - running:
            yield Reservations(seen - running)
        if len(gangs) > 1:
            yield from after_evictions(state.base, (gang.left for gang in gangs if gang.left))

    def unseen(self, state: State, names: Collection[str]) -> Collection[str]:
        return set(names) - seen_gangs(state.base)

    def racing(self, state: State, names: Collection[str]) -> list[str]:
        seen = seen_gangs(state.base)
        new = [
            state.gangs[name] for name in names if name not in seen and not state.pods_of(state.gangs[name].workload)
        ]
        times = sorted((gang.definition.created, gang.name) for gang in new if gang.definition.created)
        close = (pair for pair in itertools.pairwise(times) if pair[1][0] - pair[0][0] <= _SECOND)
        return list(dict.fromkeys(name for pair in close for _, name in pair))

    def eviction_delay(self, cluster: Cluster, app: Application) -> int:
        """A pod evicts only once, even if that has freed too little, and a snapshot does not show whether it has."""
        properties = dict(cluster.settings.yunikorn.queues) if cluster.settings.yunikorn else {}
        return (properties.get(app.queue, DEFAULT_PROPERTIES).preemption_delay_ms + 2 * SHIM_INTERVAL_MS) // 1000

    def starts_resumed(self, cluster: Cluster) -> Collection[str]:
        return cluster.settings.yunikorn.without_placeholders if cluster.settings.yunikorn else ()

    def spared(self, pods: Sequence[RunningPod]) -> Collection[str]:
        """Preemption spares the first pod of an application."""
        by_age = sorted((pod for pod in pods if not pod.is_placeholder), key=lambda pod: pod.created)
        first = {pod.application: pod for pod in reversed(by_age)}
        return {pod.name for pod in first.values() if not pod.outlives_first}

    def survivors(self, pods: Sequence[RunningPod], gone: Collection[str]) -> tuple[RunningPod, ...]:
        """No other pod inherits the protection of the first."""
        is_gone = any(pod.outlives_first for pod in pods) or any(name in gone for name in self.spared(pods))
        left = super().survivors(pods, gone)
        return tuple(pod if pod.outlives_first is is_gone else replace(pod, outlives_first=is_gone) for pod in left)

    def places_singly(self, gang: Gang) -> bool:
        return gang.is_resumed or not gang.definition.is_gang

    def is_coupled(self, gangs: Collection[Gang]) -> bool:
        """The order of queues depends on all their pods."""
        return len({gang.definition.queue for gang in gangs}) > 1

    def is_affected_by(self, state: State, gangs: Collection[Gang], queue: str) -> bool:
        """Only the usage of a queue that holds some of the gangs, but not all, can change their order."""
        paths = [{each.name for each in state.base.queues.path(name)} for name in {g.definition.queue for g in gangs}]
        return any(
            f"{queue}.".startswith(f"{name}.") for name in paths[0].union(*paths) - paths[0].intersection(*paths)
        )

    def timers(self, state: State) -> Iterator[Timer]:
        """A timer runs from a gang's first placeholder."""
        settings = state.base.settings.yunikorn
        now = max(state.base.taken_at or 0, settings.snapshot_time if settings else 0)
        firsts: dict[str, list[int]] = {}
        for pod in state.pods.values():
            if pod.is_placeholder and not pod.is_terminating and pod.application in state.gangs:
                firsts.setdefault(pod.application, []).append(pod.started or pod.created or now)
        for name, times in firsts.items():
            gang = state.gangs[name]
            is_reserving = gang.left is not None and any(pod.is_placeholder for pod in gang.pods)
            if is_reserving or any(is_spare(pod) and pod.application == name for _, pod in state.others.values()):
                seconds = gang.definition.placeholder_timeout_seconds
                remaining = max(seconds - max(now - min(times), 0) // 1_000_000, 0)
                yield Timer(name, seconds, remaining, is_harmless=not is_reserving and gang.has_started)

    def expire(self, state: State, timer: Timer) -> State:
        gang = state.gangs[timer.gang]
        spare = {name for name, (_, pod) in state.others.items() if is_spare(pod) and pod.application == gang.name}
        state, style = state.without_pods(spare), gang.definition.style
        if timer.is_harmless or not any(pod.is_placeholder for pod in gang.pods):
            text = f"the unused placeholders of {gang.name} time out ({timer.seconds} s)"
            return state.changed(Step(Event.TIMEOUT, (gang.name,), text))
        text = f"{gang.name} loses its placeholders at its {style.value} timeout ({timer.seconds} s)"
        state = state.changed(Step(Event.TIMEOUT, (gang.name,), text))
        if style is GangStyle.HARD:
            failed = {gang.name: Reason("it fails at its Hard placeholder timeout", ReasonCode.PLACEHOLDER_TIMEOUT)}
            return replace(state.without_workloads([gang.workload]), failed={**state.failed, **failed})
        # The shim asks for the real pods a second later, so other gangs see the free room first.
        later = Counter(gang.waiting) + Counter(gang.uncreated) + Counter(pod.task_group for pod in gang.pods)
        return state.with_gangs([refreshed(replace(gang, pods=(), waiting={}, uncreated=later, is_resumed=True), {})])


def _allocated(run: Gangs, name: str, group: str) -> str:
    """Allocate one pod if the core allows it, and return its node."""
    return next(reversed(run.gangs[name].bound.values())).node if run.allocate(name, group) else ""


def _first_timer(run: Gangs) -> tuple[float, str]:
    """Return when the first gang that lacks placeholders times out, in milliseconds, and its name."""
    apps = run.partition.applications
    timers = ((apps[g.application.counts_as].placeholder_timer, name) for name, g in run.gangs.items() if g.unreserved)
    return min(((due, name) for due, name in timers if due is not None), default=(math.inf, ""))


def _asks_behind(timer: tuple[float, str], run: Gangs, cluster: Cluster) -> dict[str, list[Request]]:
    """Return, by gang, the asks whose ``preemption.delay`` has not passed by that timeout."""
    if not timer[1]:
        return {}
    found, elapsed = {}, ((cluster.taken_at or 0) - run.snapshot_time) // 1000 if run.snapshot_time else 0
    for name, gang in run.gangs.items():
        if asks := [ask for ask in run.pending(name) if not ask.triggered_preemption]:
            created = (at - run.snapshot_time) // 1000 if (at := gang.application.created) else max(elapsed, 0)
            delay = run.partition.applications[asks[0].application].queue.config.preemption_delay_ms
            if max(timer[0], elapsed) <= created + delay:
                found[name] = asks
    return found


def _delay_caveats(timer: tuple[float, str], preemptors: list[str]) -> tuple[Caveat, ...]:
    """The model has no clock, and in another run the asks may be older when the timer starts."""
    text = (
        f"the placeholders of {timer[1]} may time out before preemption.delay lets {sample(preemptors, 3)} evict pods"
    )
    return tuple(
        Caveat("preemption.delay", text, name, effects=Effect.BLOCKS | Effect.FREES_ROOM | Effect.EVICTS)
        for name in dict.fromkeys((*preemptors, timer[1]))
    )


def _all_orders(gangs: list[Gang]) -> Iterator[list[Gang]]:
    """Yield every order in which no gang passes one that is more than a second older, the given order first."""
    todo = [(list[Gang](), gangs, 0)]
    while todo:
        done, rest, position = todo.pop()
        if not rest:
            yield done
            continue
        oldest = rest[0].definition.created
        if oldest and position + 1 < len(rest) and 0 <= rest[position + 1].definition.created - oldest <= _SECOND:
            todo.append((done, rest, position + 1))
        todo.append(([*done, rest[position]], [*rest[:position], *rest[position + 1 :]], 0))


def _likely_orders(gangs: list[Gang]) -> Iterator[list[Gang]]:
    """Yield the orders in which one gang passes the ones that were created at most a second earlier."""
    for late, gang in enumerate(gangs):
        created = gang.definition.created
        early = next(
            i for i, each in enumerate(gangs) if i == late or 0 <= created - each.definition.created <= _SECOND
        )
        if created and early < late:
            yield [*gangs[:early], gang, *gangs[early:late], *gangs[late + 1 :]]
            if late - early > 1:
                yield [*gangs[:early], *gangs[early : late + 1][::-1], *gangs[late + 1 :]]
