"""Preemption between the namespaces and jobs of one queue (V8), which follows allocate in a session.

The design does not say when shares are measured. As in the released DRF plugin, they are compared as they will be after
the eviction. Victims leave at once; `specs.volcano.reclaim` models the time that they take.
"""

from __future__ import annotations

from model.language import Expr, Machine, Share, after, all_, any_, implies, ite, let, require, share, sum_
from specs._released.volcano.classes import Job, Namespace, Phase, Queue, Session
from specs._released.volcano.state import State


class Preemption:
    """The open statement: its ``preemptor`` has ``gained`` places, and the ``evicted`` tasks will leave at its commit.

    ``gave_up``: the job has found too few victims since the last commit.
    """

    def __init__(self, m: Machine, s: State) -> None:
        self._s, where = s, (Queue, Namespace, Job)
        self.preemptor = m.variable("preemptor", where, bool, init=False)
        self.gave_up = m.variable("gave_up", where, bool, init=False)
        self.evicted = m.variable("evicted", (Namespace, Job), s.bound.domain, init=0)
        self.gained = m.scalar("gained", s.bound.domain, init=0)

    def may_try(self, q: Queue, n: Namespace, j: Job) -> Expr:
        """Whether the job has pending tasks, and has not given up."""
        return self._s.wants(q, n, j) & ~self.gave_up[q, n, j]

    def needs_more(self, q: Queue, n: Namespace, j: Job) -> Expr:
        """Whether the statement has yet to make the job ready, or to place one more task of a ready job."""
        return self._s.bound[q, n, j] + self.gained < self._s.goal(q, n, j)

    def lost_by(self, n: Namespace) -> Expr:
        """The namespace's evicted tasks."""
        return sum_(self.evicted[n, j] for j in Job)

    def has_place(self, q: Queue, n: Namespace) -> Expr:
        """Whether another task fits once the victims are gone. An overused queue may not grow."""
        s = self._s
        growth = self.gained + 1 - sum_(self.lost_by(k) for k in Namespace)
        taken = s.used() + s.down if s.drains else s.used()
        fits = (taken + growth <= s.scope.capacity) & ((growth <= 0) | ~s.is_overused(q))
        if not s.scope.memory_capacity:
            return fits
        freed = sum_(self.lost_by(k) * s.memory[k] for k in Namespace)
        return fits & (s.memory_used() - freed + (self.gained + 1) * s.memory[n] <= s.scope.memory_capacity)

    def weighted_share(self, q: Queue, n: Namespace, more: Expr | int) -> Share:
        """The namespace's share with ``more`` tasks, divided by its weight."""
        s = self._s
        return share(s.share(q, n) + more * s.dominant[n], s.weight[n])

    def drf_allows(self, q: Queue, n: Namespace, j: Job, k: Namespace, i: Job) -> Expr:
        """Whether job j of n may evict from job i of k, by their shares after the eviction."""
        s = self._s
        mine = self.weighted_share(q, n, self.gained + 1 - self.lost_by(n))
        theirs = self.weighted_share(q, k, -1 - self.lost_by(k))
        my_job = (s.bound[q, n, j] + self.gained + 1) * s.dominant[n]
        their_job = (s.bound[q, k, i] - self.evicted[k, i] - 1) * s.dominant[k]
        return ite((k == n) | (mine == theirs), my_job <= their_job, mine < theirs)

    def is_over(self) -> Expr:
        """Whether every job with pending tasks has given up."""
        return all_(~self.may_try(q, n, j) for q in Queue for n in Namespace for j in Job)

    def let_all_try(self) -> None:
        """Forget who gave up."""
        for q in Queue:
            for n in Namespace:
                for j in Job:
                    self.gave_up[q, n, j] = False

    def end_statement(self, q: Queue, n: Namespace, j: Job) -> None:
        """Clear the statement."""
        self.preemptor[q, n, j] = False
        self.gained.next = 0
        for k in Namespace:
            for i in Job:
                self.evicted[k, i] = 0


