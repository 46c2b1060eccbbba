"""The placement problem in counted classes, without the names of gangs and nodes.

A model with a variable for each pod and node is huge, and its solutions come in countless equal copies. So identical
things are counted. For example, 30 jobs of two 4-GPU pods on 10 nodes of 8 GPUs are one pod class, one gang class with
30 members, and one node class with 10. The best `Packing` admits 10 gangs, and gives each node the *pattern* "two pods
of class 0".

A gang may be able to run in several *ways*, such as in rack A or in rack B. Most have only one. Identical gangs are a
*family*, and each way of a family is one gang class. So if those 30 jobs must each stay in one of two racks, they are
two gang classes, and a *row*, a linear constraint on the counts, lets the two admit at most 30 together.

Classes are referred to by their position. ``reduction.py`` builds a problem from a cluster, ``packings.py`` checks a
solution, and ``naming.py`` converts it to a placement. This follows the apply-and-invert design of CVXPY's reductions.
All arithmetic is on integers.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from reference.cluster import Application, TaskGroup
from reference.cluster.flavor_quota import FlavorResource
from solver_placement.classes.arrange import Devices

Pattern = tuple[tuple[int, int], ...]
"""The contents of one node, as sorted pairs of pod class and positive count."""

Form = tuple[int, Pattern, Pattern]
"""What tells the gang classes of a family apart: see `GangClass.form`."""

Charge = tuple[tuple[FlavorResource, int], ...]
"""The amounts that one pod counts against Kueue's quotas. Those are by resource and *flavor*, a sort of node."""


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

    - An *optional* pod, which a gang may have above its minimum. Take 3 gangs that need 2 pods and may have 5. Their
      class has 2 ``pods`` and 3 ``spare`` ones. A second class has one pod and ``extra=9``, and a row allows 3 of it
      for each admitted gang.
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
    """The levels of preferred topology that this way gives up: 1 if the gang prefers a rack, and gets only a zone."""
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
    """Under Kueue, the quota that each pod of a piece takes, and the labels of the nodes to which that ties it."""

    pod_set: str = ""
    """Kueue's name for the pods."""
    charge: Charge = ()
    node_labels: tuple[tuple[str, str], ...] = ()

    def narrowed(self, group: TaskGroup) -> TaskGroup:
        """Return the group as a topology spread sees it. That counts only the nodes which the nodeSelector allows."""
        if not (self.node_labels and group.neighbours.spread):
            return group
        selector = tuple(sorted({*group.constraints.node_selector, *self.node_labels}))
        return replace(group, constraints=replace(group.constraints, node_selector=selector))


NO_RESERVATION = Reservation()


@dataclass(frozen=True, slots=True)
class Piece:
    """The part of a way that comes from one *task group*, which is the identical pods of a gang, such as its workers.

    It has ``count`` required and ``spare`` optional pods of the pod class ``pods``.
    """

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
    """A row, such as a quota: the admitted gangs of each class, times what one ``uses``, are at most ``limit``."""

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
    """By resource, the real amount that a 1 in a request or in ``free`` stands for."""
    pods: tuple[PodClass, ...]
    gangs: tuple[GangClass, ...]
    nodes: tuple[NodeClass, ...]
    limits: tuple[Limit, ...]
    hopeless: Mapping[str, str]
    applications: Mapping[str, Application] = field(repr=False)
    """All waiting gangs, by name."""
    ways: Mapping[str, Mapping[Form, Sequence[tuple[Piece, ...]]]] = field(repr=False)
    """By gang and form, the pieces of each way. It leads back from a gang class to the task groups."""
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
        of_other_classes = 0
        by_family: Counter[int] = Counter()  # a gang runs in only one way, so only the best way of a family counts
        for gang, worth_of_one in zip(self.gangs, worth, strict=True):
            worth_of_all = max(worth_of_one * gang.count, 0)
            if gang.extra:
                of_other_classes += worth_of_all
            else:
                by_family[gang.family] = max(by_family[gang.family], worth_of_all)
        return of_other_classes + by_family.total()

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
                ways = self.pieces(gang.members[0], gang.form)
                for piece in ways[0]:
                    found[piece.pods] = piece.reservation.narrowed(groups[piece.group])
        return [found[pod_class] for pod_class in range(len(self.pods))]

    def demand(self, admitted: Sequence[int]) -> list[int]:
        """Return, by pod class, the pods that so many gangs of each class need."""
        needed = [0] * len(self.pods)
        for gang, gang_count in zip(self.gangs, admitted, strict=True):
            for pod_class, count in gang.pods:
                needed[pod_class] += count * gang_count
        return needed

    def empty(self) -> Packing:
        """Return the packing that admits nothing, which is always feasible."""
        return Packing(gangs=(0,) * len(self.gangs), nodes=((),) * len(self.nodes))
