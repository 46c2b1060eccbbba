"""Runs Kueue's scheduling cycles until nothing changes, to find which Workloads end with quota.

One cycle (cycle.py) tries the first Workload of each queue's *line*, and either admits it, evicts victims for it, or
*sets it aside*. The question here is when victims give their quota back. Cycles take milliseconds and pods take seconds
to stop, so a run repeats these steps:

1. Run cycles until they have stalled.
2. Release the quota of the victims, put them back in their lines, and run cycles again.
3. Retry the Workloads that were set aside in the victims' cohorts, as Kueue does after one second.

For example, ``low`` holds all 4 GPUs of a queue, and ``high`` wants them. Step 1 evicts ``low``. In step 2, ``high``
is admitted, and ``low`` is set aside. It fails again in step 3, and the run ends because no victim is left.

Workloads can also preempt each other without end. loops.py notices that, and the run then stops their cohort.

Kueue's words: a *cohort* is a group of queues that share quota, and a *flavor* is a kind of node with a quota of its
own. A *nomination* is the flavors and victims that a Workload would get. A `Workload` is the record in the snapshot,
and a `WorkloadState` is what a run has made of it, with that record as its ``spec``. Its ``admission`` is the quota
that it holds, and is empty while it waits.
"""

import bisect
from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from reference.cluster.flavor_quota import QuotaNode
from reference.cluster.settings.kueue import PreemptionPolicy, Workload
from reference.schedulers.kueue.assignment import Nomination, Nominator
from reference.schedulers.kueue.cycle import Cycles
from reference.schedulers.kueue.loops import LoopFinder
from reference.schedulers.kueue.state import State, WorkloadState
from reference.schedulers.kueue.uneven_victims import UnevenVictims, uneven_victims

Order = tuple[str, ...]
"""The Workloads that release their quota after all other victims, one by one."""


@dataclass(frozen=True, slots=True)
class Changes:
    """What a run does to the Workloads."""

    admitted: tuple[str, ...]
    workloads: Mapping[str, Workload]
    """Those that get or lose quota, or that ``blockAdmission`` holds back, as they are afterwards."""
    has_loops: bool
    has_uneven_victims: bool = False
    """Whether the result may depend on the order in which victims stop."""


def shape_of(workload: WorkloadState) -> Hashable:
    """Return a value that is equal for waiting Workloads that get the same nomination: the same flavors and victims."""
    spec = workload.queue.spec
    policies = (spec.within_cluster_queue, spec.reclaim_within_cohort)
    # Only under this policy does a Workload's age decide whom it may evict.
    age = workload.queued_at if PreemptionPolicy.LOWER_OR_NEWER_EQUAL_PRIORITY in policies else 0
    return workload.queue, workload.priority, age, workload.spec.pod_sets


