"""Node reservations, for asks that have waited and for pods that require one node.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/application.go (tryNodes, tryRequiredNode,
tryReservedAllocate) and required_node_preemptor.go. An ask that fits nowhere reserves a node after two seconds. A pod
with a required node may evict pods there, placeholders included, unless they have a higher priority.
"""

from typing import Final

from reference.cluster import NOTHING, Resources
from reference.schedulers.yunikorn.current import accounting, waiting_asks
from reference.schedulers.yunikorn.current.allocate import allocate
from reference.schedulers.yunikorn.current.application import Application, Request
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.queue import QueueState
from reference.schedulers.yunikorn.current.result import Result, ResultType
from reference.schedulers.yunikorn.current.room import choices, fits, is_kept, may_start, passes, user_room
from reference.schedulers.yunikorn.current.states import ApplicationState

RESERVATION_DELAY_MS: Final = 2000
RESERVATION_TIMEOUT_MS: Final = 2 * 60 * 60 * 1000
"""Upstream's timeout is 60 minutes, and it is applied twice."""


def candidate(partition: PartitionState, app: Application, request: Request) -> str | None:
    """Return the node to reserve for an ask that fits nowhere now, or None."""
    if request.key in app.reservations or partition.now - request.created <= RESERVATION_DELAY_MS:
        return None
    best = partition.nodes.to_reserve.best(request.resources)
    # Upstream runs the predicates on the best node only.
    if best is not None and not passes(partition, request, best):
        partition.shortcuts.refused.setdefault(request.shape, (request, best, set()))[2].add(app)
        return None
    return best


def reconsider(partition: PartitionState) -> None:
    """Retry the asks whose predicates refused the best node to reserve, if they accept the one that is best now."""
    nodes: dict[Resources, str | None] = {}
    for shape, (request, node, apps) in list(partition.shortcuts.refused.items()):
        if (best := nodes.get(request.resources)) is None:
            best = nodes[request.resources] = partition.nodes.to_reserve.best(request.resources)
        if best == node:
            continue
        if best is not None and not passes(partition, request, best):
            partition.shortcuts.refused[shape] = request, best, apps
            continue
        del partition.shortcuts.refused[shape]
        for app in apps:
            if app.has_pending_asks:
                app.queue.backlog.untried.add(app)


def cancel_if_stale(partition: PartitionState, node: str, preemptor: Request) -> None:
    """Cancel the reservation of an ask that has waited for hours and has a lower priority than ``preemptor``."""
    for other in list(partition.node_reservations[node].values()):
        stale = partition.now - other.created > RESERVATION_TIMEOUT_MS + RESERVATION_DELAY_MS
        if stale and other.priority < preemptor.priority and not (other.required_node or other.triggered_preemption):
            waiting_asks.unreserve(partition, partition.applications[other.application], other.key)


def required_node(partition: PartitionState, app: Application, request: Request) -> Result | None:
    """Allocate an ask on its required node, or reserve that node. Reservations of other asks there are cancelled."""
    node = request.required_node
    if node not in partition.nodes.index:
        return None
    for other in list(partition.node_reservations.get(node, {}).values()):
        if not other.required_node:
            waiting_asks.unreserve(partition, partition.applications[other.application], other.key)
    if can_take(partition, request, node):
        reserved = request.key in app.reservations
        allocate(partition, app, request, node)
        return Result(ResultType.ALLOCATED_RESERVED if reserved else ResultType.ALLOCATED, request, node)
    if request.key in app.reservations or not request.resources.fits_in(partition.nodes.capacity(node)):
        return None
    return Result(ResultType.RESERVED, request, node)


def can_take(partition: PartitionState, request: Request, node: str) -> bool:
    """Return whether ``node`` can take ``request`` now."""
    return (
        not is_kept(partition, request, node)
        and partition.nodes.fits(node, request.resources, request.constraints)
        and passes(partition, request, node)
    )


def reserved_allocation(partition: PartitionState, leaf: QueueState) -> Result | None:
    """Allocate an ask of this leaf that has a reservation, on the reserved node or another one."""
    if leaf.backlog.reserved_epoch != partition.progress.epoch:
        leaf.backlog.untried_reserved = {leaf.applications[name] for name in leaf.reserved}
        leaf.backlog.reserved_epoch = partition.progress.epoch
    room = leaf.quota.head_room() if leaf.backlog.untried_reserved else None
    for app in sorted(leaf.backlog.untried_reserved, key=lambda app: app.order):
        if app.state is not ApplicationState.ACCEPTED or may_start(partition, app):
            result = _of_application(partition, app, room)
            if result is not None:
                return result
        leaf.backlog.untried_reserved.discard(app)
    return None


def _of_application(partition: PartitionState, app: Application, room: Resources | None) -> Result | None:
    limit = user_room(partition, app)
    for key, node in list(app.reservations.items()):
        request = app.requests[key]
        if not fits(request, limit, room):
            if partition.now - request.reserved_since > RESERVATION_TIMEOUT_MS:
                waiting_asks.unreserve(partition, app, key)
            continue
        if request.required_node and partition.nodes.lacking(node, request.resources):
            if not request.triggered_preemption:
                preempt_for_required_node(partition, request, node)
            continue
        if can_take(partition, request, node):
            return _take(partition, app, request, node)
    tried: set[int] = set()
    for key, node in list(app.reservations.items()):
        request = app.requests[key]
        if request.shape in tried and partition.steering.predicates is None:
            continue
        tried.add(request.shape)
        if not request.required_node and fits(request, limit, room):
            other = next((n for n in choices(partition, request) if n != node), None)
            if other is not None:
                return _take(partition, app, request, other)
    return None


def _take(partition: PartitionState, app: Application, request: Request, node: str) -> Result:
    allocate(partition, app, request, node)
    return Result(ResultType.ALLOCATED_RESERVED, request, node)


def preempt_for_required_node(partition: PartitionState, request: Request, node: str) -> list[Request]:
    """Evict and return victims on ``node``, or none if they would not make room.

    Originators go last, and pods that opt out before them. Then the lowest priority goes first, then the youngest.
    """
    possible = [
        other
        for other in partition.on_node[node].values()
        if other.allocated
        and other.key in partition.applications[other.application].allocations
        and not (other.required_node or other.preempted or other.released)
        and other.priority <= request.priority
        and any(name in request.resources for name in other.resources)
    ]
    victims: list[Request] = []
    freed = NOTHING
    for other in sorted(
        possible, key=lambda o: (2 if o.originator else not o.preemptable, o.priority, -o.created, -o.arrival)
    ):
        if request.resources.fits_in(freed):
            break
        freed = freed + other.resources
        victims.append(other)
    if not victims or not request.resources.fits_in(freed + Resources(partition.nodes.free(node))):
        return []
    if partition.progress.preemptions == partition.steering.max_preemptions:
        return []
    accounting.evict(partition, victims, request)
    return victims
