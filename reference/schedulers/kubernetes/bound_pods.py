"""Loads the nodes and bound pods of a snapshot into a scheduler."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from reference.cluster import ANYWHERE, Cluster, GangStatus, RunningPod
from reference.cluster.settings.kubernetes import KubernetesSettings
from reference.schedulers.domains import labelled
from reference.schedulers.kubernetes.api import Pod
from reference.schedulers.kubernetes.groups import Unit, UnitKind
from reference.schedulers.kubernetes.plan import keys_of, pod_spec
from reference.schedulers.kubernetes.scheduler import Scheduler
from reference.schedulers.names import part

_INFINITY: Final = 2**63
"""Above every priority and start time."""


def load_cluster(
    scheduler: Scheduler, cluster: Cluster, gangs: Mapping[str, GangStatus], pod_groups: Mapping[str, str]
) -> dict[str, RunningPod]:
    """Add nodes and bound pods, and return the pods by their names in the scheduler.

    ``pod_groups`` gives the PodGroup of the pods of partly placed gangs. For speed, a pod that can matter neither as a
    member, as a victim nor as a neighbour is only added to its node's sums.
    """
    waiting = cluster.applications
    keys = sorted({keys for app in waiting for each in (app, gangs[app.name].definition) for keys in keys_of(each)})
    for node in cluster.nodes:
        scheduler.add_node(labelled(node, keys))
    infos, registry = scheduler.cache.infos, scheduler.registry
    registry.budgets = cluster.disruption_budgets
    foreign = [pod for pod in cluster.foreign if pod.node in infos]
    for pod in foreign:  # taken out of Node.occupied here, and added like any other pod below
        infos[pod.node].itemise(pod.resources)
        infos[pod.node].change(pod.resources, -1)
    highest = max((app.priority for app in waiting if app.can_preempt), default=-_INFINITY)
    rules = (group.neighbours for app in waiting for group in app.task_groups)
    are_selected = any(each.has_required_rules or each.preferred or each.preferred_spread for each in rules)
    settings = cluster.settings.kubernetes or KubernetesSettings()
    together = {name: unit for unit in settings.disruption_units for name in unit.pods}
    by_name = {app.name: app for app in waiting}
    found: dict[str, RunningPod] = {}
    for pod in (*cluster.running, *foreign):
        status, own = gangs.get(pod.application), pod.neighbours
        gang = status.definition if status and status.definition.is_gang and cluster.system == "kubernetes" else None
        priority = _INFINITY if not pod.preemptable else gang.priority if gang else pod.priority
        is_neighbour = are_selected or own.affinity or own.anti_affinity or own.preferred
        if not (is_neighbour or priority < highest or pod.name in pod_groups):
            infos[pod.node].change(pod.resources)
            continue
        name = f"|{part(pod.name)}"
        found[name] = pod
        # A cycle rejects a group whose pods disagree. The reader has already put such gangs on hold.
        app = by_name.get(pod.application) if pod.name in pod_groups else None
        stated, can_preempt = (app.priority, app.can_preempt) if app else (pod.priority, True)
        spec = pod_spec(
            pod.resources, own, ANYWHERE, stated, can_preempt=can_preempt, is_terminating=pod.is_terminating
        )
        unit = Unit(pod.name, UnitKind.POD_GROUP if gang else UnitKind.POD, priority)
        if shared := together.get(pod.name):
            unit = Unit(shared.pods[0], UnitKind.COMPOSITE if shared.is_composite else UnitKind.POD_GROUP, priority)
        registry.set_unit(name, unit)
        scheduler.create_pod(Pod(name, spec, pod_groups.get(pod.name, "")), pod.node)
        registry.pods[name].started = pod.started or _INFINITY
    return found
