"""What a job of Slurm asks for in all, and which nodes suit it. That is the same for running and waiting jobs.

A row with ``cpu=32,node=2,gres/gpu=8,mem=64G`` in the partition ``gpu`` has the totals of 32 CPUs, 8 GPUs and 64 GiB,
and a rule that selects the nodes of that partition. Slurm calls such totals *TRES*. A *GRES* is a resource of a node
besides CPUs and memory. Amounts of CPUs and GPUs are in thousandths, so ``DEVICE`` is a whole one.
"""

import functools

from reference.cluster import MEMORY, VCORE, Constraints, Resources
from reference.cluster.node import DEVICE
from reference.cluster_tables.node_table import NodeTable
from reference.cluster_tables.slurm_fields import (
    PER_UNIT,
)
from reference.cluster_tables.slurm_gres import gres_of_job, other_gres, requested_gres, uncounted_gres
from reference.cluster_tables.slurm_row import (
    Row,
    gpu_types,
    gpus_of,
    tasks_of,
    tres_of,
)
from reference.cluster_tables.slurm_rules import (
    NodeRules,
)
from reference.framework.fragmentation import gpu_resource
from reference.manifests.openb import GPU
from reference.simulation.traces.values import NoJob, count


class GpusNotShown(NoJob):
    """The columns of a row do not say whether its job has GPUs."""


class Demands:
    """Reads rows against one table of nodes. The methods raise NoJob for a row that cannot be read.

    ``tres_has_gpus`` says whether a job whose TRES have no GPUs really has none. Slurm's TRES need not count them.
    """

    def __init__(self, table: NodeTable, *, tres_has_gpus: bool) -> None:
        self.table = table
        self._tres_has_gpus = tres_has_gpus
        self.gpu = gpu_resource(table.nodes) or GPU
        """The name of the nodes' GPU resource."""
        self.resources = {name for node in table.nodes for name in node.capacity}
        self.rules = NodeRules(table.nodes)
        self.free_amounts = functools.cache(self._free_amounts)

    def totals(self, row: Row, nodes: int, *, nodes_have_gpus: bool) -> Resources:
        """Return what the job asks for on so many nodes together."""
        tres = tres_of(row)
        gpus = self._total_gpus(row, nodes)
        shows_gpus = gpus or (tres and self._tres_has_gpus) or all(column in row for column in PER_UNIT)
        if nodes_have_gpus and not shows_gpus:
            why = ", because Slurm's TRES need not count them" if tres else ""
            raise GpusNotShown(f"the job's GPUs are not shown{why}")
        cpus = count(tres.get("total_cpus") or row.get("CPUS") or "0", "CPUS")
        if not (cpus or gpus):
            raise NoJob("the job's request is not shown")
        amounts = {self.gpu: gpus * DEVICE, VCORE: cpus * DEVICE, MEMORY: int(tres.get("total_memory", 0))}
        gres = gres_of_job(row, nodes, tasks_of(row))
        amounts |= {name: amount for name, amount in gres.items() if name in self.resources}
        return Resources({name: amount for name, amount in amounts.items() if amount})

    def _total_gpus(self, row: Row, nodes: int) -> int:
        tres = tres_of(row)
        per_node, per_job, per_task = (gpus_of(row, column) for column in PER_UNIT)
        needs_tasks = per_task and not (tres and self._tres_has_gpus)
        tasks = count(row.get("TASKS", ""), "TASKS", 1) if needs_tasks else 0
        return count(tres.get("total_gpus", "0"), "gres/gpu") or per_job or max(per_node * nodes, per_task * tasks)

    def rules_of(self, row: Row) -> Constraints:
        """Return the rules for the job's partitions, features, type of GPU and other GRES. Raises NotModelled."""
        # Each node has at least one task.
        of_each_node = other_gres(row.get("TRES_PER_NODE", "")) | other_gres(row.get("TRES_PER_TASK", ""))
        labelled = (name for name in gres_of_job(row, 1, 1) if name in self.rules.labels)
        gres = frozenset((name, of_each_node[name] or 1) for name in labelled)
        return self.rules.find(row.get("PARTITION", ""), row.get("FEATURES", ""), gpu_types(row), gres)

    def rules_of_partition(self, row: Row) -> Constraints:
        """Return the rules for the job's partitions alone. Raises NoSuchNode."""
        return self.rules.find(row.get("PARTITION", ""))

    def unknown_gres(self, row: Row) -> list[str]:
        """Return the GRES of the job that the nodes do not state, or that we cannot count."""
        # A GRES that is not consumed is only a label of its nodes. The TRES have totals, which say nothing about it.
        stated = self.rules.labels | self.resources if requested_gres(row, 1, 1) else self.resources
        return [*sorted(gres_of_job(row, 1, 1).keys() - stated), *uncounted_gres(row)]

    def _free_amounts(self, rules: Constraints, resource: str) -> list[int]:
        """Return what each node that the rules allow has free by its own figures, the most first."""
        nodes = (node for node in self.table.nodes if node.schedulable and node.why_not_selected(rules) is None)
        used = {name: use.used.get(resource, 0) for name, use in self.table.use.items()}
        return sorted((node.capacity.amount(resource) - used.get(node.name, 0) for node in nodes), reverse=True)
