"""When a workload's controller gives up waiting or running.

For example, a Job with ``activeDeadlineSeconds: 600`` ends after ten minutes, whether its pods have found nodes or not:
``TimeLimits(deadline_seconds=600, active_seconds=600)``.

A role is a part of a workload, such as its workers. In a gang, it is one or more task groups of equal pods.
"""

from collections.abc import Iterable
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class TimeLimits:
    """The deadlines of one workload. By default it has none."""

    deadline_seconds: int = 0
    """If not 0, it gives up a workload that has waited for this long."""
    active_seconds: int = 0
    """If not 0, it gives up the workload this long after its start, even if it runs."""
    deadline_awaits: tuple[str, ...] = ()
    """The roles, or in a gang the task groups, whose pods must all exist before the deadline starts to pass."""
    deadline_awaits_nodes: bool = False
    """Whether those pods must also be bound."""
    admitted_seconds: int = 0
    """If not 0, the limit that applies in place of ``deadline_seconds`` until then. Kueue sets it."""
    pending_timeouts: tuple[tuple[str, int], ...] = ()
    """By role, how long a pod may exist without a node before it gives up the workload. 0 is for ever."""

    def pending_seconds(self, roles: Iterable[str]) -> int:
        """Return the shortest of ``pending_timeouts`` for these roles, or 0. An unknown role may have any of them."""
        by_role = dict(self.pending_timeouts)
        shortest = min((seconds for seconds in by_role.values() if seconds), default=0)
        timeouts = [by_role.get(role, shortest) for role in roles]
        return min((seconds for seconds in timeouts if seconds), default=0)
