"""The one table of what depends on the release of a scheduler. Readers and reference schedulers ask here.

A rule is a `Since`: the first release of each branch that has it. ``Since("0.19.9", "0.20.2", "0.21.0")`` contains
0.19.16, 0.20.2 and 0.22.0, but not 0.20.1. An unknown release is in no `Since`, so it gets the older rule.

Two neighbours complete the table. The valid keys are generated into schemas/table.json. A change that the model does
not follow is a `Difference` in gangproof/systems/SYSTEM/releases.py, which puts the gangs that it can affect in doubt.
CONTRIBUTING.md says how to take up a new release.
"""

from collections.abc import Mapping
from typing import Final

from reference.cluster.settings.kueue import KueueChange
from reference.manifests.core.releases import Version, version_of


class Since:
    """The releases that have a change. Without arguments, none has it yet."""

    def __init__(self, *first_releases: str) -> None:
        self._firsts = sorted(map(version_of, first_releases))
        self.first = min(first_releases, key=version_of, default="")

    def __contains__(self, release: Version) -> bool:
        # A backport covers the rest of its own branch, and the newest entry covers all later releases.
        return any(
            release >= first and (first == self._firsts[-1] or release[:2] == first[:2]) for first in self._firsts
        )

    def is_ahead_of(self, release: Version) -> bool:
        """Return whether a release is known to lack the change. An unknown one is not."""
        return bool(release) and release not in self


# What was compared

COMPARED: Final[Mapping[str, tuple[str, ...]]] = {
    "kubernetes": ("1.37.4", "1.38.0"),
    "kueue": ("0.16.9", "0.17.8", "0.18.11", "0.19.16", "0.20.11", "0.21.2"),
    "ray": ("2.57", "2.61"),
    "volcano": ("1.13.5", "1.14.7", "1.15.4", "1.16.1"),
    "yunikorn": ("1.7.0", "1.8.0", "1.9.0", "1.10.0"),
}
"""By system, the last patch of each branch whose changes were compared with the model, oldest first.

Of Ray, only the first and the last branch are recorded, and no patch.
"""


def nearest_compared(system: str, release: Version) -> str:
    """Return the last compared patch of a release's branch, or else the newest that was compared at all."""
    compared = COMPARED[system]
    return next((last for last in compared if version_of(last)[:2] == release[:2]), compared[-1])


def is_beyond_compared(system: str, release: Version) -> bool:
    """Return whether a release is newer than all that were compared, or than the last one of its own branch."""
    if system not in COMPARED:
        return False
    last = nearest_compared(system, release)
    numbers = last.count(".") + 1
    return release[:numbers] > version_of(last)[:numbers]


# The API versions that are served

SYSTEM_OF_GROUP: Final[Mapping[str, str]] = {
    **dict.fromkeys(("kueue.x-k8s.io", "config.kueue.x-k8s.io"), "kueue"),
    **dict.fromkeys(("batch.volcano.sh", "scheduling.volcano.sh", "topology.volcano.sh"), "volcano"),
    "volcano-scheduler.conf": "volcano",  # its configuration has no API group
    **dict.fromkeys(
        ("", "apps", "batch", "kubescheduler.config.k8s.io", "node.k8s.io", "policy", "resource.k8s.io"), "kubernetes"
    ),
    **dict.fromkeys(("scheduling.k8s.io", "storage.k8s.io"), "kubernetes"),
}
"""The system whose release decides the versions and keys of an API group."""

SERVED: Final[Mapping[tuple[str, str], tuple[Since, Since]]] = {
    ("kueue.x-k8s.io/v1alpha1", "Cohort"): (Since("0.0"), Since("0.13")),
    ("kueue.x-k8s.io/v1alpha1", "Topology"): (Since("0.0"), Since("0.14")),
    ("kueue.x-k8s.io/v1beta1", "Cohort"): (Since("0.13"), Since("0.20")),
    ("kueue.x-k8s.io/v1beta1", "Topology"): (Since("0.14"), Since("0.20")),
    ("kueue.x-k8s.io/v1beta1", ""): (Since("0.0"), Since("0.20")),
    ("kueue.x-k8s.io/v1beta2", ""): (Since("0.15"), Since()),
    ("config.kueue.x-k8s.io/v1beta1", ""): (Since("0.0"), Since("0.20")),
    ("config.kueue.x-k8s.io/v1beta2", ""): (Since("0.15"), Since()),
    ("scheduling.k8s.io/v1alpha1", "Workload"): (Since("1.35"), Since("1.36")),
    ("scheduling.k8s.io/v1alpha2", ""): (Since("1.36"), Since("1.37")),
    ("scheduling.k8s.io/v1alpha3", ""): (Since("1.37"), Since()),
    ("scheduling.k8s.io/v1beta1", "CompositePodGroup"): (Since("1.38"), Since()),
    ("scheduling.k8s.io/v1beta1", "PodGroup"): (Since("1.37"), Since()),
    ("scheduling.k8s.io/v1beta1", "Workload"): (Since("1.37"), Since()),
    ("resource.k8s.io/v1", ""): (Since("1.34"), Since()),
}
"""By apiVersion and kind, when it was added and when it was removed. An empty kind stands for all the others."""


