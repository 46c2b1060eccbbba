"""Slurm's generic resources (GRES) other than GPUs, such as ``nvme:1`` or ``gpumem:80G``.

A node has a label with the count of each, because a job needs its amount on every one of its nodes. Unless the GRES is
``no_consume``, the node also has it as a resource. Both exist only for the GRES that some job asks for.
"""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Set
from dataclasses import replace
from typing import Final

from reference.cluster import Resources
from reference.cluster_tables.node_table import NodeTable
from reference.cluster_tables.slurm_fields import GPU_SHARES, GRES_PREFIX, PER_UNIT, gres_of

_NO_GRES: Final = frozenset({"cpu", "gpu", *GPU_SHARES})
_ACCOUNTED: Final = frozenset({"gpumem", "gpuutil"})
"""Slurm also measures a job's GPUs under these names, so sacct prints a count of gpumem in another unit."""


def other_gres(text: str) -> Counter[str]:
    """Return the counts of all types by resource, such as ``gres/nvme``. Raises NoJob."""
    counts = Counter[str]()
    for (name, _), count in gres_of(text).items():
        if name not in _NO_GRES:
            counts[GRES_PREFIX + name] += count
    return counts


def consumed_gres(text: str) -> Set[str]:
    """Return the resources in a node's list of GRES that a job uses up."""
    return other_gres(text).keys() - {GRES_PREFIX + name for name in re.findall(r"([\w.-]+):[^,]*no_consume", text)}


def requested_gres(row: Mapping[str, str], nodes: int, tasks: int) -> Counter[str]:
    """Return the totals of what a job asks for each node, for the job and for each task. Raises NoJob."""
    totals = Counter[str]()
    for column, units in zip(PER_UNIT, (nodes, 1, tasks), strict=True):
        totals.update({name: count * units for name, count in other_gres(row.get(column, "")).items()})
    return totals


def gres_of_job(row: Mapping[str, str], nodes: int, tasks: int) -> Counter[str]:
    """Return the totals of a job, from its TRES if the row shows no request. Raises NoJob."""
    listed = re.findall(r"gres/([\w.-]+)=(\w+)", row.get("TRES_ALLOC", ""))
    # A running job has the count 0 of a GRES that is not consumed.
    entries = (name if count == "0" else f"{name}:{count}" for name, count in listed if name not in _ACCOUNTED)
    return requested_gres(row, nodes, tasks) or other_gres(",".join(entries))


def uncounted_gres(row: Mapping[str, str]) -> list[str]:
    """Return the requests for one type, such as ``nvme:fast``, and for gpumem if only the TRES show that."""
    asked = [key for column in PER_UNIT for key in gres_of(row.get(column, ""))]
    typed = [f"{name}:{kind}" for name, kind in asked if kind and name not in _NO_GRES]
    hides_gpumem = re.search("gres/gpumem=[1-9]", row.get("TRES_ALLOC", "")) and "gpumem" not in dict(asked)
    return [*typed, "gres/gpumem"] if hides_gpumem else typed


def with_gres(table: NodeTable, asked: Iterable[str]) -> NodeTable:
    """Give the nodes the labels and the resources of these GRES."""
    if not (names := set(asked)):
        return table
    nodes, uses = [], dict(table.use)
    for node in table.nodes:
        own = {name: gres for name, gres in table.slurm.gres.get(node.name, {}).items() if name in names}
        counted = {name: gres for name, gres in own.items() if gres.is_consumed}
        capacity = node.capacity + Resources({name: gres.count for name, gres in counted.items()})
        labels = {**node.labels, **{name: str(gres.count) for name, gres in own.items()}}
        nodes.append(replace(node, capacity=capacity, labels=labels))
        if used := {name: gres.used for name, gres in counted.items() if gres.used is not None}:
            uses[node.name] = replace(uses[node.name], used={**uses[node.name].used, **used})
    return replace(table, nodes=tuple(nodes), use=uses)
