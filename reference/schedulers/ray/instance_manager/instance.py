"""The instance manager's records and update events. Times are in milliseconds."""

from dataclasses import dataclass

from reference.schedulers.ray.node import TerminationCause
from reference.schedulers.ray.request import InstanceStatus, NodeKind


class ReconcileError(Exception):
    """Ends a reconciler loop early. Changes made so far remain."""


@dataclass(frozen=True, slots=True)
class ManagedInstance:
    """An instance, from QUEUED to TERMINATED. ``history`` has each status with its start time.

    ``cloud_instance``, ``node_id`` (the Ray node) and ``launch_request`` are empty until they are known.
    """

    id: str
    type: str
    history: tuple[tuple[InstanceStatus, int], ...]
    cloud_instance: str = ""
    node_id: str = ""
    kind: NodeKind = NodeKind.UNMANAGED
    launch_request: str = ""

    @property
    def status(self) -> InstanceStatus:
        """The current status."""
        return self.history[-1][0]

    def times(self, status: InstanceStatus) -> list[int]:
        """Return the times at which it entered ``status``."""
        return [at for entered, at in self.history if entered is status]

    def is_stuck(self, seconds: float, now_ms: int) -> bool:
        """Return whether its current status is older than ``seconds``."""
        return now_ms - self.history[-1][1] > seconds * 1000


@dataclass(frozen=True, slots=True)
class TerminationRequest:
    """The cause of a termination, and the Ray node to stop."""

    cause: TerminationCause
    node_id: str = ""


@dataclass(frozen=True, slots=True)
class InstanceUpdateEvent:
    """Sets an instance's status and the other non-empty fields. Only ``upsert`` may create an instance."""

    instance: str
    status: InstanceStatus
    type: str = ""
    cloud_instance: str = ""
    node_id: str = ""
    kind: NodeKind = NodeKind.UNMANAGED
    launch_request: str = ""
    upsert: bool = False
    termination: TerminationRequest | None = None
