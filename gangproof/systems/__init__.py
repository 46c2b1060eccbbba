"""The scheduling systems. Each is listed here, and has a folder with profile.py and releases.py."""

from __future__ import annotations

import pkgutil
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from gangproof.analysis.support import Support
from gangproof.systems.autoscaling import autoscaler_caveats
from gangproof.systems.profile import Profile
from gangproof.systems.releases import Prediction, Release, Releases
from reference.cluster import Caveat, Cluster, Effect, Placement
from reference.cluster.controller import Controller, PodLoss
from reference.framework import PolicyRun, get_policy, registry
from reference.framework.findings import as_caveats

if TYPE_CHECKING:
    from reference.dynamics import Scheduler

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
    profile: Profile = pkgutil.resolve_name(f"{__name__}.{system}.profile:PROFILE")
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
            f"there is no reference scheduler of {cluster.system}: {policy} stands in for it",
            # KAI has rules of its own, which may explain any refusal that it reports.
            effects=Effect.ASSUMES | Effect.HIDES_USAGE if cluster.system == "kai" else Effect.ASSUMES,
        ),
    )


def releases_of(system: str) -> Releases | None:
    """Return what is known about the releases of a system, or None if it is not modelled."""
    if system not in DEFAULT_POLICIES:
        return None
    # They are no part of the profile, because a command that runs no scheduler also names the release.
    releases: Releases = pkgutil.resolve_name(f"{__name__}.{system}.releases:RELEASES")
    return releases


def release_of(system: str, tag: str) -> Release | None:
    """Return the running and the modelled release of a system."""
    releases = Releases(system, f"{STAND_INS[system]} (a stand-in)") if system in STAND_INS else releases_of(system)
    return releases.describe(tag) if releases else None


def installation_caveats(cluster: Cluster, policy: str, schedule: Callable[[], Placement]) -> tuple[Caveat, ...]:
    """Return what the real scheduler and the node autoscaler mean for the gangs, under the cluster's own policy."""
    releases, prediction = releases_of(cluster.system), Prediction(cluster, schedule)
    if releases is None or policy != default_policy(cluster):
        return ()
    profile = profile_of(cluster.system)
    own = (*profile.caveats(cluster), *profile.decision_caveats(prediction))
    return (*releases.caveats(prediction), *autoscaler_caveats(prediction), *own)


def run_scheduler(
    cluster: Cluster, policy: str | None = None, options: Mapping[str, object] | None = None
) -> PolicyRun:
    """Run ``policy``, by default the cluster's own scheduler. Raises InputError for an unknown policy or option."""
    run = get_policy(policy or default_policy(cluster)).run(cluster, options)
    own = (*_whole_losses(cluster, run), *installation_caveats(cluster, run.policy, lambda: run.placement))
    caveats = (*stand_in_caveats(cluster, run.policy), *run.caveats, *own)
    if run.placement.evictions and not registry.is_external(run.policy):  # a user's policy has a guard that does this
        from reference.external.evictions import needless_evictions

        caveats += tuple(as_caveats(list(needless_evictions(run.cluster, run.placement))))

    def starting() -> set[str]:
        return set(run.placement.admitted) - scheduler_of(run.policy, options).timeouts_before(cluster, run).keys()

    if run.policy == default_policy(cluster) and not options:
        caveats += Support(cluster, caveats).contradictions(starting)
    return replace(run, caveats=caveats)


def _whole_losses(cluster: Cluster, run: PolicyRun) -> Iterator[Caveat]:
    """Name the victims whose controller then deletes their other pods too. A placement does not show that."""
    victims = {each.victim for each in run.placement.evictions if each.preemptor}
    gangs = cluster.gangs() if victims else {}
    for name in sorted({pod.application for pod in cluster.running if pod.name in victims} & gangs.keys()):
        lost = [pod.task_group for pod in cluster.running if pod.application == name and pod.name in victims]
        reaction, rule = (gangs[name].controller or Controller()).reaction(lost, len(lost))
        if reaction in (PodLoss.ABORT, PodLoss.RESTART, PodLoss.RESTART_GROUP):
            verb = "fails" if reaction is PodLoss.ABORT else "restarts"
            extent = "all pods of a task" if reaction is PodLoss.RESTART_GROUP else "all its pods"
            yield Caveat("pod loss", f"{name} loses {extent} and {verb}, because of {rule}", name, effects=Effect.NONE)
