"""Finds the jobs that seem to choose their nodes, or to have a priority, in a column that is not read.

A job with ``pool`` = ``a`` may need the nodes with that label, or the column may only say who pays. So the job is in
doubt if some nodes have that label and others do not. A number may be a least amount, and need not be a node's value.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping

from reference.cluster import Caveat, Cluster
from reference.errors import InputWarning
from reference.parsing import tables
from reference.simulation.traces.lookalikes import is_amount
from reference.simulation.traces.rows import UNREAD_COLUMN
from reference.simulation.workload import Job


def doubts_about_columns(
    file: str, text: str, head: tables.Header, unread: Collection[str], jobs: Mapping[int, Job], cluster: Cluster
) -> Iterator[Caveat]:
    """Yield a caveat for each such column, and each of the ``jobs`` that it concerns. Those are given by line."""
    nodes_by_label = defaultdict[str, Counter[str]](Counter)
    for node in cluster.nodes:
        for key, value in node.labels.items():
            nodes_by_label[key.lower()][value] += 1
    if not (unread and nodes_by_label):
        return
    for line, row in tables.records(file, text, head, unread):
        if isinstance(row, int) or line not in jobs:
            continue
        for column, cell in row.items():
            key, _, value = cell.partition("=") if "=" in cell else (column, "", cell)
            nodes = nodes_by_label.get(key.lower())
            if nodes and nodes[value] < len(cluster.nodes) and (nodes[value] or is_amount(value)):
                advice = f"to choose nodes by {key}, use node_selector; otherwise remove it"
                warning = InputWarning(f"the column {column!r} is not read; {advice}", file, head.line)
                yield Caveat(UNREAD_COLUMN, str(warning), jobs[line].name, is_about_input=True)


def doubts_about_priority(file: str, text: str, head: tables.Header, jobs: Mapping[int, Job]) -> Iterator[Caveat]:
    """Yield a caveat for each job if a column ``priority`` tells them apart: 1 may mean first or last."""
    column = next((name for name in head.columns if name.lower() == "priority"), None)
    if column is None or head.columns.count(column) > 1 or "priority_value" in head.columns:
        return
    rows = tables.records(file, text, head, [column])
    if len({row[column] for line, row in rows if line in jobs and not isinstance(row, int)}) > 1:
        advice = "name it priority_value, with larger numbers for more urgent jobs, or remove it"
        warning = InputWarning(f"the column {column!r} is not read; {advice}", file, head.line)
        yield from (Caveat(UNREAD_COLUMN, str(warning), job.name, is_about_input=True) for job in jobs.values())
