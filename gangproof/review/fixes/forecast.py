"""What the analysis says about one version of a cluster. Each answer is computed on first use."""

# float: seconds only
import contextlib
import enum
import pkgutil
import sys
from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from functools import cached_property
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook, Prospects, prospects
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.work import identity
from gangproof.analysis.first_idle import starts_in
from gangproof.analysis.inquiry import investigate
from gangproof.analysis.outlooks.diagnoses import Outlooks
from gangproof.analysis.profiles.registry import default_policy, profile_of
from gangproof.analysis.verification import Question, Result, Verdict, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.runs import DefaultRuns, cause_of
from gangproof.review.fixes.parts import ClusterPart, part_of
from gangproof.review.fixes.results import PendingPods
from gangproof.review.fixes.rollout import Rollout
from gangproof.systems.remedies.base import Remedies
from gangproof.systems.remedies.deletions import leaks
from gangproof.systems.remedies.scope import Scope, is_small
from gangproof.systems.remedies.setting import SettingChange
from reference.cluster import Cluster, Reason, ReasonCode
from reference.cluster.reasons import CaveatCode
from reference.dynamics import Event, Gang, Model, State
from reference.manifests.core.objects import is_stored

_ROLLOUT_EFFORTS: Final = 4
"""The search through the steps of a fix gets this multiple of ``Analysis.effort`` in cycles."""
_MIN_CYCLES: Final = 24
"""It gets at least this many, even in the largest cluster."""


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
    if diagnosis.outlook is Outlook.WAIT and not (diagnosis.after_timeouts or diagnosis.risk):
        return Prospect.WAITS
    return Prospect.UNSURE if diagnosis.outlook is Outlook.UNKNOWN else Prospect.BLOCKED


def as_changed(cluster: Cluster) -> Cluster:
    """Forget how long the gangs have waited. That is evidence about the cluster as it was: see ``with_doubts``."""
    statuses = tuple(replace(each, message="") if each.message else each for each in cluster.statuses)
    return replace(cluster, taken_at=None, statuses=statuses)


def after_changes(source: Source, edited: Cluster, changes: Iterable[SettingChange]) -> Cluster:
    """Return the ``edited`` cluster ``as_changed``, with what the scheduler has decided for good in ``source``."""
    restarted = {work.gang for change in changes for work in change.resubmits}
    return remedies_of(source.cluster).remembering(source, as_changed(edited), restarted)


def remedies_of(cluster: Cluster) -> type[Remedies]:
    """Return the remedies of a cluster's system."""
    location = profile_of(cluster.system or "yunikorn").remedies
    found: type[Remedies] = pkgutil.resolve_name(location) if location else Remedies
    return found


def _after_rollout(analysis: Analysis, rollout: Rollout, seconds: float) -> None:
    """Let a new analysis begin in every state in which a change can land. Its proofs know only the final rules."""
    analysis.model.other_starts = rollout.landings
    try:
        with _rollout_budget(analysis, seconds).charged():
            analysis.proofs.has_known_races &= rollout.stays_within_last_rules()
            analysis.contention.admits_in_order = not analysis.model.scheduler.has_admission or rollout.keeps_order()
    except Exhausted:
        analysis.proofs.has_known_races = False


def _size(gang: Gang) -> int:
    return sum(group.max_pods for group in gang.definition.task_groups)


def _rollout_budget(analysis: Analysis, seconds: float) -> Budget:
    return Budget(seconds, max(analysis.effort * _ROLLOUT_EFFORTS, _MIN_CYCLES))


