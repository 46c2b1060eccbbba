"""What a snapshot keeps of KubeRay's workloads."""

from typing import Final

from gangproof.review.snapshots.kept.jobs import LIFE_CYCLE
from gangproof.review.snapshots.kept.placement import LABELS
from gangproof.review.snapshots.kept.pods import RESOURCES, TEMPLATE
from gangproof.review.snapshots.rules import AMOUNTS, NAME, PRESENCE, TAG, fields, only

_UPGRADE_STRATEGY: Final = fields("type", clusterUpgradeOptions=only("maxSurgePercent"))
_GROUP: Final = fields(
    "replicas minReplicas maxReplicas numOfHosts suspend idleTimeoutSeconds",
    groupName=NAME,
    template=TEMPLATE,
    labels=LABELS,
    resources=AMOUNTS,
    rayStartParams=only("num-cpus num-gpus memory object-store-memory"),  # the others can have passwords
    scaleStrategy=fields(workersToDelete=NAME),
)

RAY_CLUSTER: Final = LIFE_CYCLE.plus(
    "enableInTreeAutoscaling",
    rayVersion=TAG,
    upgradeStrategy=_UPGRADE_STRATEGY,
    autoscalerOptions=only("idleTimeoutSeconds upscalingMode version", resources=RESOURCES),
    gcsFaultToleranceOptions=only(activePassiveHeadOptions=PRESENCE),
    headGroupSpec=_GROUP,
    workerGroupSpecs=_GROUP,
)

RAY_JOB: Final = LIFE_CYCLE.plus(
    "submissionMode shutdownAfterJobFinishes deletionPolicy backoffLimit entrypointNumCpus entrypointNumGpus",
    rayClusterSpec=RAY_CLUSTER,
    submitterPodTemplate=TEMPLATE,
    clusterSelector=LABELS,
    deletionStrategy=fields(
        onSuccess=fields("policy"),
        onFailure=fields("policy"),
        deletionRules=fields("policy", condition=fields("jobStatus jobDeploymentStatus ttlSeconds")),
    ),
)

RAY_SERVICE: Final = LIFE_CYCLE.plus(rayClusterConfig=RAY_CLUSTER, upgradeStrategy=_UPGRADE_STRATEGY)
