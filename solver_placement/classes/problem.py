"""The placement problem in counted classes, without the names of gangs and nodes.

A model with a variable for each pod and node is huge, and its solutions come in countless equal copies. So identical
things are counted. For example, 30 jobs of two 4-GPU pods on 10 nodes of 8 GPUs are one pod class, one gang class with
30 members, and one node class with 10. The best `Packing` admits 10 gangs, and gives each node the pattern "two pods
of class 0".

- A pattern is the contents of one node.
- A way is one choice of how a gang runs, such as its rack or its Kueue flavor. Most gangs have only one.
- A family is a set of identical gangs. Each of its ways is one gang class.
- An optional pod is one above the minimum of an elastic gang. The gang can start without it.
- A row is a linear constraint on the counts of the gang classes, such as a queue's quota: see `Limit`.

Classes are referred to by their position. ``reduction.py`` builds a problem from a cluster, and ``naming.py`` converts
between packings and placements. This follows the apply-and-invert design of CVXPY's reductions. All arithmetic is on
integers.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from gangproof.runtime.errors import UserError
from reference.cluster import Application, TaskGroup
from reference.cluster.flavor_quota import FlavorResource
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
    """Something that the solver admits between 0 and ``count`` times. Each time takes ``pods`` and gains ``weight``.

    Usually that is a gang, in one way of its family. Two other things are counted as gang classes too, so that rows can
    refer to them. Both have the weight 0, and a positive ``extra``:

    - An optional pod. Take 3 gangs that need 2 pods and may have 5. Their class has 2 ``pods`` and 3 ``spare`` ones. A
      second class has one pod and ``extra=9``, and a row allows 3 of it for each admitted gang.
    - The start of an application that has several gangs, which a limit on running applications must count only once.
      This class has no pods, and ``extra=1``. A row admits the classes that it ``opens`` only together with it.
    """

    pods: Pattern
    weight: int
    queue: str
    members: tuple[str, ...]
    """The names of the family's gangs, by submission time and then name."""
    family: int
    """The family's number. A row lets each member use at most one of its ways."""
    missed: int = 0
    """The levels of preferred topology that this way gives up."""
    spare: Pattern = ()
    """The optional pods that one gang may have besides ``pods``."""
    extra: int = 0
    """0 for a class of gangs. For the other two kinds, how often the class can be admitted."""
    opens: tuple[int, ...] = ()
    """For the start of an application, the positions of its gang classes."""

    @property
    def count(self) -> int:
        """How often the class can be admitted."""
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
    """Identical nodes. ``free`` is by resource, and ``fits`` has, by pod class, the most that one node holds.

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
    """A linear row: the admitted gangs of each class, times what one of them ``uses``, add up to at most ``limit``."""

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


@dataclass(frozen=True, slots=True, kw_only=True)
class Problem:
    """The counted problem. ``hopeless`` has the gangs that were ruled out before solving, each with the reason.

    ``looser`` is the relaxation without topology, if there is any. It is far smaller, and its bounds are valid here.
    """

    resources: tuple[str, ...]
    units: tuple[int, ...]
    pods: tuple[PodClass, ...]
    gangs: tuple[GangClass, ...]
    nodes: tuple[NodeClass, ...]
    limits: tuple[Limit, ...]
    hopeless: Mapping[str, str]
    applications: Mapping[str, Application] = field(repr=False)
    """All waiting gangs, by name."""
    ways: Mapping[str, Mapping[Form, Sequence[tuple[Piece, ...]]]] = field(repr=False)
    """By gang and form, the pieces of each way."""
    looser: Problem | None = None

    def weight(self, packing: Packing) -> int:
        """Return the weight of the gangs that ``packing`` admits."""
        return sum(gang.weight * admitted for gang, admitted in zip(self.gangs, packing.gangs, strict=True))

    @property
    def everything(self) -> int:
        """The total weight of all gangs in classes."""
        return self.most([gang.weight for gang in self.gangs])

    def most(self, worth: Sequence[int]) -> int:
        """Return an upper bound, ignoring nodes, on an objective in which each gang class has this worth."""
        of_optional_pods = 0
        by_family: Counter[int] = Counter()  # a gang runs in only one way, so only the best way of a family counts
        for gang, worth_of_one in zip(self.gangs, worth, strict=True):
            worth_of_all = max(worth_of_one * gang.count, 0)
            if gang.extra:
                of_optional_pods += worth_of_all
            else:
                by_family[gang.family] = max(by_family[gang.family], worth_of_all)
        return of_optional_pods + by_family.total()

    def application(self, gang_class: int) -> Application:
        """Return a representative gang of a class."""
        return self.applications[self.gangs[gang_class].members[0]]

    def pieces(self, name: str, form: Form) -> Sequence[tuple[Piece, ...]]:
        """Return the ways of a gang that have this form."""
        return self.ways[name][form]

    def task_groups(self) -> list[TaskGroup]:
        """Return a representative task group for each pod class."""
        found: dict[int, TaskGroup] = {}
        for gang_class, gang in enumerate(self.gangs):
            if any(pod_class not in found for pod_class, _ in gang.pods):
                groups = {group.name: group for group in self.application(gang_class).task_groups}
                for piece in self.pieces(gang.members[0], gang.form)[0]:
                    found[piece.pods] = piece.reservation.narrowed(groups[piece.group])
        return [found[pod_class] for pod_class in range(len(self.pods))]

    def demand(self, admitted: Sequence[int]) -> list[int]:
        """Return, by pod class, the pods that so many gangs of each class need."""
        needed = [0] * len(self.pods)
        for gang, gang_count in zip(self.gangs, admitted, strict=True):
            for pod_class, count in gang.pods:
                needed[pod_class] += count * gang_count
        return needed

    def split(
        self, pattern: Iterable[tuple[int, int]], resource: int, device_size: int
    ) -> tuple[list[tuple[int, int]], int]:
        """Split the use of a resource into pairs of pod class and share of a device, and a number of whole devices."""
        shares: list[tuple[int, int]] = []
        whole_devices = 0
        for pod_class, count in pattern:
            amount = self.pods[pod_class].request[resource]
            if amount >= device_size:
                whole_devices += count * (amount // device_size)
            elif amount > 0:
                shares += [(pod_class, amount)] * count
        return shares, whole_devices

    def arranged(self, node: NodeClass, pattern: Iterable[tuple[int, int]], patient: bool = False) -> bool:
        """Return whether ``pattern`` fits the devices of ``node``.

        That is bin packing, which can take long. Unless ``patient``, the search is limited, and may raise GaveUp.
        """
        for resource, devices in enumerate(node.devices):
            if devices is None:
                continue
            shares, whole_devices = self.split(pattern, resource, devices.size)
            amounts = (*devices.held, *(amount for _, amount in shares))
            shared_devices = devices.count - whole_devices
            if patient:
                fits = loads(amounts, shared_devices, devices.size) is not None
            else:
                fits = have_room(tuple(sorted(amounts)), shared_devices, devices.size)
            if not fits:
                return False
        return True

    def empty(self) -> Packing:
        """Return the packing that admits nothing, which is always feasible."""
        return Packing(gangs=(0,) * len(self.gangs), nodes=((),) * len(self.nodes))

    def trim(self, packing: Packing) -> Packing:
        """Remove the pods that no admitted gang needs, from the emptiest patterns first."""
        by_node_class = [[dict(pattern) for pattern in patterns] for patterns in packing.nodes]
        nodes = [contents for of_class in by_node_class for contents in of_class]
        surplus = [-needed for needed in self.demand(packing.gangs)]
        for contents in nodes:
            for pod_class, count in contents.items():
                surplus[pod_class] += count
        for contents in sorted(nodes, key=lambda contents: sum(contents.values())):
            for pod_class, count in contents.items():
                dropped = min(count, max(surplus[pod_class], 0))
                surplus[pod_class] -= dropped
                contents[pod_class] = count - dropped
        return packing_of(packing.gangs, by_node_class)

    def check(self, packing: Packing) -> None:
        """Raise Unsound unless ``packing`` is feasible and holds exactly its gangs' pods."""
        for gang, admitted in zip(self.gangs, packing.gangs, strict=True):
            _require(0 <= admitted <= gang.count, f"{admitted} of {gang.count} gangs admitted")
        placed = [0] * len(self.pods)
        for node_class, (node, patterns) in enumerate(zip(self.nodes, packing.nodes, strict=True)):
            where = f"node class {node_class}"
            _require(len(patterns) <= node.count, f"{where}: {len(patterns)} of {node.count} nodes used")
            for pattern in patterns:
                self._check_pattern(node, pattern, where)
                for pod_class, count in pattern:
                    placed[pod_class] += count
        _require(placed == self.demand(packing.gangs), "the pods placed are not the pods of the admitted gangs")
        for row in self.limits:
            used = sum(use * packing.gangs[gang_class] for gang_class, use in row.uses.items())
            _require(used <= row.limit, f"{row.name}: {used} of {row.limit}")

    def _check_pattern(self, node: NodeClass, pattern: Pattern, where: str) -> None:
        for pod_class, count in pattern:
            _require(0 < count <= node.fits[pod_class], f"{where}: {count} pods of class {pod_class}")
        for resource, free in enumerate(node.free):
            used = sum(self.pods[pod_class].request[resource] * count for pod_class, count in pattern)
            _require(used <= free, f"{where}: {self.resources[resource]} {used} of {free}")
        _require(self.arranged(node, pattern, patient=True), f"{where}: {pattern} cannot be arranged on the devices")


def _require(rule: bool, message: str) -> None:
    if not rule:
        raise Unsound(message)


def pattern_of(counts: Mapping[int, int]) -> Pattern:
    """Convert counts by pod class to a pattern."""
    return tuple(sorted((pod_class, count) for pod_class, count in counts.items() if count))


def packing_of(gangs: Iterable[int], slots: Iterable[Iterable[Mapping[int, int]]]) -> Packing:
    """Build a ``Packing`` from the pod counts of each node, by node class. Empty nodes are dropped."""
    nodes = []
    for of_class in slots:
        patterns = (pattern_of(counts) for counts in of_class)
        nodes.append(tuple(sorted(pattern for pattern in patterns if pattern)))
    return Packing(gangs=tuple(gangs), nodes=tuple(nodes))


def better(problem: Problem, one: Packing, two: Packing) -> Packing:
    """Return the packing with more weight, or else fewer nodes. A tie gives ``one``, so that a search keeps moving."""
    return max(one, two, key=lambda packing: (problem.weight(packing), -packing.nodes_used()))
