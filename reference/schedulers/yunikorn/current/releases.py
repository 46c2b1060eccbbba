"""Removes allocations and asks: on the shim's release, with their node, or with their application.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/partition.go (removeAllocation, removeNodeAllocations,
removeApplication) and objects/application.go (removeAllocationInternal, removeAsksInternal, ReplaceAllocation). It
differs where upstream crashes or corrupts its accounting:

- A confirmed replacement whose real pod is no longer parked is a removal. Upstream dereferences the missing pod.
- A placeholder that is removed without being replaced makes its real pod pending again.
- An application does not complete while a real pod is parked. Upstream allocates the pod after it has left its queue.
- A placeholder that is replaced when its node is removed is deducted. Upstream's placeholder count keeps it.
"""

from dataclasses import dataclass

from reference.schedulers.yunikorn.current import accounting, life_cycle, waiting_asks
from reference.schedulers.yunikorn.current.allocate import add_allocation
from reference.schedulers.yunikorn.current.application import Application, Request
from reference.schedulers.yunikorn.current.messages import AllocationRelease, AllocationResponse, TerminationType
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.states import ApplicationEvent, ApplicationState

_NOT_ECHOED = (TerminationType.TIMEOUT, TerminationType.PREEMPTED_BY_SCHEDULER)


@dataclass(frozen=True, slots=True)
class Removed:
    """The released requests, and the real pods that have replaced placeholders."""

    released: tuple[Request, ...] = ()
    confirmed: tuple[Request, ...] = ()


def release(partition: PartitionState, message: AllocationRelease) -> Removed:
    """Handle a release from the shim. An unknown application is ignored.

    The pod's ask is removed too, except after a timeout. Releases that the core asked for are not echoed.
    """
    app = partition.applications.get(message.application)
    if app is None:
        return Removed()
    if not message.key:
        gone = _remove_all(partition, app)
        if message.type is not TerminationType.TIMEOUT:
            remove_asks(partition, app)
        return _notify(partition, Removed(() if message.type in _NOT_ECHOED else tuple(gone)))
    replaces = message.type is TerminationType.PLACEHOLDER_REPLACED
    request = _remove(partition, app, message.key, message.type)
    removed = Removed()
    if request is not None:
        real = request.link if replaces else None
        if real is not None:
            _put_in_place(partition, app, request, real)
            removed = Removed(confirmed=(real,))
        else:
            accounting.give_back(partition, app, request)
            removed = Removed(() if message.type in _NOT_ECHOED else (request,))
    if message.type is not TerminationType.TIMEOUT:
        remove_asks(partition, app, message.key)
    return _notify(partition, removed)


def _notify(partition: PartitionState, removed: Removed) -> Removed:
    """Notify the shim of the releases and of the confirmed real pods."""
    partition.ask_for(removed.released, TerminationType.STOPPED_BY_RM, "removed")
    for real in removed.confirmed:
        partition.tell(AllocationResponse(new=(real.message(),)))
    return removed


def _remove(partition: PartitionState, app: Application, key: str, why: TerminationType) -> Request | None:
    """Remove an allocation from its application and user. The caller updates the node and queues."""
    request = app.allocations.get(key)
    if request is None:
        return None
    ended, event = False, None
    if request.placeholder:
        data = app.data_of(request.task_group)
        if why is TerminationType.PLACEHOLDER_REPLACED:
            data.replaced += 1
        else:
            data.timed_out += 1
            accounting.unpark(partition, app, request)
        accounting.drop_sums(partition, app, request)
        if app.allocated_placeholder.is_zero():
            app.placeholder_timer = None
            event = _after_last_placeholder(partition, app)
            ended = event in (ApplicationEvent.COMPLETE, ApplicationEvent.FAIL)
    else:
        accounting.drop_sums(partition, app, request)
        if _is_done(partition, app):
            ended, event = True, ApplicationEvent.COMPLETE
    partition.drop_usage(app, request.resources, ended)
    if event is not None:
        life_cycle.handle(partition, app, event)
    del app.allocations[key]
    app.queue.backlog.update(app)
    return request


