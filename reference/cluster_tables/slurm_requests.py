"""Turns the row of a waiting job of Slurm into pods, and says what the row leaves open.

    NODES  TRES_ALLOC                         TRES_PER_NODE
    2      cpu=32,node=2,gres/gpu=8,mem=64G   gres/gpu:4

gives two pods with 4 GPUs, 16 CPUs and 32 GiB each. `Demands` finds the *rules*, which select the nodes that suit the
job, and `PodLayouts` cuts it into pods. This module adds the ways in which Slurm may treat the job otherwise:

- The row may have a stricter reading, an `Ambiguity`. For example, ``--mem=0`` looks like a request for a fixed amount.
- Slurm may split the GPUs unevenly, or use a node with several types of GPU.
- The job may have a rule that we cannot state, such as a reservation. It is then `Unmodelled`.

``slurm_doubts`` decides later whether any of these can change the answer. The *TRES* are a job's totals, and a *GRES*
is a resource besides CPUs and memory. A `TaskGroup` is a number of equal pods. ``DEVICE`` is one whole CPU or GPU.
"""

import functools
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

from reference.cluster import ALONE, MEMORY, VCORE, Constraints, Operator, Requirement, Resources, TaskGroup
from reference.cluster.distinct_nodes import HOSTNAME
from reference.cluster.node import DEVICE
from reference.cluster_tables.node_table import NodeTable
from reference.cluster_tables.slurm_demands import Demands
from reference.cluster_tables.slurm_doubts import Ambiguity, Unmodelled
from reference.cluster_tables.slurm_fields import (
    PER_UNIT,
)
from reference.cluster_tables.slurm_pods import NeedsIdleNodes, PodLayouts
from reference.cluster_tables.slurm_row import (
    NO_ROOM,
    Row,
    check_sharing,
    gpu_types,
    gpus_of,
    shown_nodes,
    tres_of,
)
from reference.cluster_tables.slurm_rules import (
    NoSuchNode,
    NotModelled,
    with_requirement,
)
from reference.errors import series
from reference.manifests.openb import MODEL_LABEL
from reference.simulation.traces.slurm_features import FEATURES_LABEL
from reference.simulation.traces.values import count


@dataclass(frozen=True, slots=True)
class Request:
    """What a waiting job asks for."""

    groups: tuple[TaskGroup, ...]
    ambiguity: Ambiguity | None = None
    uneven: tuple[TaskGroup, ...] = ()
    """Pods that fit wherever an uneven split of its GPUs does."""
    mixed_node: str = ""
    """A node that Slurm may give it and we do not, because it mixes the job's type of GPU with others."""


