"""YuniKorn's gang scheduling design of 2020/21: placeholders reserve a gang, and real pods replace them.

The source is "Gang Scheduling Implementation" on the Apache YuniKorn site. reference.md lists its rules Y1 to Y30 and
what is omitted. Where the document is silent or inconsistent, the action's docstring states the choice.

Every placeholder and real pod takes one unit of a node and of each quota on its application's path.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from model.language import Expr, Machine, all_, among, implies, ite, require
from specs._released.support import notes_origin, pruned_if_legacy, reachable_if, require_of_parameters
from specs._released.yunikorn.classes import App, AppState, Gate, Node, Policy, Queues, Timers
from specs._released.yunikorn.seed.parameters import Scope, scope
from specs._released.yunikorn.seed.picture import picture
from specs._released.yunikorn.seed.properties import (
    declare_ends,
    declare_gangs,
    declare_life_cycle,
    declare_order,
    declare_passing,
    declare_progress,
    declare_rejection_by_policy,
    declare_rejection_by_size,
    declare_resources,
)
from specs._released.yunikorn.seed.state import State


@notes_origin
def yunikorn_seed(
    apps: int = 2,
    size: int | tuple[int, ...] = 3,
    nodes: int = 2,
    capacity: int | tuple[int, ...] = 2,
    quota: int = 4,
    policy: Policy = Policy.FIFO,
    reject_fair: bool = True,
    gate: Gate = Gate.FITS,
    queues: Queues = Queues.ONE_LEAF,
    leaf_quota: int = 0,
    timers: Timers = Timers.SLOW,
    strict_order: bool = False,
    legacy: bool = False,
) -> Machine:
    """YuniKorn's gang scheduling design: placeholders, replacement, timeout, completion, quotas in a hierarchy.

    ``size``: members per gang (one number, or one per application). ``capacity``: units per node, likewise.
    ``leaf_quota``: the quota of each of two leaf queues, or 0 for the parent's. The defaults follow the design: FAIR
    queues reject gangs, and a gang starts to reserve only when all of it fits. With ``strict_order``, a gang that waits
    for quota blocks those behind it. Raises ValueError for invalid sizes.
    """
    checked = scope(apps, size, nodes, capacity, quota, leaf_quota, queues)
    m = Machine("yunikorn", doc="YuniKorn gang scheduling, as in the design document of 2020/21")
    s = State(m, checked)
    m.attach(s)
    m.picture(partial(picture, checked))
    declare_ends(m, s)
    accepts_gangs = not (policy is Policy.FAIR and reject_fair)
    if not accepts_gangs:
        _refuse_gangs(m, s)
        declare_rejection_by_policy(m, s)
    with reachable_if(m, accepts_gangs and any(checked.oversized)):
        _refuse_oversized(m, s, accepts_gangs)
        declare_rejection_by_size(m, s)
    # Without a gate, no gang waits for quota that another could use.
    is_strict = strict_order or gate is Gate.NONE or legacy
    asks_for_real = checked.has_partial_gangs or checked.can_fill_all_nodes_but_one
    with reachable_if(m, accepts_gangs and not all(checked.oversized)):
        _submit(m, s, accepts_gangs)
        allocate = _reserve(m, s, policy, gate, is_strict)
        _replace(m, s, checked)
        _finish(m, s)
        with reachable_if(m, asks_for_real):
            _schedule_without_placeholder(m, s)
        with reachable_if(m, checked.has_partial_gangs):
            _clean_up(m, s, timers)
            timeout = None if timers is Timers.OFF else _time_out(m, s, timers)
        kills = timeout is not None and checked.has_partial_gangs
        declare_resources(m, s)
        declare_gangs(m, s)
        declare_life_cycle(m, s, apps, kills)
        if policy is not Policy.FAIR:
            with reachable_if(m, checked.some_queue_is_shared):
                declare_order(m, s, policy, is_strict)
            if not is_strict:
                declare_passing(m, s, policy, gate, allocate)
        declare_progress(m, s, timeout, serves_real_asks=asks_for_real, kills=kills)
    return pruned_if_legacy(m, legacy)


def _is_next_to_submit(s: State, a: App) -> Expr:
    """Applications are numbered in the order in which they are submitted."""
    return (s.state[a] == AppState.NEW) & all_(implies(b < a, s.state[b] != AppState.NEW) for b in App)


def _refuse_gangs(m: Machine, s: State) -> None:
    @m.action
    def reject_fair(a: App) -> None:
        """A queue with FAIR sorting rejects an application that has a placeholderAsk.

        Design rule: Y6.
        """
        require(_is_next_to_submit(s, a))
        s.state[a] = AppState.REJECTED


def _refuse_oversized(m: Machine, s: State, accepts_gangs: bool) -> None:
    @m.action
    def reject_oversized(a: App) -> None:
        """The core rejects the application, because its placeholderAsk exceeds a quota on its queue path.

        Design rule: Y5.
        """
        require(_is_next_to_submit(s, a), ~s.fits_empty_queues(a))
        require_of_parameters(accepts_gangs=accepts_gangs)
        s.state[a] = AppState.REJECTED


def _submit(m: Machine, s: State, accepts_gangs: bool) -> None:
    @m.action
    def submit(a: App) -> None:
        """The application and all its placeholder asks reach the core, and it becomes Accepted. Its placeholderAsk is
        its size.

        Design rules: Y4, Y12, Y13.
        """
        require(_is_next_to_submit(s, a), s.fits_empty_queues(a))
        require_of_parameters(accepts_gangs=accepts_gangs)
        s.state[a] = AppState.ACCEPTED
        s.asks[a] = s.size[a]


def _reserve(m: Machine, s: State, policy: Policy, gate: Gate, is_strict: bool) -> Callable[..., Any]:
    def blocks(b: App, a: App) -> Expr:
        """Whether b has the turn, or is ahead of a in line. The gate does not hold up a gang that it would admit."""
        is_passed = ~s.passes_gate(b, gate) & s.passes_gate(a, gate)
        return s.has_turn(b, policy) | ((b < a) & s.is_in_line(b, policy) & ~s.has_turn(a, policy) & ~is_passed)

    def comes_first(a: App) -> Expr:
        """Whether the application is first in its queue's order."""
        if policy is Policy.FAIR:
            return s.asks[a] > 0
        if not is_strict:
            return all_(implies((b != a) & (s.queue[b] == s.queue[a]), ~blocks(b, a)) for b in App)
        if policy is Policy.FIFO:
            return all_(implies((b < a) & (s.queue[b] == s.queue[a]), ~s.waits(b)) for b in App)
        return all_(implies((b < a) & (s.queue[b] == s.queue[a]), s.state[b] != AppState.ACCEPTED) for b in App)

    def may_start(a: App) -> Expr:
        """The gate looks at an application's first placeholder only."""
        return (s.asks[a] < s.size[a]) | s.passes_gate(a, gate)

    @m.action
    def allocate_placeholder(a: App, n: Node) -> None:
        """The core allocates a placeholder of a on node n like any other ask, and a stays Accepted. The first
        placeholder waits for the admission gate. Unless the order is strict, a later gang that fits may go first.

        Design rules: Y3, Y8, Y9, Y13.
        """
        require(s.state[a] == AppState.ACCEPTED, s.asks[a] > 0, s.timed_out(a) == 0)
        require(s.used(n) < s.capacity[n], s.fits_leaf(a, 1), comes_first(a))
        if s.hierarchy:
            require(s.fits_parent(1))
        if gate is not Gate.NONE:
            require(may_start(a))
        s.asks[a] -= 1
        s.placeholders[a, n] += 1

    return allocate_placeholder


