"""Counting arguments which prove that a gang finds room, wherever the scheduler puts the other pods.

A node has a number of *slots* for a pod: how many such pods fit there. If all competing pods together cannot take every
slot, the pod fits. For example, three nodes have 8 GPUs each, so they have 6 slots for a pod of 4 GPUs. A rival's two
pods of 5 GPUs take at most 2 slots each. That leaves 2, so a gang of two such pods always fits.

`Room.short_claims` is that argument, for any *supply*: the slots of the nodes, their *shares* (a second measure, which
is tighter for small rivals), or what is left of one resource in a quota. ``node_supply.py`` measures the first two.

- A `Claim` is what one gang asks for and holds. The *rivals* are the claims that compete with it.
- A claim is *short* if it may not fit. Answers err on the safe side: any other claim is proved to fit.
- With ``stuck``, the question is about a deadlock: each rival holds some pods, and lacks at least one. So it takes its
  whole claim but its smallest pod.
- A *service* is work that never ends. The pods of the started services are *fixed*: their room is subtracted first.
  Other running work is taken to have ended.
- A *gate* is a quota that limits the number of applications, which are gangs here.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import cached_property, partial

from gangproof.analysis.verification.claims import Claim, Shape, Taken, replacement
from gangproof.analysis.verification.filters import Filters
from gangproof.analysis.verification.inventory import Inventory
from gangproof.analysis.verification.node_supply import NodeSupply
from gangproof.analysis.verification.quotas import Quota, Quotas
from reference.cluster import (
    NOTHING,
    TaskGroup,
)


class Room:
    """The nodes and quotas of a snapshot, beside the fixed pods. ``inventory`` sorts that snapshot's work.

    With ``busy``, every running pod is fixed. The services named in ``moving`` may be evicted and return elsewhere, so
    their pods count as if they were on any node that they can use.
    """

    def __init__(self, inventory: Inventory, *, busy: bool = False, moving: Collection[str] = ()) -> None:
        cluster = inventory.cluster
        self.inventory = inventory
        self._busy = busy
        staying = (name for name in inventory.staying if name not in moving)
        self.fixed = cluster.running if busy else tuple(pod for name in staying for pod in inventory.pods[name])
        self._moving = [replacement(pod) for name in moving for pod in inventory.pods_of(name)]
        self.filters = Filters(inventory, self.fixed, self._moving)
        self.flavor_tolerations = cluster.settings.kueue.added_tolerations() if cluster.settings.kueue else ()
        self.nodes = NodeSupply(inventory, self.filters, self.fixed, self._moving)
        self.quotas = Quotas(cluster)
        self._used = self.quotas.usage(self.fixed)
        self.overrun = self.quotas.overrun()
        """The quotas that already have more applications than they allow. They are not trusted as gates."""
        self._has_gates = any(
            queue.max_applications or any(limit.applications for limit in queue.limits) for queue in cluster.queues
        )

    def claim(self, name: str, count: Callable[[TaskGroup], int] = lambda group: group.max_pods) -> Claim:
        """Return the claim of a gang that asks for ``count`` pods of each of its task groups."""
        gang = self.inventory.left[name]  # the part of the gang that has no nodes yet
        asks = [(self.filters.shape(group), count(group)) for group in gang.task_groups if count(group)]
        # A waiting gang keeps the pods that it has. With ``busy``, those are counted among the fixed ones.
        keeps_pods = name in self.inventory.waiting and not self._busy
        bound = self.inventory.pods.get(name, ()) if keeps_pods else ()
        return Claim(name=name, asks=asks, bound=bound, quotas=self.quotas.of(gang.queue, gang.user))

    @cached_property
    def coming(self) -> list[Claim]:
        """The claims of the services that may get their nodes before any gang, and then keep them."""
        if self._busy:
            return []
        claims = [self.claim(name) for name in self.inventory.coming]
        if self._moving:  # they all count as one service without a name
            held = [(self.filters.shape(pod), 1) for pod in self._moving]
            claims.append(Claim(name="", asks=[], bound=(), quotas=(), held=held))
        return claims

    def left_of(self, quota: Quota) -> dict[str, int]:
        """Return the part of a maximum that the fixed pods leave."""
        used = self._used.get(quota, NOTHING)
        return {name: limit - used.amount(name) for name, limit in quota.maximum.items()}

    def short_of_nodes(self, claims: Iterable[Claim], rivals: Sequence[Claim] = (), *, stuck: bool = False) -> set[str]:
        """Return the claims that may find no node."""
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
            slots = self.nodes.slots_of(shape).total
            short = set(
                self.short_claims(slots, self.nodes.slots_taken(shape), asking, rivals, self.coming, stuck=stuck)
            )
            # The shares may clear some. They know only resources, and so not the rules between pods.
            has_rules_between_pods = shape.neighbours is not None
            if short and slots and not has_rules_between_pods:
                supply, taken = self.nodes.shares_of(shape).supply, self.nodes.shares_taken(shape)
                short.intersection_update(self.short_claims(supply, taken, asking, rivals, self.coming, stuck=stuck))
            found |= short
        return found

    def short_of_quota(self, claims: Iterable[Claim], rivals: Sequence[Claim] = (), *, stuck: bool = False) -> set[str]:
        """Return the claims that a quota may stop."""
        found: set[str] = set()
        rivals_in, services_in = _by_quota(rivals), _by_quota(self.coming)
        fixed_gangs = {(pod.queue, pod.user, pod.application) for pod in self.fixed if pod.application}
        fixed_gangs_in = Counter(quota for queue, user, _ in fixed_gangs for quota in self.quotas.of(queue, user))
        for quota, own_claims in _by_quota(claims).items():
            others, services = rivals_in.get(quota, []), services_in.get(quota, [])
            applications = len(others) + len(services) + fixed_gangs_in[quota]
            may_be_full = quota.applications is not None and applications >= quota.applications
            # A full gate stops only a gang that has no pod bound yet. The stuck ones have all passed it.
            if may_be_full and not stuck and not self._busy:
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

        ``taken`` gives what a claim takes of the supply. A claim may itself be among the rivals or the services, and is
        then counted once.
        """
        demand_of = {service.name: taken(service).whole for service in services}
        # What any claim is sure to face. The largest service is left out, as it may be the claim itself.
        sure_demand = sum(demand_of.values()) - max(demand_of.values(), default=0)
        behind_gate: dict[Quota | None, dict[str, int]] = {}
        for rival in rivals:
            if rival.name in demand_of:
                continue
            whole, smallest = taken(rival)
            demand = whole - smallest if stuck else whole
            if stuck and self._has_gates:  # a gate may keep this rival out, which is decided below
                behind_gate.setdefault(self._gate(rival), {})[rival.name] = demand
                continue
            demand_of[rival.name] = demand
            sure_demand += demand
            if sure_demand > supply:  # a shortcut for crowded clusters: all are short, whatever the other rivals take
                yield from (claim.name for claim in claims)
                return

        # Behind a gate of N applications, only N gangs hold anything, so only the N largest rivals count.
        smallest_at_full_gate: dict[Quota | None, int] = {}
        for gate, demands in behind_gate.items():
            if gate and gate.applications and len(demands) >= gate.applications:
                demands = _largest(demands, gate.applications)
                smallest_at_full_gate[gate] = min(demands.values())
            demand_of.update(demands)

        total_demand = sum(demand_of.values())
        for claim in claims:
            if claim.name in demand_of:
                of_others = total_demand - demand_of[claim.name]
            else:  # at a full gate, it is itself one of the N, in place of their smallest
                of_others = total_demand - smallest_at_full_gate.get(self._gate(claim), 0)
            if of_others + taken(claim).whole > supply:
                yield claim.name

    def _gate(self, claim: Claim) -> Quota | None:
        """Return the claim's tightest gate, and of equal ones the highest in the queue tree. None if it has none."""
        limits = [quota for quota in claim.quotas if quota.applications and quota not in self.overrun]
        return min(limits, key=lambda quota: (quota.applications, len(quota.queue))) if limits else None


def _largest(demands: Mapping[str, int], count: int) -> dict[str, int]:
    names = sorted(demands, key=lambda name: (demands[name], name))
    return {name: demands[name] for name in names[-count:]}


def _amount_taken(resource: str, claim: Claim) -> Taken:
    smallest = min((shape.request.amount(resource) for shape, _ in claim.asks), default=0)
    return Taken(claim.size.amount(resource), smallest)


def _by_quota(claims: Iterable[Claim]) -> dict[Quota, list[Claim]]:
    found: dict[Quota, list[Claim]] = {}
    for claim in claims:
        for quota in claim.quotas:
            found.setdefault(quota, []).append(claim)
    return found
