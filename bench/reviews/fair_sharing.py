"""A reading of Kueue's KEP-1714 (March 2026): fair sharing by preemption in a tree of two levels. Jobs never end."""

from __future__ import annotations

from model.language import (
    Expr,
    Machine,
    Sort,
    after,
    all_,
    any_,
    argmax,
    dominant,
    implies,
    in_order,
    is_argmin,
    ite,
    let,
    local,
    max_,
    require,
    share,
    sum_,
    when,
)


class Job(Sort):
    """A workload; older ones come first."""


class Queue(Sort):
    """A ClusterQueue."""


class Cohort(Sort):
    """A cohort directly below the root."""


def fair_sharing(
    cohorts: int = 2,
    cohort: tuple[int, ...] = (0, 0, 1),
    queue: tuple[int, ...] = (0, 1, 2, 2),
    cpu: int | tuple[int, ...] = 1,
    gpu: int | tuple[int, ...] = 0,
    priority: int | tuple[int, ...] = 0,
    cpu_quota: int | tuple[int, ...] = (1, 0, 1),
    gpu_quota: int | tuple[int, ...] = 0,
    queue_weight: int | tuple[int, ...] = 1,
    cohort_weight: int | tuple[int, ...] = 1,
) -> Machine:
    """`cohort` gives the cohort of each queue, and `queue` the queue of each job."""
    m = Machine("fair_sharing")
    m.sort(Job, len(queue), ordered=True)
    m.sort(Queue, len(cohort))
    m.sort(Cohort, cohorts)
    home, parent = m.mapping("home", Job, Queue, queue), m.mapping("parent", Queue, Cohort, cohort)
    rank = m.constant("rank", Job, priority)
    weight_q, weight_c = m.constant("weight_q", Queue, queue_weight), m.constant("weight_c", Cohort, cohort_weight)
    resources = [
        (m.constant("cpus", Job, cpu), m.constant("nominal_cpus", Queue, cpu_quota)),
        (m.constant("gpus", Job, gpu), m.constant("nominal_gpus", Queue, gpu_quota)),
    ]
    arrived = m.variable("arrived", Job, bool, init=False)
    runs = m.variable("runs", Job, bool, init=False)

    # `on` says which jobs count as running, and `inside` which queues belong to a subtree.
    def excess(on, inside, need, nominal):
        return sum_(ite(on(k) & inside(home[k]), need[k], 0) for k in Job) - sum_(
            ite(inside(q), nominal[q], 0) for q in Queue
        )

    def borrows(on, inside):
        return any_([excess(on, inside, need, nominal) > 0 for need, nominal in resources])

    def value(on, inside):
        return dominant(
            [
                share(max_(0, excess(on, inside, need, nominal)), sum_(nominal[q] for q in Queue))
                for need, nominal in resources
            ]
        )

    def in_queue(j):
        return lambda q: q == home[j]

    def in_cohort(j):
        return lambda q: parent[q] == parent[home[j]]

    def queue_share(on, j):
        return value(on, in_queue(j)) / weight_q[home[j]]

    def cohort_share(on, j):
        return value(on, in_cohort(j)) / weight_c[parent[home[j]]]

    def siblings(j, k):
        return parent[home[j]] == parent[home[k]]

    def running(k):
        return runs[k]

    def plus(on, j):
        return lambda k: on(k) | (k == j)

    def minus(on, j):
        return lambda k: on(k) & (k != j)

    def fits(on, j):
        return ~borrows(plus(on, j), lambda q: True)

    def can_start(j):
        return arrived[j] & ~runs[j] & fits(running, j)

    @m.action
    def arrive(j: Job):
        require(~arrived[j])
        arrived[j] = True

    def is_head(j):
        return is_argmin(j, lambda k: (-rank[k], k), where=lambda k: can_start(k) & (home[k] == home[j]))

    def wins_cohort(j):
        return is_argmin(
            j, lambda k: (queue_share(plus(running, k), k), -rank[k], k), where=lambda k: is_head(k) & siblings(j, k)
        )

    @m.action
    def admit(j: Job):
        """Of the jobs that fit, the one that leaves the lowest share at each level goes first."""
        require(is_argmin(j, lambda k: (cohort_share(plus(running, k), k), -rank[k], k), where=wins_cohort))
        runs[j] = True

    def is_greedy(theirs, mine):
        """Rule S2-b."""
        return theirs > mine

    @m.action
    def preempt(w: Job):
        require(arrived[w], ~runs[w], all_(~can_start(j) for j in Job))
        goes = local(False, over=Job)

        def stays(k):
            return runs[k] & ~goes[k]

        def rule(z, share_of, inside):
            """Whether S1 or S2-a allows z as a victim, and whether S2-b does."""
            mine = share_of(plus(stays, w), w)
            return ~borrows(plus(stays, w), inside(w)) | (share_of(minus(stays, z), z) >= mine), is_greedy(
                share_of(stays, z), mine
            )

        def allowed(z, n):
            near, far = rule(z, queue_share, in_queue)[n], rule(z, cohort_share, in_cohort)[n]
            return (
                stays(z)
                & (home[z] != home[w])
                & borrows(stays, in_queue(z))
                & ite(siblings(w, z), near, far & borrows(stays, in_cohort(z)))
            )

        for _ in in_order(range(len(queue) - 1)):
            z = let(
                argmax(
                    Job,
                    lambda z: (
                        allowed(z, 0),
                        cohort_share(stays, z),
                        queue_share(stays, z),
                        -rank[z],
                        -resources[0][0][z],
                    ),
                    where=lambda z: allowed(z, 0) | allowed(z, 1),
                )
            )
            with when(~z.is_none() & ~fits(stays, w)):
                goes[z] = True
        require(fits(stays, w))
        for z in in_order(Job, where=lambda z: goes[z]):
            goes[z] = ~fits(plus(stays, z), w)
        for z in Job:
            runs[z] = stays(z)

    @m.finitely_often(fairness=[])
    def preemption_stops():
        """Imbalances are resolved: without new jobs, preemption comes to an end."""
        return preempt

    @m.step
    def nominal_quota_is_safe() -> Expr:
        """No job is preempted from a queue within its nominal quota."""
        return all_(implies(runs[j] & ~after(runs[j]), borrows(running, in_queue(j))) for j in Job)

    @m.always
    def nominal_quota_is_given() -> Expr:
        """At rest, no job waits that fits the nominal quota of its queue."""
        rest = ~m.any_enabled(but=(arrive,))
        return all_(implies(rest & arrived[j] & ~runs[j], borrows(plus(running, j), in_queue(j))) for j in Job)

    @m.terminal
    def settled() -> Expr:
        return ~m.any_enabled()

    m.main(preemption_stops, nominal_quota_is_safe, nominal_quota_is_given)
    return m
