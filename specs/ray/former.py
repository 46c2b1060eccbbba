"""What released variations, mutants and traces expect of the spec `ray`, and design.py does not have."""

from __future__ import annotations

from typing import Any, Final

from model.language import Expr, Machine, Variation, among, any_, require
from model.language.released.former import FormerGuards, FormerHelpers, excuse_added, keep_former, keep_former_helpers
from specs.ray.design import Instance, Loop, Node, Order, Status
from specs.ray.parameters import Scope, Timers
from specs.ray.state import Phases, State


def with_former_names(base: Machine, scope: Scope) -> Variation:
    """Return ``base`` with the cells, the names in ``state`` and the guard texts of earlier releases."""
    new = Variation(base)
    if not scope.timeouts:
        new.variable("tries", Instance, range(scope.retries + 1), init=0)
    if not scope.late_launches:
        new.scalar("late", range(1), init=0)

    @new.extend("allocated")
    def in_any_order() -> None:
        require(any_request=True)  # a variation may drop the guard that preferred the record's own launch

    if scope.types > 1:

        @new.extend("adopt")
        def of_either_group() -> None:
            require(has_any_instance=new.state.extra > 0)

    state = State(new, scope)
    phases = Phases(new)
    excuse_added(new, _ADDED_PROPERTIES)
    keep_former(new, state=state, guards=_GUARDS | _GUARDS_OF_TWO_GROUPS if scope.types > 1 else _GUARDS)
    new.attach(phases)
    keep_former_helpers(new, Helpers(state))
    return new


_ADDED_PROPERTIES: Final = (
    "phases_run_in_order",
    "rows_move_in_their_phase",
    "sync_follows_observations",
    "sync_is_complete",
    "autoscaler_only_simulates",
    "needs_are_met",
    "maximum_is_enforced",
    "only_the_maximum_forces_drains",
    "only_released_instances_are_terminated",
    "only_busy_nodes_refuse_drains",
    "placed_jobs_are_not_pending",
    "kuberay_installs_nothing",
    "inputs_are_current",
    "launches_are_counted",
    "a_busy_cluster_shrinks",
)
_OUTSIDE: Final = {"_outside(s)": "between_loops"}
_REST: Final = {"s.loop == Loop.REST": "between_loops"}
_SYNC: Final = {"s.loop == Loop.SYNC": "in_phase"}
_LISTED: Final = {**_SYNC, "s.seen_cloud[i]": "is_in_cloud"}
_SCALE: Final = {"s.loop == Loop.SCALE": "in_phase"}
_OVER: Final[FormerGuards] = {"over()": ("in_phase", "exceeds_maximum"), "is_in_excess(i)": "exceeds_maximum"}
_FAILED: Final = {"s.order[i] == Order.FAILED": "has_failed"}
_UNUSED: Final = {"s.status[i] == Status.ABSENT": "is_unused"}
_QUEUED: Final = {"s.status[i] == Status.QUEUED": "is_queued"}
_REQUESTED: Final = {"s.status[i] == Status.REQUESTED": "is_requested"}
_RUNNING: Final = {"s.status[i] == Status.RAY_RUNNING": "is_running"}
_TO_STOP: Final = {"s.status[i] == Status.RAY_STOP_REQUESTED": "is_to_stop"}
_NO_RAY: Final = {**_OUTSIDE, "s.cloud[i]": "is_in_cloud", "s.node[i] == Node.NONE": "has_no_node"}
_STUCK: Final = ("in_phase", "is_waiting", "is_overdue", "has_node")
_ABANDONED: Final[FormerGuards] = {
    "_stuck(s, i, Status.REQUESTED)": _STUCK,
    "implies(late, (s.order[i] == Order.ASKED) & (s.late < s.scope.late_launches))": "is_possible",
}


def _asked(status: str, guard: str) -> FormerGuards:
    return {f"_asked(s, i, Status.{status})": ("between_loops", guard, "is_asked")}


