"""YuniKorn's design under any tree of queues, with a gate that counts what other gangs have been promised."""

from __future__ import annotations

from collections.abc import Callable

from model.language import Expr, Machine, Sort, Variation, all_, among, any_, by_size, implies, ite, require, sum_
from specs.yunikorn.design import App, AppState, Node, design
from specs.yunikorn.variations import gate_counts_promises


class Queue(Sort):
    """A queue below the root: a leaf or a parent."""


def tree(
    apps: int = 2,
    size: int | tuple[int, ...] = 3,
    nodes: int = 2,
    capacity: int | tuple[int, ...] = 3,
    quota: int = 4,
    queues: int = 2,
    limit: int | tuple[int, ...] = 4,
    reserves: bool = True,
) -> Machine:
    """The root has the ``quota``, and each other queue its ``limit``. ``reserves`` selects the repaired gate."""
    new = Variation(design(apps, size, nodes, capacity, quota))
    s = new.state
    new.sort(Queue, queues)
    most = new.constant("limit", Queue, limit)
    # `check` sees leaves directly below the root. A proof covers every result of by_size, and so every tree.
    leaf = new.constant("leaf", App, by_size(lambda: [a % queues for a in range(apps)]))
    rows = by_size(lambda: [[int(a % queues == q) for q in range(queues)] for a in range(apps)])
    under = new.constant("under", (App, Queue), rows)

    def is_under(a: App, q: Queue) -> Expr:
        return under[a, q] == 1

    def total(q: Queue, units: Callable[[App], Expr]) -> Expr:
        return sum_(ite(is_under(b, q), units(b), 0) for b in App)

    def fits(a: App, units: Callable[[App], Expr], more: Expr | int) -> Expr:
        """Each queue above a has room for ``more``."""
        return all_(implies(is_under(a, q), total(q, units) + more <= most[q]) for q in Queue)

    def exceeds_a_limit(a: App) -> Expr:
        return any_(is_under(a, q) & (s.size[a] > most[q]) for q in Queue)

    def keep_limits(a: App) -> None:
        require(queues_have_room=fits(a, lambda b: s.allocated(b) + s.running(b), 1))

    new.replace_helper("is_oversized", lambda old, a: old(a) | exceeds_a_limit(a))
    new.replace_helper("whole_gang_fits", lambda old, a: old(a) & fits(a, s.claimed, s.size[a]))
    new.replace_helper("competes", lambda old, b, a: old(b, a) & (leaf[b] == leaf[a]))
    new.replace_helper("share_a_queue", lambda a, b: leaf[a] == leaf[b])
    new.extend("allocate_placeholder")(keep_limits)
    new.extend("allocate_real")(keep_limits)

    # ---- the theorem

    @new.always
    def no_limit_is_exceeded() -> Expr:
        """No queue holds more than its limit."""
        return all_(total(q, s.held) <= most[q] for q in Queue)

    @new.always
    def quota_starves_no_gang() -> Expr:
        """While a node has room, a gang never waits with only a timeout left to happen."""
        waits = any_(s.asks[a] > 0 for a in App) & any_(s.load(n) < s.capacity[n] for n in Node)
        return implies(waits, new.any_enabled(but=[s.placeholder_timeout]))

    # ---- why it holds

    def is_reserving(a: App) -> Expr:
        return (s.asks[a] > 0) & (s.asks[a] < s.size[a])

    def promised(a: App) -> Expr:
        """The unused placeholders of a, and the rest of a reservation that has begun."""
        return s.unreleased(a) + ite((s.asks[a] < s.size[a]) & (s.timed_out(a) == 0), s.asks[a], 0)

    @new.auxiliary
    def one_gang_reserves_in_each_leaf() -> Expr:
        return all_(implies((leaf[a] == leaf[b]) & is_reserving(a) & is_reserving(b), a == b) for a in App for b in App)

    @new.auxiliary
    def promises_fit_the_root() -> Expr:
        return sum_(promised(a) for a in App) <= quota

    @new.auxiliary
    def promises_fit_each_queue() -> Expr:
        return all_(total(q, promised) <= most[q] for q in Queue)

    @new.auxiliary
    def accepted_gangs_fit_their_queues() -> Expr:
        return all_(
            implies(is_under(a, q) & ~among(s.state[a], AppState.NEW, AppState.REJECTED), s.size[a] <= most[q])
            for a in App
            for q in Queue
        )

    return gate_counts_promises(new) if reserves else new
