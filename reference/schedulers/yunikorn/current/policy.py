"""Current YuniKorn's entry in the policy registry."""

from reference.framework import Policy
from reference.schedulers.yunikorn.current import batch

CURRENT = Policy(
    batch.NAME,
    batch.schedule,
    batch.SUPPORTED_FEATURES,
    simulator="reference.simulation.schedulers.yunikorn_current:CurrentYuniKornScheduler",
    simulator_flags=frozenset({"release_ms"}),
    accepts=("below_minimum", "pending_preemptor", "never_retried"),
)
