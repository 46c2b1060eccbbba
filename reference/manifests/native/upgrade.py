"""Upgrades what earlier releases wrote in a cluster/v1 file, as it is read.

Those releases stored some facts only in a subject or a sentence. This is the one place that reads such text. Its tables
and phrases record what was written then, so they must not follow a change of today's wording.
"""

import re
from collections.abc import Container, Iterable
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect, Reason, ReasonCode
from reference.cluster.reasons import CaveatCode

_HARMLESS: Final = (
    "affinity", "minimum", "minResource", "percentage-nodes-to-find", "percentageOfNodesToScore", "role minimum",
    "victims", "spec.podManagementPolicy", "spec.initializer", "vcore in minResource", "plugin rescheduling",
    "plugin task-topology", "plugin LoadVariationRiskBalancing", "plugin LowRiskOverCommitment",
    "plugin NodeResourcesAllocatable", "plugin Peaks", "plugin PodState", "plugin QOSSort", "plugin SySched",
    "plugin TargetLoadPacking", "plugin TopologicalSort", "release victims", "container status", "spec.policies",
    "spec.runPolicy.cleanPodPolicy", "spec.shutdownAfterJobFinishes", "PodGroup", "pod-group label", "spec.scheduling",
    "pod template", "--policy", "--system", "preemption loop", "pod loss", "all pods", "spec.concurrencyPolicy",
    "lost nodes", "expected pods", "node autoscaler",
)  # fmt: skip
_ASSUMED: Final = (
    "CapacityScheduling", "cluster-info dump", "Coscheduling", "duplicate object", "ExtendedResourceToleration", "kind",
    "KubeSchedulerConfiguration", "kueue-manager-config", "Namespace", "other schedulers", "preemption", "profiles",
    "Queue", "queues.yaml", "replicas", "scheduler", "skipped files", "status", "submitacl", "usergroupresolver",
    "v1alpha1", "volcano-scheduler.conf", "release", "yunikorn.apache.org/username", "required topology",
    "task groups larger than their minimum", "a minimum of the whole gang above those of its groups",
    "composite groups", "amounts reserved for a queue", "limits of users and groups", "node types that may be launched",
    "shares of single devices", "affinity and anti-affinity between pods", "topology spread", "preferred topology",
    "priorities of gangs", "weights, priorities and deserved amounts of queues", "weights of namespaces",
    "Kueue's quota by flavor and Workload",
)  # fmt: skip
_IN_CONTROLLER: Final = (
    "elastic job", "job minimum", "launcher command", "spec.elasticPolicy", "spec.launcherCreationPolicy",
    "spec.replicatedJobs.dependsOn", "spec.startupPolicy.startupPolicyOrder", "spec.tasks.dependsOn",
)  # fmt: skip
_BY_SUBJECT: Final = {
    **dict.fromkeys(_HARMLESS, Effect.NONE),
    **dict.fromkeys(_ASSUMED, Effect.ASSUMES),
    **dict.fromkeys(_IN_CONTROLLER, Effect.BLOCKS_WITHOUT_CONTROLLER),
    **dict.fromkeys(("REST dump", "missing pods", "sidecar injection", "unreadable object"), Effect.HIDES_USAGE),
    **dict.fromkeys(("foreign preemptor", "tolerationSeconds", "expected preemptor"), Effect.EVICTS),
    **dict.fromkeys(("plugin cdp", "plugin PreemptionToleration"), Effect.PROTECTS_VICTIMS),
    **dict.fromkeys(("eviction outcome", "quota-only resource"), Effect.BLOCKS | Effect.FREES_ROOM),
    "expected rival": Effect.BLOCKS_LATER,
    "namespace.quota": Effect.STALE,
    "overdue eviction": Effect.BLOCKS | Effect.FREES_ROOM | Effect.SKIPS_EVICTION,
    "plugin deviceshare": Effect.BLOCKS_SHARED_DEVICES,
    "plugin predicates": Effect.SKIPS_FILTERS,
    "plugin resourcequota": Effect.BLOCKS_ADMISSION,
    "plugin sla": Effect.SKIPS_ADMISSION,
    "preemption.delay": Effect.BLOCKS | Effect.EVICTS | Effect.FREES_ROOM,
    "refused pods": Effect.TERMINATES,
    "release admits": Effect.ADMITS,
    "release blocks": Effect.BLOCKS | Effect.SKIPS_EVICTION,
    "ResourceQuota": Effect.BLOCKS_PLACEHOLDERS,
    "spec.completions": Effect.BLOCKS | Effect.ADDS_PODS,
    "unenforced maximum": Effect.EXCEEDS_QUOTA,
    "volume reservation": Effect.BLOCKS | Effect.MOVES_PODS,
}
_BY_PREFIX: Final = {
    ("PriorityClass ", "WorkloadPriorityClass ", "Topology ", "volcano.sh/oversubscription-"): Effect.ASSUMES,
    ("action ", "lost pods", "quotapreemptionenabled"): Effect.BLOCKS | Effect.EVICTS,
    ("plugin ",): Effect.BLOCKS | Effect.CHOOSES_VICTIMS,
}


def upgraded_caveat(caveat: Caveat, stored_keys: Container[str]) -> Caveat:
    """Fill in the fields that the stored caveat lacks, and give it today's subject."""
    if "effects" not in stored_keys:
        caveat = replace(caveat, effects=_effects_of(caveat.subject))
    if caveat.subject == "other schedulers" and "its waiting" in caveat.text:
        caveat = replace(caveat, subject=CaveatCode.WAITING_UNDER_OTHER_SCHEDULER.value)
    if "names" not in stored_keys and caveat.code in (CaveatCode.VALIDATING_POLICY, CaveatCode.MUTATING_POLICY):
        caveat = replace(caveat, names=_policy_names(caveat))
    return caveat


def upgraded_reason(reason: Reason) -> Reason:
    """Add the kind of a missing claim, which only the text had."""
    if reason.code is ReasonCode.MISSING_OBJECT and reason.startswith("PersistentVolumeClaim "):
        return Reason(reason, reason.code, **{"kind": "PersistentVolumeClaim", **reason.details})
    return reason


def unread_work_of(caveats: Iterable[Caveat]) -> tuple[str, ...]:
    """Return ``Cluster.unread_work`` for a file that has only the caveats."""
    ending = "the pods that it would create are not counted"
    unread = (caveat for caveat in caveats if caveat.code is CaveatCode.PARTIAL_LIST or caveat.text.endswith(ending))
    return tuple(sorted({caveat.subject for caveat in unread}))


def _policy_names(caveat: Caveat) -> tuple[str, ...]:
    """The text began like "ValidatingAdmissionPolicy a, b and c may apply". A long list was cut short."""
    start, found, _ = caveat.text.partition(" may apply to workloads, and ")
    names = re.split(", | and ", start.removeprefix(f"{caveat.subject} "))
    return tuple(names) if found and not names[-1].endswith(" more") else ()


def _effects_of(subject: str) -> Effect:
    by_prefix = (effects for prefixes, effects in _BY_PREFIX.items() if subject.startswith(prefixes))
    return _BY_SUBJECT.get(subject, next(by_prefix, Effect.BLOCKS))
