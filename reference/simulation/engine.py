"""Runs a workload on a cluster and a scheduler, on a virtual clock.

At each instant all due events are applied, and the scheduler cycles until nothing changes. Scheduling takes no time. A
gang's work starts when its minimum is bound. If it loses a pod, it is resubmitted or follows its controller.
"""

from collections import deque
from collections.abc import Callable, Collection, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace

from gangproof.runtime.owners import owner_of
from reference.cluster import Application, Cluster, Node, Resources
from reference.cluster.features import RULES, Feature, gang_features, refuse
from reference.errors import InputError
from reference.framework.seeded_ties import DrawsTies, SeededTies
from reference.parsing.memory import collector_paused
from reference.schedulers.limits import MAX_PODS
from reference.schedulers.packing.heuristic import HeuristicScheduler
from reference.simulation.autoscaler import Autoscaler
from reference.simulation.clock import Event, Rank
from reference.simulation.gangs import Gangs, OfAttempt
from reference.simulation.jobs import JobState, TrackedJob
from reference.simulation.log import Entry
from reference.simulation.metrics import Metrics
from reference.simulation.scheduler import (
    FollowsControllers,
    KnowsFeatures,
    OnlineScheduler,
    SchedulerError,
    SeesEstimates,
)
from reference.simulation.settings import Settings
from reference.simulation.summary import summarise
from reference.simulation.workload import NodeChange, Workload

_MAX_CYCLES = 1_000_000
"""A scheduler that does not reach a stable state at one instant is stopped here."""


@dataclass(frozen=True, slots=True)
class Run:
    """The result of a run: the metrics, the jobs in file order, and the log."""

    policy: str
    metrics: Metrics
    jobs: tuple[TrackedJob, ...]
    log: Sequence[Entry]
    nodes: tuple[Node, ...] = ()
    """The nodes that are there at the end."""