class Requests:
    """Reads the rows of waiting jobs. The methods raise NoJob for a row that cannot be read."""

    def __init__(self, demands: Demands) -> None:
        self._demands = demands
        self.layouts = PodLayouts(demands)
        self._nodes_with_memory = functools.cache(functools.partial(_nodes_with_memory, demands.table))

    def waiting(self, row: Row, name: str) -> Request:
        """Return the pods of a waiting job. Raises NotModelled for a rule that we cannot state."""
        if row.get("RESERVATION"):
            raise NotModelled("a reservation")
        check_sharing(row)
        rules = self._demands.rules_of(row)
        mixed_node = self._mixed_node(row)
        if mixed_node and not self._demands.rules.sizes(rules):  # no other node suits it
            raise NotModelled(f"one of the types of GPU on {mixed_node}")
        groups, ambiguity = self.layouts.pods(row, name, rules)
        # A job keeps one ambiguity. Each of these replaces the one before it.
        with_all_memory = self._with_all_memory(row, name, rules)
        if with_all_memory:
            ambiguity = Ambiguity("--mem=0", with_all_memory)
        unknown = self._unknown_parts(row)
        if unknown:
            ambiguity = Ambiguity(f"room for its {series(unknown)}")
        return Request(
            groups=groups, ambiguity=ambiguity, uneven=self._uneven_split(row, groups), mixed_node=mixed_node
        )

    def unmodelled(self, row: Row, name: str, error: NotModelled) -> Unmodelled:
        """Return what is certain about a job for which ``waiting`` has failed: its partitions and its GPUs."""
        try:
            rules = self._demands.rules_of_partition(row)
        except NoSuchNode as lack:
            return Unmodelled(name=name, rule=str(lack), least=None)
        gpus = count(tres_of(row).get("total_gpus", "0"), "gres/gpu")
        gpus = gpus or max(gpus_of(row, column) for column in PER_UNIT)
        # Pods of one GPU each, or else one pod of one CPU, fit wherever the job does.
        piece = {}
        if gpus:
            piece = {self._demands.gpu: DEVICE}
        elif VCORE in self._demands.resources:
            piece = {VCORE: DEVICE}
        return Unmodelled(
            name=name,
            rule=str(error),
            least=None if isinstance(error, NoSuchNode) else TaskGroup("pods", gpus or 1, Resources(piece), rules),
            needs_idle_nodes=isinstance(error, NeedsIdleNodes),
            is_reserved=bool(row.get("RESERVATION")),
        )

    def _with_all_memory(self, row: Row, name: str, rules: Constraints) -> list[tuple[TaskGroup, ...]]:
        """Return the pods for each size of node, if the row may be that of --mem=0 and the size matters.

        Such a job takes all memory of any node, but its TRES show that of the first node of its partition.
        """
        node_sizes = self._demands.rules.sizes
        shown = int(tres_of(row).get("total_memory", 0)) // shown_nodes(row)
        of_partition = {size.amount(MEMORY) for size in node_sizes(self._demands.rules_of_partition(row))}
        of_suitable_nodes = {size.amount(MEMORY) for size in node_sizes(rules)}
        shows_a_whole_node = shown > 0 and shown in of_partition
        if not shows_a_whole_node or of_suitable_nodes == {shown} or row.get("REASON") == NO_ROOM:
            return []
        without_memory = {**row, "TRES_ALLOC": re.sub(r"(?<![^,])mem=[^,]*", "mem=0", row["TRES_ALLOC"])}
        groups, ambiguity = self.layouts.pods(without_memory, name, rules)
        strictest = ambiguity.strict[0] if ambiguity else groups
        return [tuple(self._filling(group, memory) for group in strictest) for memory in sorted(of_suitable_nodes)]

    def _filling(self, group: TaskGroup, memory: int) -> TaskGroup:
        """Return pods that each take all memory of a node which has this much."""
        rules = with_requirement(group.constraints, self._nodes_with_memory(memory))
        return replace(group, min_resource=Resources({**group.min_resource, MEMORY: memory}), constraints=rules)

    def _uneven_split(self, row: Row, groups: Sequence[TaskGroup]) -> tuple[TaskGroup, ...]:
        """Return pods that fit wherever an uneven split of the job's GPUs does, or none if there can be no such split.

        Slurm may split ``-N 2 --gpus=8`` as 7 and 1. Some node has at least the even share of 4, so the result is one
        pod of 4 GPUs, and 4 pods of one GPU.
        """
        asks_for_a_total = gpus_of(row, "TRES_PER_JOB") and not gpus_of(row, "TRES_PER_TASK")
        if not asks_for_a_total or row.get("EXCLUSIVE") == "NODE":
            return ()
        gpu = self._demands.gpu
        largest = groups[0]
        most_nodes = sum(group.min_member for group in groups)
        gpus = sum(group.min_member * group.min_resource.amount(gpu) for group in groups)
        if not 1 < most_nodes < gpus // DEVICE:  # with one node, or one GPU for each, there is only one split
            return ()
        free = [room for room in self._demands.free_amounts(largest.constraints, gpu)[:most_nodes] if room > 0]
        if len(free) < shown_nodes(row) or sum(free) < gpus:  # even the emptiest nodes have no room for it
            return ()
        # A thousandth of a CPU keeps these pods off the nodes that have none free.
        single = Resources({gpu: DEVICE, VCORE: min(largest.min_resource.amount(VCORE), 1)})
        others = (gpus - largest.min_resource[gpu]) // DEVICE
        return replace(largest, min_member=1, neighbours=ALONE), TaskGroup("gpus", others, single, largest.constraints)

    def _mixed_node(self, row: Row) -> str:
        """Return a node that would suit the job, but has other types of GPU besides the job's, or else ""."""
        types = gpu_types(row)
        if not types:
            return ""
        of_any_type = self._demands.rules.find(row.get("PARTITION", ""), row.get("FEATURES", ""))
        for node in self._demands.rules.kinds:  # one of each kind of node
            types_of_node = set(node.labels.get(MODEL_LABEL, "").split(","))
            if types < types_of_node and not node.why_not_selected(of_any_type):
                return node.name
        return ""

    def _unknown_parts(self, row: Row) -> list[str]:
        """Return the parts of the request that the row or the nodes do not state."""
        demands = self._demands
        unknown = demands.unknown_gres(row)
        if demands.table.slurm.command:  # nodes from another source need not have Slurm's labels
            asked = {FEATURES_LABEL: row.get("FEATURES"), MODEL_LABEL: min(gpu_types(row), default="")}
            unknown += (f"{key} {value}" for key, value in asked.items() if value and key not in demands.rules.labels)
        if not tres_of(row):
            if VCORE in demands.resources and not row.get("CPUS"):
                unknown.append("CPUs")
            if MEMORY in demands.resources:
                unknown.append("memory")
        return unknown


def _nodes_with_memory(table: NodeTable, memory: int) -> Requirement:
    names = (node.name for node in table.nodes if node.capacity.amount(MEMORY) == memory)
    return Requirement(HOSTNAME, Operator.IN, tuple(names))
