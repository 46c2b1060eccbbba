"""Turns the pod sets of a Kueue Workload into task groups, with their flavors and topology."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from reference.cluster import (
    Application,
    Caveat,
    CompositeGroup,
    Constraints,
    Effect,
    Reason,
    TopologyConstraint,
)
from reference.cluster.flavor_quota import QuotaNode, infer_assignment, usage_of
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import (
    PodSet,
    PodSetAssignment,
    ResourceFlavor,
    TopologyRequest,
    Workload,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import Part, levels_down_to
from reference.manifests.assembly.slices import Slices, slice_part
from reference.manifests.core.objects import is_stored, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.admission import read_assignment
from reference.manifests.kueue.configuration import Configuration
from reference.manifests.kueue.queues import Flavor, KueueQueues
from reference.manifests.kueue.reclaimable import reclaim_size, with_succeeded
from reference.parsing.document import Field

PodSets = list[tuple[Part, Field | None]]
"""Each pod set with its topologyRequest."""


@dataclass(slots=True)
class PodSetReader:
    """Charges the quota that it reads to ``tree``, and adds the resources without quota to ``uncovered``."""

    builder: ClusterBuilder
    queues: KueueQueues
    flavors: Flavors
    config: Configuration
    uncovered: dict[str, set[str]]
    tree: Mapping[str, QuotaNode]

    def gang(
        self,
        name: str,
        queue: str,
        priority: int,
        pod_sets: PodSets,
        held: Mapping[str, Field] | None,
        *,
        owner_kind: str = "",
        others: Sequence[Pod] = (),
    ) -> tuple[Application, list[Part], Workload]:
        """``held`` has the podSetAssignments that the input states, and is None for a Workload without quota.

        ``others`` may have succeeded pods that the sizes of the pod sets leave out.
        """
        path = queue if isinstance(queue, Reason) else self.queues.queues.paths[queue]
        node = self.tree.get(path)
        specs: list[PodSet] = []
        admission: list[PodSetAssignment] = []
        parts: list[Part] = []
        composites: dict[str, CompositeGroup] = {}
        together: dict[str, list[str]] = {}
        near: dict[str, tuple[TopologyConstraint, ...]] = {}
        for part, stated in pod_sets:
            request = stated if self.config.gates["TopologyAwareScheduling"] else None
            spec, flavor = self._pod_set(part, request), Flavor()
            unit = reclaim_size(part, stated, owner_kind) * self.config.gates["ReclaimablePods"]
            spec = replace(spec, reclaim_size=unit)
            if node and held is not None:
                spec = with_succeeded(spec, part, others)
                admission.append(self._assignment(node, spec, part, held.get(part.name)))
                flavor = self._common([[self.flavors[each]] for _, each in admission[-1].flavors])
                flavor = self._as_injected(flavor, part)
            elif node:
                charged = self.flavors.charged(node.spec, spec.request)
                self.uncovered.setdefault(queue, set()).update(charged.keys() - self.queues.quotas[queue].nominal)
                flavor = self._common(list(self.flavors.options(node.spec, spec).values()))
            group = request.get("podSetGroupName") if request else None
            topology = self._topology(request, flavor) if request else ()
            part = replace(part, shape=part.shape.at(flavor.constraints), topology=() if group else topology)
            inner, composite = self._sliced(part, request, flavor, name)
            parts += inner
            specs.append(replace(spec, task_groups=tuple(each.name for each in inner)))
            if composite:
                composites[part.name] = composite
            if group is not None and part.size:
                together.setdefault(group.name(), []).append(part.name)
                near.setdefault(group.name(), topology)
        for own, members in together.items():
            key = f"{own}-group" if own in {part.name for part in parts} | composites.keys() else own
            composites[key] = CompositeGroup(key, tuple(members), len(members), near[own])
        header = Application(name, path, (), composites=tuple(composites.values()), priority=priority)
        return header, parts, Workload(name, path if node else "", tuple(specs), tuple(admission))

    def _pod_set(self, part: Part, request: Field | None) -> PodSet:
        shape, wanted = part.shape, None
        flavors = self.builder.index.of(GROUP, "ResourceFlavor")
        # If the input lacks the flavors or their Topologies, the labels alone define the domains.
        is_known = self.builder.setup.topologies or (
            flavors and not any(each.spec.get("topologyName") for each in flavors)
        )
        if request is not None and is_known:
            keys = ("required", "preferred", "podSetSliceRequiredTopology", "podSetGroupName")
            required, preferred, sliced, group = (request.optional(key, Field.string, "") for key in keys)
            if required or preferred or sliced or request.get("unconstrained"):
                size = whole_number(request.get("podSetSliceSize"), 1) if sliced else 1
                wanted = TopologyRequest(required or preferred, bool(required), sliced, size, group)
        priority = self.builder.priorities.default if shape.priority is None else shape.priority
        return PodSet(part.name, (), part.size, part.least, shape.request, shape.constraints, wanted, priority)

    def _assignment(self, queue: QuotaNode, spec: PodSet, part: Part, stated: Field | None) -> PodSetAssignment:
        if stated is None or stated.get("flavors") is None:
            nodes = [self.builder.nodes[pod.node].labels for pod in part.pods if pod.node in self.builder.nodes]
            return infer_assignment(self.flavors, queue, spec, nodes)
        assignment = read_assignment(stated, spec.count, self.flavors.charged(queue.spec, spec.request))
        queue.charge(usage_of([assignment]))
        return assignment

    def _common(self, options: list[list[ResourceFlavor]]) -> Flavor:
        """Return the labels that every choice of one flavor per list adds, and the tolerations that any choice adds."""
        labels = {p for own in options if own for p in own[0].node_labels if all(p in f.node_labels for f in own)}
        flavors = [flavor for own in options for flavor in own]
        tolerations = dict.fromkeys(each for flavor in flavors for each in flavor.tolerations)
        levels = {flavor.levels for flavor in flavors if flavor.levels}
        topology = next((each.name for each in self.builder.setup.topologies if {each.levels} == levels), None)
        return Flavor(Constraints(tuple(sorted(labels)), tuple(tolerations)), topology)

    def _as_injected(self, flavor: Flavor, part: Part) -> Flavor:
        """Return the flavor as the waiting pods have it.

        Kueue writes it into them once, so later changes of the flavor do not reach them.
        """
        own = (pod for pod in part.pods if pod.is_waiting and not pod.is_template and is_stored(pod.source))
        if (pod := next((each for each in own if not each.spec.list_of("schedulingGates")), None)) is None:
            return flavor
        rules = self.builder.shapes.of(pod).constraints
        stated = dict(rules.node_selector)
        labels = tuple((key, stated.get(key, value)) for key, value in flavor.constraints.node_selector)
        return replace(flavor, constraints=Constraints(labels, rules.tolerations))

    def _topology(self, request: Field, flavor: Flavor) -> tuple[TopologyConstraint, ...]:
        found: list[TopologyConstraint] = []
        for key, required in (("required", True), ("preferred", False)):
            label = request.get(key)
            if label is not None:
                found.append(TopologyConstraint(self._keys(label, flavor), required))
        return tuple(found)

    def _keys(self, label: Field, flavor: Flavor) -> tuple[str, ...]:
        topology = next((each for each in self.builder.setup.topologies if each.name == flavor.topology), None)
        return levels_down_to(label, topology, "no Topology of the flavor is given", self.builder.diagnostics)

    def _sliced(
        self, part: Part, request: Field | None, flavor: Flavor, gang: str
    ) -> tuple[list[Part], CompositeGroup | None]:
        """Kueue admits a gang even if its slices leave pods over, and charges its quota for all."""
        level = request.get("podSetSliceRequiredTopology") if request else None
        if request is None or level is None:
            return [part], None
        size = request.need("podSetSliceSize", "the pods of a slice").integer(1, 2**31 - 1)
        if part.size % size and size < part.size:
            text = f"Kueue places only whole slices of {size} pods, so {part.size % size} of {part.size} may stay gated"
            effects = Effect.BLOCKS | Effect.SPLITS_GANG
            if not part.pods or any(pod.is_waiting for pod in part.pods):
                self.builder.diagnostics.caveat(request, Caveat("podSetSliceSize", text, gang, effects=effects))
            return [part], None
        if part.size % size:
            raise request.need("podSetSliceSize", "a size").error(f"a divisor of the count ({part.size})")
        near = (TopologyConstraint(self._keys(level, flavor)),)
        if size == part.size or not part.size:
            return [replace(part, topology=(*part.topology, *near))], None
        return slice_part(part, Slices(size, -(-part.least // size), near), self.builder.diagnostics, request)