def simulate(
    cluster: Cluster,
    workload: Workload,
    scheduler: OnlineScheduler,
    settings: Settings | None = None,
    autoscaler: Autoscaler | None = None,
    *,
    withheld: Collection[str] = (),
    ties: SeededTies | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> Run:
    """Run ``workload`` until every job has ended or nothing more can happen. ``scheduler`` must be new.

    The cluster's own applications are not submitted, and its running pods never end. The jobs in ``withheld`` arrive
    and wait forever, unseen by the scheduler. Without ``ties``, every tie goes to the first name. ``progress`` gets the
    number of ended jobs and of all jobs, after each instant. Raises InputError for an invalid workload or an
    unsupported rule, and SchedulerError if the scheduler breaks the protocol.
    """
    check_workload(cluster, workload, scheduler)
    if isinstance(scheduler, FollowsControllers):
        workload = replace(workload, jobs=tuple(map(scheduler.follow_controller, workload.jobs)))
    settings = settings or Settings()
    if ties is not None and isinstance(scheduler, DrawsTies):
        scheduler.draw_ties(ties)
    # A user's subclass may rely on one change and one call for each pod.
    if isinstance(scheduler, HeuristicScheduler) and owner_of(type(scheduler)).is_shipped:
        have_own_fates = workload.pod_failures or settings.pod_mtbf_ms or any(j.has_controller for j in workload.jobs)
        scheduler.binds_together = not have_own_fates
    # A heuristic makes no reference cycles, and collections would scan all jobs again and again.
    with collector_paused() if isinstance(scheduler, HeuristicScheduler) and not autoscaler else nullcontext():
        simulation = _Simulation(cluster, workload, scheduler, settings, autoscaler)
        for name in withheld:
            simulation.jobs[name].is_withheld = True
        run = simulation.run(ties, progress)
    if run.metrics.waiting and autoscaler is None and not workload.node_changes:
        capacities = {node.capacity for node in cluster.nodes}
        offered = {name for each in capacities for name in each}
        for job in (each for each in run.jobs if each.started is None):
            job.is_oversized = is_oversized(job.job.application, capacities, offered)
    return run


def is_oversized(app: Application, capacities: Collection[Resources], offered: set[str]) -> bool:
    """Return whether ``app`` needs a pod that asks only for ``offered`` resources, but exceeds all ``capacities``."""
    requests = (group.min_resource for group in app.task_groups if group.min_member)
    return any(offered.issuperset(each) and not any(map(each.fits_in, capacities)) for each in requests)


def check_workload(cluster: Cluster, workload: Workload, scheduler: OnlineScheduler) -> None:
    """Raise InputError if ``scheduler`` cannot run ``workload``."""
    gangs = workload.gangs()
    _refuse_features(cluster, workload, gangs, scheduler)
    for problem in workload.problems(cluster):
        raise InputError(problem.text, problem.EXPECTED, where=f"trace: {problem.where}")
    for app in gangs:
        if (pods := sum(group.max_pods for group in app.task_groups)) > MAX_PODS:
            raise InputError(f"{pods:,} pods", f"at most {MAX_PODS:,} in a gang", where=f"job {app.name!r}")


def _refuse_features(
    cluster: Cluster, workload: Workload, gangs: Sequence[Application], scheduler: OnlineScheduler
) -> None:
    """Raise InputError for the first rule that the scheduler does not support."""
    # The engine cannot tell when a gang of composite groups is complete.
    known = scheduler.knows - {Feature.COMPOSITE} if isinstance(scheduler, KnowsFeatures) else frozenset()
    who = f"the simulation of {scheduler.name}"
    refuse(replace(cluster, applications=()), known, who)
    # The scheduler has the workloads of a snapshot already. Their jobs only say which pods the work needs.
    used = {feature for app in gangs for feature in gang_features(app)} & (RULES - known)
    for number, job in enumerate(job for job in workload.jobs if used and not job.has_controller):
        if unknown := sorted(f.value for f in set(gang_features(job.application)) & (RULES - known)):
            expected = f"only features that {who} supports; see reference/simulation/README.md"
            raise InputError(", ".join(unknown), expected, where=f"trace: jobs[{number}].application")


class _Simulation(Gangs):
    """The main loop, and the events of nodes."""

    def __init__(
        self,
        cluster: Cluster,
        workload: Workload,
        scheduler: OnlineScheduler,
        settings: Settings,
        autoscaler: Autoscaler | None,
    ) -> None:
        super().__init__(cluster, workload, scheduler, settings, autoscaler)
        self._reserves_by_estimates = (
            isinstance(scheduler, SeesEstimates) and scheduler.sees_estimates and scheduler.reserves
        )
        self._last_early_end = -1
        free = cluster.free_by_node()
        self.own = {node.name: (node, free[node.name]) for node in cluster.nodes}
        for node in cluster.nodes:
            self._add_node(node, settings.node_type(node))
        self._coming = deque(sorted(self.jobs.values(), key=lambda each: each.job.arrival))
        """Arrivals are in order already, so they need not pass through the queue of events."""
        for change in workload.node_changes:
            rank = Rank.NODE_COMES if change.node else Rank.NODE_GOES
            self.queue.put(Event(change.time, rank, change.name, change))
        for failure in workload.pod_failures:
            self.queue.put(Event(failure.time, Rank.POD_FAILS, failure.job, failure))

    # --- the clock ---

    def run(self, ties: SeededTies | None, progress: Callable[[int, int], None] | None) -> Run:
        self._cycle()
        while self.left and (now := self._next_time()) is not None:
            self.now = now
            if ties is not None:
                ties.set_clock(now)
            while (event := self.queue.take(now)) is not None:
                if event.rank > Rank.SUBMIT:
                    self._arrive()
                self._handle(event)
            self._arrive()
            self._cycle()
            if progress:
                progress(len(self.jobs) - self.left, len(self.jobs))
        jobs = tuple(self.jobs.values())
        metrics = summarise(jobs, self.meter, (self.start, max(self.now, self.start)))
        return Run(self.scheduler.name, metrics, jobs, self.log, tuple(self.nodes.values()))

    def _arrive(self) -> None:
        while self._coming and self._coming[0].job.arrival <= self.now:
            self._submit(self._coming.popleft())

    def _next_time(self) -> int | None:
        """Return the next event time, or None if only background events remain and the patience has run out."""
        timer, event = self.scheduler.next_timer(), self.queue.next_time()
        if self._coming and (timer is None or self._coming[0].job.arrival < timer):
            timer = self._coming[0].job.arrival
        if timer is not None:
            return max(timer if event is None or timer < event else event, self.now)
        if event is None or (not self.queue.foreground and event > self.progress + self.settings.patience_ms):
            return None
        return max(event, self.now)

    def _handle(self, event: Event) -> None:
        subject, detail = event.subject, event.detail
        match event.rank:
            case Rank.GROUP_ENDS:
                job = self.jobs[str(subject)]
                if isinstance(detail, OfAttempt) and job.state is JobState.RUNNING and job.epoch == detail.attempt:
                    self._before_end(job)
                    self._end_group(job, detail.group)
            case Rank.POD_FAILS:
                self._fail_pod(self.jobs[str(subject)], detail)
            case Rank.NODE_COMES if isinstance(detail, NodeChange) and detail.node:
                self._add_node(detail.node, self.settings.node_type(detail.node))
            case Rank.NODE_COMES:
                self._node_comes(str(subject), detail)
            case Rank.NODE_GOES if isinstance(detail, NodeChange):
                self._remove_node(str(subject), "removed")
            case Rank.NODE_GOES:
                self._break_node(str(subject), detail)
            case Rank.AUTOSCALE:
                self._autoscale()

    def _before_end(self, job: TrackedJob) -> None:
        """Each end before its estimate moves a reservation, so such ends get a cycle each, as in pyss."""
        if self._reserves_by_estimates and job.rest.estimates != job.rest.durations:
            if self._last_early_end == self.now:
                self._cycle()
            self._last_early_end = self.now

    def _cycle(self) -> None:
        """Run the scheduler until it changes nothing."""
        for _ in range(_MAX_CYCLES):
            changes = self.scheduler.cycle(self.now)
            if not changes:
                break
            self._take_all(changes)
        else:
            raise SchedulerError(f"{self.scheduler.name} does not reach a stable state at {self.now} ms")
        self.meter.settle(self.now)
        if self.fleet and self.left and (tick := self.fleet.next_look(self.now, self.held)) is not None:
            self.queue.put(Event(tick, Rank.AUTOSCALE, "autoscaler", background=True))

    # --- nodes ---

    def _add_node(self, node: Node, node_type: str) -> None:
        """Add a node. One of the initial cluster comes with its running pods, even after a removal."""
        own, free = self.own.get(node.name, (None, node.available))
        capacity = free if own is node else node.available
        self.nodes[node.name] = node
        self.meter.add_node(node, capacity, node_type, self.now)
        self._say(
            "add_node", node=node.name, type=node_type, price=self.settings.price(node_type), capacity=dict(capacity)
        )
        self.scheduler.add_node(node, self.now)
        self._touch(node.name)
        breaks = self.faults.node_breaks(node.name, self.now)
        if breaks is not None:
            self.queue.put(Event(breaks, Rank.NODE_GOES, node.name, node, background=True))

    def _remove_node(self, name: str, cause: str) -> None:
        """Remove a node and lose its pods."""
        self._say("remove_node", node=name, cause=cause)
        self.scheduler.remove_node(name, self.now)
        self._leaving = name
        self._take_all(self.scheduler.cycle(self.now))
        self._leaving = ""
        if self.held[name]:
            raise SchedulerError(f"{self.scheduler.name} keeps pods on {name!r}, which is gone")
        del self.nodes[name]
        self.meter.remove_node(name, self.now)
        if self.fleet:
            self.fleet.forget(name)

    def _break_node(self, name: str, node: object) -> None:
        """Fail a node, unless it has been removed since this failure was drawn."""
        if self.nodes.get(name) is not node or not isinstance(node, Node):
            return
        launched = self.fleet is not None and self.fleet.launched(name)
        self._remove_node(name, "failed")
        if not launched:
            back = self.now + self.settings.node_repair_ms
            self.queue.put(Event(back, Rank.NODE_COMES, name, node, background=True))

    def _node_comes(self, name: str, node: object) -> None:
        """Add a repaired or launched node."""
        assert isinstance(node, Node)
        if self.fleet and self.fleet.arrives(name):
            self._add_node(node, self.fleet.type_of(name))
        elif name not in self.nodes:
            self._add_node(node, self.settings.node_type(node))

    def _autoscale(self) -> None:
        if self.fleet is None:
            return
        waiting = [job for job in self.jobs.values() if job.state is JobState.PENDING]
        decision = self.fleet.decide(self.now, waiting, self.nodes, self.held, self.meter)
        for name in decision.terminate:
            self._remove_node(name, "idle")
        for node, node_type, ready in decision.launch:
            self._say("request_launch", node=node.name, type=node_type)
            self.queue.put(Event(ready, Rank.NODE_COMES, node.name, node, background=True))
