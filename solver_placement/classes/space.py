"""Requests and capacities in whole units, and the room for a gang's pods on each kind of node.

The unit of a resource is the greatest common divisor of its requests. Rounding capacities down to it loses nothing.
"""

import math
import operator
from collections.abc import Sequence
from typing import NamedTuple

from reference.cluster import Application, Constraints, Resources
from reference.cluster.node import DEVICE
from solver_placement.classes.arrange import Devices
from solver_placement.classes.devices import room_alone
from solver_placement.classes.kinds import NodeKind
from solver_placement.classes.options import Domain, Part
from solver_placement.classes.sizes import MAX_UNITS, ProblemTooLarge

Amounts = tuple[int, ...]


class _Scale(NamedTuple):
    """How one resource is counted. ``demand`` is what all gangs ask for, in units."""

    resource: str
    unit: int
    demand: int


class Space:
    """The nodes as the gangs ``apps`` see them. Raises ProblemTooLarge if a sum overflows the solver's integers.

    ``capacity`` and ``devices`` are by node kind, and then by resource.
    """

    def __init__(self, kinds: Sequence[NodeKind], apps: Sequence[Application]) -> None:
        scales = _scales(apps, kinds)
        self.kinds = kinds
        self.resources = tuple(scale.resource for scale in scales)
        self.units = tuple(scale.unit for scale in scales)
        self.capacity = [tuple(_capacity(kind, scale) for scale in scales) for kind in kinds]
        self.devices = [tuple(_devices(kind, scale) for scale in scales) for kind in kinds]
        self._node_counts = [len(kind.names) for kind in kinds]
        self._admitting: dict[Constraints, list[bool]] = {}
        self._rooms: dict[tuple[Constraints, Resources], tuple[Amounts, Amounts]] = {}
        self._inside: dict[frozenset[Domain], list[bool]] = {}
        self._check_total_capacity()

    def to_units(self, amounts: Resources) -> Amounts:
        """Convert a pod's request to units."""
        units = zip(self.resources, self.units, strict=True)
        return tuple(max(amounts.amount(resource), 0) // unit for resource, unit in units)

    def from_units(self, request: Amounts) -> Resources:
        """Convert a request in units back to amounts."""
        counts = zip(self.resources, self.units, request, strict=True)
        return Resources({resource: unit * count for resource, unit, count in counts})

    def rooms(self, part: Part) -> tuple[Amounts, Amounts]:
        """Return the request of a part's pods, and how many fit on one node of each kind."""
        request, rooms = self._rooms_in_any_domain(part.group.constraints, part.group.pod_resource)
        if part.within:
            rooms = tuple(map(operator.mul, rooms, self._kinds_inside(part.within), strict=True))
        return request, rooms

    def has_room(self, part: Part) -> bool:
        """Return whether the nodes can hold the part on its own."""
        _, rooms = self.rooms(part)
        room: int = sum(map(operator.mul, rooms, self._node_counts, strict=True))
        return room >= part.count

    def _check_total_capacity(self) -> None:
        for index, resource in enumerate(self.resources):
            by_kind = zip(self.capacity, self._node_counts, strict=True)
            room = sum(capacity[index] * nodes for capacity, nodes in by_kind)
            if room > MAX_UNITS:
                message = f"the nodes have {room} units of {resource} in all; at most {MAX_UNITS} can be counted"
                raise ProblemTooLarge(message)

    def _rooms_in_any_domain(self, constraints: Constraints, asked: Resources) -> tuple[Amounts, Amounts]:
        key = (constraints, asked)
        if key not in self._rooms:
            request = self.to_units(asked)
            by_kind = zip(self._kinds_admitting(constraints), self.capacity, self.devices, strict=True)
            rooms = [
                min(_pods_that_fit(request, capacity), room_alone(request, devices)) if admits else 0
                for admits, capacity, devices in by_kind
            ]
            self._rooms[key] = (request, tuple(rooms))
        return self._rooms[key]

    def _kinds_admitting(self, constraints: Constraints) -> list[bool]:
        if constraints not in self._admitting:
            self._admitting[constraints] = [kind.node.admits(constraints) for kind in self.kinds]
        return self._admitting[constraints]

    def _kinds_inside(self, domains: frozenset[Domain]) -> list[bool]:
        if domains not in self._inside:
            self._inside[domains] = [_is_inside(kind, domains) for kind in self.kinds]
        return self._inside[domains]


def _scales(apps: Sequence[Application], kinds: Sequence[NodeKind]) -> list[_Scale]:
    """Return the scale of each requested resource, ordered by name."""
    requests: dict[str, list[tuple[int, int]]] = {}
    for app in apps:
        for group in app.task_groups:
            for resource, amount in group.pod_resource.items():
                if amount > 0:
                    requests.setdefault(resource, []).append((amount, group.max_pods))

    scales = []
    for resource in sorted(requests):
        amounts = [amount for amount, _ in requests[resource]]
        unit = math.gcd(*amounts, *_device_amounts(resource, kinds))
        demand = sum(amount // unit * pods for amount, pods in requests[resource])
        if demand > MAX_UNITS:
            raise ProblemTooLarge(
                f"the gangs ask {demand} units of {resource} in all, "
                f"application {_largest_gang(apps, resource).name!r} the most; at most {MAX_UNITS} can be counted"
            )
        scales.append(_Scale(resource, unit, demand))
    return scales


def _device_amounts(resource: str, kinds: Sequence[NodeKind]) -> set[int]:
    """Return the size of a device and the running shares, which the unit must divide too. Empty without devices."""
    amounts: set[int] = set()
    for kind in kinds:
        if resource in kind.held:
            amounts.add(DEVICE)
            amounts.update(kind.held[resource])
    return amounts


def _largest_gang(apps: Sequence[Application], resource: str) -> Application:
    def demand(app: Application) -> int:
        return sum(group.pod_resource.amount(resource) * group.max_pods for group in app.task_groups)

    return max(apps, key=demand)


def _capacity(kind: NodeKind, scale: _Scale) -> int:
    """Capping at the total demand makes "unlimited" a number and merges more nodes."""
    free = kind.free.get(scale.resource, 0)
    if free is None:
        return scale.demand
    return min(free // scale.unit, scale.demand)


def _devices(kind: NodeKind, scale: _Scale) -> Devices | None:
    """Return the devices of one node, or None unless the resource is counted in shares of a device."""
    if scale.resource not in kind.held or scale.unit % DEVICE == 0:
        return None
    held = tuple(share // scale.unit for share in kind.held[scale.resource])
    free = kind.free.get(scale.resource, 0)
    assert free is not None, "a device resource has a capacity"
    size = DEVICE // scale.unit
    count = (free // scale.unit + sum(held)) // size
    # Cap the devices at the total demand plus those with running shares.
    return Devices(min(count, scale.demand + len(held)), size, held)


def _is_inside(kind: NodeKind, domains: frozenset[Domain]) -> bool:
    labels = kind.node.labels
    return all(tuple(labels.get(key) for key in keys) == values for keys, values in domains)


def _pods_that_fit(request: Amounts, capacity: Amounts) -> int:
    """Return how many pods of ``request`` fit ``capacity``. Every request includes one of ``pods``."""
    return min([have // want for want, have in zip(request, capacity, strict=True) if want])
