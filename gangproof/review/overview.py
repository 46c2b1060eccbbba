"""The snapshot at a glance: a bar for each queue, and a cell for each node of each pool."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gangproof.analysis.samples import pool_of
from gangproof.review.inventory import queue_usage
from reference.cluster import NOTHING, VCORE, Cluster, Node, Resources
from reference.cluster.amounts import resource_name, show
from reference.cluster.node import CORDON
from reference.cluster.unstated import is_unstated
from reference.manifests.quantity import is_gpu

MAX_QUEUES: Final = 40
MAX_POOLS: Final = 12
MAX_CELLS: Final = 400
"""A larger pool shows evenly spaced nodes."""


@dataclass(frozen=True, slots=True)
class QueueBar:
    """One queue. The numbers are percentages of the width, which is the same scale for all queues."""

    name: str
    depth: int
    used: float
    waiting: float
    guaranteed: float | None
    maximum: float | None
    text: str


@dataclass(frozen=True, slots=True)
class NodeCell:
    """One node, filled to ``used`` percent."""

    title: str
    used: int
    is_cordoned: bool


@dataclass(frozen=True, slots=True)
class SimilarNodes:
    """Nodes of one size and purpose, fullest first."""

    name: str
    text: str
    cells: tuple[NodeCell, ...]


def main_resource(cluster: Cluster) -> str:
    """Return the cluster's most plentiful kind of GPU, or its CPUs."""
    gpus: Counter[str] = Counter()
    for node in cluster.nodes:
        gpus.update({name: amount for name, amount in node.capacity.items() if is_gpu(name) and amount > 0})
    return gpus.most_common(1)[0][0] if gpus else VCORE


def queue_resource(cluster: Cluster) -> str:
    """Return the resource that the bars show: the main one, or CPUs if there is work and none asks for it."""
    requests = [group.min_resource for app in cluster.applications for group in app.task_groups]
    requests += (pod.resources for pod in cluster.running)
    resource = main_resource(cluster)
    return resource if not requests or any(request.amount(resource) for request in requests) else VCORE


def with_unit(resource: str, amount: int) -> str:
    """Return an amount such as ``1 GPU`` or ``2.5 CPUs``."""
    number = show(resource, amount)
    if resource == VCORE or is_gpu(resource):
        unit = "CPU" if resource == VCORE else "GPU"
        return f"1 {unit}" if number == "1" else f"{number} {unit}s"
    return f"{number} {resource_name(resource)}"


def queue_bars(cluster: Cluster) -> list[QueueBar]:
    """Return the queues that have work or a quota, in the order of the tree. Of many, only the busiest."""
    resource, usage = queue_resource(cluster), queue_usage(cluster)
    waiting, gangs = _waiting_by_queue(cluster, resource)
    used = {queue.name: usage.get(queue.name, NOTHING).amount(resource) for queue in cluster.queues}
    queues = [
        q
        for q in cluster.queues
        if "." in q.name and (used[q.name] or waiting[q.name] or q.guaranteed.amount(resource))
    ]
    busiest = {q.name for q in sorted(queues, key=lambda q: -used[q.name] - waiting[q.name])[:MAX_QUEUES]}
    capacity = sum(node.capacity.amount(resource) for node in cluster.nodes)
    promised = {q.name: q.guaranteed.amount(resource) or q.deserved.amount(resource) for q in queues}
    limits = {q.name: q.maximum[resource] for q in queues if resource in q.maximum}
    ends = (min(max(used[q.name] + waiting[q.name], limits.get(q.name, 0)), capacity) for q in queues)
    scale = max([*ends, *promised.values(), *(used[q.name] for q in queues), 1])

    def share(amount: int) -> float:
        return round(100 * min(amount, scale) / scale, 1)

    bars = []
    for name in (queue.name for queue in queues if queue.name in busiest):
        text = f"{show(resource, used[name])} used"
        if name in limits:
            text += f" of {show(resource, limits[name])}"
        if gangs[name]:
            text += f"; {gangs[name]:,} waiting for {show(resource, waiting[name])}"
        maximum = share(limits[name]) if limits.get(name, scale + 1) <= scale else None
        more = round(share(used[name] + waiting[name]) - share(used[name]), 1)
        guaranteed = share(promised[name]) if promised[name] else None
        bars.append(
            QueueBar(name.rpartition(".")[2], name.count(".") - 1, share(used[name]), more, guaranteed, maximum, text)
        )
    return bars


def _waiting_by_queue(cluster: Cluster, resource: str) -> tuple[Counter[str], Counter[str]]:
    """Return how much the waiting gangs ask for in and below each queue, and how many they are."""
    amounts, gangs = Counter[str](), Counter[str]()
    for app in cluster.applications:
        for queue in cluster.queues.path(app.queue):
            amounts[queue.name] += sum(g.min_resource.amount(resource) * g.max_pods for g in app.task_groups)
            gangs[queue.name] += 1
    return amounts, gangs


def pools(cluster: Cluster) -> list[SimilarNodes]:
    """Return the largest pools. Each shows its GPUs, or its CPUs if it has none."""
    alike: dict[tuple[str, str, int], list[Node]] = {}
    for node in cluster.nodes:
        resource = next((name for name, amount in node.capacity.items() if is_gpu(name) and amount > 0), VCORE)
        if is_unstated(node, resource):
            continue
        alike.setdefault((pool_of(node), resource, -(-node.capacity.amount(resource) // 1000)), []).append(node)
    free = cluster.free_by_node()
    largest = sorted(alike.items(), key=lambda each: (each[0][1] == VCORE, -len(each[1]), each[0]))[:MAX_POOLS]
    return [_pool(label, resource, size, nodes, free) for (label, resource, size), nodes in largest]


def _pool(label: str, resource: str, size: int, nodes: list[Node], free: dict[str, Resources]) -> SimilarNodes:
    left = {node.name: max(free[node.name].amount(resource), 0) for node in nodes}
    usable = [left[node.name] for node in nodes if not _is_cordoned(node)]
    text = f"{with_unit(resource, sum(usable))} free"
    text += f", at most {show(resource, max(usable))} on one node" if any(usable) else ""
    if len(usable) < len(nodes):
        text += f"; {len(nodes) - len(usable)} cordoned"
    name = f"{len(nodes):,} × {with_unit(resource, size * 1000)}"
    ordered = sorted(nodes, key=lambda node: (_is_cordoned(node), left[node.name], node.name))
    return SimilarNodes(f"{label}: {name}" if label else name, text, tuple(_cells(ordered, resource, left)))


def _cells(nodes: list[Node], resource: str, left: dict[str, int]) -> Iterator[NodeCell]:
    for node in nodes[:: -(-len(nodes) // MAX_CELLS)]:
        used = 100 - 100 * left[node.name] // max(node.capacity.amount(resource), 1)
        yield NodeCell(f"{node.name}: {with_unit(resource, left[node.name])} free", used, _is_cordoned(node))


def _is_cordoned(node: Node) -> bool:
    return not node.schedulable or CORDON in node.taints
