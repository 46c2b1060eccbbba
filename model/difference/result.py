"""The result of `diff`: a `Difference` between an old and a new spec.

    found.outcome             VIOLATED
    found.broke               ("quota_is_kept",)
    found.healed              ("gangs_start",)
    found["quota_is_kept"]    a `PropertyChange`, with the verdict of each spec and the run that breaks it

The outcome judges the change, and not the new spec. A property that both specs violate leaves it green, unless it
fails in a new way. Each `PropertyChange` says what it ``counts_as``, and `Difference.outcome` is the worst of those and
of what became of the actions. VACUOUS means that the change has left something untested.

A diff may cover several *sets* of parameter values: *scopes*, which a spec declares by name, and *draws*, which the
checker picks. Each set then has a `Difference` of its own, a *part*, and the answer is merged from the parts.

`comparing` makes the `Difference` of one set, and `tally` merges several. So a new field needs a value in both. Users
get this class from `diff`, so the names that the manual describes must stay.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any, Final

from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.errors import UnknownKeyError
from model.difference.evidence import Edited, Effect, Inclusion, MostCalls
from model.difference.property_change import Change, PropertyChange, Trend
from model.difference.ranking import changed_costs, faults_of_the_change, gravest_violations
from model.language import Machine
from model.language.terms.components import Scope
from model.results.doubts import earned
from model.results.drawn import Draws
from model.results.finding import as_finding
from model.results.main_properties import main_properties
from model.results.outcome import WORST_FIRST, worst_of
from model.results.verdict import Outcome, PropertyVerdict, Verdict

if TYPE_CHECKING:
    from model.difference.tally import Tally

DRAWN: Final = "drawn"
"""The name of the scope of a part that the draws have added."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ComparedSet:
    """The set of values that a part is about. A difference that is no part has the empty place."""

    scope: Scope | None = None
    command: str = field(default="", compare=False)
    """If the draws have found the set, the command that compares it alone."""
    is_newly_accepted: bool = False
    """Whether the old spec rejects the set. Every violation of the new spec there then counts as broken."""


@dataclass(frozen=True, slots=True)
class BrokenScope:
    """A scope that was not asked for, the ``properties`` that break in it, and the ``command`` that shows this."""

    name: str
    properties: tuple[str, ...]
    command: str


