"""The result type of the reference schedulers."""

import contextlib
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Protocol

from reference.cluster import Caveat, Placement
from reference.framework.causes import DeferredCauses, with_causes
from reference.framework.findings import Finding


class LogEntry(Protocol):
    """One step of a scheduler. Each has its own type, and ``str`` gives one line."""

    def __str__(self) -> str: ...


@dataclass(frozen=True, slots=True)
class Obstacles:
    """What a scheduler ran into, as far as neither its log nor its placement shows it."""

    refusals: tuple[tuple[int, str], ...] = ()
    """Each gang that it tried in vain, after so many entries of the log. Kueue counts its admissions instead."""
    unused_shares: Mapping[str, Mapping[str, int]] = field(default_factory=dict)
    """By queue, what is left at the end of a fair share that the queue may not exceed."""


@dataclass(frozen=True, slots=True)
class ScheduleResult:
    """The placement of ``policy``, which is sorted here, and its steps in order."""

    policy: str
    placement: Placement
    log: tuple[LogEntry, ...] = ()
    caveats: tuple[Caveat, ...] = ()
    """Assumptions and unmodelled settings that could change this answer."""
    state: object = field(default=None, compare=False, repr=False)
    """What the placement does not show, and the system's transition model needs to continue from it."""
    findings: tuple[Finding, ...] = field(default=(), kw_only=True, repr=False)
    """The failed checks of a user's policy."""
    obstacles: Obstacles | None = field(default=None, kw_only=True, compare=False, repr=False)

    def __post_init__(self) -> None:
        # A user's malformed placement stays as it is, because reference.external has the better message for it.
        with contextlib.suppress(TypeError, AttributeError):
            object.__setattr__(self, "placement", _sorted(self.placement))


def _sorted(placement: Placement) -> Placement:
    pending = placement.pending
    return replace(
        placement,
        assignments=tuple(sorted(placement.assignments)),
        admitted=tuple(sorted(placement.admitted)),
        pending=with_causes(pending, {}) if isinstance(pending, DeferredCauses) else dict(sorted(pending.items())),
    )
