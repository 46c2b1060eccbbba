"""Why each gang is pending now, and whether waiting helps.

The cause comes from the scheduler's next cycles, in which no work ends and nothing times out. The outlook covers the
orders in which the work can then finish. No new gang arrives.
"""

# float: seconds only
from __future__ import annotations

import enum
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from gangproof.analysis.holders import Holder
from reference.cluster import Caveat, Cluster, Placement, Reason
from reference.framework import PolicyRun

if TYPE_CHECKING:
    from gangproof.analysis.verification.analysis import Analysis


class Outlook(enum.Enum):
    """Whether waiting helps. The values are part of the JSON output."""

    WAIT = "wait"
    """It starts in whatever order the other work finishes."""
    STUCK = "stuck"
    """It would start alone, but workloads that cannot finish block it. A timeout may end that."""
    NEVER = "never"
    """It does not start even as the only gang."""
    EXTERNAL = "external"
    """The scheduler does not consider it until a user or a controller acts, or it needs a node to recover."""
    UNKNOWN = "unknown"


BLOCKED: Final = (Outlook.NEVER, Outlook.STUCK, Outlook.EXTERNAL)


@dataclass(frozen=True, slots=True)
class Diagnosis:
    """One pending gang. ``advice`` answers "will waiting help?", and ``message`` is the real scheduler's."""

    gang: str
    reason: Reason
    outlook: Outlook
    advice: str
    message: str = ""
    bound: int = 0
    minimum: int = 0
    depends_on_order: bool = False
    """Whether it starts in some orders of events and not in others. ``advice`` gives one of each."""
    after_timeouts: tuple[str, ...] = ()
    """The gangs whose timeout must pass first."""
    holders: tuple[Holder, ...] = ()
    """The workloads that hold most of what it lacks."""
    is_sampled: bool = False
    """Whether only sample runs were tried. The outlook is then UNKNOWN, and ``likely`` has their result."""
    owner: str | None = None
    """The Job or other object that the user created, as ``namespace/name``."""
    times_out: bool = False
    """Whether it cannot start, and a timeout of its own ends the wait. ``advice`` says how."""
    is_one_by_one: bool = False
    """Whether it is a Job whose pods are sure to make room for each other."""
    likely: Outlook | None = None
    """The outlook in the orders that were tried, if those were not all."""
    orders_tried: int = 0
    """How many orders ``likely`` rests on."""


@dataclass(frozen=True, slots=True)
class Answer:
    """The part of a ``Diagnosis`` that is about the future."""

    outlook: Outlook
    advice: str
    depends_on_order: bool = False
    after_timeouts: tuple[str, ...] = ()
    times_out: bool = False
    is_one_by_one: bool = False
    likely: Outlook | None = None
    orders: int = 0


@dataclass(frozen=True, slots=True)
class Prospects:
    """The waiting gangs of a snapshot. ``placement`` has those that start with nothing else happening."""

    placement: Placement
    pending: tuple[Diagnosis, ...]
    caveats: tuple[Caveat, ...]
    first_cycle: Placement
    """The scheduler's next decisions, for all gangs."""
    timed_out: bool = False
    """Whether the time limit stopped a search."""


def prospects(
    cluster: Cluster,
    policy: str,
    run: PolicyRun | None = None,
    *,
    options: Mapping[str, object] | None = None,
    gangs: Collection[str] | None = None,
    time_limit: float = 10.0,
    analysis: Analysis | None = None,
) -> Prospects:
    """Find the gangs that start at once under ``policy``, and diagnose the others, or only those among ``gangs``.

    ``run`` is the policy's result on ``cluster``, and ``analysis`` an analysis of both, if the caller has them.
    Outlooks still open after ``time_limit`` seconds are UNKNOWN.
    """
    # These import the types above.
    from gangproof.analysis.outlooks import Outlooks
    from gangproof.analysis.verification.analysis import Analysis

    return Outlooks(analysis or Analysis(cluster, policy, options, run), time_limit).prospects(gangs)


def diagnose(
    cluster: Cluster,
    policy: str,
    run: PolicyRun | None = None,
    *,
    options: Mapping[str, object] | None = None,
    gangs: Collection[str] | None = None,
    time_limit: float = 10.0,
) -> tuple[Diagnosis, ...]:
    """Return the diagnoses of ``prospects``."""
    return prospects(cluster, policy, run, options=options, gangs=gangs, time_limit=time_limit).pending