def _replace(m: Machine, s: State, checked: Scope) -> None:
    @m.action
    def replace(a: App, n: Node) -> None:
        """Once all placeholders are allocated, the shim asks for a real pod, at most one for each placeholder. The core
        marks a placeholder on n and parks the ask behind it, without releasing it yet. A Waiting application returns to
        Running.

        Design rules: Y1, Y10, Y14, Y16, Y17, Y21.
        """
        require(among(s.state[a], AppState.ACCEPTED, AppState.RUNNING, AppState.WAITING))
        require(s.asks[a] == 0, s.placeholders[a, n] > 0)
        s.placeholders[a, n] -= 1
        s.replacing[a, n] += 1
        s.state[a] = ite(s.state[a] == AppState.WAITING, AppState.RUNNING, s.state[a])

    @m.action
    def confirm_on_same_node(a: App, n: Node) -> None:
        """The shim confirms the release, and the real pod replaces the placeholder in one update.

        Design rule: Y18.
        """
        require(s.replacing[a, n] > 0)
        s.replacing[a, n] -= 1
        s.released[a] += 1
        s.reals[a, n] += 1
        s.state[a] = AppState.RUNNING

    @m.action(must_fire=len(checked.capacities) > 1)
    def confirm_on_other_node(a: App, n: Node, other: Node) -> None:
        """The shim confirms the release. Node n refuses the real pod (for example for ports, affinity or a cordon),
        and another node takes it.

        Design rule: Y18.
        """
        require(s.replacing[a, n] > 0, n != other, s.used(other) < s.capacity[other])
        s.replacing[a, n] -= 1
        s.released[a] += 1
        s.reals[a, other] += 1
        s.state[a] = AppState.RUNNING

    @m.action(must_fire=checked.can_fill_all_nodes_but_one)
    def confirm_unschedulable(a: App, n: Node) -> None:
        """The shim confirms the release. Node n refuses the real pod and no other node has room, so the ask is
        pending again.

        Design rule: Y18.
        """
        require(s.replacing[a, n] > 0, s.no_other_node_has_room(n))
        s.replacing[a, n] -= 1
        s.released[a] += 1
        s.real_asks[a] += 1

    @m.action(must_fire=checked.can_fill_all_nodes_but_one and checked.has_partial_gangs)
    def replace_pending(a: App, n: Node) -> None:
        """A real ask that became unschedulable is parked behind another placeholder.

        Design rule: Y16.
        """
        require(s.real_asks[a] > 0, s.placeholders[a, n] > 0)
        s.real_asks[a] -= 1
        s.placeholders[a, n] -= 1
        s.replacing[a, n] += 1


