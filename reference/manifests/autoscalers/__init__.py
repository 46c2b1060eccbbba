"""Reads the pools from which Karpenter and the cluster autoscaler may add nodes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from reference.cluster import Caveat, Effect
from reference.cluster.node_pool import NodePool
from reference.cluster.reasons import CaveatCode
from reference.manifests.autoscalers import cluster_autoscaler, compute_classes, karpenter

if TYPE_CHECKING:
    from reference.manifests.assembly.builder import ClusterBuilder


def read_node_pools(builder: ClusterBuilder) -> tuple[NodePool, ...]:
    """Return the pools of both autoscalers, and note that placements leave them out."""
    pools = (
        *karpenter.read_pools(builder),
        *cluster_autoscaler.read_pools(builder),
        *compute_classes.read_pools(builder),
    )
    if pools and builder.gangs.has_waiting():
        text = f"{pools[0].autoscaler} may add nodes, but only existing nodes count"
        builder.diagnostics.caveats[Caveat.of(CaveatCode.NODE_AUTOSCALER, text, effects=Effect.NONE)] = None
    return pools
