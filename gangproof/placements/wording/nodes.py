"""Placements side by side on their nodes, as a figure and as a table."""

import re
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import replace

from gangproof.output.document import Details, Figure, Table
from gangproof.placements.figures.key import Key
from reference.cluster import Cluster, Placement

_STAR = "A star marks the gangs that are lost or cause a loss, and their nodes."


def node_figure(
    cluster: Cluster,
    placements: Mapping[str, Placement],
    snapshot: Cluster | None = None,
    key: Key | None = None,
    named_nodes: Sequence[str] = (),
) -> Figure:
    """Return a panel for each placement. Even of a large cluster, it has the ``named_nodes``."""

    def draw() -> str | None:
        from gangproof.placements.figures.placements import nodes

        return nodes(cluster, placements, snapshot, key, named_nodes)

    has_stars = key and any(gang.name in key.starred for gang in cluster.applications)
    return Figure(f"The pods on each node under {' and '.join(placements)}", draw, _STAR if has_stars else "")


def node_table(placements: Mapping[str, Placement]) -> Table:
    """Return the new pods of each gang on each node, with a column for each placement."""
    pods: dict[str, list[Counter[str]]] = defaultdict(lambda: [Counter() for _ in placements])
    for column, placement in enumerate(placements.values()):
        for cell in (*placement.assignments, *placement.partial):
            pods[cell.node][column][cell.application] += cell.count
    rows = [
        (node, *(", ".join(f"{gang} x {count}" for gang, count in gangs.items()) or "-" for gangs in columns))
        for node, columns in sorted(pods.items(), key=lambda row: _with_padded_numbers(row[0]))
    ]
    return Table(("node", *placements), rows)


def _with_padded_numbers(name: str) -> str:
    """Return a key that sorts node-2 before node-10."""
    return re.sub(r"\d+", lambda digits: digits[0].zfill(20), name)


def folded_nodes(placements: Mapping[str, Placement]) -> Details:
    """Return the table that goes below a figure."""
    return Details("Pods by node", lambda: [replace(node_table(placements), may_be_cut=True)])
