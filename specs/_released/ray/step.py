"""The step phase of a loop: timeouts, scaling decisions and orders to subscribers (R5)."""

from __future__ import annotations

from model.language import Expr, Machine, all_, among, any_, choose, implies, ite, require
from specs._released.ray.classes import Instance, Loop, Node, Order, Status, Timers
from specs._released.ray.life_cycle import NOT_RUNNING_RAY, TO_TERMINATE
from specs._released.ray.state import State
from specs._released.ray.sync import Actions
from specs._released.support import kept, reachable_if


def declare_stuck(m: Machine, s: State) -> Actions:
    """Declare timeouts and the loss of nodes from the GCS. Return the mandatory actions."""
    must: Actions = []
    if s.scope.current:

        @m.action(must_fire=s.scope.crash)
        def ray_node_missing(i: Instance) -> None:
            """The GCS no longer lists the instance's node, so the record becomes RAY_STOPPED (ray#63424)."""
            waits = (Status.RAY_RUNNING, Status.RAY_STOP_REQUESTED, Status.RAY_STOPPING)
            require(s.loop == Loop.STUCK, among(s.status[i], *waits), s.seen_node[i] == Node.NONE)
            s.status[i] = Status.RAY_STOPPED
            s.order[i] = Order.NONE

        must.append(ray_node_missing)
    if s.scope.timeouts:
        _requests_time_out(m, s)
        _others_time_out(m, s, kept(m, must, s.scope.legacy))
    return must


def _stuck(s: State, i: Instance, status: Status) -> Expr:
    """Whether a row has been in a state for too long."""
    stuck = (s.loop == Loop.STUCK) & (s.status[i] == status)
    if s.scope.timers is Timers.SLOW:
        stuck = stuck & (s.order[i] == Order.NONE)
    if s.scope.split:  # and no unread input has arrived
        all_read = s.cloud[i] == s.seen_cloud[i]
        if status is Status.REQUESTED:
            all_read = s.extra == s.seen_extra
        elif status is not Status.TERMINATING:
            all_read = all_read & (s.node[i] == s.seen_node[i])
        stuck = stuck & all_read
    return stuck


def _requests_time_out(m: Machine, s: State) -> None:
    def give_up(i: Instance) -> None:
        """Abandon the old request. A later instance from it does not belong to this row."""
        if s.scope.late_launches:
            late = choose(bool, "late")
            require(implies(late, (s.order[i] == Order.ASKED) & (s.late < s.scope.late_launches)))
            s.late.next = s.late + ite(late, 1, 0)
        s.order[i] = Order.NONE

    if s.scope.retries:

        @m.action
        def request_timed_out(i: Instance) -> None:
            """The launch times out and the instance is queued again. The old request may still succeed later."""
            require(_stuck(s, i, Status.REQUESTED), s.tries[i] < s.scope.retries)
            s.status[i] = Status.QUEUED
            s.tries[i] += 1
            give_up(i)

    @m.action
    def request_given_up(i: Instance) -> None:
        """The launch times out and has no retries left."""
        require(_stuck(s, i, Status.REQUESTED), s.tries[i] == s.scope.retries)
        give_up(i)
        s.status[i] = Status.ALLOCATION_FAILED
        s.tries[i] = 0


def _others_time_out(m: Machine, s: State, first: Actions) -> None:
    """``first`` lists the actions that the loop takes before it checks timeouts."""

    def stuck(i: Instance, status: Status) -> Expr:
        now = _stuck(s, i, status)
        for action in first:
            now = now & ~m.enabled(action, i)
        return now

    if s.scope.timers is Timers.FREE:

        @m.action
        def allocation_timed_out(i: Instance) -> None:
            """Ray does not start in time. Ray 2.60 marks the record ALLOCATION_TIMEOUT; 2.48 terminates the instance at
            once (kuberay#4226)."""
            require(stuck(i, Status.ALLOCATED))
            s.status[i] = Status.ALLOCATION_TIMEOUT if s.scope.current else Status.TERMINATING
            s.order[i] = Order.NONE if s.scope.current else Order.ASKED

    if not s.scope.kuberay:

        @m.action
        def install_timed_out(i: Instance) -> None:
            """The installation times out."""
            require(stuck(i, Status.RAY_INSTALLING))
            s.status[i] = Status.RAY_INSTALL_FAILED
            s.order[i] = Order.NONE

    @m.action
    def drain_timed_out(i: Instance) -> None:
        """The drain request times out, and the record returns to RAY_RUNNING."""
        require(stuck(i, Status.RAY_STOP_REQUESTED))
        s.status[i] = Status.RAY_RUNNING
        s.order[i] = Order.NONE

    @m.action
    def termination_timed_out(i: Instance) -> None:
        """The termination times out: the cloud provider still lists the instance."""
        require(stuck(i, Status.TERMINATING))
        s.status[i] = Status.TERMINATION_FAILED
        s.order[i] = Order.NONE


