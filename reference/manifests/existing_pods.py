"""Finds the pods that an input has before any workload adds its own, and checks them against the nodes.

A pod on a node that the input lacks cannot be counted. Real nodes without any system pods suggest that the pods were
listed for one namespace only, so the nodes may be fuller than they seem.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from reference.cluster import Caveat, Effect
from reference.manifests.assembly.expected import mark_tainted
from reference.manifests.core.daemon_sets import daemon_pods
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.core.templates import text_at

if TYPE_CHECKING:
    from reference.manifests.contents import Contents

_ONE_NAMESPACE: Final = Caveat(
    "missing pods",
    "the input has real nodes but no system pods, so the nodes may have less room than it shows; "
    "use `gangproof snapshot` or `kubectl get pods --all-namespaces`",
    effects=Effect.HIDES_USAGE,
)


def existing_pods(contents: Contents) -> list[Pod]:
    """Return the Pod objects of the input, and the pods that its DaemonSet manifests add at once."""
    pods = contents.read_pods()
    if contents.nodes:
        _mark_lost(pods, contents)
    mark_tainted(pods, contents.nodes, contents.diagnostics)
    if _seems_to_lack_pods(pods, contents):
        contents.diagnostics.general_caveat(_ONE_NAMESPACE)
    daemon_sets = contents.unindexed.daemon_sets
    if daemon_sets:
        contents.derived.daemon_pods = daemon_pods(daemon_sets, contents.nodes, pods, contents.index)
    return pods + [pod for pod in contents.derived.daemon_pods if not pod.future.may_come_later]


def _mark_lost(pods: Sequence[Pod], contents: Contents) -> None:
    for pod in pods:
        if pod.is_bound and pod.node not in contents.nodes:
            pod.state = PodState.LOST
            text = f"pod {pod.full_name} is bound to node {pod.node}, which is not in the input: it is not counted"
            contents.diagnostics.finding(pod.spec.need("nodeName", "a node"), text, "unknown node")


def _seems_to_lack_pods(pods: Sequence[Pod], contents: Contents) -> bool:
    """A node with a real kubelet reports a boot ID, and always runs system pods."""
    namespaces = {pod.namespace for pod in pods if pod.is_bound}
    boot_ids = (text_at(node, "status", "nodeInfo", "bootID") for node in contents.node_fields.values())
    return any(boot_ids) and len(namespaces) < 2 and "kube-system" not in namespaces
