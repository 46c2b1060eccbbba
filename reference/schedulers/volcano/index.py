"""An incremental index of the best node for a task, with the same result as ``NodeChooser.best_of``.

A node's rank depends only on the task's shape and on the node. Each shape therefore has a heap of nodes, and a decision
rescores only the nodes that changed since the last task of that shape. Predicates are evaluated once for each set of
constraints, and ranks are cached by the node's amounts.
"""

import heapq
import itertools
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import cached_property

from reference.cluster import Constraints, TaintEffect
from reference.cluster.spreading import SYSTEM_CONSTRAINTS
from reference.framework.neighbourhood import Neighbourhood
from reference.framework.scores import topology_spread_scores
from reference.framework.spreading import domains_of, group_places, shortlist
from reference.schedulers.volcano.api import Shape, Task
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.plugins.plugin import Score

Rank = tuple[int, Score]
"""0 if the task fits now or 1 if it fits later, then the negated score. Smaller is better."""
Admits = Callable[[Task, NodeInfo], bool]
Ranker = Callable[[Task, NodeInfo], Rank | None]
"""Returns a node's rank for a task, or None if the task does not fit."""


class _Order:
    """The ranks of all nodes for one shape.

    ``heap`` may hold stale ranks beside the ``current`` ones. ``known`` caches ranks by a node's amounts, and
    ``position`` counts the changes seen.
    """

    def __init__(self, admitted: list[bool], position: int) -> None:
        self.admitted, self.position = admitted, position
        self.current: list[Rank | None] = [None] * len(admitted)
        self.heap: list[tuple[Rank, int]] = []
        self.known: dict[str, tuple[Rank | None, bool]] = {}
        self.with_room: set[str] = set()


class NodeIndex:
    """The index, shared by all sessions. Nodes are identified by their position in ``nodes``."""

    def __init__(self, nodes: Sequence[NodeInfo]) -> None:
        self.nodes = nodes
        self._place = {node.name: i for i, node in enumerate(nodes)}
        self._changed: list[int] = []
        self._orders: dict[Shape, _Order] = {}
        self._admitted: dict[Constraints, list[bool]] = {}
        self._scores: dict[Shape, dict[str, Score]] = {}
        self._admitting: dict[Constraints, list[NodeInfo]] = {}
        self.has_soft_taints = any(t.effect is TaintEffect.PREFER_NO_SCHEDULE for n in nodes for t in n.node.taints)

    def touch(self, node: str) -> None:
        """Record that a node has changed."""
        self._changed.append(self._place[node])
        if len(self._changed) > 8 * len(self.nodes) + 100_000:  # bounds the memory of long runs
            self._changed.clear()
            self._orders.clear()

    def admitting(self, task: Task, admits: Admits) -> list[NodeInfo]:
        """Return the nodes that match the task's selectors and tolerations. The list is shared."""
        if (found := self._admitting.get(key := task.spec.constraints)) is None:
            found = self._admitting[key] = list(itertools.compress(self.nodes, self._admits(task, admits)))
        return found

    def with_room(self, task: Task, admits: Admits, ranker: Ranker) -> Collection[str]:
        """Return the nodes that admit the task and whose ``future`` fits it. The set is valid until a change."""
        return self._order(task, admits, ranker).with_room

    def scores(self, task: Task, nodes: Sequence[NodeInfo], score: Callable[[Task, NodeInfo], Score]) -> list[Score]:
        """Return the score of each node, cached by its amounts."""
        known = self._scores.setdefault(task.shape, {})
        if len(known) > 4 * len(self.nodes) + 1000:
            known.clear()
        return [known[key] if (key := n.amounts) in known else known.setdefault(key, score(task, n)) for n in nodes]

    def ranked(
        self, task: Task, nodes: Sequence[NodeInfo], admits: Admits, ranker: Ranker
    ) -> list[tuple[Rank, NodeInfo]]:
        """Return those of ``nodes`` that admit the task and have room for it, each with its rank."""
        current, place = self._order(task, admits, ranker).current, self._place
        return [(rank, node) for node in nodes if (rank := current[place[node.name]]) is not None]

    def best(self, task: Task, admits: Admits, ranker: Ranker) -> NodeInfo | None:
        """Return the node of the best rank. Both callbacks must depend only on the task's shape and on the node."""
        order = self._order(task, admits, ranker)
        while order.heap:
            rank, place = order.heap[0]
            if order.current[place] == rank:
                return self.nodes[place]
            heapq.heappop(order.heap)
        return None

    def all_best(self, task: Task, admits: Admits, ranker: Ranker) -> list[NodeInfo]:
        """Return all nodes of the best rank, in order."""
        first = self.best(task, admits, ranker)
        if first is None:
            return []
        ranks = self._order(task, admits, ranker).current
        best = ranks[self._place[first.name]]
        return [node for node, rank in zip(self.nodes, ranks, strict=True) if rank == best]

    def best_with_spreading(
        self, task: Task, admits: Admits, ranker: Ranker, around: Neighbourhood, weight: int, counts_on_host: bool
    ) -> NodeInfo:
        """Like ``best``, with the score of default spreading added. The task must fit on some node."""
        ranks, pod = self._order(task, admits, ranker).current, task.spec.neighbours
        scores = [-rank[1] if rank and not rank[0] else None for rank in ranks]
        if scores.count(None) == len(scores):  # the nodes on which it fits later compete only if it fits on none now
            scores = [-rank[1] if rank else None for rank in ranks]
        peers = {self._place[node]: count for node, count in around.peers(pod.default_spread).items()}
        listed = shortlist(scores, self._domain_groups, peers)
        nodes = [self.nodes[place].node for place in listed]
        spreading = topology_spread_scores(
            around, pod, task.spec.constraints, nodes, stand_for=[*listed.values()], counts_on_host=counts_on_host
        )
        totals = {
            place: weight * spread + (scores[place] or 0) for place, spread in zip(listed, spreading, strict=True)
        }
        return self.nodes[max(sorted(totals), key=totals.__getitem__)]

    @cached_property
    def _domain_groups(self) -> list[list[int]]:
        keys = [key for key, _ in SYSTEM_CONSTRAINTS]
        return group_places(domains_of(node.node, keys) for node in self.nodes)

    def _admits(self, task: Task, admits: Admits) -> list[bool]:
        found = self._admitted.get(task.spec.constraints)
        if found is None:
            found = self._admitted[task.spec.constraints] = [admits(task, node) for node in self.nodes]
        return found

    def _order(self, task: Task, admits: Admits, ranker: Ranker) -> _Order:
        order = self._orders.get(task.shape)
        places: Iterable[int]
        if order is None:
            order = _Order(self._admits(task, admits), len(self._changed))
            self._orders[task.shape] = order
            places = range(len(self.nodes))
        elif order.position == len(self._changed):
            return order
        else:
            places = dict.fromkeys(self._changed[order.position :])
            order.position = len(self._changed)
        admitted, current, heap, known = order.admitted, order.current, order.heap, order.known
        if len(known) > 4 * len(self.nodes) + 1000:
            known.clear()
        for place in places:
            if not admitted[place]:
                continue
            node = self.nodes[place]
            amounts = node.amounts
            if (found := known.get(amounts)) is None:
                has_room = not node.short_of(task.resreq)
                found = known[amounts] = ranker(task, node) if has_room else None, has_room
            rank, has_room = found
            if has_room:
                order.with_room.add(node.name)
            else:
                order.with_room.discard(node.name)
            if rank != current[place]:
                current[place] = rank
                if rank is not None:
                    heapq.heappush(heap, (rank, place))
        return order
