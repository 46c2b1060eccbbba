"""Finds a node for a pod, and keeps the nodes up to date as pods come and go. Both YuniKorn schedulers use it.

A pod goes to the first node, in the order of node_order.py, that has room and that no waiting pod has *reserved*.

In a busy cluster most searches fail, and they fail again in every cycle. So we log the nodes that free resources, and
remember how long that log was when a pod fitted nowhere. If a pod failed on 1,000 nodes and only node 7 has lost a pod
since, the next search for an equal pod looks at node 7 alone.

A pod is given in three parts. ``resources`` is its request, and ``constraints`` are its selectors and tolerations: a
node that matches them and is not cordoned *admits* the pod. ``neighbours`` are its labels and its rules about other
pods, such as affinity and spread, and ``ALONE`` has none. Only the first two parts make up the key ``Pod``.
"""

import itertools
from collections.abc import Hashable, Iterable, Iterator

from reference.cluster import ALONE, Constraints, InterPodConstraints, Node, Resources, RunningPod
from reference.cluster.neighbours import Selector
from reference.framework.neighbourhood import company, selects
from reference.schedulers.yunikorn.node_order import SortedNodes, Weights
from reference.schedulers.yunikorn.node_reasons import NodeReasons
from reference.schedulers.yunikorn.node_table import NodeTable, Pod
from reference.schedulers.yunikorn.node_to_reserve import NodeToReserve
from reference.schedulers.yunikorn.options import NodeOrder


