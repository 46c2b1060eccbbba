"""Reads Karpenter's NodePools, and the NodeClaims whose nodes are not ready yet."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from reference.cluster import Operator, Requirement, Resources, total
from reference.cluster.node_pool import NODES, NodePool
from reference.cluster.status import Lifetime
from reference.manifests.core.admission import note_taints
from reference.manifests.core.amounts import kubernetes_resources, largest
from reference.manifests.core.constraints import read_requirement
from reference.manifests.core.index import Index
from reference.manifests.core.lifetimes import lifetime_of
from reference.manifests.core.nodes import read_taint
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import at, patched, section, text_at
from reference.manifests.quantity import INT64_MAX
from reference.parsing.document import Field, ManifestError

if TYPE_CHECKING:
    from reference.manifests.assembly.builder import ClusterBuilder

KARPENTER: Final = "Karpenter"
GROUP: Final = "karpenter.sh"
NODE_POOL: Final = (GROUP, "NodePool")
NODE_CLAIM: Final = (GROUP, "NodeClaim")
POOL_LABEL: Final = "karpenter.sh/nodepool"
_ONE_NODE: Final = Resources({NODES: 1})
_AWS: Final = ("karpenter.k8s.aws", "eks.amazonaws.com")
_GPU_FAMILY: Final = re.compile(r"(^|-)[gp]")
"""The instance types of AWS that have GPUs are in the categories g and p."""
_INCLUSIVE: Final = {"Gte": ("Gt", -1), "Lte": ("Lt", 1)}


def read_pools(builder: ClusterBuilder) -> Iterator[NodePool]:
    """Yield the launching nodes and the pools. A pool that is missing or cannot be read may add any node."""
    pools, claims = builder.index.of(*NODE_POOL), builder.index.of(*NODE_CLAIM)
    for each in (*claims, *pools):
        try:
            if each.kind == "NodePool":
                yield _pool(each, builder)
            elif _condition(each, "Initialized") != "True" and not each.metadata.get("deletionTimestamp"):
                yield _launching(each)
        except ManifestError as error:
            builder.diagnostics.add(each.field, f"{each.kind} {each.name} cannot be read: {error.where}: {error.cause}")
            yield NodePool(KARPENTER, each.kind, each.name, remark="cannot be read")
    labels = [node.labels for node in builder.nodes.values()]
    if pools:
        is_missing = bool({each[POOL_LABEL] for each in labels if POOL_LABEL in each} - {each.name for each in pools})
    else:
        is_missing = bool(claims) or any(key.startswith(f"{GROUP}/") for each in labels for key in each)
        is_missing = is_missing or any(
            p.name.startswith("karpenter-") and lifetime_of(p) is Lifetime.SERVICE for p in builder.pods
        )
    if is_missing or builder.collection.snapshots.hides_node_pools:
        yield NodePool(KARPENTER, remark="the input lacks its NodePools (`kubectl get nodepools,nodeclaims -o yaml`)")


def note_pools(index: Index) -> None:
    """Record the taints of future nodes, because the API server adds tolerations for those too."""
    for each in (*index.of(*NODE_POOL), *index.of(*NODE_CLAIM)):
        with contextlib.suppress(ManifestError):  # read_pools reports it
            spec = section(each.spec, "template", "spec") if each.kind == "NodePool" else each.spec
            note_taints(map(read_taint, spec.list_of("taints")), index)


def _pool(obj: Object, builder: ClusterBuilder) -> NodePool:
    template = obj.spec.need("template", "a template of nodes")
    labels = {**section(template, "metadata", "labels").string_map(), POOL_LABEL: obj.name}
    members = _usage_by_node(obj.name, builder)
    pool = replace(
        _pool_from_spec(obj, section(template, "spec"), labels),
        limits=kubernetes_resources(obj.spec.get("limits"), is_limit=True),
        used=largest(kubernetes_resources(obj.status.get("resources")), total(members.values())),
        members=members,
    )
    if obj.metadata.get("deletionTimestamp"):
        return replace(pool, is_stopped=True, remark="is being deleted")
    if _condition(obj, "Ready") == "False":
        return replace(pool, is_stopped=True, remark="is not ready")
    if (replicas := obj.spec.get("replicas")) is not None:  # a static pool ignores pods
        return replace(pool, limits=Resources({NODES: replicas.integer(0, INT64_MAX)}), members={}, is_launching=True)
    return pool


def _usage_by_node(pool: str, builder: ClusterBuilder) -> dict[str, Resources]:
    """Return what each node of a pool counts against its limits: its capacity, not what is allocatable."""
    fields = builder.collection.node_fields
    own = (node for node in builder.nodes.values() if node.labels.get(POOL_LABEL) == pool)
    return {
        node.name: (kubernetes_resources(at(fields[node.name], "status", "capacity")) or node.capacity) + _ONE_NODE
        for node in own
    }


def _launching(claim: Object) -> NodePool:
    labels = dict(claim.labels().raw)
    if node := text_at(claim.status, "nodeName"):
        labels["kubernetes.io/hostname"] = node
    return replace(
        _pool_from_spec(claim, claim.spec, labels),
        size=kubernetes_resources(claim.status.get("allocatable")) or None,
        limits=_ONE_NODE,
        is_launching=True,
    )


def _pool_from_spec(obj: Object, spec: Field, labels: Mapping[str, str]) -> NodePool:
    """Return the pool that a spec describes. ``startupTaints`` are left out, because pods need not tolerate them."""
    rules = (
        *map(_requirement, spec.list_of("requirements")),
        *(Requirement(key, Operator.IN, (value,)) for key, value in sorted(labels.items())),
    )
    provider = text_at(spec, "nodeClassRef", "group") or text_at(spec, "nodeClassRef", "apiVersion").partition("/")[0]
    keys = {f"{domain}/instance-{part}" for domain in _AWS for part in ("category", "family")}
    if provider in _AWS:
        keys.add("node.kubernetes.io/instance-type")
    choices = (each.values for each in rules if each.key in keys and each.operator is Operator.IN)
    has_no_gpus = any(not any(map(_GPU_FAMILY.search, values)) for values in choices)
    taints = tuple(map(read_taint, spec.list_of("taints")))
    lacks = ("nvidia.com/gpu",) if has_no_gpus else ()
    return NodePool(KARPENTER, obj.kind, obj.name, rules, provider, taints, lacks=lacks)


def _requirement(field: Field) -> Requirement:
    if (stated := text_at(field, "operator")) not in _INCLUSIVE:
        return read_requirement(field)
    operator, shift = _INCLUSIVE[stated]
    strict = read_requirement(patched(field, operator=operator))
    return replace(strict, values=(str(int(strict.values[0]) + shift),))


def _condition(obj: Object, kind: str) -> str:
    return next((text_at(c, "status") for c in obj.status.list_of("conditions") if text_at(c, "type") == kind), "")
