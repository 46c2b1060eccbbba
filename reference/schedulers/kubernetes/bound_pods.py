"""Loads the nodes and bound pods of a snapshot into a scheduler."""

from collections.abc import Iterable, Mapping
from functools import partial
from typing import Final

from reference.cluster import ANYWHERE, Application, Cluster, GangStatus, RunningPod
from reference.cluster.edits import difference
from reference.cluster.settings.kubernetes import DisruptionUnit, KubernetesSettings
from reference.framework.kept import Kept
from reference.framework.spreading import Spreading
from reference.schedulers.domains import labelled
from reference.schedulers.kubernetes.api import Pod
from reference.schedulers.kubernetes.groups import Unit, UnitKind
from reference.schedulers.kubernetes.plan import keys_of, pod_spec
from reference.schedulers.kubernetes.scheduler import Scheduler
from reference.schedulers.names import part

_INFINITY: Final = 2**63
"""Above every priority and start time."""


class Tables:
    """The cache, the snapshot and the index of a new scheduler, with the nodes of ``cluster``.

    If ``kept`` has those of an earlier run on the same nodes, the scheduler takes them over.
    """

    def __init__(self, scheduler: Scheduler, cluster: Cluster, gangs: Mapping[str, GangStatus], kept: Kept) -> None:
        self._scheduler, self._cluster, self._gangs, self._kept = scheduler, cluster, gangs, kept
        apps = (each for app in cluster.applications for each in (app, gangs[app.name].definition))
        keys = sorted({keys for app in apps if app.all_topology for keys in keys_of(app) if keys[1:]})
        self._frame = cluster.nodes, cluster.foreign, keys, scheduler.options
        self._summed: list[RunningPod] = []
        """The pods that are only in their nodes' sums."""
        if last := kept.take("kubernetes", self._frame):
            old, self._summed = last._scheduler, last._summed
            scheduler.take_over_nodes(old)
            return
        for node in cluster.nodes:
            scheduler.add_node(labelled(node, keys))
        infos = scheduler.cache.infos
        for pod in cluster.foreign:
            if pod.node in infos:  # ``Node.occupied`` has its requests
                infos[pod.node].itemise(pod.resources)
                self._summed.append(pod)

    def keep(self, kept: Kept) -> None:
        """Leave the tables to the next run."""
        kept.put("kubernetes", self._frame, self)

    def load(self, pod_groups: Mapping[str, str]) -> dict[str, RunningPod]:
        """Make the bound pods those of the cluster, and return them by their names in the scheduler.

        ``pod_groups`` gives the PodGroup of the pods of partly placed gangs. For speed, a pod that can matter neither
        as a member, as a victim nor as a neighbour is only added to its node's sums.
        """
        cluster, cache, registry = self._cluster, self._scheduler.cache, self._scheduler.registry
        waiting = cluster.applications
        registry.budgets = tuple(budget.for_scheduler(_bound_name) for budget in cluster.disruption_budgets)
        highest = max((app.priority for app in waiting if app.can_preempt), default=-_INFINITY)
        are_selected = _have_rules(waiting)
        spreading = Spreading(cluster, (group.neighbours for app in waiting for group in app.task_groups))
        settings = cluster.settings.kubernetes or KubernetesSettings()
        together = {name: unit for unit in settings.disruption_units for name in unit.pods}
        by_name = {app.name: app for app in waiting}
        found: dict[str, RunningPod] = {}
        summed: list[RunningPod] = []
        for pod in (*cluster.running, *(pod for pod in cluster.foreign if pod.node in cache.infos)):
            unit, own = self._unit(pod, together.get(pod.name)), pod.neighbours
            is_neighbour = are_selected or own.affinity or own.anti_affinity or own.preferred or spreading.counting(own)
            if not (is_neighbour or unit.priority < highest or pod.name in pod_groups):
                summed.append(pod)
                continue
            source = pod, by_name.get(pod.application) if pod.name in pod_groups else None, pod_groups.get(pod.name, "")
            bound = self._kept.get(("bound", pod.name), source, partial(_bound, *source))
            found[bound.name] = pod
            registry.set_unit(bound.name, unit)
            registry.roles[unit.name] = pod.application, pod.task_group or own, pod.resources, pod.lifetime
            self._scheduler.restore_pod(bound, pod.node, pod.started or _INFINITY)
        self._drop_others(found, summed)
        return found

    def _unit(self, pod: RunningPod, shared: DisruptionUnit | None) -> Unit:
        """Return what is evicted together with a pod, and at which priority."""
        status = self._gangs.get(pod.application)
        is_gang = status and status.definition.is_gang and self._cluster.system == "kubernetes"
        gang = status.definition if status and is_gang else None
        priority = _INFINITY if not pod.preemptable else gang.priority if gang else pod.priority
        if shared:
            return Unit(shared.pods[0], UnitKind.COMPOSITE if shared.is_composite else UnitKind.POD_GROUP, priority)
        return Unit(pod.name, UnitKind.POD_GROUP if gang else UnitKind.POD, priority)

    def _drop_others(self, loaded: Mapping[str, RunningPod], summed: list[RunningPod]) -> None:
        """Remove from the cache what is left of the previous cluster."""
        cache = self._scheduler.cache
        for name in [name for name in cache.pods if name not in loaded]:
            cache.remove(name)
        for pod, count in difference(self._summed, summed):
            cache.infos[pod.node].change(pod.resources, count, pod.name)
            cache.changed_nodes.add(pod.node)
        self._summed = summed


def _have_rules(apps: Iterable[Application]) -> bool:
    rules = (group.neighbours for app in apps for group in app.task_groups)
    return any(each.has_required_rules or each.preferred for each in rules)


def _bound(pod: RunningPod, app: Application | None, pod_group: str) -> Pod:
    """A cycle rejects a group whose pods disagree. The reader has already put such gangs on hold."""
    priority, can_preempt = (app.priority, app.can_preempt) if app else (pod.priority, True)
    spec = pod_spec(
        pod.resources, pod.neighbours, ANYWHERE, priority, can_preempt=can_preempt, is_terminating=pod.is_terminating
    )
    return Pod(_bound_name(pod.name), spec, pod_group)


def _bound_name(pod: str) -> str:
    return f"|{part(pod)}"
