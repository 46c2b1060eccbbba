"""Draws placements on the nodes, and the gaps of policies."""

import itertools
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from typing import Final

from gangproof.output.canvas import COLOURS, WIDTH, canvas, label, line_count, to_svg
from gangproof.output.text import percent
from gangproof.placements.figures.key import OTHER_GANGS, Key
from gangproof.placements.figures.units import unit_of
from gangproof.placements.wording.running_jobs import jobs_note, running_jobs
from gangproof.runtime.english import counted
from model.results.display import drawing
from model.results.display.drawing import Panel, Profile, Row, Segment, Text
from model.scene import PodState
from reference.cluster import MEMORY, PODS, VCORE, Cluster, EvictionRule, Placement, Resources, total
from reference.manifests.quantity import is_gpu

_MAX_NODES: Final = 16
_MAX_DIFFERING: Final = 10
"""Each node of a busy cluster brings several gangs, and the legend must stay readable."""
_BESIDE_NAMED: Final = 4
"""However many nodes the answer names, this many others are drawn, such as those that the lost gang gets."""
_MAX_LEGEND: Final = 60
_BOUND: Final = ""
"""Stands for the bound pods that belong to no waiting gang."""

Loads = dict[str, dict[tuple[str, PodState], Resources]]
"""By node, and then by gang and state. If there is only one gang, its task groups stand in for gangs."""


def nodes(
    cluster: Cluster,
    placements: Mapping[str, Placement],
    snapshot: Cluster | None = None,
    key: Key | None = None,
    named_nodes: Sequence[str] = (),
) -> str | None:
    """Like `node_picture`, but return None if there are no nodes or requests."""
    if not cluster.nodes or not _scarcest(cluster):
        return None
    return node_picture(cluster, placements, snapshot, key, named_nodes)


def node_picture(
    cluster: Cluster,
    placements: Mapping[str, Placement],
    snapshot: Cluster | None = None,
    key: Key | None = None,
    named_nodes: Sequence[str] = (),
) -> str:
    """Draw a panel for each placement, with the two resources that are most in demand.

    If pods are evicted or moved, a first panel shows where they were. ``snapshot`` still has the topology constraints
    that were removed from ``cluster`` for a policy that does not support them. Of a large cluster, it draws the
    ``named_nodes``, and those on which the placements differ most.
    """
    key = key or Key.of(cluster)
    shown = [(name, list(_caption(placement)), _loads(cluster, placement)) for name, placement in placements.items()]
    compared = [loads for _, _, loads in shown]
    if any(placement.evictions or placement.moves for placement in placements.values()):
        before = _loads(cluster, Placement((), ()))
        if before != compared[0]:
            shown.insert(0, ("before", ["the snapshot"], before))

    resources = _scarcest(cluster)[:2]
    drawn, differing = cluster, []
    if len(cluster.nodes) > _MAX_NODES:
        differing = _differing_nodes(compared, resources[0], key.starred) if resources else []
        named = list(dict.fromkeys(named_nodes))[:_MAX_NODES]
        chosen = list(dict.fromkeys((*named, *differing)))[: max(_MAX_DIFFERING, len(named) + _BESIDE_NAMED)]
        drawn = replace(cluster, nodes=tuple(node for node in cluster.nodes if node.name in chosen))

    holders = {holder for _, _, loads in shown for node in drawn.nodes for holder in loads[node.name]}
    colours = {gang: OTHER_GANGS for gang, _ in holders} | key.colours() | {_BOUND: drawing.GREY}
    domains = _domains(cluster, snapshot or cluster)
    running = {name: running_jobs(cluster, placements.get(name, Placement((), ()))) for name, _, _ in shown}
    panels = []
    for name, caption, loads in shown:
        parts: list[Row | Profile | Text] = []
        if differing:
            parts.append(Text(f"all nodes: {_idle_text(cluster, loads, resources[0])}"))
            parts.append(
                Text(f"{len(drawn.nodes)} of {counted(len(cluster.nodes), 'node')}; {len(differing):,} differ")
            )
        for resource in resources[:1] if differing else resources:
            if drawn.nodes:
                named_jobs = running[name] if resource == resources[0] else {}
                parts += _bars(drawn, loads, resource, colours, domains, key.starred, named_jobs)
            else:
                parts += _profile(cluster, loads, resource)
        panels.append(Panel(name, caption, parts))
    return drawing.draw("The usage of each node", panels, _legend(cluster, key, holders))


