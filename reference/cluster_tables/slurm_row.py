"""Reads single facts from a job's row in the output of squeue.

    NODES  TRES_ALLOC                         TRES_PER_NODE
    2      cpu=32,node=2,gres/gpu=8,mem=64G   gres/gpu:4

The *TRES* are the job's totals. The columns of ``PER_UNIT`` say what it has asked for each node, for the whole job or
for each task. The functions raise NoJob for a cell that cannot be read.
"""

import re
from collections.abc import Mapping
from typing import Final

from reference.cluster_tables.slurm_fields import (
    GPU_SHARES,
    PER_UNIT,
    gpus_in,
    gres_of,
)
from reference.cluster_tables.slurm_rules import (
    NotModelled,
)
from reference.parsing import tables
from reference.simulation.traces.slurm import tres_fields
from reference.simulation.traces.values import NoJob, count

Row = Mapping[str, str]
"""The cells of a job under the names of squeue. An empty one is the empty string."""
NO_ROOM: Final = "Resources"
"""The reason of a job that Slurm has tried to place."""
_OWNERS: Final = frozenset({"USER", "MCS", "TOPO"})
"""Such a job shares nodes only with certain others."""


def tres_of(row: Row) -> Mapping[str, str]:
    """Return the totals as ``members`` (nodes), ``total_cpus``, ``total_gpus`` and so on, or none if it shows none."""
    text = row.get("TRES_ALLOC", "")
    if not text:
        return {}
    fields = tres_fields(text, "TRES_ALLOC")
    if "members" not in fields:
        raise NoJob("TRES_ALLOC is cut off", text)
    return fields


def shown_nodes(row: Row) -> int:
    """Return the count of nodes in the row. For a waiting job, it is a minimum."""
    return count(tres_of(row).get("members") or row.get("NODES", ""), "NODES", 1)


def gpus_of(row: Row, column: str) -> int:
    """Return the GPUs in one column of ``PER_UNIT``."""
    return gpus_in(gres_of(row.get(column, "")))


def tasks_of(row: Row) -> int:
    """Return the number of tasks, or 1 if it is not shown."""
    return tables.whole_number(row.get("TASKS", "")) or 1


def gpu_types(row: Row) -> frozenset[str]:
    """Return the types of GPU that the row names, such as ``a100``."""
    types = {kind for column in PER_UNIT for name, kind in gres_of(row.get(column, "")) if name == "gpu"}
    types.update(tres_of(row).get("gpu_model", "").split("|"))
    return frozenset(types - {""})


def exclusive_to(row: Row) -> str:
    """Return ``user`` for a job with ``--exclusive=user``, and so on, or else the empty string."""
    return min(_OWNERS.intersection([row.get("OVER_SUBSCRIBE"), row.get("EXCLUSIVE")]), default="").lower()


def check_sharing(row: Row) -> None:
    """Raise NotModelled if the job shares nodes only with certain others, or takes parts of GPUs."""
    owner = exclusive_to(row)
    if owner:
        raise NotModelled(f"nodes with --exclusive={owner}")
    asked = {name for column in PER_UNIT for name, _ in gres_of(row.get(column, ""))}
    asked.update(re.findall(r"gres/(\w+)", row.get("TRES_ALLOC", "")))
    shares = asked.intersection(GPU_SHARES)
    if shares:
        raise NotModelled(f"GPUs as {min(shares)}")
