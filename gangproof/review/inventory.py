"""Every gang, queue and node of a review, as rows for the page's sortable tables."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from operator import attrgetter
from typing import NamedTuple

from gangproof.placements.wording.amounts import show_amount, show_resources
from reference.cluster import (
    MEMORY,
    NOTHING,
    PODS,
    VCORE,
    Application,
    Caveat,
    Cluster,
    Placement,
    Queue,
    Resources,
    total,
)
from reference.cluster.amounts import APART, resource_name
from reference.cluster.unstated import is_unstated
from reference.manifests.quantity import is_gpu


class Cell(NamedTuple):
    """Text, and the number that it sorts by if it is an amount."""

    text: str
    key: int | None = None


@dataclass(frozen=True, slots=True)
class Table:
    """One table. ``name`` is also its anchor."""

    name: str
    head: Sequence[str]
    rows: Sequence[Sequence[Cell]]


def gang_table(cluster: Cluster, greedy: Placement, optimal: Placement, caveats: Sequence[Caveat]) -> Table:
    """List all gangs, pending ones first."""
    bound, pending = cluster.pods_by_gang(), {**cluster.on_hold(), **greedy.pending}
    admitted, best = set(greedy.admitted), set(optimal.admitted)
    victims = {each.victim for each in greedy.evictions}
    notes: dict[str, list[str]] = {}
    for each in caveats:
        notes.setdefault(each.gang, []).append(f"Caveat: {each.text}.")
    rows = []
    for name, status in sorted(cluster.gangs().items(), key=lambda g: (g[0] not in pending, g[0] not in admitted)):
        gang, pods = status.definition, bound.get(name, ())
        evicted = sum(pod.name in victims for pod in pods)
        detail = [f"Pending: {pending[name]}."] if name in pending else ["Admitted."] if name in admitted else []
        if (name in best) != (name in admitted):
            detail.append(f"The solver {'admits it' if name in best else 'leaves it out'}.")
        if evicted:
            detail.append(f"Loses {evicted} of its bound pods.")
        if status.message:
            detail.append(f"The real scheduler says: {status.message}")
        rows.append(
            [
                Cell(name),
                Cell(gang.queue),
                Cell(status.state.value.replace("_", " ")),
                _count(gang.priority),
                Cell(f"{len(pods)} / {status.minimum}", status.minimum),
                Cell(show_resources(_requests(gang), cluster.system)),
                Cell("\n".join([*detail, *notes.get(name, ())])),
            ]
        )
    return Table("gangs", ("Gang", "Queue", "State", "Priority", "Bound / min", "Requests", "Prediction"), rows)


def queue_table(cluster: Cluster, greedy: Placement) -> Table:
    """List all queues with their usage in the snapshot."""
    resources = _listed_resources(cluster)
    promises: dict[str, Callable[[Queue], Resources]] = {"Guaranteed": attrgetter("guaranteed")}
    if any(queue.deserved for queue in cluster.queues):
        promises["Nominal quota" if cluster.system == "kueue" else "Deserved"] = attrgetter("deserved")
    used, gangs = queue_usage(cluster), cluster.gangs()
    waiting = (gangs[name].definition.queue for name in {**cluster.on_hold(), **greedy.pending})
    pending = Counter(queue.name for leaf in waiting for queue in cluster.queues.path(leaf))
    rows = [
        [
            Cell(queue.name),
            _count(pending[queue.name]),
            *(_share(name, used.get(queue.name, NOTHING), queue.maximum) for name in resources),
            *(Cell(show_resources(of(queue), cluster.system) if of(queue) else "") for of in promises.values()),
        ]
        for queue in cluster.queues
    ]
    return Table("queues", ("Queue", "Pending gangs", *_headings(cluster, resources, "used / max"), *promises), rows)


def node_table(cluster: Cluster, greedy: Placement) -> Table:
    """List all nodes with their free resources in the snapshot."""
    resources = _listed_resources(cluster)
    free = cluster.free_by_node()
    gangs: dict[str, Counter[str]] = {node.name: Counter() for node in cluster.nodes}
    for pod in cluster.running:
        if pod.application:
            gangs[pod.node][pod.application] += 1
    for each in (*greedy.assignments, *greedy.partial):
        gangs[each.node][f"{each.application} (new)"] += each.count
    rows = [
        [
            Cell(node.name),
            *(
                Cell("no limit") if is_unstated(node, name) else _share(name, free[node.name], node.capacity)
                for name in resources
            ),
            Cell(", ".join(([] if node.schedulable else ["cordoned"]) + [taint.key for taint in node.taints])),
            Cell(", ".join(f"{name} × {count}" for name, count in gangs[node.name].items())),
        ]
        for node in cluster.nodes
    ]
    return Table("nodes", ("Node", *_headings(cluster, resources, "free / total"), "Taints", "Gangs"), rows)


def queue_usage(cluster: Cluster) -> Mapping[str, Resources]:
    """Return the usage of every queue that has pods in or below it, in one pass over the pods."""
    pods: dict[str, list[Resources]] = {}
    for pod in cluster.running:
        pods.setdefault(pod.queue, []).append(pod.resources)
    used: dict[str, Resources] = {}
    for leaf, amount in zip(pods, map(total, pods.values()), strict=True):
        for queue in cluster.queues.path(leaf):
            used[queue.name] = used.get(queue.name, NOTHING) + amount
    return used


def requested_resources(cluster: Cluster) -> list[str]:
    """Return what the waiting gangs ask for, except ``pods``: CPU and memory first, then by name."""
    groups = (group for app in cluster.applications for group in app.task_groups)
    asked = {name for group in groups for name, amount in group.min_resource.items() if amount > 0}
    return _in_order((asked or {VCORE, MEMORY}) - {PODS})


def _listed_resources(cluster: Cluster) -> list[str]:
    """Return the requested resources, the nodes' GPUs, and whatever a queue limits, even if no gang asks for it."""
    gpus = {name for node in cluster.nodes for name, amount in node.capacity.items() if is_gpu(name) and amount > 0}
    limited = {name for queue in cluster.queues for name in queue.maximum}
    return _in_order({*requested_resources(cluster), *gpus, *limited})


def _in_order(resources: Iterable[str]) -> list[str]:
    real = (name for name in resources if not name.startswith(APART))
    return sorted(real, key=lambda name: ({VCORE: 0, MEMORY: 1}.get(name, 2), name))


def _requests(gang: Application) -> Resources:
    """Omit the resources that only encode Ray's STRICT_SPREAD."""
    whole = total(group.min_resource * group.max_pods for group in gang.task_groups)
    return Resources({name: amount for name, amount in whole.items() if not name.startswith(APART)})


def _headings(cluster: Cluster, resources: Sequence[str], what: str) -> list[str]:
    return [f"{resource_name(name, cluster.system)}: {what}" for name in resources]


def _count(value: int) -> Cell:
    return Cell(str(value), value)


def _share(name: str, part: Resources, whole: Resources) -> Cell:
    of = f" / {show_amount(name, whole[name])}" if name in whole else ""
    return Cell(show_amount(name, part.amount(name)) + of, part.amount(name))
