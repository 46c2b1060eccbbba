"""What starts after a decision of the autoscaler.

The autoscaler only chooses nodes. The raylets place the work, and they count differently: exactly, and GPU by GPU.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from reference.schedulers.ray.dynamics import Dynamics, by_node
from reference.schedulers.ray.holdings import UNIT, exact, free_devices, take_devices
from reference.schedulers.ray.node import NodeStatus, SchedulingNode, Source
from reference.schedulers.ray.reply import SchedulingReply
from reference.schedulers.ray.request import GPU, IMPLICIT_PREFIX, ResourceRequest, SchedulingRequest
from reference.schedulers.ray.scheduler import schedule
from reference.schedulers.ray.slack import inexact_resources, with_slack_on_nodes, with_slack_on_types


@dataclass(frozen=True, slots=True)
class Blocked:
    """``count`` bundles that fit the sum of a node's GPUs, but none of them. Amounts are in ten-thousandths."""

    node: int
    """The position in ``SchedulingReply.nodes``."""
    bundle: ResourceRequest
    count: int
    needed: int
    left: int


class Cards:
    """The free share of each GPU of the nodes of a reply, after the bundles that fit. The others are ``blocked``."""

    def __init__(self, dynamics: Dynamics, reply: SchedulingReply) -> None:
        held = by_node(dynamics.initial)
        self.amounts = {
            bundle: dynamics.gpu_amounts(demand, bundle) for demand in dynamics.demands for bundle in demand.bundles
        }
        self.free = [
            free_devices(exact(node.total.items(), dynamics.unit), held.get(node.instance, ()))
            if node.total.get(GPU)
            else []
            for node in reply.nodes
        ]
        self.blocked = [blocked for number, node in enumerate(reply.nodes) for blocked in self._fill(number, node)]

    def _fill(self, number: int, node: SchedulingNode) -> Iterator[Blocked]:
        for bundle, count in node.scheduled[Source.PENDING_DEMAND]:
            if any(amounts := self.amounts.get(bundle, ())):
                while count and take_devices(self.free[number], amounts) is not None:
                    count -= 1
                if count:
                    yield Blocked(number, bundle, count, max(amounts), sum(self.free[number]))


def expected_reply(dynamics: Dynamics) -> SchedulingReply:
    """Return the autoscaler's decision, with the demand where the raylets put it."""
    return _with_blocked_elsewhere(dynamics, _with_exact_fits(dynamics.request))


def _with_exact_fits(request: SchedulingRequest) -> SchedulingReply:
    """Running nodes take what fills them exactly, and so do the launched ones once they run."""
    reply = schedule(request)
    if not (names := inexact_resources(request)):
        return reply
    request = with_slack_on_nodes(request, names)
    reply = min(reply, schedule(request), key=lambda other: (_waiting(other), sum(other.to_launch.values())))
    if not _waiting(reply):
        return reply
    counts = Counter(node.node_type for node in reply.nodes if node.status is not NodeStatus.TO_TERMINATE)
    types = {
        name: replace(kind, max_workers=max(counts[name], kind.min_workers))
        for name, kind in request.node_types.items()
    }
    later = schedule(with_slack_on_types(replace(request, node_types=types), names))
    return later if later.to_launch == reply.to_launch and _waiting(later) < _waiting(reply) else reply


def _waiting(reply: SchedulingReply) -> int:
    return len(reply.infeasible_gangs) + sum(count for _, count in reply.infeasible_requests)


def _with_blocked_elsewhere(dynamics: Dynamics, reply: SchedulingReply) -> SchedulingReply:
    """A share that fits no GPU of the node that the autoscaler had in mind starts on any other that has room."""
    cards = Cards(dynamics, reply)
    nodes = list(reply.nodes)
    full: dict[ResourceRequest, int] = {}
    for blocked in cards.blocked:
        bundle = blocked.bundle
        left = 0 if bundle.placement_constraints else blocked.count
        # The first nodes are known to have no room for this bundle.
        while left and (target := full.get(bundle, 0)) < len(nodes):
            if _takes(nodes[target], cards.free[target], bundle, cards.amounts[bundle], dynamics.unit):
                nodes[blocked.node] = _with_bundles(nodes[blocked.node], bundle, -1)
                nodes[target] = _with_bundles(nodes[target], bundle, 1)
                left -= 1
            else:
                full[bundle] = target + 1
    return replace(reply, nodes=tuple(nodes))


def _takes(node: SchedulingNode, cards: list[int], bundle: ResourceRequest, shares: Sequence[int], unit: int) -> bool:
    """Return whether the node has room for the bundle. If so, its shares are taken from ``cards``."""
    if node.status is NodeStatus.TO_TERMINATE or (bundle.label_selectors and not bundle.label_match(node.labels)):
        return False
    free = node.available[Source.PENDING_DEMAND]
    room = {name: UNIT for name in bundle.asked - free.keys() if name.startswith(IMPLICIT_PREFIX)}
    room |= exact(free.items(), unit)
    fits = all(amount <= room.get(name, 0) for name, amount in exact(bundle.bundle, unit).items())
    return fits and take_devices(cards, shares) is not None


def _with_bundles(node: SchedulingNode, bundle: ResourceRequest, more: int) -> SchedulingNode:
    counts = Counter[ResourceRequest]()
    for ask, count in (*node.scheduled[Source.PENDING_DEMAND], (bundle, more)):
        counts[ask] += count
    free = dict(node.available[Source.PENDING_DEMAND])
    for name, amount in bundle.bundle:
        free[name] = free.get(name, int(name.startswith(IMPLICIT_PREFIX))) - more * amount
    constraint = Source.CLUSTER_RESOURCE_CONSTRAINT
    return replace(
        node,
        scheduled=(tuple((+counts).items()), node.scheduled[constraint]),
        available=(free, node.available[constraint]),
    )
