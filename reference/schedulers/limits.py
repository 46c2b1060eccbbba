"""How large a cluster the reference schedulers take."""

from __future__ import annotations

from reference.cluster import Cluster
from reference.errors import InputError

MAX_PODS = 2_000_000
"""Each pod is an object of its own in a reference scheduler; memory lasts for these."""


def refuse_too_many_pods(cluster: Cluster) -> None:
    """Raises InputError for more than ``MAX_PODS`` pods in all gangs."""
    pods = sum(group.most for app in cluster.applications for group in app.task_groups)
    if pods > MAX_PODS:
        expected = f"at most {MAX_PODS:,} for a reference scheduler"
        raise InputError(f"{pods:,} pods in all gangs", expected, where="gangs")
