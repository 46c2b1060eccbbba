"""A preemptor races for the room that it frees with gangs of higher priority that cannot preempt.

Its nomination does not hold against them, so their backoffs decide. A search tries both outcomes. A single placement
shows the one in which they win, and so needs these caveats.
"""

from collections.abc import Iterator
from dataclasses import replace

from gangproof.analysis.profiles.releases import Prediction
from reference.cluster import Caveat, Cluster, Effect

SUBJECT = "freed room"


def race_caveats(now: Prediction) -> Iterator[Caveat]:
    """Yield a caveat for each gang that starts only by winning that race, and for each preemptor that loses it."""
    priorities = _pod_priorities(now.cluster)
    if len(set(priorities.values())) < 2:  # which spares a run of the scheduler
        return
    preemptors = _preemptors(now)
    lowest = min((priorities[name] for name in preemptors), default=max(priorities.values()))
    started = priorities.keys() - now.placement.pending.keys() - set(preemptors)
    racing_preemptors: set[str] = set()
    for name in sorted(started):
        if priorities[name] <= lowest or name not in now.of_variant(_without_preemption).pending:
            continue
        rivals = [preemptor for preemptor in preemptors if priorities[preemptor] < priorities[name]]
        text = f"{name} needs room that {rivals[0]} frees by preemption, and either may get it first"
        yield Caveat(SUBJECT, text, name, effects=Effect.BLOCKS)
        racing_preemptors.update(rivals)
    for name in sorted(racing_preemptors.intersection(now.placement.pending)):
        text = f"{name} may take the room that it frees before a gang of higher priority does"
        yield Caveat(SUBJECT, text, name, effects=Effect.ADMITS)


def _pod_priorities(cluster: Cluster) -> dict[str, int]:
    """kube-scheduler sees the priority of the waiting pods, and not that of their Kueue Workload."""
    priorities = {app.name: app.priority for app in cluster.applications}
    if cluster.settings.kueue:
        for workload in cluster.settings.kueue.workloads:
            if workload.name in priorities:
                priorities[workload.name] = max((pod_set.pod_priority for pod_set in workload.pod_sets), default=0)
    return priorities


def _preemptors(now: Prediction) -> list[str]:
    """Return the gangs for which kube-scheduler evicts. The pods of a Workload that loses its quota do not count."""
    released = set(now.placement.released)
    suspended = {pod.name for pod in now.cluster.running if pod.application in released}
    names = {eviction.preemptor for eviction in now.placement.evictions if eviction.victim not in suspended}
    return [app.name for app in now.cluster.applications if app.name in names]


def _without_preemption(cluster: Cluster) -> Cluster:
    return replace(cluster, applications=tuple(replace(app, can_preempt=False) for app in cluster.applications))
