"""Mutants of the kubernetes spec: upstream bugs, and at least one fault for each property."""

from typing import Final

from model.language import Machine, Variation, all_, first, ite, min_, require, sum_
from model.language.mutation import (
    Body,
    disabled,
    drop_guard,
    rewritten,
    with_action,
    with_update,
    without_update,
)
from specs.kubernetes.design import Condition, Node, PodGroup, Queue
from specs.kubernetes.machine import kubernetes
from specs.kubernetes.parameters import Cycle, Edition
from specs.kubernetes.unequal_pods import Pods
from specs.mutant import Faults, Mutant

SMALL: Final = {"pods": 2, "nodes": 2, "misfits": 0}
"""Two gangs of two pods, and room for one."""
_EXTRAS: Final = {"misfits": 0}
_SINGLE_PODS: Final = {"groups": 3, "pods": 1, "min_count": 1, "nodes": 2, "misfits": 0, "failures": 0}
_DESIGN: Final = {**SMALL, "edition": Edition.DESIGN}
_MISFIT: Final = {"pods": 2, "nodes": 2}
_MEMORY: Final = {"pods": 2, "nodes": 2, "capacity": 2, "memory": 3, "needs": (1, 2), "misfits": 0}
"""A node has CPU for two pods, and memory for one pod of each group."""

_STUCK: Final = ("every_group_can_finish", "every_complete_gang_finishes", "deadlock_free")
"""The properties that are violated if groups wait forever."""
_mutant: Final = Faults(kubernetes, SMALL)


def _takes_a_new_snapshot(m: Machine) -> Body:
    s = Variation(m).state

    def refresh(g: PodGroup) -> None:
        """The snapshot is refreshed between two pods of g."""
        require(s.cycles(g), s.todo > 0, ~s.simulates())
        for n in Node:
            s.snapshot[n] = sum_(s.assumed[b, n] + s.bound[b, n] for b in PodGroup)

    return refresh


def _waits_for_two_pods(m: Machine) -> Body:
    s = Variation(m).state

    def pre_enqueue(g: PodGroup) -> None:
        require(s.queue[g] == Queue.OUTSIDE, s.object[g], s.seen[g] > s.scheduled[g], s.seen[g] >= 2)
        s.queue[g] = Queue.ACTIVE

    return pre_enqueue


def _fails_silently(m: Machine) -> Body:
    s = Variation(m).state

    def bind_fails(g: PodGroup, n: Node) -> None:
        """The pod is forgotten, and its group stays where it is."""
        require(s.assumed[g, n] > 0, s.failures == 0)
        s.failures.next = 1
        s.assumed[g, n] -= 1
        s.scheduled[g] -= 1
        s.wake(but=g)

    return bind_fails


def _binds_what_fits(m: Machine) -> Body:
    s = Variation(m).state

    def decide_unschedulable(g: PodGroup) -> None:
        """The group is unschedulable, but the pods that were placed are assumed."""
        require(s.failed(g))
        s.queue[g] = ite(s.event_seen, Queue.BACKOFF, Queue.UNSCHEDULABLE)
        s.scheduled[g] += ite(s.simulates(), 0, s.proposals(g))
        for n in Node:
            s.assumed[g, n] += ite(s.simulates(), 0, s.proposed[g, n])
        s.tell(g, Condition.UNSCHEDULABLE)
        s.end_cycle(g)

    return decide_unschedulable


def _marks_gated_groups(m: Machine) -> Body:
    s = Variation(m).state

    def tell_gated(g: PodGroup) -> None:
        """A gated group is marked unschedulable."""
        require(s.queue[g] == Queue.OUTSIDE, s.object[g], s.condition[g] == Condition.NONE)
        s.condition[g] = Condition.UNSCHEDULABLE

    return tell_gated


def _binds_nominations(m: Machine) -> Body:
    s = Variation(m).state

    def bind_nominated(g: PodGroup, n: Node) -> None:
        """A nominated pod is bound without a further cycle."""
        require(s.nominated[g, n] > 0, s.scheduled[g] < s.seen[g], ~s.cycles(g))
        s.nominated[g, n] -= 1
        s.assumed[g, n] += 1
        s.scheduled[g] += 1

    return bind_nominated


def _sees_victims_gone(m: Machine) -> Body:
    s = Variation(m).state

    def look_again(g: PodGroup) -> None:
        """The cycle of g sees that all victims have left, but keeps its snapshot."""
        require(s.cycles(g), s.leaving, all_(~s.disrupted[b] for b in PodGroup))
        s.leaving.next = False

    return look_again


