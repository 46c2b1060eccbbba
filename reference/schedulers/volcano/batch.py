"""Predict Volcano on a snapshot: run sessions until one changes nothing."""

from collections import Counter
from collections.abc import Hashable, Iterator, Mapping
from dataclasses import replace
from typing import Final

from reference.cluster import Assignment, Caveat, Cluster, Effect, Eviction, EvictionRule, Placement, Reason, ReasonCode
from reference.cluster.features import Feature
from reference.cluster.status import is_whole
from reference.framework.kept import Kept
from reference.framework.neighbourhood import selects
from reference.framework.result import Obstacles
from reference.framework.ties import ALWAYS_SCORED_NODES
from reference.schedulers.limits import refuse_too_many_pods
from reference.schedulers.result import ScheduleResult
from reference.schedulers.volcano.api import PodGroupPhase, TaskStatus
from reference.schedulers.volcano.diagnosis import Diagnosis
from reference.schedulers.volcano.events import Record
from reference.schedulers.volcano.options import Edition, Options, Point
from reference.schedulers.volcano.plugins.proportion import Proportion
from reference.schedulers.volcano.snapshot import Snapshot
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind

SUPPORTED_FEATURES: Final = frozenset(
    {
        Feature.TOPOLOGY,
        Feature.PREFERRED_TOPOLOGY,
        Feature.ELASTIC,
        Feature.MIN_MEMBERS,
        Feature.PRIORITY,
        Feature.SHARES,
        Feature.POD_AFFINITY,
        Feature.SPREAD,
        Feature.DEVICES,
    }
)
"""The cluster features that every edition supports."""

_LOGGED = frozenset({SessionStepKind.COMMIT, SessionStepKind.DISCARD, SessionStepKind.ENQUEUE})


def knows(options: Mapping[str, object]) -> frozenset[Feature]:
    """Return the supported features. The 2019 editions add namespace weights. Raises InputError for a bad option."""
    return (
        SUPPORTED_FEATURES
        if Options.parse(Kept().apply_tie_seed(options)).edition is Edition.CURRENT
        else SUPPORTED_FEATURES | {Feature.NAMESPACE_WEIGHTS}
    )


def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
    """Schedule ``cluster`` under its own Volcano configuration. ``options`` are the fields of ``Options``.

    An evicted pod terminates during the next session and is not recreated. No other pod ends. Raises InputError for a
    bad option and for too many pods.
    """
    result, snapshot = _settle(Kept(), cluster, options)
    if result.placement.pending:
        for plugin in snapshot.scheduler.open_session().plugins.at(Point.ALLOCATABLE):
            if isinstance(plugin, Proportion):
                return replace(result, obstacles=Obstacles(unused_shares=plugin.unused_shares()))
    return result


def resume(kept: Kept, /, cluster: Cluster, **options: object) -> ScheduleResult:
    """Like ``schedule``, with the tables of earlier runs."""
    return _settle(kept, cluster, options)[0]


def _settle(kept: Kept, cluster: Cluster, options: Mapping[str, object]) -> tuple[ScheduleResult, Snapshot]:
    chosen = Options.parse(kept.apply_tie_seed(options))
    refuse_too_many_pods(cluster)
    run = _Run(Snapshot(cluster, chosen, kept))
    ties = run.snapshot.scheduler.ties
    ties.choices, ties.nodes = kept.choices, kept.ties
    run.settle()
    ties.choices, ties.nodes = kept.choices and kept.choices.detached(), None  # reasons come from trials, not runs
    run.snapshot.keep(kept)
    placement = run.placement(kept)
    caveats = tuple(_caveats(cluster, placement)) if run.snapshot.settings else ()
    return ScheduleResult("volcano", placement, tuple(run.log), caveats, run.first_part), run.snapshot


def _caveats(cluster: Cluster, placement: Placement) -> Iterator[Caveat]:
    if placement.evictions:
        text = "Volcano visits pods in random order, so victims can differ"
        yield Caveat("victims", text, effects=Effect.NONE)
    if placement.assignments and len(cluster.nodes) > ALWAYS_SCORED_NODES:
        text = f"above {ALWAYS_SCORED_NODES} nodes Volcano scores only a sample, so it may choose other nodes"
        yield Caveat("percentage-nodes-to-find", text, effects=Effect.NONE)
    # Volcano lists the nodes that have pods with affinity terms only when a session opens.
    pods = [
        (app.name, pod, {*pod.anti_affinity, *(term for _, term in pod.preferred)})
        for app in cluster.applications
        for pod in (group.neighbours for group in app.task_groups)
    ]
    terms = {term for *_, own in pods for term in own}
    for gang in sorted({name for name, pod, own in pods if any(selects(t.selector, pod) for t in terms - own)}):
        text = "Volcano can miss the affinity terms of a pod placed in the same session; gangproof applies them"
        yield Caveat("affinity", text, gang, effects=Effect.NONE)


