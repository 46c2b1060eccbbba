"""The actions of the queue, the autoscaler and the cloud.

Variations find a guard by its source text, so the guards use plain names instead of attributes of ``s``.
"""

from collections.abc import Callable

from model.language import (
    Machine,
    among,
    count_,
    first,
    require,
    when,
)
from specs.autoscaled_gang.life_cycle import (
    IN_THE_CLOUD,
    Instance,
)
from specs.autoscaled_gang.state import App, AppState, State
from specs.ray.design import Status


def declare_queue(m: Machine, s: State) -> None:
    """Applications are submitted, reserve their gangs, run and finish."""
    size, capacity = s.size, s.capacity
    app, placeholders = s.app, s.placeholders
    reserved, waits, next_by_policy = s.reserved, s.waits, s.next_by_policy
    used, accepts = s.used, s.accepts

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


def declare_launches(m: Machine, s: State) -> None:
    """An instance is launched for demand."""
    instances = s.instances
    retries, max_concurrent_launches, kuberay = s.retries, s.max_concurrent_launches, s.kuberay
    instance, failures = s.instance, s.failures
    demand = s.demand
    gone, supply = s.gone, s.supply
    launched_instances = m.cost("launched_instances")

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
        launched_instances.add(1)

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


def declare_drains(m: Machine, s: State) -> None:
    """An idle instance is drained, then terminated."""
    apps, capacity = s.apps, s.capacity
    instance = s.instance
    demand = s.demand
    used, supply = s.used, s.supply

    @m.action
    def request_drain(i: Instance) -> None:
        """The autoscaler requests a drain of an idle node that no pending placeholder needs.

        Design rules: R5, R11.
        """
        require(instance[i] == Status.RAY_RUNNING, used(i) == 0, demand() <= supply() - capacity)
        instance[i] = Status.RAY_STOP_REQUESTED

    @m.action(must_fire=apps > 1)  # otherwise nothing can happen between the request and its arrival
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


def declare_loss(m: Machine, s: State) -> Callable[..., None]:
    """An instance is lost. Return the action."""
    app, instance, placeholders = s.app, s.instance, s.placeholders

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

    return instance_vanishes