_REPORTS = (
    _mutant(
        "pod_that_loses_its_node_still_counts",
        "the count of scheduled pods is raised when a pod gets a node, and not lowered when it loses it",
        "scheduled_count_is_true",
        without_update("bind_fails", "scheduled"),
        report="kubernetes#140306",
        consequences=(
            "cycle_starts_from_the_cluster",
            "decision_is_atomic",
            "partial_gang_is_queued",
            *_STUCK,
        ),
    ),
    _mutant(
        "simulation_keeps_the_failed_attempt",
        "the simulation of preemption starts with the cycle state that the failed attempt left behind",
        "every_pod_is_judged_once",
        without_update("post_filter", "proposed"),
        parameters=_EXTRAS,
        report="kubernetes#140871",
    ),
    _mutant(
        "victims_have_the_priority_of_their_pods",
        "a victim is ranked by its pod's priority instead of its PodGroup's",
        "victims_are_less_important",
        drop_guard("post_filter", "is_less_important"),
        report="kubernetes#139030",
        consequences=("failure_tries_preemption", "every_complete_gang_finishes"),
    ),
    _mutant(
        "preempts_while_victims_leave",
        "preemption does not wait for earlier victims to leave the nominated nodes",
        "no_eviction_while_victims_leave",
        drop_guard("post_filter", "victims_have_left"),
        parameters=_SINGLE_PODS,
        report="kubernetes#138710",
        consequences=("every_complete_gang_finishes", "failure_tries_preemption"),
    ),
)

_RESOURCES = (
    _mutant(
        "snapshot_without_a_resource",
        "the snapshot omits the pods' usage of one resource",
        "node_capacity",
        without_update("pop", "memory_snapshot"),
        parameters=_MEMORY,
        report="kueue#4270",
        # every group fits, so none is evicted
        consequences=(
            "a_group_is_evicted",
            "every_group_can_finish",
            "every_complete_gang_finishes",
            "values_in_range",
        ),
    ),
    _mutant(
        "only_the_first_resource",
        "K9: Filter checks only the first resource of a node",
        "node_capacity",
        drop_guard("place_pod", "fits_memory_snapshot"),
        parameters=_MEMORY,
        consequences=("eviction_makes_the_group_feasible", *_STUCK, "values_in_range"),
    ),
)

