"""Turns ResourceClaims for a number of devices of a class into requests for a resource of the nodes."""

import functools
import itertools
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import Caveat, Effect, Node, Operator, Reason, ReasonCode, Requirement, Resources
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.claimed import both, with_origin
from reference.manifests.core.constraints import NODE_NAME, read_node_selector, with_name_label
from reference.manifests.core.devices import DEVICE_CLASS, MAX_PER_CLAIM, OF_CLASS, Device, Devices, Supply
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.shapes import Shapes
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.quantity import kubernetes_amount
from reference.parsing.document import Field
from reference.parsing.pruning import REMOVED

RESOURCE_CLAIM: Final = ("resource.k8s.io", "ResourceClaim")
CLAIM_TEMPLATE: Final = ("resource.k8s.io", "ResourceClaimTemplate")
SUBJECT: Final = "spec.resourceClaims"
NODE_RESOURCES_OF_POD: Final = ("extraNodeAllocatableResources", "nodeAllocatableResourceClaimStatuses")
"""The present and the earlier key in a pod's status for what its devices take from its node, such as CPUs."""
_QUOTA: Final = ".deviceclass.resource.k8s.io/devices"
_ADD: Final = (
    "add the output of `kubectl get deviceclasses,resourceslices,resourceclaims,resourceclaimtemplates -A -o yaml`"
)
_Doubt = tuple[str, Effect]


@dataclass(slots=True)
class _Demand:
    """What one pod asks for."""

    counts: Counter[str] = field(default_factory=Counter)
    """Devices by class, without those of allocated claims. Those of a selection also count for its class."""
    supplies: set[str] = field(default_factory=set)
    """The class or the selection of each request."""
    allocated: list[Object] = field(default_factory=list)
    doubts: list[str] = field(default_factory=list)
    is_counted: bool = True
    """False if it may take devices that ``counts`` lacks."""

    def lose_count(self, doubt: str) -> None:
        self.doubts.append(doubt)
        self.is_counted = False


def claim_sources(pod: Pod, index: Index) -> Iterator[tuple[str, Object | None]]:
    """Yield each claim of a pod in words, with its ResourceClaim or else its template if the input has that."""
    statuses = section(pod.source, "status").list_of("resourceClaimStatuses")
    generated = {text_at(each, "name"): text_at(each, "resourceClaimName") for each in statuses}
    for each in pod.spec.list_of("resourceClaims"):
        if each.value == REMOVED:
            yield "a ResourceClaim", None
            continue
        template = text_at(each, "resourceClaimTemplateName")
        name = text_at(each, "resourceClaimName") or generated.get(text_at(each, "name"), "")
        if (claim := index.find(*RESOURCE_CLAIM, name, pod.namespace)) or not template:
            yield f"ResourceClaim {pod.namespace}/{name or text_at(each, 'name')}", claim
        else:
            yield (
                f"ResourceClaimTemplate {pod.namespace}/{template}",
                index.find(*CLAIM_TEMPLATE, template, pod.namespace),
            )


def device_requests(source: Object) -> list[Field]:
    """Return the requests of a claim or a template. Before v1beta2, a request has no member ``exactly``."""
    return [each.get("exactly") or each for each in _devices(source).list_of("requests")]


def _devices(source: Object) -> Field:
    return (
        section(source.spec, "spec", "devices") if source.kind == CLAIM_TEMPLATE[1] else section(source.spec, "devices")
    )


