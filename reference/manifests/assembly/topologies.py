"""Reads the Topology objects of Kueue and KAI."""

from collections.abc import Iterable

from reference.cluster import (
    Topology,
)
from reference.manifests.core.objects import Object, by_name
from reference.manifests.diagnostics import Diagnostics


def read_topologies(objects: Iterable[Object], diagnostics: Diagnostics) -> tuple[Topology, ...]:
    """Read Topology objects, sorted by name. Raise ManifestError."""
    found: list[Topology] = []
    for name, each in sorted(by_name(objects, namespaced=False).items()):
        levels: list[str] = []
        for level in each.spec.need("levels", "a list of levels").elements():
            label = level.need("nodeLabel", "a node label")
            if label.name("a node label") in levels:
                raise label.invalid(f"label {label.value!r} is listed twice")
            levels.append(label.name())
        if not levels:
            raise each.spec.need("levels", "levels").error("at least one level")
        found.append(Topology(name, tuple(levels)))
    return tuple(found)
