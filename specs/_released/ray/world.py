"""The autoscaler's environment: users, Ray's scheduler, the cloud, and the results of orders.

It never changes a row: the next sync sees its effects (R15). If loops are atomic, it acts only between them.
"""

from __future__ import annotations

from model.language import Expr, Machine, among, choose, ite, require
from specs._released.ray.classes import Instance, Loop, Node, Order, Status
from specs._released.ray.state import State


def declare_world(m: Machine, s: State) -> None:
    """Declare the environment's actions."""
    _jobs(m, s)
    _users(m, s)
    _launches(m, s)
    _ray(m, s)
    _drains(m, s)
    _terminations(m, s)
    _losses(m, s)


def _outside(s: State) -> Expr:
    """Whether the environment may act."""
    return (s.loop == Loop.REST) if not s.scope.split else s.extra >= 0


def _asked(s: State, i: Instance, status: Status) -> Expr:
    """Whether the order for ``status`` is outstanding."""
    return _outside(s) & (s.status[i] == status) & (s.order[i] == Order.ASKED)


def _jobs(m: Machine, s: State) -> None:
    @m.action
    def submit_job() -> None:
        """A job is submitted and waits for a node. It stands for a task, an actor or a one-node gang.

        Design rules: R18, R19.
        """
        require(_outside(s), s.pending + s.busy() < s.scope.jobs)
        s.pending.next = s.pending + 1

    @m.action
    def place_job(i: Instance) -> None:
        """Ray places a job on an idle node. The autoscaler never places jobs.

        Design rule: R2.
        """
        require(_outside(s), s.pending > 0, s.node[i] == Node.IDLE)
        s.pending.next = s.pending - 1
        s.node[i] = Node.BUSY

    @m.action
    def finish_job(i: Instance) -> None:
        """A job finishes, and its node becomes idle."""
        require(_outside(s), s.node[i] == Node.BUSY)
        s.node[i] = Node.IDLE


def _users(m: Machine, s: State) -> None:
    # Only between loops, even split ones: the step phase reads the value from the start of the loop.
    if s.scope.request_resources:

        @m.action
        def request_resources() -> None:
            """The user requests a cluster size, independent of pending jobs. Only the last call counts.

            Design rules: R4, R19.
            """
            size = choose(range(s.scope.request_resources + 1), "size")
            require(s.loop == Loop.REST, size != s.constraint)
            s.constraint.next = size

    if s.scope.reconfigure:

        @m.action
        def change_max_workers() -> None:
            """The user changes the maximum of the worker group while the cluster runs.

            Design rules: R1, R4.
            """
            to = choose(range(s.scope.min_workers, s.scope.max_workers + 1), "to")
            require(s.loop == Loop.REST, to != s.most)
            s.most.next = to


def _launches(m: Machine, s: State) -> None:
    @m.action
    def launch_instance(i: Instance) -> None:
        """The cloud provider creates the instance, which no record refers to yet.

        Design rule: R16.
        """
        require(_asked(s, i, Status.REQUESTED))
        s.order[i] = Order.NONE
        s.add_extra(i)

    @m.action
    def fail_launch(i: Instance) -> None:
        """The cloud provider reports a failed launch. Other launches of the same batch may succeed."""
        require(_asked(s, i, Status.REQUESTED))
        s.order[i] = Order.FAILED

    if s.scope.timeouts:

        @m.action
        def lose_order(i: Instance) -> None:
            """A launch, install, drain or termination request is silently lost.

            Design rule: R15.
            """
            require(_outside(s), among(s.order[i], Order.ASKED, Order.FORCED))
            s.order[i] = Order.NONE

    if s.scope.late_launches:

        @m.action
        def launch_late() -> None:
            """The cloud provider creates an instance that the autoscaler had given up on."""
            require(_outside(s), s.late > 0)
            s.late.next = s.late - 1
            s.extra.next = s.extra + 1


