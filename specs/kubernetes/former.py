"""The names and guard texts that users' variations, pictures and drivers know from the released spec."""

from __future__ import annotations

import functools
from collections.abc import Callable
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any, Final

from model.language import Expr, Machine, Scalar, Table, Variable, Variation, after, implies, ite, min_, sum_
from model.language.released.former import FormerGuards, FormerHelpers, excuse_added, keep_former, keep_former_helpers
from specs.kubernetes.design import Condition, Misfit, Node, PodGroup, Queue
from specs.kubernetes.parameters import Scope

_ADDED_PROPERTIES: Final = (
    "cycle_starts_from_the_cluster",
    "nothing_outlives_a_cycle",
    "pods_are_judged_in_turn",
    "success_binds_what_was_placed",
    "post_filter_follows_a_failure",
    "failure_tries_preemption",
    "preemptor_backs_off",
    "the_rest_is_tried_at_once",
    "gangs_run_and_leave_whole",
)
_CREATES: Final = {"s.seen[g] < scope.pods": "has_more_pods", "~s.done[g]": "is_not_done"}
_IS_NEXT: Final = {"s.no_cycle()": "no_cycle", "s.comes_first(g)": "comes_first"}
_EVALUATES: Final = {"s.cycles(g)": "in_cycle", "s.todo > 0": "has_next_pod", "~s.is_hopeless(g)": "has_hope"}
_DECIDES: Final = {
    "s.cycles(g)": "in_cycle",
    "s.todo == 0": "all_are_evaluated",
    "s.is_feasible(g)": "is_feasible",
    "s.proposals(g) > 0": "has_new_pod",
}
_FILTERS: Final = "{f'fits_{r.snapshot.name}': s.has_room(g, n, r) for r in s.resources}"
_IS_INVALID: Final = {"s.misfit[g] != Misfit.NONE": "is_invalid"}
_GUARDS: Final[dict[str, FormerGuards]] = {
    "create_pod_group": {"~s.object[g]": "is_new"},
    "create_pod": _CREATES,
    "schedule_pod": {"s.seen[g] > s.scheduled[g]": "is_pending", "_has_capacity(s, g, n)": "node_has_room"},
    "pre_enqueue": {
        "s.queue[g] == Queue.OUTSIDE": "is_outside",
        "s.object[g]": "has_object",
        "s.seen[g] > s.scheduled[g]": "has_pending_pod",
        "s.seen[g] >= scope.gate": "has_enough_pods",
    },
    "backoff_expires": {"s.queue[g] == Queue.BACKOFF": "backs_off"},
    "pop": _IS_NEXT | {"s.misfit[g] == Misfit.NONE": "is_valid"},
    "place_pod": _EVALUATES | {_FILTERS: "fits_snapshot"},
    "fail_pod": _EVALUATES | {"all_((~s.fits(g, n) for n in Node))": "fits_nowhere"},
    "decide_success": _DECIDES | {"~s.simulates()": "is_no_simulation"},
    "decide_unschedulable": {
        "s.failed(g)": "has_failed",
        "s.simulates() | ~any_((_may_preempt(s, g, v) for v in PodGroup))": "tried_preemption",
    },
    "post_filter": {
        "s.failed(g)": "has_failed",
        "~s.simulates()": "is_first_simulation",
        "s.is_eligible()": "victims_have_left",
        "s.is_candidate(g, v)": "can_be_evicted",
        "s.priority[v] < s.priority[g]": "is_less_important",
    },
    "preempt": _DECIDES | {"s.simulates()": "is_simulation"},
    "victims_leave": {
        "s.disrupted[v]": "is_evicted",
        "s.binding(v) == 0": "binds_nothing",
        "_may_lose_pods(s, v, scope)": "may_lose_pods",
    },
    "create_misfit": _CREATES | {"s.misfits < scope.misfits": "is_within_limit", "wrong != Misfit.NONE": "differs"},
    "reject_invalid": _IS_NEXT | _IS_INVALID,
    "replace_misfit": _IS_INVALID,
    "bind": {"s.permitted(g, n) > 0": "is_assumed"},
    "bind_fails": {
        "s.permitted(g, n) > 0": "is_assumed",
        "s.failures < scope.failures": "is_within_limit",
        "_may_lose_pods(s, g, scope)": "may_lose_pods",
    },
    "permit_times_out": {"waiting[g, n] > 0": "waits", "~s.cycles(g)": "not_in_cycle"},
    "finish": {
        "s.running(g) >= scope.min_count": "runs",
        "s.binding(g) == 0": "binds_nothing",
        "~s.cycles(g)": "not_in_cycle",
        "~s.disrupted[g]": "not_evicted",
    },
}


