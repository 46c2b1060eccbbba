"""The waiting pods of other schedulers that may keep room for good, or evict the pods of a gang.

Their caveats put every gang in doubt. They are also listed in ``Cluster.expected``, so that an analysis can replace
those caveats with ones for the gangs that the pods can really affect.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import replace

from reference.cluster import Application, Caveat, Cluster, Effect, Node, TaskGroup
from reference.cluster.cluster import FOREIGN_PREEMPTOR, FOREIGN_SERVICE
from reference.cluster.controller import SUBMITTERS
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.constraints import NODE_NAME
from reference.manifests.core.pods import LASTING, Pod
from reference.manifests.scheduler_names import HOW_TO_NAME


class ForeignPods:
    """Collects the pods of each other scheduler, and then adds them to the finished cluster."""

    def __init__(self, builder: ClusterBuilder) -> None:
        self._builder = builder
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
        if not (self._services or self._preemptors):
            return cluster
        nodes = _with_names(cluster.nodes)
        expected: list[Application] = []
        for subject, pods in ((FOREIGN_SERVICE, self._services), (FOREIGN_PREEMPTOR, self._preemptors)):
            if not (doubtful := [pod for pod in pods if not self._is_known(pod, cluster)]):
                gangs = self._as_gangs(pods, subject)
                expected += gangs.values()
                doubtful = [pod for pod, app in gangs.items() if _fits_a_node(app.task_groups[0], nodes)]
            if doubtful:
                self._builder.notices.caveat(doubtful[0].source, self._caveat(doubtful[0], subject))
        terms = (term for app in expected for term in app.task_groups[0].constraints.affinity_terms)
        selects_by_name = any(requirement.key == NODE_NAME for term in terms for requirement in term)
        return replace(
            cluster, nodes=nodes if selects_by_name else cluster.nodes, expected=(*cluster.expected, *expected)
        )

    def _is_known(self, pod: Pod, cluster: Cluster) -> bool:
        """Return whether the pod can take nothing but what it requests of a node."""
        needs_quota = pod.is_template and pod.namespace in cluster.quota_namespaces
        takes_more = pod.spec.list_of("resourceClaims") or "yunikorn.apache.org/task-groups" in pod.annotations
        return self._builder.shapes.stated(pod) is not None and not (needs_quota or takes_more)

    def _as_gangs(self, pods: Sequence[Pod], subject: str) -> dict[Pod, Application]:
        """Return one gang for the pods of each shape, under the first of them."""
        shapes, priorities = self._builder.shapes, self._builder.priorities
        equal: dict[Hashable, list[Pod]] = {}
        for pod in pods:
            equal.setdefault((pod.namespace, shapes.key(pod)), []).append(pod)
        found = {}
        for own in equal.values():
            first, shape, count = own[0], shapes.of(own[0]), sum(pod.count for pod in own)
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

    def _caveat(self, pod: Pod, subject: str) -> Caveat:
        if subject == FOREIGN_SERVICE:
            return Caveat(
                subject, f"pod {pod.full_name} of another scheduler waits, and may keep the room that it gets"
            )
        priority = self._builder.priorities.value(pod.spec)
        text = f"pod {pod.full_name} waits for kube-scheduler with priority {priority} and may evict a gang's pods"
        return Caveat(subject, text, effects=Effect.EVICTS)


def note_unmodelled_scheduler(builder: ClusterBuilder, pods: Sequence[Pod], consequence: str) -> None:
    """Such a scheduler may put its pods on any node. A pod that fits none puts only its own gang in doubt."""
    if not pods:
        return
    nodes = _with_names(builder.nodes.values())
    gangs = {pod: name for name, parts in builder.parts.items() if len(parts) == 1 for pod in parts[0].pods}
    for pod in pods:
        is_idle = False
        if pod in gangs and builder.shapes.stated(pod):
            shape = builder.shapes.of(pod)
            is_idle = not _fits_a_node(TaskGroup("pod", 1, shape.request, shape.constraints), nodes)
        text = f"the scheduler {pod.scheduler} {consequence}. {HOW_TO_NAME}"
        builder.notices.caveat(pod.source, Caveat("spec.schedulerName", text, gangs[pod] if is_idle else ""))


def _with_names(nodes: Iterable[Node]) -> tuple[Node, ...]:
    return tuple(replace(node, labels={**node.labels, NODE_NAME: node.name}) for node in nodes)


def _is_submitter(pod: Pod) -> bool:
    """A RayJob's submitter comes after its cluster, and ends with the job even if the cluster stays."""
    return pod.workload is not None and pod.workload.source.kind == "RayJob" and pod.role in SUBMITTERS


def _fits_a_node(pods: TaskGroup, nodes: Sequence[Node]) -> bool:
    return any(
        node.admits(pods.constraints) and node.counted(pods.pod_resource).fits_in(node.capacity) for node in nodes
    )