def is_unserved(api_version: str, kind: str, release: Version) -> bool:
    """Return whether a release of the system that owns this kind is known to refuse the apiVersion."""
    lifetime = SERVED.get((api_version, kind)) or SERVED.get((api_version, ""))
    if lifetime is None:
        return False
    added, removed = lifetime
    return added.is_ahead_of(release) or release in removed


# Kubernetes

KUBERNETES_SKIPS_EMPTY_SPREAD_SELECTOR: Final = Since("1.27")
KUBERNETES_COUNTS_EMPTY_SPREAD_SELECTOR: Final = Since("1.38")
"""From the first release and before the second, a spread rule with ``labelSelector: {}`` counts no pods (#141340)."""
KUBERNETES_HAS_STRICT_HIERARCHIES: Final = Since("1.38")
"""No group in a tree may be looser than its parent (#142719)."""
KUBERNETES_PREEMPTS_FOR_RESIZE: Final = Since("1.38")
"""The feature gate InPlacePodVerticalScalingSchedulerPreemption is on by default (#143158)."""

# Kueue

KUEUE_IF_UNKNOWN: Final = version_of("0.17.8")
"""The release that stands in for an unknown one. It is the newest that the model was run against."""

KUEUE_GATES: Final[Mapping[str, Since]] = {
    "AdmissionGatedBy": Since("0.19"),
    "DisableWaitForPodsReady": Since(),
    "FairSharingPreemptWithinClusterQueueFallback": Since("0.21"),
    "FairSharingPreemptWithinNominal": Since("0.15.6", "0.16.3", "0.17"),
    "FairSharingPrioritizeNonBorrowing": Since("0.15.5", "0.16.2", "0.17"),
    "FairSharingReevaluatePreemptionCandidates": Since("0.21"),
    "FairSharingVerifyFinalTargets": Since("0.19.8", "0.20.1", "0.21"),
    "LocalQueueDefaulting": Since("0.12"),
    "ManagedJobsNamespaceSelectorAlwaysRespected": Since("0.15"),
    "PartialAdmission": Since("0.5"),
    "PrioritySortingWithinCohort": Since("0.6"),
    "QuotaCheckStrategy": Since("0.19"),
    "ReclaimablePods": Since("0.0"),
    "TASAncestorCapacityTieBreak": Since("0.19.13", "0.20.6", "0.21"),
    "TASNodeFeasibilityForAllLevels": Since("0.20"),
    "TopologyAwareScheduling": Since("0.14"),
    "WorkloadPriorityClassDefaulting": Since("0.20"),
}
"""The feature gates that are modelled, and the releases that enable each by default (pkg/features/kube_features.go)."""

KUEUE_CHANGES: Final[Mapping[KueueChange, Since | str]] = {
    KueueChange.TRANSFORMS_EXCLUDED_RESOURCES: Since("0.18.10", "0.19.6", "0.20"),  # 15954 and 16041
    KueueChange.COMBINES_BORROWING_AND_PREEMPTION: Since("0.19.15", "0.20.7", "0.21"),  # 18823
    KueueChange.PREEMPTS_IN_QUEUE_TO_BORROW: Since("0.19.9", "0.20.2", "0.21"),  # 16060
    KueueChange.RECLAIMS_AT_NOMINAL_QUOTA: Since("0.20.11", "0.21.2"),  # 21158
    KueueChange.RECLAIMS_FROM_STOPPED_QUEUES: Since("0.20.11", "0.21.2"),  # 21026
    KueueChange.FAIR_VICTIMS_BORROW_WHAT_IS_CONTESTED: Since("0.19.9", "0.20.2", "0.21"),  # 16738
    KueueChange.FAIR_NOMINAL_COVERS_ALL_REQUESTS: Since("0.19.10", "0.20.3", "0.21"),  # 17034
    KueueChange.FAIR_NOMINAL_OF_COHORTS: Since("0.19.11", "0.20.4", "0.21"),  # 13307
    KueueChange.FAIR_TIES_GO_BY_VICTIM: Since("0.19.16", "0.20.9", "0.21"),  # 19658
    KueueChange.FAIR_VERIFIES_VICTIMS: "FairSharingVerifyFinalTargets",
    KueueChange.FAIR_RETRIES_SPARED_VICTIMS: "FairSharingReevaluatePreemptionCandidates",
    KueueChange.FAIR_FALLS_BACK_TO_OWN_QUEUE: "FairSharingPreemptWithinClusterQueueFallback",
    KueueChange.CHECKS_NODES_OF_DOMAINS: "TASNodeFeasibilityForAllLevels",
    KueueChange.PACKS_PARENT_DOMAINS: "TASAncestorCapacityTieBreak",
}
"""The releases that have each change, with its pull request, or the feature gate that switches it on."""

