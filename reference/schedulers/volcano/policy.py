"""Volcano's entry in the policy registry."""

from reference.framework import Policy
from reference.schedulers.volcano.batch import SUPPORTED_FEATURES, knows, schedule
from reference.schedulers.volcano.gangs import has_optional_slices

POLICY = Policy(
    "volcano",
    schedule,
    SUPPORTED_FEATURES,
    knows,
    simulator="reference.simulation.schedulers.volcano:VolcanoScheduler",
    keeps_composites=has_optional_slices,
    accepts=("below_minimum", "pending_preemptor", "never_retried"),
)
