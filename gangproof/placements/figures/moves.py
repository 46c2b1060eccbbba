"""Draws the nodes that a plan of moves changes, before and after."""

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Final

from gangproof.placements.figures.key import OTHER_GANGS, Key
from gangproof.placements.figures.units import unit_of
from gangproof.placements.wording.running_jobs import jobs_note, moved_jobs, running_jobs
from gangproof.runtime.display_names import DisplayNames
from gangproof.runtime.english import counted
from model.results.display import drawing
from model.results.display.drawing import Panel, Row, Segment, Text
from reference.cluster import Cluster, Node, Placement
from reference.errors import series
from solver_placement.comparison.scarce_resource import amount_of

_MAX_NODES: Final = 10
"""Of each kind: those that are freed, and those that get the moved pods."""
_MOVED: Final = "#e3b400"
"""A yellow that is not in the palette of the gangs."""

_Pods = dict[str, list[Segment]]
"""By node."""


def before_and_after(
    cluster: Cluster, placement: Placement, gangs: Collection[str], resource: str, owners: DisplayNames, key: Key
) -> str:
    """Draw the moves that make room for ``gangs``. ``owners`` are shown in place of gangs."""
    is_single = len(cluster.applications) == 1  # then the key is about task groups
    colours = {cluster.applications[0].name: drawing.COLOURS[0]} if is_single else key.colours()
    before, after = _pods(cluster, placement, colours, resource)
    freed = dict.fromkeys(cell.node for cell in placement.assignments if cell.application in gangs)
    freed |= dict.fromkeys(move.source for move in placement.moves)
    targets = dict.fromkeys(move.target for move in placement.moves if move.target and move.target not in freed)
    groups = {"for the gang": list(freed), "for the moved pods": list(targets)}
    nodes = {node.name: node for node in cluster.nodes}
    title, unit = unit_of(resource, cluster.system)

    def parts(pods: _Pods, state: Placement) -> list[Row | Text]:
        jobs = running_jobs(cluster, state)
        found: list[Row | Text] = []
        for purpose, names in groups.items():
            if names:
                found.append(Text(f"{title} on {counted(len(names), 'node')} {purpose}"))
            for name in sorted(names[:_MAX_NODES]):
                row = _row(nodes[name], pods[name], resource, unit)
                found.append(replace(row, note=row.note + owners.in_text(jobs_note(jobs.get(name, ())))))
            if len(names) > _MAX_NODES:
                found.append(Text(f"and {len(names) - _MAX_NODES:,} more"))
        return found

    name = owners.in_text(series(sorted(gangs), 2))
    panels = [
        Panel("before", [f"no room for {name}"], parts(before, Placement((), ()))),
        Panel(f"with {counted(len(placement.moves), 'move')}", [f"room for {name}"], parts(after, placement)),
    ]
    legend = {drawing.GREY: "pods that stay"}
    legend |= {colour: owners.of(gang) for gang, colour in colours.items()}
    moved = owners.in_text(series(moved_jobs(cluster, placement.moves), 3))
    legend |= {OTHER_GANGS: "other gangs", _MOVED: f"moved pods of {moved}"}
    used = {segment.colour for node in (*freed, *targets) for segment in (*before[node], *after[node])}
    shown = [(Segment(colour), text) for colour, text in legend.items() if colour in used]
    return drawing.draw("The nodes before and after the moves", panels, shown)


def _pods(cluster: Cluster, placement: Placement, colours: Mapping[str, str], resource: str) -> tuple[_Pods, _Pods]:
    bound = {pod.name: pod for pod in (*cluster.running, *cluster.foreign)}
    free = cluster.free_by_node()
    staying = Counter({node.name: amount_of(resource, node.capacity - free[node.name]) for node in cluster.nodes})
    for name in {*(move.pod for move in placement.moves), *(eviction.victim for eviction in placement.evictions)}:
        staying[bound[name].node] -= amount_of(resource, bound[name].resources)
    before = {node: [Segment(drawing.GREY, amount)] * (amount > 0) for node, amount in staying.items()}
    after = {node: list(segments) for node, segments in before.items()}
    for move in placement.moves:
        segment = Segment(_MOVED, amount_of(resource, bound[move.pod].resources))
        before[move.source].append(segment)
        if move.target:
            after[move.target].append(segment)
    definitions = (status.definition for status in cluster.gangs().values())
    requests = {(gang.name, group.name): group.pod_resource for gang in definitions for group in gang.task_groups}
    for cell in placement.assignments:
        size = amount_of(resource, requests[cell.application, cell.task_group])
        after[cell.node].append(Segment(colours.get(cell.application, OTHER_GANGS), size, cell.count))
    return before, after


def _row(node: Node, segments: list[Segment], resource: str, unit: float) -> Row:
    capacity = amount_of(resource, node.capacity)
    note = f"{round(drawing.units(segments) / unit, 3):.15g} of {round(capacity / unit, 3):.15g}"
    return Row(node.name, capacity, tuple(segment for segment in segments if segment.size), note, unit=resource)
