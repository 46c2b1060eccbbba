"""The result of `diff` with ranges."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any, Final

from model.difference.over_ranges.changes import Changes
from model.difference.over_ranges.facts import Fact, Kind
from model.difference.result import HOLLOW, NO_EFFECT, Change, Difference
from model.results.covered import ExcludedSets, in_sets
from model.results.headline import advice_on_rule
from model.results.verdict import Outcome, Verdict
from model.results.wording import listed, listed_briefly

NOT_ACCEPTED: Final = "the old spec rejects this set"


@dataclass(frozen=True, kw_only=True, repr=False)
class DifferenceInRanges(Difference):
    """What a change does at every set. A property has broken if it breaks in any, and healed if it now holds in all.

    ``ranges`` has the counts, and ``scopes`` the sets that were compared plainly.
    """

    _writer = "gangproof.designs.diff.ranges_answer:ranges_text"

    ranges: Changes
    find_rows: Callable[[float | None], list[dict[str, object]]] = field(compare=False)
    command_at: Callable[..., str] = field(default=lambda *_, **__: "", compare=False)

    def rows(self, *, time_limit: float | None = None) -> list[dict[str, object]]:
        """One row for each set that both specs accept, for ``pandas.DataFrame``. This searches the ranges again.

        A row has the parameters with a range, what became of each property, and the cost. Above 100,000 sets, the rows
        are a seeded uniform sample, and a warning says so.
        """
        return self.find_rows(time_limit)

    def with_excluded(self, others: DifferenceInRanges) -> DifferenceInRanges:
        """Add the faults of the new spec in the sets that the assumption excludes, which ``others`` is about."""
        changes = others.ranges
        violated = (change.name for change in others.counterexamples)
        in_added_sets = changes.of(Kind.FAULT_IN_ADDED_SET)
        counts = {name: changes.covered.faulty.get(name, 0) + in_added_sets.get(name, 0) for name in violated}
        faulty = dict.fromkeys(counts) if changes.ended_by else counts
        sets = None if changes.ended_by else changes.covered.searched + changes.only_new
        excluded = ExcludedSets(sets=sets, faulty=faulty, in_spec=" in the new spec")
        return replace(self, ranges=replace(self.ranges, covered=replace(self.ranges.covered, excluded=excluded)))

    @property
    def label(self) -> str:
        """The first word of the headline. HOLDS would mislead if the change only avoids a fault."""
        is_avoided = self.ranges.of(Kind.HOLLOW) or self.ranges.count(Kind.FAULT_IN_DROPPED_SET)
        return "NO WORSE" if self.outcome is Outcome.HOLDS and is_avoided else super().label

    @property
    def reason(self) -> str:
        """What the change heals and breaks, and what makes that mean less."""
        assumption = self.ranges.covered.assumption
        finding = f"{self._finding()} (assuming {assumption})" if assumption else self._finding()
        return ". ".join([finding, *self._reservations()])

    @property
    def extent(self) -> str:
        """A sentence on the sets that were compared."""
        covered = self.ranges.covered
        count = covered.share_searched
        accepted = " that are left" if covered.assumption else " that both specs accept"
        accepted = accepted if covered.rejected else ""
        sizes = listed([f"{size} {sort}" for sort, size in covered.sizes.items()])
        return f"This covers {count} of {covered.ranges_text}{accepted}{f', with {sizes}' if sizes else ''}."

    @property
    def remarks(self) -> list[str]:
        """The sentences below the table."""
        covered = self.ranges.covered
        # `extent` has told the sizes and the rejected sets, so only the excluded sets are news.
        covered = replace(covered, lengths={}, rejected=(covered.excluded and covered.excluded.sets) or 0)
        remarks = [*self.ranges.remarks(), *covered.remarks(is_unknown=self.outcome is Outcome.UNKNOWN)]
        if covered.assumption and self.outcome is Outcome.HOLDS:
            remarks.append(advice_on_rule(self.machines[1], in_python=False))
        return remarks

    @property
    def example_of_cost(self) -> Difference | None:
        """The one of the ``scopes`` that is nearest to the defaults, among those that had no fault and lose a run."""
        example = self.ranges.examples.get(Fact(Kind.LOSES_RUN))
        return next((part for part in self.scopes if example and part.new is example.difference.new), None)

    def fixed_parameters(self, side: Verdict) -> dict[str, Any]:
        """The parameters of ``old`` or ``new`` that differ from their defaults, and do not follow the ranges."""
        return {name: value for name, value in side.changed_parameters.items() if name not in self.ranges.varied}

    def lead_in(self, name: str) -> str:
        """The sentence before the run of the property ``name``."""
        change = self[name]
        part = self.part_with(change.new or self.new[name])
        where = self.where(part)
        if change.old and change.old.how == NOT_ACCEPTED:
            return f"{name} is violated {where}, which only the old spec rejects"
        if part[name].holds_only_as_restated:
            return f"The old statement of {name} is violated {where}"
        if change.is_still_violated:
            return f"{name} is still violated {where}"
        if change.new and change.new.outcome is Outcome.VIOLATED:
            return f"{name} {'breaks' if change.change is Change.BROKE else 'is violated'} {where}"
        return f"{name} is not violated {where}"

    def command_of(self, part: Difference, name: str | None = None) -> str:
        """The command or the call in Python for one of the ``scopes``. It shows the run of the property ``name``."""
        point = part.scope.parameters if part.scope else {}
        if rejected := [change.name for change in part.properties if change.old and change.old.how == NOT_ACCEPTED]:
            return self.command_at(point, shown=rejected[0], is_new_alone=True)
        return self.command_at(point, shown=None if name == part.leading_name else name)

    def where(self, part: Difference) -> str:
        """The set of one of the ``scopes``, as in "at quota=2"."""
        return self.ranges.place(part.scope.parameters) if part.scope else ""

    def _finding(self) -> str:
        gains = [] if self.ranges.ended_by else list(self._gains())
        if self.outcome is Outcome.VIOLATED:
            worse = sorted((change.name for change in self.violations), key=self.is_secondary)
            broken = [name for name in worse if name not in self.added]
            losses = [f"breaks {listed_briefly(broken)}"] if broken else []
            if added := [name for name in worse if name in self.added]:
                losses.append(f"violates the new {listed_briefly(added)}")
            finding = ", but ".join(" and ".join(words) for words in (gains, losses) if words)
        elif self.outcome is Outcome.HOLDS:
            finding = ", and ".join([*gains, "breaks no selected property" if self.new.selected else "breaks nothing"])
        else:
            return super()._finding()
        return "; ".join([f"the change {finding}", *self._unhealed()])

    def _gains(self) -> Iterator[str]:
        healed = sorted(self.ranges.of(Kind.HEALED), key=self.is_secondary)
        healed = [name for name in healed if name not in self._healed_as_redefined]
        if wholly := [name for name in healed if name in self.healed]:
            yield f"heals {listed_briefly(wholly)}"
        if partly := [name for name in healed if name in self.still_violated]:
            yield f"heals {listed_briefly(partly)} in some sets"

    @property
    def _healed_as_redefined(self) -> list[str]:
        """The properties that may have healed only because they say less: their old statement was not checked."""
        changes = (change for part in self.scopes for change in part.properties)
        unchecked = {change.name for change in changes if change.is_redefined and change.old_statement is None}
        return [name for name in self.ranges.of(Kind.HEALED) if name in unchecked]

    def _reservations(self) -> Iterator[str]:
        changes = self.ranges
        if changes.ended_by and self.outcome is Outcome.VIOLATED:
            yield f"The counts are incomplete: {changes.ended_by}"
        for name, count in changes.of(Kind.HOLLOW).items():
            yield f"In {count:,} of {in_sets(changes.count(Kind.HEALED, name))}, {name} has healed {HOLLOW}"
        if names := self._healed_as_redefined:
            yield f"Healed only as redefined, without a check of the old statement: {listed_briefly(names)}"
        if rejected := changes.only_old:
            faulty = changes.count(Kind.FAULT_IN_DROPPED_SET)
            uncounted = f"; the {faulty:,} of them with a fault do not count as healed" if faulty else ""
            yield f"The new spec rejects {in_sets(rejected)} that the old one accepts{uncounted}"
        if self.outcome is Outcome.VACUOUS and changes.only_new:
            yield "This is said of the sets that both specs accept; the others were searched only for faults"
        if self.outcome is Outcome.HOLDS and changes.covered.but_not:
            yield changes.covered.but_not.removeprefix(". ")
        if self.has_no_effect:
            yield NO_EFFECT
        if self.outcome is Outcome.HOLDS and self.new.caution:
            yield self.new.caution
