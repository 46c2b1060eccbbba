"""Keeps each share of a GPU on its card while a policy runs on one snapshot after another.

A snapshot has no cards, and a placement names only nodes. Without a record, each cycle could arrange the shares anew.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Final, NamedTuple

from reference.cluster import Assignment, Cluster, Placement, Reason, ReasonCode, RunningPod
from reference.cluster.cards import Cards, cards_of, with_layout
from reference.cluster.edits import without_pods
from reference.cluster.node import DEVICE

_NO_CARD: Final = Reason("no card of the chosen node has room beside the running shares", ReasonCode.NO_NODE_FITS)
_Slot = tuple[str, str]
"""A node and one of its ``devices``."""


class _Claim(NamedTuple):
    """What one pod takes. New pods have no names yet, so ``owner`` is the application and the task group."""

    slot: _Slot
    owner: tuple[str, str]
    amount: int


class CardLedger:
    """The cards of one run. Each cycle calls ``shown`` before the policy, and ``accepted`` after it."""

    def __init__(self) -> None:
        self._cards: dict[_Slot, Cards] = {}
        self._sizes: dict[_Slot, int] = {}
        self._devices: dict[str, tuple[str, ...]] = {}
        self._claims: Counter[_Claim] = Counter()
        self.refused: dict[str, None] = {}
        """The gangs that the policy has placed on nodes without a card for them."""

    def shown(self, cluster: Cluster) -> Cluster:
        """Follow the pods of ``cluster``, and return it with nodes that say which shares are on one card."""
        self._devices = {node.name: node.devices for node in cluster.nodes if node.devices}
        if not self._devices:
            return cluster
        for node in cluster.nodes:
            for name in node.devices:
                slot, size = (node.name, name), node.available.amount(name)
                if slot not in self._cards:
                    self._cards[slot] = cards_of(node)[name]
                elif lost := self._sizes[slot] // DEVICE - size // DEVICE:  # pods outside the queues have changed
                    self._cards[slot].add(lost * DEVICE)
                self._sizes[slot] = size
        self._follow(cluster.running)
        nodes = (with_layout(n, {name: self._cards[n.name, name] for name in n.devices}) for n in cluster.nodes)
        return replace(cluster, nodes=tuple(nodes))

    def accepted(self, cluster: Cluster, placement: Placement) -> Placement:
        """Give the new pods cards. Return the placement without the gangs that find none, which keep waiting."""
        if not self._devices:
            return placement
        if gone := {*(each.victim for each in placement.evictions), *(each.pod for each in placement.moves)}:
            self.shown(without_pods(cluster, gone))
        new, refused = defaultdict[_Slot, list[_Claim]](list), dict[str, Reason]()
        arranged: dict[_Slot, Cards] = {}
        for gang, claims in self._claims_by_gang(cluster, (*placement.assignments, *placement.partial)):
            trials = {
                slot: self._cards[slot].with_pods((each.amount, each.owner) for each in (*new[slot], *own))
                for slot, own in claims.items()
            }
            if None in trials.values():
                refused[gang], self.refused[gang] = _NO_CARD, None
                continue
            arranged.update((slot, cards) for slot, cards in trials.items() if cards)
            for slot, own in claims.items():
                new[slot] += own
                self._claims.update(own)
        self._cards.update(arranged)
        return _without_gangs(placement, refused) if refused else placement

    def _follow(self, pods: Iterable[RunningPod]) -> None:
        present = Counter(
            _Claim((pod.node, name), (pod.application, pod.task_group), amount)
            for pod in pods
            for name in self._devices.get(pod.node, ())
            if (amount := pod.resources.amount(name))
        )
        for claim in (self._claims - present).elements():
            self._cards[claim.slot].remove(claim.amount, claim.owner)
        for claim in (present - self._claims).elements():
            self._cards[claim.slot].add(claim.amount, claim.owner)
        self._claims = present

    def _claims_by_gang(
        self, cluster: Cluster, assignments: Iterable[Assignment]
    ) -> Iterator[tuple[str, dict[_Slot, list[_Claim]]]]:
        by_gang: defaultdict[str, list[Assignment]] = defaultdict(list)
        for each in assignments:
            by_gang[each.application].append(each)
        for app in (app for app in cluster.applications if app.name in by_gang):
            requests = {group.name: group.min_resource for group in app.task_groups}
            claims: defaultdict[_Slot, list[_Claim]] = defaultdict(list)
            for each in by_gang[app.name]:
                for name in self._devices.get(each.node, ()):
                    if amount := requests[each.task_group].amount(name):
                        slot = each.node, name
                        claims[slot] += [_Claim(slot, (app.counts_as, each.task_group), amount)] * each.count
            yield app.name, claims


def _without_gangs(placement: Placement, reasons: Mapping[str, Reason]) -> Placement:
    return replace(
        placement,
        assignments=tuple(each for each in placement.assignments if each.application not in reasons),
        partial=tuple(each for each in placement.partial if each.application not in reasons),
        admitted=tuple(name for name in placement.admitted if name not in reasons),
        pending={**placement.pending, **reasons},
    )
