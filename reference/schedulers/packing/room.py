"""Places a whole gang on the nodes, greedily, or leaves them as they were.

A gang's needs are first reduced to a `Shape`, which equal gangs share. Its task groups are then placed in turn, each
pod on the node that the rule prefers. A required topology adds an outer loop over the domains. For example, a gang of
two pods that must share a rack is tried in the first rack with room for both. If another of its task groups then fails
there, its pods are released, and the next rack is tried.

The data comes from `NodeTable` (node_table.py):

- An `Ask` is the minimum of one task group: how many pods, and what each needs. A `Shape` has one for each task group.
  An ask with a number in ``apart_from`` takes one pod to a node, and no node of another ask with that number.
- A `Cell` is some pods of one task group on one node. A placement is a list of cells.
- ``free`` has a *row* for each resource and a column for each node. Row 0 counts pods, and each pod asks for 1 of it.
  The types `Row` and `Mask` have a number and a truth value for each node. ``_pooled`` has the sum of each row.
- A *domain* is a set of nodes, such as a rack, given as a `Mask`. None stands for all nodes.
- A removed node keeps its column, and is False in the mask ``_there``.
- *Cards* are devices, such as GPUs, that pods can share. A share must fit on one card, which a node's sum does not
  show. So on the nodes in ``_cards``, pods are added one at a time.
- ``release(cell, n)`` frees the room of n pods. With a negative n it takes that room, which is how pods are placed.

A simulation asks for a placement millions of times, so most answers are cached, and sums rule out a gang before any
node is read.
"""

import itertools
from collections.abc import Iterable, Sequence

import numpy as np

from reference.cluster import (
    Application,
    Cluster,
    Constraints,
    Node,
    Reason,
    ReasonCode,
    TaskGroup,
    TopologyConstraint,
)
from reference.cluster.reasons import clauses
from reference.framework.reasons import pod_of
from reference.schedulers.packing.node_rules import NodeRule, Rule, ScoreRule, by_product, by_score, left_over
from reference.schedulers.packing.node_table import Ask, Cell, Mask, NodeTable, Row, Shape
from reference.schedulers.packing.shapes import Shapes

_FEW_NODES = 64
"""Up to here, a loop is faster than further calls of NumPy."""
_NO_DOMAIN = 0
"""The number that stands for the domain of a node that lacks a label of the topology."""


def why_no_room(app: Application, placed: int) -> Reason:
    """Return the reason of a gang for which a heuristic found nodes for only the first ``placed`` pods."""
    ends = itertools.accumulate(group.min_member for group in app.task_groups)
    group = next(group.name for group, end in zip(app.task_groups, ends, strict=True) if end > placed)
    text = f"no node for {'another' if placed else 'a'} {pod_of(group)}"
    if placed:
        text = clauses(f"only {placed} of {app.members} pods fit", text)
    return Reason(text, ReasonCode.NO_NODE_FITS, task_group=group, fit=placed, minimum=app.members)


