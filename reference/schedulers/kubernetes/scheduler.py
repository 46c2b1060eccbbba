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
event *wakes* it or a timeout passes. In a tree, the *leaves* are PodGroups, which have the pods, and the groups above
them are CompositePodGroups. A group's ``least`` is its ``minCount`` or ``minGroupCount``, or 1 if it has none.

*Upstream* is the real kube-scheduler. PreEnqueue, PodGroupPostFilter, PreBind and Bind are its names for the steps that
check a root before it is queued, look for victims, and bind a pod. ``Options.edition`` says whether to follow its
documentation or its code where they differ.

Labels such as (K4) are the numbered rules in specs/kubernetes/reference.md.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from reference.cluster import Node
from reference.framework.reasons import reworded
from reference.framework.ties import NodeChoices
from reference.schedulers.kubernetes.algorithm import Algorithm, Assignment, Code, Result
from reference.schedulers.kubernetes.api import CompositePodGroup, Condition, Pod, PodGroup, Reason
from reference.schedulers.kubernetes.events import EventName, Outcome, Record
from reference.schedulers.kubernetes.groups import Group, Phase, Registry, TrackedPod
from reference.schedulers.kubernetes.index import Index
from reference.schedulers.kubernetes.options import Edition, Options
from reference.schedulers.kubernetes.postfilter import Preemption, post_filter, why_not_eligible
from reference.schedulers.kubernetes.queue import Place, Queued, SchedulingQueue
from reference.schedulers.kubernetes.snapshot import Cache, Nominated, Snapshot
from reference.schedulers.kubernetes.victims import Candidates


