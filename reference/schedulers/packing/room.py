"""The free resources of the nodes as one NumPy row per resource, so that a heuristic scores all nodes at once.

Amounts fit in 64 bits, and are only compared, or subtracted where they fit. For scores they are cut to 42 bits before
being multiplied by a million, so nothing overflows.
"""

from __future__ import annotations

import enum
import itertools
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
import numpy.typing as npt

from reference.cluster import (
    PODS,
    Application,
    Cluster,
    Constraints,
    Node,
    Reason,
    ReasonCode,
    Resources,
    TaskGroup,
    TopologyConstraint,
    total,
)
from reference.cluster.cards import Cards, cards_of
from reference.cluster.distinct_nodes import needs_distinct_nodes
from reference.framework.reasons import pod_of

Mask = npt.NDArray[np.bool_]
Row = npt.NDArray[np.int64]

_MILLION = 1_000_000
_BITS = 42
_FEW_NODES = 64
"""Up to here, a loop is faster than further calls of NumPy."""
_ENOUGH = 2**62
"""The pod limit of a node that has none (``Node.counted``)."""


class NodeRule(enum.Enum):
    """The rule that chooses among the nodes with room."""

    FIRST_FIT = "first-fit"
    BEST_FIT = "best-fit"
    DOT_PRODUCT = "dot-product"


@dataclass(frozen=True, slots=True)
class ScoreRule:
    """Chooses the node with the highest ``score(request, free, node)``. The amounts are in base units."""

    score: Callable[[Mapping[str, int], Mapping[str, int], Node], Any]
    value: str = "score"
    """The name of the rule, as that of a `NodeRule`."""


Rule = NodeRule | ScoreRule


def why_no_room(app: Application, placed: int) -> Reason:
    """Return the reason of a gang for which a heuristic found nodes for only the first ``placed`` pods."""
    ends = itertools.accumulate(group.min_member for group in app.task_groups)
    group = next(group.name for group, end in zip(app.task_groups, ends, strict=True) if end > placed)
    text = f"only {placed} of {app.members} pods fit; no node for another" if placed else "no node for a"
    return Reason(f"{text} {pod_of(group)}", ReasonCode.NO_NODE_FITS, task_group=group, fit=placed, minimum=app.members)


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


