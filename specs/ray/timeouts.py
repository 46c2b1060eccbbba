"""Lost requests, and the timeouts that recover from them, as variations of the design."""

# The names in `Variation.state` have no static types.
# mypy: warn-return-any=False

from collections.abc import Callable

from model.language import (
    Expr,
    Machine,
    Operand,
    Variation,
    among,
    any_,
    choose,
    count_,
    each,
    implies,
    ite,
    require,
    strong,
    then,
)
from specs.ray.design import Instance, Loop, Order, S, Status
from specs.ray.edits import stated


def timeouts(base: Machine, retries: int = 1, is_slow: bool = True) -> Machine:
    """A request to a subscriber may be lost, and a record that has been in one state for too long times out.

    ``retries``: launch timeouts before an instance is given up. ``is_slow``: timeouts take minutes, so a record times
    out only when what it waits for cannot happen.
    """
    new = Variation(base)
    s = new.state
    tries = new.variable("tries", Instance, range(retries + 1), init=0)  # the record's launches that timed out

    def reset_tries(i: Instance) -> None:
        tries[i] = 0

    for action in ("allocated", "launch_failed", "cancel_queued"):
        new.extend(action)(reset_tries)

    @new.action
    def lose_order(i: Instance) -> None:
        """A launch, install, drain or termination request is silently lost (R15)."""
        require(between_loops=s.cluster_may_change())
        require(is_asked=among(s.order[i], Order.ASKED, Order.FORCED))
        s.order[i] = Order.NONE

    # Ray ignores the error of a launch whose record has got another instance, so the overtaken record must time out.
    # If that launch succeeds instead, the run is one in which the instances are assigned in order.
    new.replace_helper("pass_on_launch", lambda: None)

    def may_time_out(i: Instance, status: Status) -> Operand:
        return s.order[i] == Order.NONE if is_slow else True

    @new.action(must_fire=retries > 0)
    def request_timed_out(i: Instance) -> None:
        """The launch times out and the instance is queued again. The old request may still succeed later."""
        require(in_phase=s.loop == Loop.STUCK)
        require(is_waiting=s.status[i] == S.REQUESTED)
        require(is_overdue=may_time_out(i, S.REQUESTED))
        require(may_retry=tries[i] < retries)
        s.move(i, S.QUEUED)
        tries[i] += 1

    @new.action
    def request_given_up(i: Instance) -> None:
        """The launch times out and has no retries left."""
        require(in_phase=s.loop == Loop.STUCK)
        require(is_waiting=s.status[i] == S.REQUESTED)
        require(is_overdue=may_time_out(i, S.REQUESTED))
        require(is_last_try=tries[i] == retries)
        s.move(i, S.ALLOCATION_FAILED)
        tries[i] = 0

    next_step, its_phase = (s.start_ray, Loop.REST) if s.kuberay else (s.install, Loop.INSTALL)

    @new.action(must_fire=not is_slow)
    def allocation_timed_out(i: Instance) -> None:
        """Ray does not start in time. Ray 2.60 marks the record ALLOCATION_TIMEOUT; 2.48 terminates the instance at
        once (kuberay#4226).
        """
        require(in_phase=s.loop == Loop.STUCK)
        require(is_waiting=s.status[i] == S.ALLOCATED)
        require(is_overdue=may_time_out(i, S.ALLOCATED))
        if is_slow:
            # No request is outstanding here, so look ahead to the phase in which the instance would take its next step.
            s.loop.next = its_phase
            then()
            require(cannot_start=~new.enabled(next_step, i))
            s.loop.next = Loop.STUCK
        s.move(i, S.TERMINATING, Order.ASKED)

    @new.action(must_fire=not s.kuberay)
    def install_timed_out(i: Instance) -> None:
        """The installation times out."""
        require(in_phase=s.loop == Loop.STUCK)
        require(is_waiting=s.status[i] == S.RAY_INSTALLING)
        require(is_overdue=may_time_out(i, S.RAY_INSTALLING))
        s.move(i, S.RAY_INSTALL_FAILED)

    @new.action
    def drain_timed_out(i: Instance) -> None:
        """The drain request times out, and the record returns to RAY_RUNNING."""
        require(in_phase=s.loop == Loop.STUCK)
        require(is_waiting=s.status[i] == S.RAY_STOP_REQUESTED)
        require(is_overdue=may_time_out(i, S.RAY_STOP_REQUESTED))
        s.move(i, S.RAY_RUNNING)

    @new.action
    def termination_timed_out(i: Instance) -> None:
        """The termination times out: the cloud provider still lists the instance."""
        require(in_phase=s.loop == Loop.STUCK)
        require(is_waiting=s.status[i] == S.TERMINATING)
        require(is_overdue=may_time_out(i, S.TERMINATING))
        s.move(i, S.TERMINATION_FAILED)

    @new.sometimes
    def a_launch_is_tried_again() -> Expr:
        """In some run, a launch that timed out is retried (R11)."""
        return any_((s.status[i] == S.REQUESTED) & (tries[i] > 0) for i in Instance)

    new.excuse(a_launch_is_tried_again, unless=retries > 0)
    new.weaken("rows_move_in_their_phase", unless=lambda: s.loop == Loop.STUCK)

    launches = [strong(each(request_timed_out)), strong(each(request_given_up))]
    nodes = [strong(each(action)) for action in (allocation_timed_out, install_timed_out, drain_timed_out)]
    termination = strong(each(termination_timed_out))
    new.add_fairness(stated(new, "requests_are_answered"), *launches)
    new.add_fairness(stated(new, "released_instances_leave"), termination)
    new.add_fairness(stated(new, "pending_jobs_run"), *launches, *nodes, termination)
    return new


def late_launches(base: Machine, launches: int = 1) -> Machine:
    """Up to ``launches`` launches succeed although no record waits for them. Apply it after timeouts and restarts."""
    new = Variation(base)
    s = new.state
    late = new.scalar("late", range(launches + 1), init=0)  # abandoned launches that may still succeed
    instances = new.sorts[Instance].size
    new.change_variable("extra", domain=range(instances + launches + 1))

    def may_arrive(i: Instance) -> Expr:
        return (s.order[i] == Order.ASKED) & (late < launches)

    @new.action
    def launch_late() -> None:
        """The cloud provider creates an instance that the autoscaler had given up on."""
        require(between_loops=s.cluster_may_change())
        require(is_outstanding=late > 0)
        late.next = late - 1
        s.extra.next = s.extra + 1

    @new.extend("allocated")
    def own_launch_is_abandoned(i: Instance) -> None:
        late.next = late + ite(may_arrive(i), 1, 0)

    def launch_is_abandoned(i: Instance) -> None:
        arrives = choose(bool, "late")
        require(is_possible=implies(arrives, may_arrive(i)))
        late.next = late + ite(arrives, 1, 0)

    def all_launches_are_abandoned() -> None:
        arriving = choose(range(launches + 1), "late")
        launching = count_((s.status[i] == S.REQUESTED) & (s.order[i] == Order.ASKED) for i in Instance)
        require(were_requested=arriving <= launching)
        require(within_size=late + arriving <= launches)
        late.next += arriving

    extensions: dict[str, Callable[..., None]] = {
        "request_timed_out": launch_is_abandoned,
        "request_given_up": launch_is_abandoned,
        "restart_autoscaler": all_launches_are_abandoned,
    }
    for action in base.actions:
        if action.name in extensions:
            new.extend(action.name)(extensions[action.name])

    new.expect("adopt")
    if s.max_workers < instances:
        new.expect("terminate_unstarted", "drain_over_maximum")
    return new.remove(*stated(new, "pending_jobs_run"))
