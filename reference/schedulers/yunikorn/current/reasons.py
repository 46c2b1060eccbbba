"""Why an application of today's core waits, in one line."""

from __future__ import annotations

from reference.cluster import NOTHING
from reference.schedulers.amounts import show
from reference.schedulers.yunikorn.current.application import Application, Request
from reference.schedulers.yunikorn.current.books import Books
from reference.schedulers.yunikorn.current.states import ApplicationState
from reference.schedulers.yunikorn.queues import Shortage
from reference.schedulers.yunikorn.reasons import why_no_node, why_no_quota


def why_waiting(books: Books, app: Application) -> str:
    """What stops its first pending ask: maxapplications, a limit of its user or group, a quota, or the nodes."""
    if not app.waiting:
        return "the others were lost with their nodes"
    ask = app.waiting[0]
    if app.state is ApplicationState.ACCEPTED:
        for queue in reversed(app.queue.path()):
            if not queue.can_run(app.id):
                return f"cannot start: queue {queue.name} runs as many gangs as maxapplications allows"
    if limited := _why_limited(books, app, ask):
        return limited
    nodes = books.nodes.why_none(ask.resources, ask.constraints, ask.neighbours)
    # the root's maximum is the size of the nodes, of which they themselves say more
    for queue in app.queue.path() if None in nodes else app.queue.path()[:-1]:
        for name, limit in (queue.config.maximum or {}).items():
            needed = queue.allocated.amount(name) + ask.resources.amount(name)
            if ask.resources.amount(name) and needed > limit:
                return why_no_quota(ask.task_group, Shortage(queue.name, name, needed, limit))
    kept = "; those that can are reserved for other asks" if None in nodes else ""
    return why_no_node(ask.task_group, nodes) + kept


def _why_limited(books: Books, app: Application, ask: Request) -> str | None:
    for who, queue, limit, tracker in books.users.limits_on(books.path_names(app), app.id, app.user, app.groups):
        running = tracker.running.get(queue, set())
        if app.state is ApplicationState.ACCEPTED and app.id not in running and 0 < limit.applications <= len(running):
            return f"cannot start: {who} has reached maxapplications {limit.applications} in queue {queue}"
        needed = tracker.usage.get(queue, NOTHING) + ask.resources
        for name, most in () if limit.resources.is_zero() else limit.resources.items():
            if ask.resources.amount(name) and needed[name] > most:
                over = f"{name} {show(name, needed[name])} > {show(name, most)}"
                return f"one more pod of {ask.task_group} exceeds the limit of {who} in queue {queue}: {over}"
    return None