class Forecast:
    """The verdicts and outlooks of ``source``. ``seconds`` limits each search.

    ``known`` are its verdicts and ``pending`` all its diagnoses, if the caller has them. If ``source`` is the result of
    a fix, ``rollout`` gives the way to its model, and the answers hold wherever the last step lands.
    """

    def __init__(
        self,
        source: Source,
        seconds: float,
        known: Iterable[Result] = (),
        pending: Iterable[Diagnosis] | None = None,
        rollout: Callable[[Model], Rollout] | None = None,
        *,
        is_trial: bool = False,
    ) -> None:
        self.source, self.cluster, self._seconds = source, source.cluster, seconds
        self._rollout, self._is_trial = rollout, is_trial
        self._results = {each.question: each for each in known}
        self._pending = None if pending is None else tuple(pending)
        self._single: dict[str, Diagnosis | None] = {}
        self._reviewed: set[Question] = set()
        self.timed_out: set[Question | str] = set()
        """The questions and the gangs whose search the time limit stopped."""

    @cached_property
    def analysis(self) -> Analysis:
        """What the answers share."""
        analysis = Analysis(self.cluster, default_policy(self.cluster))
        if self._is_trial:
            analysis.sample_runs = 1  # there are many trials, and more samples would verify none
        if self._rollout:
            _after_rollout(analysis, self._rollout(analysis.model), self._seconds)
        return analysis

    def result(self, question: Question) -> Result:
        """Return the verdict of one question."""
        if question not in self._results:
            self.search(question, self._seconds)
        return self._results[question]

    def search(self, question: Question, seconds: float) -> None:
        """Begin the search for one verdict, or resume it where its time ran out."""
        analysis = self.analysis if self.cluster.system else None
        if (kueue := self.cluster.settings.kueue) and any(each.levels for each in kueue.flavors):
            _ = self.present  # its caveats need the first cycle, which would otherwise run twice
        found = verify(self.cluster, questions=(question,), time_limit=seconds, analysis=analysis)
        self.timed_out = self.timed_out - {question} | {*found.timed_out}
        self._results[question] = found[question]
        self._reviewed.discard(question)

    def review_again(self, questions: Collection[Question]) -> None:
        """Answer the undecided questions as a plain review of the changed input would, and keep any worse answer.

        A trial takes fewer sample runs than a review, and its rollout rules out some shortcuts. So it can miss a
        violation that the user would see right after applying the fix.
        """
        unproved = [
            question
            for question in questions
            if question not in self._reviewed and self.result(question).verdict is Verdict.UNKNOWN
        ]
        if not unproved:
            return
        self._reviewed.update(unproved)
        review = verify(self.cluster, questions=unproved, time_limit=self._seconds)
        for result in review.results:
            question = result.question
            if result.verdict is Verdict.VIOLATED:
                self._results[question] = result
            elif question in review.timed_out and result.verdict is not Verdict.HOLDS:
                # The user's review has more time, and may still find a violation.
                self._results[question] = replace(self._results[question], likely=None)
                self.timed_out.add(question)

    def _prospects(self, gangs: Collection[str] | None) -> Prospects:
        analysis = self.analysis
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

    def pending_now(self, gang: str) -> Diagnosis | None:
        """Return why a gang does not start now, but not its outlook. None if it starts in the likeliest order."""
        first = self.analysis.model.snapshot.gangs.get(gang)
        if first is None or not first.lacks_pods or starts_in(self.analysis.model, self.present, gang):
            return None
        return Outlooks(self.analysis, self._seconds).without_outlook(gang)

    @cached_property
    def starting(self) -> set[str]:
        """The waiting gangs that start with nothing else happening."""
        return set(self._all_prospects.placement.admitted)

    @cached_property
    def present(self) -> State:
        """The state after all that happens with no timeout and no work ending."""
        return self.analysis.present()

    def rivals(self, gang: str) -> set[str] | None:
        """Return the gangs that can get the room first which ``gang`` gets now. None if not all orders were tried."""
        analysis = self.analysis
        if analysis.contention.is_uncontended(gang):
            return set()
        is_complete = self._has_all_openings
        if (end := analysis.first_idle.overtaken([gang]).get(gang)) is None:
            return set() if is_complete else None
        served = {name for step in end.steps if step.event in (Event.BIND, Event.ENQUEUE) for name in step.gangs}
        return served - {gang} or {gang}

    def openings(self) -> tuple[list[State], bool]:
        """Return the outcomes of what the scheduler does before any work ends, and whether these are all."""
        is_complete = self._has_all_openings
        return [self.present, *self.analysis.first_idle.ends], is_complete

    @cached_property
    def _has_all_openings(self) -> bool:
        try:
            return self.analysis.first_idle.is_complete(Budget(self._seconds, sys.maxsize))
        except Exhausted:
            return False

    @property
    def orders_before_any_end(self) -> int:
        """How many outcomes are known of what the scheduler does before any work ends."""
        return max(len(self.analysis.first_idle.ends), 1)

    @cached_property
    def leaks(self) -> set[str]:
        """The gangs that hold quota, and have nothing left to start."""
        return {each.name for each in leaks(Scope(self.source, None, {}))}

    @cached_property
    def backing_off(self) -> set[str]:
        """The gangs whose Job has failed pods to replace. It waits for up to six minutes before it does."""
        members = self.source.collection.derived.members.items()
        owners = ((name, p.workload.source) for name, pods in members for p in pods if p.is_template and p.workload)
        return {n for n, job in owners if job.status.mapping().get("failed") and not job.spec.mapping().get("suspend")}

    @cached_property
    def rejected(self) -> set[str]:
        """The gangs whose pods YuniKorn has seen and rejected."""
        members = self.source.collection.derived.members.items() if self.cluster.system == "yunikorn" else ()
        seen = {name for name, pods in members if any(not p.is_template and is_stored(p.source) for p in pods)}
        names = (seen | self.backing_off) & self.diagnoses.keys() if members else set()
        return {name for name in names if self.diagnoses[name].reason.code is ReasonCode.REJECTED}

    @cached_property
    def victims(self) -> set[str]:
        """The gangs and the single pods that are evicted now."""
        return self.victims_in([self.present])

    def victims_in(self, states: Collection[State]) -> set[str]:
        """Return the gangs and the single pods of this cluster that have been evicted in any of the states."""
        pods = {each.victim for state in states for each in state.evictions if each.preemptor}
        steps = (step for state in states if state.evictions for step in state.steps if step.event is Event.EVICT)
        hit = {name for step in steps if step.nodes for name in step.gangs}  # their pods may be newer than the snapshot
        return self._owners(pods) | hit.intersection(self.cluster.gangs())

    def _owners(self, pods: Collection[str]) -> set[str]:
        every = (*self.cluster.running, *self.cluster.foreign) if pods else ()
        return {pod.application or pod.name for pod in every if pod.name in pods}

    @cached_property
    def landings(self) -> tuple[list[State], bool]:
        """The states in which the last step of a fix can land, and whether these are all."""
        found: list[State] = []
        try:
            with _rollout_budget(self.analysis, self._seconds).charged():
                for each in self.analysis.model.other_starts():
                    found.append(each)
        except Exhausted:
            return found, False
        return found, True

    def victims_in_any_order(self) -> tuple[set[str], set[str]]:
        """Return the work that is evicted in some order before any work ends, and other work that may be."""
        if not (self.may_evict and self.cluster.applications):
            return self.victims, set()
        unproved = set() if self._has_all_openings else self._owners(self.analysis.at_risk.pods)
        found = self.victims | self.victims_in(self.analysis.first_idle.ends)
        return found, unproved - found

    @cached_property
    def may_evict(self) -> bool:
        """Whether the scheduler can evict any pod, now or later."""
        rules, cluster = self.analysis.proofs.rules, self.cluster
        if kueue := cluster.settings.kueue:  # its rules are only about the pods of gangs
            highest = max((s.pod_priority for each in kueue.workloads for s in each.pod_sets), default=0)
            if kueue.preempts or any(pod.priority < highest for pod in (*cluster.running, *cluster.foreign)):
                return True
        return rules is None or rules.evicts()

    def part_with(self, gangs: Collection[str]) -> ClusterPart | None:
        """Return the part of the cluster that these gangs can affect, unless that is all of it."""
        return part_of(self.analysis, gangs)

    def doubted(self) -> dict[str, Reason]:
        """Return the pending gangs that a known fault of the scheduler's release may block, with their causes."""
        faults = (CaveatCode.RELEASE_BLOCKS, CaveatCode.DELETED_PLACEHOLDERS)
        names = (each.gang for each in self.analysis.caveats if each.code in faults)
        return {name: found.cause for name in names if (found := self.diagnosis(name))}

    def with_doubts(self, changed: Source) -> Source:
        """Return a changed input with the contradictions of this one. No change is known to remove their cause."""
        if not (doubts := self.analysis.contradictions(Budget(self._seconds, sys.maxsize))):
            return changed
        names = self.names_in(Forecast(changed, 0), [each.gang for each in doubts])
        kept = (replace(each, gang=names[each.gang]) for each in doubts if each.gang in names)
        return replace(changed, cluster=replace(changed.cluster, caveats=(*changed.cluster.caveats, *kept)))

    def likely_orders(self, gang: str) -> int:
        """Return how many orders were tried for a gang that has started in them all, but is not proved to start."""
        found = self.diagnosis(gang)
        if found is None or found.after_timeouts or found.risk:
            return 0
        return found.orders_tried if found.likely is Outlook.WAIT else 0

    def may_starve(self, gangs: Collection[str]) -> bool:
        """Return whether a run is known in which one of the gangs never starts. A verdict names only some of those."""
        result, runs = self.result(Question.NEVER_STARTS), self.analysis.starts_in_any_order
        if result.verdict is Verdict.VIOLATED and set(result.gangs).isdisjoint(gangs):
            runs.ask([name for name in self.analysis.waiting() if name in gangs])
            investigate([runs], Budget(self._seconds, sys.maxsize), lambda: not runs.bad.keys().isdisjoint(gangs))
            return not runs.bad.keys().isdisjoint(gangs)
        return result.verdict is Verdict.VIOLATED

    def starts_first(self, gang: str) -> bool:
        """Return whether a gang has started before any work ended, in each order that was tried."""
        return starts_in(self.analysis.model, self.present, gang) and not self.rivals(gang)

    def pods_left(self, name: str) -> tuple[PendingPods, Reason] | None:
        """Return the waiting pods that stay pending when a gang starts, with the cause.

        A gang that does not start at once is judged after the other batch work has ended.
        """
        model = self.analysis.model
        if (first := model.snapshot.gangs.get(name)) is None:
            return None
        waiting, size = sum(first.waiting.values()) + sum(first.uncreated.values()), _size(first)
        is_atomic = first.definition.is_gang and first.status.minimum >= size and not self.cluster.settings.kueue
        if not waiting or is_atomic:
            return None
        state = self.present
        if name in state.gangs and self.prospect(name) is not Prospect.RUNS:
            with contextlib.suppress(Exhausted):
                state = DefaultRuns(model, Budget(self._seconds, sys.maxsize)).alone(state, first.workload)
        if (gang := state.gangs.get(name)) is None:
            return None
        left = sum(gang.waiting.values()) + max(size - _size(gang), 0)  # Kueue can admit a part of a Job
        if not model.workloads[gang.workload].has_stages:
            left += sum(gang.uncreated.values())
        return (PendingPods(name, min(left, waiting), waiting), cause_of(state, name)) if left else None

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
