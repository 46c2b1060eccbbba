"""What the analysis says about one version of a cluster. Each answer is computed on first use."""

# float: seconds only
from __future__ import annotations

import contextlib
import enum
import pkgutil
import sys
from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.diagnosis import Diagnosis, Outlook, Prospects, prospects
from gangproof.analysis.verification import Question, Result, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.editing.source import Source
from gangproof.editing.work import identity
from gangproof.fixes.parts import Part, part_of
from gangproof.remedies.base import Remedies
from gangproof.remedies.scope import Scope, is_small
from gangproof.remedies.workloads import leaks
from gangproof.systems import PROFILES, default_policy
from gangproof.systems.releases import Effect
from reference.cluster import Cluster, Reason, ReasonCode
from reference.cluster.settings.kueue import KueueSettings
from reference.dynamics import State
from reference.manifests.core.objects import is_stored
from reference.manifests.kubernetes.resource_quotas import DELETED_PLACEHOLDERS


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
        return Prospect.WAITS
    return Prospect.UNSURE if diagnosis.outlook is Outlook.UNKNOWN else Prospect.BLOCKED


def as_changed(cluster: Cluster) -> Cluster:
    """Forget how long the gangs have waited. That is evidence about the cluster as it was: see ``with_doubts``."""
    statuses = tuple(replace(each, message="") if each.message else each for each in cluster.statuses)
    return replace(cluster, taken_at=None, statuses=statuses)


def remedies_of(cluster: Cluster) -> type[Remedies]:
    """Return the remedies of a cluster's system."""
    profile = PROFILES.get(cluster.system or "yunikorn")
    found: type[Remedies] = pkgutil.resolve_name(profile.remedies) if profile and profile.remedies else Remedies
    return found


