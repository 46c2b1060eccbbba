"""Sorts the pods of YuniKorn into applications, which are the pods with one application ID, and adds each to a builder.

The oldest pod of an application decides its queue and its user. What it becomes then depends on its *origin*, the pod
whose annotation defines task groups:

- With an origin, such as a Spark driver that declares 4 executors, the application is one gang. ``gangs`` adds it.
- Without one, each waiting pod is a gang of one, and each bound pod is only charged to the queue.

A *placeholder* is a pod that YuniKorn creates to hold room for a gang. A pod is *active* if it waits or is bound, and a
*template* stands for pods that do not exist yet. A *header* is an `Application` before its task groups are added.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import (
    NOBODY,
    Application,
    Operator,
    User,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import replicas
from reference.manifests.assembly.queue_system import without_created
from reference.manifests.core.constraints import NODE_NAME
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import YUNIKORN_IGNORES_USER_LABEL
from reference.manifests.kubernetes.resource_quotas import note_placeholder_races
from reference.manifests.yunikorn.application_queues import ApplicationQueues
from reference.manifests.yunikorn.gangs import GangReader
from reference.manifests.yunikorn.labels import (
    ALLOW_PREEMPTION,
    application_id,
    is_placeholder,
)
from reference.manifests.yunikorn.origins import OriginFinder
from reference.manifests.yunikorn.placement import PlacementManager
from reference.manifests.yunikorn.runs import age_order, current_run
from reference.manifests.yunikorn.timeouts import leftover_placeholders
from reference.manifests.yunikorn.users import USER_INFO, USER_LABEL, user_of

_UNIQUE_ID_SUFFIX: Final = "-uniqueautogen"
"""A pod whose ID ends like this gets an application of its own."""


class ApplicationReader:
    """Adds applications to a builder. ``options`` are the settings in YuniKorn's ConfigMaps."""

    def __init__(self, builder: ClusterBuilder, queues: PlacementManager, options: Mapping[str, str]) -> None:
        self._builder = builder
        self._queues = ApplicationQueues(queues, builder.index)
        enabled = {key for key, text in options.items() if text.lower() in ("1", "t", "true")}
        self._generates_unique_ids = "admissionController.filtering.generateUniqueAppId" in enabled
        self._origins = OriginFinder(builder, has_gangs="service.disableGangScheduling" not in enabled)
        self.gangs = GangReader(builder, self._origins, self._queues)
        classes = builder.index.of("scheduling.k8s.io", "PriorityClass")
        self._opted_out = {obj.name for obj in classes if obj.annotations().raw.get(ALLOW_PREEMPTION) == "false"}
        """The priority classes whose pods ask not to be preempted."""
        self.names: set[str] = set()
        """The IDs of the applications that have been read."""
        self.required_nodes: dict[str, str] = {}
        """The one node of each pod of a DaemonSet."""

    def read(self, pods: Sequence[Pod]) -> None:
        """Add the applications of ``pods``, oldest first."""
        applications = self._by_application(pods)
        self.names.update(applications)
        for name in sorted(applications, key=lambda name: min(map(age_order, applications[name]))):
            members = applications[name]
            # In a live cluster, ``isolated`` reports an unreadable application and lets the others be read.
            with self._builder.isolated(members[0], name, members):
                self._add_application(name, sorted(current_run(members), key=age_order))
        note_placeholder_races(self._builder, self.gangs.reserving, pods)  # for the room in a ResourceQuota

    def _by_application(self, pods: Sequence[Pod]) -> dict[str, list[Pod]]:
        applications: dict[str, list[Pod]] = {}
        for pod in pods:
            name = self._application_id(pod)
            if name and not name.endswith(_UNIQUE_ID_SUFFIX):
                applications.setdefault(name, []).append(pod)
            else:
                applications |= {f"{replica.namespace}-{replica.name}": [replica] for replica in replicas(pod)}
        return applications

    def _application_id(self, pod: Pod) -> str:
        """Return the ID that the pod states or will get, or "" if it gets one of its own."""
        stated = application_id(pod)
        if stated:
            return stated.string()
        # An operator that asks for a gang gives all its pods one ID, and so does Spark.
        if pod.workload and (pod.workload.gang or (pod.is_template and "spark-role" in pod.labels)):
            return pod.workload.full_name
        return "" if self._generates_unique_ids else f"yunikorn-{pod.namespace}-autogen"

    def _add_application(self, name: str, pods: list[Pod]) -> None:
        """Add one application. ``pods`` are oldest first."""
        origin = self._origins.find(name, pods)
        if origin is None and not any(pod.is_active for pod in pods):
            return
        user = self._user_of(pods[0])
        header = Application(name, self._queues.queue_of(name, pods, user), (), user=user)
        pods = self._without_leftovers(header, pods)
        active = [pod for pod in pods if pod.is_active]
        if origin is None:
            self._add_one_by_one(header, active)
        elif pods:
            # Pods that state the ID may be those that a template stands for, and must not count twice.
            self.gangs.add(header, origin, without_created(pods) if application_id(origin) else pods)
            for pod in active:
                self._amend_if_running(pod)

    def _user_of(self, pod: Pod) -> User:
        label = pod.labels.get(USER_LABEL)
        if label and USER_INFO not in pod.annotations and self._builder.release in YUNIKORN_IGNORES_USER_LABEL:
            self._builder.diagnostics.add(label, f"this release of YuniKorn ignores the label {USER_LABEL}", USER_LABEL)
            return NOBODY
        return user_of(pod, self._builder.diagnostics)

    def _without_leftovers(self, header: Application, pods: list[Pod]) -> list[Pod]:
        """Charge the placeholders that no pod replaces and no timer removes as plain load. Return the other pods."""
        leftovers = leftover_placeholders(header.name, pods, self._builder)
        for pod in pods:
            if pod in leftovers:
                self._builder.bound.charge(pod, header.queue, replace(header, name=f"{header.name} (placeholders)"))
        return [pod for pod in pods if pod not in leftovers]

    def _add_one_by_one(self, header: Application, active: list[Pod]) -> None:
        for pod in active:
            if pod.is_bound:
                self._builder.bound.charge(pod, header.queue, header)
                self._amend_if_running(pod)
            else:
                self._add_waiting_pod(header, pod)

    def _add_waiting_pod(self, header: Application, pod: Pod) -> None:
        name = f"{header.name}/{pod.name}"
        priority = self._builder.priorities.value(pod.spec)
        single = replace(header, name=name, priority=priority, is_gang=False, application_id=header.name)
        with self._builder.isolated(pod, name, [pod]):
            self._builder.add_singly(pod, single)
            if _is_daemon(pod):  # its DaemonSet has given it an affinity to the name of its node
                for term in self._builder.shapes.of(pod).constraints.affinity_terms:
                    for rule in term:
                        if rule.key == NODE_NAME and rule.operator is Operator.IN and rule.values:
                            self.required_nodes[name] = rule.values[0]

    def _amend_if_running(self, pod: Pod) -> None:
        """Add what only YuniKorn knows of a pod, if the builder has charged it to a queue."""
        running = self._builder.bound.running
        if not (pod.is_bound and pod.full_name in running):
            return
        bound = running[pod.full_name]
        stated = pod.annotations.raw.get(ALLOW_PREEMPTION)  # this overrides the annotation of its priority class
        preemptable = stated == "true" or (stated != "false" and bound.priority_class not in self._opted_out)
        if is_placeholder(pod) or not preemptable:
            running[bound.name] = replace(bound, is_placeholder=is_placeholder(pod), preemptable=preemptable)
        if _is_daemon(pod):
            self.required_nodes[bound.name] = pod.node


def _is_daemon(pod: Pod) -> bool:
    return bool(pod.owners) and pod.owners[0][0] == "DaemonSet"