class Room(NodeTable):
    """Places gangs on the nodes of its table."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self._shapes = Shapes()
        self._singles: dict[tuple[str, TaskGroup], Cell] = {}
        """The cells of ``take`` and ``give``. Cards remember a share by its cell, so both must use the same object."""
        # The caches of _admits, _within and is_pool. They depend on the nodes.
        self._allowed: dict[Constraints, Mask | None] = {}
        self._domains: dict[tuple[TopologyConstraint, ...], Row] = {}
        self._pools: dict[Shape, bool] = {}

    def _nodes_changed(self) -> None:
        self._allowed.clear()
        self._domains.clear()
        self._pools.clear()

    # --- gangs ---

    def shape(self, app: Application) -> Shape:
        """Return the same object for gangs that need the same."""
        return self._shapes.of(app, self._row)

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
        known = self._pools.get(shape)
        if known is None:
            is_one_plain_node = len(self.nodes) == 1 and not self._cards
            known = is_one_plain_node and not shape.topology and all(map(self._is_unconstrained, shape.asks))
            self._pools[shape] = known
        return known

    def _is_unconstrained(self, ask: Ask) -> bool:
        return ask.apart_from is None and not ask.topology and self._admits(ask.constraints) is None

    def place(self, rule: Rule, shape: Shape) -> list[Cell] | int:
        """Take room for the whole gang, and return its cells.

        If it does not fit, change nothing, and return the most pods that found a node in any domain.
        """
        if self.is_pool(shape) and self.may_fit(shape):
            cells = [Cell(group, ask, 0, ask.count) for group, ask in enumerate(shape.asks) if ask.count]
            for cell in cells:
                self.release(cell, -cell.pods)  # takes the room
            return cells
        most_placed = 0
        for domain in self._within(shape.topology, shape.asks, None):
            cells = []
            for group, ask in enumerate(shape.asks):
                if ask.count and not self._place_group(rule, group, ask, domain, cells):
                    break
            else:  # every task group has been placed
                return cells
            most_placed = max(most_placed, sum(cell.pods for cell in cells))
            self.release_all(cells)
        return most_placed

    def fits(self, rule: Rule, shape: Shape) -> bool:
        """Return whether ``place`` would succeed."""
        if not self.may_fit(shape):
            return False
        has_only_equal_pods = len(shape.asks) == 1
        if has_only_equal_pods and not (self._cards or shape.topology or shape.asks[0].topology):
            # Such pods fit under every rule or under none, so it is enough to count.
            ask = shape.asks[0]
            by_node = np.minimum(np.maximum(self._counts(ask, None), 0), ask.count)  # the cap keeps the sum in 64 bits
            return int(by_node.sum()) >= ask.count
        cells = self.place(rule, shape)
        if isinstance(cells, int):
            return False
        self.release_all(cells)
        return True

    def _place_group(self, rule: Rule, group: int, ask: Ask, outer: Mask | None, cells: list[Cell]) -> bool:
        """Place task group number ``group`` within the gang's domain ``outer``, and return whether all its pods fit.

        Its cells are appended to ``cells``. After a failure they are those of the last domain that was tried, and the
        caller releases them.
        """
        before = len(cells)
        if ask.apart_from is not None:
            outer = np.ones_like(self._there) if outer is None else outer.copy()
            outer[[cell.node for cell in cells if cell.ask.apart_from == ask.apart_from]] = False
        for domain in self._within(ask.topology, (ask,), outer):
            if len(cells) > before:  # the last domain has failed
                self.release_all(cells[before:])
                del cells[before:]
            if self._fill_nodes(rule, group, ask, domain, cells):
                return True
        return False

    def _fill_nodes(self, rule: Rule, group: int, ask: Ask, domain: Mask | None, cells: list[Cell]) -> bool:
        """Give the pods of ``ask`` to the best nodes of one domain, as new ``cells``. Return whether all fit."""
        left = ask.count
        for node, room in self._choices(rule, ask, domain):
            cell, most = Cell(group, ask, node, 0), min(room, left)
            # With cards, ``_steps`` yields 1 for as long as another pod fits. Otherwise all go in one step.
            for pods in self._steps(ask, node, most) if node in self._cards else (most,):
                self.release(cell, -pods)  # takes the room
                cell.pods += pods
            if cell.pods:
                cells.append(cell)
                left -= cell.pods
                if not left:
                    return True
        return False

    def _choices(self, rule: Rule, ask: Ask, domain: Mask | None) -> Iterable[tuple[int, int]]:
        """Return the nodes with room, the best first, and how many pods each takes before the next is used."""
        counts = self._counts(ask, domain)
        if rule is NodeRule.FIRST_FIT and len(counts) <= _FEW_NODES:
            return [(node, count) for node, count in enumerate(counts.tolist()) if count > 0]
        places = (counts > 0).nonzero()[0]
        if isinstance(rule, ScoreRule):
            return by_score(self, rule, ask, places, counts)
        if rule is NodeRule.DOT_PRODUCT:
            return by_product(self, ask, places, counts)
        if rule is NodeRule.BEST_FIT and len(places) > 1:  # a pod only makes its node a better fit
            places = places[left_over(self, ask, places).argsort(kind="stable")]
        if not self._cards:
            places = places[: ask.count or 1]  # each of these takes at least one pod
        return zip(places.tolist(), counts[places].tolist(), strict=True)

    def _counts(self, ask: Ask, domain: Mask | None) -> Row:
        """Return how many pods each node has room for, without regard to cards."""
        counts: Row | None = None
        for row, amount in ask.amounts:
            # Skip row 0, the pod count, if no node limits it and the pod asks for something else too.
            if row or self._limit_pods or len(ask.amounts) == 1:
                by_resource = self.free[row] // amount
                counts = by_resource if counts is None else np.minimum(counts, by_resource)
        assert counts is not None  # every pod asks for one of ``pods``
        if ask.apart_from is not None:
            counts = np.minimum(counts, 1)
        allowed = self._admits(ask.constraints)
        if allowed is not None:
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
            self._domains[topology] = _domain_numbers(self.nodes, topology)
        domain_of_node = self._domains[topology]
        has_room = np.arange(domain_of_node.max(initial=0) + 1) != _NO_DOMAIN  # by domain
        for ask in asks:
            pods_by_node = self._counts(ask, outer).clip(0, ask.count)
            pods_by_domain = np.bincount(domain_of_node, weights=pods_by_node, minlength=1)
            has_room &= pods_by_domain >= ask.count
        inside = True if outer is None else outer
        return [(domain_of_node == domain) & inside for domain in has_room.nonzero()[0]]

    # --- single pods ---

    def best(self, rule: Rule, group: TaskGroup) -> str | None:
        """Return the node that ``rule`` chooses for a member of ``group``, or None if none has room."""
        ask = self._shapes.ask(group, self._row)
        nodes = (node for node, _ in self._choices(rule, ask, None))
        return next((self.nodes[node].name for node in nodes if self.cards_have_room(ask, node)), None)

    def take(self, node: str, group: TaskGroup) -> None:
        """Add a member of ``group`` to ``node``."""
        self.release(self._single(node, group), -1)

    def give(self, node: str, group: TaskGroup) -> None:
        """Remove a member of ``group`` from ``node``."""
        self.release(self._single(node, group), 1)

    def _single(self, node: str, group: TaskGroup) -> Cell:
        return self._singles.setdefault(
            (node, group), Cell(0, self._shapes.ask(group, self._row), self._index[node], 1)
        )


def _domain_numbers(nodes: Iterable[Node], topology: Sequence[TopologyConstraint]) -> Row:
    """Return the number of each node's domain. Nodes share one if they agree in every constraint of ``topology``."""
    numbers: dict[object, int] = {}
    found = []
    for node in nodes:
        domains = tuple(constraint.domain(node.labels) for constraint in topology)
        found.append(_NO_DOMAIN if None in domains else numbers.setdefault(domains, len(numbers) + 1))
    return np.array(found, dtype=np.int64)
