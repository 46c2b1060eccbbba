"""Volcano in the transition model: a PodGroup that is enqueued keeps its quota."""

from collections.abc import Collection, Hashable, Iterator
from dataclasses import replace
from fractions import Fraction
from functools import partial

from gangproof.analysis.verification.quotas import reserved_excess
from reference.cluster import NOTHING, PODS, Application, Cluster, ReasonCode, Resources, Settings, total
from reference.dynamics import Cycle, Gang, Scheduler, State
from reference.framework import Policy, PolicyRun
from reference.framework.kept import Kept
from reference.framework.result import ScheduleResult
from reference.schedulers.volcano.batch import resume
from reference.schedulers.volcano.plugins.overcommit import DEFAULT_FACTOR
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind


class VolcanoScheduler(Scheduler):
    """Sessions run until one changes nothing."""

    charges_failed_jobs = False  # if the operator deletes the PodGroup
    chooses_victims = draws_nodes = True
    races = frozenset({"random victims", "outdated phases", "tied nodes", "tied pods"})

    def may_evict(self, cluster: Cluster) -> bool:
        settings = cluster.settings.volcano
        return settings is None or bool(self.options) or not {"preempt", "reclaim"}.isdisjoint(settings.actions)

    def has_tied_pods(self, waiting: Application | None) -> bool:
        """The spare pods of one role can take the room of another, even if their pods are equal."""
        if waiting is None or len(groups := waiting.task_groups) < 2:
            return False
        shapes = {(g.pod_resource, g.constraints, g.neighbours.has_required_rules and g.neighbours) for g in groups}
        return len(shapes) > 1 or waiting.members < sum(group.max_pods for group in groups)

    def resumed_policy(self, kept: Kept) -> Policy:
        return replace(self.policy, schedule=partial(resume, kept))

    def cycle(self, cluster: Cluster, known: PolicyRun | None = None, memory: Hashable = None) -> Cycle:
        """A PodGroup whose pods are gone becomes Pending after one session, and must be enqueued again."""
        run = known or self.resumed_policy(self.tables(cluster)).run(cluster, self.options)
        cycle = super().cycle(cluster, run, memory)
        cycle = replace(cycle, dequeued=(*cycle.dequeued, *_emptied(cluster)))
        if isinstance(part := run.state, ScheduleResult):
            causes = {name: why for name, why in run.placement.pending.items() if name not in part.placement.admitted}
            placement, enqueued = replace(part.placement, pending=causes), self.enqueued(replace(run, log=part.log))
            return replace(cycle, first_part=replace(cycle, placement=placement, enqueued=enqueued))
        return cycle

    def enqueued(self, run: PolicyRun) -> tuple[str, ...]:
        settings = run.cluster.settings.volcano
        if settings and "enqueue" not in settings.actions:  # allocate then makes every PodGroup Inqueue
            return tuple(app.name for app in run.cluster.applications if "allocate" in settings.actions)
        steps = (step for step in run.log if isinstance(step, SessionStep) and step.kind is SessionStepKind.ENQUEUE)
        return tuple(dict.fromkeys(step.job for step in steps))

    def alternatives(self, state: State, names: Collection[str]) -> Iterator[State]:
        """A PodGroup stays Inqueue for a session after its pods are bound, and until then its quota counts twice."""
        if (outdated := _outdated(state)) and not all(state.gangs[name].status.holds_quota for name in names):
            yield replace(state, base=replace(state.base, settings=_without_status(state.base.settings, outdated)))

    def is_affected_by(self, state: State, gangs: Collection[Gang], queue: str) -> bool:
        """Work elsewhere changes the order and the shares of queues, and the budget for enqueueing."""
        settings, own = state.base.settings.volcano, {gang.definition.queue for gang in gangs}
        if settings is None or len(own) > 1 or state.base.namespace_weights:
            return True
        plugins = {each.name: dict(each.arguments) for tier in settings.tiers for each in tier}
        if "proportion" in plugins and queue not in own:
            return True
        if "proportion" in plugins or "capacity" in plugins:
            guarantees = total(
                each.guaranteed or NOTHING for each in state.base.queues.leaves() if each.name not in own
            )
            if (guarantees or "enqueue" in settings.actions) and _may_overcommit(state, "1", guarantees):
                return True
        is_checked = "overcommit" in plugins and "enqueue" in settings.actions
        return is_checked and _may_overcommit(state, plugins["overcommit"].get("overcommit-factor", DEFAULT_FACTOR))

    def key(self, state: State) -> Hashable:
        """The PodGroups whose status is still that of the snapshot."""
        groups = state.base.settings.volcano.pod_groups if state.base.settings.volcano else ()
        return tuple([each.name for each in groups if (each.phase or each.pending) and each.name in state.gangs])

    def may_create(self, state: State, gang: Gang) -> bool:
        """The Job controller waits until the PodGroup is enqueued."""
        settings = state.base.settings.volcano
        if gang.status.holds_quota or not settings or "enqueue" not in settings.actions:
            return True
        return not any(each.name == gang.name and each.awaits_enqueue for each in settings.pod_groups)

    def restarted(self, state: State, gang: Gang) -> Gang:
        """A new PodGroup has no quota, and is the youngest. Volcano's own Job controller always makes one."""
        is_job = any("volcano.sh/job-name" in each.neighbours.label_map for each in gang.definition.task_groups)
        if not (is_job or (gang.status.controller and gang.status.controller.losses.renews_group)):
            return gang
        return replace(gang, status=replace(gang.status, holds_quota=False)).submitted_as(state.next_submitted)

    def visible_settings(self, state: State) -> Settings:
        """A pod that does not exist adds nothing to the request of its queue, and so nothing to its share."""
        settings = state.base.settings
        counts = {name: tuple(gang.uncreated.items()) for name, gang in state.gangs.items() if gang.uncreated}
        if not settings.volcano or not (counts or state.base.resource_quotas):
            return settings
        groups = (
            each if each.uncreated == (own := counts.get(each.name, ())) else replace(each, uncreated=own)
            for each in settings.volcano.pod_groups
        )
        return replace(settings, volcano=replace(settings.volcano, pod_groups=tuple(groups)))

    def settings_after(self, before: State, after: State, cycle: Cycle, changed: Collection[str]) -> Settings:
        """The snapshot's phase and pending pods are out of date for a gang whose pods have changed."""
        settings = after.base.settings
        names = {name for name in changed if name in before.gangs and before.gangs[name].pods != after.gangs[name].pods}
        return _without_status(settings, names.union(cycle.dequeued))


