"""Kueue's scheduling cycles, run until nothing changes.

Cycles take milliseconds and pods take seconds to stop, so victims release their quota when the cycles have stalled.
Workloads that were set aside are retried after that, as Kueue does with a delay of one second. All victims go at
once, unless the caller names slow ones: see victim_orders.py.
"""

from __future__ import annotations

import bisect
import enum
import itertools
from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster.flavor_quota import UNLIMITED, QuotaNode
from reference.cluster.settings.kueue import PreemptionPolicy, Workload
from reference.schedulers.kueue.assignment import Nomination, Nominator
from reference.schedulers.kueue.fair_sharing import next_head
from reference.schedulers.kueue.preemption import Preemption
from reference.schedulers.kueue.state import State, WorkloadState

MAX_EVICTIONS: Final = 12
"""Once a Workload is evicted more often, the run looks for a repeated state of its cohort: a preemption loop."""
_BY_AGE: Final = PreemptionPolicy.LOWER_OR_NEWER_EQUAL_PRIORITY

Order = tuple[str, ...]
"""The Workloads that release their quota after all other victims, one by one."""


class _Risk(enum.IntEnum):
    """What can happen to a preemptor while it waits for its last victim."""

    NONE = 0
    OVERTAKEN = 1
    """It borrows, so a victim that has returned to its queue may go first."""
    LOST = 2
    """That victim is no longer enough, or no longer a candidate."""


@dataclass(frozen=True, slots=True)
class UnevenVictims:
    """Victims of one cohort that stop together, and whose order may matter."""

    names: tuple[str, ...]
    distinct: tuple[str, ...]
    """One of each queue, priority and usage. Those that their preemptor no longer takes after the others come first."""


@dataclass(frozen=True, slots=True)
class Changes:
    """What a run does to the Workloads."""

    admitted: tuple[str, ...]
    workloads: Mapping[str, Workload]
    """Those that get or lose quota, or that ``blockAdmission`` holds back, as they are afterwards."""
    has_loops: bool
    has_uneven_victims: bool = False


def shape_of(workload: WorkloadState) -> Hashable:
    """Return a value that is equal for waiting Workloads that get the same nomination."""
    spec = workload.queue.spec
    is_by_age = _BY_AGE in (spec.within_cluster_queue, spec.reclaim_within_cohort)
    return workload.queue, workload.priority, is_by_age and workload.queued_at, workload.spec.pod_sets