class Room:
    """The free amounts by node, in order of first arrival. With ``keeps_topology``, gangs stay in their domains."""

    def __init__(self, cluster: Cluster, *, keeps_topology: bool = False) -> None:
        self._start = {node.name: node for node in cluster.nodes}
        self._free_at_start = cluster.free_by_node()
        self._running: dict[str, list[Resources]] = {}
        for pod in cluster.running:
            self._running.setdefault(pod.node, []).append(pod.resources)
        self._keeps_topology = keeps_topology
        self._types = {PODS: 0}
        self.nodes: list[Node] = []
        self._index: dict[str, int] = {}
        self._free, self._capacity = np.zeros((1, 0), dtype=np.int64), np.zeros((1, 0), dtype=np.int64)
        self._pooled = [0]
        """The free amounts of all nodes together, which rule out most waiting gangs without a look at any node."""
        self._cards: dict[int, dict[int, Cards]] = {}
        """By node and row."""
        self._borrowed: set[int] = set()
        """The nodes whose cards a copy still shares with its original."""
        self._there = np.zeros(0, dtype=np.bool_)
        self._limit_pods: set[int] = set()
        self._largest = [1]
        self._allowed: dict[Constraints, Mask | None] = {}
        self._domains: dict[tuple[TopologyConstraint, ...], Row] = {}
        self._scales: tuple[Row, Row] | None = None
        self._shapes: dict[object, Shape] = {}
        self._last_shapes: dict[int, tuple[Application, Shape]] = {}
        """By the identity of the task groups, which the jobs of a trace share."""
        self._pools: dict[Shape, bool] = {}
        self._singles: dict[tuple[str, TaskGroup], Cell] = {}

    # --- nodes ---

    def add(self, node: Node) -> None:
        """Add a node. One of the initial cluster comes with its running pods."""
        for name in node.capacity:
            self._row(name)
        is_initial = self._start.get(node.name) is node
        free = self._free_at_start[node.name] if is_initial else node.available
        rows = [[each.amount(name) for name in self._types] for each in (free, node.capacity)]
        self._largest = list(map(max, self._largest, rows[1]))
        if PODS not in node.capacity:
            rows[0][0] = rows[1][0] = _ENOUGH
        place = self._index.setdefault(node.name, len(self.nodes))
        (self._limit_pods.add if PODS in node.capacity else self._limit_pods.discard)(place)
        if place == len(self.nodes):
            self.nodes.append(node)
            self._free = np.hstack([self._free, np.array(rows[0], dtype=np.int64)[:, None]])
            self._capacity = np.hstack([self._capacity, np.array(rows[1], dtype=np.int64)[:, None]])
            self._there = np.append(self._there, True)
        else:
            self.nodes[place], self._there[place] = node, True
            self._free[:, place], self._capacity[:, place] = rows
        for name, cards in cards_of(node).items():
            self._cards.setdefault(place, {})[self._row(name)] = cards
            if is_initial:
                for request in self._running.get(node.name, ()):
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

    def copy(self) -> Room:
        """Return a room with the same nodes, in which pods come and go. It is valid until this one changes."""
        other = object.__new__(type(self))  # copy.copy takes five times as long
        other.__dict__.update(self.__dict__)
        other._free, other._pooled, other._cards = self._free.copy(), self._pooled.copy(), self._cards.copy()
        other._borrowed = set(self._cards)
        return other

    def _pool(self, place: int, sign: int) -> None:
        for row, free in enumerate(self._free[:, place].tolist()):
            self._pooled[row] += sign * max(free, 0)
        self._allowed.clear()
        self._domains.clear()
        self._pools.clear()
        self._scales = None

    def _row(self, name: str) -> int:
        if name not in self._types:
            self._types[name] = len(self._types)
            self._largest.append(1)
            self._pooled.append(0)
            row = np.zeros((1, len(self.nodes)), dtype=np.int64)
            self._free, self._capacity = (np.vstack([rows, row]) for rows in (self._free, self._capacity))
            self._scales = None
        return self._types[name]

    # --- gangs ---

    def shape(self, app: Application) -> Shape:
        """Return the same object for gangs that need the same."""
        known = self._last_shapes.get(id(app.task_groups))
        if known and known[0].task_groups is app.task_groups and known[0].topology == app.topology:
            return known[1]
        rules = [group.neighbours for group in app.task_groups]
        apart = tuple([rules.index(rule) if needs_distinct_nodes(rule) else None for rule in rules])
        key = app.topology, apart, *[(g.min_member, g.min_resource, g.constraints, g.topology) for g in app.task_groups]
        shape = self._shapes.get(key)
        if shape is None:
            asks = tuple(map(self._ask, app.task_groups, apart))
            shape = self._shapes[key] = Shape(asks, self._required(app.topology), self._rows(app.placeholder_ask))
        self._last_shapes[id(app.task_groups)] = app, shape
        return shape

    def _ask(self, group: TaskGroup, apart_from: int | None = None) -> Ask:
        amounts = self._rows(group.pod_resource)
        return Ask(group.min_member, amounts, group.constraints, self._required(group.topology), apart_from)

    def _rows(self, request: Resources) -> tuple[tuple[int, int], ...]:
        return tuple((self._row(name), amount) for name, amount in request.items() if amount > 0)

    def _required(self, topology: Sequence[TopologyConstraint]) -> tuple[TopologyConstraint, ...]:
        return tuple(each for each in topology if each.required and self._keeps_topology)

    def may_fit(self, shape: Shape) -> bool:
        """Return whether all nodes together have room for the gang."""
        pooled = self._pooled
        for row, amount in shape.pooled:  # noqa: SIM110  # a hot path
            if amount > pooled[row]:
                return False
        return True

    def pooled(self) -> list[int]:
        """Return the free amounts of all nodes together, by row."""
        return self._pooled.copy()

    def is_pool(self, shape: Shape) -> bool:
        """Return whether ``may_fit`` is exact, because there is one node and only its amounts matter."""
        if (known := self._pools.get(shape)) is None:
            is_plain = len(self.nodes) == 1 and not self._cards and not shape.topology
            is_plain = is_plain and all(ask.apart_from is None for ask in shape.asks)
            known = is_plain and all(not a.topology and self._admits(a.constraints) is None for a in shape.asks)
            self._pools[shape] = known
        return known

    def place(self, rule: Rule, shape: Shape) -> list[Cell] | int:
        """Take a node for each member. If one finds none, change nothing and return how many did."""
        if self.is_pool(shape) and self.may_fit(shape):
            cells = [Cell(group, ask, 0, ask.count) for group, ask in enumerate(shape.asks) if ask.count]
            for cell in cells:
                self.release(cell, -cell.pods)
            return cells
        most = 0
        for domain in self._within(shape.topology, shape.asks, None):
            cells = []
            for group, ask in enumerate(shape.asks):
                if ask.count and not self._place_group(rule, group, ask, domain, cells):
                    break
            else:
                return cells
            most = max(most, sum(cell.pods for cell in cells))
            self.release_all(cells)
        return most

    def fits(self, rule: Rule, shape: Shape) -> bool:
        """Return whether ``place`` would succeed."""
        if not self.may_fit(shape):
            return False
        if len(shape.asks) == 1 and not (self._cards or shape.topology or shape.asks[0].topology):
            ask = shape.asks[0]  # equal pods fit under every rule or under none
            return int(np.minimum(np.maximum(self._counts(ask, None), 0), ask.count).sum()) >= ask.count
        if isinstance(cells := self.place(rule, shape), int):
            return False
        self.release_all(cells)
        return True

    def release(self, cell: Cell, pods: int) -> None:
        """Remove this many pods of ``cell``, or add them if the number is negative."""
        node = cell.node
        for row, amount in cell.ask.amounts:
            self._pooled[row] += amount * pods
            if row or node in self._limit_pods:
                self._free[row, node] = self._free.item(row, node) + amount * pods
        if node in self._cards:
            if node in self._borrowed:
                self._borrowed.remove(node)
                self._cards[node] = {row: cards.copy() for row, cards in self._cards[node].items()}
            for cards, amount in self._shared(cell.ask, node):
                for _ in range(abs(pods)):
                    (cards.remove if pods > 0 else cards.add)(amount, cell)

    def release_all(self, cells: Iterable[Cell]) -> None:
        """Remove all pods of ``cells``."""
        for cell in cells:
            self.release(cell, cell.pods)

    def _place_group(self, rule: Rule, group: int, ask: Ask, outer: Mask | None, cells: list[Cell]) -> bool:
        """Append the group's cells. After a failure they are those of the last domain that was tried."""
        before = len(cells)
        if ask.apart_from is not None:
            outer = np.ones_like(self._there) if outer is None else outer.copy()
            outer[[cell.node for cell in cells if cell.ask.apart_from == ask.apart_from]] = False
        for domain in self._within(ask.topology, (ask,), outer):
            if len(cells) > before:
                self.release_all(cells[before:])
                del cells[before:]
            left = ask.count
            for node, pods in self._choices(rule, ask, domain):
                cell, most = Cell(group, ask, node, 0), min(pods, left)
                for step in self._steps(ask, node, most) if node in self._cards else (most,):
                    self.release(cell, -step)
                    cell.pods += step
                if cell.pods:
                    cells.append(cell)
                    left -= cell.pods
                    if not left:
                        return True
        return False

    def _steps(self, ask: Ask, node: int, pods: int) -> Iterator[int]:
        """Yield 1 for each pod, while the cards have room for another."""
        for _ in range(pods):
            if not all(cards.fits(amount) for cards, amount in self._shared(ask, node)):
                return
            yield 1

    def _shared(self, ask: Ask, node: int) -> list[tuple[Cards, int]]:
        cards = self._cards[node]
        return [(cards[row], amount) for row, amount in ask.amounts if row in cards]

    def _choices(self, rule: Rule, ask: Ask, domain: Mask | None) -> Iterable[tuple[int, int]]:
        """Return the nodes with room, the best first, and how many pods may go to each in a row."""
        counts = self._counts(ask, domain)
        if rule is NodeRule.FIRST_FIT and len(counts) <= _FEW_NODES:
            return [each for each in enumerate(counts.tolist()) if each[1] > 0]
        places = (counts > 0).nonzero()[0]
        if isinstance(rule, ScoreRule):
            return self._by_score(rule, ask, places, counts)
        if rule is NodeRule.DOT_PRODUCT:
            return self._by_product(ask, places, counts)
        if rule is NodeRule.BEST_FIT and len(places) > 1:  # a pod only makes its node a better fit
            places = places[self._left_over(ask, places).argsort(kind="stable")]
        if not self._cards:
            places = places[: ask.count or 1]
        return zip(places.tolist(), counts[places].tolist(), strict=True)

    def _counts(self, ask: Ask, domain: Mask | None) -> Row:
        """Return how many pods each node has room for, without regard to cards."""
        counts: Row | None = None
        for row, amount in ask.amounts:
            if row or self._limit_pods or len(ask.amounts) == 1:
                each = self._free[row] // amount
                counts = each if counts is None else np.minimum(counts, each)
        assert counts is not None  # every pod asks for one of ``pods``
        if ask.apart_from is not None:
            counts = np.minimum(counts, 1)
        if (allowed := self._admits(ask.constraints)) is not None:
            counts *= allowed
        return counts if domain is None else np.where(domain, counts, 0)

    def _admits(self, constraints: Constraints) -> Mask | None:
        """Return the nodes that a pod may use, or None for all."""
        try:
            return self._allowed[constraints]
        except KeyError:
            allowed = np.array([node.admits(constraints) for node in self.nodes], dtype=np.bool_) & self._there
            return self._allowed.setdefault(constraints, None if allowed.all() else allowed)

    def _within(
        self, topology: tuple[TopologyConstraint, ...], asks: Sequence[Ask], outer: Mask | None
    ) -> Sequence[Mask | None]:
        """Return the domains inside ``outer`` that have room for each of ``asks`` on its own."""
        if not topology:
            return (outer,)
        if topology not in self._domains:
            numbers: dict[object, int] = {None: 0}
            keys = ([each.domain(node.labels) for each in topology] for node in self.nodes)
            found = [numbers.setdefault(None if None in key else tuple(key), len(numbers)) for key in keys]
            self._domains[topology] = np.array(found, dtype=np.int64)
        of_node = self._domains[topology]
        has_room = np.arange(of_node.max(initial=0) + 1) > 0
        for ask in asks:
            has_room &= np.bincount(of_node, self._counts(ask, outer).clip(0, ask.count), 1) >= ask.count
        return [(of_node == each) & (True if outer is None else outer) for each in has_room.nonzero()[0]]

    # --- single pods ---

    def best(self, rule: Rule, group: TaskGroup) -> str | None:
        """Return the node that ``rule`` chooses for a member of ``group``, or None if none has room."""
        ask = self._ask(group)
        nodes = (node for node, _ in self._choices(rule, ask, None))
        return next((self.nodes[n].name for n in nodes if n not in self._cards or any(self._steps(ask, n, 1))), None)

    def take(self, node: str, group: TaskGroup) -> None:
        """Add a member of ``group`` to ``node``."""
        self.release(self._single(node, group), -1)

    def give(self, node: str, group: TaskGroup) -> None:
        """Remove a member of ``group`` from ``node``."""
        self.release(self._single(node, group), 1)

    def _single(self, node: str, group: TaskGroup) -> Cell:
        return self._singles.setdefault((node, group), Cell(0, self._ask(group), self._index[node], 1))

    # --- scores: they leave out row 0, because not all nodes limit pods ---

    def _left_over(self, ask: Ask, places: Row) -> Row:
        shift, capacity = self._scaled()
        free = self._free.take(places, axis=1)
        for row, amount in ask.amounts:
            free[row] -= amount
        shares: Row = ((free >> shift)[1:] * _MILLION // capacity[1:].take(places, axis=1)).sum(axis=0)
        return shares

    def _by_product(self, ask: Ask, places: Row, counts: Row) -> Iterator[tuple[int, int]]:
        """Yield a node for one pod at a time. The caller takes it before it asks again."""
        weights = []
        for row, amount in ask.amounts:
            bits = max(self._largest[row].bit_length() - _BITS, 0)
            if row and (whole := self._largest[row] >> bits):
                weights.append((row, bits, whole, (min(amount, self._largest[row]) >> bits) * _MILLION // whole))
        scores, left = np.zeros(len(places), dtype=np.int64), len(places)
        for row, bits, whole, asked in weights:
            scores += (self._free[row].take(places) >> bits) * _MILLION // whole * asked
        while left:
            best = scores.argmax()
            node = places.item(best)
            yield node, 1
            counts[node] -= 1
            if counts[node] and (node not in self._cards or any(self._steps(ask, node, 1))):
                free = self._free[:, node].tolist()
                scores[best] = sum([(free[r] >> bits) * _MILLION // whole * a for r, bits, whole, a in weights])
            else:
                scores[best], left = -1, left - 1

    def _by_score(self, rule: ScoreRule, ask: Ask, places: Row, counts: Row) -> Iterator[tuple[int, int]]:
        """Like ``_by_product``. A pod changes only the score of its own node."""
        names = list(self._types)
        request = {names[row]: amount for row, amount in ask.amounts}

        def score(node: int) -> Any:
            return rule.score(request, dict(zip(names, self._free[:, node].tolist(), strict=True)), self.nodes[node])

        def has_room(node: int) -> bool:
            return counts[node] > 0 and (node not in self._cards or any(self._steps(ask, node, 1)))

        scores = {node: score(node) for node in places.tolist() if has_room(node)}
        while scores:
            best = max(scores, key=scores.__getitem__)
            yield best, 1
            counts[best] -= 1
            if has_room(best):
                scores[best] = score(best)
            else:
                del scores[best]

    def _scaled(self) -> tuple[Row, Row]:
        """Return the low bits that each row loses, and the capacities without them."""
        if self._scales is None:
            shift = np.array([max(each.bit_length() - _BITS, 0) for each in self._largest], dtype=np.int64)[:, None]
            self._scales = shift, np.maximum(self._capacity >> shift, 1)
        return self._scales
