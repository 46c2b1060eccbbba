"""The slice of `volcano` that decides capacity and gangs.

A statement places a job's tasks one by one, and charges each at once. It is committed at minAvailable, or discarded.
"""

from model.language import Expr, Machine, Sort, after, all_, any_, implies, require, sum_
from specs._support.bundling import bundled
from specs._support.parameters import check_size
from specs.volcano.design import Queue


class Job(Sort):
    """The jobs of one queue, whatever their namespace, by number."""


@bundled
def volcano_slice(
    queues: int = 2, jobs: int = 2, size: int = 3, minimum: int = 2, capacity: int = 4, drains: int = 1
) -> Machine:
    """Volcano's statements, gangs and usage, for proofs about any number of queues and jobs.

    Each queue has ``jobs`` jobs of ``size`` tasks, of which ``minimum`` must run. The cluster holds ``capacity`` tasks,
    and ``drains`` tasks may be lost with their nodes. Raises ValueError for invalid sizes.
    """
    for name, value in (("queues", queues), ("jobs", jobs), ("size", size), ("capacity", capacity)):
        check_size(name, value)
    check_size("minimum", minimum, most=size)
    check_size("drains", drains, least=0)
    m = Machine("volcano_slice", doc="The part of Volcano's allocate action that decides capacity and gangs")
    m.sort(Queue, queues, symmetric=True)
    m.sort(Job, jobs, symmetric=True)
    count, units = range(size + 1), range(capacity + 1)
    turn = m.variable("turn", (Queue, Job), bool, init=False)
    bound = m.variable("bound", (Queue, Job), count, init=0)
    tentative = m.variable("tentative", (Queue, Job), count, init=0)
    in_queue = m.variable("in_queue", Queue, units, init=0)
    used = m.scalar("used", units, init=0)
    drained = m.scalar("drained", range(drains + 1), init=0)

    @m.action
    def pop_job(q: Queue, j: Job) -> None:
        """A statement begins for job j, if no other is open.

        Design rule: V4.
        """
        require(all_(~turn[p, i] for p in Queue for i in Job))
        turn[q, j] = True

    @m.action
    def allocate(q: Queue, j: Job) -> None:
        """The statement places another task, if the cluster has room.

        Design rule: V4.
        """
        require(turn[q, j], bound[q, j] + tentative[q, j] < size, used < capacity)
        tentative[q, j] += 1
        in_queue[q] += 1
        used.next += 1

    @m.action
    def commit(q: Queue, j: Job) -> None:
        """The job is ready, so the statement's tasks are bound.

        Design rule: V4.
        """
        require(turn[q, j], bound[q, j] + tentative[q, j] >= minimum)
        turn[q, j] = False
        bound[q, j] += tentative[q, j]
        tentative[q, j] = 0

    @m.action
    def discard(q: Queue, j: Job) -> None:
        """The statement is discarded.

        Design rule: V4.
        """
        require(turn[q, j])
        turn[q, j] = False
        in_queue[q] -= tentative[q, j]
        used.next -= tentative[q, j]
        tentative[q, j] = 0

    @m.action
    def finish(q: Queue, j: Job) -> None:
        """A job finishes with all its tasks.

        Design rule: V4.
        """
        require(bound[q, j] >= minimum)
        in_queue[q] -= bound[q, j]
        used.next -= bound[q, j]
        bound[q, j] = 0

    if drains:

        @m.action
        def drain_node(q: Queue, j: Job) -> None:
            """A node is removed, together with its task (volcano#5805)."""
            require(bound[q, j] > 0, drained < drains)
            bound[q, j] -= 1
            in_queue[q] -= 1
            used.next -= 1
            drained.next += 1

    @m.always
    def cluster_capacity() -> Expr:
        """Allocated units do not exceed the cluster's capacity.

        Design rule: V7.
        """
        return sum_(bound[q, j] + tentative[q, j] for q in Queue for j in Job) <= capacity

    @m.always
    def no_partial_gang_is_bound() -> Expr:
        """If any task of a job is bound, at least minAvailable are, except for drained tasks (volcano#2462).

        Design rule: V4.
        """
        return all_(implies(bound[q, j] > 0, bound[q, j] + drained >= minimum) for q in Queue for j in Job)

    @m.step
    def only_ready_jobs_are_committed() -> Expr:
        """Tasks of a job are bound only if at least minAvailable are then bound (volcano#2462).

        Design rule: V4.
        """
        return all_(
            implies(after(bound[q, j]) > bound[q, j], after(bound[q, j]) >= minimum) for q in Queue for j in Job
        )

    @m.always
    def statements_are_committed_or_discarded() -> Expr:
        """At most one job has the turn, and only that job has tentative tasks (volcano#268).

        Design rule: V4.
        """
        return all_(implies(~turn[q, j], tentative[q, j] == 0) for q in Queue for j in Job) & all_(
            implies(turn[q, j] & turn[p, i], (p == q) & (i == j))
            for q in Queue
            for j in Job
            for p in Queue
            for i in Job
        )

    @m.always
    def usage_is_conserved() -> Expr:
        """The usage that proportion records for a queue equals the sum over its jobs. The cluster's usage equals the
        sum over all queues, and over all jobs.

        Design rule: V7.
        """
        return (
            all_(in_queue[q] == sum_(bound[q, j] + tentative[q, j] for j in Job) for q in Queue)
            & (used == sum_(in_queue[q] for q in Queue))
            & (used == sum_(bound[q, j] + tentative[q, j] for q in Queue for j in Job))
        )

    @m.always
    def jobs_do_not_grow() -> Expr:
        """The placed tasks of a job do not exceed its size.

        Design rule: V4.
        """
        return all_(bound[q, j] + tentative[q, j] <= size for q in Queue for j in Job)

    @m.sometimes
    def a_whole_job_runs() -> Expr:
        """In some run, all tasks of a job are bound.

        Design rule: V4.
        """
        return any_(bound[q, j] == size for q in Queue for j in Job)

    m.main(no_partial_gang_is_bound, cluster_capacity)
    return m
