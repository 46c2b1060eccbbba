"""The subscribers that act on instance updates: launch, terminate, drain, install, and track failures."""

# float: availabilities are scores that break ties between node types

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from typing import Final, Protocol

from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.instance_manager.instance import InstanceUpdateEvent, ManagedInstance
from reference.schedulers.ray.instance_manager.provider import CloudProvider
from reference.schedulers.ray.node import TerminationCause
from reference.schedulers.ray.request import InstanceStatus

INSTALL_ATTEMPTS: Final = 3
RECOVERY_S: Final = 600
"""The seconds after a launch timeout until its node type is fully available again."""
_FLOOR_S: Final = min(10, RECOVERY_S * 0.1)

Events = Sequence[InstanceUpdateEvent]


class CloudInstanceUpdater:
    """Launches REQUESTED instances and terminates TERMINATING ones. 2.48 does not deduplicate terminations."""

    def __init__(self, provider: CloudProvider, edition: Edition) -> None:
        self._provider, self._edition = provider, edition

    def notify(self, events: Events, now_ms: int) -> None:
        """Make one call for each launch request, then one for all terminations."""
        shapes: dict[str, Counter[str]] = {}
        for event in events:
            if event.status is InstanceStatus.REQUESTED:
                shapes.setdefault(event.launch_request, Counter())[event.type] += 1
        for request, shape in shapes.items():
            self._provider.launch(dict(shape), request)
        gone = [event.cloud_instance for event in events if event.status is InstanceStatus.TERMINATING]
        if self._edition.spares_restarted:
            gone = list(dict.fromkeys(gone))
        if gone:
            self._provider.terminate(gone)


class Drains(Protocol):
    """The interface for draining Ray nodes."""

    def drain(self, node_id: str, only_if_idle: bool) -> bool:
        """Ask the node to drain, and return whether it accepts."""


class RayStopper:
    """Drains RAY_STOP_REQUESTED instances. A node may refuse if it is no longer idle.

    ``errors`` has the instances that refused. The reader clears it.
    """

    def __init__(self, gcs: Drains) -> None:
        self._gcs = gcs
        self.errors: list[str] = []

    def notify(self, events: Events, now_ms: int) -> None:
        for event in events:
            if event.status is InstanceStatus.RAY_STOP_REQUESTED and event.termination is not None:
                idle = event.termination.cause is TerminationCause.IDLE
                if not self._gcs.drain(event.termination.node_id, idle):
                    self.errors.append(event.instance)


class Installs(Protocol):
    """The interface for installing Ray."""

    def install(self, instance: ManagedInstance) -> bool:
        """Make one attempt, and return whether it succeeded."""


class RayInstaller:
    """Installs Ray on RAY_INSTALLING instances, with three attempts. ``errors`` has those that failed.

    Ray installs in threads, over one or more loops. Here it is immediate.
    """

    def __init__(self, installs: Installs, instance: Callable[[str], ManagedInstance | None]) -> None:
        self._installs, self._instance = installs, instance
        self.errors: list[str] = []

    def notify(self, events: Events, now_ms: int) -> None:
        for event in events:
            if event.status is InstanceStatus.RAY_INSTALLING:
                there = self._instance(event.instance)
                if there is not None and not any(self._installs.install(there) for _ in range(INSTALL_ATTEMPTS)):
                    self.errors.append(event.instance)


class CloudResourceMonitor:
    """Tracks recent allocation failures by node type, so that the scheduler prefers other types. 2.48 has none."""

    def __init__(self) -> None:
        self._unavailable_since: dict[str, float] = {}

    def notify(self, events: Events, now_ms: int) -> None:
        """ALLOCATION_TIMEOUT marks the event's type, and RAY_RUNNING clears it."""
        for event in events:
            if event.status is InstanceStatus.ALLOCATION_TIMEOUT:
                self._unavailable_since[event.type] = now_ms / 1000
            elif event.status is InstanceStatus.RAY_RUNNING:
                self._unavailable_since.pop(event.type, None)

    def clear(self) -> None:
        """Forget all failures."""
        self._unavailable_since.clear()

    def cloud(self) -> Mapping[str, float]:
        """Return lower scores for later failures, and 0 for the latest."""
        last = max(self._unavailable_since.values(), default=0)
        return {name: 1 - at / last if last else 0 for name, at in self._unavailable_since.items()}

    def recoverable(self, now_ms: int) -> Mapping[str, float]:
        """Return 0 for ten seconds after a failure, then the elapsed fraction of ten minutes."""
        return {name: _recovered(now_ms / 1000 - at) for name, at in self._unavailable_since.items()}


def _recovered(seconds: float) -> float:
    return 0 if seconds < _FLOOR_S else min(1, seconds / RECOVERY_S)