class Nodes(NodeTable):
    """A table of nodes that can be changed and searched. Inside, a node is known by its number in the table.

    It inherits these members from ``NodeTable``:

        index           the numbers of the nodes, by name
        states          by number, the room of a node. ``short_of(request)`` names a resource that it lacks, or is None.
        free_amounts    by number, just the free amounts of that room
        cordoned        the names of the cordoned nodes
        around          which pods are on which node, for the rules between pods
        _admits         for some constraints, whether each node admits the pod

    ``to_reserve`` chooses the node that a pod reserves if it fits nowhere, and ``reasons`` says why it fits nowhere.
    Both keep caches, so the methods here tell them of changes.
    """

    def __init__(
        self,
        nodes: Iterable[Node],
        order: NodeOrder,
        running: Iterable[RunningPod] = (),
        weights: Weights | None = None,
    ) -> None:
        super().__init__()
        for node in nodes:
            self._append(node)
        for pod in running:
            self.states[self.index[pod.node]].change(pod.resources, 1, pod.name)
            self.around.change(pod.node, pod.neighbours, 1, pod.is_terminating)
        self._closed_at_start = frozenset(self.cordoned)
        self._reserved: set[int] = set()
        self._freed: list[int] = []
        """The log of the nodes that have freed resources or lost their reservation."""
        self._no_room: dict[Pod, int] = {}
        """For each pod that fitted nowhere, the length of ``_freed`` at that time."""
        self._awaited: set[Selector] = set()
        """The label selectors of the pods whose arrival may satisfy the affinity or spread of a pod that failed."""
        self._order = SortedNodes(self, order, weights)
        """The nodes by their usage. One whose pods change is marked as ``stale``, and sorted in before a search."""
        self.to_reserve = NodeToReserve(self, self._order, self._reserved)
        self.reasons = NodeReasons(self)

    def restart(self) -> None:
        """Prepare for another run: drop the reservations, and all that is known about earlier searches. Pods stay."""
        self._reserved.clear()
        self._freed.clear()
        self._no_room.clear()
        self._awaited.clear()
        self.to_reserve.restart()
        self.reasons.surveys.clear()

    # --- searching ---

    def first(
        self, resources: Resources, constraints: Constraints, neighbours: InterPodConstraints = ALONE
    ) -> str | None:
        """Return the first of ``choices``, or None."""
        return next(self.choices(resources, constraints, neighbours), None)

    def choices(
        self, resources: Resources, constraints: Constraints, neighbours: InterPodConstraints = ALONE
    ) -> Iterator[str]:
        """Yield the unreserved nodes that can take a pod, best first."""
        if self.are_full(resources, constraints):
            return
        with_room = self._with_room(resources, constraints)
        first = next(with_room, None)
        if first is None:
            self._no_room[resources, constraints] = len(self._freed)
            return
        # ``rules`` is None if no pod on any node matters to this one.
        rules = self.around.filter(neighbours, constraints)
        for node in itertools.chain((first,), with_room):
            if rules is None or rules.why_not(self.around.nodes[node]) is None:
                yield node
        # A caller that takes a node stops reading, so here the pod has failed. If it has an affinity or a spread rule,
        # other pods may make a node suitable by arriving. ``company`` returns the selectors of those pods.
        self._awaited.update(company(neighbours))

    def have_room(self, resources: Resources, constraints: Constraints) -> bool:
        """Return whether the pod fits on an unreserved node, apart from the rules between pods."""
        if self.are_full(resources, constraints):
            return False
        if next(self._with_room(resources, constraints), None) is None:
            self._no_room[resources, constraints] = len(self._freed)
            return False
        return True

    def are_full(self, resources: Resources, constraints: Constraints) -> bool:
        """Return True if the pod fitted nowhere, and fits on no unreserved node that has freed resources since.

        False does not promise room. It means that a search is needed.
        """
        pod = (resources, constraints)
        failed_at = self._no_room.get(pod)
        if failed_at is None:  # it has not failed
            return False
        if failed_at == len(self._freed):  # nothing was freed since
            return True
        allowed = self._admits(constraints)
        for number in set(self._freed[failed_at:]) - self._reserved:
            if allowed[number] and self.states[number].short_of(resources) is None:
                del self._no_room[pod]
                return False
        self._no_room[pod] = len(self._freed)
        return True

    def _with_room(self, resources: Resources, constraints: Constraints) -> Iterator[str]:
        """Yield the unreserved nodes that admit the pod and have room, best first."""
        allowed, request, free_amounts = self._admits(constraints), dict(resources.items()), self.free_amounts
        # Most nodes lack what the previous one did, so that one resource is tested first.
        last_lacking, needed = "", 0
        self._order.refresh()  # sorts in the nodes that are marked as ``stale``
        for _, _, name, number in self._order.best_first:
            if not allowed[number]:
                continue
            free = free_amounts[number]
            if (last_lacking in free and free[last_lacking] < needed) or number in self._reserved:
                continue
            lacking = self.states[number].short_of(request)
            if lacking:
                last_lacking, needed = lacking, request[lacking]
            else:
                yield name

    # --- pods and reservations ---

    def take(
        self, node: str, resources: Resources, neighbours: InterPodConstraints = ALONE, pod: Hashable = None
    ) -> bool:
        """Add a pod to ``node``. Return True if that may satisfy the affinity or spread of a pod that failed.

        ``pod`` identifies it, so that ``give`` frees the same device, such as a shared GPU, that it took.
        """
        number = self.index[node]
        self.states[number].change(resources, 1, pod)
        self._note_change(number)
        self._order.stale.add(number)
        self.around.change(node, neighbours, 1)
        if not self._awaited:
            return False
        met = {selector for selector in self._awaited if selects(selector, neighbours)}
        self._awaited -= met
        return bool(met)

    def give(
        self, node: str, resources: Resources, neighbours: InterPodConstraints = ALONE, pod: Hashable = None
    ) -> None:
        """Remove a pod from ``node``, unless the node is gone."""
        number = self.index.get(node)
        if number is None:
            return
        self.states[number].change(resources, -1, pod)
        self._note_change(number)
        self._order.stale.add(number)
        self._freed.append(number)
        self.around.change(node, neighbours, -1)

    def occupy(self, pod: RunningPod, count: int) -> None:
        """Add (1) or remove (-1) a pod that stays for a whole run.

        Call it before any search. Unlike ``take`` and ``give``, it does not update what failed searches remember.
        """
        number = self.index[pod.node]
        self.states[number].change(pod.resources, count, pod.name)
        self._order.stale.add(number)
        self.to_reserve.forget_scores(number)
        self.around.change(pod.node, pod.neighbours, count, pod.is_terminating)

    def reserve(self, node: str) -> None:
        """Leave ``node`` out of ``choices`` and ``to_reserve``."""
        self._reserved.add(self.index[node])
        self._note_change(self.index[node])

    def unreserve(self, node: str) -> None:
        """Undo ``reserve``."""
        self._reserved.discard(self.index[node])
        self._note_change(self.index[node])
        self._freed.append(self.index[node])

    @property
    def changes(self) -> int:
        """A counter that grows whenever a node's pods or reservation change."""
        return len(self.to_reserve.changes)

    def _note_change(self, number: int) -> None:
        """Tell the caches of ``reasons`` and ``to_reserve`` that the pods or the reservation of a node changed."""
        self.reasons.surveys.clear()
        self.to_reserve.note_change(number)

    # --- nodes ---

    def add(self, node: Node, free: Resources | None = None) -> None:
        """Add a node. ``free`` gives its free resources if it already has pods."""
        number = self._append(node)
        if free is not None:
            self.states[number].free = dict(free)
            self.free_amounts[number] = self.states[number].free
        self._order.add(number)
        self._forget_usable_nodes()
        self._no_room.clear()  # any pod may fit there

    def remove(self, node: str) -> Node:
        """Remove and return a node."""
        number = self.index.pop(node)
        self._order.remove(number)
        self.around.remove_node(node)
        self.cordoned.discard(node)
        self._forget_usable_nodes()
        return self.nodes[number]

    def cordon(self, node: str) -> None:
        """Mark ``node`` as unschedulable."""
        self.cordoned.add(node)
        self._forget_usable_nodes()

    def uncordon(self, node: str) -> None:
        """Mark ``node`` as schedulable."""
        self.cordoned.discard(node)
        self._forget_usable_nodes()
        self._no_room.clear()

    def closed_at_start(self, node: str) -> bool:
        """Return whether ``node`` is cordoned in the initial cluster."""
        return node in self._closed_at_start

    def _forget_usable_nodes(self) -> None:
        """Drop the caches of which nodes admit which pods."""
        super()._forget_usable_nodes()
        self.to_reserve.forget_usable_nodes()
        self.reasons.forget_usable_nodes()