@dataclass(frozen=True, slots=True)
class Shift:
    """A cost or the most calls of an action moves one way in so many ``sets``. The ``example`` has the most of that."""

    name: str
    figures: MostCalls
    sets: int
    example: Difference


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """What a change does. ``old`` and ``new`` are the verdicts of each spec alone."""

    old: Verdict
    new: Verdict
    machines: tuple[Machine, Machine] = field(compare=False)
    """The old and the new spec, as they were built."""
    properties: tuple[PropertyChange, ...]
    left_out: tuple[PropertyChange, ...] = ()
    """With the option ``only``, the properties that do not count."""
    warnings: tuple[Diagnostic, ...] = ()

    # How the behaviour differs.
    effect: Effect = field(default_factory=Effect)
    """The edits, and whether any step runs them."""
    only_new: Inclusion
    """Whether the old spec allows every run of the new one, or else a shortest run that it lacks."""
    only_old: Inclusion | None
    """The same the other way round. None in a *refinement check*, which asks only for ``only_new``."""
    most_calls: Mapping[str, MostCalls] = field(default_factory=dict)
    """The most times that each action happens in one run. Empty in a refinement check, or if a limit was reached."""
    totals: Mapping[str, MostCalls] = field(default_factory=dict)
    """The same for the greatest total of each cost that both specs name."""

    # Which sets of values it covers.
    place: ComparedSet = field(default_factory=ComparedSet)
    scopes: tuple[Difference, ...] = ()
    """The parts from which this one is merged."""
    broken_scopes: tuple[BrokenScope, ...] = ()
    """A diff of one set also takes a short look at the scopes. In these, a property breaks or may do so."""
    draws: Draws | None = None
    """With the option ``draws``, what they have covered."""
    counts: Tally | None = field(default=None, compare=False)
    """With several sets, how many have each fact. Of the draws, it has those that got a plain diff."""
    shifts: tuple[Shift, ...] = field(default=(), compare=False)
    """With several sets, each figure that falls in some, and then each that rises in some."""

    @property
    def edits(self) -> tuple[Edited, ...]:
        """The declarations that were added, removed or changed."""
        return self.effect.edits

    @property
    def scope(self) -> Scope | None:
        """The scope of a part in ``scopes``."""
        return self.place.scope

    @property
    def assumption(self) -> str:
        """The condition of the option ``assume``, as text."""
        return self.new.assumption

    # ---- the outcome

    @property
    def outcome(self) -> Outcome:
        """The worst of all, in the order VIOLATED, UNKNOWN, VACUOUS, HOLDS."""
        outcomes = {change.counts_as for change in self.properties}
        if self.refines is not None:
            outcomes.add(self.refines)
        are_runs_uncompared = any(runs.outcome is Outcome.UNKNOWN for runs in self.comparisons)
        # None means that time ran out before it was known which conditional writes of the new spec ever happen.
        if are_runs_uncompared or self.new.audit.never_entered is None:
            outcomes.add(Outcome.UNKNOWN)
        if self.effect.never_run or self.lost_actions:
            outcomes.add(Outcome.VACUOUS)
        # `earned` turns HOLDS into UNKNOWN if one of the warnings puts it in doubt.
        return earned(worst_of(outcomes), self.warnings)

    @property
    def comparisons(self) -> tuple[Inclusion, ...]:
        """``only_new``, and ``only_old`` if there is one."""
        return (self.only_new,) if self.only_old is None else (self.only_new, self.only_old)

    @property
    def refines(self) -> Outcome | None:
        """The outcome of the refinement check, if one was asked for."""
        return self.only_new.outcome if self.only_old is None else None

    @property
    def lost_actions(self) -> tuple[str, ...]:
        """The actions that happen in the old spec, and never in the new one, although it does not excuse them."""
        is_narrower_question = bool(self.new.selection.names) or self.refines is not None
        if is_narrower_question or not self.new.coverage.complete:  # an incomplete search may just have missed them
            return ()
        return tuple(name for name in self.new.never_fired if name in self.old.coverage.fired)

    # ---- the properties, by what became of them

    def __getitem__(self, name: str) -> PropertyChange:
        for change in self.properties:
            if change.name == name:
                return change
        known = ", ".join(change.name for change in self.properties)
        raise UnknownKeyError(f"neither spec has a property {name!r}; they have {known}")

    def _names_with(self, fate: Change) -> tuple[str, ...]:
        return tuple(change.name for change in self.properties if change.change is fate)

    @property
    def broke(self) -> tuple[str, ...]:
        """The properties that are violated now, and were not before."""
        return self._names_with(Change.BROKE)

    @property
    def healed(self) -> tuple[str, ...]:
        """The properties that hold now, and were violated before."""
        return self._names_with(Change.HEALED)

    @property
    def still_violated(self) -> tuple[str, ...]:
        """The properties that both specs violate."""
        return tuple(change.name for change in self.properties if change.is_still_violated)

    @property
    def worse(self) -> tuple[str, ...]:
        """Those of `still_violated` that fail in a new way, or can no longer succeed where they could."""
        return tuple(change.name for change in self.properties if change.trend is Trend.WORSE)

    @property
    def better(self) -> tuple[str, ...]:
        """Those of `still_violated` that are no worse, and that undoing the change would make worse."""
        return tuple(change.name for change in self.properties if change.trend is Trend.BETTER)

    @property
    def became_vacuous(self) -> tuple[str, ...]:
        """The properties that are no longer exercised, and the goals that are no longer reached."""
        return self._names_with(Change.VACUOUS)

    @property
    def disappeared(self) -> tuple[str, ...]:
        """The properties that only the old spec has, in one of the sets."""
        return tuple(change.name for change in self.properties if change.gravest.change is Change.DISAPPEARED)

    @property
    def added(self) -> tuple[str, ...]:
        """The properties that only the new spec has."""
        return self._names_with(Change.ADDED)

    # ---- what an answer shows first

    @property
    def notable(self) -> tuple[PropertyChange, ...]:
        """All properties but those that are the same and hold in both specs, the worst first."""
        notable = (change for change in self.properties if change.is_notable)
        return tuple(sorted(notable, key=lambda change: WORST_FIRST.index(change.counts_as)))

    @property
    def violations(self) -> tuple[PropertyChange, ...]:
        """The properties that only the new spec violates, and then the `worse` ones. Short traces come first."""
        return tuple(faults_of_the_change(self.properties))

    def is_secondary(self, name: str) -> bool:
        """Return whether a property is not among those that the new spec marks as its point. These sort first."""
        return all(name not in claim.parts for claim in main_properties(self.machines[1]))

    @property
    def leading_name(self) -> str | None:
        """The name of the violated property to show first, or None."""
        candidates = [change.name for change in gravest_violations(self.properties)]
        return min(candidates, key=self.is_secondary, default=None)

    @property
    def leading_violation(self) -> PropertyChange | None:
        """That property. `as_finding` makes it true as a bool, so that ``if found.leading_violation`` works."""
        name = self.leading_name
        return None if name is None else as_finding(self[name])

    @property
    def counterexamples(self) -> list[PropertyChange]:
        """The properties that the new spec violates, in the order in which their runs are shown."""
        first = self.leading_name
        violated = [*self.violations, *(self[name] for name in self.still_violated if name not in self.worse)]
        return sorted(violated, key=lambda change: change.name != first)

    @property
    def costs(self) -> list[tuple[str, MostCalls]]:
        """The figures of ``totals`` and ``most_calls`` that differ between the specs, the one that matters first."""
        named = [(name, figures) for name, figures in self.totals.items() if figures.increase]
        calls = {name: figures for name, figures in self.most_calls.items() if name not in self.totals}
        return [*named, *changed_costs(calls, self.machines)]

    @property
    def names(self) -> tuple[str, str]:
        """What an answer calls the old and the new spec."""
        return self.old.background.called or self.old.spec, self.new.background.called or self.new.spec

    # ---- the parts

    def in_scope(self, scope: Scope, command: str = "") -> Difference:
        """Return this difference as the part for ``scope``."""
        return replace(self, place=replace(self.place, scope=scope, command=command))

    @property
    def point(self) -> Mapping[str, Any]:
        """The values that the scope of this part gives to parameters."""
        return self.place.scope.parameters if self.place.scope else {}

    @property
    def drawn(self) -> Difference | None:
        """The part that the draws have added, because the new spec has a fault there."""
        return next((part for part in self.scopes if part.place.command), None)

    def part_with_calls(self, action: str) -> Difference:
        """Return the first part that has the merged figures of ``action``, or of a cost. Without parts, this one."""
        merged = dict(self.costs)[action]
        return next((part for part in self.scopes if dict(part.costs).get(action) == merged), self)

    def fixed_parameters(self, side: Verdict) -> dict[str, Any]:
        """The parameters of ``old`` or ``new`` that differ from their defaults, and are the same in every set."""
        return side.changed_parameters

    def part_with(self, taken: PropertyVerdict | Inclusion | None) -> Difference:
        """Return the part from which the merge has ``taken`` a verdict or a run. Without parts, that is this one."""
        for part in self.scopes:
            verdicts = (verdict for change in part.properties for verdict in (change.old, change.new))
            if taken is not None and any(taken is own for own in (*verdicts, *part.comparisons)):
                return part
        return self
