"""Checks our reading of a waiting job against Slurm's reason for it.

The reason ``Resources`` means that Slurm has tried the job, and found no room. While a job waits, its row lacks what
a partition adds for each GPU, and options such as ``--mincpus``. So if the request that we read fits on the nodes as
they are, it is not the whole request, and we cannot say that the job starts.
"""

from __future__ import annotations

from collections.abc import Iterator, Set
from dataclasses import replace

from reference.cluster import ALONE, Caveat, Cluster
from reference.cluster.reasons import CaveatCode
from reference.cluster_tables.nodes import NodeTable
from reference.framework import get_policy


def contradictions(cluster: Cluster, table: NodeTable, without_room: Set[str]) -> Iterator[Caveat]:
    """Yield a caveat for each job that fits at once, although Slurm has found no room for it."""
    if not without_room or not (table.states_use or cluster.running):  # idle nodes need not be those that Slurm tried
        return
    tried = replace(cluster, nodes=tuple(node for node in cluster.nodes if node.name not in table.added))
    fits: dict[object, bool] = {}  # many jobs differ only in their names, which the rule of distinct nodes has too
    for gang in cluster.applications:
        if gang.name not in without_room:
            continue
        request = tuple((replace(group, neighbours=ALONE), group.neighbours == ALONE) for group in gang.task_groups)
        if request not in fits:
            alone = replace(tried, applications=(gang,))
            fits[request] = bool(get_policy("first-fit").run(alone).placement.admitted)
        if fits[request]:
            text = (
                f"Slurm found no room for {gang.name} (reason Resources), although what its row shows fits now. "
                "The row lacks a part of its request, such as CPUs or memory for each GPU, or excluded nodes"
            )
            yield Caveat.of(CaveatCode.SLURM_REASON, text, gang.name)
