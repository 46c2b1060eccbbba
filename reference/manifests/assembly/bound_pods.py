"""Turns a pod that has a node into the model's ``RunningPod``.

Besides its request, the model needs to know whether the pod ends, and where it could go if it were moved. A worker of a
gang that requires one rack, for example, gets that rack as a node selector, although its own spec has none.
"""

import functools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster import (
    NOBODY,
    Application,
    Caveat,
    Constraints,
    Effect,
    Node,
    RunningPod,
)
from reference.cluster.gang import with_one_pod
from reference.cluster.node import interned
from reference.cluster.status import Lifetime
from reference.manifests.assembly.controllers import role_controller
from reference.manifests.assembly.origins import Origins, local_data
from reference.manifests.core.claimed import both
from reference.manifests.core.constraints import on_node
from reference.manifests.core.index import Index
from reference.manifests.core.lifetimes import lifetime_of
from reference.manifests.core.objects import is_stored, timestamp
from reference.manifests.core.pods import Pod
from reference.manifests.core.priorities import Priorities
from reference.manifests.core.shapes import Shapes
from reference.manifests.core.templates import text_at
from reference.parsing.document import ManifestError


class BoundPods:
    """Reads the bound pods of one input. ``pods`` are all its pods."""

    def __init__(
        self, pods: Sequence[Pod], nodes: Mapping[str, Node], index: Index, shapes: Shapes, priorities: Priorities
    ) -> None:
        self._pods = pods
        self._nodes = nodes
        self._diagnostics = index.diagnostics
        self._shapes = shapes
        self._priorities = priorities
        self._origins = Origins(pods, index)
        self.running: dict[str, RunningPod] = {}
        """The pods that are charged to a queue, by name. A scheduler's reader may add or amend entries."""

    def charge(self, pod: Pod, queue: str, gang: Application | None = None, group: str = "") -> None:
        """Charge a bound pod to ``queue``."""
        if pod.node in self._nodes:
            self.running[pod.full_name] = self._read(pod, self._nodes[pod.node], queue, gang, group)

    def foreign(self) -> Iterator[RunningPod]:
        """Yield the bound pods that no queue has. One of a live cluster counts even if its rules cannot be read."""
        for pod in self._pods:
            if pod.is_bound and pod.node in self._nodes and pod.full_name not in self.running:
                try:
                    yield self._read(pod, self._nodes[pod.node])
                except ManifestError as error:
                    if not is_stored(pod.source):
                        raise
                    self._shapes.drop_rules(pod)
                    text = f"the placement rules of pod {pod.full_name} are ignored: {error.cause}"
                    self._diagnostics.caveat(pod.source, Caveat("unreadable object", text, effects=Effect.HIDES_USAGE))
                    yield self._read(pod, self._nodes[pod.node])

    def _read(
        self, pod: Pod, node: Node, queue: str = "", gang: Application | None = None, group: str = ""
    ) -> RunningPod:
        """Return a bound pod, as a member of the task group ``group`` of ``gang`` if it is in one."""
        shape = self._shapes.of(pod)
        status = pod.source.get("status")
        started = timestamp(status.get("startTime")) if status else None
        inherited_priority = gang.priority if gang else self._priorities.default
        return RunningPod(
            name=pod.full_name,
            node=pod.node,
            queue=queue,
            resources=with_one_pod(shape.request),
            application=gang.name if gang else "",
            task_group=group,
            priority=inherited_priority if shape.priority is None else shape.priority,
            neighbours=shape.neighbours,
            namespace=pod.namespace,
            constraints=self._constraints_if_moved(pod, node, shape.constraints, gang),
            user=gang.user if gang else NOBODY,
            is_terminating=pod.is_terminating,
            created=pod.created or 0,
            started=started or 0,
            priority_class=text_at(pod.spec, "priorityClassName"),
            lifetime=self._lifetime(pod),
            is_pinned=pod.is_daemon or bool(local_data(pod)),
            is_bare=pod.is_bare,
            controller=role_controller(pod.workload.controller, pod.role) if pod.workload and not group else None,
            origin=self._origins.of(pod),
            uid=str(pod.source.peek("metadata", "uid") or ""),
            refusal=self._origins.refusal(pod),
        )

    def _constraints_if_moved(self, pod: Pod, node: Node, stated: Constraints, gang: Application | None) -> Constraints:
        """A bound pod must stay where its volumes are, and in the domains that its gang requires."""
        constraints = stated
        if pod.claimed.terms:
            constraints = replace(constraints, affinity_terms=both(constraints.affinity_terms, pod.claimed.terms))
        if pod.is_daemon:  # its replacement is for the same node
            constraints = replace(constraints, affinity_terms=on_node(pod.node))
        keys = {key for near in gang.all_topology if near.required for key in near.keys} if gang else set()
        if keys:
            domain = {pair for pair in node.labels.items() if pair[0] in keys}
            constraints = replace(constraints, node_selector=tuple(sorted({*constraints.node_selector, *domain})))
        return stated if constraints is stated else interned(constraints)

    def _lifetime(self, pod: Pod) -> Lifetime:
        """A terminating pod ends, unless something keeps it or its room."""
        if not pod.is_terminating:
            return lifetime_of(pod)
        may_stay = pod.troubles.is_left_over or pod.troubles.is_on_lost_node or self._awaits_successor(pod)
        return Lifetime.UNCERTAIN if may_stay else Lifetime.BATCH

    def _awaits_successor(self, pod: Pod) -> bool:
        """A DaemonSet's next pod takes the room of a terminating one, unless that node no longer qualifies."""
        return pod.is_daemon and (pod.namespace, pod.owners[0], pod.node) not in self._daemons

    @functools.cached_property
    def _daemons(self) -> set[tuple[str, tuple[str, str], str]]:
        """The namespace, owner and node of each pod of a DaemonSet that stays."""
        staying = (pod for pod in self._pods if pod.is_daemon and not pod.is_terminating)
        return {(pod.namespace, pod.owners[0], pod.node) for pod in staying}
