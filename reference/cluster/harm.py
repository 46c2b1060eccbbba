"""What the eviction of a running pod costs."""

import enum
from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple

from reference.cluster.cluster import Cluster, RunningPod
from reference.cluster.controller import Controller, Needs
from reference.cluster.loss_rules import PodLoss
from reference.cluster.status import GangStatus, Lifetime

_ALWAYS_REPLACING: Final = ("ReplicaSet", "ReplicationController", "StatefulSet")
_LEADER_WORKER_SET: Final = "leaderworkerset.sigs.k8s.io/name"
_GROUP_INDEX: Final = "leaderworkerset.sigs.k8s.io/group-index"
_SYSTEM_CRITICAL: Final = 2_000_000_000
"""The priority of system-cluster-critical. A user's class has at most half of it."""


class Harm(enum.IntEnum):
    """From the least to the worst."""

    NONE = 0
    LOSES_PROGRESS = 1
    LOSES_LOCAL_DATA = 2
    UNKNOWN_OWNER = 3
    """The input lacks the pod's workload, so it is only assumed to return."""
    INTERRUPTS_GANG = 4
    CRITICAL = 5
    OUTAGE = 6
    """It belongs to the last ready replica of a service."""
    ENDS_WORK = 7
    """Nothing creates the pod again, or its job may fail."""


class Service(NamedTuple):
    """The owner of pods that can stand in for each other. ``name`` has the form ``namespace/name``."""

    kind: str
    name: str


def harm_by_pod(cluster: Cluster) -> dict[str, Harm]:
    """Return the worst harm of evicting each bound pod alone."""
    gangs = cluster.gangs()
    bound = Counter(pod.application for pod in cluster.running)
    pods = (*cluster.running, *cluster.foreign)
    ready = ready_replicas(pods)
    return {pod.name: _harm(pod, gangs, bound, ready) for pod in pods}


def reaction_to_move(pod: RunningPod, gangs: Mapping[str, GangStatus], moved_pods: int = 1) -> PodLoss | None:
    """Return what the pod's controller does if it loses this many pods to moves, or None if none is known."""
    controller = _controller(pod, gangs)
    if controller is None:
        return None
    reaction, _ = (controller.losses.on_drain or controller.losses).reaction([pod.task_group], moved_pods)
    return reaction


def _controller(pod: RunningPod, gangs: Mapping[str, GangStatus]) -> Controller | None:
    return pod.controller or (gangs[pod.application].controller if pod.application in gangs else None)


def _harm(
    pod: RunningPod, gangs: Mapping[str, GangStatus], bound: Mapping[str, int], ready: Mapping[Service, int]
) -> Harm:
    if _may_end_work(pod, gangs):
        return Harm.ENDS_WORK
    if is_ready(pod) and (service := service_of(pod)) and ready[service] == 1:
        return Harm.OUTAGE
    if is_critical(pod):
        return Harm.CRITICAL
    if interrupts_gang(pod, gangs, bound):
        return Harm.INTERRUPTS_GANG
    if has_unknown_owner(pod, gangs):
        return Harm.UNKNOWN_OWNER
    if has_empty_dir(pod):
        return Harm.LOSES_LOCAL_DATA
    return Harm.LOSES_PROGRESS if loses_progress(pod) else Harm.NONE


def _may_end_work(pod: RunningPod, gangs: Mapping[str, GangStatus]) -> bool:
    reaction = reaction_to_move(pod, gangs)
    if reaction in (PodLoss.RESTART, PodLoss.RESTART_GROUP):
        return False
    is_driver = ("spark-role", "driver") in pod.neighbours.labels
    return pod.is_bare or is_driver or reaction in (PodLoss.ABORT, PodLoss.IGNORE, PodLoss.UNKNOWN)


def interrupts_gang(pod: RunningPod, gangs: Mapping[str, GangStatus], bound: Mapping[str, int]) -> bool:
    """Return whether other pods restart or wait without it. ``bound`` counts the pods of each gang."""
    if reaction_to_move(pod, gangs) in (PodLoss.RESTART, PodLoss.RESTART_GROUP):
        return True
    controller = _controller(pod, gangs)
    has_peers = controller is not None and controller.may_need is not Needs.ANY_POD
    if gang := gangs.get(pod.application):
        is_running = bound[gang.name] + gang.succeeded >= gang.minimum
        return (has_peers or gang.minimum > 1) and is_running and bound[gang.name] > 1
    return has_peers


def has_unknown_owner(pod: RunningPod, gangs: Mapping[str, GangStatus]) -> bool:
    """Return whether the input does not show what follows its eviction."""
    if pod.origin is None or _controller(pod, gangs) is not None:
        return False
    return not (pod.origin.has_workload or pod.origin.kind in _ALWAYS_REPLACING)


def service_of(pod: RunningPod) -> Service | None:
    """Return the service of which the pod is a replica, if any."""
    origin = pod.origin
    if not (origin and origin.name and (origin.kind in _ALWAYS_REPLACING or pod.lifetime is Lifetime.SERVICE)):
        return None
    if origin.kind == "StatefulSet" and (name := pod.neighbours.label_map.get(_LEADER_WORKER_SET)):
        return Service("LeaderWorkerSet", f"{pod.namespace}/{name}")  # each of its groups has a StatefulSet
    return Service(origin.kind, f"{pod.namespace}/{origin.name}")


def ready_replicas(pods: Iterable[RunningPod]) -> Counter[Service]:
    """Count the ready replicas of each service. That of a LeaderWorkerSet is a whole group of pods."""
    is_serving: dict[tuple[Service, str], bool] = {}
    for pod in pods:
        if service := service_of(pod):
            replica = service, pod.neighbours.label_map.get(_GROUP_INDEX, pod.name)
            is_serving[replica] = is_serving.get(replica, True) and is_ready(pod)
    return Counter(service for (service, _), serves in is_serving.items() if serves)


def is_ready(pod: RunningPod) -> bool:
    """Return whether the pod was ready in the snapshot, and not about to end."""
    return pod.origin is not None and pod.origin.is_ready and not pod.is_terminating


def is_critical(pod: RunningPod) -> bool:
    """Return whether its priority says that the cluster or its node needs it."""
    return pod.priority >= _SYSTEM_CRITICAL


def has_empty_dir(pod: RunningPod) -> bool:
    """Return whether it has a volume that is deleted with it."""
    return pod.origin is not None and pod.origin.has_empty_dir


def loses_progress(pod: RunningPod) -> bool:
    """Return whether it is part of a job, whose replacement starts over or from a checkpoint."""
    return pod.origin is not None and pod.lifetime is not Lifetime.SERVICE and not service_of(pod)