_CYCLE = (
    Mutant(
        "one_pod_at_a_time",
        "K1: without the PodGroup cycle two gangs each hold part of the nodes and wait for the other",
        "every_group_can_finish",
        kubernetes,
        parameters=SMALL,
        consequences=("decision_is_atomic", "every_complete_gang_finishes", "deadlock_free"),
        changed={"cycle": Cycle.POD_BY_POD},
    ),
    _mutant(
        "no_filter",
        "K9: Filter ignores a node's room",
        "node_capacity",
        drop_guard("place_pod", "fits_snapshot"),
        consequences=(
            "eviction_makes_the_group_feasible",
            *_STUCK,
            "values_in_range",
        ),
    ),
    _mutant(
        "simulation_is_committed",
        "K8: pods that fit only without the victims are assumed at once",
        "node_capacity",
        drop_guard("decide_success", "is_no_simulation"),
        consequences=("values_in_range",),
    ),
    _mutant(
        "min_count_forgotten",
        "K10: a cycle succeeds as soon as one pod has a node",
        "decision_is_atomic",
        drop_guard("decide_success", "is_feasible"),
        consequences=(
            "failure_binds_nothing",
            "true_means_min_count",
            *_STUCK,
        ),
    ),
    _mutant(
        "gives_up_with_a_node_left",
        "K12: a pod is marked unschedulable although a node has room for it",
        "a_group_is_placed_if_it_can_be",
        drop_guard("fail_pod", "fits_nowhere"),
        consequences=_STUCK,
    ),
    _mutant(
        "scheduled_pods_are_not_counted",
        "K6: pods that are added later must reach minCount by themselves",
        "later_pods_join_their_group",
        without_update("pop", "counted"),
        parameters=_EXTRAS,
    ),
    _mutant(
        "two_cycles_at_once",
        "K4: a group is popped while another one's cycle runs",
        "one_cycle_at_a_time",
        drop_guard("pop", "no_cycle"),
        consequences=(
            "node_capacity",
            "decision_is_atomic",
            "every_pod_is_judged_once",
            "snapshot_is_kept",
            "partial_gang_is_queued",
            "true_means_min_count",
            "eviction_makes_the_group_feasible",
            *_STUCK,
            "values_in_range",
        ),
    ),
    _mutant(
        "a_snapshot_for_each_pod",
        "K4: a new snapshot is taken for each pod of a group",
        "snapshot_is_kept",
        with_action("pop", _takes_a_new_snapshot, "the snapshot is refreshed between pods"),
    ),
    _mutant(
        "queued_without_its_object",
        "K2: PreEnqueue does not wait for the PodGroup object",
        "gate_is_passed",
        drop_guard("pre_enqueue", "has_object"),
    ),
    _mutant(
        "queued_with_one_pod",
        "K2: PreEnqueue does not wait for minCount pods",
        "gate_is_passed",
        drop_guard("pre_enqueue", "has_enough_pods"),
    ),
    _mutant(
        "failure_binds_what_fits",
        "K7: the placements of a failed cycle are assumed anyway",
        "failure_binds_nothing",
        rewritten("decide_unschedulable", _binds_what_fits, "decide_unschedulable assumes the pods that have a node"),
        consequences=(
            "decision_is_atomic",
            "unschedulable_ends_a_cycle",
            *_STUCK,
        ),
    ),
    _mutant(
        "events_during_a_cycle_are_lost",
        "events during a group's cycle are lost, so it is marked unschedulable",
        "every_complete_gang_finishes",
        with_update("decide_unschedulable", "queue", lambda _: Queue.UNSCHEDULABLE),
        consequences=(
            "every_group_can_finish",
            "deadlock_free",
        ),
    ),
    _mutant(
        "waits_for_a_second_pod",
        "K2: PreEnqueue does not admit a group with one pod",
        "one_pod_is_enough_to_be_queued",
        rewritten("pre_enqueue", _waits_for_two_pods, "pre_enqueue waits for two pods"),
        parameters=_DESIGN,
    ),
    _mutant(
        "one_pod_in_each_cycle",
        "K3: a cycle takes only one of the pending pods",
        "cycle_starts_from_the_cluster",
        with_update("pop", "todo", lambda pending: min_(pending, 1)),
    ),
    _mutant(
        "snapshot_is_never_discarded",
        "K4: the snapshot outlives a successful cycle",
        "nothing_outlives_a_cycle",
        without_update("decide_success", "snapshot"),
    ),
    _mutant(
        "hopeless_cycle_goes_on",
        "K10: the answer of PlacementFeasible is ignored",
        "pods_are_judged_in_turn",
        drop_guard("fail_pod", "has_hope"),
    ),
    _mutant(
        "succeeds_without_a_new_pod",
        "K10: a cycle that places no pod succeeds, because enough pods are scheduled already",
        "success_binds_what_was_placed",
        drop_guard("decide_success", "has_new_pod"),
        parameters={**_DESIGN, "pods": 3, "failures": 0},
    ),
    _mutant(
        "the_rest_backs_off",
        "K5: the pods that a successful cycle leaves wait for a backoff",
        "the_rest_is_tried_at_once",
        with_update("decide_success", "queue", lambda place: ite(place == Queue.ACTIVE, Queue.BACKOFF, place)),
        parameters={**_DESIGN, "pods": 3, "failures": 0},
    ),
    _mutant(
        "runs_without_its_gang",
        "K1: a workload finishes with fewer than minCount bound pods",
        "gangs_run_and_leave_whole",
        drop_guard("finish", "runs"),
    ),
    _mutant(
        "nobody_finishes",
        "bound gangs never end",
        "all_groups_finish",
        disabled("finish"),
        consequences=_STUCK,
    ),
)

_BINDING = (
    _mutant(
        "failed_binding_is_forgotten",
        "K5: a pod whose binding failed does not return to the queue",
        "partial_gang_is_queued",
        rewritten("bind_fails", _fails_silently, "bind_fails does not queue the group"),
    ),
    _mutant(
        "bindings_never_fail",
        "K5: binding is treated as part of the decision",
        "a_partial_gang_is_bound",
        disabled("bind_fails"),
    ),
)

