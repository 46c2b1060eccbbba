"""The results of diagnosing pending gangs."""

import enum
from dataclasses import dataclass, field, replace
from typing import Final

from gangproof.analysis.conditions import Condition
from gangproof.analysis.doubt_kinds import kind_of
from gangproof.analysis.holders import Holder
from gangproof.analysis.samples import PoolSamples
from gangproof.analysis.start_status import Start, StartStatus
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Placement, Reason, ReasonCode
from reference.cluster.reasons import clauses, prefixed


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
class DoubtedClaim:
    """The two parts of an advice such as "In the model it stays pending, but a plugin is not modelled"."""

    claim: str
    doubt: Diagnostic

    def advice(self, *, with_doubt: bool = True) -> str:
        """Return the answer to "will waiting help?"."""
        return f"Unknown. {self.claim}, but {self.doubt}." if with_doubt else f"Unknown. {self.claim}."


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
    starts_in_likeliest_order: bool = False
    """Whether it starts at once in the likeliest order of events, and is listed only because there are others."""
    provided: tuple[Condition, ...] = ()
    """The conditions under which it is proved to start. The outlook is WAIT or UNKNOWN."""
    risk: str = ""
    """If it needs a condition that is usually false, what happens then. This completes a sentence about the gang."""
    is_probable: bool = False
    """Whether ``likely`` also rests on several runs in which one job ends at a time."""
    is_race: bool = False
    """Whether the order of events decides if it starts now. ``depends_on_order`` is about starting at all."""
    modelled_reason: Reason | None = None
    """The model's own reason, if ``reason`` has become a doubt about it."""
    reason_doubt: Diagnostic | None = field(default=None, repr=False, metadata={"json": False})
    """That doubt, with which ``reason`` then begins."""
    doubted: DoubtedClaim | None = field(default=None, repr=False, metadata={"json": False})
    """The parts of ``advice``, if it is a claim and a doubt."""

    @property
    def advice_after_reason(self) -> str:
        """The advice for a reader who has just read the reason. It does not repeat a doubt of the same kind."""
        if self.doubted and self.reason_doubt and kind_of(self.doubted.doubt) == kind_of(self.reason_doubt):
            return self.doubted.advice(with_doubt=False)
        return self.advice

    @property
    def cause(self) -> Reason:
        """What a remedy has to remove."""
        return self.modelled_reason or self.reason

    @property
    def status(self) -> StartStatus:
        """Whether it starts now."""
        if self.is_race:
            start = Start.DEPENDS_ON_ORDER
        elif self.reason.code is ReasonCode.UNSUPPORTED:
            start = Start.UNKNOWN
        else:
            start = Start.AFTER_TIMEOUT if self.after_timeouts else Start.WAITS
        return StartStatus(start, self.reason, self.after_timeouts)

    def _reason_in_the_model(self) -> Reason:
        opening = "in gangproof's model, it " if self.reason.has_gang_subject else "in gangproof's model, it waits: "
        return prefixed(opening, self.reason)

    def with_status(self, status: StartStatus) -> Diagnosis:
        """Return the diagnosis with an open status as its reason. A gang that may start now is not blocked for sure."""
        if not status.is_open or self.status.is_open:
            return self
        is_race = status.start is Start.DEPENDS_ON_ORDER
        text = status.reason if is_race else clauses(status.reason, self._reason_in_the_model())
        # The reason of a gang that starts in the likeliest order already describes its race.
        code = self.reason.code if is_race and self.starts_in_likeliest_order else ReasonCode.UNSUPPORTED
        reason = Reason(text, code, **self.reason.details)
        found = replace(self, reason=reason, is_race=is_race, modelled_reason=self.reason, reason_doubt=status.doubt)
        if self.outlook in BLOCKED:
            return replace(found, outlook=Outlook.UNKNOWN, advice=f"Unknown. In gangproof's model: {self.advice}")
        return found


@dataclass(frozen=True, slots=True)
class OutlookAnswer:
    """The part of a ``Diagnosis`` that is about the future."""

    outlook: Outlook
    advice: str
    depends_on_order: bool = False
    after_timeouts: tuple[str, ...] = ()
    times_out: bool = False
    is_one_by_one: bool = False
    likely: Outlook | None = None
    orders: int = 0
    provided: tuple[Condition, ...] = ()
    is_probable: bool = False
    doubted: DoubtedClaim | None = None

    @classmethod
    def in_doubt(cls, claim: str, doubt: Diagnostic) -> OutlookAnswer:
        """Return UNKNOWN, because ``doubt`` speaks against what the model shows."""
        doubted = DoubtedClaim(claim, doubt)
        return cls(Outlook.UNKNOWN, doubted.advice(), doubted=doubted)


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
    samples: tuple[PoolSamples, ...] = ()
    """The sample runs of the pools with a gang that is undecided, or depends on the order of events."""