def with_former_names(base: Machine, scope: Scope) -> Variation:
    """Return ``base`` with the released names in ``state``, and the released texts of its guards."""
    new = Variation(base)
    excuse_added(new, _ADDED_PROPERTIES)
    state = State(new, scope)
    keep_former(new, state=state, guards=_GUARDS)
    keep_former_helpers(new, Helpers(state))
    return new


@dataclass(frozen=True)
class Resource:
    """A node resource: its ``capacity`` and its usage in the ``snapshot``.

    ``needs`` is the request of each group's pods, or None for one unit, and ``sizes`` has its distinct values.
    """

    capacity: int
    snapshot: Any
    needs: Any
    sizes: tuple[int, ...]

    def of(self, g: PodGroup, pods: Expr) -> Expr:
        """The total request of ``pods`` pods of a group."""
        return pods if self.needs is None else self.needs[g] * pods

    def pods_in(self, g: PodGroup, left: Expr) -> Expr:
        """How many pods of a group fit into ``left``."""
        if self.needs is None:
            return left
        found = left // self.sizes[0]
        for size in self.sizes[1:]:
            found = ite(self.needs[g] == size, left // size, found)
        return found


class State:
    """The variables and helpers of ``m`` under their released names."""

    def __init__(self, m: Variation, scope: Scope) -> None:
        s = m.state
        self.min_count = scope.min_count
        self.edition = scope.edition
        self.priority: Table[PodGroup] = s.priority
        self.object: Variable[PodGroup] = s.object
        self.seen: Variable[PodGroup] = s.seen
        self.misfit: Variable[PodGroup] = s.misfit
        self.queue: Variable[PodGroup] = s.queue
        self.condition: Variable[PodGroup] = s.condition
        self.done: Variable[PodGroup] = s.done
        self.scheduled: Variable[PodGroup] = s.scheduled
        self.assumed: Variable[tuple[PodGroup, Node]] = s.assumed
        self.waiting: Variable[tuple[PodGroup, Node]] | None = s.waiting if scope.has_permit else None
        self.bound: Variable[tuple[PodGroup, Node]] = s.bound
        self.proposed: Variable[tuple[PodGroup, Node]] = s.proposed
        self.nominated: Variable[tuple[PodGroup, Node]] = s.nominated
        self.disrupted: Variable[PodGroup] = s.disrupted
        self.candidate: Variable[PodGroup] = s.candidate
        self.counted: Scalar = s.counted
        self.queued: Scalar = s.queued
        self.todo: Scalar = s.todo
        self.leaving: Scalar = s.leaving
        self.judged: Scalar = s.judged
        self.event_seen: Scalar = s.event_seen
        self.failures: Scalar = s.failures
        self.misfits: Scalar = s.misfits
        self.resources: tuple[Resource, ...] = (Resource(scope.capacity, s.snapshot, None, (1,)),)
        if scope.memory:
            self.resources += (Resource(scope.memory, s.memory_snapshot, s.needs, tuple(sorted(set(scope.needs)))),)
        self.running: Callable[[PodGroup], Expr] = s.running
        self.binding: Callable[[PodGroup], Expr] = s.binding
        self.permitted: Callable[[PodGroup, Node], Expr] = s.permitted
        self.placed: Callable[[PodGroup], Expr] = s.placed
        self.proposals: Callable[[PodGroup], Expr] = s.proposals
        self.cycles: Callable[[PodGroup], Expr] = s.cycles
        self.fits: Callable[[PodGroup, Node], Expr] = s.fits
        self.room: Callable[[PodGroup, Node], Expr] = s.room_in_snapshot
        self.no_cycle: Callable[[], Expr] = s.no_cycle
        self.comes_first: Callable[[PodGroup], Expr] = s.comes_first
        self.simulates: Callable[[], Expr] = s.simulates
        self.is_hopeless: Callable[[PodGroup], Expr] = s.is_hopeless
        self.is_feasible: Callable[[PodGroup], Expr] = s.is_feasible
        self.failed: Callable[[PodGroup], Expr] = s.failed
        self.end_cycle: Callable[[PodGroup], None] = s.end_cycle
        self.wake: Callable[..., None] = s.wake
        self._can_be_evicted: Callable[[PodGroup], Expr] = s.can_be_evicted
        self._kept_from: Callable[[PodGroup, PodGroup, Node], Expr] = s.kept_from
        self._tell: Callable[[PodGroup, Condition], None] = s.tell

    def used(self, n: Node, of: Resource) -> Expr:
        """The usage of a node in the cache."""
        return sum_(of.of(b, self.assumed[b, n] + self.bound[b, n]) for b in PodGroup)

    def kept(self, g: PodGroup, n: Node, of: Resource) -> Expr:
        """The room on a node that is nominated for other groups of equal or higher priority."""
        return sum_(of.of(b, self._kept_from(g, b, n)) for b in PodGroup)

    def has_room(self, g: PodGroup, n: Node, of: Resource) -> Expr:
        """Filter for one resource: the snapshot, this cycle's proposals and other groups' nominations."""
        taken: Expr = of.snapshot[n] + of.of(g, self.proposed[g, n]) + self.kept(g, n, of)
        if of.needs is None:
            return taken < of.capacity
        wanted: Expr = taken + of.needs[g]
        return wanted <= of.capacity

    def every(self, holds: Callable[[Resource], Expr]) -> Expr:
        """Whether something holds for every resource."""
        return functools.reduce(lambda a, b: a & b, map(holds, self.resources))

    def most_placed(self, g: PodGroup) -> Expr:
        """Pods of the cycle's group that the snapshot has room for, at best."""
        return min_(sum_(self.room(g, n) for n in Node), self.queued)

    def is_candidate(self, g: PodGroup, v: PodGroup) -> Expr:
        """Whether ``v`` has running pods that ``g`` may preempt."""
        return self._can_be_evicted(v)

    def is_eligible(self) -> Expr:
        """Whether, in the snapshot, the victims of earlier preemptions have left."""
        return ~self.leaving

    def tell_unschedulable(self, g: PodGroup) -> None:
        """Set the condition to False, unless it has been True."""
        self._tell(g, Condition.UNSCHEDULABLE)


def keep_former_enums(machine: Machine) -> None:
    """With ``requests``, a variation's ``state`` had these too, although that machine does not use them."""
    keep_former(machine, state=SimpleNamespace(Condition=Condition, Misfit=Misfit, Queue=Queue))


class Helpers(FormerHelpers):
    """The other helpers that `show` printed in version 0.2.0."""

    def __init__(self, state: State) -> None:
        self._state = state

    def given_up(self, g: PodGroup) -> Expr:
        """Whether the cycle cannot place enough pods of ``g``."""
        s = self._state
        return ((s.todo == 0) | s.is_hopeless(g)) & ~s.is_feasible(g)

    def evicted(self, v: PodGroup) -> Expr:
        """Whether this step evicts ``v``."""
        return ~self._state.disrupted[v] & after(self._state.disrupted[v])

    def has_room_without(self, v: PodGroup, g: PodGroup, n: Node) -> Expr:
        """Whether the pods of ``g`` that this step nominates fit on ``n`` once ``v`` has left."""
        s = self._state
        wanted = after(s.nominated[g, n])

        def fits(resource: Resource) -> Expr:
            staying = s.used(n, resource) - resource.of(v, s.bound[v, n])
            return staying + s.kept(g, n, resource) + resource.of(g, wanted) <= resource.capacity

        return implies(wanted > 0, s.every(fits))