_GUARDS: Final[dict[str, FormerGuards]] = {
    "submit_job": {**_OUTSIDE, "s.pending + s.busy() < s.scope.jobs": "within_size"},
    "place_job": {**_OUTSIDE, "s.pending > 0": "has_job", "s.node[i] == Node.IDLE": "node_is_idle"},
    "finish_job": {**_OUTSIDE, "s.node[i] == Node.BUSY": "node_is_busy"},
    "request_resources": {**_REST, "size != s.constraint": "is_new"},
    "change_max_workers": {**_REST, "to != s.most": "is_new"},
    "launch_instance": _asked("REQUESTED", "is_requested"),
    "fail_launch": _asked("REQUESTED", "is_requested"),
    "lose_order": {**_OUTSIDE, "among(s.order[i], Order.ASKED, Order.FORCED)": "is_asked"},
    "launch_late": {**_OUTSIDE, "s.late > 0": "is_outstanding"},
    "start_ray": {**_NO_RAY, "begins": "is_starting", "s.order[i] == Order.ASKED": "is_asked"},
    "start_ray_late": {**_NO_RAY, "among(s.status[i], *given_up)": "is_given_up"},
    "fail_install": _asked("RAY_INSTALLING", "is_installing"),
    "accept_drain": {**_OUTSIDE, **_TO_STOP, "idle | forced": "is_idle_or_forced"},
    "refuse_drain": {**_asked("RAY_STOP_REQUESTED", "is_to_stop"), "s.node[i] == Node.BUSY": "node_is_busy"},
    "stop_ray": {**_OUTSIDE, "s.node[i] == Node.DRAINING": "node_is_draining"},
    "drain_unasked": {**_OUTSIDE, "s.up(i)": "node_is_up"},
    "terminate_instance": _asked("TERMINATING", "is_terminating"),
    "fail_termination": _asked("TERMINATING", "is_terminating"),
    "lose_instance": {**_OUTSIDE, "s.cloud[i]": "is_in_cloud"},
    "kill_ray": {**_OUTSIDE, "s.up(i)": "node_is_up"},
    "forget_node": {**_OUTSIDE, "s.node[i] == Node.DEAD": "node_is_dead"},
    "begin_loop": {**_REST, "s.alive": "is_alive"},
    "allocated": {**_SYNC, **_REQUESTED, "s.seen_extra_for(i) > 0": "has_instance", "lost | others": "any_request"},
    "launch_failed": {**_SYNC, **_REQUESTED, **_FAILED, "s.seen_extra_for(i) == 0": "has_no_instance"},
    "terminated": {**_SYNC, "s.has_cloud(i)": "had_instance", "~s.seen_cloud[i]": "is_gone"},
    "adopt": {
        **_SYNC,
        **_UNUSED,
        "s.seen_extra > 0": "has_instance",
        "s.requested() == 0": "no_request_waits",
        "~s.seen_cloud[i]": "is_free",
    },
    "readopt": {**_LISTED, **_UNUSED},
    "ray_running": {**_LISTED, "s.seen_up(i)": "node_is_up", "among(s.status[i], *BEFORE_RUNNING)": "is_behind"},
    "ray_stopping": {
        **_LISTED,
        "s.seen_node[i] == Node.DRAINING": "node_is_draining",
        "among(s.status[i], *before_stopping)": "is_behind",
    },
    "ray_stopped": {
        **_LISTED,
        "s.seen_node[i] == Node.DEAD": "node_is_dead",
        "among(s.status[i], *BEFORE_STOPPED)": "is_behind",
    },
    "termination_failed": {**_LISTED, **_FAILED, "s.status[i] == Status.TERMINATING": "is_terminating"},
    "drain_rejected": {**_LISTED, **_FAILED, **_TO_STOP, "s.seen_up(i)": "node_is_up"},
    "install_failed": {
        **_LISTED,
        **_FAILED,
        "s.seen_node[i] == Node.NONE": "has_no_node",
        "s.status[i] == Status.RAY_INSTALLING": "is_installing",
    },
    "ray_node_missing": {
        "s.loop == Loop.STUCK": "in_phase",
        "among(s.status[i], *waits)": "had_node",
        "s.seen_node[i] == Node.NONE": "has_no_node",
    },
    "request_timed_out": {**_ABANDONED, "s.tries[i] < s.scope.retries": "may_retry"},
    "request_given_up": {**_ABANDONED, "s.tries[i] == s.scope.retries": "is_last_try"},
    "allocation_timed_out": {"stuck(i, Status.ALLOCATED)": _STUCK},
    "install_timed_out": {"stuck(i, Status.RAY_INSTALLING)": _STUCK},
    "drain_timed_out": {"stuck(i, Status.RAY_STOP_REQUESTED)": _STUCK},
    "termination_timed_out": {"stuck(i, Status.TERMINATING)": _STUCK},
    "terminate_unstarted": {**_OVER, "among(s.status[i], *unstarted)": "has_no_ray"},
    "drain_over_maximum": {
        **_OVER,
        **_RUNNING,
        "all_((~among(s.status[j], *first) for j in Instance))": "unstarted_go_first",
        "idle | all_(((s.status[j] != Status.RAY_RUNNING) | (s.seen_node[j] != Node.IDLE) for j in Instance))": (
            "idle_go_first"
        ),
    },
    "cancel_queued": {**_OVER, **_QUEUED},
    "drain_unstarted": {**_OVER, "among(s.status[i], *drained)": "has_no_ray"},
    "drain_again": {**_OVER, **_TO_STOP, "s.chosen == 0": "is_first_choice"},
    "queue_instance": {
        **_SCALE,
        **_UNUSED,
        "s.counted() < s.most": "below_maximum",
        "s.counted() < s.needed()": "is_needed",
    },
    "terminate_idle": {
        **_SCALE,
        **_RUNNING,
        "s.seen_node[i] == Node.IDLE": "node_is_idle",
        "s.needed() < s.counted() - s.chosen": "is_spare",
        "s.counted_of(i) - s.chosen_of(i) > s.scope.min_workers": "above_minimum",
    },
    "terminate": {"s.loop == Loop.TERMINATE": "in_phase", "among(s.status[i], *TO_TERMINATE)": "is_released"},
    "launch": {
        **_QUEUED,
        "s.loop == Loop.LAUNCH": "in_phase",
        "s.requested() < s.scope.max_concurrent_launches": "within_concurrency",
        "s.chosen_of(i) < s.launch_limit(i)": "within_speed",
    },
    "install": {"s.loop == Loop.INSTALL": "in_phase", "s.status[i] == Status.ALLOCATED": "is_allocated"},
    "next_phase": {"phases.done()": ("in_loop", "is_done")},
    "abort_loop": {"s.loop != Loop.REST": "in_loop"},
    "crash_autoscaler": {"s.alive": "is_alive", "s.crashes_left > 0": "within_size"},
    "restart_autoscaler": {
        "~s.alive": "is_down",
        "arriving <= launching": "were_requested",
        "s.late + arriving <= s.scope.late_launches": "within_size",
    },
}

