"""Which nodes a pod can be sure to be allowed on, wherever the scheduler puts the other pods.

Selectors, node affinity and taints depend only on the node. The rules between pods also depend on pods that are not
placed yet, so a node counts only if no pod *elsewhere* can close it. For example, anti-affinity by hostname leaves all
nodes without a matching pod. Anti-affinity by zone leaves none, if some zone has two nodes.

The *fixed* pods keep their nodes, and the *moving* ones may be evicted and return anywhere. In the `Inventory` of the
snapshot, ``left`` has what each gang still asks for, ``pods`` the bound pods by owner, and ``holders`` the waiting
gangs that have some pods bound.
"""

from collections.abc import Iterable, Sequence
from functools import cached_property

from gangproof.analysis.verification.claims import Shape
from gangproof.analysis.verification.inventory import Inventory
from reference.cluster import (
    ALONE,
    Constraints,
    InterPodConstraints,
    PodAffinityTerm,
    Resources,
    RunningPod,
    TaskGroup,
)
from reference.cluster.edits import is_long_running
from reference.framework.neighbourhood import Neighbourhood, selects


class Filters:
    """The placement rules of one snapshot. The proofs ask the same questions very often, so each answer is kept."""

    def __init__(self, inventory: Inventory, fixed: Sequence[RunningPod], moving: Sequence[TaskGroup]) -> None:
        self._inventory = inventory
        self._fixed = fixed
        self._moving = moving
        self._shapes: dict[tuple[Resources, Constraints, InterPodConstraints | None], Shape] = {}
        self._eligible: dict[Constraints, frozenset[str]] = {}
        self._meeting: dict[tuple[Shape, Shape], bool] = {}

    def shape(self, group: TaskGroup) -> Shape:
        """Return the shape of a task group's pods. Equal shapes are one object."""
        own = group.neighbours
        # Rules between pods concern these pods if they have one, or if another pod's anti-affinity selects them.
        has_rules = (
            own.has_required_rules
            or any(selects(term.selector, own) for term in self._competing_terms)
            or any(self._neighbourhood.anti_affinity.selecting(own))
        )
        key = (group.pod_resource, group.constraints, own if has_rules else None)
        return self._shapes.get(key) or self._shapes.setdefault(key, Shape(*key))

    def eligible(self, constraints: Constraints) -> frozenset[str]:
        """Return the schedulable nodes that selectors, affinity and taints allow."""
        found = self._eligible.get(constraints)
        if found is None:
            nodes = self._inventory.cluster.nodes
            names = [node.name for node in nodes if node.schedulable and node.admits(constraints)]
            found = self._eligible[constraints] = frozenset(names)
        return found

    def share_a_node(self, shape: Shape, other: Shape) -> bool:
        """Return whether some node allows pods of both shapes."""
        found = self._meeting.get((shape, other))
        if found is None:
            found = not self.eligible(other.constraints).isdisjoint(self.eligible(shape.constraints))
            self._meeting[shape, other] = found
        return found

    def without_conflict(self, shape: Shape, nodes: Iterable[str]) -> list[str]:
        """Return the nodes where the rules between pods allow this shape until a competing pod lands on that node.

        No node is sure if a pod elsewhere can close it. That is so with anti-affinity over a domain of several nodes,
        such as a zone. Nor is any counted for a shape with affinity or a spread constraint.
        """
        own, around = shape.neighbours or ALONE, self._neighbourhood
        terms = [*own.anti_affinity, *(term for term in self._competing_terms if selects(term.selector, own))]
        for key in {term.topology_key for term in terms}:
            values = [node.labels[key] for node in around.nodes.values() if key in node.labels]
            if len(set(values)) < len(values):
                return []
        if own.affinity or own.spread:
            return []
        rules = around.filter(own, shape.constraints)
        return [node for node in nodes if rules is None or rules.why_not(around.nodes[node]) is None]

    @cached_property
    def _competing_terms(self) -> set[PodAffinityTerm]:
        """The anti-affinity terms of the pods that are not fixed, but may be bound somewhere once all has settled."""
        now = self._inventory
        unfinished = (name for name in now.pods if name in now.left or name not in now.gangs)
        pods = [group.neighbours for app in now.cluster.applications for group in app.task_groups]
        pods += [pod.neighbours for name in unfinished for pod in now.pods[name] if not is_long_running(pod)]
        pods += [pod.neighbours for name in now.holders for pod in now.pods[name]]
        pods += [pod.neighbours for pod in self._moving]
        return {term for rules in pods for term in rules.anti_affinity}

    @cached_property
    def _neighbourhood(self) -> Neighbourhood:
        """The fixed pods, as the rules between pods see them."""
        cluster, around = self._inventory.cluster, Neighbourhood()
        around.nodes.update((node.name, node) for node in cluster.nodes)
        groups = (*self._moving, *(group for app in cluster.applications for group in app.task_groups))
        has_rules = any(group.neighbours.has_required_rules for group in groups)
        for pod in (*self._fixed, *cluster.foreign):
            if (has_rules or pod.neighbours.anti_affinity) and pod.node in around.nodes:
                around.change(pod.node, pod.neighbours, 1)
        return around
