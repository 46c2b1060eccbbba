"""The checks that a request must pass: headroom, maxapplications, predicates and node reservations."""

from __future__ import annotations

from collections.abc import Iterator

from reference.cluster import Resources
from reference.schedulers.yunikorn.current.application import Application, Request
from reference.schedulers.yunikorn.current.partition_state import Books


def fits(request: Request, *rooms: Resources | None) -> bool:
    """Return whether ``request`` fits in each headroom. None is unlimited."""
    return all(room is None or request.resources.fits_in_limit(room) for room in rooms)


def user_room(books: Books, app: Application) -> Resources | None:
    """Return the headroom of the application's user and group, or None if unlimited."""
    return books.users.head_room(books.path_names(app), app.id, app.user, app.groups)


def may_start(books: Books, app: Application) -> bool:
    """Return whether the maxapplications of queues, user and group let an Accepted application allocate."""
    return app.queue.can_run(app.id) and books.users.can_run(books.path_names(app), app.id, app.user, app.groups)


def passes(books: Books, request: Request, node: str, replaces: bool = False) -> bool:
    """Run the predicates, without resources. A pod that ``replaces`` a placeholder skips the rules between pods.

    Those rules come from its task group, and were checked for the placeholder.
    """
    suits = replaces or books.nodes.suits(node, request.constraints, request.neighbours)
    allowed = suits and books.nodes.admits(node, request.constraints)
    return allowed and (books.predicates is None or books.predicates(request, node))


def is_kept(books: Books, request: Request, node: str) -> bool:
    """Return whether ``node`` is reserved for other asks."""
    kept = books.node_reservations.get(node)
    return kept is not None and request.id not in kept


def choices(books: Books, request: Request) -> Iterator[str]:
    """Yield the unreserved nodes that can take ``request``, in node order."""
    for node in books.nodes.choices(request.resources, request.constraints, request.neighbours):
        if books.predicates is None or books.predicates(request, node):
            yield node


def first_node(books: Books, request: Request) -> str | None:
    """Return the first of ``choices``, or None."""
    return next(choices(books, request), None)
