"""Seeded faults for the properties that no upstream bug violates."""

from collections.abc import Callable
from typing import Final

from model.language import Machine, Variation, count_, require
from model.language.mutation import (
    Edit,
    disabled,
    drop_guard,
    rewritten,
    with_action,
    with_update,
    without_update,
)
from specs.mutant import Faults
from specs.ray.design import Instance, Loop, Node, Order, Status
from specs.ray.machine import ray
from specs.ray.parameters import CALM, Timers

_mutant: Final = Faults(ray, CALM)
_ONE_NODE: Final = {**CALM, "instances": 1, "max_workers": 1, "jobs": 1}


def _moves(source: Status, target: Status, phase: Loop) -> Edit:
    """Add an action that makes an invalid transition."""

    def write(m: Machine) -> Callable[[Instance], None]:
        s = Variation(m).state

        def moved(i: Instance) -> None:
            require(s.loop == phase, s.status[i] == source)
            s.status[i] = target

        return moved

    return with_action("terminated", write, f"an instance moves from {source.name} to {target.name} in {phase.name}")


def _choosing_again(m: Machine) -> Callable[[Instance], None]:
    s = Variation(m).state

    def terminate_idle_again(i: Instance) -> None:
        require(s.loop == Loop.SCALE, s.status[i] == Status.RAY_STOP_REQUESTED, s.needed() < s.counted() - s.chosen)
        s.chosen.next = s.chosen + 1

    return terminate_idle_again


def _counts_drains(m: Machine) -> Callable[[Instance], None]:
    s = Variation(m).state

    def terminate_idle(i: Instance) -> None:
        draining = count_(s.status[j] == Status.RAY_STOP_REQUESTED for j in Instance)
        require(s.loop == Loop.SCALE, s.status[i] == Status.RAY_RUNNING, s.reported(i) == Node.IDLE)
        require(s.needed() < s.counted() + draining)
        s.status[i] = Status.RAY_STOP_REQUESTED
        s.order[i] = Order.ASKED

    return terminate_idle


def _reads_jobs_later(m: Machine) -> Callable[[], None]:
    s = Variation(m).state

    def read_jobs_again() -> None:
        require(s.loop == Loop.SYNC)
        s.seen_pending.next = s.pending

    return read_jobs_again


_TABLE = (
    _mutant(
        "jobs_are_read_later",
        "R4: the nodes are read at the start of the loop, the pending jobs at any time in its sync phase",
        "snapshot_is_of_one_age",
        with_action("begin_loop", _reads_jobs_later, "the pending jobs are read again after the nodes"),
        parameters={**CALM, "timers": Timers.OFF, "split": True, "max_workers": 1, "instances": 1, "jobs": 1},
    ),
    _mutant(
        "starts_as_requested",
        "R10: a new instance is not queued first",
        "new_rows_begin_as_published",
        with_update("queue_instance", "status", lambda _: Status.REQUESTED),
        consequences=("subscribers_are_told",),
    ),
    _mutant(
        "request_ends_in_terminated",
        "a launch that took too long is marked as terminated",
        "requested_is_left_as_published",
        with_update("request_timed_out", "status", lambda _: Status.TERMINATED),
    ),
    _mutant(
        "timeout_is_queued_again",
        "an instance that never ran Ray is launched again, and its cloud instance is forgotten",
        "allocation_timeout_is_left_as_published",
        _moves(Status.ALLOCATION_TIMEOUT, Status.QUEUED, Loop.TERMINATE),
        parameters={"timers": Timers.FREE, "retries": 0},
        consequences=(
            "instances_belong_to_rows",
            "released_instances_leave",
        ),
    ),
    _mutant(
        "installs_again",
        "a failed installation is retried by the reconciler, after the installer's own three attempts",
        "ray_install_failed_is_left_as_published",
        _moves(Status.RAY_INSTALL_FAILED, Status.RAY_INSTALLING, Loop.STUCK),
        consequences=(
            "subscribers_are_told",
            "released_instances_leave",
            "pending_jobs_run",
        ),
    ),
    _mutant(
        "running_is_installed",
        "Ray is installed again on a running node",
        "ray_running_is_left_as_published",
        _moves(Status.RAY_RUNNING, Status.RAY_INSTALLING, Loop.INSTALL),
        consequences=("subscribers_are_told",),
    ),
    _mutant(
        "refused_drain_terminates",
        "R14: a node that refuses to drain is terminated",
        "ray_stop_requested_is_left_as_published",
        with_update("drain_rejected", "status", lambda _: Status.TERMINATING),
        consequences=(
            "subscribers_are_told",
            "terminated_instances_are_idle",
        ),
    ),
    _mutant(
        "stopping_runs_on",
        "a draining node is marked as running",
        "ray_stopping_is_left_as_published",
        _moves(Status.RAY_STOPPING, Status.RAY_RUNNING, Loop.STUCK),
    ),
    _mutant(
        "stopped_runs_on",
        "a restarted raylet revives its stopped instance",
        "ray_stopped_is_left_as_published",
        _moves(Status.RAY_STOPPED, Status.RAY_RUNNING, Loop.SCALE),
        consequences=(
            "released_instances_leave",
            "pending_jobs_run",
        ),
    ),
    _mutant(
        "failed_termination_stops",
        "a termination that failed starts over from RAY_STOPPED",
        "terminating_is_left_as_published",
        with_update("termination_failed", "status", lambda _: Status.RAY_STOPPED),
    ),
    _mutant(
        "failed_termination_runs",
        "an instance that could not be terminated is used again",
        "termination_failed_is_left_as_published",
        _moves(Status.TERMINATION_FAILED, Status.RAY_RUNNING, Loop.SCALE),
        consequences=(
            "running_rows_have_a_node",
            "everything_can_end",
            "released_instances_leave",
            "pending_jobs_run",
        ),
    ),
    _mutant(
        "terminated_twice",
        "a terminated instance is requested from the cloud again",
        "terminated_is_left_as_published",
        _moves(Status.TERMINATED, Status.TERMINATING, Loop.TERMINATE),
        consequences=(
            "subscribers_are_told",
            "pending_jobs_run",
        ),
    ),
    _mutant(
        "failed_launch_is_queued",
        "an instance whose launch failed permanently is queued again, without limit",
        "allocation_failed_is_left_as_published",
        _moves(Status.ALLOCATION_FAILED, Status.QUEUED, Loop.SCALE),
    ),
)

