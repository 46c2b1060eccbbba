"""Proves that a pod finds a node, from the quota that limits what all admitted pods can hold together.

To leave no room for the pod, the others must close every node that it may use. That takes a least amount of each
resource. If the Workloads that can have quota at the same time hold less, some node stays open.
"""

import math
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction
from typing import Final

from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.node_supply import slots_in
from reference.cluster import Resources
from reference.cluster.flavor_quota import FlavorResource, QuotaNode

_MAX_KNAPSACK: Final = 100_000
_NEVER: Final = 2**80
_Pack = Callable[[Iterable[tuple[int, int]], int], int]


@dataclass(frozen=True, slots=True)
class Pods:
    """Equal pods of one Workload. ``choices`` has the nodes that they may use with each choice of flavors."""

    request: Resources
    count: int
    least: int
    """The count of the smallest admission."""
    choices: tuple[tuple[Mapping[str, str], frozenset[str]], ...]
    """The flavor of each resource whose request counts against quota, and the nodes."""
    bound: frozenset[str] = frozenset()
    """The nodes that some of them are on already. Those may be closed to new pods."""

    def flavors_on(self, nodes: frozenset[str], resource: str) -> set[str | None]:
        """Return the flavors in which they may hold a resource on these nodes. None stands for no quota."""
        is_there = not self.bound.isdisjoint(nodes)
        return {flavors.get(resource) for flavors, own in self.choices if is_there or not own.isdisjoint(nodes)}


@dataclass(frozen=True, slots=True)
class Rival:
    """Work that may hold pods. If it ``lacks`` any, at least one pod of one of these sets has no node."""

    name: str
    queue: QuotaNode | None
    pods: Sequence[Pods]
    lacks: Collection[int] = ()
    has_quota: bool = False


