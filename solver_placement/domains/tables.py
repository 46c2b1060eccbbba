"""The problem and the state of the search as arrays, which compiled code can read."""

# float: prices and sizes, which only order gangs and nodes
import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

import numpy as np
import numpy.typing as npt

from reference.cluster import Assignment, Cluster, Placement, TopologyConstraint
from solver_placement.classes.naming import flavor_assignments
from solver_placement.classes.presolve import why_no_way
from solver_placement.classes.problem import Piece, Problem
from solver_placement.domains.rules import GangRules
from solver_placement.methods.arrays import Arrays, Floats, Ints

NONE = -1
Pair = tuple[int, int]
Records = npt.NDArray[Any]
Record = Any
"""Named whole numbers that compiled code can change in place: see `new_record`."""

WAY = np.dtype(
    [(name, np.int64) for name in ("family", "weight", "pods", "level", "pieces", "pieces_end", "uses", "uses_end")]
)
"""A way to admit a gang. ``level`` is that of its widest scope. A pair of fields is a range of another table."""
PIECE = np.dtype([(name, np.int64) for name in ("pod", "count", "first", "scopes", "scopes_end", "apart", "apart_end")])
"""``count`` pods of class ``pod``, from the gang's pod number ``first`` on."""
USE = np.dtype([("limit", np.int64), ("amount", np.int64)])
"""How much a way uses of one limit, such as a quota."""
POD = np.dtype([(name, np.int64) for name in ("gang", "pod", "node", "card", "next", "previous")])
"""One pod of a gang. The pods of a node form a linked list."""


def new_record(*names: str) -> Record:
    """Return a record with these attributes, which are all 0."""
    return np.zeros(1, [(name, np.int64) for name in names]).view(np.recarray)[0]


class Tables(NamedTuple):
    """What does not change. A level is a tuple of label keys."""

    requests: Ints
    """By pod class and resource."""
    fits: Ints
    """By node class and pod class."""
    node_class: Ints
    capacity: Ints
    scale: Floats
    """By resource, the inverse of a node's usual amount."""
    least: Ints
    """By resource, the smallest request."""
    domain: Ints
    """By level and node, or NONE."""
    by_domain: Ints
    """By level, the nodes in order of their domains."""
    bounds: Ints
    """By level and domain, where it begins in ``by_domain``."""
    ways: Records
    pooled: Ints
    """By way and resource."""
    log_weight: Floats
    log_price: Floats
    """By way, the logarithms of its weight and of its price."""
    pieces: Records
    scopes: Ints
    """Pairs of a scope's number in its way, and its level."""
    apart: Ints
    """Pairs of a level and a piece, which is the same or an earlier one."""
    uses: Records
    first_gang: Ints
    """By family."""
    first_pod: Ints
    """By gang."""
    cards: Ints
    """By node, how many of its devices can be shared."""
    shared: int
    """The resource that is allocated by device, or NONE."""
    card_size: int


class State(NamedTuple):
    """A valid placement."""

    free: Ints
    loads: Ints
    """By node and device, the sum of its shares."""
    room: Ints
    """By limit."""
    way: Ints
    """By gang, or NONE."""
    waiting: Ints
    """By family, how many gangs wait. They are in ``stack``, from the family's first gang on."""
    stack: Ints
    pods: Records
    first_pod_on: Ints
    """By node, or NONE if it is empty."""
    totals: Record
    """The admitted ``weight``, and the number of ``nodes`` in use."""


