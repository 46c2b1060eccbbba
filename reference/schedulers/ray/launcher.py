"""Reads the node types of a Ray cluster that runs without Kubernetes.

The cluster launcher's YAML lists them under ``available_node_types``. ``max_workers`` is 2 by default, and is also each
type's default. At first only the head runs.

The local provider's YAML lists machines and no resources, and some users have no YAML at all. Then the nodes that
``ray status -v`` shows are the cluster: three nodes of the type "gpu" give a type with exactly three.
"""

# float: Ray's timeouts are doubles, and decide no capacity

from typing import Final

from reference.cluster import Caveat
from reference.manifests.core.objects import unread
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Field, ManifestError
from reference.schedulers.ray.instance_types import instance_type
from reference.schedulers.ray.node_types import (
    DEFAULT_IDLE_SECONDS,
    Amounts,
    RayNodes,
    at_least,
    idle_node,
    read_count,
    read_number,
    read_priority,
)
from reference.schedulers.ray.request import NodeTypeConfig

_DEFAULT_HEADS: Final = {"aws": "ray.head.default", "azure": "ray.head.default", "gcp": "ray_head_default"}
"""From the defaults.yaml of each provider."""
_DEFAULT_WORKERS: Final = 2
_CLUSTER_KEYS: Final = ("cluster_name", "max_workers", "idle_timeout_minutes", "head_node_type", "available_node_types")
_TYPE_KEYS: Final = ("resources", "min_workers", "max_workers", "idle_timeout_s", "priority", "labels")


def read_cluster_yaml(root: Field, amounts: Amounts, diagnostics: Diagnostics) -> RayNodes:
    """Read a cluster YAML that has ``available_node_types``."""
    unread(root, diagnostics, "a cluster YAML", *_CLUSTER_KEYS)
    workers = root.optional("max_workers", read_count, _DEFAULT_WORKERS)
    minutes = root.get("idle_timeout_minutes")
    idle_seconds = DEFAULT_IDLE_SECONDS if minutes is None else float(read_number(minutes, "minutes, 0 or more")) * 60
    listed = root.need("available_node_types", "node types")
    head = _head_node_type(root, listed)
    types: dict[str, NodeTypeConfig] = {}
    instance_types: dict[str, str] = {}
    for name, stated in listed.members("a mapping of names to node types"):
        unread(stated, diagnostics, "a node type", *_TYPE_KEYS)
        is_head = name == head.value
        least = stated.optional("min_workers", read_count, 0)
        default_most = max(0 if is_head else workers, least)
        most = stated.optional("max_workers", at_least(least, "min_workers"), default_most)
        if instance := instance_type(root, stated):
            instance_types[name] = instance
            declared = stated.get("resources")
        else:
            declared = stated.need("resources", "a mapping of resources to amounts")
        types[name] = NodeTypeConfig(
            name=name,
            resources=amounts.of(declared) if declared else {},
            max_workers=most + 1 if is_head else most,
            min_workers=least,
            labels=stated.optional("labels", Field.string_map, {}),
            priority=stated.optional("priority", read_priority, 0),
            idle_timeout_s=stated.optional("idle_timeout_s", _read_seconds, None),
        )
    if head.string() not in types:
        raise head.error(f"one of available_node_types ({', '.join(types) or 'there is none'})")
    return RayNodes(
        node_types=types,
        max_num_nodes=workers + 1,
        idle_timeout_s=idle_seconds,
        instances=(idle_node(types[head.string()], 0, is_head=True),),
        source=root,
        instance_types=instance_types,
    )


def _read_seconds(stated: Field) -> float:
    return float(read_number(stated, "seconds, 0 or more"))


def _head_node_type(root: Field, kinds: Field) -> Field:
    """Ray fills in its provider's default, which must then be one of the file's own node types."""
    default = _DEFAULT_HEADS.get(str(root.peek("provider", "type")))
    if root.get("head_node_type") is None and default in kinds.mapping():
        return root.child("head_node_type", default)
    return root.need("head_node_type", "the name of the head's node type")


def read_fixed_cluster(status: Field, local: Field | None, amounts: Amounts, diagnostics: Diagnostics) -> RayNodes:
    """Return the nodes of ``ray status -v`` as a cluster that cannot grow. ``local`` is a local provider's YAML."""
    nodes = status.list_of("instances")
    if not nodes:
        raise ManifestError("a status without nodes", "a RayCluster or cluster YAML beside it", status.document.file)
    types: dict[str, NodeTypeConfig] = {}
    for node in nodes:
        name = node.need("type", "a node type").string()
        total = node.get("total")
        if total is None:
            wanted = "a status after the node has joined" if local else "a RayCluster or cluster YAML beside it"
            raise node.error(wanted, "a pending node, whose resources are not shown")
        count = 1
        has = amounts.of(total)
        if known := types.get(name):
            # The local provider gives unlike machines one type, so a type has only what all its nodes have.
            count += known.max_workers
            has = {key: min(amount, has[key]) for key, amount in known.resources.items() if key in has}
        types[name] = NodeTypeConfig(name=name, resources=has, max_workers=count, min_workers=count)
    if local is None:
        text = "the cluster is taken to have a fixed size: if it has an autoscaler, add its RayCluster or cluster YAML"
        diagnostics.general_caveat(Caveat("fixed size", text), status.document.file)
    elif len(nodes) < _local_size(local):
        raise local.need("provider", "a provider").invalid(
            f"the status shows the resources of only {len(nodes)} of these {_local_size(local)} machines: pass the "
            "status alone to ask about those, or a copy of this file with available_node_types and head_node_type"
        )
    return RayNodes(
        node_types=types,
        max_num_nodes=len(nodes),
        idle_timeout_s=DEFAULT_IDLE_SECONDS,
        instances=tuple(idle_node(kind, number) for kind in types.values() for number in range(kind.max_workers)),
        source=status,
        autoscales=False,
        is_inferred=True,
    )


def _local_size(local: Field) -> int:
    """Return how many nodes the local provider may use. With a coordinator, it has no list of machines."""
    provider = local.need("provider", "a provider")
    if provider.get("coordinator_address") is not None:
        return 1 + read_count(local.need("max_workers", "the number of workers"))
    machines = len(provider.list_of("worker_ips"))
    return 1 + min(local.optional("max_workers", read_count, machines), machines)
