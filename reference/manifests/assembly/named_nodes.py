"""The doubts about a pod template with a ``nodeName``.

The model has such a pod wait for its node. That is right only if the pod fits at once, and has no rival.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from reference.cluster import Caveat, Cluster, Effect, total
from reference.manifests.core.pods import Pod
from reference.manifests.notices import Notices

_SUBJECT: Final = "spec.nodeName"
_OF_THE_GANG: Final = Effect.BLOCKS_LATER | Effect.PROTECTS_VICTIMS | Effect.ADMITS
_OF_A_RIVAL: Final = Effect.SKIPS_ADMISSION | Effect.MOVES_PODS


def note_named_nodes(cluster: Cluster, members: Mapping[str, Sequence[Pod]], notices: Notices) -> None:
    """Add caveats for each gang with such a template, and for the waiting gangs that want its node or its quota."""
    templates = {
        gang: own
        for gang, pods in members.items()
        if (own := [pod for pod in pods if pod.is_template and pod.is_waiting and pod.named_node])
    }
    if not templates:
        return
    scarce = _scarce_quotas(cluster)
    unaffected = {app.name: app for app in cluster.applications}
    for gang, pods in templates.items():
        text = f"the pods of {gang} have a nodeName, so they skip the scheduler: the kubelet runs or fails them at once"
        notices.caveat(pods[0].source, Caveat(_SUBJECT, text, gang, effects=_OF_THE_GANG))
        names = {pod.named_node for pod in pods}
        nodes = [node for node in cluster.nodes if node.name in names]
        text = f"the pods of {gang} can take room on {pods[0].named_node} ahead of any other gang"
        for rival in [app for app in unaffected.values() if app.name != gang]:
            fits = (node.can_hold(g.pod_resource, g.constraints) for node in nodes for g in rival.task_groups)
            if any(fits) or any({gang, rival.name} <= sharing for sharing in scarce):
                notices.caveat(pods[0].source, Caveat(_SUBJECT, text, rival.name, effects=_OF_A_RIVAL))
                del unaffected[rival.name]  # one reason is enough


def _scarce_quotas(cluster: Cluster) -> list[set[str]]:
    """Return the waiting gangs of each queue whose maximum is too small for them all."""
    found = []
    for queue in (queue for queue in cluster.queues if queue.maximum):
        below = {leaf.name for leaf in queue.walk()}
        waiting = [app for app in cluster.applications if app.queue in below]
        asked = total(group.pod_resource * group.max_pods for app in waiting for group in app.task_groups)
        used = total(pod.resources for pod in cluster.running if pod.queue in below)
        if not (asked + used).fits_in_limit(queue.maximum):
            found.append({app.name for app in waiting})
    return found
