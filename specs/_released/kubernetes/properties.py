"""Properties of the kubernetes spec."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from model.language import Expr, Machine, after, all_, any_, count_, each, implies, weak
from specs._released.kubernetes.classes import Condition, Misfit, Node, PodGroup, Queue
from specs._released.kubernetes.parameters import Scope
from specs._released.kubernetes.state import State
from specs._released.support import reachable_if


def declare_pods(m: Machine, s: State, scope: Scope) -> None:
    """Nodes, counters, and all or nothing."""

    @m.always
    def node_capacity() -> Expr:
        """No node exceeds its capacity in any resource.

        Design rule: K9.
        """
        return all_(s.every(lambda r: s.used(n, r) <= r.capacity) for n in Node)

    @m.always
    def scheduled_count_is_true() -> Expr:
        """The cache's count of scheduled pods equals the number of assumed and bound pods (kubernetes#140306)."""
        return all_(s.scheduled[g] == s.placed(g) for g in PodGroup)

    with reachable_if(m, scope.min_count > 1):

        @m.step
        def decision_is_atomic() -> Expr:
            """Pods of a group are assigned nodes only if at least minCount of its pods then have one.

            Design rules: K5, K7, K10.
            """
            return all_(implies(after(s.placed(g)) > s.placed(g), after(s.placed(g)) >= s.min_count) for g in PodGroup)


def declare_cycle(m: Machine, s: State, scope: Scope) -> None:
    """The queue and the scheduling cycle."""

    @m.always
    def one_cycle_at_a_time() -> Expr:
        """The scheduler evaluates at most one group at a time.

        Design rule: K4.
        """
        return count_(s.cycles(g) for g in PodGroup) <= 1

    @m.always
    def every_pod_is_judged_once() -> Expr:
        """In a cycle, the proposed pods and those still to be evaluated do not exceed the pending pods
        (kubernetes#140871).

        Design rule: K3.
        """
        return all_(implies(s.cycles(g), s.todo + s.proposals(g) <= s.seen[g] - s.placed(g)) for g in PodGroup)

    @m.step
    def snapshot_is_kept() -> Expr:
        """The snapshot does not change during a cycle, except when preemption candidates are removed.

        Design rule: K4.
        """
        stays = any_(s.cycles(g) & after(s.cycles(g)) for g in PodGroup) & (s.simulates() == after(s.simulates()))
        return implies(stays, all_(s.every(lambda r: after(r.snapshot[n]) == r.snapshot[n]) for n in Node))

    @m.step
    def gate_is_passed() -> Expr:
        """A group enters the queue only when its object and enough pods are observed.

        Design rule: K2.
        """
        return all_(
            implies(
                (s.queue[g] == Queue.OUTSIDE) & (after(s.queue[g]) == Queue.ACTIVE),
                s.object[g] & (s.seen[g] >= scope.gate),
            )
            for g in PodGroup
        )

    def given_up(g: PodGroup) -> Expr:
        return ((s.todo == 0) | s.is_hopeless(g)) & ~s.is_feasible(g)

    @m.step
    def a_group_is_placed_if_it_can_be() -> Expr:
        """A cycle for identical pods misses minCount only if no placement of minCount pods fits its snapshot.

        Design rule: K12.
        """
        return all_(
            implies(
                s.cycles(g) & after(s.cycles(g)) & ~given_up(g) & after(given_up(g)),
                s.counted + s.most_placed(g) < s.min_count,
            )
            for g in PodGroup
        )

    with reachable_if(m, scope.pods > scope.min_count):

        @m.always
        def later_pods_join_their_group() -> Expr:
            """Once minCount pods of a group have a node, later pods need not form a gang by themselves.

            Design rule: K6.
            """
            return all_(implies(s.cycles(g) & (s.placed(g) >= s.min_count), ~s.is_hopeless(g)) for g in PodGroup)

    @m.step
    def failure_binds_nothing() -> Expr:
        """A failed cycle assigns no pod to a node.

        Design rules: K7, K8.
        """
        return all_(
            implies(
                s.cycles(g) & ~after(s.cycles(g)) & ~s.is_feasible(g),
                after(s.placed(g)) <= s.placed(g),
            )
            for g in PodGroup
        )

    with reachable_if(m, scope.failures > 0 and scope.min_count > 1):

        @m.always
        def partial_gang_is_queued() -> Expr:
            """A partly bound group with enough pods is still binding, is being evicted, or is queued to place the rest.

            Design rule: K5.
            """
            return all_(
                implies(
                    (s.running(g) > 0) & (s.running(g) < s.min_count) & (s.seen[g] >= s.min_count),
                    (s.binding(g) > 0) | s.disrupted[g] | (s.queue[g] != Queue.OUTSIDE),
                )
                for g in PodGroup
            )

        @m.sometimes
        def a_partial_gang_is_bound() -> Expr:
            """In some run, a failed binding leaves a gang partly bound, with no binding in progress.

            Design rule: K5.
            """
            return any_((s.running(g) > 0) & (s.running(g) < s.min_count) & (s.binding(g) == 0) for g in PodGroup)

    with reachable_if(m, scope.misfits > 0):

        @m.step
        def mixed_groups_are_not_judged() -> Expr:
            """No cycle begins for a group whose pods differ in schedulerName or priority.

            Design rule: K13.
            """
            return all_(implies(~s.cycles(g) & after(s.cycles(g)), s.misfit[g] == Misfit.NONE) for g in PodGroup)


