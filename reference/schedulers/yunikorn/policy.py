"""The original design's entry in the policy registry."""

from reference.framework import Policy
from reference.schedulers.yunikorn import batch

DESIGN = Policy(
    "yunikorn",
    batch.schedule,
    batch.SUPPORTED_FEATURES,
    simulator="reference.simulation.schedulers.yunikorn:YuniKornScheduler",
    simulator_flags=frozenset({"strict", "release_ms"}),
    accepts=("never_retried",),
)
