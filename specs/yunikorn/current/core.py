"""Actions of the core: the scheduling cycle, and the handling of the shim's confirmations."""

from model.language import Expr, Machine, Operand, among, any_, count_, ite, require, when
from model.language.terms.expressions import lift
from specs._support.reachability import require_of_parameters
from specs.yunikorn.current.moves import (
    after_last_placeholder,
    after_replacement,
    by_complete,
    by_run,
    ends_with_last_placeholder,
    ends_with_last_pod,
    forget,
    idle_for_good,
    leave,
    leave_node,
    leave_queue,
    move,
    use,
)
from specs.yunikorn.current.state import (
    OVER,
    App,
    Core,
    Member,
    Node,
    Placeholder,
    Queue,
    Reason,
    State,
    Timer,
)


def declare_cycle(m: Machine, s: State) -> None:
    """Declare the scheduling cycle, which makes one allocation or replacement.

    Node predicates are not modelled and may reject anything, so any fitting choice is possible.
    """
    scope = s.scope

    def may_run(a: App) -> Expr:
        """canRunApp, asked for Accepted applications only."""
        others = s.running_apps + sum_allocating(s)
        return (s.core[a] != Core.ACCEPTED) | s.allocating[a] | (others + 1 <= scope.max_apps)

    @m.action
    def allocate_placeholder(a: App, p: Member, n: Node) -> None:
        """A placeholder is allocated like any other ask, without waiting until the whole gang fits. The first one
        starts the timer, and the last one makes the application Running.

        Design rules: Y3, Y8, Y9, Y13, Y22.
        """
        require(s.placeholder[a, p] == Placeholder.PENDING, ~s.over(a), s.fits_node(n, scope.placeholder_size))
        require(**s.fits_queues(a, scope.placeholder))
        if scope.max_apps:
            require(may_run(a))
        first, last = s.allocated(a) == 0, s.allocated(a) + 1 == scope.size
        # if repaired, also for an application that was Completing before its other asks arrived
        waits = among(s.core[a], Core.ACCEPTED, Core.RUNNING) if scope.repaired else s.core[a] == Core.ACCEPTED
        starts = first & waits & (s.placeholder_timer[a] == Timer.OFF)
        move(s, a, ite(last, by_run(s.core[a]), s.core[a]), allocates=True)
        s.placeholder_timer[a] = ite(starts, Timer.ON, s.placeholder_timer[a])
        s.placeholder[a, p] = Placeholder.ALLOCATED
        s.placed[a, p, n] = True
        s.told[a, p] = True
        use(s, a, n, scope.placeholder)

    @m.action(must_fire=scope.replaceable)
    def replace_on_same_node(a: App, p: Member, n: Node) -> None:
        """A real ask claims an unreleased placeholder of its task group, on a node that accepts the pod. The ask is
        parked behind the placeholder, which the shim is asked to release. The application's state is not checked.

        Design rules: Y14, Y15, Y16, Y17.
        """
        require(s.real_asks.of(a, p) > 0, s.placed[a, p, n], s.mark[a, p] == Reason.NONE, s.serves(n))
        require(~s.over(a))
        require_of_parameters(fits_placeholder=scope.replaceable)
        s.real_asks.take(a, p)
        s.linked[a, p, n] = True
        s.mark[a, p] = Reason.REPLACED
        s.release[a, p] = Reason.REPLACED

    @m.action(must_fire=scope.replaceable and scope.nodes > 1)
    def replace_on_other_node(a: App, p: Member, n: Node, k: Node) -> None:
        """No placeholder's node accepts the real pod (ports, affinity or a cordon), so it goes to a node
        without such a placeholder. That node counts the pod before the confirmation, and the queue does not.

        Design rules: Y16, Y17, Y18.
        """
        require(s.real_asks.of(a, p) > 0, s.placed[a, p, n], s.mark[a, p] == Reason.NONE, n != k)
        require(s.fits_node(k, scope.real_size), ~s.over(a), ~has_free_placeholder(s, a, p, k))
        require_of_parameters(fits_placeholder=scope.replaceable)
        s.real_asks.take(a, p)
        s.linked[a, p, k] = True
        s.node_used[k] += scope.real
        s.mark[a, p] = Reason.REPLACED
        s.release[a, p] = Reason.REPLACED

    @m.action(must_fire=not scope.replaceable)
    def cancel_smaller_placeholder(a: App, p: Member) -> None:
        """A real ask is larger than the group's placeholders, so a placeholder is released as timed out.

        Design rules: Y16, Y24.
        """
        require(s.real_asks.of(a, p) > 0, s.placeholder[a, p] == Placeholder.ALLOCATED, s.mark[a, p] == Reason.NONE)
        require_of_parameters(exceeds_placeholder=not scope.replaceable)
        s.mark[a, p] = Reason.TIMEOUT
        s.release[a, p] = Reason.TIMEOUT

    @m.action(must_fire=scope.some_pod_has_no_placeholder)
    def allocate_real(a: App, n: Node) -> None:
        """A real ask is allocated normally, because the group's counters show no placeholder left.

        Design rule: Y16.
        """
        g = s.groups.chosen()
        require(s.real_asks[a, g] > 0, ~s.can_replace(a, g), ~s.over(a), s.fits_node(n, scope.real_size))
        require(**s.fits_queues(a, scope.real))
        if scope.max_apps:
            require(may_run(a))
        move(s, a, by_run(s.core[a]), allocates=True)
        s.real_asks[a, g] -= 1
        s.reals[a, n] += 1
        use(s, a, n, scope.real)


