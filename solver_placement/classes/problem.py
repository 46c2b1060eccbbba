"""The problem in counted classes, and the mapping back to names.

``reduction`` builds a problem from a cluster. ``Problem.check`` verifies a solution, and ``Problem.invert`` assigns
names in a fixed order. This follows the apply-and-invert design of CVXPY's reductions. All arithmetic is on integers.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from gangproof.runtime.errors import UserError
from reference.cluster import Application, Assignment, Placement, TaskGroup
from reference.cluster.flavor_quota import FlavorResource
from reference.cluster.placement import FlavorAssignment
from solver_placement.classes.arrange import Devices, have_room, loads

Pattern = tuple[tuple[int, int], ...]
"""The contents of one node, as sorted pairs of pod class and positive count."""

Form = tuple[int, Pattern, Pattern]
"""A way's missed levels of preferred topology, its required pods and its optional pods."""

Charge = tuple[tuple[FlavorResource, int], ...]
"""The Kueue quota that one pod reserves."""

LARGEST = 2**53
"""The largest supported objective. Integers up to this pass through every solver interface unchanged."""

MAX_UNITS = 2**61
"""The most of one resource that all gangs ask for, or all nodes have. Arrays hold such sums in 64 bits."""

LARGEST_WEIGHT = 2**40
"""The largest supported total weight. Bounds pass through floats, which must separate adjacent integers."""


class ProblemTooLarge(UserError, ValueError):
    """Amounts or weights whose sums do not fit the solver's integers."""


class Unsound(AssertionError):
    """A result that violates its own problem. This is always a solver bug."""


@dataclass(frozen=True, slots=True)
class PodClass:
    """Identical pods: ``request`` by resource in scaled units, and their ``total`` count."""

    request: tuple[int, ...]
    total: int


@dataclass(frozen=True, slots=True)
class GangClass:
    """One way of a family of identical gangs. ``members`` are ordered by submission time, then name.

    A limit row lets each member use at most one way of its ``family``. ``missed`` counts levels of preferred topology,
    and ``spare`` are a gang's optional pods. If ``extra`` is set, the class instead counts up to that many optional
    pods.
    """

    pods: Pattern
    weight: int
    queue: str
    members: tuple[str, ...]
    family: int
    missed: int = 0
    spare: Pattern = ()
    extra: int = 0
    opens: tuple[int, ...] = ()
    """If set, this class has no pods. It indicates that the application of these gang classes has started."""

    @property
    def count(self) -> int:
        return self.extra or len(self.members)

    @property
    def form(self) -> Form:
        """The key that distinguishes the ways of a family."""
        return self.missed, self.pods, self.spare


@dataclass(frozen=True, slots=True)
class Reservation:
    """What each pod of a Kueue pod set reserves."""

    pod_set: str = ""
    charge: Charge = ()
    node_labels: tuple[tuple[str, str], ...] = ()

    def narrowed(self, group: TaskGroup) -> TaskGroup:
        """Add the flavors' labels to the nodeSelector of a group with a spread, whose domains they narrow."""
        if not (self.node_labels and group.neighbours.spread):
            return group
        selector = tuple(sorted({*group.constraints.node_selector, *self.node_labels}))
        return replace(group, constraints=replace(group.constraints, node_selector=selector))


NO_RESERVATION = Reservation()


def flavor_assignments(pods: Iterable[tuple[str, Reservation, int]]) -> tuple[FlavorAssignment, ...]:
    """Sum triples of gang, reservation and pod count into ``Placement.flavors``."""
    counts = Counter[tuple[str, str, str, str]]()
    for gang, reservation, count in pods:
        for (flavor, resource), _ in reservation.charge:
            counts[gang, reservation.pod_set, resource, flavor] += count
    return tuple(FlavorAssignment(*key, count) for key, count in sorted(counts.items()))


@dataclass(frozen=True, slots=True)
class Piece:
    """``count`` required and ``spare`` optional pods of the task group ``group``, in pod class ``pods``."""

    group: str
    pods: int
    count: int
    spare: int = 0
    reservation: Reservation = NO_RESERVATION


@dataclass(frozen=True, slots=True)
class NodeClass:
    """Identical nodes. ``free`` is by resource, and ``fits[t]`` is the most pods of class t that one node holds.

    ``devices`` is by resource too, and None unless the resource is requested in shares of a device.
    """

    free: tuple[int, ...]
    fits: tuple[int, ...]
    members: tuple[str, ...]
    devices: tuple[Devices | None, ...]

    @property
    def count(self) -> int:
        return len(self.members)


