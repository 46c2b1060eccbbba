"""The policy that predicts each scheduling system."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Cluster
from reference.framework import PolicyRun, get_policy

DEFAULT_POLICIES: Final = {
    "yunikorn": "yunikorn-current",
    "volcano": "volcano",
    "kubernetes": "kubernetes",
    "kueue": "kueue",
    "ray": "kubernetes",  # Ray's autoscaler launches nodes; kube-scheduler places the pods of a RayCluster.
}
STAND_INS: Final = {"kai": "volcano", "coscheduling": "kubernetes"}
"""The closest policy for each system that has no reference scheduler."""
SYSTEMS: Final = (*DEFAULT_POLICIES, *STAND_INS)


def default_policy(cluster: Cluster) -> str:
    """Return the name of the cluster's own policy. Input that names no system, such as a trace, gets ``yunikorn``."""
    return DEFAULT_POLICIES.get(cluster.system) or STAND_INS.get(cluster.system, "yunikorn")


def stand_in_caveats(cluster: Cluster, policy: str) -> tuple[Caveat, ...]:
    """Return a caveat if ``policy`` only stands in for the cluster's scheduler."""
    if STAND_INS.get(cluster.system) != policy:
        return ()
    return (Caveat("scheduler", f"there is no reference scheduler of {cluster.system}: {policy} stands in for it"),)


def run_scheduler(
    cluster: Cluster, policy: str | None = None, options: Mapping[str, object] | None = None
) -> PolicyRun:
    """Run ``policy``, by default the cluster's own scheduler. Raises InputError for an unknown policy or option."""
    run = get_policy(policy or default_policy(cluster)).run(cluster, options)
    return replace(run, caveats=(*stand_in_caveats(cluster, run.policy), *run.caveats))
