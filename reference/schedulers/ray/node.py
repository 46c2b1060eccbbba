"""The scheduler's view of a node, and the packing rule: go through the requests in order and take what fits.

Nodes are immutable, so a gang that does not fit is rolled back by discarding its nodes.
"""

# float: scores only order nodes; they are summed by resource name, while Ray uses its map order

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum, IntEnum
from functools import cached_property

from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.request import (
    GPU,
    IMPLICIT_PREFIX,
    Counted,
    InstanceStatus,
    NodeKind,
    NodeTypeConfig,
    ResourceRequest,
)


class NodeStatus(Enum):
    """The decision for a node. ``SCHEDULABLE`` is an existing node that stays."""

    TO_LAUNCH = "TO_LAUNCH"
    SCHEDULABLE = "SCHEDULABLE"
    TO_TERMINATE = "TO_TERMINATE"


class TerminationCause(Enum):
    """Why a node is terminated."""

    OUTDATED = "OUTDATED"
    MAX_NUM_NODE_PER_TYPE = "MAX_NUM_NODE_PER_TYPE"
    MAX_NUM_NODES = "MAX_NUM_NODES"
    IDLE = "IDLE"


class Source(IntEnum):
    """The source of requests. Pending demand uses available resources, and ``request_resources`` total ones."""

    PENDING_DEMAND = 0
    CLUSTER_RESOURCE_CONSTRAINT = 1


@dataclass(frozen=True)
class SchedulingNode:
    """A node. ``available`` and ``scheduled`` are indexed by ``Source``, and ``total`` is sorted by name.

    Nodes launched together for a type's minimum share a non-zero ``twin``. Ray keeps one object for them, so a change
    to one affects all.
    """

    node_type: str
    status: NodeStatus
    total: Mapping[str, Amount]
    available: tuple[Mapping[str, Amount], Mapping[str, Amount]]
    labels: Mapping[str, str]
    scheduled: tuple[tuple[Counted, ...], tuple[Counted, ...]] = ((), ())
    instance: str = ""
    instance_status: InstanceStatus | None = None
    runs_ray: bool = False
    idle_ms: int = 0
    kind: NodeKind = NodeKind.WORKER
    launch_config_hash: str = ""
    priority: int = 0
    twin: int = 0
    cause: TerminationCause | None = None

    @staticmethod
    def from_config(config: NodeTypeConfig, status: NodeStatus = NodeStatus.TO_LAUNCH, twin: int = 0) -> SchedulingNode:
        """Return a node of this type that does not run Ray yet."""
        return SchedulingNode(
            config.name,
            status,
            total=config.resources,
            available=(config.resources, config.resources),
            labels=config.labels,
            priority=config.priority,
            twin=twin,
        )

    def terminated(self, cause: TerminationCause) -> SchedulingNode:
        """Return this node marked for termination."""
        return replace(self, status=NodeStatus.TO_TERMINATE, cause=cause)

    @property
    def is_head(self) -> bool:
        """Whether it is a head. Only a maximum terminates a head, and only if there is another."""
        return self.kind is NodeKind.HEAD

    @cached_property
    def termination_order(self) -> tuple[bool, int, float]:
        """The sort key for termination: pending nodes first, then the longest idle, then the least used."""
        free = self.available[Source.PENDING_DEMAND]
        used = [(total - free.get(name, 0)) / total for name, total in self.total.items() if total > 0]
        return self.runs_ray, -self.idle_ms, sum(used) / len(used) if used else 0

    @cached_property
    def _fixed(self) -> tuple[object, ...]:
        return self.node_type, self.kind, frozenset(self.total.items()), frozenset(self.labels.items())

    @cached_property
    def looks(self) -> tuple[tuple[object, ...], tuple[object, ...]]:
        """By source, the key with which Ray deduplicates pending nodes."""
        demand, constraint = (frozenset(free.items()) for free in self.available)
        return (self._fixed, demand), (self._fixed, constraint)

    @cached_property
    def holds(self) -> tuple[tuple[object, ...], tuple[object, ...]]:
        """By source, everything but the labels that affects the node's fill and score."""
        total = frozenset(self.total.items())
        demand, constraint = (frozenset(free.items()) for free in self.available)
        return (
            (self.node_type, total, demand, self.scheduled[Source.PENDING_DEMAND]),
            (self.node_type, total, constraint, self.scheduled[Source.CLUSTER_RESOURCE_CONSTRAINT]),
        )