class _Run:
    def __init__(self, snapshot: Snapshot) -> None:
        self.snapshot, self._scheduler = snapshot, snapshot.scheduler
        self.log: list[SessionStep] = []
        self._evictions: list[Eviction] = []
        self._preempted: dict[str, Reason] = {}
        self._pipelined: dict[str, str] = {}
        self.first_part: ScheduleResult | None = None
        """The sessions before the first one that evicts from a job to which this run has given pods."""

    def settle(self) -> None:
        """Run sessions until the state repeats. A pod is bound and evicted at most once, so this ends."""
        scheduler = self._scheduler
        terminating: tuple[str, ...] = ()
        seen, placed = {self._state()}, Placement((), ())
        may_evict = not {"preempt", "reclaim"}.isdisjoint(scheduler.configuration.actions)
        while True:
            record = scheduler.run_session()
            victims = {scheduler.tasks[task].job.name for task in record.evicted}
            grown = (each.application for each in (*placed.assignments, *placed.partial))
            if self.first_part is None and not victims.isdisjoint(grown):
                self.first_part = ScheduleResult("volcano", placed, tuple(self.log))
            self.log += [step for step in record.steps if step.kind in _LOGGED]
            for task, (preemptor, action) in zip(record.evicted, record.preemptors, strict=True):
                if task in self.snapshot.pods:
                    self._evictions.append(Eviction(self.snapshot.pods[task].name, preemptor, EvictionRule(action)))
                text = f"{action} evicts pods of this job for {preemptor}"
                self._preempted[scheduler.tasks[task].job.name] = Reason(text, ReasonCode.PREEMPTED, holder=preemptor)
            for task in terminating:
                scheduler.delete_task(task)
            if record.bound or record.evicted or terminating:
                seen.clear()
            if may_evict and self.first_part is None and (record.bound or record.evicted):
                placed = self._placed()
            terminating = record.evicted
            self.snapshot.create_pods()
            if (state := self._state()) in seen:
                self._pipelined = self._left_pipelined(record)
                return
            seen.add(state)

    def _placed(self) -> Placement:
        """Return the decisions so far, without the reasons of the pending gangs."""
        groups, jobs = self.snapshot.groups, self._scheduler.jobs
        assignments, partial, admitted = list[Assignment](), list[Assignment](), []
        for app in self.snapshot.cluster.applications:
            if app.name in self.snapshot.refused:
                continue
            job = jobs[app.name]
            new = [(groups[task.name], task.node) for task in job.in_status(TaskStatus.RUNNING) if task.name in groups]
            cells = [Assignment(app.name, *cell, count) for cell, count in Counter(new).items()]
            if job.ready_task_num >= job.min_available and is_whole(app, Counter(group for group, _ in new)):
                admitted.append(app.name)
                assignments += cells
            else:
                partial += cells
        return Placement(
            tuple(sorted(assignments)),
            tuple(sorted(admitted)),
            evictions=tuple(sorted(self._evictions)),
            partial=tuple(sorted(partial)),
        )

    def _left_pipelined(self, record: Record) -> dict[str, str]:
        """Return the jobs that kept resources from allocate without being bound, and the action that pipelined them."""
        actions, kept = self._scheduler.configuration.actions, dict(record.pipelined)
        earlier = actions[: actions.index("allocate") + 1] if "allocate" in actions else ()
        commits = {(step.job, step.action) for step in record.steps if step.kind is SessionStepKind.COMMIT}
        return {
            step.job: step.action
            for step in reversed(record.steps)
            if step.kind is SessionStepKind.LEAVE
            or (step.action in earlier and step.task in kept and (step.job, step.action) in commits)
        }

    def _state(self) -> Hashable:
        tasks = self._scheduler.tasks
        nominated = tuple(tasks[name].nominated for name in self.snapshot.groups if name in tasks)
        return tuple(job.phase for job in self._scheduler.jobs.values()), nominated

    def placement(self, kept: Kept) -> Placement:
        placed, jobs = self._placed(), self._scheduler.jobs
        pending, admitted, waiting = dict(self.snapshot.refused), set(placed.admitted), []
        for app in self.snapshot.cluster.applications:
            if app.name in pending or app.name in admitted:
                continue
            if app.name in self._preempted:
                pending[app.name] = self._preempted[app.name]
            else:
                waiting.append(jobs[app.name])
        # A controller creates no pods for a PodGroup that is not enqueued, so the refusal is the real cause.
        for name, hold in self.snapshot.cluster.on_hold().items():
            held = jobs.get(name) if hold.code is ReasonCode.SHORT_OF_PODS else None
            if held and held.phase is PodGroupPhase.PENDING and held.reason:
                waiting.append(held)

        def explain(_: str) -> dict[str, Reason]:
            diagnosis = Diagnosis(self.snapshot, self._pipelined)
            return {job.name: diagnosis.reason(job) for job in sorted(waiting, key=lambda j: -j.spec.priority)}

        return replace(placed, pending=kept.defer({**pending, **{job.name: None for job in waiting}}, explain))
