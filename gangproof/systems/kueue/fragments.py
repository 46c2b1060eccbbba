"""Looks for running work that leaves a gang enough quota, but nodes for only a part of its pods."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from fractions import Fraction

from gangproof.analysis.verification.bounds import slots_in
from gangproof.systems.kueue.contest import Contest
from reference.cluster import NOTHING, Resources, total
from reference.cluster.flavor_quota import FlavorResource, usage_of


def fragmenting(contest: Contest, gang: str, work: Sequence[str]) -> Iterator[set[str]]:
    """Yield such subsets of the running ``work``, which two greedy searches find. Only a run confirms one."""
    entry, counts = contest.entries[gang], Counter[tuple[Resources, frozenset[str]]]()
    usage = Counter[FlavorResource]()
    for pods in (each for each in entry.rival.pods if each.choices):
        flavors, nodes = pods.choices[0]
        counts[pods.request, nodes] += pods.least
        usage.update({(flavor, name): pods.request.amount(name) * pods.least for name, flavor in flavors.items()})
    if not entry.workload:
        return
    for (request, nodes), count in counts.items():
        # With a single kind of pod, a gang that gets no slot does not run at all.
        wanted = range(int(len(counts) == 1), count)
        for method in (_Search.by_removing, _Search.by_adding):
            search = _Search(contest, gang, work, usage, request, nodes, wanted)
            method(search)
            is_found, kept = search.slots in wanted and search.has_quota(), set(search.kept)
            for name in kept:
                search.toggle(name)
            if is_found and kept:
                yield kept


class _Search:
    """Chooses the work that is ``kept`` on the nodes, and charges the contest's quota tree with it."""

    def __init__(
        self,
        contest: Contest,
        gang: str,
        work: Sequence[str],
        usage: Mapping[FlavorResource, int],
        request: Resources,
        nodes: frozenset[str],
        wanted: range,
    ) -> None:
        self._contest, self._usage, self._request, self._wanted = contest, usage, request, wanted
        self._queue = contest.tree[contest.workloads[gang].queue]
        self._free = {name: Resources(contest.room.free[name]) for name in nodes}
        self._loads: dict[str, dict[str, Resources]] = {}
        for name in work:
            for pod in (pod for pod in contest.inventory.pods[name] if pod.node in nodes):
                own = self._loads.setdefault(name, {})
                own[pod.node] = own.get(pod.node, NOTHING) + pod.resources
        room = total(self._free.values())
        asked = (name for name, amount in request.items() if amount and name in room)
        scarce = min(asked, key=lambda name: Fraction(room[name], request[name]), default="")
        self._sizes = {name: 1 + sum(each.amount(scarce) for each in own.values()) for name, own in self._loads.items()}
        self.kept: set[str] = set()
        self.slots = sum(slots_in(free, request) for free in self._free.values())

    def by_removing(self) -> None:
        """Start from the snapshot, and let the work finish that opens the fewest slots for its size."""
        for name in self._loads:
            self.toggle(name)
        for name in sorted(self._loads, key=lambda each: (self._yield(each), -self._sizes[each])):
            if self.slots >= self._wanted.start and self.has_quota():
                return
            if self.slots + self._change(name) < self._wanted.stop:
                self.toggle(name)

    def by_adding(self) -> None:
        """Start from empty nodes, and keep the work that closes the most slots for its size."""
        ranks = {name: (self._yield(name), self._sizes[name]) for name in self._loads}
        while ranks and self.slots >= self._wanted.stop:
            del ranks[name := min(ranks, key=ranks.__getitem__)]
            self.toggle(name)
            if self.slots < self._wanted.start or not self.has_quota():
                self.toggle(name)
                continue
            near = (each for each in ranks if not self._loads[each].keys().isdisjoint(self._loads[name]))
            ranks |= {each: (self._yield(each), self._sizes[each]) for each in near}

    def has_quota(self) -> bool:
        """Return whether Kueue has quota for the gang beside the work that is kept."""
        return self._queue.fits(self._usage)

    def toggle(self, name: str) -> None:
        """Keep the work, or let it finish if it is kept."""
        self.slots += self._change(name)
        self._free |= self._after(name)
        if workload := self._contest.workloads.get(name):
            self._contest.tree[workload.queue].charge(usage_of(workload.admission), -1 if name in self.kept else 1)
        self.kept ^= {name}

    def _after(self, name: str) -> dict[str, Resources]:
        free, is_kept = self._free, name in self.kept
        return {node: free[node] + own if is_kept else free[node] - own for node, own in self._loads[name].items()}

    def _change(self, name: str) -> int:
        request = self._request
        return sum(slots_in(free, request) - slots_in(self._free[n], request) for n, free in self._after(name).items())

    def _yield(self, name: str) -> Fraction:
        return Fraction(self._change(name), self._sizes[name])