class DeviceClaims:
    """The ResourceClaims of all pods."""

    def __init__(self, pods: Sequence[Pod], index: Index, devices: Devices, shapes: Shapes) -> None:
        self._index, self._devices, self._shapes = index, devices, shapes
        self._pods = [pod for pod in pods if pod.is_active]
        sources = {p: list(claim_sources(p, index)) for p in self._pods if p.spec.mapping().get("resourceClaims")}
        self._users: dict[int, list[Pod]] = {}
        for pod, own in sources.items():
            for number in {each.number for _, each in own if each and each.kind == RESOURCE_CLAIM[1]}:
                self._users.setdefault(number, []).append(pod)
        self._demands = {pod: self._demand(pod, own) for pod, own in sources.items()}
        has_classes = bool(index.of(*DEVICE_CLASS))
        self._stated = {
            p: shape.request for p in self._pods if (has_classes or _names_class(p)) and (shape := shapes.stated(p))
        }
        for pod, request in self._stated.items():
            for name in (each.removeprefix(OF_CLASS) for each in request if each.startswith(OF_CLASS)):
                demand = self._demands.setdefault(pod, _Demand())
                demand.counts[name] += 0
                demand.supplies.add(name)
                self._check_class(demand, name)
                _check_size(pod, "its claim", request[OF_CLASS + name] // kubernetes_amount("1", OF_CLASS + name))

    def apply(self, nodes: Mapping[str, Node], system: str) -> Iterator[tuple[str, dict[str, int]]]:
        """Add devices to the requests of the pods. Yield each such resource with its amount on each node."""
        classes = {name for each in self._demands.values() for name in (*each.counts, *each.supplies)}
        claims = [claim for each in self._demands.values() for claim in each.allocated]
        classes |= {text_at(each, "deviceClassName") for claim in claims for each in device_requests(claim)}
        names = {
            name: self._resource_of_class(name, nodes, system)
            for name in sorted(classes)
            if self._is_counted(name, system)
        }
        held = self._charge(names)
        self._note_doubts(names, held, system, nodes)
        for name, resource in names.items():
            devices = self._devices.supply(name).devices
            free = Counter(node for device, node in devices.items() if device not in held)
            yield resource, {node: kubernetes_amount(str(free[node]), resource) for node in set(devices.values())}

    def evictions(self) -> Iterator[Caveat]:
        """Yield a caveat for each DeviceTaintRule that may evict a bound pod."""
        claims = (claim for pod, demand in self._demands.items() if pod.is_bound for claim in demand.allocated)
        taints = (self._devices.taints(device) for claim in claims for device in allocated_devices(claim))
        for name in sorted({each["NoExecute"] for each in taints if "NoExecute" in each}):
            text = f"DeviceTaintRule {name} may evict the pods that use its devices"
            yield Caveat("DeviceTaintRule", text, effects=Effect.EVICTS)

    def nodes_with_uncounted_usage(self) -> set[str]:
        """Return the nodes from which devices take resources such as CPUs, now or once a waiting pod gets them."""
        bound = (pod for pod in self._pods if pod.is_bound)
        nodes = {pod.node for pod in bound if any(pod.source.peek("status", key) for key in NODE_RESOURCES_OF_POD)}
        is_claimed = any(pod.is_waiting for pod in self._demands)
        if is_claimed or not self._requested.isdisjoint(self._devices.extended):
            nodes |= self._devices.nodes_that_devices_draw_on()
        return nodes

    def _is_counted(self, name: str, system: str) -> bool:
        return self._devices.supply(name).is_counted and system != "yunikorn"

    def _resource_of_class(self, name: str, nodes: Mapping[str, Node], system: str) -> str:
        """Return the resource that counts the devices of a class.

        Pods that ask for the class's extended resource take the same devices, so that name is shared where it
        can be. Queues would count only those pods, so under a queue system the class has a name of its own.
        """
        if system in ("", "kubernetes"):
            for resource, supply in self._devices.extended.items():
                is_reported = any(node.capacity.amount(resource) for node in nodes.values())
                is_implicit = any(OF_CLASS + name in each for each in self._stated.values())
                if supply.name == name and not (is_reported or is_implicit) and resource in self._requested:
                    return resource
        return OF_CLASS + name

    @functools.cached_property
    def _requested(self) -> set[str]:
        return {name for each in self._stated.values() for name in each}

    def _demand(self, pod: Pod, sources: Sequence[tuple[str, Object | None]]) -> _Demand:
        demand = _Demand()
        for name, source in sources:
            if source is None:
                demand.lose_count(f"{name} is not in the input, and the model leaves it out: {_ADD}, or its manifest")
                continue
            if source.kind == RESOURCE_CLAIM[1] and source.metadata.get("deletionTimestamp"):
                demand.doubts.append(f"{name} is being deleted")
            if source.kind == RESOURCE_CLAIM[1] and source.status.get("allocation"):
                demand.allocated.append(source)
                if any(map(self._devices.taints, allocated_devices(source))):
                    demand.doubts.append(f"a DeviceTaintRule applies to the devices of {name}")
                for request in device_requests(source):  # a replacement of the pod has the same selectors
                    self._select(pod, demand, name, self._devices.selection(source, request))
            elif sum(each.count for each in self._users.get(source.number, ())) > 1:
                demand.lose_count(f"several pods share {name}, which is not modelled")
            else:
                if _devices(source).list_of("constraints"):
                    demand.doubts.append(f"the constraints of {name} are not modelled")
                counts = [self._add(pod, demand, name, source, each) for each in device_requests(source)]
                _check_size(pod, name, sum(counts))
        return demand

    def _add(self, pod: Pod, demand: _Demand, title: str, source: Object, request: Field) -> int:
        """Add one request. Return the number of its devices, or 0 if that is not known."""
        stated, name = request.mapping(), text_at(request, "deviceClassName")
        if key := next((key for key in ("firstAvailable", "adminAccess", "capacity") if stated.get(key)), ""):
            demand.lose_count(f"{key} in {title} is not modelled")
            return 0
        self._check_class(demand, name)
        selection = self._devices.selection(source, request)
        if selection.doubt and not self._devices.supply(name).doubt:
            demand.doubts.append(f"a selector of {title} cannot be evaluated ({selection.doubt})")
        count = whole_number(request.get("count"), 1) or 1
        if text_at(request, "allocationMode") == "All":
            sizes = set(selection.by_node().values())
            if selection.doubt or sizes - {count := max(sizes, default=1)}:
                demand.lose_count(f"{title} asks for all devices of a node, and their number differs or is unknown")
                return 0
        demand.counts.update(dict.fromkeys((name, self._select(pod, demand, title, selection)), count))
        return count

    def _select(self, pod: Pod, demand: _Demand, title: str, selection: Supply) -> str:
        """Return the supply that counts a request. A selection of whole nodes is node affinity, and needs no count."""
        whole = self._devices.supply(selection.parent or selection.name)
        name = whole.name
        if selection.parent and whole.is_counted:
            if selection.nodes_with_counts <= whole.nodes_with_counts:
                others = tuple(sorted(node for node, _ in whole.nodes_with_counts - selection.nodes_with_counts))
                elsewhere = Requirement(NODE_NAME, Operator.NOT_IN, others, origin="device selector")
                terms = both(pod.claimed.terms, ((elsewhere,),))
                pod.claimed = replace(pod.claimed, terms=terms, origin=pod.claimed.origin or title)
            else:
                name = selection.name
        demand.supplies.add(name)
        return name

    def _check_class(self, demand: _Demand, name: str) -> None:
        if (supply := self._devices.supply(name)).doubt:
            advice = f": {_ADD}" if supply.lacks_objects else ""
            demand.lose_count(f"the model leaves out the devices of DeviceClass {name}, because {supply.doubt}{advice}")

    def _charge(self, names: Mapping[str, str]) -> set[Device]:
        """Give each pod its request. Return the allocated devices that do not come free with one bound pod."""
        counted, held = set[int](), set[Device]()
        for pod, demand in self._demands.items():
            counts = demand.counts.copy()
            for claim in demand.allocated:
                if (selector := at(claim.status, "allocation", "nodeSelector")) is not None and pod.is_waiting:
                    terms = with_origin(read_node_selector(selector), "location of allocated devices")
                    pod.claimed = replace(pod.claimed, terms=both(pod.claimed.terms, terms))
                if pod.is_bound and len(self._users[claim.number]) == 1:
                    counted.add(claim.number)
                    own = allocated_devices(claim)
                    counts.update({name: len(own & self._devices.supply(name).devices.keys()) for name in names})
            amounts = {names[c]: kubernetes_amount(str(n), names[c]) for c, n in counts.items() if n and c in names}
            pod.claimed = replace(pod.claimed, request=pod.claimed.request + Resources(amounts))
        # The scheduler makes a claim for a pod's extended resources, which the pod's own request counts.
        made = {
            (pod.namespace, text_at(pod.source, "status", "extendedResourceClaimStatus", "resourceClaimName"))
            for pod, request in self._stated.items()
            if pod.is_bound and not request.keys().isdisjoint(names.values())
        }
        for claim in self._index.of(*RESOURCE_CLAIM):
            if claim.number not in counted and (claim.namespace, claim.name) not in made:
                held |= allocated_devices(claim)
        return held

    def _note_doubts(self, names: Mapping[str, str], held: set[Device], system: str, nodes: Mapping[str, Node]) -> None:
        """Add to each waiting pod why its devices may be counted wrongly. ``names`` has the resource of each class."""
        extended = {s.name: r for r, s in self._devices.extended.items() if r in self._requested}
        hosts = {node for name in (*names, *extended) for node in self._devices.supply(name).devices.values()}
        with_devices = [with_name_label(node) for name, node in nodes.items() if name in hosts]
        uncounted = (pod for pod, demand in self._demands.items() if not demand.is_counted)
        unknown = [pod for pod in uncounted if self._may_run_on(pod, with_devices)]
        of_classes = self._class_doubts(names, extended, held)
        self._devices.are_claimed = bool(unknown) or self._claims_take_extended(names, extended, held)
        refused = dict(self._over_quota())
        for pod, demand in self._demands.items():
            if pod.is_waiting:
                found = [(text, Effect.BLOCKS) for text in demand.doubts]
                found += [of_classes[name] for name in demand.counts if name in of_classes]
                quotas = (refused.get((pod.namespace, name)) for name in demand.counts)
                found += [(text, Effect.BLOCKS) for text in quotas if text]
                for text, effects in self._with_scheduler_doubts(found, pod, system, unknown):
                    pod.claimed = pod.claimed.with_caveat(SUBJECT, text, effects)

    def _may_run_on(self, pod: Pod, nodes: Sequence[Node]) -> bool:
        """Taints rule out no node, because Kueue may add tolerations."""
        if pod.is_bound:
            return any(node.name == pod.node for node in nodes)
        shape = self._shapes.stated(pod)
        return shape is None or any(not node.why_not_selected(shape.constraints) for node in nodes)

    def _class_doubts(
        self, names: Mapping[str, str], extended: Mapping[str, str], held: set[Device]
    ) -> dict[str, _Doubt]:
        """Return a doubt for each class whose devices may also be taken, or released, in another way."""
        supplies = {name: self._devices.supply(name).devices.keys() for name in (*names, *extended)}
        doubts: dict[str, _Doubt] = {}
        for name in (each for each in names if not held.isdisjoint(supplies[each])):
            text = f"a ResourceClaim that no single running pod owns holds devices of {name}, and may release them"
            doubts[name] = text, Effect.ADMITS
        # A class that pods use only through selections has no device that those would count wrongly.
        taken = set(extended).union(*(each.supplies for each in self._demands.values()))
        for name, other in itertools.product(sorted(names.keys() & taken), sorted(supplies.keys() & taken)):
            is_counted_twice = name != other or (name in extended and extended[name] != names[name])
            if is_counted_twice and not supplies[name].isdisjoint(supplies[other]):
                how = f"as {extended[name]}" if name == other else f"through DeviceClass {other}"
                doubts[name] = f"pods also take the devices of {name} {how}, which is not modelled", Effect.BLOCKS
        return doubts

    def _claims_take_extended(self, names: Mapping[str, str], extended: Mapping[str, str], held: set[Device]) -> bool:
        """Return whether claims may take devices that the requested extended resources count as free."""
        if any(names[name] != resource for name, resource in extended.items() if name in names):
            return True
        supply = self._devices.supply
        pairs = ((name, other) for name in extended for other in names if name != other)
        if any(not supply(name).devices.keys().isdisjoint(supply(other).devices) for name, other in pairs):
            return True
        return bool(held) and not extended.keys() <= names.keys()

    def _with_scheduler_doubts(self, found: list[_Doubt], pod: Pod, system: str, unknown: list[Pod]) -> list[_Doubt]:
        """Add the doubts that come from the scheduler, and from the ``unknown`` claims of other pods."""
        demand = self._demands[pod]
        names_class = any(name.startswith(OF_CLASS) for name in self._stated.get(pod, ()))
        if names_class and (not demand.is_counted or system not in ("", "kubernetes")):
            text = "it asks for a DeviceClass as an extended resource, whose amount is not known"
            found = [*found, (text, Effect.BLOCKS | Effect.ADMITS)]
        if system == "yunikorn" and not found:
            return [("YuniKorn checks ResourceClaims, but is not known to allocate them", Effect.BLOCKS)]
        if demand.is_counted and demand.counts and unknown:
            return [*found, (f"the claims of pod {unknown[0].full_name} may take the same devices", Effect.BLOCKS)]
        return found

    def _over_quota(self) -> Iterator[tuple[tuple[str, str], str]]:
        """Yield each namespace and class whose ResourceQuota may refuse the claims of new pods."""
        for quota in self._index.of(CORE, "ResourceQuota"):
            for key, hard in section(quota.spec, "hard").members():
                extended = self._devices.extended.get(key.removeprefix("requests."))
                name = extended.name if extended else key.removesuffix(_QUOTA).removeprefix(f"requests.{OF_CLASS}")
                new = (pod for pod in self._demands if pod.is_waiting and pod.namespace == quota.namespace)
                if wanted := sum(pod.count * self._demands[pod].counts[name] for pod in new):
                    used = amount_of(stated, "pods") if (stated := at(quota.status, "used", key)) else 0
                    if used + wanted > amount_of(hard, "pods", is_limit=True):
                        yield (quota.namespace, name), f"its claims may exceed {key} of ResourceQuota {quota.full_name}"


def _check_size(pod: Pod, claim: str, devices: int) -> None:
    if devices > MAX_PER_CLAIM:
        text = f"{claim} asks for {devices} devices, but one claim gets at most {MAX_PER_CLAIM}"
        pod.claimed = replace(pod.claimed, hold=Reason(text, ReasonCode.REJECTED))


def _names_class(pod: Pod) -> bool:
    """Return whether a waiting pod may ask for a class by its implicit resource name. This is a quick test."""
    return pod.is_waiting and any(OF_CLASS in str(each.get("resources")) for each in pod.spec.mappings_of("containers"))


def allocated_devices(claim: Object) -> set[Device]:
    """Return the devices that a claim holds."""
    results = section(claim.status, "allocation", "devices").list_of("results")
    own = (each for each in results if not each.mapping().get("adminAccess"))
    return {(text_at(each, "driver"), text_at(each, "pool"), text_at(each, "device")) for each in own}
