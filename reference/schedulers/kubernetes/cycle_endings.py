"""The four ways in which a cycle of kube-scheduler ends, and what each changes.

A cycle decides for one *root*, which is the top of a tree of groups, or a pod without a group. It works on a snapshot
of the nodes and changes nothing. Its result is then applied here:

    ending           its pods                                     the root
    scheduled        are *assumed*: they take room, and await     leaves the queue, or is requeued if pods are left
                     their binding
    preempting       are *nominated* for their victims' nodes     *backs off*: it waits for a delay
    unschedulable    stay pending                                 is *set aside*: it waits for an event
    with an error    stay pending                                 backs off

For example, a gang of two finds both nodes full of pods of lower priority. Its first cycle ends as preempting. Once the
victims are gone and its backoff is over, the next one ends as scheduled.

The *leaves* of a tree are its PodGroups, and each gets a status condition that tells the ending. Labels such as (K8)
are the numbered rules in specs/kubernetes/reference.md.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from reference.cluster.reasons import clauses
from reference.framework.reasons import reworded
from reference.schedulers.kubernetes.algorithm import Assignment, Result
from reference.schedulers.kubernetes.api import Condition, Reason
from reference.schedulers.kubernetes.events import EventName, Outcome, Record
from reference.schedulers.kubernetes.gate import Gate
from reference.schedulers.kubernetes.groups import Group, Phase, Registry
from reference.schedulers.kubernetes.options import Edition
from reference.schedulers.kubernetes.postfilter import Preemption
from reference.schedulers.kubernetes.queue import Queued, SchedulingQueue
from reference.schedulers.kubernetes.snapshot import Cache


@dataclass(slots=True)
class Cycle:
    """A cycle whose root has been popped from the queue, and that has yet to end."""

    entry: Queued
    tree: Group
    """The root's groups and pending pods, as they were when it was popped."""
    event_seen: bool = False
    """Whether an event since then may help the root. If the cycle fails, the root then tries again soon."""


class CycleEndings:
    """Applies the results of cycles to the pods (``registry``), the nodes (``cache``) and the queue."""

    def __init__(
        self, registry: Registry, cache: Cache, queue: SchedulingQueue, gate: Gate, conditions: dict[str, Condition]
    ) -> None:
        self._registry = registry
        self._cache = cache
        self._queue = queue
        self._gate = gate
        self._conditions = conditions

    def scheduled(self, cycle: Cycle, result: Result) -> Record:
        """Assume all placed pods, and requeue the others.

        ``Edition.DESIGN`` follows kube-scheduler's documentation, in which the others return to the queue at once, with
        their old timestamp. In its code they back off.
        """
        root = cycle.entry.name
        assumed, lost = self._assume(result.assignments)
        self._clear_nominations(cycle.tree)
        for leaf in cycle.tree.leaves():
            self.set_condition(leaf.name, Reason.SCHEDULED if leaf.name in result.feasible else Reason.UNSCHEDULABLE)
        if self._queue.options.edition is Edition.DESIGN and not lost:
            self._queue.activate(cycle.entry, self._registry.shape(root))
        else:
            self._queue.back_off(cycle.entry)
        self._gate.drop_if_done(root)
        reason = f"nodes are gone: {', '.join(lost)}" if lost else result.reason
        return Record(
            EventName.CYCLE,
            root,
            Outcome.SCHEDULED,
            assumed=tuple(assumed),
            steps=result.steps,
            reason=reason,
            lost=tuple(lost),
        )

    def preempting(self, cycle: Cycle, result: Result, preemption: Preemption) -> Record:
        """Evict the victims, nominate the pods and back off. Nothing is bound (K8).

        Nominations last until the root is scheduled or its pods are deleted. If an early cycle dropped them, other pods
        would take the freed room.
        """
        root, registry = cycle.entry.name, self._registry
        self._set_conditions(cycle.tree, Reason.UNSCHEDULABLE)
        registry.terminating |= set(preemption.victims)
        self._clear_nominations(cycle.tree)
        for pod, node in preemption.nominations:
            if pod.name in registry.pods:
                registry.nominated[pod.name] = node
        self._queue.back_off(cycle.entry)
        self._gate.drop_if_done(root)
        return Record(
            EventName.CYCLE,
            root,
            Outcome.PREEMPTING,
            evicted=preemption.victims,
            nominated=preemption.nominations,
            steps=result.steps,
            reason=result.reason,
        )

    def unschedulable(self, cycle: Cycle, result: Result, preemption: Preemption) -> Record:
        """Set the root aside. ``preemption`` says why no victims make room for it."""
        root = cycle.entry.name
        self._set_conditions(cycle.tree, Reason.UNSCHEDULABLE)
        # The cycle has not seen the events since its snapshot. If one may help, the root must not wait for another.
        if cycle.event_seen:
            self._queue.back_off(cycle.entry)
        else:
            self._queue.set_aside(cycle.entry)
        self._gate.drop_if_done(root)
        text = clauses(result.reason, f"preemption does not help: {preemption.failure}")
        reason = reworded(result.reason, text, preemption=preemption.failure)
        return Record(
            EventName.CYCLE,
            root,
            Outcome.UNSCHEDULABLE,
            nominated=preemption.nominations,
            steps=result.steps,
            reason=reason,
        )

    def with_error(self, cycle: Cycle, result: Result) -> Record:
        root = cycle.entry.name
        self._set_conditions(cycle.tree, Reason.SCHEDULER_ERROR)
        self._queue.back_off(cycle.entry)
        self._gate.drop_if_done(root)
        return Record(EventName.CYCLE, root, Outcome.SCHEDULER_ERROR, steps=result.steps, reason=result.reason)

    def set_condition(self, group: str, reason: Reason) -> None:
        """Set a PodGroup's condition PodGroupInitiallyScheduled, unless it is already True (K21)."""
        current = self._conditions.get(group)
        is_final = current is not None and current.status
        if group in self._registry.groups and not is_final:
            self._conditions[group] = Condition(reason)

    def _set_conditions(self, tree: Group, reason: Reason) -> None:
        for leaf in tree.leaves():
            self.set_condition(leaf.name, reason)

    def _assume(self, assignments: Iterable[Assignment]) -> tuple[list[Assignment], list[str]]:
        """Give pods their nodes. Return those assignments, and the pods whose node was removed during the cycle."""
        assumed: list[Assignment] = []
        lost: list[str] = []
        for pod, node in assignments:
            tracked = self._registry.pods.get(pod.name)
            if tracked is None or tracked.pod is not pod:
                continue  # it was deleted during the cycle
            if node not in self._cache.infos:
                lost.append(pod.name)  # this rejects only the one pod, and not its gang
                continue
            tracked.phase, tracked.node = Phase.ASSUMED, node
            self._cache.add(pod, node)
            self._registry.assumed.add(pod.name)
            assumed.append((pod, node))
        return assumed, lost

    def _clear_nominations(self, tree: Group) -> None:
        for leaf in tree.leaves():
            for pod in leaf.pods:
                self._registry.nominated.pop(pod.name, None)
