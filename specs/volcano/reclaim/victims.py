"""Which tasks of a node the plugins give to reclaim, and which of them goes first.

Each plugin chooses among all candidates of the node, and victims are what all of them chose. Capacity goes through a
queue's candidates, the last job first, until the queue would have no more than it deserves. So tasks that gang protects
can use up all that capacity gives. Among jobs that no plugin orders that depends on the age of their pods, which the
spec leaves open: a task *may be* a victim if it is one in some such order, and *must be* if it is one in all.
"""

from __future__ import annotations

from model.language import Expr, all_, implies, ite, sum_
from specs.volcano.reclaim.state import Job, Node, Queue, State


def can_spare(s: State, p: Queue, i: Job, n: Node) -> Expr:
    """Whether the job has a candidate on the node that gang gives, if it is asked."""
    is_there = s.staying(p, i, n) > 0
    return is_there & (s.ready(p, i) > s.minimum) if s.rules.gang else is_there


def _exceeds_without(s: State, p: Queue, units: Expr | int) -> Expr:
    return (s.allocated(p) - units) * s.queues > s.capacity


def may_be_given(s: State, p: Queue, i: Job, n: Node) -> Expr:
    """Whether capacity gives a task of the job, if that is the first of its equals."""
    if s.jobs == 1 or s.room == 1:
        return ~s.deserves(p, 0)
    ahead = sum_(ite(s.comes_before(p, i, k), s.staying(p, k, n), 0) for k in Job)
    return _exceeds_without(s, p, s.units(p, ahead))


def must_be_given(s: State, p: Queue, i: Job, n: Node) -> Expr:
    """Whether it does so even after the tasks of equal jobs that gang protects."""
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
    """ValidateVictims: whether a task of ``q`` would fit the node without all victims. Where all tasks are equally wide
    one victim is enough, and this need not be asked."""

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
