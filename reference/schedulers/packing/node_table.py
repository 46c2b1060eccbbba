"""The free resources of the nodes, as one NumPy row for each resource, so that all nodes are judged at once.

For example, two nodes with 8 and 3 free GPUs have the row ``[8, 3]``. Dividing it by a request of 4 gives ``[2, 0]``,
the pods that each can take. Row 0 is always ``pods``. A node keeps its column when it is removed, and gets it back if
it returns. Where GPUs are shared, a sum is not enough, so those nodes also have `Cards` with the load of each device.

Amounts fit in 64 bits, and are only compared, or subtracted where they fit.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Self

import numpy as np
import numpy.typing as npt

from reference.cluster import (
    PODS,
    Cluster,
    Constraints,
    Node,
    Resources,
    TopologyConstraint,
    total,
)
from reference.cluster.cards import Cards, cards_of

Mask = npt.NDArray[np.bool_]
Row = npt.NDArray[np.int64]

_ENOUGH = 2**62
"""The pod limit of a node that has none (``Node.counted``)."""
SCORE_BITS = 42
"""For scores, amounts are cut to so many bits. They can then be multiplied by a million without overflow."""


@dataclass(frozen=True, slots=True, eq=False)
class Ask:
    """The minimum of a task group. ``amounts`` has the row and the amount of each resource that a pod requests."""

    count: int
    amounts: tuple[tuple[int, int], ...]
    constraints: Constraints
    topology: tuple[TopologyConstraint, ...]
    apart_from: int | None = None
    """If its pods need distinct nodes, the number of the gang's first task group that shares this rule."""


@dataclass(frozen=True, slots=True, eq=False)
class Shape:
    """What a gang needs of the nodes. ``pooled`` is the sum of its requests, by row."""

    asks: tuple[Ask, ...]
    topology: tuple[TopologyConstraint, ...]
    pooled: tuple[tuple[int, int], ...]


@dataclass(slots=True, eq=False)
class Cell:
    """``pods`` of task group number ``group`` on node number ``node``."""

    group: int
    ask: Ask
    node: int
    pods: int


