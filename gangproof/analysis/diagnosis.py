"""Why the cluster's own scheduler leaves each gang pending, and whether waiting will help.

The outlook comes from running the scheduler again: first after every gang that can run has finished, round by round,
and then with each remaining gang alone. No new gang arrives. Services stay, and so do pods outside the queues, unless
they are batch pods.
"""

# float: seconds only
from __future__ import annotations

import contextlib
import enum
import functools
import time
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gangproof.analysis.jobs import (
    bound_pods,
    can_finish,
    elastic_jobs,
    independent_jobs,
    is_volcano_job,
    labelled_jobs,
    needs_minimum,
    staged_jobs,
)
from reference.cluster import Cluster, GangState, Reason, ReasonCode
from reference.cluster.status import Lifetime
from reference.errors import sample
from reference.framework import PolicyRun, get_policy
from solver_placement.binding import enqueued, with_bound
from solver_placement.explain.edits import (
    if_uncertain_work_stays,
    leaves,
    stays,
    uncertain_work,
    without_foreign,
    without_pods,
)
from solver_placement.explain.minimal import minimal_subset
from solver_placement.reservations import with_reservations


class Outlook(enum.Enum):
    """Whether waiting helps. The values are part of the JSON output."""

    WAIT = "wait"
    """It starts after other gangs finish."""
    STUCK = "stuck"
    """It would start alone, but workloads that cannot finish block it."""
    NEVER = "never"
    """It does not start even as the only gang."""
    EXTERNAL = "external"
    """The scheduler does not consider it until a user or a controller acts, or it needs a node to recover."""
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class Diagnosis:
    """One pending gang. ``advice`` answers "will waiting help?", and ``message`` is the real scheduler's."""

    gang: str
    reason: Reason
    outlook: Outlook
    advice: str
    message: str = ""
    bound: int = 0
    minimum: int = 0


_CONDITIONS: Final = frozenset(
    f"node.kubernetes.io/{name}"
    for name in ("disk-pressure", "memory-pressure", "network-unavailable", "not-ready", "pid-pressure", "unreachable")
)
_KEEPING_PARTS: Final = frozenset({"kubernetes", "volcano"})
"""The policies under which no timeout takes back the bound part of a gang."""
_NEXT_STEP: Final = {
    ReasonCode.GATED: "Only if a controller removes the scheduling gate.",
    ReasonCode.SUSPENDED: "No. The workload must be resumed.",
    ReasonCode.SHORT_OF_PODS: "Only if its controller creates the missing pods.",
    ReasonCode.MISSING_QUEUE: "No. Submit the gang to a leaf queue that exists, or create one.",
    ReasonCode.MISSING_OBJECT: "Only if the missing object is created.",
    ReasonCode.QUOTA: "Only if enough of that quota becomes free.",
}


def diagnose(
    cluster: Cluster,
    policy: str,
    run: PolicyRun | None = None,
    *,
    options: Mapping[str, object] | None = None,
    gangs: Collection[str] | None = None,
    time_limit: float = 10.0,
) -> tuple[Diagnosis, ...]:
    """Diagnose the gangs that ``policy`` leaves pending, or only those among ``gangs``.

    ``run`` is the policy's result on ``cluster``, if the caller has it. Outlooks still open after ``time_limit``
    seconds are UNKNOWN.
    """
    run = run or get_policy(policy).run(cluster, options)
    reasons = {name: Reason.of(why) for name, why in run.placement.pending.items() if gangs is None or name in gangs}
    deadline = time.monotonic() + time_limit
    outlooks = _Forecast(cluster, run, options, deadline).outlooks(reasons)
    hopeful = {name: reasons[name] for name, (outlook, _) in outlooks.items() if outlook is Outlook.WAIT}
    if hopeful and (uncertain := uncertain_work(cluster)):
        otherwise = _Forecast(if_uncertain_work_stays(cluster), run, options, deadline).outlooks(hopeful)
        for name in hopeful:
            if name not in otherwise or otherwise[name][0] is not Outlook.WAIT:
                others = sample([each for each in uncertain if each != name] or uncertain)
                outlooks[name] = Outlook.UNKNOWN, f"Only if work ends that may also keep its resources: {others}."
    statuses, bound = cluster.gangs(), bound_pods(cluster)
    late = Outlook.UNKNOWN, "Unknown: the time limit was reached."
    return tuple(
        Diagnosis(name, why, *outlooks.get(name, late), statuses[name].message, bound[name], statuses[name].minimum)
        for name, why in reasons.items()
    )


