"""The cluster for a trace that comes without one: groups of equal nodes, and one queue without limits."""

import itertools
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import MEMORY, Caveat, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.cluster.amounts import exact
from reference.cluster.node import DEVICE
from reference.errors import InputError, input_warning, series
from reference.manifests.openb import MODEL_LABEL
from reference.manifests.quantity import QuantityError, base_name, is_gpu, kubernetes_amount, kubernetes_quantity
from reference.manifests.yunikorn.queues import DEFAULT_QUEUE
from reference.simulation.traces.rows import Trace
from reference.simulation.traces.slurm_features import FEATURES_LABEL, PARTITION_LABEL
from reference.simulation.traces.values import DEVICE_NAME

EXAMPLE: Final = "16:gpu=8,cpu=96,memory=768Gi"
MAX_NODES: Final = 100_000
_LABELS: Final = {"model": MODEL_LABEL, "features": FEATURES_LABEL, "partition": PARTITION_LABEL}
_SYNONYMS: Final = {"cpus": "cpu", "gpus": "gpu", "mem": MEMORY}


def cluster_of(groups: Sequence[str]) -> Cluster:
    """Return the cluster with the nodes of ``groups`` such as ``EXAMPLE``. Raises InputError."""
    try:
        return cluster_with(named_nodes(list(map(_group, groups))))
    except InputError as error:
        raise InputError(error.found, error.expected, where="nodes") from None


def cluster_with(nodes: tuple[Node, ...]) -> Cluster:
    """Return the cluster of these nodes."""
    return Cluster(nodes, QueueTree(Queue("root", children=(Queue(DEFAULT_QUEUE),))), ())


def named_nodes(kinds: Sequence[tuple[int, Node]], file: str = "", lines: Sequence[int] = ()) -> tuple[Node, ...]:
    """Return ``count`` nodes of each kind, numbered unless one has a name. Raises InputError with its line."""
    if (total := sum(count for count, _ in kinds)) > MAX_NODES:
        raise InputError(f"{total:,} nodes", f"at most {MAX_NODES:,}", file)
    nodes: dict[str, Node] = {}
    for (count, node), line in itertools.zip_longest(kinds, lines):
        for _ in range(count):
            name = (
                node.name if node.name and count == 1 else f"{node.name or 'node'}-{len(nodes) + 1:0{len(str(total))}}"
            )
            if name in nodes:
                raise InputError(f"two nodes are named {name!r}", "", file, line)
            nodes[name] = replace(node, name=name)
    return tuple(nodes.values())


def _group(text: str) -> tuple[int, Node]:
    found = re.fullmatch(
        r"([1-9][0-9]{0,17}):([^=,]+=[^=,]+(?:,[^=,]+=[^=,]+)*)", re.sub(r"\s*([:=,])\s*", r"\1", text)
    )
    pairs = [each.split("=") for each in found[2].split(",")] if found else []
    given = {resource_name(name): value for name, value in pairs}
    if not found or len(given) < len(pairs) or given.keys() <= _LABELS.keys():
        raise InputError(repr(text), f"a count and the size of each node, such as {EXAMPLE}")
    labels = {label: given.pop(name) for name, label in _LABELS.items() if name in given}
    for label in labels.keys() & {FEATURES_LABEL, PARTITION_LABEL}:  # these are lists, but a comma would end the value
        labels[label] = labels[label].replace("+", ",")
    return int(found[1]), node_with({name: amount_in(value, name) for name, value in given.items()}, labels)


def resource_name(name: str) -> str:
    """Return the resource that a group or a column names."""
    return base_name(_SYNONYMS.get(name.lower(), name.lower()))


def amount_in(quantity: str, resource: str) -> int:
    """Read what a node has or uses. Raises InputError."""
    try:
        amount = kubernetes_amount(quantity, resource)
    except QuantityError as error:
        raise InputError(str(error), "") from None
    if resource == MEMORY and 0 < amount < 2**24 and not quantity.endswith("i"):
        raise InputError(f"memory={quantity}, which is in bytes", "a size such as 768Gi")
    return amount


def node_with(capacity: Mapping[str, int], labels: Mapping[str, str]) -> Node:
    """Return a node without a name, whose GPUs are cards. Raises InputError."""
    cards = tuple(name for name, amount in capacity.items() if is_gpu(name) and amount)
    for name in cards:
        if capacity[name] % DEVICE:
            raise InputError(f"{name}={exact(name, capacity[name])}", "a whole number of GPUs")
    return Node("", Resources(capacity), labels, devices=cards)


def without_other_resources(trace: Trace, cluster: Cluster, file: str, of_nodes: Sequence[Caveat]) -> Trace:
    """Remove the requests for resources that the nodes do not name, and the jobs that ask for nothing else.

    Every node has CPUs and memory, so nodes that state none do not limit them. Nodes that state no device have none.
    If that leaves no job, the error repeats the caveats ``of_nodes``, which may say why.
    """
    named = {name for node in cluster.nodes for name in node.capacity}
    named.update(name for change in trace.workload.node_changes if change.node for name in change.node.capacity)
    gangs = trace.workload.gangs()
    asked = {name for app in gangs for g in app.task_groups for name, amount in g.min_resource.items() if amount}
    if asked and asked.isdisjoint(named):
        problem = f"the jobs ask only for {_names(asked)}, which the nodes do not have"
        raise InputError("; ".join(dict.fromkeys([problem, *(caveat.text for caveat in of_nodes)])), "", file)
    if not (others := {name for name in asked - named if not DEVICE_NAME.fullmatch(name)}):
        return trace

    def reduced(group: TaskGroup) -> TaskGroup:
        return replace(group, min_resource=Resources({n: a for n, a in group.min_resource.items() if n not in others}))

    groups = {id(app.task_groups): tuple(map(reduced, app.task_groups)) for app in gangs}
    kept = {key: own for key, own in groups.items() if not all(group.min_resource.is_zero() for group in own)}
    jobs = tuple(
        replace(job, application=replace(job.application, task_groups=own))
        for job in trace.workload.jobs
        if (own := kept.get(id(job.application.task_groups)))
    )
    note = f"ignoring the requests for {_names(others)}, because no node states a capacity for that"
    if skipped := len(trace.workload.jobs) - len(jobs):
        note += f"; skipped {skipped:,} of {len(trace.workload.jobs):,} jobs that ask for nothing else"
    warnings = (*trace.warnings, input_warning(note, file))
    workload = replace(trace.workload, jobs=jobs)
    return replace(trace, workload=workload, warnings=warnings, skipped=trace.skipped + skipped, root=None, lines=())


def _names(resources: Iterable[str]) -> str:
    return series(sorted(kubernetes_quantity(name, 0)[0] for name in resources))