def declare_conditions(m: Machine, s: State, scope: Scope) -> None:
    """PodGroupInitiallyScheduled."""

    @m.step
    def initially_scheduled_is_a_latch() -> Expr:
        """Once PodGroupInitiallyScheduled is True, it never changes.

        Design rule: K21.
        """
        return all_(
            implies(s.condition[g] == Condition.SCHEDULED, after(s.condition[g]) == Condition.SCHEDULED)
            for g in PodGroup
        )

    @m.step
    def true_means_min_count() -> Expr:
        """PodGroupInitiallyScheduled becomes True only when at least minCount pods are placed.

        Design rule: K21.
        """
        return all_(
            implies(
                (s.condition[g] != Condition.SCHEDULED) & (after(s.condition[g]) == Condition.SCHEDULED),
                after(s.placed(g)) >= s.min_count,
            )
            for g in PodGroup
        )

    @m.step
    def unschedulable_ends_a_cycle() -> Expr:
        """PodGroupInitiallyScheduled gets the reason Unschedulable only at the end of a cycle that placed no new pod.

        Design rule: K21.
        """
        return all_(
            implies(
                (s.condition[g] != Condition.UNSCHEDULABLE) & (after(s.condition[g]) == Condition.UNSCHEDULABLE),
                s.cycles(g) & ~after(s.cycles(g)) & (after(s.placed(g)) == s.placed(g)),
            )
            for g in PodGroup
        )

    with reachable_if(m, scope.misfits > 0):

        @m.step
        def scheduler_error_means_misfit() -> Expr:
            """PodGroupInitiallyScheduled gets the reason SchedulerError only if the group's pods disagree.

            Design rule: K21.
            """
            return all_(
                implies(
                    (s.condition[g] != Condition.SCHEDULER_ERROR)
                    & (after(s.condition[g]) == Condition.SCHEDULER_ERROR),
                    s.misfit[g] != Misfit.NONE,
                )
                for g in PodGroup
            )


def declare_preemption(m: Machine, s: State) -> None:
    """Declare the properties of preemption."""

    def evicted(v: PodGroup) -> Expr:
        return ~s.disrupted[v] & after(s.disrupted[v])

    @m.step
    def victims_are_less_important() -> Expr:
        """Pods are evicted only for a group of higher priority (kubernetes#139030)."""
        return all_(
            implies(evicted(v), any_(s.cycles(g) & (s.priority[v] < s.priority[g]) for g in PodGroup)) for v in PodGroup
        )

    def has_room_without(v: PodGroup, g: PodGroup, n: Node) -> Expr:
        """As in Filter, nominations of lower-priority groups do not reserve room against ``g``."""
        wanted = after(s.nominated[g, n])
        fits = s.every(
            lambda r: s.used(n, r) - r.of(v, s.bound[v, n]) + s.kept(g, n, r) + r.of(g, wanted) <= r.capacity
        )
        return implies(wanted > 0, fits)

    @m.step
    def eviction_makes_the_group_feasible() -> Expr:
        """Pods are evicted only if minCount pods of the preempting group then fit.

        Design rules: K7, K8.
        """
        return all_(
            implies(
                evicted(v),
                any_(s.cycles(g) & s.is_feasible(g) & all_(has_room_without(v, g, n) for n in Node) for g in PodGroup),
            )
            for v in PodGroup
        )

    @m.step
    def no_eviction_while_victims_leave() -> Expr:
        """No pod is evicted while earlier victims are still terminating (kubernetes#138710)."""
        return all_(implies(evicted(v), ~any_(s.disrupted[b] for b in PodGroup)) for v in PodGroup)

    @m.sometimes
    def a_group_is_evicted() -> Expr:
        """In some run, a scheduled group is evicted.

        Design rule: K7.
        """
        return any_(s.disrupted[v] & (s.condition[v] == Condition.SCHEDULED) for v in PodGroup)


def declare_progress(m: Machine, s: State, repair: Sequence[Callable[..., None]]) -> None:
    """Declare that no gang waits forever. The ``repair`` actions are assumed to be fair."""

    @m.terminal
    def all_groups_are_done() -> Expr:
        """All groups have finished."""
        return all_(s.done[g] for g in PodGroup)

    @m.possible
    def every_group_can_finish() -> Expr:
        """From every reachable state, all groups can still finish.

        Design rule: K1.
        """
        return all_(s.done[g] for g in PodGroup)

    @m.leads_to(fairness=[m.progress(), *(weak(each(a)) for a in repair)])
    def every_complete_gang_finishes(g: PodGroup) -> tuple[Expr, Expr]:
        """A group with minCount observed pods eventually finishes, assuming that enabled actions keep running and
        mismatched pods are replaced.

        Design rule: K1.
        """
        return s.seen[g] >= s.min_count, s.done[g]

    @m.sometimes
    def all_groups_finish() -> Expr:
        """In some run, every group finishes.

        Design rule: K1.
        """
        return all_(s.done[g] for g in PodGroup)
