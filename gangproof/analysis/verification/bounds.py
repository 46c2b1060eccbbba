"""Counting arguments which prove that a gang finds room, wherever the scheduler puts the other pods.

A node has a number of slots for a pod: how many such pods fit there. A competing pod takes away at most
ceil(its request / this request) of them, in the resource where that is largest. If all competing pods together cannot
take every slot, the pod fits.

For example, three nodes have 8 GPUs each, so they have 6 slots for a pod of 4 GPUs. A rival's two pods of 5 GPUs take
at most 2 slots each. That leaves 2, so a gang of two such pods always fits.

This overrates small competitors, so a second bound counts their dominant ``Shares``. A gang is short of room only if
both bounds say so. Quotas are counted in the same way, with amounts in place of slots.

A gang that is stuck lacks at least one pod, so it takes its whole claim but its smallest pod.

`Room` does the counting, in these words:

- The *fixed* pods keep their nodes, so their room is subtracted first. By default they are the pods of the started
  *services*, the work that never ends. Other running work is taken to have ended.
- A *claim* is what one gang asks for and holds. The *rivals* are the claims that compete with it.
- A *supply* is what they compete for: the slots or the shares of the nodes, or what is left of one resource in a quota.
- A *gate* is a quota that limits the number of applications, which are gangs here.
- In the `Inventory` of the snapshot, ``left`` has what each gang still asks for, ``pods`` the bound pods by owner, and
  ``holders`` the waiting gangs that have some pods bound.

Every answer errs on the safe side. A claim that is called short may fit after all, but any other is proved to fit.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache, cached_property, lru_cache, partial
from typing import Final, NamedTuple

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
"""The slots for a pod that requests nothing. No cluster has that many pods."""


class Slots(NamedTuple):
    """How many pods of one shape fit on each node that holds any, on all of them, and on the roomiest."""

    by_node: dict[str, int]
    total: int
    most: int


class Taken(NamedTuple):
    """The most that a claim takes from a supply, and what the smallest pod that it asks for takes."""

    whole: int
    smallest: int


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
    """The pods that a gang asks for, as a count of each shape, and the bound pods that it keeps meanwhile."""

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
    """The nodes and quotas of a snapshot, beside the fixed pods.

    With ``busy``, every running pod is fixed. Otherwise only those of the started services are. The services named in
    ``moving`` may be evicted and return elsewhere, so their pods count as if they were on any node that they can use.
    """

    def __init__(self, inventory: Inventory, *, busy: bool = False, moving: Collection[str] = ()) -> None:
        cluster = inventory.cluster
        self.inventory, self._busy, self.quotas = inventory, busy, Quotas(cluster)
        staying = (name for name in inventory.staying if name not in moving)
        self.fixed = cluster.running if busy else tuple(pod for name in staying for pod in inventory.pods[name])
        self._moving = [replacement(pod) for name in moving for pod in inventory.pods_of(name)]
        self._used = self.quotas.usage(self.fixed)
        self.overrun = self.quotas.overrun()
        """The quotas that already have more applications than they allow. They are not trusted as gates."""
        self._has_gates = any(
            queue.max_applications or any(limit.applications for limit in queue.limits) for queue in cluster.queues
        )
        """Whether some queue has a gate, which is a limit on the number of applications."""
        fixed = without_foreign(cluster, {pod.name for pod in self._moving}) if moving else cluster
        free = replace(fixed, running=self.fixed).free_by_node()
        self.free = {name: dict(amounts.items()) for name, amounts in free.items()}
        self._shapes: dict[tuple[Resources, Constraints, InterPodConstraints | None], Shape] = {}
        self._eligible: dict[Constraints, frozenset[str]] = {}
        self._slots: dict[Shape, Slots] = {}
        self._meeting: dict[tuple[Shape, Shape], bool] = {}
        self._costs: dict[tuple[Shape, Shape], int] = {}
        # The proofs iterate to a fixed point, and ask about the same claims in every round.
        self.slots_taken = cache(lambda shape: cache(partial(self._slots_taken, shape)))
        self.shares_taken = cache(lambda shape: cache(partial(self._share_taken, shape)))
        self.shares_of = cache(self._shares)
        self._sizes = cache(self._sizes_near)

    @cached_property
    def _competing_terms(self) -> set[PodAffinityTerm]:
        """The anti-affinity terms of the pods that are not fixed, but may be bound somewhere once all has settled."""
        now = self.inventory
        unfinished = (name for name in now.pods if name in now.left or name not in now.gangs)
        pods = [group.neighbours for app in now.cluster.applications for group in app.task_groups]
        pods += [pod.neighbours for name in unfinished for pod in now.pods[name] if not is_long_running(pod)]
        pods += [pod.neighbours for name in now.holders for pod in now.pods[name]]
        pods += [pod.neighbours for pod in self._moving]
        return {term for rules in pods for term in rules.anti_affinity}

    @cached_property
    def _neighbourhood(self) -> Neighbourhood:
        """The fixed pods, as the rules between pods see them."""
        cluster, around = self.inventory.cluster, Neighbourhood()
        around.nodes.update((node.name, node) for node in cluster.nodes)
        groups = (*self._moving, *(group for app in cluster.applications for group in app.task_groups))
        has_rules = any(group.neighbours.has_required_rules for group in groups)
        for pod in (*self.fixed, *cluster.foreign):
            if (has_rules or pod.neighbours.anti_affinity) and pod.node in around.nodes:
                around.change(pod.node, pod.neighbours, 1)
        return around

    @cached_property
    def coming(self) -> list[Claim]:
        """The services that may start before any gang, and then keep all their pods."""
        held = [(self.shape(pod), 1) for pod in self._moving]
        moving = [Claim(name="", asks=[], bound=(), quotas=(), held=held)] if held else []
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
        # Rules between pods concern these pods if they have one, or if another pod's anti-affinity selects them.
        has_rules = (
            own.has_required_rules
            or any(selects(term.selector, own) for term in self._competing_terms)
            or any(self._neighbourhood.anti_affinity.selecting(own))
        )
        key = (group.pod_resource, group.constraints, own if has_rules else None)
        return self._shapes.get(key) or self._shapes.setdefault(key, Shape(*key))

    def eligible(self, constraints: Constraints) -> frozenset[str]:
        """Return the schedulable nodes that selectors, affinity and taints allow."""
        found = self._eligible.get(constraints)
        if found is None:
            nodes = self.inventory.cluster.nodes
            names = [node.name for node in nodes if node.schedulable and node.admits(constraints)]
            found = self._eligible[constraints] = frozenset(names)
        return found

    def short_of_nodes(self, claims: Iterable[Claim], rivals: Sequence[Claim] = (), *, stuck: bool = False) -> set[str]:
        """Return the claims that may find no node. With ``stuck``, all have started and each rival lacks a pod."""
        found: set[str] = set()
        asking_for: dict[Shape, list[Claim]] = {}
        for claim in claims:
            gang = self.inventory.left.get(claim.name)
            # Slots are counted over all nodes, which proves nothing for a gang that must stay in one rack or zone.
            if gang and any(topology.required for topology in gang.all_topology):
                found.add(claim.name)
            for shape, _ in claim.asks:
                asking_for.setdefault(shape, []).append(claim)
        for shape, asking in asking_for.items():
            slots = self.slots_of(shape).total
            short = set(self.short_claims(slots, self.slots_taken(shape), asking, rivals, self.coming, stuck=stuck))
            # The second bound may clear some. It knows only resources, and so not the rules between pods.
            if short and shape.neighbours is None and slots:
                supply, taken = self.shares_of(shape).supply, self.shares_taken(shape)
                short.intersection_update(self.short_claims(supply, taken, asking, rivals, self.coming, stuck=stuck))
            found |= short
        return found

    def short_of_quota(self, claims: Iterable[Claim], rivals: Sequence[Claim] = (), *, stuck: bool = False) -> set[str]:
        """Return the claims that a quota may stop. The arguments are those of ``short_of_nodes``."""
        found: set[str] = set()
        rivals_in, services_in = _by_quota(rivals), _by_quota(self.coming)
        fixed = {(pod.queue, pod.user, pod.application) for pod in self.fixed if pod.application}
        started = Counter(quota for leaf, user, _ in fixed for quota in self.quotas.of(leaf, user))
        for quota, own_claims in _by_quota(claims).items():
            others, services = rivals_in.get(quota, []), services_in.get(quota, [])
            applications = len(others) + len(services) + started[quota]
            # The others may fill the limit on applications. That stops only a gang that has no pod bound yet.
            if not stuck and not self._busy and quota.applications is not None and applications >= quota.applications:
                found.update(claim.name for claim in own_claims if not claim.bound)
            for resource, left in self.left_of(quota).items():
                asking = [claim for claim in own_claims if claim.size.amount(resource)]
                taken = partial(_amount_taken, resource)
                found.update(self.short_claims(left, taken, asking, others, services, stuck=stuck))
        return found

    def blockable(self, claims: Sequence[Claim], rivals: Sequence[Claim] = (), *, stuck: bool = False) -> set[str]:
        """Return the claims that nodes or quotas may stop."""
        return self.short_of_nodes(claims, rivals, stuck=stuck) | self.short_of_quota(claims, rivals, stuck=stuck)

    def short_claims(
        self,
        supply: int,
        taken: Callable[[Claim], Taken],
        claims: Iterable[Claim],
        rivals: Iterable[Claim],
        services: Iterable[Claim],
        *,
        stuck: bool,
    ) -> Iterator[str]:
        """Yield the claims that may not fit into ``supply`` beside the rivals and the services.

        ``taken`` gives what a claim takes of the supply. A service takes its whole claim. So does a rival, less its
        smallest pod if it is ``stuck``. A claim may itself be among the rivals or the services, and is counted once.
        """
        demand_of = {service.name: taken(service).whole for service in services}
        # A lower bound on any claim's demand plus that of the others. Once it exceeds the supply, all are short. The
        # largest service is left out, as it may be the claim itself, counted here with more than it asks for.
        least_demand = sum(demand_of.values()) - max(demand_of.values(), default=0)
        by_gate: dict[Quota | None, list[tuple[int, str]]] = {}
        for rival in rivals:
            if rival.name in demand_of:
                continue
            whole, smallest = taken(rival)
            demand = whole - smallest if stuck else whole
            if stuck and self._has_gates:
                by_gate.setdefault(self._gate(rival), []).append((demand, rival.name))
                continue
            demand_of[rival.name] = demand
            least_demand += demand
            if least_demand > supply:
                yield from (claim.name for claim in claims)
                return

        # Behind a gate of N applications, only N gangs hold anything, so only the N largest rivals count.
        # A claim behind that gate is itself one of the N. If it is not among the largest, it displaces their smallest.
        displaced: dict[Quota | None, int] = {}
        for gate, demands in by_gate.items():
            if gate and gate.applications and len(demands) >= gate.applications:
                demands = sorted(demands)[-gate.applications :]
                displaced[gate] = demands[0][0]
            demand_of.update((name, demand) for demand, name in demands)

        total_demand = sum(demand_of.values())
        for claim in claims:
            of_others = total_demand - demand_of.get(claim.name, displaced.get(self._gate(claim), 0))
            if of_others + taken(claim).whole > supply:
                yield claim.name

    def _shares(self, shape: Shape) -> Shares:
        """Return the second bound for this shape, over the nodes that have a slot for it."""
        free = (self.free[node] for node in self.slots_of(shape).by_node)
        return Shares(shape.request, free, self._sizes(shape.constraints))

    def _sizes_near(self, constraints: Constraints) -> set[Resources]:
        """Return the size of each pod that is not fixed, and is or can be on a node that these constraints allow."""
        nodes, fixed = self.eligible(constraints), {pod.name for pod in self.fixed}
        groups = (group for app in self.inventory.left.values() for group in app.task_groups)
        asked = {(group.constraints, group.pod_resource) for group in (*groups, *self._moving)}
        sizes = {size for own, size in asked if not self.eligible(own).isdisjoint(nodes)}
        bound = (pod for pod in self.inventory.cluster.running if pod.node in nodes and pod.name not in fixed)
        return sizes.union(pod.resources for pod in bound)

    def _share_taken(self, shape: Shape, claim: Claim) -> Taken:
        """Return the most that a claim takes from the supply of shares for ``shape``."""
        share_of, nodes = self.shares_of(shape).of, self.slots_of(shape).by_node
        whole = sum(share_of(pod.resources) for pod in claim.bound if pod.node in nodes)
        costs = []
        for other, count in (*claim.asks, *claim.held):
            cost = share_of(other.request) if self.share_a_node(shape, other) else 0
            costs.append(cost)
            whole += cost * count
        return Taken(whole, smallest=min(costs[: len(claim.asks)], default=0))

    def share_a_node(self, shape: Shape, other: Shape) -> bool:
        """Return whether some node allows pods of both shapes."""
        found = self._meeting.get((shape, other))
        if found is None:
            found = not self.eligible(other.constraints).isdisjoint(self.eligible(shape.constraints))
            self._meeting[shape, other] = found
        return found

    def _gate(self, claim: Claim) -> Quota | None:
        """Return the claim's tightest gate, and of equal ones the highest in the queue tree. None if it has none."""
        limits = [quota for quota in claim.quotas if quota.applications and quota not in self.overrun]
        return min(limits, key=lambda quota: (quota.applications, len(quota.queue))) if limits else None

    def slots_of(self, shape: Shape) -> Slots:
        """Return the room for pods of this shape beside the fixed pods."""
        if shape not in self._slots:
            counts = ((node, slots_in(self.free[node], shape.request)) for node in self.eligible(shape.constraints))
            by_node = {node: count for node, count in counts if count}
            if shape.neighbours is not None:  # any competing pod may close the node
                by_node = dict.fromkeys(self._without_conflict(shape, by_node), 1)
            self._slots[shape] = Slots(by_node, total=sum(by_node.values()), most=max(by_node.values(), default=0))
        return self._slots[shape]

    def _without_conflict(self, shape: Shape, nodes: Iterable[str]) -> list[str]:
        """Return the nodes where the rules between pods allow this shape until a competing pod lands on that node.

        No node is sure if a pod elsewhere can close it. That is so with anti-affinity over a domain of several nodes,
        such as a zone. Nor is any counted for a shape with affinity or a spread constraint.
        """
        own, around = shape.neighbours or ALONE, self._neighbourhood
        terms = [*own.anti_affinity, *(term for term in self._competing_terms if selects(term.selector, own))]
        for key in {term.topology_key for term in terms}:
            values = [node.labels[key] for node in around.nodes.values() if key in node.labels]
            if len(set(values)) < len(values):
                return []
        if own.affinity or own.spread:
            return []
        rules = around.filter(own, shape.constraints)
        return [node for node in nodes if rules is None or rules.why_not(around.nodes[node]) is None]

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
        if not self.share_a_node(shape, other):
            return 0
        return min(slots_lost_to(other.request, shape.request), self.slots_of(shape).most)


@lru_cache(maxsize=4096)
def slots_lost_to(other: Resources, request: Resources) -> int:
    """Return the most slots for ``request`` that a pod of the other size takes from a node."""
    rounded_up = (-(-other.amount(name) // amount) for name, amount in request.items() if amount > 0)
    return max(1, *rounded_up)


def _amount_taken(resource: str, claim: Claim) -> Taken:
    smallest = min((shape.request.amount(resource) for shape, _ in claim.asks), default=0)
    return Taken(claim.size.amount(resource), smallest)


def _by_quota(claims: Iterable[Claim]) -> dict[Quota, list[Claim]]:
    found: dict[Quota, list[Claim]] = {}
    for claim in claims:
        for quota in claim.quotas:
            found.setdefault(quota, []).append(claim)
    return found
