"""What else can happen to a cluster, as variations of the design."""

from model.language import Machine, Variation, among, choose, count_, require
from specs.ray.design import Instance, Loop, Node, S
from specs.ray.edits import LIVENESS, has_action, stated


def vanishing_instances(base: Machine) -> Machine:
    """The cloud may remove an instance at any time."""
    new = Variation(base)
    s = new.state

    @new.action
    def lose_instance(i: Instance) -> None:
        """The instance is lost without a termination request."""
        require(between_loops=s.cluster_may_change())
        require(is_in_cloud=s.cloud[i])
        s.delete_instance(i)

    return new


def node_crashes(base: Machine) -> Machine:
    """Ray may die on a node."""
    new = Variation(base)
    s = new.state

    @new.action
    def kill_ray(i: Instance) -> None:
        """Ray crashes on the instance."""
        require(between_loops=s.cluster_may_change())
        require(node_is_up=s.up(i))
        s.set_node(i, Node.DEAD)

    return new


def forgotten_nodes(base: Machine) -> Machine:
    """The GCS may stop listing a dead node before a loop has seen it, whether it crashed or was drained."""
    new = Variation(base)
    s = new.state

    @new.action
    def forget_node(i: Instance) -> None:
        """The GCS forgets a dead node (R17)."""
        require(between_loops=s.cluster_may_change())
        require(node_is_dead=s.node[i] == Node.DEAD)
        s.node[i] = Node.NONE

    if has_action(new, "ray_node_missing") and has_action(new, "kill_ray"):
        new.expect("ray_node_missing")
    return new.excuse(forget_node, unless=has_action(new, "kill_ray"))


def outside_drains(base: Machine) -> Machine:
    """Something other than the autoscaler may drain a node, also a busy one, and so keep every job from running."""
    new = Variation(base)
    s = new.state

    @new.action
    def drain_unasked(i: Instance) -> None:
        """A preemption notice or an operator drains the node."""
        require(between_loops=s.cluster_may_change())
        require(node_is_up=s.up(i))
        s.set_node(i, Node.DRAINING)

    return new.remove(*stated(new, "pending_jobs_run"))


def late_starts(base: Machine) -> Machine:
    """Ray may start on an instance that the autoscaler has given up."""
    new = Variation(base)
    s = new.state

    @new.action
    def start_ray_late(i: Instance) -> None:
        """Ray starts after the autoscaler has stopped waiting for it."""
        require(between_loops=s.cluster_may_change())
        require(is_in_cloud=s.cloud[i])
        require(has_no_node=s.node[i] == Node.NONE)
        require(is_given_up=among(s.status[i], S.ALLOCATION_TIMEOUT, S.RAY_INSTALL_FAILED, S.TERMINATING))
        s.node[i] = Node.IDLE

    return new


def changing_maximum(base: Machine) -> Machine:
    """The user may change max_workers, also to a value at which no job runs."""
    new = Variation(base)
    s = new.state

    @new.action
    def change_max_workers() -> None:
        """The user changes the maximum of the worker group while the cluster runs (R1, R4)."""
        to = choose(range(s.min_workers, s.max_workers + 1), "to")
        require(between_loops=s.loop == Loop.REST)
        require(is_new=to != s.most)
        s.most.next = to

    new.expect(*s.maximum_steps)
    return new.remove(*stated(new, "pending_jobs_run"))


def aborted_loops(base: Machine) -> Machine:
    """An error may abort any loop in any phase, so nothing is certain to happen."""
    new = Variation(base)
    s = new.state

    @new.action
    def abort_loop() -> None:
        """An error aborts the rest of the loop (R6)."""
        require(in_loop=s.loop != Loop.REST)
        s.loop.next = Loop.REST
        s.reset_choices()

    return new.remove(*stated(new, *LIVENESS))


def interruptible_sync(base: Machine) -> Machine:
    """A record overtakes at most one other. This is for loops that can be interrupted, if no launch is lost.

    The design passes a launch on to every overtaken record, and the rest of the sync phase leaves it with one of them.
    Before that, the launch could succeed several times.
    """
    new = Variation(base)
    s = new.state
    return new.add_guard("allocated", lambda i: count_(s.overtakes(i, j) for j in Instance) <= 1)


def unrecovered_losses(base: Machine) -> Machine:
    """Jobs need not run if nodes are lost and timers are not slow, because a record may wait forever or never boot."""
    return Variation(base).remove(*stated(base, "pending_jobs_run"))
