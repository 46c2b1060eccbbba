"""Turns a request into an allocation: in a cycle, in recovery, or by replacing its placeholder.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/application.go (addAllocationInternal, tryNode) and
pkg/scheduler/partition.go (UpdateAllocation).
"""

from reference.schedulers.yunikorn.current import accounting, life_cycle, waiting_asks
from reference.schedulers.yunikorn.current.application import Application, Request
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.states import ApplicationEvent, ApplicationState


def add_allocation(partition: PartitionState, app: Application, request: Request, replaces: bool = False) -> None:
    """Add ``request`` to its application and update the state. The caller has updated the node and queues.

    An application starts Running with its last placeholder, or with any real pod except the first replacement. One that
    has lost a placeholder therefore stays Accepted, a finding that ``repaired`` fixes.
    """
    if request.placeholder:
        if app.allocated_placeholder.is_zero():
            _start_placeholder_timer(partition, app)
        accounting.hold(partition, app, request)
        if (app.allocated_placeholder - app.placeholder_ask).is_zero():
            life_cycle.handle(partition, app, ApplicationEvent.RUN)
        return
    first = replaces and app.allocated.is_zero() and app.state is not ApplicationState.COMPLETING
    if not first or (partition.options.repaired and app.state is ApplicationState.ACCEPTED):
        life_cycle.handle(partition, app, ApplicationEvent.RUN)
    accounting.hold(partition, app, request)


def _start_placeholder_timer(partition: PartitionState, app: Application) -> None:
    """Start the timer at the first placeholder of an Accepted application, or with ``repaired`` a Running one."""
    starts = app.state is ApplicationState.ACCEPTED or (
        partition.options.repaired and app.state is ApplicationState.RUNNING
    )
    if app.placeholder_timer is None and starts and app.timeout_ms > 0:
        app.placeholder_timer = partition.now + app.timeout_ms


def allocate(partition: PartitionState, app: Application, request: Request, node: str) -> None:
    """Allocate a pending ask on ``node``. An Accepted application now counts against maxapplications."""
    accounting.put_on(partition, node, request)
    app.queue.increase(request.resources)
    request.allocated = True
    waiting_asks.stop_pending(partition, app, request)
    add_allocation(partition, app, request)
    if app.state is ApplicationState.ACCEPTED:
        app.queue.slots.set_allocating(app.id)


def recover(partition: PartitionState, app: Application, request: Request, node: str) -> None:
    """Add a pod that is already bound, ignoring quotas. A New application becomes Accepted."""
    app.queue.increase(request.resources)
    accounting.put_on(partition, node, request)
    request.allocated = True
    waiting_asks.new_request(partition, app, request)
    if app.state is ApplicationState.NEW:
        life_cycle.handle(partition, app, ApplicationEvent.RUN)
    add_allocation(partition, app, request)


def place(partition: PartitionState, app: Application, request: Request, node: str) -> None:
    """Allocate an ask on the node that the shim chose, ignoring quotas. It must no longer be pending."""
    app.queue.increase(request.resources)
    accounting.put_on(partition, node, request)
    request.allocated = True
    add_allocation(partition, app, request)


def park(partition: PartitionState, app: Application, request: Request, placeholder: Request, node: str) -> None:
    """Link a real ask to ``placeholder``, which must not be released or preempted, until its release is confirmed.

    If ``node`` is not the placeholder's, the ask holds it from now on. The queue and user do not count it yet.
    """
    request.allocated = True
    waiting_asks.stop_pending(partition, app, request)
    if node == placeholder.node:
        request.node = node
    else:
        accounting.put_on(partition, node, request)
    request.link, placeholder.link = placeholder, request
    placeholder.mark_released()
