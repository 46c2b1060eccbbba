"""The devices that DRA supplies: which ones each DeviceClass selects, and its extended resource."""

from __future__ import annotations

import functools
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Caveat, Cluster, Effect, Node, Resources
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
OF_CLASS: Final = "deviceclass.resource.kubernetes.io/"
"""With the name of a class, the resource that counts its devices."""
_SPECIAL: Final = ("taints", "consumesCounters", "allowMultipleAllocations", "bindingConditions")
Device = tuple[str, str, str]
"""Its driver, pool and name."""


@dataclass(frozen=True, slots=True)
class Supply:
    """The devices of a class."""

    name: str
    devices: Mapping[Device, str]
    """The node of each."""
    doubt: str = ""
    """Why a claim may not get a device that is counted as free."""
    is_counted: bool = True
    """False if it may have other devices than these."""
    lacks_objects: bool = False
    """Whether ``doubt`` is about objects that the input does not have."""

    def by_node(self) -> Counter[str]:
        """Return the number of devices on each node."""
        return Counter(self.devices.values())


class Devices:
    """The devices that each DeviceClass supplies."""

    def __init__(self, index: Index, pods: Sequence[Pod] = ()) -> None:
        self._index, self._supplies = index, dict[str, Supply]()
        classes = [each for each in index.of(*DEVICE_CLASS) if text_at(each.spec, "extendedResourceName")]
        # Of two classes for one resource, the newer one applies.
        self.extended = {
            text_at(each.spec, "extendedResourceName"): self.supply(each.name)
            for each in sorted(classes, key=lambda each: each.created or 0)
        }
        self.are_claimed = bool(classes) and any(p.is_active and p.spec.mapping().get("resourceClaims") for p in pods)
        """Whether ResourceClaims may hold devices that the extended resources count as free."""

    def supply(self, name: str) -> Supply:
        """Return the devices of a class."""
        if name not in self._supplies:
            found = self._index.find(*DEVICE_CLASS, name)
            unknown = Supply(name, {}, "it is not in the input", is_counted=False, lacks_objects=True)
            self._supplies[name] = _supply(found, _current(self._index.of(*RESOURCE_SLICE))) if found else unknown
        return self._supplies[name]

    def added_to(self, node: Node) -> Node:
        """Return the node with its extended resources. One that a device plugin reports keeps that amount."""
        if not self.extended:
            return node
        counts = {name: self._by_node[name][node.name] for name in self.extended}
        absent = (name for name, count in counts.items() if count and not node.capacity.amount(name))
        more = {name: kubernetes_amount(str(counts[name]), name) for name in absent}
        return replace(node, capacity=Resources({**node.capacity, **more})) if more else node

    @functools.cached_property
    def _by_node(self) -> dict[str, Counter[str]]:
        return {name: each.by_node() for name, each in self.extended.items()}

    def caveats(self, cluster: Cluster) -> Iterator[Caveat]:
        """Yield a caveat for each waiting gang that asks for an extended resource whose amount is in doubt."""
        for gang in cluster.applications if self.extended else ():
            for name in sorted({name for group in gang.task_groups for name in group.min_resource}):
                if (supply := self.extended.get(name)) is not None:
                    is_default = cluster.system in ("", "kubernetes")
                    doubt = supply.doubt or ("ResourceClaims may hold some of its devices" if self.are_claimed else "")
                    if doubt := doubt or ("" if is_default else f"{cluster.system} may not count its devices"):
                        text = f"DRA may supply {name} through DeviceClass {supply.name}, but {doubt}"
                        effects = Effect.BLOCKS if supply.is_counted else Effect.BLOCKS | Effect.ADMITS
                        yield Caveat("DeviceClass", text, gang.name, effects=effects)


def _current(slices: Sequence[Object]) -> list[Field]:
    """Only the slices of a pool's highest generation count."""
    pools = [_pool(each.spec) for each in slices]
    generations = [whole_number(at(each.spec, "pool", "generation"), 0) for each in slices]
    highest = dict(sorted(zip(pools, generations, strict=True)))
    return [each.spec for each, pool, own in zip(slices, pools, generations, strict=True) if own == highest[pool]]


def _pool(spec: Field) -> tuple[str, str]:
    return text_at(spec, "driver"), text_at(spec, "pool", "name")


def _supply(device_class: Object, slices: Sequence[Field]) -> Supply:
    expressions = [text_at(each, "cel", "expression") for each in device_class.spec.list_of("selectors")]
    selector = SELECTOR.fullmatch("; ".join(expressions))
    if expressions and selector is None:
        return Supply(device_class.name, {}, "its selector is not modelled", is_counted=False)
    if not slices:
        return Supply(device_class.name, {}, "the input has no ResourceSlices", is_counted=False, lacks_objects=True)
    driver, kind = selector.group("driver", "type") if selector else (None, None)
    devices, doubt, is_missing, sizes = dict[Device, str](), "", False, Counter(map(_pool, slices))
    for spec in (each for each in slices if driver in (None, text_at(each, "driver"))):
        if sizes[_pool(spec)] < whole_number(at(spec, "pool", "resourceSliceCount"), 0):
            doubt, is_missing = f"the input lacks some ResourceSlices of the pool {_pool(spec)[1]}", True
        for listed in spec.list_of("devices"):
            device = listed.get("basic") or listed  # v1beta1
            if kind in (None, text_at(section(device, "attributes"), "type", "string")):
                devices[*_pool(spec), text_at(listed, "name") or str(len(devices))] = text_at(spec, "nodeName")
                if not text_at(spec, "nodeName") or any(map(device.mapping().get, _SPECIAL)):
                    doubt = "some of its devices are shared, partitioned or tainted, which is not modelled"
                    is_missing = False
    return Supply(device_class.name, devices, doubt, is_counted=not doubt, lacks_objects=is_missing)
