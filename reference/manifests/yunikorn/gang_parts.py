"""Merges a task group with its placeholders and real pods into one part of a gang."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import reduce

from reference.cluster import Caveat, Constraints, Effect, TaskGroup
from reference.cluster.settings.yunikorn import UndersizedGroup
from reference.cluster.status import Lifetime
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import Part, pod_count
from reference.manifests.core.amounts import largest
from reference.manifests.core.lifetimes import lifetime_of
from reference.manifests.core.pods import Pod
from reference.manifests.core.shape import Shape
from reference.manifests.yunikorn.labels import TASK_GROUPS, is_placeholder


class GangParts:
    """``undersized`` collects the task groups whose placeholders are too small for their pods."""

    def __init__(self, builder: ClusterBuilder) -> None:
        self._builder, self._diagnostics = builder, builder.diagnostics
        self._narrower: dict[tuple[Constraints, Constraints], bool] = {}
        self.undersized: list[UndersizedGroup] = []

    def of(self, gang: str, group: TaskGroup, pods: list[Pod], started: bool) -> Part:
        """Return the part of one task group. A bound placeholder stands for the pod that will replace it."""
        real = [pod for pod in pods if not is_placeholder(pod)]
        bound = [pod for pod in pods if is_placeholder(pod) and pod.is_bound]
        unbound = [pod for pod in pods if is_placeholder(pod) and pod.is_waiting]
        waiting = [pod for pod in real if pod.is_waiting]
        shape, bound = self._shape(gang, group, real, bound, started)
        if (
            started
            and not waiting
            and real
            and (len(real) >= group.min_member or lifetime_of(real[0]) is Lifetime.SERVICE)
        ):
            bound, unbound = [], []  # no pod will replace them, so they stay until their timeout
        size = pod_count(real) + max(len(bound) + len(unbound) - pod_count(waiting), 0)
        size = size if started else max(size, group.min_member)
        return Part(group.name, min(group.min_member, size), size, shape, pods=(*bound, *real))

    def unused_placeholders(
        self, gang: str, groups: Sequence[TaskGroup], pods: Mapping[str, list[Pod]], started: bool
    ) -> str:
        """Say why a gang may be waiting for the room of its own placeholders, or return "". ``pods`` are by group.

        An application that has all its placeholders is Running. Its timeout then only releases the unused ones,
        in either gang style (timeoutPlaceholderProcessing). The model keeps their room for as long as the gang waits.
        """
        minima = {group.name: group.min_member for group in groups}
        too_small = {each.task_group for each in self.undersized if each.gang == gang}
        unused, unserved = list[str](), list[str]()
        for name in dict.fromkeys((*minima, *pods)):
            own = [pod for pod in pods.get(name, ()) if not pod.comes_later]
            waiting = pod_count(pod for pod in own if pod.is_waiting and not is_placeholder(pod))
            placeholders = pod_count(filter(is_placeholder, own)) if started else minima.get(name, 0)
            if waiting > placeholders or (waiting and name in too_small):
                unserved.append(name)
            elif placeholders > waiting:
                unused.append(name)
        if not (unused and unserved):
            return ""
        text = f"the placeholders of {unused[0]!r} that no pod replaces free their room at the placeholder timeout"
        if undefined := [name for name in unserved if name and name not in minima]:
            return f"the pods of {gang} name the task group {undefined[0]!r}, which is not defined, and {text}"
        return f"some pods of {gang} have no placeholder, and {text}"

    def _shape(
        self, gang: str, group: TaskGroup, real: list[Pod], placeholders: list[Pod], started: bool
    ) -> tuple[Shape, list[Pod]]:
        """Return what each pod of the group needs, and the bound placeholders that its pods can replace."""
        waiting = [pod for pod in real if pod.is_waiting]
        shapes = [self._builder.shapes.of(pod) for pod in waiting or real]
        requests = {each.request for each in shapes}
        shape = Shape(group.min_resource, group.constraints, group.neighbours)
        if not all(request.fits_in(group.min_resource) for request in requests):
            released = tuple(pod.full_name for pod in placeholders) if waiting else ()
            self.undersized.append(UndersizedGroup(gang, group.name, group.min_resource, released))
            shape = replace(shape, request=reduce(largest, requests, group.min_resource))
            placeholders = [] if waiting else placeholders
        if not waiting:
            return shape, placeholders
        if started and not placeholders:
            shape = replace(shapes[0], request=reduce(largest, requests))
        own = self._binding_rules(shape, shapes, placeholders)
        self._note_differences(gang, group.name, shape, waiting, own)
        return (shape, placeholders) if own is None else (own, self._usable(placeholders, own))

    def _binding_rules(self, assumed: Shape, shapes: list[Shape], placeholders: list[Pod]) -> Shape | None:
        """Return ``assumed`` with the pods' own rules, if those are stricter and decide whether the gang runs.

        A pod that may not take its placeholder's node needs another one.
        """
        own = shapes[0]
        if len({(each.constraints, each.neighbours.host_ports) for each in shapes}) > 1:
            return None
        if placeholders and len(self._usable(placeholders, own)) == len(placeholders):
            return None
        shape = assumed
        is_narrower = self._is_narrower(own.constraints, assumed.constraints)
        if is_narrower and (placeholders or not self._is_narrower(assumed.constraints, own.constraints)):
            shape = replace(shape, constraints=own.constraints)
        if _adds_rules(own, assumed) and not assumed.neighbours.has_required_rules:
            shape = replace(shape, neighbours=own.neighbours)
        return None if shape is assumed else shape

    def _usable(self, placeholders: list[Pod], shape: Shape) -> list[Pod]:
        """Return the placeholders on nodes that the pods may use."""
        nodes = self._builder.nodes
        return [pod for pod in placeholders if pod.node in nodes and nodes[pod.node].admits(shape.constraints)]

    def _note_differences(
        self, gang: str, group: str, assumed: Shape, waiting: list[Pod], applied: Shape | None
    ) -> None:
        for pod in waiting:
            shape = self._builder.shapes.of(pod)
            if not assumed.request.fits_in(shape.request):
                text = f"pods of {group} request less than their task group: the difference is not counted as free"
                self._diagnostics.caveats[Caveat("minResource", text, gang, effects=Effect.NONE)] = None
            if _adds_rules(shape, assumed) or self._is_narrower(shape.constraints, assumed.constraints):
                is_checked = applied and not self._is_narrower(shape.constraints, applied.constraints)
                effect = "real placeholders may take other nodes" if is_checked else "these are not checked"
                text = f"pods of {group} have placement constraints that their task group lacks: {effect}"
                self._diagnostics.caveat(pod.source, Caveat(TASK_GROUPS, text, gang))

    def _is_narrower(self, own: Constraints, assumed: Constraints) -> bool:
        if (own, assumed) not in self._narrower:
            nodes = self._builder.nodes.values()
            self._narrower[own, assumed] = any(node.admits(assumed) and not node.admits(own) for node in nodes)
        return self._narrower[own, assumed]


def _adds_rules(shape: Shape, assumed: Shape) -> bool:
    own, stated = shape.neighbours, assumed.neighbours
    return (own.has_required_rules and not stated.has_required_rules) or own.host_ports != stated.host_ports
