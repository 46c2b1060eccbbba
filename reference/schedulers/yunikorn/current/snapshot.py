"""Start the current core from a snapshot of a cluster.

Time 0 is the latest timestamp in the snapshot. Bound pods are recovered, and every pending pod is asked for at time 0.
"""

from __future__ import annotations

from dataclasses import replace

from reference.cluster import Application, Cluster, RunningPod
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.schedulers.yunikorn.current.gangs import Gangs
from reference.schedulers.yunikorn.nodes import Nodes
from reference.schedulers.yunikorn.options import NodeOrder

SHIM_INTERVAL_MS = 1000
"""The shim submits pods once a second (``service.schedulingInterval``)."""


def empty_nodes(cluster: Cluster, node_order: NodeOrder | None = None) -> Nodes:
    """Return the table of the cluster's nodes, without the pods of its queues."""
    weights = (cluster.settings.yunikorn or YuniKornSettings()).resource_weights
    return Nodes(cluster.nodes, node_order or NodeOrder(cluster.node_sort_policy), weights=weights)


def start(
    cluster: Cluster, node_order: NodeOrder | None = None, *, submit: bool = True, nodes: Nodes | None = None
) -> Gangs:
    """Return a core with the nodes, bound pods and gangs of ``cluster``. No cycle has run yet.

    With ``submit=False`` the caller submits the gangs that have no bound pod, and the shim answers without delay.
    ``nodes`` is the result of ``empty_nodes``, if the caller has it.
    """
    settings = cluster.settings.yunikorn or YuniKornSettings()
    recovered, fixed = _split(cluster, settings)
    run = Gangs(
        replace(cluster, running=fixed),
        node_order or NodeOrder(cluster.node_sort_policy),
        interval_ms=SHIM_INTERVAL_MS if submit else 0,
        preemption=settings.preemption,
    )
    run.partition.add_first_nodes(nodes or empty_nodes(cluster, node_order))
    run.partition.nodes.system = cluster.system
    times = [max(pod.created, pod.started) for pod in (*cluster.running, *cluster.foreign)]
    run.snapshot_time = max([settings.snapshot_time, *times, *(app.created for app in cluster.applications)])
    definitions = {name: status.definition for name, status in cluster.gangs().items()}
    for app in _by_age(cluster, recovered):
        if submit or app.counts_as in recovered:
            run.submit(app, definitions[app.name], recovered.pop(app.counts_as, ()))
    for name, pods in recovered.items():
        run.recover(name, pods)
    return run


def _split(cluster: Cluster, settings: YuniKornSettings) -> tuple[dict[str, list[RunningPod]], tuple[RunningPod, ...]]:
    """Return the pods that may be released, by application, and the others, which only count as usage."""
    waiting = {app.counts_as: app.queue for app in cluster.applications}
    guaranteed = any(queue.guaranteed for name in set(waiting.values()) for queue in cluster.queues.path(name))
    pinned = dict(settings.required_nodes)
    evicts = (settings.preemption and guaranteed) or any(app.name in pinned for app in cluster.applications)
    leaves = {queue.name for queue in cluster.queues.leaves()}
    queue_of = dict(waiting)
    groups = {name: each.task_group for each in settings.undersized for name in each.placeholders}
    recovered: dict[str, list[RunningPod]] = {}
    fixed: list[RunningPod] = []
    for pod in cluster.running:
        name = pod.application
        needed = name and (evicts or name in waiting) and pod.queue in leaves and not pod.is_terminating
        if needed and queue_of.setdefault(name, pod.queue) == pod.queue:
            recovered.setdefault(name, []).append(
                replace(pod, task_group=groups[pod.name]) if pod.name in groups else pod
            )
        else:
            fixed.append(pod)
    return recovered, tuple(replace(p, application="") if queue_of.get(p.application) == p.queue else p for p in fixed)


def _by_age(cluster: Cluster, recovered: dict[str, list[RunningPod]]) -> list[Application]:
    """Order the gangs by submission. An application is as old as its oldest pod, which may be a bound one."""
    ordered = sorted(cluster.applications, key=lambda app: (app.submitted, app.name))
    times = [app.created for app in ordered]
    if all(times) and times == sorted(times):
        oldest = {name: min(pod.created for pod in pods) for name, pods in recovered.items()}
        ordered.sort(key=lambda app: min(app.created, oldest.get(app.counts_as) or app.created))
    return ordered
