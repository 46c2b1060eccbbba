"""kube-scheduler with gang scheduling, as a state machine with one method per event.

The real scheduler reacts to events from several threads. Here the caller delivers them one at a time, on a virtual
clock of whole seconds, so that tests can try any order. Each method returns a ``Record`` of what happened. An
impossible event is refused and changes nothing. Upstream, the API server would reject it, or kube-scheduler would log
an error and continue.

The queue holds *roots*. A root is the top of a tree of groups, or a pod without a group. One *cycle* pops a root and
decides for all its pending pods together. If enough of them fit, they are *assumed*: their room is taken, but each
binding still succeeds or fails in a later event. If not, the cycle may evict victims, and *nominate* nodes for the pods
to take later. For a PodGroup with a ``minCount`` of 2, on a node with room:

    create_pod_group, create_pod    the root is gated, as it has too few pods
    create_pod                      it enters activeQ, the queue of roots to try
    cycle                           both pods are assumed
    bind_succeeded, bind_failed     one pod is bound; the other is pending again, and its root backs off

A root whose cycle fails either *backs off*, which is to wait for a delay, or is set aside as *unschedulable* until an
event *wakes* it or a timeout passes. This file says which events wake whom, and runs the steps of a cycle. The search
for nodes is in algorithm.py, that for victims in preemptor.py, and cycle_endings.py applies their result.

*Upstream* is the real kube-scheduler. ``Options.edition`` says whether to follow its documentation or its code where
they differ.

Labels such as (K4) are the numbered rules in specs/kubernetes/reference.md.
"""

from dataclasses import replace

from reference.cluster import Node
from reference.framework.ties import NodeChoices
from reference.schedulers.kubernetes import refusals
from reference.schedulers.kubernetes.algorithm import Algorithm, Assignment, Code, Result
from reference.schedulers.kubernetes.api import CompositePodGroup, Condition, Pod, PodGroup, Reason
from reference.schedulers.kubernetes.cycle_endings import Cycle, CycleEndings
from reference.schedulers.kubernetes.events import EventName, Outcome, Record
from reference.schedulers.kubernetes.gate import Gate
from reference.schedulers.kubernetes.groups import Phase, Registry, TrackedPod
from reference.schedulers.kubernetes.index import Index
from reference.schedulers.kubernetes.options import Options
from reference.schedulers.kubernetes.preemptor import Preemptor
from reference.schedulers.kubernetes.queue import Place, SchedulingQueue
from reference.schedulers.kubernetes.snapshot import Cache, Nominated, Snapshot


