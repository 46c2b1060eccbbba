"""Released names of ``solver_placement.explain.edits``."""

from __future__ import annotations

from dataclasses import replace

from reference.cluster import (
    Cluster,
    RunningPod,
)
from reference.cluster.status import Lifetime


def uncertain_work(cluster: Cluster) -> list[str]:
    """Return the gangs, and the pods outside gangs, that may end or stay."""
    gangs = [each.name for each in cluster.statuses if each.lifetime is Lifetime.UNCERTAIN]
    pods = [pod for pod in (*cluster.running, *cluster.foreign) if pod.lifetime is Lifetime.UNCERTAIN]
    return sorted({*gangs, *(pod.name if pod.is_terminating else pod.application or pod.name for pod in pods)})


def if_uncertain_work_stays(cluster: Cluster) -> Cluster:
    """Return the cluster in which that work is a service."""

    def staying(pod: RunningPod) -> RunningPod:
        if pod.lifetime is not Lifetime.UNCERTAIN:
            return pod
        if pod.is_terminating:  # it stays, but not as a member of its gang
            pod = replace(pod, is_terminating=False, application="", task_group="")
        return replace(pod, lifetime=Lifetime.SERVICE)

    running, foreign = (tuple(map(staying, pods)) for pods in (cluster.running, cluster.foreign))
    gangs = (replace(g, lifetime=Lifetime.SERVICE) if g.lifetime is Lifetime.UNCERTAIN else g for g in cluster.statuses)
    return replace(cluster, running=running, foreign=foreign, statuses=tuple(gangs))
