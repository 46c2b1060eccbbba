"""Safety properties and reachability checks of the current edition."""

from model.language import Expr, Machine, after, all_, among, any_, count_, implies, ite, sum_
from specs._support.reachability import reachable_if
from specs.yunikorn.current.groups import Group
from specs.yunikorn.current.parameters import Style
from specs.yunikorn.current.state import (
    OVER,
    App,
    Core,
    Member,
    Node,
    Placeholder,
    Queue,
    Reason,
    Shim,
    State,
    Task,
    Timer,
)


def declare_usage(m: Machine, s: State) -> None:
    """Declare that the usage counters are accurate."""
    scope = s.scope

    @m.always
    def node_usage_is_what_is_on_it() -> Expr:
        """A node's recorded usage equals its allocations, plus resources that a removal has yet to free (YUNIKORN-1712,
        YUNIKORN-854)."""
        return all_(s.node_used[n] == s.on_node(n) + s.due_node[n] for n in Node)

    @m.always
    def queue_usage_is_what_its_applications_hold() -> Expr:
        """The recorded usage of each leaf queue and the parent equals their applications' allocations, plus resources
        that a removal has yet to free (YUNIKORN-567, YUNIKORN-1993)."""
        return all_(
            s.leaf_used[q] == sum_(ite(s.in_leaf(a, q), s.in_queues(a) + s.due_queue[a], 0) for a in App) for q in Queue
        ) & (s.parent_used == sum_(s.leaf_used[q] for q in Queue))

    @m.always
    def user_usage_is_what_applications_hold() -> Expr:
        """The user's recorded usage equals the applications' allocations, including placeholders (YUNIKORN-3380)."""
        return s.user_used == sum_(s.holds(a) for a in App)

    @m.always
    def node_capacity() -> Expr:
        """No node exceeds its capacity in units or memory, counting parked real pods.

        Design rule: Y18.
        """
        units = all_(s.node_used[n] <= scope.capacity for n in Node)
        return units & all_(s.memory_used(n) <= scope.memory for n in Node) if scope.memory else units

    if scope.node_removals:

        @m.always
        def lost_nodes_are_empty() -> Expr:
            """Nothing is allocated or parked on a removed node (YUNIKORN-854)."""
            return all_(implies(s.lost[n], s.on_node(n) == 0) for n in Node)

    @m.always
    def quota_on_every_level() -> Expr:
        """No leaf, parent or root queue exceeds its maximum. The root's maximum is the total capacity of the nodes
        (YUNIKORN-2171).

        Design rules: Y5, Y11.
        """
        return (
            all_(s.leaf_used[q] <= (scope.leaf_quota or scope.quota) for q in Queue)
            & (s.parent_used <= scope.quota)
            & (s.parent_used <= s.total)
        )

    if scope.user_limit:

        @m.always
        def user_within_limit() -> Expr:
            """A user's applications, across all leaf queues, do not exceed the user's configured limit (YUNIKORN-1920,
            YUNIKORN-2012)."""
            configured: Expr = scope.user_limit + scope.config_updates - s.config_updates
            return s.user_used <= configured

    if scope.autoscaler:

        @m.step
        def nodes_are_wanted_for_head_room() -> Expr:
            """The demand reported to the autoscaler fits the parent queue's headroom (YUNIKORN-3148)."""
            return implies(after(s.wanted) > s.wanted, s.parent_used + after(s.wanted) <= scope.quota)


