"""The release of Kueue that runs, and the feature gates that are on in it."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Final

from reference.cluster import Caveat
from reference.manifests.core.index import Index
from reference.manifests.core.releases import running_tag, version_of
from reference.parsing.document import Field

Release = tuple[int, ...]
"""Major, minor and patch number. Empty if unknown."""

MODELLED: Final = (0, 17, 8)
_NEVER: Final = (9, 0)
_ON_SINCE: Final[dict[str, Release]] = {
    "AdmissionGatedBy": (0, 19),
    "DisableWaitForPodsReady": _NEVER,
    "FairSharingPreemptWithinNominal": (0, 17),
    "FairSharingPrioritizeNonBorrowing": (0, 17),
    "LocalQueueDefaulting": (0, 12),
    "ManagedJobsNamespaceSelectorAlwaysRespected": (0, 15),
    "PartialAdmission": (0, 5),
    "PrioritySortingWithinCohort": (0, 6),
    "QuotaCheckStrategy": (0, 19),
    "ReclaimablePods": (0, 0),
    "TopologyAwareScheduling": (0, 14),
    "WorkloadPriorityClassDefaulting": (0, 20),
}
"""The gates that are modelled, with the first release that enables each by default (pkg/features/kube_features.go)."""
_BACKPORTS: Final[dict[str, tuple[Release, ...]]] = {
    "FairSharingPreemptWithinNominal": ((0, 15, 6), (0, 16, 3)),
    "FairSharingPrioritizeNonBorrowing": ((0, 15, 5), (0, 16, 2)),
}
"""The patch releases that enable a gate on an earlier branch."""
DRA_BY_DEFAULT: Final = (0, 18)
_DRA: Final = ("KueueDRAIntegration", "DynamicResourceAllocation")
"""The gate of the support for DRA, and its earlier name."""
_OPT_IN: Final = ("AdmissionGatedBy", "QuotaCheckStrategy")
"""These act only on a setting of their own. Whoever uses that setting in an unknown release has the gate on."""
_ASSUMED_ON: Final = ("FlavorFungibility", "HierarchicalCohorts", "LendingLimit", "TASProfileMixed")
_IRRELEVANT: Final = re.compile(
    r".*Metric.*|MultiKueue.*|Visibility.*|TLSOptions|.*Finalizers.*|ShortWorkloadNames|ObjectRetentionPolicies"
    r"|UnadmittedWorkloads.*|TASCach.*|WorkloadRequestUseMergePatch|AssignQueueLabelsForPods|SparkApplicationIntegration"
)


def running_release(index: Index) -> Release:
    """Return the release in the image of Kueue's manager, or in the version label of its ConfigMap."""
    return version_of(running_tag(index, "kueue"))


def feature_gates(stated: Field | None, release: Release) -> dict[str, bool]:
    """Return the value of each modelled gate."""
    gates = {name: _is_on_by_default(name, release or MODELLED) for name in _ON_SINCE}
    gates |= dict.fromkeys(() if release else _OPT_IN, True)
    return gates | {name: value.boolean() for name, value in (stated.members() if stated else ()) if name in gates}


def _is_on_by_default(gate: str, release: Release) -> bool:
    return _has(release, _ON_SINCE[gate], _BACKPORTS.get(gate, ()))


def frees_quota_of_invalid_jobs(release: Release) -> bool:
    """Return whether Kueue takes back the quota of a RayJob that has failed its validation (kueue#13415)."""
    return _has(release, (0, 19, 1), [(0, 18, 5)])


def _has(release: Release, since: Release, backports: Iterable[Release]) -> bool:
    return release >= since or any(release[:2] == patch[:2] and release >= patch for patch in backports)


def counts_devices(stated: Field | None, release: Release, *, has_mappings: bool) -> bool | None:
    """Return whether Kueue handles ResourceClaims, or None if the input does not show it."""
    switch = next(filter(None, map(stated.get, _DRA)), None) if stated else None
    if switch is not None:
        return switch.boolean()
    return release >= DRA_BY_DEFAULT if release else has_mappings or None


def gate_caveats(stated: Field | None) -> list[tuple[Field, Caveat]]:
    """Return a caveat for each gate that is set, is not modelled and may change admission."""
    return [
        (value, Caveat("featureGates", f"Kueue's feature gate {name}={str(value.boolean()).lower()} is not modelled"))
        for name, value in (stated.members() if stated else ())
        if name not in (*_ON_SINCE, *_DRA)
        and not _IRRELEVANT.fullmatch(name)
        and not (name in _ASSUMED_ON and value.boolean())
    ]


def gives_flavor_to_default_submitter(release: Release) -> bool:
    """Return whether a RayJob without a submitterPodTemplate gets the flavor's tolerations there (kueue#12644)."""
    return not release or release >= (0, 18, 3) or (0, 17, 7) <= release < (0, 18)


def prefers_viable_flavors(release: Release) -> bool:
    """Return whether a flavor without victims ranks below every viable one, as it does since 0.18.5 and 0.19.1."""
    return release >= (0, 19, 1) or (0, 18, 5) <= release < (0, 19)
