"""The victims that the plugins offer to reclaim on a node, and their order.

Victims are the intersection of each plugin's choice among the node's candidates. Capacity takes a queue's candidates,
last job first, until the queue is down to its deserved share, so tasks that gang protects can use up its whole choice.
Among equal jobs the order depends on pod age, which the spec leaves open: a task *may* be a victim if it is one in some
order, and *must* be if it is one in all.
"""

from model.language import Expr, all_, implies, ite, sum_
from specs.volcano.reclaim.state import Job, Node, Queue, State


def can_spare(s: State, p: Queue, i: Job, n: Node) -> Expr:
    """Whether the job has a candidate on the node that the gang plugin, if enabled, allows."""
    is_there = s.staying(p, i, n) > 0
    return is_there & (s.ready(p, i) > s.minimum) if s.rules.gang else is_there


def _exceeds_without(s: State, p: Queue, units: Expr | int) -> Expr:
    return (s.allocated(p) - units) * s.queues > s.capacity


def may_be_given(s: State, p: Queue, i: Job, n: Node) -> Expr:
    """Whether capacity offers a task of the job, if the job comes first among its equals."""
    if s.jobs == 1 or s.room == 1:
        return ~s.deserves(p, 0)
    ahead = sum_(ite(s.comes_before(p, i, k), s.staying(p, k, n), 0) for k in Job)
    return _exceeds_without(s, p, s.units(p, ahead))


def must_be_given(s: State, p: Queue, i: Job, n: Node) -> Expr:
    """Whether capacity offers it even after the protected tasks of equal jobs."""
    if s.jobs == 1 or s.room == 1:
        return ~s.deserves(p, 0)

    def is_ahead(k: Job) -> Expr:
        return s.comes_before(p, i, k) | (~s.comes_before(p, k, i) & ~can_spare(s, p, k, n))

    return _exceeds_without(s, p, s.units(p, sum_(ite(is_ahead(k), s.staying(p, k, n), 0) for k in Job)))


def is_last_job(s: State, p: Queue, i: Job, n: Node) -> Expr:
    """Whether no job that comes after it in its queue can spare a task of the node."""
    return all_(implies(s.comes_before(p, i, k), ~can_spare(s, p, k, n)) for k in Job)


def is_last_queue(s: State, p: Queue, n: Node) -> Expr:
    """Whether no queue with a larger share must give a task of the node."""
    return all_(
        implies(s.allocated(r) > s.allocated(p), ~(can_spare(s, r, k, n) & must_be_given(s, r, k, n)))
        for r in Queue
        for k in Job
    )


def are_enough(s: State, q: Queue, n: Node) -> Expr:
    """ValidateVictims: whether a task of ``q`` fits once all victims are gone. Not needed if all tasks are equal."""

    def spare(p: Queue, i: Job) -> Expr:
        here, beyond = s.staying(p, i, n), s.ready(p, i) - s.minimum
        return ite(beyond <= 0, 0, ite(beyond < here, beyond, here)) if s.rules.gang else here

    def freed_by(nth: int) -> Expr:
        return sum_(
            ite((sum_(spare(p, i) for i in Job) > nth) & _exceeds_without(s, p, nth * s.width(p)), s.width(p), 0)
            for p in Queue
        )

    room = s.future_idle(n)
    for nth in range(min(s.room, s.jobs * s.size)):
        room = room + freed_by(nth)
    return room >= s.width(q)
