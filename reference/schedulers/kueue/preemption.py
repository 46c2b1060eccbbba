"""Choose the Workloads that a pending Workload evicts."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass

from reference.cluster.flavor_quota import FlavorResource, QuotaNode
from reference.cluster.settings.kueue import FairStrategy, PreemptionPolicy
from reference.schedulers.kueue.fair_sharing import Share, share
from reference.schedulers.kueue.state import State, WorkloadState


def may_evict(preemptor: WorkloadState, victim: WorkloadState) -> bool:
    """Return whether the policy of the preemptor's ClusterQueue covers ``victim``."""
    spec = preemptor.queue.spec
    match spec.within_cluster_queue if victim.queue is preemptor.queue else spec.reclaim_within_cohort:
        case PreemptionPolicy.LOWER_PRIORITY:
            return victim.priority < preemptor.priority
        case PreemptionPolicy.LOWER_OR_NEWER_EQUAL_PRIORITY:
            return (victim.priority, preemptor.queued_at) < (preemptor.priority, victim.queued_at)
        case policy:
            return policy is PreemptionPolicy.ANY


@dataclass(slots=True)
class Preemption:
    """A search for victims. The preemptor needs ``usage``, of which ``contested`` is not available."""

    state: State
    preemptor: WorkloadState
    usage: Mapping[FlavorResource, int]
    contested: Collection[FlavorResource]
    has_domains: Callable[[], bool] = lambda: True

    def victims(self) -> list[WorkloadState]:
        """Return a minimal set of victims, or none if the preemptor would not fit anyway."""
        own = self.preemptor.queue
        queues = [] if own.spec.within_cluster_queue is PreemptionPolicy.NEVER else [own]
        if own.spec.reclaim_within_cohort is not PreemptionPolicy.NEVER:
            queues += [q for q in own.path()[-1].walk() if q is not own and q.spec.active and self._borrows(q)]
        holders = {each for queue in queues for key in self.contested for each in self.state.holding(queue, key)}
        candidates = [each for each in holders if may_evict(self.preemptor, each)]
        if not candidates or not self._fits_without(candidates):
            return []
        candidates.sort(key=self._order)
        if self.state.settings.fair_sharing:
            return self._minimal(self._by_share(candidates), may_borrow=True)
        return self._classical(candidates)

    def reclaims_while_borrowing(self, victim: WorkloadState) -> bool:
        """Return whether the reason of this preemption is InCohortReclaimWhileBorrowing."""
        if self.state.settings.fair_sharing or victim.queue is self.preemptor.queue:
            return False
        return self._entitled_subtree() in victim.queue.path() and self._yields_to_borrower(victim)

    def _yields_to_borrower(self, victim: WorkloadState) -> bool:
        spec = self.preemptor.queue.spec
        is_low = spec.max_priority_threshold is None or victim.priority <= spec.max_priority_threshold
        is_allowed = spec.borrow_within_cohort is not PreemptionPolicy.NEVER
        return is_allowed and is_low and victim.priority < self.preemptor.priority

    def _order(self, each: WorkloadState) -> tuple[bool, bool, int, int, str, int, str]:
        is_own = each.queue is self.preemptor.queue
        return not each.is_evicted, is_own, each.priority, -each.reserved_at, each.spec.uid, -each.submitted, each.name

    def _fits_without(self, candidates: Collection[WorkloadState]) -> bool:
        """An upper bound on what the search can free, which is much cheaper than the search."""
        available = self.preemptor.queue.available
        return all(
            amount <= 0 or amount <= available(key) + sum([each.usage.get(key, 0) for each in candidates])
            for key, amount in self.usage.items()
        )

    def _borrows(self, node: QuotaNode) -> bool:
        return any(map(node.borrows, self.contested))

    def _fits(self, may_borrow: bool) -> bool:
        queue = self.preemptor.queue
        is_allowed = may_borrow or not any(queue.borrows(key, amount) for key, amount in self.usage.items())
        return is_allowed and queue.fits(self.usage) and self.has_domains()

    def _minimal(self, candidates: Iterable[WorkloadState], may_borrow: bool) -> list[WorkloadState]:
        """Remove candidates until the preemptor fits, then spare those that it does not need, latest first.

        ``candidates`` is lazy: whether one qualifies depends on those that were removed before it.
        """
        removed, fits = [], False
        for each in candidates:
            self.state.charge(each, -1)
            removed.append(each)
            if fits := self._fits(may_borrow):
                break
        if fits:
            for each in removed[-2::-1]:
                self.state.charge(each)
                if self._fits(may_borrow):
                    removed.remove(each)
                else:
                    self.state.charge(each, -1)
        for each in removed:
            self.state.charge(each)
        return removed if fits else []

    def _classical(self, candidates: list[WorkloadState]) -> list[WorkloadState]:
        own, spec = self.preemptor.queue, self.preemptor.queue.spec
        branches = {queue: _branch(queue, own) for queue in {each.queue for each in candidates}}

        def is_borrower(each: WorkloadState) -> bool:
            return all(map(self._borrows, branches[each.queue]))

        borrowers = {queue for queue, branch in branches.items() if all(map(self._borrows, branch))}
        candidates = [each for each in candidates if each.queue in borrowers]
        entitled = self._entitled_subtree()
        outside = {queue for queue in borrowers if entitled not in queue.path()}
        reclaimable = {each for each in candidates if each.queue in outside}
        candidates.sort(key=lambda each: (not each.is_evicted, each not in reclaimable))
        forbidden = spec.borrow_within_cohort is PreemptionPolicy.NEVER
        while_borrowing = [c for c in candidates if c.queue is own or c in reclaimable or self._yields_to_borrower(c)]
        is_full = any(own.borrows(key, 1) for key in self.contested)
        if all(each.queue is own for each in candidates) or (forbidden and is_full):
            attempts = [True]
        else:
            attempts = [False, True] if forbidden and not reclaimable else [True, False]
        for may_borrow in attempts:
            if found := self._minimal(filter(is_borrower, while_borrowing if may_borrow else candidates), may_borrow):
                return found
        return []

    def _entitled_subtree(self) -> QuotaNode:
        """Return the smallest subtree whose nominal quota covers the preemptor. It reclaims from those outside."""
        node, needed = self.preemptor.queue, self.usage
        while node.parent and any(node.borrows(key, amount) for key, amount in needed.items()):
            needed = {key: max(amount - node.unlent_free(key), 0) for key, amount in needed.items()}
            node = node.parent
        return node

    def _share(self, node: QuotaNode) -> Share:
        """Return the share of ``node`` with the preemptor admitted."""
        self.preemptor.queue.charge(self.usage)
        result = share(node)
        self.preemptor.queue.charge(self.usage, -1)
        return result

    def _is_fair(self, victim: WorkloadState, strategy: FairStrategy) -> bool:
        ours = self._share(_branch(self.preemptor.queue, victim.queue)[-1])
        theirs = _branch(victim.queue, self.preemptor.queue)[-1]
        if strategy is FairStrategy.INITIAL_SHARE:
            return ours < share(theirs)
        with self.state.without([victim]):
            return ours <= share(theirs)

    def _by_share(self, candidates: list[WorkloadState]) -> Iterator[WorkloadState]:
        own, strategies = self.preemptor.queue, self.state.settings.fair_sharing
        within_nominal = not any(own.borrows(key, self.usage.get(key, 0)) for key in self.contested)
        within_nominal &= self.state.settings.preempts_within_nominal
        spared = []
        for line in self._lines(candidates):
            while line:
                each = line.popleft()
                if each.queue is own or within_nominal or self._is_fair(each, strategies[0]):
                    yield each
                    break
                spared.append(each)
        if len(strategies) <= 1:
            return
        for line in self._lines(spared):
            if self._is_fair(line[0], FairStrategy.INITIAL_SHARE):
                yield line[0]
            line.clear()

    def _lines(self, candidates: list[WorkloadState]) -> Iterator[deque[WorkloadState]]:
        """Yield the candidates of the queue with the highest share, until the caller has consumed them all."""
        path = self.preemptor.queue.path()
        lines: dict[QuotaNode, deque[WorkloadState]] = {}
        for each in candidates:
            lines.setdefault(each.queue, deque()).append(each)

        def highest(node: QuotaNode) -> deque[WorkloadState] | None:
            borrowers = (child for child in node.children if child in path or any(map(child.borrows, child.nominal)))
            found = {child: line for child in borrowers if (line := highest(child))}
            order = sorted(found, key=lambda child: self._order(found[child][0]))
            return found[max(order, key=lambda c: (self._share(c), bool(c.children)))] if found else lines.get(node)

        while line := highest(path[-1]):
            yield line


def _branch(queue: QuotaNode, other: QuotaNode) -> list[QuotaNode]:
    """Return the path of ``queue`` below the nearest cohort that it shares with ``other``."""
    shared = other.path()
    return [node for node in queue.path() if node not in shared]