def declare_preemption(m: Machine, s: State, p: Preemption) -> None:
    """Declare the steps of the preempt action."""

    @m.action
    def pop_preemptor(q: Queue, n: Namespace, j: Job) -> None:
        """Allocate has finished, and a statement begins for a job that still has pending tasks.

        Design rule: V8.
        """
        require(s.session == Session.OPEN, ~s.someone_has_the_turn(), p.may_try(q, n, j))
        require(~any_(s.is_candidate(r, k, i) | p.preemptor[r, k, i] for r in Queue for k in Namespace for i in Job))
        p.preemptor[q, n, j] = True

    @m.action
    def choose_victim(q: Queue, n: Namespace, j: Job, k: Namespace, i: Job) -> None:
        """The next task does not fit, so a task of another job in the queue is chosen. The namespace with the lower
        weighted share may preempt, and job shares decide a tie. The victim's job keeps minAvailable tasks.

        Design rules: V8, V9.
        """
        left = let(s.bound[q, k, i] - p.evicted[k, i])
        require(p.preemptor[q, n, j], p.needs_more(q, n, j), ~p.has_place(q, n), (k != n) | (i != j), left > 0)
        require(gang_allows=left > s.least(q, k, i), drf_allows=p.drf_allows(q, n, j, k, i))
        p.evicted[k, i] += 1

    @m.action
    def take_place(q: Queue, n: Namespace, j: Job) -> None:
        """A task of the preemptor takes room that is free, or that the victims will leave.

        Design rule: V8.
        """
        require(p.preemptor[q, n, j], p.needs_more(q, n, j), p.has_place(q, n))
        p.gained.next += 1

    @m.action
    def commit_preemption(q: Queue, n: Namespace, j: Job) -> None:
        """The preemptor is ready. Its tasks are bound, and the victims are pending again.

        Design rule: V8.
        """
        require(p.preemptor[q, n, j], ~p.needs_more(q, n, j))
        s.in_queue[q] += p.gained - sum_(p.lost_by(k) for k in Namespace)
        for k in Namespace:
            added = let(ite(k == n, p.gained, 0))
            s.in_namespace[q, k] += added - p.lost_by(k)
            for i in Job:
                s.bound[q, k, i] += ite(i == j, added, 0) - p.evicted[k, i]
        s.phase[q, n, j] = Phase.RUNNING
        p.let_all_try()
        p.end_statement(q, n, j)

    @m.action
    def discard_preemption(q: Queue, n: Namespace, j: Job) -> None:
        """There are too few victims, so none is evicted.

        Design rule: V8.
        """
        require(p.preemptor[q, n, j], p.needs_more(q, n, j), ~p.has_place(q, n), ~m.enabled(choose_victim))
        p.gave_up[q, n, j] = True
        p.end_statement(q, n, j)


def declare_preemption_properties(m: Machine, s: State, p: Preemption) -> None:
    """Declare who may lose tasks, and that the shares even out."""

    def loses(q: Queue, k: Namespace, i: Job) -> Expr:
        return (s.session == Session.OPEN) & (after(s.bound[q, k, i]) < s.bound[q, k, i])

    def stays_ahead(q: Queue, n: Namespace, j: Job, k: Namespace, i: Job) -> Expr:
        by_namespace = p.weighted_share(q, n, 0) < share(after(s.share(q, k)), s.weight[k])
        return ite(k == n, s.bound[q, n, j] < after(s.bound[q, k, i]), by_namespace)

    @m.step
    def preemption_follows_shares() -> Expr:
        """A namespace that loses tasks keeps a higher weighted share than the preemptor's had. Within one namespace,
        the same is true of the two jobs.

        Design rule: V8.
        """
        return all_(
            implies(p.preemptor[q, n, j] & loses(q, k, i), stays_ahead(q, n, j, k, i))
            for q in Queue
            for n in Namespace
            for j in Job
            for k in Namespace
            for i in Job
        )

    @m.step
    def victims_keep_their_gang() -> Expr:
        """A job that loses tasks to a preemptor keeps minAvailable.

        Design rule: V9.
        """
        return all_(implies(loses(q, k, i), after(s.is_ready(q, k, i))) for q in Queue for k in Namespace for i in Job)

    def could_take(q: Queue, n: Namespace, j: Job, k: Namespace, i: Job) -> Expr:
        lacks_one = s.wants(q, n, j) & (s.goal(q, n, j) == s.bound[q, n, j] + 1)
        has_spare = (s.bound[q, k, i] > s.least(q, k, i)) & (s.memory[k] >= s.memory[n])
        return lacks_one & has_spare & (p.weighted_share(q, n, 1) < p.weighted_share(q, k, -1))

    @m.step
    def sessions_even_out_shares() -> Expr:
        """When a session closes, no job waits for one task while another namespace could spare one that is as large
        and still have the higher weighted share.

        Design rule: V8.
        """
        return implies(
            (s.session == Session.OPEN) & (after(s.session) != Session.OPEN),
            ~any_(
                could_take(q, n, j, k, i) for q in Queue for n in Namespace for j in Job for k in Namespace for i in Job
            ),
        )

    @m.leads_to(fairness=[m.progress()])
    def preemption_ends() -> tuple[Expr, Expr]:
        """Every session closes: jobs do not preempt each other forever.

        Design rule: V8.
        """
        return s.session == Session.OPEN, s.session != Session.OPEN
