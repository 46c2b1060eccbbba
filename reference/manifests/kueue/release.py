"""The release of Kueue that runs, and the feature gates that are on in it."""

import re
from collections.abc import Mapping
from typing import Final

from reference.cluster import Caveat
from reference.cluster.settings.kueue import KueueChange
from reference.manifests.core.index import Index
from reference.manifests.core.release_table import KUEUE_CHANGES, KUEUE_GATES, KUEUE_HANDLES_DRA, KUEUE_IF_UNKNOWN
from reference.manifests.core.releases import running_tag, version_of
from reference.parsing.document import Field

Release = tuple[int, ...]
"""Major, minor and patch number. Empty if unknown."""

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
    gates = {name: (release or KUEUE_IF_UNKNOWN) in default for name, default in KUEUE_GATES.items()}
    gates |= dict.fromkeys(() if release else _OPT_IN, True)
    return gates | {name: value.boolean() for name, value in (stated.members() if stated else ()) if name in gates}


def changes_of(release: Release, gates: Mapping[str, bool]) -> tuple[KueueChange, ...]:
    """Return the newer rules that a release has under these feature gates."""
    return tuple(
        change
        for change, switch in KUEUE_CHANGES.items()
        if (gates[switch] if isinstance(switch, str) else release in switch)
    )


def counts_devices(stated: Field | None, release: Release, *, has_mappings: bool) -> bool | None:
    """Return whether Kueue handles ResourceClaims, or None if the input does not show it."""
    switch = next(filter(None, map(stated.get, _DRA)), None) if stated else None
    if switch is not None:
        return switch.boolean()
    return release in KUEUE_HANDLES_DRA if release else has_mappings or None


def gate_caveats(stated: Field | None) -> list[tuple[Field, Caveat]]:
    """Return a caveat for each gate that is set, is not modelled and may change admission."""
    return [
        (value, Caveat("featureGates", f"Kueue's feature gate {name}={str(value.boolean()).lower()} is not modelled"))
        for name, value in (stated.members() if stated else ())
        if name not in (*KUEUE_GATES, *_DRA)
        and not _IRRELEVANT.fullmatch(name)
        and not (name in _ASSUMED_ON and value.boolean())
    ]
