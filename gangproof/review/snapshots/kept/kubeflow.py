"""What a snapshot keeps of Kubeflow's training jobs, such as PyTorchJob and MPIJob, and of TrainJob."""

from dataclasses import replace
from typing import Any, Final

from gangproof.review.snapshots.kept.jobs import JOB_SET_TEMPLATE, LIFE_CYCLE, NETWORK_TOPOLOGY
from gangproof.review.snapshots.kept.metadata import ANNOTATIONS
from gangproof.review.snapshots.kept.placement import LABELS
from gangproof.review.snapshots.kept.pods import POD_SPEC, RESOURCES, TEMPLATE
from gangproof.review.snapshots.rules import AMOUNTS, GROUP, NAME, Map, Struct, fields
from reference.parsing.commands import stand_in


def training_job(replicas_field: str) -> Struct:
    """Return the rule for a training job. The kinds differ only in the field that has their replica types."""
    replica_types = Map(NAME, fields("replicas restartPolicy", template=TEMPLATE))
    return fields(
        "launcherCreationPolicy cleanPodPolicy enableDynamicWorker successPolicy runLauncherAsWorker slotsPerWorker",
        elasticPolicy=fields("minReplicas maxReplicas maxRestarts"),
        runPolicy=LIFE_CYCLE.plus(
            "cleanPodPolicy backoffLimit",
            schedulingPolicy=fields(
                "minAvailable scheduleTimeoutSeconds", queue=NAME, priorityClass=NAME, minResources=AMOUNTS
            ),
        ),
        **{replicas_field: replica_types},
    )


def _with_command(trainer: dict[str, Any], kept: dict[str, Any]) -> dict[str, Any]:
    """A trainer's command overrides that of its runtime, and can decide whether the job ends. Keep a stand-in."""
    return kept | stand_in(trainer)


TRAIN_JOB: Final = LIFE_CYCLE.plus(
    runtimeRef=fields("kind", apiGroup=GROUP, name=NAME),
    trainer=replace(fields("numNodes", resourcesPerNode=RESOURCES), finish=_with_command),
    labels=LABELS,
    annotations=ANNOTATIONS,
    # Three versions of the API change the pods of the runtime in three ways.
    runtimePatches=fields(trainingRuntimeSpec=fields(template=JOB_SET_TEMPLATE)),
    podTemplateOverrides=TEMPLATE.plus(targetJobs=fields(name=NAME)),
    podSpecOverrides=POD_SPEC.plus(targetJobs=fields(name=NAME)),
)

TRAINING_RUNTIME: Final = fields(
    template=JOB_SET_TEMPLATE,
    mlPolicy=fields("numNodes", mpi=fields("runLauncherAsNode")),
    podGroupPolicy=fields(
        volcano=fields(networkTopology=NETWORK_TOPOLOGY),
        coscheduling=fields("scheduleTimeoutSeconds"),
    ),
)
