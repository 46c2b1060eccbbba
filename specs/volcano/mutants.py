"""Mutants of the volcano spec: upstream bugs, and at least one fault for each property."""

from collections.abc import Callable
from typing import Final

from model.language import Expr, Ite, Machine, Quantified, Variation, all_, any_, implies, ite, require
from model.language.mutation import Body, disabled, drop_guard, rewritten, with_update, without_update
from specs.mutant import Faults, Mutant
from specs.volcano.design import Job, Namespace, Phase, Queue, Quota, Session
from specs.volcano.machine import volcano
from specs.volcano.parameters import Edition, Layout

_ENDS: Final = ("all_jobs_can_end", "every_submitted_job_ends")
_ONE_BY_ONE: Final = {"size": 2, "minimum": 1, "namespaces": 1}
"""A queue has its turn again before it has all that it deserves."""
_JobAction = Callable[[Queue, Namespace, Job], None]


def _dropped(m: Machine) -> _JobAction:
    s = Variation(m).state

    def discard(q: Queue, n: Namespace, j: Job) -> None:
        require(s.turn[q, n, j], s.placed(q, n, j) < s.goal(q, n, j), ~s.fits(q, n))
        s.tried[q, n, j] = True
        s.turn[q, n, j] = False

    return discard


def _one_turn_only(m: Machine) -> _JobAction:
    s = Variation(m).state

    def commit(q: Queue, n: Namespace, j: Job) -> None:
        require(s.turn[q, n, j], s.placed(q, n, j) == s.goal(q, n, j))
        s.bound[q, n, j] += s.tentative[q, n, j]
        s.tentative[q, n, j] = 0
        s.phase[q, n, j] = Phase.RUNNING
        s.tried[q, n, j] = True
        s.turn[q, n, j] = False

    return commit


def _overused_too(m: Machine) -> _JobAction:
    s = Variation(m).state

    def pop_job(q: Queue, n: Namespace, j: Job) -> None:
        require(s.session == Session.OPEN, ~s.someone_has_the_turn(), s.wants(q, n, j) & ~s.tried[q, n, j])
        require(s.queue_is_first(q), s.namespace_is_first(q, n), s.job_is_first(q, n, j))
        s.turn[q, n, j] = True

    return pop_job


def _queue_first(m: Machine) -> _JobAction:
    s = Variation(m).state

    def is_later(p: Queue, q: Queue) -> Expr:
        later = s.in_queue[q] * s.deserved(p) <= s.in_queue[p] * s.deserved(q)
        return implies(any_(s.has_candidate(p, k) for k in Namespace), later)

    def has_less(q: Queue, n: Namespace, k: Namespace) -> Expr:
        is_less = s.namespace_share(q, n) * s.weight[k] <= s.namespace_share(q, k) * s.weight[n]
        return implies(s.has_candidate(q, k), is_less)

    def pop_job(q: Queue, n: Namespace, j: Job) -> None:
        require(s.session == Session.OPEN, ~s.someone_has_the_turn(), s.is_candidate(q, n, j), s.job_is_first(q, n, j))
        require(all_(is_later(p, q) for p in Queue), all_(has_less(q, n, k) for k in Namespace))
        s.turn[q, n, j] = True

    return pop_job


