"""A placement as a table, for ``pandas.DataFrame``."""

from __future__ import annotations

from reference.cluster import Cluster, Placement
from solver_placement.comparison.turns import cells_by_gang


def gang_rows(cluster: Cluster, placement: Placement) -> list[dict[str, object]]:
    """Return a row for each waiting gang: whether it starts, its pods by node, or else the reason."""
    cells = cells_by_gang(placement.assignments)
    admitted = set(placement.admitted)
    rows: list[dict[str, object]] = []
    for gang in dict.fromkeys((*(gang.name for gang in cluster.applications), *placement.pending)):
        nodes: dict[str, int] = {}
        for cell in cells[gang]:
            nodes[cell.node] = nodes.get(cell.node, 0) + cell.count
        reason = str(placement.pending.get(gang, ""))
        rows.append({"name": gang, "starts": gang in admitted, "nodes": nodes, "reason": reason})
    return rows