def _ray(m: Machine, s: State) -> None:
    @m.action
    def start_ray(i: Instance) -> None:
        """Ray starts on the instance, through the installer or the KubeRay pod, and registers with the GCS.

        Design rule: R12.
        """
        begins = s.status[i] == (Status.ALLOCATED if s.scope.kuberay else Status.RAY_INSTALLING)
        begins = s.or_forgotten(i, begins)
        require(_outside(s), s.cloud[i], s.node[i] == Node.NONE, begins)
        if not s.scope.kuberay:
            require(s.order[i] == Order.ASKED)
            s.order[i] = Order.NONE
        s.node[i] = Node.IDLE

    if s.scope.late_start:

        @m.action
        def start_ray_late(i: Instance) -> None:
            """Ray starts after the autoscaler has stopped waiting for it."""
            given_up = (Status.ALLOCATION_TIMEOUT, Status.RAY_INSTALL_FAILED, Status.TERMINATING)
            require(_outside(s), s.cloud[i], s.node[i] == Node.NONE, among(s.status[i], *given_up))
            s.node[i] = Node.IDLE

    if not s.scope.kuberay:

        @m.action
        def fail_install(i: Instance) -> None:
            """The installation fails after three attempts."""
            require(_asked(s, i, Status.RAY_INSTALLING))
            s.order[i] = Order.FAILED


def _drains(m: Machine, s: State) -> None:
    @m.action
    def accept_drain(i: Instance) -> None:
        """The node accepts the drain, because it is idle or the drain is forced. A job on it becomes pending again.

        Design rule: R14.
        """
        idle = (s.order[i] == Order.ASKED) & (s.node[i] == Node.IDLE)
        forced = (s.order[i] == Order.FORCED) & s.up(i)
        require(_outside(s), s.status[i] == Status.RAY_STOP_REQUESTED, idle | forced)
        _requeue(s, i)
        s.order[i] = Order.NONE
        s.node[i] = Node.DRAINING

    @m.action
    def refuse_drain(i: Instance) -> None:
        """The node refuses the drain request because it is no longer idle.

        Design rule: R14.
        """
        require(_asked(s, i, Status.RAY_STOP_REQUESTED), s.node[i] == Node.BUSY)
        s.order[i] = Order.FAILED

    @m.action
    def stop_ray(i: Instance) -> None:
        """A draining node stops."""
        require(_outside(s), s.node[i] == Node.DRAINING)
        s.node[i] = Node.DEAD

    if s.scope.drains:

        @m.action
        def drain_unasked(i: Instance) -> None:
            """A preemption notice or an operator drains the node."""
            require(_outside(s), s.up(i))
            _requeue(s, i)
            s.node[i] = Node.DRAINING


def _terminations(m: Machine, s: State) -> None:
    @m.action
    def terminate_instance(i: Instance) -> None:
        """The cloud provider terminates the instance.

        Design rule: R16.
        """
        require(_asked(s, i, Status.TERMINATING))
        _requeue(s, i)
        s.order[i] = Order.NONE
        s.cloud[i] = False
        s.node[i] = Node.NONE

    @m.action
    def fail_termination(i: Instance) -> None:
        """The cloud provider reports a failed termination."""
        require(_asked(s, i, Status.TERMINATING))
        s.order[i] = Order.FAILED


def _losses(m: Machine, s: State) -> None:
    if s.scope.vanish:

        @m.action
        def lose_instance(i: Instance) -> None:
            """The instance is lost without a termination request."""
            require(_outside(s), s.cloud[i])
            _requeue(s, i)
            s.order[i] = Order.NONE
            s.cloud[i] = False
            s.node[i] = Node.NONE

    if s.scope.crash:

        @m.action
        def kill_ray(i: Instance) -> None:
            """Ray crashes on the instance."""
            require(_outside(s), s.up(i))
            _requeue(s, i)
            s.node[i] = Node.DEAD

        @m.action
        def forget_node(i: Instance) -> None:
            """The GCS forgets a dead node.

            Design rule: R17.
            """
            require(_outside(s), s.node[i] == Node.DEAD)
            s.node[i] = Node.NONE


def _requeue(s: State, i: Instance) -> None:
    """Make the node's job pending again."""
    s.pending.next = s.pending + ite(s.node[i] == Node.BUSY, 1, 0)