def has_free_placeholder(s: State, a: App, p: Member, n: Node) -> Expr:
    """Whether the node has an unreleased placeholder in the group of ``p``."""
    return any_(s.groups.alike(p, q) & s.placed[a, q, n] & (s.mark[a, q] == Reason.NONE) for q in Member)


def sum_allocating(s: State) -> Expr:
    """allocatingAcceptedApps: Accepted applications that hold something, which count as running."""
    return count_(s.allocating[b] for b in App)


def handled(s: State, a: App, p: Member, *reasons: Reason) -> Expr:
    """Whether the core can handle a confirmation with one of ``reasons`` now."""
    return among(s.confirm[a, p], *reasons) & ~s.asked[a, p] & ~s.removing()


def swap_on_same_node(s: State, a: App, p: Member, n: Node) -> None:
    """Put the real pod in its placeholder's place, without changing the application's state."""
    swap(s, a, p)
    s.placed[a, p, n] = False
    s.linked[a, p, n] = False
    s.reals[a, n] += 1
    if s.scope.placeholder_size != s.scope.real_size:
        leave(s, a, n, s.scope.placeholder_size - s.scope.real_size)


def read_parked(s: State, a: App, p: Member, reads: Operand = True) -> None:
    """If the core ``reads`` a replaced placeholder and its parked real pod, it crashes when either is missing."""
    there = (s.placeholder[a, p] == Placeholder.ALLOCATED) & s.has_link(a, p)
    s.crashed.next = s.crashed | (lift(reads) & ~there)


def move_by_replacement(s: State, a: App) -> None:
    """Apply the state changes of the placeholder's removal and then of the real pod's allocation."""
    left = left_by_placeholder(s, a)
    leave_queue(s, a, left, arriving=1)
    move(s, a, after_replacement(s, a, left), Core.COMPLETED, Core.FAILED, through=left)


def move_by_removal(s: State, a: App) -> None:
    """Apply the state change of the removal of a placeholder that no real pod replaces."""
    left = left_by_placeholder(s, a)
    leave_queue(s, a, left)
    move(s, a, left, Core.COMPLETED, Core.FAILED)


def swap(s: State, a: App, p: Member) -> None:
    """The placeholder goes, and the real pod that is parked behind it is allocated."""
    read_parked(s, a, p)
    forget(s, a, p)
    s.confirm[a, p] = Reason.NONE
    s.replaced.add(a, p, 1)
    s.user_used.next += s.scope.real - s.scope.placeholder


def replaced_by_nothing(s: State, a: App, p: Member, n: Node, finds: Operand) -> None:
    """Confirm a replacement that has no real pod: only the placeholder goes. The core reads the pod if it ``finds``
    one.
    """
    require(handled(s, a, p, Reason.REPLACED), s.placed[a, p, n], ~s.has_link(a, p))
    move_by_removal(s, a)
    read_parked(s, a, p, finds)
    forget(s, a, p)
    s.confirm[a, p] = Reason.NONE
    s.placed[a, p, n] = False
    s.replaced.add(a, p, 1)
    s.user_used.next -= s.scope.placeholder
    leave(s, a, n, s.scope.placeholder_size)


