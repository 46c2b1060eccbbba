"""Choose the Workloads that a pending Workload evicts."""

from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass

from reference.cluster.flavor_quota import FlavorResource, QuotaNode
from reference.cluster.settings.kueue import FairStrategy, KueueChange, PreemptionPolicy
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
            borrowers = (queue for queue in own.path()[-1].walk() if queue is not own and self._borrows(queue))
            with_stopped = self._has(KueueChange.RECLAIMS_FROM_STOPPED_QUEUES)
            queues += [queue for queue in borrowers if queue.spec.active or with_stopped]
        holders = {each for queue in queues for key in self.contested for each in self.state.holding(queue, key)}
        candidates = [each for each in holders if may_evict(self.preemptor, each)]
        if not candidates or not self._fits_without(candidates):
            return []
        candidates.sort(key=self._order)
        if self.state.settings.fair_sharing:
            return self._fair(candidates)
        return self._classical(candidates)

    def reclaims_while_borrowing(self, victim: WorkloadState) -> bool:
        """Return whether the reason of this preemption is InCohortReclaimWhileBorrowing."""
        if self.state.settings.fair_sharing or victim.queue is self.preemptor.queue:
            return False
        return self._entitled_subtree() in victim.queue.path() and self._yields_to_borrower(victim)

    def _has(self, change: KueueChange) -> bool:
        return change in self.state.settings.changes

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
        if all(each.queue is own for each in candidates):
            attempts = [True]
        elif forbidden and is_full:
            attempts = [True, False] if self._has(KueueChange.RECLAIMS_AT_NOMINAL_QUOTA) else [True]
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

    def _fair(self, candidates: list[WorkloadState]) -> list[WorkloadState]:
        """Return the victims under fair sharing."""
        entitled: set[WorkloadState] = set()
        victims = self._minimal(self._by_share(candidates, entitled), may_borrow=True)
        if not self._has(KueueChange.FAIR_VERIFIES_VICTIMS) or self._stay_fair(victims, entitled):
            return victims
        if not self._has(KueueChange.FAIR_FALLS_BACK_TO_OWN_QUEUE):
            return []
        return self._minimal((each for each in candidates if each.queue is self.preemptor.queue), may_borrow=True)

    def _stay_fair(self, victims: list[WorkloadState], entitled: set[WorkloadState]) -> bool:
        """Return whether each eviction in another queue is still justified once all ``victims`` have gone."""
        with self.state.without(victims):
            for victim in victims:
                if victim.queue is self.preemptor.queue or (victim in entitled and self._is_within_nominal(victim)):
                    continue
                ours = self._share(_branch(self.preemptor.queue, victim.queue)[-1])
                theirs = _branch(victim.queue, self.preemptor.queue)[-1]
                final = share(theirs)
                victim.queue.charge(victim.usage)
                initial = share(theirs)
                victim.queue.charge(victim.usage, -1)
                passes = {FairStrategy.INITIAL_SHARE: ours < initial, FairStrategy.FINAL_SHARE: ours <= final}
                if not any(passes[strategy] for strategy in self.state.settings.fair_sharing):
                    return False
        return True

    def _is_within_nominal(self, victim: WorkloadState | None = None) -> bool:
        """Return whether the preemptor only takes back its nominal quota, so that the shares do not matter.

        Newer releases ask that for each ``victim``, about the preemptor's side of the tree.
        """
        own = self.preemptor.queue
        node = _branch(own, victim.queue)[-1] if victim and self._has(KueueChange.FAIR_NOMINAL_OF_COHORTS) else own
        requested = [key for key, amount in self.usage.items() if amount > 0]
        keys = requested if self._has(KueueChange.FAIR_NOMINAL_COVERS_ALL_REQUESTS) else self.contested
        own.charge(self.usage)
        borrows = any(map(node.borrows, keys))
        own.charge(self.usage, -1)
        return self.state.settings.preempts_within_nominal and not borrows

    def _by_share(self, candidates: list[WorkloadState], entitled: set[WorkloadState]) -> Iterator[WorkloadState]:
        """Yield the victims in order. Those that are taken whatever their share are also added to ``entitled``."""
        spared: list[WorkloadState] = []
        has_own_victim = False
        for victim in self._by_first_strategy(candidates, entitled, spared):
            has_own_victim |= victim.queue is self.preemptor.queue
            yield victim
        if has_own_victim and self._has(KueueChange.FAIR_RETRIES_SPARED_VICTIMS):
            retried, spared = spared, []
            yield from self._by_first_strategy(retried, entitled, spared)
        if len(self.state.settings.fair_sharing) <= 1:
            return
        for line in self._lines(spared):
            if self._is_fair(line[0], FairStrategy.INITIAL_SHARE):
                yield line[0]
            line.clear()

    def _by_first_strategy(
        self, candidates: list[WorkloadState], entitled: set[WorkloadState], spared: list[WorkloadState]
    ) -> Iterator[WorkloadState]:
        """Yield the victims that the first strategy allows, and add the other candidates to ``spared``."""
        asks_each_time = self._has(KueueChange.FAIR_NOMINAL_OF_COHORTS)
        within_nominal_at_first = self._is_within_nominal()
        for line in self._lines(candidates):
            if line[0].queue is self.preemptor.queue:
                yield line.popleft()
            elif self._is_within_nominal(line[0]) if asks_each_time else within_nominal_at_first:
                entitled.add(line[0])
                yield line.popleft()
            else:
                while line and not self._is_fair(line[0], self.state.settings.fair_sharing[0]):
                    spared.append(line.popleft())
                if line:
                    yield line.popleft()

    def _lines(self, candidates: list[WorkloadState]) -> Iterator[deque[WorkloadState]]:
        """Yield the candidates of the queue with the highest share, until the caller has consumed them all."""
        path = self.preemptor.queue.path()
        lines: dict[QuotaNode, deque[WorkloadState]] = {}
        for each in candidates:
            lines.setdefault(each.queue, deque()).append(each)

        only_contested = self._has(KueueChange.FAIR_VICTIMS_BORROW_WHAT_IS_CONTESTED)
        cohorts_win_ties = not self._has(KueueChange.FAIR_TIES_GO_BY_VICTIM)

        def is_exposed(node: QuotaNode) -> bool:
            return node in path or any(map(node.borrows, self.contested if only_contested else node.nominal))

        def standing(node: QuotaNode) -> tuple[Share, bool]:
            return self._share(node), cohorts_win_ties and bool(node.children)

        def highest(node: QuotaNode) -> deque[WorkloadState] | None:
            borrowers = filter(is_exposed, node.children)
            found = {child: line for child in borrowers if (line := highest(child))}
            order = sorted(found, key=lambda child: self._order(found[child][0]))
            return found[max(order, key=standing)] if found else lines.get(node)

        while line := highest(path[-1]):
            yield line


def _branch(queue: QuotaNode, other: QuotaNode) -> list[QuotaNode]:
    """Return the path of ``queue`` below the nearest cohort that it shares with ``other``."""
    shared = other.path()
    return [node for node in queue.path() if node not in shared]
