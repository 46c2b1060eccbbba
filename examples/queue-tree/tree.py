"""YuniKorn's design under any tree of queues, with a gate that counts what other gangs have been promised."""

from model.language import Machine, Sort, Variation, by_size, implies, require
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

    def is_under(a: App, q: Queue):
        return under[a, q] == 1

    def total(q: Queue, units):
        return sum(units(b) for b in App if is_under(b, q))

    def fits(a: App, units, more):
        """Each queue above a has room for ``more``."""
        return all(total(q, units) + more <= most[q] for q in Queue if is_under(a, q))

    def exceeds_a_limit(a: App):
        return any(is_under(a, q) and s.size[a] > most[q] for q in Queue)

    def keep_limits(a: App):
        require(queues_have_room=fits(a, lambda b: s.allocated(b) + s.running(b), 1))

    new.replace_helper("is_oversized", lambda old, a: old(a) or exceeds_a_limit(a))
    new.replace_helper("whole_gang_fits", lambda old, a: old(a) and fits(a, s.claimed, s.size[a]))
    new.replace_helper("competes", lambda old, b, a: old(b, a) and leaf[b] == leaf[a])
    new.replace_helper("share_a_queue", lambda a, b: leaf[a] == leaf[b])
    new.extend("allocate_placeholder")(keep_limits)
    new.extend("allocate_real")(keep_limits)

    # ---- the theorem

    @new.always
    def no_limit_is_exceeded():
        """No queue holds more than its limit."""
        return all(total(q, s.held) <= most[q] for q in Queue)

    @new.always
    def quota_starves_no_gang():
        """While a node has room, a gang never waits with only a timeout left to happen."""
        waits = any(s.asks[a] > 0 for a in App) and any(s.load(n) < s.capacity[n] for n in Node)
        return implies(waits, new.any_enabled(but=[s.placeholder_timeout]))

    # ---- why it holds

    def is_reserving(a: App):
        return 0 < s.asks[a] < s.size[a]

    def promised(a: App):
        """The unused placeholders of a, and the rest of a reservation that has begun."""
        return s.unreleased(a) + (s.asks[a] if s.asks[a] < s.size[a] and s.timed_out(a) == 0 else 0)

    @new.auxiliary
    def one_gang_reserves_in_each_leaf():
        return all(a == b for a in App for b in App if leaf[a] == leaf[b] and is_reserving(a) and is_reserving(b))

    @new.auxiliary
    def promises_fit_the_root():
        return sum(promised(a) for a in App) <= quota

    @new.auxiliary
    def promises_fit_each_queue():
        return all(total(q, promised) <= most[q] for q in Queue)

    @new.auxiliary
    def accepted_gangs_fit_their_queues():
        return all(
            s.size[a] <= most[q]
            for a in App
            for q in Queue
            if is_under(a, q) and s.state[a] not in (AppState.NEW, AppState.REJECTED)
        )

    return gate_counts_promises(new) if reserves else new
