"""Turns a row of Slurm's queue into task groups: what the job asks for, and on which nodes.

    NODES  TRES_ALLOC                         TRES_PER_NODE
    2      cpu=32,node=2,gres/gpu=8,mem=64G   gres/gpu:4

gives two pods with 4 GPUs, 16 CPUs and 32 GiB each. The TRES are a job's totals, and a GRES is a resource of a node
besides CPUs and memory. ``slurm_rules`` finds the nodes that suit the job.

A job has a pod on each of its nodes, which are distinct. While it waits, its count of nodes is only a minimum:
``--gpus=8`` shows one node, and may start on two. Such a job gets a pod for each task or GPU, on any nodes. The row of
``-N 1 --gpus=8`` is the same, so we keep the count if Slurm has found no room. Otherwise that is an ``Ambiguity``.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import ALONE, MEMORY, VCORE, Constraints, Operator, Requirement, Resources, TaskGroup
from reference.cluster.distinct_nodes import HOSTNAME, on_distinct_nodes
from reference.cluster.node import DEVICE
from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.node_table import NodeTable
from reference.cluster_tables.slurm_doubts import Ambiguity, Unmodelled
from reference.cluster_tables.slurm_fields import (
    FEATURES_LABEL,
    GPU_SHARES,
    GRES_PREFIX,
    PER_UNIT,
    gpus_in,
    gres_of,
)
from reference.cluster_tables.slurm_gres import gres_of_job, other_gres, requested_gres, uncounted_gres
from reference.cluster_tables.slurm_rules import (
    NodeRules,
    NoSuchNode,
    NotModelled,
    on_hosts,
    with_requirement,
    without_excluded,
)
from reference.errors import InputError, series
from reference.framework.fragmentation import gpu_resource
from reference.manifests.openb import GPU, MODEL_LABEL
from reference.parsing import tables
from reference.simulation.traces.slurm import tres_fields
from reference.simulation.traces.values import NoJob, count

Row = Mapping[str, str]
"""The cells of a job under the names of squeue. An empty one is the empty string."""
NO_ROOM: Final = "Resources"
"""The reason of a job that Slurm has tried to place."""
_OWNERS: Final = frozenset({"USER", "MCS", "TOPO"})
"""Such a job shares nodes only with certain others."""


class NeedsIdleNodes(NotModelled):
    """The job takes whole nodes."""


@dataclass(frozen=True, slots=True)
class Request:
    """What a waiting job asks for."""

    groups: tuple[TaskGroup, ...]
    ambiguity: Ambiguity | None = None
    uneven: tuple[TaskGroup, ...] = ()
    """Pods that fit wherever an uneven split of its GPUs does."""
    mixed_node: str = ""
    """A node that Slurm may give it and we do not, because it mixes the job's type of GPU with others."""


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
        return self.row.get("EXCLUSIVE") == "NODE" or bool(_gpus_of(self.row, "TRES_PER_NODE")) or self.is_component


