"""Runs a scheduler on a snapshot and validates its placement."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass

from gangproof.systems import run_scheduler
from reference.cluster import Cluster
from reference.schedulers.result import ScheduleResult
from reference.validate import Violation, validate


@dataclass(frozen=True, slots=True, kw_only=True)
class Scheduled(ScheduleResult):
    """A scheduler's answer. ``cluster`` is the input without the rules that the policy does not support."""

    cluster: Cluster
    refusals: tuple[Violation, ...]
    seconds: float


def schedule(cluster: Cluster, policy: str | None = None, options: Mapping[str, object] | None = None) -> Scheduled:
    """Run ``policy``, by default the cluster's own scheduler. Raises InputError for an unknown policy or option."""
    started = time.monotonic()
    run = run_scheduler(cluster, policy, options)
    seconds = time.monotonic() - started
    refusals = tuple(validate(run.cluster, run.placement))
    return Scheduled(
        run.policy, run.placement, run.log, run.caveats, cluster=run.cluster, refusals=refusals, seconds=seconds
    )
