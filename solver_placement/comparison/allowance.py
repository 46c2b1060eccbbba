"""How often a study may call the solver. Unlike seconds, a number of calls gives the same answer on any machine."""

# float: seconds only
import time
from dataclasses import dataclass
from typing import Final

from reference.cluster import Cluster

_PAIRS_PER_SECOND: Final = 40_000
"""A call takes about a second for a million pairs of gang and node, so a study gets a few percent of the time limit."""


def calls_within(cluster: Cluster, time_limit: float) -> float:
    """Return the calls that each study may make in a comparison with this time limit."""
    return time_limit * _PAIRS_PER_SECOND / max(len(cluster.nodes) * len(cluster.applications), 1)


@dataclass(slots=True)
class Allowance:
    """The ``calls`` that are left before the ``deadline``."""

    deadline: float
    calls: float = float("inf")

    @property
    def is_late(self) -> bool:
        """Whether the deadline has passed."""
        return time.monotonic() >= self.deadline

    def take(self) -> float:
        """Count a call, and return its seconds, or 0 if it may not be made. One hard call leaves time for others."""
        if self.calls < 1:
            return 0.0
        self.calls -= 1
        return max(self.deadline - time.monotonic(), 0.0) / 2
