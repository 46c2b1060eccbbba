"""Extended resources that DRA supplies: a pod asks for ``nvidia.com/gpu``, and a DeviceClass maps that to devices."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Caveat, Cluster, Node, Resources
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.quantity import kubernetes_amount
from reference.parsing.document import Field

DEVICE_CLASS: Final = ("resource.k8s.io", "DeviceClass")
RESOURCE_SLICE: Final = ("resource.k8s.io", "ResourceSlice")
SELECTOR: Final = re.compile(
    r"""\s*device\.driver\s*==\s*["'](?P<driver>[\w.-]+)["']"""
    r"""(\s*&&\s*device\.attributes\[["'](?P=driver)["']\]\.type\s*==\s*["'](?P<type>[\w.-]+)["'])?\s*"""
)
"""The CEL expressions that are understood: a driver, and optionally its attribute ``type``."""
_IMPLICIT: Final = "deviceclass.resource.kubernetes.io/"
_SPECIAL: Final = ("taints", "consumesCounters", "allowMultipleAllocations", "bindingConditions")


@dataclass(frozen=True, slots=True)
class _Supply:
    name: str
    devices: Mapping[str, int]
    """By node."""
    doubt: str
    """Why the count may be wrong, or an empty string."""


class Devices:
    """The devices that each DeviceClass supplies."""

    def __init__(self, index: Index, pods: Sequence[Pod]) -> None:
        classes = [each for each in index.of(*DEVICE_CLASS) if text_at(each.spec, "extendedResourceName")]
        slices = _current(index.of(*RESOURCE_SLICE)) if classes else []
        are_claimed = bool(classes) and any(pod.is_active and pod.spec.mapping().get("resourceClaims") for pod in pods)
        # Of two classes for one resource, the newer one applies.
        self._supplies = {
            text_at(each.spec, "extendedResourceName"): _supply(each, slices, are_claimed)
            for each in sorted(classes, key=lambda each: each.created or 0)
        }

    def added_to(self, node: Node) -> Node:
        """Return the node with its devices. A resource that a device plugin reports keeps that amount."""
        counts = {name: each.devices.get(node.name, 0) for name, each in self._supplies.items()}
        absent = (name for name, count in counts.items() if count and not node.capacity.amount(name))
        more = {name: kubernetes_amount(str(counts[name]), name) for name in absent}
        return replace(node, capacity=Resources({**node.capacity, **more})) if more else node

    def caveats(self, cluster: Cluster) -> Iterator[Caveat]:
        """Yield a caveat for each waiting gang that asks for devices whose number is in doubt."""
        for gang in cluster.applications:
            for name in sorted({name for group in gang.task_groups for name in group.min_resource}):
                if name.startswith(_IMPLICIT):
                    yield Caveat("DeviceClass", f"DRA supplies {name}, which is not modelled", gang.name)
                elif (supply := self._supplies.get(name)) is not None:
                    is_default = cluster.system in ("", "kubernetes")
                    if doubt := supply.doubt or ("" if is_default else f"{cluster.system} may not count its devices"):
                        text = f"DRA may supply {name} through DeviceClass {supply.name}, but {doubt}"
                        yield Caveat("DeviceClass", text, gang.name)


def _current(slices: Sequence[Object]) -> list[Field]:
    """Only the slices of a pool's highest generation count."""
    pools = [(text_at(each.spec, "driver"), text_at(each.spec, "pool", "name")) for each in slices]
    generations = [whole_number(at(each.spec, "pool", "generation"), 0) for each in slices]
    highest = dict(sorted(zip(pools, generations, strict=True)))
    return [each.spec for each, pool, own in zip(slices, pools, generations, strict=True) if own == highest[pool]]


def _supply(device_class: Object, slices: Sequence[Field], are_claimed: bool) -> _Supply:
    expressions = (text_at(each, "cel", "expression") for each in device_class.spec.list_of("selectors"))
    selector = SELECTOR.fullmatch("; ".join(expressions))
    if selector is None:
        return _Supply(device_class.name, {}, "its selector is not modelled")
    devices, doubt = Counter[str](), "" if slices else "the input has no ResourceSlices"
    for spec in (each for each in slices if text_at(each, "driver") == selector["driver"]):
        for listed in spec.list_of("devices"):
            device = listed.get("basic") or listed  # v1beta1
            if selector["type"] in (None, text_at(section(device, "attributes"), "type", "string")):
                devices[text_at(spec, "nodeName")] += 1
                if not text_at(spec, "nodeName") or any(map(device.mapping().get, _SPECIAL)):
                    doubt = "some of its devices are shared, partitioned or tainted, which is not modelled"
    return _Supply(device_class.name, devices, "ResourceClaims may hold some of its devices" if are_claimed else doubt)