_LOOP = (
    _mutant(
        "rows_move_between_loops",
        "R15: a side effect moves the instance, before any sync",
        "only_loops_move_rows",
        _moves(Status.RAY_INSTALLING, Status.RAY_INSTALL_FAILED, Loop.REST),
        consequences=(
            "ray_install_failed_is_left_as_published",
            "released_instances_leave",
        ),
    ),
    _mutant(
        "sync_drains_again",
        "R4: a refused drain is repeated from within the sync phase",
        "sync_is_passive",
        with_update("drain_rejected", "order", lambda _: Order.ASKED),
    ),
    _mutant(
        "over_before_it_is_gone",
        "R11: an instance is TERMINATED while the cloud still lists its instance",
        "instances_belong_to_rows",
        drop_guard("terminated", "is_gone"),
        consequences=(
            "a_drain_finds_a_job",
            "everything_can_end",
            "the_maximum_runs",
            "pending_jobs_run",
        ),
    ),
)

_TRIGGERS = (
    _mutant(
        "demand_is_not_read",
        "R4: a loop keeps the pending jobs of an earlier snapshot",
        "inputs_are_current",
        without_update("begin_loop", "seen_pending"),
        parameters={**_ONE_NODE, "timers": Timers.OFF, "split": True},
    ),
    _mutant(
        "error_skips_the_sync",
        "R6: after an error, the loop goes on with its decisions",
        "phases_run_in_order",
        with_update("abort_loop", "loop", lambda _: Loop.SCALE),
        parameters={**_ONE_NODE, "errors": True},
    ),
    _mutant(
        "launches_while_it_decides",
        "R5: the cloud provider is called before step 6",
        "rows_move_in_their_phase",
        drop_guard("launch", "in_phase"),
        parameters=_ONE_NODE,
    ),
    _mutant(
        "stopped_while_it_drains",
        "R11: an instance is RAY_STOPPED although the GCS does not report its node as dead",
        "sync_follows_observations",
        drop_guard("ray_stopped", "node_is_dead"),
        parameters=_ONE_NODE,
    ),
    _mutant(
        "refusal_is_not_read",
        "R14: a refused drain leaves the instance in RAY_STOP_REQUESTED",
        "sync_is_complete",
        disabled("drain_rejected"),
        parameters=_ONE_NODE,
    ),
    _mutant(
        "instance_appears_from_nowhere",
        "R15: a record gets a cloud instance, which also stays unassigned",
        "autoscaler_only_simulates",
        without_update("allocated", "extra"),
        parameters=_ONE_NODE,
    ),
    _mutant(
        "terminates_whatever_it_has",
        "R11: termination is requested for instances on which Ray has not stopped",
        "only_released_instances_are_terminated",
        _moves(Status.RAY_STOPPING, Status.TERMINATING, Loop.TERMINATE),
        parameters=_ONE_NODE,
    ),
    _mutant(
        "installs_under_kuberay",
        "R12: the installer is started on a KubeRay pod",
        "kuberay_installs_nothing",
        drop_guard("install", "in_phase"),
        parameters={**_ONE_NODE, "kuberay": True},
    ),
    _mutant(
        "idle_node_refuses",
        "R14: an idle node refuses to drain",
        "only_busy_nodes_refuse_drains",
        drop_guard("refuse_drain", "node_is_busy"),
        parameters=_ONE_NODE,
    ),
    _mutant(
        "placed_job_stays_pending",
        "R18: a job that has been placed still counts as demand",
        "placed_jobs_are_not_pending",
        without_update("place_job", "pending"),
        parameters=_ONE_NODE,
    ),
)

