"""The devices that DRA supplies: which ones each DeviceClass selects, and its extended resource."""

import functools
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Caveat, Cluster, Effect, Node, Resources
from reference.cluster.amounts import SELECTION
from reference.manifests.core.device_selectors import SelectorError, selects, tests_presence
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, is_stored, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import at, text_at
from reference.manifests.quantity import kubernetes_amount
from reference.parsing.document import Field
from reference.parsing.pruning import REMOVED

DEVICE_CLASS: Final = ("resource.k8s.io", "DeviceClass")
RESOURCE_SLICE: Final = ("resource.k8s.io", "ResourceSlice")
TAINT_RULE: Final = ("resource.k8s.io", "DeviceTaintRule")
MAX_PER_CLAIM: Final = 32
"""The allocation of one ResourceClaim has room for this many devices."""
OF_CLASS: Final = "deviceclass.resource.kubernetes.io/"
"""With the name of a class, the resource that counts its devices."""
NAMES_ATTRIBUTES: Final = "gangproof.dev/names-all-attributes"
"""The annotation of a ResourceSlice in a snapshot that still names each attribute whose value it has dropped."""
_MAY_BE_DROPPED: Final = "this snapshot may lack the attribute: take a new one, without --anonymize"
_SPECIAL: Final = ("taints", "consumesCounters", "allowMultipleAllocations", "bindingConditions")
NODE_RESOURCES_OF_DEVICE: Final = ("nodeAllocatableResources", "nodeAllocatableResourceMappings")
"""The present and the earlier key for what a device takes from its node, such as CPUs.

The API server drops them unless the feature gate DRANodeAllocatableResources is on.
"""
Device = tuple[str, str, str]
"""Its driver, pool and name."""


@dataclass(frozen=True)
class Supply:
    """The devices of a class, or those of them that the selectors of a request match."""

    name: str
    devices: Mapping[Device, str]
    """The node of each."""
    doubt: str = ""
    """Why a claim may not get a device that is counted as free."""
    is_counted: bool = True
    """False if it may have other devices than these."""
    lacks_objects: bool = False
    """Whether ``doubt`` is about objects that the input does not have."""
    parent: str = ""
    """The class, if selectors have chosen these devices from it."""

    def by_node(self) -> Counter[str]:
        """Return the number of devices on each node."""
        return Counter(self.devices.values())

    @functools.cached_property
    def nodes_with_counts(self) -> frozenset[tuple[str, int]]:
        """Each node that has devices, with their number."""
        return frozenset(self.by_node().items())


