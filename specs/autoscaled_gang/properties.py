"""The properties of the queue and of the instances."""

from collections.abc import Callable, Sequence

from model.language import (
    Expr,
    Machine,
    after,
    all_,
    among,
    any_,
    count_,
    implies,
)
from specs._support.reachability import reachable_if
from specs.autoscaled_gang.life_cycle import (
    Instance,
)
from specs.autoscaled_gang.state import App, AppState, State
from specs.ray.design import Status


def declare_queue_properties(m: Machine, s: State, unasked: Sequence[Callable[..., None]]) -> None:
    """The order and progress of the queue. ``unasked`` actions do not count as progress."""
    apps, size = s.apps, s.size
    app = s.app
    reserved, waits = s.reserved, s.waits

    with reachable_if(m, apps > 1):

        @m.step
        def no_later_application_overtakes() -> Expr:
            """No application gets a placeholder while an earlier one is waiting for placeholders.

            Design rule: Y7.
            """
            return all_(
                implies((b < a) & waits(b) & waits(a), after(reserved(a)) <= reserved(a)) for a in App for b in App
            )

        @m.always
        def one_gang_is_reserved_at_a_time() -> Expr:
            """At most one gang is partly reserved. Two could block each other.

            Design rule: Y7.
            """
            return count_((reserved(a) > 0) & (reserved(a) < size) for a in App) <= 1

    @m.always
    def no_partial_gang_runs() -> Expr:
        """A running application holds its whole gang.

        Design rule: Y1.
        """
        return all_(implies(app[a] == AppState.RUNNING, reserved(a) == size) for a in App)

    @m.always
    def finished_applications_hold_nothing() -> Expr:
        """A finished application holds no placeholders.

        Design rule: Y26.
        """
        return all_(implies(app[a] == AppState.FINISHED, reserved(a) == 0) for a in App)

    @m.always
    def waiting_applications_are_not_stuck() -> Expr:
        """While an application waits for placeholders, some action other than losing an instance is enabled.

        Design rules: Y7, Y10.
        """
        return implies(any_(waits(a) for a in App), m.any_enabled(but=unasked, toward=(app,)))

    @m.possible
    def every_gang_can_finish() -> Expr:
        """From every reachable state, all applications can still finish.

        Design rule: Y10.
        """
        return all_(app[a] == AppState.FINISHED for a in App)


def declare_instance_properties(m: Machine, s: State) -> None:
    """The limits of the instances, and where placeholders may be."""
    instances, capacity = s.instances, s.capacity
    max_concurrent_launches = s.max_concurrent_launches
    instance = s.instance
    demand = s.demand
    used, gone, accepts = s.used, s.gone, s.accepts

    @m.always
    def instance_capacity() -> Expr:
        """No instance exceeds its capacity.

        Design rule: R1.
        """
        return all_(used(i) <= capacity for i in Instance)

    @m.always
    def instances_within_maximum() -> Expr:
        """The number of instances, in any state, does not exceed the maximum.

        Design rule: R9.
        """
        return count_(~gone(i) for i in Instance) <= instances

    @m.always
    def launches_within_limit() -> Expr:
        """The number of concurrent launches does not exceed the limit.

        Design rule: R13.
        """
        return count_(instance[i] == Status.REQUESTED for i in Instance) <= max_concurrent_launches

    @m.always
    def placeholders_only_where_ray_runs() -> Expr:
        """Placeholders are only on instances that run Ray and have not accepted a drain request.

        Design rules: R11, R14.
        """
        return all_(implies(used(i) > 0, accepts(i)) for i in Instance)

    @m.always
    def drained_instances_are_idle() -> Expr:
        """An instance that has accepted a drain request holds no placeholders.

        Design rule: R14.
        """
        draining = (Status.RAY_STOPPING, Status.RAY_STOPPED, Status.TERMINATING)
        return all_(implies(among(instance[i], *draining), used(i) == 0) for i in Instance)

    @m.always
    def terminated_instances_hold_nothing() -> Expr:
        """A terminated instance holds no placeholders.

        Design rule: R11.
        """
        return all_(implies(instance[i] == Status.TERMINATED, used(i) == 0) for i in Instance)

    @m.step
    def instances_are_queued_for_demand() -> Expr:
        """An instance is queued only while a placeholder is pending.

        Design rule: R5.
        """
        return all_(implies(gone(i) & ~after(gone(i)), demand() > 0) for i in Instance)


def declare_goals(m: Machine, s: State) -> None:
    """What must be reachable, and the intended end."""
    apps = s.apps
    retries = s.retries
    app, instance, failures = s.app, s.instance, s.failures
    waits = s.waits
    used, gone = s.used, s.gone

    @m.sometimes
    def every_application_finishes() -> Expr:
        """In some run, all applications finish and all instances are gone.

        Design rule: Y1.
        """
        return all_(app[a] == AppState.FINISHED for a in App) & all_(gone(i) for i in Instance)

    if retries:

        @m.sometimes
        def a_failed_launch_is_retried() -> Expr:
            """In some run, a failed launch is retried.

            Design rule: R9.
            """
            return any_((instance[i] == Status.REQUESTED) & (failures[i] > 0) for i in Instance)

    if apps > 1:

        @m.sometimes
        def a_drain_request_finds_a_busy_node() -> Expr:
            """In some run, a placeholder reaches a node before the drain request does.

            Design rule: R14.
            """
            return any_((instance[i] == Status.RAY_STOP_REQUESTED) & (used(i) > 0) for i in Instance)

        @m.sometimes
        def an_instance_terminates_while_an_application_waits() -> Expr:
            """In some run, an instance is terminated while an application waits.

            Design rule: R11.
            """
            return any_(instance[i] == Status.TERMINATED for i in Instance) & any_(waits(a) for a in App)

    @m.terminal
    def all_done() -> Expr:
        """All applications are finished, and all instances are gone."""
        return all_(app[a] == AppState.FINISHED for a in App) & all_(gone(i) for i in Instance)