_LIMITS = (
    _mutant(
        "launch_not_counted",
        "R13: a launch does not count toward upscaling_speed",
        "launches_are_counted",
        without_update("launch", "chosen"),
    ),
    _mutant(
        "decisions_end_early",
        "R9: bin packing stops although demand is left and the maximum allows more",
        "needs_are_met",
        drop_guard("next_phase", "is_done"),
        parameters=_ONE_NODE,
    ),
    _mutant(
        "lowered_maximum_ignored",
        "R1: running workers stay after the maximum has been lowered",
        "maximum_is_enforced",
        disabled("drain_over_maximum"),
        parameters={**_ONE_NODE, "reconfigure": True, "repaired": True},
    ),
    _mutant(
        "forced_drain_within_the_maximum",
        "R1: a worker is forced to drain although the maximum allows it",
        "only_the_maximum_forces_drains",
        drop_guard("drain_over_maximum", "exceeds_maximum"),
        parameters=_ONE_NODE,
    ),
    _mutant(
        "maximum_ignored",
        "R9: instances are queued beyond the maximum",
        "queued_within_maximum",
        drop_guard("queue_instance", "below_maximum"),
        parameters={**CALM, "max_workers": 1},
    ),
    _mutant(
        "maximum_of_a_group_ignored",
        "R1: the cluster's maximum is checked, but the group's is not",
        "queued_within_maximum",
        drop_guard("queue_instance", "below_maximum"),
        parameters={**CALM, "types": 2, "instances": 3, "max_workers": 1, "kuberay": True, "timers": Timers.OFF},
    ),
    _mutant(
        "maximum_of_all_ignored",
        "R9: each group stays within its own maximum, and all together exceed that of the cluster",
        "queued_within_maximum_of_all",
        drop_guard("queue_instance", "below_maximum_of_all"),
        parameters={**CALM, "types": 2, "max_workers": 1, "max_nodes": 1},
    ),
    _mutant(
        "concurrency_ignored",
        "R13: max_concurrent_launches is ignored",
        "launches_within_concurrency",
        drop_guard("launch", "within_concurrency"),
        parameters={**CALM, "max_concurrent_launches": 1},
    ),
    _mutant(
        "drains_in_flight_count",
        "a draining node counts toward the minimum, as in Ray 2.60",
        "idle_termination_keeps_minimum",
        rewritten("terminate_idle", _counts_drains, "terminate_idle counts nodes that were already asked to drain"),
        parameters={**CALM, "min_workers": 1, "repaired": True},
        consequences=("needed_nodes_are_not_idle",),
    ),
)

_ONE_MORE = (
    _mutant(
        "chosen_twice",
        "a draining instance is chosen for termination again, as in Ray 2.60",
        "every_choice_moves_a_row",
        with_action("terminate_idle", _choosing_again, "terminate_idle may choose an instance that drains"),
    ),
)

_REACHABLE = (
    _mutant(
        "idle_nodes_stay",
        "R5: no idle node is released while a job runs",
        "a_busy_cluster_shrinks",
        disabled("terminate_idle"),
    ),
    _mutant(
        "cloud_never_terminates",
        "R16: the cloud keeps every instance",
        "everything_can_end",
        disabled("terminate_instance"),
        consequences=(
            "released_instances_leave",
            "pending_jobs_run",
        ),
    ),
    _mutant(
        "never_idle",
        "R5: the idle timeout never expires",
        "a_drain_finds_a_job",
        disabled("terminate_idle"),
        consequences=("everything_can_end",),
    ),
    _mutant(
        "never_retried",
        "a launch never times out",
        "a_launch_is_tried_again",
        disabled("request_timed_out"),
        consequences=(
            "everything_can_end",
            "requests_are_answered",
            "pending_jobs_run",
        ),
    ),
    _mutant(
        "ray_never_seen",
        "R11: running Ray nodes are ignored",
        "the_maximum_runs",
        disabled("ray_running"),
        consequences=(
            "a_drain_finds_a_job",
            "terminated_instances_are_idle",
        ),
    ),
    _mutant(
        "requests_unheard",
        "R19: request_resources does not reach the GCS",
        "a_request_is_granted",
        disabled("request_resources"),
        parameters={**CALM, "request_resources": 1},
    ),
)

_RESTARTS: Final = {**CALM, "jobs": 1, "kuberay": True, "autoscaler_crashes": 1}

_CRASHES: Final = (
    _mutant(
        "loops_after_its_crash",
        "R3: loops go on after the crash",
        "no_scaling_after_a_crash",
        drop_guard("begin_loop", "is_alive"),
        parameters=_RESTARTS,
    ),
    _mutant(
        "restart_forgets_instances",
        "R3: the new process ignores the instances of the old one",
        "restart_leaks_no_instance",
        disabled("readopt"),
        parameters=_RESTARTS,
    ),
    _mutant(
        "never_restarted",
        "R3: the container is not restarted",
        "crashed_autoscaler_comes_back",
        disabled("restart_autoscaler"),
        parameters=_RESTARTS,
    ),
)

SEEDED: Final = (*_TABLE, *_LOOP, *_TRIGGERS, *_LIMITS, *_ONE_MORE, *_REACHABLE, *_CRASHES)
