"""An incremental index of the best node.

Ray tries every node with all remaining requests, takes the first with the highest score, and repeats. Two facts give
the same result faster:

- Identical nodes take the same requests, so only one is tried.
- Requests only decrease. A node's result holds while enough of each request that it took remains.

Each group of identical nodes is therefore ranked in a heap, and retried only when a request that it took runs short.
"""

from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from heapq import heappop, heappush

from reference.schedulers.ray.node import Fill, Need, Rules, SchedulingNode, Source, try_schedule
from reference.schedulers.ray.request import InstanceStatus

Ties = Callable[[str], tuple[float, ...]]
"""The tie-breakers of a node type. Larger is better."""


class SortedRequests:
    """The requests of one pass, sorted, and how many of each are left."""

    def __init__(self, needs: Sequence[Need], counts: Sequence[int]) -> None:
        self.needs = needs
        self.remaining = list(counts)
        self.waiting = [index for index, count in enumerate(counts) if count]

    def take(self, took: Sequence[tuple[int, int]]) -> None:
        """Subtract placed requests."""
        for index, count in took:
            self.remaining[index] -= count
            if not self.remaining[index]:
                self.waiting.remove(index)

    def fits_somewhere_in(self, node: SchedulingNode, source: Source) -> bool:
        """Return whether the node has the resources for any request, ignoring labels."""
        return any(self.needs[index].fits(node.available[source]) for index in self.waiting)


@dataclass(slots=True, eq=False)
class _Group:
    """Identical nodes, with their numbers.

    ``fill`` is what the first would take, or None if unknown. It was computed on ``tried``, and gives ``filled``.
    """

    nodes: deque[tuple[int, SchedulingNode]] = field(default_factory=deque)
    fill: Fill | None = None
    tried: SchedulingNode | None = None
    filled: SchedulingNode | None = None
    version: int = 0
    is_out: bool = False


class Candidates:
    """The candidate nodes for the remaining ``demand``, in the order of ``add``."""

    def __init__(self, demand: SortedRequests, source: Source, *, rules: Rules, alike_once: bool, ties: Ties) -> None:
        self._demand, self._source, self._ties = demand, source, ties
        self._rules, self._alike_once = rules, alike_once
        self._groups: dict[object, _Group] = {}
        self._ranked: list[tuple[tuple[float, ...], int, int, _Group]] = []
        self._watched: list[list[tuple[int, int, int, _Group]]] = [[] for _ in demand.needs]
        self._labels = frozenset(label for need in demand.needs for label in need.request.labels)
        self._twins: list[_Group] = []
        self._number = self._versions = 0

    def add(self, node: SchedulingNode) -> None:
        """Append a node. Nodes are numbered from 1."""
        self._number += 1
        key = self._key(node)
        group = self._groups.get(key)
        if group is None:
            group = self._groups[key] = _Group()
            if self._is_one_of_twins(node):
                self._twins.append(group)
        group.nodes.append((self._number, node))
        if len(group.nodes) == 1 or group in self._twins:
            self._rank(group)

    def take_best(self) -> tuple[int, SchedulingNode] | None:
        """Remove the best node, subtract what it takes from the demand, and return its number and its filled state."""
        while self._ranked:
            _, number, version, group = heappop(self._ranked)
            if version != group.version or group.fill is None:
                continue
            node, fill = group.nodes.popleft()[1], group.fill
            if group.filled is None or group.tried is not node:
                group.tried, group.filled = node, fill.onto(node, self._source)
            filled = group.filled
            self._demand.take(fill.took)
            for each in (group, *self._twins):
                self._rank(each)
            self._rank_short_groups(fill.took)
            return number, filled
        return None

    def _key(self, node: SchedulingNode) -> object:
        if self._is_one_of_twins(node):
            return node.twin
        if self._alike_once and node.instance_status is not InstanceStatus.RAY_RUNNING:
            return node.looks[self._source]
        labels = self._labels.union(*(request.labels for request, _ in node.scheduled[self._source]))
        # Ignore other labels: they decide nothing, and some are unique to a node.
        relevant = frozenset((label, node.labels.get(label)) for label in labels)
        return relevant, node.holds[self._source]

    def _is_one_of_twins(self, node: SchedulingNode) -> bool:
        return bool(node.twin) and not self._alike_once

    def _rank(self, group: _Group) -> None:
        """Rank the group by its first node, recomputing its fill if necessary."""
        self._versions += 1
        group.version = self._versions
        if not group.nodes or group.is_out:
            return
        number, node = group.nodes[0]
        if group.tried is not None and group.tried.scheduled[self._source] != node.scheduled[self._source]:
            group.fill = None
        if group in self._twins:
            group.fill = None  # their fill also depends on how many twins and requests remain
        if group.fill is not None and any(self._demand.remaining[i] < count for i, count in group.fill.took):
            group.fill = None
        if group.fill is None:
            group.tried, group.filled = node, None
            group.fill = self._try(node, len(group.nodes))
            if group.fill is None:  # final, because requests only decrease
                group.is_out = True
                return
        rank = (*group.fill.score, *self._ties(node.node_type))
        heappush(self._ranked, (tuple(-value for value in rank), number, group.version, group))
        for index, count in group.fill.took:
            heappush(self._watched[index], (-count, number, group.version, group))

    def _rank_short_groups(self, took: Sequence[tuple[int, int]]) -> None:
        """Rank again the groups whose fill needs more of a request than remains."""
        for index, _ in took:
            watched, left = self._watched[index], self._demand.remaining[index]
            while watched and -watched[0][0] > left:
                _, _, version, group = heappop(watched)
                if version == group.version:
                    self._rank(group)

    def _try(self, node: SchedulingNode, places: int) -> Fill | None:
        if not self._is_one_of_twins(node):
            return self._try_once(node)
        # Twins are one object in Ray, so each try adds to the earlier ones. The chosen twin keeps all of that, although
        # only its own requests count as placed.
        best: Fill | None = None
        last: Fill | None = None
        for _ in range(places):
            fill = self._try_once(last.onto(node, self._source) if last else node)
            if fill is None:
                break
            if best is None or fill.score > best.score:
                best = fill
            last = fill
        return replace(last, took=best.took, score=best.score) if best and last else None

    def _try_once(self, node: SchedulingNode) -> Fill | None:
        demand = self._demand
        return try_schedule(node, self._source, demand.needs, demand.remaining, demand.waiting, self._rules)
