"""The waiting pods of other schedulers that may keep room for good, or evict the pods of a gang.

Their caveats put every gang in doubt. They are also listed in ``Cluster.expected``, so that an analysis can replace
those caveats with ones for the gangs that the pods can really affect.
"""

import operator
from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import replace
from functools import cache, cached_property, reduce
from typing import Final

from reference.cluster import Application, Caveat, Cluster, Constraints, Effect, Node, Resources, TaskGroup
from reference.cluster.cluster import FOREIGN_PREEMPTOR, FOREIGN_SERVICE, TIED_PREEMPTOR
from reference.cluster.gang import with_one_pod
from reference.cluster.job_labels import SUBMITTERS
from reference.cluster.reasons import CaveatCode
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.attachments import PREFIX as ATTACHMENTS
from reference.manifests.core.constraints import NODE_NAME, with_name_label
from reference.manifests.core.devices import OF_CLASS
from reference.manifests.core.lifetimes import LASTING, lifetime_of
from reference.manifests.core.mounts import read_mounts
from reference.manifests.core.pods import Pod
from reference.manifests.core.shape import Shape
from reference.manifests.quantity import kubernetes_amount
from reference.manifests.scheduler_names import HOW_TO_NAME

_MAY_FIT_ELSEWHERE: Final = Effect.ADMITS | Effect.SKIPS_FILTERS | Effect.MOVES_PODS


