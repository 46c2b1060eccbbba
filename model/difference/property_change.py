"""What a change of a spec does to one property.

A diff judges the change, and not the new spec. So a property has two outcomes, its own and what it ``counts_as``:

    old        new        change       outcome    counts_as
    holds      violated   broke        VIOLATED   VIOLATED
    violated   holds      healed       HOLDS      HOLDS
    violated   violated   unchanged    VIOLATED   HOLDS, unless its `Trend` is worse or unknown
    holds      missing    disappeared  VACUOUS    VACUOUS

VACUOUS means that a property checks nothing: it is never exercised, or is gone.

Two things make this more than a table. If both specs violate a property, their failing runs are compared, which gives
`Failures`. And the change may have edited the property's formula, its *statement*. The new spec is then checked against
the old statement too, since the new one may be weaker.

A *run* is a sequence of steps, and each step is a *call*: an action with its arguments.
"""

import enum
from dataclasses import dataclass, field
from typing import Final

from model.difference.evidence import Parting
from model.results.finding import AboutOneProperty
from model.results.trace import Trace
from model.results.verdict import Outcome, PropertyVerdict


class Change(enum.Enum):
    """What became of a property."""

    BROKE = "broke"
    HEALED = "healed"
    VACUOUS = "became vacuous"
    DISAPPEARED = "disappeared"
    ADDED = "added"
    UNDECIDED = "undecided"
    UNCHANGED = "unchanged"


class Trend(enum.Enum):
    """What became of a property that both specs violate. The worst comes first."""

    WORSE = "worse"
    UNKNOWN = "unknown"
    BETTER = "better"
    SAME = "same"


_TEXT_OF_CHANGE: Final = {Change.BROKE: "broken", Change.DISAPPEARED: "removed"}
_TEXT_OF_TREND: Final = {Trend.WORSE: "worse", Trend.UNKNOWN: "perhaps worse", Trend.BETTER: "better"}


@dataclass(frozen=True, slots=True)
class FailingRun:
    """A run that fails in one spec, and where the other parts from it."""

    trace: Trace
    parting: Parting
    has_shared_end: bool = False
    """Whether the other spec can reach the state in which it fails, and fails there too."""
    is_doomed: bool = False
    """Whether, after these calls, this spec can no longer succeed and the other can. Both may have this run."""


@dataclass(frozen=True, slots=True)
class Failures:
    """How the failing runs differ, for a property that both specs violate."""

    trend: Trend
    added: FailingRun | None = None
    """The new fault or, if the trend is UNKNOWN, a run that may be one."""
    removed: FailingRun | None = None
    """A run that no longer fails."""
    limit: str = ""
    """If the trend is UNKNOWN because a budget ran out, which one."""


