"""Whether a gang starts now. Every command takes that answer from ``start_status``.

A command passes what it has seen in the model, and the caveats decide whether that may be said of the cluster.
``schedule`` and ``compare`` have seen one run of the scheduler. The others search, and may know more. If two new gangs
each need a whole quota, one run gives NOW for the first, and a search refines that to DEPENDS_ON_ORDER.

A *caveat* records something that the input or the model leaves out. The ``against_...`` methods of `Support` return a
*doubt*: the text of a caveat or other evidence against a claim, or "" if there is none. A `Reason` is a string with a
code, which says why a gang is pending.
"""

from __future__ import annotations

import enum
from collections.abc import Mapping
from dataclasses import dataclass

from gangproof.analysis.one_order import controller_doubts, quota_races
from gangproof.analysis.support import Support, victim_races
from reference.cluster import Cluster, Reason, ReasonCode
from reference.dynamics import Scheduler
from reference.framework import PolicyRun
from reference.framework.registry import is_external


class Start(enum.Enum):
    """What becomes of a waiting gang if no work ends."""

    NOW = "now"
    AFTER_TIMEOUT = "after_timeout"
    DEPENDS_ON_ORDER = "depends_on_order"
    WAITS = "waits"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class StartStatus:
    """``reason`` says why the gang waits, or why its start is open."""

    start: Start
    reason: str = ""
    after_timeouts: tuple[str, ...] = ()
    """The gangs that time out first in the model."""

    @property
    def is_open(self) -> bool:
        """Whether we can say neither that it starts now, nor that it does not."""
        return self.start in (Start.DEPENDS_ON_ORDER, Start.UNKNOWN)


def start_status(
    support: Support,
    gang: str,
    refusal: Reason | None = None,
    *,
    timeouts: tuple[str, ...] = (),
    race: str = "",
    is_alone: bool = False,
) -> StartStatus:
    """Return the status of a gang that the likeliest run starts, or else leaves pending because of ``refusal``.

    ``timeouts`` names the gangs that must time out before it can start. ``race`` describes another order of events with
    the opposite result. With ``is_alone``, the result is that of the gang without its rivals.
    """
    # Look for a doubt about what the model has shown. A refusal for a feature that the model lacks says nothing about
    # the real scheduler, so it is itself the doubt.
    if refusal is not None and refusal.code is ReasonCode.UNSUPPORTED:
        doubt = str(refusal)
    elif refusal is not None:
        doubt = support.against_pending_now(gang, refusal, is_hopeless=is_alone)
    elif timeouts or is_alone:
        # That the real gang has long been pending does not contradict a start after a timeout, or without rivals.
        doubt = support.against_start(gang, at_once=not timeouts)
    else:
        doubt = support.against_starting_now(gang)
    # The weakest claim comes first: a doubt undermines any result of the model, and a race that of one order.
    if doubt:
        return StartStatus(Start.UNKNOWN, doubt, timeouts)
    if race:
        return StartStatus(Start.DEPENDS_ON_ORDER, race, timeouts)
    if timeouts:
        return StartStatus(Start.AFTER_TIMEOUT, refusal or "", timeouts)
    return StartStatus(Start.NOW) if refusal is None else StartStatus(Start.WAITS, refusal)


def statuses_in_run(cluster: Cluster, run: PolicyRun, scheduler: Scheduler) -> dict[str, StartStatus]:
    """Return the status of each gang in one run of a scheduler, without a search."""
    timeouts = scheduler.timeouts_before(cluster, run)
    # A user's (external) policy gets no such doubts. It is called only once, because it may be slow or keep a state.
    doubts = () if is_external(run.policy) else controller_doubts(cluster, run, scheduler, timeouts)
    support = Support(cluster, (*run.caveats, *doubts))
    races = {caveat.gang: caveat.text for caveat in quota_races(cluster, run)} | victim_races(run.caveats)
    # None stands for a gang that the run starts.
    refusals: dict[str, Reason | None] = dict.fromkeys(run.placement.admitted)
    refusals.update((name, Reason.of(why)) for name, why in run.placement.pending.items())
    return {
        name: start_status(support, name, refusals[name], timeouts=timeouts.get(name, ()), race=races.get(name, ""))
        for name in sorted(refusals.keys() & cluster.gangs().keys())  # a user's policy may invent names
    }


def doubts_of(statuses: Mapping[str, StartStatus]) -> dict[str, str]:
    """Return the gangs whose start is open, with the reason."""
    return {name: str(status.reason) for name, status in statuses.items() if status.is_open}


def timeouts_of(statuses: Mapping[str, StartStatus]) -> dict[str, tuple[str, ...]]:
    """Return the gangs that cannot start before a timeout, each with the gangs that time out first."""
    return {name: status.after_timeouts for name, status in statuses.items() if status.after_timeouts}