class QuotaRoom:
    """The nodes beside the services, and the rivals that may be admitted to them.

    With ``may_be_ending``, a rival may hold any part of its quota, since Kueue reclaims that of each pod that succeeds.
    """

    def __init__(self, room: Room, rivals: Sequence[Rival], *, may_be_ending: bool = False) -> None:
        self._room, self._rivals, self._pack = room, rivals, _divisible if may_be_ending else _knapsack
        self._held: dict[tuple[str, frozenset[str]], int] = {}
        self._near: dict[frozenset[str], tuple[list[Rival], set[Resources]]] = {}
        self._frees: dict[frozenset[str], Counter[Resources]] = {}
        self._rates: dict[tuple[frozenset[str], str], tuple[int, dict[str, tuple[int, int]]]] = {}
        self._known: dict[tuple[Resources, frozenset[str], bool], bool] = {}

    def has_node(self, request: Resources, nodes: frozenset[str], *, is_counted: bool = False) -> bool:
        """Return whether the pod is sure to find one of ``nodes``. ``is_counted`` says that a rival includes it."""
        if (key := (request, nodes, is_counted)) not in self._known:
            frees = {free: count for free, count in self._frees_of(nodes).items() if slots_in(free, request)}
            self._known[key] = bool(frees) and (
                not self._requests_on(nodes)
                or any(
                    self._most_held(name, nodes) - (request[name] if is_counted else 0)
                    < self._closing(frees, request, nodes, name, is_tight=is_tight)
                    for is_tight in (False, True)
                    for name in request
                    if request[name]
                )
            )
        return self._known[key]

    def _closing(
        self,
        frees: Mapping[Resources, int],
        request: Resources,
        nodes: frozenset[str],
        resource: str,
        *,
        is_tight: bool,
    ) -> int:
        """Return a lower bound on how much of ``resource`` the pods hold that leave no node room for ``request``.

        A node is closed by filling one of its resources. With ``is_tight``, the rivals have enough of each for only so
        many nodes.
        """
        step, rates = self._rates_on(nodes, resource)
        costs: dict[str, dict[Resources, int]] = {}
        scarce: dict[str, int] = {}
        for name, (above, below) in rates.items():
            if request.amount(name):
                needs = {free: free[name] - request[name] + 1 for free in frees if name in free}
                costs[name] = {free: -(-need * above // (below * step)) * step for free, need in needs.items()}
                if is_tight and needs and name != resource:
                    if (most := self._most_held(name, nodes) // min(needs.values())) < sum(frees.values()):
                        scarce[name] = most
        total, savings = 0, Counter[int]()
        for free, count in frees.items():
            usual = min((own.get(free, _NEVER) for name, own in costs.items() if name not in scarce), default=_NEVER)
            savings[usual - min([usual, *(costs[name].get(free, _NEVER) for name in scarce)])] += count
            total += usual * count
        return total - sum(sorted(savings.elements(), reverse=True)[: sum(scarce.values())])

    def _frees_of(self, nodes: frozenset[str]) -> Counter[Resources]:
        if nodes not in self._frees:
            self._frees[nodes] = Counter(Resources(self._room.nodes.free[name]) for name in nodes)
        return self._frees[nodes]

    def _rates_on(self, nodes: frozenset[str], resource: str) -> tuple[int, dict[str, tuple[int, int]]]:
        """Return the unit in which rivals take ``resource``, and the least of it that comes with each other one."""
        if (nodes, resource) not in self._rates:
            others = self._requests_on(nodes)
            rates = {
                name: min(Fraction(each.amount(resource), each[name]) for each in others if each.amount(name))
                for name in {name for each in others for name, amount in each.items() if amount}
            }
            step = math.gcd(*(each.amount(resource) for each in others)) or 1
            self._rates[nodes, resource] = step, {name: rate.as_integer_ratio() for name, rate in rates.items()}
        return self._rates[nodes, resource]

    def _requests_on(self, nodes: frozenset[str]) -> set[Resources]:
        return self._near_to(nodes)[1]

    def _near_to(self, nodes: frozenset[str]) -> tuple[list[Rival], set[Resources]]:
        """Return the rivals that may use these nodes, and the requests of those pods."""
        if nodes not in self._near:
            found = [(each, [p.request for p in each.pods if p.flavors_on(nodes, "")]) for each in self._rivals]
            self._near[nodes] = [each for each, own in found if own], {request for _, own in found for request in own}
        return self._near[nodes]

    def _most_held(self, resource: str, nodes: frozenset[str]) -> int:
        """Return the most that the rivals hold of a resource on these nodes."""
        if (resource, nodes) in self._held:
            return self._held[resource, nodes]
        items = defaultdict[tuple[QuotaNode, str], list[tuple[Rival, int, int]]](list)
        everything = unlimited = 0
        for rival in self._near_to(nodes)[0]:
            near = {i: flavors for i, each in enumerate(rival.pods) if (flavors := each.flavors_on(nodes, resource))}
            everything += _value(rival, near, resource)
            for flavor in {flavor for flavors in near.values() for flavor in flavors}:
                own = [i for i, flavors in near.items() if flavor in flavors]
                if flavor is None or rival.queue is None:
                    unlimited += _value(rival, own, resource)
                    continue
                # Only pods without another choice are sure to take this flavor's quota.
                sure = [i for i in own if all(f.get(resource) == flavor for f, _ in rival.pods[i].choices)]
                for part in [own] if len(sure) == len(own) else ([i] for i in own):
                    weight = sum(rival.pods[i].request.amount(resource) * rival.pods[i].least for i in part)
                    items[rival.queue.path()[-1], flavor].append((rival, weight, _value(rival, part, resource)))
        limited = sum(_within_quota(root, (flavor, resource), own, self._pack) for (root, flavor), own in items.items())
        self._held[resource, nodes] = min(everything, unlimited + limited)
        return self._held[resource, nodes]


def _value(rival: Rival, indices: Collection[int], resource: str) -> int:
    amounts = {i: rival.pods[i].request.amount(resource) for i in indices}
    missing = min((amounts.get(i, 0) for i in rival.lacks), default=0)
    return sum(amount * rival.pods[i].count for i, amount in amounts.items()) - missing


def _within_quota(root: QuotaNode, key: FlavorResource, items: Sequence[tuple[Rival, int, int]], pack: _Pack) -> int:
    """Return the largest value of the items whose weights the quota of a cohort admits together."""

    def most(own: Sequence[tuple[Rival, int, int]], room: int) -> int:
        # A lowered quota evicts nobody, so those that have quota already may hold more than it allows.
        already = [(weight, value) for rival, weight, value in own if rival.has_quota]
        excess = sum(value for _, value in already) if sum(weight for weight, _ in already) > room else 0
        return min(pack([(weight, value) for _, weight, value in own], room), room) + excess

    by_queue = defaultdict[QuotaNode, list[tuple[Rival, int, int]]](list)
    for each in items:
        by_queue[each[0].queue or root].append(each)
    shared = max(root.available(key), 0) + sum(node.unlent_free(key) for node in root.walk() if node.parent)
    return min(most(items, shared), sum(most(own, max(queue.available(key), 0)) for queue, own in by_queue.items()))


def _divisible(items: Iterable[tuple[int, int]], room: int) -> int:
    return sum(value for weight, value in items if weight <= room)


def _knapsack(items: Iterable[tuple[int, int]], room: int) -> int:
    """Return the largest sum of values within ``room``, or for a large problem an upper bound on it."""
    fitting = [(weight, value) for weight, value in items if weight <= room and value > 0]
    if sum(weight for weight, _ in fitting) <= room:
        return sum(value for _, value in fitting)
    step = math.gcd(*(weight for weight, _ in fitting))
    if len(fitting) * (size := room // step) <= _MAX_KNAPSACK:
        best = [0] * (size + 1)
        for weight, value in fitting:
            shift = weight // step
            best[shift:] = [max(without, other + value) for without, other in zip(best[shift:], best, strict=False)]
        return best[-1]
    total, room = 0, size * step
    for weight, value in sorted(fitting, key=lambda each: Fraction(each[0], each[1])):
        total += value if weight <= room else value * room // weight
        room = max(room - weight, 0)
    return total
