"""What the analysis says about one version of a cluster. Each answer is computed on first use."""

from __future__ import annotations

import enum
from collections.abc import Collection, Iterable
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.diagnosis import Diagnosis, Outlook, Prospects, prospects
from gangproof.analysis.verification import Question, Result, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.editing.source import Source
from gangproof.editing.work import identity
from gangproof.systems import default_policy
from reference.cluster import Cluster


class Prospect(enum.IntEnum):
    """What a gang can expect, best first."""

    RUNS = enum.auto()
    """It runs, or starts with nothing else happening."""
    WAITS = enum.auto()
    """It starts in whatever order the running work finishes, without a timeout."""
    UNSURE = enum.auto()
    BLOCKED = enum.auto()


def prospect_of(diagnosis: Diagnosis | None) -> Prospect:
    """Return the prospect of a gang with this diagnosis, or with none."""
    if diagnosis is None:
        return Prospect.RUNS
    if diagnosis.outlook is Outlook.WAIT and not diagnosis.after_timeouts:
        return Prospect.UNSURE if diagnosis.is_sampled else Prospect.WAITS
    return Prospect.UNSURE if diagnosis.outlook is Outlook.UNKNOWN else Prospect.BLOCKED


def as_changed(cluster: Cluster) -> Cluster:
    """Forget how long the gangs have waited. That is evidence about the cluster as it was."""
    statuses = tuple(replace(each, message="") if each.message else each for each in cluster.statuses)
    return replace(cluster, taken_at=None, statuses=statuses)


class Forecast:
    """The verdicts and outlooks of ``source``. ``seconds`` limits each search."""

    def __init__(self, source: Source, seconds: float, known: Iterable[Result] = ()) -> None:
        self.source, self.cluster, self._seconds = source, source.cluster, seconds
        self._results = {each.question: each for each in known}

    @cached_property
    def _analysis(self) -> Analysis:
        return Analysis(self.cluster, default_policy(self.cluster))

    def result(self, question: Question) -> Result:
        """Return the verdict of one question."""
        if question not in self._results:
            analysis = self._analysis if self.cluster.system else None
            found = verify(self.cluster, questions=(question,), time_limit=self._seconds, analysis=analysis)
            self._results[question] = found[question]
        return self._results[question]

    @cached_property
    def _prospects(self) -> Prospects:
        return prospects(self.cluster, self._analysis.policy, time_limit=self._seconds, analysis=self._analysis)

    @cached_property
    def diagnoses(self) -> dict[str, Diagnosis]:
        """The gangs that do not start now."""
        return {each.gang: each for each in self._prospects.pending}

    @cached_property
    def starting(self) -> set[str]:
        """The waiting gangs that start with nothing else happening."""
        return set(self._prospects.placement.admitted)

    @cached_property
    def victims(self) -> dict[str, str]:
        """The gangs and the single pods that those starts evict, each with its preemptor."""
        evicted = {each.victim: each.preemptor for each in self._prospects.placement.evictions if each.preemptor}
        pods = (*self.cluster.running, *self.cluster.foreign)
        return {pod.application or pod.name: evicted[pod.name] for pod in pods if pod.name in evicted}

    def prospect(self, gang: str) -> Prospect:
        """Return what a gang can expect."""
        return prospect_of(self.diagnoses.get(gang))

    def names_in(self, other: Forecast, gangs: Collection[str]) -> dict[str, str]:
        """Return the name that each of these gangs has in another version of the cluster, unless it is gone."""
        now = other.cluster.gangs()
        found = {name: name for name in gangs if name in now}
        if len(found) < len(gangs):
            new = {identity(other.source, name): name for name in now.keys() - self.cluster.gangs().keys()}
            found |= {
                name: new[key] for name in gangs if name not in now and (key := identity(self.source, name)) in new
            }
        return found
