"""The states of an application in YuniKorn's core, and its removal when it has ended.

states.py has the table of transitions. Entering a state has effects too: it takes or frees a slot under the queue's
``max_applications``, or starts a timer. For example, an application whose last pod has ended becomes Completing, and
its timer then makes it Completed. ``remove_terminated`` finally takes it out of its queue.

The *shim* is the part of YuniKorn that talks to Kubernetes, and is told of each new state. *Upstream* is the real
YuniKorn. Cycles skip the pods that have failed until ``progress.epoch`` grows, so whatever frees a slot raises it.
"""

from reference.schedulers.yunikorn.current import accounting, waiting_asks
from reference.schedulers.yunikorn.current.application import (
    COMPLETING_TIMEOUT_MS,
    TERMINATED_TIMEOUT_MS,
    Application,
    StateTimer,
)
from reference.schedulers.yunikorn.current.messages import (
    TerminationType,
    UpdatedApplication,
)
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.states import TRANSITIONS, ApplicationEvent, ApplicationState


def handle(partition: PartitionState, app: Application, event: ApplicationEvent, why: str = "") -> bool:
    """Move ``app`` to its next state. Return False and change nothing if ``TRANSITIONS`` has none."""
    old, new = app.state, TRANSITIONS.get((app.state, event))
    if new is None:
        return False
    if new is old:
        return True
    app.state_timer = None
    if old is ApplicationState.RUNNING:
        app.queue.slots.stop_running()
        if app.queue.quota.limits.has_max_applications:  # another application may now be allowed to run
            partition.progress.epoch += 1
    app.state = new
    app.log.append(new)
    match new:
        case ApplicationState.RUNNING:
            app.queue.slots.start_running(app.id)
        case ApplicationState.COMPLETING:
            app.state_timer = StateTimer(partition.now + COMPLETING_TIMEOUT_MS, ApplicationEvent.COMPLETE)
        case ApplicationState.COMPLETED | ApplicationState.FAILED:
            app.state_timer = StateTimer(partition.now + TERMINATED_TIMEOUT_MS, ApplicationEvent.EXPIRE)
            if new is ApplicationState.COMPLETED:
                app.placeholder_timer = None
            partition.departures.terminated.append(app)
        case ApplicationState.REJECTED:
            app.state_timer = StateTimer(partition.now + TERMINATED_TIMEOUT_MS, ApplicationEvent.EXPIRE)
    partition.tell(UpdatedApplication(app.id, new, why))
    return True


def remove_terminated(partition: PartitionState) -> None:
    """Remove terminated applications, as a goroutine does upstream.

    Their allocations are released. Upstream deducts them from the queue but leaves them on the node.
    """
    for app in partition.departures.terminated:
        # It may have been removed already, and another application may have its ID.
        if partition.applications.get(app.id) is app:
            waiting_asks.forget_asks(partition, app)
            left = list(app.allocations.values())
            for request in left:
                accounting.drop(partition, app, request, ended=True)
            partition.ask_for(left, TerminationType.STOPPED_BY_RM, f"application {app.state.value}")
            leave(partition, app)
            partition.departures.ended.append(app)
    partition.departures.terminated.clear()


def leave(partition: PartitionState, app: Application) -> None:
    """Remove ``app``, which holds nothing, from its queue and the partition."""
    partition.users.forget(partition.path_names(app), app.id, app.user)
    app.queue.forget(app)
    del partition.applications[app.id]
    partition.progress.epoch += 1
