"""The life cycle of an instance as plain data, for log readers, pictures, bindings and other specs."""

from typing import Final

from specs.ray.current import CHANGED_TRANSITIONS
from specs.ray.design import TRANSITIONS, S
from specs.ray.design import Status as Status
from specs.ray.parameters import Edition

STARTS: Final = (S.ALLOCATED, S.QUEUED, S.TERMINATING)
"""The states of a new row."""

HAS_CLOUD_INSTANCE: Final = (
    S.ALLOCATED,
    S.ALLOCATION_TIMEOUT,
    S.RAY_INSTALLING,
    S.RAY_RUNNING,
    S.RAY_STOP_REQUESTED,
    S.RAY_STOPPING,
    S.RAY_STOPPED,
    S.RAY_INSTALL_FAILED,
    S.TERMINATING,
    S.TERMINATION_FAILED,
)
"""States in which the row names an instance of the cloud."""

COUNTED: Final = (S.QUEUED, S.REQUESTED, S.ALLOCATED, S.RAY_INSTALLING, S.RAY_RUNNING, S.RAY_STOP_REQUESTED)
"""States that can still lead to a running Ray. The scheduler counts them against minimum, maximum and demand."""


def published(edition: Edition) -> dict[Status, tuple[Status, ...]]:
    """Return the successors of each state in an edition, as in ``InstanceUtil.get_valid_transitions``."""
    table = TRANSITIONS | CHANGED_TRANSITIONS if edition is Edition.CURRENT else TRANSITIONS
    return {source: table[source] for source in Status if source in table}
