"""Why an application of the current core waits."""

from collections import Counter
from collections.abc import Iterable

from reference.cluster import NOTHING
from reference.cluster.reasons import Reason, ReasonCode, clauses
from reference.errors import sample, series
from reference.framework.reasons import pod_of, reworded
from reference.schedulers.yunikorn.current.application import Application, Obstacle, Request
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.preemption import can_preempt
from reference.schedulers.yunikorn.current.queue import QueueState
from reference.schedulers.yunikorn.current.room import passes
from reference.schedulers.yunikorn.current.states import ApplicationState
from reference.schedulers.yunikorn.queues import Shortage
from reference.schedulers.yunikorn.reasons import exceeded, why_no_node, why_no_quota


def why_waiting(partition: PartitionState, app: Application, ask: Request) -> Reason:
    """Return what stops ``ask``: maxapplications, a user limit, a quota, or the nodes."""
    if app.state is ApplicationState.ACCEPTED:
        for queue in reversed(app.queue.path()):
            if not queue.slots.can_run(app.id):
                text = f"queue {queue.name} has reached maxapplications"
                return Reason(text, ReasonCode.MAX_APPLICATIONS, queue=queue.name)
    group = ask.task_group
    if limited := _why_limited(partition, app, ask, group):
        return limited
    reason = _why_no_room(partition, app, ask, group)
    obstacle = _obstacle(partition, app, ask)
    if obstacle is None:
        return reason
    return reworded(reason, clauses(reason, obstacle.value), preemption=obstacle.name.lower())


def _why_no_room(partition: PartitionState, app: Application, ask: Request, group: str) -> Reason:
    *queues, root = app.queue.path()
    if quota := _why_no_quota(partition, app, ask, group, queues):
        return quota
    nodes = partition.nodes.reasons.why_none(ask.resources, ask.constraints, ask.neighbours)
    # The root's maximum is the sum of the nodes, so the nodes give the better reason.
    if None not in nodes:
        return why_no_node(group, nodes, **partition.nodes.reasons.scarcest(ask.resources, ask.constraints))
    if quota := _why_no_quota(partition, app, ask, group, [root]):
        return quota
    holders = {
        other.application
        for node, asks in partition.node_reservations.items()
        if not partition.nodes.lacking(node, ask.resources) and passes(partition, ask, node)
        for other in asks.values()
    }
    if not holders:
        return Reason(f"a {pod_of(group)} waits for its turn", ReasonCode.QUEUE_ORDER, queue=app.queue.name)
    text = f"every node with room for a {pod_of(group)} is reserved for a pending pod of {sample(sorted(holders))}"
    return Reason(text, ReasonCode.NODE_RESERVED, task_group=group, holder=min(holders))


def _why_no_quota(
    partition: PartitionState, app: Application, ask: Request, group: str, queues: Iterable[QueueState]
) -> Reason | None:
    for queue in queues:
        for name, limit in (queue.config.maximum or {}).items():
            asked = ask.resources.amount(name)
            needed = queue.allocated.amount(name) + asked
            if asked and needed > limit:
                reason = why_no_quota(group, Shortage(queue.name, name, needed, limit, asked), partition.nodes.system)
                others = (other for below in queue.walk() for other in below.backlog.waiting if other is not app)
                held = Counter(
                    {o.id: n for o in others if o.allocations and (n := o.allocated_placeholder.amount(name))}
                )
                if needed - held.total() > limit:
                    return reason
                holders = [holder for holder, _ in held.most_common()]
                text = clauses(reason, f"part of that quota is held by placeholders of {series(holders)}")
                return reworded(reason, text, ReasonCode.QUOTA_HELD, holder=holders[0])
    return None


def _obstacle(partition: PartitionState, app: Application, ask: Request) -> Obstacle | None:
    """Return why preemption does not help, or None if no other queue has a pod to lose."""
    if ask.triggered_preemption:
        return Obstacle.ALREADY_PREEMPTED
    if (partition.root.allocated - app.queue.allocated).is_zero():
        return None
    if not partition.options.preemption:
        return Obstacle.DISABLED
    if not can_preempt(partition, app.queue):
        return Obstacle.NO_GUARANTEE
    return ask.obstacle if ask.can_preempt else Obstacle.NEVER


def _why_limited(partition: PartitionState, app: Application, ask: Request, group: str) -> Reason | None:
    for kind, owner, queue, limit, tracker in partition.users.limits_by_owner(
        partition.path_names(app), app.id, app.user, app.groups
    ):
        running = tracker.running.get(queue, set())
        if app.state is ApplicationState.ACCEPTED and app.id not in running and 0 < limit.applications <= len(running):
            text = f"{kind} {owner} has reached maxapplications {limit.applications} in queue {queue}"
            return Reason(text, ReasonCode.USER_LIMIT, queue=queue, limit=limit.applications, **{kind: owner})
        needed = tracker.usage.get(queue, NOTHING) + ask.resources
        if limit.resources.is_zero():
            continue
        for name, most in limit.resources.items():
            if ask.resources.amount(name) and needed[name] > most:
                shortage = Shortage(queue, name, needed[name], most, ask.resources[name])
                opening = f"one more {pod_of(group)} exceeds the limit of {kind} {owner} in"
                cause = exceeded(opening, shortage, ReasonCode.USER_LIMIT, partition.nodes.system, f"the {kind}")
                return reworded(cause, cause, **{kind: owner})
    return None
