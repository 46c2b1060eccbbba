"""The reference schedulers. ``reference.framework.registry`` lists them by name.

``ray`` is not a policy: an autoscaler decides which nodes to launch, not where pods go.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from reference.cluster import Cluster
from reference.cluster.features import Feature, refuse
from reference.framework.policy import Scheduler
from reference.framework.registry import RegistryView, get_policy
from reference.schedulers.result import LogEntry, ScheduleResult

POLICIES: Final[Mapping[str, Scheduler]] = RegistryView(
    lambda policy: policy.schedule, ("yunikorn", "yunikorn-current", "volcano", "kubernetes")
)
"""The policies that are bound to a spec."""
SUPPORTED_FEATURES: Final[Mapping[str, frozenset[Feature]]] = RegistryView(lambda policy: policy.features, POLICIES)
"""The features that each of ``POLICIES`` supports."""


def schedule(cluster: Cluster, policy: str = "yunikorn", **options: object) -> ScheduleResult:
    """Run ``policy`` on ``cluster`` until nothing more can be placed.

    Raises InputError for an unknown policy, a bad option or an unsupported rule. ``Policy.run`` drops such rules.
    """
    chosen = get_policy(policy)
    refuse(cluster, chosen.supported_on(cluster, options), policy)
    return chosen.schedule(cluster, **options)


__all__ = ["SUPPORTED_FEATURES", "POLICIES", "LogEntry", "ScheduleResult", "Scheduler", "schedule"]
