"""The size limit of the reference schedulers."""

from __future__ import annotations

from reference.cluster import Cluster
from reference.errors import InputError

MAX_PODS = 2_000_000
"""A reference scheduler keeps an object for each pod, so this bounds its memory."""


def refuse_too_many_pods(cluster: Cluster) -> None:
    """Raise InputError if the gangs have more than ``MAX_PODS`` pods in total."""
    pods = sum(group.max_pods for app in cluster.applications for group in app.task_groups)
    if pods > MAX_PODS:
        expected = f"at most {MAX_PODS:,} for a reference scheduler"
        raise InputError(f"{pods:,} pods in all gangs", expected, where="gangs")


MOST_PODS = MAX_PODS  # released name
