"""Adds groups such as ``3:gpu=8,cpu=96`` to a table of nodes, to see what more nodes would start.

A group cannot state a partition, and may leave out the memory. Taken literally, its nodes would then suit no job. So
they are in every partition, and take what they leave out from the largest GPU nodes of the table.
"""

from collections.abc import Sequence
from dataclasses import replace

from reference.cluster import Node
from reference.cluster.amounts import resource_name, show
from reference.cluster_tables.node_table import NodeTable
from reference.errors import InputError, input_warning, series
from reference.framework.fragmentation import gpu_resource
from reference.manifests.quantity import is_gpu
from reference.simulation.traces.machine import node_with
from reference.simulation.traces.slurm_features import PARTITION_LABEL


def with_added(table: NodeTable, nodes: Sequence[Node]) -> NodeTable:
    """Return the table with these idle nodes, named ``added-1`` and so on. Raises InputError."""
    gpu = gpu_resource(table.nodes) or "gpu"
    with_gpus = [node for node in table.nodes if node.devices] or table.nodes
    largest: dict[str, int] = {}
    for capacity in {node.capacity for node in with_gpus}:
        largest |= {name: max(amount, largest.get(name, 0)) for name, amount in capacity.items() if not is_gpu(name)}
    labels = _usual_labels(with_gpus)
    partitions = {name for node in table.nodes for name in node.labels.get(PARTITION_LABEL, "").split(",") if name}
    if table.slurm.command and partitions:
        labels[PARTITION_LABEL] = ",".join(sorted(partitions))
    added = []
    assumed: set[str] = set()
    for node in nodes:
        stated = {gpu if name == "gpu" else name: amount for name, amount in node.capacity.items()}
        assumed.update(f"{show(name, largest[name])} {resource_name(name)}" for name in largest.keys() - stated.keys())
        assumed.update(f"{key}={labels[key]}" for key in labels.keys() - node.labels.keys())
        filled = node_with(largest | stated, {**labels, **node.labels})
        added.append(replace(filled, name=node.name.replace("node", "added")))
    names = frozenset(node.name for node in added)
    if taken := names.intersection(node.name for node in table.nodes):
        raise InputError(
            f"an added node is named {min(taken)!r}, and so is a node of the table; rename that node in the table",
            "",
            table.file,
        )
    notes = table.notes
    if assumed:
        notes += (input_warning(f"the added nodes are assumed to have {series(sorted(assumed), 6)}", table.file),)
    return replace(table, nodes=(*table.nodes, *added), added=names, notes=notes)


def _usual_labels(nodes: Sequence[Node]) -> dict[str, str]:
    """Return the labels on which all nodes agree."""
    return {key: text for key, text in nodes[0].labels.items() if all(node.labels.get(key) == text for node in nodes)}