class Admission(Cycles):
    """One run, which changes ``state``. Call ``run``, and then read the results.

    The run stops before it would admit more than ``limit`` Workloads, as the scheduler does under ``blockAdmission``.
    All victims stop at once, except the ``slow`` ones: see victim_orders.py. The ``unstoppable`` Workloads can be
    chosen as victims, but never release their quota.

    The base class `Cycles` runs one cycle, in ``_cycle``, and has these members that are used here:

        lines            the waiting Workloads by queue, sorted by ``rank``. ``_head`` returns the one to try next.
        _set_aside       by cohort, those that have failed and left their line
        _nominated       by queue, the Workload at which ``limit`` stopped an earlier run. It goes ahead of its line.
        blocked          the Workload at which ``limit`` has stopped this run
        _nominations     a cache of nominations at the present usage, by ``shape``
        evictions        every eviction so far. ``preemptors`` has the first preemptor of each victim.
        refused_after    how many admissions came before a Workload first failed. Explanations use it.
        log              a line for each admission and eviction
    """

    def __init__(
        self,
        state: State,
        waiting: Iterable[Workload],
        limit: int | None = None,
        slow: Order = (),
        unstoppable: Collection[str] = (),
    ) -> None:
        super().__init__(state, limit)
        self._slow = slow
        self._unstoppable = unstoppable
        self.workloads: dict[str, WorkloadState] = {}
        """All Workloads by name, whether they hold quota or wait."""
        self.released: set[str] = set()
        """The Workloads that lose the quota which they hold in the snapshot."""
        self.loops: dict[QuotaNode, list[str]] = {}
        """By cohort, the Workloads that preempt each other without end. None of them keeps quota."""
        self.uneven: dict[UnevenVictims, None] = {}
        """An ordered set of the groups of victims whose order of stopping may matter."""
        self._loop_finder = LoopFinder()
        self._shape_numbers: dict[Hashable, int] = {}
        """A number for each ``shape_of``, which is faster to hash."""
        self._fill(waiting)
        for workload in self.workloads.values():
            if workload.spec.is_nominated:
                self._nominated[workload.queue] = workload

    def run(self) -> None:
        """Admit and evict until nothing changes."""
        # The snapshot may show victims that still hold quota. Unless some are slow, they go before the first cycle.
        evicted_earlier = self._victims()
        if not (evicted_earlier and self._slow):
            self._note_uneven(evicted_earlier)
            self._release(evicted_earlier)
            self._cycle_until_stalled()
        while victims := self._victims():
            self._release_in_order(victims)
            self._retry_set_aside(victim.cohort for victim in victims)
            self._cycle_until_stalled()

    # --- results ---

    def newly_admitted(self) -> list[WorkloadState]:
        """Return the Workloads that got their present quota in this run."""
        return [holder for holder in self.state.holders() if not holder.spec.admission or holder.name in self.released]

    def smallest_attempt(self, workload: WorkloadState) -> Nomination:
        """Evaluate a waiting Workload at its smallest size, from the first flavor on.

        A pod set can start with fewer pods if its ``min_count`` is below its ``count``.
        """
        pod_sets = workload.spec.pod_sets
        known = self._nominations.get((workload.shape,))  # the key of a search from the first flavor
        if known and all(pod_set.min_count == pod_set.count for pod_set in pod_sets):
            return known
        smallest_counts = {pod_set.name: pod_set.min_count for pod_set in pod_sets}
        return Nominator(self.state, replace(workload, next_flavor={})).attempt(smallest_counts)

    def changes(self) -> Changes:
        """Return what the run has done."""
        admitted = tuple(workload.name for workload in self.newly_admitted())
        changed = {*self.released, *admitted}
        # ``preempted_at`` is set for a victim that has lost its place in the line.
        changed.update(victim.name for victim in self.evictions.counts if victim.preempted_at)
        if self.blocked:
            changed.add(self.blocked.name)
        afterwards = {
            name: replace(
                workload.spec,
                admission=workload.admission,
                reserved_at=workload.reserved_at,
                is_evicted=False,
                is_ready=False,
                is_nominated=workload is self.blocked,
                backoff="",
                has_uncreated_pods=False,
                preempted_at=workload.preempted_at,
            )
            for name, workload in self.workloads.items()
            if name in changed
        }
        return Changes(
            admitted=admitted, workloads=afterwards, has_loops=bool(self.loops), has_uneven_victims=bool(self.uneven)
        )

    # --- lines and cycles ---

    def _fill(self, waiting: Iterable[Workload]) -> None:
        """Track all Workloads, and put the waiting ones into their lines."""
        self.workloads.update((holder.name, holder) for holder in self.state.holders())
        for spec in waiting:
            workload = self.state.track(spec)
            self.workloads[spec.name] = workload
            self._number_shape(workload)
            if _may_queue(workload):
                self.lines[workload.queue].append(workload)
        for line in self.lines.values():
            line.sort(key=lambda workload: workload.rank)

    def _enqueue(self, workload: WorkloadState) -> None:
        self._number_shape(workload)
        if _may_queue(workload):
            bisect.insort(self.lines[workload.queue], workload, key=lambda waiting: waiting.rank)

    def _retry_set_aside(self, cohorts: Iterable[QuotaNode]) -> None:
        for cohort in cohorts:
            for workload in self._set_aside.pop(cohort, ()):
                self._enqueue(workload)

    def _number_shape(self, workload: WorkloadState) -> None:
        workload.shape = self._shape_numbers.setdefault(shape_of(workload), len(self._shape_numbers))

    def _cycle_until_stalled(self) -> None:
        """Run cycles until the lines are empty, the limit is reached, or a cycle would only repeat an earlier one."""
        seen = set()
        looping = {queue for cohort in self.loops for queue in cohort.walk()}
        while not self.blocked:
            heads = [self._head(queue) for queue, line in self.lines.items() if line and queue not in looping]
            if not heads:
                return
            if self._set_all_aside(heads):  # a shortcut for a cycle in which every head fails
                continue
            # The same heads, at the same point of their search for flavors and with no decision since, fail again.
            decisions = len(self.log)
            situation = (decisions, *map(self._search_position, heads))
            if situation in seen:
                return
            seen.add(situation)
            self._cycle(heads)

    # --- victims ---

    def _victims(self) -> list[WorkloadState]:
        """Return the evicted Workloads that still hold quota, and will release it."""
        if not any(holder.is_evicted for queue in self.state.admitted.values() for holder in queue.values()):
            return []  # the usual case, which needs no sorting
        return [holder for holder in self.state.holders() if holder.is_evicted and holder.name not in self._unstoppable]

    def _note_uneven(self, victims: Sequence[WorkloadState]) -> None:
        """Record the victims that go at once here, although another order could give another result."""
        for group in uneven_victims(self.state, victims, self.evictions.pairs):
            self.uneven[group] = None

    def _release_in_order(self, victims: Sequence[WorkloadState]) -> None:
        """Release the quick victims together and then each slow one, with cycles after each batch."""
        if not self._slow:
            self._note_uneven(victims)
        quick = [victim for victim in victims if victim.name not in self._slow]
        batches = [quick] if quick else []
        batches += [[victim] for name in self._slow for victim in victims if victim.name == name]
        for batch in batches:
            # If an earlier batch ended a loop, the members of that loop are released already.
            self._release([victim for victim in batch if victim.is_evicted])
            self._cycle_until_stalled()

    def _release(self, victims: Sequence[WorkloadState]) -> None:
        """Take the quota of evicted Workloads back, and requeue them."""
        if not victims:
            return
        self._nominations.clear()  # they were computed for the usage before the release
        for victim in victims:
            self.preemptors.setdefault(victim, None)  # one that was evicted before this run has no entry yet
            self.state.release(victim)
            if victim.spec.admission:  # it had quota in the snapshot
                self.released.add(victim.name)
            for waiting in self.lines[victim.queue]:
                waiting.next_flavor = {}  # a flavor that it has already passed over may have room now
            self._enqueue(victim)
        cohorts = {victim.cohort for victim in victims}
        # These cohorts have more room now, so their earlier refusals no longer explain why a Workload waits.
        self.refused_after = {head: count for head, count in self.refused_after.items() if head.cohort not in cohorts}
        for cohort, members in self._loop_finder.loops_after(self, victims):
            self._stop_loop(cohort, members)

    def _stop_loop(self, cohort: QuotaNode, members: Collection[WorkloadState]) -> None:
        """No member keeps its quota for long, so none is counted as admitted. The cohort gets no further cycles."""
        for member in members:
            if member.admission:
                self.state.release(member)
        self.loops[cohort] = sorted(member.name for member in members)


def _may_queue(workload: WorkloadState) -> bool:
    """A Workload gets no attempt if its queue is stopped, or if it is kept out of the queue itself."""
    return workload.queue.spec.active and workload.spec.is_queued
