"""Notices when the Workloads of a cohort preempt each other without end.

A *cohort* is a group of queues that share quota.

For example, a evicts b, b returns and evicts c, and c returns and evicts a. Kueue's cycles are deterministic here, so a
cohort that is back in an earlier state will repeat all that it has done since. The Workloads that took part in the
evictions in between, as victims or as preemptors, are the members of that *loop*.
"""

from collections.abc import Hashable, Iterable, Iterator
from typing import Final

from reference.cluster.flavor_quota import QuotaNode
from reference.schedulers.kueue.cycle import Cycles
from reference.schedulers.kueue.state import WorkloadState

MAX_EVICTIONS: Final = 12
"""Only after a Workload is evicted more often does the run look for a loop. That copies the state of a whole cohort,
which runs without a loop should not pay for. A real loop passes any such number."""


class LoopFinder:
    """Watches the cycles of one run."""

    def __init__(self) -> None:
        self._first_visits: dict[Hashable, int] = {}
        """For states of cohorts, the number of evictions before the run first reached them."""

    def loops_after(
        self, cycles: Cycles, victims: Iterable[WorkloadState]
    ) -> Iterator[tuple[QuotaNode, set[WorkloadState]]]:
        """Yield each cohort that is in a loop now that ``victims`` have released their quota, with its members."""
        evictions = cycles.evictions
        suspects = [victim.cohort for victim in victims if evictions.counts[victim] > MAX_EVICTIONS]
        for cohort in dict.fromkeys(suspects):
            so_far = len(evictions.pairs)
            first_visit = self._first_visits.setdefault(cycles.cohort_key(cohort), so_far)
            if first_visit < so_far:
                since_then = evictions.pairs[first_visit:]
                yield cohort, {workload for pair in since_then for workload in pair if workload.cohort is cohort}
