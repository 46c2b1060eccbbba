"""The fields of each kind: modelled, irrelevant to scheduling, or not modelled.

A gang that uses a field that is not modelled, or that this table does not know, carries a caveat.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.templates import mapping_at, section
from reference.manifests.dropped_fields import dropped, dropped_in_pod, is_mistake, misspelt_below
from reference.manifests.workloads.cron import RUN_KINDS
from reference.manifests.workloads.kubeflow import REPLICA_SPECS
from reference.parsing.document import Field


@dataclass(frozen=True, slots=True)
class Fields:
    """Paths below ``spec``, separated by spaces. A path passes through lists.

    ``not_modelled`` gives the consequence of each path. ``PATH=VALUE`` applies to that value alone.
    """

    modelled: str
    irrelevant: str
    not_modelled: Mapping[str, str] = field(hash=False)

    def names(self) -> frozenset[str]:
        """Return the members of ``spec`` that the row covers."""
        return _first_steps(" ".join((self.modelled, self.irrelevant, *self.not_modelled)))


_CLAIMS: Final = "the claimed devices are assumed to be available on every node"
_VOLUMES: Final = "the volume is assumed to be available and to attach to any node that the pod may use"
_ORDER: Final = "all pods are assumed to be created at once"
_STAGED: Final = "placements have all pods at once"
_ELASTIC: Final = "the job keeps its replicas"
_SCORES: Final = "it does not steer placement"
_EFFECTS: Final = {
    _SCORES: Effect.NONE,
    _ORDER: Effect.NONE,
    _STAGED: Effect.BLOCKS_WITHOUT_CONTROLLER,
    _ELASTIC: Effect.BLOCKS_WITHOUT_CONTROLLER,
}
"""The consequences that do less than block a gang."""
_MULTIKUEUE: Final = {"managedBy=kueue.x-k8s.io/multikueue": "it is placed in this cluster"}
_SHARED_GPU: Final = "the share of a GPU is not counted"
_KUBEFLOW: Final = (
    "nprocPerNode successPolicy enableDynamicWorker jobMode slotsPerWorker sshAuthMountPath mpiImplementation "
    "runLauncherAsWorker cleanPodPolicy mainContainer"
)
_ROLLOUT: Final = "minReadySeconds revisionHistoryLimit"
_RAY_CLUSTER: Final = {"historyServerOptions": "the collector container is not counted"}

TABLE: Final[dict[tuple[str, str], Fields]] = {
    (CORE, "Pod"): Fields(
        "containers initContainers resources overhead nodeName nodeSelector affinity tolerations hostNetwork "
        "topologySpreadConstraints schedulerName priority priorityClassName preemptionPolicy runtimeClassName "
        "schedulingGates schedulingGroup workloadRef resourceClaims",
        "ephemeralContainers restartPolicy terminationGracePeriodSeconds activeDeadlineSeconds dnsPolicy dnsConfig "
        "serviceAccountName serviceAccount automountServiceAccountToken hostPID hostIPC hostUsers hostAliases os "
        "shareProcessNamespace securityContext imagePullSecrets hostname hostnameOverride subdomain "
        "setHostnameAsFQDN readinessGates enableServiceLinks evictionResponders",
        {
            **{
                f"volumes.{disk}": "attachment limits and conflicts are ignored"
                for disk in ("awsElasticBlockStore", "gcePersistentDisk", "azureDisk", "cinder", "iscsi", "rbd")
            },
            "topologySpreadConstraints.nodeAffinityPolicy=Ignore": "only nodes that the pod selects are counted",
            "topologySpreadConstraints.nodeTaintsPolicy=Honor": "tainted nodes are counted too",
        },
    ),
    ("batch", "Job"): Fields(
        "template parallelism completions suspend scheduling",
        "activeDeadlineSeconds podFailurePolicy successPolicy backoffLimit backoffLimitPerIndex maxFailedIndexes "
        "selector manualSelector ttlSecondsAfterFinished completionMode podReplacementPolicy",
        {"scheduling.resourceClaims": _CLAIMS, **_MULTIKUEUE},
    ),
    ("apps", "Deployment"): Fields(
        "template replicas selector", f"strategy paused progressDeadlineSeconds {_ROLLOUT}", {}
    ),
    ("apps", "ReplicaSet"): Fields("template replicas selector", _ROLLOUT, {}),
    ("apps", "StatefulSet"): Fields(
        "template replicas selector volumeClaimTemplates ordinals",
        f"serviceName updateStrategy persistentVolumeClaimRetentionPolicy {_ROLLOUT}",
        {"podManagementPolicy=OrderedReady": _ORDER},
    ),
    ("batch.volcano.sh", "Job"): Fields(
        "tasks schedulerName minAvailable queue priorityClassName networkTopology volumes",
        "policies plugins maxRetry minSuccess runningEstimate ttlSecondsAfterFinished",
        {"tasks.dependsOn": _STAGED, "tasks.topologyPolicy": "NUMA topology is ignored"},
    ),
    ("jobset.x-k8s.io", "JobSet"): Fields(
        "replicatedJobs suspend",
        "network successPolicy failurePolicy coordinator ttlSecondsAfterFinished",
        {
            **_MULTIKUEUE,
            "replicatedJobs.template.spec.scheduling": "the child Jobs get no PodGroups of their own",
            "volumeClaimPolicies": _VOLUMES,
            "replicatedJobs.dependsOn": _STAGED,
            "startupPolicy.startupPolicyOrder=InOrder": _STAGED,
        },
    ),
    ("leaderworkerset.x-k8s.io", "LeaderWorkerSet"): Fields(
        "replicas leaderWorkerTemplate startupPolicy",
        "rolloutStrategy networkConfig",
        {},
    ),
    ("ray.io", "RayCluster"): Fields(
        "headGroupSpec workerGroupSpecs suspend enableInTreeAutoscaling autoscalerOptions",
        "rayVersion headServiceAnnotations gcsFaultToleranceOptions authOptions tlsOptions upgradeStrategy "
        "networkPolicy",
        _RAY_CLUSTER | _MULTIKUEUE,
    ),
    ("ray.io", "RayJob"): Fields(
        "rayClusterSpec submitterPodTemplate submissionMode clusterSelector suspend "
        "shutdownAfterJobFinishes deletionStrategy deletionPolicy",
        "entrypoint entrypointNumCpus entrypointNumGpus entrypointResources runtimeEnvYAML jobId metadata "
        "activeDeadlineSeconds preRunningDeadlineSeconds backoffLimit submitterConfig "
        "ttlSecondsAfterFinished",
        {f"rayClusterSpec.{path}": text for path, text in _RAY_CLUSTER.items()} | _MULTIKUEUE,
    ),
    ("ray.io", "RayService"): Fields(
        "rayClusterConfig suspend",
        "serveConfigV2 serveService upgradeStrategy excludeHeadPodFromServeSvc rayClusterDeletionDelaySeconds "
        "serviceUnhealthySecondThreshold deploymentUnhealthySecondThreshold",
        {f"rayClusterConfig.{path}": text for path, text in _RAY_CLUSTER.items()} | _MULTIKUEUE,
    ),
    ("sparkoperator.k8s.io", "SparkApplication"): Fields(
        "driver executor type mode sparkConf nodeSelector volumes memoryOverheadFactor dynamicAllocation suspend "
        "batchScheduler batchSchedulerOptions",
        "sparkVersion proxyUser image imagePullPolicy imagePullSecrets mainClass mainApplicationFile arguments deps "
        "hadoopConf hadoopConfigMap restartPolicy failureRetries retryInterval pythonVersion monitoring "
        "timeToLiveSeconds sparkUIOptions driverIngressOptions driverPodDisruptionBudget",
        {"sparkConfigMap": "its settings do not change the size of the pods"},
    ),
    **{
        ("kubeflow.org", kind): Fields(
            f"{replicas} runPolicy",
            _KUBEFLOW,
            {
                "elasticPolicy": _ELASTIC,
                "launcherCreationPolicy=WaitForWorkersReady": _STAGED,
                **{f"runPolicy.{path}": text for path, text in _MULTIKUEUE.items()},
            },
        )
        for kind, replicas in REPLICA_SPECS.items()
    },
    ("trainer.kubeflow.org", "TrainJob"): Fields(
        "runtimeRef trainer runtimePatches podTemplateOverrides podSpecOverrides suspend annotations",
        "activeDeadlineSeconds labels",
        {"initializer": _ORDER, **_MULTIKUEUE},
    ),
    ("workload.codeflare.dev", "AppWrapper"): Fields("components suspend", "", _MULTIKUEUE),
    ("scheduling.volcano.sh", "Queue"): Fields(
        "weight capability deserved guarantee reclaimable priority parent",
        "type extendClusters dequeueStrategy",
        {"affinity": "node groups are ignored"},
    ),
    ("topology.volcano.sh", "HyperNode"): Fields("tier tierName members", "", {}),
    ("scheduling.volcano.sh", "PodGroup"): Fields(
        "minMember minTaskMember minResources queue priorityClassName networkTopology subGroupPolicy", "", {}
    ),
    **{
        ("scheduling.k8s.io", kind): Fields(
            "schedulingPolicy schedulingConstraints priority priorityClassName preemptionPolicy disruptionMode "
            "workloadRef podGroupTemplateRef parentCompositePodGroupName",
            "",
            {"resourceClaims": _CLAIMS},
        )
        for kind in ("PodGroup", "CompositePodGroup")
    },
    ("scheduling.x-k8s.io", "PodGroup"): Fields(
        "minMember", "scheduleTimeoutSeconds", {"minResources": "only the requests of the pods are checked"}
    ),
    ("scheduling.x-k8s.io", "ElasticQuota"): Fields("min max", "", {}),
    ("kueue.x-k8s.io", "Workload"): Fields(
        "podSets queueName priority priorityClassName priorityClassRef priorityClassSource active "
        "maximumExecutionTimeSeconds",
        "",
        {
            "preemptionGates": "the gates are assumed to be open",
            "podSets.topologyRequest.podsetSliceRequiredTopologyConstraints": "nested slices may span domains",
        },
    ),
    ("kueue.x-k8s.io", "ClusterQueue"): Fields(
        "cohort cohortName resourceGroups queueingStrategy namespaceSelector flavorFungibility preemption stopPolicy "
        "fairSharing admissionChecks admissionChecksStrategy",
        "",
        {
            "concurrentAdmissionPolicy": "a Workload tries one flavor at a time",
            "admissionScope.admissionMode=UsageBasedAdmissionFairSharing": "Workloads are ordered by priority and age",
        },
    ),
    ("kueue.x-k8s.io", "Cohort"): Fields("parent parentName resourceGroups fairSharing", "", {}),
    ("kueue.x-k8s.io", "LocalQueue"): Fields("clusterQueue stopPolicy", "fairSharing", {}),
    ("kueue.x-k8s.io", "ResourceFlavor"): Fields("nodeLabels nodeTaints tolerations topologyName", "", {}),
    ("scheduling.run.ai", "Queue"): Fields(
        "parentQueue resources priority",
        "displayName",
        dict.fromkeys(("preemptMinRuntime", "reclaimMinRuntime"), "no pod is evicted"),
    ),
    ("scheduling.run.ai", "PodGroup"): Fields(
        "minMember minSubGroup subGroups queue priorityClassName preemptibility topologyConstraint",
        "markUnschedulable schedulingBackoff parallelism completions backoffLimit",
        {},
    ),
}
"""By API group and kind. A CronJob has the fields of its Job."""

ANNOTATIONS: Final = {
    "gpu-fraction": _SHARED_GPU,
    "kueue.x-k8s.io/pod-group-fast-admission": "the group gets no quota until all its pods exist",
    "kueue.x-k8s.io/queue-name": "only the label of that name selects a queue, but old releases of Kueue read both",
    "kueue.x-k8s.io/elastic-job": "each slice of the Workload needs its whole quota",
    "kueue.x-k8s.io/podset-slice-required-topology-constraints": "nested slices may span domains",
    "gpu-memory": _SHARED_GPU,
    "gpu-fraction-num-devices": _SHARED_GPU,
    "kai.scheduler/segment-topology-required-placement": "segments may span domains",
    "volcano.sh/task-priority": "the pod's own priority orders it within its job",
    "volcano.sh/numa-topology-policy": "NUMA topology is ignored",
    "volcano.sh/task-topology-affinity": _SCORES,
    "volcano.sh/task-topology-anti-affinity": _SCORES,
    "leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology": "subgroups may share or span domains",
    "alpha.jobset.sigs.k8s.io/node-selector": "the jobs may take any domain",
}
"""Annotations of pods and workloads that are not modelled."""
_OF_THE_SCHEDULER: Final = frozenset(
    {
        "admissionScope.admissionMode",
        "concurrentAdmissionPolicy",
        "kueue.x-k8s.io/elastic-job",
        "kueue.x-k8s.io/pod-group-fast-admission",
        "minResources",
        "preemptMinRuntime",
        "preemptionGates",
        "reclaimMinRuntime",
        "volcano.sh/task-priority",
    }
)
"""The fields and annotations that change only what the scheduler does, and not which placements are possible."""


def pod_caveats(pod: Field) -> Iterator[Caveat]:
    """Yield the caveats of a pod or a pod template."""
    return _caveats(pod, TABLE[CORE, "Pod"])


def pod_mistakes(pod: Field) -> Iterator[Caveat]:
    """Yield the misplaced and misspelled fields below the spec of a pod or template that has not been applied."""
    return dropped_in_pod(pod, _all_names())


def template_caveats(template: Field) -> Iterator[Caveat]:
    """Yield a caveat for each rule between pods that depends on a label that only the created pods have."""
    spec, labels = section(template, "spec"), section(template, "metadata", "labels").mapping()
    terms = spec.list_of("topologySpreadConstraints")
    for kind in ("podAffinity", "podAntiAffinity"):
        terms += section(spec, "affinity", kind).list_of("requiredDuringSchedulingIgnoredDuringExecution")
    for member in ("matchLabelKeys", "mismatchLabelKeys"):
        for key in (each.string() for term in terms for each in term.list_of(member)):
            if key not in labels:
                text = f"{key} in {member} is ignored: the pod template does not have this label"
                yield Caveat(member, text, is_about_input=True)


def object_caveats(obj: Object) -> Iterator[Caveat]:
    """Yield the caveats of a workload, a PodGroup or a queue."""
    yield from _caveats(obj.field, TABLE.get((obj.group, RUN_KINDS.get(obj.kind, obj.kind))))
    if not is_stored(obj.field):
        yield from misspelt_below("object", obj.field.value)


def _caveats(obj: Field, row: Fields | None) -> Iterator[Caveat]:
    for key in sorted(ANNOTATIONS.keys() & mapping_at(obj, "metadata", "annotations").keys()):
        effects = _EFFECTS.get(ANNOTATIONS[key], Effect.BLOCKS)
        text = f"the annotation {key} is not modelled: {ANNOTATIONS[key]}"
        yield Caveat(key, text, effects=effects, is_about_input=key not in _OF_THE_SCHEDULER)
    if "pod-group.scheduling.sigs.k8s.io/name" in mapping_at(obj, "metadata", "labels"):
        yield Caveat(
            "pod-group label",
            "the labels pod-group.scheduling.sigs.k8s.io/* are obsolete and form no gang",
            effects=Effect.NONE,
        )
    if row is None:
        return
    spec = mapping_at(obj, "spec")
    rules, unknown = _to_check(row, tuple(spec))
    for rule in rules:
        path, steps, value = _parsed(rule)
        if spec[steps[0]] and _is_set(spec, steps, value):
            consequence = row.not_modelled[rule]
            extent = "applies only to forecasts" if consequence == _STAGED else "is not modelled"
            effects = _EFFECTS.get(consequence, Effect.BLOCKS)
            is_about_input = effects is Effect.BLOCKS and path not in _OF_THE_SCHEDULER
            text = f"spec.{rule} {extent}: {consequence}"
            yield Caveat(f"spec.{path}", text, effects=effects, is_about_input=is_about_input)
    for key in unknown:
        if spec[key] is not None and not is_stored(obj) and is_mistake(key, row.names(), _all_names()):
            yield dropped("spec", key, row.names())
        elif spec[key]:
            yield Caveat(f"spec.{key}", f"spec.{key} is not a known field and is ignored", is_about_input=True)


@functools.cache
def _all_names() -> frozenset[str]:
    return frozenset().union(*(row.names() for row in TABLE.values()))


@functools.lru_cache(maxsize=1024)
def _to_check(row: Fields, keys: tuple[str, ...]) -> tuple[list[str], list[str]]:
    """Return the paths that are not modelled and begin with one of a spec's ``keys``, and the unknown keys."""
    return [rule for rule in row.not_modelled if _parsed(rule)[1][0] in keys], sorted(set(keys) - row.names())


def _is_set(value: object, path: Sequence[str], wanted: str) -> bool:
    if not path:
        return value == wanted if wanted else bool(value)
    if isinstance(value, list):
        for each in value:
            if isinstance(each, dict) and path[0] in each and _is_set(each, path, wanted):
                return True
    return isinstance(value, dict) and _is_set(value.get(path[0]), path[1:], wanted)


@functools.cache
def _parsed(rule: str) -> tuple[str, list[str], str]:
    path, _, value = rule.partition("=")
    return path, path.split("."), value


@functools.cache
def _first_steps(paths: str) -> frozenset[str]:
    return frozenset(re.split("[.=]", path)[0] for path in paths.split())
