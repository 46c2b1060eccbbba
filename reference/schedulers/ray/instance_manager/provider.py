"""The interface of a cloud provider."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from reference.schedulers.ray.request import NodeKind


class CloudUnavailableError(Exception):
    """The cloud does not answer."""


@dataclass(frozen=True, slots=True)
class CloudInstance:
    """A cloud instance. IDs are never reused. It is listed before it has booted (``is_running``)."""

    id: str
    type: str
    kind: NodeKind = NodeKind.WORKER
    is_running: bool = True


@dataclass(frozen=True, slots=True)
class LaunchNodeError:
    """The launch of ``count`` instances of a type has failed."""

    launch_request: str
    type: str
    count: int


@dataclass(frozen=True, slots=True)
class TerminateNodeError:
    """The instance could not be terminated."""

    cloud_instance: str


CloudError = LaunchNodeError | TerminateNodeError


class CloudProvider(Protocol):
    """An asynchronous cloud API. Any call may raise CloudUnavailableError, which ends the loop."""

    def non_terminated(self) -> Mapping[str, CloudInstance]:
        """Return the instances by ID, in the cloud's order."""

    def launch(self, shape: Mapping[str, int], request: str) -> None:
        """Request instances. ``shape`` has their number by type."""

    def terminate(self, instances: Sequence[str]) -> None:
        """Request terminations. Instances that are already gone are ignored."""

    def poll_errors(self) -> Sequence[CloudError]:
        """Return the errors since the last call."""
