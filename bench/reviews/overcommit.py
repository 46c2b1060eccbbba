"""A reading of Volcano's proposal "Queue-scoped overcommit admission", as a variation of the bundled design.

It makes no claim about the code. Factors are in percent. One resource, no guarantees, no hierarchy. Jobs are enqueued between sessions.
"""

import gangproof
from model.language import all_, each, ite, min_, require, strong, sum_
from specs.volcano.design import design


def today(namespaces: int = 2, size: int = 3, minimum: int = 2, capacity: int = 4, factor: int = 120):
    """Only the global check of the overcommit plugin."""
    if factor < 100:
        raise ValueError("a factor is at least 1")
    new = gangproof.vary(design, namespaces=namespaces, size=size, minimum=minimum, capacity=capacity, quota_changes=0)
    s = new.state
    Phase = new.add_members(s.Phase, "PENDING")
    new.replace_write("submit", "phase", lambda: Phase.PENDING)

    @new.action
    def enqueue(q: s.Queue, n: s.Namespace, j: s.Job):
        require(s.session == s.Session.CLOSED, s.phase[q, n, j] == Phase.PENDING)
        admitted = sum_(
            s.bound[p, k, i] + ite(s.phase[p, k, i] == Phase.INQUEUE, s.least(p, k, i), 0)
            for p in s.Queue
            for k in s.Namespace
            for i in s.Job
        )
        require(global_check=100 * (admitted + s.least(q, n, j)) <= factor * capacity)
        s.phase[q, n, j] = Phase.INQUEUE

    @new.leads_to(fairness=[new.progress(), strong(each(s.finish)), strong(each(enqueue))])
    def every_job_is_admitted(q: s.Queue, n: s.Namespace, j: s.Job):
        """A job that fits the cluster is admitted, if running jobs finish."""
        return (s.phase[q, n, j] == Phase.PENDING) & (s.least(q, n, j) <= capacity), s.phase[q, n, j] == Phase.INQUEUE

    return new


def proposal(capacity: int = 4, deserved: int | tuple[int, ...] = 2, queue_factor: int = 150, **sizes):
    """Every queue has the annotation."""
    if (min(deserved) if isinstance(deserved, tuple) else deserved) < 1 or queue_factor < 100:
        raise ValueError("the webhook wants a positive deserved, and a factor of at least 1")
    new = gangproof.vary(today, capacity=capacity, **sizes)
    s = new.state
    share = new.constant("deserved_spec", s.Queue, deserved)

    def budget(q):
        return min_(100 * capacity, share[q] * queue_factor)

    def allocated(q):
        return sum_(s.bound[q, k, i] for k in s.Namespace for i in s.Job)

    def inqueue(q):
        return sum_(ite(s.phase[q, k, i] == s.Phase.INQUEUE, s.least(q, k, i), 0) for k in s.Namespace for i in s.Job)

    new.add_guard("enqueue", lambda q, n, j: 100 * (allocated(q) + inqueue(q) + s.least(q, n, j)) <= budget(q))

    @new.always
    def backlog_is_bounded():
        """The minimums of a queue's admitted jobs that wait stay within its budget."""
        return all_(100 * inqueue(q) <= budget(q) for q in s.Queue)

    return new
