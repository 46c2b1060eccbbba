"""The autoscaler loop: read the cloud and the GCS, run the reconciler, and let subscribers act on its changes.

The caller passes the time to ``loop``. Ray runs it every five seconds.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol

from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.instance_manager.config import AutoscalingConfig
from reference.schedulers.ray.instance_manager.instance import InstanceUpdateEvent, ManagedInstance, ReconcileError
from reference.schedulers.ray.instance_manager.manager import InstanceManager
from reference.schedulers.ray.instance_manager.observed import ClusterState, Observed
from reference.schedulers.ray.instance_manager.provider import CloudProvider, CloudUnavailableError
from reference.schedulers.ray.instance_manager.reconciler import Reconciler
from reference.schedulers.ray.instance_manager.subscribers import (
    CloudInstanceUpdater,
    CloudResourceMonitor,
    Drains,
    Installs,
    RayInstaller,
    RayStopper,
)
from reference.schedulers.ray.reply import SchedulingReply
from reference.schedulers.ray.scheduler import ResourceDemandScheduler


class Gcs(Drains, Protocol):
    """Ray's view of the cluster."""

    def cluster_state(self) -> ClusterState:
        """Return the nodes and the pending demand."""


@dataclass(frozen=True, slots=True)
class Loop:
    """The instance updates of one loop, in order. If it ended early, ``error`` says why and ``reply`` is None."""

    events: tuple[InstanceUpdateEvent, ...]
    reply: SchedulingReply | None
    error: str = ""


class Autoscaler:
    """The autoscaler of one cluster. ``installs`` installs Ray on instances if the configuration asks for that.

    The next loop reads the errors of the subscribers ``stopper`` and ``installer``.
    """

    def __init__(
        self, provider: CloudProvider, gcs: Gcs, installs: Installs, edition: Edition = Edition.CURRENT
    ) -> None:
        self.manager = InstanceManager(edition)
        self._provider, self._gcs = provider, gcs
        self.stopper = RayStopper(gcs)
        self.installer = RayInstaller(installs, self.manager.get)
        self.is_running = True
        self._monitor = monitor = CloudResourceMonitor()
        self._events: list[InstanceUpdateEvent] = []
        self.manager.subscribe(self)
        for each in (CloudInstanceUpdater(provider, edition), self.stopper, self.installer, monitor):
            self.manager.subscribe(each)
        self._scheduler = ResourceDemandScheduler(edition)
        self.reconciler = Reconciler(self.manager, self._scheduler, monitor, edition)

    @property
    def instances(self) -> tuple[ManagedInstance, ...]:
        """All instances, including terminated ones."""
        return self.manager.instances

    def notify(self, events: Sequence[InstanceUpdateEvent], now_ms: int) -> None:
        """Collect the events for the result of ``loop``."""
        self._events += events

    def crash(self) -> None:
        """End the process, which keeps its instances and errors only in memory. The cluster launcher leaves it down."""
        self.is_running = False
        self.manager.clear()
        self._monitor.clear()
        self._scheduler.clear()
        self.stopper.errors, self.installer.errors = [], []

    def restart(self) -> None:
        """Replace the process, as Kubernetes does under KubeRay. The next loop adopts what the cloud and GCS list."""
        self.crash()
        self.is_running = True

    def loop(self, config: AutoscalingConfig, now_ms: int) -> Loop:
        """Run one loop. An error ends it early, and loses the errors that subscribers and the cloud had reported."""
        if not self.is_running:
            return Loop((), None, "the autoscaler has crashed")
        self._events = []
        stop_errors, self.stopper.errors = tuple(self.stopper.errors), []
        install_errors, self.installer.errors = tuple(self.installer.errors), []
        try:
            cluster, cloud = self._gcs.cluster_state(), self._provider.non_terminated()
            errors = tuple(self._provider.poll_errors())
            seen = Observed(cluster, cloud, errors, stop_errors, install_errors)
            reply = self.reconciler.reconcile(seen, config, now_ms)
        except (ReconcileError, CloudUnavailableError) as error:
            return Loop(tuple(self._events), None, str(error))
        return Loop(tuple(self._events), reply)
