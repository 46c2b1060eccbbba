"""What the eviction of a running pod costs, beyond a restart of that pod."""

from __future__ import annotations

import enum
from collections import Counter
from collections.abc import Mapping
from typing import Final

from reference.cluster.cluster import Cluster, RunningPod
from reference.cluster.controller import Controller, Needs, PodLoss
from reference.cluster.status import GangStatus

_ALWAYS_REPLACING: Final = ("ReplicaSet", "ReplicationController", "StatefulSet")


class Harm(enum.IntEnum):
    """From the least to the worst."""

    NONE = 0
    UNKNOWN_OWNER = 1
    """The input lacks the pod's workload, so it is only assumed to return."""
    INTERRUPTS_GANG = 2
    ENDS_WORK = 3
    """Nothing creates the pod again, or its job may fail."""


def harm_by_pod(cluster: Cluster) -> dict[str, Harm]:
    """Return the harm of evicting each bound pod alone."""
    gangs = cluster.gangs()
    bound = Counter(pod.application for pod in cluster.running)
    return {pod.name: _harm(pod, gangs, bound) for pod in (*cluster.running, *cluster.foreign)}


def reaction_to_move(pod: RunningPod, gangs: Mapping[str, GangStatus], moved_pods: int = 1) -> PodLoss | None:
    """Return what the pod's controller does if it loses this many pods to moves, or None if none is known."""
    controller = _controller(pod, gangs)
    if controller is None:
        return None
    reaction, _ = (controller.on_drain or controller).reaction([pod.task_group], moved_pods)
    return reaction


def _controller(pod: RunningPod, gangs: Mapping[str, GangStatus]) -> Controller | None:
    return pod.controller or (gangs[pod.application].controller if pod.application in gangs else None)


def _harm(pod: RunningPod, gangs: Mapping[str, GangStatus], bound: Mapping[str, int]) -> Harm:
    reaction = reaction_to_move(pod, gangs)
    if reaction in (PodLoss.RESTART, PodLoss.RESTART_GROUP):
        return Harm.INTERRUPTS_GANG
    is_driver = ("spark-role", "driver") in pod.neighbours.labels
    if pod.is_bare or is_driver or reaction in (PodLoss.ABORT, PodLoss.IGNORE, PodLoss.UNKNOWN):
        return Harm.ENDS_WORK
    controller = _controller(pod, gangs)
    has_peers = controller is not None and controller.may_need is not Needs.ANY_POD
    if gang := gangs.get(pod.application):
        is_running = bound[gang.name] + gang.succeeded >= gang.minimum
        has_peers = (has_peers or gang.minimum > 1) and is_running and bound[gang.name] > 1
    if has_peers:
        return Harm.INTERRUPTS_GANG
    if controller is None and pod.origin and not (pod.origin.has_workload or pod.origin.kind in _ALWAYS_REPLACING):
        return Harm.UNKNOWN_OWNER
    return Harm.NONE
