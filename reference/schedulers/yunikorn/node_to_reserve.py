"""Chooses the node that a pod reserves when it fits nowhere.

Upstream takes the node with the lowest FitInScore: the sum of the shares of its free resources that the pod would
leave unused. For a pod that asks only for 4 GPUs, a node with 3 GPUs and some memory free scores 1, for the memory, and
a completely full node scores 0. So upstream prefers a full node to one that lacks little.

Scoring every node for each waiting pod would be slow. Each size of pod therefore keeps a heap of the nodes. A node that
changes gets a new version and a new entry, and its old entries are dropped when they come to the top.
"""

import functools
import heapq
from typing import Final

from reference.cluster import Resources
from reference.schedulers.yunikorn.node_order import SortedNodes, SortKey
from reference.schedulers.yunikorn.node_table import NodeTable

_MAX_ENTRIES_PER_NODE: Final = 3
"""A heap that would grow beyond this consists mostly of old entries, and is built anew."""


@functools.lru_cache(maxsize=4096)
def _known_scores(free: tuple[tuple[str, int], ...]) -> dict[str, float]:
    """Return the FitInScores by ``_Ranking.key``, in one dictionary for all nodes with these free resources."""
    return {}


class _Ranking:
    """The nodes that pods of one size may reserve."""

    def __init__(self, resources: Resources, usable: set[int]) -> None:
        self.asked = dict(resources.items())
        self.key = repr(self.asked)  # the hash of a string is cached
        self.usable = usable
        self.heap: list[tuple[float, SortKey, int]] = []
        """Each entry has a node's FitInScore, its place in the usual order, and its version."""
        self.changes_seen: int | None = None


class NodeToReserve:
    """The rankings for the nodes of a table, without those in the caller's set ``reserved``."""

    def __init__(self, table: NodeTable, order: SortedNodes, reserved: set[int]) -> None:
        self._table = table
        self._order = order
        self._reserved = reserved
        self.changes: list[int] = []
        """The nodes whose pods or reservation have changed, in order."""
        self._versions: dict[int, int] = {}
        """For each of those, the length of ``changes`` after its last change. The others have version 0."""
        self._rankings: dict[Resources, _Ranking] = {}
        self._usable: dict[Resources, set[int]] = {}
        self._scores: dict[int, dict[str, float]] = {}
        """By node, the ``_known_scores`` of its free resources."""

    def note_change(self, i: int) -> None:
        """Record that the pods or the reservation of a node have changed."""
        self.changes.append(i)
        self._versions[i] = len(self.changes)
        self._scores.pop(i, None)

    def forget_scores(self, i: int) -> None:
        """Record that a node's pods have changed before any search, which is no entry of ``changes``."""
        self._scores.pop(i, None)

    def forget_usable_nodes(self) -> None:
        """Start afresh after a node has come, gone, or changed its cordon."""
        self._rankings.clear()
        self._usable.clear()

    def restart(self) -> None:
        self.changes.clear()
        self._versions.clear()
        self._rankings.clear()

    def best(self, resources: Resources) -> str | None:
        """Return the unreserved node with the lowest FitInScore, of those that are large enough."""
        ranking = self._rankings.get(resources)
        if ranking is None:
            if resources not in self._usable:
                self._usable[resources] = set(self._table.large_enough(resources).values())
            ranking = self._rankings[resources] = _Ranking(resources, self._usable[resources])
        if ranking.changes_seen != len(self.changes):
            self._update(ranking)
        if not ranking.heap:
            return None
        _, (_, _, name, _), _ = ranking.heap[0]
        return name

    def _update(self, ranking: _Ranking) -> None:
        """Enter the nodes that have changed, and drop old entries from the top."""
        self._order.refresh()
        heap, seen, versions, sort_keys = ranking.heap, ranking.changes_seen, self._versions, self._order.keys
        if seen is None or len(heap) + len(self.changes) - seen > _MAX_ENTRIES_PER_NODE * len(self._table.index):
            heap.clear()
            changed = ranking.usable
        else:
            changed = ranking.usable.intersection(self.changes[seen:])
        for i in changed - self._reserved:
            scores = self._scores.get(i)
            if scores is None:
                scores = self._scores[i] = _known_scores(tuple(self._table.free_amounts[i].items()))
            score = scores.get(ranking.key)
            if score is None:
                score = scores[ranking.key] = _fit_in_score(self._table.free_amounts[i], ranking.asked)
            heapq.heappush(heap, (score, sort_keys[i], versions.get(i, 0)))
        ranking.changes_seen = len(self.changes)
        while heap:
            _, (_, _, _, i), version = heap[0]
            if version == versions.get(i, 0):
                break
            heapq.heappop(heap)


def _fit_in_score(free: dict[str, int], asked: dict[str, int]) -> float:
    unused_shares = []
    for name, amount in free.items():
        unused = amount - asked.get(name, 0)
        if amount > 0 and unused > 0:
            unused_shares.append(unused / amount)
    return sum(unused_shares)
