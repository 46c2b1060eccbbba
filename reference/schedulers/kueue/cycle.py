"""One scheduling cycle of Kueue: which of the Workloads at the front of the queues get quota, and whom they evict.

Each queue has a *line* of waiting Workloads, whose first is its *head*. A cycle has three steps:

1. Every head is *nominated* against the same usage: Kueue chooses its flavors and, if it needs any, its victims.
2. The heads are taken in order, and each keeps its nomination only if that still fits beside those before it.
3. Heads without victims get their quota. The victims of the others are marked as evicted, but keep their quota until
   admission.py releases it.

For example, two queues share 4 GPUs, and each head wants 3. Both nominations fit in step 1, but only the first does in
step 2. The second head fails in the next cycle. A BestEffortFIFO queue then *sets it aside*, so that the Workloads
behind it get a turn. In a StrictFIFO queue it stays in front.
"""

import itertools
from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from reference.cluster.flavor_quota import UNLIMITED, FlavorResource, QuotaNode
from reference.cluster.settings.kueue import PreemptionPolicy
from reference.schedulers.kueue.assignment import Nomination, Nominator
from reference.schedulers.kueue.fair_sharing import next_head
from reference.schedulers.kueue.preemption import Preemption
from reference.schedulers.kueue.state import State, WorkloadState


@dataclass(slots=True)
class Evictions:
    """The evictions of a run."""

    pairs: list[tuple[WorkloadState, WorkloadState]] = field(default_factory=list)
    """Each victim with its preemptor, oldest first."""
    counts: Counter[WorkloadState] = field(default_factory=Counter)
    """How often each Workload was a victim."""


