"""Converts an autoscaler decision to a `Cluster` and a `Placement`, for the solver and the validator.

A placement group is a gang, and any other request is a gang of one. STRICT_PACK is one merged bundle, as in Ray.
STRICT_SPREAD is a synthetic resource of which every node has one. Ray has no prices, so each launch costs 1.
"""

from __future__ import annotations

import math
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Final

from reference import cluster as c
from reference.cluster.amounts import APART
from reference.cluster.node import Operator as NodeOperator
from reference.errors import InputError
from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.limits import initial_nodes
from reference.schedulers.ray.node import NodeStatus, Source, TerminationCause
from reference.schedulers.ray.reply import SchedulingReply
from reference.schedulers.ray.request import IMPLICIT_PREFIX, Counted, ResourceRequest, SchedulingRequest
from reference.schedulers.ray.scheduler import merged_by_affinity, schedule

MAX_REQUESTS: Final = 100_000
_QUEUE: Final = "root.default"
_NAMES: Final = {"CPU": (c.VCORE, 1000), "GPU": ("gpu", 1000), "memory": (c.MEMORY, 1)}
_FINEST: Final = 10_000
_INFEASIBLE: Final = "infeasible: Ray's packing finds no room, on existing nodes or on any that it may launch"


@dataclass(frozen=True, slots=True)
class Decision:
    """Ray's decision in the cluster model.

    ``question`` has the remaining nodes and the launchable types, but not ``max_num_nodes``. ``answered`` adds the
    nodes that Ray launches, and ``placement`` is Ray's placement on it.
    """

    reply: SchedulingReply
    question: c.Cluster
    answered: c.Cluster
    placement: c.Placement


def decide(request: SchedulingRequest) -> Decision:
    """Return the decision of Ray 2.60. Raises InputError for more than ``MAX_REQUESTS`` single requests."""
    if (count := sum(n for _, n in request.requests)) > MAX_REQUESTS:
        raise InputError(f"{count:,} requests", f"at most {MAX_REQUESTS:,} for the solver", where="requests")
    reply = schedule(request)
    demand = list(_demand(request, reply))
    units = _Units(request, [each for gang in demand for each in gang.bundles])
    question = _question(request, reply, demand, units)
    types = {each.name: each for each in question.node_types}
    nodes, launched = list(question.nodes), Counter[str]()
    spots: dict[ResourceRequest, deque[str]] = {}
    # busy nodes get the low numbers, as they do in the solver's offer
    for node in sorted(reply.nodes, key=lambda n: not n.scheduled[Source.PENDING_DEMAND]):
        name = node.instance
        if node.status is NodeStatus.TO_TERMINATE:
            continue
        if node.status is NodeStatus.TO_LAUNCH:
            launched[node.node_type] += 1
            name = f"{node.node_type}-new-{launched[node.node_type]:05}"
            nodes.append(types[node.node_type].node(name))
        for each, count in node.scheduled[Source.PENDING_DEMAND]:
            spots.setdefault(each, deque()).extend([name] * count)
    return Decision(reply, question, replace(question, nodes=tuple(nodes)), _placement(demand, spots))


def request_prefix(number: int) -> str:
    """Return how the gangs of an entry of ``SchedulingRequest.requests`` are named. The first has number 1."""
    return f"request-{number}"


@dataclass(frozen=True, slots=True)
class _Gang:
    name: str
    bundles: Mapping[ResourceRequest, int]
    infeasible: bool = False

    def groups(self) -> Iterator[tuple[str, Counted]]:
        return ((f"bundle-{i}", counted) for i, counted in enumerate(self.bundles.items(), 1))


def _demand(request: SchedulingRequest, reply: SchedulingReply) -> Iterator[_Gang]:
    names = Counter[str]()

    def unique(name: str) -> str:
        names[name] += 1
        return name if names[name] == 1 else unique(f"{name}.{names[name]}")

    for gang in request.gangs:
        if bundles := Counter(each for each, _ in merged_by_affinity(gang, Edition.CURRENT)):
            yield _Gang(unique(gang.name), bundles, any(gang is other for other in reply.infeasible_gangs))
    for number, (each, count) in enumerate(request.requests, 1):
        for i in range(1, count + 1):
            yield _Gang(unique(f"{request_prefix(number)}.{i}"), {each: 1})