class Layout:
    """Builds the arrays for ``problem``, which is that of ``separate``, and reads a placement from them."""

    def __init__(self, cluster: Cluster, problem: Problem, rules: Mapping[str, GangRules]) -> None:
        self.problem, self.arrays, self._rules = problem, Arrays(problem), rules
        self.names = [name for node in problem.nodes for name in node.members]
        labels = {node.name: node.labels for node in cluster.nodes}
        self._labels = [labels[name] for name in self.names]
        self._class = np.repeat(np.arange(len(problem.nodes)), self.arrays.nodes)
        self._levels: dict[tuple[str, ...], int] = {}
        self._domains: list[Ints] = []
        self._largest: dict[tuple[int, int], int] = {}
        self._members = {gang.family: gang.members for gang in problem.gangs}
        self.ways: list[tuple[int, tuple[Piece, ...], GangRules]] = []
        """The gang class, pieces and rules of each way that the search may take."""
        self.impossible = set(range(len(problem.gangs)))
        """The gang classes that no domain has room for."""
        for g, gang in enumerate(problem.gangs):
            own = rules.get(gang.members[0])
            for parts in problem.pieces(gang.members[0], gang.form):
                if own is None or self._has_domain(parts, own):
                    self.impossible.discard(g)
                    present = {piece.group for piece in parts}
                    if own and all(company & present for group, company in own.needs if group in present):
                        self.ways.append((g, tuple(sorted(parts, key=self._hardest)), own))

    def _hardest(self, piece: Piece) -> float:
        return -float((self.arrays.requests[piece.pods] / self.arrays.free.max(axis=0).clip(1)).max())

    def _level(self, keys: tuple[str, ...]) -> int:
        if keys not in self._levels:
            self._levels[keys], near = len(self._levels), TopologyConstraint(keys)
            numbers: dict[tuple[str, ...] | None, int] = {None: NONE}
            found = [numbers.setdefault(near.domain(labels), len(numbers) - 1) for labels in self._labels]
            self._domains.append(np.array(found, np.int64))
        return self._levels[keys]

    def _has_domain(self, parts: Sequence[Piece], rules: GangRules) -> bool:
        for scope, piece in itertools.product(rules.scopes, parts):
            if scope.is_exact and piece.group in scope.groups:
                if (key := (piece.pods, level := self._level(scope.keys))) not in self._largest:
                    rooms = np.bincount(self._domains[level] + 1, self.arrays.fits[self._class, piece.pods])
                    self._largest[key] = int(rooms[1:].max(initial=0))
                if self._largest[key] < piece.count:
                    return False
        return True

    def domains(self, keys: tuple[str, ...]) -> int:
        """Return the number of domains of a level."""
        level = self._level(keys)
        return int(self._domains[level].max()) + 1

    def _pieces(self, parts: Sequence[Piece], rules: GangRules) -> Iterator[tuple[list[Pair], list[Pair]]]:
        """Yield the scopes of each piece, widest first, and the pieces that it must stay apart from."""
        scopes = sorted(rules.scopes, key=lambda scope: self.domains(scope.keys))
        for i, piece in enumerate(parts):
            apart = {
                (self._level((key,)), j)
                for key, *groups in rules.apart
                for j, other in enumerate(parts[: i + 1])
                if {piece.group, other.group} == set(groups)
            }
            yield (
                [(s, self._level(each.keys)) for s, each in enumerate(scopes) if piece.group in each.groups],
                sorted(apart),
            )

    def tables(self, prices: Floats) -> Tables:
        """Return the tables. ``prices`` are by pod class."""
        problem, arrays = self.problem, self.arrays
        uses: dict[int, list[Pair]] = {}
        for i, row in enumerate(problem.limits):
            for g, n in row.uses.items():
                uses.setdefault(g, []).append((i, n))
        ways, pieces, scopes, apart, rows = (list[Sequence[int]]() for _ in range(5))
        most = dict.fromkeys(range(max(self._members) + 1), 0)
        for g, parts, rules in self.ways:
            gang, first, pods, levels = problem.gangs[g], len(pieces), 0, list[Sequence[int]]()
            for piece, (near, far) in zip(parts, self._pieces(parts, rules), strict=True):
                ranges = len(scopes), len(scopes) + len(near), len(apart), len(apart) + len(far)
                pieces.append((piece.pods, piece.count, pods, *ranges))
                scopes += near
                apart += [(level, first + j) for level, j in far]
                pods, levels = pods + piece.count, [*levels, *near]
            level, own = min(map(tuple, levels), default=(0, NONE))[1], uses.get(g, [])
            ways.append((gang.family, gang.weight, pods, level, first, len(pieces), len(rows), len(rows) + len(own)))
            rows += own
            most[gang.family] = max(most[gang.family], pods)
        sizes = [len(self._members.get(family, ())) for family in most]
        classes, capacity = [g for g, _, _ in self.ways], arrays.free[self._class]
        pooled = np.array([sum(k * arrays.requests[t] for t, k in problem.gangs[g].pods) for g in classes], np.int64)
        scale = 1 / capacity.mean(axis=0).clip(1)
        price, size = arrays.needs.priced(prices)[classes], (pooled * scale).max(axis=1)
        price = price / max(price.mean(), 1e-9) + size / size.mean() / 10
        domain = np.array(self._domains, np.int64).reshape(-1, len(self.names))
        order = domain.argsort(axis=1, kind="stable")
        bounds = [np.searchsorted(np.sort(each), np.arange(len(each) + 1)) for each in domain]
        devices = [(r, each) for node in problem.nodes for r, each in enumerate(node.devices) if each]
        shared, card_size = (devices[0][0], devices[0][1].size) if devices else (NONE, 1)
        cards = [each.count if devices and (each := node.devices[shared]) else 0 for node in problem.nodes]
        return Tables(
            requests=arrays.requests,
            fits=arrays.fits,
            node_class=self._class,
            capacity=capacity,
            scale=scale,
            least=arrays.requests.min(axis=0),
            domain=domain,
            by_domain=order,
            bounds=np.array(bounds, np.int64).reshape(-1, len(self.names) + 1),
            ways=np.array(ways, WAY),
            pooled=pooled,
            log_weight=np.log(arrays.weights[classes]),
            log_price=np.log(price),
            pieces=np.array(pieces, PIECE),
            scopes=_pairs(scopes),
            apart=_pairs(apart),
            uses=np.array(rows, USE),
            first_gang=np.cumsum([0, *sizes]),
            first_pod=np.cumsum([0, *np.repeat(list(most.values()), sizes)]),
            cards=np.array(cards, np.int64)[self._class],
            shared=shared,
            card_size=card_size,
        )

    def empty(self, tables: Tables) -> State:
        """Return the state in which every gang waits."""
        loads = np.zeros((len(self.problem.nodes), tables.cards.max()), np.int64)
        if tables.shared != NONE:
            for c, node in enumerate(self.problem.nodes):
                if devices := node.devices[tables.shared]:
                    loads[c, : devices.count] = devices.size - np.array(devices.free(), np.int64)
        gangs, pods = tables.first_gang[-1], np.zeros(tables.first_pod[-1], POD)
        pods["gang"] = np.repeat(np.arange(gangs), np.diff(tables.first_pod))
        return State(
            free=tables.capacity.copy(),
            loads=loads[self._class],
            room=self.arrays.limits.copy(),
            way=np.full(gangs, NONE),
            waiting=np.diff(tables.first_gang),
            stack=np.arange(gangs),
            pods=pods,
            first_pod_on=np.full(len(self.names), NONE),
            totals=new_record("weight", "nodes"),
        )

    def placement(self, tables: Tables, way: Ints, nodes: Ints, left_out: str) -> Placement:
        """Return the placement with this way for each gang and this node for each pod. Earlier gangs are admitted."""
        members = {family: iter(names) for family, names in self._members.items()}
        assignments, reserved, admitted = [], [], set[str]()
        for number in np.flatnonzero(way != NONE).tolist():
            g, parts, _ = self.ways[way[number]]
            admitted.add(name := next(members[self.problem.gangs[g].family]))
            first = tables.first_pod[number]
            for piece in parts:
                used, counts = np.unique(nodes[first : first + piece.count], return_counts=True)
                cells = zip(used.tolist(), counts.tolist(), strict=True)
                assignments += [Assignment(name, piece.group, self.names[node], count) for node, count in cells]
                reserved.append((name, piece.reservation, piece.count))
                first += piece.count
        pending = {name: why for name, why in self.reasons(left_out).items() if name not in admitted}
        return Placement(
            tuple(sorted(assignments)), tuple(sorted(admitted)), pending, flavors=flavor_assignments(reserved)
        )

    def reasons(self, left_out: str) -> dict[str, str]:
        """Return for every gang why it would be pending, in order of name."""
        problem = self.problem
        possible = {gang.family for g, gang in enumerate(problem.gangs) if g not in self.impossible}
        found = dict(problem.hopeless)
        for g, gang in enumerate(problem.gangs):
            why = left_out
            if gang.family not in possible:
                near = tuple(TopologyConstraint(scope.keys) for scope in self._rules[gang.members[0]].scopes)
                why = why_no_way(replace(problem.application(g), topology=near))
            found |= dict.fromkeys(gang.members, why)
        return dict(sorted(found.items()))


def _pairs(rows: Sequence[Sequence[int]]) -> Ints:
    return np.array(rows, np.int64).reshape(-1, 2)
