"""Remedies that let ClusterQueues preempt in fewer cases."""

from collections.abc import Iterator
from typing import Final

from gangproof.analysis.editing.edits import Edit, assign, remove
from gangproof.runtime.english import plural
from gangproof.systems.kueue.loop_changes import PREEMPTION_LIMITS
from gangproof.systems.kueue.remedies.objects import KueueObjects
from gangproof.systems.remedies.setting import Risk, SettingChange
from reference.cluster.settings.kueue import QueueSpec
from reference.errors import series
from reference.manifests.core.objects import Object

_PRICE: Final = "a waiting gang may preempt fewer of the running gangs, so it may wait longer"


def stricter_policies(kueue: KueueObjects) -> Iterator[SettingChange]:
    """Yield each limit for all ClusterQueues of the gangs' cohort, since other gangs could form a loop among any."""
    own = {gang.queue for gang in kueue.scope.gangs}
    cohorts = {spec.cohort for spec in kueue.settings.queues if spec.name in own}
    specs = [spec for spec in kueue.settings.queues if spec.name in own or (spec.cohort and spec.cohort in cohorts)]
    for limit in PREEMPTION_LIMITS:
        names: list[str] = []
        edits: list[Edit] = []
        for spec in specs:
            stricter = limit.applied_to(spec)
            if stricter != spec and (queue := _object_of(kueue, spec)):
                names.append(queue.name)
                edits += _edits(queue, spec, stricter)
        if names:
            text = f"{limit.text} {plural('ClusterQueue', len(names))} {series(names)}"
            yield SettingChange(text, Risk.SCHEDULER, tuple(edits), price=_PRICE)


def _object_of(kueue: KueueObjects, spec: QueueSpec) -> Object | None:
    queue = kueue.scope.cluster.queues.find(spec.name)
    field = kueue.scope.field(queue) if queue else None
    return None if field is None else kueue.scope.source.object_at(field)


def _edits(queue: Object, old: QueueSpec, new: QueueSpec) -> Iterator[Edit]:
    if new.borrow_within_cohort is not old.borrow_within_cohort:
        yield remove(queue.spec, "preemption", "borrowWithinCohort")
    if new.reclaim_within_cohort is not old.reclaim_within_cohort:
        yield assign(queue.spec, ("preemption", "reclaimWithinCohort"), new.reclaim_within_cohort.value)
    if new.within_cluster_queue is not old.within_cluster_queue:
        yield assign(queue.spec, ("preemption", "withinClusterQueue"), new.within_cluster_queue.value)
