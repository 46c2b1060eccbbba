"""The inputs of a loop: the cloud, the GCS and the subscribers' errors."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum

from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.instance_manager.provider import CloudError, CloudInstance
from reference.schedulers.ray.request import Counted, GangResourceRequest

HEAD_RESOURCE = "node:__internal_head__"
"""The resource that identifies the head node."""


class RayNodeStatus(Enum):
    """The status of a Ray node in the GCS."""

    RUNNING = "RUNNING"
    IDLE = "IDLE"
    DRAINING = "DRAINING"
    DEAD = "DEAD"

    @property
    def is_up(self) -> bool:
        """Whether the node accepts work."""
        return self in (RayNodeStatus.RUNNING, RayNodeStatus.IDLE)


@dataclass(frozen=True, slots=True)
class RayNode:
    """A node in the GCS, which keeps dead nodes for a while. Without ``cloud_instance`` it is unmanaged."""

    id: str
    cloud_instance: str
    type: str
    status: RayNodeStatus = RayNodeStatus.RUNNING
    total: Mapping[str, Amount] = field(default_factory=dict)
    available: Mapping[str, Amount] = field(default_factory=dict)
    labels: Mapping[str, str] = field(default_factory=dict)
    dynamic_labels: Mapping[str, str] = field(default_factory=dict)
    idle_ms: int = 0

    @property
    def is_head(self) -> bool:
        return HEAD_RESOURCE in self.total


@dataclass(frozen=True, slots=True)
class ClusterState:
    """The Ray nodes and the pending demand. ``constraints`` comes from ``request_resources``."""

    nodes: tuple[RayNode, ...] = ()
    requests: tuple[Counted, ...] = ()
    gangs: tuple[GangResourceRequest, ...] = ()
    constraints: tuple[Counted, ...] = ()


@dataclass(frozen=True, slots=True)
class Observed:
    """All inputs of one loop. ``stop_errors`` and ``install_errors`` are instance IDs."""

    cluster: ClusterState
    cloud: Mapping[str, CloudInstance]
    cloud_errors: tuple[CloudError, ...] = ()
    stop_errors: tuple[str, ...] = ()
    install_errors: tuple[str, ...] = ()
