"""Kueue's waitForPodsReady in the transition model: a Workload whose pods do not all start is evicted and requeued.

For example, two admitted Workloads each hold half of their pods. At the timeout, Kueue evicts one. It waits for its
backoff, during which the other gets the freed nodes, and then returns to its queue.

A timeout is harmless if its Workload is the only one that holds a part: it then only frees what that Workload cannot
use. The model lets harmless timeouts pass in every run. The others end a deadlock, which a review must report first.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from gangproof.systems.kueue.records import settings_of, with_workloads, workloads_in
from reference.cluster import (
    Reason,
    ReasonCode,
)
from reference.cluster.loss_rules import PodLoss
from reference.cluster.settings.kueue import WaitForPodsReady, Workload
from reference.cluster.status import Lifetime
from reference.dynamics import Event, Gang, State, Step, Timer
from reference.dynamics.scheduler import TimerKind
from reference.schedulers.kueue.policy import (
    delays_readiness,
    outlasts_eviction,
)

_MAX_DOUBLINGS = 40
"""After so many, any backoff is above its maximum. This only keeps the number small."""


def timers(state: State) -> Iterator[Timer]:
    """Yield the timeouts that can come next. Those of a deadlock come in any order."""
    config = settings_of(state.base).pods_ready
    if config is None and not any(workload.backoff for workload in settings_of(state.base).workloads):
        return
    workloads = workloads_in(state)
    waiting = [(gang, workloads[name]) for name, gang in state.gangs.items() if name in workloads and gang.lacks_pods]
    unready = [(gang, workload) for gang, workload in waiting if config and _is_unready(config, gang, workload)]
    if config and unready and not _keeps_returning(config, state, waiting):
        yield from _readiness_timers(config, state, unready)
    elif not unready:
        first = next((workload for _, workload in waiting if workload.backoff), None)
        if first is not None:
            seconds = _backoff(config, first.requeues) if config else 0
            yield Timer(
                first.name, seconds=seconds, remaining=seconds, is_harmless=True, kind=TimerKind.REQUEUE_BACKOFF
            )


def expire(state: State, timer: Timer) -> State:
    """Return the state after a Workload's backoff has ended, or after it has been evicted."""
    name, workloads, config = timer.gang, workloads_in(state), settings_of(state.base).pods_ready
    gang, workload = state.gangs[name], workloads[name]
    if config is None or timer.kind is TimerKind.REQUEUE_BACKOFF:
        state = state.changed(Step(Event.TIMEOUT, (name,), f"{name} returns to its queue after its backoff"))
        return with_workloads(state, [replace(workload, backoff="")])

    text = f"{name} is evicted at the waitForPodsReady timeout ({timer.seconds} s)"
    state = state.changed(Step(Event.TIMEOUT, (name,), text, count=int(timer.is_harmless)))
    ending = _final_ending(config, gang, workload, timer)
    if ending:
        text = f"its pods do not all start, so it is evicted at the waitForPodsReady timeout and {ending}"
        failed = {**state.failed, name: Reason(text, ReasonCode.PREEMPTED)}
        return replace(state.without_workloads([gang.workload]), failed=failed)

    # The model has no clock. Any time after all others gives the Workload the right place in its queue.
    times = [max(other.requeued_at, other.reserved_at) for other in workloads.values()]
    times += [other.definition.created for other in state.gangs.values()]
    now = 1 + max(*times, len(state.gangs))
    until = f"its backoff of {_backoff(config, workload.requeues + 1)} s ends"
    evicted = replace(
        workload, admission=(), is_ready=False, requeues=workload.requeues + 1, requeued_at=now, backoff=until
    )
    waiting = Counter(gang.waiting) + Counter(pod.task_group for pod in gang.pods if pod.task_group)
    gang = replace(gang, pods=(), waiting=waiting, has_timed_out_alone=gang.has_timed_out_alone or timer.is_harmless)
    state = replace(state.with_gangs([gang]), running=state.running - {gang.workload})
    return with_workloads(state, [evicted])


def _final_ending(config: WaitForPodsReady, gang: Gang, workload: Workload, timer: Timer) -> str:
    """Say why an evicted Workload will never start, or return "" if it may."""
    if config.backoff_limit is not None and workload.requeues >= config.backoff_limit:
        return "deactivated"
    controller = gang.status.controller  # a job is only suspended, but plain pods are deleted
    if controller is not None and controller.losses.on_pod_loss is PodLoss.IGNORE and not controller.losses.loss_rule:
        return "its pods are deleted"
    # A Workload that has failed alone twice fails every time, and each of its backoffs lets the others through.
    return "requeued, every time" if timer.is_harmless and gang.has_timed_out_alone else ""


def _is_admitted(gang: Gang) -> bool:
    """The timeout does not run while an admission check is pending, and frees nothing if the job does not stop."""
    hold = gang.status.hold
    return hold is None or not ("check" in hold.details or outlasts_eviction(hold))


def _timeout(config: WaitForPodsReady, workload: Workload) -> int:
    return config.recovery_timeout_seconds if workload.is_ready else config.timeout_seconds


def _backoff(config: WaitForPodsReady, requeues: int) -> int:
    return min(config.backoff_base_seconds << min(max(requeues - 1, 0), _MAX_DOUBLINGS), config.backoff_max_seconds)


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
        yield Timer(gang.name, seconds, remaining, is_harmless=len(holding) <= 1, kind=TimerKind.PODS_READY)


def _keeps_returning(config: WaitForPodsReady, state: State, waiting: Sequence[tuple[Gang, Workload]]) -> bool:
    """Return whether Workloads that cannot start may take turns for ever, ahead of those that wait behind them."""
    failing = [gang for gang, workload in waiting if workload.backoff]
    is_covered = len(failing) * config.timeout_seconds >= config.backoff_max_seconds
    others = [gang.definition.priority for gang, workload in waiting if not (workload.backoff or workload.admission)]
    if config.backoff_limit is not None or not (failing and others and is_covered):
        return False
    return config.keeps_position or min(gang.definition.priority for gang in failing) > max(others)
