"""The shape of a pod: all that a scheduler needs to know about it to choose its node.

Pods of one shape are interchangeable, and become one task group. A shape's ``constraints`` are about nodes, such as
``nodeSelector: {pool: gpu}``. Its ``neighbours`` are about other pods: its affinity, spread and host ports, and its own
labels, by which other pods select it. They include ``default_spread``, a selector for the pod's *peers*: the pods of
the same Services and owner, from which kube-scheduler spreads it by default.
"""

from dataclasses import dataclass, replace

from reference.cluster import (
    ALONE,
    ANYWHERE,
    Constraints,
    InterPodConstraints,
    Resources,
)
from reference.cluster.node import interned
from reference.manifests.core.claimed import SHARED_VOLUME, Claimed, both


@dataclass(slots=True, unsafe_hash=True)
class Shape:
    """One pod's request, without the pod count, and where it may run. ``priority`` is None if it states none."""

    request: Resources
    constraints: Constraints = ANYWHERE
    neighbours: InterPodConstraints = ALONE
    priority: int | None = None

    def at(self, constraints: Constraints) -> Shape:
        """Return the same pod with another node selector and more tolerations added."""
        own = self.constraints
        selector = tuple(sorted({*own.node_selector, *constraints.node_selector}))
        tolerations = tuple(dict.fromkeys(own.tolerations + constraints.tolerations))
        return replace(self, constraints=interned(replace(own, node_selector=selector, tolerations=tolerations)))

    def spreading_like(self, other: InterPodConstraints) -> Shape:
        """Return the shape with the peers of ``other``, which are a pod's ``neighbours``.

        It also gets that pod's labels that ``default_spread`` reads, so that it counts as one of the peers.
        """
        if not other.default_spread:
            return self
        keys = {requirement.key for requirement in other.default_spread}
        labels = {**self.neighbours.label_map, **{key: value for key, value in other.labels if key in keys}}
        neighbours = replace(self.neighbours, labels=tuple(sorted(labels.items())), default_spread=other.default_spread)
        return replace(self, neighbours=neighbours)

    def claiming(self, claimed: Claimed) -> Shape:
        """Return the same pod with the effects of its claims of volumes and devices."""
        constraints = self.constraints
        neighbours = self.neighbours
        if claimed.terms:
            terms = both(constraints.affinity_terms, claimed.terms)
            constraints = interned(replace(constraints, affinity_terms=terms))
        if claimed.shared_volume:
            labels = tuple(sorted((*neighbours.labels, (SHARED_VOLUME, claimed.shared_volume))))
            neighbours = replace(neighbours, labels=labels, affinity=(*neighbours.affinity, *claimed.affinity))
        return Shape(self.request + claimed.request, constraints, neighbours, self.priority)
