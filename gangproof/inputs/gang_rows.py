"""A placement as a table, for ``pandas.DataFrame``."""

from __future__ import annotations

from collections import Counter, defaultdict

from reference.cluster import Cluster, Placement


def gang_rows(cluster: Cluster, placement: Placement) -> list[dict[str, object]]:
    """Return a row for each waiting gang: whether it starts, its pods by node, or else the reason."""
    pods_by_node: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for assignment in placement.assignments:
        pods_by_node[assignment.application][assignment.node] += assignment.count
    admitted = set(placement.admitted)
    rows: list[dict[str, object]] = []
    for gang in dict.fromkeys((*(gang.name for gang in cluster.applications), *placement.pending)):
        nodes = dict(pods_by_node[gang])
        reason = str(placement.pending.get(gang, ""))
        rows.append({"name": gang, "starts": gang in admitted, "nodes": nodes, "reason": reason})
    return rows
