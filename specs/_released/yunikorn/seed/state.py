"""The state of the design edition, and the sums that guards and properties use."""

from __future__ import annotations

from model.language import Expr, Machine, all_, any_, ite, sum_
from specs._released.yunikorn.classes import App, AppState, Gate, Node, Policy
from specs._released.yunikorn.seed.parameters import Scope


class State:
    """The variables.

    A placeholder is first one of the ``asks``, then one of the ``placeholders`` on a node. The core marks it as
    ``replacing`` for a real pod or ``releasing`` after a timer, and the shim's confirmation makes it ``released``. A
    parked real pod is counted with its placeholder, and then as one of the ``reals``. ``real_asks`` are pending without
    a placeholder. ``late``: one more ask may arrive after the clean-up has begun.
    """

    def __init__(self, m: Machine, scope: Scope) -> None:
        self.hierarchy = scope.hierarchy
        m.sort(App, len(scope.sizes), ordered=True)
        m.sort(Node, len(scope.capacities), symmetric=len(set(scope.capacities)) == 1)
        self.size = m.constant("size", App, scope.sizes)
        self.capacity = m.constant("capacity", Node, scope.capacities)
        self.queue = m.constant("queue", App, scope.queue_of)
        self.leaf_quota = m.constant("leaf_quota", App, scope.leaf_quotas)
        self.parent_quota = scope.quota
        count = range(max(scope.sizes) + 1)
        self.state = m.variable("state", App, AppState, init=AppState.NEW)
        self.asks = m.variable("asks", App, count, init=0)
        self.real_asks = m.variable("real_asks", App, count, init=0)
        self.released = m.variable("released", App, count, init=0)
        self.late = m.variable("late", App, bool, init=False)
        self.placeholders = m.variable("placeholders", (App, Node), count, init=0)
        self.replacing = m.variable("replacing", (App, Node), count, init=0)
        self.releasing = m.variable("releasing", (App, Node), count, init=0)
        self.reals = m.variable("reals", (App, Node), count, init=0)

    # ---- one application

    def unreleased(self, a: App) -> Expr:
        """Allocated placeholders that are not marked for release."""
        return sum_(self.placeholders[a, n] for n in Node)

    def parked(self, a: App) -> Expr:
        """Real pods parked behind a placeholder."""
        return sum_(self.replacing[a, n] for n in Node)

    def timed_out(self, a: App) -> Expr:
        """Placeholders marked for release because a timer fired."""
        return sum_(self.releasing[a, n] for n in Node)

    def allocated(self, a: App) -> Expr:
        """Placeholders that the core counts as allocated: marked ones too, until the shim confirms."""
        return sum_(self.placeholders[a, n] + self.replacing[a, n] + self.releasing[a, n] for n in Node)

    def running(self, a: App) -> Expr:
        """Real pods that are allocated."""
        return sum_(self.reals[a, n] for n in Node)

    def held(self, a: App) -> Expr:
        """The units that count against quotas and nodes."""
        return self.allocated(a) + self.running(a)

    def waits(self, a: App) -> Expr:
        """Whether placeholder asks are pending."""
        return self.asks[a] > 0

    def reserves(self, a: App) -> Expr:
        """Whether it holds part of its gang and is to get the rest."""
        return (self.asks[a] > 0) & (self.asks[a] < self.size[a]) & (self.timed_out(a) == 0)

    def is_in_line(self, a: App, policy: Policy) -> Expr:
        """Whether it has placeholder asks pending or, with StateAware, is still Accepted."""
        return self.state[a] == AppState.ACCEPTED if policy is Policy.STATEAWARE else self.waits(a)

    def has_turn(self, a: App, policy: Policy) -> Expr:
        """Whether it is in line and has had its first placeholder."""
        return self.is_in_line(a, policy) & (self.asks[a] < self.size[a])

    # ---- nodes and queues

    def used(self, n: Node) -> Expr:
        """What is allocated on a node."""
        return sum_(
            self.placeholders[a, n] + self.replacing[a, n] + self.releasing[a, n] + self.reals[a, n] for a in App
        )

    def leaf_used(self, a: App) -> Expr:
        """What is allocated in the leaf queue of an application."""
        return sum_(ite(self.queue[b] == self.queue[a], self.held(b), 0) for b in App)

    def parent_used(self) -> Expr:
        """What is allocated in all queues."""
        return sum_(self.held(b) for b in App)

    def leaf_promised(self, a: App) -> Expr:
        """What applications in the leaf queue of ``a`` still have to reserve."""
        return sum_(ite((self.queue[b] == self.queue[a]) & self.reserves(b), self.asks[b], 0) for b in App)

    def parent_promised(self) -> Expr:
        """What all applications still have to reserve."""
        return sum_(ite(self.reserves(b), self.asks[b], 0) for b in App)

    def fits_empty_queues(self, a: App) -> Expr:
        """Whether the placeholderAsk of an application is within every quota on its path."""
        return (self.size[a] <= self.leaf_quota[a]) & (self.size[a] <= self.parent_quota)

    def fits_leaf(self, a: App, units: Expr | int) -> Expr:
        """Whether ``units`` more keep the quota of the application's leaf."""
        return self.leaf_used(a) + units <= self.leaf_quota[a]

    def fits_parent(self, units: Expr | int) -> Expr:
        """Whether ``units`` more keep the parent's quota."""
        return self.parent_used() + units <= self.parent_quota

    def passes_gate(self, a: App, gate: Gate) -> Expr:
        """Whether its whole gang fits the free quota."""
        size, reserves = self.size[a], gate is Gate.RESERVES
        fits = self.fits_leaf(a, size + self.leaf_promised(a) if reserves else size)
        if self.hierarchy:
            fits = fits & self.fits_parent(size + self.parent_promised() if reserves else size)
        return fits

    def no_message_in_flight(self) -> Expr:
        """Whether the shim has confirmed every release."""
        return all_((self.replacing[a, n] == 0) & (self.releasing[a, n] == 0) for a in App for n in Node)

    def no_other_node_has_room(self, n: Node) -> Expr:
        """Whether all nodes but one are full."""
        return ~any_((k != n) & (self.used(k) < self.capacity[k]) for k in Node)