def exceeds_limit(hold: Reason) -> bool:
    """Return whether the hold is for a limit that the gang would exceed even on its own."""
    return "limit" in hold.details and int(hold.details["needed"]) > int(hold.details["limit"])


def unhealthy_nodes(cluster: Cluster) -> list[str]:
    """Return the nodes with a taint that Kubernetes removes when the node recovers."""
    return [node.name for node in cluster.nodes if any(taint.key in _CONDITIONS for taint in node.taints)]


def only_gangs(cluster: Cluster, names: Collection[str], pods: Collection[str] = ()) -> Cluster:
    """Return the cluster after all other work that can finish has finished, except for ``pods``."""
    settings, present = cluster.settings, {*names, *(pod.application for pod in cluster.running if stays(pod))}
    if settings.kueue:
        workloads = tuple(each for each in settings.kueue.workloads if each.name in present)
        settings = replace(settings, kueue=replace(settings.kueue, workloads=workloads))
    return replace(
        without_foreign(cluster, {pod.name for pod in cluster.foreign if leaves(pod) and pod.name not in pods}),
        applications=tuple(app for app in cluster.applications if app.name in names),
        statuses=tuple(each for each in cluster.statuses if each.name in present),
        running=tuple(
            p
            for p in cluster.running
            if stays(p) or p.name in pods or (p.application in names and not p.is_terminating)
        ),
        settings=settings,
    )


def _next_step(hold: Reason) -> str:
    if exceeds_limit(hold):
        return "No. The workload or its limit must be changed."
    if "until" in hold.details:
        return "It may. The workload is requeued automatically at that time."
    return _NEXT_STEP.get(hold.code, "No. The workload or its queue must be changed.")


class _OutOfTime(Exception):
    pass


@dataclass(frozen=True, slots=True)
class _Round:
    """One run of the scheduler, with the gangs that it starts and those that still wait."""

    cluster: Cluster
    run: PolicyRun
    started: frozenset[str]
    left: frozenset[str]


