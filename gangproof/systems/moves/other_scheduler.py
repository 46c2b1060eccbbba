"""Places the replacements of pods that the cluster's gang scheduler does not serve, such as a Deployment's.

The likeliest node is that of kube-scheduler's default profile. The real profile is not known, so every node that
passes the filters is possible.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Application, Cluster, Queue, QueueTree, RunningPod, TaskGroup
from reference.cluster.edits import with_foreign
from reference.dynamics import State
from reference.dynamics.meter import charge
from reference.framework import get_policy

_QUEUE: Final = "root.default"


def with_waiting_pods(state: State, pods: Sequence[RunningPod]) -> Cluster:
    """Return the nodes and bound pods of the state, with only the replacements of ``pods`` waiting."""
    gangs = []
    for number, pod in enumerate(pods):
        group = TaskGroup("pod", 1, pod.resources.without_pods(), pod.constraints, neighbours=pod.neighbours)
        gangs.append(Application(pod.name, _QUEUE, (group,), number, is_gang=False, can_preempt=False))
    queues = QueueTree(Queue("root", children=(Queue(_QUEUE),)))
    cluster = Cluster(state.base.nodes, queues, tuple(gangs), foreign=state.base.foreign)
    return with_foreign(cluster, list(state.pods.values()))


def replacements(state: State, pods: Sequence[RunningPod]) -> Iterator[list[RunningPod]]:
    """Yield the pods that find a node, on the likeliest ones. For a single pod, go on with each other node."""
    cluster = with_waiting_pods(state, pods)
    bound = _bind(cluster, pods)
    yield bound
    while bound and len(pods) == 1:
        nodes = (replace(node, schedulable=False) if node.name == bound[0].node else node for node in cluster.nodes)
        cluster = replace(cluster, nodes=tuple(nodes))
        if bound := _bind(cluster, pods):
            yield bound


def _bind(cluster: Cluster, pods: Sequence[RunningPod]) -> list[RunningPod]:
    charge()
    nodes = {cell.application: cell.node for cell in get_policy("kubernetes").run(cluster).placement.assignments}
    return [replace(pod, node=nodes[pod.name]) for pod in pods if pod.name in nodes]
