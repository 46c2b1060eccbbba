"""Mutants of the autoscaled gang spec, at least one for each property."""

from typing import Any, Final

from model.language import Expr, Op
from model.language.mutation import Edit, disabled, drop_guard, replace_guard, with_update, without_update
from specs.autoscaled_gang.machine import Policy, autoscaled_gang
from specs.mutant import Faults
from specs.ray.design import Status

# A lost instance breaks the order only if a later application can hold part of its gang.
_FULL_AND_VANISH: Final = {"size": 2, "capacity": 1, "vanish": True}


_mutant: Final = Faults(autoscaled_gang)


def _also(state: Status) -> Any:
    """Widen a guard ``instance[i] == x`` to accept ``state`` too."""

    def widen(old: Expr) -> Expr:
        assert isinstance(old, Op)
        return old | (old.args[0] == state)

    return widen


def _first_alternative(old: Expr) -> Expr:
    """The left side of an ``or``."""
    assert isinstance(old, Op)
    assert old.op == "|"
    return old.args[0]


def _whole_instances_only(old: Expr) -> Expr:
    """Require the demand to exceed the supply by a whole instance (2 by default)."""
    assert isinstance(old, Op)
    return old.args[0] >= old.args[1] + 2


_QUEUE = (
    _mutant(
        "no_order",
        "Y7: the queue's order is ignored when a node has room",
        "no_later_application_overtakes",
        drop_guard("allocate", "next_by_policy(a)"),
    ),
    _mutant(
        "two_gangs_begun",
        "Y6: a FAIR queue admits gangs and serves the one with the smallest allocation",
        "one_gang_is_reserved_at_a_time",
        changed={"policy": Policy.FAIR},
    ),
    _mutant(
        "starts_without_gang",
        "the application starts while placeholders are pending",
        "no_partial_gang_runs",
        drop_guard("start", "reserved(a) == size"),
    ),
    _mutant(
        "loss_unnoticed",
        "a running application does not notice that an instance with part of its gang has vanished",
        "no_partial_gang_runs",
        without_update("instance_vanishes", "app"),
        parameters=_FULL_AND_VANISH,
    ),
    _mutant(
        "placeholders_leak",
        "a finished application's placeholders are not released",
        "finished_applications_hold_nothing",
        without_update("finish", "placeholders"),
    ),
    _mutant(
        "demand_rounded_down",
        "demand for less than a whole instance launches nothing",
        "waiting_applications_are_not_stuck",
        replace_guard("queue_instance", "demand() > supply()", _whole_instances_only),
        parameters={"apps": 1},
    ),
    _mutant(
        "stopped_but_kept",
        "an instance that Ray has left is never terminated, and counts toward the maximum",
        "every_gang_can_finish",
        disabled("terminate"),
    ),
    _mutant(
        "never_done",
        "applications never finish",
        "every_application_finishes",
        disabled("finish"),
    ),
)

_INSTANCES = (
    _mutant(
        "no_capacity",
        "an instance's free room is ignored",
        "instance_capacity",
        drop_guard("allocate", "used(i) < capacity"),
    ),
    _mutant(
        "no_maximum",
        "the maximum number of instances is ignored",
        "instances_within_maximum",
        drop_guard("queue_instance", "< instances"),
    ),
    _mutant(
        "no_launch_limit",
        "max_concurrent_launches is ignored",
        "launches_within_limit",
        drop_guard("request_launch", "< max_concurrent_launches"),
    ),
    _mutant(
        "placeholder_before_ray",
        "placeholders are bound to instances on which Ray does not run",
        "placeholders_only_where_ray_runs",
        drop_guard("allocate", "accepts(i)"),
    ),
    _mutant(
        "busy_node_drained",
        "a drain request is accepted by a node that is no longer idle",
        "drained_instances_are_idle",
        drop_guard("drain_accepted", "used(i) == 0"),
    ),
    _mutant(
        "lost_pods_kept",
        "pods on a vanished instance still count as allocated",
        "terminated_instances_hold_nothing",
        without_update("instance_vanishes", "placeholders"),
        parameters=_FULL_AND_VANISH,
    ),
    _mutant(
        "launch_without_demand",
        "instances are launched although nothing is pending",
        "instances_are_queued_for_demand",
        drop_guard("queue_instance", "demand() > supply()"),
    ),
    _mutant(
        "no_retry",
        "a failed launch is never retried",
        "a_failed_launch_is_retried",
        disabled("launch_failed"),
    ),
    _mutant(
        "drain_requests_known_at_once",
        "placeholders avoid a node as soon as its drain is requested, so no drain is ever refused",
        "a_drain_request_finds_a_busy_node",
        replace_guard("allocate", "accepts(i)", _first_alternative),
    ),
    _mutant(
        "never_terminated",
        "the cloud never terminates an instance",
        "an_instance_terminates_while_an_application_waits",
        disabled("terminated"),
    ),
)

_S = Status


def _goes_to(action: str, state: Status) -> Edit:
    return with_update(action, "instance", lambda _: state)


_LIFE_CYCLE = tuple(
    _mutant(f"from_{state.name.lower()}", source, f"{state.name.lower()}_is_left_as_allowed", edit)
    for state, source, edit in (
        (_S.ABSENT, "a new instance is requested without being queued", _goes_to("queue_instance", _S.REQUESTED)),
        (_S.QUEUED, "a queued instance counts as launched", _goes_to("request_launch", _S.ALLOCATED)),
        (_S.REQUESTED, "a launched instance counts as running Ray", _goes_to("launched", _S.RAY_RUNNING)),
        (
            _S.ALLOCATED,
            "an instance counts as running Ray while Ray is being installed",
            _goes_to("install_ray", _S.RAY_RUNNING),
        ),
        (_S.RAY_INSTALLING, "a new node is drained before it is used", _goes_to("ray_started", _S.RAY_STOP_REQUESTED)),
        (_S.RAY_RUNNING, "a node is drained without being asked", _goes_to("request_drain", _S.RAY_STOPPING)),
        (_S.RAY_STOP_REQUESTED, "an accepted drain skips stopping Ray", _goes_to("drain_accepted", _S.TERMINATING)),
        (_S.RAY_STOPPING, "a stopping node counts as running", _goes_to("ray_stopped", _S.RAY_RUNNING)),
        (
            _S.RAY_STOPPED,
            "an instance is marked terminated without asking the cloud",
            _goes_to("terminate", _S.TERMINATED),
        ),
        (_S.TERMINATING, "a terminating instance runs Ray again", _goes_to("terminated", _S.RAY_RUNNING)),
        (
            _S.TERMINATED,
            "a late report of Ray revives a terminated instance",
            replace_guard("ray_started", "Status.RAY_INSTALLING", _also(_S.TERMINATED)),
        ),
        (
            _S.ALLOCATION_FAILED,
            "a failed launch completes late, and the failed instance is used",
            replace_guard("launched", "instance[i] == Status.REQUESTED", _also(_S.ALLOCATION_FAILED)),
        ),
    )
)

MUTANTS = (*_QUEUE, *_INSTANCES, *_LIFE_CYCLE)
