"""The names and guard texts that users' variations, pictures and drivers know from the released design edition."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Final

from model.language import Expr, Machine, Table, Variable, Variation, after, all_, among, any_, implies, ite, sum_
from model.language.released.former import FormerGuards, FormerHelpers, excuse_added, keep_former, keep_former_helpers
from specs.yunikorn.design import App, AppState, Node, Policy
from specs.yunikorn.parameters import Gate, Queues, Scope, Timers

_ADDED_PROPERTIES: Final = (
    "other_gangs_are_accepted",
    "reservation_starts_only_if_gang_fits",
    "placeholders_change_no_state",
    "gangs_do_not_grow",
    "placeholders_are_used_first",
    "real_pods_wait_for_confirmation",
    "real_pods_are_conserved",
    "other_nodes_are_tried",
    "running_is_busy",
    "timers_release_all_placeholders",
    "asks_are_released_first",
    "gangs_start_whole",
    "same_node_is_tried",
    "timers_can_expire",
    "asks_that_fit_are_scheduled",
    "placeholders_can_be_replaced",
)
_IS_NEXT: Final = {"_is_next_to_submit(s, a)": "is_next"}
_ACCEPTS_GANGS: Final = {"require(**{name: False})": "accepts_gangs"}
_IS_ACCEPTED: Final = {"s.state[a] == AppState.ACCEPTED": "is_accepted"}
_IS_WAITING: Final = {"s.state[a] == AppState.WAITING": "is_waiting"}
_IS_PARKED: Final = {"s.replacing[a, n] > 0": "is_parked"}
_HAS_ASK: Final = {"s.asks[a] > 0": "has_ask"}
_HAS_REAL_ASK: Final = {"s.real_asks[a] > 0": "has_ask"}
_HAS_PLACEHOLDER: Final = {"s.placeholders[a, n] > 0": "has_placeholder"}
_NOT_TIMED_OUT: Final = {"s.timed_out(a) == 0": "not_timed_out"}
_IS_SLOW: Final = {"s.no_message_in_flight()": "timer_is_slow"}


def with_former_names(base: Machine, checked: Scope, is_strict: bool = False) -> Variation:
    """Return ``base`` with the released constants, names in ``state``, and texts of guards."""
    new = Variation(base)
    if not checked.hierarchy:
        new.constant("queue", App, checked.queue_of)
        new.constant("leaf_quota", App, checked.leaf_quotas)
    excuse_added(new, _ADDED_PROPERTIES)
    state = State(new, checked)
    keep_former(new, state=state, guards=_guards(checked))
    keep_former_helpers(new, Helpers(state, is_strict))
    return new


def _guards(checked: Scope) -> dict[str, FormerGuards]:
    room = {"s.used(n) < s.capacity[n]": "node_has_room", "s.fits_leaf(a, 1)": "queue_has_room"}
    if checked.hierarchy:
        room |= {"s.fits_leaf(a, 1)": "leaf_has_room", "s.fits_parent(1)": "queue_has_room"}
    order = {"comes_first(a)": "comes_first", "may_start(a)": "may_start"}
    is_active = "among(s.state[a], AppState.ACCEPTED, AppState.RUNNING, AppState.WAITING)"
    other_node = {"n != other": "is_other", "s.used(other) < s.capacity[other]": "node_has_room"}
    is_partial = {"s.allocated(a) > 0": "has_started", "s.allocated(a) < s.size[a]": "is_partial"}
    return {
        "reject_fair": _IS_NEXT,
        "reject_oversized": _IS_NEXT | _ACCEPTS_GANGS | {"~s.fits_empty_queues(a)": "is_oversized"},
        "submit": _IS_NEXT | _ACCEPTS_GANGS | {"s.fits_empty_queues(a)": "within_quota"},
        "allocate_placeholder": _IS_ACCEPTED | _HAS_ASK | _NOT_TIMED_OUT | room | order,
        "replace": _HAS_PLACEHOLDER | {is_active: "is_active", "s.asks[a] == 0": "is_reserved"},
        "confirm_on_same_node": _IS_PARKED,
        "confirm_on_other_node": _IS_PARKED | other_node,
        "confirm_unschedulable": _IS_PARKED | {"s.no_other_node_has_room(n)": "no_other_room"},
        "replace_pending": _HAS_REAL_ASK | _HAS_PLACEHOLDER,
        "allocate_real": _HAS_REAL_ASK | room | {"s.unreleased(a) == 0": "no_placeholder"},
        "finish_pod": {"s.state[a] == AppState.RUNNING": "is_running", "s.reals[a, n] > 0": "has_pod"},
        "clean_up": _IS_WAITING | _IS_SLOW | {"s.unreleased(a) > 0": "has_leftovers"},
        "ask_late": _IS_WAITING | {"s.late[a]": "is_in_flight"},
        "complete": _IS_WAITING | {"s.allocated(a) == 0": "is_clean"},
        "placeholder_timeout": _IS_ACCEPTED | _HAS_ASK | _NOT_TIMED_OUT | _IS_SLOW | is_partial,
        "confirm_ask_release": _HAS_ASK | {"s.timed_out(a) > 0": "is_timed_out"},
        "confirm_release": {"s.releasing[a, n] > 0": "is_marked", "s.asks[a] == 0": "asks_go_first"},
    }


class State:
    """The variables and helpers of ``m`` under their released names."""

    Queues = Queues
    Timers = Timers

    def __init__(self, m: Variation, scope: Scope) -> None:
        s = m.state
        self.hierarchy = scope.hierarchy
        self.parent_quota = scope.quota
        self.size: Table[App] = s.size
        self.capacity: Table[Node] = s.capacity
        self.queue: Table[App] = s.queue
        self.leaf_quota: Table[App] = s.leaf_quota
        self.state: Variable[App] = s.state
        self.asks: Variable[App] = s.asks
        self.real_asks: Variable[App] = s.real_asks
        self.released: Variable[App] = s.released
        self.late: Variable[App] = s.late
        self.placeholders: Variable[tuple[App, Node]] = s.placeholders
        self.replacing: Variable[tuple[App, Node]] = s.replacing
        self.releasing: Variable[tuple[App, Node]] = s.releasing
        self.reals: Variable[tuple[App, Node]] = s.reals
        self.unreleased: Callable[[App], Expr] = s.unreleased
        self.parked: Callable[[App], Expr] = s.parked
        self.timed_out: Callable[[App], Expr] = s.timed_out
        self.allocated: Callable[[App], Expr] = s.allocated
        self.running: Callable[[App], Expr] = s.running
        self.held: Callable[[App], Expr] = s.held
        self.used: Callable[[Node], Expr] = s.used
        self.no_message_in_flight: Callable[[], Expr] = s.no_message_in_flight
        self._is_in_line: Callable[[App], Expr] = s.is_in_line
        self._has_turn: Callable[[App], Expr] = s.has_turn
        self._is_over: Callable[[App], Expr] = s.is_over

    def is_over(self, a: Any, app: App | None = None) -> Expr:
        """Whether it is in a final state. In version 0.2.0, the first argument was the state."""
        return self._is_over(a if app is None else app)

    def waits(self, a: App) -> Expr:
        """Whether placeholder asks are pending."""
        return self.asks[a] > 0

    def reserves(self, a: App) -> Expr:
        """Whether it holds part of its gang and is to get the rest."""
        return self.waits(a) & (self.asks[a] < self.size[a]) & (self.timed_out(a) == 0)

    def is_in_line(self, a: App, policy: Policy | None = None) -> Expr:
        """Whether it has placeholder asks pending or, with StateAware, is still Accepted."""
        if policy is None:
            return self._is_in_line(a)
        return self.state[a] == AppState.ACCEPTED if policy is Policy.STATEAWARE else self.waits(a)

    def has_turn(self, a: App, policy: Policy | None = None) -> Expr:
        """Whether it is in line and has had its first placeholder."""
        if policy is None:
            return self._has_turn(a)
        return self.is_in_line(a, policy) & (self.asks[a] < self.size[a])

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

    def no_other_node_has_room(self, n: Node) -> Expr:
        """Whether all nodes but one are full."""
        return ~any_((k != n) & (self.used(k) < self.capacity[k]) for k in Node)


class Helpers(FormerHelpers):
    """The other helpers that `show` printed in version 0.2.0."""

    def __init__(self, state: State, is_strict: bool) -> None:
        self._state = state
        self._is_strict = is_strict

    def leaves(self, source: AppState, *targets: AppState) -> Expr:
        """Whether each application that leaves ``source`` in this step enters one of ``targets``."""
        state = self._state.state
        return all_(
            implies((state[a] == source) & (after(state[a]) != source), among(after(state[a]), *targets)) for a in App
        )

    def respects(self, a: App, b: App) -> Expr:
        """Whether ``a`` has not passed ``b``, or was allowed to."""
        s = self._state
        if self._is_strict:
            return s.held(a) == 0
        return (s.held(a) == 0) | ((s.size[a] < s.size[b]) & ~(s.has_turn(a) & s.has_turn(b)))

    def is_idle(self, a: App) -> Expr:
        """Whether no application in the queue of ``a`` has the turn."""
        s = self._state
        return ~any_((s.queue[b] == s.queue[a]) & s.has_turn(b) for b in App)
