"""Kueue in the transition model: an admitted Workload keeps its quota until it ends or is evicted."""

from __future__ import annotations

from collections.abc import Collection, Hashable
from dataclasses import replace

from reference.cluster import Settings
from reference.dynamics import Cycle, Scheduler, State
from reference.framework import PolicyRun
from solver_placement.reservations import with_reservations


class KueueScheduler(Scheduler):
    """Admission and the placement of pods are one cycle."""

    def enqueued(self, run: PolicyRun) -> tuple[str, ...]:
        return tuple(dict.fromkeys(each.application for each in run.placement.flavors))

    def settings_after(self, before: State, after: State, cycle: Cycle, changed: Collection[str]) -> Settings:
        waiting = tuple(gang.left for gang in before.gangs.values() if gang.left)
        cluster = replace(after.base, applications=waiting)
        settings = with_reservations(cluster, cycle.placement.flavors, cycle.placement.released).settings
        if settings.kueue is None or not (released := set(cycle.placement.released)):
            return settings
        again = {each.application for each in cycle.placement.flavors}
        workloads = (
            replace(each, is_evicted=False, is_queued=each.name not in again) if each.name in released else each
            for each in settings.kueue.workloads
        )
        return replace(settings, kueue=replace(settings.kueue, workloads=tuple(workloads)))

    def visible_settings(self, state: State) -> Settings:
        settings = state.base.settings
        if settings.kueue is None:
            return settings
        workloads = tuple(each for each in settings.kueue.workloads if each.name in state.gangs)
        return replace(settings, kueue=replace(settings.kueue, workloads=workloads))

    def key(self, state: State) -> Hashable:
        kueue = state.base.settings.kueue
        return frozenset((w.name, w.admission) for w in kueue.workloads if w.name in state.gangs) if kueue else None
