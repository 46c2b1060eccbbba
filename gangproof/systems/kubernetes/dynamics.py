"""kube-scheduler in the transition model: pods outside a PodGroup are placed in no fixed order."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import partial

from gangproof.systems.kubernetes.ties import tied_nodes
from reference.cluster import Settings
from reference.cluster.settings.kubernetes import DisruptionUnit
from reference.dynamics import Cycle, Gang, Scheduler, State
from reference.framework import Policy
from reference.framework.kept import Kept
from reference.schedulers.kubernetes.batch import resume


class KubernetesScheduler(Scheduler):
    """It has no queues whose order would connect gangs on different nodes."""

    interleaves = True

    def resumed_policy(self, kept: Kept) -> Policy:
        return replace(self.policy, schedule=partial(resume, kept))

    def is_coupled(self, gangs: Collection[Gang]) -> bool:
        return False

    def tied_nodes(self, state: State) -> Sequence[str]:
        gangs = [*state.gangs.values(), *(gang for own in state.absent.values() for gang in own)]
        if not any(gang.left and self.places_singly(gang) for gang in gangs):
            return ()
        return tied_nodes(state, may_evict=len({gang.definition.priority for gang in gangs}) > 1)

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