class ForeignPods:
    """Collects the pods of each other scheduler, and then adds them to the finished cluster."""

    def __init__(self, builder: ClusterBuilder, placeholders_of: Callable[[Pod], Sequence[TaskGroup] | None]) -> None:
        """``placeholders_of`` gives what a scheduler may reserve for a pod, or None if that cannot be read."""
        self._builder, self._placeholders_of = builder, cache(placeholders_of)
        self._services: list[Pod] = []
        self._preemptors: list[Pod] = []

    def add(self, pods: Sequence[Pod], *, is_kube_scheduler: bool) -> None:
        """kube-scheduler preempts pods of any scheduler, and does not know their gangs."""
        for pod in (pod for pod in pods if pod.is_waiting and pod.hold is None):
            existing = pod.future.follows
            if existing:
                if lifetime_of(pod) in LASTING:
                    existing.troubles = replace(existing.troubles, missing_replicas=pod.count)
                continue
            if lifetime_of(pod) in LASTING and not _is_submitter(pod):
                self._services.append(pod)
            if is_kube_scheduler and self._builder.priorities.can_preempt(pod.spec):
                self._preemptors.append(pod)

    def add_later(self, pod: Pod, *, may_join_queue: bool) -> None:
        """Add a pod that the builder has not read, so that neither its queue nor its claims are known."""
        index = self._builder.index
        has_elastic_quota = index.in_namespace("scheduling.x-k8s.io", "ElasticQuota", pod.namespace)
        if may_join_queue or has_elastic_quota or pod.spec.list_of("resourceClaims") or read_mounts([pod], index):
            text = f"later pods of {' '.join(pod.owners[0])} may take quota, devices or volumes, which are not counted"
            self._builder.diagnostics.caveat(
                pod.source, Caveat("later pods", text, effects=Effect.BLOCKS | Effect.EVICTS)
            )
        self.add([pod], is_kube_scheduler=True)

    def added_to(self, cluster: Cluster) -> Cluster:
        """Note the caveats, and return the cluster with the pods among the expected ones."""
        if not (self._services or self._preemptors or self._builder.unmodelled):
            return cluster
        self._note_quotas(cluster)
        expected = [*self._as_services([*self._services, *self._unmodelled_rivals()]), *self._as_preemptors(cluster)]
        terms = (term for app in expected for term in app.task_groups[0].constraints.affinity_terms)
        if any(requirement.key == NODE_NAME for term in terms for requirement in term):
            cluster = replace(cluster, nodes=tuple(map(with_name_label, cluster.nodes)))
        return replace(cluster, expected=(*cluster.expected, *expected))

    def _as_services(self, pods: Sequence[Pod]) -> Iterator[Application]:
        groups = self._equal_pods(pods, Effect.BLOCKS)
        for pod, count in groups.items():
            shape = self._shape(pod)
            yield self._gang(pod, FOREIGN_SERVICE, count, shape)
            for group in self._placeholders_of(pod) or ():  # at worst, each pod has placeholders of its own
                placeholder = Shape(group.min_resource, group.constraints, group.neighbours)
                yield self._gang(
                    pod, FOREIGN_SERVICE, count * group.min_member, placeholder, f"task group {group.name}"
                )
            # It may take any part of what its shape leaves out, so each device or attachment comes on its own.
            for name, amount in self._builder.shapes.of(pod).request.items():
                if (rest := amount - shape.request.amount(name)) > 0:
                    unit = 1 if name.startswith(ATTACHMENTS) else kubernetes_amount("1", name)
                    single = Shape(Resources({name: unit}), shape.constraints)
                    yield self._gang(pod, FOREIGN_SERVICE, count * -(-rest // unit), single, f"the claim for {name}")
        if first := next(filter(self._may_take_room, groups), None):
            text = f"{self._describe(first)} waits, and may keep the room that it gets"
            self._builder.diagnostics.caveat(first.source, Caveat.of(CaveatCode.FOREIGN_SERVICE, text))

    def _as_preemptors(self, cluster: Cluster) -> Iterator[Application]:
        """A gang that waits can be a victim too, if its own scheduler binds it first."""
        victims = [pod.priority for pod in cluster.running if pod.application]
        for app in cluster.applications:
            victims += (app.priority if each.priority is None else each.priority for each in app.task_groups)
        lowest, priorities = min(victims, default=None), self._builder.priorities
        urgent = [pod for pod in self._preemptors if lowest is not None and priorities.value(pod.spec) > lowest]
        groups = self._equal_pods(urgent, Effect.EVICTS)
        for pod, count in groups.items():
            yield self._gang(pod, TIED_PREEMPTOR if _claim_doubts(pod) else FOREIGN_PREEMPTOR, count, self._shape(pod))
        if first := next(filter(self._may_take_room, groups), None):
            text = f"pod {first.full_name} waits for kube-scheduler with priority {priorities.value(first.spec)}"
            text += " and may evict a gang's pods"
            self._builder.diagnostics.caveat(
                first.source, Caveat.of(CaveatCode.FOREIGN_PREEMPTOR, text, effects=Effect.EVICTS)
            )

    def _equal_pods(self, pods: Sequence[Pod], effects: Effect) -> dict[Pod, int]:
        """Count equal pods under the first of them. One that cannot be read has these effects on every gang."""
        equal: dict[Hashable, list[Pod]] = {}
        for pod in pods:
            if self._is_readable(pod):
                key = pod.namespace, self._builder.shapes.key(pod), self._shape(pod).constraints, _claim_doubts(pod)
                equal.setdefault((*key, *(self._placeholders_of(pod) or ())), []).append(pod)
            else:
                harm = "evict a gang's pods" if Effect.EVICTS in effects else "keep the room that it gets"
                text = f"{self._describe(pod)} cannot be read, and may {harm}"
                self._builder.diagnostics.caveat(pod.source, Caveat("unreadable pod", text, effects=effects))
        return {own[0]: sum(pod.count for pod in own) for own in equal.values()}

    def _gang(self, pod: Pod, kind: str, count: int, shape: Shape, part: str = "") -> Application:
        return Application(
            f"{part} of {self._describe(pod)}" if part else self._describe(pod),
            "",
            (TaskGroup(kind, count, shape.request, shape.constraints, neighbours=shape.neighbours),),
            priority=self._builder.priorities.value(pod.spec),
            namespace=pod.namespace,
            is_gang=False,
            can_preempt=kind != FOREIGN_SERVICE,
        )

    def _describe(self, pod: Pod) -> str:
        return (
            f"the new pod {pod.full_name}" if pod.future.may_come_later else f"pod {pod.full_name} of another scheduler"
        )

    def _note_quotas(self, cluster: Cluster) -> None:
        """At worst, pods that have yet to be created use up the ResourceQuotas of their namespace."""
        limited = (pod for pod in self._services if pod.namespace in cluster.quota_namespaces)
        new = {
            pod.namespace: pod
            for pod in limited
            if pod.is_template or pod.future.may_come_later or self._placeholders_of(pod)
        }
        for namespace, pod in new.items():
            text = f"{self._describe(pod)} may use up a ResourceQuota of namespace {namespace}"
            self._builder.diagnostics.namespace_caveat(namespace, pod.source, Caveat("foreign quota", text))

    def _unmodelled_rivals(self) -> list[Pod]:
        """Put the gangs of unmodelled schedulers in doubt, and return their pods, which may stay on any node."""
        builder, pods = self._builder, self._builder.unmodelled
        if not pods:
            return []
        gangs = {pod: name for name, parts in builder.gangs.parts.items() if len(parts) == 1 for pod in parts[0].pods}
        has_others = any(pod.is_waiting and pod not in pods for pod in builder.pods)
        shapes = filter(None, (builder.shapes.stated(pod) for pod in builder.pods if pod.is_active))
        lowest = min((builder.priorities.default if s.priority is None else s.priority for s in shapes), default=0)
        rivals = []
        for pod, consequence in pods.items():
            gang = gangs.get(pod, "") if self._is_readable(pod) else ""
            if gang and self._may_take_room(pod):
                # Nothing says which victims such a scheduler chooses.
                if has_others and builder.priorities.value(pod.spec) <= lowest:
                    rivals.append(pod)
                else:
                    gang = ""
            text = f"the scheduler {pod.scheduler} {consequence}. {HOW_TO_NAME}"
            builder.diagnostics.caveat(pod.source, Caveat("spec.schedulerName", text, gang))
        return rivals

    def _is_readable(self, pod: Pod) -> bool:
        return self._builder.shapes.stated(pod) is not None and self._placeholders_of(pod) is not None

    def _shape(self, pod: Pod) -> Shape:
        """Return a shape that fits every node that the pod may get."""
        shapes, kueue = self._builder.shapes, self._builder.setup.settings.kueue
        shape = shapes.of(pod)
        if _claim_doubts(pod) & _MAY_FIT_ELSEWHERE and (stated := shapes.stated(pod)):
            request = {name: amount for name, amount in stated.request.items() if not name.startswith(OF_CLASS)}
            shape = replace(stated, request=Resources(request))
        if kueue and pod in self._queued_by_kueue:
            shape = shape.at(Constraints(tolerations=tuple(t for flavor in kueue.flavors for t in flavor.tolerations)))
        return shape

    @cached_property
    def _queued_by_kueue(self) -> set[Pod]:
        kueue, members = self._builder.setup.settings.kueue, self._builder.collection.derived.members
        return {pod for each in kueue.workloads for pod in members.get(each.name, ())} if kueue else set()

    @cached_property
    def _nodes(self) -> list[Node]:
        return [with_name_label(node) for node in self._builder.nodes.values()]

    def _may_take_room(self, pod: Pod) -> bool:
        shape = self._shape(pod)
        request = with_one_pod(shape.request)
        return bool(self._placeholders_of(pod)) or any(n.can_hold(request, shape.constraints) for n in self._nodes)


def _claim_doubts(pod: Pod) -> Effect:
    """Return how a pod's claims may differ from the model. The gangs that want the same devices have a caveat too."""
    return reduce(operator.or_, (each.effects for each in pod.claimed.caveats), Effect.NONE) & ~Effect.ASSUMES


def _is_submitter(pod: Pod) -> bool:
    """A RayJob's submitter comes after its cluster, and ends with the job even if the cluster stays."""
    return pod.workload is not None and pod.workload.source.kind == "RayJob" and pod.role in SUBMITTERS
