"""What a snapshot keeps of workloads: ``SPECS`` has the rule for the spec of each kind, and ``STATUS`` for any status.

The rules for Jobs, Ray, Spark and Kubeflow are in modules of their own.

A *snapshot* is a copy of a cluster's objects with only the fields that an analysis needs. Each constant here is a
*rule*, which has the shape of the value that it keeps:

    fields("minAvailable", queue=NAME)

    turns   {minAvailable: 4, queue: research, notes: "ask Ann"}
    into    {minAvailable: 4, queue: research, notes: <removed>}

``fields`` keeps the keys in its first argument as they are, and each keyword by its own rule. Any other key stays
without its value, so that the analysis can warn that it ignores it. ``only`` drops the other keys instead. ``plus``
adds keys to a rule, and the rule of a list applies to each element.

``VALUE`` keeps a scalar as it is, and ``PRESENCE`` only whether a value is set. ``NAME`` and ``SCHEDULER`` keep a text
that ``--anonymize`` may replace. ``TEMPLATE`` is the rule for a pod template, and ``CLAIM`` for a volume claim.
"""

from typing import Final

from gangproof.review.snapshots.kept import jobs, kubeflow, ray, spark
from gangproof.review.snapshots.kept.metadata import METADATA, conditions
from gangproof.review.snapshots.kept.placement import SELECTOR
from gangproof.review.snapshots.kept.pods import CLAIM, CLAIM_SPEC, TEMPLATE
from gangproof.review.snapshots.rules import NAME, PRESENCE, SCHEDULER, VALUE, Map, Struct, fields, only
from reference.manifests.workloads.kubeflow import REPLICA_SPECS

_ROLLING_UPDATE: Final = fields("maxSurge maxUnavailable partition")
_ROLLOUT_STRATEGY: Final = fields("type", rollingUpdate=_ROLLING_UPDATE, rollingUpdateConfiguration=_ROLLING_UPDATE)

_REPLICAS_OF_ONE_TEMPLATE: Final = fields(
    "replicas podManagementPolicy paused",
    strategy=_ROLLOUT_STRATEGY,
    updateStrategy=_ROLLOUT_STRATEGY,
    template=TEMPLATE,
    selector=SELECTOR,
    volumeClaimTemplates=CLAIM,
    ordinals=only("start"),
)

_LEADER_WORKER_SET: Final = fields(
    "replicas startupPolicy",
    networkConfig=only("subdomainPolicy"),
    rolloutStrategy=_ROLLOUT_STRATEGY,
    leaderWorkerTemplate=fields(
        "size restartPolicy",
        leaderTemplate=TEMPLATE,
        workerTemplate=TEMPLATE,
        volumeClaimTemplates=CLAIM,
    ),
)

_REACTIONS_TO_EVENTS: Final = fields("action event events exitCode timeout")
_VOLCANO_JOB: Final = fields(
    "minAvailable minSuccess maxRetry ttlSecondsAfterFinished runningEstimate",
    queue=NAME,
    priorityClassName=NAME,
    schedulerName=SCHEDULER,
    networkTopology=jobs.NETWORK_TOPOLOGY,
    policies=_REACTIONS_TO_EVENTS,
    plugins=Map(keys=VALUE, values=PRESENCE),  # their arguments can have SSH keys
    volumes=only(volumeClaimName=NAME, volumeClaim=CLAIM_SPEC),
    tasks=fields(
        "replicas minAvailable maxRetry topologyPolicy",
        name=NAME,
        template=TEMPLATE,
        policies=_REACTIONS_TO_EVENTS,
        dependsOn=fields("iteration", name=NAME),
        partitionPolicy=fields("totalPartitions partitionSize minPartitions", networkTopology=jobs.NETWORK_TOPOLOGY),
    ),
)

_CRON: Final = fields("suspend concurrencyPolicy")
"""A workload that creates others on a schedule. Each kind adds the field with their template."""

SPECS: Final[dict[tuple[str, str], Struct]] = {
    ("apps", "Deployment"): _REPLICAS_OF_ONE_TEMPLATE,
    ("apps", "ReplicaSet"): _REPLICAS_OF_ONE_TEMPLATE,
    ("apps", "StatefulSet"): _REPLICAS_OF_ONE_TEMPLATE,
    ("batch", "Job"): jobs.JOB,
    ("batch", "CronJob"): _CRON.plus(jobTemplate=jobs.JOB_TEMPLATE),
    ("batch.volcano.sh", "Job"): _VOLCANO_JOB,
    ("batch.volcano.sh", "CronJob"): _CRON.plus(jobTemplate=only(metadata=METADATA, spec=_VOLCANO_JOB)),
    ("jobset.x-k8s.io", "JobSet"): jobs.JOB_SET,
    ("leaderworkerset.x-k8s.io", "LeaderWorkerSet"): _LEADER_WORKER_SET,
    ("ray.io", "RayCluster"): ray.RAY_CLUSTER,
    ("ray.io", "RayJob"): ray.RAY_JOB,
    ("ray.io", "RayCronJob"): _CRON.plus(jobTemplate=ray.RAY_JOB),
    ("ray.io", "RayService"): ray.RAY_SERVICE,
    ("sparkoperator.k8s.io", "SparkApplication"): spark.SPARK_APPLICATION,
    ("sparkoperator.k8s.io", "ScheduledSparkApplication"): _CRON.plus(template=spark.SPARK_APPLICATION),
    **{("kubeflow.org", kind): kubeflow.training_job(field) for kind, field in REPLICA_SPECS.items()},
    ("trainer.kubeflow.org", "TrainJob"): kubeflow.TRAIN_JOB,
    ("trainer.kubeflow.org", "TrainingRuntime"): kubeflow.TRAINING_RUNTIME,
    ("trainer.kubeflow.org", "ClusterTrainingRuntime"): kubeflow.TRAINING_RUNTIME,
}
"""By API group and kind."""

_POD_COUNTS: Final = "active ready running pending terminating succeeded failed replicas readyReplicas updatedReplicas"
_INDEXES: Final = "completedIndexes failedIndexes"
_RESTARTS: Final = "retryCount restarts restartsCountTowardsMax executionAttempts"
_PHASES: Final = "phase terminalState jobStatus jobDeploymentStatus"
_TIMES: Final = "startTime completionTime endTime terminationTime"
_CHILD_JOBS: Final = only("active ready succeeded failed", name=NAME)

STATUS: Final = only(
    f"{_POD_COUNTS} {_INDEXES} {_RESTARTS} {_PHASES} {_TIMES}",
    conditions=conditions(),
    state=only("phase lastTransitionTime"),  # Volcano
    applicationState=only("state"),  # Spark
    rayClusterName=NAME,  # RayJob
    activeServiceStatus=only(rayClusterName=NAME),  # RayService
    pendingServiceStatus=only(rayClusterName=NAME),
    replicatedJobsStatus=_CHILD_JOBS,  # JobSet
    jobsStatus=_CHILD_JOBS,  # TrainJob
)
"""The status of any workload. It has no message: those quote logs and command lines."""
