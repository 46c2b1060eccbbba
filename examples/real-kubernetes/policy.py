"""kube-scheduler as a policy: `exec:python policy.py`, or `policy.py:POLICY`, which keeps its process."""

from functools import partial

from kube import CONFIGURATION, PROGRAM, member, pod_group

from reference.cluster import Cluster
from reference.cluster.features import Feature
from reference.external.real import objects
from reference.external.real.policies import Counts, in_batches, running_pods, serve, waiting_pods
from reference.external.real.program import ask
from reference.framework import Policy

_WITHOUT_PREEMPTION = {"profiles": [{"plugins": {"multiPoint": {"disabled": [{"name": "DefaultPreemption"}]}}}]}


def schedule(cluster: Cluster, program: str = PROGRAM) -> Counts:
    """kube-scheduler has no queues, so a gang reaches it only if all limits of its queue have room."""
    return in_batches(cluster, partial(_bind, program))


def _bind(program: str, cluster: Cluster) -> dict[str, str]:
    created = [*map(objects.node, cluster.nodes), *objects.occupants(cluster)]
    created += [*objects.Peers(cluster).replica_sets(), *running_pods(cluster)]
    created += [pod_group(gang.name, gang.members, gang.priority) for gang in cluster.applications]
    created += [member(waiting.pod, waiting.gang.name) for waiting in waiting_pods(cluster)]
    # Nothing leaves, so one try of each gang is enough. The program runs ten cycles a second.
    seconds = 1 + len(cluster.applications) // 10
    state = ask(program, configuration=CONFIGURATION | _WITHOUT_PREEMPTION, create=created, quietSeconds=seconds)
    return {pod.removeprefix("default/"): node for pod, node in state["nodes"].items() if node}


POLICY = Policy("real-kubernetes", schedule, frozenset({Feature.PRIORITY}))

if __name__ == "__main__":
    serve(schedule, PROGRAM)
