"""Describes a skipped object of a live cluster as an ``Omission``.

An admitted Workload keeps its quota, a waiting one may get it first, a bound pod keeps its room, and a ResourceQuota
its limits. We know only a few plain fields: its queue, node or namespace, and perhaps its pods.
"""

from collections.abc import Collection, Iterator, Sequence, Set
from typing import Final

from reference.cluster import Application, Caveat, Cluster, Effect, TaskGroup
from reference.cluster.omissions import Omission, caveats_of
from reference.manifests.assembly.queue_tree import segment
from reference.manifests.core.objects import Object, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.shapes import Shapes
from reference.manifests.diagnostics import Unread
from reference.parsing.document import ManifestError

_SUBJECT: Final = "unreadable object"
_QUEUE_KINDS: Final = ("Queue", "ClusterQueue", "Cohort")
_QUEUE_FIELDS: Final = (
    ("status", "admission", "clusterQueue"),
    *(("spec", key) for key in ("queue", "cohortName", "cohort", "parentName", "parentQueue", "parent")),
    *(("metadata", "labels", key) for key in ("queue", "yunikorn.apache.org/queue", "kai.scheduler/queue")),
)
_EITHER_WAY: Final = Effect.BLOCKS | Effect.ADMITS_IF_POSSIBLE


def has_ended(work: Object) -> bool:
    """Return whether a pod, a job or its group is known to need no more nodes."""
    try:
        is_over = work.field.peek("status", "phase") in ("Succeeded", "Failed", "Completed")
        return bool(is_over or work.field.peek("status", "completionTime") or work.has_condition("Finished", "Failed"))
    except ManifestError:
        return False


def waiting_pods(source: Object | Pod, pods: Sequence[Pod], shapes: Shapes) -> Sequence[TaskGroup] | None:
    """Return the pods of an unreadable gang that need a node, or None if those cannot be read either."""
    if isinstance(source, Object) and has_ended(source):
        return ()
    try:
        found = [(pod.count, shapes.of(pod)) for pod in pods if pod.is_waiting]
        if not found:  # a Workload precedes its pods
            for pod_set in source.spec.list_of("podSets"):
                shape = shapes.of_template(pod_set.need("template", "a pod template"), source.namespace)
                found.append((whole_number(pod_set.get("count"), 1), shape))
    except ManifestError:
        return None
    return [TaskGroup("pods", n, s.request, s.constraints, neighbours=s.neighbours) for n, s in found] or None


def unread_caveats(skipped: Collection[Unread], cluster: Cluster) -> Iterator[Caveat]:
    """Yield the caveats for the waiting gangs, and one on evictions."""
    yield from caveats_of([_omission(unread, cluster) for unread in skipped], cluster)
    rival = next((unread for unread in skipped if unread.waiting != ()), None)
    if rival and any(status.definition.is_gang and status.definition.members > 1 for status in cluster.statuses):
        yield Caveat(_SUBJECT, f"an unreadable object may evict a gang's pods: {rival.text}", effects=Effect.EVICTS)


def _omission(unread: Unread, cluster: Cluster) -> Omission:
    related = _top_queues(unread, cluster)
    host = unread.field.peek("spec", "nodeName") if unread.kind == "Pod" and unread.is_in_use else None
    return Omission(
        _SUBJECT,
        unread.text,
        gangs={gang.name: _effects(unread, related, gang, cluster) for gang in cluster.applications},
        used_nodes={host} if isinstance(host, str) else set(),
        waiting=unread.waiting,
    )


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
