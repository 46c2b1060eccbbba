"""The cluster for a trace that comes without one: groups of equal nodes, and one queue without limits."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import MEMORY, PODS, VCORE, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.cluster.node import DEVICE
from reference.errors import InputError, InputWarning, series
from reference.manifests.openb import MODEL_LABEL
from reference.manifests.quantity import QuantityError, base_name, is_gpu, kubernetes_amount, kubernetes_quantity
from reference.manifests.yunikorn.queues import DEFAULT_QUEUE
from reference.parsing.tables import whole_number
from reference.simulation.traces.lookalikes import is_amount, is_like_count, resource_column_like, resource_columns
from reference.simulation.traces.read import Trace

EXAMPLE: Final = "16:gpu=8,cpu=96,memory=768Gi"
_MAX_NODES: Final = 100_000
_SYNONYMS: Final = {"cpus": "cpu", "gpus": "gpu", "mem": MEMORY}
_COLUMNS_WITH_UNITS: Final = {"memory_gib": (MEMORY, "Gi"), "memory_mib": (MEMORY, "Mi"), "cpu_milli": (VCORE, "m")}


def cluster_of(groups: Sequence[str]) -> Cluster:
    """Return the cluster with the nodes of ``groups`` such as ``EXAMPLE``. Raises InputError."""
    return _cluster(list(map(_group, groups)))


def cluster_of_rows(rows: Sequence[Mapping[str, str]]) -> Cluster:
    """Like ``cluster_of``, for a table. A row has the amounts of a group, and may have a name, a count and labels."""
    return _cluster(list(map(_row, rows)))


def _cluster(kinds: Sequence[tuple[int, Node]]) -> Cluster:
    if (total := sum(count for count, _ in kinds)) > _MAX_NODES:
        raise InputError(f"{total:,} nodes", f"at most {_MAX_NODES:,}", where="nodes")
    every = ((count, node) for count, node in kinds for _ in range(count))
    nodes: dict[str, Node] = {}
    for number, (count, node) in enumerate(every, 1):
        name = node.name if node.name and count == 1 else f"{node.name or 'node'}-{number:0{len(str(total))}}"
        if name in nodes:
            raise InputError(f"two nodes are named {name!r}", "", where="nodes")
        nodes[name] = replace(node, name=name)
    return Cluster(tuple(nodes.values()), QueueTree(Queue("root", children=(Queue(DEFAULT_QUEUE),))), ())


def _group(text: str) -> tuple[int, Node]:
    found = re.fullmatch(
        r"([1-9][0-9]{0,17}):([^=,]+=[^=,]+(?:,[^=,]+=[^=,]+)*)", re.sub(r"\s*([:=,])\s*", r"\1", text)
    )
    pairs = [each.split("=") for each in found[2].split(",")] if found else []
    given = {_resource_name(name): value for name, value in pairs}
    if not found or len(given) < len(pairs) or given.keys() == {"model"}:
        raise InputError(repr(text), f"a count and the size of each node, such as {EXAMPLE}", where="nodes")
    labels = {MODEL_LABEL: given.pop("model")} if "model" in given else {}
    return int(found[1]), _node(given, labels, text)


def _row(row: Mapping[str, str]) -> tuple[int, Node]:
    """A column that is not a known resource is a label, such as ``rack``, even if it holds numbers."""
    cells = {_column_name(column): text.strip() for column, text in row.items() if text.strip()}
    name, stated_count = cells.pop("name", ""), cells.pop("count", None)
    if not (count := whole_number(stated_count or "1")):
        raise InputError(f"count={stated_count}", "a whole number, 1 or more", where="nodes")
    given, labels = {}, {}
    for column, text in cells.items():
        resource, unit = _COLUMNS_WITH_UNITS.get(column.lower(), (_resource_name(column), ""))
        if resource in given:
            raise InputError(f"{column} is the second column for its resource; remove one", "", where="nodes")
        if resource in (VCORE, MEMORY, PODS) or is_gpu(resource):
            given[resource] = text + unit
        else:
            labels[MODEL_LABEL if column == "model" else column] = text
        if column in ("cpu", "gpu", VCORE) and (whole_number(text) or 0) >= DEVICE:
            plural = "gpus" if column == "gpu" else "cpus"
            advice = f"write whole units, and name the column {plural}"
            raise InputError(f"{column}={text} looks like thousandths; {advice}", "", where="nodes")
    _check_labels(labels, given, has_count=stated_count is not None)
    if not given:
        raise InputError(f"a row with {series(list(row))}", "gpus, cpus or memory_gib", where="nodes")
    return count, replace(_node(given, labels, ",".join(map("=".join, cells.items()))), name=name)


def _column_name(column: str) -> str:
    """The columns that we read may have any case. A label keeps its own."""
    column = column.strip()
    return column.lower() if column.lower() in ("name", "count", "model", "cpu", "gpu") else column


def _check_labels(labels: Mapping[str, str], given: Mapping[str, str], *, has_count: bool) -> None:
    """Refuse a number that seems to be the count, or the only amount of a resource. A label would limit nothing."""
    for column, text in labels.items():
        if not is_amount(text):
            continue
        if is_like_count(column) and not has_count:
            raise InputError(f"{column}={text} looks like a number of nodes; name the column count", "", where="nodes")
        if (usual := resource_column_like(column)) and usual not in resource_columns(given):
            raise InputError(f"{column}={text} looks like a resource; name the column {usual}", "", where="nodes")


def _resource_name(name: str) -> str:
    return base_name(_SYNONYMS.get(name.lower(), name.lower()))


def _node(given: Mapping[str, str], labels: Mapping[str, str], text: str) -> Node:
    """Return a node without a name. ``text`` shows it in a message."""
    try:
        capacity = {name: kubernetes_amount(value, name) for name, value in given.items()}
    except QuantityError as error:
        raise InputError(str(error), "", where="nodes") from None
    if 0 < capacity.get(MEMORY, 0) < 2**24:
        raise InputError(f"memory={given[MEMORY]}, which is in bytes", "a size such as 768Gi", where="nodes")
    cards = tuple(name for name, amount in capacity.items() if is_gpu(name) and amount)
    if any(capacity[name] % DEVICE for name in cards):
        raise InputError(repr(text), "a whole number of GPUs", where="nodes")
    return Node("", Resources(capacity), labels, devices=cards)


def without_other_resources(trace: Trace, cluster: Cluster, file: str) -> Trace:
    """Remove the requests for resources that the nodes do not name, and the jobs that ask for nothing else."""
    named = {name for node in cluster.nodes for name in node.capacity}
    named.update(name for change in trace.workload.node_changes if change.node for name in change.node.capacity)
    gangs = trace.workload.gangs()
    others = {name for app in gangs for g in app.task_groups for name, asked in g.min_resource.items() if asked} - named
    if not others:
        return trace

    def reduced(group: TaskGroup) -> TaskGroup:
        return replace(group, min_resource=Resources({n: a for n, a in group.min_resource.items() if n in named}))

    groups = {id(app.task_groups): tuple(map(reduced, app.task_groups)) for app in gangs}
    kept = {key: own for key, own in groups.items() if not all(group.min_resource.is_zero() for group in own)}
    jobs = tuple(
        replace(job, application=replace(job.application, task_groups=own))
        for job in trace.workload.jobs
        if (own := kept.get(id(job.application.task_groups)))
    )
    names, skipped = (
        series(sorted(kubernetes_quantity(name, 0)[0] for name in others)),
        len(trace.workload.jobs) - len(jobs),
    )
    if not jobs:
        raise InputError(f"the jobs ask only for {names}, which the nodes do not have", "", file)
    note = f"ignoring the requests for {names}, which the nodes do not name"
    if skipped:
        note += f"; skipped {skipped:,} of {len(trace.workload.jobs):,} jobs that ask for nothing else"
    warnings = (*trace.warnings, InputWarning(note, file))
    return Trace(
        replace(trace.workload, jobs=jobs), warnings, skipped=trace.skipped + skipped, has_cards=trace.has_cards
    )
