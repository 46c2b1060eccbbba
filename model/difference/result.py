"""The result of `diff`: a `Difference` of two machines, with a `PropertyChange` for each property.

A diff judges the change, and not the new spec. So a property has two outcomes, its own and what it ``counts_as``:

    old        new        change       outcome    counts_as
    holds      violated   broke        VIOLATED   VIOLATED
    violated   holds      healed       HOLDS      HOLDS
    violated   violated   unchanged    VIOLATED   HOLDS, unless its `Trend` is worse or unknown
    holds      missing    disappeared  VACUOUS    VACUOUS

`Difference.outcome` is the worst of what the properties count as, and of what became of the actions. The rest is
evidence: the edits, the runs that only one spec has, and how often each action can happen.

A *spec* describes a state machine and its properties. A *run* is a sequence of steps, and each step is a *call*: an
action with arguments. The *statement* of a property is its formula, which the change may have edited too. VACUOUS means
that a property checks nothing: it is never exercised, or is gone. A *refinement check* asks only whether the old spec
allows every run of the new one, where steps are compared by their effect.

A diff may cover several *sets* of parameter values. A *scope* is such a set with a name, and *draws* are further sets
that are generated to look for faults. Each set has a `Difference` of its own, a *part*, and the parts are merged into
one.
"""

from __future__ import annotations

import enum
import math
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Final, NamedTuple

from gangproof.runtime.errors import UnknownKeyError
from model.language import Machine
from model.language.machine.out_of_date import Note
from model.language.terms.components import Scope
from model.results.doubts import earned
from model.results.drawn import Draws
from model.results.main_properties import main_properties
from model.results.outcome import WORST_FIRST, worst_of
from model.results.trace import Trace, in_steps
from model.results.verdict import Outcome, PropertyVerdict, Verdict, trace_rank

DRAWN: Final = "drawn"
"""The name of a scope that the draws have added."""
SLIP: Final = "a spec has a likely slip"
"""Why an `Inclusion` is UNKNOWN if no differing run was found, but one of the machines has warnings."""
NO_EFFECT: Final = Note("The change has no effect at these sizes, so it was not tested")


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


_TRENDS: Final = {Trend.WORSE: "worse", Trend.UNKNOWN: "perhaps worse", Trend.BETTER: "better"}


@dataclass(frozen=True, slots=True)
class Parting:
    """The other spec first differs at this ``step`` of a run, where 0 is the start. ``sentence`` says how.

    If the step is blocked there, ``facts`` has the guards and the values that decide them, each with its depth.
    """

    step: int
    sentence: str
    facts: tuple[tuple[int, str], ...] = ()

    def __str__(self) -> str:
        lines = (f"{'  ' * (depth + 1)}{text}" for depth, text in self.facts)
        return "\n".join([f"{self.sentence}{' by' if self.facts else '.'}", *lines])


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


class MostCalls(NamedTuple):
    """The most times that an action happens in one run of each spec. None means that there is no limit."""

    old: int | None
    new: int | None

    @property
    def increase(self) -> float:
        """How many more calls the new spec allows. It is infinite if only one spec has a limit."""
        before, after = (math.inf if figure is None else figure for figure in self)
        return 0 if before == after else after - before


