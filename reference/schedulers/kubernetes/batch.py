"""Predicts what kube-scheduler does with a snapshot.

Gangs are tried by priority, then by age. Each has cycles until it makes no more progress, and its victims leave at
once. Gangs that stay pending are tried again after a change that may help them.
"""

import itertools
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import (
    NOTHING,
    Application,
    Assignment,
    Caveat,
    Cluster,
    Effect,
    Eviction,
    EvictionRule,
    Placement,
    Reason,
    ReasonCode,
    RunningPod,
)
from reference.cluster.features import Feature, gang_features
from reference.cluster.fewer_features import reduce_to
from reference.cluster.reasons import clauses
from reference.cluster.settings.kubernetes import KubernetesSettings
from reference.cluster.status import is_whole
from reference.errors import InputError
from reference.framework.kept import Kept
from reference.framework.quotas import Quotas
from reference.framework.reasons import reworded
from reference.framework.ties import ALWAYS_SCORED_NODES
from reference.schedulers.kubernetes.api import MAX_LEVELS
from reference.schedulers.kubernetes.bound_pods import Tables
from reference.schedulers.kubernetes.events import Outcome, Record
from reference.schedulers.kubernetes.options import Options
from reference.schedulers.kubernetes.plan import Member, Plan, is_pooled, keys_of, plain_pods, plan_of
from reference.schedulers.kubernetes.scheduler import Scheduler
from reference.schedulers.limits import refuse_too_many_pods
from reference.schedulers.names import group_name
from reference.schedulers.result import ScheduleResult

SUPPORTED_FEATURES: Final = frozenset(
    {
        Feature.TOPOLOGY,
        Feature.ELASTIC,
        Feature.MIN_MEMBERS,
        Feature.COMPOSITE,
        Feature.PRIORITY,
        Feature.DEVICES,
        Feature.POD_AFFINITY,
        Feature.SPREAD,
    }
)
"""The supported cluster features."""


def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
    """Place the gangs of ``cluster``. ``options`` are those of ``Options``, and override the cluster's configuration.

    Raises InputError for a bad option, and for too many pods (``reference.schedulers.limits``).
    """
    return resume(Kept(), cluster, **options)


def resume(kept: Kept, /, cluster: Cluster, **options: object) -> ScheduleResult:
    """Like ``schedule``, with the tables of earlier runs."""
    refuse_too_many_pods(cluster)
    _check_names(cluster)
    settings = cluster.settings.kubernetes or KubernetesSettings()
    run = _Run(cluster, settings, Options.of(settings.profile, kept.apply_tie_seed(options)), kept)
    for _, level in itertools.groupby(run.gangs, key=lambda gang: gang.app.priority):
        run.settle(list(level))
    run.stop_preempting()
    run.settle(run.gangs)
    run.tables.keep(kept)
    return ScheduleResult("kubernetes", run.placement(), tuple(run.log), tuple(_caveats(cluster)))


def _check_names(cluster: Cluster) -> None:
    """Raise InputError if a gang has the name that a group of another gang gets here."""
    gangs = {app.name for app in cluster.applications}
    for app in cluster.applications:
        for each in [*(g.name for g in app.task_groups), *(c.name for c in app.composites)]:
            if (name := group_name(app.name, each)) in gangs:
                raise InputError(
                    f"a gang named {name!r}", f"another name, because a group of {app.name} has this one", where="gangs"
                )


def _caveats(cluster: Cluster) -> Iterator[Caveat]:
    settings = cluster.settings.kubernetes
    if settings and not settings.is_configured and cluster.applications and cluster.system == "kubernetes":
        text = "no KubeSchedulerConfiguration for these pods is in the input, so the default profile is assumed"
        yield Caveat("KubeSchedulerConfiguration", text, effects=Effect.ASSUMES)
    if settings and not settings.profile.scores_all_nodes and len(cluster.nodes) > ALWAYS_SCORED_NODES:
        text = "kube-scheduler scores only a sample of a cluster this large, so it may choose other nodes"
        yield Caveat("percentageOfNodesToScore", text, effects=Effect.NONE)
    for app in sorted(cluster.applications, key=lambda each: each.name):
        if _has_two_minima(app) and app.min_members != 1:
            text = "PodGroups cannot state a total minimum beside those of roles: the first roles' minima are raised"
            yield Caveat("minimum", text, app.name, effects=Effect.NONE)


