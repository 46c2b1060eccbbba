"""Doubts the start of a gang if the input shows more usage of its queue or nodes than the model counts.

The model charges a queue for the pods on the nodes of the input. Unless the input is a snapshot, it may lack some pods
or nodes. A pod on an unknown node reveals that, and so does the status of a Volcano Queue.
Nor does the model count the share of a GPU that a running pod of KAI holds.
"""

from collections.abc import Iterator

from reference.cluster import NOTHING, Caveat, Cluster, Queue, Resources, total
from reference.cluster.amounts import resource_name
from reference.manifests import volcano
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.queue_tree import segment
from reference.manifests.core.amounts import kubernetes_resources, largest
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.core.requests import effective_request
from reference.manifests.fields import GPU_SHARES
from reference.manifests.yunikorn.labels import queue_label


def usage_doubts(builder: ClusterBuilder, cluster: Cluster) -> Iterator[Caveat]:
    """Yield a caveat for each waiting gang under a limit that the uncounted usage may exhaust."""
    contents = builder.collection
    has_all_pods = builder.index.lists_all("Pod") and not builder.index.has_untimed_snapshot
    if has_all_pods or cluster.settings.kueue:  # Kueue charges Workloads, wherever their pods are
        return
    if (
        contents.history.uncounted_usage is None
    ):  # an edit of the input keeps the first value, since it updates no status
        lost, reported = _on_unknown_nodes(builder, cluster), _in_statuses(builder, cluster)
        leaves = sorted({*lost, *reported})
        contents.history.uncounted_usage = {
            leaf: largest(lost.get(leaf, NOTHING), reported.get(leaf, NOTHING)) for leaf in leaves
        }
    affected = {queue.name: queue for leaf in contents.history.uncounted_usage for queue in cluster.queues.path(leaf)}
    for queue in affected.values():
        uncounted = total(
            amounts for leaf, amounts in contents.history.uncounted_usage.items() if _is_within(leaf, queue)
        )
        yield from _doubts_under(queue, uncounted, cluster)


def gpu_share_doubts(builder: ClusterBuilder, cluster: Cluster) -> Iterator[Caveat]:
    """Yield a caveat for each waiting gang that may need a GPU, or quota, of which a running pod holds a share."""
    if cluster.system != "kai":
        return
    from reference.manifests.kai.queues import GPU  # only the chosen system's readers are loaded

    nodes = {node.name: node for node in cluster.nodes}
    queues = {pod.name: pod.queue for pod in cluster.running}
    bound = (pod for pod in builder.pods if pod.is_bound and pod.node in nodes)
    # One pod stands for all those of its node and queue.
    holders = {
        (pod.node, queues.get(pod.full_name, "")): (pod, key)
        for pod in bound
        for key in GPU_SHARES
        if key in pod.annotations
    }
    for gang in cluster.applications:
        rules = [group.constraints for group in gang.task_groups if group.pod_resource.amount(GPU)]
        if not rules:
            continue
        limits = [queue for queue in cluster.queues if GPU in queue.maximum and _is_within(gang.queue, queue)]
        for (node, leaf), (pod, key) in holders.items():
            if any(map(nodes[node].admits, rules)) or any(_is_within(leaf, queue) for queue in limits):
                text = f"pod {pod.full_name} holds a share of a GPU by the annotation {key}, which is not counted"
                yield Caveat("uncounted usage", text, gang.name, is_about_input=True)
                break


def _doubts_under(queue: Queue, uncounted: Resources, cluster: Cluster) -> Iterator[Caveat]:
    waiting = [gang for gang in cluster.applications if _is_within(gang.queue, queue)]
    asked = total(group.pod_resource * group.max_pods for gang in waiting for group in gang.task_groups)
    demand = cluster.queue_usage(queue.name) + uncounted + asked
    for resource, limit in queue.maximum.items():
        if uncounted.amount(resource) and demand.amount(resource) > limit:
            text = (
                f"queue {queue.name} may use more {resource_name(resource)} than is counted, because the input lacks "
                "some of its pods or their nodes: use `gangproof snapshot`"
            )
            for gang in waiting:
                if any(group.pod_resource.amount(resource) for group in gang.task_groups):
                    yield Caveat("uncounted usage", text, gang.name, is_about_input=True)


def _is_within(leaf: str, queue: Queue) -> bool:
    return f"{leaf}.".startswith(f"{queue.name}.")


def _on_unknown_nodes(builder: ClusterBuilder, cluster: Cluster) -> dict[str, Resources]:
    """Return the requests of the live pods whose node is not in the input, by leaf queue."""
    if not (lost := [pod for pod in builder.pods if pod.state is PodState.LOST and pod.is_live]):
        return {}
    members = builder.collection.derived.members
    queues = {pod: gang.definition.queue for gang in cluster.statuses for pod in members.get(gang.name, ())}
    found: dict[str, Resources] = {}
    for pod in lost:
        if leaf := queues.get(pod) or _yunikorn_queue(pod):
            found[leaf] = found.get(leaf, NOTHING) + effective_request(pod.spec)
    return found


def _yunikorn_queue(pod: Pod) -> str:
    """YuniKorn's reader makes no gang of pods that neither run nor wait, so their label has to do."""
    label = queue_label(pod) if pod.scheduler == "yunikorn" else None
    return f"root.{label.string().lower().removeprefix('root.')}" if label else ""


def _in_statuses(builder: ClusterBuilder, cluster: Cluster) -> dict[str, Resources]:
    """Return what Volcano's leaf Queues report as allocated, beyond the pods that are counted."""
    if cluster.system != "volcano":
        return {}
    leaves = {queue.name.rpartition(".")[2]: queue.name for queue in cluster.queues.leaves()}
    found: dict[str, Resources] = {}
    for queue in builder.index.of(volcano.GROUP, "Queue"):
        leaf, allocated = leaves.get(segment(queue.name)), queue.status.get("allocated")
        if leaf and allocated:
            surplus = kubernetes_resources(allocated) - cluster.queue_usage(leaf)
            found[leaf] = Resources({resource: amount for resource, amount in surplus.items() if amount > 0})
    return found