class Requests:
    """``tres_has_gpus`` says whether a job whose TRES have no GPUs really has none. The methods raise NoJob."""

    def __init__(self, table: NodeTable, *, tres_has_gpus: bool) -> None:
        self._tres_has_gpus = tres_has_gpus
        self._are_slurms_nodes = bool(table.slurm.command)
        self._gpu = gpu_resource(table.nodes) or GPU
        self._nodes = {node.name: node for node in table.nodes}
        self._resources = {name for node in table.nodes for name in node.capacity}
        self.rules = NodeRules(table.nodes)
        self._free = functools.cache(functools.partial(_free_amounts, table))
        self._on_memory = functools.cache(functools.partial(_nodes_with_memory, table))
        self.pinned: dict[str, str] = {}
        """The running jobs that cannot move, each with the rule that we cannot state."""
        self.kept_counts: list[str] = []
        """The waiting jobs that keep their count of nodes, although their rows allow more."""

    def running(self, row: Row, name: str, hosts: Sequence[str]) -> TaskGroup:
        """Return one pod with the totals of the job. Its rules matter only if it moves."""
        if len(set(hosts)) != len(hosts) or row.get("NODES", "") not in ("", str(len(hosts))):
            raise NoJob("the list of nodes is cut off", row["NODELIST"])
        capacities = {self._nodes[host].capacity for host in hosts if host in self._nodes}
        asked = self._totals(row, len(hosts), has_gpus=any(size.amount(self._gpu) for size in capacities))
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
        self._check_sharing(row)
        if unknown := self._unknown_gres(row):
            raise NotModelled(series(unknown))
        # Slurm adds the type of its GPUs to the TRES of a running job. Only the other columns show what it asked for.
        shows_request = all(column in row for column in PER_UNIT)
        asked = {**row, "TRES_ALLOC": ""} if shows_request else row
        try:
            rules = without_excluded(self._rules_of(asked), row.get("EXC_NODES", ""))
        except InputError:
            raise NotModelled("excluded nodes that cannot be read") from None
        for host in hosts:
            if host in self._nodes and self._nodes[host].why_not_selected(rules) is not None:
                raise NotModelled(f"a partition, feature or type of GPU that is not plainly that of {host}")
        return rules

    def holds_whole_nodes(self, row: Row, hosts: Sequence[str]) -> bool:
        """Return whether a running job has all CPUs of its nodes."""
        cpus = sum(self._nodes[host].capacity.amount(VCORE) for host in hosts if host in self._nodes)
        return count(self._tres(row).get("total_cpus") or row.get("CPUS") or "0", "CPUS") * DEVICE >= cpus

    def waiting(self, row: Row, name: str) -> Request:
        """Return the pods of a waiting job. Raises NotModelled too."""
        if row.get("RESERVATION"):
            raise NotModelled("a reservation")
        self._check_sharing(row)
        rules = self._rules_of(row)
        mixed_node = self._mixed_node(row)
        if mixed_node and not self.rules.sizes(rules):
            raise NotModelled(f"one of the types of GPU on {mixed_node}")
        groups, ambiguity = self._pods(row, name, rules)
        if with_all_memory := self._with_all_memory(row, name, rules):
            ambiguity = Ambiguity("--mem=0", with_all_memory)
        if unknown := self._unknown_parts(row):
            ambiguity = Ambiguity(f"room for its {series(unknown)}")
        return Request(groups, ambiguity, self._uneven_split(row, groups), mixed_node)

    def unmodelled(self, row: Row, name: str, error: NotModelled) -> Unmodelled:
        """Return what is certain about a job for which ``waiting`` has failed: its partitions and its GPUs."""
        try:
            rules = self._rules_of_partition(row)
        except NoSuchNode as lack:
            return Unmodelled(name=name, rule=str(lack), least=None)
        gpus = count(self._tres(row).get("total_gpus", "0"), "gres/gpu")
        gpus = gpus or max(_gpus_of(row, column) for column in PER_UNIT)
        piece = {}
        if gpus:
            piece = {self._gpu: DEVICE}
        elif VCORE in self._resources:
            piece = {VCORE: DEVICE}
        return Unmodelled(
            name=name,
            rule=str(error),
            least=None if isinstance(error, NoSuchNode) else TaskGroup("pods", gpus or 1, Resources(piece), rules),
            needs_idle_nodes=isinstance(error, NeedsIdleNodes),
            is_reserved=bool(row.get("RESERVATION")),
        )

    def _pods(self, row: Row, name: str, rules: Constraints) -> tuple[tuple[TaskGroup, ...], Ambiguity | None]:
        """Return the pods of a waiting job, and the stricter reading of its row if there is one.

        Usually there is one pod for each node in the row. The job may also need more nodes, or be free to take more.
        """
        job = self._measured(row, name, rules)
        most_pods = job.needed_nodes if job.has_fixed_share else self._most_pods(row, job.totals, job.shown_nodes)
        if job.needed_nodes > job.shown_nodes:
            if job.has_fixed_share:
                groups = self._pod_per_node(job, job.needed_nodes)
            else:
                groups = self._groups(job.totals, most_pods, job.rules)
            return groups, self._needs_of_each_node(job, most_pods)
        if most_pods > job.needed_nodes and self._may_span_more(job):
            if row.get("REASON") != NO_ROOM and not job.is_confined:
                on_any_nodes = self._groups(job.totals, most_pods, job.rules)
                return on_any_nodes, Ambiguity("a limit by -N", [self._pod_per_node(job, job.needed_nodes)])
            self.kept_counts.append(name)
        return self._pod_per_node(job, job.needed_nodes), None

    def _measured(self, row: Row, name: str, rules: Constraints) -> _WaitingJob:
        sizes = self.rules.sizes(rules)
        shown_nodes = self._least_nodes(row)
        totals = self._totals(row, shown_nodes, has_gpus=any(size.amount(self._gpu) for size in sizes))
        if self._gpu in totals:
            sizes = [size for size in sizes if size.amount(self._gpu)]
        offered = [resource for resource in totals if any(size.amount(resource) for size in sizes)]
        largest = {resource: max(size.amount(resource) for size in sizes) for resource in offered}
        nodes_by_resource = [-(-totals[resource] // most) for resource, most in largest.items()]  # rounded up
        needed_nodes = max([shown_nodes, *nodes_by_resource])
        is_confined = bool(row.get("REQ_NODES")) or self.rules.spans_partitions(row.get("PARTITION", ""), rules)
        return _WaitingJob(
            row=row,
            name=name,
            rules=self._for_count(row, rules, needed_nodes),
            totals=totals,
            shown_nodes=shown_nodes,
            needed_nodes=needed_nodes,
            node_sizes=sizes,
            largest=largest,
            is_confined=is_confined,
        )

    def _pod_per_node(self, job: _WaitingJob, nodes: int, *, memory_per_node: int = 0) -> tuple[TaskGroup, ...]:
        """Return even shares of the job for this many distinct nodes."""
        asked = self._on_nodes(job.row, job.totals, nodes, job.node_sizes)
        if memory_per_node:
            asked = Resources({**asked, MEMORY: memory_per_node * nodes})
        groups = self._groups(asked, nodes, job.rules)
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
        is_slight = not has_gres and memory <= min(self._free(job.rules, MEMORY), default=0)
        hidden = "all its memory and GRES" if has_gres else "all its memory"
        return Ambiguity(f"a need for {hidden} on each node", strict, is_slight=is_slight)

    def _least_nodes(self, row: Row) -> int:
        return count(self._tres(row).get("members") or row.get("NODES", ""), "NODES", 1)

    def _with_all_memory(self, row: Row, name: str, rules: Constraints) -> list[tuple[TaskGroup, ...]]:
        """Return the pods for each size of node, if the row may be that of --mem=0 and the size matters.

        Such a job takes all memory of any node, but its TRES show that of the first node of its partition.
        """
        shown = int(self._tres(row).get("total_memory", 0)) // self._least_nodes(row)
        of_partition = {size.amount(MEMORY) for size in self.rules.sizes(self._rules_of_partition(row))}
        allowed = {size.amount(MEMORY) for size in self.rules.sizes(rules)}
        if not shown or shown not in of_partition or allowed == {shown} or row.get("REASON") == NO_ROOM:
            return []
        without_memory = {**row, "TRES_ALLOC": re.sub(r"(?<![^,])mem=[^,]*", "mem=0", row["TRES_ALLOC"])}
        groups, ambiguity = self._pods(without_memory, name, rules)
        groups = ambiguity.strict[0] if ambiguity else groups
        return [tuple(self._filling(group, memory) for group in groups) for memory in sorted(allowed)]

    def _filling(self, group: TaskGroup, memory: int) -> TaskGroup:
        """Return pods that each take all memory of a node which has this much."""
        rules = with_requirement(group.constraints, self._on_memory(memory))
        return replace(group, min_resource=Resources({**group.min_resource, MEMORY: memory}), constraints=rules)

    def _uneven_split(self, row: Row, groups: Sequence[TaskGroup]) -> tuple[TaskGroup, ...]:
        """Slurm splits the GPUs of --gpus in any way, so only one node must have an even share."""
        if not _gpus_of(row, "TRES_PER_JOB") or _gpus_of(row, "TRES_PER_TASK") or row.get("EXCLUSIVE") == "NODE":
            return ()
        largest, most_nodes = groups[0], sum(group.min_member for group in groups)
        gpus = sum(group.min_member * group.min_resource.amount(self._gpu) for group in groups)
        free = [room for room in self._free(largest.constraints, self._gpu)[:most_nodes] if room > 0]
        if not 1 < most_nodes < gpus // DEVICE or len(free) < self._least_nodes(row) or sum(free) < gpus:
            return ()
        # A trace of a CPU keeps these pods off the nodes that have none free.
        single = Resources({self._gpu: DEVICE, VCORE: min(largest.min_resource.amount(VCORE), 1)})
        others = (gpus - largest.min_resource[self._gpu]) // DEVICE
        return replace(largest, min_member=1, neighbours=ALONE), TaskGroup("gpus", others, single, largest.constraints)

    def _most_pods(self, row: Row, totals: Resources, shown: int) -> int:
        """Return the most pods of a job: one for each task, GPU or CPU.

        A job has no more nodes than tasks. Without -n, Slurm shows a task for each node of its TRES.
        """
        units = (totals.amount(self._gpu) or totals.amount(VCORE)) // DEVICE
        if per_task := _gpus_of(row, "TRES_PER_TASK"):
            return max(units // per_task, 1)
        tasks = _tasks_of(row)
        return max(min(units, tasks) if tasks > shown else units, 1)

    def _may_span_more(self, job: _WaitingJob) -> bool:
        """Return whether the count of nodes in the row may be Slurm's estimate, and not a limit by -N.

        Without -N, Slurm shows the nodes that the job's CPUs need. A higher count is therefore the user's.
        """
        cpus_of_node = job.largest.get(VCORE, 0)
        estimate = -(-job.totals.amount(VCORE) // cpus_of_node) if cpus_of_node else 1
        if self._gpu in job.totals:
            is_divisible = bool(_gpus_of(job.row, "TRES_PER_JOB") or _gpus_of(job.row, "TRES_PER_TASK"))
        else:
            is_divisible = _tasks_of(job.row) > job.shown_nodes
        return is_divisible and job.shown_nodes <= max(estimate, 1)

    def _mixed_node(self, row: Row) -> str:
        if types := self._types_of(row):
            of_any_type = self.rules.find(row.get("PARTITION", ""), row.get("FEATURES", ""))
            for node in self.rules.kinds:
                if types < set(node.labels.get(MODEL_LABEL, "").split(",")) and not node.why_not_selected(of_any_type):
                    return node.name
        return ""

    def _unknown_parts(self, row: Row) -> list[str]:
        """Return what the row or the nodes do not state. Nodes that are not Slurm's need not have its labels."""
        unknown = self._unknown_gres(row)
        if self._are_slurms_nodes:
            asked = {FEATURES_LABEL: row.get("FEATURES"), MODEL_LABEL: min(self._types_of(row), default="")}
            unknown += (f"{key} {value}" for key, value in asked.items() if value and key not in self.rules.labels)
        if not self._tres(row):
            if VCORE in self._resources and not row.get("CPUS"):
                unknown.append("CPUs")
            if MEMORY in self._resources:
                unknown.append("memory")
        return unknown

    def _unknown_gres(self, row: Row) -> list[str]:
        """The TRES have only totals, which say nothing about a GRES that is not consumed."""
        stated = self.rules.labels | self._resources if requested_gres(row, 1, 1) else self._resources
        return [*sorted(gres_of_job(row, 1, 1).keys() - stated), *uncounted_gres(row)]

    def _on_nodes(self, row: Row, totals: Resources, nodes: int, sizes: Sequence[Resources]) -> Resources:
        """Return the totals of the job once it has this many nodes, which have one of the ``sizes``."""
        asked = dict(totals)
        if per_node := _gpus_of(row, "TRES_PER_NODE"):
            asked[self._gpu] = per_node * nodes * DEVICE
        of_nodes = other_gres(row.get("TRES_PER_NODE", ""))
        asked |= {name: amount * nodes for name, amount in of_nodes.items() if name in totals}
        if row.get("EXCLUSIVE") == "NODE":
            asked[VCORE] = _cpus_of_whole_node(sizes) * nodes
        elif any(size.amount(VCORE) for size in sizes):  # every node of a job gives it a CPU
            asked[VCORE] = max(totals.amount(VCORE), nodes * DEVICE)
        return Resources(asked)

    def _check_sharing(self, row: Row) -> None:
        if owner := exclusive_to(row):
            raise NotModelled(f"nodes with --exclusive={owner}")
        names = {name for column in PER_UNIT for name, _ in gres_of(row.get(column, ""))}
        if shares := {*names, *re.findall(r"gres/(\w+)", row.get("TRES_ALLOC", ""))}.intersection(GPU_SHARES):
            raise NotModelled(f"GPUs as {min(shares)}")

    def _for_count(self, row: Row, rules: Constraints, nodes: int) -> Constraints:
        """Return the rules for a job of this many nodes."""
        if row.get("REQ_NODES"):
            hosts = hosts_of(row["REQ_NODES"], "", 0)
            if len(hosts) < nodes:
                raise NotModelled("certain nodes and others")
            return on_hosts(hosts)
        if nodes > 1 and self.rules.spans_partitions(row.get("PARTITION", ""), rules):
            raise NotModelled("several nodes in either of their partitions")
        return without_excluded(rules, row.get("EXC_NODES", ""))

    def _groups(self, asked: Resources, pods: int, rules: Constraints) -> tuple[TaskGroup, ...]:
        """Whole GPUs stay whole, so some pods may get one more."""
        gpus, larger = divmod(asked.amount(self._gpu) // DEVICE, pods)
        groups = []
        for name, members, gpus_of_pod in (("larger-workers", larger, gpus + 1), ("workers", pods - larger, gpus)):
            share = {resource: amount // pods for resource, amount in asked.items()}
            share[self._gpu] = gpus_of_pod * DEVICE
            request = Resources({resource: amount for resource, amount in share.items() if amount})
            if members:
                groups.append(TaskGroup(name, members, request, rules))
        return tuple(groups)

    def _tres(self, row: Row) -> Mapping[str, str]:
        text = row.get("TRES_ALLOC", "")
        if not text:
            return {}
        fields = tres_fields(text, "TRES_ALLOC")
        if "members" not in fields:
            raise NoJob("TRES_ALLOC is cut off", text)
        return fields

    def _totals(self, row: Row, nodes: int, *, has_gpus: bool) -> Resources:
        tres = self._tres(row)
        per_node, per_job, per_task = (_gpus_of(row, column) for column in PER_UNIT)
        tasks = count(row.get("TASKS", ""), "TASKS", 1) if per_task and not (tres and self._tres_has_gpus) else 0
        gpus = count(tres.get("total_gpus", "0"), "gres/gpu") or per_job or max(per_node * nodes, per_task * tasks)
        is_known = gpus or (tres and self._tres_has_gpus) or all(column in row for column in PER_UNIT)
        if has_gpus and not is_known:
            raise NoJob(
                "the job's GPUs are not shown, because Slurm's TRES need not count them"
                if tres
                else "the job's GPUs are not shown"
            )
        cpus = count(tres.get("total_cpus") or row.get("CPUS") or "0", "CPUS")
        if not (cpus or gpus):
            raise NoJob("the job's request is not shown")
        amounts = {self._gpu: gpus * DEVICE, VCORE: cpus * DEVICE, MEMORY: int(tres.get("total_memory", 0))}
        amounts |= {
            name: amount for name, amount in gres_of_job(row, nodes, _tasks_of(row)).items() if name in self._resources
        }
        return Resources({name: amount for name, amount in amounts.items() if amount})

    def _types_of(self, row: Row) -> frozenset[str]:
        types = {kind for column in PER_UNIT for name, kind in gres_of(row.get(column, "")) if name == "gpu"}
        types.update(self._tres(row).get("gpu_model", "").split("|"))
        return frozenset(types - {""})

    def _rules_of_partition(self, row: Row) -> Constraints:
        return self.rules.find(row.get("PARTITION", ""))

    def _rules_of(self, row: Row) -> Constraints:
        # Each node has at least one task.
        of_each_node = other_gres(row.get("TRES_PER_NODE", "")) | other_gres(row.get("TRES_PER_TASK", ""))
        gres = frozenset(
            (name, of_each_node[name] or 1) for name in gres_of_job(row, 1, 1) if name in self.rules.labels
        )
        return self.rules.find(row.get("PARTITION", ""), row.get("FEATURES", ""), self._types_of(row), gres)


def exclusive_to(row: Row) -> str:
    """Return ``user`` for a job with ``--exclusive=user``, and so on, or else the empty string."""
    return min(_OWNERS.intersection([row.get("OVER_SUBSCRIBE"), row.get("EXCLUSIVE")]), default="").lower()


def _free_amounts(table: NodeTable, rules: Constraints, resource: str) -> list[int]:
    """Return what each node that the rules allow has free by its own figures, the most first."""
    nodes = (node for node in table.nodes if node.schedulable and node.why_not_selected(rules) is None)
    used = {name: use.used.get(resource, 0) for name, use in table.use.items()}
    return sorted((node.capacity.amount(resource) - used.get(node.name, 0) for node in nodes), reverse=True)


def _nodes_with_memory(table: NodeTable, memory: int) -> Requirement:
    names = (node.name for node in table.nodes if node.capacity.amount(MEMORY) == memory)
    return Requirement(HOSTNAME, Operator.IN, tuple(names))


def _gpus_of(row: Row, column: str) -> int:
    return gpus_in(gres_of(row.get(column, "")))


def _tasks_of(row: Row) -> int:
    return tables.whole_number(row.get("TASKS", "")) or 1


def _cpus_of_whole_node(sizes: Sequence[Resources]) -> int:
    """An exclusive job gets all CPUs of its nodes."""
    cpus = {size.amount(VCORE) for size in sizes}
    if len(cpus) != 1 or not max(cpus):
        raise NeedsIdleNodes("whole nodes among nodes of unequal or unknown CPUs")
    return max(cpus)
