"""Properties and reachability checks of the volcano spec."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from model.language import Expr, Machine, after, all_, any_, each, implies, strong, sum_
from specs._released.support import reachable_if
from specs._released.volcano.classes import Edition, Job, Namespace, Phase, Queue, Session
from specs._released.volcano.parameters import Events
from specs._released.volcano.state import State


@dataclass(frozen=True)
class Life:
    """The actions that fairness names."""

    finish: Callable[..., Any]
    back: list[Callable[..., Any]]
    """The actions that restore capacity."""


def declare(m: Machine, s: State, events: Events, life: Life | None) -> None:
    """All properties."""
    _declare_resources(m, s)
    _declare_gangs(m, s)
    _declare_orders(m, s, events)
    if events.quota_changes:
        _declare_weights(m, s)
    with reachable_if(m, life is not None):
        _declare_work_conservation(m, s)
    _declare_progress(m, s, life)


def _declare_resources(m: Machine, s: State) -> None:
    @m.always
    def cluster_capacity() -> Expr:
        """Allocated units and memory do not exceed the cluster's capacity.

        Design rule: V7.
        """
        enough = s.used() <= s.scope.capacity
        return enough & (s.memory_used() <= s.scope.memory_capacity) if s.scope.memory_capacity else enough

    @m.always
    def usage_is_conserved() -> Expr:
        """The usage that proportion records for a queue, and drf for a namespace in it, equals the sum over their jobs.

        Design rule: V7.
        """
        return all_(
            (s.in_queue[q] == sum_(s.in_namespace[q, n] for n in Namespace))
            & all_(s.in_namespace[q, n] == sum_(s.placed(q, n, j) for j in Job) for n in Namespace)
            for q in Queue
        )

    @m.step
    def no_overused_queue_gets_more() -> Expr:
        """A queue that has its deserved share gets no turn. In the current edition, no queue gets a task beyond that
        share.

        Design rule: V10.
        """
        turns = all_(
            implies(after(s.turn[q, n, j]) & ~s.turn[q, n, j], ~s.is_overused(q))
            for q in Queue
            for n in Namespace
            for j in Job
        )
        if not s.is_today:
            return turns
        everyone = s.all_weights
        return turns & all_(
            implies(
                (s.session == Session.OPEN) & (after(s.in_queue[q]) > s.in_queue[q]),
                after(s.in_queue[q]) * everyone <= s.deserved(q),
            )
            for q in Queue
        )


def _declare_gangs(m: Machine, s: State) -> None:
    @m.step
    def no_partial_gang_is_bound() -> Expr:
        """Tasks of a job are bound only if at least minAvailable of its known pods are then bound (volcano#2462,
        volcano#6010).

        Design rule: V4.
        """
        return all_(
            implies(
                after(s.bound[q, n, j]) > s.bound[q, n, j],
                after(s.bound[q, n, j]) >= (s.minimum_of_pods(q, n, j)),
            )
            for q in Queue
            for n in Namespace
            for j in Job
        )

    @m.always
    def statements_are_committed_or_discarded() -> Expr:
        """Only the job that has the turn holds tentative or pipelined tasks. Every turn ends with its tasks bound or
        released (volcano#268, volcano#5044).

        Design rule: V4.
        """
        return all_(
            implies(~s.turn[q, n, j], s.placed(q, n, j) == s.bound[q, n, j])
            for q in Queue
            for n in Namespace
            for j in Job
        )

    @m.sometimes
    def a_job_gets_ready() -> Expr:
        """In some run, a job runs minAvailable tasks.

        Design rule: V4.
        """
        return any_(
            (s.phase[q, n, j] == Phase.RUNNING) & s.is_ready(q, n, j) for q in Queue for n in Namespace for j in Job
        )


def _declare_orders(m: Machine, s: State, events: Events) -> None:
    def gets_turn(q: Queue, n: Namespace, j: Job) -> Expr:
        return after(s.turn[q, n, j]) & ~s.turn[q, n, j]

    if s.edition is not Edition.CURRENT:
        shipped = s.edition is Edition.SHIPPED

        def may_be_next(q: Queue, k: Namespace) -> Expr:
            return any_(s.has_candidate(p, k) for p in Queue) if shipped else s.has_candidate(q, k)

        def has(q: Queue, n: Namespace) -> Expr:
            return sum_(s.bound_share(p, n) for p in Queue) if shipped else s.bound_share(q, n)

        @m.step
        def turns_follow_namespace_shares() -> Expr:
            """No namespace gets a turn while another namespace of the queue has an eligible job and a lower ratio of
            bound tasks to weight. The shipped edition compares namespaces across all queues.

            Design rules: V5, V6, V7, V11.
            """
            return all_(
                implies(
                    gets_turn(q, n, j) & may_be_next(q, k),
                    has(q, n) * s.weight[k] <= has(q, k) * s.weight[n],
                )
                for q in Queue
                for n in Namespace
                for j in Job
                for k in Namespace
            )

    with reachable_if(m, len(s.scope.sizes) > 1):

        @m.step
        def turns_follow_queue_shares() -> Expr:
            """No queue gets a turn while another queue has an eligible job and a smaller fraction of its deserved
            share. The shipped edition considers only jobs of the namespace that has the turn.

            Design rule: V10.
            """
            return all_(
                implies(gets_turn(q, n, j), s.queue_is_first(q, n)) for q in Queue for n in Namespace for j in Job
            )

    with reachable_if(m, s.scope.some_job_has_extras):

        @m.step
        def ready_jobs_come_last() -> Expr:
            """No ready job gets a turn while its namespace has an eligible job that is not ready.

            Design rule: V4.
            """
            return all_(
                implies(gets_turn(q, n, j) & s.is_ready(q, n, j), s.is_ready(q, n, i) | ~s.is_candidate(q, n, i))
                for q in Queue
                for n in Namespace
                for j in Job
                for i in Job
            )

    with reachable_if(m, events.drains > 0):

        @m.step
        def broken_gangs_come_first() -> Expr:
            """No job without bound tasks gets a turn while its namespace has an eligible gang that lost a task
            (volcano#5805)."""
            return all_(
                implies(
                    gets_turn(q, n, j) & (s.bound[q, n, j] == 0),
                    ~(s.is_broken(q, n, i) & s.is_candidate(q, n, i)),
                )
                for q in Queue
                for n in Namespace
                for j in Job
                for i in Job
            )


def _declare_weights(m: Machine, s: State) -> None:
    @m.always
    def weights_are_positive() -> Expr:
        """Every namespace has a weight of at least 1.

        Design rule: V1.
        """
        return all_(s.weight[n] >= 1 for n in Namespace)

    @m.step
    def the_highest_quota_counts() -> Expr:
        """A session opens with the highest weight among each namespace's quotas.

        Design rule: V2.
        """
        opens = (s.session != Session.OPEN) & (after(s.session) == Session.OPEN)
        return implies(opens, all_(after(s.weight[n]) == s.highest_quota(n) for n in Namespace))

    @m.step
    def a_session_keeps_its_weights() -> Expr:
        """Weights do not change during a session.

        Design rule: V3.
        """
        return implies(s.session == Session.OPEN, all_(after(s.weight[n]) == s.weight[n] for n in Namespace))


def _declare_work_conservation(m: Machine, s: State) -> None:
    @m.step
    def no_job_that_fits_is_left_out() -> Expr:
        """When a session closes, no waiting gang fits the free resources, unless its queue is overused (volcano#5044).

        Design rule: V4.
        """
        closes = (s.session == Session.OPEN) & (after(s.session) != Session.OPEN)
        return implies(
            closes,
            all_(
                implies(s.wants(q, n, j) & ~s.is_overused(q) & ~s.is_ready(q, n, j), ~s.gang_fits(q, n, j))
                for q in Queue
                for n in Namespace
                for j in Job
            ),
        )


def _declare_progress(m: Machine, s: State, life: Life | None) -> None:
    if life is None:

        @m.terminal
        def session_is_over() -> Expr:
            """The only session has closed.

            Design rule: V10.
            """
            return s.session == Session.OVER

        @m.eventually(fairness=[m.progress()])
        def the_session_ends() -> Expr:
            """The session eventually closes. The spec's README lists the resulting shares for the design's three cases.

            Design rule: V10.
            """
            return s.session == Session.OVER

        return

    @m.terminal
    def all_done() -> Expr:
        """Every job has finished.

        Design rule: V4.
        """
        return all_(s.phase[q, n, j] == Phase.DONE for q in Queue for n in Namespace for j in Job)

    @m.possible
    def all_jobs_can_end() -> Expr:
        """From every reachable state, all jobs can still finish.

        Design rule: V4.
        """
        return all_(s.phase[q, n, j] == Phase.DONE for q in Queue for n in Namespace for j in Job)

    fairness = [m.progress(), strong(each(life.finish))]
    fairness.extend(strong(action) for action in life.back)

    @m.leads_to(fairness=fairness)
    def every_submitted_job_ends(q: Queue, n: Namespace, j: Job) -> tuple[Expr, Expr]:
        """Every submitted job eventually runs and finishes, assuming that the scheduler keeps running, ready jobs
        finish and removed nodes return.

        Design rule: V4.
        """
        return s.phase[q, n, j] == Phase.INQUEUE, s.phase[q, n, j] == Phase.DONE