class Forecast:
    """The verdicts and outlooks of ``source``. ``seconds`` limits each search.

    ``known`` are its verdicts and ``pending`` all its diagnoses, if the caller has them.
    """

    def __init__(
        self, source: Source, seconds: float, known: Iterable[Result] = (), pending: Iterable[Diagnosis] | None = None
    ) -> None:
        self.source, self.cluster, self._seconds = source, source.cluster, seconds
        self._results = {each.question: each for each in known}
        self._pending = None if pending is None else tuple(pending)
        self._single: dict[str, Diagnosis | None] = {}
        self.timed_out: set[Question | str] = set()
        """The questions and the gangs whose search the time limit stopped."""

    @cached_property
    def _analysis(self) -> Analysis:
        return Analysis(self.cluster, default_policy(self.cluster))

    def result(self, question: Question) -> Result:
        """Return the verdict of one question."""
        if question not in self._results:
            analysis = self._analysis if self.cluster.system else None
            if (kueue := self.cluster.settings.kueue) and any(each.levels for each in kueue.flavors):
                _ = self.present  # its caveats need the first cycle, which would otherwise run twice
            found = verify(self.cluster, questions=(question,), time_limit=self._seconds, analysis=analysis)
            self.timed_out.update(found.timed_out)
            self._results[question] = found[question]
        return self._results[question]

    def _prospects(self, gangs: Collection[str] | None) -> Prospects:
        analysis = self._analysis
        found = prospects(self.cluster, analysis.policy, gangs=gangs, time_limit=self._seconds, analysis=analysis)
        if found.timed_out:
            self.timed_out.update(each.gang for each in found.pending)
        return found

    @cached_property
    def _all_prospects(self) -> Prospects:
        return self._prospects(None)

    @cached_property
    def diagnoses(self) -> dict[str, Diagnosis]:
        """The gangs that do not start now."""
        return {each.gang: each for each in (self._all_prospects.pending if self._pending is None else self._pending)}

    def diagnosis(self, gang: str) -> Diagnosis | None:
        """Return why a gang does not start now. In a large cluster, that needs no search for the other gangs."""
        if "diagnoses" in self.__dict__ or self._pending is not None or is_small(self.cluster):
            return self.diagnoses.get(gang)
        if gang not in self._single:
            self._single[gang] = next(iter(self._prospects([gang]).pending), None)
        return self._single[gang]

    @cached_property
    def starting(self) -> set[str]:
        """The waiting gangs that start with nothing else happening."""
        return set(self._all_prospects.placement.admitted)

    @cached_property
    def present(self) -> State:
        """The state after all that happens with no timeout and no work ending."""
        return self._analysis.present(Budget(self._seconds, sys.maxsize))

    @cached_property
    def takers(self) -> dict[str, tuple[int, bool]]:
        """The gangs that get pods or quota now, each with its number of pods and whether it holds quota."""
        old = self._analysis.model.snapshot.gangs
        now = {name: (len(gang.pods), gang.status.holds_quota) for name, gang in self.present.gangs.items()}
        return {n: own for n, own in now.items() if n not in old or own > (len(old[n].pods), old[n].status.holds_quota)}

    def nodes_of(self, gang: str) -> Counter[str]:
        """Return how many pods a gang then has on each node."""
        return Counter(pod.node for pod in self.present.gangs[gang].pods) if gang in self.present.gangs else Counter()

    @cached_property
    def leaks(self) -> set[str]:
        """The gangs that hold quota, and have nothing left to start."""
        return {each.name for each in leaks(Scope(self.source, None, {}))}

    @cached_property
    def backing_off(self) -> set[str]:
        """The gangs whose Job has failed pods to replace. It waits for up to six minutes before it does."""
        members = self.source.collection.members.items()
        owners = ((name, p.workload.source) for name, pods in members for p in pods if p.is_template and p.workload)
        return {n for n, job in owners if job.status.mapping().get("failed") and not job.spec.mapping().get("suspend")}

    @cached_property
    def rejected(self) -> set[str]:
        """The gangs whose pods YuniKorn has seen and rejected."""
        members = self.source.collection.members.items() if self.cluster.system == "yunikorn" else ()
        seen = {name for name, pods in members if any(not p.is_template and is_stored(p.source) for p in pods)}
        names = (seen | self.backing_off) & self.diagnoses.keys() if members else set()
        return {name for name in names if self.diagnoses[name].reason.code is ReasonCode.REJECTED}

    @cached_property
    def _queued(self) -> dict[str, tuple[str, bool]]:
        """The Kueue Workloads without quota, each with its top cohort and whether its queue is StrictFIFO."""
        kueue, waiting = self.cluster.settings.kueue or KueueSettings(), {a.name for a in self.cluster.applications}
        queues = {each.name: (".".join(each.name.split(".")[:2]), each.strict_fifo) for each in kueue.queues}
        own = (each for each in kueue.workloads if each.name in waiting and not each.admission)
        return {each.name: queues[each.queue] for each in own if each.queue in queues}

    @cached_property
    def overtaking(self) -> set[str]:
        """Kueue tries a StrictFIFO queue all the time, and others only a moment after a change."""
        if not any(is_strict for _, is_strict in self._queued.values()):
            return set()
        slow = {root for name, (root, is_strict) in self._queued.items() if not is_strict and name in self.takers}
        return {n for n, (root, is_strict) in self._queued.items() if is_strict and root in slow} - self.takers.keys()

    @cached_property
    def contending(self) -> set[str]:
        """The Workloads that Kueue admits now, if the order in which they get their nodes is open.

        Kueue wakes its queues one by one. Without a topology, the pods of one queue also reach the nodes in any order.
        """
        gangs, kueue = self.cluster.gangs(), self.cluster.settings.kueue
        names = self._queued.keys() & self.takers.keys() if self._queued else set()
        if kueue and all(each.levels for each in kueue.flavors):
            return names if len({gangs[name].definition.queue for name in names}) > 1 else set()
        return names if len(names) > 1 else set()

    @cached_property
    def in_separate_cohorts(self) -> set[str]:
        """The Workloads that Kueue does not retry if one of another cohort takes their topology domain first."""
        flavors = self.cluster.settings.kueue.flavors if self.cluster.settings.kueue else ()
        if not any(each.levels for each in flavors) or len({root for root, _ in self._queued.values()}) < 2:
            return set()
        return {name for name, (_, is_strict) in self._queued.items() if not is_strict}

    @cached_property
    def reserving(self) -> set[str]:
        """The gangs that the scheduler may then serve out of turn."""
        return remedies_of(self.cluster).reserving(self._analysis.model.cluster_of(self.present))

    def fits_wherever(self, gang: str, others: Collection[str]) -> bool:
        """Return whether a gang fits whichever nodes the pods that are placed now take, and those of ``others``."""
        cluster, waiting = self.cluster, {app.name: app for app in self.cluster.applications}
        if (own := waiting.get(gang)) is None or self.victims or own.all_topology:
            return False
        kueue, free = cluster.settings.kueue, cluster.free_by_node()
        if kueue and any(each.levels for each in kueue.flavors):
            return False
        every = [group for name in {*self.takers, *others} if name in waiting for group in waiting[name].task_groups]
        for group in remedies_of(cluster)(Scope(self.source, None, {})).as_placed(own):
            if group.neighbours.has_required_rules:
                return False
            request = {name: amount for name, amount in group.pod_resource.items() if amount > 0}
            usable = [node for node in cluster.nodes if node.admits(group.constraints)]
            slots = sum(max(min(free[e.name].amount(name) // n for name, n in request.items()), 0) for e in usable)
            # Kueue's flavors add tolerations, so there the nodes of other pods are not known.
            groups = [g for g in every if kueue or any(node.admits(g.constraints) for node in usable)]
            # A pod can spoil as many slots as it is larger, in the resource in which it is largest.
            sizes = (max(-(-g.pod_resource.amount(name) // n) for name, n in request.items()) for g in groups)
            if slots < sum(size * g.max_pods for size, g in zip(sizes, groups, strict=True)):
                return False
        return True

    @cached_property
    def victims(self) -> dict[str, str]:
        """The gangs and the single pods that are evicted now, each with its preemptor."""
        evicted = {each.victim: each.preemptor for each in self.present.evictions if each.preemptor}
        pods = (*self.cluster.running, *self.cluster.foreign)
        return {pod.application or pod.name: evicted[pod.name] for pod in pods if pod.name in evicted}

    @cached_property
    def may_evict(self) -> bool:
        """Whether the scheduler can evict any pod, now or later."""
        rules, cluster = self._analysis.rules, self.cluster
        if kueue := cluster.settings.kueue:  # its rules are only about the pods of gangs
            highest = max((s.pod_priority for each in kueue.workloads for s in each.pod_sets), default=0)
            if kueue.preempts or any(pod.priority < highest for pod in (*cluster.running, *cluster.foreign)):
                return True
        return rules is None or rules.evicts()

    def part_with(self, gangs: Collection[str]) -> Part | None:
        """Return the part of the cluster that these gangs can affect, unless that is all of it."""
        return part_of(self._analysis, gangs)

    def doubted(self) -> dict[str, Reason]:
        """Return the pending gangs that a known fault of the scheduler's release may block, with their causes."""
        faults = (Effect.BLOCKS.value, DELETED_PLACEHOLDERS)
        names = (each.gang for each in self._analysis.caveats if each.subject in faults)
        return {name: found.reason for name in names if (found := self.diagnosis(name))}

    def with_doubts(self, changed: Source) -> Source:
        """Return a changed input with the contradictions of this one. No change is known to remove their cause."""
        if not (doubts := self._analysis.contradictions(Budget(self._seconds, sys.maxsize))):
            return changed
        names = self.names_in(Forecast(changed, 0), [each.gang for each in doubts])
        kept = (replace(each, gang=names[each.gang]) for each in doubts if each.gang in names)
        return replace(changed, cluster=replace(changed.cluster, caveats=(*changed.cluster.caveats, *kept)))

    def is_likely(self, gang: str) -> bool:
        """Return whether a gang that waits has started in all sample runs."""
        found = self.diagnosis(gang)
        return found is not None and found.likely is Outlook.WAIT and not found.after_timeouts

    def is_cleared(self, gang: str) -> bool:
        """Return whether counting shows that a gang starts in every order of arrival."""
        analysis = self._analysis
        with contextlib.suppress(Exhausted):
            budget = Budget(self._seconds, sys.maxsize)
            return not analysis.support.against_start(gang) and gang not in analysis.may_wait(budget)
        return False

    def prospect(self, gang: str) -> Prospect:
        """Return what a gang can expect."""
        return prospect_of(self.diagnosis(gang))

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
