"""The *allocations* of a YuniKorn partition, which are its pods that have a node, and the totals that count them.

One allocation is counted in four places: on its node, in its application, in each queue up to the root, and for its
user. When a pod of 2 GPUs ends, for example, ``drop`` takes those GPUs out of all four. The other functions change only
some of these places, for the events that YuniKorn handles in several steps.

A gang first holds its room with *placeholder* pods. A real pod that is to replace one is *parked* until Kubernetes has
deleted the placeholder, and until then each is the other's ``link``. A ``Request`` is the record of any pod, and its
``neighbours`` are its rules between pods, such as affinity.

Two caches depend on the allocations. Cycles skip the pods that have failed until ``progress.epoch`` grows, so whatever
frees room raises it. ``shortcuts.victim_searches`` has the possible victims of preemption, so any change clears it.

*Upstream*, the real YuniKorn, leaks a pod or resources in a few cases. Here the totals stay correct.
"""

from reference.cluster import NOTHING, Resources
from reference.schedulers.yunikorn.current import waiting_asks
from reference.schedulers.yunikorn.current.application import (
    Application,
    Request,
)
from reference.schedulers.yunikorn.current.messages import (
    TerminationType,
)
from reference.schedulers.yunikorn.current.partition_state import PartitionState


def put_on(partition: PartitionState, node: str, request: Request) -> None:
    """Put ``request`` on ``node``, even without room."""
    partition.shortcuts.victim_searches.clear()
    request.node = node
    partition.on_node[node][request.id] = request
    # A new pod can help an ask that has failed, if it satisfies that ask's affinity or spread rule.
    if partition.nodes.take(node, request.resources, request.neighbours, request.id):
        partition.progress.epoch += 1


def take_off(partition: PartitionState, request: Request) -> None:
    """Take ``request`` off its node, if both are still there."""
    partition.shortcuts.victim_searches.clear()
    if partition.on_node.get(request.node, {}).pop(request.id, None) is not None:
        partition.nodes.give(request.node, request.resources, request.neighbours, request.id)
        partition.progress.epoch += 1


def hold(partition: PartitionState, app: Application, request: Request) -> None:
    """Add an allocation to its application and user. The caller updates the node and queues."""
    partition.shortcuts.victim_searches.clear()
    partition.add_usage(app, request.resources)
    if request.placeholder:
        app.allocated_placeholder = app.allocated_placeholder + request.resources
    else:
        app.allocated = app.allocated + request.resources
    app.submitted = min(app.submitted, request.created)
    app.allocations[request.key] = request
    # Preemption looks for victims only on the nodes that are listed here.
    app.queue.hosts.setdefault(request.priority, set()).add(request.node)
    app.queue.backlog.update(app)


def drop(partition: PartitionState, app: Application, request: Request, ended: bool) -> None:
    """Remove an allocation everywhere. A real pod that is parked behind it becomes pending again.

    With ``ended``, the application also stops counting as running for its user.
    """
    unpark(partition, app, request)
    drop_sums(partition, app, request)
    partition.drop_usage(app, request.resources, ended)
    app.allocations.pop(request.key, None)
    give_back(partition, app, request)
    app.queue.backlog.update(app)


def drop_sums(partition: PartitionState, app: Application, request: Request) -> None:
    """Deduct an allocation from its application's totals."""
    if request.placeholder:
        app.allocated_placeholder = app.allocated_placeholder - request.resources
    else:
        app.allocated = app.allocated - request.resources


def give_back(partition: PartitionState, app: Application, request: Request) -> None:
    """Return an allocation's resources to its node and queues."""
    partition.shortcuts.victim_searches.clear()
    take_off(partition, request)
    app.queue.decrease(request.resources)
    if request.preempted:
        # ``evict`` has counted it as being preempted from its queues, which is over once it is gone.
        app.queue.change_preempting(NOTHING - request.resources)
    partition.progress.epoch += 1


def unpark(partition: PartitionState, app: Application, placeholder: Request) -> None:
    """Make the real pod that is parked behind ``placeholder`` pending again, if there is one.

    Upstream does this only when a node is removed. Otherwise it forgets the pod, and leaks its room on another
    node.
    """
    real = placeholder.link
    if real is None:
        return
    placeholder.link = real.link = None
    take_off(partition, real)
    real.node = ""
    real.allocated = False
    if app.requests.get(real.key) is real:
        waiting_asks.make_pending(partition, app, real)


def swap(partition: PartitionState, placeholder: Request, real: Request) -> None:
    """Replace ``placeholder`` with ``real`` on its node."""
    is_same = placeholder.resources == real.resources and placeholder.neighbours == real.neighbours
    # With an equal pod the node's amounts stay as they are, and so do all caches.
    if is_same and not partition.nodes.around.nodes[real.node].devices:  # a shared GPU knows its pods by name
        here = partition.on_node[real.node]
        del here[placeholder.id]
        here[real.id] = real
    else:
        take_off(partition, placeholder)
        put_on(partition, real.node, real)


def resize(partition: PartitionState, app: Application, request: Request, resources: Resources) -> None:
    """Resize an allocation, ignoring quotas."""
    delta = resources - request.resources
    take_off(partition, request)
    request.resources = resources
    put_on(partition, request.node, request)
    app.queue.increase(delta)
    partition.add_usage(app, delta)
    if request.preempted:
        app.queue.change_preempting(delta)
    if request.placeholder:
        app.allocated_placeholder = app.allocated_placeholder + delta
    else:
        app.allocated = app.allocated + delta
    app.queue.backlog.update(app)


def evict(partition: PartitionState, victims: list[Request], ask: Request) -> None:
    """Ask the shim to release ``victims`` for ``ask``, which never preempts again."""
    for victim in victims:
        victim.mark_preempted()
        victim.preemptor = ask.key
        partition.applications[victim.application].queue.change_preempting(victim.resources)
    ask.triggered_preemption = True
    partition.progress.preemptions += 1
    partition.ask_for(victims, TerminationType.PREEMPTED_BY_SCHEDULER, f"preempted for {ask.key}")
