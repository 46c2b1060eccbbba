"""The proof by counting under YuniKorn, where a waiting pod can reserve a node."""

from collections.abc import Collection
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.claims import Claim
from gangproof.analysis.verification.quotas import Quota
from gangproof.analysis.verification.suspects import Counting, Suspects
from gangproof.systems.yunikorn.reservation_bounds import ReservationBounds, may_idle


class YuniKornCounting(Counting):
    """Also counts the nodes that are reserved for pods which cannot use them."""

    def suspects(self, blocked: Collection[str] = ()) -> Suspects:
        forced, reserving = {*blocked, *self._outgrowing}, set[str]()
        while True:
            found = super().suspects(forced)
            if not reserving.issuperset(found.gangs) or not reserving:
                behind = self._reservations.behind_reservations(self._asking, found.gangs)
                reserving.update(claim.name for claim in behind)
            gated = self._without_slot(found)
            if reserving | gated <= forced:
                workloads = {self._state.gangs[name].workload for name in reserving}
                return replace(found, reserving=tuple(sorted(workloads)), without_slot=tuple(sorted(gated)))
            forced |= reserving | gated

    def _without_slot(self, found: Suspects) -> set[str]:
        """An application keeps its place under maxapplications while a pod waits, even after its others have ended."""
        now, gangs, quotas = self._now, self._state.gangs, self._room.quotas
        gates = {n: [q for q in quotas.of(app.queue, app.user) if q.applications] for n, app in now.left.items()}
        owners: dict[Quota, set[str]] = {}
        for name, app in now.left.items():
            is_loose = name in found.gangs and app.counts_as != name
            may_grow = self._model.workloads[gangs[name].workload].ends_by_pod and (
                gangs[name].has_started or sum(group.max_pods for group in app.task_groups) > app.members
            )
            if gates[name] and (is_loose or (may_grow and not self.can_grow(name, found.holders))):
                for gate in gates[name]:
                    owners.setdefault(gate, set()).add(app.counts_as)
        return {n for n, app in now.left.items() if any(owners.get(q, set()) - {app.counts_as} for q in gates[n])}

    @cached_property
    def _reservations(self) -> ReservationBounds:
        return ReservationBounds(self._room)

    @cached_property
    def _outgrowing(self) -> set[str]:
        """The gangs whose pods are larger than their placeholders, and may not find the difference."""
        settings = self._now.cluster.settings.yunikorn
        return {each.gang for each in settings.undersized} & self._rules.contended if settings else set()

    @cached_property
    def _asking(self) -> list[Claim]:
        """The claims that may reserve nodes or wait for them. It is empty if no reservation can do harm."""
        now = self._now
        names = dict.fromkeys(n for n in now.left if n in now.waiting or n in now.coming if not self._rules.rejects(n))
        return [*map(self._room.claim, names)] if self._may_reserve_in_vain(names) else []

    def _may_reserve_in_vain(self, asking: Collection[str]) -> bool:
        """Return whether a pod that finds no node may reserve one that another pod could use."""
        room, now = Room(self._now, busy=True), self._now
        claims = [room.claim(name) for name in now.left if name in asking or name not in now.waiting]
        # Under a common maxapplications of 1, an application has no rival while it asks for nodes.
        gates = {q for c in claims[:1] for q in c.quotas if q.applications == 1 and not q.whose} - room.overrun
        are_apart = len({now.left[claim.name].counts_as for claim in claims}) == len(claims)
        take_turns = are_apart and any(all(gate in claim.quotas for claim in claims) for gate in gates)
        return may_idle(room, claims) and bool(room.short_of_nodes(claims, () if take_turns else claims))
