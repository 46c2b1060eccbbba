"""Ray 2.60, as a variation of the design."""

# The names in `Variation.state` have no static types.
# mypy: warn-return-any=False

from typing import Final

from model.language import Expr, Machine, Variation, among, max_, require
from specs.ray.design import Instance, Loop, Node, Order, S, Status, left_as_published
from specs.ray.edits import make_mandatory

CHANGED_TRANSITIONS: Final[dict[Status, tuple[Status, ...]]] = {
    S.QUEUED: (S.REQUESTED, S.TERMINATED),
    S.ALLOCATED: (
        S.RAY_INSTALLING,
        S.RAY_RUNNING,
        S.ALLOCATION_TIMEOUT,
        S.RAY_STOPPING,
        S.RAY_STOPPED,
        S.TERMINATING,
        S.TERMINATED,
    ),
    S.ALLOCATION_TIMEOUT: (S.TERMINATING, S.TERMINATED),
    S.TERMINATION_FAILED: (S.TERMINATING, S.TERMINATED),
}


def terminations_first(phases: tuple[Loop, ...]) -> tuple[Loop, ...]:
    """Return the phases in the order of today's loop (ray#63766)."""
    swapped = {Loop.LAUNCH: Loop.TERMINATE, Loop.TERMINATE: Loop.LAUNCH}
    return tuple(swapped.get(phase, phase) for phase in phases)


def current(base: Machine) -> Machine:
    """Ray 2.60 terminates before it launches, notices missing nodes, and drains fewer instances that run no Ray."""
    new = Variation(base)
    s = new.state

    for source, targets in CHANGED_TRANSITIONS.items():
        new.step(left_as_published(s.status, source, targets))
    new.excuse("allocation_timeout_is_left_as_published")

    new.replace_helper("phases", lambda old: terminations_first(old()))

    @new.action(must_fire=False)  # only a fault makes the GCS forget a node
    def ray_node_missing(i: Instance) -> None:
        """The GCS no longer lists the instance's node, so the record becomes RAY_STOPPED (ray#63424)."""
        require(in_phase=s.loop == Loop.STUCK)
        require(had_node=among(s.status[i], S.RAY_RUNNING, S.RAY_STOP_REQUESTED, S.RAY_STOPPING))
        require(has_no_node=s.reported(i) == Node.NONE)
        s.move(i, S.RAY_STOPPED)

    make_mandatory(new, Loop.STUCK, ray_node_missing)

    @new.action(must_fire=False)
    def cancel_queued(i: Instance) -> None:
        """The cluster exceeds its maximum, so a queued instance is cancelled (ray#59219)."""
        require(in_phase=s.loop == Loop.SCALE)
        require(is_queued=s.status[i] == S.QUEUED)
        require(exceeds_maximum=s.is_in_excess(i))
        s.move(i, S.TERMINATED)

    def is_new_transition(i: Instance) -> Expr:
        return (s.loop == Loop.STUCK) | ((s.loop == Loop.SCALE) & (s.status[i] == S.QUEUED))

    new.weaken("rows_move_in_their_phase", unless=is_new_transition)
    new.replace_helper("is_terminated_at_once", lambda i, old: old(i) | (s.status[i] == S.RAY_INSTALLING))  # ray#60412

    if s.upscaling_speed > 1:
        # A cluster with no running node may launch as many as a cluster with one.
        new.replace_helper("launch_limit", lambda i, old: max_(old(i), s.upscaling_speed))
        new.replace_helper("is_within_speed", lambda launches, running, old: old(launches, max_(running, 1)))
    return new


def current_timeouts(base: Machine) -> Machine:
    """What Ray 2.60 changes in `specs.ray.timeouts`, which ``base`` has."""
    new = Variation(base)
    s = new.state
    new.replace_write("allocation_timed_out", "status", lambda: S.ALLOCATION_TIMEOUT)
    new.replace_write("allocation_timed_out", "order", lambda: Order.NONE)
    if not s.is_slow:
        new.expect("allocation_timeout_is_left_as_published")

    @new.extend("drain_timed_out")
    def after_missing_nodes(i: Instance) -> None:
        require(has_node=~new.enabled(s.ray_node_missing, i))

    return new