@dataclass(slots=True)
class Cycle:
    """A cycle between ``pop`` and ``decide``."""

    entry: Queued
    tree: Group
    """The root's groups and pending pods, as they were when it was popped."""
    event_seen: bool = False
    """Whether an event since then may help the root. If the cycle fails, the root then tries again soon."""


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
        """Further nominations, by pod. batch.py keeps them here for pods that it has not queued at the moment."""
        self.ties: NodeChoices | None = None
        """Chooses among equally good nodes and topology domains. With None, the order of the names decides."""
        self._binding: set[str] = set()
        """The assumed pods."""
        self._candidates: Candidates | None = None
        """A cache of the possible victims of the last root that tried to preempt."""

    # ---- nodes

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
        registry = self.registry
        if registry.is_group(group.name):
            return _refused(EventName.CREATE_POD_GROUP, group.name, "the group already exists")
        if group.name in registry.pods:
            return _refused(EventName.CREATE_POD_GROUP, group.name, "a pod has the same name")
        if group.least < 1:
            return _refused(EventName.CREATE_POD_GROUP, group.name, "minCount and minGroupCount are at least 1")
        if registry.would_contain_itself(group):
            return _refused(EventName.CREATE_POD_GROUP, group.name, "the group would be its own ancestor")
        registry.add_group(group)
        self._forget_candidates_of(group.name)
        return Record(EventName.CREATE_POD_GROUP, group.name, activated=self._ungate_above(group.name))

    def update_pod_group(self, group: PodGroup) -> Record:
        """Change ``minCount``, the only mutable field."""
        old = self.registry.groups.get(group.name)
        if old is None:
            return _refused(EventName.UPDATE_POD_GROUP, group.name, "there is no such PodGroup")
        if group.least < 1 or (old.min_count is None) != (group.min_count is None):
            return _refused(EventName.UPDATE_POD_GROUP, group.name, "the policy is fixed, and minCount at least 1")
        if (group.parent, group.priority, group.topology_key) != (old.parent, old.priority, old.topology_key):
            return _refused(EventName.UPDATE_POD_GROUP, group.name, "only minCount may change")
        self.registry.groups[group.name] = group
        self._forget_candidates_of(group.name)
        root = self.registry.root_of(group.name)
        if root is not None and group.least < old.least:
            self._wake(root)
        return Record(EventName.UPDATE_POD_GROUP, group.name, activated=self._ungate_above(group.name))

    def delete_pod_group(self, name: str) -> Record:
        """Delete a group. Scheduled pods keep their nodes, and pending pods wait for a new group object."""
        registry = self.registry
        if not registry.is_group(name):
            return _refused(EventName.DELETE_POD_GROUP, name, "there is no such group")
        self._forget_candidates_of(name)
        group = registry.remove_group(name)
        self.conditions.pop(name, None)
        self.queue.drop(name)
        for root in sorted(self.queue.entries):
            self._drop_if_done(root)
        return Record(EventName.DELETE_POD_GROUP, name, activated=self._ungate_above(group.parent))

    def create_pod(self, pod: Pod, node: str = "") -> Record:
        """Add a pod. With a ``node`` it is already bound (K2, K6)."""
        if pod.name in self.registry.pods:
            return _refused(EventName.CREATE_POD, pod.name, "the pod already exists")
        if not pod.pod_group and self.registry.is_group(pod.name):
            return _refused(EventName.CREATE_POD, pod.name, "a group has the same name")
        # The time and a serial number order the pods of equal priority.
        tracked = TrackedPod(pod, first_seen=(self.queue.now, self.queue.number()))
        self.registry.add_pod(tracked)
        if node:
            tracked.phase, tracked.node, tracked.started = Phase.BOUND, node, self.queue.now
            self.cache.add(pod, node)
            self._wake_for_bound_pod()
        root = self.registry.key_of(pod)
        if root is None:  # its group or an ancestor is missing, or the tree is too deep, so it cannot be queued
            return Record(EventName.CREATE_POD, pod.name)
        self._wake(root)
        return Record(EventName.CREATE_POD, pod.name, activated=self._ungate(root))

    def restore_pod(self, pod: Pod, node: str, started: int) -> None:
        """Add a bound pod before any pending one, as from a snapshot. The cache may have it from an earlier run."""
        first_seen = (self.queue.now, self.queue.number())
        self.registry.add_pod(TrackedPod(pod, first_seen, phase=Phase.BOUND, node=node, started=started))
        if pod.name in self.cache.pods:
            if self.cache.pods[pod.name] is pod and self.cache.node_of[pod.name] == node:
                return
            self.cache.remove(pod.name)
        self.cache.add(pod, node)

    def delete_pod(self, name: str) -> Record:
        """Remove a pod that has finished, or was deleted or evicted."""
        if name not in self.registry.pods:
            return _refused(EventName.DELETE_POD, name, "there is no such pod")
        root = self.registry.key_of(self.registry.pods[name].pod)
        self._binding.discard(name)
        frees_room = name in self.registry.nominated  # a nomination keeps room from other pods
        tracked = self.registry.remove_pod(name)
        if tracked.phase is not Phase.PENDING:
            self.cache.remove(name)
            frees_room = True
        if frees_room:
            self._wake_all()
        if root is not None:
            self._drop_if_done(root)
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
        shape = registry.shape(root)  # which groups are below it
        if shape != entry.shape:
            self.queue.activate(entry, shape)
            return Record(EventName.CYCLE, root, Outcome.HIERARCHY_CHANGED, reason="groups were added or removed")
        # The longest backoff of a group grows with the number of its pending pods.
        entry.members = len(list(registry.pending(root))) if registry.is_group(root) else 0
        problem = registry.why_invalid(root, self.options.edition)
        if problem is not None:
            for leaf in registry.leaves_of(root):
                self._set_condition(leaf, Reason.SCHEDULER_ERROR)
            self.queue.back_off(entry)
            return Record(EventName.CYCLE, root, Outcome.SCHEDULER_ERROR, reason=problem)
        self.snapshot.update(self.cache, bool(registry.terminating))
        self.running = Cycle(entry, registry.tree(root))
        return Record(EventName.POP, root, Outcome.POPPED)

    def decide(self) -> Record:
        """Run the algorithm, then PodGroupPostFilter if it fails, and apply the result (K5, K7, K8, K19)."""
        if self.running is None:
            return _refused(EventName.CYCLE, "", "no cycle is in progress")
        cycle, self.running = self.running, None
        root = cycle.entry.name
        if self.queue.entries.get(root) is not cycle.entry:
            return Record(EventName.CYCLE, root, Outcome.HIERARCHY_CHANGED, reason="the group was deleted")
        self.snapshot.nominate(self._nominations(root))
        algorithm = Algorithm(self.snapshot, self.index, self.options, ties=self.ties)
        result = algorithm.run(cycle.tree)
        record = self._apply_result(cycle, result)
        return replace(record, tried=tuple(algorithm.tried)) if algorithm.tried else record

    def _apply_result(self, cycle: Cycle, result: Result) -> Record:
        """End a cycle: with an error, with assumed pods, with a preemption, or with the root unschedulable."""
        root = cycle.entry.name
        if result.code is Code.ERROR:
            self._set_conditions(cycle.tree, Reason.SCHEDULER_ERROR)
            self.queue.back_off(cycle.entry)
            self._drop_if_done(root)
            return Record(EventName.CYCLE, root, Outcome.SCHEDULER_ERROR, steps=result.steps, reason=result.reason)
        if result.code is Code.SUCCESS:
            return self._succeed(cycle, result)
        preemption = self._post_filter(cycle.tree)
        self._set_conditions(cycle.tree, Reason.UNSCHEDULABLE)
        # ``failure`` says why no room can be made. It is empty if the preemption works.
        if not preemption.failure:
            return self._preempt(cycle, result, preemption)
        # The cycle has not seen the events since its snapshot. If one may help, the root must not wait for another.
        if cycle.event_seen:
            self.queue.back_off(cycle.entry)
        else:
            self.queue.set_aside(cycle.entry)
        self._drop_if_done(root)
        reason = reworded(
            result.reason, f"{result.reason}; preemption: {preemption.failure}", preemption=preemption.failure
        )
        return Record(
            EventName.CYCLE,
            root,
            Outcome.UNSCHEDULABLE,
            nominated=preemption.nominations,
            steps=result.steps,
            reason=reason,
        )

    def _post_filter(self, tree: Group) -> Preemption:
        """PodGroupPostFilter: look for victims whose eviction lets the root fit. It changes no pod."""
        registry = self.registry
        if not registry.is_group(tree.name) and tree.name not in registry.pods:
            return Preemption(failure="the pod was deleted")
        if refusal := why_not_eligible(registry, self.snapshot, tree.name, self.options):
            return Preemption(failure=refusal)
        priority, candidates = registry.priority(tree.name), self._candidates
        # The cached victims serve only the same priority and the same nodes. A snapshot's ``shape`` counts the changes
        # to its set of nodes, and is unrelated to the shape of a tree of groups.
        if candidates is None or candidates.priority != priority or candidates.shape != self.snapshot.shape:
            candidates = Candidates(registry, self.snapshot, priority, self.options)
            self._candidates = candidates
        # The busy nodes have changed since the snapshot, or have a pod that is still coming or going.
        busy_nodes = set(self.snapshot.by_name if self.cache.nodes_changed else self.cache.changed_nodes)
        busy_nodes.update(registry.pods[name].node for name in self._binding | registry.terminating)
        return post_filter(candidates, tree, busy_nodes, self.options, self.ties)

    def _forget_candidates_of(self, group: str) -> None:
        """Drop the cached victims if a group that has changed has scheduled pods."""
        if any(self.snapshot.scheduled_of(leaf) for leaf in self.registry.leaves_of(group)):
            self._candidates = None

    def _succeed(self, cycle: Cycle, result: Result) -> Record:
        """Assume all placed pods, and requeue the others.

        ``Edition.DESIGN`` follows upstream's documentation, in which the others return to activeQ with their old
        timestamp. In upstream's code they back off.
        """
        root = cycle.entry.name
        assumed: list[Assignment] = []
        lost: list[str] = []
        for pod, node in result.assignments:
            tracked = self.registry.pods.get(pod.name)
            if tracked is None or tracked.pod is not pod:
                continue  # deleted during the cycle
            if node not in self.cache.infos:
                lost.append(pod.name)  # Assume fails, which rejects only this pod
                continue
            tracked.phase, tracked.node = Phase.ASSUMED, node
            self.cache.add(pod, node)
            self._binding.add(pod.name)
            assumed.append((pod, node))
        self._clear_nominations(cycle.tree)
        for leaf in cycle.tree.leaves():
            self._set_condition(leaf.name, Reason.SCHEDULED if leaf.name in result.feasible else Reason.UNSCHEDULABLE)
        if self.options.edition is Edition.DESIGN and not lost:
            self.queue.activate(cycle.entry, self.registry.shape(root))
        else:
            self.queue.back_off(cycle.entry)
        self._drop_if_done(root)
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

    def _preempt(self, cycle: Cycle, result: Result, preemption: Preemption) -> Record:
        """Evict the victims, nominate the pods and back off. Nothing is bound (K8).

        Nominations last until the root is scheduled or its pods are deleted. If an early cycle dropped them, other pods
        would take the freed room.
        """
        self.registry.terminating |= set(preemption.victims)
        self._clear_nominations(cycle.tree)
        for pod, node in preemption.nominations:
            if pod.name in self.registry.pods:
                self.registry.nominated[pod.name] = node
        self.queue.back_off(cycle.entry)
        self._drop_if_done(cycle.entry.name)
        return Record(
            EventName.CYCLE,
            cycle.entry.name,
            Outcome.PREEMPTING,
            evicted=preemption.victims,
            nominated=preemption.nominations,
            steps=result.steps,
            reason=result.reason,
        )

    # ---- bindings

    def bind_succeeded(self, name: str) -> Record:
        """Complete PreBind and Bind of an assumed pod."""
        tracked = self.registry.pods.get(name)
        if tracked is None or tracked.phase is not Phase.ASSUMED:
            return _refused(EventName.BIND_SUCCEEDED, name, "no binding of that pod is under way")
        self._binding.discard(name)
        tracked.phase, tracked.started = Phase.BOUND, self.queue.now
        self._wake_for_bound_pod()
        return Record(EventName.BIND_SUCCEEDED, name)

    def bind_failed(self, name: str) -> Record:
        """Fail PreBind or Bind of an assumed pod. Only that pod is forgotten, and its root is requeued (K5)."""
        tracked = self.registry.pods.get(name)
        if tracked is None or tracked.phase is not Phase.ASSUMED:
            return _refused(EventName.BIND_FAILED, name, "no binding of that pod is under way")
        self._binding.discard(name)
        self.cache.remove(name)
        tracked.phase, tracked.node = Phase.PENDING, ""
        root = self.registry.key_of(tracked.pod)
        self._wake_all(but=root)
        # A root that was dropped from the queue counts as gated. In any other place than these two, it is due for
        # another try already.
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

    # ---- moving roots in the queue

    def _ungate_above(self, name: str) -> tuple[str, ...]:
        """Call ``_ungate`` for the root above a group."""
        leaves = self.registry.leaves_of(name) if name in self.registry.composites else [name]
        roots = {root for leaf in leaves if (root := self.registry.root_of(leaf)) is not None}
        return tuple(activated for root in sorted(roots) for activated in self._ungate(root))

    def _ungate(self, root: str) -> tuple[str, ...]:
        """PreEnqueue: move a gated root to activeQ if it has enough pods. Return it if it moves, and otherwise ().

        A queued root is not checked again. If it has lost pods since, its cycle fails.
        """
        if self.queue.place(root) is not Place.GATED or not self.registry.is_ready(root, self.options.edition):
            return ()
        if not self.registry.has_pending(root):
            return ()
        entry = self.queue.entry(root, self.registry.priority(root))
        self.queue.activate(entry, self.registry.shape(root))
        return (root,)

    def _drop_if_done(self, root: str) -> None:
        """Dequeue a root without pending pods. A running cycle does this when it ends."""
        if self.queue.place(root) is not Place.POPPED and not self.registry.has_pending(root):
            self.queue.drop(root)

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

    # ---- nominations and conditions

    def _nominations(self, root: str) -> list[Nominated]:
        """Return every nominated pod, as the cycle of ``root`` sees it."""
        registry = self.registry
        if not (registry.nominated or self.parked):
            return []
        assignments = [(registry.pods[name].pod, node) for name, node in sorted(registry.nominated.items())]
        assignments += self.parked.values()
        return [Nominated(pod, node, is_own=registry.key_of(pod) == root) for pod, node in assignments]

    def _clear_nominations(self, tree: Group) -> None:
        for leaf in tree.leaves():
            for pod in leaf.pods:
                self.registry.nominated.pop(pod.name, None)

    def _set_conditions(self, tree: Group, reason: Reason) -> None:
        for leaf in tree.leaves():
            self._set_condition(leaf.name, reason)

    def _set_condition(self, group: str, reason: Reason) -> None:
        """Set PodGroupInitiallyScheduled, unless it is already True (K21)."""
        current = self.conditions.get(group)
        is_final = current is not None and current.status
        if group in self.registry.groups and not is_final:
            self.conditions[group] = Condition(reason)


def _refused(event: EventName, name: str, reason: str) -> Record:
    return Record(event, name, Outcome.REFUSED, reason=reason)