def _schedule_without_placeholder(m: Machine, s: State) -> None:
    @m.action
    def allocate_real(a: App, n: Node) -> None:
        """A pending real ask is allocated normally, because no unreleased placeholder is left.

        Design rule: Y16.
        """
        require(s.real_asks[a] > 0, s.unreleased(a) == 0)
        require(s.used(n) < s.capacity[n], s.fits_leaf(a, 1))
        if s.hierarchy:
            require(s.fits_parent(1))
        s.real_asks[a] -= 1
        s.reals[a, n] += 1
        s.state[a] = AppState.RUNNING


def _finish(m: Machine, s: State) -> None:
    @m.action
    def finish_pod(a: App, n: Node) -> None:
        """A real pod on n finishes. With no other real pod allocated or pending, the application becomes Waiting.

        Design rule: Y20.
        """
        require(s.state[a] == AppState.RUNNING, s.reals[a, n] > 0)
        idle = (s.running(a) == 1) & (s.parked(a) == 0) & (s.real_asks[a] == 0)
        s.state[a] = ite(idle, AppState.WAITING, AppState.RUNNING)
        s.reals[a, n] -= 1

    @m.action
    def complete(a: App) -> None:
        """The waiting time expires with no placeholder left, so the application completes and leaves its queue.

        Design rules: Y21, Y26, Y27.
        """
        require(s.state[a] == AppState.WAITING, s.allocated(a) == 0)
        s.state[a] = AppState.COMPLETED
        s.late[a] = False


def _clean_up(m: Machine, s: State, timers: Timers) -> None:
    @m.action
    def ask_late(a: App) -> None:
        """A real ask that was in flight when the clean-up began arrives, and the Waiting application returns to
        Running.

        Design rule: Y21.
        """
        require(s.state[a] == AppState.WAITING, s.late[a])
        s.late[a] = False
        s.real_asks[a] += 1
        s.state[a] = AppState.RUNNING

    @m.action
    def clean_up(a: App) -> None:
        """The waiting time expires, and the remaining placeholders are marked for release. The application completes
        only after the shim confirms them all; the design contradicts itself on this point.

        Design rules: Y21, Y24, Y26.
        """
        require(s.state[a] == AppState.WAITING, s.unreleased(a) > 0)
        if timers is not Timers.FREE:
            require(s.no_message_in_flight())
        s.late[a] = True
        _mark_all(s, a)

    @m.action
    def confirm_release(a: App, n: Node) -> None:
        """The shim confirms a timed-out placeholder's release, after the releases of asks. The last confirmation makes
        an Accepted application Killed.

        Design rules: Y25, Y26, Y27.
        """
        require(s.releasing[a, n] > 0, s.asks[a] == 0)
        last = (s.state[a] == AppState.ACCEPTED) & (s.timed_out(a) == 1)
        s.state[a] = ite(last, AppState.KILLED, s.state[a])
        s.releasing[a, n] -= 1
        s.released[a] += 1


def _time_out(m: Machine, s: State, timers: Timers) -> Callable[..., Any]:
    @m.action
    def placeholder_timeout(a: App) -> None:
        """The timeout, counted from the first allocation, expires for a partly reserved Accepted application. All its
        placeholders are marked for release.

        Design rules: Y22, Y23, Y24.
        """
        require(s.state[a] == AppState.ACCEPTED, s.asks[a] > 0, s.timed_out(a) == 0)
        require(s.allocated(a) > 0, s.allocated(a) < s.size[a])
        if timers is Timers.SLOW:
            require(s.no_message_in_flight())
        _mark_all(s, a)

    @m.action
    def confirm_ask_release(a: App) -> None:
        """The shim confirms the release of a timed-out application's pending placeholder ask.

        Design rules: Y24, Y25.
        """
        require(s.asks[a] > 0, s.timed_out(a) > 0)
        s.asks[a] -= 1
        s.released[a] += 1

    return placeholder_timeout


def _mark_all(s: State, a: App) -> None:
    for n in Node:
        s.releasing[a, n] += s.placeholders[a, n]
        s.placeholders[a, n] = 0
