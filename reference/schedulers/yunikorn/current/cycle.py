"""The scheduling cycle. It tries a reserved ask, a replacement, then a normal allocation, for at most one result.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/context.go (schedule), objects/queue.go (TryAllocate and
related) and application.go (tryAllocate, tryPlaceholderAllocate). No gate checks a whole gang: placeholders of all
applications are allocated one by one.

The back-off for unschedulable asks is not modelled.
"""

from collections.abc import Callable

from reference.cluster import Resources, SortPolicy
from reference.schedulers.yunikorn.current import waiting_asks
from reference.schedulers.yunikorn.current.allocate import allocate, park
from reference.schedulers.yunikorn.current.application import Application, Request
from reference.schedulers.yunikorn.current.messages import AllocationResponse, TerminationType
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.preemption import RETRY_MS, can_preempt, try_preemption
from reference.schedulers.yunikorn.current.queue import QueueState
from reference.schedulers.yunikorn.current.reservations import (
    can_take,
    candidate,
    reconsider,
    required_node,
    reserved_allocation,
)
from reference.schedulers.yunikorn.current.result import Result, ResultType
from reference.schedulers.yunikorn.current.room import choices, first_node, fits, may_start, passes, user_room
from reference.schedulers.yunikorn.current.states import ApplicationState

OfLeaf = Callable[[PartitionState, QueueState], Result | None]


def try_reserved(partition: PartitionState) -> Result | None:
    """Allocate an ask that has reserved a node."""
    epoch, queues = partition.progress.epoch, partition.queues.values() if partition.node_reservations else ()
    if not any(
        queue.backlog.untried_reserved or queue.backlog.reserved_epoch != epoch for queue in queues if queue.reserved
    ):
        return None
    return _announced(partition, _first(partition, partition.root, reserved_allocation))


def try_placeholder(partition: PartitionState) -> Result | None:
    """Start replacing a placeholder, and ask the shim to release it."""
    if not (leaves := [queue for queue in partition.queues.values() if queue.backlog.replacing.apps]):
        return None
    result = _first(partition, partition.root if leaves[1:] else leaves[0], _replacement)
    if result is not None and result.request.link is not None:
        why = f"replaced by {result.request.key}"
        partition.ask_for([result.request.link], TerminationType.PLACEHOLDER_REPLACED, why)
    return result


def try_normal(partition: PartitionState) -> Result | None:
    """Allocate an ask that waits for no placeholder. If it only reserves a node, return None."""
    reconsider(partition)
    return _announced(partition, _first(partition, partition.root, _allocation))


def try_ask(partition: PartitionState, request: Request, node: str = "") -> Result | None:
    """Allocate one ask out of turn, on ``node`` or on the best node. Every limit applies."""
    app = partition.applications[request.application]
    if app.state is ApplicationState.ACCEPTED and not may_start(partition, app):
        return None
    if app.can_replace(request) or not fits(request, user_room(partition, app), app.queue.quota.head_room()):
        return None
    chosen = node or first_node(partition, request)
    if chosen is None or not can_take(partition, request, chosen):
        return None
    allocate(partition, app, request, chosen)
    return _announced(partition, Result(ResultType.ALLOCATED, request, chosen))


def try_preempting(partition: PartitionState, request: Request) -> Result | None:
    """Evict victims for one ask out of turn, as if its delay had passed."""
    app = partition.applications[request.application]
    if not can_preempt(partition, app.queue) or (
        app.state is ApplicationState.ACCEPTED and not may_start(partition, app)
    ):
        return None
    if app.can_replace(request) or not fits(request, user_room(partition, app)):
        return None
    request.created = min(request.created, partition.now - app.queue.config.preemption_delay_ms)
    return try_preemption(partition, app.queue, request, nodes_tried=fits(request, app.queue.quota.head_room()))


def _announced(partition: PartitionState, result: Result | None) -> Result | None:
    if result is None:
        return None
    request = result.request
    app = partition.applications[request.application]
    if result.type is ResultType.RESERVED:
        waiting_asks.reserve(partition, app, request, result.node)
        if app.state is ApplicationState.ACCEPTED:
            app.queue.slots.set_allocating(app.id)  # a reservation alone counts against maxapplications
        return None
    waiting_asks.unreserve(partition, app, request.key)
    partition.tell(AllocationResponse(new=(request.message(),)))
    return result


def _first(partition: PartitionState, queue: QueueState, of_leaf: OfLeaf) -> Result | None:
    """Return the first result of any leaf, visiting children in sorted order."""
    if queue.is_leaf:
        return of_leaf(partition, queue)
    for child in queue.order.sorted_children(partition.steering.choices):
        result = _first(partition, child, of_leaf) if child.children else of_leaf(partition, child)
        if result is not None:
            return result
    return None


# --- the normal path ---


