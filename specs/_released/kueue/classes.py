"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.kueue.shares")
class Queue(Sort):
    """A ClusterQueue. All of them are in one cohort and lend each other what they do not use."""


@shared_with("specs.kueue.shares")
class Workload(Sort):
    """A workload, in the order in which they were created."""


@shared_with("specs.kueue.shares")
class Strategy(enum.Enum):
    """What the share of the preemptor's ClusterQueue is compared with (fairSharing.preemptionStrategies)."""

    FINAL = "final"
    """LessThanOrEqualToFinalShare: the target's share after the preemption."""
    INITIAL = "initial"
    """LessThanInitialShare: the target's share before the preemption."""
    BOTH = "both"
    """Either."""


@shared_with("specs.kueue.shares")
class Stage(enum.Enum):
    """The stage of the scheduling cycle."""

    IDLE = 0
    TARGETS = 1
    """It gathers targets for the preemptor."""
    FILL_BACK = 2
    """It looks for targets that turned out not to be needed (fillBackWorkloads)."""
    ENDING = 3
    """The cycle's last preemptor was skipped."""
