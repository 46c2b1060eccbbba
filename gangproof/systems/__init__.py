"""The scheduling systems. Each has a folder with a ``Profile``, which is registered here."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from gangproof.systems import coscheduling, kai, kubernetes, kueue, ray, volcano, yunikorn
from gangproof.systems.profile import Profile
from reference.cluster import Caveat, Cluster
from reference.framework import PolicyRun, get_policy

PROFILES: Final[dict[str, Profile]] = {}
DEFAULT_POLICIES: Final[dict[str, str]] = {}
"""The policy of each system that has a reference scheduler."""
STAND_INS: Final[dict[str, str]] = {}
"""The closest policy for each system that has none."""


def register(profile: Profile) -> None:
    """Add a system."""
    PROFILES[profile.name] = profile
    (STAND_INS if profile.is_stand_in else DEFAULT_POLICIES)[profile.name] = profile.policy


for _system in (yunikorn, volcano, kubernetes, kueue, ray, kai, coscheduling):
    register(_system.PROFILE)

SYSTEMS: Final = tuple(PROFILES)
"""The bundled systems."""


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
