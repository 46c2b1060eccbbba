"""The checks that a request must pass: headroom, maxapplications, predicates and node reservations."""

from collections.abc import Iterator

from reference.cluster import Resources
from reference.schedulers.yunikorn.current.application import Application, Request
from reference.schedulers.yunikorn.current.partition_state import PartitionState


def fits(request: Request, *rooms: Resources | None) -> bool:
    """Return whether ``request`` fits in each headroom. None is unlimited."""
    for room in rooms:  # noqa: SIM110  # a hot path
        if room is not None and not request.resources.fits_in_limit(room):
            return False
    return True


def user_room(partition: PartitionState, app: Application) -> Resources | None:
    """Return the headroom of the application's user and group, or None if unlimited."""
    if not partition.users.has_limits:
        return None
    return partition.users.head_room(partition.path_names(app), app.id, app.user, app.groups)


def may_start(partition: PartitionState, app: Application) -> bool:
    """Return whether the maxapplications of queues, user and group let an Accepted application allocate."""
    users = partition.users
    return app.queue.slots.can_run(app.id) and (
        not users.has_limits or users.can_run(partition.path_names(app), app.id, app.user, app.groups)
    )


def passes(partition: PartitionState, request: Request, node: str, replaces: bool = False) -> bool:
    """Run the predicates, without resources. A pod that ``replaces`` a placeholder skips the rules between pods.

    Those rules come from its task group, and were checked for the placeholder.
    """
    nodes, constraints = partition.nodes, request.constraints
    allowed = nodes.admits(node, constraints) and (replaces or nodes.suits(node, constraints, request.neighbours))
    return allowed and (partition.steering.predicates is None or partition.steering.predicates(request, node))


def is_kept(partition: PartitionState, request: Request, node: str) -> bool:
    """Return whether ``node`` is reserved for other asks."""
    kept = partition.node_reservations.get(node)
    return kept is not None and request.id not in kept


def choices(partition: PartitionState, request: Request) -> Iterator[str]:
    """Yield the unreserved nodes that can take ``request``, in node order."""
    for node in partition.nodes.choices(request.resources, request.constraints, request.neighbours):
        if partition.steering.predicates is None or partition.steering.predicates(request, node):
            yield node


def first_node(partition: PartitionState, request: Request) -> str | None:
    """Return the first of ``choices``, or None."""
    if partition.nodes.are_full(request.resources, request.constraints):
        return None
    return next(choices(partition, request), None)
