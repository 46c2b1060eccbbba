"""Applies the quota that a placement reserves and releases to a Kueue cluster."""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace

from reference.cluster import Caveat, Cluster, Effect, Resources
from reference.cluster.flavors import Flavors
from reference.cluster.placement import FlavorAssignment
from reference.cluster.settings.kueue import PodSetAssignment


def with_reservations(cluster: Cluster, reserved: Iterable[FlavorAssignment], released: Collection[str]) -> Cluster:
    """Evict the ``released`` Workloads, then admit those of ``reserved``. No pod is added or removed."""
    if (settings := cluster.settings.kueue) is None:
        return cluster
    flavors, apps = Flavors(settings), {app.name: app for app in cluster.applications}
    workloads = {
        name: replace(each, admission=(), is_evicted=True, is_queued=False) if name in released else each
        for name, each in flavors.workloads.items()
    }
    new: dict[str, list[FlavorAssignment]] = {}
    for each in reserved:
        new.setdefault(each.application, []).append(each)
    for name, assignments in new.items():
        workload = flavors.workload(apps[name]) if name in apps else workloads.get(name)
        if workload is None or workload.queue not in flavors.queues:
            continue
        admission = []
        for pod_set in workload.pod_sets:
            own = [each for each in assignments if each.pod_set == pod_set.name]
            count, pairs = own[0].count if own else 0, tuple(sorted((each.resource, each.flavor) for each in own))
            usage = Resources(flavors.charged(flavors.queues[workload.queue], pod_set.request)) * count
            admission.append(PodSetAssignment(pod_set.name, count, pairs, usage))
        workloads[name] = replace(workload, admission=tuple(admission), is_evicted=name in released)
    settings = replace(settings, workloads=tuple(workloads.values()))
    return replace(cluster, settings=replace(cluster.settings, kueue=settings))


def reservation_caveats(cluster: Cluster, released: Collection[str] = ()) -> Iterator[Caveat]:
    """Name the Workloads for which the optimum has more freedom than Kueue."""
    waiting = {app.name for app in cluster.applications}
    if not cluster.settings.kueue:
        return
    for each in cluster.settings.kueue.workloads:
        if each.name in released:
            yield Caveat(
                "preemption",
                "the optimum keeps no room on nodes for this victim to restart",
                each.name,
                effects=Effect.ASSUMES,
            )
        elif each.name in waiting and any(pod_set.domains for pod_set in each.admission):
            yield Caveat(
                "topologyAssignment", "the optimum may place its pods outside its topologyAssignment", each.name
            )
