"""kube-scheduler in the transition model: groups are retried on timers, and other pods are placed in no fixed order."""

from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache, partial

from gangproof.systems.kubernetes.terminating import early_replacements
from reference.cluster import Application, Cluster, Constraints, Reason, ReasonCode, Resources, RunningPod, Settings
from reference.cluster.settings.kubernetes import DisruptionUnit
from reference.dynamics import Action, Cycle, Event, Gang, Model, Scheduler, State
from reference.dynamics.pods import is_held, refreshed, resized
from reference.framework import Policy, PolicyRun
from reference.framework.kept import Kept
from reference.schedulers.kubernetes.batch import resume


class KubernetesScheduler(Scheduler):
    """It has no queues whose order would connect gangs on different nodes."""

    interleaves = draws_nodes = True
    counts_succeeded_pods = False
    races = frozenset({"freed room", "retries", "terminating pods", "tied nodes"})

    def actions(self, model: Model, state: State) -> Iterator[Action]:
        """A group that has failed is tried again when its back-off ends, so any waiting gang can get freed room."""
        waiting = [gang for gang in model.controllers.create(state).gangs.values() if gang.left]
        has_groups = any(gang.definition.is_gang for gang in waiting)
        # Each single pod has its own cycle and its own victims, and a group can be retried between two of them.
        single = [] if state.is_settling else self.single_bindings(state)
        if single and not has_groups:
            preemptors = {gang.workload for gang in _preemptors(state, waiting)}
            single = [each for each in single if each.subjects[0] in preemptors]
        yield from dict.fromkeys((*super().actions(model, state), *single))
        has_failed = not state.is_settling or state.memory is not None or any(gang.status.message for gang in waiting)
        if has_failed and waiting[1:] and has_groups:
            hopeful = (gang for gang in _hopeful(state, waiting) if not _is_behind_a_nomination(state, gang))
            yield from (Action(Event.CYCLE, (gang.name,)) for gang in hopeful)

    def cycle(self, cluster: Cluster, known: PolicyRun | None = None, memory: Hashable = None) -> Cycle:
        """Its memory is whether it has tried the waiting gangs."""
        cycle = replace(super().cycle(cluster, known, memory), memory=True)
        if self.choices is None:
            return cycle
        placement = cycle.placement
        early = early_replacements(cluster, placement, lambda each: self.policy.run(each, self.options).placement)
        bound = (*placement.partial, *self.choices.choose([(), *early]))
        return replace(cycle, placement=replace(placement, partial=bound))

    def after_change(self, state: State, *, has_new_nodes: bool, is_restarted: bool) -> Iterator[State]:
        yield replace(state, memory=True)

    def after_success(self, state: State, gang: str, pods: Sequence[RunningPod]) -> State:
        """A pod that succeeds leaves its group, so the others must reach minCount without it."""
        own = state.gangs[gang]
        if not own.definition.is_gang or is_held(own):
            return state
        sizes = Counter(pod.task_group for pod in own.pods) + Counter(own.waiting) + Counter(own.uncreated)
        status, least, most = replace(own.status, succeeded=0), own.status.minimum, sizes.total()
        if most < least:
            text = f"it needs {least} pods, but has only {most} left to run: succeeded pods do not count"
            hold = Reason(text, ReasonCode.SHORT_OF_PODS, needed=least, available=most, limit=most)
            return state.with_gangs([replace(own, left=None, status=replace(status, hold=hold))])
        smaller = replace(own, definition=resized(own.definition, sizes), status=status)
        return state.with_gangs([refreshed(smaller, {node.name: node.labels for node in state.base.nodes})])

    def may_evict(self, cluster: Cluster) -> bool:
        return has_unequal_priorities(cluster)

    def puts_priority_first(self, cluster: Cluster) -> bool:
        """Controllers race for a ResourceQuota whatever their priority."""
        apps = {name: gang.definition for name, gang in cluster.gangs().items()}
        is_uniform = all(group.priority in (None, app.priority) for app in apps.values() for group in app.task_groups)
        own = (pod for pod in cluster.running if pod.application in apps)
        is_uniform = is_uniform and all(pod.priority == apps[pod.application].priority for pod in own)
        return is_uniform and not cluster.resource_quotas

    def resumed_policy(self, kept: Kept) -> Policy:
        return replace(self.policy, schedule=partial(resume, kept))

    def is_coupled(self, gangs: Collection[Gang]) -> bool:
        return False

    def settings_after(self, before: State, after: State, cycle: Cycle, changed: Collection[str]) -> Settings:
        """The new pods of a group with ``disruptionMode: all`` are evicted together with its others."""
        settings = after.base.settings
        groups = [g for g in settings.kubernetes.disruption_groups if g.gang in changed] if settings.kubernetes else []
        if not settings.kubernetes or not groups:
            return settings
        old = {pod.name for each in groups for pod in (before.gangs.get(each.gang) or after.gangs[each.gang]).pods}
        units = [unit for unit in settings.kubernetes.disruption_units if old.isdisjoint(unit.pods)]
        for each in groups:
            if names := tuple(pod.name for pod in after.gangs[each.gang].pods if pod.task_group in each.task_groups):
                units.append(DisruptionUnit(names, each.is_composite))
        return replace(settings, kubernetes=replace(settings.kubernetes, disruption_units=tuple(units)))


def has_unequal_priorities(cluster: Cluster) -> bool:
    """Return whether a pod that waits outranks another pod."""

    def of(apps: Iterable[Application]) -> list[int]:
        return [p for app in apps for p in (app.priority, *(g.priority for g in app.task_groups)) if p is not None]

    waiting = of([*cluster.applications, *(each.definition for each in cluster.statuses if each.hold)])
    bound = (pod.priority for pod in (*cluster.running, *cluster.foreign))
    return bool(waiting) and max(waiting) > min([*waiting, *bound])


def _preemptors(state: State, gangs: Iterable[Gang]) -> Iterator[Gang]:
    """Yield the gangs that may preempt, and outrank a bound pod."""
    lowest = min((pod.priority for pod in (*state.pods.values(), *state.base.foreign)), default=0)
    return (gang for gang in gangs if gang.left and gang.left.can_preempt and gang.left.priority > lowest)


def _hopeful(state: State, gangs: Collection[Gang]) -> Iterator[Gang]:
    """Yield the gangs with a pod that has room on some node, if need be without the pods that it outranks."""
    cluster = replace(state.base, running=tuple(state.pods.values()))
    free, preemptors = cluster.free_by_node(), {gang.name for gang in _preemptors(state, gangs)}

    @cache
    def has_room(size: Resources, constraints: Constraints) -> bool:
        return any(node.counted(size).fits_in(free[node.name]) and node.admits(constraints) for node in cluster.nodes)

    for gang in gangs:
        app = gang.left or gang.definition
        if gang.name in preemptors or any(has_room(each.pod_resource, each.constraints) for each in app.task_groups):
            yield gang


def _is_behind_a_nomination(state: State, gang: Gang) -> bool:
    """A nominated pod keeps its room from all pods that do not outrank it."""
    settings = state.base.settings.kubernetes
    nominated = (each.gang for each in settings.waiting if any(node for _, node in each.pods)) if settings else ()
    others = (state.gangs[name] for name in nominated if name != gang.name and name in state.gangs)
    return any(each.left and each.definition.priority >= gang.definition.priority for each in others)
