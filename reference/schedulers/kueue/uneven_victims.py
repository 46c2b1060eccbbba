"""Finds the groups of victims whose order of stopping may change what Kueue does.

A run lets all victims release their quota at once, but real pods stop one by one. Trying another order costs a whole
run (see victim_orders.py), so this file first asks a cheap question about each victim: if only this one were left,
would its preemptor still be sure of the quota?

For example, a queue with a quota of 2 runs Workloads of 1 and 3, and a preemptor from another queue needs both to go.
With only the small one left, the queue no longer borrows, so the preemptor may not take it. We call such victims
*uneven*.
"""

import enum
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from reference.cluster.flavor_quota import QuotaNode
from reference.cluster.settings.kueue import PreemptionPolicy
from reference.schedulers.kueue.assignment import Nominator
from reference.schedulers.kueue.state import State, WorkloadState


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


def uneven_victims(
    state: State, victims: Sequence[WorkloadState], preemptions: Sequence[tuple[WorkloadState, WorkloadState]]
) -> Iterator[UnevenVictims]:
    """Yield the ``victims`` of each cohort in which their order may matter. ``preemptions`` are (victim, preemptor)."""
    by_cohort = defaultdict[QuotaNode, list[WorkloadState]](list)
    for victim in victims:
        by_cohort[victim.cohort].append(victim)
    for cohort, together in by_cohort.items():
        reclaims = any(queue.spec.reclaim_within_cohort is not PreemptionPolicy.NEVER for queue in cohort.walk())
        if not reclaims or len(together) < 2:
            continue
        preemptor_of = dict(preemptions)
        distinct = {(victim.queue, victim.priority, *victim.usage.items()): victim for victim in together}
        risks = {last: _risk_as_last(state, last, together, preemptor_of.get(last)) for last in distinct.values()}
        if any(risks.values()):
            riskiest_first = sorted(risks, key=lambda victim: risks[victim], reverse=True)
            yield UnevenVictims(
                names=tuple(victim.name for victim in together),
                distinct=tuple(victim.name for victim in riskiest_first),
            )


def _risk_as_last(
    state: State, last: WorkloadState, victims: Sequence[WorkloadState], preemptor: WorkloadState | None
) -> _Risk:
    """Judge the moment at which all victims but ``last`` have gone."""
    if preemptor is None:  # it was evicted before the snapshot
        return _Risk.OVERTAKEN
    if preemptor.admission:
        return _Risk.NONE
    others = [victim for victim in victims if victim is not last]
    with state.as_if_released(others):
        nomination = Nominator(state, replace(preemptor, next_flavor={})).nominate()
    if not nomination.is_viable or any(victim is not last for victim in nomination.victims):
        return _Risk.LOST
    settings = state.settings
    goes_first = not nomination.borrowing and (settings.prefers_non_borrowing or not settings.fair_sharing)
    is_within_one_queue = all(victim.queue is preemptor.queue for victim in victims)
    return _Risk.NONE if goes_first or is_within_one_queue else _Risk.OVERTAKEN