@dataclass(frozen=True, slots=True)
class PropertyChange:
    """The verdicts of one property. ``is_redefined`` means that the two specs state it differently.

    If the new spec satisfies only the new statement, or fails the old one in a new run, ``new`` is about the old one.
    ``old`` or ``new`` is None if that spec lacks the property.

    As a bool, this object is true only if the property holds in the new spec. So test an optional one with ``is None``.
    """

    name: str
    old: PropertyVerdict | None
    new: PropertyVerdict | None
    is_redefined: bool = False
    is_lost: bool = False
    """Whether the old statement matters, but was not checked in the new spec."""
    old_statement: PropertyVerdict | None = field(default=None, kw_only=True)
    """If the new spec was checked against both statements, its verdict on the old one."""
    new_statement: PropertyVerdict | None = field(default=None, kw_only=True)
    """In that case, its verdict on its own."""
    has_lost_a_trigger: bool = field(default=False, kw_only=True)
    """Whether the old spec violates a `leads_to` for arguments whose trigger never occurs in the new one."""
    elsewhere: PropertyChange | None = field(default=None, kw_only=True)
    """If it is still violated in one scope, its change in another where it is undecided or ``is_lost``."""
    failures: Failures | None = field(default=None, kw_only=True)
    """If both specs violate it, how their failing runs differ. A refinement check does not compare them."""
    is_finding: bool = field(default=False, kw_only=True, repr=False, compare=False)
    """Whether it answers "which property is violated?". It is then true, so ``if result.leading_violation`` works."""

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

    def __bool__(self) -> bool:
        return self.is_finding or self.outcome is Outcome.HOLDS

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
        # The first rule that applies decides. Both specs violate it, and the new one fails, or may fail, in a new way:
        if self.trend in (Trend.WORSE, Trend.UNKNOWN):
            return Outcome.VIOLATED if self.trend is Trend.WORSE else Outcome.UNKNOWN
        # An old violation in one scope must not hide a doubt in another:
        if self.elsewhere is not None:
            return self.elsewhere.counts_as
        # It is gone or it holds, which is fine unless the old statement went unchecked:
        if self.new is None or self.new.outcome is Outcome.HOLDS:
            return Outcome.VACUOUS if self.is_lost else Outcome.HOLDS
        # It was just as bad before, so the change is not to blame:
        if self.change is Change.UNCHANGED:
            return Outcome.VACUOUS if self.is_lost and self.is_still_violated else Outcome.HOLDS
        return Outcome.UNKNOWN if self.change is Change.UNDECIDED else self.new.outcome

    @property
    def gravest(self) -> PropertyChange:
        """Its change in the scope where it is undecided or lost (``elsewhere``). Without such a scope, this one."""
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
    def description(self) -> str:
        """The change in a few words."""
        if self.change is not Change.UNCHANGED or self.old is None or self.new is None:
            words = [self.change.value]
        elif self.old.outcome is not self.new.outcome:
            words = [f"was {self.old.outcome.value}"]
        elif self.trend in _TRENDS:
            words = [_TRENDS[self.trend]]
        else:
            words = [] if self.new.outcome is Outcome.HOLDS else [f"still {self.new.outcome.value}"]
        if self.is_redefined:
            words.append("redefined")
        return ", ".join(words) or self.change.value


@dataclass(frozen=True, slots=True)
class Edited:
    """A declaration that was added, removed or changed. ``lines`` begin with ``+``, ``-`` or a space."""

    kind: str
    name: str
    change: str
    lines: tuple[str, ...]

    @property
    def title(self) -> str:
        """As in ``action evict: changed``."""
        return f"{self.kind} {self.name}: {self.change}"


@dataclass(frozen=True, slots=True)
class Inclusion:
    """Whether every run of one spec, the ``side`` "old" or "new", is a run of the other.

    If not, the outcome is VIOLATED, ``trace`` is a shortest such run, and ``why`` says why the other spec cannot take
    its last step. For UNKNOWN, ``why`` names the limit.
    """

    side: str
    outcome: Outcome
    trace: Trace | None = None
    why: str = ""
    parting: Parting | None = None
    """The parts of ``why``, for a trace."""

    @property
    def summary(self) -> str:
        """The answer in one line."""
        other = "old" if self.side == "new" else "new"
        if self.trace is not None:
            last = f", ending with {self.trace.steps[-1].call}" if self.trace.steps else ""
            return f"Only the {self.side} spec allows a run of {in_steps(len(self.trace))}{last}"
        if self.outcome is Outcome.UNKNOWN:
            return f"It is unknown whether the {other} spec allows every run of the {self.side} one: {self.why}"
        return f"The {other} spec allows every run of the {self.side} one"


@dataclass(frozen=True, slots=True)
class BrokenScope:
    """A scope that was not asked for, the ``properties`` that break in it, and the ``command`` that shows this."""

    name: str
    properties: tuple[str, ...]
    command: str


