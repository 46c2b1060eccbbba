"""Lets groups or a table stand for the Nodes of a cluster that is only planned, and so has queues but no Node.

    queues.yaml, nodes="2:gpu=8"  ->  ["<nodes>", "queues.yaml"]

We write the Node objects that the user would have had to write, so every reader and every fix sees an ordinary cluster.
Each has its hostname as a label, like a real one, and calls its GPUs what the queues call them.
"""

from collections.abc import Mapping
from typing import Final

import reference.manifests
from gangproof.inputs.loading import Input, paths_of
from gangproof.inputs.node_reading import node_table
from gangproof.inputs.objects import name_of_objects
from gangproof.runtime.errors import UsageError
from reference.cluster import Cluster, Node
from reference.cluster.distinct_nodes import HOSTNAME
from reference.cluster.omissions import Omission
from reference.cluster.settings.kueue import ResourceFlavor
from reference.cluster.unstated import AMPLE
from reference.cluster_tables.node_table import NodeTable
from reference.errors import series
from reference.manifests.quantity import is_gpu, kubernetes_quantity

_USUAL_GPU: Final = "nvidia.com/gpu"


def with_planned_nodes(source: Input, nodes: object, columns: Mapping[str, str], system: str | None) -> list[str]:
    """Return the paths of ``source`` and of its new Nodes. Use it within ``pipes_read_once``. Raises UserError."""
    paths = paths_of(source)
    cluster = reference.manifests.load(paths, require_nodes=False, system=system).cluster
    if cluster.nodes:
        raise UsageError(f"{paths[0]} is a cluster that has nodes already; leave out `nodes`")
    table = node_table(nodes, columns)
    flavors = cluster.settings.kueue.flavors if cluster.settings.kueue else ()
    _refuse_more_than_capacities(table, flavors)
    # With only one flavor, every node is of that kind.
    labels = dict(flavors[0].node_labels) if len(flavors) == 1 else {}
    gpu = _gpu_name(cluster) if any("gpu" in node.capacity for node in table.nodes) else _USUAL_GPU
    objects = [_node_object(node, gpu, labels) for node in table.nodes]
    # A fix adds its new objects to the last file, which must be a real one.
    return [name_of_objects(objects, "nodes"), *paths]


def _refuse_more_than_capacities(table: NodeTable, flavors: tuple[ResourceFlavor, ...]) -> None:
    """A Node object would lose what is in use, and every doubt about the table."""
    is_in_doubt = table.unknown_capacities or any(isinstance(note, Omission) for note in table.notes)
    is_closed = not all(node.schedulable for node in table.nodes)
    if table.states_use or table.slurm.command or is_in_doubt or is_closed:
        raise UsageError(
            "with manifests of queues, `nodes` must be idle and schedulable, and must state each capacity. For a "
            "cluster that is in use, give its Node objects instead"
        )
    known_labels = {key for flavor in flavors for key in (*dict(flavor.node_labels), *flavor.levels)}
    if table.unread is not None and (unread := table.unread.warnings(known_labels)):
        raise UsageError(str(unread[0]))


def _gpu_name(cluster: Cluster) -> str:
    """Return what the queues and the gangs call a GPU."""
    amounts = [amount for queue in cluster.queues for amount in (queue.maximum, queue.guaranteed) if amount]
    amounts += [group.min_resource for gang in cluster.applications for group in gang.task_groups]
    names = sorted({name for amount in amounts for name in amount if is_gpu(name)})
    if len(names) > 1:
        raise UsageError(f"the input has {series(names)}; say which the nodes have, as in `nodes` 8:{names[0]}=8")
    return names[0] if names else _USUAL_GPU


def _node_object(node: Node, gpu: str, labels: Mapping[str, str]) -> dict[str, object]:
    capacity = {**AMPLE, **node.capacity}
    stated = dict(kubernetes_quantity(gpu if name == "gpu" else name, amount) for name, amount in capacity.items())
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": node.name, "labels": {HOSTNAME: node.name, **labels, **node.labels}},
        "status": {"allocatable": stated},
    }
