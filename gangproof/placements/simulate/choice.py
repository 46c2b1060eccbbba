"""The policy of a simulation, with its options and flags."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from reference.framework.policy import PolicyName
from reference.simulation.schedulers.baselines import BASELINES

OPTIMAL: Final = "optimal"
OVER_TIME: Final = (*BASELINES, OPTIMAL)
"""The policies that need durations, and so have no answer for a snapshot."""


@dataclass(frozen=True, slots=True)
class Choice:
    """A policy with its options and flags. ``policy`` is None for the cluster's own scheduler."""

    policy: str | None
    options: Mapping[str, object] | None = None
    order: str = "fifo"
    strict: bool = False
    time_limit: float | None = None


def knows_durations(policy: str | None) -> bool:
    """Return whether a policy exists only over time: a baseline, or the optimum."""
    return policy in OVER_TIME and not isinstance(policy, PolicyName)