class _Forecast:
    def __init__(self, cluster: Cluster, run: PolicyRun, options: Mapping[str, object] | None, deadline: float) -> None:
        self._independent = independent_jobs(cluster)
        self._cluster = _with_succeeded(cluster, self._independent)
        self._first, self._options, self._deadline = run, options, deadline
        self._holds = cluster.on_hold()
        labelled, pods = labelled_jobs(cluster), cluster.pods_by_gang()
        self._may_shrink = elastic_jobs(cluster)
        self._unsure = {name for job in labelled for name in job.waiting} | self._may_shrink
        self._unfinished = [(job.bound, job.late) for job in staged_jobs(cluster) if job.bound]
        """Pairs of pods and gangs. The pods cannot finish while all those gangs wait."""
        self._unsure.difference_update(*(names for _, names in self._unfinished))
        self._unfinished += [({pod.name for pod in job.bound}, {name}) for job in labelled for name in job.waiting]
        bound, gangs = bound_pods(cluster), cluster.gangs()
        left = {app.name: app for app in cluster.applications}
        self._elastic = {
            name
            for name, gang in gangs.items()
            if gang.state is GangState.PARTLY_PLACED
            and (
                bound[name] + gang.succeeded >= gang.minimum
                or (name in left and can_finish(left[name], pods.get(name, ())))
            )
        }.difference(*(names for _, names in self._unfinished))
        """Gangs that have their minimum. They finish even if their other pods never start."""
        self._gated = frozenset(
            name
            for name, hold in self._holds.items()
            if hold.code is ReasonCode.GATED and gangs[name].lifetime is not Lifetime.SERVICE
        )
        """Gated gangs that would finish, and so release any quota that they hold."""
        self._broken = frozenset(
            n for n, hold in self._holds.items() if hold.code is ReasonCode.SHORT_OF_PODS and bound[n]
        )
        """Gangs that run without some of their pods, and may end all the same."""
        self._evicted: set[str] = set()
        self._started_without: dict[frozenset[str], set[str]] = {}

    def outlooks(self, reasons: Mapping[str, Reason]) -> dict[str, tuple[Outlook, str]]:
        """Return the outlook and advice of each gang that is decided before the deadline."""
        found: dict[str, tuple[Outlook, str]] = {}
        for name, reason in reasons.items():
            if reason.code is ReasonCode.UNSUPPORTED:
                found[name] = Outlook.UNKNOWN, "Unknown: gangproof does not model this gang."
            elif reason == self._holds.get(name):
                found[name] = Outlook.EXTERNAL, _next_step(reason)
        pending = frozenset(self._first.placement.pending)
        first = last = _Round(self._cluster, self._first, frozenset(), pending - self._evict(pending, self._first))
        rounds = self._rounds(last)
        with contextlib.suppress(_OutOfTime):
            while len(found) < len(reasons) and (following := next(rounds, None)):
                last = following
                for name in last.started & reasons.keys():
                    if name in self._independent:
                        found[name] = Outlook.WAIT, "Yes. Its pods start one by one as running pods finish."
                    elif reasons[name].code is ReasonCode.PLACEHOLDER_TIMEOUT:
                        found[name] = Outlook.WAIT, "Only if other gangs finish before its placeholders time out."
                    else:
                        found[name] = Outlook.WAIT, "Yes. It starts after other gangs finish."
            lucky = self._started_without_victims(first) if len(found) < len(reasons) else set()
            for name, reason in reasons.items():
                if name not in found:
                    found[name] = self._lasting_outlook(name, reason, last)
                    if name in lucky and found[name][0] in (Outlook.NEVER, Outlook.STUCK):
                        found[name] = Outlook.UNKNOWN, "Only if it gets the room of evicted pods before they return."
        return found

    def _started_without_victims(self, first: _Round) -> set[str]:
        """Return the gangs that start if the service pods that the first run evicts are not recreated."""
        evicted = {each.victim for each in first.run.placement.evictions}
        victims = {p.name for p in (*first.cluster.running, *first.cluster.foreign) if p.name in evicted and stays(p)}
        rounds = self._rounds(replace(first, cluster=without_pods(first.cluster, victims))) if victims else ()
        return {name for each in rounds for name in each.started}

    def _rounds(self, start: _Round) -> Iterator[_Round]:
        """Let the running gangs finish and schedule again, until no gang starts."""
        cluster, run, left, first = start.cluster, start.run, start.left, self._first.placement.pending
        while True:
            kept = {pod for pods, names in self._unfinished if names <= left for pod in pods}
            cluster = only_gangs(_after(cluster, run), left, kept)
            run = self._run(cluster)
            started = frozenset(n for n in left if first[n] != self._holds.get(n) and self._starts(n, run))
            finished = (started | self._evict(left - started, run)) or left & self._elastic
            left -= finished
            yield _Round(cluster, run, started, left)
            if not finished:
                return

    def _evict(self, names: frozenset[str], run: PolicyRun) -> set[str]:
        """Return the waiting gangs that lose their pods. They release what they held, and the pods do not return."""
        evicted = {name for name in names if _is_preempted(run.placement.pending.get(name, ""))}
        self._evicted |= evicted
        return evicted

    def _lasting_outlook(self, name: str, reason: Reason, last: _Round) -> tuple[Outlook, str]:
        """Return the outlook of a gang that starts in no round."""
        unsure = Outlook.UNKNOWN, "Only if a job that has some of its pods can finish without the rest."
        kept = {pod for pods, names in self._unfinished if name in names for pod in pods}
        own = only_gangs(self._cluster, {name}, kept)
        alone = self._run(own)
        if not self._starts(name, alone) and not _is_preempted(alone.placement.pending[name]):
            if sick := self._awaited_nodes(name, own):
                return Outlook.EXTERNAL, f"Only if nodes recover: {sample(sick)}."
            if name in self._unsure and (kept or name in self._may_shrink):
                return unsure
            if name in self._elastic and is_volcano_job(own.applications[0]):
                if self._starts(name, self._run(_with_succeeded(own, {name}))):
                    return Outlook.UNKNOWN, "Only if some of its own running pods finish first."
            subject = "Its remaining pods stay" if name in self._elastic else "It stays"
            text = f"No. {subject} pending on the current nodes even after all other gangs have finished"
            return Outlook.NEVER, _with_cause(text, alone.placement.pending[name], reason)
        if name in self._evicted and name not in last.left:
            return Outlook.EXTERNAL, "Only if its controller creates the evicted pods again."
        if name in self._elastic:
            return Outlook.WAIT, "Yes. It has its minimum, and can grow when other gangs are gone."
        if advice := self._awaited_gates(name, last):
            return Outlook.EXTERNAL, advice
        if name in self._unsure or self._starts_without(name, self._broken & last.left, last):
            return unsure
        text = "No. It would start alone, but workloads that cannot finish block it"
        return Outlook.STUCK, _with_cause(text, last.run.placement.pending[name], reason)

    def _awaited_nodes(self, name: str, cluster: Cluster) -> list[str]:
        """Return the unhealthy nodes, if the gang would start after they recover."""
        if not (sick := unhealthy_nodes(cluster)):
            return []
        nodes = (replace(n, taints=tuple(t for t in n.taints if t.key not in _CONDITIONS)) for n in cluster.nodes)
        return sick if self._starts(name, self._run(replace(cluster, nodes=tuple(nodes)))) else []

    def _awaited_gates(self, name: str, last: _Round) -> str:
        """Return advice that names the gated gangs whose quota the gang needs, or "" if they do not block it."""
        starts_without = functools.partial(self._starts_without, name, last=last)
        gated = (self._gated & last.left) - {name}
        if not starts_without(gated):
            return ""
        try:
            enough = minimal_subset(gated, starts_without)
            if any(starts_without(gated - {each}) for each in sorted(enough)):
                return f"Only after a controller lets gated gangs start, for example {sample(sorted(enough))}."
        except _OutOfTime:
            return "Only after a controller lets gated gangs start."
        return f"Only after a controller lets {sample(sorted(enough))} start."

    def _starts_without(self, name: str, gone: frozenset[str], last: _Round) -> bool:
        if gone and gone not in self._started_without:
            rounds = self._rounds(replace(last, left=last.left - gone))
            self._started_without[gone] = {started for each in rounds for started in each.started}
        return name in self._started_without.get(gone, ())

    def _starts(self, name: str, run: PolicyRun) -> bool:
        """A gang whose pods are created only after admission counts as started once only its hold is left."""
        if name in self._independent and any(each.application == name for each in run.placement.partial):
            return True
        return run.placement.pending.get(name) in (None, self._holds.get(name))

    def _run(self, cluster: Cluster) -> PolicyRun:
        if time.monotonic() >= self._deadline:
            raise _OutOfTime
        return get_policy(self._first.policy).run(cluster, self._options)