def declare_placeholders(m: Machine, s: State) -> None:
    """Each placeholder is released once, and each parked pod has one."""
    scope = s.scope

    with reachable_if(m, scope.replaceable):

        @m.always
        def parked_pod_has_its_placeholder() -> Expr:
            """A parked real pod is linked to one allocated placeholder, which is being released for replacement
            (YUNIKORN-854).

            Design rules: Y17, Y19.
            """
            return all_(
                implies(
                    s.has_link(a, p), (s.placeholder[a, p] == Placeholder.ALLOCATED) & (s.mark[a, p] == Reason.REPLACED)
                )
                & (count_(s.linked[a, p, k] for k in Node) <= 1)
                for a in App
                for p in Member
            )

    @m.always
    def core_does_not_crash() -> Expr:
        """No confirmation crashes the core (YUNIKORN-528, YUNIKORN-3379)."""
        return ~s.crashed

    @m.step
    def confirmations_are_not_echoed() -> Expr:
        """The core sends no release for a placeholder that the shim has reported as gone (YUNIKORN-2025)."""
        return all_(
            implies(
                among(s.confirm[a, p], Reason.TIMEOUT, Reason.PREEMPTED)
                & (after(s.confirm[a, p]) == Reason.NONE)
                & (s.release[a, p] == Reason.NONE),
                after(s.release[a, p]) == Reason.NONE,
            )
            for a in App
            for p in Member
        )

    if scope.preemptions:

        @m.step
        def victims_are_preempted_once() -> Expr:
            """Each preemption takes a placeholder that is not already being released (YUNIKORN-3003)."""
            return implies(
                after(s.preemptions) < s.preemptions,
                any_(
                    (s.mark[a, p] == Reason.NONE) & (after(s.mark[a, p]) == Reason.PREEMPTED)
                    for a in App
                    for p in Member
                ),
            )

    @m.step
    def released_for_one_reason() -> Expr:
        """A released or preempted placeholder keeps its release reason until it is gone (YUNIKORN-3188).

        Design rule: Y19.
        """
        restarts = False if not scope.restarts else after(s.restarts) != s.restarts
        return all_(
            implies(
                s.mark[a, p] != Reason.NONE,
                (after(s.mark[a, p]) == s.mark[a, p]) | (after(s.placeholder[a, p]) == Placeholder.GONE) | restarts,
            )
            for a in App
            for p in Member
        )

    @m.always
    def group_counters_add_up() -> Expr:
        """Every placeholder that a task group requested is pending, allocated, replaced or timed out, unless its
        application was removed (YUNIKORN-2953).

        Design rule: Y15.
        """
        return all_(
            s.removed[a] | (s.count[a, g] == counted(s, a, g) + s.pending_placeholders(a, g))
            for a in App
            for g in s.groups.each()
        )

    @m.step
    def placeholders_that_go_are_counted() -> Expr:
        """An allocated placeholder that is removed is counted as replaced or timed out, even when its application is
        removed (YUNIKORN-2926)."""
        restarts = False if not scope.restarts else after(s.restarts) != s.restarts
        return all_(
            implies(after(s.allocated(a, g)) < s.allocated(a, g), after(counted(s, a, g)) >= counted(s, a, g))
            | restarts
            for a in App
            for g in s.groups.each()
        )

    @m.always
    def real_pods_are_counted_once() -> Expr:
        """Every real pod is exactly one of: not yet submitted, pending, parked, allocated or ended.

        Design rules: Y16, Y29.
        """
        return all_(
            s.unsubmitted[a] + s.real_asks[a] + s.parked(a) + s.running_pods(a) + s.ended[a] == scope.all_reals
            for a in App
        )

    @m.always
    def gone_pods_are_released() -> Expr:
        """The core keeps a placeholder whose pod is gone only while a message that will remove it is in flight
        (YUNIKORN-677)."""
        return all_(
            implies(
                among(s.task[a, p], Task.COMPLETED, Task.FAILED)
                & among(s.placeholder[a, p], Placeholder.PENDING, Placeholder.ALLOCATED),
                (s.confirm[a, p] != Reason.NONE) | s.told[a, p],
            )
            for a in App
            for p in Member
        )


def counted(s: State, a: App, g: Group | None) -> Expr:
    """A task group's placeholders that are allocated, counted as gone, or timed out while pending."""
    return s.replaced[a, g] + s.timed_out[a, g] + s.allocated(a, g)