def _after_last_placeholder(partition: PartitionState, app: Application) -> ApplicationEvent | None:
    """Return the event that removing the last placeholder raises, if any."""
    if app.state is ApplicationState.FAILING:
        return ApplicationEvent.FAIL
    if app.state is ApplicationState.RESUMING:
        return ApplicationEvent.RUN
    completing = app.state is ApplicationState.COMPLETING
    parked = bool(app.parked())
    if parked and (completing or partition.options.repaired):
        return None
    if (completing and app.state_timer is None) or app.is_idle():
        return ApplicationEvent.COMPLETE
    return None


def _is_done(partition: PartitionState, app: Application) -> bool:
    """Return whether the application is idle and, with ``repaired``, has no parked pod."""
    return app.is_idle() and not (partition.options.repaired and app.parked())


def _put_in_place(partition: PartitionState, app: Application, placeholder: Request, real: Request) -> None:
    """Put ``real`` in the place of the removed ``placeholder``, and free the difference."""
    placeholder.link = real.link = None
    add_allocation(partition, app, real, replaces=True)
    spare = placeholder.resources - real.resources
    if not spare.is_zero():
        app.queue.decrease(spare)
        partition.progress.epoch += 1
    if real.node == placeholder.node:
        accounting.swap(partition, placeholder, real)
    else:
        accounting.take_off(partition, placeholder)
    if placeholder.preempted:  # defensive: a replaced placeholder is never preempted
        app.queue.change_preempting(placeholder.resources * -1)


def remove_asks(partition: PartitionState, app: Application, key: str = "") -> None:
    """Remove one ask, or all for an empty key. An application with nothing left completes."""
    if not app.requests:
        return
    if key:
        request = app.requests.get(key)
        if partition.options.repaired and request is not None and request.placeholder and not request.allocated:
            app.data_of(request.task_group).timed_out += 1
        waiting_asks.forget_ask(partition, app, key)
    else:
        waiting_asks.forget_asks(partition, app)
    ends = app.state not in (ApplicationState.FAILING, ApplicationState.COMPLETING)
    if ends and _is_done(partition, app) and not app.placeholders():
        life_cycle.handle(partition, app, ApplicationEvent.COMPLETE)


def _remove_all(partition: PartitionState, app: Application) -> list[Request]:
    """RemoveAllAllocations. Unlike upstream, it deducts the user's usage even if asks are pending."""
    gone = list(app.allocations.values())
    for request in gone:
        if request.placeholder:
            app.data_of(request.task_group).timed_out += 1
        accounting.drop(partition, app, request, ended=True)
    if app.pending.is_zero():
        life_cycle.handle(partition, app, ApplicationEvent.COMPLETE)
    app.placeholder_timer = app.state_timer = None
    return gone


def remove_application(partition: PartitionState, name: str) -> tuple[Request, ...]:
    """Delete an application, if it exists, and return its allocations."""
    app = partition.applications.get(name)
    if app is None:
        return ()
    remove_asks(partition, app)
    gone = _remove_all(partition, app)
    life_cycle.leave(partition, app)
    return tuple(gone)


def remove_node(partition: PartitionState, node: str) -> Removed:
    """Remove a node, if it exists, and release its allocations.

    A placeholder whose real pod is parked elsewhere is replaced at once. A real pod that is parked on the node becomes
    pending again, and its placeholder stays released.
    """
    if node not in partition.nodes.index:
        return Removed()
    for request in list(partition.node_reservations.get(node, {}).values()):
        waiting_asks.unreserve(partition, partition.applications[request.application], request.key)
    capacity = partition.nodes.remove(node).capacity
    released: list[Request] = []
    confirmed: list[Request] = []
    on_it = partition.on_node.pop(node)
    for request in list(on_it.values()):
        app = partition.applications[request.application]
        other = request.link
        if other is not None and not request.placeholder:
            accounting.unpark(partition, app, other)
            continue
        if other is not None and other.node != node:
            _remove(partition, app, request.key, TerminationType.PLACEHOLDER_REPLACED)
            _put_in_place(partition, app, request, other)
            confirmed.append(other)
        else:
            accounting.unpark(partition, app, request)
            _remove(partition, app, request.key, TerminationType.UNKNOWN)
            accounting.give_back(partition, app, request)
        released.append(request)
    partition.change_total(capacity, -1)
    return _notify(partition, Removed(tuple(released), tuple(confirmed)))
