"""Online bin-packing heuristics: gangs in a fixed order, and each pod on the best node by a rule.

A gang starts whole or not at all. Queue maxima and maxapplications apply at every level, and labels and taints as in
Kubernetes. A gang with a required topology takes the first domain, such as a rack, in which it fits.
On a node with ``devices``, a share goes to the fullest card with room. The rules,
with ties going to the earlier node:

- first-fit: the first node with room.
- best-fit: the smallest sum of the shares of its own capacity that stay free.
- dot-product: the largest sum of request x free amount, both as shares of the largest node ("Heuristics for Vector Bin
  Packing", Panigrahy and others, 2011).
- a user's own score, which `scored` makes a policy of.

Shares are rounded down to millionths. They only order nodes, and exact amounts decide whether a pod fits.
"""

import bisect
import enum
import heapq
import itertools
import operator
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from typing import ClassVar

from reference.cluster import Application, Cluster, Node, Reason, ReasonCode, Resources
from reference.cluster.features import Feature
from reference.cluster.resources import dominant_share
from reference.framework.online import Bound, BoundTogether, Change, Closed, Ending, Released
from reference.framework.quotas import Quotas
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.packing.node_rules import Rule
from reference.schedulers.packing.node_table import Cell, Shape
from reference.schedulers.packing.room import Room, why_no_room

Rank = tuple[Fraction | int, ...]


class Order(enum.Enum):
    """The order of gangs: by submission, by largest dominant share, or by most weight per dominant share."""

    FIFO = "fifo"
    SIZE = "size"
    DENSITY = "density"


@dataclass(slots=True, eq=False)
class Gang:
    """A gang in the scheduler. ``pods`` has the cell of each running pod, by number."""

    application: Application
    shape: Shape
    rank: Rank
    line: Line | None
    """None once it has started."""
    has_quota: bool
    pods: dict[int, Cell] = field(default_factory=dict)


@dataclass(slots=True, eq=False)
class Line:
    """Waiting gangs of one shape and queue, in order. If the first cannot start, none can.

    A cycle therefore takes time for each line, and not for each gang of a backlog.
    """

    key: object
    gangs: list[Gang] = field(default_factory=list)


