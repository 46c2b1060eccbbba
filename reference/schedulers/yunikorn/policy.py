"""YuniKorn's entries in the policy registry."""

from __future__ import annotations

from reference.framework import Policy
from reference.schedulers.yunikorn import batch
from reference.schedulers.yunikorn.current import batch as current

DESIGN = Policy(
    "yunikorn",
    batch.schedule,
    batch.SUPPORTED_FEATURES,
    simulator="reference.simulation.schedulers.yunikorn:YuniKornScheduler",
    simulator_flags=frozenset({"strict", "release_ms"}),
)
CURRENT = Policy(
    current.NAME,
    current.schedule,
    current.SUPPORTED_FEATURES,
    simulator="reference.simulation.schedulers.yunikorn_current:CurrentYuniKornScheduler",
    simulator_flags=frozenset({"release_ms"}),
)
