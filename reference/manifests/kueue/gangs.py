"""Kueue's gangs: Workloads, and the Workloads that Kueue will create for jobs and pods that name a queue.

A pod set is a task group, and ``minCount`` allows partial admission. Slices of a pod set are task groups of their own.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import (
    PODS,
    Application,
    CompositeGroup,
    Reason,
    ReasonCode,
    Resources,
    TopologyConstraint,
)
from reference.manifests.admission import admitted
from reference.manifests.builder import ClusterBuilder, replicas
from reference.manifests.fields import pod_caveats
from reference.manifests.gangs import Part, levels_down_to, split_by_shape, workload_parts
from reference.manifests.kueue.queues import GROUP, Flavor, KueueQueues
from reference.manifests.objects import Object, whole_number
from reference.manifests.pods import Pod, PodState
from reference.manifests.queue_system import Groups, by_workload
from reference.manifests.slices import Slices, slice_part
from reference.parsing.document import Field

QUEUE_NAME: Final = "kueue.x-k8s.io/queue-name"
PRIORITY_CLASS: Final = "kueue.x-k8s.io/priority-class"
MIN_PARALLELISM: Final = "kueue.x-k8s.io/job-min-parallelism"
POD_GROUP: Final = "kueue.x-k8s.io/pod-group-name"
POD_GROUP_SIZE: Final = "kueue.x-k8s.io/pod-group-total-count"
_TOPOLOGY_ANNOTATIONS: Final = {
    "kueue.x-k8s.io/podset-required-topology": "required",
    "kueue.x-k8s.io/podset-preferred-topology": "preferred",
    "kueue.x-k8s.io/podset-group-name": "podSetGroupName",
    "kueue.x-k8s.io/podset-slice-required-topology": "podSetSliceRequiredTopology",
    "kueue.x-k8s.io/podset-slice-size": "podSetSliceSize",
}
_PodSets = list[tuple[Part, Field | None]]
"""Each pod set with its topologyRequest."""


@dataclass(slots=True)
class KueueGangs:
    """Adds Workloads to the cluster. ``uncovered`` are the resources that they ask of a ClusterQueue without quota."""

    builder: ClusterBuilder
    queues: KueueQueues
    uncovered: dict[str, set[str]] = field(default_factory=dict)

    def read(self, pods: Sequence[Pod]) -> None:
        """Add every Workload, and the gangs of ``pods`` that have none yet."""
        groups = Groups(self.builder.index.of(GROUP, "Workload"))
        for pod in pods:
            if pod.hold is not None and pod.hold.code is ReasonCode.SUSPENDED:
                pod.hold = None  # Kueue resumes a job when it admits it

        def named(pod: Pod) -> str | None:
            stated = pod.annotations.first("kueue.x-k8s.io/workload") or pod.label(
                "kueue.x-k8s.io/prebuilt-workload-name"
            )
            if stated is not None and f"{pod.namespace}/{stated.string()}" in groups.objects:
                return stated.string()
            return pod.labels.raw.get(POD_GROUP)

        members, rest = groups.sort(pods, named)
        for name, own in members.items():
            with self.builder.isolated(groups.objects.get(name) or own[0], name, own):
                if name in groups.objects:
                    self._stored(groups.objects[name], own)
                else:
                    self._implied(name, own)
        for own in by_workload(pod for pod in rest if not groups.owning(pod)).values():
            workload = own[0].workload
            with self.builder.isolated(own[0], workload.full_name if workload else own[0].full_name, own):
                if workload is not None and not workload.independent:
                    self._implied(workload.full_name, own)
                else:
                    for pod in (one for each in own for one in replicas(each)):
                        self._implied(pod.full_name, [pod])

    def _stored(self, each: Object, pods: list[Pod]) -> None:
        spec, builder, admission = each.spec, self.builder, each.status.get("admission")
        queue = self._cluster_queue(spec.optional("queueName", Field.string, ""), each.namespace)
        counts: dict[str, Field | None] = {}
        if admission is not None:
            if (reserved := admission.optional("clusterQueue", Field.string, "")) in self.queues.quotas:
                queue = reserved
            for assignment in admission.list_of("podSetAssignments"):
                counts[assignment.optional("name", Field.string, "main")] = assignment.get("count")
        pod_sets: _PodSets = []
        for pod_set in spec.need("podSets", "a list of pod sets").elements():
            name, size = pod_set.optional("name", Field.name, "main"), whole_number(pod_set.get("count"), 1)
            if any(name == other.name for other, _ in pod_sets):
                raise pod_set.error("each pod set once", f"the pod set {name!r} a second time")
            fewest = pod_set.get("minCount")
            least = size if fewest is None else fewest.integer(1, max(size, 1), f"1 to {size}, the count")
            if admission is not None:
                least = size = whole_number(counts.get(name), size)
            template = admitted(pod_set.need("template", "a pod template"), each.namespace, builder.index)
            for caveat in pod_caveats(template) if admission is None else ():
                builder.notices.caveat(template, replace(caveat, gang=each.full_name))
            shape = builder.shapes.of_template(template, each.namespace)
            pod_sets.append((Part(name, least, size, shape), pod_set.get("topologyRequest")))
        priority, reference = builder.priorities.value(spec), spec.get("priorityClassRef")
        if builder.priorities.of(spec) is None and reference is not None:
            priority = builder.priorities.named(reference.need("name", "the name of a priority class"))
        header, parts = self._gang(each.full_name, queue, priority, self._with_pods(pod_sets, pods))
        is_active, condition = spec.optional("active", Field.boolean, True), each.condition("QuotaReserved")
        builder.add(
            each,
            header,
            parts,
            pods,
            hold=None if is_active else Reason("the Workload is not active", ReasonCode.SUSPENDED),
            holds_quota=admission is not None and not each.has_condition("Finished"),
            finished=each.has_condition("Finished"),
            message=condition.optional("message", Field.string, "") if condition and admission is None else "",
        )

    def _with_pods(self, pod_sets: _PodSets, pods: Sequence[Pod]) -> _PodSets:
        """Assign each pod to the pod set that it names, or else to one with its request that has room."""
        members: dict[str, list[Pod]] = {part.name: [] for part, _ in pod_sets}
        for pod in pods if pod_sets else ():
            if (pod.is_active and not pod.is_terminating) or pod.state is PodState.SUCCEEDED:
                marks = (
                    pod.labels.raw.get("kueue.x-k8s.io/podset"),
                    pod.annotations.raw.get("kueue.x-k8s.io/role-hash"),
                )
                names, request = (*marks, pod.role.lower()), self.builder.shapes.of(pod).request
                fits = [
                    (p.name in names, p.shape.request == request, len(members[p.name]) < p.size) for p, _ in pod_sets
                ]
                members[pod_sets[fits.index(max(fits))][0].name].append(pod)
        return [(replace(part, pods=tuple(members[part.name])), request) for part, request in pod_sets]

    def _implied(self, name: str, pods: list[Pod]) -> None:
        builder, first, workload = self.builder, pods[0], pods[0].workload
        minimum = None
        if workload is not None and not workload.independent:
            parts = [replace(part, least=part.size) for part in workload_parts(pods, builder.shapes)[0]]
            if len(parts) == 1 and (fewest := first.annotation(MIN_PARALLELISM)) is not None:
                size = workload.pod_sets[0].count
                parts = [replace(parts[0], least=min(_count(fewest, size, "the parallelism"), parts[0].size))]
        else:
            counted = [pod for pod in pods if pod.is_active or pod.state is PodState.SUCCEEDED]
            parts = split_by_shape("main", counted, None, builder.shapes)
            if (stated := first.annotations.first(POD_GROUP_SIZE)) is not None:
                minimum = _count(stated, 2**31 - 1, "the size of the group")
        label, named = first.label(QUEUE_NAME), first.label(PRIORITY_CLASS)
        priority = builder.priorities.named(named) if named else builder.priorities.value(*(pod.spec for pod in pods))
        queue = self._cluster_queue(label.string() if label else "default", first.namespace)
        header, parts = self._gang(name, queue, priority, [(part, _topology_request(part.pods[0])) for part in parts])
        source = workload.source if workload else first
        builder.add(source, header, parts, pods, minimum=minimum, holds_quota=any(pod.is_bound for pod in pods))

    def _cluster_queue(self, name: str, namespace: str) -> str | Reason:
        target = self.queues.local.get(f"{namespace}/{name}")
        if target is None:
            return Reason(f"LocalQueue {namespace}/{name} does not exist", ReasonCode.MISSING_QUEUE, queue=name)
        if target.string() not in self.queues.quotas:
            return Reason(
                f"ClusterQueue {target.value} does not exist", ReasonCode.MISSING_QUEUE, queue=target.string()
            )
        return target.string()

    def _gang(self, name: str, queue: str, priority: int, pod_sets: _PodSets) -> tuple[Application, list[Part]]:
        parts: list[Part] = []
        composites: dict[str, CompositeGroup] = {}
        together: dict[str, list[str]] = {}
        near: dict[str, tuple[TopologyConstraint, ...]] = {}
        for part, request in pod_sets:
            flavor = self.flavored(queue, part.shape.request)
            group = request.get("podSetGroupName") if request else None
            topology = self._topology(request, flavor) if request else ()
            part = replace(part, shape=part.shape.at(flavor.constraints), topology=() if group else topology)
            inner, composite = self._sliced(part, request, flavor)
            parts += inner
            if composite:
                composites[part.name] = composite
            if group is not None and part.size:
                together.setdefault(group.name(), []).append(part.name)
                near.setdefault(group.name(), topology)
        for own, members in together.items():
            key = f"{own}-group" if own in {part.name for part in parts} | composites.keys() else own
            composites[key] = CompositeGroup(key, tuple(members), len(members), near[own])
        path = queue if isinstance(queue, Reason) else self.queues.queues.paths[queue]
        return Application(name, path, (), composites=tuple(composites.values()), priority=priority), parts

    def flavored(self, queue: str, request: Resources) -> Flavor:
        """What the flavor of a ClusterQueue adds to pods with this request; notes what it has no quota of."""
        if isinstance(queue, Reason):
            return Flavor()
        quotas = self.queues.quotas[queue].nominal
        self.uncovered.setdefault(queue, set()).update(
            name for name, amount in request.items() if amount and name not in quotas and name != PODS
        )
        return self.queues.flavor_of(queue, request)

    def _topology(self, request: Field, flavor: Flavor) -> tuple[TopologyConstraint, ...]:
        found: list[TopologyConstraint] = []
        for key, required in (("required", True), ("preferred", False)):
            label = request.get(key)
            if label is not None:
                found.append(TopologyConstraint(self._keys(label, flavor), required))
        return tuple(found)

    def _keys(self, label: Field, flavor: Flavor) -> tuple[str, ...]:
        """The levels down to that of ``label`` in the flavor's Topology; the label alone where that is not known."""
        topology = next((each for each in self.builder.topologies if each.name == flavor.topology), None)
        return levels_down_to(label, topology, "no Topology of the flavor is given", self.builder.notices)

    def _sliced(self, part: Part, request: Field | None, flavor: Flavor) -> tuple[list[Part], CompositeGroup | None]:
        level = request.get("podSetSliceRequiredTopology") if request else None
        if request is None or level is None:
            return [part], None
        size = request.need("podSetSliceSize", "the pods of a slice").integer(1, 2**31 - 1)
        if part.size % size:
            raise request.need("podSetSliceSize", "a size").error(f"a divisor of the count ({part.size})")
        near = (TopologyConstraint(self._keys(level, flavor)),)
        if size == part.size or not part.size:
            return [replace(part, topology=(*part.topology, *near))], None
        return slice_part(part, Slices(size, -(-part.least // size), near), self.builder.notices, request)


def _count(text: Field, most: int, what: str) -> int:
    if not (text.string().isdecimal() and len(text.string()) < 11 and 1 <= int(text.string()) <= most):
        raise text.error(f"1 to {most}, {what}")
    return int(text.string())


def _topology_request(pod: Pod) -> Field | None:
    """Return the topologyRequest that Kueue derives from a pod's annotations."""
    stated = {key: text for name, key in _TOPOLOGY_ANNOTATIONS.items() if (text := pod.annotation(name)) is not None}
    values = {key: text.value for key, text in stated.items()}
    if "podSetSliceSize" in stated:
        values["podSetSliceSize"] = _count(stated["podSetSliceSize"], 2**31 - 1, "the pods of a slice")
    return next((Field(each.document, each.path, values) for each in stated.values()), None)