def declare_scale(m: Machine, s: State) -> Actions:
    """Declare the scheduler's decisions, one row at a time. Return the mandatory ones."""
    adopts_too_many = s.scope.late_launches > 0 and s.scope.max_workers < s.scope.instances
    with reachable_if(m, s.scope.reconfigure or adopts_too_many):
        must = _terminate_over_maximum(m, s)

    @m.action
    def queue_instance(i: Instance) -> None:
        """A new instance is queued, because jobs, min_workers or request_resources need it and the maximum allows it.

        Design rules: R1, R5, R9, R10.
        """
        require(s.loop == Loop.SCALE, s.status[i] == Status.ABSENT)
        if s.scope.types == 1:
            require(s.counted() < s.most, s.counted() < s.needed())
        else:  # the minimum of each group comes first, then what is needed, in any group
            least = s.scope.min_workers
            others = all_(s.counted_of(j) >= least for j in Instance) & (s.counted() < s.needed())
            require(s.counted_of(i) < s.most, s.counted() < s.scope.all_nodes, (s.counted_of(i) < least) | others)
        s.status[i] = Status.QUEUED

    @m.action
    def terminate_idle(i: Instance) -> None:
        """The autoscaler requests a drain of an idle node that jobs, min_workers and request_resources do not need.

        Design rules: R5, R10, R11.
        """
        require(s.loop == Loop.SCALE, s.status[i] == Status.RAY_RUNNING, s.seen_node[i] == Node.IDLE)
        require(s.needed() < s.counted() - s.chosen)
        if s.scope.types > 1:
            require(s.counted_of(i) - s.chosen_of(i) > s.scope.min_workers)
        s.status[i] = Status.RAY_STOP_REQUESTED
        s.order[i] = Order.ASKED
        s.choose(i, counts=not s.scope.repaired)

    must.append(queue_instance)
    return must


