"""The valid fields that can change an answer, and that the model leaves out.

A key that the official schema of its kind has is either read by the model, or listed here, or harmless. A gang that
uses a listed field carries a *caveat*, a note that the answer may differ in the real cluster. ``field_caveats`` finds
those. For example, a Volcano task's ``topologyPolicy`` gives:

    spec.tasks.topologyPolicy is not modelled: NUMA topology is ignored

The text after the colon is the field's ``Consequence``: what the model does instead.
"""

from dataclasses import dataclass
from typing import Final

from reference.cluster import Effect
from reference.manifests.core.objects import CORE
from reference.manifests.workloads.kubeflow import REPLICA_SPECS


@dataclass(frozen=True, slots=True)
class Consequence:
    """What the model does in place of a field, and which answers that puts in doubt."""

    text: str
    effects: Effect = Effect.BLOCKS
    """``BLOCKS`` means that the gang may stay pending, and ``NONE`` that at most the order of gangs or the choice of
    nodes changes. ``BLOCKS_WITHOUT_CONTROLLER`` applies only to a gang whose controller the model does not know."""
    is_about_scheduler: bool = False
    """Whether the field changes only what the cluster's own scheduler does, and not which placements are possible."""
    is_in_forecasts: bool = False
    """Whether the model has the field when it plays the cluster's future, although a single placement does not."""


def _of_scheduler(text: str) -> Consequence:
    return Consequence(text, is_about_scheduler=True)


_CLAIMS: Final = Consequence("the claimed devices are assumed to be available on every node")
_VOLUMES: Final = Consequence("the volume is assumed to be available and to attach to any node that the pod may use")
_ORDER: Final = Consequence("all pods are assumed to be created at once", Effect.NONE)
_STAGED: Final = Consequence(
    "a placement assumes that all pods exist at once", Effect.BLOCKS_WITHOUT_CONTROLLER, is_in_forecasts=True
)
_ELASTIC: Final = Consequence("the job keeps its replicas", Effect.BLOCKS_WITHOUT_CONTROLLER)
_SCORES: Final = Consequence("it does not steer placement", Effect.NONE)
# MultiKueue sends a job to another cluster.
_MULTIKUEUE: Final = {"managedBy=kueue.x-k8s.io/multikueue": Consequence("it is placed in this cluster")}
_SHARED_GPU: Final = Consequence("the share of a GPU is not counted")
GPU_SHARES: Final = ("gpu-fraction", "gpu-memory")
"""The annotations by which a pod of KAI gets a part of a GPU, which is not among its requests."""
_NO_EVICTION: Final = _of_scheduler("no pod is evicted")
_OF_RAY: Final = {
    "historyServerOptions": Consequence("the collector container is not counted"),
    "gcsFaultToleranceOptions.activePassiveHeadOptions": Consequence("only one head is counted"),
    "idleSuspend": Consequence("the cluster keeps its pods", Effect.BLOCKS | Effect.FREES_ROOM),
    "idleTerminationOptions": Consequence("an idle cluster keeps its pods", Effect.FREES_ROOM),
    "workerGroupSpecs.scaleStrategy.scaleGate": Consequence("the group is assumed to get all its replicas"),
}
"""By their path in the spec of a RayCluster."""

