"""A reading of Volcano's hierarchical queues on the capacity plugin, with `ancestorReclaimLevel`.

The tree has two levels below the root, and one resource. Each job is one pod, runs for ever, and comes back when it is evicted.
A queue may reclaim while it is below what it deserves; a victim's queue must be above what it deserves.
From level 1 on, the parent of a victim in another branch must be above what it deserves, too.
"""

from __future__ import annotations

from model.language import Expr, Machine, Sort, any_, implies, in_order, ite, local, require, sum_


class Job(Sort):
    """A job of one pod."""


class Leaf(Sort):
    """A leaf queue."""


class Parent(Sort):
    """A child of the root."""


def ancestor_reclaim(
    request: tuple[int, ...] = (1, 1, 1, 1),
    queue: tuple[int, ...] = (0, 1, 2, 2),
    parent: tuple[int, ...] = (0, 0, 1),
    deserved: tuple[int, ...] = (1, 1, 1),
    parent_deserved: tuple[int, ...] = (2, 1),
    total: int = 3,
    level: int = 1,
) -> Machine:
    if any(r < 1 for r in request):
        raise ValueError("a job requests something")
    for p, amount in enumerate(parent_deserved):
        if sum(d for d, above in zip(deserved, parent, strict=True) if above == p) > amount:
            raise ValueError("the webhook refuses children that deserve more than their parent")
    if sum(parent_deserved) > total:
        raise ValueError("the root deserves the cluster")
    m = Machine("ancestor_reclaim")
    m.sort(Job, len(request), ordered=True)
    m.sort(Leaf, len(deserved))
    m.sort(Parent, len(parent_deserved))
    need = m.constant("request", Job, request)
    leaf_due = m.constant("deserved", Leaf, deserved)
    parent_due = m.constant("parent_deserved", Parent, parent_deserved)
    home = m.mapping("queue", Job, Leaf, queue)
    up = m.mapping("parent", Leaf, Parent, parent)
    runs = m.variable("runs", Job, bool, init=False)

    def in_leaf(q, stays) -> Expr:
        return sum_(ite(stays(k) & (home[k] == q), need[k], 0) for k in Job)

    def in_parent(p, stays) -> Expr:
        return sum_(ite(stays(k) & (up[home[k]] == p), need[k], 0) for k in Job)

    def fits(j, stays) -> Expr:
        return need[j] + sum_(ite(stays(k), need[k], 0) for k in Job) <= total

    def now(k) -> Expr:
        return runs[k]

    def may_take(j, v, stays) -> Expr:
        same_branch = up[home[v]] == up[home[j]]
        leaf_over = in_leaf(home[v], stays) > leaf_due[home[v]]
        parent_over = in_parent(up[home[v]], stays) > parent_due[up[home[v]]]
        return leaf_over & ((level == 0) | same_branch | parent_over)

    @m.action
    def allocate(j: Job) -> None:
        require(~runs[j], fits(j, now))
        runs[j] = True

    @m.action
    def reclaim(j: Job) -> None:
        """j evicts pods of other queues, those of its own branch first, and takes their room."""
        require(~runs[j], ~fits(j, now))
        require(below_deserved=in_leaf(home[j], now) < leaf_due[home[j]])
        goes = local(False, over=Job)

        def stays(k):
            return runs[k] & ~goes[k]

        for v in in_order(
            Job, key=lambda v: up[home[v]] != up[home[j]], where=lambda v: runs[v] & (home[v] != home[j])
        ):
            goes[v] = ~fits(j, stays) & may_take(j, v, stays)
        require(enough=fits(j, stays))
        for v in Job:
            runs[v] = (v == j) | stays(v)

    @m.terminal
    def settled() -> Expr:
        return ~m.any_enabled()

    @m.always
    def cluster_is_not_overfull() -> Expr:
        return sum_(ite(runs[k], need[k], 0) for k in Job) <= total

    @m.always
    def deserved_can_be_reclaimed() -> Expr:
        """Once all has settled, no job waits that its leaf deserves."""
        owed = any_(~runs[j] & (in_leaf(home[j], now) + need[j] <= leaf_due[home[j]]) for j in Job)
        return implies(~m.any_enabled(), ~owed)

    @m.finitely_often(fairness=[])
    def reclaim_stops():
        """Queues do not evict each other for ever."""
        return reclaim

    return m