_CONDITIONS = (
    _mutant(
        "condition_follows_each_cycle",
        "K21: a later failure turns the condition False again",
        "initially_scheduled_is_a_latch",
        with_update("decide_unschedulable", "condition", lambda _: Condition.UNSCHEDULABLE),
        parameters=_EXTRAS,
    ),
    _mutant(
        "true_for_nominations",
        "K8, K21: a group that is only nominated is reported as Scheduled",
        "true_means_min_count",
        with_update("preempt", "condition", lambda _: Condition.SCHEDULED),
    ),
    _mutant(
        "gated_groups_are_told",
        "K21: a group is reported as Unschedulable before its first cycle",
        "unschedulable_ends_a_cycle",
        with_action("pre_enqueue", _marks_gated_groups, "gated groups get the condition"),
    ),
    _mutant(
        "every_failure_is_an_error",
        "K21: a lack of room is reported as SchedulerError",
        "scheduler_error_means_misfit",
        with_update("decide_unschedulable", "condition", lambda _: Condition.SCHEDULER_ERROR),
        parameters=_MISFIT,
        consequences=("initially_scheduled_is_a_latch",),
    ),
    _mutant(
        "mixed_groups_are_judged",
        "K13: schedulerName and priority of the pods are not compared",
        "mixed_groups_are_not_judged",
        drop_guard("pop", "is_valid"),
        parameters=_MISFIT,
    ),
    _mutant(
        "mixed_groups_are_ignored",
        "K13: a group whose pods disagree is never rejected",
        "a_mixed_group_is_rejected",
        disabled("reject_invalid"),
        parameters=_MISFIT,
    ),
)

_PREEMPTION = (
    _mutant(
        "post_filter_for_each_pod",
        "K9: preemption is tried before the group has failed",
        "post_filter_follows_a_failure",
        drop_guard("post_filter", "has_failed"),
    ),
    _mutant(
        "post_filter_is_skipped",
        "K7: a failed cycle may end without PodGroupPostFilter",
        "failure_tries_preemption",
        drop_guard("decide_unschedulable", "tried_preemption"),
    ),
    _mutant(
        "preemptor_is_tried_at_once",
        "K8: a group that has evicted another does not back off",
        "preemptor_backs_off",
        with_update("preempt", "queue", lambda _: Queue.ACTIVE),
    ),
    _mutant(
        "evicts_in_vain",
        "K7: victims are evicted although the group does not fit without them",
        "eviction_makes_the_group_feasible",
        drop_guard("preempt", "is_feasible"),
        parameters={"pods": 3, "min_count": 2, "nodes": 2, "misfits": 0},
    ),
    _mutant(
        "nominations_are_bound",
        "K8: a successful PostFilter is treated as a scheduling decision",
        "decision_is_atomic",
        with_action("preempt", _binds_nominations, "nominated pods are bound"),
        consequences=(
            "node_capacity",
            "values_in_range",
        ),
    ),
    _mutant(
        "eligibility_outside_the_snapshot",
        "K4: terminating victims are read from the cache, but free room from the older snapshot",
        "every_complete_gang_finishes",
        with_action("place_pod", _sees_victims_gone, "the cycle sees that victims have left"),
        parameters=_SINGLE_PODS,
    ),
    _mutant(
        "never_preempts",
        "K7: PodGroupPostFilter finds victims but does not evict them",
        "a_group_is_evicted",
        disabled("preempt"),
        consequences=_STUCK,
    ),
)


def _filters_one_node(m: Machine) -> Body:
    s = m.attached(Pods)

    def schedule_group(g: PodGroup) -> None:
        require(s.is_active(g))
        s.decide(g, s.place_greedily(g, lambda n: first(n, lambda k: s.free(k) > 0)))

    return schedule_group


_UNEQUAL: Final = {"groups": 1, "requests": (1, 1, 2), "nodes": 2, "capacity": 2, "misfits": 0}

_UNEQUAL_PODS: Final = (
    _mutant(
        "one_node_for_all_pods",
        "K12: a pod that does not fit the first free node is tried on no other",
        "no_pod_that_fits_is_left_out",
        rewritten("schedule_group", _filters_one_node, "schedule_group filters only the first free node"),
        parameters=_UNEQUAL,
    ),
    _mutant(
        "one_larger_pod",
        "K12: two small pods spread over both nodes, and leave no room for a larger one",
        "a_group_is_placed_if_it_can_be",
        parameters={**_UNEQUAL, "requests": 1, "min_count": 3},
        changed={"requests": (1, 1, 2)},
    ),
)

MUTANTS: Final = (*_REPORTS, *_RESOURCES, *_CYCLE, *_BINDING, *_CONDITIONS, *_PREEMPTION, *_UNEQUAL_PODS)
