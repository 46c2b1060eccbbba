"""Doubts the waiting gangs that a skipped object of a live cluster can affect, and no others.

The real cluster still has the object. An admitted Workload keeps its quota, a waiting one may get it first, a bound pod
keeps its room, and a ResourceQuota its limits. We know only a few plain fields: its queue, node or namespace.
"""

from __future__ import annotations

from collections.abc import Iterator, Set
from typing import Final

from reference.cluster import Application, Caveat, Cluster, Effect
from reference.manifests.assembly.queue_tree import segment
from reference.manifests.notices import Unread

_QUEUE_KINDS: Final = ("Queue", "ClusterQueue", "Cohort")
_QUEUE_FIELDS: Final = (
    ("status", "admission", "clusterQueue"),
    *(("spec", key) for key in ("queue", "cohortName", "cohort", "parentName", "parentQueue", "parent")),
    *(("metadata", "labels", key) for key in ("queue", "yunikorn.apache.org/queue", "kai.scheduler/queue")),
)
_EITHER_WAY: Final = Effect.BLOCKS | Effect.ADMITS_IF_POSSIBLE


def unread_doubts(unread: Unread, cluster: Cluster) -> Iterator[Caveat]:
    """Yield a caveat for each waiting gang whose answer may be different with the object."""
    related = _top_queues(unread, cluster)
    for gang in cluster.applications:
        if effects := _effects(unread, related, gang, cluster):
            yield Caveat("unreadable object", unread.text, gang.name, effects=effects)


def _effects(unread: Unread, related: Set[str], gang: Application, cluster: Cluster) -> Effect:
    if unread.kind in ("ResourceQuota", "LimitRange", "ElasticQuota"):
        namespace = unread.field.peek("metadata", "namespace") or "default"
        return Effect.BLOCKS if gang.namespace == namespace else Effect.NONE
    if unread.kind == "PodDisruptionBudget":
        return Effect.PROTECTS_VICTIMS
    if unread.kind in ("HyperNode", "Topology"):
        return _EITHER_WAY if gang.all_topology else Effect.NONE
    if unread.kind in _QUEUE_KINDS:
        return _EITHER_WAY if _top_queue(gang.queue) in related else Effect.NONE
    if unread.kind == "Pod" and unread.is_in_use:
        host = unread.field.peek("spec", "nodeName")
        if any(node.admits(g.constraints) for node in cluster.nodes if node.name == host for g in gang.task_groups):
            return Effect.BLOCKS
    if unread.is_in_use and any(queue.maximum for queue in cluster.queues.path(gang.queue)):
        # An object with no known queue may use any quota, and a limit at the root is shared by all.
        if not related or cluster.queues.root.maximum or _top_queue(gang.queue) in related:
            return Effect.BLOCKS_ADMISSION if cluster.settings.kueue else Effect.BLOCKS
    return Effect.NONE


def _top_queues(unread: Unread, cluster: Cluster) -> set[str]:
    """Return the children of the root under which the object names a queue. Only queues under one share a quota."""
    paths = (*_QUEUE_FIELDS, ("metadata", "name")) if unread.kind in _QUEUE_KINDS else _QUEUE_FIELDS
    stated = [name for path in paths if isinstance(name := unread.field.peek(*path), str)]
    if kueue := cluster.settings.kueue:  # a Workload that waits names only its LocalQueue
        local = f"{unread.field.peek('metadata', 'namespace')}/{unread.field.peek('spec', 'queueName')}"
        stated += [queue for name, queue in kueue.local_queues if name == local]
    names = {form for name in stated for form in (segment(name), name.rpartition(".")[2])}
    return {_top_queue(queue.name) for queue in cluster.queues if queue.name.rpartition(".")[2] in names}


def _top_queue(queue: str) -> str:
    return ".".join(queue.split(".")[:2])
