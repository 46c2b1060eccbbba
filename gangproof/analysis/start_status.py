"""Whether a gang starts now. Every command takes that answer from `start_status`.

A command passes what it has seen in our model of the scheduler, and this decides what may be said of the real cluster:

    in the model       and also                                        the answer
    starts             nothing                                         NOW
    stays pending      nothing                                         WAITS
    starts later       another gang must time out first                AFTER_TIMEOUT
    any of these       another order of events has the other result    DEPENDS_ON_ORDER
    any of these       something that we left out could change that    UNKNOWN

A *caveat* records something that the input or the model leaves out. `Support` holds the caveats of a cluster. Its
``against_...`` methods return a *doubt*: a `Diagnostic` that speaks against a claim, or None.

`statuses_in_run` applies this to all gangs of one run of the scheduler, for the commands that do not search.
"""

import enum
from collections.abc import Mapping
from dataclasses import dataclass

from gangproof.analysis.doubt_kinds import DoubtCode
from gangproof.analysis.one_order import controller_doubts, quota_races
from gangproof.analysis.support import Support, victim_races
from gangproof.runtime.diagnostic import Diagnostic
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
    doubt: Diagnostic | None = None
    """If the start is UNKNOWN, the doubt that ``reason`` states."""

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

    A `Reason` is a text with a code for its kind. ``timeouts`` names the gangs that must time out before it can start.
    ``race`` describes another order of events with the opposite result. With ``is_alone``, the run had no other
    waiting work.
    """
    doubt = _doubt(support, gang, refusal, after_timeout=bool(timeouts), is_alone=is_alone)
    # The weakest claim comes first: a doubt undermines any result of the model, and a race that of one order.
    if doubt:
        return StartStatus(Start.UNKNOWN, doubt.message, timeouts, doubt)
    if race:
        return StartStatus(Start.DEPENDS_ON_ORDER, race, timeouts)
    if timeouts:
        return StartStatus(Start.AFTER_TIMEOUT, refusal or "", timeouts)
    return StartStatus(Start.NOW) if refusal is None else StartStatus(Start.WAITS, refusal)


def _doubt(
    support: Support, gang: str, refusal: Reason | None, *, after_timeout: bool, is_alone: bool
) -> Diagnostic | None:
    """Return why the real scheduler may not do what the model has done with a gang."""
    if refusal is not None:
        if refusal.code is ReasonCode.UNSUPPORTED:  # the model lacks a feature, which says nothing about the real one
            return Diagnostic(DoubtCode.UNSUPPORTED_GANG, str(refusal))
        # A gang that is refused even alone is hopeless: doubts about the room that others take cannot help it.
        return support.against_pending_now(gang, refusal, is_hopeless=is_alone)
    if after_timeout:
        return support.against_start(gang, at_once=False)
    if is_alone:
        return support.against_start(gang, at_once=True)
    # Only this claim is about the cluster as it is now. So it is also in doubt if the real gang has long been pending,
    # or if a pod outside our model may take its room first.
    return support.against_starting_now(gang)


def statuses_in_run(cluster: Cluster, run: PolicyRun, scheduler: Scheduler) -> dict[str, StartStatus]:
    """Return the status of each gang in one run of a scheduler, without a search."""
    timeouts = scheduler.timeouts_before(cluster, run)
    caveats = list(run.caveats)
    # What the controllers do next may change the result. Finding out runs the policy again, and a user's own
    # (external) policy is called only once, because it may be slow or keep a state.
    if not is_external(run.policy):
        caveats += controller_doubts(cluster, run, scheduler, timeouts)
    support = Support(cluster, caveats)
    # Two races show even in one run: that of controllers for a ResourceQuota, and the order in which victims stop.
    races = {caveat.gang: caveat.text for caveat in quota_races(cluster, run)} | victim_races(run.caveats)

    admitted, pending = run.placement.admitted, run.placement.pending
    statuses = {}
    for gang in sorted(cluster.gangs().keys() & {*admitted, *pending}):  # a user's policy may invent other names
        refusal = Reason.of(pending[gang]) if gang in pending else None
        race = races.get(gang, "")
        statuses[gang] = start_status(support, gang, refusal, timeouts=timeouts.get(gang, ()), race=race)
    return statuses


def doubts_of(statuses: Mapping[str, StartStatus]) -> dict[str, str]:
    """Return the gangs whose start is open, with the reason."""
    return {name: str(status.reason) for name, status in statuses.items() if status.is_open}


def timeouts_of(statuses: Mapping[str, StartStatus]) -> dict[str, tuple[str, ...]]:
    """Return the gangs that cannot start before a timeout, each with the gangs that time out first."""
    return {name: status.after_timeouts for name, status in statuses.items() if status.after_timeouts}
