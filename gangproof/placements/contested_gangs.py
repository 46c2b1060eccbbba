"""Finds, by counting, the gangs whose start may depend on the order in which YuniKorn serves its queues.

Say that ten queues tie, which gives too many orders to try. Each queue has a maximum of 8 GPUs, and the nodes have 80.
No queue can then take room that another needs, so each starts the same gangs in every order. With 72 GPUs, the
count fails, and the gangs are *contested*. That errs on the safe side: only the other gangs are proved to be certain.

A quota is *private* if it limits the waiting gangs of only one queue, which serves them in a fixed order. Any other
quota is *shared*. A `Claim` is what one gang asks for, and it is *short* if the nodes or a shared quota may stop it.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.claims import Claim, Shape
from gangproof.analysis.verification.inventory import Inventory
from gangproof.analysis.verification.node_supply import slots_in
from gangproof.analysis.verification.quotas import Quota
from gangproof.systems.yunikorn.rules import YuniKornRules
from reference.cluster import ALONE, Application, Cluster, Resources, SortPolicy, total
from reference.framework import PolicyRun

_MAX_SHAPES: Final = 300
"""The count compares each shape of pod with every other, which takes about a second for this many."""


def contested_gangs(run: PolicyRun) -> set[str]:
    """Return the gangs that may start in one order of the tied queues and gangs, and wait in another."""
    inventory, holds = Inventory(run.cluster), run.cluster.on_hold()
    room, rules = Room(inventory, busy=True), YuniKornRules(inventory)
    gangs = [gang for name, gang in inventory.left.items() if name not in holds and not rules.rejects(name)]
    claims = list(_claims(room, gangs))
    short = _short_of_nodes(room, claims) | room.short_of_quota(claims, claims) | _short_of_places(room, claims)

    # The count knows neither evictions nor single cards, and takes each pod to be as large as its placeholder.
    may_evict = rules.evicts() and bool(short or run.placement.evictions)
    if may_evict or not rules.has_fixed_limits() or any(node.devices for node in run.cluster.nodes):
        return {gang.name for gang in gangs if not _is_too_large(room, gang)}

    # What a short gang takes of a quota decides what is left for the others in its queue. A placeholder that times out
    # returns quota to its queue, and room to all.
    disturbed = {gang.queue for gang in gangs if gang.name in short}
    disturbed |= {pod.queue for pod in run.cluster.running if pod.is_placeholder}
    behind = {gang.name for gang in gangs if gang.queue in disturbed and room.quotas.of(gang.queue, gang.user)}
    affected = short | behind
    most_room = Room(inventory, busy=False) if has_placeholders(run.cluster) else room
    return {gang.name for gang in gangs if gang.name in affected and not _lacks_room_alone(most_room, gang)}


def has_placeholders(cluster: Cluster) -> bool:
    """Return whether some running pod is a placeholder, which may time out."""
    return any(pod.is_placeholder for pod in cluster.running)


def _claims(room: Room, gangs: Sequence[Application]) -> Iterator[Claim]:
    """Yield the claims with their shared quotas, and without the pods that no order would let a queue place."""
    shared = _shared_quotas(room, gangs)
    # Only gangs under the same quotas can stand in for each other, since the queue may serve a later one first.
    claimed = Counter[tuple[tuple[Quota, ...], Shape]]()
    for gang in gangs:
        claim = room.claim(gang.name)
        private = tuple(quota for quota in claim.quotas if quota not in shared)
        asks = []
        for shape, count in claim.asks:
            allowed = min((_pods_within(room, quota, shape.request) for quota in private), default=None)
            pods = count if allowed is None else min(count, allowed - claimed[claim.quotas, shape])
            if pods > 0 and _has_large_node(room, shape):
                claimed[claim.quotas, shape] += pods
                asks.append((shape, pods))
        yield replace(claim, asks=asks, quotas=tuple(quota for quota in claim.quotas if quota in shared))


def _shared_quotas(room: Room, gangs: Sequence[Application]) -> set[Quota]:
    """The gangs of a fair queue can tie too, so none of its quotas is private."""
    fair = {queue.name for queue in room.inventory.cluster.queues if queue.sort_policy is SortPolicy.FAIR}
    queues: dict[Quota, set[str]] = {}
    for gang in gangs:
        for quota in room.quotas.of(gang.queue, gang.user):
            queues.setdefault(quota, set()).add(gang.queue)
    return {quota for quota, names in queues.items() if len(names) > 1 or names & fair}


def _short_of_nodes(room: Room, claims: Sequence[Claim]) -> set[str]:
    """Return the claims with a pod that may find no node. Equal pods fare alike, so each shape is counted once."""
    pods = Counter[Shape]()
    for claim in claims:
        for shape, count in claim.asks:
            pods[shape] += count
    scarce = _scarce_shapes(room, pods) if len(pods) <= _MAX_SHAPES else set(pods)
    return {claim.name for claim in claims if any(shape in scarce for shape, _ in claim.asks)}


def _scarce_shapes(room: Room, pods: Mapping[Shape, int]) -> set[Shape]:
    """A pod that finds no node may reserve one and keep all others off it, which may make further shapes scarce."""
    whole_node = total(node.capacity for node in room.inventory.cluster.nodes)  # at least as large as any
    rivals = {
        shape: Claim(name=f"shape {number}", asks=[(shape, count)], bound=(), quotas=())
        for number, (shape, count) in enumerate(pods.items())
    }
    scarce: set[Shape] = set()
    while True:
        others = {claim.name: shape for shape, claim in rivals.items() if shape not in scarce}
        short = room.short_of_nodes([rivals[shape] for shape in others.values()], list(rivals.values()))
        if not short:
            return scarce
        for name in short:
            shape = others[name]
            scarce.add(shape)
            rivals[shape] = replace(rivals[shape], asks=[(replace(shape, request=whole_node), pods[shape])])


def _short_of_places(room: Room, claims: Collection[Claim]) -> set[str]:
    """Return the claims that ``maxapplications`` may stop."""
    waiting = Counter(quota for claim in claims for quota in claim.quotas)
    full = set()
    for quota, count in waiting.items():
        running = len(room.inventory.cluster.running_applications(quota.queue))
        if quota.applications is not None and running + count > quota.applications:
            full.add(quota)
    return {claim.name for claim in claims if full.intersection(claim.quotas)}


def _pods_within(room: Room, quota: Quota, request: Resources) -> int:
    """Return how many such pods fit into what is left of a quota. A resource that it does not name is unlimited."""
    left = room.left_of(quota)
    return slots_in(left, Resources({name: amount for name, amount in request.items() if name in left}))


def _has_large_node(room: Room, shape: Shape) -> bool:
    """Without one, a pod is never placed, reserves no node and evicts nothing."""
    eligible = room.filters.eligible(shape.constraints)
    return any(
        node.name in eligible and slots_in(node.capacity, shape.request) for node in room.inventory.cluster.nodes
    )


def _is_too_large(room: Room, gang: Application) -> bool:
    """Return whether the gang needs a pod that no node could hold even if it were empty."""
    return any(group.min_member and not _has_large_node(room, room.filters.shape(group)) for group in gang.task_groups)


def _lacks_room_alone(room: Room, gang: Application) -> bool:
    """Return whether the gang's minimum exceeds the free room or a quota, even if it goes first."""
    for group in gang.task_groups:
        # The rules between pods only take room away, so they are left out.
        shape = room.filters.shape(replace(group, neighbours=ALONE))
        if shape.neighbours is None and room.nodes.slots_of(shape).total < group.min_member:
            return True
    return any(not _pods_within(room, quota, gang.placeholder_ask) for quota in room.quotas.of(gang.queue, gang.user))
