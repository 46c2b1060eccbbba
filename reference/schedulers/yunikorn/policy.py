"""The original design's entry in the policy registry."""

from __future__ import annotations

from typing import TYPE_CHECKING

from gangproof._aliases import moved_names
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


if not TYPE_CHECKING:
    __getattr__ = moved_names(__name__)
