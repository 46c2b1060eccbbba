"""Volcano in the transition model: a PodGroup that is enqueued keeps its quota."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterator
from dataclasses import replace
from functools import partial

from reference.cluster import Settings
from reference.dynamics import Cycle, Gang, Scheduler, State
from reference.framework import Policy, PolicyRun
from reference.framework.kept import Kept
from reference.schedulers.volcano import Step, StepKind
from reference.schedulers.volcano.batch import resume


class VolcanoScheduler(Scheduler):
    """Sessions run until one changes nothing."""

    def resumed_policy(self, kept: Kept) -> Policy:
        return replace(self.policy, schedule=partial(resume, kept))

    def enqueued(self, run: PolicyRun) -> tuple[str, ...]:
        settings = run.cluster.settings.volcano
        if settings and "enqueue" not in settings.actions:  # allocate then makes every PodGroup Inqueue
            return tuple(app.name for app in run.cluster.applications if "allocate" in settings.actions)
        steps = (step for step in run.log if isinstance(step, Step) and step.kind is StepKind.ENQUEUE)
        return tuple(dict.fromkeys(step.job for step in steps))

    def racing(self, state: State, names: Collection[str]) -> list[str]:
        """A PodGroup stays Inqueue for a session after its pods are bound, and until then its quota counts twice."""
        return [name for name in names if not state.gangs[name].status.holds_quota] if _outdated(state) else []

    def head_starts(self, state: State, names: Collection[str]) -> Iterator[tuple[str, State]]:
        if self.racing(state, names):
            base = replace(state.base, settings=_without_status(state.base.settings, outdated := _outdated(state)))
            yield outdated[0], replace(state, base=base)

    def key(self, state: State) -> Hashable:
        return tuple(_outdated(state))

    def may_create(self, state: State, gang: Gang) -> bool:
        """The Job controller waits until the PodGroup is enqueued."""
        settings = state.base.settings.volcano
        if gang.status.holds_quota or not settings or "enqueue" not in settings.actions:
            return True
        return not any(each.name == gang.name and each.awaits_enqueue for each in settings.pod_groups)

    def restarted(self, state: State, gang: Gang) -> Gang:
        """The Job controller replaces the PodGroup, so the gang loses its quota and its place in the queue."""
        if not any("volcano.sh/job-name" in each.neighbours.label_map for each in gang.definition.task_groups):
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
        return _without_status(settings, names)


def _without_status(settings: Settings, names: Collection[str]) -> Settings:
    if not settings.volcano or not names:
        return settings
    groups = (replace(g, phase="", pending=()) if g.name in names else g for g in settings.volcano.pod_groups)
    return replace(settings, volcano=replace(settings.volcano, pod_groups=tuple(groups)))


def _outdated(state: State) -> list[str]:
    """Return the PodGroups of a snapshot with a time that are about to become Running."""
    volcano = state.base.settings.volcano if state.base.taken_at else None
    groups = (each.name for each in volcano.pod_groups if each.phase == "Inqueue") if volcano else ()
    gangs = (state.gangs[name] for name in groups if name in state.gangs)
    return [gang.name for gang in gangs if gang.pods and gang.has_minimum]
