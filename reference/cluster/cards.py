"""The rule that a share of a device, such as a GPU card, comes from one card.

It applies to the resources in ``Node.devices``. A request takes whole cards, and the remainder below ``DEVICE`` is a
share. A snapshot does not say which card a running share is on, so any arrangement is valid there. ``Cards`` is for
schedulers: it gives each share a card, on which the share stays.
"""

import copy
from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, fields, replace
from typing import Final

from reference.cluster.cluster import Cluster, RunningPod
from reference.cluster.gang import Application
from reference.cluster.node import DEVICE, Node
from reference.cluster.resources import Resources, total

MAX_STEPS: Final = 20_000
"""The step budget of one search for an arrangement."""

MAX_SHARES: Final = 400
"""The most shares to search over. Each is a level of recursion."""

_REMEMBERED: Final = 256
"""How many removed shares can return to their cards."""

Share = tuple[Hashable, int]
"""A pod and the size of its share."""
Layout = tuple[tuple[int, int], ...]
"""The size and the card of each running share."""


class GaveUp(Exception):
    """The search exceeded ``MAX_STEPS`` or ``MAX_SHARES``."""


def assign(shares: Sequence[int], free: Sequence[int]) -> list[int] | None:
    """Return a card for each share, given the ``free`` amount of each, or None if they do not fit. Raises GaveUp.

    The first arrangement tried is best fit decreasing.
    """
    if len(shares) > MAX_SHARES:
        raise GaveUp
    order = sorted(range(len(shares)), key=lambda i: -shares[i])
    room, at = list(free), [0] * len(shares)
    steps = 0

    def put(i: int, left: int) -> bool:
        nonlocal steps
        steps += 1
        if steps > MAX_STEPS:
            raise GaveUp
        if i == len(order):
            return True
        share = shares[order[i]]
        if sum(f for f in room if f >= shares[order[-1]]) < left:
            return False
        tried: set[int] = set()
        for card in sorted(range(len(room)), key=room.__getitem__):
            if room[card] >= share and room[card] not in tried:
                tried.add(room[card])
                room[card] -= share
                at[order[i]] = card
                if put(i + 1, left - share):
                    return True
                room[card] += share
        return False

    return at if put(0, sum(shares)) else None


class Cards:
    """The cards of one resource of one node. A share goes to the fullest card with room, and stays there.

    Shares that are added without a query in between, such as those of a snapshot, are arranged together. A share that
    is removed and added again, as in a trial eviction, returns to its card. The first shares of each size take the
    places of a ``layout``.
    """

    __slots__ = ("_card_of", "_count", "_left", "_loads", "_new", "_places")

    def __init__(self, thousandths: int, layout: Layout = ()) -> None:
        self._places = layout
        self._count = thousandths // DEVICE
        """The cards that no pod holds whole."""
        self._loads: dict[int, int] = {}
        """The sum of the shares on each card that has any."""
        self._card_of: dict[Share, tuple[int, ...]] = {}
        self._left: dict[Share, int] = {}
        self._new: list[Share] = []
        """The shares that have no card yet. After ``_settle``, they are those of an overfull node."""

    def fits(self, amount: int) -> bool:
        """Return whether a pod that asks for ``amount`` thousandths finds cards."""
        if not self._settle():
            return not amount
        whole, share = divmod(amount, DEVICE)
        spare = self._count - len(self._loads) - whole
        return spare > 0 or (spare == 0 and (not share or min(self._loads.values(), default=DEVICE) + share <= DEVICE))

    def free(self) -> tuple[int, ...]:
        """Return the free amount of each card that no pod holds whole, in ascending order."""
        if not self._settle():
            return ()
        return *sorted(DEVICE - load for load in self._loads.values()), *(DEVICE,) * (self._count - len(self._loads))

    def add(self, amount: int, pod: Hashable = None, *, free: int | None = None) -> None:
        """Add a pod, even without room. ``free`` chooses the card of its share by that card's free amount."""
        whole, size = divmod(amount, DEVICE)
        self._count -= whole
        if not size:
            return
        card = self._left.pop(share := (pod, size), None)
        if place := next((each for each in self._places if each[0] == size), None):
            i, card = self._places.index(place), place[1]
            self._places = self._places[:i] + self._places[i + 1 :]
        if free is not None:
            card = next(c for c in self._cards(1) if DEVICE - self._loads.get(c, 0) == free)
        elif card is not None and not self._has_room(card, size):
            card = None
        if card is None:
            self._new.append(share)
        else:
            self._put(share, card)

    def remove(self, amount: int, pod: Hashable = None) -> None:
        """Remove a pod that was added with these arguments."""
        self._settle()
        whole, size = divmod(amount, DEVICE)
        self._count += whole
        if (share := (pod, size)) in self._new:
            self._new.remove(share)
        elif size:
            card, *others = self._card_of.pop(share)
            if others:
                self._card_of[share] = tuple(others)
            self._loads[card] -= size
            if not self._loads[card]:
                del self._loads[card]
            if pod is not None:
                self._left[share] = card
            if len(self._left) > _REMEMBERED:
                del self._left[next(iter(self._left))]

    def copy(self) -> Cards:
        """Return a copy that changes independently."""
        self._settle()
        other = copy.copy(self)
        other._loads, other._card_of = dict(self._loads), dict(self._card_of)
        other._left, other._new = dict(self._left), list(self._new)
        return other

    def layout(self) -> Layout:
        """Return where the shares are."""
        self._settle()
        return tuple((size, card) for (_, size), cards in self._card_of.items() for card in cards)

    def with_pods(self, pods: Iterable[tuple[int, Hashable]]) -> Cards | None:
        """Return a copy to which these amounts and pods are added, or None if a present share would have to move."""
        other = self.copy()
        other._left.clear()
        for amount, pod in pods:
            other.add(amount, pod)
        return other if len(other._loads) <= other._count and other._arrange() else None

    def _has_room(self, card: int, size: int) -> bool:
        return self._loads[card] + size <= DEVICE if card in self._loads else len(self._loads) < self._count

    def _cards(self, empty: int) -> list[int]:
        """Return the cards that have shares, and up to ``empty`` others."""
        unused = [card for card in range(len(self._loads) + empty) if card not in self._loads]
        return [*self._loads, *unused[: max(min(empty, self._count - len(self._loads)), 0)]]

    def _put(self, share: Share, card: int) -> None:
        self._card_of[share] = *self._card_of.get(share, ()), card
        self._loads[card] = self._loads.get(card, 0) + share[1]

    def _settle(self) -> bool:
        """Give the new shares cards. Return False if the node is overfull.

        Others move only if a pod was added without room, which means that the earlier cards were a wrong guess.
        """
        if len(self._loads) <= self._count and (not self._new or self._arrange()):
            return True
        self._new += [share for share, cards in self._card_of.items() for _ in cards]
        self._loads, self._card_of = {}, {}
        return self._count >= 0 and self._arrange()

    def _arrange(self) -> bool:
        cards = self._cards(len(self._new))
        try:
            at = assign([size for _, size in self._new], [DEVICE - self._loads.get(card, 0) for card in cards])
        except GaveUp:
            at = None
        if at is None:
            return False
        for share, i in zip(self._new, at, strict=True):
            self._put(share, cards[i])
        self._new = []
        return True