@dataclass(frozen=True, slots=True)
class Difference:
    """What a change does. ``only_new`` and ``only_old`` have the shortest runs that only one side allows.

    In a refinement check, ``only_new`` is that check and ``only_old`` is None. ``result[name]`` is one property.
    """

    old: Verdict
    new: Verdict
    properties: tuple[PropertyChange, ...]
    edits: tuple[Edited, ...]
    only_new: Inclusion
    only_old: Inclusion | None
    warnings: tuple[str, ...]
    machines: tuple[Machine, Machine] = field(compare=False)
    never_run: tuple[str, ...] = ()
    """The new or changed actions and ``when`` blocks that no step runs."""
    names: tuple[str, str] = field(default=("the old spec", "the new spec"), kw_only=True)
    """What the user calls the old and the new spec."""
    scopes: tuple[Difference, ...] = field(default=(), kw_only=True)
    """With the option ``scopes``, the differences of which this one is merged."""
    scope: Scope | None = field(default=None, kw_only=True)
    """The scope of such a part."""
    left_out: tuple[PropertyChange, ...] = field(default=(), kw_only=True)
    """With the option ``only``, the properties that do not count."""
    has_no_effect: bool = field(default=False, kw_only=True)
    """Whether both specs have the same states, properties and steps, apart from steps that change nothing."""
    broken_scopes: tuple[BrokenScope, ...] = field(default=(), kw_only=True)
    """Those of the ``scopes`` that a short search has added, and in which a property breaks or may do so."""
    most_calls: Mapping[str, MostCalls] = field(default_factory=dict, kw_only=True)
    """The figures for each action. It is empty in a refinement check, and if a limit was reached."""
    is_newly_accepted: bool = field(default=False, kw_only=True)
    """Whether only the new spec accepts the set of this part. Its violations then count as broken."""
    command: str = field(default="", kw_only=True, compare=False)
    """For a part that the draws have found, the command that compares it alone."""
    draws: Draws | None = field(default=None, kw_only=True)
    """With the option ``draws``, what they have covered."""
    assumption: str = field(default="", kw_only=True)
    """A condition on the parameters, as text. The sets of values for which it is false were left out."""

    @property
    def point(self) -> Mapping[str, Any]:
        """The parameters that the ``scope`` of a part sets."""
        return self.scope.parameters if self.scope else {}

    @property
    def drawn(self) -> Difference | None:
        """The one of the ``scopes`` that the draws have added, because the new spec has a fault there."""
        return next((part for part in self.scopes if part.command), None)

    @property
    def comparisons(self) -> tuple[Inclusion, ...]:
        """``only_new``, and ``only_old`` if there is one."""
        return (self.only_new,) if self.only_old is None else (self.only_new, self.only_old)

    @property
    def refines(self) -> Outcome | None:
        """The outcome of the refinement check, if one was asked for."""
        return self.only_new.outcome if self.only_old is None else None

    def _names(self, change: Change) -> tuple[str, ...]:
        return tuple(own.name for own in self.properties if own.change is change)

    @property
    def broke(self) -> tuple[str, ...]:
        """The properties that are violated now, and were not before."""
        return self._names(Change.BROKE)

    @property
    def healed(self) -> tuple[str, ...]:
        """The properties that hold now, and were violated before."""
        return self._names(Change.HEALED)

    @property
    def still_violated(self) -> tuple[str, ...]:
        """The properties that both specs violate."""
        return tuple(change.name for change in self.properties if change.is_still_violated)

    @property
    def worse(self) -> tuple[str, ...]:
        """Those of them that fail in a new way, or can no longer succeed where they could."""
        return tuple(change.name for change in self.properties if change.trend is Trend.WORSE)

    @property
    def better(self) -> tuple[str, ...]:
        """Those of them that are no worse, and that the revert would make worse."""
        return tuple(change.name for change in self.properties if change.trend is Trend.BETTER)

    @property
    def costs(self) -> list[tuple[str, MostCalls]]:
        """The figures of ``most_calls`` that change, the one that matters first.

        A loop that comes or goes matters most. Every action of a loop changes with it, and the one that closes it, such
        as a restart, is one that a good run can do without. So it need not fire, or it has the lowest figure.
        """
        optional = {action.name for machine in self.machines for action in machine.actions if not action.must_fire}

        # False sorts first: no limit in one spec, then an action that need not fire, then the lowest figure.
        def rank(name: str) -> tuple[bool, bool, int]:
            figures = self.most_calls[name]
            return None not in figures, name not in optional, min(n for n in figures if n is not None)

        changed = (name for name, figures in self.most_calls.items() if figures.increase)
        return [(name, self.most_calls[name]) for name in sorted(changed, key=rank)]

    @property
    def lost_actions(self) -> tuple[str, ...]:
        """The actions that must fire, and do so only in the old spec. With the option ``only``, none counts."""
        # ``selected`` has the names given to ``only``. After an incomplete search, an action may still be able to fire.
        if self.new.selected or self.refines is not None or not self.new.coverage.complete:
            return ()
        return tuple(name for name in self.new.never_fired if name in self.old.coverage.fired)

    @property
    def became_vacuous(self) -> tuple[str, ...]:
        """The properties that are no longer exercised, and the goals that are no longer reached."""
        return self._names(Change.VACUOUS)

    @property
    def disappeared(self) -> tuple[str, ...]:
        """The properties that only the old spec has."""
        return tuple(own.name for own in self.properties if own.gravest.change is Change.DISAPPEARED)

    @property
    def added(self) -> tuple[str, ...]:
        """The properties that only the new spec has."""
        return self._names(Change.ADDED)

    @property
    def notable(self) -> tuple[PropertyChange, ...]:
        """All properties but those that are the same and hold in both specs, the worst first."""
        found = (change for change in self.properties if change.description != Change.UNCHANGED.value)
        return tuple(sorted(found, key=lambda change: WORST_FIRST.index(change.counts_as)))

    @property
    def violations(self) -> tuple[PropertyChange, ...]:
        """The properties that only the new spec violates, and then the `worse` ones. Short traces come first."""
        found = [change for change in self.properties if change.counts_as is Outcome.VIOLATED]
        return tuple(sorted(found, key=lambda change: (change.is_still_violated, trace_rank(change.latest))))

    def is_secondary(self, name: str) -> bool:
        """Return whether a property is neither one of the spec's main properties nor a part of one.

        As a sort key, it puts the main ones first.
        """
        return all(name not in claim.parts for claim in main_properties(self.machines[1]))

    @property
    def leading_name(self) -> str | None:
        """The name of the violated property to show first, or None.

        It comes from the first of these groups that is not empty: the newly violated, the worse, the perhaps worse, and
        the still violated. The last group omits those that hold as the new spec states them, and those that it marks
        with ``known_violation``. Within a group, a main property comes first.
        """
        unhealed = (self[name] for name in self.still_violated if not self[name].holds_only_as_restated)
        unmarked = [change for change in unhealed if not change.latest.is_known]
        broken = [change for change in self.violations if not change.is_still_violated]
        in_doubt = [change for change in self.properties if change.failures and change.failures.added]
        candidates = broken or self.violations or in_doubt or unmarked
        return min((change.name for change in candidates), key=self.is_secondary, default=None)

    @property
    def leading_violation(self) -> PropertyChange | None:
        """The violated property to show first, or None."""
        name = self.leading_name
        return None if name is None else replace(self[name], is_finding=True)

    @property
    def counterexamples(self) -> list[PropertyChange]:
        """The properties that the new spec violates, in the order in which their runs are shown."""
        first = self.leading_name
        violated = [*self.violations, *(self[name] for name in self.still_violated if name not in self.worse)]
        return sorted(violated, key=lambda change: change.name != first)

    @property
    def outcome(self) -> Outcome:
        """VIOLATED for a new violation or a failed refinement.

        VACUOUS if a property no longer checks anything, a part of the change never runs, or an action is lost.
        """
        found = {self.refines, *(change.counts_as for change in self.properties)}
        if any(runs.outcome is Outcome.UNKNOWN for runs in self.comparisons):
            found.add(Outcome.UNKNOWN)
        if self.never_run or self.lost_actions:
            found.add(Outcome.VACUOUS)
        if self.new.never_entered is None:  # time ran out before it was known which ``when`` blocks run
            found.add(Outcome.UNKNOWN)
        # `earned` turns HOLDS into UNKNOWN if one of the warnings puts it in doubt.
        return earned(worst_of(found), self.warnings)

    def part_with_calls(self, action: str) -> Difference:
        """Return the first of the ``scopes`` that has the ``most_calls`` of ``action``."""
        return next((part for part in self.scopes if part.most_calls.get(action) == self.most_calls[action]), self)

    def part_with(self, finding: PropertyVerdict | Inclusion | None) -> Difference:
        """Return the difference in the scope from which ``finding`` was taken. Without scopes, that is this one."""
        for part in self.scopes:
            verdicts = (verdict for change in part.properties for verdict in (change.old, change.new))
            if finding is not None and any(finding is own for own in (*verdicts, *part.comparisons)):
                return part
        return self

    def __getitem__(self, name: str) -> PropertyChange:
        for change in self.properties:
            if change.name == name:
                return change
        known = ", ".join(change.name for change in self.properties)
        raise UnknownKeyError(f"neither spec has a property {name!r}; they have {known}")

    @property
    def changes_in_force(self) -> tuple[str, ...]:
        """The changes that notebook cells have made to either machine.

        They are listed only if the notebook's cell IDs cannot tell an edited cell from a new one.
        """
        return tuple(dict.fromkeys([*self.old.changes, *self.new.changes]))
