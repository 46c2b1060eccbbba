"""Gang reservation on autoscaled nodes: does the queue's order survive the autoscaler?

Applications and placeholders follow YuniKorn's gang scheduling design: an application stays Accepted until all its
placeholders are allocated. Nodes follow the life cycle of Ray's autoscaler v2 (`life_cycle`): they are launched for
pending placeholders, and drained and terminated when idle. There is one queue, one placeholder size and one instance
type. Real pods take their placeholders' places at once; the ``yunikorn`` spec models the replacement.

Applications are numbered in the order of submission.
"""

from __future__ import annotations

import enum

from model.language import (
    Expr,
    Machine,
    Sort,
    after,
    all_,
    among,
    any_,
    count_,
    first,
    implies,
    ite,
    require,
    sum_,
    when,
)
from specs._support.parameters import check_member, check_product, check_size
from specs.autoscaled_gang.life_cycle import (
    ACCEPTS_PLACEHOLDERS,
    GONE,
    IN_THE_CLOUD,
    ON_THE_WAY,
    Instance,
    declare_transitions,
)
from specs.ray.life_cycle import Status

MOST = 100


class App(Sort):
    """An application: one gang. Earlier elements are submitted earlier."""


class AppState(enum.Enum):
    """Life cycle of an application."""

    NEW = 0
    ACCEPTED = 1
    RUNNING = 2
    FINISHED = 3


class Policy(enum.Enum):
    """How the queue sorts its applications."""

    FIFO = "fifo"
    FAIR = "fair"


