"""Checks our reading of a waiting job against Slurm's reason for it.

The reason ``Resources`` means that Slurm has tried the job, and found no room. While a job waits, its row lacks what
a partition adds for each GPU, and options such as ``--mincpus``. So if the request that we read fits on the nodes as
they are, it is not the whole request, and we cannot say that the job starts.
"""

from __future__ import annotations

from collections.abc import Iterator, Set

from reference.cluster import Caveat, Cluster, Resources, TaskGroup
from reference.cluster.distinct_nodes import needs_distinct_nodes
from reference.cluster.reasons import CaveatCode
from reference.cluster_tables.nodes import NodeTable


def contradictions(cluster: Cluster, table: NodeTable, without_room: Set[str]) -> Iterator[Caveat]:
    """Yield a caveat for each job that fits at once, although Slurm has found no room for it."""
    if not without_room or not (table.states_use or cluster.running):  # idle nodes need not be those that Slurm tried
        return
    room = {name: free for name, free in cluster.free_by_node().items() if name not in table.added}
    fits: dict[tuple[TaskGroup, ...], bool] = {}  # the tasks of an array are alike
    for gang in cluster.applications:
        if gang.name not in without_room:
            continue
        if gang.task_groups not in fits:
            fits[gang.task_groups] = _fits(gang.task_groups, cluster, dict(room))
        if fits[gang.task_groups]:
            text = (
                f"Slurm found no room for {gang.name} (reason Resources), although what its row shows fits now. "
                "The row lacks a part of its request, such as CPUs or memory for each GPU, or excluded nodes"
            )
            yield Caveat.of(CaveatCode.SLURM_REASON, text, gang.name)


def _fits(groups: tuple[TaskGroup, ...], cluster: Cluster, room: dict[str, Resources]) -> bool:
    """Fill the nodes in turn, taking from ``room``. That is exact for equal pods, and the larger ones come first."""
    taken: set[str] = set()
    for group in groups:
        lacking = group.min_member
        is_distinct = needs_distinct_nodes(group.neighbours)
        for node in cluster.nodes:
            if node.name not in room or not node.admits(group.constraints):
                continue
            while lacking and group.min_resource.fits_in(room[node.name]) and not (is_distinct and node.name in taken):
                room[node.name] -= group.min_resource
                taken.add(node.name)
                lacking -= 1
        if lacking:
            return False
    return True