_GUARDS_OF_TWO_GROUPS: Final[dict[str, FormerGuards]] = {
    "adopt": {**_GUARDS["adopt"], "s.seen_extra > 0": "has_any_instance", "s.seen_extra_for(i) > 0": "has_instance"},
    "drain_over_maximum": {
        **_OVER,
        **_RUNNING,
        "~any_((is_in_excess(j) & goes_before(j, idle) for j in Instance))": ("unstarted_go_first", "idle_go_first"),
    },
    "queue_instance": {
        **_SCALE,
        **_UNUSED,
        "s.counted_of(i) < s.most": "below_maximum",
        "s.counted() < s.scope.all_nodes": "below_maximum_of_all",
        "(s.counted_of(i) < least) | others": "is_needed",
    },
}


class Helpers(FormerHelpers):
    """The other helpers that `show` printed in version 0.2.0."""

    def __init__(self, state: State) -> None:
        self._state = state

    def stuck(self, i: Instance, status: Status) -> Any:
        """Whether the row may time out in ``status`` now."""
        s = self._state
        is_stuck = (s.loop == Loop.STUCK) & (s.status[i] == status)
        if s.scope.timers is Timers.SLOW:
            is_stuck &= s.order[i] == Order.NONE
        if s.scope.split and status is Status.REQUESTED:
            is_stuck &= s.extra == s.seen_extra
        elif s.scope.split:
            is_stuck &= s.cloud[i] == s.seen_cloud[i]
            if status is not Status.TERMINATING:
                is_stuck &= s.node[i] == s.seen_node[i]
        if s.scope.current and status in (Status.RAY_RUNNING, Status.RAY_STOP_REQUESTED, Status.RAY_STOPPING):
            is_stuck &= s.seen_node[i] != Node.NONE  # a missing node is handled first
        return is_stuck

    def over(self) -> Any:
        """Whether the scaling phase finds more workers than a maximum allows."""
        s = self._state
        return (s.loop == Loop.SCALE) & any_(s._call("is_in_excess", j) for j in Instance)

    def goes_before(self, j: Instance, is_other_idle: Expr) -> Any:
        """Whether ``j`` is terminated before a running worker when there are too many."""
        s = self._state
        first = [Status.QUEUED, Status.ALLOCATED]
        if s.scope.current or not s.scope.repaired:
            first.append(Status.RAY_INSTALLING)
        if not s.scope.repaired:
            first.append(Status.REQUESTED)
        is_idle = (s.status[j] == Status.RAY_RUNNING) & (s.seen_node[j] == Node.IDLE)
        return among(s.status[j], *first) | (is_idle & ~is_other_idle)