class NodeTable:
    """The free amounts by node, in order of first arrival."""

    def __init__(self, cluster: Cluster) -> None:
        self._start = _Start(cluster)
        self.nodes: list[Node] = []
        self._index: dict[str, int] = {}
        self._there = np.zeros(0, dtype=np.bool_)
        """By node, whether it has not been removed."""
        self._limit_pods: set[int] = set()
        """The nodes that limit their number of pods."""

        self.row_of = {PODS: 0}
        self.free = np.zeros((1, 0), dtype=np.int64)
        self._capacity = np.zeros((1, 0), dtype=np.int64)
        self.largest = [1]
        """By row, the largest capacity of any node."""
        self._pooled = [0]
        """The free amounts of all nodes together, which rule out most waiting gangs without a look at any node."""
        self._scales: tuple[Row, Row] | None = None

        self._cards: dict[int, dict[int, Cards]] = {}
        """By node and row."""
        self._borrowed: set[int] = set()
        """The nodes whose cards a copy still shares with its original."""

    # --- nodes ---

    def add(self, node: Node) -> None:
        """Add a node. One of the initial cluster comes with its running pods."""
        for name in node.capacity:
            self._row(name)
        is_initial = self._start.nodes.get(node.name) is node
        available = self._start.free[node.name] if is_initial else node.available
        free = [available.amount(name) for name in self.row_of]
        capacity = [node.capacity.amount(name) for name in self.row_of]
        self.largest = list(map(max, self.largest, capacity, strict=False))
        place = self._index.setdefault(node.name, len(self.nodes))
        if PODS in node.capacity:
            self._limit_pods.add(place)
        else:
            self._limit_pods.discard(place)
            free[0] = capacity[0] = _ENOUGH
        if place == len(self.nodes):
            self.nodes.append(node)
            self.free = np.hstack([self.free, np.array(free, dtype=np.int64)[:, None]])
            self._capacity = np.hstack([self._capacity, np.array(capacity, dtype=np.int64)[:, None]])
            self._there = np.append(self._there, True)
        else:
            self.nodes[place] = node
            self.free[:, place] = free
            self._capacity[:, place] = capacity
            self._there[place] = True
        for name, cards in cards_of(node).items():
            self._cards.setdefault(place, {})[self._row(name)] = cards
            if is_initial:
                for request in self._start.requests.get(node.name, ()):
                    cards.add(request.amount(name))
        self._pool(place, 1)

    def remove(self, node: str) -> None:
        """Remove a node whose pods have been given back."""
        place = self._index[node]
        self._there[place] = False
        self._cards.pop(place, None)
        self._pool(place, -1)

    def total(self) -> Resources:
        """Return the total capacity of the current nodes."""
        return total(node.capacity for node, there in zip(self.nodes, self._there, strict=True) if there)

    def copy(self) -> Self:
        """Return a table with the same nodes, in which pods come and go. It is valid until this one changes."""
        other = object.__new__(type(self))  # copy.copy takes five times as long
        other.__dict__.update(self.__dict__)
        other.free, other._pooled, other._cards = self.free.copy(), self._pooled.copy(), self._cards.copy()
        other._borrowed = set(self._cards)
        return other

    def _pool(self, place: int, sign: int) -> None:
        """Add a node's free amounts to those of all nodes (1), or subtract them (-1)."""
        for row, free in enumerate(self.free[:, place].tolist()):
            self._pooled[row] += sign * max(free, 0)
        self._scales = None
        self._nodes_changed()

    def _nodes_changed(self) -> None:
        """A subclass forgets here what it has derived from the nodes."""

    def _row(self, name: str) -> int:
        """Return the row of a resource, which is added on first use."""
        if name not in self.row_of:
            self.row_of[name] = len(self.row_of)
            self.largest.append(1)
            self._pooled.append(0)
            row = np.zeros((1, len(self.nodes)), dtype=np.int64)
            self.free, self._capacity = (np.vstack([rows, row]) for rows in (self.free, self._capacity))
            self._scales = None
        return self.row_of[name]

    def scaled(self) -> tuple[Row, Row]:
        """Return the low bits that each row loses in a score, and the capacities without them."""
        if self._scales is None:
            bits = [max(amount.bit_length() - SCORE_BITS, 0) for amount in self.largest]
            shift = np.array(bits, dtype=np.int64)[:, None]
            self._scales = shift, np.maximum(self._capacity >> shift, 1)
        return self._scales

    # --- pods ---

    def release(self, cell: Cell, pods: int) -> None:
        """Remove this many pods of ``cell``, or add them if the number is negative."""
        node = cell.node
        for row, amount in cell.ask.amounts:
            self._pooled[row] += amount * pods
            if row or node in self._limit_pods:
                self.free[row, node] = self.free.item(row, node) + amount * pods
        if node in self._cards:
            if node in self._borrowed:
                self._borrowed.remove(node)
                self._cards[node] = {row: cards.copy() for row, cards in self._cards[node].items()}
            for cards, amount in self._shared(cell.ask, node):
                for _ in range(abs(pods)):
                    if pods > 0:
                        cards.remove(amount, cell)
                    else:
                        cards.add(amount, cell)

    def release_all(self, cells: Iterable[Cell]) -> None:
        """Remove all pods of ``cells``."""
        for cell in cells:
            self.release(cell, cell.pods)

    def cards_have_room(self, ask: Ask, node: int) -> bool:
        """Return whether the devices of a node, if it has shared ones, can take one more pod."""
        return node not in self._cards or any(self._steps(ask, node, 1))

    def _steps(self, ask: Ask, node: int, pods: int) -> Iterator[int]:
        """Yield 1 for each pod, while the cards have room for another."""
        for _ in range(pods):
            if not all(cards.fits(amount) for cards, amount in self._shared(ask, node)):
                return
            yield 1

    def _shared(self, ask: Ask, node: int) -> list[tuple[Cards, int]]:
        cards = self._cards[node]
        return [(cards[row], amount) for row, amount in ask.amounts if row in cards]


class _Start:
    """The nodes of the initial cluster, with what runs on them."""

    def __init__(self, cluster: Cluster) -> None:
        self.nodes = {node.name: node for node in cluster.nodes}
        self.free = cluster.free_by_node()
        self.requests: dict[str, list[Resources]] = {}
        for pod in cluster.running:
            self.requests.setdefault(pod.node, []).append(pod.resources)
