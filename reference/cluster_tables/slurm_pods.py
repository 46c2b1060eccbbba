"""Cuts a waiting job of Slurm into pods.

Usually a job has one pod on each of its nodes, which are distinct, and the pods share its totals evenly. But the count
of nodes in the row of a waiting job is only a minimum. On nodes of 8 GPUs:

    -N 2 --gpus-per-node=4    shows 2 nodes    2 pods of 4 GPUs, on distinct nodes
    --gpus=16                 shows 1 node     it needs more nodes, so 16 pods of 1 GPU, on any nodes
    --gpus=8                  shows 1 node     it may take more nodes, so 8 pods of 1 GPU, on any nodes

The last row is also that of ``-N 1 --gpus=8``. We take the lenient reading, and return the strict one as an
`Ambiguity`. If Slurm has tried the job and found no room, we keep the count instead.

The *TRES* are a job's totals, and a *GRES* is a resource besides CPUs and memory. A `TaskGroup` is a number of equal
pods. ``rules`` select the nodes that suit the job. ``DEVICE`` is one whole CPU or GPU.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from reference.cluster import MEMORY, VCORE, Constraints, Resources, TaskGroup
from reference.cluster.distinct_nodes import on_distinct_nodes
from reference.cluster.node import DEVICE
from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.slurm_demands import Demands
from reference.cluster_tables.slurm_doubts import Ambiguity
from reference.cluster_tables.slurm_gres import other_gres
from reference.cluster_tables.slurm_row import (
    NO_ROOM,
    Row,
    gpus_of,
    shown_nodes,
    tasks_of,
)
from reference.cluster_tables.slurm_rules import (
    NotModelled,
    on_hosts,
    without_excluded,
)


class NeedsIdleNodes(NotModelled):
    """The job takes whole nodes."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _WaitingJob:
    """A waiting job's row, measured against the nodes that suit it."""

    row: Row
    name: str
    rules: Constraints
    totals: Resources
    """What it asks for in all, on ``shown_nodes`` nodes."""
    shown_nodes: int
    """The count in its row, which is a minimum."""
    needed_nodes: int
    """That count, or more if the ``totals`` exceed so many of the largest nodes."""
    node_sizes: Sequence[Resources]
    largest: Mapping[str, int]
    """By resource of the job, the most that one node has."""
    is_confined: bool
    """Whether it names its nodes, or must stay within one of several partitions. Pods on any nodes could break that."""

    @property
    def is_component(self) -> bool:
        """Whether it is a part of a heterogeneous job, such as ``123+1``."""
        return "+" in self.name

    @property
    def has_fixed_share(self) -> bool:
        """Whether it must have one pod for each node, and cannot be cut into smaller ones."""
        return self.row.get("EXCLUSIVE") == "NODE" or bool(gpus_of(self.row, "TRES_PER_NODE")) or self.is_component


