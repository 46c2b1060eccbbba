"""Turns the row of a running job of Slurm into what it holds, and the nodes to which it could be moved.

A job that Slurm may requeue can move to any nodes that suit its request. One that was started with ``srun`` or names
its nodes can run only where it is. So does one with a rule that we cannot state, which is listed as *pinned*.
"""

from collections.abc import Sequence

from reference.cluster import ALONE, VCORE, Constraints, Resources, TaskGroup
from reference.cluster.distinct_nodes import on_distinct_nodes
from reference.cluster.node import DEVICE
from reference.cluster_tables.slurm_demands import Demands
from reference.cluster_tables.slurm_fields import (
    GRES_PREFIX,
    PER_UNIT,
)
from reference.cluster_tables.slurm_row import (
    Row,
    check_sharing,
    tres_of,
)
from reference.cluster_tables.slurm_rules import (
    NotModelled,
    on_hosts,
    without_excluded,
)
from reference.errors import InputError, series
from reference.simulation.traces.values import NoJob, count


class RunningJobs:
    """The methods raise NoJob for a row that cannot be read."""

    def __init__(self, demands: Demands) -> None:
        self._demands = demands
        self._nodes = {node.name: node for node in demands.table.nodes}
        self.pinned: dict[str, str] = {}
        """The running jobs that cannot move, each with the rule that we cannot state."""

    def task_group(self, row: Row, name: str, hosts: Sequence[str]) -> TaskGroup:
        """Return one pod with the totals of the job. Its rules matter only if it moves."""
        if len(set(hosts)) != len(hosts) or row.get("NODES", "") not in ("", str(len(hosts))):
            raise NoJob("the list of nodes is cut off", row["NODELIST"])
        capacities = {self._nodes[host].capacity for host in hosts if host in self._nodes}
        asked = self._demands.totals(
            row, len(hosts), nodes_have_gpus=any(size.amount(self._demands.gpu) for size in capacities)
        )
        # Its share of a GRES may be on only some of its nodes.
        of_gres = (resource for resource in asked if resource.startswith(GRES_PREFIX))
        absent = {resource for resource in of_gres if not all(resource in size for size in capacities)}
        asked = Resources({name: amount for name, amount in asked.items() if name not in absent})
        try:
            rules = self._rules_if_moved(row, hosts)
        except NotModelled as error:
            rules = on_hosts(hosts)
            self.pinned[name] = str(error)
        return TaskGroup("workers", 1, asked, rules, neighbours=on_distinct_nodes(name) if len(hosts) > 1 else ALONE)

    def _rules_if_moved(self, row: Row, hosts: Sequence[str]) -> Constraints:
        refuses_requeue = "0" in (row.get("BATCH_FLAG"), row.get("REQUEUE"))  # salloc, srun or --no-requeue
        if row.get("REQ_NODES") or refuses_requeue:
            return on_hosts(hosts)
        if "+" in row["JOBID"] or row.get("HET_JOB_ID"):  # Slurm requeues all components, or none
            raise NotModelled("a part of a heterogeneous job")
        check_sharing(row)
        unknown = self._demands.unknown_gres(row)
        if unknown:
            raise NotModelled(series(unknown))
        # Slurm adds the type of its GPUs to the TRES of a running job. Only the other columns show what it asked for.
        shows_request = all(column in row for column in PER_UNIT)
        asked = {**row, "TRES_ALLOC": ""} if shows_request else row
        try:
            rules = without_excluded(self._demands.rules_of(asked), row.get("EXC_NODES", ""))
        except InputError:
            raise NotModelled("excluded nodes that cannot be read") from None
        for host in hosts:
            if host in self._nodes and self._nodes[host].why_not_selected(rules) is not None:
                raise NotModelled(f"a partition, feature or type of GPU that is not plainly that of {host}")
        return rules

    def holds_whole_nodes(self, row: Row, hosts: Sequence[str]) -> bool:
        """Return whether a running job has all CPUs of its nodes."""
        cpus = sum(self._nodes[host].capacity.amount(VCORE) for host in hosts if host in self._nodes)
        return count(tres_of(row).get("total_cpus") or row.get("CPUS") or "0", "CPUS") * DEVICE >= cpus
