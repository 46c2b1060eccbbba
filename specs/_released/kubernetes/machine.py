"""Kubernetes PodGroup scheduling: one cycle places a whole gang, and its pods are bound one by one.

reference.md lists the rules K1 to K22. ``edition`` selects between the documentation and the current code. A group's
pods are identical: each takes one unit of a node, and its group's share of the second resource, if there is one.
`specs.kubernetes.unequal_pods` has the cycle for pods that differ.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from model.language import Expr, Machine, all_, any_, choose, ite, require, when
from specs._released.kubernetes.classes import Condition, Cycle, Edition, Misfit, Node, PodGroup, Queue, Scoring
from specs._released.kubernetes.parameters import Scope, requests_of, scope
from specs._released.kubernetes.picture import picture, picture_of_unequal_pods
from specs._released.kubernetes.properties import (
    declare_conditions,
    declare_cycle,
    declare_pods,
    declare_preemption,
    declare_progress,
)
from specs._released.kubernetes.state import State
from specs._released.kubernetes.unequal_pods import Pods, declare_unequal_pods
from specs._released.support import notes_origin, pruned_if_legacy, reachable_if


@notes_origin
def kubernetes(
    groups: int = 2,
    pods: int = 3,
    min_count: int = 2,
    nodes: int = 3,
    capacity: int = 1,
    failures: int = 1,
    misfits: int = 1,
    ranked: bool = True,
    late: bool = False,
    cycle: Cycle = Cycle.POD_GROUP,
    edition: Edition = Edition.CURRENT,
    memory: int = 0,
    needs: int | tuple[int, ...] = 1,
    requests: int | tuple[int, ...] = 0,
    scoring: Scoring = Scoring.LEAST_ALLOCATED,
    legacy: bool = False,
) -> Machine:
    """Kubernetes' PodGroup scheduling cycle: queueing, gang placement, binding, preemption and status.

    ``groups`` gangs have ``pods`` pods each, of which ``min_count`` must be placed, on ``nodes`` nodes that hold
    ``capacity`` pods each. ``failures``: bindings that may fail. ``misfits``: pods whose schedulerName or priority
    differs from their group's. ``ranked``: each group has a higher priority than the earlier ones and may preempt them.
    ``late``: a group may lose pods during its own cycle, by a failed binding or an eviction. ``memory``: each node's
    units of a second resource, or 0 for none; a pod takes its group's ``needs`` (one number, or one per group).
    ``requests``: the units that each pod of a group takes, on the node that ``scoring`` prefers, or 0 for identical
    pods on any node. Raises ValueError for invalid sizes.
    """
    checked = scope(
        groups, pods, min_count, nodes, capacity, failures, misfits, ranked, late, cycle, edition, memory, needs, legacy
    )
    m = Machine("kubernetes", doc="Kubernetes PodGroup scheduling, mid 2026")
    if requests:
        m.attach(unequal := Pods(m, checked, requests_of(checked, requests), scoring))
        m.picture(partial(picture_of_unequal_pods, checked))
        declare_unequal_pods(m, unequal)
        return m
    if scoring is not Scoring.LEAST_ALLOCATED:
        raise ValueError("scoring requires requests: identical pods may take any node")
    s = State(m, checked)
    m.attach(s)
    m.picture(partial(picture, checked))
    _create(m, s, checked)
    if cycle is Cycle.POD_BY_POD:
        _schedule_pods(m, s)
    else:
        _gate(m, s, checked)
        _cycle(m, s)
        _decide(m, s, checked)
    if checked.has_post_filter:
        with reachable_if(m, checked.preempts):
            _preempt(m, s, checked)
    with reachable_if(m, misfits > 0):
        repair = [_validate(m, s, checked)]
    _bind(m, s, checked)
    declare_pods(m, s, checked)
    if cycle is Cycle.POD_GROUP:
        declare_cycle(m, s, checked)
        declare_conditions(m, s, checked)
    if checked.has_post_filter:
        with reachable_if(m, checked.preempts):
            declare_preemption(m, s)
    declare_progress(m, s, repair)
    return pruned_if_legacy(m, legacy)


def _create(m: Machine, s: State, scope: Scope) -> None:
    gated = scope.cycle is Cycle.POD_GROUP
    if gated:

        @m.action
        def create_pod_group(g: PodGroup) -> None:
            """The scheduler observes the PodGroup object.

            Design rule: K2.
            """
            require(~s.object[g])
            s.object[g] = True

    @m.action
    def create_pod(g: PodGroup) -> None:
        """The scheduler observes another pod of g, possibly late or as a replacement, and retries an unschedulable
        group.

        Design rule: K2.
        """
        require(s.seen[g] < scope.pods, ~s.done[g])
        s.seen[g] += 1
        if gated:
            with when(s.cycles(g)):
                s.event_seen.next = True
            with when(s.queue[g] == Queue.UNSCHEDULABLE):
                s.queue[g] = Queue.ACTIVE


def _schedule_pods(m: Machine, s: State) -> None:
    @m.action
    def schedule_pod(g: PodGroup, n: Node) -> None:
        """One pod is popped and assigned a node, regardless of its group.

        Design rule: K1.
        """
        require(s.seen[g] > s.scheduled[g], *_has_capacity(s, g, n))
        s.assumed[g, n] += 1
        s.scheduled[g] += 1


def _has_capacity(s: State, g: PodGroup, n: Node) -> list[Expr]:
    return [
        s.used(n, r) < r.capacity if r.needs is None else s.used(n, r) + r.needs[g] <= r.capacity for r in s.resources
    ]


def _gate(m: Machine, s: State, scope: Scope) -> None:
    @m.action
    def pre_enqueue(g: PodGroup) -> None:
        """PreEnqueue admits g to activeQ once its object and enough pods are observed: one in the design edition,
        minCount in the current one.

        Design rule: K2.
        """
        require(s.queue[g] == Queue.OUTSIDE, s.object[g], s.seen[g] > s.scheduled[g], s.seen[g] >= scope.gate)
        s.queue[g] = Queue.ACTIVE

    @m.action
    def backoff_expires(g: PodGroup) -> None:
        """The backoff of g expires.

        Design rule: K8.
        """
        require(s.queue[g] == Queue.BACKOFF)
        s.queue[g] = Queue.ACTIVE


def _cycle(m: Machine, s: State) -> None:
    @m.action
    def pop(g: PodGroup) -> None:
        """The cycle of a valid group g begins with one snapshot. It covers all pending pods and counts those already
        scheduled.

        Design rules: K3, K4, K6, K13.
        """
        require(s.no_cycle(), s.comes_first(g), s.misfit[g] == Misfit.NONE)
        s.queue[g] = Queue.POPPED
        s.todo.next = s.seen[g] - s.scheduled[g]
        s.queued.next = s.seen[g] - s.scheduled[g]
        s.counted.next = s.scheduled[g]
        s.leaving.next = any_(s.disrupted[b] for b in PodGroup)
        for n in Node:
            for r in s.resources:
                r.snapshot[n] = s.used(n, r)

    @m.action
    def place_pod(g: PodGroup, n: Node) -> None:
        """Filter and Score choose node n for the next pod, which is assumed in the snapshot.

        Design rules: K9, K10.
        """
        require(s.cycles(g), s.todo > 0, ~s.is_hopeless(g))
        require(**{f"fits_{r.snapshot.name}": s.has_room(g, n, r) for r in s.resources})
        s.proposed[g, n] += 1
        s.todo.next = s.todo - 1
        if s.edition is Edition.SEED:
            s.judged.next = True

    @m.action
    def fail_pod(g: PodGroup) -> None:
        """No node passes Filter for the next pod. PlacementFeasible runs, and PostFilter does not.

        Design rules: K9, K10.
        """
        require(s.cycles(g), s.todo > 0, ~s.is_hopeless(g), all_(~s.fits(g, n) for n in Node))
        s.todo.next = s.todo - 1
        if s.edition is Edition.SEED:
            s.judged.next = True


def _decide(m: Machine, s: State, scope: Scope) -> None:
    # Whether the current code backs off here is not established, so both are allowed.
    leftovers = Queue.ACTIVE if scope.edition is Edition.SEED else Queue.BACKOFF

    @m.action
    def decide_success(g: PodGroup) -> None:
        """minCount is met. All proposed pods are assumed at once and proceed to binding, through Permit in the current
        edition. The rest return to the queue.

        Design rules: K5, K21.
        """
        require(s.cycles(g), s.todo == 0, s.is_feasible(g), s.proposals(g) > 0, ~s.simulates())
        s.queue[g] = ite(s.seen[g] > s.scheduled[g] + s.proposals(g), leftovers, Queue.OUTSIDE)
        if s.waiting is not None:
            # Permit counts the current pods, not the snapshot's. The pod that reaches minCount releases all.
            misses = s.scheduled[g] + s.proposals(g) < scope.min_count
            for n in Node:
                s.waiting[g, n] = ite(misses, s.waiting[g, n] + s.proposed[g, n], 0)
        s.scheduled[g] += s.proposals(g)
        for n in Node:
            s.assumed[g, n] += s.proposed[g, n]
            s.nominated[g, n] = 0
        s.condition[g] = Condition.SCHEDULED
        s.end_cycle(g)

    @m.action
    def decide_unschedulable(g: PodGroup) -> None:
        """No placement is found, even with preemption. The cycle binds nothing, and g waits for an event, or backs off
        if one arrived during the cycle.

        Design rules: K7, K10, K21.
        """
        require(s.failed(g))
        if scope.has_post_filter:
            require(s.simulates() | ~any_(_may_preempt(s, g, v) for v in PodGroup))
        s.queue[g] = ite(s.event_seen, Queue.BACKOFF, Queue.UNSCHEDULABLE)
        s.tell_unschedulable(g)
        s.end_cycle(g)


def _may_preempt(s: State, g: PodGroup, v: PodGroup) -> Expr:
    return (s.priority[v] < s.priority[g]) & s.is_candidate(g, v) & s.is_eligible()


def _preempt(m: Machine, s: State, scope: Scope) -> None:
    @m.action
    def post_filter(g: PodGroup, v: PodGroup) -> None:
        """PodGroupPostFilter simulates the failed cycle without the pods of a lower-priority group v, unless earlier
        victims are still terminating.

        Design rule: K7.
        """
        require(s.failed(g), ~s.simulates(), s.is_eligible(), s.is_candidate(g, v), s.priority[v] < s.priority[g])
        s.candidate[v] = True
        s.todo.next = s.queued
        s.judged.next = False
        for n in Node:
            for r in s.resources:
                r.snapshot[n] -= r.of(v, s.bound[v, n])
            s.proposed[g, n] = 0

    @m.action
    def preempt(g: PodGroup) -> None:
        """g fits without the candidate, so the candidate's pods are evicted and g is nominated. Nothing is bound, and g
        backs off.

        Design rules: K8, K21.
        """
        require(s.cycles(g), s.todo == 0, s.is_feasible(g), s.proposals(g) > 0, s.simulates())
        for v in PodGroup:
            with when(s.candidate[v] & (s.running(v) > 0)):
                s.disrupted[v] = True
        for n in Node:
            s.nominated[g, n] = s.proposed[g, n]
        s.queue[g] = Queue.BACKOFF
        s.tell_unschedulable(g)
        s.end_cycle(g)

    @m.action
    def victims_leave(v: PodGroup) -> None:
        """The evicted pods of v terminate and free their nodes. Replacements may be created.

        Design rule: K7.
        """
        require(s.disrupted[v], s.binding(v) == 0, _may_lose_pods(s, v, scope))
        s.wake()
        s.disrupted[v] = False
        s.seen[v] -= s.running(v)
        s.scheduled[v] -= s.running(v)
        for n in Node:
            s.bound[v, n] = 0


def _validate(m: Machine, s: State, scope: Scope) -> Callable[..., None]:
    @m.action
    def create_misfit(g: PodGroup) -> None:
        """The scheduler observes a pod of g with a different schedulerName or priority.

        Design rule: K13.
        """
        require(s.seen[g] < scope.pods, ~s.done[g], s.misfits < scope.misfits)
        s.seen[g] += 1
        wrong = choose(Misfit)
        require(wrong != Misfit.NONE)
        s.misfits.next = s.misfits + 1
        s.misfit[g] = wrong
        with when(s.cycles(g)):
            s.event_seen.next = True
        with when(s.queue[g] == Queue.UNSCHEDULABLE):
            s.queue[g] = Queue.ACTIVE

    @m.action
    def reject_invalid(g: PodGroup) -> None:
        """The pods of g disagree, so the group gets SchedulerError and is requeued without a cycle.

        Design rules: K13, K21.
        """
        require(s.no_cycle(), s.comes_first(g), s.misfit[g] != Misfit.NONE)
        s.queue[g] = Queue.BACKOFF
        latched = s.condition[g] == Condition.SCHEDULED
        s.condition[g] = ite(latched, Condition.SCHEDULED, Condition.SCHEDULER_ERROR)

    @m.action
    def replace_misfit(g: PodGroup) -> None:
        """The owner replaces the mismatched pod with a matching one.

        Design rule: K13.
        """
        require(s.misfit[g] != Misfit.NONE)
        s.misfit[g] = Misfit.NONE

    return replace_misfit


def _may_lose_pods(s: State, g: PodGroup, scope: Scope) -> Expr | bool:
    return scope.late or ~s.cycles(g)


def _forget(s: State, g: PodGroup, n: Node, scope: Scope) -> None:
    s.assumed[g, n] -= 1
    s.scheduled[g] -= 1
    if scope.cycle is Cycle.POD_GROUP:
        rests = (s.queue[g] == Queue.OUTSIDE) | (s.queue[g] == Queue.UNSCHEDULABLE)
        s.wake(but=g)
        with when(rests):
            s.queue[g] = Queue.BACKOFF


def _bind(m: Machine, s: State, scope: Scope) -> None:
    @m.action
    def bind(g: PodGroup, n: Node) -> None:
        """One assumed pod of g is bound, independently of the others.

        Design rule: K5.
        """
        require(s.permitted(g, n) > 0)
        s.assumed[g, n] -= 1
        s.bound[g, n] += 1

    if scope.failures:

        @m.action
        def bind_fails(g: PodGroup, n: Node) -> None:
            """PreBind or Bind fails for one pod. The pod is forgotten and its group is requeued.

            Design rule: K5.
            """
            require(s.permitted(g, n) > 0, s.failures < scope.failures, _may_lose_pods(s, g, scope))
            s.failures.next = s.failures + 1
            _forget(s, g, n, scope)

    waiting = s.waiting
    if waiting is not None:

        @m.action(must_fire=scope.permit)
        def permit_times_out(g: PodGroup, n: Node) -> None:
            """A pod times out at Permit, where it waited because its group fell below minCount. The pod is forgotten
            and its group is requeued.

            Design rule: K5.
            """
            # This takes minutes, so it does not happen within a cycle, which takes milliseconds.
            require(waiting[g, n] > 0, ~s.cycles(g))
            waiting[g, n] -= 1
            _forget(s, g, n, scope)

    @m.action
    def finish(g: PodGroup) -> None:
        """With minCount pods bound, the workload of g runs, finishes and frees its nodes.

        Design rule: K1.
        """
        require(s.running(g) >= scope.min_count, s.binding(g) == 0, ~s.cycles(g), ~s.disrupted[g])
        if scope.cycle is Cycle.POD_GROUP:
            s.wake(but=g)
        s.done[g] = True
        s.seen[g] = 0
        s.scheduled[g] = 0
        s.queue[g] = Queue.OUTSIDE
        for n in Node:
            s.bound[g, n] = 0
            s.nominated[g, n] = 0