def _seen_at_once(m: Machine) -> Callable[[Namespace, Quota], None]:
    s = Variation(m).state

    def change_quota(n: Namespace, k: Quota) -> None:
        require(s.quota_changes_left > 0)
        s.quota_changes_left.next = s.quota_changes_left - 1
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
        (drop_guard("allocate", "fits"),),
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
        (drop_guard("commit", "at_goal"),),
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
        (drop_guard("pop_job", "namespace_is_first"),),
    ),
    Mutant(
        "no_namespace_order_as_shipped",
        "the order of namespaces across all queues is ignored",
        "turns_follow_namespace_shares",
        volcano,
        (drop_guard("pop_job", "namespace_is_first"),),
        {"edition": Edition.SHIPPED},
    ),
    Mutant(
        "no_queue_order",
        "the order of queues is ignored",
        "turns_follow_queue_shares",
        volcano,
        (drop_guard("pop_job", "queue_is_first"),),
        _ONE_BY_ONE,
    ),
    Mutant(
        "no_queue_order_as_shipped",
        "the order of a namespace's queues is ignored",
        "turns_follow_queue_shares",
        volcano,
        (drop_guard("pop_job", "queue_is_first"),),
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
        (drop_guard("pop_job", "job_is_first"),),
        {"queues": 1, "jobs": 2},
    ),
    Mutant(
        "larger_job_goes_first",
        "V4: jobs that are all ready are popped regardless of their shares",
        "turns_follow_job_shares",
        volcano,
        (drop_guard("pop_job", "job_is_first"),),
        {"queues": 1, "namespaces": 1, "jobs": 2, "minimum": 1},
    ),
    Mutant(
        "turn_goes_on",
        "V4: a statement places more tasks after its job is ready",
        "turns_stop_at_readiness",
        volcano,
        (drop_guard("allocate", "below_goal"),),
        {"queues": 1, "capacity": 3},
    ),
    Mutant(
        "keeps_its_turn",
        "V6: a job that is ready keeps the turn, so the orders are not evaluated again",
        "a_ready_job_ends_its_turn",
        volcano,
        (without_update("commit", "turn"),),
        {"queues": 1},
    ),
    Mutant(
        "not_pushed_back",
        "V6: a job has one turn in a session, so its further tasks wait although they fit",
        "jobs_are_pushed_back_while_they_fit",
        volcano,
        (rewritten("commit", _one_turn_only, "commit takes the job out of the session"),),
        {"queues": 1},
    ),
    Mutant(
        "not_tried_again",
        "V4: a new session remembers which jobs did not fit",
        "every_session_tries_every_job",
        volcano,
        (without_update("open_session", "tried"),),
        {"queues": 1, "capacity": 3},
    ),
    Mutant(
        "two_turns",
        "V4: a job is popped while another has the turn",
        "one_job_at_a_time",
        volcano,
        (drop_guard("pop_job", "no_turn"),),
        {"queues": 1},
    ),
    Mutant(
        "stays_inqueue",
        "the PodGroup of a committed job keeps its phase",
        "jobs_with_tasks_are_running",
        volcano,
        (without_update("commit", "phase"),),
        {"queues": 1},
    ),
    Mutant(
        "weights_ignored",
        "V10: namespaces get their turns in any order, so the design's second table is missed",
        "shares_match_the_table",
        volcano,
        (drop_guard("pop_job", "namespace_is_first"),),
        {"layout": Layout.CASE2},
    ),
    Mutant(
        "broken_gang_waits_its_turn",
        "job order is ignored, including whether a gang has lost a task",
        "broken_gangs_come_first",
        volcano,
        (drop_guard("pop_job", "job_is_first"),),
        {"drains": 1, "size": 2, "capacity": 2, "queues": 1, "namespaces": 1, "jobs": 2, "repaired": True},
    ),
    Mutant(
        "removed_node_is_used",
        "a task is placed although the nodes that are left are full",
        "removed_nodes_are_not_used",
        volcano,
        (drop_guard("allocate", "fits"),),
        {"drains": 1, "size": 2, "capacity": 3, "queues": 1, "namespaces": 1, "jobs": 2},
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
        "quotas_not_watched",
        "V3: the cache does not follow the changes of a quota",
        "a_changed_quota_counts",
        volcano,
        (without_update("change_quota", "quota"),),
        {"quota_changes": 1, "queues": 1},
    ),
    Mutant(
        "closes_early",
        "a session closes although jobs may still be popped",
        "no_job_that_fits_is_left_out",
        volcano,
        (drop_guard("close_session", "no_candidate"),),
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
    s = Variation(m).state

    def choose_victim(q: Queue, n: Namespace, j: Job, k: Namespace, i: Job) -> None:
        require(s.preemptor[q, n, j], s.needs_more(q, n, j), ~s.has_place(q, n), k != n)
        require(
            s.bound[q, k, i] - s.evicted[k, i] > s.least(q, k, i), s.weighted_share(q, n, 0) < s.weighted_share(q, k, 0)
        )
        s.evicted[k, i] += 1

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
        "V8: a session closes although a namespace with the lower share has not looked for victims",
        "sessions_even_out_shares",
        disabled("pop_preemptor"),
        drop_guard("close_session", "no_preemptor"),
    ),
    _preemption(
        "needless_victim",
        "V8: a victim is chosen although the next task has room",
        "victims_are_those_of_both_plugins",
        drop_guard("choose_victim", "has_no_place"),
        parameters={**_PREEMPTS, "minimum": 2, "size": 5, "capacity": 6},
    ),
    _preemption(
        "preemptor_goes_on",
        "V8: a preemptor takes more places after it is ready",
        "preemptors_stop_at_readiness",
        drop_guard("take_place", "needs_more"),
        parameters={**_PREEMPTS, "size": 4, "capacity": 5, "memory": (1, 2), "memory_capacity": 6},
    ),
    _preemption(
        "gives_up_early",
        "V8: a preemptor gives up although it has a victim",
        "preemptors_give_up_last",
        drop_guard("discard_preemption", "no_victim"),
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