@dataclass(frozen=True, slots=True)
class Need:
    """A request as (resource, amount, the amount of a node that does not list the resource)."""

    request: ResourceRequest
    parts: tuple[tuple[str, Amount, Amount], ...]

    @staticmethod
    def of(request: ResourceRequest, unit: int) -> Need:
        """Return the need of ``request``. ``unit`` is ``Arithmetic.unit``."""
        return Need(
            request, tuple((n, v, unit if n.startswith(IMPLICIT_PREFIX) else 0) for n, v in request.bundle if v > 0)
        )

    def fits(self, free: Mapping[str, Amount]) -> bool:
        # A plain loop is faster than all(), and this is the innermost one.
        for name, amount, absent in self.parts:  # noqa: SIM110
            if amount > free.get(name, absent):
                return False
        return True

    def take(self, most: int, free: dict[str, Amount]) -> int:
        """Subtract it from ``free`` up to ``most`` times, and return how often. It must fit once.

        Repeated subtraction reproduces Ray's rounding.
        """
        if not self.parts:
            return most
        count = 0
        while True:
            for name, amount, absent in self.parts:
                free[name] = free.get(name, absent) - amount
            count += 1
            if count == most or not self.fits(free):
                return count


@dataclass(frozen=True, slots=True)
class Rules:
    """The settings that affect scores. ``unit`` is ``Arithmetic.unit``.

    ``conserves_gpus`` (AUTOSCALER_CONSERVE_GPU_NODES) makes GPU nodes the last choice for requests without GPUs.
    """

    has_labels: bool = True
    unit: int = 1
    conserves_gpus: bool = True


Score = tuple[int, bool, int, float, float]
"""Label match, no wasted GPU, number of requested resource types, least and mean utilisation. Larger is better."""


@dataclass(frozen=True, slots=True)
class Fill:
    """The result of filling a node. ``took`` has (index of the need, count), and the rest is the node's new state."""

    took: tuple[tuple[int, int], ...]
    free: Mapping[str, Amount]
    labels: Mapping[str, str]
    scheduled: tuple[Counted, ...]
    score: Score

    def onto(self, node: SchedulingNode, source: Source) -> SchedulingNode:
        """Apply the fill to a node that is identical to the one tried."""
        available, scheduled = node.available, node.scheduled
        if source is Source.PENDING_DEMAND:
            available, scheduled = (self.free, available[1]), (self.scheduled, scheduled[1])
        else:
            available, scheduled = (available[0], self.free), (scheduled[0], self.scheduled)
        return replace(node, available=available, scheduled=scheduled, labels=self.labels, twin=0)


def try_schedule(
    node: SchedulingNode,
    source: Source,
    needs: Sequence[Need],
    remaining: Sequence[int],
    waiting: Iterable[int],
    rules: Rules,
) -> Fill | None:
    """Fill ``node`` from the ``waiting`` indices of ``needs``, or return None if nothing fits.

    Requests are taken in order, without backtracking. One with anti-affinity needs a node without its label, and then
    adds that label.
    """
    free = dict(node.available[source])
    labels = node.labels
    took: list[tuple[int, int]] = []
    for index in waiting:
        need = needs[index]
        if not need.fits(free):
            continue
        request, most = need.request, remaining[index]
        if rules.has_labels and request.label_selectors and not request.label_match(labels):
            continue
        if request.anti_affinity:
            if labels.get(request.anti_affinity) == "":
                continue
            labels, most = {**labels, request.anti_affinity: ""}, 1
        took.append((index, need.take(most, free)))
    if not took:
        return None
    scheduled = (*node.scheduled[source], *((needs[index].request, count) for index, count in took))
    return Fill(tuple(took), free, labels, scheduled, score(node, free, labels, scheduled, rules))


def score(
    node: SchedulingNode,
    free: Mapping[str, Amount],
    labels: Mapping[str, str],
    scheduled: Sequence[Counted],
    rules: Rules,
) -> Score:
    """Score a node with ``scheduled`` on it and ``free`` left.

    A resource counts v·u³, for a total of v and a utilisation of u. Units therefore matter: bytes outweigh CPUs.
    """
    asked: set[str] = set()
    for request, _ in scheduled:
        asked |= request.asked
    values = []
    for name, total in node.total.items():
        if total and name in free:
            used = (total - free[name]) / total
            values.append(total / rules.unit * used**3)
    has_no_gpu = not rules.conserves_gpus or node.total.get(GPU, 0) <= 0
    spares_gpu = has_no_gpu or any(request.names_gpu for request, _ in scheduled)
    match = 0
    if rules.has_labels:
        match = next((rank for request, _ in scheduled if (rank := request.label_match(labels))), 0)
    mean = sum(values) / len(values) if values else 0
    return match, spares_gpu, len(asked.intersection(node.total)), min(values, default=0), mean
