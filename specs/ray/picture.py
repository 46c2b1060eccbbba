"""A state of the ray spec as a cluster."""

from types import SimpleNamespace
from typing import Any, Final

from model.scene import Scene
from specs.ray.life_cycle import HAS_CLOUD_INSTANCE
from specs.ray.parameters import CheckedParameters

_STAGES: Final = {
    # How each status counts in the bar of the workers, and what it means.
    "ABSENT": (None, "no record"),
    "QUEUED": ("pending", "launch queued"),
    "REQUESTED": ("pending", "launch requested"),
    "ALLOCATED": ("pending", "launched"),
    "RAY_INSTALLING": ("pending", "installing Ray"),
    "RAY_RUNNING": ("running", "recorded as running"),
    "RAY_STOP_REQUESTED": ("leaving", "asked to drain"),
    "RAY_STOPPING": ("leaving", "stopping"),
    "RAY_STOPPED": ("leaving", "stopped"),
    "ALLOCATION_TIMEOUT": ("leaving", "start timed out"),
    "RAY_INSTALL_FAILED": ("leaving", "installation failed"),
    "TERMINATING": ("leaving", "terminating"),
    "TERMINATION_FAILED": ("leaving", "termination failed"),
    "TERMINATED": (None, "terminated"),
    "ALLOCATION_FAILED": (None, "launch failed"),
}


def picture(scope: CheckedParameters | SimpleNamespace, s: Any, cluster: Scene) -> None:
    """An instance has room for one job while the cloud lists it. A worker group is drawn like a gang.

    The picture says only what the state shows. How it came about differs between runs and between variations.
    """
    cluster.gang("jobs", status=f"{s.pending} pending" if s.pending else "")
    cluster.pods("jobs", pending=s.pending)
    for i in s.Instance:
        group = f" of group {s.second[i] + 1}" if scope.types > 1 else ""
        stage, status = _STAGES.get(s.status[i], (None, s.status[i].lower()))  # a variation may add one
        is_up = s.node[i] in ("IDLE", "BUSY")  # the record lags behind this
        if stage == "pending" and is_up:
            stage = "running"
        elif stage == "running" and not is_up:
            stage = "leaving"
        if s.node[i] != "NONE":
            status += f", Ray is {s.node[i].lower()}"
        elif not s.cloud[i] and s.status[i] in HAS_CLOUD_INSTANCE:
            status += ", not listed by the cloud"
        cluster.node(i, s.cloud[i], rack=f"Instances{group}", status=status)
        cluster.pods("jobs", i, running=s.node[i] == "BUSY")
        if (workers := f"workers{group}") not in cluster.gangs:
            cluster.gang(workers, scope.min_workers)
        if stage:
            cluster.pods(workers, None, **{stage: 1})
    cluster.note(f"min_workers {scope.min_workers}, max_workers {s.most}{' in each group' if scope.types > 1 else ''}")
    if scope.max_nodes:
        cluster.note(f"At most {scope.max_nodes} in all groups together")
    if s.constraint:
        cluster.note(f"request_resources: {s.constraint}")
    if s.extra:
        cluster.note(f"Cloud instances not yet matched to a record: {s.extra}")
    if scope.autoscaler_crashes and not s.alive:
        cluster.note("The autoscaler is down")


def picture_of_design(sizes: dict[str, Any], s: Any, cluster: Scene) -> None:
    """The picture of design.py alone. ``sizes`` has its parameters."""
    picture(SimpleNamespace(**sizes, types=1, max_nodes=0, autoscaler_crashes=0), s, cluster)
