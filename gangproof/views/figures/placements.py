"""Draws placements on the nodes, and the gaps of policies."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from fractions import Fraction
from typing import TYPE_CHECKING, Final

from gangproof.render.text import percent
from gangproof.views.figures.canvas import COLOURS, GREY, WIDTH, canvas, label, to_svg, unit_of
from reference.cluster import PODS, Cluster, Placement, Resources, total

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_MAX_NODES: Final = 16
_MAX_LEGEND: Final = 18
_BOUND: Final = ""
"""Stands for the pods that were bound before."""

Loads = dict[str, dict[str, Resources]]
"""By node, and then by gang, or by task group if there is only one gang."""


def nodes(cluster: Cluster, placements: Mapping[str, Placement]) -> str | None:
    """Draw the placements side by side. Each row is one of the two resources that are most in demand."""
    loads = {name: _loads(cluster, placement) for name, placement in placements.items()}
    resources = _scarcest(cluster)[:2]
    if not cluster.nodes or not resources:
        return None
    is_small = len(cluster.nodes) <= _MAX_NODES
    gangs = list(dict.fromkeys(g for each in loads.values() for load in each.values() for g in load if g != _BOUND))
    colours = {_BOUND: GREY} | {gang: COLOURS[number % len(COLOURS)] for number, gang in enumerate(sorted(gangs))}
    height = len(resources) * (0.3 * len(cluster.nodes) + 0.55 if is_small else 1.9) + (0.75 if is_small else 0.3)
    with canvas(height, WIDTH if len(placements) > 1 else 0.65 * WIDTH) as figure:
        from matplotlib.patches import Patch
        from matplotlib.ticker import MaxNLocator

        grid = figure.subplots(len(resources), len(placements), squeeze=False, sharey=True, sharex="row")
        for column, (name, placement) in enumerate(placements.items()):
            every = len(placement.admitted) + len(placement.pending)
            grid[0, column].set_title(f"{label(name, 28)}: {len(placement.admitted):,} of {every:,} gangs")
            for axes, resource in zip(grid[:, column], resources, strict=True):
                axes.xaxis.set_major_locator(MaxNLocator("auto", steps=[1, 2, 5, 10], integer=True))
                if is_small:
                    _bars(axes, cluster, loads[name], resource, colours)
                else:
                    _profile(axes, cluster, loads[name], resource)
        if is_small:
            grid[0, 0].set_ylim(len(cluster.nodes) - 0.5, -0.5)
            shown = [gang for gang in colours if any(gang in load for each in loads.values() for load in each.values())]
            if 0 < len(shown) <= _MAX_LEGEND:
                patches = [Patch(color=colours[gang]) for gang in shown]
                names = [label(gang, 22) or "already bound" for gang in shown]
                figure.legend(patches, names, loc="outside lower center", ncols=5 if len(placements) > 1 else 3)
        return to_svg(figure)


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


def _bars(axes: Axes, cluster: Cluster, loads: Loads, resource: str, colours: Mapping[str, str]) -> None:
    title, unit = unit_of(resource, cluster.system)
    for row, node in enumerate(cluster.nodes):
        start = 0
        for gang, amounts in loads[node.name].items():
            if amount := amounts.amount(resource):
                axes.barh(row, amount / unit, 0.7, start / unit, color=colours[gang], edgecolor="white")
                start += amount
        capacity = node.capacity.amount(resource)
        is_exceeded = start > capacity and (resource != PODS or PODS in node.capacity)
        edge, width = ("#b3261e", 2) if is_exceeded else ("#333333", 0.8)
        axes.barh(row, capacity / unit, 0.7, fill=False, edgecolor=edge, linewidth=width)
    axes.set_yticks(range(len(cluster.nodes)), [label(node.name, 24) for node in cluster.nodes])
    axes.tick_params(axis="y", length=0)
    axes.spines["left"].set_visible(False)
    axes.use_sticky_edges = False
    axes.margins(x=0.01)
    axes.set_xlabel(title)


def _profile(axes: Axes, cluster: Cluster, loads: Loads, resource: str) -> None:
    """Draw the nodes that have the resource from the fullest to the emptiest."""
    title, unit = unit_of(resource, cluster.system)
    pairs = [
        (sum(each.amount(resource) for each in loads[node.name].values()), capacity)
        for node in cluster.nodes
        if (capacity := node.capacity.amount(resource))
    ]
    steps = Counter(round(100 * used / capacity) for used, capacity in pairs)
    shares, edges = sorted(steps, reverse=True), [0]
    for share in shares:
        edges.append(edges[-1] + steps[share])
    axes.stairs(shares, edges, fill=True, color=COLOURS[0])
    idle = sum(max(capacity - used, 0) for used, capacity in pairs) / unit
    axes.set_xlabel(f"nodes, fullest first; {idle:,.0f} {title} idle")
    axes.set_ylabel(f"% of {title}")
    axes.margins(x=0)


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