def _legend(cluster: Cluster, key: Key, holders: Collection[tuple[str, PodState]]) -> list[tuple[Segment, str]]:
    """A starred gang is listed even if it is on no node that is drawn, so that the legends of one answer agree."""
    drawn = {gang for gang, _ in holders}
    waiting = {gang.name for gang in cluster.applications}
    listed = drawn | waiting.intersection(key.starred)
    legend = [
        (Segment(colour), f"{gang} *" if gang in key.starred else gang)
        for gang, colour in key.colours().items()
        if gang in listed
    ]
    if len(legend) > _MAX_LEGEND:
        return []
    if drawn - {_BOUND, *key.coloured}:
        legend.append((Segment(OTHER_GANGS), "other gangs"))
    if _BOUND in drawn:
        legend.insert(0, (Segment(drawing.GREY), "running pods"))
    if any(state is PodState.PLACEHOLDER for _, state in holders):
        legend.append((Segment(drawing.INK, state=PodState.PLACEHOLDER), "pale: placeholders"))
    return legend


def _differing_nodes(compared: Sequence[Loads], resource: str, marked: Collection[str]) -> list[str]:
    """Return the nodes whose pods differ. Those of the first marked gang alternate with those of the others."""

    def difference(node: str) -> int:
        used = [sum(amount.amount(resource) for amount in loads[node].values()) for loads in compared]
        return max(used) - min(used)

    differing = [node for node, first in compared[0].items() if any(loads[node] != first for loads in compared)]
    differing.sort(key=difference, reverse=True)
    starred = [[node for node in differing if any(gang in marked for gang, _ in loads[node])] for loads in compared]
    first = next(iter(marked), None)
    of_first = [node for node in differing if any(gang == first for gang, _ in compared[-1][node])]
    alternating = itertools.chain.from_iterable(itertools.zip_longest(of_first, *starred))
    return list(dict.fromkeys((*filter(None, alternating), *differing)))


def _idle_text(cluster: Cluster, loads: Loads, resource: str) -> str:
    """Like ``idle`` in the answer, count only the nodes that some waiting gang may use."""
    constraints = {group.constraints for app in cluster.applications for group in app.task_groups}
    free = Counter[bool]()
    for node in cluster.nodes:
        is_usable = any(map(node.admits, constraints)) if constraints else node.schedulable
        used = sum(amount.amount(resource) for amount in loads[node.name].values())
        free[is_usable] += max(node.capacity.amount(resource) - used, 0)
    _, unit = unit_of(resource, cluster.system)
    noun = "GPUs " if is_gpu(resource) else {VCORE: "CPUs ", MEMORY: "GiB "}.get(resource, "")
    return f"{free[True] / unit:,.0f} {noun}idle" + (f", {free[False] / unit:,.0f} unusable" if free[False] else "")


def _caption(placement: Placement) -> Iterator[str]:
    yield f"{len(placement.admitted):,} of {counted(len(placement.admitted) + len(placement.pending), 'gang')} admitted"
    if timed_out := sum(each.rule is EvictionRule.PLACEHOLDER_TIMEOUT for each in placement.evictions):
        yield f"{counted(timed_out, 'placeholder')} timed out"
    if evicted := len(placement.evictions) - timed_out:
        yield f"{counted(evicted, 'pod')} evicted"
    if placement.moves:
        yield f"{counted(len(placement.moves), 'pod')} moved"


def _loads(cluster: Cluster, placement: Placement) -> Loads:
    victims, moves = {each.victim for each in placement.evictions}, {each.pod: each.target for each in placement.moves}
    groups = {(app.name, group.name): group for app in cluster.applications for group in app.task_groups}
    waiting = {app.name for app in cluster.applications}

    def holder(gang: str, group: str, is_placeholder: bool = False) -> tuple[str, PodState]:
        name = gang if len(waiting) > 1 else group or gang
        return name if gang in waiting else _BOUND, PodState.PLACEHOLDER if is_placeholder else PodState.RUNNING

    held = {node.name: {(_BOUND, PodState.RUNNING): [node.occupied]} for node in cluster.nodes}
    for pod in cluster.foreign:
        if pod.name in victims or pod.name in moves:
            held[pod.node][_BOUND, PodState.RUNNING].append(pod.resources * -1)
        if moves.get(pod.name) in held:
            held[moves[pod.name]][_BOUND, PodState.RUNNING].append(pod.resources)
    for pod in cluster.running:
        if pod.name not in victims and (node := moves.get(pod.name, pod.node)) in held:
            held[node].setdefault(holder(pod.application, pod.task_group, pod.is_placeholder), []).append(pod.resources)
    for a in (*placement.assignments, *placement.partial):
        if a.node in held and (group := groups.get((a.application, a.task_group))):  # an invalid one may name others
            held[a.node].setdefault(holder(a.application, a.task_group), []).append(group.pod_resource * a.count)
    return {
        node: {key: amount for key, parts in by_holder.items() if not (amount := total(parts)).is_zero()}
        for node, by_holder in held.items()
    }


