"""A state of the ray spec as a cluster."""

from __future__ import annotations

from typing import Any

from model.scene import Scene
from specs.ray.parameters import Scope


def picture(scope: Scope, s: Any, cluster: Scene) -> None:
    """An instance has room for one job while the cloud lists it."""
    cluster.gang("jobs")
    cluster.pods("jobs", pending=s.pending)
    for i in s.Instance:
        group = f"Instances of group {s.second[i] + 1}" if scope.types > 1 else "Instances"
        node = "" if s.node[i] == "NONE" else f", node {s.node[i]}"
        cluster.node(i, s.cloud[i], rack=group, status=s.status[i] + node)
        cluster.pods("jobs", i, running=s.node[i] == "BUSY")
    cluster.note(f"min_workers {scope.min_workers}, max_workers {s.most}")
    if s.constraint:
        cluster.note(f"request_resources: {s.constraint}")
    if s.extra:
        cluster.note(f"Cloud instances without a record: {s.extra}")
    if scope.autoscaler_crashes and not s.alive:
        cluster.note("The autoscaler is down")