def _terminate_over_maximum(m: Machine, s: State) -> Actions:
    scope = s.scope
    unstarted = [Status.ALLOCATED, *([Status.RAY_INSTALLING] if scope.current else [])]
    drained = [x for x in NOT_RUNNING_RAY if x not in (*unstarted, Status.QUEUED, Status.RAY_STOP_REQUESTED)]
    first = [Status.QUEUED, *unstarted, *([] if scope.repaired else drained)]

    def is_in_excess(i: Instance) -> Expr:
        return (s.counted_of(i) - s.chosen_of(i) > s.most) | (s.counted() - s.chosen > scope.all_nodes)

    def over() -> Expr:
        if scope.types > 1:
            return (s.loop == Loop.SCALE) & any_(is_in_excess(j) for j in Instance)
        return (s.loop == Loop.SCALE) & (s.counted() - s.chosen > s.most)

    def require_excess(i: Instance) -> None:
        if scope.types > 1:
            require(is_in_excess(i))

    def goes_before(j: Instance, is_other_idle: Expr) -> Expr:
        is_idle = (s.status[j] == Status.RAY_RUNNING) & (s.seen_node[j] == Node.IDLE)
        return among(s.status[j], *first) | (is_idle & ~is_other_idle)

    def chosen(i: Instance) -> None:
        """The row still counts, but not in this decision."""
        s.choose(i, counts=not scope.repaired)

    def drain_again(i: Instance) -> None:
        """The cluster exceeds its maximum, and a row whose drain was already requested is chosen again, because it
        counts as not running Ray.
        """
        require(over(), s.status[i] == Status.RAY_STOP_REQUESTED, s.chosen == 0)
        require_excess(i)
        s.order[i] = Order.FORCED
        chosen(i)

    def cancel_queued(i: Instance) -> None:
        """The cluster exceeds its maximum, so a queued instance is cancelled. Ray 2.48 drains it (ray#59219)."""
        require(over(), s.status[i] == Status.QUEUED)
        require_excess(i)
        s.status[i] = Status.TERMINATED if scope.current else Status.RAY_STOP_REQUESTED
        s.order[i] = Order.NONE if scope.current else Order.FORCED
        s.tries[i] = 0
        if not scope.current:
            chosen(i)

    @m.action
    def terminate_unstarted(i: Instance) -> None:
        """The cluster exceeds its maximum, so an instance that does not run Ray yet is terminated (ray#50868)."""
        require(over(), among(s.status[i], *unstarted))
        require_excess(i)
        s.status[i] = Status.TERMINATING
        s.order[i] = Order.ASKED

    def drain_unstarted(i: Instance) -> None:
        """The cluster exceeds its maximum, and an instance that does not run Ray is drained, because every row that is
        neither queued nor allocated is treated as running.
        """
        require(over(), among(s.status[i], *drained))
        require_excess(i)
        s.status[i] = Status.RAY_STOP_REQUESTED
        s.order[i] = Order.FORCED
        chosen(i)

    @m.action
    def drain_over_maximum(i: Instance) -> None:
        """The cluster exceeds its maximum and all instances run Ray, so a node is drained. Idle nodes go first, and a
        busy node cannot refuse.

        Design rules: R1, R5.
        """
        require(over(), s.status[i] == Status.RAY_RUNNING)
        require_excess(i)
        idle = s.seen_node[i] == Node.IDLE
        if scope.types == 1:
            require(all_(~among(s.status[j], *first) for j in Instance))
            require(idle | all_((s.status[j] != Status.RAY_RUNNING) | (s.seen_node[j] != Node.IDLE) for j in Instance))
        else:
            require(~any_(is_in_excess(j) & goes_before(j, idle) for j in Instance))
        s.status[i] = Status.RAY_STOP_REQUESTED
        s.order[i] = Order.FORCED
        chosen(i)

    must: Actions = [terminate_unstarted, drain_over_maximum]
    with reachable_if(m, scope.reconfigure):
        must.append(m.action(cancel_queued))
        if not scope.repaired:
            must.extend((m.action(drain_unstarted), m.action(drain_again)))
    return must


def declare_terminate(m: Machine, s: State) -> Actions:
    """Declare the termination of finished instances."""

    @m.action
    def terminate(i: Instance) -> None:
        """The autoscaler requests termination, because Ray stopped or never started, or an earlier termination failed.

        Design rules: R11, R16.
        """
        require(s.loop == Loop.TERMINATE, among(s.status[i], *TO_TERMINATE))
        s.status[i] = Status.TERMINATING
        s.order[i] = Order.ASKED

    return [terminate]


def declare_launch(m: Machine, s: State) -> Actions:
    """Declare the launch of queued rows."""

    @m.action
    def launch(i: Instance) -> None:
        """The autoscaler requests an instance from the cloud provider, within the launch limits.

        Design rules: R11, R13, R16.
        """
        require(s.loop == Loop.LAUNCH, s.status[i] == Status.QUEUED)
        require(s.requested() < s.scope.max_concurrent_launches, s.chosen_of(i) < s.launch_limit(i))
        s.status[i] = Status.REQUESTED
        s.order[i] = Order.ASKED
        s.choose(i)

    return [launch]


def declare_install(m: Machine, s: State) -> None:
    """Declare the installation of Ray on booted instances."""

    @m.action
    def install(i: Instance) -> None:
        """The installer is started on a booted instance. With KubeRay, the pod starts Ray itself.

        Design rules: R11, R12.
        """
        require(s.loop == Loop.INSTALL, s.status[i] == Status.ALLOCATED)
        s.status[i] = Status.RAY_INSTALLING
        s.order[i] = Order.ASKED
