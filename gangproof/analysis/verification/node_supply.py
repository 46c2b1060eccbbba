"""Measures the room on the nodes for one shape of pod, and the most of it that another gang can take.

A node has a number of *slots* for a pod: how many such pods fit there. A competing pod takes away at most
ceil(its request / this request) of them, in the resource where that is largest. For example, a node with 8 GPUs has 2
slots for a pod of 4 GPUs. A pod of 5 GPUs takes both, and a pod of 1 GPU is charged one.

That overrates small competitors, so the same room is measured a second time, in dominant `Shares`.

A `Shape` is a kind of pod, and a `Claim` is what one gang asks for and holds. The *fixed* pods keep their nodes, so
their room is subtracted first. The *moving* ones may be evicted and return anywhere.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import cache, lru_cache, partial
from typing import Final, NamedTuple

from gangproof.analysis.verification.claims import Claim, Shape, Taken
from gangproof.analysis.verification.filters import Filters
from gangproof.analysis.verification.inventory import Inventory
from gangproof.analysis.verification.shares import Shares
from reference.cluster import (
    PODS,
    Constraints,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.cluster.edits import without_foreign

UNLIMITED: Final = 2**40
"""The slots for a pod that requests nothing. No cluster has that many pods."""


class Slots(NamedTuple):
    """How many pods of one shape fit on each node that holds any, on all of them, and on the roomiest."""

    by_node: dict[str, int]
    total: int
    most: int


def slots_in(free: Mapping[str, int], request: Resources) -> int:
    """Return how many pods of this size fit on a node."""
    least = None
    for name, amount in request.items():
        # A node that states no limit on its number of pods has none.
        if amount > 0 and (name != PODS or PODS in free):
            count = free.get(name, 0) // amount
            if count <= 0:
                return 0
            if least is None or count < least:
                least = count
    return UNLIMITED if least is None else least


@lru_cache(maxsize=4096)
def slots_lost_to(other: Resources, request: Resources) -> int:
    """Return the most slots for ``request`` that a pod of the other size takes from a node."""
    rounded_up = (-(-other.amount(name) // amount) for name, amount in request.items() if amount > 0)
    return max(1, *rounded_up)


class NodeSupply:
    """``free`` has, by node, what the fixed pods leave."""

    def __init__(
        self, inventory: Inventory, filters: Filters, fixed: tuple[RunningPod, ...], moving: Sequence[TaskGroup]
    ) -> None:
        self._inventory = inventory
        self._filters = filters
        self._fixed = fixed
        self._moving = moving
        cluster = inventory.cluster
        if moving:  # some may be outside the queues, and those are counted in their node's own figures
            cluster = without_foreign(cluster, {pod.name for pod in moving})
        free = replace(cluster, running=fixed).free_by_node()
        self.free = {name: dict(amounts.items()) for name, amounts in free.items()}
        self._slots: dict[Shape, Slots] = {}
        self._costs: dict[tuple[Shape, Shape], int] = {}
        # The proofs iterate to a fixed point, and ask about the same claims in every round.
        # ``slots_taken(shape)`` and ``shares_taken(shape)`` are functions from a claim to what it takes.
        self.slots_taken = cache(lambda shape: cache(partial(self._slots_taken, shape)))
        self.shares_taken = cache(lambda shape: cache(partial(self._share_taken, shape)))
        self.shares_of = cache(self._shares)
        self._sizes = cache(self._sizes_near)

    def slots_of(self, shape: Shape) -> Slots:
        """Return the room for pods of this shape beside the fixed pods."""
        if shape not in self._slots:
            counts = (
                (node, slots_in(self.free[node], shape.request)) for node in self._filters.eligible(shape.constraints)
            )
            by_node = {node: count for node, count in counts if count}
            if shape.neighbours is not None:  # any competing pod may close the node
                by_node = dict.fromkeys(self._filters.without_conflict(shape, by_node), 1)
            self._slots[shape] = Slots(by_node, total=sum(by_node.values()), most=max(by_node.values(), default=0))
        return self._slots[shape]

    def _slots_taken(self, shape: Shape, claim: Claim) -> Taken:
        """Return the most slots for ``shape`` that a claim takes, with its bound pods and those that it asks for."""
        slots = self.slots_of(shape)
        whole = 0
        for pod in claim.bound:
            if pod.node in slots.by_node:
                whole += min(slots_lost_to(pod.resources, shape.request), slots.by_node[pod.node])
        costs = []
        for other, count in (*claim.asks, *claim.held):
            cost = self._costs.get((shape, other))
            if cost is None:
                cost = self._costs[shape, other] = self._cost(shape, other)
            costs.append(cost)
            whole += cost * count
        return Taken(whole, smallest=min(costs[: len(claim.asks)], default=0))

    def _cost(self, shape: Shape, other: Shape) -> int:
        """Return the most slots for ``shape`` that one pod of the other shape takes."""
        if other is shape:
            return 1
        if not self._filters.share_a_node(shape, other):
            return 0
        return min(slots_lost_to(other.request, shape.request), self.slots_of(shape).most)

    def _shares(self, shape: Shape) -> Shares:
        """Return the second bound for this shape, over the nodes that have a slot for it."""
        free = (self.free[node] for node in self.slots_of(shape).by_node)
        return Shares(shape.request, free, self._sizes(shape.constraints))

    def _sizes_near(self, constraints: Constraints) -> set[Resources]:
        """Return the size of each pod that is not fixed, and is or can be on a node that these constraints allow."""
        nodes, fixed = self._filters.eligible(constraints), {pod.name for pod in self._fixed}
        groups = (group for app in self._inventory.left.values() for group in app.task_groups)
        asked = {(group.constraints, group.pod_resource) for group in (*groups, *self._moving)}
        sizes = {size for own, size in asked if not self._filters.eligible(own).isdisjoint(nodes)}
        bound = (pod for pod in self._inventory.cluster.running if pod.node in nodes and pod.name not in fixed)
        return sizes.union(pod.resources for pod in bound)

    def _share_taken(self, shape: Shape, claim: Claim) -> Taken:
        """Return the most that a claim takes from the supply of shares for ``shape``."""
        share_of, nodes = self.shares_of(shape).of, self.slots_of(shape).by_node
        whole = sum(share_of(pod.resources) for pod in claim.bound if pod.node in nodes)
        costs = []
        for other, count in (*claim.asks, *claim.held):
            cost = share_of(other.request) if self._filters.share_a_node(shape, other) else 0
            costs.append(cost)
            whole += cost * count
        return Taken(whole, smallest=min(costs[: len(claim.asks)], default=0))
