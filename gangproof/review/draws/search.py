"""Tries drawn workloads until one shows a serious flaw, and makes that workload as small as it can be."""

import bisect
import contextlib
import itertools
from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from typing import Final

from gangproof.analysis.doubt_kinds import kind_of
from gangproof.analysis.verification import Question
from gangproof.analysis.verification.budget import time_left, time_share
from gangproof.review.draws.drawing import Drawer
from gangproof.review.draws.flaws import Flaw
from gangproof.review.draws.gangs import DrawnGang, Workload
from gangproof.review.draws.judge import Judge, Summary
from gangproof.review.draws.pools import Pool
from gangproof.runtime.deadline import OutOfTime

_SERIOUS: Final = (Flaw.DEADLOCK, Flaw.LOOP)
_DRAWS_AFTER_MILD_FLAW: Final = 25
"""A milder flaw can hide one of those, so the search goes on for this many workloads, and through the basic ones."""
_TIME_TO_KEEP: Final = 3 / 4
"""The share of the time left at that flaw which remains for shrinking, and for settings."""
_MAX_FAILED_SEARCHES: Final = 3
"""One workload that stays undecided keeps the test from passing. A few more searches may still find a violation."""


@dataclass(slots=True)
class Tally:
    """What the workloads so far have shown."""

    tried: list[Workload] = field(default_factory=list)
    witnesses: dict[Flaw, Workload] = field(default_factory=dict)
    """The first workload with each flaw."""
    undecided: set[Workload] = field(default_factory=set)
    """The workloads with an unknown verdict and no flaw."""
    unknown: defaultdict[Question, list[Workload]] = field(default_factory=lambda: defaultdict(list))
    """The workloads that leave each question open, even if they violate another."""
    reasons: dict[Hashable, list[str]] = field(default_factory=dict)
    """For each kind of reason, the reasons of the undecided workloads."""
    timed_out: bool = False
    untested: list[Pool] = field(default_factory=list)
    """The pools of which no two gangs have met."""

    @property
    def worst(self) -> Flaw | None:
        """The worst flaw that was found."""
        return min(self.witnesses, key=lambda flaw: flaw.rank, default=None)

    @property
    def is_complete(self) -> bool:
        """Whether all workloads were tried, and they have tested every pool."""
        return bool(self.tried) and not (self.timed_out or self.untested)

    def has_tested(self, pool: Pool) -> bool:
        """Return whether two gangs of the pool have met."""
        return any(sum(map(pool.has, workload)) > 1 for workload in self.tried)

    def undecided_about(self, flaw: Flaw) -> set[Workload]:
        """Return the workloads that may have the flaw unseen. That one shows a milder flaw does not clear it."""
        questions = [flaw.question] if flaw.question else list(Question)  # any search may meet a loop
        return self.undecided.union(*(self.unknown[question] for question in questions))

    def add(self, workload: Workload, summary: Summary) -> None:
        """Count one workload."""
        self.tried.append(workload)
        for flaw in summary.flaws:
            self.witnesses.setdefault(flaw, workload)
        for question in summary.unknown:
            self.unknown[question].append(workload)
        if not summary.flaws and summary.doubts:
            self.undecided.add(workload)
            reason = summary.doubts[0]
            self.reasons.setdefault(kind_of(reason), []).append(str(reason))


def try_workloads(
    judge: Judge, drawer: Drawer, count: int, *, first: Iterable[Workload] = (), stop_at: Collection[Flaw] = ()
) -> Tally:
    """Judge ``count`` workloads, or fewer once one has a flaw of ``stop_at``. By default, look for the worst flaw."""
    tally, time_to_keep = Tally(), 0.0
    try:
        with judge.summaries(itertools.islice(drawer.workloads(first), count)) as judged:
            for workload, summary in judged:
                tally.add(workload, summary)
                if any(flaw in (stop_at or _SERIOUS) for flaw in tally.witnesses):
                    break
                if tally.witnesses and not stop_at:
                    time_to_keep = time_to_keep or time_left() * _TIME_TO_KEEP
                    first_found = min(map(tally.tried.index, tally.witnesses.values()))
                    enough = max(first_found + _DRAWS_AFTER_MILD_FLAW, drawer.basic_count)
                    if len(tally.tried) > enough or time_left() < time_to_keep:
                        break
    except OutOfTime:
        tally.timed_out = True
    tally.untested = [pool for pool in drawer.distinct_pools if not tally.has_tested(pool)]
    return tally


def with_longer_searches(judge: Judge, tally: Tally) -> Tally:
    """Return the tally after its undecided workloads, the smallest first, have been searched for longer."""
    if tally.witnesses or not tally.is_complete:
        return tally
    undecided = [workload for workload in tally.tried if workload in tally.undecided]
    undecided.sort(key=lambda gangs: sum(gang.count for gang in gangs))
    failures = 0
    with time_share(1 / 2), contextlib.suppress(OutOfTime), judge.summaries(undecided, is_longer=True) as judged:
        for _, summary in judged:
            failures += bool(summary.doubts)
            if summary.flaws or failures == _MAX_FAILED_SEARCHES:
                break
    again = Tally()
    for workload in tally.tried:
        again.add(workload, judge.summary(workload))
    return again


class Shrinker:
    """Looks for fewer gangs, fewer pods and fewer particulars with the same flaw. Each gang must still start alone."""

    def __init__(self, judge: Judge, drawer: Drawer, flaw: Flaw, workload: Workload) -> None:
        self._judge, self._drawer, self._flaw = judge, drawer, flaw
        self._best = workload

    def smallest(self) -> Workload:
        """Return a workload that no step makes smaller, or the smallest so far when the time is up."""
        with contextlib.suppress(OutOfTime):
            previous: Workload = ()
            while previous != self._best:
                previous = self._best
                self._drop_gangs()
                for position in range(len(self._best)):
                    self._simplify(position)
                    self._drop_pods(position)
        return self._best

    def _drop_gangs(self) -> None:
        for position in reversed(range(len(self._best))):
            if len(self._best) > 1:
                self._accepts(self._best[:position] + self._best[position + 1 :])

    def _simplify(self, position: int) -> None:
        self._accepts_gang(position, replace(self._best[position], is_service=False))
        self._accepts_gang(position, replace(self._best[position], priority_class=""))
        for gang in self._with_larger_pods(self._best[position]):
            if self._accepts_gang(position, gang):
                break

    def _with_larger_pods(self, gang: DrawnGang) -> Iterator[DrawnGang]:
        for pool in self._drawer.pools:
            if pool.has(gang):
                larger = (pod for pod in pool.pods if gang.pod.size < pod.size <= gang.size)
                yield from (replace(gang, pod=pod, count=gang.size // pod.size) for pod in larger)

    def _drop_pods(self, position: int) -> None:
        """Most gangs are as small as they can be after the first round, so one pod less is tried before bisecting."""
        gang = self._best[position]

        def is_enough(count: int) -> bool:
            return self._accepts_gang(position, replace(gang, count=count))

        if gang.count > 1 and is_enough(gang.count - 1):
            bisect.bisect_left(range(1, gang.count - 1), True, key=is_enough)

    def _accepts_gang(self, position: int, gang: DrawnGang) -> bool:
        return self._accepts((*self._best[:position], gang, *self._best[position + 1 :]))

    def _accepts(self, workload: Workload) -> bool:
        """Keep the workload if it has the flaw too."""
        if not (self._drawer.is_fair(workload) and self._flaw in self._judge.summary(workload).flaws):
            return False
        self._best = workload
        return True