def _placement(demand: Iterable[_Gang], spots: Mapping[ResourceRequest, deque[str]]) -> c.Placement:
    """Assign the placed bundles to gangs. The reply names no owners, but equal bundles are interchangeable."""
    cells = Counter[tuple[str, str, str]]()
    pending: dict[str, str] = {}
    for gang in demand:
        if gang.infeasible or any(len(spots.get(each, ())) < count for each, count in gang.bundles.items()):
            pending[gang.name] = _INFEASIBLE
            continue
        for group, (each, count) in gang.groups():
            cells.update((gang.name, group, spots[each].popleft()) for _ in range(count))
    assignments = tuple(c.Assignment(*cell, count) for cell, count in sorted(cells.items()))
    return c.Placement(assignments, tuple(sorted({name for name, _, _ in cells})), dict(sorted(pending.items())))


def _question(request: SchedulingRequest, reply: SchedulingReply, demand: list[_Gang], units: _Units) -> c.Cluster:
    # An idle node is terminated only because Ray put nothing on it, so another placement may use it.
    gone = {node.instance for node in reply.to_terminate if node.cause is not TerminationCause.IDLE}
    nodes = []
    for node in initial_nodes(request, Edition.CURRENT):
        if node.instance not in gone:
            free, whole = (
                units.room(each, node.labels) for each in (node.available[Source.PENDING_DEMAND], node.total)
            )
            used = c.Resources({name: max(0, amount - free.amount(name)) for name, amount in whole.items()})
            kind = node.node_type if node.node_type in request.node_types else ""
            nodes.append(c.Node(node.instance, free + used, node.labels, occupied=used, node_type=kind))
    # Launches for min_workers and request_resources do not depend on the demand.
    anyway = schedule(replace(request, requests=(), gangs=())).to_launch
    least = Counter(node.node_type for node in nodes) + (Counter(anyway) & Counter(reply.to_launch))
    types = tuple(
        c.NodeType(
            name,
            units.room(each.resources, each.labels),
            each.labels,
            minimum=least[name],
            maximum=max(each.max_workers, least[name]),
            price=1,
        )
        for name, each in request.node_types.items()
    )
    gangs = tuple(
        c.Application(
            gang.name,
            _QUEUE,
            tuple(c.TaskGroup(name, count, units.ask(each), _where(each)) for name, (each, count) in gang.groups()),
            submitted=number,
        )
        for number, gang in enumerate(demand)
    )
    return c.Cluster(tuple(nodes), c.QueueTree(c.Queue("root", children=(c.Queue(_QUEUE),))), gangs, node_types=types)


def _where(request: ResourceRequest) -> c.Constraints:
    if not all(request.label_selectors):
        return c.Constraints()
    return c.Constraints(
        affinity_terms=tuple(
            tuple(c.Requirement(each.key, NodeOperator[each.operator.name], each.values) for each in selector)
            for selector in request.label_selectors
        )
    )


class _Units:
    """Converts Ray's amounts to integers.

    A resource keeps its usual unit if all requests are whole in it. Otherwise it is renamed and counted in
    ten-thousandths, as in Ray's core.
    """

    def __init__(self, request: SchedulingRequest, asks: list[ResourceRequest]) -> None:
        self._unit = request.arithmetic.unit
        self._apart = sorted({each.anti_affinity for each in asks if each.anti_affinity})
        amounts = {pair for each in asks for pair in each.bundle}
        self._implicit = {name: self._unit for name, _ in amounts if name.startswith(IMPLICIT_PREFIX)}
        self._fine = {name for name, amount in amounts if (self._exact(amount) * self._usual(name)[1]).denominator > 1}

    def ask(self, request: ResourceRequest) -> c.Resources:
        """Return the request of one bundle."""
        apart = {APART + request.anti_affinity: 1} if request.anti_affinity else {}
        return c.Resources(self._whole(dict(request.bundle)) | apart)

    def room(self, amounts: Mapping[str, Amount], labels: Mapping[str, str]) -> c.Resources:
        """Return the capacity of a node with these amounts and labels."""
        apart = {APART + label: int(labels.get(label) != "") for label in self._apart}
        return c.Resources(self._whole({**self._implicit, **amounts}) | apart)

    def _exact(self, amount: Amount) -> Fraction:
        return Fraction(round(Fraction(amount) * _FINEST / self._unit), _FINEST)

    @staticmethod
    def _usual(name: str) -> tuple[str, int]:
        reserved = name in (c.VCORE, c.PODS, "gpu") or name.endswith("/gpu")
        return _NAMES.get(name, (f"{name} (custom)" if reserved else name, 1))

    def _whole(self, amounts: Mapping[str, Amount]) -> dict[str, int]:
        found = {}
        for name, amount in amounts.items():
            shown, parts = (f"{name}/{_FINEST}", _FINEST) if name in self._fine else self._usual(name)
            found[shown] = math.floor(self._exact(amount) * parts)
        return found


MOST_REQUESTS = MAX_REQUESTS  # released name