class Admission:
    """One run. ``preemptors`` has the first preemptor of each victim, or None if it was not preempted in this run.

    The run stops before it would admit more than ``limit`` Workloads, as the scheduler does under ``blockAdmission``.
    The ``unstoppable`` Workloads can be chosen as victims, but never release their quota.
    """

    def __init__(
        self,
        state: State,
        waiting: Iterable[Workload],
        limit: int | None = None,
        slow: Order = (),
        unstoppable: Collection[str] = (),
    ) -> None:
        self.state, self.limit, self._slow, self._unstoppable = state, limit, slow, unstoppable
        self.uneven: dict[UnevenVictims, None] = {}
        self.order: list[WorkloadState] = []
        """The admissions of this run. A victim can appear again."""
        self.blocked: WorkloadState | None = None
        """The Workload at which the limit stopped the run."""
        self.workloads: dict[str, WorkloadState] = {}
        self.lines: defaultdict[QuotaNode, list[WorkloadState]] = defaultdict(list)
        self.preemptors: dict[WorkloadState, WorkloadState | None] = {}
        self.released: set[str] = set()
        """The Workloads that lose the quota which they hold in the snapshot."""
        self.loops: dict[QuotaNode, list[str]] = {}
        """The Workloads that preempt each other without end, by the root of their cohort. None of them keeps quota."""
        self.log: list[str] = []
        self.refused_after: dict[WorkloadState, int] = {}
        """The length of ``order`` when a Workload first failed, since its cohort last released quota."""
        self._set_aside: defaultdict[QuotaNode, list[WorkloadState]] = defaultdict(list)
        self._sticky: dict[QuotaNode, WorkloadState] = {}
        self._failures: dict[WorkloadState, object] = {}
        self._nominations: dict[tuple[object, ...], Nomination] = {}
        """By shape. Equal Workloads, and a preemptor that tries again, get the same result until usage changes."""
        self._preemptions: list[tuple[WorkloadState, WorkloadState]] = []
        self._evictions: Counter[WorkloadState] = Counter()
        self._visited: dict[Hashable, int] = {}
        """For states of cohorts, the length of ``_preemptions`` at the first visit."""
        self._shapes: dict[Hashable, int] = {}
        self._fill(waiting)
        self._nominated = {each.queue: each for each in self.workloads.values() if each.spec.is_nominated}

    def _fill(self, waiting: Iterable[Workload]) -> None:
        """Track all Workloads, and put the waiting ones into their lines."""
        self.workloads.update((holder.name, holder) for holder in self.state.holders())
        for spec in waiting:
            workload = self.workloads[spec.name] = self.state.track(spec)
            if self._prepare(workload):
                self.lines[workload.queue].append(workload)
        for line in self.lines.values():
            line.sort(key=lambda each: each.rank)

    def run(self) -> None:
        """Admit and evict until nothing changes."""
        evicted_earlier = self._victims()
        if not (evicted_earlier and self._slow):
            self._note_uneven(evicted_earlier)
            self._release(evicted_earlier)
            self._settle()
        while cohorts := self._release_in_order():
            for each in (each for root in cohorts for each in self._set_aside.pop(root, ())):
                self._enqueue(each)
            self._settle()

    def newly_admitted(self) -> list[WorkloadState]:
        """Return the Workloads that got their present quota in this run."""
        return [each for each in self.state.holders() if not each.spec.admission or each.name in self.released]

    def smallest_attempt(self, workload: WorkloadState) -> Nomination:
        """Evaluate a waiting Workload at its smallest size, from the first flavor on."""
        pod_sets, fresh = workload.spec.pod_sets, replace(workload, next_flavor={})
        if (known := self._nominations.get((workload.shape,))) and all(
            each.min_count == each.count for each in pod_sets
        ):
            return known
        return Nominator(self.state, fresh).attempt({each.name: each.min_count for each in pod_sets})

    def changes(self) -> Changes:
        """Return what the run has done."""
        admitted = tuple(each.name for each in self.newly_admitted())
        names = {*self.released, *admitted, *([self.blocked.name] if self.blocked else ())}
        names.update(each.name for each in self._evictions if each.preempted_at)
        workloads = {
            name: replace(
                each.spec,
                admission=each.admission,
                reserved_at=each.reserved_at,
                is_evicted=False,
                is_ready=False,
                is_nominated=each is self.blocked,
                backoff="",
                has_uncreated_pods=False,
                preempted_at=each.preempted_at,
            )
            for name, each in self.workloads.items()
            if name in names
        }
        return Changes(admitted, workloads, bool(self.loops), bool(self.uneven))

    def _prepare(self, workload: WorkloadState) -> bool:
        """Give a waiting Workload its shape, and return whether it is in a queue."""
        workload.shape = self._shapes.setdefault(shape_of(workload), len(self._shapes))
        return workload.queue.spec.active and workload.spec.is_queued

    def _enqueue(self, workload: WorkloadState) -> None:
        if self._prepare(workload):
            bisect.insort(self.lines[workload.queue], workload, key=lambda each: each.rank)

    def _victims(self) -> list[WorkloadState]:
        if not any(holder.is_evicted for queue in self.state.admitted.values() for holder in queue.values()):
            return []  # the usual case, which needs no sorting
        return [each for each in self.state.holders() if each.is_evicted and each.name not in self._unstoppable]

    def _release_in_order(self) -> list[QuotaNode]:
        """Let the present victims go, with cycles after each step. Return the roots of their cohorts."""
        if not (victims := self._victims()):
            return []
        if not self._slow:
            self._note_uneven(victims)
        quick = [each for each in victims if each.name not in self._slow]
        slow = ([each] for name in self._slow for each in victims if each.name == name)
        for step in filter(None, (quick, *slow)):
            self._release([each for each in step if each.is_evicted])  # the end of a loop has released its members
            self._settle()
        return [each.queue.path()[-1] for each in victims]

    def _note_uneven(self, victims: Sequence[WorkloadState]) -> None:
        by_cohort = defaultdict[QuotaNode, list[WorkloadState]](list)
        for each in victims:
            by_cohort[each.queue.path()[-1]].append(each)
        for root, own in by_cohort.items():
            reclaims = any(queue.spec.reclaim_within_cohort is not PreemptionPolicy.NEVER for queue in root.walk())
            if not (reclaims and own[1:]):
                continue
            preemptors = dict(self._preemptions)
            distinct = {(each.queue, each.priority, *each.usage.items()): each for each in own}.values()
            risks = {each: self._risk_as_last(each, own, preemptors.get(each)) for each in distinct}
            if any(risks.values()):
                names = (each.name for each in sorted(risks, key=risks.__getitem__, reverse=True))
                self.uneven[UnevenVictims(tuple(each.name for each in own), tuple(names))] = None

    def _risk_as_last(
        self, last: WorkloadState, victims: Sequence[WorkloadState], preemptor: WorkloadState | None
    ) -> _Risk:
        """Judge the moment at which all other victims have gone."""
        if preemptor is None:  # it was evicted before the snapshot
            return _Risk.OVERTAKEN
        if preemptor.admission:
            return _Risk.NONE
        others = [each for each in victims if each is not last]
        with self.state.as_if_released(others):
            found = Nominator(self.state, replace(preemptor, next_flavor={})).nominate()
        if not found.is_viable or not all(each is last for each in found.victims):
            return _Risk.LOST
        settings = self.state.settings
        goes_first = not found.borrowing and (settings.prefers_non_borrowing or not settings.fair_sharing)
        return _Risk.NONE if goes_first or all(each.queue is preemptor.queue for each in victims) else _Risk.OVERTAKEN

    def _release(self, victims: Sequence[WorkloadState]) -> None:
        """Take the quota of evicted Workloads back, and requeue them."""
        for each in victims:
            self._nominations.clear()
            self.preemptors.setdefault(each, None)
            self.state.release(each)
            if each.spec.admission:
                self.released.add(each.name)
            for waiting in self.lines[each.queue]:
                waiting.next_flavor = {}
            self._enqueue(each)
        if roots := {victim.queue.path()[-1] for victim in victims}:
            refused = self.refused_after.items()
            self.refused_after = {head: count for head, count in refused if head.queue.path()[-1] not in roots}
        for root in dict.fromkeys(each.queue.path()[-1] for each in victims if self._evictions[each] > MAX_EVICTIONS):
            start = self._visited.setdefault(self._cohort_key(root), len(self._preemptions))
            if start < len(self._preemptions):
                self._stop_loop(root, start)

    def _cohort_key(self, root: QuotaNode) -> Hashable:
        """Return a value that is equal for states of a cohort with the same future."""
        queues = dict.fromkeys(root.walk())
        waiting = [each for queue in queues for each in self.lines.get(queue, ())]
        delayed = (each for each in self._evictions if each.preempted_at and each.queue in queues)
        return (
            tuple((each, each.admission, each.is_evicted) for each in self.state.holders() if each.queue in queues),
            tuple(sorted(delayed, key=lambda each: each.preempted_at)),
            tuple((each, self._failures.get(each), *each.next_flavor.items()) for each in waiting),
            tuple(map(self._sticky.get, queues)),
        )

    def _stop_loop(self, root: QuotaNode, start: int) -> None:
        members = {each for pair in self._preemptions[start:] for each in pair if each.queue.path()[-1] is root}
        for each in members:
            if each.admission:
                self.state.release(each)
        self.loops[root] = sorted(each.name for each in members)

    def _settle(self) -> None:
        seen = set()
        stopped = {queue for root in self.loops for queue in root.walk()}
        while heads := [self._head(queue) for queue, line in self.lines.items() if line and queue not in stopped]:
            if self.blocked:
                return
            if self._set_all_aside(heads):
                continue
            progress = (len(self.log), *((h, self._failures.get(h), *h.next_flavor.items()) for h in heads))
            if progress in seen:
                return
            seen.add(progress)
            self._cycle(heads)

    def _set_all_aside(self, heads: list[WorkloadState]) -> bool:
        """Do a cycle whose heads all fail and leave their lines, as most of a backlog does. Return False for others."""
        failed = []
        for head in heads:
            if head.queue.spec.strict_fifo or not head.spec.namespace_matches:
                return False
            found = self._nomination(head)
            if found.is_viable or found.next_flavor or any(each.domains for each in found.admission):
                return False
            failed.append((head, found))
        for head, found in failed:
            self._fail(head, found)
        return True

    def _head(self, queue: QuotaNode) -> WorkloadState:
        """A BestEffortFIFO queue keeps a preemptor in front until it is admitted."""
        first = self._nominated.get(queue)
        sticky = first if first and self._goes_first(first) else self._sticky.get(queue)
        return sticky if sticky is not None and sticky in self.lines[queue] else self.lines[queue][0]

    def _goes_first(self, workload: WorkloadState) -> bool:
        return workload.spec.is_nominated and workload not in self._failures

    def _cycle(self, heads: list[WorkloadState]) -> None:
        """Nominate every head against the same usage, then admit those that still fit."""
        state = self.state
        nominations = {head: self._nomination(head) for head in heads if head.spec.namespace_matches}
        for head in set(heads) - nominations.keys():
            self.lines[head.queue].remove(head)
        victims: dict[WorkloadState, WorkloadState] = {}
        reservations: list[WorkloadState] = []
        admitted: dict[WorkloadState, Nomination] = {}
        for head in self._in_order(nominations):
            found = nominations[head]
            fits, has_domains = self._still_fits(head, found, victims)
            if fits and not has_domains:
                found = Nominator(state, head, keep=found.admission).nominate()
                fits, has_domains = self._still_fits(head, found, victims)
            reservation = replace(head, admission=found.admission, usage=found.usage)
            if not found.is_viable:
                self._fail(head, found)
                if not found.admission or head.queue.spec.reclaim_within_cohort is PreemptionPolicy.ANY:
                    continue
                # it could not take this quota back, so later heads of the cycle do not get it
                limits = head.queue.ceiling if found.borrowing else head.queue.nominal
                room = {key: limits.get(key, UNLIMITED) - head.queue.usage[key] for key in found.usage}
                reservation.usage = found.usage & Counter(room)
            else:
                head.next_flavor, self._failures[head] = {}, None
                if not (fits and has_domains and victims.keys().isdisjoint(found.victims)):
                    continue
                if not found.victims and len(self.order) + len(admitted) == self.limit:
                    self.blocked = head
                    break
                victims |= dict.fromkeys(found.victims, head)
                if not found.victims:
                    admitted[head] = found
            state.charge(reservation)
            reservations.append(reservation)
        for each in reservations:
            state.charge(each, -1)
        if not state.settings.sorts_cohort_by_priority:
            self._delay_victims_of_borrowers(victims, nominations)
        self._commit(admitted, victims)

    def _delay_victims_of_borrowers(
        self, victims: Mapping[WorkloadState, WorkloadState], nominations: Mapping[WorkloadState, Nomination]
    ) -> None:
        """Such a victim queues behind all that waits now. Otherwise it would return ahead of its preemptor."""
        for victim, head in victims.items():
            search = Preemption(self.state, head, +nominations[head].usage, nominations[head].contested)
            if not victim.is_evicted and search.reclaims_while_borrowing(victim):
                known = itertools.chain(self.state.holders(), *self.lines.values(), *self._set_aside.values())
                victim.preempted_at = 1 + max(each.queued_at for each in known)

    def _nomination(self, head: WorkloadState) -> Nomination:
        if (key := (head.shape, *head.next_flavor.items())) not in self._nominations:
            self._nominations[key] = Nominator(self.state, head).nominate()
        return self._nominations[key]

    def _in_order(self, nominations: Mapping[WorkloadState, Nomination]) -> Iterator[WorkloadState]:
        settings, first = self.state.settings, [head for head in nominations if self._goes_first(head)]
        yield from first
        nominations = {head: each for head, each in nominations.items() if head not in first}
        if not settings.fair_sharing:
            yield from sorted(nominations, key=lambda head: (nominations[head].borrowing, head.cohort_rank(settings)))
            return
        left = {head: each.usage for head, each in nominations.items()}
        while left:
            yield (head := next_head(left, settings))
            del left[head]

    def _still_fits(self, head: WorkloadState, found: Nomination, gone: Collection[WorkloadState]) -> tuple[bool, bool]:
        is_ruled_out = not found.is_viable or any(each in gone for each in found.victims)
        if is_ruled_out and not any(each.domains for each in found.admission):
            return False, True  # only lost domains would give it another attempt
        with self.state.without({*gone, *found.victims}):
            return head.queue.fits(found.usage), self.state.topologies.fits(head.spec, found.admission)

    def _fail(self, head: WorkloadState, found: Nomination) -> None:
        # a new message updates the Workload's status, and the update restarts its search for flavors
        failure = (*found.shortages, *found.mismatches, found.uncovered, found.no_domain)
        head.next_flavor = found.next_flavor if failure == self._failures.get(head) else {}
        self._failures[head] = failure
        self.refused_after.setdefault(head, len(self.order))
        if not found.next_flavor and not head.queue.spec.strict_fifo:
            self.lines[head.queue].remove(head)
            self._set_aside[head.queue.path()[-1]].append(head)

    def _commit(
        self, admitted: Mapping[WorkloadState, Nomination], victims: Mapping[WorkloadState, WorkloadState]
    ) -> None:
        if admitted or not all(each.is_evicted for each in victims):
            self._nominations.clear()
        for head, found in admitted.items():
            self.state.admit(head, found.admission)
            self.order.append(head)
            self.lines[head.queue].remove(head)
            if self._sticky.get(head.queue) is head:
                del self._sticky[head.queue]
            self.log.append(f"{head.name} gets quota in {head.queue.spec.name}")
        for victim, head in victims.items():
            if not head.queue.spec.strict_fifo:
                self._sticky[head.queue] = head
            if not victim.is_evicted:
                victim.is_evicted = True
                self.preemptors.setdefault(victim, head)
                self._evictions[victim] += 1
                self._preemptions.append((victim, head))
                self.log.append(f"{victim.name} is preempted for {head.name}")