def found_no_more(s: State, a: App, p: Member, finds: Operand) -> None:
    """Confirm a placeholder that the core no longer has. If it ``finds`` a replaced one, it reads the real pod."""
    require(s.confirm[a, p] != Reason.NONE, ~s.asked[a, p], ~s.removing())
    require(~among(s.placeholder[a, p], Placeholder.PENDING, Placeholder.ALLOCATED))
    read_parked(s, a, p, (s.confirm[a, p] == Reason.REPLACED) & finds)
    s.confirm[a, p] = Reason.NONE


def left_by_placeholder(s: State, a: App) -> Expr:
    """Return the state after a placeholder allocation is removed. Only the last one can change it."""
    return after_last_placeholder(s, a, ends_with_last_placeholder(s, a))


def removed(s: State, a: App, p: Member, n: Node) -> None:
    """Confirm the release of a placeholder that is not replaced."""
    scope = s.scope
    require(handled(s, a, p, Reason.TIMEOUT, Reason.PREEMPTED, Reason.STOPPED), s.placed[a, p, n])
    failed = (s.core[a] == Core.FAILING) & (s.allocated(a) == 1)
    move_by_removal(s, a)
    unpark(s, a, p, failed)
    known = True if s.forgotten is None else ~s.forgotten[a, p]
    s.due_ask[a] = (s.confirm[a, p] != Reason.TIMEOUT) & known
    forget(s, a, p)
    s.confirm[a, p] = Reason.NONE
    s.placed[a, p, n] = False
    s.timed_out.add(a, p, 1)
    s.user_used.next -= scope.placeholder
    leave(s, a, n, scope.placeholder_size)


def nothing_else(s: State, a: App) -> Expr:
    """Whether the application has only this ask and allocated placeholders."""
    return (s.pending_placeholders(a) == 1) & (s.real_asks[a] == 0) & (s.running_pods(a) == 0)


def ask_removed(s: State, a: App, p: Member, last: Expr) -> None:
    """Confirm the release of a pending placeholder. The application completes if it was the ``last``."""
    require(handled(s, a, p, Reason.STOPPED), s.placeholder[a, p] == Placeholder.PENDING)
    done = last & ~among(s.core[a], Core.FAILING, Core.COMPLETING)
    move(s, a, ite(done, by_complete(s.core[a]), s.core[a]))
    s.placeholder[a, p] = Placeholder.GONE
    s.confirm[a, p] = Reason.NONE
    if s.scope.repaired:
        s.timed_out.add(a, p, 1)


def unpark(s: State, a: App, p: Member, failed: Expr) -> None:
    """Drop the parked real pod of a released placeholder if the application has failed.

    Otherwise the pod should be pending again. That it is not is a finding.
    """
    parked = ite(s.has_link(a, p), 1, 0) if s.scope.repaired else 0
    s.ended[a] += ite(failed, s.real_asks[a] + parked, 0)
    for g in s.groups.each():
        own = ite(s.groups.has(g, p), parked, 0) if s.groups.several else parked
        s.real_asks[a, g] = ite(failed, 0, s.real_asks[a, g] + own)
    if not s.scope.repaired:
        return
    for k in Node:
        s.node_used[k] -= ite(s.linked[a, p, k] & ~s.placed[a, p, k], s.scope.real, 0)
        s.linked[a, p, k] = False