def _with_succeeded(cluster: Cluster, names: Collection[str]) -> Cluster:
    """Let the bound pods of these gangs succeed."""
    if not names:
        return cluster
    bound = bound_pods(cluster)
    statuses = (replace(g, succeeded=g.succeeded + bound[g.name]) if g.name in names else g for g in cluster.statuses)
    running = tuple(pod for pod in cluster.running if pod.application not in names)
    return replace(cluster, running=running, statuses=tuple(statuses))


def _is_preempted(why: str) -> bool:
    return Reason.of(why).code is ReasonCode.PREEMPTED


def _after(cluster: Cluster, run: PolicyRun) -> Cluster:
    """Apply what outlasts the run: enqueued PodGroups, started services, and parts of gangs that wait for the rest."""
    gangs, placement = cluster.gangs(), run.placement
    names = {name for name in placement.admitted if gangs[name].lifetime is Lifetime.SERVICE}
    if run.policy in _KEEPING_PARTS:
        names |= {each.application for each in placement.partial if needs_minimum(gangs[each.application])}
    cluster = without_pods(cluster, {each.victim for each in placement.evictions if each.preemptor in names})
    cluster = with_reservations(cluster, (each for each in placement.flavors if each.application in names), ())
    cells = (each for each in (*placement.assignments, *placement.partial) if each.application in names)
    after, old = with_bound(cluster, cells, enqueued(run.log)), len(cluster.running)
    new = (replace(pod, application=gangs[pod.application].definition.counts_as) for pod in after.running[old:])
    return replace(after, running=(*cluster.running, *new))


def _with_cause(text: str, lasting: str, present: str) -> str:
    return f"{text}." if lasting == present else f"{text}: {lasting}."
