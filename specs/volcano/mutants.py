"""Mutants of the volcano spec: upstream bugs, and at least one fault for each property."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from model.language import Expr, Ite, Machine, Quantified, all_, any_, implies, ite, require
from model.language.mutation import Body, disabled, drop_guard, rewritten, with_update, without_update
from specs.mutant import Faults, Mutant
from specs.volcano.machine import volcano
from specs.volcano.parameters import Edition, Layout
from specs.volcano.preemption import Preemption
from specs.volcano.state import Job, Namespace, Queue, Quota, Session, State

_ENDS: Final = ("all_jobs_can_end", "every_submitted_job_ends")
_ONE_BY_ONE: Final = {"size": 2, "minimum": 1, "namespaces": 1}
"""A queue has its turn again before it has all that it deserves."""
"""Text that occurs only in the guard on queue order."""
_JobAction = Callable[[Queue, Namespace, Job], None]


def _dropped(m: Machine) -> _JobAction:
    s = m.attached(State)

    def discard(q: Queue, n: Namespace, j: Job) -> None:
        require(s.turn[q, n, j], s.placed(q, n, j) < s.goal(q, n, j), ~s.fits(q, n))
        s.tried[q, n, j] = True
        s.turn[q, n, j] = False

    return discard


def _overused_too(m: Machine) -> _JobAction:
    s = m.attached(State)

    def pop_job(q: Queue, n: Namespace, j: Job) -> None:
        require(s.session == Session.OPEN, ~s.someone_has_the_turn(), s.wants(q, n, j) & ~s.tried[q, n, j])
        require(s.queue_is_first(q, n), s.namespace_is_first(q, n), s.job_is_first(q, n, j))
        s.turn[q, n, j] = True

    return pop_job


def _queue_first(m: Machine) -> _JobAction:
    s = m.attached(State)

    def is_later(p: Queue, q: Queue) -> Expr:
        later = s.in_queue[q] * s.deserved(p) <= s.in_queue[p] * s.deserved(q)
        return implies(any_(s.has_candidate(p, k) for k in Namespace), later)

    def has_less(q: Queue, n: Namespace, k: Namespace) -> Expr:
        return implies(s.has_candidate(q, k), s.share(q, n) * s.weight[k] <= s.share(q, k) * s.weight[n])

    def pop_job(q: Queue, n: Namespace, j: Job) -> None:
        require(s.session == Session.OPEN, ~s.someone_has_the_turn(), s.is_candidate(q, n, j), s.job_is_first(q, n, j))
        require(all_(is_later(p, q) for p in Queue), all_(has_less(q, n, k) for k in Namespace))
        s.turn[q, n, j] = True

    return pop_job


def _seen_at_once(m: Machine) -> Callable[[Namespace, Quota], None]:
    s = m.attached(State)

    def change_quota(n: Namespace, k: Quota) -> None:
        require(s.left["quota_changes"] > 0)
        s.left["quota_changes"].next = s.left["quota_changes"] - 1
        s.quota[n, k] = 2
        s.weight[n] = 2

    return change_quota


def _without_default(value: Expr) -> Expr:
    """Drop the default of 1 from the highest quota."""
    assert isinstance(value, Ite)
    return value.otherwise


def _lowest(value: Expr) -> Expr:
    """Use the lowest quota instead of the highest."""
    assert isinstance(value, Ite)
    highest = value.otherwise
    assert isinstance(highest, Quantified)
    lowest = Quantified("min", highest.symbols, highest.body)
    return ite(lowest <= 1, 1, lowest)


_REPORTS = (
    Mutant(
        "statement_dropped",
        "a job that does not fit keeps its statement's resources for the rest of the session",
        "statements_are_committed_or_discarded",
        volcano,
        (rewritten("discard", _dropped, "discard does not undo the statement"),),
        {"capacity": 3},
        report="volcano#268",
    ),
)

_SEEDED = (
    Mutant(
        "no_room_looked_at",
        "a task is placed although the cluster is full",
        "cluster_capacity",
        volcano,
        (drop_guard("allocate", "s.fits(q, n)"),),
        {"capacity": 3, "size": 2},
    ),
    Mutant(
        "usage_not_given_back",
        "a discarded statement still counts for its queue",
        "usage_is_conserved",
        volcano,
        (without_update("discard", "in_queue"),),
    ),
    Mutant(
        "overused_queue_popped",
        "overused queues are not skipped",
        "no_overused_queue_gets_more",
        volcano,
        (rewritten("pop_job", _overused_too, "any job may be popped"),),
    ),
    Mutant(
        "commits_early",
        "a statement is committed before the job is ready",
        "no_partial_gang_is_bound",
        volcano,
        (drop_guard("commit", "s.placed(q, n, j) == s.goal(q, n, j)"),),
        consequences=_ENDS,
    ),
    Mutant(
        "never_committed",
        "no statement is committed",
        "a_job_gets_ready",
        volcano,
        (disabled("commit"),),
        consequences=(*_ENDS, "deadlock_free"),
    ),
    Mutant(
        "no_namespace_order",
        "the order of namespaces is ignored",
        "turns_follow_namespace_shares",
        volcano,
        (drop_guard("pop_job", "s.namespace_is_first(q, n)"),),
    ),
    Mutant(
        "no_namespace_order_as_shipped",
        "the order of namespaces across all queues is ignored",
        "turns_follow_namespace_shares",
        volcano,
        (drop_guard("pop_job", "s.namespace_is_first(q, n)"),),
        {"edition": Edition.SHIPPED},
    ),
    Mutant(
        "no_queue_order",
        "the order of queues is ignored",
        "turns_follow_queue_shares",
        volcano,
        (drop_guard("pop_job", "s.queue_is_first(q, n)"),),
        _ONE_BY_ONE,
    ),
    Mutant(
        "no_queue_order_as_shipped",
        "the order of a namespace's queues is ignored",
        "turns_follow_queue_shares",
        volcano,
        (drop_guard("pop_job", "s.queue_is_first(q, n)"),),
        {"edition": Edition.SHIPPED, **_ONE_BY_ONE},
    ),
    Mutant(
        "queue_before_namespace",
        "as released, the queue is chosen first, then the namespace by its share across all queues",
        "turns_follow_namespace_shares",
        volcano,
        (rewritten("pop_job", _queue_first, "pop_job chooses the queue first, then the namespace"),),
        {"edition": Edition.SHIPPED, "size": 2, "minimum": 1},
    ),
    Mutant(
        "tried_for_ever",
        "V4: a job that did not fit in one session is never retried",
        "every_submitted_job_ends",
        volcano,
        (without_update("open_session", "tried"),),
        consequences=("all_jobs_can_end", "no_job_that_fits_is_left_out"),
    ),
    Mutant(
        "no_job_order",
        "jobs are popped in any order",
        "ready_jobs_come_last",
        volcano,
        (drop_guard("pop_job", "s.job_is_first(q, n, j)"),),
        {"queues": 1, "jobs": 2},
    ),
    Mutant(
        "broken_gang_waits_its_turn",
        "job order is ignored, including whether a gang has lost a task",
        "broken_gangs_come_first",
        volcano,
        (drop_guard("pop_job", "s.job_is_first(q, n, j)"),),
        {"drains": 1, "size": 2, "capacity": 2, "queues": 1, "namespaces": 1, "jobs": 2, "repaired": True},
    ),
    Mutant(
        "no_default_weight",
        "a namespace without a valid quota has weight 0",
        "weights_are_positive",
        volcano,
        (with_update("open_session", "weight", _without_default),),
        {"quota_changes": 1, "queues": 1},
        consequences=("the_highest_quota_counts",),
    ),
    Mutant(
        "lowest_quota",
        "the lowest weight counts",
        "the_highest_quota_counts",
        volcano,
        (with_update("open_session", "weight", _lowest),),
        {"quota_changes": 1, "queues": 1},
    ),
    Mutant(
        "weights_change_in_session",
        "an open session sees a quota at once",
        "a_session_keeps_its_weights",
        volcano,
        (rewritten("change_quota", _seen_at_once, "change_quota also writes the session's weight"),),
        {"quota_changes": 1, "queues": 1},
    ),
    Mutant(
        "closes_early",
        "a session closes although jobs may still be popped",
        "no_job_that_fits_is_left_out",
        volcano,
        (drop_guard("close_session", "is_candidate"),),
        consequences=("every_submitted_job_ends",),
    ),
    Mutant(
        "never_finished",
        "running jobs never end",
        "all_jobs_can_end",
        volcano,
        (disabled("finish"),),
        consequences=("every_submitted_job_ends",),
    ),
    Mutant(
        "never_closed",
        "a session does not close",
        "the_session_ends",
        volcano,
        (disabled("close_session"),),
        {"layout": Layout.EXAMPLE},
        consequences=("deadlock_free",),
    ),
)


def _by_present_shares(m: Machine) -> Body:
    s, p = m.attached(State), m.attached(Preemption)

    def choose_victim(q: Queue, n: Namespace, j: Job, k: Namespace, i: Job) -> None:
        require(p.preemptor[q, n, j], p.needs_more(q, n, j), ~p.has_place(q, n), k != n)
        require(
            s.bound[q, k, i] - p.evicted[k, i] > s.least(q, k, i), p.weighted_share(q, n, 0) < p.weighted_share(q, k, 0)
        )
        p.evicted[k, i] += 1

    return choose_victim


_PREEMPTS: Final = {"preempt": True, "queues": 1, "minimum": 1, "capacity": 3}
_preemption: Final = Faults(volcano, _PREEMPTS)

_PREEMPTION: Final = (
    _preemption(
        "any_namespace_preempts",
        "V8: shares are ignored when a victim is chosen",
        "preemption_follows_shares",
        drop_guard("choose_victim", "drf_allows"),
    ),
    _preemption(
        "shares_before_the_eviction",
        "V8: shares are compared before the eviction, so two namespaces take one unit from each other forever",
        "preemption_ends",
        rewritten("choose_victim", _by_present_shares, "choose_victim compares the present shares"),
    ),
    _preemption(
        "nobody_preempts",
        "V8: a namespace with the lower share finds no victim",
        "sessions_even_out_shares",
        disabled("choose_victim"),
    ),
    _preemption(
        "drf_overrules_gang",
        "V9: a victim of DRF is evicted although the gang plugin protects it",
        "victims_keep_their_gang",
        drop_guard("choose_victim", "gang_allows"),
        parameters={**_PREEMPTS, "namespaces": 3, "size": (1, 1, 4), "minimum": 3, "capacity": 4},
    ),
)

MUTANTS = (*_REPORTS, *_SEEDED, *_PREEMPTION)