def declare_gangs(m: Machine, s: State) -> None:
    """All or nothing, and the states of applications."""

    @m.step
    def real_pods_wait_for_the_gang() -> Expr:
        """The shim submits a real pod only after every placeholder was bound, or the reservation timed out or lost a
        placeholder (YUNIKORN-1197).

        Design rules: Y1, Y14.
        """
        gone = (Task.COMPLETED, Task.FAILED)
        return all_(
            implies(
                (after(s.unsubmitted[a]) < s.unsubmitted[a]) & (after(s.ended[a]) == s.ended[a]),
                all_(s.task[a, p] == Task.BOUND for p in Member)
                | any_(among(s.task[a, p], *gone) for p in Member)
                | s.late[a],
            )
            for a in App
        )

    @m.step(part_of=real_pods_wait_for_the_gang)
    def gangs_start_whole() -> Expr:
        """An application starts to run, or gets a real pod, only with every placeholder on a node, unless it has timed
        out or a placeholder has gone. Before the timeout, the core drops no ask of a pod that still waits.

        Design rules: Y1, Y14.
        """

        def real_pods(a: App) -> Expr:
            return sum_(s.reals[a, n] + count_(s.linked[a, p, n] for p in Member) for n in Node)

        def starts(a: App) -> Expr:
            begins_to_run = (s.core[a] == Core.ACCEPTED) & (after(s.core[a]) == Core.RUNNING)
            return begins_to_run | (after(real_pods(a)) > real_pods(a))

        def is_whole(a: App) -> Expr:
            return all_(any_(s.placed[a, p, n] for n in Node) for p in Member)

        def has_ended(a: App, p: Member) -> Expr:
            return among(s.task[a, p], Task.COMPLETED, Task.FAILED)

        def may_start(a: App) -> Expr:
            has_lost_one = any_(has_ended(a, p) | (s.placeholder[a, p] == Placeholder.GONE) for p in Member)
            return is_whole(a) | after(is_whole(a)) | has_lost_one | s.late[a]

        def drops_ask(a: App, p: Member) -> Expr:
            """The shim would take that for a lost placeholder, and stop waiting."""
            is_dropped = (s.placeholder[a, p] == Placeholder.PENDING) & (after(s.placeholder[a, p]) == Placeholder.GONE)
            has_given_up = s.late[a] | s.removed[a] | among(s.core[a], Core.FAILING, Core.RESUMING, *OVER)
            return is_dropped & ~after(has_ended(a, p) | has_given_up)

        return all_(implies(starts(a), may_start(a)) & ~any_(drops_ask(a, p) for p in Member) for a in App)

    @m.always
    def running_application_has_its_gang() -> Expr:
        """An application with an allocated real pod is Running, unless it is Failing or was removed (YUNIKORN-582,
        YUNIKORN-1900).

        Design rules: Y14, Y20.
        """
        return all_(
            implies(s.running_pods(a) > 0, among(s.core[a], Core.RUNNING, Core.FAILING) | s.removed[a]) for a in App
        )

    @m.always
    def running_applications_are_counted() -> Expr:
        """The queue's count of running applications equals the number of Running applications (YUNIKORN-1919)."""
        return s.running_apps == count_(s.core[a] == Core.RUNNING for a in App)

    if s.scope.max_apps:

        @m.always
        def running_applications_within_limit() -> Expr:
            """Running applications, plus Accepted ones with an allocation, do not exceed maxapplications
            (YUNIKORN-1986)."""
            return count_((s.core[a] == Core.RUNNING) | s.allocating[a] for a in App) <= s.scope.max_apps

    @m.step
    def accepted_application_keeps_its_placeholders() -> Expr:
        """An Accepted application becomes Completing only when it has no allocated placeholder (YUNIKORN-1205).

        Design rule: Y20.
        """
        return all_(
            implies(
                (s.core[a] != Core.COMPLETING) & (after(s.core[a]) == Core.COMPLETING) & ~after(s.removed[a]),
                (s.core[a] == Core.RUNNING) | (after(s.allocated(a)) == 0),
            )
            for a in App
        )

    @m.always
    def completing_application_is_idle() -> Expr:
        """A Completing application has no pending ask and no allocated or parked real pod (YUNIKORN-1900).

        Design rule: Y20.
        """
        return all_(implies(s.core[a] == Core.COMPLETING, s.idle(a) & (s.parked(a) == 0)) for a in App)

    @m.always
    def no_pod_outlives_its_application() -> Expr:
        """The shim keeps no placeholder pod of a completed, failed or killed application (YUNIKORN-521).

        Design rules: Y26, Y27.
        """
        return all_(
            implies(
                among(s.shim[a], Shim.COMPLETED, Shim.FAILED, Shim.KILLING, Shim.KILLED),
                among(s.task[a, p], Task.NEW, Task.COMPLETED, Task.FAILED),
            )
            for a in App
            for p in Member
        )

    @m.step
    def ends_are_final() -> Expr:
        """A terminated application can only expire (YUNIKORN-1555).

        Design rule: Y27.
        """
        return all_(implies(among(s.core[a], *OVER), among(after(s.core[a]), s.core[a], Core.EXPIRED)) for a in App)

    @m.always
    def terminal_holds_nothing() -> Expr:
        """An application that has left its queue has nothing allocated, pending or parked, and no running timer
        (YUNIKORN-574, YUNIKORN-724).

        Design rule: Y26.
        """
        return all_(
            implies(
                s.over(a),
                (s.holds(a) == 0)
                & (s.parked(a) == 0)
                & (s.real_asks[a] == 0)
                & (s.pending_placeholders(a) == 0)
                & (s.placeholder_timer[a] != Timer.ON)
                & ~s.completing_timer[a],
            )
            for a in App
        )