class HeuristicScheduler:
    """An ``OnlineScheduler``. With ``strict``, a gang that does not fit blocks those behind it."""

    knows: ClassVar[frozenset[Feature]] = frozenset({Feature.DEVICES, Feature.TOPOLOGY})

    def __init__(self, cluster: Cluster, rule: Rule, order: Order = Order.FIFO, *, strict: bool = False) -> None:
        self._rule, self._order, self._strict = rule, order, strict
        self.binds_together = False
        """Whether to report the pods of a task group on one node as ``BoundTogether``."""
        self._room = Room(cluster)
        self._quotas = Quotas(cluster)
        self._running_applications = {pod.application for pod in cluster.running}
        self._gangs: dict[str, Gang] = {}
        self._lines: dict[object, Line] = {}
        self._changes: list[Change] = []
        self._arrivals, self._next_pod = serial_numbers(), 1
        self._ended: list[tuple[Gang, Cell]] = []
        """The pods whose room has not been freed yet. Freeing those of one cell together is faster."""
        self._no_room: dict[Shape, int] = {}
        """The shapes that have not fitted since room was last freed, with the number of pods that did."""
        self._has_freed = self._is_stable = False
        self._total: Resources | None = None
        self._urgencies: dict[tuple[Shape, int], Rank] = {}

    @property
    def name(self) -> str:
        return self._rule.value

    def add_node(self, node: Node, now: int) -> None:
        self._room.add(node)
        self._nodes_changed()

    def remove_node(self, node: str, now: int) -> None:
        nodes = self._room.nodes
        for gang in self._gangs.values():
            for pod in [number for number, cell in gang.pods.items() if nodes[cell.node].name == node]:
                self._ended.append((gang, gang.pods.pop(pod)))
                self._changes.append(Released(gang.application.name, pod, "its node was removed"))
        self._free_ended()
        self._room.remove(node)
        self._nodes_changed()

    def submit(self, application: Application, now: int) -> None:
        """Queue a gang, or reject it if it exceeds a queue's maximum on its own."""
        queue, slot = application.queue, ""
        if has_quota := self._quotas.limits(queue):
            can_fit = self._quotas.has_room(queue, application.placeholder_ask, if_empty=True)
            if not can_fit and (reason := self._quotas.why_not(application)):
                self._changes.append(Closed(application.name, Ending.REJECTED, reason))
                return
            if application.application_id or application.name in self._running_applications:
                slot = application.counts_as  # it may start although the queue runs its maximum of applications
        shape = self._room.shape(application)
        key = shape, queue, slot
        line = self._lines.get(key) or self._lines.setdefault(key, Line(key))
        gang = Gang(application, shape, (*self._urgency(application, shape), next(self._arrivals)), line, has_quota)
        self._gangs[application.name] = gang
        self._enter(line, bisect.bisect(line.gangs, gang.rank, key=_rank), gang)
        self._is_stable = False

    def waiting_gangs(self) -> tuple[str, ...]:
        """Return the gangs that have not started, in order."""
        waiting = (gang for line in self._lines.values() for gang in line.gangs)
        return tuple(gang.application.name for gang in sorted(waiting, key=_rank))

    def withdraw(self, application: str, now: int) -> None:
        gang = self._gangs.get(application)
        if gang is None:
            return
        self._ended += [(gang, cell) for cell in gang.pods.values()]
        self._end(gang)

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        gang = self._gangs[application]
        self._ended.append((gang, gang.pods.pop(pod)))
        if not gang.pods:
            self._end(gang)

    def next_timer(self) -> int | None:
        return None

    def cycle(self, now: int) -> Sequence[Change]:
        """Start every gang that fits, in order."""
        if self._ended:
            self._free_ended()
        if self._lines and not self._is_stable:
            self._start_gangs(now)
        self._is_stable = True
        changes, self._changes = self._changes, []
        return changes

    def why_pending(self, application: str) -> Reason:
        """Return why a gang was left waiting by the last ``cycle``."""
        gang = self._gangs[application]
        if gang.shape in self._no_room:
            return why_no_room(gang.application, self._no_room[gang.shape])
        return self._quotas.why_not(gang.application) or Reason("it waits for its turn", ReasonCode.QUEUE_ORDER)

    def _start_gangs(self, now: int) -> None:
        firsts = self._firsts()
        while firsts:
            _, line = heapq.heappop(firsts)
            if (cells := self._place(line.gangs[0])) is not None:
                self._start(line, 0, cells, now)
                if line.gangs:
                    heapq.heappush(firsts, (line.gangs[0].rank, line))
            elif self._strict:
                return

    def _firsts(self) -> list[tuple[Rank, Line]]:
        """Return the lines as a heap, by their first gangs."""
        firsts = [(line.gangs[0].rank, line) for line in self._lines.values()]
        heapq.heapify(firsts)
        return firsts

    def _place(self, gang: Gang) -> list[Cell] | None:
        """Take room for a gang that its queue admits, or return None."""
        shape = gang.shape
        # A snapshot frees nothing, and its reasons need the number of pods that fit.
        if shape in self._no_room or (self._has_freed and not self._room.may_fit(shape)):
            return None
        if gang.has_quota and not self._quotas.admits(gang.application):
            return None
        cells = self._room.place(self._rule, shape)
        if isinstance(cells, int):
            self._no_room[shape] = cells
            return None
        return cells

    def _start(self, line: Line, place: int, cells: Sequence[Cell], now: int) -> None:
        gang = self._leave(line, place)
        application = gang.application
        if gang.has_quota:
            self._quotas.charge(application.queue, application.placeholder_ask)
            self._quotas.count(application)
        for cell in cells:
            group, node = application.task_groups[cell.group].name, self._room.nodes[cell.node].name
            first, self._next_pod = self._next_pod, self._next_pod + cell.pods
            if self.binds_together:
                gang.pods[first] = cell
                self._changes.append(BoundTogether(application.name, group, first, node, False, cell.pods))
                continue
            for number in range(first, self._next_pod):
                gang.pods[number] = cell
                self._changes.append(Bound(application.name, group, number, node))

    def _enter(self, line: Line, place: int, gang: Gang) -> None:
        line.gangs.insert(place, gang)

    def _leave(self, line: Line, place: int) -> Gang:
        gang = line.gangs.pop(place)
        gang.line = None
        if not line.gangs:
            del self._lines[line.key]
        return gang

    def _free_ended(self) -> None:
        for (gang, cell), pods in itertools.groupby(self._ended):
            count = cell.pods if self.binds_together else len(list(pods))
            self._room.release(cell, count)
            if gang.has_quota:
                app = gang.application
                self._quotas.charge(app.queue, app.task_groups[cell.group].pod_resource, -count)
        self._ended.clear()
        self._no_room.clear()
        self._has_freed, self._is_stable = True, False

    def _end(self, gang: Gang) -> None:
        del self._gangs[gang.application.name]
        if gang.line is not None:
            self._leave(gang.line, bisect.bisect_left(gang.line.gangs, gang.rank, key=_rank))
        elif gang.has_quota:
            self._quotas.count(gang.application, -1)
        self._is_stable = False

    def _nodes_changed(self) -> None:
        self._no_room.clear()
        self._urgencies.clear()
        self._total, self._is_stable = None, False

    def _urgency(self, application: Application, shape: Shape) -> Rank:
        """Return the part of a gang's sort key that precedes its arrival."""
        if self._order is Order.FIFO:
            return ()
        key = shape, application.weight
        if key not in self._urgencies:
            self._total = self._total or self._room.total()
            share = dominant_share(application.placeholder_ask, self._total)
            if self._order is Order.SIZE:
                urgency = -share
            else:  # a gang without any share comes first
                urgency = -Fraction(application.weight, share) if share else Fraction(-(2**63))
            self._urgencies[key] = int(urgency * 2**64), urgency  # integers decide most comparisons, and are faster
        return self._urgencies[key]


_rank: Callable[[Gang], Rank] = operator.attrgetter("rank")
