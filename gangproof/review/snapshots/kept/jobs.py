"""What a snapshot keeps of Jobs and JobSets, and of the fields that other workloads have taken over from them."""

from typing import Any, Final

from gangproof.review.snapshots.kept.metadata import METADATA
from gangproof.review.snapshots.kept.placement import SELECTOR
from gangproof.review.snapshots.kept.pods import TEMPLATE
from gangproof.review.snapshots.rules import CONDITION, KEY, NAME, PRESENCE, VALUE, Custom, Names, fields, only


def _disruption_mode(mode: Any, names: Names) -> Any:
    """It is a constant in v1alpha2, and a mapping in later versions."""
    rule = fields(all=fields()) if type(mode) is dict else VALUE
    return rule.apply(mode, names)


# How a workload asks to be scheduled as a gang. PodGroups have the same fields.
DISRUPTION_MODE: Final = Custom(_disruption_mode, inner=lambda key: VALUE)
GANG_POLICY: Final = fields(basic=fields(), gang=fields("minCount minGroupCount"))
GANG_CONSTRAINTS: Final = fields(topology=fields(key=KEY))
NETWORK_TOPOLOGY: Final = fields("mode highestTierAllowed", highestTierName=NAME)

DEADLINES: Final = fields("activeDeadlineSeconds preRunningDeadlineSeconds", runPolicy=fields("activeDeadlineSeconds"))
"""The reader looks for these in a workload of any kind."""
LIFE_CYCLE: Final = DEADLINES.plus("suspend ttlSecondsAfterFinished", managedBy=KEY)
"""When a workload may start and must end, and which controller runs it."""

JOB: Final = LIFE_CYCLE.plus(
    "parallelism completions completionMode backoffLimit backoffLimitPerIndex maxFailedIndexes podReplacementPolicy "
    "manualSelector",
    template=TEMPLATE,
    selector=SELECTOR,
    scheduling=fields(
        schedulingPolicy=GANG_POLICY,
        schedulingConstraints=GANG_CONSTRAINTS,
        disruptionMode=DISRUPTION_MODE,
    ),
    successPolicy=fields(rules=fields("succeededIndexes succeededCount")),
    podFailurePolicy=fields(
        rules=fields(
            "action",
            onExitCodes=fields("operator values", containerName=NAME),
            onPodConditions=fields("status", type=CONDITION),
        )
    ),
)
JOB_TEMPLATE: Final = only(metadata=METADATA, spec=JOB)

JOB_SET: Final = LIFE_CYCLE.plus(
    network=only("enableDNSHostnames"),
    startupPolicy=fields("startupPolicyOrder"),
    successPolicy=fields("operator", targetReplicatedJobs=NAME),
    failurePolicy=fields(
        "maxRestarts restartStrategy",
        rules=only("action onJobFailureReasons", targetReplicatedJobs=NAME, onJobFailureMessagePatterns=PRESENCE),
    ),
    replicatedJobs=fields("replicas", name=NAME, dependsOn=fields("status", name=NAME), template=JOB_TEMPLATE),
)
JOB_SET_TEMPLATE: Final = only(metadata=METADATA, spec=JOB_SET)
