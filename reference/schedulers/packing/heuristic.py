"""Online bin-packing heuristics: gangs in a fixed order, and each pod on the best node by a rule.

A gang starts whole or not at all. Queue maxima and maxapplications apply at every level, and labels and taints as in
Kubernetes. The rules, with ties going to the earlier node:

- first-fit: the first node with room.
- best-fit: the smallest sum of the shares of its own capacity that stay free.
- dot-product: the largest sum of request x free amount, both as shares of the largest node ("Heuristics for Vector Bin
  Packing", Panigrahy and others, 2011).

Shares are rounded down to millionths. They only order nodes, and exact amounts decide whether a pod fits.
"""

from __future__ import annotations

import bisect
import enum
import itertools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from fractions import Fraction

from reference.cluster import Application, Cluster, Node, Reason, ReasonCode, TaskGroup
from reference.cluster.resources import dominant_share
from reference.framework.online import Bound, Change, Closed, Ending, Released
from reference.framework.quotas import Quotas
from reference.schedulers.packing.room import NodeRule, Room, why_no_room


class Order(enum.Enum):
    """The order of gangs: by submission, by largest dominant share, or by most weight per dominant share."""

    FIFO = "fifo"
    SIZE = "size"
    DENSITY = "density"


@dataclass(slots=True, eq=False)
class _Gang:
    """A gang in the scheduler. ``pods`` has the task group and node of each running pod, by number."""

    application: Application
    shape: int
    rank: tuple[Fraction | int, ...]
    pods: dict[int, tuple[TaskGroup, str]] = field(default_factory=dict)


class HeuristicScheduler:
    """An ``OnlineScheduler``. With ``strict``, a gang that does not fit blocks those behind it."""

    def __init__(self, cluster: Cluster, rule: NodeRule, order: Order = Order.FIFO, *, strict: bool = False) -> None:
        self._rule, self._order, self._strict = rule, order, strict
        self._room = Room(cluster)
        self._quotas = Quotas(cluster)
        self._gangs: dict[str, _Gang] = {}
        self._waiting: list[_Gang] = []
        self._changes: list[Change] = []
        self._arrivals, self._numbers = itertools.count(), itertools.count(1)
        self._shapes: dict[tuple[object, ...], int] = {}
        self._no_room: dict[int, int] = {}
        """The shapes that have not fitted since room was last freed, with the number of pods that did."""

    @property
    def name(self) -> str:
        return self._rule.value

    def add_node(self, node: Node, now: int) -> None:
        self._room.add(node)
        self._no_room.clear()

    def remove_node(self, node: str, now: int) -> None:
        for gang in self._gangs.values():
            for pod in [number for number, (_, place) in gang.pods.items() if place == node]:
                self._forget(gang, pod)
                self._changes.append(Released(gang.application.name, pod, "its node was removed"))
        self._room.remove(node)

    def submit(self, application: Application, now: int) -> None:
        """Queue a gang, or reject it if it exceeds a queue's maximum on its own."""
        shape = tuple(replace(group, name="") for group in application.task_groups)
        number = self._shapes.setdefault(shape, len(self._shapes))
        gang = _Gang(application, number, (*self._urgency(application), next(self._arrivals)))
        can_fit = self._quotas.has_room(application.queue, application.placeholder_ask, if_empty=True)
        if not can_fit and (reason := self._quotas.why_not(application)):
            self._changes.append(Closed(application.name, Ending.REJECTED, reason))
            return
        self._gangs[application.name] = gang
        bisect.insort(self._waiting, gang, key=lambda other: other.rank)

    def withdraw(self, application: str, now: int) -> None:
        gang = self._gangs.get(application)
        if gang is None:
            return
        for pod in list(gang.pods):
            self._forget(gang, pod)
        self._end(gang)

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        gang = self._gangs[application]
        self._forget(gang, pod)
        if not gang.pods:
            self._end(gang)

    def next_timer(self) -> int | None:
        return None

    def cycle(self, now: int) -> Sequence[Change]:
        """Start every gang that fits, in order."""
        left: list[_Gang] = []
        for place, gang in enumerate(self._waiting):
            if not self._start(gang):
                left.append(gang)
                if self._strict:
                    left += self._waiting[place + 1 :]
                    break
        self._waiting = left
        changes, self._changes = self._changes, []
        return changes

    def why_pending(self, application: str) -> Reason:
        """Return why a gang was left waiting by the last ``cycle``."""
        gang = self._gangs[application]
        if gang.shape in self._no_room:
            return why_no_room(gang.application, self._no_room[gang.shape])
        return self._quotas.why_not(gang.application) or Reason("it waits for its turn", ReasonCode.QUEUE_ORDER)

    def _start(self, gang: _Gang) -> bool:
        application = gang.application
        if gang.shape in self._no_room:
            return False
        if not self._quotas.admits(application):
            return False
        places = self._places(gang)
        if places is None:
            return False
        self._quotas.charge(application.queue, application.placeholder_ask)
        self._quotas.count(application)
        for group, node in places:
            number = next(self._numbers)
            gang.pods[number] = group, node
            self._changes.append(Bound(application.name, group.name, number, node))
        return True

    def _places(self, gang: _Gang) -> list[tuple[TaskGroup, str]] | None:
        """Take a node for each member. If one finds none, undo that and return None."""
        places: list[tuple[TaskGroup, str]] = []
        for group in gang.application.task_groups:
            for _ in range(group.min_member):
                node = self._room.best(self._rule, group)
                if node is None:
                    for taken, where in places:
                        self._room.give(where, taken)
                    self._no_room[gang.shape] = len(places)
                    return None
                self._room.take(node, group)
                places.append((group, node))
        return places

    def _forget(self, gang: _Gang, pod: int) -> None:
        group, node = gang.pods.pop(pod)
        self._room.give(node, group)
        self._quotas.charge(gang.application.queue, group.pod_resource, -1)
        self._no_room.clear()

    def _end(self, gang: _Gang) -> None:
        del self._gangs[gang.application.name]
        if gang in self._waiting:
            self._waiting.remove(gang)
        else:
            self._quotas.count(gang.application, -1)

    def _urgency(self, application: Application) -> Iterator[Fraction | int]:
        """Yield the part of a gang's sort key that precedes its arrival."""
        if self._order is Order.FIFO:
            return
        share = dominant_share(application.placeholder_ask, self._room.total())
        if self._order is Order.SIZE:
            yield -share
        else:
            # A gang without any share comes first.
            yield -Fraction(application.weight, share) if share else Fraction(-(2**63))
