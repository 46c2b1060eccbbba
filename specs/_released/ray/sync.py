"""The sync phase of a loop: rows follow the cloud and the GCS (R4), with one change per cause."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from model.language import Machine, all_, among, implies, ite, require
from specs._released.ray.classes import Instance, Loop, Node, Order, Status
from specs._released.ray.life_cycle import BEFORE_RUNNING, BEFORE_STOPPED, BEFORE_STOPPING
from specs._released.ray.state import State

Actions = list[Callable[..., Any]]


def declare_begin(m: Machine, s: State) -> None:
    """The first step of a loop."""

    @m.action
    def begin_loop() -> None:
        """A loop begins (every five seconds) and reads its inputs. Records that have ended are removed.

        Design rules: R4, R5.
        """
        require(s.loop == Loop.REST)
        if s.scope.autoscaler_crashes:
            require(s.alive)
        s.loop.next = Loop.SYNC
        s.read_inputs()
        for i in Instance:
            over = among(s.status[i], Status.TERMINATED, Status.ALLOCATION_FAILED)
            s.status[i] = ite(over, Status.ABSENT, s.status[i])


def declare_sync(m: Machine, s: State) -> Actions:
    """Declare and return the passive transitions. The phase ends when none is enabled."""
    return [*_cloud(m, s), *_ray_nodes(m, s), *_errors(m, s)]


def _cloud(m: Machine, s: State) -> Actions:
    @m.action
    def allocated(i: Instance) -> None:
        """An unassigned cloud instance is assigned to a requested record of its type.

        Design rule: R11.
        """
        lost = s.order[i] == Order.NONE  # or it has arrived: rows are interchangeable, so it may as well be this one's
        others = all_((s.status[j] != Status.REQUESTED) | (s.order[j] != Order.NONE) for j in Instance)
        if s.scope.types > 1:
            others = all_(
                implies(s.same_group(i, j) & (s.status[j] == Status.REQUESTED), s.order[j] != Order.NONE)
                for j in Instance
            )
        require(s.loop == Loop.SYNC, s.status[i] == Status.REQUESTED, s.seen_extra_for(i) > 0, lost | others)
        _count_late(s, i)
        s.status[i] = Status.ALLOCATED
        s.order[i] = Order.NONE
        s.tries[i] = 0
        s.name_extra(i)

    @m.action
    def launch_failed(i: Instance) -> None:
        """The cloud provider has reported a failed launch, and no unassigned instance can take its place.

        Design rule: R15.
        """
        require(s.loop == Loop.SYNC, s.status[i] == Status.REQUESTED)
        require(s.seen_extra_for(i) == 0, s.order[i] == Order.FAILED)
        s.status[i] = Status.ALLOCATION_FAILED
        s.order[i] = Order.NONE
        s.tries[i] = 0

    @m.action
    def terminated(i: Instance) -> None:
        """The cloud provider no longer lists the instance, so its record becomes TERMINATED.

        Design rule: R11.
        """
        require(s.loop == Loop.SYNC, s.has_cloud(i), ~s.seen_cloud[i])
        s.status[i] = Status.TERMINATED
        s.order[i] = Order.NONE

    @m.action(must_fire=s.scope.late_launches > 0 or s.scope.restarts)
    def adopt(i: Instance) -> None:
        """A cloud instance that no request is waiting for gets a record of its own.

        Design rule: R4.
        """
        require(s.loop == Loop.SYNC, s.status[i] == Status.ABSENT, s.seen_extra > 0, s.requested() == 0)
        if s.scope.types > 1:
            require(s.seen_extra_for(i) > 0)
        if s.scope.restarts:
            require(~s.seen_cloud[i])
        s.status[i] = Status.ALLOCATED
        s.name_extra(i)

    actions: Actions = [allocated, launch_failed, terminated, adopt]
    if s.scope.restarts:

        @m.action
        def readopt(i: Instance) -> None:
            """After a restart, an instance of the earlier process gets a new record, whatever was requested for it.

            Design rule: R3.
            """
            require(s.loop == Loop.SYNC, s.status[i] == Status.ABSENT, s.seen_cloud[i])
            s.status[i] = Status.ALLOCATED

        actions.append(readopt)
    return actions


def _count_late(s: State, i: Instance) -> None:
    """The instance was launched for another row, and this row's own launch is still outstanding."""
    if s.scope.late_launches:
        fits = (s.order[i] == Order.ASKED) & (s.late < s.scope.late_launches)
        s.late.next = s.late + ite(fits, 1, 0)


def _ray_nodes(m: Machine, s: State) -> Actions:
    @m.action
    def ray_running(i: Instance) -> None:
        """The GCS lists a running Ray node on the instance.

        Design rule: R11.
        """
        require(s.loop == Loop.SYNC, s.seen_cloud[i], s.seen_up(i), among(s.status[i], *BEFORE_RUNNING))
        s.status[i] = Status.RAY_RUNNING
        s.order[i] = Order.NONE

    before_stopping = [x for x in BEFORE_STOPPING if not (s.scope.repaired and x is Status.RAY_INSTALLING)]

    @m.action
    def ray_stopping(i: Instance) -> None:
        """The GCS reports that the node is draining.

        Design rule: R11.
        """
        require(s.loop == Loop.SYNC, s.seen_cloud[i], s.seen_node[i] == Node.DRAINING)
        require(among(s.status[i], *before_stopping))
        s.status[i] = Status.RAY_STOPPING
        s.order[i] = Order.NONE

    @m.action
    def ray_stopped(i: Instance) -> None:
        """The GCS reports that the node is dead.

        Design rules: R11, R17.
        """
        require(s.loop == Loop.SYNC, s.seen_cloud[i], s.seen_node[i] == Node.DEAD, among(s.status[i], *BEFORE_STOPPED))
        s.status[i] = Status.RAY_STOPPED
        s.order[i] = Order.NONE

    return [ray_running, ray_stopping, ray_stopped]


def _errors(m: Machine, s: State) -> Actions:
    @m.action
    def termination_failed(i: Instance) -> None:
        """The cloud provider has reported that the termination failed.

        Design rule: R15.
        """
        require(s.loop == Loop.SYNC, s.seen_cloud[i], s.status[i] == Status.TERMINATING, s.order[i] == Order.FAILED)
        s.status[i] = Status.TERMINATION_FAILED
        s.order[i] = Order.NONE

    @m.action
    def drain_rejected(i: Instance) -> None:
        """RayStopper has reported that the node refused the drain, so it keeps running.

        Design rule: R14.
        """
        require(s.loop == Loop.SYNC, s.seen_cloud[i], s.seen_up(i))
        require(s.status[i] == Status.RAY_STOP_REQUESTED, s.order[i] == Order.FAILED)
        s.status[i] = Status.RAY_RUNNING
        s.order[i] = Order.NONE

    actions: Actions = [termination_failed, drain_rejected]
    if not s.scope.kuberay:

        @m.action
        def install_failed(i: Instance) -> None:
            """The installer has reported a failure.

            Design rule: R15.
            """
            require(s.loop == Loop.SYNC, s.seen_cloud[i], s.seen_node[i] == Node.NONE)
            require(s.status[i] == Status.RAY_INSTALLING, s.order[i] == Order.FAILED)
            s.status[i] = Status.RAY_INSTALL_FAILED
            s.order[i] = Order.NONE

        actions.append(install_failed)
    return actions
