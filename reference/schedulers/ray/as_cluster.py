"""Converts an autoscaler decision to a `Cluster` and a `Placement`, for the solver and the validator.

A placement group is a gang, and any other request is a gang of one. STRICT_PACK is one merged bundle, as in Ray, unless
it has shares of GPUs. STRICT_SPREAD is a synthetic resource of which every node has one. Without prices, each launch
costs 1.
"""

import math
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from fractions import Fraction
from typing import Final

from reference import cluster as c
from reference.cluster.amounts import APART
from reference.cluster.cards import GaveUp, assign
from reference.cluster.node import DEVICE
from reference.cluster.node import Operator as NodeOperator
from reference.errors import InputError
from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.dynamics import Dynamics, by_node
from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.holdings import UNIT, exact, free_devices
from reference.schedulers.ray.limits import initial_nodes
from reference.schedulers.ray.node import NodeStatus, Source, TerminationCause
from reference.schedulers.ray.raylets import Cards, expected_reply
from reference.schedulers.ray.reply import SchedulingReply
from reference.schedulers.ray.request import GPU, IMPLICIT_PREFIX, Counted, ResourceRequest, SchedulingRequest, Strategy
from reference.schedulers.ray.scheduler import merged_by_affinity, schedule

MAX_REQUESTS: Final = 100_000
_QUEUE: Final = "root.default"
_GPU: Final = "gpu"
_HOST: Final = "kubernetes.io/hostname"
_NAMES: Final = {"CPU": (c.VCORE, 1000), GPU: (_GPU, DEVICE), "memory": (c.MEMORY, 1)}
_FINEST: Final = 10_000
_INFEASIBLE: Final = "infeasible: Ray's packing finds no room, on existing nodes or on any that it may launch"
_NO_CARD: Final = "no single GPU has room for its share; the autoscaler adds fractions up, so it launches no node"


