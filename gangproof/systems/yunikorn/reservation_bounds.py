"""Extends the counting arguments of bounds.py to the nodes that YuniKorn reserves.

A pod that finds no room reserves a node, and no other pod may then use that node. So a waiting pod can take away more
room than a bound one. For example, a pod that lacks quota keeps an empty node of 8 GPUs reserved, although it asks for
only one.

A pod keeps such an idle reservation if it lacks quota or a rule between pods stops it. Otherwise it lacks room on the
node, so it wastes fewer slots than it would take, and only on a node that has pods.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cache, partial

from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.claims import Claim, Shape, Taken
from gangproof.analysis.verification.node_supply import slots_lost_to


def may_idle(room: Room, claims: Sequence[Claim]) -> bool:
    """Return whether a pod may be unable to use a node that it has reserved, while another pod could."""
    shapes = {shape for claim in claims for shape, _ in claim.asks}
    return len(shapes) > 1 or any(shape.neighbours for shape in shapes) or bool(room.short_of_quota(claims, claims))


class ReservationBounds:
    """The bounds for one `Room`."""

    def __init__(self, room: Room) -> None:
        self._room = room
        self._crowded_nodes = cache(partial(_crowded_nodes, room))

    def behind_reservations(self, claims: Sequence[Claim], stuck: Collection[str] = ()) -> list[Claim]:
        """Return the claims that may find no node if each pod that a stuck claim lacks reserves one.

        A claim that is sure to find room reserves nothing for long, so it is dropped, until none is left to drop. The
        claims in ``stuck`` may wait for other reasons.
        """
        # A reservation does not count among the applications of a user.
        without_user_limits = {
            claim: replace(claim, quotas=tuple(quota for quota in claim.quotas if not quota.whose)) for claim in claims
        }
        while True:
            holders = [claim for claim in claims if claim.bound or sum(count for _, count in claim.asks) > 1]
            without_quota = self._room.short_of_quota(claims, holders)
            shapes = dict.fromkeys(shape for claim in claims for shape, _ in claim.asks)
            rivals = [without_user_limits[claim] for claim in claims]
            short: set[str] = set()
            for shape in shapes:
                short |= self._reserved_out(_Waste(self._room, shape, without_quota), shapes, rivals)
            may_wait = {*short, *without_quota, *stuck}
            kept = [claim for claim in claims if claim.name in may_wait]
            if len(kept) == len(claims):
                return kept if short else []
            claims = kept

    def _reserved_out(self, waste: _Waste, shapes: Iterable[Shape], claims: Sequence[Claim]) -> set[str]:
        """Return the claims whose pods of one shape may find no node by all three counts: slots, shares and nodes."""
        room, shape = self._room, waste.shape
        slots = room.nodes.slots_of(shape)
        asking = [claim for claim in claims if any(other is shape for other, _ in claim.asks)]
        short_of = partial(room.short_claims, claims=asking, rivals=claims, services=room.coming, stuck=True)

        short = set(short_of(slots.total, waste.slots))
        if short and shape.neighbours is None and slots.by_node:
            short.intersection_update(short_of(room.nodes.shares_of(shape).supply, waste.shares))
        if not short:
            return short
        roomy = slots.by_node.keys() - {node for other in shapes for node in self._crowded_nodes(other)}
        return short.intersection(short_of(len(roomy), waste.nodes))


@dataclass(frozen=True, slots=True)
class _Waste:
    """What a claim takes from the pods of one ``shape``, if each of its pods is either bound or reserves a node."""

    room: Room
    shape: Shape
    without_quota: Collection[str]

    def slots(self, claim: Claim) -> Taken:
        most = self.room.nodes.slots_of(self.shape).most
        whole = self.room.nodes.slots_taken(self.shape)(claim).whole
        spared = 1  # by the one pod that a stuck claim lacks
        for other, count in claim.asks:
            if not self.room.filters.share_a_node(self.shape, other):
                spared = 0
            elif self._may_waste_all(claim, other):
                whole += most * count
                spared = 0
            elif slots_lost_to(other.request, self.shape.request) > most:
                spared = 0
        return Taken(whole, spared)

    def shares(self, claim: Claim) -> Taken:
        shares = self.room.nodes.shares_of(self.shape)
        whole = self.room.nodes.shares_taken(self.shape)(claim).whole
        spared = []
        for other, count in claim.asks:
            gain = 0  # by a pod that reserves a node instead of having one
            if self.room.filters.share_a_node(self.shape, other):
                reserving = shares.most if self._may_waste_all(claim, other) else shares.of_reserving(other.request)
                gain = reserving - shares.of(other.request)
            whole += max(gain, 0) * count
            spared.append(max(-gain, 0))
        return Taken(whole, min(spared, default=0))

    def nodes(self, claim: Claim) -> Taken:
        near = [(other, count) for other, count in claim.asks if self.room.filters.share_a_node(self.shape, other)]
        pods = len(claim.bound) + sum(count for _, count in near)
        spares_one = len(near) == len(claim.asks) and not any(self._is_idle(claim, other) for other, _ in near)
        return Taken(pods, int(spares_one))

    def _is_idle(self, claim: Claim, other: Shape) -> bool:
        """Return whether the claim's pod may keep a reservation although the node has room for it."""
        return claim.name in self.without_quota or other.neighbours is not None

    def _may_waste_all(self, claim: Claim, other: Shape) -> bool:
        """A pod may also reserve a node that lacks only a resource which our shape does not ask for."""
        asks_for_more = any(amount and not self.shape.request.amount(name) for name, amount in other.request.items())
        return self._is_idle(claim, other) or asks_for_more


def _crowded_nodes(room: Room, shape: Shape) -> set[str]:
    """Return the nodes that are large enough for a pod, but not beside their services."""
    without_slot = room.filters.eligible(shape.constraints) - room.nodes.slots_of(shape).by_node.keys()
    nodes = (node for node in room.inventory.cluster.nodes if node.name in without_slot)
    return {node.name for node in nodes if node.counted(shape.request).fits_in(node.capacity)}
