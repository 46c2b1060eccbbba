"""Timers of the core: the placeholder timeout, Soft and Hard, and the end of Completing."""

from collections.abc import Callable

from model.language import Expr, Machine, among, any_, ite, require, when
from specs.yunikorn.current.groups import Group
from specs.yunikorn.current.moves import by_complete, by_fail, by_resume, leave_queue, move
from specs.yunikorn.current.parameters import Style
from specs.yunikorn.current.state import App, Core, Member, Placeholder, Reason, State, Timer
from specs.yunikorn.parameters import Timers


def declare_timers(m: Machine, s: State) -> None:
    """When timers fire, and what they do."""
    scope = s.scope
    if scope.timers is not Timers.OFF:
        _declare_placeholder_timeout(m, s)

    @m.action
    def completing_timeout(a: App) -> None:
        """The Completing timer expires and the application completes. If placeholders remain, they are released first,
        and the last confirmation completes it.

        Design rules: Y21, Y24, Y26.
        """
        require(s.completing_timer[a])
        if scope.timers is not Timers.FREE:
            require(s.quiet())
        state, left = s.core[a], s.allocated(a) > 0
        new = ite(left, state, by_complete(state))
        leave_queue(s, a, new)
        s.core[a] = new
        s.completing_timer[a] = False
        with when(~left):
            s.updates[a].send(state=Core.COMPLETED)
        for p in Member:
            release_unmarked(s, a, p, left)


def release_unmarked(s: State, a: App, p: Member, condition: Expr) -> None:
    """SetReleased: mark an allocated placeholder for release, unless it is already released or preempted."""
    with when(condition & (s.placeholder[a, p] == Placeholder.ALLOCATED) & (s.mark[a, p] == Reason.NONE)):
        s.mark[a, p] = Reason.TIMEOUT
        s.release[a, p] = Reason.TIMEOUT


def _declare_placeholder_timeout(m: Machine, s: State) -> None:
    scope = s.scope

    if scope.split_timeout:

        @m.action
        def placeholder_timer_expires(a: App) -> None:
            """The placeholder timer fires and can no longer be cancelled. Its handler waits for the application's lock.

            Design rule: Y22.
            """
            require(s.placeholder_timer[a] == Timer.ON)
            if scope.timers is not Timers.FREE:
                require(s.quiet())
            s.placeholder_timer[a] = Timer.FIRED

    @m.action
    def placeholder_timeout(a: App) -> None:
        """The timeout handler runs. A Running or Completing application releases its remaining placeholders and keeps
        its state. Any other is assumed to hold only placeholders: it resumes (Soft) or fails (Hard), and its
        allocations and asks are released in one message each.

        Design rules: Y23, Y24.
        """
        keeps = time_is_up(s, a)
        if s.groups.several and not scope.repaired:
            # the core reads the counters of each pending ask's group, and a group without a placeholder has none
            uncounted = any_((s.real_asks[a, g] > 0) & (s.count[a, g] == 0) for g in Group)
            s.crashed.next = s.crashed | (~keeps & uncounted)
        count_timed_out(s, a, keeps, lambda g: asks_at_timeout(s, a, g))
        if not scope.repaired or scope.style is Style.HARD:
            take_real_asks(s, a, keeps)
        release_reserved(s, a, keeps)


def time_is_up(s: State, a: App) -> Expr:
    """Apply the placeholder timeout to the application. Return whether it keeps its state."""
    scope = s.scope
    require(s.placeholder_timer[a] == (Timer.FIRED if scope.split_timeout else Timer.ON))
    if scope.timers is not Timers.FREE and not scope.split_timeout:
        require(s.quiet())
    state = s.core[a]
    keeps = among(state, Core.RUNNING, Core.COMPLETING) & (s.allocated(a) > 0)
    if scope.repaired:
        # the timer may have been cleared, or a replacement begun, since it started
        keeps = keeps | (s.allocated(a) == 0) | (s.running_pods(a) + s.parked(a) > 0)
    event = by_resume(state) if scope.style is Style.SOFT else by_fail(state)
    tells = Core.RESUMING if scope.style is Style.SOFT else Core.FAILING
    move(s, a, ite(keeps, state, event), tells)
    s.placeholder_timer[a] = Timer.OFF
    with when(~keeps):
        s.late[a] = True
    return keeps


def asks_at_timeout(s: State, a: App, g: Group | None) -> Expr:
    """Count a group's asks that time out at once. Upstream treats every pending ask as a placeholder: a finding."""
    return s.pending_placeholders(a, g) + (0 if s.scope.repaired else s.real_asks[a, g])


def count_timed_out(s: State, a: App, keeps: Expr, number: Callable[[Group | None], Expr]) -> None:
    """Add ``number`` to each group's timed-out count, unless the application keeps its state."""
    for g in s.groups.each():
        s.timed_out[a, g] += ite(keeps, 0, number(g))


def take_real_asks(s: State, a: App, keeps: Expr) -> None:
    """An application that does not keep its state loses its real asks."""
    s.real_timed_out[a] = s.real_timed_out[a] | (~keeps & ((s.real_asks[a] > 0) | (s.running_pods(a) > 0)))
    s.ended[a] += ite(keeps, 0, s.real_asks[a])
    for g in s.groups.each():
        s.real_asks[a, g] = ite(keeps, s.real_asks[a, g], 0)


def release_reserved(s: State, a: App, keeps: Expr) -> None:
    """Release every placeholder, and drop its ask unless the application keeps its state."""
    for p in Member:
        time_out(s, a, p, keeps)


def time_out(s: State, a: App, p: Member, keeps: Expr) -> None:
    """Apply the timeout to a placeholder.

    Unless the application keeps its state, all asks are dropped, including allocated ones, and a released placeholder
    is released again. If it is being replaced, that changes its reason, which is a finding.
    """
    here = s.placeholder[a, p] == Placeholder.ALLOCATED
    wanted = here & (s.mark[a, p] == Reason.NONE)
    if not s.scope.repaired:
        wanted = wanted | (here & ~keeps & among(s.mark[a, p], Reason.REPLACED, Reason.TIMEOUT))
    pending = (s.placeholder[a, p] == Placeholder.PENDING) & ~keeps
    with when(wanted):
        s.mark[a, p] = Reason.TIMEOUT
    with when(wanted | pending):
        s.release[a, p] = Reason.TIMEOUT
    with when(pending):
        s.placeholder[a, p] = Placeholder.GONE
    if s.forgotten is not None:
        with when(here & ~keeps):
            s.forgotten[a, p] = True
