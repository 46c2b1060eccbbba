"""A loop that works on a snapshot while the cluster changes (R4, R17), as a variation of the design."""

# The names in `Variation.state` have no static types.
# mypy: warn-return-any=False

from collections.abc import Callable

from model.language import Expr, Machine, Operand, Variation, all_, count_, implies, require
from specs.ray.design import Instance, Loop, Node, S, Status


def snapshots(base: Machine) -> Machine:
    """The cluster may change at any time, and a loop sees it as it was when the loop began.

    Users still act between loops, because a loop would use their values from its start.
    """
    new = Variation(base)
    s = new.state
    seen_cloud = new.variable("seen_cloud", Instance, bool, init=False)
    seen_node = new.variable("seen_node", Instance, Node, init=Node.NONE)
    seen_extra = new.scalar("seen_extra", s.extra.domain, init=0)
    seen_pending = new.scalar("seen_pending", s.pending.domain, init=0)

    new.replace_helper("cluster_may_change", lambda: True)
    new.replace_helper("is_listed", lambda i: seen_cloud[i])
    new.replace_helper("reported", lambda i: seen_node[i])
    new.replace_helper("unclaimed", lambda: seen_extra)
    new.replace_helper("demand", lambda: seen_pending)

    @new.extend("begin_loop")
    def take_snapshot() -> None:
        for i in Instance:
            seen_cloud[i] = s.cloud[i]
            seen_node[i] = s.node[i]
        seen_extra.next = s.extra
        seen_pending.next = s.pending

    @new.replace_helper("claim_instance")
    def claim_in_snapshot(i: Instance, old: Callable[[Instance], None]) -> None:
        old(i)
        seen_extra.next = seen_extra - 1
        seen_cloud[i] = True

    def has_read_all(i: Instance, status: Status, old: Callable[[Instance, Status], Operand]) -> Expr:
        """Timeouts take minutes, so a record does not time out while an input for it is unread."""
        same_cloud = s.cloud[i] == seen_cloud[i]
        awaited = {S.REQUESTED: s.extra == seen_extra, S.TERMINATING: same_cloud}
        return old(i, status) & awaited.get(status, same_cloud & (s.node[i] == seen_node[i]))

    if hasattr(s, "may_time_out"):
        new.replace_helper("may_time_out", has_read_all)

    if s.kuberay:

        @new.extend("start_ray")
        def not_in_place_of_a_draining_node(i: Instance) -> None:
            """A restarted container is a new node to Ray. Here it would be taken for the old one, and stay stopping."""
            require(is_not_seen_draining=(s.loop == Loop.REST) | (seen_node[i] != Node.DRAINING))

    new.remove("only_loops_move_rows")

    @new.always
    def snapshot_is_of_one_age() -> Expr:
        """The running and pending jobs in the snapshot do not exceed the total number of jobs (R4, R18)."""
        return seen_pending + count_(seen_node[i] == Node.BUSY for i in Instance) <= s.jobs

    if not (s.min_workers or s.largest_request):

        @new.step
        def queued_for_a_job_that_may_be() -> Expr:
            """No instance is queued when there is already one for every possible job, in any snapshot (R5, R18)."""
            return all_(implies(s.is_new(i), s.workers() < s.jobs) for i in Instance)

        new.excuse(queued_for_a_job_that_may_be, unless=s.jobs < s.max_workers)
    return new