@dataclass(frozen=True, slots=True)
class PropertyChange(AboutOneProperty):
    """What became of one property. ``old`` or ``new`` is None if that spec lacks it.

    As a bool, it is true only if the property holds in the new spec. So test an optional one with ``is None``.
    """

    name: str
    old: PropertyVerdict | None
    new: PropertyVerdict | None
    """The verdict that counts. It is the one on the old statement if the new spec satisfies only its own, or fails the
    old statement in a new run."""
    is_redefined: bool = False
    """Whether the two specs state the property differently."""
    is_lost: bool = False
    """Whether the new spec was not checked against the old statement, which is gone or could not be carried over."""
    old_statement: PropertyVerdict | None = field(default=None, kw_only=True)
    """If the new spec was checked against both statements, its verdict on the old one."""
    new_statement: PropertyVerdict | None = field(default=None, kw_only=True)
    """In that case, its verdict on its own."""
    has_lost_a_trigger: bool = field(default=False, kw_only=True)
    """For "A leads to B": whether the old spec violates it for some job whose A never happens in the new spec.
    It may then have healed only because nothing is asked of that job any more."""
    elsewhere: PropertyChange | None = field(default=None, kw_only=True)
    """In a diff of several sets of parameter values, if both specs violate it in one: what became of it in another, in
    which it is undecided or ``is_lost``."""
    failures: Failures | None = field(default=None, kw_only=True)
    """If both specs violate it, how their failing runs differ. None if those were not compared."""

    @property
    def trend(self) -> Trend | None:
        """The trend of the ``failures``."""
        return None if self.failures is None else self.failures.trend

    @property
    def loses_success(self) -> bool:
        """Whether it is worse because, after the same calls, only the old spec can still succeed."""
        return self.failures is not None and self.failures.added is not None and self.failures.added.is_doomed

    @property
    def gains_success(self) -> bool:
        """Whether its gain is that, after the same calls, only the new spec can still succeed."""
        return self.failures is not None and self.failures.removed is not None and self.failures.removed.is_doomed

    @property
    def change(self) -> Change:
        """The difference between the verdicts."""
        if self.old is None or self.new is None:
            return Change.ADDED if self.old is None else Change.DISAPPEARED
        if Outcome.UNKNOWN in (self.old.outcome, self.new.outcome):
            return Change.UNDECIDED
        if self.old.outcome is self.new.outcome:
            return Change.UNCHANGED
        if self.new.outcome is Outcome.HOLDS:  # a property that was vacuous had nothing to heal
            return Change.HEALED if self.old.outcome is Outcome.VIOLATED else Change.UNCHANGED
        return Change.BROKE if self.new.outcome is Outcome.VIOLATED else Change.VACUOUS

    @property
    def outcome(self) -> Outcome:
        """The verdict in the new spec, even if the old one was as bad. It is VACUOUS if the statement has been lost."""
        if self.new is None:
            return Outcome.VACUOUS
        # If the new statement holds, ``counts_as`` says whether the old one went unchecked.
        return self.counts_as if self.new.outcome is Outcome.HOLDS else self.new.outcome

    @property
    def counts_as(self) -> Outcome:
        """Its share in the outcome of the diff: HOLDS unless the property is, or may be, worse off than before."""
        if self.trend is Trend.WORSE:
            return Outcome.VIOLATED
        if self.trend is Trend.UNKNOWN:
            return Outcome.UNKNOWN
        if self.elsewhere is not None:  # an old violation in one set must not hide a doubt in another
            return self.elsewhere.counts_as
        if self.new is None or self.new.outcome is Outcome.HOLDS:  # that is fine if the old statement was checked
            return Outcome.VACUOUS if self.is_lost else Outcome.HOLDS
        if self.change is Change.UNCHANGED:  # it was just as bad before, so the change is not to blame
            return Outcome.VACUOUS if self.is_lost and self.is_still_violated else Outcome.HOLDS
        if self.change is Change.UNDECIDED:
            return Outcome.UNKNOWN
        return self.new.outcome

    @property
    def gravest(self) -> PropertyChange:
        """What became of it ``elsewhere``, if that is in doubt, and otherwise here."""
        return self if self.elsewhere is None else self.elsewhere

    @property
    def latest(self) -> PropertyVerdict:
        """The verdict in the new spec, or in the old one if the property has disappeared."""
        verdict = self.old if self.new is None else self.new
        assert verdict is not None
        return verdict

    @property
    def as_stated(self) -> PropertyVerdict | None:
        """The verdict of the new spec on its own statement."""
        return self.new if self.new_statement is None else self.new_statement

    @property
    def is_still_violated(self) -> bool:
        """Whether both specs violate the property."""
        return self.change is Change.UNCHANGED and self.new is not None and self.new.outcome is Outcome.VIOLATED

    @property
    def healed_run(self) -> Trace | None:
        """A run of the old spec that no longer fails."""
        if self.failures is not None and self.failures.removed is not None:
            return self.failures.removed.trace
        return self.old.trace if self.old is not None and self.change is Change.HEALED else None

    @property
    def holds_only_as_restated(self) -> bool:
        """Whether the new spec violates the old statement, and satisfies its own."""
        outcomes = [result.outcome for result in (self.old_statement, self.new_statement) if result is not None]
        return outcomes == [Outcome.VIOLATED, Outcome.HOLDS]

    @property
    def is_notable(self) -> bool:
        """False if it has the same statement in both specs, and holds in both."""
        holds_in_both = all(result is not None and result.outcome is Outcome.HOLDS for result in (self.old, self.new))
        return not holds_in_both or self.is_redefined or self.trend in _TEXT_OF_TREND

    @property
    def description(self) -> str:
        """The change in a few words, such as "fixed", "worse" or "still violated, redefined"."""
        return self.described(healed="fixed")

    def described(self, *, healed: str) -> str:
        """Return the `description`, with another phrase for a fixed property, such as "fixed in some runs"."""
        if self.change is Change.HEALED:
            phrases = [healed]
        elif self.change is not Change.UNCHANGED or self.old is None or self.new is None:
            phrases = [_TEXT_OF_CHANGE.get(self.change, self.change.value)]
        elif self.old.outcome is not self.new.outcome:
            phrases = ["now tested" if self.old.outcome is Outcome.VACUOUS else f"was {self.old.outcome.value}"]
        elif self.trend in _TEXT_OF_TREND:
            phrases = [_TEXT_OF_TREND[self.trend]]
        else:
            phrases = [] if self.new.outcome is Outcome.HOLDS else [f"still {self.new.outcome.value}"]
        if self.is_redefined:
            phrases.append("redefined")
        return ", ".join(phrases) or self.change.value