def declare_admission(m: Machine, s: State) -> None:
    """Declare which gangs the core accepts, and the terminal states."""

    @m.terminal
    def all_over() -> Expr:
        """Every application has terminated."""
        return all_(s.over(a) for a in App)

    @m.always
    def oversized_gangs_are_rejected() -> Expr:
        """An application is rejected if its placeholderAsk exceeds a maximum on its queue path, and only then.

        Design rule: Y5.
        """
        return all_(
            implies(
                s.core[a] != Core.NEW,
                among(s.core[a], Core.REJECTED, Core.EXPIRED) if s.scope.oversized else s.core[a] != Core.REJECTED,
            )
            for a in App
        )


def declare_rejection(m: Machine, s: State) -> None:
    """For gangs that are larger than their queue."""

    @m.leads_to(fairness=[m.progress()])
    def rejected_application_fails(a: App) -> tuple[Expr, Expr]:
        """The pods of a rejected application eventually fail instead of waiting (YUNIKORN-1704)."""
        return s.core[a] == Core.REJECTED, s.shim[a] == Shim.FAILED


def declare_timeouts(m: Machine, s: State) -> None:
    """Declare what the placeholder timeout may change."""

    if s.scope.style is Style.SOFT:

        @m.always
        def only_placeholders_time_out() -> Expr:
            """In Soft style, the placeholder timeout removes no real pod, allocated or pending.

            Design rules: Y23, Y24.
            """
            return all_(~s.real_timed_out[a] for a in App)

    with reachable_if(m, s.scope.can_time_out):

        @m.always
        def reservation_ends_with_its_time() -> Expr:
            """The shim stops reserving once it learns of the timeout, and does not resume after a restart
            (YUNIKORN-3332).

            Design rule: Y23.
            """
            return all_(implies(s.late[a] & s.updates[a].is_empty(), s.shim[a] != Shim.RESERVING) for a in App)

    @m.always
    def no_reservation_beside_real_pods() -> Expr:
        """The shim reserves placeholders only while no real pod is running (YUNIKORN-686).

        Design rule: Y12.
        """
        return all_(implies(s.shim[a] == Shim.RESERVING, s.running_pods(a) == 0) for a in App)

    if s.scope.style is Style.HARD:

        @m.always
        def failing_application_asks_for_nothing() -> Expr:
            """A Failing application has no pending placeholder ask (YUNIKORN-577).

            Design rule: Y24.
            """
            return all_(implies(s.core[a] == Core.FAILING, s.pending_placeholders(a) == 0) for a in App)
