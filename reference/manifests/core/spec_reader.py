"""Reads the ``Shape`` that a pod spec states, and parses each distinct part of a spec only once.

A large cluster has 100,000 pods and few different specs. So the request, the rules about nodes and the rules about
other pods each have a cache, whose key is the JSON text of the fields that decide them. A field that is missing from a
key would give pods that differ only in that field the same shape.
"""

from dataclasses import replace
from typing import Final

import msgspec

from reference.cluster import (
    Constraints,
    HostPort,
    InterPodConstraints,
    Resources,
)
from reference.manifests.core.constraints import read_constraints
from reference.manifests.core.neighbours import (
    Namespaces,
    read_host_ports,
    read_neighbours,
)
from reference.manifests.core.priorities import Priorities
from reference.manifests.core.requests import container_statuses, effective_request, is_resize_infeasible
from reference.manifests.core.shape import Shape
from reference.manifests.core.templates import mapping_at
from reference.parsing.document import Field

_encode: Final = msgspec.json.Encoder(decimal_format="number").encode  # cache keys, much faster than repr
NEIGHBOUR_FIELDS: Final[tuple[str, str]] = ("affinity", "topologySpreadConstraints")
"""The fields of a pod spec that can select other pods."""


class SpecReader:
    """``namespaces`` has the labels of each namespace. The methods raise ManifestError for an invalid spec."""

    def __init__(self, namespaces: Namespaces, priorities: Priorities, *, counts_empty_spread: bool) -> None:
        self._counts_empty_spread = counts_empty_spread
        self._namespaces = namespaces
        self._priorities = priorities
        self._requests: dict[bytes, tuple[Resources, tuple[HostPort, ...]]] = {}
        self._constraints: dict[bytes, Constraints] = {}
        self._neighbours: dict[bytes, InterPodConstraints] = {}

    def shape(self, spec: Field, status: Field | None, labels: dict[str, str], namespace: str) -> Shape:
        """Return the shape of a pod or a template. The ``status`` of a resized pod has what it really holds."""
        key = _request_key(spec, status)
        if key not in self._requests:
            self._requests[key] = effective_request(spec, status), read_host_ports(spec)
        request, ports = self._requests[key]
        constraints = self.constraints(spec)
        return Shape(
            request, constraints, self._neighbours_of(spec, labels, namespace, ports), self._priorities.of(spec)
        )

    def constraints(self, spec: Field) -> Constraints:
        """Return the rules of a pod spec about nodes."""
        raw = spec.mapping()
        key = _encode((raw.get("nodeSelector"), raw.get("tolerations"), raw.get("affinity")))
        found = self._constraints.get(key)
        if found is None:
            found = self._constraints[key] = read_constraints(spec)
        return found

    def _neighbours_of(
        self, spec: Field, labels: dict[str, str], namespace: str, ports: tuple[HostPort, ...]
    ) -> InterPodConstraints:
        raw = spec.mapping()
        affinity = mapping_at(spec, "affinity") if "affinity" in raw else {}
        rules = affinity.get("podAffinity"), affinity.get("podAntiAffinity"), raw.get("topologySpreadConstraints")
        key = _encode((namespace, labels, ports, rules))
        if key not in self._neighbours:
            members = {name: spec.child(name, raw[name]) for name in NEIGHBOUR_FIELDS if raw.get(name) is not None}
            neighbours = read_neighbours(
                members, labels, namespace, self._namespaces, counts_empty_spread=self._counts_empty_spread
            )
            self._neighbours[key] = replace(neighbours, host_ports=ports) if ports else neighbours
        return self._neighbours[key]


def _request_key(spec: Field, status: Field | None) -> bytes:
    """Return everything that decides a pod's request and host ports."""
    raw = spec.mapping()
    values: list[object] = [raw.get("resources"), raw.get("overhead"), raw.get("hostNetwork")]
    for key in ("containers", "initContainers"):
        values.append(key)
        if key in raw:
            for container in spec.mappings_of(key):
                values += (
                    container.get("name"),
                    container.get("resources"),
                    container.get("restartPolicy"),
                    container.get("ports"),
                )
    if status is not None:
        for key, container in container_statuses(status):
            actual = container.get("resources"), container.get("allocatedResources")
            if any(actual):
                values += key, container.get("name"), actual, is_resize_infeasible(status)
    return _encode(values)