def _scarcest(cluster: Cluster) -> list[str]:
    """Return the requested resources, by falling ratio of demand to capacity."""
    capacity = total(node.capacity for node in cluster.nodes)
    asked = total(group.pod_resource * group.max_pods for app in cluster.applications for group in app.task_groups)
    demand = asked + total(pod.resources for pod in cluster.running)
    names = [name for name, amount in (asked or demand).items() if amount and (name != PODS or PODS in capacity)]
    ratios = Counter({name: Fraction(demand[name], max(capacity.amount(name), 1)) for name in names})
    return [name for name, ratio in ratios.most_common() if name != PODS or ratio >= max(ratios.values())]


def _domains(cluster: Cluster, snapshot: Cluster) -> dict[str, str]:
    """Return the rack or zone of each node, by the labels in the gangs' topology constraints."""
    constraints = [each for app in snapshot.applications for each in app.topology]
    constraints += [each for app in snapshot.applications for group in app.task_groups for each in group.topology]
    constraints += [each for app in snapshot.applications for group in app.composites for each in group.topology]
    keys = dict.fromkeys(key for each in constraints for key in each.keys if key != "kubernetes.io/hostname")
    return {
        node.name: ", ".join(f"{key}={node.labels[key]}" if key in node.labels else f"no {key}" for key in keys)
        for node in cluster.nodes
    }


def _bars(
    cluster: Cluster,
    loads: Loads,
    resource: str,
    colours: Mapping[str, str],
    domains: Mapping[str, str],
    marked: Collection[str],
    running: Mapping[str, Collection[str]],
) -> Iterator[Row | Text]:
    title, unit = unit_of(resource, cluster.system)
    heading = None
    for node in sorted(cluster.nodes, key=lambda node: domains[node.name]):
        if heading != domains[node.name]:
            heading = domains[node.name]
            yield Text(f"{title}, {heading}" if heading else title)
        amounts = {holder: each.amount(resource) for holder, each in loads[node.name].items()}
        segments = tuple(Segment(colours[gang], size, 1, state) for (gang, state), size in amounts.items() if size > 0)
        used, capacity = sum(amounts.values()), node.capacity.amount(resource)
        is_limited = resource != PODS or PODS in node.capacity
        note = f"{round(used / unit, 3):.15g}" + (f" of {round(capacity / unit, 3):.15g}" if is_limited else "")
        note += "" if node.schedulable else ", cordoned"
        note += " *" * any(gang in marked for gang, _ in amounts)
        note += jobs_note(running.get(node.name, ()))
        yield Row(node.name, capacity, segments, note, unit=resource, is_violated=is_limited and used > capacity)


def _profile(cluster: Cluster, loads: Loads, resource: str) -> Iterator[Profile | Text]:
    """Yield the nodes that have the resource from the fullest to the emptiest."""
    title, _ = unit_of(resource, cluster.system)
    by_share: dict[int, list[str]] = {}
    for node in cluster.nodes:
        if capacity := node.capacity.amount(resource):
            used = sum(each.amount(resource) for each in loads[node.name].values())
            by_share.setdefault(round(100 * used / capacity), []).append(node.name)
    yield Text(f"{title}, 0 to 100 %: {_idle_text(cluster, loads, resource)}")
    yield Profile(tuple((share, tuple(by_share[share])) for share in sorted(by_share, reverse=True)))
    yield Text(f"{counted(sum(map(len, by_share.values())), 'node')}, fullest first")


def gaps(by_policy: Mapping[str, Fraction]) -> str:
    """Draw a bar for each policy."""
    with canvas((0.1 + 0.16 * line_count(by_policy)) * len(by_policy) + 0.6, 0.75 * WIDTH) as figure:
        axes = figure.subplots()
        bars = axes.barh(range(len(by_policy)), [float(100 * gap) for gap in by_policy.values()], color=COLOURS[0])
        axes.bar_label(bars, list(map(percent, by_policy.values())), padding=3)
        axes.set_yticks(range(len(by_policy)), list(map(label, by_policy)))
        axes.invert_yaxis()
        axes.margins(x=0.12)
        axes.set_xlim(left=0)
        axes.set_xlabel("gap to the proved bound (%)")
        return to_svg(figure)
