"""The *asks* of a YuniKorn partition, which are its pods that wait for a node, and the nodes that they reserve.

A pending ask is counted in its application, in each queue up to the root, and in the ``backlog`` of its leaf queue,
which lists what a cycle has to try. These functions keep those in step. For example, after ``make_pending`` for an ask
of 2 GPUs in root.a, both root.a and root have 2 more GPUs pending, and the next cycle looks at its application.

An ask that finds no room may *reserve* a node, which keeps other asks off it. A ``Request`` is the record of a pod,
both while it is an ask and once it has a node. A *placeholder* is a pod that holds room for a member of a gang.
"""

from reference.schedulers.yunikorn.current.application import (
    Application,
    Request,
)
from reference.schedulers.yunikorn.current.partition_state import PartitionState


def new_request(partition: PartitionState, app: Application, request: Request) -> None:
    """Register a request. A placeholder counts in its group, and an application is as old as its oldest pod."""
    app.requests[request.key] = request
    app.submitted = min(app.submitted, request.created)
    if request.placeholder:
        app.data_of(request.task_group).count += 1


def make_pending(partition: PartitionState, app: Application, request: Request, *equal: Request) -> None:
    """Add ``request`` to the pending asks, and also the ``equal`` asks, which differ from it only in their keys."""
    key = (request.resources, request.required_node, request.constraints, request.neighbours)
    shape = partition.shortcuts.shapes.setdefault(key, len(partition.shortcuts.shapes))
    for ask in (request, *equal):
        ask.shape = shape
        app.add_waiting(ask)
    size = request.resources * (1 + len(equal)) if equal else request.resources
    app.pending = app.pending + size
    app.queue.change_pending(size)
    app.queue.backlog.count_asks(request.resources, 1 + len(equal))
    app.queue.backlog.update(app)


def stop_pending(partition: PartitionState, app: Application, request: Request) -> None:
    """Remove ``request`` from the pending asks."""
    app.remove_waiting(request)
    app.pending = app.pending - request.resources
    app.queue.change_pending(request.resources, -1)
    app.queue.backlog.count_asks(request.resources, -1)
    app.queue.backlog.update(app)


def forget_ask(partition: PartitionState, app: Application, key: str) -> None:
    """Remove an ask, pending or allocated, and its reservation."""
    request = app.requests.pop(key, None)
    unreserve(partition, app, key)
    if request is not None and not request.allocated:
        stop_pending(partition, app, request)


def forget_asks(partition: PartitionState, app: Application) -> None:
    """Remove all asks of ``app``."""
    for key in list(app.requests):
        forget_ask(partition, app, key)


def reserve(partition: PartitionState, app: Application, request: Request, node: str) -> None:
    """Reserve ``node`` for a pending ask."""
    if app.reservations.get(request.key) == node:
        return
    unreserve(partition, app, request.key)
    partition.nodes.reserve(node)
    app.queue.backlog.untried_reserved.add(app)
    app.reservations[request.key] = node
    partition.node_reservations.setdefault(node, {})[request.id] = request
    app.queue.reserved[app.id] = app.queue.reserved.get(app.id, 0) + 1
    request.reserved_since = partition.now
    partition.progress.reservations_made += 1


def unreserve(partition: PartitionState, app: Application, key: str) -> None:
    """Cancel an ask's reservation, if it has one."""
    node = app.reservations.pop(key, None)
    if node is None:
        return
    on_node = partition.node_reservations[node]
    del on_node[app.id, key]
    if not on_node:
        del partition.node_reservations[node]
        partition.nodes.unreserve(node)
    remaining = app.queue.reserved[app.id] - 1
    if remaining:
        app.queue.reserved[app.id] = remaining
    else:
        del app.queue.reserved[app.id]
        app.queue.backlog.untried_reserved.discard(app)
    partition.progress.epoch += 1
