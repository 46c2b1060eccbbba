"""The share of each queue in a snapshot, as the cluster's queue plugin computes it."""

from __future__ import annotations

from dataclasses import dataclass

from reference.cluster import PODS, Cluster, Resources
from reference.schedulers.volcano.amounts import Exact
from reference.schedulers.volcano.options import Options
from reference.schedulers.volcano.plugins.capacity import Capacity
from reference.schedulers.volcano.plugins.proportion import Proportion
from reference.schedulers.volcano.snapshot import Snapshot


@dataclass(frozen=True, slots=True)
class QueueShare:
    """Amounts are rounded down, and leave out ``pods``."""

    deserved: Resources
    """A hard limit under proportion. Under capacity, the amount that the queue may reclaim."""
    real_capability: Resources
    """The capability, less the guarantees of other queues. A resource that is not listed is unlimited."""
    allocated: Resources
    request: Resources


def queue_shares(cluster: Cluster) -> dict[str, QueueShare]:
    """Return the share of each queue once all pods of the waiting gangs exist.

    proportion gives none to a queue without jobs. The result is empty if no queue plugin is configured.
    """
    snapshot = Snapshot(cluster, Options())
    snapshot.create_pods(of_all=True)
    return {
        name: QueueShare(_rounded(attr.deserved), *map(_rounded, (attr.real_capability, attr.allocated, attr.request)))
        for plugin in snapshot.scheduler.open_session().plugins.values()
        if isinstance(plugin, Proportion | Capacity)
        for name, attr in plugin.attrs.items()
    }


def _rounded(amounts: Exact) -> Resources:
    return Resources({name: int(amount) for name, amount in amounts.items() if name != PODS})
