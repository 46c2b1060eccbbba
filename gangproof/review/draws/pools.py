"""Finds the pods that a tenant's gangs may have: a whole node, a half, a quarter or an eighth.

The size of a pod is its number of accelerators. A tenant that can get none has pods of CPUs instead, or of memory. One
that has a quota of CPUs, and may use nodes without accelerators, has both kinds.

Each pod also requests CPUs and memory in proportion, as real ones do: without them all nodes tie, and a scheduler that
spreads pods would not be seen to. For example, on nodes with 8 GPUs and 96 cores, pods have 8 GPUs and 48 cores, 4 and
24, 2 and 12, or 1 and 6. If the description of the nodes leaves out their CPUs or memory, a pod has one core or 1Gi.

Pods tolerate the taints of their nodes. They select nodes only to choose one of Kueue's flavors.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Final

from gangproof.review.draws.gangs import DrawnGang, PodShape
from gangproof.review.draws.tenants import Allowance
from gangproof.systems.remedies.setting import unit_of
from reference.cluster import MEMORY, VCORE, Cluster, Constraints, Node, Resources, Taint, TaintEffect, Toleration
from reference.cluster.settings.kueue import KueueSettings, QueueSpec
from reference.cluster.unstated import is_unstated

_ACCELERATOR: Final = re.compile(r"gpu|.*/.*(gpu|tpu|npu|xpu|mlu|dcu|mig-|neuron|gaudi|ascend|i915).*", re.IGNORECASE)
_MAX_DEVICES: Final = 64
"""A node with more of a resource counts parts of devices with it, as with volcano.sh/vgpu-memory."""
_SYSTEM_TAINT: Final = re.compile(r"node(-role)?\.kubernetes\.io/.*|CriticalAddonsOnly|.*ClusterAutoscaler")
"""These mark nodes that are unwell, or are not for users."""
_POD_SIZES: Final = 4
_SHARE_OF_NODE: Final = Fraction(1, 2)
"""Of a node's CPUs and memory, what the pod with all its accelerators requests. Those are then all that it lacks."""
_FINE_UNITS: Final = {VCORE: 10, MEMORY: 2**20}
"""For a request below one core or one Gi."""
_AWKWARD_SHARE: Final = Fraction(3, 4)
"""A node has room for only one pod of this size, and the rest of it is too small for a larger one."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Pool:
    """The nodes that some pods of a tenant can use. The amounts are of the main resource of those pods."""

    allowance: Allowance
    pods: tuple[PodShape, ...]
    """The largest first."""
    awkward_pod: PodShape | None
    """A pod that leaves a quarter of each node free, so that the quotas show room which a whole-node pod cannot use."""
    nodes: frozenset[str]
    free: tuple[Resources, ...]
    """What each of the nodes has room for, unless it is full."""
    maximum: int
    share: int

    def has(self, gang: DrawnGang) -> bool:
        """Return whether the gang is of this tenant, and has such pods."""
        return gang.tenant == self.allowance.tenant and gang.pod in self.pods

    def most_pods(self, pod: PodShape) -> int:
        """Return how many such pods fit the nodes and the known limits."""
        slots = sum(min(room.amount(name) // amount for name, amount in pod.request.items()) for room in self.free)
        return min(slots, self.maximum // pod.size)

    def without(self, resources: Collection[str]) -> Pool:
        """Return the pool with pods that do not request these resources."""
        awkward_pod = self.awkward_pod.without(resources) if self.awkward_pod else None
        return replace(self, pods=tuple(pod.without(resources) for pod in self.pods), awkward_pod=awkward_pod)


@dataclass(frozen=True, slots=True, kw_only=True)
class _Choice:
    """A pod without requests, and the nodes that it can use."""

    allowance: Allowance
    pod: PodShape
    nodes: Sequence[Node]


def pools_of(allowance: Allowance, cluster: Cluster) -> list[Pool]:
    """Return the pools of each accelerator that the tenant can get, or else those of CPUs, or else of memory."""
    free, kueue = cluster.free_by_node(), cluster.settings.kueue
    nodes = [node for node in cluster.nodes if node.schedulable]
    accelerators = sorted({name for node in nodes for name in node.capacity if _is_accelerator(name, node)})
    for resources in (accelerators, [VCORE], [MEMORY]):
        choices = [choice for name in resources for choice in _choices(allowance, name, nodes, kueue)]
        if resources is accelerators:
            choices += _meant_for_cpus(list(_choices(allowance, VCORE, nodes, kueue)))
        pools = (_pool(choice, free) for choice in choices)
        if usable := [pool for pool in pools if pool.pods]:
            return list(dict.fromkeys(usable))
    return []


def nodes_for_users(cluster: Cluster) -> list[str]:
    """Return the nodes that an ordinary gang could be meant to use."""
    return [node.name for node in cluster.nodes if node.schedulable and _toleration_sets([node])]


def _meant_for_cpus(choices: Sequence[_Choice]) -> list[_Choice]:
    """Most clusters have a few nodes without accelerators for their own services. A quota shows that gangs use them.

    Such gangs keep off the accelerators' nodes if taints or flavors let them.
    """
    with_quota = [
        choice for choice in choices if choice.allowance.maximum.amount(VCORE) or choice.allowance.share.amount(VCORE)
    ]
    usable = [choice for choice in with_quota if not all(map(_has_accelerators, choice.nodes))]
    return [choice for choice in usable if not any(map(_has_accelerators, choice.nodes))] or usable


def _has_accelerators(node: Node) -> bool:
    return any(_is_accelerator(name, node) for name in node.capacity)


def _is_accelerator(name: str, node: Node) -> bool:
    return bool(_ACCELERATOR.fullmatch(name)) and 0 < node.capacity[name] <= _MAX_DEVICES * unit_of(name)


def _choices(
    allowance: Allowance, resource: str, nodes: Sequence[Node], kueue: KueueSettings | None
) -> Iterator[_Choice]:
    """Yield each way to choose nodes that have the resource, with the limits that then apply."""
    nodes = [node for node in nodes if node.capacity.amount(resource) and not is_unstated(node, resource)]
    queue = next((spec for spec in kueue.queues if spec.name == allowance.queue), None) if kueue else None
    if kueue and queue:
        yield from _flavor_choices(allowance, resource, nodes, kueue, queue)
        return
    for tolerations in _toleration_sets(nodes):
        pod = PodShape(resource=resource, request=Resources(), tolerations=tolerations)
        usable = _admitting(nodes, tolerations)
        yield _Choice(allowance=allowance, pod=pod, nodes=usable)


def _flavor_choices(
    allowance: Allowance, resource: str, nodes: Sequence[Node], kueue: KueueSettings, queue: QueueSpec
) -> Iterator[_Choice]:
    """With several flavors, a gang may select one, or take any."""
    flavors = {flavor.name: flavor for flavor in kueue.flavors}
    quotas = [quota for group in queue.resource_groups if resource in group.resources for quota in group.flavors]
    quotas = [quota for quota in quotas if quota.flavor in flavors]
    all_names = [quota.flavor for group in queue.resource_groups for quota in group.flavors]
    all_have_topology = all(name in flavors and flavors[name].levels for name in all_names)
    for quota in quotas:
        flavor = flavors[quota.flavor]
        own_nodes = [node for node in nodes if node.labels.items() >= set(flavor.node_labels)]
        own = replace(allowance, share=Resources({**allowance.share, **quota.nominal}))
        for tolerations in _toleration_sets(own_nodes):
            stated = dict.fromkeys((*tolerations, *map(_toleration, flavor.node_taints)))
            pod = PodShape(
                resource=resource,
                request=Resources(),
                tolerations=tuple(stated),
                asks_for_topology=bool(flavor.levels) and not all_have_topology,
            )
            choice = _Choice(allowance=own, pod=pod, nodes=_admitting(own_nodes, tolerations))
            if len(quotas) > 1:
                yield replace(choice, pod=replace(pod, selector=flavor.node_labels))
            if quota is quotas[0]:
                yield choice


def _toleration(taint: Taint) -> Toleration:
    return Toleration(key=taint.key, exists=not taint.value, value=taint.value, effect=taint.effect)


def _toleration_sets(nodes: Sequence[Node]) -> list[tuple[Toleration, ...]]:
    """Return what a pod must tolerate for each kind of node."""
    found = []
    for node in nodes:
        taints = [taint for taint in node.taints if taint.effect is not TaintEffect.PREFER_NO_SCHEDULE]
        if not any(_SYSTEM_TAINT.fullmatch(taint.key) for taint in taints):
            found.append(tuple(map(_toleration, taints)))
    return list(dict.fromkeys(found))


def _admitting(nodes: Sequence[Node], tolerations: tuple[Toleration, ...]) -> list[Node]:
    return [node for node in nodes if node.admits(Constraints(tolerations=tolerations))]


def _pool(choice: _Choice, free: Mapping[str, Resources]) -> Pool:
    allowance, resource = choice.allowance, choice.pod.resource
    rooms = tuple(free[node.name] for node in choice.nodes if free[node.name].amount(resource) > 0)
    offered = sum(room.amount(resource) for room in rooms)
    maximum = min(offered, allowance.maximum.get(resource, offered))
    sizes = _pod_sizes(resource, rooms, min(maximum, allowance.largest_pod.get(resource, maximum)))
    pods = tuple(replace(choice.pod, request=_request(choice, size, rooms)) for size in sizes)
    share = min(allowance.share.amount(resource), maximum)
    names = frozenset(node.name for node in choice.nodes)
    awkward_size = _awkward_size(resource, sizes)
    awkward_pod = replace(choice.pod, request=_request(choice, awkward_size, rooms)) if awkward_size else None
    return Pool(
        allowance=allowance, pods=pods, awkward_pod=awkward_pod, nodes=names, free=rooms, maximum=maximum, share=share
    )


def _awkward_size(resource: str, sizes: Sequence[int]) -> int:
    """Return 0 if no whole number of units is between a half and the whole of the largest pod."""
    largest = max(sizes, default=0)
    size = int(largest * _AWKWARD_SHARE)
    size -= size % unit_of(resource)
    return size if 2 * size > largest else 0


def _request(choice: _Choice, size: int, rooms: Sequence[Resources]) -> Resources:
    """No other resource may run out before the main one: on a node, at the maximum, or at the share."""
    allowance, resource = choice.allowance, choice.pod.resource
    maximum = allowance.maximum.get(resource, sum(room.amount(resource) for room in rooms))
    share = allowance.share.amount(resource)
    request = {resource: size}
    for other in (name for name in (VCORE, MEMORY) if name != resource):
        rates = [_SHARE_OF_NODE * Fraction(room.amount(other), room.amount(resource)) for room in rooms]
        if other in allowance.maximum:
            rates.append(Fraction(allowance.maximum[other], maximum))
        if share and allowance.share.amount(other):
            rates.append(Fraction(allowance.share[other], share))
        in_proportion = int(size * min(rates))
        amount = min(in_proportion, allowance.largest_pod.get(other, in_proportion))
        if any(is_unstated(node, other) for node in choice.nodes):
            amount = min(amount, unit_of(other))
        request[other] = max(_rounded_down(other, amount), _FINE_UNITS[other])
    return Resources(request)


def _pod_sizes(resource: str, rooms: Sequence[Resources], maximum: int) -> list[int]:
    """Halve the commonest node again and again. Of larger nodes, only the whole is added."""
    unit = unit_of(resource)
    wholes = [room.amount(resource) // unit for room in rooms]
    size = max(sorted(set(wholes), reverse=True), key=wholes.count, default=0)
    sizes = {max(wholes, default=0)}
    while size:
        sizes.add(size)
        size //= 2
    fitting = sorted((size * unit for size in sizes if 0 < size * unit <= maximum), reverse=True)
    return fitting[:_POD_SIZES]


def _rounded_down(resource: str, amount: int) -> int:
    unit = unit_of(resource) if amount >= unit_of(resource) else _FINE_UNITS[resource]
    return amount - amount % unit