KUEUE_HANDLES_DRA: Final = Since("0.18")
KUEUE_PREFERS_VIABLE_FLAVORS: Final = Since("0.18.5", "0.19.1")
"""A flavor without victims ranks below every viable one (#13616)."""
KUEUE_FREES_QUOTA_OF_INVALID_JOBS: Final = Since("0.18.5", "0.19.1")
"""It takes back the quota of a RayJob that has failed its validation (#13415)."""
KUEUE_GIVES_FLAVOR_TO_SUBMITTER: Final = Since("0.17.7", "0.18.3")
"""A RayJob without a submitterPodTemplate gets the flavor's tolerations there (#12644)."""
KUEUE_WAITS_FOR_PODS_READY: Final = Since("0.19")
"""``waitForPodsReady`` is on by default."""
KUEUE_HAS_RECOVERY_TIMEOUT: Final = Since("0.16")
"""``recoveryTimeout`` defaults to ``timeout``."""
KUEUE_READS_STRUCTURED_OVERRIDES: Final = Since("0.21")
"""Its chart has the values ``managerConfig.structuredOverrides`` and ``managerConfig.mode`` (#16312)."""
KUEUE_MOST_POD_SETS: Final = ((Since("0.19"), 18), (Since("0.18"), 10), (Since("0.0"), 8))
"""How many pod sets a Workload may have. The first entry that applies counts."""

KUEUE_INTEGRATIONS: Final[Mapping[str, tuple[Since, Since]]] = {
    **dict.fromkeys(
        ("batch/job", "jobset.x-k8s.io/jobset", "kubeflow.org/mpijob", "ray.io/raycluster", "ray.io/rayjob"),
        (Since("0.0"), Since()),
    ),
    **dict.fromkeys(
        ("kubeflow.org/paddlejob", "kubeflow.org/pytorchjob", "kubeflow.org/tfjob", "kubeflow.org/xgboostjob"),
        (Since("0.0"), Since("0.19")),
    ),
    **dict.fromkeys(
        ("pod", "deployment", "statefulset", "leaderworkerset.x-k8s.io/leaderworkerset"), (Since("0.16"), Since())
    ),
    "kubeflow.org/mxjob": (Since("0.0"), Since("0.11")),
    "kubeflow.org/jaxjob": (Since("0.12"), Since("0.19")),
    "workload.codeflare.dev/appwrapper": (Since("0.11"), Since()),
    "trainer.kubeflow.org/trainjob": (Since("0.14"), Since()),
    "ray.io/rayservice": (Since("0.17"), Since()),
}
"""When the chart and the release's manifest added each integration to their configuration, and when they removed it."""


def kueue_default_integrations(release: Version) -> list[str]:
    """Return ``integrations.frameworks`` of a stock installation of a known release."""
    return [
        name for name, (added, removed) in KUEUE_INTEGRATIONS.items() if release in added and release not in removed
    ]


# Volcano

VOLCANO_READS_MIN_MEMBER: Final = Since("1.12")
"""It reads the annotation ``group-min-member``."""
VOLCANO_READS_TOPOLOGY_ANNOTATIONS: Final = Since("1.13")
VOLCANO_PENDING_NAMES_TASK: Final = Since("1.14")
"""The event ``PodPending`` names its task, so the policies of tasks apply (83a4868f8)."""
VOLCANO_GROUPS_WITHOUT_LABEL_KEYS: Final = Since("1.16.1")
"""A subGroupPolicy without matchLabelKeys forms one sub-group of all its pods. Earlier, it forms none (5aa1a611e)."""
VOLCANO_HANDLES_DRA: Final = Since("1.15")
VOLCANO_HIDES_PODS_ON_HOST: Final = Since("1.13")
VOLCANO_SHOWS_PODS_ON_HOST: Final = Since("1.15.1")
"""From the first release and before the second, the score of spreading gets each node without its pods (a280b771d)."""
VOLCANO_SCORES_CHANGE_OF_BALANCE: Final = Since("1.16")
"""The score changed in the libraries of Kubernetes 1.36 (kubernetes#135573). Volcano 1.15 has those of 1.35."""

# YuniKorn

YUNIKORN_HARDENS_PLACEHOLDERS: Final = Since("1.9")
"""Its placeholder pods meet the Pod Security level ``restricted`` (YUNIKORN-3132)."""
YUNIKORN_IGNORES_USER_LABEL: Final = Since("1.10")
"""Only the annotation ``user.info`` names the user (YUNIKORN-3311)."""

# KAI. Its pod grouper's docstring says what these mean for a JobSet.

KAI_HAS_OWN_QUEUE_LABEL: Final = Since("0.6")
KAI_GROUPS_LEADER_WORKER_SETS: Final = Since("0.6.7", "0.7.2")
KAI_GROUPS_JOB_SETS: Final = Since("0.13")
KAI_READS_MIN_MEMBER: Final = Since("0.14.1")
KAI_DEFAULTS_JOB_SETS_TO_ONE: Final = Since("0.15")
KAI_HAS_SUB_GROUPS_OF_JOBS: Final = Since("0.16")
"""It reads the annotations of each Job of a JobSet."""
