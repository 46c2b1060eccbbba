"""Placements side by side on their nodes, as a figure and as a table."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping
from dataclasses import replace

from gangproof.output.document import Details, Figure, Table
from reference.cluster import Cluster, Placement

_STAR = "A star marks the gangs that are lost or cause a loss, and their nodes."


def node_figure(
    cluster: Cluster, placements: Mapping[str, Placement], snapshot: Cluster | None = None, marked: Collection[str] = ()
) -> Figure:
    """Return a panel for each placement. The gangs in ``marked`` are lost, or cause a loss."""
    starred: list[str] = []
    if marked and len(cluster.applications) > 1:  # the figure of a single gang shows its task groups
        cells = (cell for placement in placements.values() for cell in (*placement.assignments, *placement.partial))
        drawn = {cell.application for cell in cells} | {pod.application for pod in cluster.running}
        starred = [gang for gang in dict.fromkeys(marked) if gang in drawn]

    def draw() -> str | None:
        from gangproof.placements.figures.placements import nodes

        return nodes(cluster, placements, snapshot, starred)

    return Figure(f"The pods on each node under {' and '.join(placements)}", draw, _STAR if starred else "")


def node_table(placements: Mapping[str, Placement]) -> Table:
    """Return the new pods of each gang on each node, with a column for each placement."""
    pods: dict[str, list[Counter[str]]] = defaultdict(lambda: [Counter() for _ in placements])
    for column, placement in enumerate(placements.values()):
        for cell in (*placement.assignments, *placement.partial):
            pods[cell.node][column][cell.application] += cell.count
    rows = [
        (node, *(", ".join(f"{gang} x {count}" for gang, count in gangs.items()) or "-" for gangs in columns))
        for node, columns in sorted(pods.items())
    ]
    return Table(("node", *placements), rows)


def folded_nodes(placements: Mapping[str, Placement]) -> Details:
    """Return the table that goes below a figure."""
    return Details("Pods by node", lambda: [replace(node_table(placements), may_be_cut=True)])
