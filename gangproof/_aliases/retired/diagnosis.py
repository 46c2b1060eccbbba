"""Released names of ``solver_placement.explain.diagnosis``."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from reference.cluster import Cluster
from reference.cluster.edits import is_expected_to_finish, is_long_running, without_foreign


def only_gangs(cluster: Cluster, names: Collection[str], pods: Collection[str] = ()) -> Cluster:
    """Return the cluster after all other work that can finish has finished, except for ``pods``."""
    settings, present = (
        cluster.settings,
        {*names, *(pod.application for pod in cluster.running if is_long_running(pod))},
    )
    if settings.kueue:
        workloads = tuple(each for each in settings.kueue.workloads if each.name in present)
        settings = replace(settings, kueue=replace(settings.kueue, workloads=workloads))
    return replace(
        without_foreign(
            cluster, {pod.name for pod in cluster.foreign if is_expected_to_finish(pod) and pod.name not in pods}
        ),
        applications=tuple(app for app in cluster.applications if app.name in names),
        statuses=tuple(each for each in cluster.statuses if each.name in present),
        running=tuple(
            p
            for p in cluster.running
            if is_long_running(p) or p.name in pods or (p.application in names and not p.is_terminating)
        ),
        settings=settings,
    )