class PodLayouts:
    """Finds the pods of waiting jobs. The methods raise NoJob or NotModelled."""

    def __init__(self, demands: Demands) -> None:
        self._demands = demands
        self.kept_counts: list[str] = []
        """The waiting jobs that keep their count of nodes, although their rows allow more."""

    def pods(self, row: Row, name: str, rules: Constraints) -> tuple[tuple[TaskGroup, ...], Ambiguity | None]:
        """Return the pods of a waiting job, and the stricter reading of its row if there is one."""
        job = self._measured(row, name, rules)
        most_pods = job.needed_nodes if job.has_fixed_share else self._most_pods(job)
        if job.needed_nodes > job.shown_nodes:  # it cannot fit on the nodes that its row shows
            if job.has_fixed_share:
                groups = self._pod_per_node(job, job.needed_nodes)
            else:
                groups = self._even_shares(job.totals, most_pods, job.rules)
            return groups, self._needs_of_each_node(job, most_pods)
        if most_pods > job.needed_nodes and self._may_span_more(job):  # it fits on them, but may take more
            if row.get("REASON") != NO_ROOM and not job.is_confined:
                on_any_nodes = self._even_shares(job.totals, most_pods, job.rules)
                return on_any_nodes, Ambiguity("a limit by -N", [self._pod_per_node(job, job.needed_nodes)])
            self.kept_counts.append(name)
        return self._pod_per_node(job, job.needed_nodes), None

    def _measured(self, row: Row, name: str, rules: Constraints) -> _WaitingJob:
        """Compare the job's totals with the capacities of the nodes that ``rules`` allow."""
        sizes = self._demands.rules.sizes(rules)
        shown = shown_nodes(row)
        totals = self._demands.totals(row, shown, nodes_have_gpus=any(size.amount(self._demands.gpu) for size in sizes))
        if self._demands.gpu in totals:
            sizes = [size for size in sizes if size.amount(self._demands.gpu)]
        offered = [resource for resource in totals if any(size.amount(resource) for size in sizes)]
        largest = {resource: max(size.amount(resource) for size in sizes) for resource in offered}
        nodes_by_resource = [-(-totals[resource] // most) for resource, most in largest.items()]  # rounded up
        needed_nodes = max([shown, *nodes_by_resource])
        spans_partitions = self._demands.rules.spans_partitions(row.get("PARTITION", ""), rules)
        return _WaitingJob(
            row=row,
            name=name,
            rules=self._for_count(row, rules, needed_nodes),
            totals=totals,
            shown_nodes=shown,
            needed_nodes=needed_nodes,
            node_sizes=sizes,
            largest=largest,
            is_confined=bool(row.get("REQ_NODES")) or spans_partitions,
        )

    def _pod_per_node(self, job: _WaitingJob, nodes: int, *, memory_per_node: int = 0) -> tuple[TaskGroup, ...]:
        """Return even shares of the job for this many distinct nodes."""
        asked = self._on_nodes(job.row, job.totals, nodes, job.node_sizes)
        if memory_per_node:
            asked = Resources({**asked, MEMORY: memory_per_node * nodes})
        groups = self._even_shares(asked, nodes, job.rules)
        smallest = groups[-1].min_resource
        takes_over_half = any(2 * smallest.amount(resource) > most for resource, most in job.largest.items())
        if (nodes == 1 or takes_over_half) and not job.is_component:
            return groups  # these pods cannot share a node anyway, and a rule against it slows the solver down
        # No two components of a heterogeneous job start on one node, so the rule is that of the whole job.
        whole_job = job.name.partition("+")[0]
        return tuple(replace(group, neighbours=on_distinct_nodes(whole_job)) for group in groups)

    def _needs_of_each_node(self, job: _WaitingJob, most_pods: int) -> Ambiguity | None:
        """Return the stricter reading of a job that needs more nodes than its row shows.

        The TRES are those of the nodes shown. So ``node=1,mem=64G`` may mean 64 GiB in all, or on each node it gets.
        """
        memory = job.totals.amount(MEMORY) // job.shown_nodes
        if memory > job.largest.get(MEMORY, 0):  # Slurm would have refused that much for each node
            memory = 0
        has_gres = not other_gres(job.row.get("TRES_PER_NODE", "")).keys().isdisjoint(job.totals)
        if not (memory or has_gres):
            return None
        # It may get any count of nodes up to ``most_pods``. A few stand for all: the least, twice that, and so on.
        doublings = range(most_pods.bit_length() + 1)
        node_counts = sorted({min(job.needed_nodes * 2**doubling, most_pods) for doubling in doublings})
        strict = [self._pod_per_node(job, nodes, memory_per_node=memory) for nodes in node_counts]
        is_slight = not has_gres and memory <= min(self._demands.free_amounts(job.rules, MEMORY), default=0)
        hidden = "all its memory and GRES" if has_gres else "all its memory"
        return Ambiguity(f"a need for {hidden} on each node", strict, is_slight=is_slight)

    def _most_pods(self, job: _WaitingJob) -> int:
        """Return the most pods of a job: one for each task, GPU or CPU.

        A job has no more nodes than tasks. Without -n, Slurm shows a task for each node of its TRES.
        """
        units = (job.totals.amount(self._demands.gpu) or job.totals.amount(VCORE)) // DEVICE
        gpus_per_task = gpus_of(job.row, "TRES_PER_TASK")
        if gpus_per_task:
            return max(units // gpus_per_task, 1)
        tasks = tasks_of(job.row)
        states_tasks = tasks > job.shown_nodes
        return max(min(units, tasks) if states_tasks else units, 1)

    def _may_span_more(self, job: _WaitingJob) -> bool:
        """Return whether the count of nodes in the row may be Slurm's estimate, and not a limit by -N.

        Without -N, Slurm shows the nodes that the job's CPUs need. A higher count is therefore the user's.
        """
        cpus_of_node = job.largest.get(VCORE, 0)
        estimate = -(-job.totals.amount(VCORE) // cpus_of_node) if cpus_of_node else 1
        if self._demands.gpu in job.totals:
            is_divisible = bool(gpus_of(job.row, "TRES_PER_JOB") or gpus_of(job.row, "TRES_PER_TASK"))
        else:
            is_divisible = tasks_of(job.row) > job.shown_nodes
        return is_divisible and job.shown_nodes <= max(estimate, 1)

    def _on_nodes(self, row: Row, totals: Resources, nodes: int, sizes: Sequence[Resources]) -> Resources:
        """Return the totals of the job once it has this many nodes, which have one of the ``sizes``."""
        asked = dict(totals)
        per_node = gpus_of(row, "TRES_PER_NODE")
        if per_node:
            asked[self._demands.gpu] = per_node * nodes * DEVICE
        of_nodes = other_gres(row.get("TRES_PER_NODE", ""))
        asked |= {name: amount * nodes for name, amount in of_nodes.items() if name in totals}
        if row.get("EXCLUSIVE") == "NODE":
            asked[VCORE] = _cpus_of_whole_node(sizes) * nodes
        elif any(size.amount(VCORE) for size in sizes):  # every node of a job gives it a CPU
            asked[VCORE] = max(totals.amount(VCORE), nodes * DEVICE)
        return Resources(asked)

    def _for_count(self, row: Row, rules: Constraints, nodes: int) -> Constraints:
        """Return the rules for a job of this many nodes."""
        if row.get("REQ_NODES"):
            hosts = hosts_of(row["REQ_NODES"], "", 0)
            if len(hosts) < nodes:
                raise NotModelled("certain nodes and others")
            return on_hosts(hosts)
        if nodes > 1 and self._demands.rules.spans_partitions(row.get("PARTITION", ""), rules):
            raise NotModelled("several nodes in either of their partitions")
        return without_excluded(rules, row.get("EXC_NODES", ""))

    def _even_shares(self, asked: Resources, pods: int, rules: Constraints) -> tuple[TaskGroup, ...]:
        """Divide ``asked`` among so many pods. Whole GPUs stay whole, so some pods may get one more."""
        gpus, larger = divmod(asked.amount(self._demands.gpu) // DEVICE, pods)
        groups = []
        for name, members, gpus_of_pod in (("larger-workers", larger, gpus + 1), ("workers", pods - larger, gpus)):
            share = {resource: amount // pods for resource, amount in asked.items()}
            share[self._demands.gpu] = gpus_of_pod * DEVICE
            request = Resources({resource: amount for resource, amount in share.items() if amount})
            if members:
                groups.append(TaskGroup(name, members, request, rules))
        return tuple(groups)


def _cpus_of_whole_node(sizes: Sequence[Resources]) -> int:
    """An exclusive job gets all CPUs of its nodes."""
    cpus = {size.amount(VCORE) for size in sizes}
    if len(cpus) != 1 or not max(cpus):
        raise NeedsIdleNodes("whole nodes among nodes of unequal or unknown CPUs")
    return max(cpus)
