"""Draw a placement: a bar for each node and resource, divided by gang.

Nodes with the same contents share one picture, so that a thousand nodes fit on a page.
"""

import functools
from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple

from gangproof.placements.wording.amounts import show_amount
from gangproof.review.inventory import queue_usage, requested_resources
from model.results.display.charts import COLOURS
from reference.cluster import MEMORY, NOTHING, PODS, Cluster, Node, Placement, Resources, total
from reference.cluster.amounts import show
from reference.cluster.unstated import is_unstated
from reference.validate.evictions import after_evictions

_GI = 1 << 30


@dataclass(slots=True, unsafe_hash=True)
class Segment:
    """Part of a bar. ``style`` is a CSS class; ``share`` a percentage of the node's capacity."""

    label: str
    style: str
    share: float
    amount: str


@dataclass(slots=True, unsafe_hash=True)
class Bar:
    """One resource of a node."""

    resource: str
    used: str
    capacity: str
    segments: tuple[Segment, ...]


@dataclass(frozen=True, slots=True)
class NodePicture:
    """The names and bars of nodes with the same contents."""

    names: tuple[str, ...]
    pods: tuple[str, ...]
    bars: tuple[Bar, ...]
    note: str


class _Content(NamedTuple):
    """The key of a picture. ``pods`` holds (application, task group, count)."""

    pods: tuple[tuple[str, str, int], ...]
    capacity: Resources
    other: Resources
    schedulable: bool


def node_pictures(cluster: Cluster, placement: Placement, colours: Mapping[str, str]) -> list[NodePicture]:
    """Return the pictures of all nodes, busiest first."""
    cluster = after_evictions(cluster, placement)
    groups = {(a.name, g.name): g for a in cluster.applications for g in a.task_groups}
    held: dict[str, list[tuple[str, str, int]]] = {}
    for a in (*placement.assignments, *placement.partial):
        held.setdefault(a.node, []).append((a.application, a.task_group, a.count))
    shown = requested_resources(cluster)
    running: dict[str, list[Resources]] = {}
    for pod in cluster.running:
        running.setdefault(pod.node, []).append(pod.resources)
    alike: dict[_Content, list[Node]] = {}
    for node in cluster.nodes:
        other = node.occupied + total(running.get(node.name, []))
        content = _Content(tuple(held.get(node.name, [])), node.capacity, other, node.schedulable)
        alike.setdefault(content, []).append(node)
    pictures: list[NodePicture] = []
    for (pods_here, capacity, other, schedulable), nodes in alike.items():
        bars = []
        for resource in shown:
            if capacity.amount(resource) <= 0 or is_unstated(nodes[0], resource):
                continue
            parts = [("other pods", "other", other.amount(resource))]
            parts += [
                (f"{app}/{group} × {count}", colours[app], groups[app, group].pod_resource.amount(resource) * count)
                for app, group, count in pods_here
            ]
            bars.append(_bar(resource, capacity.amount(resource), *parts))
        pods = tuple(f"{app}/{group} × {count}" for app, group, count in pods_here)
        note = "" if schedulable else "cordoned"
        pictures.append(NodePicture(tuple(n.name for n in nodes), pods, tuple(bars), note))
    return sorted(pictures, key=lambda p: (-len(p.pods) if p.pods else 1, p.names[0]))


def quota_pictures(cluster: Cluster, placement: Placement, colours: Mapping[str, str]) -> list[NodePicture]:
    """Return a picture of each queue that has a maximum and gangs. Often the quota is full, not the nodes."""
    if not any(queue.maximum for queue in cluster.queues):
        return []
    cluster = after_evictions(cluster, placement)
    groups = {(a.name, g.name): g for a in cluster.applications for g in a.task_groups}
    held: dict[str, list[Resources]] = {}
    for a in (*placement.assignments, *placement.partial):
        held.setdefault(a.application, []).append(groups[a.application, a.task_group].pod_resource * a.count)
    pictures, usage = [], queue_usage(cluster)
    shown = [*requested_resources(cluster), PODS]
    for queue in cluster.queues:
        below = [a.name for a in cluster.applications if f"{a.queue}.".startswith(f"{queue.name}.")]
        gangs = [(name, colours[name], total(held[name])) for name in below if name in held]
        parts = [("other pods", "other", usage.get(queue.name, NOTHING)), *gangs]
        bars = tuple(
            _bar(r, queue.maximum[r], *((label, style, used.amount(r)) for label, style, used in parts))
            for r in shown
            if queue.maximum.amount(r) > 0
        )
        if below and bars:
            pictures.append(NodePicture((queue.name,), tuple(name for name, _, _ in gangs), bars, ""))
    return pictures


def side_by_side(
    left: list[NodePicture], right: list[NodePicture]
) -> list[tuple[list[str], NodePicture | None, NodePicture | None]]:
    """Pair the pictures of both sides by node, nodes with gangs first. A side that lacks the nodes has None."""
    one, other = ({name: picture for picture in side for name in picture.names} for side in (left, right))
    alike: dict[tuple[int, int], list[str]] = {}
    for name in sorted(one.keys() | other.keys()):
        alike.setdefault((id(one.get(name)), id(other.get(name))), []).append(name)
    rows = [(names, one.get(names[0]), other.get(names[0])) for names in alike.values()]
    return sorted(rows, key=lambda row: not any(picture and picture.pods for picture in row[1:]))


def gang_colours(*clusters: Cluster) -> dict[str, str]:
    """Return a CSS class for each gang, in order of submission."""
    names = (a.name for each in clusters for a in sorted(each.applications, key=lambda a: (a.submitted, a.name)))
    return {name: f"g{i % COLOURS}" for i, name in enumerate(dict.fromkeys(names))}


@functools.lru_cache(maxsize=4096)  # many nodes are the same in both placements
def _bar(resource: str, capacity: int, *parts: tuple[str, str, int]) -> Bar:
    segments = tuple(
        Segment(label, style, round(100 * amount / capacity, 2), show_amount(resource, amount))
        for label, style, amount in parts
        if amount > 0
    )
    used = sum(amount for _, _, amount in parts)
    if resource == MEMORY and capacity >= _GI:  # one unit for both numbers
        return Bar(resource, f"{used / _GI:.1f}", f"{capacity / _GI:.1f}Gi", segments)
    return Bar(resource, show(resource, used), show(resource, capacity), segments)
