"""Keeps objects that were created after the snapshot from advancing YuniKorn's timers.

The model's scheduler takes the newest time in a cluster for the present. A job from a later file would make every
placeholder time out, and every preemption delay pass.
"""

from collections.abc import Sequence
from dataclasses import replace

from reference.cluster import Application, Cluster, RunningPod
from reference.manifests.core.pods import Pod
from reference.manifests.core.times import Times


def without_later_times(cluster: Cluster, pods: Sequence[Pod], times: Times) -> Cluster:
    """Make a later gang one that is submitted now, as a manifest is, and a later pod one that has just started."""
    later = {pod.full_name for pod in pods if pod.is_bound and times.seen_at(pod) > times.present}
    if not later and all(gang.definition.created <= times.present for gang in cluster.statuses):
        return cluster
    own = (pod for pod in (*cluster.running, *cluster.foreign) if pod.name not in later)
    now = max((max(pod.created, pod.started) for pod in own), default=0)
    if cluster.settings.yunikorn:
        now = max(now, cluster.settings.yunikorn.snapshot_time)

    def gang_now(gang: Application) -> Application:
        return replace(gang, created=0) if gang.created > times.present else gang

    def pod_now(pod: RunningPod) -> RunningPod:
        return replace(pod, created=min(pod.created, now), started=min(pod.started, now)) if pod.name in later else pod

    return replace(
        cluster,
        applications=tuple(map(gang_now, cluster.applications)),
        statuses=tuple(replace(gang, definition=gang_now(gang.definition)) for gang in cluster.statuses),
        running=tuple(map(pod_now, cluster.running)),
        foreign=tuple(map(pod_now, cluster.foreign)),
    )