@dataclass(frozen=True, slots=True)
class Limit:
    """A linear row: the sum of ``uses[g]`` times the admitted gangs of class g is at most ``limit``."""

    name: str
    uses: Mapping[int, int]
    limit: int


@dataclass(frozen=True, slots=True)
class Packing:
    """A solution in classes: the admitted ``gangs`` by gang class, and the patterns of ``nodes`` by node class."""

    gangs: tuple[int, ...]
    nodes: tuple[tuple[Pattern, ...], ...]

    def nodes_used(self) -> int:
        """Return the number of nodes that hold a pod."""
        return sum(1 for patterns in self.nodes for pattern in patterns if pattern)


@dataclass(frozen=True, slots=True)
class Problem:
    """The counted problem. ``hopeless`` gives the reason for each gang that presolve removed.

    ``looser`` is the relaxation without topology, if there is any. It is far smaller, and its bounds are valid here.
    """

    resources: tuple[str, ...]
    units: tuple[int, ...]
    pods: tuple[PodClass, ...]
    gangs: tuple[GangClass, ...]
    nodes: tuple[NodeClass, ...]
    limits: tuple[Limit, ...]
    hopeless: Mapping[str, str]
    _applications: Mapping[str, Application] = field(repr=False)
    _pieces: Mapping[str, Mapping[Form, Sequence[tuple[Piece, ...]]]] = field(repr=False)
    looser: Problem | None = None

    def weight(self, packing: Packing) -> int:
        """Return the weight of the gangs that ``packing`` admits."""
        return sum(gang.weight * n for gang, n in zip(self.gangs, packing.gangs, strict=True))

    @property
    def everything(self) -> int:
        """The total weight of all gangs in classes."""
        return self.most([gang.weight for gang in self.gangs])

    def most(self, worth: Sequence[int]) -> int:
        """Return an upper bound, ignoring nodes, on the objective with coefficient ``worth[g]`` for class g."""
        best: Counter[int] = Counter()
        for g, (gang, each) in enumerate(zip(self.gangs, worth, strict=True)):
            key = -1 - g if gang.extra else gang.family
            best[key] = max(best[key], each * gang.count)
        return best.total()

    def application(self, g: int) -> Application:
        """Return a representative gang of class ``g``."""
        return self._applications[self.gangs[g].members[0]]

    def pieces(self, name: str, form: Form) -> Sequence[tuple[Piece, ...]]:
        """Return the ways of a gang that have this form."""
        return self._pieces[name][form]

    def task_groups(self) -> list[TaskGroup]:
        """Return a representative task group for each pod class."""
        found: dict[int, TaskGroup] = {}
        for g, gang in enumerate(self.gangs):
            if any(t not in found for t, _ in gang.pods):
                groups = {group.name: group for group in self.application(g).task_groups}
                for piece in self._pieces[gang.members[0]][gang.form][0]:
                    found[piece.pods] = piece.reservation.narrowed(groups[piece.group])
        return [found[t] for t in range(len(self.pods))]

    def demand(self, gangs: Sequence[int]) -> list[int]:
        """Return the pods by pod class that ``gangs[g]`` gangs of each class need."""
        need = [0] * len(self.pods)
        for gang, n in zip(self.gangs, gangs, strict=True):
            for t, k in gang.pods:
                need[t] += k * n
        return need

    def split(self, pattern: Iterable[tuple[int, int]], r: int, size: int) -> tuple[list[tuple[int, int]], int]:
        """Split the use of resource ``r`` into pairs of pod class and share, and a number of whole devices."""
        asked = [(t, k, self.pods[t].request[r]) for t, k in pattern]
        shares = [(t, a) for t, k, a in asked for _ in range(k) if 0 < a < size]
        return shares, sum(k * (a // size) for _, k, a in asked if a >= size)

    def arranged(self, node: NodeClass, pattern: Iterable[tuple[int, int]], patient: bool = False) -> bool:
        """Return whether ``pattern`` fits the devices of ``node``. Raises GaveUp unless ``patient``."""
        for r, devices in enumerate(node.devices):
            if devices is not None:
                shares, whole = self.split(pattern, r, devices.size)
                amounts = (*devices.held, *(a for _, a in shares))
                if patient and loads(amounts, devices.count - whole, devices.size) is None:
                    return False
                if not (patient or have_room(tuple(sorted(amounts)), devices.count - whole, devices.size)):
                    return False
        return True

    def empty(self) -> Packing:
        """Return the packing that admits nothing, which is always feasible."""
        return Packing((0,) * len(self.gangs), ((),) * len(self.nodes))

    def trim(self, packing: Packing) -> Packing:
        """Remove the pods that no admitted gang needs, from the emptiest patterns first."""
        have: Counter[int] = Counter()
        for patterns in packing.nodes:
            for pattern in patterns:
                have.update(dict(pattern))
        need = self.demand(packing.gangs)
        surplus = {t: n - need[t] for t, n in have.items()}
        slots = [(sum(k for _, k in p), c, i) for c, ps in enumerate(packing.nodes) for i, p in enumerate(ps)]
        trimmed = [[dict(pattern) for pattern in patterns] for patterns in packing.nodes]
        for _, c, i in sorted(slots):
            for t, k in list(trimmed[c][i].items()):
                drop = min(k, max(surplus[t], 0))
                surplus[t] -= drop
                trimmed[c][i][t] = k - drop
        return Packing(packing.gangs, tuple(tuple(_patterns(each)) for each in trimmed))

    def check(self, packing: Packing) -> None:
        """Raise Unsound unless ``packing`` is feasible and holds exactly its gangs' pods."""

        def require(rule: bool, message: str) -> None:
            if not rule:
                raise Unsound(message)

        for gang, n in zip(self.gangs, packing.gangs, strict=True):
            require(0 <= n <= gang.count, f"{n} of {gang.count} gangs admitted")
        have = [0] * len(self.pods)
        for c, (node, patterns) in enumerate(zip(self.nodes, packing.nodes, strict=True)):
            require(len(patterns) <= node.count, f"node class {c}: {len(patterns)} of {node.count} nodes used")
            for pattern in patterns:
                for t, k in pattern:
                    require(0 < k <= node.fits[t], f"node class {c}: {k} pods of class {t}")
                    have[t] += k
                for r, free in enumerate(node.free):
                    used = sum(self.pods[t].request[r] * k for t, k in pattern)
                    require(used <= free, f"node class {c}: {self.resources[r]} {used} of {free}")
                arranged = self.arranged(node, pattern, patient=True)
                require(arranged, f"node class {c}: {pattern} cannot be arranged on the devices")
        require(have == self.demand(packing.gangs), "the pods placed are not the pods of the admitted gangs")
        for row in self.limits:
            used = sum(n * packing.gangs[g] for g, n in row.uses.items())
            require(used <= row.limit, f"{row.name}: {used} of {row.limit}")

    def pack(self, placement: Placement) -> Packing:
        """Convert a valid placement to a packing, dropping gangs and pods that are in no class."""
        classes = {(g.family, g.form): i for i, g in enumerate(self.gangs) if not g.extra}
        extras = {(g.family, g.pods[0][0]): i for i, g in enumerate(self.gangs) if g.extra and g.pods}
        family_of = {name: g.family for g in self.gangs for name in g.members}
        node_of = {name: c for c, node in enumerate(self.nodes) for name in node.members}
        placed: dict[str, dict[str, Counter[str]]] = {}
        for a in placement.assignments:
            placed.setdefault(a.application, {}).setdefault(a.task_group, Counter())[a.node] += a.count
        flavors: dict[str, dict[tuple[str, str], str]] = {}
        for each in placement.flavors:
            flavors.setdefault(each.application, {})[each.pod_set, each.resource] = each.flavor
        gangs = [0] * len(self.gangs)
        held: dict[str, Counter[int]] = {}
        for name in placement.admitted:
            if name not in family_of:
                continue
            there = placed.get(name, {})
            every = ((form, parts) for form, alike in self._pieces[name].items() for parts in alike)
            fitting = (way for way in every if self._is_way(way[1], there, node_of, flavors.get(name, {})))
            form, parts = min(fitting, key=lambda way: (-len(way[1]), way[0]))
            gangs[classes[family_of[name], form]] += 1
            for piece in parts:
                left = min(there[piece.group].total(), piece.count + piece.spare)
                if left > piece.count:
                    gangs[extras[family_of[name], piece.pods]] += left - piece.count
                for node, count in sorted(there[piece.group].items(), key=lambda item: (-item[1], item[0])):
                    taken = min(left, count)
                    left -= taken
                    held.setdefault(node, Counter())[piece.pods] += taken
        for g, gang in enumerate(self.gangs):
            if gang.opens:
                gangs[g] = int(any(gangs[each] for each in gang.opens))
        slots: list[list[Counter[int]]] = [[] for _ in self.nodes]
        for node, counts in held.items():
            if node in node_of:
                slots[node_of[node]].append(counts)
        packing = packing_of(gangs, slots)
        self.check(packing)
        return packing

    def _is_way(
        self,
        parts: tuple[Piece, ...],
        there: Mapping[str, Mapping[str, int]],
        node_of: Mapping[str, int],
        flavors: Mapping[tuple[str, str], str],
    ) -> bool:
        """Return whether the pods in ``there`` (by group and node) satisfy the way ``parts``."""
        for piece in parts:
            own = piece.reservation
            if any(flavors.get((own.pod_set, resource), flavor) != flavor for (flavor, resource), _ in own.charge):
                return False
            nodes = there.get(piece.group, {})
            fitting = all(name in node_of and self.nodes[node_of[name]].fits[piece.pods] for name in nodes)
            if not fitting or sum(nodes.values()) < piece.count:
                return False
        return True

    def invert(self, packing: Packing, left_out: str) -> Placement:
        """Convert a packing to a placement: earliest gangs first, nodes by name, fullest patterns first.

        ``left_out`` is the reason given for pending gangs that presolve did not remove.
        """
        self.check(packing)
        waiting: list[list[tuple[str, str, int]]] = [[] for _ in self.pods]
        way_of: dict[str, GangClass] = {}
        extra: Counter[tuple[int, int]] = Counter()
        used: Counter[int] = Counter()
        for gang, n in zip(self.gangs, packing.gangs, strict=True):
            if gang.opens:
                continue
            if gang.extra:
                extra[gang.family, gang.pods[0][0]] = n
                continue
            first = used[gang.family]
            way_of |= dict.fromkeys(gang.members[first : first + n], gang)
            used[gang.family] += n
        order = sorted(way_of, key=lambda name: (self._applications[name].submitted, name))
        reserved: list[tuple[str, Reservation, int]] = []
        for name in order:
            gang = way_of[name]
            for piece in sorted(self._pieces[name][gang.form][0], key=lambda p: p.group):
                more = min(piece.spare, extra[gang.family, piece.pods])
                extra[gang.family, piece.pods] -= more
                waiting[piece.pods].append((name, piece.group, piece.count + more))
                reserved.append((name, piece.reservation, piece.count + more))
        waiting = [each[::-1] for each in waiting]
        counts: Counter[tuple[str, str, str]] = Counter()
        for node_class, patterns in zip(self.nodes, packing.nodes, strict=True):
            fullest = sorted(patterns, key=lambda p: (-sum(k for _, k in p), p))
            for node, pattern in zip(node_class.members, fullest, strict=False):
                for t, k in pattern:
                    while k:
                        app, group_name, left = waiting[t].pop()
                        taken = min(k, left)
                        counts[app, group_name, node] += taken
                        k -= taken
                        if left > taken:
                            waiting[t].append((app, group_name, left - taken))
        pending = {name: self.hopeless.get(name, left_out) for name in sorted(self._applications) if name not in way_of}
        assignments = tuple(Assignment(*key, n) for key, n in sorted(counts.items()))
        return Placement(assignments, tuple(sorted(way_of)), pending, flavors=flavor_assignments(reserved))


def pattern_of(counts: Mapping[int, int]) -> Pattern:
    """Convert counts by pod class to a pattern."""
    return tuple(sorted((t, k) for t, k in counts.items() if k))


def _patterns(slots: Iterable[Mapping[int, int]]) -> list[Pattern]:
    return sorted(p for p in map(pattern_of, slots) if p)


def packing_of(gangs: Iterable[int], slots: Iterable[Iterable[Mapping[int, int]]]) -> Packing:
    """Build a ``Packing`` from the pod counts of each node, by node class. Empty nodes are dropped."""
    return Packing(tuple(gangs), tuple(tuple(_patterns(each)) for each in slots))


def better(problem: Problem, one: Packing, two: Packing) -> Packing:
    """Return the better packing, or ``one`` on a tie so that a search keeps moving."""
    first, second = ((problem.weight(p), -p.nodes_used()) for p in (one, two))
    return one if first >= second else two