def _has_two_minima(app: Application) -> bool:
    return app.min_members is not None and Feature.MIN_MEMBERS in gang_features(app) and not is_pooled(app)


@dataclass(slots=True)
class _Gang:
    """A gang, with the pods of each of its roots that still wait. ``placed`` counts new pods by task group and node."""

    app: Application
    roots: list[tuple[Plan, list[Member]]]
    placed: Counter[tuple[str, str]] = field(default_factory=Counter)
    reason: str = ""
    tried_at: tuple[int, int] | None = None

    @property
    def depends_on_arrivals(self) -> bool:
        """Whether new pods can help it: through a rule between pods, or by changing the greedy choice of nodes."""
        first, *others = self.app.task_groups
        return bool(others or first.neighbours.affinity or first.neighbours.spread)

    def is_whole(self, more: Sequence[Member] = ()) -> bool:
        if not self.placed and not more:
            return False
        counts = Counter(group for group, _ in self.placed.elements()) + Counter(group.name for _, group in more)
        return is_whole(self.app, counts)

    def assignments(self) -> Iterator[Assignment]:
        return (Assignment(self.app.name, *cell, count) for cell, count in self.placed.items())


class _Run:
    def __init__(self, cluster: Cluster, settings: KubernetesSettings, options: Options, kept: Kept) -> None:
        self.cluster, self._kept = cluster, kept
        self.scheduler = Scheduler(options)
        self.scheduler.ties = kept.ties
        self.quotas = Quotas(cluster)
        self.log: list[Record] = []
        self.evictions: list[Eviction] = []
        self.bindings = 0
        self.lost_to: dict[str, str] = {}
        self.pod_groups: dict[str, str] = {}
        """The PodGroup of each bound pod that counts towards a minCount."""
        self._backing_off: dict[str, _Gang] = {}
        """The gangs that have missed the room which a lesser preemptor has freed."""
        self.statuses = cluster.gangs()
        bound, orders = cluster.pods_by_gang(), {each.gang: each.pods for each in settings.waiting}
        gangs = [self._gang(app, bound.get(app.name, ()), orders.get(app.name, ())) for app in cluster.applications]
        self.gangs = sorted(gangs, key=lambda g: (-g.app.priority, g.app.submitted, g.app.name))
        self.tables = Tables(self.scheduler, cluster, self.statuses, kept)
        self.bound = self.tables.load(self.pod_groups)

    def _gang(self, app: Application, bound: Sequence[RunningPod], order: Sequence[tuple[str, str]]) -> _Gang:
        """Register the gang's groups, and sort its waiting pods by ``order``."""
        plan = self._plan(app, bound)
        left = {group.name: group.max_pods for group in app.task_groups}
        stated: dict[str, list[tuple[int, str]]] = {}
        for position, (name, node) in reversed(list(enumerate(order))):
            stated.setdefault(name, []).append((position, node))
        gang = _Gang(app, [])
        for root in (plan, *plan.later):
            for each in root.groups:
                self.scheduler.create_pod_group(each)
            waiting: list[tuple[int, Member]] = []
            for pod, group in (*root.least, *root.extra):
                if left.get(group.name):
                    left[group.name] -= 1
                    position, node = stated[group.name].pop() if stated.get(group.name) else (len(order), "")
                    waiting.append((position, (pod, group)))
                    if node:
                        self.scheduler.parked[pod.name] = pod, node
            gang.roots.append((root, [member for _, member in sorted(waiting, key=lambda each: each[0])]))
        return gang

    def _plan(self, app: Application, bound: Sequence[RunningPod]) -> Plan:
        """Plan a partly placed gang whole, so that bound pods count for minCount only until they are preempted."""
        if not app.is_gang and not app.composites and not (app.all_topology and any(keys_of(app))):
            return self._kept.get(("pods", app.name), app, lambda: plain_pods(app))
        if not bound and not _has_two_minima(app):
            return self._plan_of(app)
        whole, counts = self.statuses[app.name].definition, Counter(pod.task_group for pod in bound)
        missing = {group.name: group.max_pods - counts[group.name] for group in whole.task_groups}
        is_remainder = all(missing.get(group.name) == group.max_pods for group in app.task_groups)
        if bound and is_remainder and not self.statuses[app.name].succeeded and not _has_two_minima(whole):
            plan = self._plan_of(replace(whole, priority=app.priority, can_preempt=app.can_preempt))
            leaves = {g.name: pod.pod_group for root in (plan, *plan.later) for pod, g in (*root.least, *root.extra)}
            # A bound pod outside the plan would not keep the others in its domain, as the remainder's selectors do.
            if not whole.topology or all(pod.task_group in leaves for pod in bound):
                self.pod_groups.update((pod.name, leaves[pod.task_group]) for pod in bound if pod.task_group in leaves)
                return plan
        if _has_two_minima(app):
            alone = Cluster((), self.cluster.queues, (app,))
            (app,) = reduce_to(alone, SUPPORTED_FEATURES - {Feature.MIN_MEMBERS}, "kubernetes")[0].applications
        return self._plan_of(app)

    def _plan_of(self, app: Application) -> Plan:
        return self._kept.get(("plan", app.name), app, lambda: plan_of(app))

    def stop_preempting(self) -> None:
        """Keep later retries from evicting pods that this run has placed, which a placement cannot express."""
        options = self.scheduler.options
        profile = replace(options.profile, pods_preempt=False, groups_preempt=False)
        self.scheduler.options = replace(options, profile=profile)

    def settle(self, gangs: Sequence[_Gang]) -> None:
        """Try the gangs in order until nothing changes."""
        before = None
        while before != (self.bindings, len(self.evictions)):
            before = self.bindings, len(self.evictions)
            for gang in gangs:
                if any(waiting for _, waiting in gang.roots) and gang.tried_at != self._progress(gang):
                    self._take_turn(gang)

    def _take_turn(self, gang: _Gang) -> None:
        before = self.bindings, len(self.evictions)
        self._try(gang)
        gang.tried_at = self._progress(gang)
        # No nomination of this turn holds against a gang that backs off, so only pods can change what it finds.
        if before != (self.bindings, len(self.evictions)):
            self._end_backoffs()

    def _progress(self, gang: _Gang) -> tuple[int, int]:
        return len(self.evictions), self.bindings if gang.depends_on_arrivals else 0

    def _try(self, gang: _Gang) -> None:
        for plan, waiting in gang.roots:
            allowed, refusal = self._within_quota(gang.app, waiting)
            if refusal and not (gang.is_whole(allowed) if gang.app.is_gang else allowed):
                gang.reason = gang.reason or refusal
                return
            placed = self._cycles(gang, plan.root, allowed) if plan.root else self._one_by_one(gang, allowed)
            waiting[:] = [member for member in waiting if member[0].name not in placed]
            if waiting and not gang.is_whole():
                gang.reason = gang.reason or refusal or ""
                return

    def _within_quota(self, app: Application, members: Sequence[Member]) -> tuple[list[Member], Reason | None]:
        """Return the pods that fit in the queue's limits, taken in order, and why the others do not."""
        quotas = self.quotas
        if refusal := quotas.why_no_slot(app):
            return [], refusal
        if not quotas.limits(app.queue):
            return list(members), None
        allowed, taken = list[Member](), NOTHING
        for pod, group in members:
            if quotas.has_room(app.queue, more := taken + group.pod_resource):
                allowed.append((pod, group))
                taken = more
            else:
                refusal = refusal or quotas.why_not(app) or quotas.why_no_room(app.queue, more)
        return allowed, refusal

    def _one_by_one(self, gang: _Gang, members: Sequence[Member]) -> set[str]:
        placed, failed = set[str](), set[str]()
        for pod, group in members:
            if group.name not in failed and self._cycles(gang, pod.name, [(pod, group)]):
                placed.add(pod.name)
            else:
                failed.add(group.name)
        return placed

    def _cycles(self, gang: _Gang, root: str, members: Sequence[Member]) -> set[str]:
        """Run cycles for one root while they bind or evict, and return the pods that were bound."""
        scheduler = self.scheduler
        waiting = {pod.name: group for pod, group in members}
        for pod, _ in members:
            scheduler.create_pod(pod)
        idle = 0
        while waiting:
            record = scheduler.cycle()
            if record is None:
                gang.reason = gang.reason or self._why_not_queued(gang.app.name)
                break
            if record.assumed or record.evicted or gang.tried_at is None:
                self.log.append(record)
            self._keep_nominations(record, waiting)
            for pod, node in record.assumed:
                self.log.append(scheduler.bind_succeeded(pod.name))
                group = waiting.pop(pod.name)
                gang.placed[group.name, node] += 1
                self.quotas.charge(gang.app.queue, group.pod_resource)
                self.quotas.count(gang.app)
                self.bindings += 1
            for name in record.evicted:
                self._evict(name, gang.app.name)
            if record.evicted:
                self._overtake(gang.app.priority)
            # Preemption can find nodes that the greedy cycle missed, and then nominates them without any victim.
            idle = 0 if record.assumed or record.evicted else idle + 1
            if idle > (record.outcome is Outcome.PREEMPTING):
                gang.reason = gang.reason or record.reason
                break
            if waiting:
                scheduler.queue.activate(scheduler.queue.entries[root], scheduler.registry.shape(root))
        for name in waiting:
            scheduler.delete_pod(name)
        return {pod.name for pod, _ in members} - waiting.keys()

    def _keep_nominations(self, record: Record, pods: Iterable[str]) -> None:
        """Until its group is scheduled, a pod that finds no node keeps its nomination, and with it the room."""
        parked = self.scheduler.parked
        self.scheduler.registry.nominated.clear()
        if parked and not record.nominated:
            for pod, node in record.steps:
                if node or not pod.pod_group:
                    parked.pop(pod.name, None)
        if record.assumed:
            for name in pods:
                parked.pop(name, None)
        parked.update((pod.name, (pod, node)) for pod, node in record.nominated)

    def _overtake(self, priority: int) -> None:
        """Offer freed room first to gangs of higher priority that cannot preempt. No nomination holds against them."""
        profile = self.scheduler.options.profile
        for gang in itertools.takewhile(lambda gang: gang.app.priority > priority, self.gangs):
            if not (
                gang.app.can_preempt and (profile.groups_preempt if gang.roots[0][0].root else profile.pods_preempt)
            ):
                self._offer_room(gang)

    def _offer_room(self, gang: _Gang) -> None:
        """The gang has failed before, so its backoff may outlast that of the preemptor. By default it does not."""
        ties = self.scheduler.ties
        if ties and self._has_room_for_a_pod(gang) and ties.choose((False, True)):
            self._backing_off[gang.app.name] = gang
        else:
            self._backing_off.pop(gang.app.name, None)
            self._try(gang)

    def _end_backoffs(self) -> None:
        """Offer what is left after a gang's turn to those that it has passed."""
        for gang in list(self._backing_off.values()):
            self._offer_room(gang)

    def _has_room_for_a_pod(self, gang: _Gang) -> bool:
        """Without any, the time of its next attempt changes nothing, and a search needs no choice."""
        pods = {group.name: (pod, group) for _, waiting in gang.roots for pod, group in waiting}
        return any(
            info.has_room(pod.spec) and info.node.admits(group.constraints)
            for pod, group in pods.values()
            for info in self.scheduler.cache.infos.values()
        )

    def _evict(self, name: str, preemptor: str) -> None:
        victim = self.bound[name]
        self.scheduler.delete_pod(name)
        self.quotas.charge(victim.queue, victim.resources, -1)
        self.evictions.append(Eviction(victim.name, preemptor, EvictionRule.PREEMPT))
        self.lost_to[victim.application] = preemptor

    def _why_not_queued(self, gang: str) -> Reason:
        if preemptor := self.lost_to.get(gang):
            text = f"{preemptor} preempts its bound pods, and too few pods are left for its minimum"
            return Reason(text, ReasonCode.PREEMPTED, preemptor=preemptor)
        return Reason(
            f"its groups are nested more than {MAX_LEVELS} levels deep, or have too few pods", ReasonCode.REJECTED
        )

    def placement(self) -> Placement:
        """Return the result."""
        leaving = sum(pod.is_terminating for pod in (*self.cluster.running, *self.cluster.foreign))
        pending: dict[str, str] = {}
        for gang in self.gangs:
            if not gang.is_whole():
                reason = Reason.of(gang.reason)
                if leaving and reason.code in (ReasonCode.NO_NODE_FITS, ReasonCode.NO_TOPOLOGY_DOMAIN):
                    text = clauses(reason, f"terminating pods ({leaving}) still hold resources")
                    reason = reworded(reason, text, terminating=leaving)
                pending[gang.app.name] = reason
        assignments = sorted(each for gang in self.gangs for each in gang.assignments())
        return Placement(
            tuple(each for each in assignments if each.application not in pending),
            tuple(sorted(gang.app.name for gang in self.gangs if gang.app.name not in pending)),
            dict(sorted(pending.items())),
            evictions=tuple(sorted(self.evictions)),
            partial=tuple(each for each in assignments if each.application in pending),
        )