def autoscaled_gang(
    apps: int = 2,
    size: int = 3,
    instances: int = 2,
    capacity: int = 2,
    policy: Policy = Policy.FIFO,
    vanish: bool = False,
    retries: int = 1,
    max_concurrent_launches: int = 1,
    kuberay: bool = False,
    spare_rows: int = 1,
) -> Machine:
    """A gang queue on autoscaled instances. Its order survives failed launches and refused drains, not lost instances.

    ``apps`` gangs of ``size`` placeholders run on at most ``instances`` instances that hold ``capacity`` placeholders
    each. ``vanish``: an instance may be lost, and its placeholders become pending again. ``retries``: how often a
    failed launch returns to QUEUED. ``max_concurrent_launches``: instances that may be REQUESTED at once. ``kuberay``:
    Ray comes with the image and is not installed. ``spare_rows``: extra instance records for TERMINATED instances, so
    that the autoscaler enforces the maximum and not the size of the sort. Raises ValueError for invalid sizes.
    """
    for name, value in (("apps", apps), ("size", size), ("instances", instances)):
        check_size(name, value, most=MOST)
    check_size("capacity", capacity)
    check_size("retries", retries, least=0, most=9)
    check_size("max_concurrent_launches", max_concurrent_launches, most=MOST)
    check_size("spare_rows", spare_rows, least=0, most=MOST)
    check_product({"apps": apps, "(instances + spare_rows)": instances + spare_rows}, MOST)
    check_member("policy", policy, Policy)
    m = Machine("autoscaled_gang")
    m.sort(App, apps, ordered=True)
    m.sort(Instance, instances + spare_rows, symmetric=True)
    app = m.variable("app", App, AppState, init=AppState.NEW)
    instance = m.variable("instance", Instance, Status, init=Status.ABSENT)
    placeholders = m.variable("placeholders", (App, Instance), range(size + 1), init=0)
    failures = m.variable("failures", Instance, range(retries + 1), init=0)

    # ---- helpers

    def reserved(a: App) -> Expr:
        return sum_(placeholders[a, i] for i in Instance)

    def waits(a: App) -> Expr:
        """Submitted, and some placeholder is pending."""
        return (app[a] == AppState.ACCEPTED) & (reserved(a) < size)

    def demand() -> Expr:
        """The pending placeholders of all applications. The autoscaler ignores their order."""
        return sum_(ite(app[a] == AppState.ACCEPTED, size - reserved(a), 0) for a in App)

    def used(i: Instance) -> Expr:
        return sum_(placeholders[a, i] for a in App)

    def gone(i: Instance) -> Expr:
        return among(instance[i], *GONE)

    def accepts(i: Instance) -> Expr:
        return among(instance[i], *ACCEPTS_PLACEHOLDERS)

    def supply() -> Expr:
        """Room for placeholders, now and on the way."""
        return sum_(ite(accepts(i) | among(instance[i], *ON_THE_WAY), capacity - used(i), 0) for i in Instance)

    def next_by_policy(a: App) -> Expr:
        """Whether the queue's order lets ``a`` have a node now.

        FIFO starts an application when no earlier one waits, and finishes reserving it first. FAIR serves the
        application that holds least, with ties in any order.
        """
        if policy is Policy.FIFO:
            return (reserved(a) > 0) | first(a, waits)
        return all_(implies(waits(b), reserved(a) <= reserved(b)) for b in App)

    # ---- the queue

    @m.action
    def submit(a: App) -> None:
        """The next application is submitted with all of its placeholder asks.

        Design rules: Y12, Y13.
        """
        require(first(a, lambda b: app[b] == AppState.NEW))
        app[a] = AppState.ACCEPTED

    @m.action
    def allocate(a: App, i: Instance) -> None:
        """A pending placeholder of a is allocated on instance i, in queue order, or by share under FAIR. A node accepts
        placeholders until it accepts a drain request.

        Design rules: Y7, Y13, Y6.
        """
        require(waits(a), next_by_policy(a), accepts(i), used(i) < capacity)
        placeholders[a, i] += 1

    @m.action
    def start(a: App) -> None:
        """All placeholders of a are allocated, so its gang starts in their place.

        Design rule: Y1.
        """
        require(app[a] == AppState.ACCEPTED, reserved(a) == size)
        app[a] = AppState.RUNNING

    @m.action
    def finish(a: App) -> None:
        """The gang finishes and frees its nodes.

        Design rule: Y26.
        """
        require(app[a] == AppState.RUNNING)
        app[a] = AppState.FINISHED
        for i in Instance:
            placeholders[a, i] = 0

    # ---- up: an instance is launched for demand

    @m.action
    def queue_instance(i: Instance) -> None:
        """The autoscaler queues a new instance, because pending placeholders exceed the present and expected capacity
        and the maximum allows it.

        Design rules: R5, R9, R11.
        """
        require(gone(i), demand() > supply(), count_(~gone(j) for j in Instance) < instances)
        instance[i] = Status.QUEUED

    @m.action
    def request_launch(i: Instance) -> None:
        """The autoscaler requests the instance from the cloud provider, within the limit on concurrent launches.

        Design rules: R11, R13.
        """
        require(instance[i] == Status.QUEUED)
        require(count_(instance[j] == Status.REQUESTED for j in Instance) < max_concurrent_launches)
        instance[i] = Status.REQUESTED

    @m.action
    def launched(i: Instance) -> None:
        """The cloud provider lists the instance.

        Design rules: R11, R15.
        """
        require(instance[i] == Status.REQUESTED)
        instance[i] = Status.ALLOCATED
        failures[i] = 0

    if retries:

        @m.action
        def launch_failed(i: Instance) -> None:
            """The launch failed or timed out, and the instance is queued for a retry.

            Design rule: R15.
            """
            require(instance[i] == Status.REQUESTED, failures[i] < retries)
            instance[i] = Status.QUEUED
            failures[i] += 1

    @m.action
    def launch_given_up(i: Instance) -> None:
        """The launch failed and has no retries left.

        Design rule: R15.
        """
        require(instance[i] == Status.REQUESTED, failures[i] == retries)
        instance[i] = Status.ALLOCATION_FAILED
        failures[i] = 0

    if not kuberay:

        @m.action
        def install_ray(i: Instance) -> None:
            """Ray is installed on the new instance.

            Design rules: R11, R12.
            """
            require(instance[i] == Status.ALLOCATED)
            instance[i] = Status.RAY_INSTALLING

    @m.action
    def ray_started(i: Instance) -> None:
        """Ray reports the node, which can now hold placeholders.

        Design rules: R11, R12.
        """
        require(instance[i] == (Status.ALLOCATED if kuberay else Status.RAY_INSTALLING))
        instance[i] = Status.RAY_RUNNING

    # ---- down: an idle instance is drained, then terminated

    @m.action
    def request_drain(i: Instance) -> None:
        """The autoscaler requests a drain of an idle node that no pending placeholder needs.

        Design rules: R5, R11.
        """
        require(instance[i] == Status.RAY_RUNNING, used(i) == 0, demand() <= supply() - capacity)
        instance[i] = Status.RAY_STOP_REQUESTED

    if apps > 1:  # otherwise nothing can happen between the request and its arrival

        @m.action
        def drain_refused(i: Instance) -> None:
            """The node refuses the drain request because it is no longer idle.

            Design rule: R14.
            """
            require(instance[i] == Status.RAY_STOP_REQUESTED, used(i) > 0)
            instance[i] = Status.RAY_RUNNING

    @m.action
    def drain_accepted(i: Instance) -> None:
        """The idle node accepts the drain request and takes no more placeholders.

        Design rule: R11.
        """
        require(instance[i] == Status.RAY_STOP_REQUESTED, used(i) == 0)
        instance[i] = Status.RAY_STOPPING

    @m.action
    def ray_stopped(i: Instance) -> None:
        """Ray stops on the instance.

        Design rule: R11.
        """
        require(instance[i] == Status.RAY_STOPPING)
        instance[i] = Status.RAY_STOPPED

    @m.action
    def terminate(i: Instance) -> None:
        """The autoscaler asks the cloud provider to terminate the instance.

        Design rule: R11.
        """
        require(instance[i] == Status.RAY_STOPPED)
        instance[i] = Status.TERMINATING

    @m.action
    def terminated(i: Instance) -> None:
        """The cloud provider no longer lists the instance.

        Design rule: R11.
        """
        require(instance[i] == Status.TERMINATING)
        instance[i] = Status.TERMINATED

    unasked = []
    if vanish:

        @m.action
        def instance_vanishes(i: Instance) -> None:
            """The instance is lost. Its placeholders become pending again, even those of a running gang.

            Design rule: R15.
            """
            require(among(instance[i], *IN_THE_CLOUD))
            for a in App:
                with when((app[a] == AppState.RUNNING) & (placeholders[a, i] > 0)):
                    app[a] = AppState.ACCEPTED
            for a in App:
                placeholders[a, i] = 0
            instance[i] = Status.TERMINATED

        unasked.append(instance_vanishes)

    # ---- properties of the queue

    if apps > 1:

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
        return implies(any_(waits(a) for a in App), m.any_enabled(but=unasked))

    @m.possible
    def every_gang_can_finish() -> Expr:
        """From every reachable state, all applications can still finish.

        Design rule: Y10.
        """
        return all_(app[a] == AppState.FINISHED for a in App)

    # ---- properties of the instances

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

    declare_transitions(m, instance, kuberay=kuberay, retries=retries, vanish=vanish, again=apps > 1 or vanish)

    # ---- what must be reachable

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

    return m