def declare_confirmations(m: Machine, s: State) -> None:
    """Declare the handling of confirmed releases. One goroutine updates the application, the node, then the queue."""
    scope = s.scope
    less = scope.placeholder - scope.real

    @m.action(must_fire=scope.replaceable)
    def confirm_on_same_node(a: App, p: Member, n: Node) -> None:
        """The real pod replaces its placeholder, and any surplus resources are freed.

        Design rules: Y18, Y19.
        """
        require(handled(s, a, p, Reason.REPLACED), s.placed[a, p, n], s.linked[a, p, n])
        move_by_replacement(s, a)
        swap_on_same_node(s, a, p, n)

    @m.action(must_fire=scope.replaceable and scope.nodes > 1)
    def confirm_on_other_node(a: App, p: Member, n: Node, k: Node) -> None:
        """The placeholder leaves its node. The real pod is already on the other node.

        Design rules: Y18, Y19.
        """
        require(handled(s, a, p, Reason.REPLACED), s.placed[a, p, n], s.linked[a, p, k], n != k)
        move_by_replacement(s, a)
        swap(s, a, p)
        s.placed[a, p, n] = False
        s.linked[a, p, k] = False
        s.reals[a, k] += 1
        leave_node(s, n, scope.placeholder_size)
        if less:
            s.due_queue[a] += less

    @m.action(must_fire=scope.replaceable and scope.node_removals > 0 and scope.nodes > 1)
    def confirm_without_real_pod(a: App, p: Member, n: Node) -> None:
        """A replacement is confirmed after the real pod's node was removed. The placeholder is removed, unless
        the missing real pod crashes the core (YUNIKORN-3379)."""
        replaced_by_nothing(s, a, p, n, s.has_link(a, p) if scope.repaired else True)

    @m.action
    def confirm_removal(a: App, p: Member, n: Node) -> None:
        """A placeholder is removed without a replacement. After the last one, a Failing application becomes Failed, a
        Resuming one Accepted, and a finished one completes.

        Design rules: Y25, Y26.
        """
        removed(s, a, p, n)

    @m.action(must_fire=scope.deletions > 0)
    def confirm_ask_removal(a: App, p: Member) -> None:
        """A pending placeholder's ask is removed because its pod is gone. The group's counters do not change.

        Design rule: Y25.
        """
        ask_removed(s, a, p, nothing_else(s, a) & (s.allocated(a) == 0))

    @m.action(must_fire=scope.can_time_out or scope.duplicates > 0)
    def ignore_confirmation(a: App, p: Member) -> None:
        """The core ignores a confirmation for a placeholder that is already gone or whose ask was dropped
        (YUNIKORN-528)."""
        found_no_more(s, a, p, s.placeholder[a, p] == Placeholder.ALLOCATED)

    @m.action
    def node_step(n: Node) -> None:
        """Second step of a removal: the node frees the resources (YUNIKORN-1712)."""
        require(s.is_due(n))
        s.node_used[n] -= s.due_node[n]
        s.due_node[n] = 0
        if s.due_memory is not None:
            s.due_memory[n] = 0

    @m.action
    def queue_step(a: App) -> None:
        """Third step of a removal: the queue frees the resources. The queue was looked up before the application could
        leave it (YUNIKORN-1993)."""
        require(s.due_queue[a] > 0, s.no_node_due())
        for q in Queue:
            with when(s.in_leaf(a, q)):
                s.leaf_used[q] -= s.due_queue[a]
        s.parent_used.next -= s.due_queue[a]
        s.due_queue[a] = 0

    @m.action(must_fire=scope.loses_placeholders)
    def ask_step(a: App) -> None:
        """After a removal other than a timeout, the placeholder's ask is removed too. An Accepted application with
        nothing left becomes Completing, and a Completing one stays so. If a placeholder timeout already dropped all
        asks, the state does not change (YUNIKORN-724)."""
        require(s.due_ask[a], s.due_queue[a] == 0, s.no_node_due())
        done = idle_for_good(s, a) & (s.allocated(a) == 0) & (s.core[a] != Core.COMPLETING)
        move(s, a, ite(done, by_complete(s.core[a]), s.core[a]))
        s.due_ask[a] = False


def declare_pods(m: Machine, s: State) -> None:
    """Real pods come and end."""
    scope = s.scope

    @m.action
    def finish_pod(a: App, n: Node) -> None:
        """A real pod finishes. With nothing allocated or pending, the application completes after a delay. Placeholders
        and pods parked behind them do not count.

        Design rule: Y20.
        """
        require(s.reals[a, n] > 0, ~s.removing(), ~s.over(a))
        move(s, a, ite(ends_with_last_pod(s, a), by_complete(s.core[a]), s.core[a]))
        s.reals[a, n] -= 1
        s.ended[a] += 1
        s.user_used.next -= scope.real
        leave(s, a, n, scope.real_size)


def declare_expiry(m: Machine, s: State) -> None:
    """The last step of every application."""

    @m.action
    def expire(a: App) -> None:
        """A terminated application expires, days later.

        Design rule: Y28.
        """
        require(among(s.core[a], *OVER[:-1]))
        s.core[a] = Core.EXPIRED
