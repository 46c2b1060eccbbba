"""Turns a row of Slurm's queue into task groups: what the job asks for, and on which nodes.

A job has a pod on each of its nodes, which are distinct. While it waits, its count of nodes is only a minimum:
``--gpus=8`` shows one node, and may start on two. Such a job gets a pod for each task or GPU, on any nodes. The row of
``-N 1 --gpus=8`` is the same, so we keep the count if Slurm has found no room, and say what we have assumed.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Callable, Mapping, Sequence, Set
from dataclasses import replace
from typing import Final

from reference.cluster import ALONE, MEMORY, VCORE, Constraints, Node, Operator, Requirement, Resources, TaskGroup
from reference.cluster.distinct_nodes import HOSTNAME, on_distinct_nodes
from reference.cluster.node import DEVICE
from reference.cluster_tables.hostlists import hosts_of
from reference.cluster_tables.slurm_fields import (
    FEATURES_LABEL,
    GPU_SHARES,
    PARTITION_LABEL,
    gpus_in,
    gres_of,
    is_empty,
)
from reference.errors import InputError
from reference.framework.fragmentation import gpu_resource
from reference.manifests.openb import GPU, MODEL_LABEL
from reference.parsing import tables
from reference.simulation.traces.slurm import tres_fields
from reference.simulation.traces.values import NoJob, count

Row = Mapping[str, str]
"""The cells of a job under the names of squeue. An empty one is the empty string."""
NO_ROOM: Final = "Resources"
"""The reason of a job that Slurm has tried to place."""
_PER_UNIT: Final = ("TRES_PER_NODE", "TRES_PER_JOB", "TRES_PER_TASK")
_OWNERS: Final = frozenset({"USER", "MCS", "TOPO"})
"""Such a job shares nodes only with certain others."""


class NotModelled(Exception):
    """The job has a rule that we cannot state. The text says which."""


class Requests:
    """``tres_has_gpus`` says whether a job whose TRES have no GPUs really has none. The methods raise NoJob."""

    def __init__(self, nodes: Sequence[Node], *, tres_has_gpus: bool, unread: Set[str] = frozenset()) -> None:
        self._tres_has_gpus = tres_has_gpus
        self._gpu = gpu_resource(nodes) or GPU
        self._nodes = {node.name: node for node in nodes}
        kinds = {
            (node.capacity, *map(node.labels.get, (PARTITION_LABEL, FEATURES_LABEL, MODEL_LABEL))): node
            for node in nodes
        }
        self._kinds = list(kinds.values())
        self._unread = [node for node in nodes if node.name in unread]
        self._sizes = functools.cache(self._find_sizes)
        self._rules = functools.cache(self._find_rules)
        self.ignored: set[str] = set()
        """What jobs ask for, and the nodes do not state."""
        self.pinned: dict[str, str] = {}
        """The running jobs that cannot move, each with the rule that we cannot state."""
        self.open_counts: list[str] = []
        """The waiting jobs that we let span any number of nodes."""
        self.kept_counts: list[str] = []
        """Those that we do not, although their rows allow it."""
        self.withheld_nodes: dict[str, str] = {}
        """For a waiting job, a node that Slurm may give it and we do not."""

    def running(self, row: Row, name: str, hosts: Sequence[str]) -> TaskGroup:
        """Return one pod with the totals of the job. Its rules matter only if it moves."""
        if len(set(hosts)) != len(hosts) or row.get("NODES", "") not in ("", str(len(hosts))):
            raise NoJob("the list of nodes is cut off", row["NODELIST"])
        capacities = {self._nodes[host].capacity for host in hosts if host in self._nodes}
        asked = self._totals(row, len(hosts), has_gpus=any(own.amount(self._gpu) for own in capacities))
        try:
            rules = self._rules_if_moved(row, hosts)
        except NotModelled as error:
            rules, self.pinned[name] = _on_hosts(hosts), str(error)
        return TaskGroup("workers", 1, asked, rules, neighbours=on_distinct_nodes(name) if hosts[1:] else ALONE)

    def _rules_if_moved(self, row: Row, hosts: Sequence[str]) -> Constraints:
        refuses_requeue = "0" in (row.get("BATCH_FLAG"), row.get("REQUEUE"))  # salloc, srun or --no-requeue
        if row.get("REQ_NODES") or refuses_requeue:
            return _on_hosts(hosts)
        if "+" in row["JOBID"] or row.get("HET_JOB_ID"):  # Slurm requeues all components, or none
            raise NotModelled("a part of a heterogeneous job")
        self._refuse_shares(row)
        # Slurm adds the type of its GPUs to the TRES of a running job. Only the other columns show what it asked for.
        shows_request = all(column in row for column in _PER_UNIT)
        asked = {**row, "TRES_ALLOC": ""} if shows_request else row
        try:
            rules = _without_excluded(self._rules_of(asked), row)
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

    def waiting(self, row: Row, name: str) -> tuple[TaskGroup, ...]:
        """Return the pods of a waiting job: an even share on each of its nodes, unless their count is open.

        Raises NotModelled too.
        """
        self._check(row)
        rules = self._rules_of(row)
        sizes = self._sizes(rules)
        if withheld := self._withheld_node(row, rules):
            if not sizes:
                raise NotModelled(f"one of the types of GPU on {withheld}")
            self.withheld_nodes[name] = withheld
        shown = count(self._tres(row).get("members") or row.get("NODES", ""), "NODES", 1)
        totals = self._totals(row, shown, has_gpus=any(size.amount(self._gpu) for size in sizes))
        sizes = [size for size in sizes if size.amount(self._gpu) or self._gpu not in totals]
        largest = {key: most for key in totals if (most := max((size.amount(key) for size in sizes), default=0))}
        nodes = max([shown, *(-(-totals[key] // most) for key, most in largest.items())])
        is_confined = bool(row.get("REQ_NODES")) or self._spans_partitions(row.get("PARTITION", ""), rules)
        rules = self._for_count(row, rules, nodes)
        asked = self._on_nodes(row, totals, nodes, sizes)
        # No two components of a heterogeneous job start on one node. That rule needs one pod for each node.
        gang, is_component = name.partition("+")[0], "+" in name
        if not (row.get("EXCLUSIVE") == "NODE" or _gpus_of(row, "TRES_PER_NODE")):  # those fix the share of a node
            pieces = self._pieces(row, totals, nodes)
            if nodes > shown and not is_component:
                return self._groups(totals, pieces, rules)
            if pieces > nodes and self._may_span_more(row, totals, shown, largest.get(VCORE, 0)):
                if row.get("REASON") == NO_ROOM or is_confined or is_component:
                    self.kept_counts.append(name)
                else:
                    self.open_counts.append(name)
                    return self._groups(totals, pieces, rules)
        groups = self._groups(asked, nodes, rules)
        smallest = groups[-1].min_resource
        are_apart = nodes == 1 or any(2 * smallest.amount(key) > most for key, most in largest.items())
        if are_apart and not is_component:
            return groups  # the rule slows the solver down, and these pods cannot share a node anyway
        return tuple(replace(group, neighbours=on_distinct_nodes(gang)) for group in groups)

    def _pieces(self, row: Row, totals: Resources, nodes: int) -> int:
        """Return the most pods of a job that needs at least this many ``nodes``: one for each task, GPU or CPU."""
        units = (totals.amount(self._gpu) or totals.amount(VCORE)) // DEVICE
        if per_task := _gpus_of(row, "TRES_PER_TASK"):
            return max(units // per_task, 1)
        tasks = _tasks_of(row)
        return max(min(units, tasks) if tasks > nodes else units, 1)

    def _may_span_more(self, row: Row, totals: Resources, shown: int, cpus_of_node: int) -> bool:
        """Without -N, Slurm shows the nodes that the job's CPUs need. A higher count is therefore the user's."""
        estimate = -(-totals.amount(VCORE) // cpus_of_node) if cpus_of_node else 1
        if self._gpu in totals:
            is_divisible = _gpus_of(row, "TRES_PER_JOB") or _gpus_of(row, "TRES_PER_TASK")
            return bool(is_divisible) and shown <= max(estimate, 1)
        return _tasks_of(row) > shown and shown <= max(estimate, 1)

    def _withheld_node(self, row: Row, rules: Constraints) -> str:
        """Return a node that suits the job, but that we cannot read or that mixes its type of GPU with others."""
        for node in self._unread:
            if node.why_not_selected(rules) is None:
                return node.name
        if types := self._types_of(row):
            of_any_type = self._rules(row.get("PARTITION", ""), row.get("FEATURES", ""), frozenset())
            for node in self._kinds:
                if types < set(node.labels.get(MODEL_LABEL, "").split(",")) and not node.why_not_selected(of_any_type):
                    return node.name
        return ""

    def _on_nodes(self, row: Row, totals: Resources, nodes: int, sizes: Sequence[Resources]) -> Resources:
        """Return the totals of the job once it has this many nodes, which have one of the ``sizes``."""
        asked = dict(totals)
        if per_node := _gpus_of(row, "TRES_PER_NODE"):
            asked[self._gpu] = per_node * nodes * DEVICE
        if row.get("EXCLUSIVE") == "NODE":
            asked[VCORE] = _cpus_of_whole_node(sizes) * nodes
        elif any(size.amount(VCORE) for size in sizes):  # every node of a job gives it a CPU
            asked[VCORE] = max(totals.amount(VCORE), nodes * DEVICE)
        return Resources(asked)

    def _check(self, row: Row) -> None:
        if row.get("RESERVATION"):
            raise NotModelled("a reservation")
        if owners := _OWNERS.intersection([row.get("OVER_SUBSCRIBE"), row.get("EXCLUSIVE")]):
            raise NotModelled(f"nodes with --exclusive={min(owners).lower()}")
        self._refuse_shares(row)
        self.ignored.update(self._other_gres(row))

    def _refuse_shares(self, row: Row) -> None:
        if shares := self._other_gres(row).intersection(GPU_SHARES):
            raise NotModelled(f"GPUs as {min(shares)}")

    def _for_count(self, row: Row, rules: Constraints, nodes: int) -> Constraints:
        """Return the rules for a job of this many nodes."""
        if row.get("REQ_NODES"):
            if len(hosts := hosts_of(row["REQ_NODES"], "", 0)) < nodes:
                raise NotModelled("certain nodes and others")
            return _on_hosts(hosts)
        if nodes > 1 and self._spans_partitions(row.get("PARTITION", ""), rules):
            raise NotModelled("several nodes in either of their partitions")
        return _without_excluded(rules, row)

    def _spans_partitions(self, partitions: str, rules: Constraints) -> bool:
        """A job runs within one of its partitions, which ``rules`` ensure only if one has all nodes that they allow."""
        if "," not in partitions:
            return False
        labels = (node.labels.get(PARTITION_LABEL) for node in self._kinds if node.why_not_selected(rules) is None)
        return not set(partitions.split(",")).intersection(*(label.split(",") for label in labels if label))

    def _groups(self, asked: Resources, pods: int, rules: Constraints) -> tuple[TaskGroup, ...]:
        """Whole GPUs stay whole, so some pods may get one more."""
        gpus, larger = divmod(asked.amount(self._gpu) // DEVICE, pods)
        groups = []
        for name, members, own in (("larger-workers", larger, gpus + 1), ("workers", pods - larger, gpus)):
            request = {**{key: amount // pods for key, amount in asked.items()}, self._gpu: own * DEVICE}
            if members:
                groups.append(TaskGroup(name, members, Resources({k: a for k, a in request.items() if a}), rules))
        return tuple(groups)

    def _tres(self, row: Row) -> Mapping[str, str]:
        if not (text := row.get("TRES_ALLOC", "")):
            return {}
        if "members" not in (fields := tres_fields(text, "TRES_ALLOC")):
            raise NoJob("TRES_ALLOC is cut off", text)
        return fields

    def _totals(self, row: Row, nodes: int, *, has_gpus: bool) -> Resources:
        tres = self._tres(row)
        per_node, per_job, per_task = (_gpus_of(row, column) for column in _PER_UNIT)
        tasks = count(row.get("TASKS", ""), "TASKS", 1) if per_task and not (tres and self._tres_has_gpus) else 0
        gpus = count(tres.get("total_gpus", "0"), "gres/gpu") or per_job or max(per_node * nodes, per_task * tasks)
        is_known = gpus or (tres and self._tres_has_gpus) or all(column in row for column in _PER_UNIT)
        if has_gpus and not is_known:
            raise NoJob(
                "the job's GPUs are not shown, because Slurm's TRES need not count them"
                if tres
                else "the job's GPUs are not shown"
            )
        cpus = count(tres.get("total_cpus") or row.get("CPUS") or "0", "CPUS")
        if not (cpus or gpus):
            raise NoJob("the job's request is not shown")
        if not tres:
            self.ignored.update(["memory"] if cpus else ["CPUs", "memory"])
        amounts = {self._gpu: gpus * DEVICE, VCORE: cpus * DEVICE, MEMORY: int(tres.get("total_memory", 0))}
        return Resources({name: amount for name, amount in amounts.items() if amount})

    def _other_gres(self, row: Row) -> set[str]:
        names = {name for column in _PER_UNIT for name, _ in gres_of(row.get(column, ""))}
        return {*names, *re.findall(r"gres/(\w+)", row.get("TRES_ALLOC", ""))} - {"gpu", "cpu", "gpumem", "gpuutil"}

    def _types_of(self, row: Row) -> frozenset[str]:
        types = {kind for column in _PER_UNIT for name, kind in gres_of(row.get(column, "")) if name == "gpu"}
        types.update(self._tres(row).get("gpu_model", "").split("|"))
        return frozenset(types - {""})

    def _rules_of(self, row: Row) -> Constraints:
        return self._rules(row.get("PARTITION", ""), row.get("FEATURES", ""), self._types_of(row))

    def _find_rules(self, partitions: str, features: str, types: frozenset[str]) -> Constraints:
        if re.search(r"[\[\]()*]", features) or ("|" in features and re.search("[&,]", features)):
            raise NotModelled(f"the features {features}")
        if len(types) > 1:
            raise NotModelled("several types of GPUs")
        wanted = set(re.split("[|&,]", features.lower()))
        terms = [
            self._on_label(PARTITION_LABEL, partitions, lambda own: not own.isdisjoint(partitions.lower().split(","))),
            self._on_label(
                FEATURES_LABEL, features, lambda own: bool(wanted & own) if "|" in features else wanted <= own
            ),
            # We count the GPUs of a node together, so one with several types cannot serve a request for one of them.
            self._on_label(MODEL_LABEL, min(types, default=""), lambda own: types == own),
        ]
        required = tuple(filter(None, terms))
        return Constraints(affinity_terms=(required,) if required else ())

    def _on_label(self, key: str, asked: str, suits: Callable[[set[str]], bool]) -> Requirement | None:
        """A label has a list, such as the partitions of a node."""
        values = {node.labels.get(key) for node in self._kinds}
        if is_empty(asked):
            return None
        if values == {None}:
            self.ignored.add(f"{key} {asked}")
            return None
        allowed = sorted(value for value in values if value and suits(set(value.lower().split(","))))
        if not allowed:
            is_mixed = key == MODEL_LABEL and any(asked in value.split(",") for value in values if value)
            raise NotModelled(f"{key} {asked}, which no node has{' alone' if is_mixed else ''}")
        return (
            None
            if len(allowed) == len(values)
            else Requirement(key, Operator.IN, tuple(allowed), origin=f"{key} {asked}")
        )

    def _find_sizes(self, rules: Constraints) -> list[Resources]:
        return list({node.capacity for node in self._kinds if node.why_not_selected(rules) is None})


def _gpus_of(row: Row, column: str) -> int:
    return gpus_in(gres_of(row.get(column, "")))


def _tasks_of(row: Row) -> int:
    return tables.whole_number(row.get("TASKS", "")) or 1


def _cpus_of_whole_node(sizes: Sequence[Resources]) -> int:
    """An exclusive job gets all CPUs of its nodes."""
    cpus = {size.amount(VCORE) for size in sizes}
    if len(cpus) != 1 or not max(cpus):
        raise NotModelled("whole nodes, whose CPUs differ or are not stated")
    return max(cpus)


def _without_excluded(rules: Constraints, row: Row) -> Constraints:
    """Add the job's ``--exclude`` to ``rules``, which have at most one term."""
    if not (hosts := hosts_of(row.get("EXC_NODES", ""), "", 0)):
        return rules
    others = rules.affinity_terms[0] if rules.affinity_terms else ()
    excluded = Requirement(HOSTNAME, Operator.NOT_IN, tuple(hosts), origin="its excluded nodes")
    return Constraints(affinity_terms=((*others, excluded),))


def _on_hosts(hosts: Sequence[str]) -> Constraints:
    return Constraints(
        affinity_terms=((Requirement(HOSTNAME, Operator.IN, tuple(hosts), origin="its list of nodes"),),)
    )