@dataclass(frozen=True, slots=True)
class Decision:
    """Ray's decision in the cluster model.

    ``question`` has the remaining nodes and the launchable types. ``answered`` adds the nodes that Ray launches, and
    ``placement`` is Ray's placement on it.
    """

    reply: SchedulingReply
    question: c.Cluster
    answered: c.Cluster
    placement: c.Placement
    max_launches: int | None = None
    """What ``max_num_nodes`` allows above the minima of the types."""
    bundles: Mapping[tuple[str, str], Mapping[str, int]] = field(default_factory=dict)
    """By gang and task group, the request of a pod under Ray's names, in ten-thousandths."""
    cards: Mapping[str, Sequence[int]] = field(default_factory=dict)
    """By running node, the free ten-thousandths of each GPU. Empty unless GPUs are shared."""

    def fits_cards(self, cluster: c.Cluster, placement: c.Placement) -> bool:
        """Return whether the shares are sure to fit the GPUs. ``question`` has them in thousandths, rounded."""
        shares: dict[str, list[int]] = {node.name: [] for node in cluster.nodes if node.devices}
        for cell in placement.assignments:
            whole, share = divmod(self.bundles[cell.application, cell.task_group].get(GPU, 0), UNIT)
            if cell.node in shares:
                shares[cell.node] += ([UNIT] * whole + [share] * bool(share)) * cell.count
        for node in (node for node in cluster.nodes if node.devices):
            free = self.cards.get(node.name, [UNIT] * (node.capacity.amount(_GPU) // DEVICE))
            if any(amount % (UNIT // DEVICE) for amount in (*free, *shares[node.name])):
                try:
                    if assign(shares[node.name], free) is None:
                        return False
                except GaveUp:
                    return False
        return True


def decide(request: SchedulingRequest, *, round_up: bool = False) -> Decision:
    """Return the decision of Ray 2.60. Raises InputError for more than ``MAX_REQUESTS`` single requests.

    Shares of a GPU are rounded down to thousandths, which excludes no placement, or with ``round_up``, which allows no
    wrong one.
    """
    if (count := sum(n for _, n in request.requests)) > MAX_REQUESTS:
        raise InputError(f"{count:,} requests", f"at most {MAX_REQUESTS:,} for the solver", where="requests")
    dynamics = Dynamics(request)
    reply = expected_reply(dynamics)
    demand = list(_demand(request, reply))
    asks = [ask for gang in demand for _, (ask, _) in gang.groups()]
    units = _Units(request, asks, round_up=round_up)
    cards = _shared_cards(dynamics, asks)
    question = _question(request, reply, demand, units, cards)
    types = {each.name: each for each in question.node_types}
    nodes, launched = list(question.nodes), Counter[str]()
    blocked = Counter[tuple[int, ResourceRequest]]()
    for each in Cards(dynamics, reply).blocked:
        blocked[each.node, each.bundle] += each.count
    spots: dict[ResourceRequest, deque[str]] = {}
    # busy nodes get the low numbers, as they do in the solver's offer
    for number, node in sorted(enumerate(reply.nodes), key=lambda pair: not pair[1].scheduled[Source.PENDING_DEMAND]):
        name = node.instance
        if node.status is NodeStatus.TO_TERMINATE:
            continue
        if node.status is NodeStatus.TO_LAUNCH:
            launched[node.node_type] += 1
            name = f"{node.node_type}-new-{launched[node.node_type]:05}"
            new = types[node.node_type].node(name)
            nodes.append(replace(new, labels={**new.labels, _HOST: name}))
        counts = Counter[ResourceRequest]()
        for ask, count in node.scheduled[Source.PENDING_DEMAND]:
            counts[ask] += count
        for ask, count in counts.items():
            spots.setdefault(ask, deque()).extend([name] * (count - blocked[number, ask]))
    amounts = {ask: exact(ask.bundle, dynamics.unit) for ask in set(asks)}
    return Decision(
        reply,
        question,
        replace(question, nodes=tuple(nodes)),
        _placement(demand, spots, {ask for _, ask in +blocked}),
        _max_launches(request, question, launched.total()),
        {(gang.name, group): amounts[ask] for gang in demand for group, (ask, _) in gang.groups()},
        cards or {},
    )


def _max_launches(request: SchedulingRequest, question: c.Cluster, by_ray: int) -> int | None:
    if request.max_num_nodes is None:
        return None
    present = Counter(node.node_type for node in question.nodes)
    forced = sum(kind.minimum - present[kind.name] for kind in question.node_types)
    return max(request.max_num_nodes - len(question.nodes), by_ray) - forced


def _shared_cards(dynamics: Dynamics, asks: Iterable[ResourceRequest]) -> dict[str, list[int]] | None:
    """Return the free share of each GPU by node, or None if sums say what fits, or are all that can be said."""
    asked = {exact(ask.bundle, dynamics.unit).get(GPU, 0) for ask in set(asks)} - {0}
    held = by_node(dynamics.initial)
    cards = {name: free_devices(total, held.get(name, ())) for name, total in dynamics.totals.items()}
    has_shares = any(amount % UNIT for amounts in (asked, *cards.values()) for amount in amounts)
    types = (exact(kind.resources.items(), dynamics.unit) for kind in dynamics.request.node_types.values())
    wholes = [total.get(GPU, 0) for total in (*dynamics.totals.values(), *types)]
    wholes += [amount for amount in asked if amount > UNIT]
    if not (asked and has_shares) or any(amount % UNIT for amount in wholes):
        return None
    # The solver may rearrange running shares. A GPU that nothing fits on counts as full, so that it cannot free one.
    return {name: [room if room >= min(*asked, UNIT) else 0 for room in free] for name, free in cards.items()}


def request_prefix(number: int) -> str:
    """Return how the gangs of an entry of ``SchedulingRequest.requests`` are named. The first has number 1."""
    return f"request-{number}"


@dataclass(frozen=True, slots=True)
class _Gang:
    name: str
    bundles: Mapping[ResourceRequest, int]
    infeasible: bool = False
    parts: Mapping[ResourceRequest, int] = field(default_factory=dict)
    """What its only bundle was merged from, if they have shares of GPUs. Each may use another GPU of the node."""

    def groups(self) -> Iterator[tuple[str, Counted]]:
        return ((f"bundle-{i}", counted) for i, counted in enumerate((self.parts or self.bundles).items(), 1))


def _demand(request: SchedulingRequest, reply: SchedulingReply) -> Iterator[_Gang]:
    names = Counter[str]()

    def unique(name: str) -> str:
        names[name] += 1
        return name if names[name] == 1 else unique(f"{name}.{names[name]}")

    for gang in request.gangs:
        if bundles := Counter(each for each, _ in merged_by_affinity(gang, Edition.CURRENT)):
            is_merged = gang.strategy is Strategy.STRICT_PACK and len(bundles) == 1 < len(gang.requests)
            amounts = (exact(ask.bundle, request.arithmetic.unit).get(GPU, 0) for ask in gang.requests)
            parts = Counter(gang.requests) if is_merged and any(amount % UNIT for amount in amounts) else {}
            yield _Gang(unique(gang.name), bundles, any(gang is other for other in reply.infeasible_gangs), parts)
    for number, (each, count) in enumerate(request.requests, 1):
        for i in range(1, count + 1):
            yield _Gang(unique(f"{request_prefix(number)}.{i}"), {each: 1})


def _placement(
    demand: Iterable[_Gang], spots: Mapping[ResourceRequest, deque[str]], blocked: Set[ResourceRequest]
) -> c.Placement:
    """Assign the placed bundles to gangs. The reply names no owners, but equal bundles are interchangeable."""
    cells = Counter[tuple[str, str, str]]()
    pending: dict[str, str] = {}
    for gang in demand:
        if gang.infeasible or any(len(spots.get(each, ())) < count for each, count in gang.bundles.items()):
            pending[gang.name] = _INFEASIBLE if gang.infeasible or blocked.isdisjoint(gang.bundles) else _NO_CARD
            continue
        host = spots[next(iter(gang.bundles))].popleft() if gang.parts else ""
        for group, (each, count) in gang.groups():
            cells.update((gang.name, group, host or spots[each].popleft()) for _ in range(count))
    assignments = tuple(c.Assignment(*cell, count) for cell, count in sorted(cells.items()))
    return c.Placement(assignments, tuple(sorted({name for name, _, _ in cells})), dict(sorted(pending.items())))


def _question(
    request: SchedulingRequest,
    reply: SchedulingReply,
    demand: list[_Gang],
    units: _Units,
    cards: Mapping[str, Sequence[int]] | None,
) -> c.Cluster:
    # An idle node is terminated only because Ray put nothing on it, so another placement may use it.
    gone = {node.instance for node in reply.to_terminate if node.cause is not TerminationCause.IDLE}
    devices = () if cards is None else (_GPU,)
    nodes: list[c.Node] = []
    running: list[c.RunningPod] = []
    for node in initial_nodes(request, Edition.CURRENT):
        if node.instance not in gone:
            free, whole = (
                units.room(each, node.labels) for each in (node.available[Source.PENDING_DEMAND], node.total)
            )
            used = c.Resources({name: max(0, amount - free.amount(name)) for name, amount in whole.items()})
            kind = node.node_type if node.node_type in request.node_types else ""
            capacity = free + used
            if cards is not None and (own := cards.get(node.instance)):
                capacity = c.Resources({**capacity, _GPU: len(own) * DEVICE})
                used = c.Resources({**used, _GPU: own.count(0) * DEVICE})
                running += _running_shares(node.instance, own, units)
            labels = {_HOST: node.instance, **node.labels}
            nodes.append(c.Node(node.instance, capacity, labels, occupied=used, node_type=kind, devices=devices))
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
            price=request.export.prices.get(name, 1),
            devices=devices,
        )
        for name, each in request.node_types.items()
    )
    gangs = tuple(
        c.Application(
            gang.name,
            _QUEUE,
            tuple(c.TaskGroup(name, count, units.ask(each), _where(each)) for name, (each, count) in gang.groups()),
            submitted=number,
            topology=(c.TopologyConstraint((_HOST,)),) if gang.parts else (),
        )
        for number, gang in enumerate(demand)
    )
    queues = c.QueueTree(c.Queue("root", children=(c.Queue(_QUEUE),)))
    return c.Cluster(tuple(nodes), queues, gangs, tuple(running), node_types=types)


def _running_shares(node: str, cards: Sequence[int], units: _Units) -> Iterator[c.RunningPod]:
    for number, free in enumerate(cards):
        if 0 < free < UNIT:
            share = c.Resources({_GPU: units.thousandths(UNIT - free)})
            yield c.RunningPod(f"the work on GPU {number} of {node}", node, _QUEUE, share)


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
    ten-thousandths, as in Ray's core. CPUs, GPUs and memory then also keep a rounded amount under their usual names.
    """

    def __init__(self, request: SchedulingRequest, asks: list[ResourceRequest], *, round_up: bool) -> None:
        self._round_up = round_up
        self._unit = request.arithmetic.unit
        self._apart = sorted({each.anti_affinity for each in asks if each.anti_affinity})
        amounts = {pair for each in asks for pair in each.bundle}
        self._implicit = {name: self._unit for name, _ in amounts if name.startswith(IMPLICIT_PREFIX)}
        self._fine = {name for name, amount in amounts if (self._exact(amount) * self._usual(name)[1]).denominator > 1}

    def ask(self, request: ResourceRequest) -> c.Resources:
        """Return the request of one bundle."""
        apart = {APART + request.anti_affinity: 1} if request.anti_affinity else {}
        amounts = self._whole(dict(request.bundle))
        if _GPU in amounts:
            amounts[_GPU] = self.thousandths(exact(request.bundle, self._unit).get(GPU, 0))
        return c.Resources(amounts | apart)

    def thousandths(self, amount: int) -> int:
        """Round ten-thousandths of a GPU."""
        whole, rest = divmod(amount, UNIT // DEVICE)
        return whole + (self._round_up and rest > 0)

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
            if name in _NAMES or name not in self._fine:
                shown, parts = self._usual(name)
                found[shown] = math.floor(self._exact(amount) * parts)
            if name in self._fine:
                found[f"{name}/{_FINEST}"] = math.floor(self._exact(amount) * _FINEST)
        return found
