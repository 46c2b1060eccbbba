"""The valid status transitions of an instance, by edition.

The table follows Ray's ``InstanceUtil.get_valid_transitions``, without the unreachable UNKNOWN.
"""

import functools
from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.request import InstanceStatus as S

_CURRENT: Final = {
    S.QUEUED: {S.REQUESTED, S.TERMINATED},
    S.REQUESTED: {S.ALLOCATED, S.QUEUED, S.ALLOCATION_FAILED},
    S.ALLOCATED: {
        *(S.RAY_INSTALLING, S.RAY_RUNNING, S.RAY_STOPPING, S.RAY_STOPPED),
        *(S.ALLOCATION_TIMEOUT, S.TERMINATING, S.TERMINATED),
    },
    S.RAY_INSTALLING: {S.RAY_RUNNING, S.RAY_INSTALL_FAILED, S.RAY_STOPPED, S.TERMINATING, S.TERMINATED},
    S.RAY_RUNNING: {S.RAY_STOP_REQUESTED, S.RAY_STOPPING, S.RAY_STOPPED, S.TERMINATING, S.TERMINATED},
    S.RAY_STOP_REQUESTED: {S.RAY_STOPPING, S.RAY_STOPPED, S.RAY_RUNNING, S.TERMINATED},
    S.RAY_STOPPING: {S.RAY_STOPPED, S.TERMINATING, S.TERMINATED},
    S.RAY_STOPPED: {S.TERMINATING, S.TERMINATED},
    S.RAY_INSTALL_FAILED: {S.TERMINATING, S.TERMINATED},
    S.ALLOCATION_TIMEOUT: {S.TERMINATING, S.TERMINATED},
    S.TERMINATING: {S.TERMINATED, S.TERMINATION_FAILED},
    S.TERMINATION_FAILED: {S.TERMINATING, S.TERMINATED},
    S.TERMINATED: set[S](),
    S.ALLOCATION_FAILED: set[S](),
}

_NOT_IN_THE_DESIGN: Final = {
    (S.QUEUED, S.TERMINATED),
    (S.ALLOCATED, S.ALLOCATION_TIMEOUT),
    (S.ALLOCATION_TIMEOUT, S.TERMINATING),
    (S.ALLOCATION_TIMEOUT, S.TERMINATED),
    (S.TERMINATION_FAILED, S.TERMINATED),
}

STARTS: Final = frozenset({S.ALLOCATED, S.QUEUED, S.TERMINATING})
"""The initial statuses."""

OVER: Final = frozenset({S.TERMINATED, S.ALLOCATION_FAILED})
"""The final statuses. The record is kept, but no longer owns its cloud instance."""


@functools.cache
def transitions(edition: Edition) -> Mapping[S, frozenset[S]]:
    """Return the successors of each status. 2.48 has no ALLOCATION_TIMEOUT."""
    out = _NOT_IN_THE_DESIGN if edition is Edition.DESIGN else set()
    return MappingProxyType(
        {
            source: frozenset(target for target in targets if (source, target) not in out)
            for source, targets in _CURRENT.items()
            if edition is Edition.CURRENT or source is not S.ALLOCATION_TIMEOUT
        }
    )


@functools.cache
def reachable(status: S, edition: Edition) -> frozenset[S]:
    """Return the statuses reachable from ``status`` in one or more steps."""
    table, found, new = transitions(edition), set[S](), [status]
    while new:
        for target in table.get(new.pop(), frozenset()) - found:
            found.add(target)
            new.append(target)
    return frozenset(found)