class Cycles:
    """The lines of the queues, and what the cycles so far have decided. ``Admission`` fills the lines and runs them.

    No cycle admits more than ``limit`` Workloads in all, as the scheduler stops under ``blockAdmission``.
    """

    def __init__(self, state: State, limit: int | None) -> None:
        self.state = state
        self.limit = limit

        # Who waits
        self.lines: defaultdict[QuotaNode, list[WorkloadState]] = defaultdict(list)
        """By queue, sorted by rank."""
        self._set_aside: defaultdict[QuotaNode, list[WorkloadState]] = defaultdict(list)
        """By cohort. They return to their lines when it releases quota."""
        self._sticky: dict[QuotaNode, WorkloadState] = {}
        """By BestEffortFIFO queue, the preemptor that stays in front until it is admitted."""
        self._nominated: dict[QuotaNode, WorkloadState] = {}
        """By queue, the Workload that was about to get quota when the limit stopped an earlier run."""
        self._failures: dict[WorkloadState, object] = {}
        """Why the last attempt of each Workload failed, or None if it did not."""
        self._nominations: dict[tuple[object, ...], Nomination] = {}
        """A cache by ``WorkloadState.shape``. Equal Workloads get the same nomination until usage changes."""

        # What was decided
        self.order: list[WorkloadState] = []
        """The admissions of this run. A victim can appear again."""
        self.blocked: WorkloadState | None = None
        """The Workload at which the limit stopped the run."""
        self.preemptors: dict[WorkloadState, WorkloadState | None] = {}
        """The first preemptor of each victim, or None if it was evicted before this run."""
        self.evictions = Evictions()
        self.refused_after: dict[WorkloadState, int] = {}
        """The length of ``order`` when a Workload first failed, since its cohort last released quota."""
        self.log: list[str] = []

    def cohort_key(self, cohort: QuotaNode) -> Hashable:
        """Return what decides the next cycles of a cohort. If it recurs, the evictions in between are taken to repeat.

        It has who holds which quota, the order of the victims that queue behind all others, the lines with each search
        for flavors, the preemptors that stay in front, and the Workloads that are set aside. The last failure of one of
        those decides whether its next search starts over, and so which heads it meets in a cycle.
        """
        queues = dict.fromkeys(cohort.walk())
        holders = [holder for holder in self.state.holders() if holder.queue in queues]
        waiting = [workload for queue in queues for workload in self.lines.get(queue, ())]
        delayed = [victim for victim in self.evictions.counts if victim.preempted_at and victim.queue in queues]
        return (
            tuple((holder, holder.admission, holder.is_evicted) for holder in holders),
            tuple(sorted(delayed, key=lambda victim: victim.preempted_at)),
            tuple(map(self._search_position, waiting)),
            tuple(map(self._sticky.get, queues)),
            frozenset(map(self._search_position, self._set_aside.get(cohort, ()))),
        )

    def _search_position(self, workload: WorkloadState) -> Hashable:
        """Return what, apart from usage, decides the next attempt of a waiting Workload."""
        return workload, self._failures.get(workload), *workload.next_flavor.items()

    def _head(self, queue: QuotaNode) -> WorkloadState:
        """Return the Workload that a queue offers to the next cycle."""
        line, nominated = self.lines[queue], self._nominated.get(queue)
        preferred = nominated if nominated and self._goes_first(nominated) else self._sticky.get(queue)
        return preferred if preferred is not None and preferred in line else line[0]

    def _goes_first(self, workload: WorkloadState) -> bool:
        return workload.spec.is_nominated and workload not in self._failures

    def _cycle(self, heads: list[WorkloadState]) -> None:
        """Nominate every head against the same usage, then admit those that still fit."""
        state = self.state
        nominations = {head: self._nomination(head) for head in heads if head.spec.namespace_matches}
        for head in set(heads) - nominations.keys():
            self.lines[head.queue].remove(head)

        admitted: dict[WorkloadState, Nomination] = {}
        preemptor_of: dict[WorkloadState, WorkloadState] = {}
        reservations: list[WorkloadState] = []  # usage that keeps later heads of this cycle out
        for head in self._in_order(nominations):
            nomination = nominations[head]
            has_quota, has_domains = self._still_fits(head, nomination, gone=preemptor_of)
            if has_quota and not has_domains:  # an earlier head took its topology domains, so it looks for others
                nomination = Nominator(state, head, keep=nomination.admission).nominate()
                has_quota, has_domains = self._still_fits(head, nomination, gone=preemptor_of)
            if nomination.is_viable:
                head.next_flavor = {}
                self._failures[head] = None
                if not (has_quota and has_domains and preemptor_of.keys().isdisjoint(nomination.victims)):
                    continue
                if nomination.victims:
                    preemptor_of |= dict.fromkeys(nomination.victims, head)
                elif len(self.order) + len(admitted) == self.limit:
                    self.blocked = head
                    break
                else:
                    admitted[head] = nomination
                reserved = nomination.usage
            else:
                self._fail(head, nomination)
                if not nomination.admission or head.queue.spec.reclaim_within_cohort is PreemptionPolicy.ANY:
                    continue
                # It could not take this quota back later, so the next heads of the cycle do not get it.
                reserved = _within_own_limits(head.queue, nomination)
            reservation = replace(head, admission=nomination.admission, usage=reserved)
            state.charge(reservation)
            reservations.append(reservation)
        for reservation in reservations:
            state.charge(reservation, -1)

        if not state.settings.sorts_cohort_by_priority:
            self._delay_victims_of_borrowers(preemptor_of, nominations)
        self._commit(admitted, preemptor_of)

    def _set_all_aside(self, heads: list[WorkloadState]) -> bool:
        """A shortcut for a cycle whose heads all fail and leave their lines, as most of a backlog does.

        Return False if this is no such cycle.
        """
        failed = []
        for head in heads:
            if head.queue.spec.strict_fifo or not head.spec.namespace_matches:
                return False
            nomination = self._nomination(head)
            if nomination.is_viable or nomination.next_flavor or _uses_domains(nomination):
                return False
            failed.append((head, nomination))
        for head, nomination in failed:
            self._fail(head, nomination)
        return True

    def _nomination(self, head: WorkloadState) -> Nomination:
        key = (head.shape, *head.next_flavor.items())
        if key not in self._nominations:
            self._nominations[key] = Nominator(self.state, head).nominate()
        return self._nominations[key]

    def _in_order(self, nominations: Mapping[WorkloadState, Nomination]) -> Iterator[WorkloadState]:
        """Yield the heads: those that borrow least first or, with fair sharing, by the shares at that moment."""
        settings = self.state.settings
        first = [head for head in nominations if self._goes_first(head)]
        yield from first
        others = [head for head in nominations if head not in first]
        if not settings.fair_sharing:
            yield from sorted(others, key=lambda head: (nominations[head].borrowing, head.cohort_rank(settings)))
            return
        requests = {head: nominations[head].usage for head in others}
        while requests:
            head = next_head(requests, settings)
            yield head
            del requests[head]

    def _still_fits(
        self, head: WorkloadState, nomination: Nomination, gone: Collection[WorkloadState]
    ) -> tuple[bool, bool]:
        """Return whether its quota, and its topology domains, are free once its victims and ``gone`` have left."""
        is_ruled_out = not nomination.is_viable or any(victim in gone for victim in nomination.victims)
        if is_ruled_out and not _uses_domains(nomination):
            return False, True  # only lost domains would give it another attempt
        with self.state.without({*gone, *nomination.victims}):
            return head.queue.fits(nomination.usage), self.state.topologies.fits(head.spec, nomination.admission)

    def _fail(self, head: WorkloadState, nomination: Nomination) -> None:
        """Record a failed attempt. Unless it has more flavors to try, a BestEffortFIFO queue sets the head aside."""
        # A new message updates the Workload's status, and that update restarts its search for flavors.
        failure = (*nomination.shortages, *nomination.mismatches, nomination.uncovered, nomination.no_domain)
        head.next_flavor = nomination.next_flavor if failure == self._failures.get(head) else {}
        self._failures[head] = failure
        self.refused_after.setdefault(head, len(self.order))
        if not nomination.next_flavor and not head.queue.spec.strict_fifo:
            self.lines[head.queue].remove(head)
            self._set_aside[head.cohort].append(head)

    def _delay_victims_of_borrowers(
        self, preemptor_of: Mapping[WorkloadState, WorkloadState], nominations: Mapping[WorkloadState, Nomination]
    ) -> None:
        """Queue a borrower's victim behind all that waits now. Otherwise it would return ahead of its preemptor."""
        for victim, head in preemptor_of.items():
            nomination = nominations[head]
            positive_usage = +nomination.usage
            search = Preemption(self.state, head, positive_usage, nomination.contested)
            if not victim.is_evicted and search.reclaims_while_borrowing(victim):
                everyone = itertools.chain(self.state.holders(), *self.lines.values(), *self._set_aside.values())
                victim.preempted_at = 1 + max(workload.queued_at for workload in everyone)

    def _commit(
        self, admitted: Mapping[WorkloadState, Nomination], preemptor_of: Mapping[WorkloadState, WorkloadState]
    ) -> None:
        """Give the ``admitted`` heads their quota, and mark the victims as evicted."""
        if admitted or not all(victim.is_evicted for victim in preemptor_of):
            self._nominations.clear()
        for head, nomination in admitted.items():
            self.state.admit(head, nomination.admission)
            self.order.append(head)
            self.lines[head.queue].remove(head)
            if self._sticky.get(head.queue) is head:
                del self._sticky[head.queue]
            self.log.append(f"{head.name} gets quota in {head.queue.spec.name}")
        for victim, head in preemptor_of.items():
            if not head.queue.spec.strict_fifo:
                self._sticky[head.queue] = head
            if not victim.is_evicted:
                victim.is_evicted = True
                self.preemptors.setdefault(victim, head)
                self.evictions.counts[victim] += 1
                self.evictions.pairs.append((victim, head))
                self.log.append(f"{victim.name} is preempted for {head.name}")


def _uses_domains(nomination: Nomination) -> bool:
    return any(pod_set.domains for pod_set in nomination.admission)


def _within_own_limits(queue: QuotaNode, nomination: Nomination) -> Counter[FlavorResource]:
    """Return as much of the nominated usage as the queue's own limits have room for."""
    limits = queue.ceiling if nomination.borrowing else queue.nominal
    room = Counter({key: limits.get(key, UNLIMITED) - queue.usage[key] for key in nomination.usage})
    return nomination.usage & room