class Devices:
    """The devices that each DeviceClass supplies."""

    def __init__(self, index: Index, pods: Sequence[Pod] = (), *, is_snapshot: bool = False) -> None:
        self._index, self._supplies, self._is_snapshot = index, dict[str, Supply](), is_snapshot
        self._selections: dict[tuple[str, tuple[str, ...], bool], Supply] = {}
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
            self._supplies[name] = self._of_class(found) if found else unknown
        return self._supplies[name]

    def selection(self, source: Object, request: Field) -> Supply:
        """Return the devices that a request of a claim or a template may get. Equal sets have the same name."""
        whole = self.supply(text_at(request, "deviceClassName"))
        key = whole.name, _expressions(request), is_stored(source.field)
        if key not in self._selections:
            try:
                self._selections[key] = self._part_of(whole, self._matching(source, request, whole.devices))
            except SelectorError as error:
                self._selections[key] = replace(whole, doubt=str(error))
        return self._selections[key]

    def taints(self, device: Device) -> dict[str, str]:
        """Return the effects that DeviceTaintRules have on a device, each with the name of a rule."""
        found = {}
        for rule in self._index.of(*TAINT_RULE):
            selector, effect = rule.spec.get("deviceSelector"), text_at(rule.spec, "taint", "effect")
            if selector is not None and effect in ("NoSchedule", "NoExecute"):
                stated = (text_at(selector, key) for key in ("driver", "pool", "device"))
                if all(wanted in ("", own) for wanted, own in zip(stated, device, strict=True)):
                    found[effect] = rule.name
        return found

    def _part_of(self, whole: Supply, devices: Mapping[Device, str]) -> Supply:
        known = [whole, *(each for each in self._supplies.values() if each.parent == whole.name)]
        new = Supply(f"{whole.name}{SELECTION}{len(known)}", devices, parent=whole.name)
        found = next((each for each in known if each.devices == devices), new)
        return self._supplies.setdefault(found.name, found)

    def _of_class(self, device_class: Object) -> Supply:
        name = device_class.name
        if not self._slices:
            return Supply(name, {}, "the input has no ResourceSlices", is_counted=False, lacks_objects=True)
        nodes = {device: node for device, (node, _) in self._published.items()}
        try:
            devices = self._matching(device_class, device_class.spec, nodes)
        except SelectorError as error:
            return Supply(name, {}, f"its selector cannot be evaluated ({error})", is_counted=False)
        for device, node in devices.items():
            if not node or self.taints(device) or any(map(self._published[device][1].mapping().get, _SPECIAL)):
                doubt = "some of its devices are shared, partitioned or tainted, which is not modelled"
                return Supply(name, devices, doubt, is_counted=False)
        sizes = Counter(map(_pool, self._slices))
        for spec in self._slices:
            driver, pool = _pool(spec)
            is_partial = sizes[driver, pool] < whole_number(at(spec, "pool", "resourceSliceCount"), 0)
            if is_partial and _may_select(device_class, driver):
                doubt = f"the input lacks some ResourceSlices of the pool {pool}"
                return Supply(name, devices, doubt, is_counted=False, lacks_objects=True)
        return Supply(name, devices)

    def _matching(self, source: Object, spec: Field, devices: Mapping[Device, str]) -> Mapping[Device, str]:
        """Apply the selectors of a class or a request, in their order. Raise SelectorError."""
        for expression in _expressions(spec):
            if expression == REMOVED:
                raise SelectorError("the snapshot does not have it")
            may_lack_attributes = not is_stored(source.field) and self._may_lack_attributes
            if may_lack_attributes and tests_presence(expression):
                raise SelectorError(_MAY_BE_DROPPED)
            try:
                devices = {
                    device: node
                    for device, node in devices.items()
                    if selects(expression, device[0], self._published[device][1].mapping())
                }
            except SelectorError as error:
                if may_lack_attributes and "not found" in str(error):
                    raise SelectorError(f"{error}; {_MAY_BE_DROPPED}") from None
                raise
        return devices

    @functools.cached_property
    def _slices(self) -> list[Field]:
        return [each.spec for each in current_slices(self._index.of(*RESOURCE_SLICE))]

    @functools.cached_property
    def _may_lack_attributes(self) -> bool:
        """An anonymized snapshot, or one of an earlier release, does not record which attributes it has dropped."""
        slices = self._index.of(*RESOURCE_SLICE) if self._is_snapshot else ()
        return not all(NAMES_ATTRIBUTES in each.annotations() for each in slices)

    @functools.cached_property
    def _published(self) -> dict[Device, tuple[str, Field]]:
        """The node and the description of every device."""
        found: dict[Device, tuple[str, Field]] = {}
        for spec in self._slices:
            for listed in spec.list_of("devices"):
                device = listed.get("basic") or listed  # v1beta1
                found[*_pool(spec), text_at(listed, "name") or str(len(found))] = text_at(spec, "nodeName"), device
        return found

    def nodes_that_devices_draw_on(self) -> set[str]:
        """Return the nodes with a device that takes some of the node's own resources when it is allocated."""
        published = self._published.values()
        return {node for node, device in published if any(map(device.mapping().get, NODE_RESOURCES_OF_DEVICE))}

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
        if not self.extended:
            return
        for gang in cluster.applications:
            for name in sorted({name for group in gang.task_groups for name in group.min_resource}):
                if (supply := self.extended.get(name)) is not None:
                    is_default = cluster.system in ("", "kubernetes")
                    doubt = supply.doubt or ("ResourceClaims may hold some of its devices" if self.are_claimed else "")
                    most = max(group.min_resource.amount(name) for group in gang.task_groups)
                    if most > kubernetes_amount(str(MAX_PER_CLAIM), name):
                        doubt = f"a pod gets at most {MAX_PER_CLAIM} devices that way"
                    if doubt := doubt or ("" if is_default else f"{cluster.system} may not count its devices"):
                        text = f"DRA may supply {name} through DeviceClass {supply.name}, but {doubt}"
                        effects = Effect.BLOCKS if supply.is_counted else Effect.BLOCKS | Effect.ADMITS
                        yield Caveat("DeviceClass", text, gang.name, effects=effects, is_about_input=True)


def current_slices(slices: Sequence[Object]) -> list[Object]:
    """Return the slices of each pool's highest generation. Only those count."""
    pools = [_pool(each.spec) for each in slices]
    generations = [whole_number(at(each.spec, "pool", "generation"), 0) for each in slices]
    highest = dict(sorted(zip(pools, generations, strict=True)))
    return [each for each, pool, own in zip(slices, pools, generations, strict=True) if own == highest[pool]]


def _pool(spec: Field) -> tuple[str, str]:
    return text_at(spec, "driver"), text_at(spec, "pool", "name")


def _expressions(spec: Field) -> tuple[str, ...]:
    selectors = spec.list_of("selectors")
    return tuple(REMOVED if each.value == REMOVED else text_at(each, "cel", "expression") for each in selectors)


def _may_select(device_class: Object, driver: str) -> bool:
    """Return whether a class may select a device of which only the driver is known."""
    try:
        return all(tests_presence(each) or selects(each, driver, {}) for each in _expressions(device_class.spec))
    except SelectorError:
        return True