NOT_MODELLED: Final[dict[tuple[str, str], dict[str, Consequence]]] = {
    (CORE, "Pod"): {
        **{
            f"volumes.{disk}": Consequence("attachment limits and conflicts are ignored")
            for disk in ("awsElasticBlockStore", "gcePersistentDisk", "azureDisk", "cinder", "iscsi", "rbd")
        },
        "topologySpreadConstraints.nodeAffinityPolicy=Ignore": Consequence(
            "only nodes that the pod selects are counted"
        ),
        "topologySpreadConstraints.nodeTaintsPolicy=Honor": Consequence("tainted nodes are counted too"),
    },
    ("batch", "Job"): {"scheduling.resourceClaims": _CLAIMS, **_MULTIKUEUE},
    ("apps", "Deployment"): {"scheduling": Consequence("its pods form no PodGroup")},
    ("apps", "StatefulSet"): {"podManagementPolicy=OrderedReady": _ORDER},
    ("batch.volcano.sh", "Job"): {
        "tasks.dependsOn": _STAGED,
        "tasks.topologyPolicy": Consequence("NUMA topology is ignored"),
    },
    ("jobset.x-k8s.io", "JobSet"): {
        **_MULTIKUEUE,
        "replicatedJobs.template.spec.scheduling": Consequence("the child Jobs get no PodGroups of their own"),
        "scheduling": Consequence("its pods form no PodGroup of Kubernetes"),
        "activeDeadlineSeconds": Consequence(
            "it does not end at its deadline", Effect.BLOCKS_LATER | Effect.FREES_ROOM
        ),
        "volumeClaimPolicies": _VOLUMES,
        "replicatedJobs.dependsOn": _STAGED,
        "startupPolicy.startupPolicyOrder=InOrder": _STAGED,
    },
    **{
        ("ray.io", kind): {**{prefix + path: consequence for path, consequence in _OF_RAY.items()}, **_MULTIKUEUE}
        for kind, prefix in (("RayCluster", ""), ("RayJob", "rayClusterSpec."), ("RayService", "rayClusterConfig."))
    },
    ("sparkoperator.k8s.io", "SparkApplication"): {
        "sparkConfigMap": Consequence("its settings do not change the size of the pods"),
        **_MULTIKUEUE,
    },
    **{
        ("kubeflow.org", kind): {
            "elasticPolicy": _ELASTIC,
            "launcherCreationPolicy=WaitForWorkersReady": _STAGED,
            **{f"runPolicy.{path}": consequence for path, consequence in _MULTIKUEUE.items()},
        }
        for kind in REPLICA_SPECS
    },
    ("trainer.kubeflow.org", "TrainJob"): {"initializer": _ORDER, **_MULTIKUEUE},
    ("workload.codeflare.dev", "AppWrapper"): _MULTIKUEUE,
    ("scheduling.volcano.sh", "PodGroup"): {"topologyAffinity": Consequence("it may share domains with any PodGroup")},
    ("scheduling.volcano.sh", "Queue"): {
        "affinity": Consequence("node groups are ignored"),
        "allowedNamespaces": Consequence(
            "the NamespaceQueues below it are unknown", Effect.BLOCKS | Effect.ADMITS_IF_POSSIBLE | Effect.LIFTS_HOLD
        ),
    },
    ("scheduling.k8s.io", "PodGroup"): {"resourceClaims": _CLAIMS},
    ("scheduling.x-k8s.io", "PodGroup"): {"minResources": _of_scheduler("only the requests of the pods are checked")},
    ("kueue.x-k8s.io", "Workload"): {
        "priorityBoost": _of_scheduler("its priority is that of its class"),
        "waitForPodsReady": _of_scheduler("the timeouts of Kueue's Configuration apply"),
        "podSets.partialPreemption": _of_scheduler("a victim loses all its pods"),
        "preemptionGates": _of_scheduler("the gates are assumed to be open"),
        "podSets.topologyRequest.podsetSliceRequiredTopologyConstraints": Consequence("nested slices may span domains"),
    },
    ("kueue.x-k8s.io", "ClusterQueue"): {
        "concurrentAdmissionPolicy": _of_scheduler("a Workload tries one flavor at a time"),
        "admissionScope.admissionMode=UsageBasedAdmissionFairSharing": _of_scheduler(
            "Workloads are ordered by priority and age"
        ),
    },
    ("scheduling.run.ai", "Queue"): {"preemptMinRuntime": _NO_EVICTION, "reclaimMinRuntime": _NO_EVICTION},
    ("scheduling.run.ai", "PodGroup"): {"preemptionDelay": _NO_EVICTION, "stalenessGracePeriod": _NO_EVICTION},
}
"""By API group and kind, what the model does in place of each field. A CronJob has the fields of its Job.

A field is a path below ``spec``, which passes through lists. ``PATH=VALUE`` applies to that value alone.
"""

ANNOTATIONS: Final = {
    **dict.fromkeys(GPU_SHARES, _SHARED_GPU),
    "kueue.x-k8s.io/pod-group-fast-admission": _of_scheduler("the group gets no quota until all its pods exist"),
    "kueue.x-k8s.io/queue-name": Consequence(
        "only the label of that name selects a queue, but old releases of Kueue read both"
    ),
    "kueue.x-k8s.io/elastic-job": _of_scheduler("each slice of the Workload needs its whole quota"),
    "kueue.x-k8s.io/podset-slice-required-topology-constraints": Consequence("nested slices may span domains"),
    "gpu-fraction-num-devices": _SHARED_GPU,
    "kai.scheduler/segment-topology-required-placement": Consequence("segments may span domains"),
    "volcano.sh/task-priority": _of_scheduler("the pod's own priority orders it within its job"),
    "volcano.sh/numa-topology-policy": Consequence("NUMA topology is ignored"),
    "volcano.sh/task-topology-affinity": _SCORES,
    "volcano.sh/task-topology-anti-affinity": _SCORES,
    "leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology": Consequence("subgroups may share or span domains"),
    "alpha.jobset.sigs.k8s.io/node-selector": Consequence("the jobs may take any domain"),
}
"""The annotations of pods and workloads that are not modelled, each with its consequence."""
