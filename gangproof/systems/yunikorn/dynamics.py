"""YuniKorn in the transition model: gangs reserve room with placeholders, which time out."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from reference.cluster import Cluster, GangStyle, Reason, ReasonCode, RunningPod
from reference.cluster.features import reduce_with_caveats
from reference.dynamics import Cycle, Event, Gang, Scheduler, State, Step, Timer
from reference.dynamics.pods import refreshed
from reference.dynamics.workloads import is_spare
from reference.framework import PolicyRun
from reference.framework.options import check_names
from reference.framework.policy import with_gangs_on_hold
from reference.schedulers.limits import refuse_too_many_pods
from reference.schedulers.yunikorn.current.batch import NAME, placement_of
from reference.schedulers.yunikorn.current.gangs import Gangs, StepKind
from reference.schedulers.yunikorn.current.gangs import Step as CoreStep
from reference.schedulers.yunikorn.current.reservations import RESERVATION_DELAY_MS
from reference.schedulers.yunikorn.current.snapshot import start
from reference.schedulers.yunikorn.options import Options


class YuniKornScheduler(Scheduler):
    """The core runs until its reservations and preemptions are done, with its placeholder timers stopped."""

    reserves_nodes = requests_race = True

    def cycle(self, cluster: Cluster, known: PolicyRun | None = None, released: Sequence[RunningPod] = ()) -> Cycle:
        """``known`` is of no use, because the policy runs past the timeouts."""
        reduced, dropped = reduce_with_caveats(cluster, self.policy.features, NAME)
        refuse_too_many_pods(reduced)
        check_names(NAME, self.options, ["node_order"])
        run = start(reduced, Options.of(reduced, self.options).node_order)
        _reserve_behind(run, released)
        run.finish(timeouts=False)
        waiting = {name: gang for name, gang in run.gangs.items() if not gang.is_running}
        reserving = frozenset(name for name, gang in waiting.items() if gang.unreserved)
        had_placeholders = {pod.application for pod in cluster.running if pod.is_placeholder and pod.task_group}
        past = (name for name, gang in waiting.items() if gang.application.is_gang and name not in reserving)
        return Cycle(
            with_gangs_on_hold(cluster, placement_of(run)),
            dropped,
            reserving=reserving,
            resumed=frozenset(name for name in past if waiting[name].preempted or name in had_placeholders),
            rejected={name: run.why(name) for name, gang in run.ended.items() if gang.rejected},
        )

    def timeouts_before(self, cluster: Cluster, run: PolicyRun) -> dict[str, tuple[str, ...]]:
        found: dict[str, tuple[str, ...]] = {}
        fired: tuple[str, ...] = ()
        for step in (step for step in run.log if isinstance(step, CoreStep)):
            if step.kind is StepKind.TIMEOUT:
                fired += (step.application,)
            elif step.kind is StepKind.ALLOCATION and fired:
                found[step.application] = fired
        anyway = set(self.cycle(cluster).placement.admitted) if found else set()
        return {name: found[name] for name in run.placement.admitted if name in found and name not in anyway}

    def starts_resumed(self, cluster: Cluster) -> Collection[str]:
        return cluster.settings.yunikorn.without_placeholders if cluster.settings.yunikorn else ()

    def places_singly(self, gang: Gang) -> bool:
        return gang.is_resumed or not gang.definition.is_gang

    def is_coupled(self, gangs: Collection[Gang]) -> bool:
        """The order of queues depends on all their pods."""
        return len({gang.definition.queue for gang in gangs}) > 1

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


def _reserve_behind(run: Gangs, pods: Sequence[RunningPod]) -> None:
    """Let the waiting pods reserve nodes while ``pods`` still run, and then end those."""
    partition, apps = run.partition, dict[str, list[RunningPod]]()
    leaves = {name for name, own in partition.queue_names.items() if partition.queues[own].is_leaf}
    for pod in (pod for pod in pods if pod.queue in leaves):
        apps.setdefault(f"{pod.application}|{pod.queue}|ended", []).append(pod)
    for name, own in apps.items():
        run.recover(name, own)
    if apps:
        run.decide()
        partition.set_clock(partition.now + RESERVATION_DELAY_MS + 1)
        run.decide()
    for name in apps:
        partition.remove_application(name)
