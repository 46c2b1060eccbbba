"""Caveats for what the placement of one scheduler run does not show, and the transition model does."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from reference.cluster import Caveat, Cluster, total
from reference.dynamics import Model, Scheduler
from reference.errors import sample
from reference.framework import PolicyRun


def quota_races(cluster: Cluster, run: PolicyRun) -> Iterator[Caveat]:
    """Name the admitted gangs whose new pods may lose the room of a ResourceQuota to another workload."""
    owners = cluster.owners() if cluster.resource_quotas else {}
    for quota in cluster.resource_quotas:
        new, room = [each for each in quota.charges if each.uncreated], quota.hard - quota.used
        wanted = total(each.amounts * each.uncreated for each in new)
        if all(amount <= room.amount(key) for key, amount in wanted.items()):
            continue
        racing = {each.gang for each in new if all(n <= room.amount(key) for key, n in each.amounts.items() if n)}
        rivals = sorted({owners.get(name) or name for name in racing})
        text = (
            f"the controllers of {sample(rivals)} race for ResourceQuota {quota.name}, so this start is only one "
            "outcome; explain-pending covers the others"
        )
        for name in sorted(racing.intersection(run.placement.admitted)) if rivals[1:] else ():
            yield Caveat("quota race", text, name)


def partial_starts(cluster: Cluster, run: PolicyRun, scheduler: Scheduler) -> Iterator[Caveat]:
    """Name the pending workloads that can run with the pods that they get, such as Spark with fewer executors."""
    single = {app.name for app in cluster.applications if not app.is_gang} if run.placement.partial else set()
    placed = Counter[str]()
    for each in (each for each in run.placement.partial if each.application in single):
        placed[each.application] += each.count
    if not placed:
        return
    model = Model(cluster, scheduler, run)
    before, after = model.snapshot, next(model.cycles(model.snapshot))
    for name in sorted(placed.keys() & after.gangs.keys()):
        old, new = before.gangs[name], after.gangs[name]
        if new.has_started and not old.has_started and len(new.pods) - len(old.pods) == placed[name]:
            yield Caveat(
                "partial start", "it runs with the pods that are placed; only its other pods are pending", name
            )
