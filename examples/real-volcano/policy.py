"""Volcano as a policy: `exec:python policy.py`, or `policy.py:POLICY`, which keeps its process."""

from dataclasses import replace
from datetime import UTC, datetime
from functools import partial

from session import PROGRAM, bindings, member, pod_group, priority_class, queue, run_session

from reference.cluster import Cluster, Queue, QueueTree, Resources
from reference.cluster.features import Feature
from reference.external.real import objects
from reference.external.real.policies import Counts, in_batches, running_pods, serve, waiting_pods
from reference.framework import Policy

_PLUGINS = ("priority", "gang", "drf", "predicates", {"name": "capacity", "enabledHierarchy": True}, "nodeorder")


def schedule(cluster: Cluster, program: str = PROGRAM) -> Counts:
    """Run the stock actions, with the queues' maxima as capabilities."""
    return in_batches(cluster, partial(_bind, program), QueueTree(_unknown_limits(cluster.queues.root)))


def _unknown_limits(own: Queue) -> Queue:
    """Volcano does not limit the number of pods or jobs, and takes a capability of 0 for none."""
    maximum = Resources({name: limit for name, limit in own.maximum.items() if name == "pods" or not limit})
    return replace(own, maximum=maximum, children=tuple(map(_unknown_limits, own.children)))


def _queues(cluster: Cluster) -> list[objects.Object]:
    """Volcano manages its own root, so the cluster's is below it. It refuses a capability above the parent's."""
    queues = [queue("root")]
    for own in cluster.queues:
        limits: dict[str, int] = {}
        for ancestor in cluster.queues.path(own.name):
            limits |= {name: min(limit, limits.get(name, limit)) for name, limit in ancestor.maximum.items()}
        limits.pop("pods", None)
        name = f"root.{own.name}"
        queues.append(queue(name, parent=name.rpartition(".")[0], capability=objects.quantities(limits)))
    return queues


def _bind(program: str, cluster: Cluster) -> dict[str, str]:
    groups = {}
    for age, gang in enumerate(cluster.applications):
        group = pod_group(f"gang{age}", f"root.{gang.queue}", gang.members, priority=gang.priority)
        group["metadata"]["creationTimestamp"] = datetime.fromtimestamp(age, UTC).isoformat()
        group["spec"]["minResources"] = objects.quantities(gang.placeholder_ask.without_pods())
        group["status"]["phase"] = "Pending"
        groups[gang.name] = group
    pods = objects.occupants(cluster)
    pods += [member(waiting.pod, groups[waiting.gang.name], waiting.group.name) for waiting in waiting_pods(cluster)]
    # Nothing is evicted, so one job stands for all that run in a queue.
    running = {pod.queue: pod_group(f"running.{pod.queue}", f"root.{pod.queue}", 1) for pod in cluster.running}
    for source, pod in zip(cluster.running, running_pods(cluster), strict=True):
        pods.append(member(pod, running[source.queue]))
    bound: dict[str, str] = {}
    # A gang that fails in one session can fit in the next, in which the nodes have other scores.
    while new := _next_bindings(program, cluster, [*groups.values(), *running.values()], pods):
        bound |= new
        for waiting in waiting_pods(cluster):
            if waiting.name in new:
                groups[waiting.gang.name]["status"]["phase"] = "Running"
        for pod in pods:
            if node := new.get(pod["metadata"]["name"]):
                pod["spec"]["nodeName"] = node
                pod["status"] = {"phase": "Running"}
    return bound


def _next_bindings(
    program: str, cluster: Cluster, groups: list[objects.Object], pods: list[objects.Object]
) -> dict[str, str]:
    steps = run_session(
        program,
        ["enqueue", "allocate", "backfill"],
        _PLUGINS,
        nodes=[objects.node(node) for node in cluster.nodes],
        queues=_queues(cluster),
        priorityClasses=[priority_class(gang.priority) for gang in cluster.applications],
        groups=groups,
        replicaSets=objects.Peers(cluster).replica_sets(),
        pods=pods,
    )
    return bindings(steps)


POLICY = Policy("real-volcano", schedule, frozenset({Feature.PRIORITY}))

if __name__ == "__main__":
    serve(schedule, PROGRAM)
