"""The scheduling systems by name. Each is listed here, and has a folder in ``gangproof/systems``.

A system is what a cluster runs, such as ``volcano``. A policy is a function that makes one placement, and a system's
own policy is our reference scheduler of it. For example, ``default_policy`` of a cluster of ``yunikorn`` is
``yunikorn-current``. KAI has no reference scheduler, so Volcano's stands in for it, with a caveat.
"""

from __future__ import annotations

import pkgutil
from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from gangproof.analysis.profiles.autoscaling import autoscaler_caveats
from gangproof.analysis.profiles.profile import Profile
from gangproof.analysis.profiles.releases import Prediction, Release, Releases
from reference.cluster import Caveat, Cluster, Effect, Placement
from reference.framework import get_policy

if TYPE_CHECKING:
    from reference.dynamics import Scheduler

_PACKAGE: Final = "gangproof.systems"
"""Each system's folder there has profile.py with its ``PROFILE``, and releases.py with its ``RELEASES``."""

DEFAULT_POLICIES: Final = {
    "yunikorn": "yunikorn-current",
    "volcano": "volcano",
    "kubernetes": "kubernetes",
    "kueue": "kueue",
    "ray": "kubernetes",
}
"""The policy of each system that has a reference scheduler. A system is a value of ``Cluster.system``."""
STAND_INS: Final = {"kai": "volcano", "coscheduling": "kubernetes"}
"""The closest policy for each system that has none."""
SYSTEMS: Final = (*DEFAULT_POLICIES, *STAND_INS)


def profile_of(system: str | None) -> Profile:
    """Return the profile of a system, which is imported on first use. That of an unknown system is empty."""
    if system not in DEFAULT_POLICIES and system not in STAND_INS:
        return Profile()
    profile: Profile = pkgutil.resolve_name(f"{_PACKAGE}.{system}.profile:PROFILE")
    return profile


def default_policy(cluster: Cluster) -> str:
    """Return the name of the cluster's own policy. Input that names no system, such as a trace, gets ``yunikorn``."""
    return DEFAULT_POLICIES.get(cluster.system) or STAND_INS.get(cluster.system, "yunikorn")


def system_of(policy: str) -> str | None:
    """Return the system that ``policy`` is the reference scheduler of."""
    return next((system for system, own in DEFAULT_POLICIES.items() if own == policy), None)


def scheduler_of(policy: str, options: Mapping[str, object] | None = None) -> Scheduler:
    """Return a policy as the scheduler of the transition model."""
    from reference.dynamics import Scheduler

    return (profile_of(system_of(policy)).scheduler or Scheduler)(get_policy(policy), options)


def stand_in_caveats(cluster: Cluster, policy: str) -> tuple[Caveat, ...]:
    """Return a caveat if ``policy`` only stands in for the cluster's scheduler."""
    if STAND_INS.get(cluster.system) != policy:
        return ()
    return (
        Caveat(
            "scheduler",
            f"gangproof has no model of {cluster.system}, so its model of {policy} stands in for it",
            # KAI has rules of its own, which may explain any refusal that it reports.
            effects=Effect.ASSUMES | Effect.HIDES_USAGE if cluster.system == "kai" else Effect.ASSUMES,
        ),
    )


def releases_of(system: str) -> Releases | None:
    """Return what is known about the releases of a system, or None if it is not modelled."""
    if system not in DEFAULT_POLICIES:
        return None
    # They are no part of the profile, because a command that runs no scheduler also names the release.
    releases: Releases = pkgutil.resolve_name(f"{_PACKAGE}.{system}.releases:RELEASES")
    return releases


def release_of(system: str, tag: str) -> Release | None:
    """Return the running and the modelled release of a system."""
    if system in STAND_INS:
        return Releases(system, f"{STAND_INS[system]} (a stand-in)").describe(tag)
    releases = releases_of(system)
    return releases.describe(tag) if releases else None


def release_for_pods(system: str, tag: str) -> Release | None:
    """Return `release_of` for an answer about pods. Those of KAI or Ray are placed by the model of another system."""
    release = release_of(system, tag)
    if release is None:
        return None
    policy = DEFAULT_POLICIES.get(system) or STAND_INS[system]
    return replace(release, has_own_model=system_of(policy) == system)


def installation_caveats(cluster: Cluster, policy: str, schedule: Callable[[], Placement]) -> tuple[Caveat, ...]:
    """Return what the real scheduler and the node autoscaler mean for the gangs, under the cluster's own policy."""
    releases, prediction = releases_of(cluster.system), Prediction(cluster, schedule)
    if releases is None or policy != default_policy(cluster):
        return ()
    profile = profile_of(cluster.system)
    own = (*profile.caveats(cluster), *profile.decision_caveats(prediction))
    return (*releases.caveats(prediction), *autoscaler_caveats(prediction), *own)