@dataclass(frozen=True, slots=True)
class _WithShares(Node):
    """A node whose ``occupied`` includes these shares, by resource. Their sum would hide their cards."""

    shares: tuple[tuple[str, int], ...] = ()
    layouts: tuple[tuple[str, Layout], ...] = ()
    """By resource, the cards of its running shares if they are known, whether or not ``occupied`` includes those."""


def _extended(node: Node) -> _WithShares:
    return _WithShares(**{each.name: getattr(node, each.name) for each in fields(node)})


def with_layout(node: Node, cards: Mapping[str, Cards]) -> Node:
    """Return a node on which ``cards_of`` puts the running shares where ``cards`` have them."""
    layouts = tuple((name, layout) for name, own in cards.items() if (layout := own.layout()))
    return replace(_extended(node), layouts=layouts) if layouts else node


def occupied_by(node: Node, pods: Sequence[RunningPod]) -> Node:
    """Return ``node`` with ``pods`` in its ``occupied``, for a scheduler that never sees them end."""
    if pods:
        node = replace(node, occupied=node.occupied + node.counted(total(pod.resources for pod in pods)))
    shares = tuple((name, size) for name in node.devices for p in pods if (size := p.resources.amount(name) % DEVICE))
    return replace(_extended(node), shares=shares) if shares else node


def cards_of(node: Node) -> dict[str, Cards]:
    """Return the cards of each resource in ``node.devices``, without the running pods."""
    found = {}
    for name in node.devices:
        held = [size for own, size in node.shares if own == name] if isinstance(node, _WithShares) else []
        layout = dict(node.layouts).get(name, ()) if isinstance(node, _WithShares) else ()
        found[name] = Cards(node.available.amount(name) + sum(held), layout)
        for size in held:
            found[name].add(size)
    return found


def short_of_cards(request: Mapping[str, int], cards: Mapping[str, Cards]) -> str | None:
    """Return the first resource of ``request`` for which no card has room, or None."""
    return next((name for name, own in cards.items() if (amount := request.get(name)) and not own.fits(amount)), None)


def device_resources(nodes: Iterable[Node]) -> frozenset[str]:
    """Return the resources that some node allocates by device."""
    return frozenset(name for node in nodes for name in node.devices)


def asks_for_share(app: Application, names: Collection[str]) -> bool:
    """Return whether a pod of the gang asks for a part of a card of one of the resources ``names``."""
    return any(group.min_resource.amount(name) % DEVICE for group in app.task_groups for name in names)


def has_shares(cluster: Cluster) -> bool:
    """Return whether a waiting or running pod asks for a part of a card. Otherwise cards count like any resource."""
    names = device_resources(cluster.nodes)
    return bool(names) and (
        any(asks_for_share(app, names) for app in cluster.applications)
        or any(pod.resources.amount(name) % DEVICE for pod in cluster.running for name in names)
    )


def rounded_up(request: Resources, names: Collection[str]) -> Resources:
    """Return ``request`` with whole cards of the resources ``names``."""
    more = {name: rest for name in names if (rest := -request.amount(name) % DEVICE)}
    return request + Resources(more) if more else request


def with_whole_cards(app: Application, names: Collection[str]) -> Application:
    """Return the gang as a scheduler that cannot share cards must see it."""
    if not asks_for_share(app, names):
        return app
    groups = (replace(group, min_resource=rounded_up(group.min_resource, names)) for group in app.task_groups)
    return replace(app, task_groups=tuple(groups))
