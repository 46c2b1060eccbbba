"""Namespace fair share as Volcano released it in 2019, as a variation of the design."""

from model.language import Expr, Machine, Variation, all_, any_, implies, sum_
from specs.volcano.design import Job, Namespace, Queue


def shipped(design: Machine) -> Machine:
    """The namespace is chosen first, by one share across all queues, and then one of its queues."""
    new = Variation(design)
    s = new.state
    new.replace_helper("namespace_share", lambda n, old: sum_(old(p, n) for p in Queue))

    @new.replace_helper("namespace_is_first")
    def is_first_in_the_cluster(q: Queue, n: Namespace) -> Expr:
        return all_(implies(any_(s.has_candidate(p, k) for p in Queue), s.uses_no_more(q, n, k)) for k in Namespace)

    def is_first_in_its_namespace(q: Queue, n: Namespace) -> Expr:
        return all_(implies(s.has_candidate(p, n), s.is_no_fuller(q, p)) for p in Queue)

    new.replace_guard("pop_job", "queue_is_first", is_first_in_its_namespace)

    # The properties of the two orders, and those of preemption, follow.
    new.replace_helper("running_share", lambda n, old: sum_(old(p, n) for p in Queue))
    new.replace_helper("namespace_competes", lambda k, old: any_(old(p, k) for p in Queue))
    new.replace_helper("queue_competes", lambda p, n: any_(s.is_eligible(p, n, i) for i in Job))
    return new
