"""Draws placements on the nodes, and the gaps of policies."""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Iterator, Mapping
from fractions import Fraction
from typing import Final

from gangproof.render.text import percent
from gangproof.views.figures.canvas import COLOURS, WIDTH, canvas, label, to_svg, unit_of
from model.display import counted, drawing
from model.display.drawing import Panel, Profile, Row, Segment, Text
from reference.cluster import PODS, Cluster, Placement, Resources, total

_MAX_NODES: Final = 16
_MAX_LEGEND: Final = 18
_BOUND: Final = ""
"""Stands for the pods that were bound before."""

Loads = dict[str, dict[str, Resources]]
"""By node, and then by gang, or by task group if there is only one gang."""


def nodes(cluster: Cluster, placements: Mapping[str, Placement]) -> str | None:
    """Draw the placements side by side, or return None if there are no nodes or requests."""
    return node_picture(cluster, placements) if cluster.nodes and _scarcest(cluster) else None


def node_picture(cluster: Cluster, placements: Mapping[str, Placement]) -> str:
    """Draw a panel for each placement, with the two resources that are most in demand."""
    loads = {name: _loads(cluster, placement) for name, placement in placements.items()}
    is_small, resources = len(cluster.nodes) <= _MAX_NODES, _scarcest(cluster)[:2]
    gangs = sorted({gang for each in loads.values() for load in each.values() for gang in load})
    colours = dict(zip((gang for gang in gangs if gang != _BOUND), itertools.cycle(drawing.COLOURS)))
    colours[_BOUND] = drawing.GREY
    panels = []
    for name, placement in placements.items():
        parts: list[Row | Profile | Text] = []
        for resource in resources:
            if is_small:
                parts += _bars(cluster, loads[name], resource, colours)
            else:
                parts += _profile(cluster, loads[name], resource)
        every = len(placement.admitted) + len(placement.pending)
        panels.append(Panel(name, [f"{len(placement.admitted):,} of {every:,} gangs"], parts))
    legend = [(Segment(colours[gang]), gang or "already bound") for gang in gangs]
    return drawing.draw("The usage of each node", panels, legend if is_small and len(gangs) <= _MAX_LEGEND else ())


def _loads(cluster: Cluster, placement: Placement) -> Loads:
    victims, moves = {each.victim for each in placement.evictions}, {each.pod: each.target for each in placement.moves}
    bound = {node.name: [node.occupied] for node in cluster.nodes}
    for pod in cluster.foreign:
        if pod.name in victims:
            bound[pod.node].append(pod.resources * -1)
    for pod in cluster.running:
        if pod.name not in victims:
            bound.get(moves.get(pod.name, pod.node), []).append(pod.resources)
    sums = {name: total(amounts) for name, amounts in bound.items()}
    loads: Loads = {name: {} if amounts.is_zero() else {_BOUND: amounts} for name, amounts in sums.items()}
    groups = {(app.name, group.name): group for app in cluster.applications for group in app.task_groups}
    for a in (*placement.assignments, *placement.partial):
        if a.node in loads and (group := groups.get((a.application, a.task_group))):  # an invalid one may name others
            key = a.application if len(cluster.applications) > 1 else a.task_group
            loads[a.node][key] = loads[a.node].get(key, Resources()) + group.pod_resource * a.count
    return loads


def _scarcest(cluster: Cluster) -> list[str]:
    """Return the requested resources, by falling ratio of demand to capacity."""
    capacity = total(node.capacity for node in cluster.nodes)
    asked = total(group.pod_resource * group.max_pods for app in cluster.applications for group in app.task_groups)
    demand = asked + total(pod.resources for pod in cluster.running)
    names = [name for name, amount in (asked or demand).items() if amount and (name != PODS or PODS in capacity)]
    ratios = Counter({name: Fraction(demand[name], max(capacity.amount(name), 1)) for name in names})
    return [name for name, ratio in ratios.most_common() if name != PODS or ratio >= max(ratios.values())]


def _bars(cluster: Cluster, loads: Loads, resource: str, colours: Mapping[str, str]) -> Iterator[Row | Text]:
    title, unit = unit_of(resource, cluster.system)
    yield Text(title)
    for node in cluster.nodes:
        amounts = {gang: each.amount(resource) for gang, each in loads[node.name].items()}
        segments = tuple(Segment(colours[gang], amount) for gang, amount in amounts.items() if amount > 0)
        used, capacity = sum(amounts.values()), node.capacity.amount(resource)
        is_limited = resource != PODS or PODS in node.capacity
        note = f"{round(used / unit, 3):g}" + (f" of {round(capacity / unit, 3):g}" if is_limited else "")
        yield Row(node.name, capacity, segments, note, unit=resource, is_violated=is_limited and used > capacity)


def _profile(cluster: Cluster, loads: Loads, resource: str) -> Iterator[Profile | Text]:
    """Yield the nodes that have the resource from the fullest to the emptiest."""
    title, unit = unit_of(resource, cluster.system)
    by_share: dict[int, list[str]] = {}
    idle = 0
    for node in cluster.nodes:
        if capacity := node.capacity.amount(resource):
            used = sum(each.amount(resource) for each in loads[node.name].values())
            by_share.setdefault(round(100 * used / capacity), []).append(node.name)
            idle += max(capacity - used, 0)
    yield Text(f"{title}, 0 to 100 %: {idle / unit:,.0f} idle")
    yield Profile(tuple((share, tuple(by_share[share])) for share in sorted(by_share, reverse=True)))
    yield Text(f"{counted(sum(map(len, by_share.values())), 'node')}, fullest first")


def gaps(by_policy: Mapping[str, Fraction]) -> str:
    """Draw a bar for each policy."""
    with canvas(0.26 * len(by_policy) + 0.6, 0.75 * WIDTH) as figure:
        axes = figure.subplots()
        bars = axes.barh(range(len(by_policy)), [float(100 * gap) for gap in by_policy.values()], color=COLOURS[0])
        axes.bar_label(bars, list(map(percent, by_policy.values())), padding=3)
        axes.set_yticks(range(len(by_policy)), list(map(label, by_policy)))
        axes.invert_yaxis()
        axes.margins(x=0.12)
        axes.set_xlim(left=0)
        axes.set_xlabel("gap to the proved bound (%)")
        return to_svg(figure)
