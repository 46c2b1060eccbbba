"""The waiting pods of other schedulers that may keep room for good, or evict the pods of a gang.

Their caveats put every gang in doubt. They are also listed in ``Cluster.expected``, so that an analysis can replace
those caveats with ones for the gangs that the pods can really affect.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cache, cached_property

from reference.cluster import Application, Caveat, Cluster, Effect, Node, TaskGroup
from reference.cluster.cluster import FOREIGN_PREEMPTOR, FOREIGN_SERVICE
from reference.cluster.controller import SUBMITTERS
from reference.cluster.gang import with_one_pod
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.constraints import NODE_NAME
from reference.manifests.core.devices import OF_CLASS
from reference.manifests.core.pods import LASTING, Pod
from reference.manifests.core.shapes import Shape
from reference.manifests.core.templates import text_at
from reference.manifests.scheduler_names import HOW_TO_NAME


class ForeignPods:
    """Collects the pods of each other scheduler, and then adds them to the finished cluster."""

    def __init__(self, builder: ClusterBuilder, placeholders_of: Callable[[Pod], Sequence[TaskGroup] | None]) -> None:
        """``placeholders_of`` gives what a scheduler may reserve for a pod, or None if that cannot be read."""
        self._builder, self._placeholders_of = builder, cache(placeholders_of)
        self._services: list[Pod] = []
        self._preemptors: list[Pod] = []

    def add(self, pods: Sequence[Pod], *, is_kube_scheduler: bool) -> None:
        """kube-scheduler preempts pods of any scheduler, and does not know their gangs."""
        priorities = self._builder.priorities
        lowest = min((each.priority for each in self._builder.running.values() if each.application), default=None)
        for pod in (pod for pod in pods if pod.is_waiting and pod.hold is None):
            if pod.follows:
                if pod.lifetime in LASTING:
                    pod.follows.missing_replicas = pod.count
                continue
            if pod.lifetime in LASTING and not _is_submitter(pod):
                self._services.append(pod)
            may_preempt = is_kube_scheduler and priorities.can_preempt(pod.spec)
            if may_preempt and lowest is not None and priorities.value(pod.spec) > lowest:
                self._preemptors.append(pod)

    def added_to(self, cluster: Cluster) -> Cluster:
        """Note the caveats, and return the cluster with the pods among the expected ones."""
        if not (self._services or self._preemptors or self._builder.unmodelled):
            return cluster
        nodes = _with_names(cluster.nodes)
        self._note_quotas(cluster)
        services = [*self._services, *self._unmodelled_rivals(cluster, nodes)]
        expected: list[Application] = []
        for subject, pods in ((FOREIGN_SERVICE, services), (FOREIGN_PREEMPTOR, self._preemptors)):
            if not (doubtful := [pod for pod in pods if not self._is_bounded(pod, subject, nodes)]):
                gangs = self._as_gangs(pods, subject)
                expected += gangs.values()
                doubtful = [pod for pod in gangs if self._fits_a_node(pod, nodes)]
                if subject == FOREIGN_SERVICE:
                    expected += self._placeholders(pods)
                    doubtful += filter(self._placeholders_of, pods)
            if doubtful:
                self._builder.notices.caveat(doubtful[0].source, self._caveat(doubtful[0], subject))
        terms = (term for app in expected for term in app.task_groups[0].constraints.affinity_terms)
        selects_by_name = any(requirement.key == NODE_NAME for term in terms for requirement in term)
        return replace(
            cluster, nodes=nodes if selects_by_name else cluster.nodes, expected=(*cluster.expected, *expected)
        )

    def _note_quotas(self, cluster: Cluster) -> None:
        """At worst, pods that have yet to be created use up the ResourceQuotas of their namespace."""
        limited = (pod for pod in self._services if pod.namespace in cluster.quota_namespaces)
        new = {pod.namespace: pod for pod in limited if pod.is_template or self._placeholders_of(pod)}
        for name, gang in cluster.gangs().items() if new else ():
            if pod := new.get(gang.definition.namespace):
                text = f"pod {pod.full_name} of another scheduler may keep the ResourceQuota that {name} needs"
                self._builder.notices.caveat(pod.source, Caveat("foreign quota", text, name))

    def _unmodelled_rivals(self, cluster: Cluster, nodes: Sequence[Node]) -> list[Pod]:
        """Put the gangs of unmodelled schedulers in doubt, and return their pods, which may stay on any node."""
        builder, pods = self._builder, self._builder.unmodelled
        if not pods:
            return []
        gangs = {pod: name for name, parts in builder.parts.items() if len(parts) == 1 for pod in parts[0].pods}
        has_others = any(pod.is_waiting and pod not in pods for pod in gangs)
        kueue = cluster.settings.kueue
        adds_tolerations = kueue is not None and any(flavor.tolerations for flavor in kueue.flavors)
        nodes = [replace(node, taints=()) for node in nodes] if adds_tolerations else nodes
        shapes = filter(None, (builder.shapes.stated(pod) for pod in builder.pods if pod.is_active))
        lowest = min((builder.priorities.default if s.priority is None else s.priority for s in shapes), default=0)
        rivals = []
        for pod, consequence in pods.items():
            gang = gangs.get(pod, "") if self._is_bounded(pod, FOREIGN_SERVICE, nodes) else ""
            if gang and (self._fits_a_node(pod, nodes) or self._placeholders_of(pod)):
                # Nothing says which victims such a scheduler chooses.
                if has_others and not adds_tolerations and builder.priorities.value(pod.spec) <= lowest:
                    rivals.append(pod)
                else:
                    gang = ""
            text = f"the scheduler {pod.scheduler} {consequence}. {HOW_TO_NAME}"
            builder.notices.caveat(pod.source, Caveat("spec.schedulerName", text, gang))
        return rivals

    def _is_bounded(self, pod: Pod, subject: str, nodes: Sequence[Node]) -> bool:
        """Return whether the pod's shape and placeholders cover all that it can take from a gang on the nodes."""
        if self._builder.shapes.stated(pod) is None or self._placeholders_of(pod) is None:
            return False
        if not (_claims_devices(pod) and self._fits_a_node(pod, nodes)):
            return True
        # Devices can tie a preemptor to a full node, although others have room. The shape lacks its volumes too.
        return subject == FOREIGN_SERVICE and not (self._gangs_use_devices or pod.claimed.has_volumes)

    @cached_property
    def _gangs_use_devices(self) -> bool:
        """A DeviceClass can also serve a request for an extended resource."""
        builder = self._builder
        classes = builder.index.of("resource.k8s.io", "DeviceClass")
        extended = {text_at(each.spec, "extendedResourceName") for each in classes} - {""}
        pods = [*builder.stand_ins.values(), *(pod for own in builder.collection.members.values() for pod in own)]
        requested = {name for shape in filter(None, map(builder.shapes.stated, pods)) for name in shape.request}
        return any(map(_claims_devices, pods)) or any(n in extended or n.startswith(OF_CLASS) for n in requested)

    def _shape(self, pod: Pod) -> Shape:
        """Claims of devices may be only partly understood, so they rule out no node."""
        shapes = self._builder.shapes
        return (shapes.stated(pod) if _claims_devices(pod) else None) or shapes.of(pod)

    def _fits_a_node(self, pod: Pod, nodes: Sequence[Node]) -> bool:
        shape = self._shape(pod)
        request = with_one_pod(shape.request)
        return any(node.admits(shape.constraints) and node.counted(request).fits_in(node.capacity) for node in nodes)

    def _as_gangs(self, pods: Sequence[Pod], subject: str) -> dict[Pod, Application]:
        """Return one gang for the pods of each shape, under the first of them."""
        shapes, priorities = self._builder.shapes, self._builder.priorities
        equal: dict[Hashable, list[Pod]] = {}
        for pod in pods:
            equal.setdefault((pod.namespace, shapes.key(pod), _claims_devices(pod)), []).append(pod)
        found = {}
        for own in equal.values():
            first, shape, count = own[0], self._shape(own[0]), sum(pod.count for pod in own)
            found[first] = Application(
                f"pod {first.full_name} of another scheduler",
                "",
                (TaskGroup(subject, count, shape.request, shape.constraints, neighbours=shape.neighbours),),
                priority=priorities.value(first.spec),
                namespace=first.namespace,
                is_gang=False,
                can_preempt=subject == FOREIGN_PREEMPTOR,
            )
        return found

    def _placeholders(self, pods: Sequence[Pod]) -> Iterator[Application]:
        """At worst, each pod is an application with placeholders of its own."""
        owners: dict[TaskGroup, list[Pod]] = {}
        for pod in pods:
            for group in self._placeholders_of(pod) or ():
                owners.setdefault(group, []).append(pod)
        for group, own in owners.items():
            count = group.min_member * sum(pod.count for pod in own)
            yield Application(
                f"task group {group.name} of pod {own[0].full_name} of another scheduler",
                "",
                (
                    TaskGroup(
                        FOREIGN_SERVICE, count, group.min_resource, group.constraints, neighbours=group.neighbours
                    ),
                ),
                namespace=own[0].namespace,
                is_gang=False,
                can_preempt=False,
            )

    def _caveat(self, pod: Pod, subject: str) -> Caveat:
        if subject == FOREIGN_SERVICE:
            return Caveat(
                subject, f"pod {pod.full_name} of another scheduler waits, and may keep the room that it gets"
            )
        priority = self._builder.priorities.value(pod.spec)
        text = f"pod {pod.full_name} waits for kube-scheduler with priority {priority} and may evict a gang's pods"
        return Caveat(subject, text, effects=Effect.EVICTS)


def _claims_devices(pod: Pod) -> bool:
    return bool(pod.spec.mapping().get("resourceClaims"))


def _with_names(nodes: Iterable[Node]) -> tuple[Node, ...]:
    return tuple(replace(node, labels={**node.labels, NODE_NAME: node.name}) for node in nodes)


def _is_submitter(pod: Pod) -> bool:
    """A RayJob's submitter comes after its cluster, and ends with the job even if the cluster stays."""
    return pod.workload is not None and pod.workload.source.kind == "RayJob" and pod.role in SUBMITTERS