class Scheduler:
    """kube-scheduler with the PodGroup scheduling cycle."""

    def __init__(self, options: Options | None = None) -> None:
        self.options = options or Options()
        self.registry = Registry()
        """The pods and groups, as the API server has them."""
        self.cache = Cache()
        """The nodes with their assumed and bound pods, as of now."""
        self.queue = SchedulingQueue(self.options)
        self.snapshot = Snapshot(self.options.seed)
        """The cache as of the last ``pop``. A cycle sees only this (K4)."""
        self.index = Index(self.snapshot, self.options)
        """Finds a pod's best node in the snapshot without trying every node."""
        self.conditions: dict[str, Condition] = {}
        """The status condition PodGroupInitiallyScheduled, by PodGroup. CompositePodGroups get none in 1.37 (K22)."""
        self.running: Cycle | None = None
        """The cycle that has been popped but not decided. Other events may arrive in between."""
        self.parked: dict[str, Assignment] = {}
        """By pod, the nominations of pods that are not in the registry at the moment. Only batch.py adds any."""
        self.ties: NodeChoices | None = None
        """Chooses among equally good nodes and topology domains. With None, the order of the names decides."""
        self._gate = Gate(self.registry, self.queue, self.options.edition)
        self._preemptor = Preemptor(self.registry, self.cache, self.snapshot)
        self._endings = CycleEndings(self.registry, self.cache, self.queue, self._gate, self.conditions)

    # ---- nodes

    def take_over_nodes(self, earlier: Scheduler) -> None:
        """Before the first cycle, reuse the nodes and bound pods of an earlier run, which saves indexing them again."""
        self.cache, self.snapshot, self.index = earlier.cache, earlier.snapshot, earlier.index
        self._preemptor = Preemptor(self.registry, self.cache, self.snapshot)
        self._endings = CycleEndings(self.registry, self.cache, self.queue, self._gate, self.conditions)

    def add_node(self, node: Node) -> Record:
        """Add a node, and wake the unschedulable roots."""
        if node.name in self.cache.infos:
            return _refused(EventName.ADD_NODE, node.name, "the node already exists")
        self.cache.put_node(node)
        self._wake_all()
        return Record(EventName.ADD_NODE, node.name)

    def update_node(self, node: Node) -> Record:
        """Change a node's labels, taints, capacity or cordon. Its pods stay."""
        if node.name not in self.cache.infos:
            return _refused(EventName.UPDATE_NODE, node.name, "there is no such node")
        self.cache.put_node(node)
        self._wake_all()
        return Record(EventName.UPDATE_NODE, node.name)

    def remove_node(self, name: str) -> Record:
        """Remove a node and its nominations. Its pods count as scheduled until they are deleted."""
        if name not in self.cache.infos:
            return _refused(EventName.REMOVE_NODE, name, "there is no such node")
        self.cache.remove_node(name)
        nominated = self.registry.nominated
        self.registry.nominated = {pod: node for pod, node in nominated.items() if node != name}
        return Record(EventName.REMOVE_NODE, name)

    # ---- objects

    def create_pod_group(self, group: PodGroup | CompositePodGroup) -> Record:
        """Add a PodGroup or CompositePodGroup (K2)."""
        refusal = refusals.why_group_is_not_created(self.registry, group)
        if refusal:
            return _refused(EventName.CREATE_POD_GROUP, group.name, refusal)
        self.registry.add_group(group)
        self._preemptor.group_changed(group.name)
        return Record(EventName.CREATE_POD_GROUP, group.name, activated=self._gate.open_above(group.name))

    def update_pod_group(self, group: PodGroup) -> Record:
        """Change ``minCount``, the only mutable field."""
        refusal = refusals.why_group_is_not_updated(self.registry, group)
        if refusal:
            return _refused(EventName.UPDATE_POD_GROUP, group.name, refusal)
        needs_fewer_pods = group.least < self.registry.groups[group.name].least
        self.registry.groups[group.name] = group
        self._preemptor.group_changed(group.name)
        root = self.registry.root_of(group.name)
        if root is not None and needs_fewer_pods:
            self._wake(root)
        return Record(EventName.UPDATE_POD_GROUP, group.name, activated=self._gate.open_above(group.name))

    def delete_pod_group(self, name: str) -> Record:
        """Delete a group. Scheduled pods keep their nodes, and pending pods wait for a new group object."""
        registry = self.registry
        if not registry.is_group(name):
            return _refused(EventName.DELETE_POD_GROUP, name, "there is no such group")
        self._preemptor.group_changed(name)
        group = registry.remove_group(name)
        self.conditions.pop(name, None)
        self.queue.drop(name)
        for root in sorted(self.queue.entries):
            self._gate.drop_if_done(root)
        return Record(EventName.DELETE_POD_GROUP, name, activated=self._gate.open_above(group.parent))

    def create_pod(self, pod: Pod, node: str = "") -> Record:
        """Add a pod. With a ``node`` it is already bound (K2, K6)."""
        refusal = refusals.why_pod_is_not_created(self.registry, pod)
        if refusal:
            return _refused(EventName.CREATE_POD, pod.name, refusal)
        # The time and a serial number order the pods of equal priority.
        tracked = TrackedPod(pod, first_seen=(self.queue.now, self.queue.number()))
        self.registry.add_pod(tracked)
        if node:
            tracked.phase, tracked.node, tracked.started = Phase.BOUND, node, self.queue.now
            self.cache.add(pod, node)
            self._wake_for_bound_pod()
        root = self.registry.key_of(pod)  # the root that the pod is queued with
        if root is None:  # its group or an ancestor is missing, or the tree is too deep, so it cannot be queued
            return Record(EventName.CREATE_POD, pod.name)
        self._wake(root)
        return Record(EventName.CREATE_POD, pod.name, activated=self._gate.open_if_ready(root))

    def restore_pod(self, pod: Pod, node: str, started: int) -> None:
        """Add a bound pod before any pending one, as from a snapshot. The cache may have it from an earlier run."""
        first_seen = (self.queue.now, self.queue.number())
        self.registry.add_pod(TrackedPod(pod, first_seen, phase=Phase.BOUND, node=node, started=started))
        if pod.name in self.cache.pods:
            is_up_to_date = self.cache.pods[pod.name] is pod and self.cache.node_of[pod.name] == node
            if is_up_to_date:
                return
            self.cache.remove(pod.name)
        self.cache.add(pod, node)

    def delete_pod(self, name: str) -> Record:
        """Remove a pod that has finished, or was deleted or evicted."""
        if name not in self.registry.pods:
            return _refused(EventName.DELETE_POD, name, "there is no such pod")
        root = self.registry.key_of(self.registry.pods[name].pod)
        frees_room = name in self.registry.nominated  # a nomination keeps room from other pods
        tracked = self.registry.remove_pod(name)
        if tracked.phase is not Phase.PENDING:
            self.cache.remove(name)
            frees_room = True
        if frees_room:
            self._wake_all()
        if root is not None:
            self._gate.drop_if_done(root)
        return Record(EventName.DELETE_POD, name)

    # ---- the scheduling cycle

    def cycle(self) -> Record | None:
        """Run ``pop`` and then ``decide``, or only finish a running cycle. Return None if activeQ is empty."""
        if self.running is None:
            popped = self.pop()
            if popped is None or popped.outcome is not Outcome.POPPED:
                return popped
        return self.decide()

    def pop(self) -> Record | None:
        """Pop and validate the first root, and take the snapshot (K3, K4, K13, K15). Return None if there is none.

        The cycle ends here if the root is invalid, or if its groups have changed since it was queued.
        """
        if self.running is not None:
            return _refused(EventName.POP, self.running.entry.name, "a cycle is in progress")
        entry = self.queue.pop()
        if entry is None:
            return None
        root, registry = entry.name, self.registry
        groups_below = registry.shape(root)
        if groups_below != entry.shape:
            self.queue.activate(entry, groups_below)
            return Record(EventName.CYCLE, root, Outcome.HIERARCHY_CHANGED, reason="groups were added or removed")
        # The longest backoff of a group grows with the number of its pending pods.
        entry.members = len(registry.pending(root)) if registry.is_group(root) else 0
        problem = registry.why_invalid(root, self.options.edition)
        if problem is not None:
            for pod_group in registry.leaves_of(root):
                self._endings.set_condition(pod_group, Reason.SCHEDULER_ERROR)
            self.queue.back_off(entry)
            return Record(EventName.CYCLE, root, Outcome.SCHEDULER_ERROR, reason=problem)
        has_terminating_pods = bool(registry.terminating)
        self.snapshot.update(self.cache, has_terminating_pods)
        self.running = Cycle(entry, registry.tree(root))
        return Record(EventName.POP, root, Outcome.POPPED)

    def decide(self) -> Record:
        """Look for nodes, then for victims if that fails, and apply the result (K5, K7, K8, K19)."""
        if self.running is None:
            return _refused(EventName.CYCLE, "", "no cycle is in progress")
        cycle, self.running = self.running, None
        root = cycle.entry.name
        if self.queue.entries.get(root) is not cycle.entry:
            return Record(EventName.CYCLE, root, Outcome.HIERARCHY_CHANGED, reason="the group was deleted")
        self.snapshot.nominate(self._nominations(root))
        algorithm = Algorithm(self.snapshot, self.index, self.options, ties=self.ties)
        result = algorithm.run(cycle.tree)
        record = self._end_cycle(cycle, result)
        # ``tried`` lists the topology domains that were searched. Only a root with a topology has any.
        return replace(record, tried=tuple(algorithm.tried)) if algorithm.tried else record

    def _end_cycle(self, cycle: Cycle, result: Result) -> Record:
        if result.code is Code.ERROR:
            return self._endings.with_error(cycle, result)
        if result.code is Code.SUCCESS:
            return self._endings.scheduled(cycle, result)
        preemption = self._preemptor.find_victims(cycle.tree, self.options, self.ties)
        if preemption.failure:
            return self._endings.unschedulable(cycle, result, preemption)
        return self._endings.preempting(cycle, result, preemption)

    def _nominations(self, root: str) -> list[Nominated]:
        """Return every nominated pod, as the cycle of ``root`` sees it."""
        registry = self.registry
        if not (registry.nominated or self.parked):
            return []
        assignments = [(registry.pods[name].pod, node) for name, node in sorted(registry.nominated.items())]
        assignments += self.parked.values()
        return [Nominated(pod, node, is_own=registry.key_of(pod) == root) for pod, node in assignments]

    # ---- bindings

    def bind_succeeded(self, name: str) -> Record:
        """Complete the binding of an assumed pod."""
        tracked = self.registry.pods.get(name)
        if tracked is None or tracked.phase is not Phase.ASSUMED:
            return _refused(EventName.BIND_SUCCEEDED, name, "no binding of that pod is under way")
        self.registry.assumed.discard(name)
        tracked.phase, tracked.started = Phase.BOUND, self.queue.now
        self._wake_for_bound_pod()
        return Record(EventName.BIND_SUCCEEDED, name)

    def bind_failed(self, name: str) -> Record:
        """Fail the binding of an assumed pod. Only that pod is forgotten, and its root is requeued (K5)."""
        tracked = self.registry.pods.get(name)
        if tracked is None or tracked.phase is not Phase.ASSUMED:
            return _refused(EventName.BIND_FAILED, name, "no binding of that pod is under way")
        self.registry.assumed.discard(name)
        self.cache.remove(name)
        tracked.phase, tracked.node = Phase.PENDING, ""
        root = self.registry.key_of(tracked.pod)
        self._wake_all(but=root)
        # The root left the queue when its last pod was assumed, and so counts as gated, or it has been set aside since.
        # Anywhere else in the queue, it is due for another try already.
        if root is not None and self.queue.place(root) in (Place.GATED, Place.UNSCHEDULABLE):
            entry = self.queue.entry(root, self.registry.priority(root))
            entry.shape = self.registry.shape(root)
            self.queue.back_off(entry)
        return Record(EventName.BIND_FAILED, name)

    # ---- time

    def advance(self, seconds: int) -> Record:
        """Advance the clock, and move the roots that have waited long enough to activeQ."""
        if seconds < 0:
            return _refused(EventName.ADVANCE, "", "the clock does not go back")
        self.queue.now += seconds
        return Record(EventName.ADVANCE, "", activated=tuple(self.queue.flush()))

    def backoff_expires(self, root: str) -> Record:
        """Move one root whose backoff has ended to activeQ."""
        if not self.queue.flush_one(root):
            return _refused(EventName.ADVANCE, root, "its backoff is not over")
        return Record(EventName.ADVANCE, root, activated=(root,))

    # ---- waking unschedulable roots

    def _wake(self, root: str) -> None:
        """Let ``root`` try again after an event that may help it, even if its cycle is running."""
        if self.running is not None and self.running.entry.name == root:
            self.running.event_seen = True
        self.queue.wake(root)

    def _wake_all(self, but: str | None = None) -> None:
        """Record that room may be free, for the running cycle and all unschedulable roots except ``but``."""
        if self.running is not None:
            self.running.event_seen = True
        for root in self.queue.unschedulable():
            if root != but:
                self.queue.wake(root)

    def _wake_for_bound_pod(self) -> None:
        """Wake the roots with required rules between pods, such as affinity, which a newly bound pod may satisfy."""
        for root in self.queue.unschedulable():
            if any(tracked.pod.spec.has_required_rules for tracked in self.registry.pending(root)):
                self.queue.wake(root)


def _refused(event: EventName, name: str, reason: str) -> Record:
    return Record(event, name, Outcome.REFUSED, reason=reason)
