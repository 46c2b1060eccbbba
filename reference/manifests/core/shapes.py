"""Gives each pod its ``Shape``, and finds the pods that are interchangeable.

A shape is a pod's request, its ``constraints`` about nodes, its ``neighbours`` and its priority. The neighbours are its
rules about other pods, together with its own labels, by which other pods select it. ``of`` starts from what the spec
states, and adds what is known only from other objects:

- kube-scheduler spreads a pod from its *peers*, the pods of the same Services and owner.
- A template with a ``nodeName`` allows only that node.
- A *claim* of a volume or a device may tie the pod to some nodes, or add to its request.

Two workers often differ in a label, such as their index. If no selector in the cluster reads that label, they are still
interchangeable. They then have the same ``key``, and become one task group with the shape from ``common``.
"""

import contextlib
from collections.abc import Hashable, Sequence
from dataclasses import fields, replace
from functools import cached_property
from operator import attrgetter
from typing import Final

from reference.cluster import (
    InterPodConstraints,
)
from reference.cluster.neighbours import VARIED_LABELS, Selector, has_no_labels
from reference.manifests.core.claimed import NO_CLAIMS, both
from reference.manifests.core.constraints import on_node
from reference.manifests.core.index import Index
from reference.manifests.core.neighbours import (
    NAMESPACE_NAME,
    read_label_selector,
    selected_keys,
)
from reference.manifests.core.objects import BUDGET, CORE, texts
from reference.manifests.core.pods import Pod
from reference.manifests.core.priorities import Priorities
from reference.manifests.core.requests import effective_request
from reference.manifests.core.shape import Shape
from reference.manifests.core.spec_reader import NEIGHBOUR_FIELDS, SpecReader
from reference.parsing.document import Field, ManifestError

_without_labels: Final = attrgetter(*(field.name for field in fields(InterPodConstraints) if field.name != "labels"))
"""Returns all other fields of a shape's ``neighbours``, as a tuple."""


class Shapes:
    """Reads the shapes of an input's pods. Its methods raise ManifestError for an invalid spec."""

    def __init__(self, pods: Sequence[Pod], index: Index, priorities: Priorities, *, counts_empty_spread: bool) -> None:
        self._pods = pods
        self._priorities = priorities
        self.namespaces = {name: {NAMESPACE_NAME: name} for name in {pod.namespace for pod in pods}}
        for namespace in index.of(CORE, "Namespace"):
            self.namespaces[namespace.name] = {**namespace.labels().raw, NAMESPACE_NAME: namespace.name}
        self._budgets = index.of(*BUDGET)
        self.specs = SpecReader(self.namespaces, priorities, counts_empty_spread=counts_empty_spread)
        # The caches of ``of``, ``key`` and ``_with_peers``.
        self._shapes: dict[Pod, Shape] = {}
        self._keys: dict[Hashable, Shape] = {}
        self._spreading: dict[tuple[int, int], InterPodConstraints] = {}

    def of(self, pod: Pod) -> Shape:
        """Return the shape of a pod."""
        shape = self._shapes.get(pod)
        if shape is None:
            shape = self._without_claims(pod)
            if pod.claimed is not NO_CLAIMS:
                # ``terms`` tie a pod to the nodes of its volumes. Bound pods stay interchangeable without them.
                shape = shape.claiming(pod.claimed if pod.is_waiting else replace(pod.claimed, terms=()))
            self._shapes[pod] = shape
        return shape

    def stated(self, pod: Pod) -> Shape | None:
        """Return the shape of a pod without its claims, or None if it is invalid. ``of`` then raises the error."""
        try:
            return self._without_claims(pod)
        except ManifestError:
            return None

    def _without_claims(self, pod: Pod) -> Shape:
        shape = self.specs.shape(pod.spec, pod.source.get("status"), pod.labels.raw, pod.namespace)
        if pod.default_spread:
            shape.neighbours = self._with_peers(shape.neighbours, pod.default_spread)
        node = pod.named_node
        if node and (pod.is_template or pod.node == node):
            # Its pods go straight to that node. The kubelet checks their required affinity only when it admits them, so
            # that no longer matters for a pod which is there.
            required = shape.constraints.affinity_terms if pod.is_template else ()
            terms = both(on_node(node), required)
            return replace(shape, constraints=replace(shape.constraints, affinity_terms=terms))
        return shape

    def _with_peers(self, neighbours: InterPodConstraints, peers: Selector) -> InterPodConstraints:
        key = id(neighbours), id(peers)  # replicas share both objects, which live as long as this one
        if key not in self._spreading:
            self._spreading[key] = replace(neighbours, default_spread=peers)
        return self._spreading[key]

    def drop_rules(self, pod: Pod) -> None:
        """Keep only the request of a pod whose other fields cannot be read."""
        request = effective_request(pod.spec, pod.source.get("status"))
        self._shapes[pod] = Shape(request + pod.claimed.request, priority=self._priorities.of(pod.spec))

    def of_template(self, template: Field, namespace: str) -> Shape:
        """Return the shape of a PodTemplateSpec."""
        labels = texts(template.get("metadata"), "labels").raw
        return self.specs.shape(template.need("spec", "the spec of the pods"), None, labels, namespace)

    def key(self, pod: Pod) -> Shape:
        """Return a pod's shape without the labels that no selector reads. Interchangeable pods get the same object."""
        shape = self.of(pod)
        selected = self._selected_keys_by_namespace.get(pod.namespace, self._selected_keys)
        labels = tuple(pair for pair in shape.neighbours.labels if pair[0] in selected) if selected else ()
        key = shape.request, shape.constraints, shape.priority, labels, _without_labels(shape.neighbours)
        found = self._keys.get(key)
        if found is None:
            found = self._keys[key] = replace(shape, neighbours=replace(shape.neighbours, labels=labels))
        return found

    def common(self, pods: Sequence[Pod]) -> Shape:
        """Return the shape of interchangeable pods, with the labels that all of them have."""
        shape = self.of(pods[0])
        of_pods = (self.of(pod).neighbours.labels for pod in pods)
        # Pods with equal specs share one tuple of labels, so usually there is nothing to intersect.
        others = [labels for labels in of_pods if labels is not shape.neighbours.labels]
        if not others:
            return shape
        labels = set(shape.neighbours.labels).intersection(*others)
        if len(labels) == len(shape.neighbours.labels):
            return shape
        if has_no_labels(dict(labels)):  # they do have labels, so they must not look like pods without any
            labels.add((VARIED_LABELS, ""))
        return replace(shape, neighbours=replace(shape.neighbours, labels=tuple(sorted(labels))))

    @cached_property
    def _selected_keys(self) -> set[str]:
        """The label keys that the selectors in some pod's ``neighbours`` read."""
        keys: set[str] = set()
        for pod in self._pods:
            if pod.is_active and (pod.claimed.affinity or not pod.spec.mapping().keys().isdisjoint(NEIGHBOUR_FIELDS)):
                with contextlib.suppress(ManifestError):  # reported when the pod's own gang is read
                    keys.update(selected_keys(self.of(pod).neighbours))
        return keys

    @cached_property
    def _selected_keys_by_namespace(self) -> dict[str, set[str]]:
        """For each namespace with disruption budgets, the ``_selected_keys`` and the ones that its budgets read.

        They matter for a waiting pod too, because it may be bound, and then be preempted.
        """
        found: dict[str, set[str]] = {}
        for budget in self._budgets:
            keys = found.setdefault(budget.namespace, set(self._selected_keys))
            keys.update(requirement.key for requirement in read_label_selector(budget.spec.get("selector")))
        return found