def _allocation(partition: PartitionState, leaf: QueueState) -> Result | None:
    # An application that was tried in vain is skipped until something is released.
    if leaf.backlog.epoch != partition.progress.epoch:
        leaf.backlog.untried.become(leaf.backlog.waiting)
        leaf.backlog.epoch = partition.progress.epoch
    if not leaf.backlog.untried.apps:
        return None
    room, fair = leaf.quota.head_room(), leaf.config.sort_policy is SortPolicy.FAIR
    preempts, has_limits = can_preempt(partition, leaf), partition.users.has_limits
    if not preempts and not has_limits and _no_ask_fits(leaf, room):
        leaf.backlog.untried.clear()
        return None
    has_gate = has_limits or leaf.quota.limits.has_max_applications
    untried = leaf.backlog.untried
    apps = leaf.order.by_fairness(untried, partition.steering.choices) if fair else untried.apps[:]
    for at, app in enumerate(apps):
        if not has_gate or app.state is not ApplicationState.ACCEPTED or may_start(partition, app):
            result = _of_application(partition, app, room, user_room(partition, app) if has_limits else None, preempts)
            if result is not None:
                for tried in apps[:at]:
                    leaf.backlog.untried.discard(tried)
                return result
    leaf.backlog.untried.clear()
    return None


def _no_ask_fits(leaf: QueueState, room: Resources | None) -> bool:
    """Return whether every pending ask exceeds the headroom. A backlog has few sizes."""
    return room is not None and not any(size.fits_in_limit(room) for size in leaf.backlog.ask_sizes)


def _of_application(
    partition: PartitionState, app: Application, room: Resources | None, limit: Resources | None, preempts: bool
) -> Result | None:
    tried: Request | None = None
    may_preempt = has_quota = was_reserved = False
    now, reservations, are_alike = partition.now, app.reservations, partition.steering.predicates is None
    for request in app.waiting:
        if not (  # otherwise it fails like the previous ask
            tried
            and request.shape == tried.shape
            and request.created == tried.created
            and request.task_group == tried.task_group
            and request.placeholder == tried.placeholder
            and (request.key in reservations) is was_reserved
            and are_alike
        ):
            tried, was_reserved, size = request, request.key in reservations, request.resources
            has_quota = room is None or size.fits_in_limit(room)
            allowed = (
                (has_quota or preempts)
                and (request.placeholder or not app.can_replace(request))
                and (limit is None or size.fits_in_limit(limit))
            )
            may_preempt = allowed and preempts and now - request.created >= app.queue.config.preemption_delay_ms
            if allowed and has_quota:
                if result := (required_node if request.required_node else _on_some_node)(partition, app, request):
                    return result
            elif not has_quota and partition.steering.on_refusal and not app.can_replace(request):
                partition.steering.on_refusal(request)
        if not may_preempt:
            continue
        if (checked := request.preemption_checked) is None or (checked != now and not (now - checked) % RETRY_MS):
            if result := try_preemption(partition, app.queue, request, nodes_tried=has_quota):
                return result
    return None


def _on_some_node(partition: PartitionState, app: Application, request: Request) -> Result | None:
    node = first_node(partition, request)
    if node is not None:
        reserved = request.key in app.reservations
        allocate(partition, app, request, node)
        return Result(ResultType.ALLOCATED_RESERVED if reserved else ResultType.ALLOCATED, request, node)
    if partition.steering.on_refusal:
        partition.steering.on_refusal(request)
    kept = candidate(partition, app, request)
    return None if kept is None else Result(ResultType.RESERVED, request, kept)


# --- replacement ---


def _replacement(partition: PartitionState, leaf: QueueState) -> Result | None:
    apps = leaf.backlog.replacing
    for app in leaf.order.by_fairness(apps, None) if leaf.config.sort_policy is SortPolicy.FAIR else list(apps):
        result = _of_placeholders(partition, app)
        if result is not None:
            return result
    return None


def _of_placeholders(partition: PartitionState, app: Application) -> Result | None:
    """Park the first real ask that can replace a placeholder of its group on the same node.

    If none can, the first such pair uses another node. A placeholder that is too small is released as timed out.
    Neither the application's state nor any quota is checked, because the placeholder is already counted.
    """
    free = [ph for ph in app.placeholders() if not (ph.released or ph.preempted)]
    pair: tuple[Request, Request] | None = None
    if not free:
        return None
    for request in list(app.waiting):
        if request.placeholder or not request.task_group:
            continue
        for placeholder in free:
            if placeholder.released or placeholder.task_group != request.task_group:
                continue
            if any(amount < 0 for amount in (placeholder.resources - request.resources).values()):
                placeholder.mark_released()
                why = "cancel placeholder: resource incompatible"
                partition.ask_for([placeholder], TerminationType.TIMEOUT, why)
                continue
            pair = pair or (request, placeholder)
            if passes(partition, request, placeholder.node, replaces=True):
                park(partition, app, request, placeholder, placeholder.node)
                return Result(ResultType.REPLACED, request, placeholder.node)
    if pair is None:
        return None
    request, placeholder = pair
    node = next((n for n in choices(partition, request) if n != placeholder.node), None)
    if node is None:
        return None
    park(partition, app, request, placeholder, node)
    return Result(ResultType.REPLACED, request, node)
