"""A placement as a table, for ``pandas.DataFrame``."""

# float: rows are for plots, and decide nothing
from collections import defaultdict

from gangproof.output.rows import Row
from reference.cluster import NOTHING, VCORE, Assignment, Cluster, Placement
from reference.manifests.quantity import is_gpu


def in_whole_units(resource: str, amount: int) -> float:
    """Return an amount with a GPU or a CPU as 1. The engines count both in thousandths."""
    return amount / 1000 if resource == VCORE or is_gpu(resource) else amount


def gang_rows(cluster: Cluster, placement: Placement) -> list[Row]:
    """Return a row for each waiting gang: the size of its minimum, and its nodes or else why it does not start."""
    assignments: defaultdict[str, list[Assignment]] = defaultdict(list)
    for assignment in placement.assignments:
        assignments[assignment.application].append(assignment)
    admitted = set(placement.admitted)
    waiting = {gang.name: gang for gang in cluster.applications}
    on_hold = {name: status.definition for name, status in cluster.gangs().items() if name in placement.pending}
    gangs = on_hold | waiting
    rows = []
    for name in dict.fromkeys((*waiting, *placement.pending)):
        gang = gangs.get(name)
        size = gang.placeholder_ask if gang else NOTHING
        rows.append(
            {
                "name": name,
                "queue": gang.queue if gang else "",
                "gpus": sum(in_whole_units(resource, size[resource]) for resource in size if is_gpu(resource)),
                "cpus": in_whole_units(VCORE, size.amount(VCORE)),
                "starts": name in admitted,
                "placed_pods": sum(assignment.count for assignment in assignments[name]),
                "nodes": " ".join(sorted({assignment.node for assignment in assignments[name]})),
                "reason": str(placement.pending.get(name, "")),
            }
        )
    return rows
