"""The states of an instance and Ray's table of valid transitions.

The table is ``InstanceUtil.get_valid_transitions``, without the unused UNKNOWN. ABSENT is an addition for an unused
row, so that the sort has a fixed size.
"""

from __future__ import annotations

from typing import Final

from specs._released.ray.classes import Edition, Status

_S = Status

_CURRENT: Final = {
    _S.QUEUED: (_S.REQUESTED, _S.TERMINATED),
    _S.REQUESTED: (_S.ALLOCATED, _S.QUEUED, _S.ALLOCATION_FAILED),
    _S.ALLOCATED: (
        _S.RAY_INSTALLING,
        _S.RAY_RUNNING,
        _S.ALLOCATION_TIMEOUT,
        _S.RAY_STOPPING,
        _S.RAY_STOPPED,
        _S.TERMINATING,
        _S.TERMINATED,
    ),
    _S.ALLOCATION_TIMEOUT: (_S.TERMINATING, _S.TERMINATED),
    _S.RAY_INSTALLING: (
        _S.RAY_RUNNING,
        _S.RAY_INSTALL_FAILED,
        _S.RAY_STOPPED,
        _S.TERMINATING,
        _S.TERMINATED,
    ),
    _S.RAY_RUNNING: (_S.RAY_STOP_REQUESTED, _S.RAY_STOPPING, _S.RAY_STOPPED, _S.TERMINATING, _S.TERMINATED),
    _S.RAY_STOP_REQUESTED: (_S.RAY_STOPPING, _S.RAY_STOPPED, _S.RAY_RUNNING, _S.TERMINATED),
    _S.RAY_STOPPING: (_S.RAY_STOPPED, _S.TERMINATING, _S.TERMINATED),
    _S.RAY_STOPPED: (_S.TERMINATING, _S.TERMINATED),
    _S.RAY_INSTALL_FAILED: (_S.TERMINATING, _S.TERMINATED),
    _S.TERMINATING: (_S.TERMINATED, _S.TERMINATION_FAILED),
    _S.TERMINATION_FAILED: (_S.TERMINATING, _S.TERMINATED),
    _S.TERMINATED: (),
    _S.ALLOCATION_FAILED: (),
}

_NOT_IN_SEED: Final = {
    (_S.QUEUED, _S.TERMINATED),
    (_S.ALLOCATED, _S.ALLOCATION_TIMEOUT),
    (_S.TERMINATION_FAILED, _S.TERMINATED),
    (_S.ALLOCATION_TIMEOUT, _S.TERMINATING),
    (_S.ALLOCATION_TIMEOUT, _S.TERMINATED),
}

STARTS: Final = (_S.ALLOCATED, _S.QUEUED, _S.TERMINATING)
"""The states of a new row."""

HAS_CLOUD_INSTANCE: Final = (
    _S.ALLOCATED,
    _S.ALLOCATION_TIMEOUT,
    _S.RAY_INSTALLING,
    _S.RAY_RUNNING,
    _S.RAY_STOP_REQUESTED,
    _S.RAY_STOPPING,
    _S.RAY_STOPPED,
    _S.RAY_INSTALL_FAILED,
    _S.TERMINATING,
    _S.TERMINATION_FAILED,
)
"""States in which the row names an instance of the cloud."""

COUNTED: Final = (
    _S.QUEUED,
    _S.REQUESTED,
    _S.ALLOCATED,
    _S.RAY_INSTALLING,
    _S.RAY_RUNNING,
    _S.RAY_STOP_REQUESTED,
)
"""States that can still lead to a running Ray. The scheduler counts them against minimum, maximum and demand."""

NOT_RUNNING_RAY: Final = (_S.QUEUED, _S.REQUESTED, _S.ALLOCATED, _S.RAY_INSTALLING, _S.RAY_STOP_REQUESTED)
"""Those of them that the scheduler treats as not running, including a requested drain."""

TO_TERMINATE: Final = (_S.RAY_STOPPED, _S.ALLOCATION_TIMEOUT, _S.RAY_INSTALL_FAILED, _S.TERMINATION_FAILED)
"""States from which every loop asks the cloud to terminate the instance."""

BEFORE_RUNNING: Final = (_S.ALLOCATED, _S.RAY_INSTALLING, _S.ALLOCATION_TIMEOUT, _S.RAY_INSTALL_FAILED)
"""States that RAY_RUNNING cannot reach. A running Ray node moves them to RAY_RUNNING regardless of the table."""

BEFORE_STOPPING: Final = (*BEFORE_RUNNING, _S.RAY_RUNNING, _S.RAY_STOP_REQUESTED)
"""States that RAY_STOPPING cannot lead to."""

BEFORE_STOPPED: Final = (*BEFORE_STOPPING, _S.RAY_STOPPING)
"""States that RAY_STOPPED cannot lead to."""


def published(edition: Edition) -> dict[Status, tuple[Status, ...]]:
    """Return the successors of each state in an edition."""
    out = _NOT_IN_SEED if edition is Edition.SEED else set()
    return {
        source: tuple(t for t in targets if (source, t) not in out)
        for source, targets in _CURRENT.items()
        if edition is Edition.CURRENT or source is not _S.ALLOCATION_TIMEOUT
    }
