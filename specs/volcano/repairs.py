"""The repair that changes the design. The other findings are repaired by leaving out a variation of current.py."""

from collections.abc import Callable
from typing import cast

from model.language import Expr, Machine, Variation, ite
from specs.volcano.design import Job, Namespace, Queue


def broken_gangs_first(design: Machine) -> Machine:
    """A gang that has lost a task precedes all other jobs in JobOrder (volcano#5805)."""
    new = Variation(design)
    s = new.state

    def is_broken(q: Queue, n: Namespace, j: Job) -> Expr:
        return cast(Expr, (s.bound[q, n, j] > 0) & ~s.is_ready(q, n, j))

    @new.replace_helper("comes_before")
    def is_mended_first(q: Queue, k: Namespace, i: Job, n: Namespace, j: Job, old: Callable[..., Expr]) -> Expr:
        return ite(is_broken(q, k, i) == is_broken(q, n, j), old(q, k, i, n, j), is_broken(q, k, i))

    @new.replace_helper("are_peers")
    def have_both_started(q: Queue, n: Namespace, j: Job, k: Namespace, i: Job, old: Callable[..., Expr]) -> Expr:
        return cast(Expr, old(q, n, j, k, i) & ((s.bound[q, n, j] == 0) == (s.bound[q, k, i] == 0)))

    return new