def _may_overcommit(state: State, factor: str, reserved: Resources = NOTHING) -> bool:
    """Return whether the bound pods, and all that the gangs may yet reserve, exceed the nodes by that factor."""
    gangs = (*state.gangs.values(), *(gang for own in state.absent.values() for gang in own))
    asked = [reserved, *(pod.resources for pod in state.pods.values())]
    asked += [reserved_excess(gang.definition) for gang in gangs]
    asked += [g.pod_resource * g.max_pods for gang in gangs if gang.lacks_pods for g in gang.definition.task_groups]
    nodes = [node for node in state.base.nodes if node.schedulable]
    free, capacity = total(node.available for node in nodes), total(node.capacity for node in nodes)
    excess = max(Fraction(factor) - 1, Fraction(0))
    return any(
        n > free.amount(name) + capacity.amount(name) * excess for name, n in total(asked).items() if name != PODS
    )


def _without_status(settings: Settings, names: Collection[str]) -> Settings:
    if not settings.volcano or not names:
        return settings
    groups = (replace(g, phase="", pending=()) if g.name in names else g for g in settings.volcano.pod_groups)
    return replace(settings, volcano=replace(settings.volcano, pod_groups=tuple(groups)))


def _emptied(cluster: Cluster) -> list[str]:
    """Return the PodGroups of suspended or ended work that have no pods, but whose phase does not show that yet."""
    groups = cluster.settings.volcano.pod_groups if cluster.settings.volcano else ()
    if not (names := [each.name for each in groups if each.phase in ("Running", "Unknown")]):
        return []
    empty = {
        each.name
        for each in cluster.statuses
        if each.is_left_over or (each.hold and each.hold.code is ReasonCode.SUSPENDED)
    }
    empty -= {pod.application for pod in cluster.running}
    return [name for name in names if name in empty]


def _outdated(state: State) -> list[str]:
    """Return the PodGroups of a snapshot with a time that are about to become Running."""
    volcano = state.base.settings.volcano if state.base.taken_at else None
    groups = (each.name for each in volcano.pod_groups if each.phase == "Inqueue") if volcano else ()
    gangs = (state.gangs[name] for name in groups if name in state.gangs)
    return [gang.name for gang in gangs if gang.pods and gang.has_minimum]
