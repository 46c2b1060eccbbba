"""The placeholder and state timers, on a virtual clock.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/application.go (timeoutPlaceholderProcessing,
timeoutStateTimer) and pkg/common/utils.go (the timeout after a restart).
"""

from collections.abc import Iterator

from reference.cluster import GangStyle
from reference.schedulers.yunikorn.current import life_cycle, waiting_asks
from reference.schedulers.yunikorn.current.application import DEFAULT_TIMEOUT_MS, Application, Request
from reference.schedulers.yunikorn.current.messages import AddApplication, TerminationType
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.states import ApplicationEvent, ApplicationState

RESERVATION_TIMEOUT = "ResourceReservationTimeout"
"""YuniKorn's message when the placeholders of a gang time out."""


def timeout_of(message: AddApplication, now: int) -> int:
    """Return the placeholder timeout (default: 15 minutes), less the time since the application was created."""
    timeout = message.timeout_ms or DEFAULT_TIMEOUT_MS
    return timeout if message.created is None else max(timeout - (now - message.created), 1)


def next_due(partition: PartitionState) -> int | None:
    """Return when the next timer fires, or None."""
    return min((due for due, _, _ in _timers(partition)), default=None)


def first(partition: PartitionState) -> tuple[int, Application] | None:
    """Return the next timer's time and application. Ties go to the earlier arrival."""
    found = min(_timers(partition), key=lambda timer: timer[:2], default=None)
    return None if found is None else (found[0], found[2])


def _timers(partition: PartitionState) -> Iterator[tuple[int, int, Application]]:
    for app in (*partition.applications.values(), *partition.departures.ended):
        if app.placeholder_timer is not None:
            yield app.placeholder_timer, app.arrival, app
        if app.state_timer is not None:
            yield app.state_timer.due, app.arrival, app


def fire_due(partition: PartitionState) -> None:
    """Fire all due timers, by time and then by arrival."""
    while (due := first(partition)) is not None and due[0] <= partition.now:
        when, app = due
        if app.placeholder_timer == when:
            placeholder_timeout(partition, app)
        else:
            state_timeout(partition, app)
        life_cycle.remove_terminated(partition)


def placeholder_timeout(partition: PartitionState, app: Application) -> None:
    """Handle a placeholder timeout.

    A Running or Completing application only loses its unreleased placeholders. Any other resumes (Soft) or fails
    (Hard): its allocations are released in one message and its pending asks in another. This treats real pods as
    placeholders, a finding that ``repaired`` fixes.
    """
    app.placeholder_timer = None
    runs = app.state in (ApplicationState.RUNNING, ApplicationState.COMPLETING)
    repaired = partition.options.repaired
    started = repaired and (app.allocated_placeholder.is_zero() or not app.allocated.is_zero() or bool(app.parked()))
    if started or (runs and not app.allocated_placeholder.is_zero()):
        _release_free(partition, app, "releasing allocated placeholders on placeholder timeout")
    else:
        _give_up_reserving(partition, app)


def _give_up_reserving(partition: PartitionState, app: Application) -> None:
    hard, repaired = app.style is GangStyle.HARD, partition.options.repaired
    life_cycle.handle(partition, app, ApplicationEvent.FAIL if hard else ApplicationEvent.RESUME, RESERVATION_TIMEOUT)
    app.given_up = True
    keeps_reals = repaired and not hard
    taken = [r for r in app.allocations.values() if r.placeholder or not repaired]
    dropped = [r for r in app.waiting if r.placeholder or not keeps_reals]
    allocated = [r for r in taken if not (repaired and r.released) and r.mark_released()]
    pending = [r for r in dropped if r.mark_released()]
    for request in pending:
        # Upstream counts every pending ask, and panics on a real ask of a group without placeholders.
        if request.task_group in app.placeholder_data and (request.placeholder or not repaired):
            app.data_of(request.task_group).timed_out += 1
    _drop_asks(partition, app, [r for r in app.requests.values() if r.placeholder or not keeps_reals])
    why = "releasing {} placeholders on placeholder timeout"
    partition.ask_for(allocated, TerminationType.TIMEOUT, why.format("allocated"))
    partition.ask_for(pending, TerminationType.TIMEOUT, why.format("pending"))


def _drop_asks(partition: PartitionState, app: Application, requests: list[Request]) -> None:
    """removeAsksInternal. It may complete an application that has nothing left."""
    for request in requests:
        waiting_asks.forget_ask(partition, app, request.key)
    stays = app.state in (ApplicationState.FAILING, ApplicationState.COMPLETING)
    if requests and app.is_idle() and not stays and not app.placeholders():
        life_cycle.handle(partition, app, ApplicationEvent.COMPLETE)


def _release_free(partition: PartitionState, app: Application, why: str) -> None:
    """Release the placeholders that are neither released nor preempted yet."""
    free = [ph for ph in app.placeholders() if not ph.released and ph.mark_released()]
    partition.ask_for(free, TerminationType.TIMEOUT, why)


def state_timeout(partition: PartitionState, app: Application) -> None:
    """Fire the state timer. A Completing application first releases its placeholders, and completes with the last."""
    timer = app.state_timer
    if timer is None:
        return
    if app.state is ApplicationState.COMPLETING and not app.allocated_placeholder.is_zero():
        _release_free(partition, app, "releasing placeholders on app complete")
        app.state_timer = None
        return
    life_cycle.handle(partition, app, timer.event)
    if app.state is ApplicationState.EXPIRED:
        partition.departures.ended.remove(app)
