"""The names and guard texts that the volcano spec was released with. Users' variations still refer to them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from model.language import Expr, Machine, Variation, all_, any_, implies, ite, sum_
from model.language.released.former import FormerGuards, excuse_added, keep_former
from model.language.terms.expressions import lift
from specs._released.volcano.classes import Edition, Job, Namespace, Queue
from specs._released.volcano.parameters import Events, Scope

_ADDED_PROPERTIES: Final = (
    "turns_follow_job_shares",
    "turns_stop_at_readiness",
    "jobs_are_pushed_back_while_they_fit",
    "every_session_tries_every_job",
    "one_job_at_a_time",
    "jobs_with_tasks_are_running",
    "victims_are_those_of_both_plugins",
    "preemptors_stop_at_readiness",
    "preemptors_give_up_last",
)
_CLOSED: Final = {"s.session == Session.CLOSED": "is_closed"}
_BETWEEN_TURNS: Final = {"s.session == Session.OPEN": "is_open", "~s.someone_has_the_turn()": "no_turn"}
_IN_A_TURN: Final = {
    "s.turn[q, n, j]": "has_turn",
    "s.placed(q, n, j) < s.goal(q, n, j)": "below_goal",
    "s.placed(q, n, j) == s.goal(q, n, j)": "at_goal",
    "s.piped[q, n, j] == 0": "none_pipelined",
}
_PREEMPTING: Final = {
    "p.preemptor[q, n, j]": "is_preemptor",
    "p.needs_more(q, n, j)": "needs_more",
    "~p.has_place(q, n)": "has_no_place",
}
_FINISHING: Final = {**_CLOSED, "s.phase[q, n, j] == Phase.RUNNING": "is_running", "s.is_ready(q, n, j)": "is_ready"}
_GUARDS: Final[dict[str, FormerGuards]] = {
    "open_session": {**_CLOSED, "any_(s.wants(q, n, j) for q in Queue for n in Namespace for j in Job)": "has_work"},
    "close_session": {
        **_BETWEEN_TURNS,
        "all_(~s.is_candidate(q, n, j) for q in Queue for n in Namespace for j in Job)": "no_candidate",
        "preemption.is_over()": "no_preemptor",
    },
    "pop_job": {
        **_BETWEEN_TURNS,
        "s.is_in_line(q, n, j)": "is_in_line",
        "~s.is_overused(q)": "not_overused",
        "s.queue_is_first(q, n)": "queue_is_first",
        "s.namespace_is_first(q, n)": "namespace_is_first",
        "s.job_is_first(q, n, j)": "job_is_first",
    },
    "allocate": {**_IN_A_TURN, "s.fits(q, n)": "fits", "s.has_task(q, n, j)": "has_task"},
    "commit": _IN_A_TURN,
    "discard": {
        **_IN_A_TURN,
        "~s.fits(q, n) | ~s.has_task(q, n, j) if s.loses else ~s.fits(q, n)": "does_not_fit",
        "~s.will_fit(q)": "will_not_fit",
    },
    "pop_preemptor": {
        **_BETWEEN_TURNS,
        "p.may_try(q, n, j)": "may_try",
        "~any_(s.is_candidate(r, k, i) | p.preemptor[r, k, i] for r in Queue for k in Namespace for i in Job)": (
            "no_candidate",
            "no_statement",
        ),
    },
    "choose_victim": {
        **_PREEMPTING,
        "(k != n) | (i != j)": "is_other_job",
        "left > 0": "has_task",
        "left > s.least(q, k, i)": "gang_allows",
        "p.drf_allows(q, n, j, k, i)": "drf_allows",
    },
    "take_place": {**_PREEMPTING, "p.has_place(q, n)": "has_place"},
    "commit_preemption": {**_PREEMPTING, "~p.needs_more(q, n, j)": "at_goal"},
    "discard_preemption": {**_PREEMPTING, "~m.enabled(choose_victim)": "no_victim"},
    "submit": {**_CLOSED, "s.phase[q, n, j] == Phase.NEW": "is_new"},
    "finish": _FINISHING,
    "change_quota": {"s.left['quota_changes'] > 0": "may_change"},
    "drain_node": {**_CLOSED, "s.left['drains'] > 0": "may_drain", "s.bound[q, n, j] > 0": "has_task"},
    "return_node": {**_CLOSED, "s.down > 0": "is_down"},
    "policy_arrives": {
        **_CLOSED,
        "s.left['scale_ups'] > 0": "may_scale",
        "s.phase[q, n, j] == Phase.INQUEUE": "is_inqueue",
        "~s.policy[q, n, j]": "is_unchanged",
    },
    "pod_arrives": {
        **_CLOSED,
        "~s.pods[q, n, j]": "is_missing",
        "s.phase[q, n, j] == Phase.INQUEUE": "is_inqueue",
        "s.policy[q, n, j] | (early < s.left['scale_ups'])": "is_growing",
        "s.policy[q, n, j]": "has_policy",
        "s.phase[q, n, j] != Phase.DONE": "is_not_done",
    },
    "commit_fails": {**_IN_A_TURN, "s.left['bind_failures'] > 0": "may_fail", "s.tentative[q, n, j] > 0": "has_task"},
    "finish_slowly": {**_FINISHING, "s.left['slow_ends'] > 0": "may_be_slow"},
    "gone": {**_CLOSED, "s.going > 0": "is_going"},
    "pipeline": {**_IN_A_TURN, "~s.fits(q, n)": "does_not_fit", "s.will_fit(q)": "will_fit"},
    "end_pipelined": {**_IN_A_TURN, "s.piped[q, n, j] > 0": "some_pipelined"},
}


def keep_former_names(m: Machine, scope: Scope, edition: Edition, repaired: bool, events: Events) -> None:
    """Let variations of ``m`` use the released names and guard texts."""
    excuse_added(m, _ADDED_PROPERTIES)
    keep_former(m, state=State(m, scope, edition, repaired, events), guards=_GUARDS)
    if any(variable.name == "preemptor" for variable in m.variables):
        keep_former(m, state=Preemption(m))


def larger(a: Expr | int, b: Expr | int) -> Expr:
    """The larger of two numbers."""
    return ite(lift(a) >= b, a, b)


def smaller(a: Expr | int, b: Expr | int) -> Expr:
    """The smaller of two numbers."""
    return ite(lift(a) <= b, a, b)


class _Names:
    """Has those of ``names`` that the machine has. One that is missing may be a method of the subclass."""

    def __init__(self, m: Machine, names: str) -> None:
        self._parts = Variation(m).state
        present = dir(self._parts)
        vars(self).update({name: getattr(self._parts, name) for name in names.split() if name in present})

    if TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any: ...


class State(_Names):
    """The variables and helpers of allocate, and the parameters."""

    def __init__(self, m: Machine, scope: Scope, edition: Edition, repaired: bool, events: Events) -> None:
        super().__init__(
            m,
            """
            size minimum queue_weight memory dominant session phase bound tentative turn tried in_queue in_namespace
            weight quota down going piped policy pods lost total least placed goal is_ready minimum_of_pods wants
            is_candidate is_in_line has_task highest_quota someone_has_the_turn used memory_used request all_weights
            deserved is_overused fits may_have_more will_fit gang_fits has_candidate namespace_is_first job_is_first
            """,
        )
        self.scope = scope
        self.edition = edition
        self.repaired = repaired
        self.is_today = edition is Edition.CURRENT and not repaired
        self.loses = self.is_today and events.bind_failures > 0
        self.scales = events.scale_ups > 0
        self.drains = events.drains > 0
        self.slow = events.slow_ends > 0
        self.left = {name: getattr(self._parts, f"{name}_left") for name, count in vars(events).items() if count}

    def is_broken(self, q: Queue, n: Namespace, j: Job) -> Expr:
        """Whether a part of a gang runs."""
        return lift((self.bound[q, n, j] > 0) & ~self.is_ready(q, n, j))

    def has_task(self, q: Queue, n: Namespace, j: Job) -> Expr:
        """True, unless a failed bind loses tasks."""
        return lift(True)

    def may_have_more(self, q: Queue) -> Expr:
        """True, unless every task is checked against the deserved share."""
        return lift(True)

    def will_fit(self, q: Queue) -> Expr:
        """Without slow ends, whether a unit is free for the queue."""
        return self.has_room() & self.may_have_more(q)

    def has_room(self) -> Expr:
        """Whether the cluster has a unit free."""
        return lift(self._parts.free() > 0)

    def undo(self, q: Queue, n: Namespace, j: Job) -> None:
        """Discard a job's statement."""
        done = self.placed(q, n, j) - self.bound[q, n, j]
        self.in_queue[q] -= done
        self.in_namespace[q, n] -= done
        self.tentative[q, n, j] = 0
        if self.slow:
            self.piped[q, n, j] = 0

    def forget(self, q: Queue, n: Namespace, j: Job, tasks: Expr | int) -> None:
        """Remove tasks of a job."""
        self.bound[q, n, j] -= tasks
        self.in_queue[q] -= tasks
        self.in_namespace[q, n] -= tasks

    def bound_share(self, q: Queue, n: Namespace) -> Expr:
        """A namespace's dominant share in a queue, by what is bound."""
        return sum_(self.bound[q, n, j] for j in Job) * lift(self.dominant[n])

    def share(self, q: Queue, n: Namespace) -> Expr:
        """The dominant share by which namespaces are ordered."""
        return lift(self._parts.namespace_share(q, n))

    def queue_is_first(self, q: Queue, n: Namespace) -> Expr:
        """Whether no other queue with a candidate uses a smaller fraction of its deserved share."""
        if self.edition is Edition.SHIPPED:
            return all_(implies(self.has_candidate(p, n), self._parts.is_no_fuller(q, p)) for p in Queue)
        return lift(self._parts.queue_is_first(q))


class Preemption(_Names):
    """The variables and helpers of preempt."""

    def __init__(self, m: Machine) -> None:
        super().__init__(
            m,
            """
            preemptor gave_up evicted gained may_try needs_more lost_by has_place weighted_share drf_allows let_all_try
            end_statement
            """,
        )

    def is_over(self) -> Expr:
        """Whether every job with pending tasks has given up."""
        return ~any_(self.may_try(q, n, j) for q in Queue for n in Namespace for j in Job)
