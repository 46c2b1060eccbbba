"""Placement metrics, as exact integers and fractions.

- admission: admitted gangs / submitted gangs, also weighted by the gangs' weights.
- allocation ratio: the requests of running and placed pods / the allocatable amount, by resource.
- fragmentation (FGD, ATC 2023): the idle GPU that a pod drawn from the workload could not use. See
  ``reference.framework.fragmentation``.
- dominant share: a queue's largest share of any resource of the cluster. Jain's index compares these shares.
- cost: the total price of the nodes that run a pod.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from fractions import Fraction

from reference.cluster import Cluster, Node, Placement, Resources, total
from reference.cluster.resources import dominant_share, jain
from reference.framework.fragmentation import Devices, Fragmentation, gpu_resource, pod_classes


@dataclass(frozen=True, slots=True)
class PlacementMetrics:
    """The metrics of one placement, running pods included.

    ``allocation`` covers the resources that some node has, and ``dominant_shares`` the leaf queues with running or
    waiting pods. ``fragmentation`` and ``idle_gpu`` are in thousandths of a GPU, and None without GPUs.
    ``weighted_admission`` is None if all weights are 0, and ``jain`` if all shares are.
    """

    admission: Fraction
    weighted_admission: Fraction | None
    allocation: Mapping[str, Fraction]
    fragmentation: Fraction | None
    idle_gpu: int | None
    dominant_shares: Mapping[str, Fraction]
    jain: Fraction | None
    nodes_used: int
    cost: int


def idle_resources(cluster: Cluster, placement: Placement) -> Resources:
    """Return what stays free on the nodes that some gang may use. ``cluster`` is without the victims of evictions."""
    free = cluster.free_by_node()
    groups = {(app.name, group.name): group for app in cluster.applications for group in app.task_groups}
    for a in (*placement.assignments, *placement.partial):
        free[a.node] -= groups[a.application, a.task_group].pod_resource * a.count
    held = {pod.name: pod.resources for pod in (*cluster.running, *cluster.foreign)} if placement.moves else {}
    for move in placement.moves:
        free[move.source] += held[move.pod]
        free[move.target] -= held[move.pod]
    constraints = {group.constraints for group in groups.values()}
    usable = (node for node in cluster.nodes if any(map(node.admits, constraints)))
    return total(Resources({r: max(free[node.name][r], 0) for r in node.capacity}) for node in usable)


def measure(cluster: Cluster, placement: Placement) -> PlacementMetrics:
    """Return the metrics of a valid ``placement``, after its moves."""
    cluster = _after_moves(cluster, placement)
    apps = {app.name: app for app in cluster.applications}
    held, by_queue = _usage(cluster, placement)
    capacity = total(node.available for node in cluster.nodes)
    used = total(node.counted(total(held[node.name])) for node in cluster.nodes if node.name in held)
    shares = {name: dominant_share(total(each).without_pods(), capacity) for name, each in sorted(by_queue.items())}
    weights = sum(app.weight for app in cluster.applications)
    admitted = sum(apps[name].weight for name in placement.admitted)
    fragmented, idle = _fragmentation(cluster, placement, held)
    price = {kind.name: kind.price for kind in cluster.node_types}
    return PlacementMetrics(
        admission=Fraction(len(placement.admitted), max(len(apps), 1)),
        weighted_admission=Fraction(admitted, weights) if weights > 0 else None,
        allocation={n: Fraction(used.amount(n), whole) for n, whole in capacity.items() if whole > 0},
        fragmentation=fragmented,
        idle_gpu=idle,
        dominant_shares=shares,
        jain=jain(list(shares.values())),
        nodes_used=placement.nodes_used(),
        cost=sum(price.get(node.node_type, 0) for node in cluster.nodes if node.name in held),
    )


def _after_moves(cluster: Cluster, placement: Placement) -> Cluster:
    if not (target := {move.pod: move.target for move in placement.moves}):
        return cluster
    nodes = {node.name: node for node in cluster.nodes}
    for pod in (each for each in cluster.foreign if each.name in target):
        for name, sign in ((pod.node, -1), (target[pod.name], 1)):
            nodes[name] = replace(nodes[name], occupied=nodes[name].occupied + pod.resources * sign)
    running = tuple(replace(pod, node=target.get(pod.name, pod.node)) for pod in cluster.running)
    return replace(cluster, nodes=tuple(nodes.values()), running=running)


def _usage(cluster: Cluster, placement: Placement) -> tuple[dict[str, list[Resources]], dict[str, list[Resources]]]:
    """Return the requests of the running and the new pods, by node and by queue."""
    apps = {app.name: app for app in cluster.applications}
    groups = {(app.name, group.name): group for app in cluster.applications for group in app.task_groups}
    held: dict[str, list[Resources]] = {}
    by_queue: dict[str, list[Resources]] = {app.queue: [] for app in cluster.applications}
    for pod in cluster.running:
        held.setdefault(pod.node, []).append(pod.resources)
        by_queue.setdefault(pod.queue, []).append(pod.resources)
    for a in placement.assignments:
        amount = groups[a.application, a.task_group].pod_resource * a.count
        held.setdefault(a.node, []).append(amount)
        by_queue[apps[a.application].queue].append(amount)
    return held, by_queue


def _fragmentation(
    cluster: Cluster, placement: Placement, held: Mapping[str, list[Resources]]
) -> tuple[Fraction | None, int | None]:
    """Return the expected fragmentation and the total idle GPU."""
    gpu = gpu_resource(cluster.nodes)
    if gpu is None:
        return None, None
    asked: dict[str, list[int]] = {}
    for pod in cluster.running:
        asked.setdefault(pod.node, []).append(pod.resources.amount(gpu))
    groups = {(app.name, group.name): group for app in cluster.applications for group in app.task_groups}
    for a in placement.assignments:
        asked.setdefault(a.node, []).extend([groups[a.application, a.task_group].pod_resource.amount(gpu)] * a.count)
    fragmentation = Fragmentation(pod_classes(groups.values()), gpu)
    idle = 0
    for node in cluster.nodes:
        if any(devices := _devices(node, gpu, asked.get(node.name, []))):
            idle += sum(devices)
            fragmentation.update(node, node.available - node.counted(total(held.get(node.name, ()))), devices)
    return (Fraction(fragmentation.sum, fragmentation.pods) if fragmentation.pods else None), idle


def _devices(node: Node, gpu: str, asked: list[int]) -> list[int]:
    """Return the free part of each device, assigning the largest requests first."""
    devices = Devices(node.available.amount(gpu))
    for amount in sorted(filter(None, asked), reverse=True):
        devices.take(min(amount, sum(devices.free)))
    return devices.free
