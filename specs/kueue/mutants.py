"""Mutants of the kueue spec: upstream bugs, and at least one fault for each property."""

from typing import Final

from model.language import Expr, Machine, all_, any_, implies, require
from model.language.mutation import (
    Body,
    disabled,
    drop_guard,
    replace_guard,
    rewritten,
    without_update,
)
from specs.kueue.machine import kueue
from specs.kueue.shares import Cohort, Queue, Stage, Workload
from specs.mutant import Faults

_OLDER_HEAD: Final = {"nominal": (3, 3), "queue": (1, 0, 0, 0), "size": (6, 6, 3, 1), "priority": (0, 0, 0, 0)}
_THREE: Final = {"nominal": (3, 3), "queue": (0, 1, 1), "size": (5, 6, 6), "priority": (0, 0, 0)}
_WITHIN_NOMINAL: Final = {"nominal": (2, 2), "queue": (0, 0, 1), "size": (2, 2, 2), "priority": (0, 0, 0)}
_WEIGHTLESS: Final = {
    "nominal": (0, 0, 2),
    "weight": (0, 0, 1),
    "queue": (0, 1),
    "size": (2, 2),
    "priority": (0, 0),
}
_MORE_IMPORTANT: Final = {"queue": (0, 1), "size": (5, 4), "priority": (1, 0), "nominal": (3, 3)}
_OVERLAP: Final = {
    "nominal": (2, 2, 0),
    "weight": (1, 1, 1),
    "queue": (2, 2, 2, 0, 1),
    "size": (1, 2, 1, 3, 3),
    "priority": (0, 0, 0, 0, 0),
    "preemptors": 2,
}
_SMALL: Final = {"nominal": (2, 2), "queue": (0, 0, 1, 1), "size": (2, 2, 2, 1), "priority": (0, 0, 0, 0)}
_RANKED: Final = {"nominal": (2, 2), "queue": (0, 0, 1, 1), "size": (2, 2, 2, 1), "priority": (0, 1, 0, 0)}


_mutant: Final = Faults(kueue)


def _priority_is_enough(m: Machine) -> Body:
    c = m.attached(Cohort)

    def take_fair_target(t: Workload) -> None:
        """A lower-priority workload of another ClusterQueue may be a target regardless of the shares."""
        less = any_(c.preemptor[w] & (c.queue[w] != c.queue[t]) & (c.priority[t] < c.priority[w]) for w in Workload)
        require(c.stage == Stage.TARGETS, c.is_too_much(), c.admitted[t], ~c.target[t], c.borrows(t))
        require(c.is_fair_target(t) | less)
        c.target[t] = True

    return take_fair_target


def _weightless_are_alike(m: Machine) -> Body:
    c = m.attached(Cohort)

    def take_fair_target(t: Workload) -> None:
        """Two shares with weight 0 are equal regardless of what they borrow."""

        def weightless(w: Workload) -> Expr:
            return any_(c.of(w, q) & (c.weight[q] == 0) for q in Queue)

        require(c.stage == Stage.TARGETS, c.is_too_much(), c.admitted[t], ~c.target[t], c.borrows(t))
        alike = any_(c.preemptor[w] & (c.queue[w] != c.queue[t]) & weightless(w) & weightless(t) for w in Workload)
        require(c.is_fair_target(t) | alike)
        c.target[t] = True

    return take_fair_target


def _borrows_by_itself(m: Machine) -> Body:
    c = m.attached(Cohort)

    def admit(w: Workload) -> None:
        """Borrowing is derived from the request's size, and is the only criterion of order."""

        def borrows(v: Workload) -> Expr:
            return any_(c.of(v, q) & (c.size[v] > c.nominal[q]) for q in Queue)

        require(c.stage == Stage.IDLE, c.is_head(w), c.fits(w))
        require(all_(implies(c.is_head(v) & c.fits(v) & ~borrows(v), ~borrows(w)) for v in Workload))
        c.admitted[w] = True
        c.sticky[w] = False
        for v in Workload:
            c.inadmissible[v] = False

    return admit


MUTANTS: Final = (
    _mutant(
        "priority_preempts_whatever_the_shares",
        "borrowWithinCohort is applied together with fair sharing, so a workload preempts by priority and is "
        "preempted back by share",
        "preemption_comes_to_rest",
        rewritten("take_fair_target", _priority_is_enough, "a lower-priority workload can be preempted at any share"),
        parameters=_MORE_IMPORTANT,
        report="kueue#3779",
        consequences=("victims_are_allowed_in_the_end",),
    ),
    _mutant(
        "weightless_queues_are_alike",
        "every ClusterQueue with weight 0 gets the maximum share, so two such queues always tie",
        "preemption_comes_to_rest",
        rewritten("take_fair_target", _weightless_are_alike, "ClusterQueues of weight 0 can always preempt each other"),
        parameters=_WEIGHTLESS,
        report="kueue#6774",
        consequences=("victims_are_allowed_in_the_end",),
    ),
    _mutant(
        "preemptor_is_not_the_head",
        "an older workload that does not fit goes back to the head of the queue, in front of the preemptor",
        "preemption_comes_to_rest",
        without_update("preempt", "sticky"),
        parameters=_OLDER_HEAD,
        report="kueue#6929",
    ),
    _mutant(
        "borrowing_is_told_by_the_request",
        "borrowing is computed from a workload's request alone, without its queue's usage, and decides the "
        "order of admission",
        "nominal_quota_has_precedence",
        rewritten("admit", _borrows_by_itself, "admit compares requests with nominal quota"),
        parameters=_WITHIN_NOMINAL,
        report="kueue#3405",
        consequences=("preemption_comes_to_rest",),
    ),
    _mutant(
        "overlapping_targets_are_issued_twice",
        "two preemptors in one cycle have overlapping targets, so some targets are evicted for a workload "
        "that still does not fit",
        "no_useless_victim",
        drop_guard("preempt", "c.goes_with_others()"),
        parameters=_OVERLAP,
        report="kueue#2596",
    ),
    _mutant(
        "targets_are_not_given_back",
        "targets that are not needed are preempted anyway",
        "no_useless_victim",
        drop_guard("preempt", "fits_beside"),
        consequences=("preemption_comes_to_rest",),
    ),
    _mutant(
        "targets_are_taken_whatever_the_shares",
        "the preemption strategies are ignored",
        "victims_are_allowed_in_the_end",
        drop_guard("take_fair_target", "c.is_fair_target(t)"),
        parameters=_THREE,
        consequences=("preemption_comes_to_rest",),
    ),
    _mutant(
        "quota_is_not_looked_at",
        "a head is admitted regardless of the cohort's free quota",
        "quota_never_exceeded",
        drop_guard("admit", "c.fits(w)"),
        parameters=_SMALL,
    ),
    _mutant(
        "priority_is_not_looked_at",
        "withinClusterQueue=LowerPriority: the priority of a target in the own queue is ignored",
        "own_victims_are_less_important",
        replace_guard("take_own_target", "c.is_own_target(t)", lambda old: old | True),
        parameters=_RANKED,
        consequences=("preemption_comes_to_rest",),
    ),
    _mutant(
        "nobody_is_a_target",
        "targets in other ClusterQueues are never considered",
        "a_workload_is_to_be_preempted",
        disabled("take_fair_target"),
        parameters=_SMALL,
        consequences=(
            "preemption_comes_to_rest",
            "deadlock_free",
        ),
    ),
)
