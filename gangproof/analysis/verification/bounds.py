"""Counting arguments which prove that a gang finds room, wherever the scheduler puts the other pods.

A node has a number of slots for a pod. Another pod takes away at most ceil(its request / this request) of them, in the
resource where that is largest. If all competing pods together cannot take every slot, the pod fits.

That overrates small competitors, so a second bound counts their dominant ``Shares``.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache, cached_property, lru_cache, partial
from typing import Final

from gangproof.analysis.verification.inventory import Inventory
from gangproof.analysis.verification.quotas import Quota, Quotas
from gangproof.analysis.verification.shares import Shares
from reference.cluster import (
    ALONE,
    NOTHING,
    PODS,
    Constraints,
    InterPodConstraints,
    PodAffinityTerm,
    Resources,
    RunningPod,
    TaskGroup,
    total,
)
from reference.cluster.edits import is_long_running, without_foreign
from reference.framework.neighbourhood import Neighbourhood, selects

UNLIMITED: Final = 2**40


def slots_in(free: Mapping[str, int], request: Resources) -> int:
    """Return how many pods of this size fit on a node."""
    least = None
    for name, amount in request.items():
        if amount > 0 and (name != PODS or PODS in free):
            if (count := free.get(name, 0) // amount) <= 0:
                return 0
            if least is None or count < least:
                least = count
    return UNLIMITED if least is None else least


def replacement(pod: RunningPod) -> TaskGroup:
    """Return a bound pod as the request that replaces it after an eviction."""
    return TaskGroup(pod.name, 1, pod.resources.without_pods(), pod.constraints, neighbours=pod.neighbours)


@dataclass(eq=False)
class Shape:
    """Pods that the filters cannot tell apart. ``neighbours`` is None if no rule between pods concerns them."""

    request: Resources
    constraints: Constraints
    neighbours: InterPodConstraints | None


@dataclass(eq=False)
class Claim:
    """The pods that a gang asks for, and the bound pods that it keeps meanwhile."""

    name: str
    asks: list[tuple[Shape, int]]
    bound: Sequence[RunningPod]
    quotas: tuple[Quota, ...]
    held: Sequence[tuple[Shape, int]] = ()
    """Pods that it has on nodes which are not known."""

    @cached_property
    def size(self) -> Resources:
        """The sum of all its pods."""
        return total(
            [
                *(shape.request * count for shape, count in (*self.asks, *self.held)),
                *(pod.resources for pod in self.bound),
            ]
        )


class Room:
    """The nodes and quotas of a snapshot. Unless ``busy``, only the services still run.

    The pods of the ``moving`` services count as if they were on any node that they can use.
    """

    def __init__(self, inventory: Inventory, *, busy: bool = False, moving: Collection[str] = ()) -> None:
        cluster = inventory.cluster
        self.inventory, self._busy, self.quotas = inventory, busy, Quotas(cluster)
        staying = (name for name in inventory.staying if name not in moving)
        self.fixed = cluster.running if busy else tuple(pod for name in staying for pod in inventory.pods[name])
        self._moving = [replacement(pod) for name in moving for pod in inventory.pods_of(name)]
        self._used = self.quotas.usage(self.fixed)
        self.overrun = self.quotas.overrun()
        self._has_gates = any(q.max_applications or any(n.applications for n in q.limits) for q in cluster.queues)
        fixed = without_foreign(cluster, {each.name for each in self._moving}) if moving else cluster
        free = replace(fixed, running=self.fixed).free_by_node()
        self.free = {name: dict(amounts.items()) for name, amounts in free.items()}
        self._shapes: dict[tuple[Resources, Constraints, InterPodConstraints | None], Shape] = {}
        self._eligible: dict[Constraints, frozenset[str]] = {}
        self._slots: dict[Shape, tuple[dict[str, int], int, int]] = {}
        self._meeting: dict[tuple[Shape, Shape], bool] = {}
        self._costs: dict[tuple[Shape, Shape], int] = {}
        # A fixed point asks about the same claims in every round.
        self._taken_by = cache(lambda shape: cache(partial(self._slots_taken, shape)))
        self._shared_by = cache(lambda shape: cache(partial(self._share_taken, shape)))
        self._shares_of, self._sizes = cache(self._shares), cache(self._sizes_near)
        self._crowded = cache(self._crowded_nodes)

    @cached_property
    def _competing_terms(self) -> set[PodAffinityTerm]:
        """The anti-affinity of the pods that may be bound, on nodes that are not known, in a state at rest."""
        now = self.inventory
        unfinished = (name for name in now.pods if name in now.left or name not in now.gangs)
        pods = [group.neighbours for app in now.cluster.applications for group in app.task_groups]
        pods += [pod.neighbours for name in unfinished for pod in now.pods[name] if not is_long_running(pod)]
        pods += [pod.neighbours for name in now.holders for pod in now.pods[name]]
        pods += [each.neighbours for each in self._moving]
        return {term for each in pods for term in each.anti_affinity}

    @cached_property
    def _around(self) -> Neighbourhood:
        cluster, around = self.inventory.cluster, Neighbourhood()
        around.nodes.update((node.name, node) for node in cluster.nodes)
        groups = (*self._moving, *(group for app in cluster.applications for group in app.task_groups))
        has_rules = any(group.neighbours.has_required_rules for group in groups)
        for pod in (*self.fixed, *cluster.foreign):
            if (has_rules or pod.neighbours.anti_affinity) and pod.node in around.nodes:
                around.change(pod.node, pod.neighbours, 1)
        return around

    @cached_property
    def _coming(self) -> list[Claim]:
        """The services that may start before any gang, and then keep all their pods."""
        moving = [Claim("", [], (), (), [(self.shape(each), 1) for each in self._moving])] if self._moving else []
        return [] if self._busy else [*map(self.claim, self.inventory.coming), *moving]

    def left_of(self, quota: Quota) -> dict[str, int]:
        """Return the part of a maximum that the fixed pods leave."""
        used = self._used.get(quota, NOTHING)
        return {name: limit - used.amount(name) for name, limit in quota.maximum.items()}

    def claim(self, name: str, count: Callable[[TaskGroup], int] = lambda group: group.max_pods) -> Claim:
        """Return the claim of a gang that asks for ``count`` pods of each task group."""
        app = self.inventory.left[name]
        asks = [(self.shape(group), count(group)) for group in app.task_groups if count(group)]
        bound = self.inventory.pods.get(name, ()) if name in self.inventory.waiting and not self._busy else ()
        return Claim(name, asks, bound, self.quotas.of(app.queue, app.user))

    def shape(self, group: TaskGroup) -> Shape:
        """Return the shape of a task group's pods. Equal shapes are one object."""
        own = group.neighbours
        has_rules = (
            own.has_required_rules
            or any(selects(term.selector, own) for term in self._competing_terms)
            or any(self._around.anti_affinity.selecting(own))
        )
        key = (group.pod_resource, group.constraints, own if has_rules else None)
        return self._shapes.get(key) or self._shapes.setdefault(key, Shape(*key))

    def eligible(self, constraints: Constraints) -> frozenset[str]:
        """Return the schedulable nodes that selectors, affinity and taints allow."""
        if (found := self._eligible.get(constraints)) is None:
            names = [n.name for n in self.inventory.cluster.nodes if n.schedulable and n.admits(constraints)]
            found = self._eligible[constraints] = frozenset(names)
        return found

    def short_of_nodes(self, claims: Iterable[Claim], rivals: Sequence[Claim] = (), *, stuck: bool = False) -> set[str]:
        """Return the claims that may find no node. With ``stuck``, all have started and each rival lacks a pod."""
        found: set[str] = set()
        users: dict[Shape, list[Claim]] = {}
        for claim in claims:
            if (app := self.inventory.left.get(claim.name)) and any(near.required for near in app.all_topology):
                found.add(claim.name)
            for shape, _ in claim.asks:
                users.setdefault(shape, []).append(claim)
        for shape, own in users.items():
            slots, coming = self.slots_of(shape)[1], self._coming
            short = set(self._short(slots, self._taken_by(shape), own, rivals, coming, stuck))
            if short and shape.neighbours is None and slots:
                supply = self._shares_of(shape).supply
                short.intersection_update(self._short(supply, self._shared_by(shape), own, rivals, coming, stuck))
            found |= short
        return found

    def short_of_quota(self, claims: Iterable[Claim], rivals: Sequence[Claim] = (), *, stuck: bool = False) -> set[str]:
        """Return the claims that a quota may stop. The arguments are those of ``short_of_nodes``."""
        found: set[str] = set()
        sharing, coming = _by_quota(rivals), _by_quota(self._coming)
        fixed = {(pod.queue, pod.user, pod.application) for pod in self.fixed if pod.application}
        started = Counter(quota for leaf, user, _ in fixed for quota in self.quotas.of(leaf, user))
        for quota, own in _by_quota(claims).items():
            others, services = sharing.get(quota, []), coming.get(quota, [])
            count = len(others) + len(services) + started[quota]
            if not stuck and not self._busy and quota.applications is not None and count >= quota.applications:
                found.update(claim.name for claim in own if not claim.bound)
            for name, left in self.left_of(quota).items():
                asking = [claim for claim in own if claim.size.amount(name)]
                found.update(self._short(left, partial(_amount_taken, name), asking, others, services, stuck))
        return found

    def may_idle(self, claims: Sequence[Claim]) -> bool:
        """Return whether a pod may be unable to use a node that it has reserved, while another pod could."""
        shapes = {shape for claim in claims for shape, _ in claim.asks}
        return len(shapes) > 1 or any(each.neighbours for each in shapes) or bool(self.short_of_quota(claims, claims))

    def behind_reservations(self, claims: Sequence[Claim], stuck: Collection[str] = ()) -> list[Claim]:
        """Return the claims that may find no node if each pod that a stuck claim lacks reserves one.

        A pod keeps its reservation if it lacks quota or a rule between pods stops it. Otherwise it lacks room there,
        so it wastes fewer slots than it would take, and only on a node that has pods. The claims in ``stuck`` may wait
        for other reasons.
        """
        # A reservation does not count among the applications of a user.
        ungated = {c: replace(c, quotas=tuple(q for q in c.quotas if not q.whose)) for c in claims}
        while True:
            holders = [each for each in claims if each.bound or sum(count for _, count in each.asks) > 1]
            no_quota = self.short_of_quota(claims, holders)
            shapes = {shape: None for each in claims for shape, _ in each.asks}
            rivals = [ungated[each] for each in claims]
            short = {n for shape in shapes for n in self._reserved_out(shape, shapes, rivals, no_quota)}
            names = {*short, *no_quota, *stuck}
            if len(kept := [each for each in claims if each.name in names]) == len(claims):
                return kept if short else []
            claims = kept

    def _reserved_out(
        self, shape: Shape, shapes: Iterable[Shape], claims: Sequence[Claim], no_quota: Collection[str]
    ) -> set[str]:
        slots, supply, most = self.slots_of(shape)

        def is_idle(claim: Claim, other: Shape) -> bool:
            return claim.name in no_quota or other.neighbours is not None

        def may_waste_all(claim: Claim, other: Shape) -> bool:
            return is_idle(claim, other) or any(n and not shape.request.amount(r) for r, n in other.request.items())

        def share_taken(claim: Claim) -> tuple[int, int]:
            shares, whole, spared = self._shares_of(shape), self._shared_by(shape)(claim)[0], []
            for other, count in claim.asks:
                gain = 0  # by a pod that reserves a node instead of having one
                if self._meet(shape, other):
                    waiting = shares.most if may_waste_all(claim, other) else shares.of_reserving(other.request)
                    gain = waiting - shares.of(other.request)
                whole += max(gain, 0) * count
                spared.append(max(-gain, 0))
            return whole, min(spared, default=0)

        def slots_taken(claim: Claim) -> tuple[int, int]:
            whole, spared = self._taken_by(shape)(claim)[0], 1
            for other, count in (each for each in claim.asks if self._meet(shape, each[0])):
                if may_waste_all(claim, other):
                    whole, spared = whole + most * count, 0
                elif _ratio(other.request, shape.request) > most:
                    spared = 0
            return whole, spared if all(self._meet(shape, other) for other, _ in claim.asks) else 0

        def nodes_taken(claim: Claim) -> tuple[int, int]:
            pods = len(claim.bound) + sum(count * self._meet(shape, other) for other, count in claim.asks)
            return pods, all(self._meet(shape, other) and not is_idle(claim, other) for other, _ in claim.asks)

        own = [each for each in claims if any(other is shape for other, _ in each.asks)]
        short = set(self._short(supply, slots_taken, own, claims, self._coming, True))
        if short and shape.neighbours is None and slots:
            supply = self._shares_of(shape).supply
            short.intersection_update(self._short(supply, share_taken, own, claims, self._coming, True))
        if not short:
            return short
        roomy = slots.keys() - {node for other in shapes for node in self._crowded(other)}
        return short.intersection(self._short(len(roomy), nodes_taken, own, claims, self._coming, True))

    def _crowded_nodes(self, shape: Shape) -> set[str]:
        """Return the nodes that are large enough for a pod, but not beside their services."""
        others = self.eligible(shape.constraints) - self.slots_of(shape)[0].keys()
        nodes = (node for node in self.inventory.cluster.nodes if node.name in others)
        return {node.name for node in nodes if node.counted(shape.request).fits_in(node.capacity)}

    def blockable(self, claims: Sequence[Claim], rivals: Sequence[Claim] = (), *, stuck: bool = False) -> set[str]:
        """Return the claims that nodes or quotas may stop."""
        return self.short_of_nodes(claims, rivals, stuck=stuck) | self.short_of_quota(claims, rivals, stuck=stuck)

    def _short(
        self,
        supply: int,
        taken: Callable[[Claim], tuple[int, int]],
        claims: Iterable[Claim],
        rivals: Iterable[Claim],
        services: Iterable[Claim],
        stuck: bool,
    ) -> Iterator[str]:
        """``taken`` gives the demand of a whole claim and of its smallest pod."""
        groups: dict[Quota | None, list[tuple[int, str]]] = {}
        counted = {each.name: taken(each)[0] for each in services}
        demand = sum(counted.values()) - max(counted.values(), default=0)
        for rival in rivals:
            if rival.name in counted:
                continue
            whole, smallest = taken(rival)
            if stuck and self._has_gates:
                groups.setdefault(self._gate(rival), []).append((whole - smallest, rival.name))
            else:
                counted[rival.name] = whole = whole - smallest * stuck
                if (demand := demand + whole) > supply:  # only a service may be counted as larger than its claim
                    yield from (claim.name for claim in claims)
                    return
        displaced: dict[Quota | None, int] = {}
        for gate, demands in groups.items():
            # Only maxapplications gangs hold anything, and the claim itself is one of them.
            if gate and gate.applications and len(demands) >= gate.applications:
                demands[:] = sorted(demands)[-gate.applications :]
                displaced[gate] = demands[0][0]
            counted.update((name, demand) for demand, name in demands)
        demand = sum(counted.values())
        for claim in claims:
            if demand - counted.get(claim.name, displaced.get(self._gate(claim), 0)) + taken(claim)[0] > supply:
                yield claim.name

    def _shares(self, shape: Shape) -> Shares:
        return Shares(
            shape.request, map(self.free.__getitem__, self.slots_of(shape)[0]), self._sizes(shape.constraints)
        )

    def _sizes_near(self, constraints: Constraints) -> set[Resources]:
        """Return the size of each pod that is not fixed, and is or can be on a node that these constraints allow."""
        nodes, fixed = self.eligible(constraints), {pod.name for pod in self.fixed}
        groups = (group for app in self.inventory.left.values() for group in app.task_groups)
        asked = {(group.constraints, group.pod_resource) for group in (*groups, *self._moving)}
        sizes = {size for own, size in asked if not self.eligible(own).isdisjoint(nodes)}
        return sizes.union(
            p.resources for p in self.inventory.cluster.running if p.node in nodes and p.name not in fixed
        )

    def _share_taken(self, shape: Shape, claim: Claim) -> tuple[int, int]:
        share, nodes, whole, costs = self._shares_of(shape).of, self.slots_of(shape)[0], 0, []
        for other, count in (*claim.asks, *claim.held):
            costs.append(cost := share(other.request) if self._meet(shape, other) else 0)
            whole += cost * count
        for pod in claim.bound:
            if pod.node in nodes:
                whole += share(pod.resources)
        return whole, min(costs[: len(claim.asks)], default=0)

    def _meet(self, shape: Shape, other: Shape) -> bool:
        if (found := self._meeting.get(pair := (shape, other))) is None:
            nodes = self.eligible(shape.constraints)
            found = self._meeting[pair] = not self.eligible(other.constraints).isdisjoint(nodes)
        return found

    def _gate(self, claim: Claim) -> Quota | None:
        """Return the tightest limit on applications, and of equal ones the highest in the tree."""
        limits = [each for each in claim.quotas if each.applications and each not in self.overrun]
        return min(limits, key=lambda each: (each.applications, len(each.queue))) if limits else None

    def slots_of(self, shape: Shape) -> tuple[dict[str, int], int, int]:
        """Return the slots by node, their sum and their maximum."""
        if shape not in self._slots:
            counts = ((node, slots_in(self.free[node], shape.request)) for node in self.eligible(shape.constraints))
            slots = {node: count for node, count in counts if count}
            if shape.neighbours is not None:
                slots = dict.fromkeys(self._without_conflict(shape, slots), 1)
            self._slots[shape] = slots, sum(slots.values()), max(slots.values(), default=0)
        return self._slots[shape]

    def _without_conflict(self, shape: Shape, nodes: Iterable[str]) -> list[str]:
        """Return the nodes that stay usable until a competing pod lands on them. Wider rules leave none."""
        own, around = shape.neighbours or ALONE, self._around
        terms = [*own.anti_affinity, *(term for term in self._competing_terms if selects(term.selector, own))]
        for key in {term.topology_key for term in terms}:
            values = [node.labels[key] for node in around.nodes.values() if key in node.labels]
            if len(set(values)) < len(values):
                return []
        if own.affinity or own.spread:
            return []
        rules = around.filter(own, shape.constraints)
        return [node for node in nodes if rules is None or rules.why_not(around.nodes[node]) is None]

    def _slots_taken(self, shape: Shape, claim: Claim) -> tuple[int, int]:
        slots, _, most = self.slots_of(shape)
        whole, smallest = 0, UNLIMITED if claim.asks else 0
        for pod in claim.bound:
            if pod.node in slots:
                whole += min(_ratio(pod.resources, shape.request), slots[pod.node])
        for i, (other, count) in enumerate((*claim.asks, *claim.held)):
            if (cost := self._costs.get((shape, other))) is None:
                cost = (
                    1 if other is shape else min(_ratio(other.request, shape.request), most) * self._meet(shape, other)
                )
                self._costs[shape, other] = cost
            whole += cost * count
            if cost < smallest and i < len(claim.asks):
                smallest = cost
        return whole, smallest


@lru_cache(maxsize=4096)
def _ratio(other: Resources, request: Resources) -> int:
    return max(1, *(-(-other.amount(name) // amount) for name, amount in request.items() if amount > 0))


def _amount_taken(resource: str, claim: Claim) -> tuple[int, int]:
    return claim.size.amount(resource), min((shape.request.amount(resource) for shape, _ in claim.asks), default=0)


def _by_quota(claims: Iterable[Claim]) -> dict[Quota, list[Claim]]:
    found: dict[Quota, list[Claim]] = {}
    for claim in claims:
        for quota in claim.quotas:
            found.setdefault(quota, []).append(claim)
    return found
