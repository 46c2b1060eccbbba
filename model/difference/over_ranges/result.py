"""The result of `diff` with ranges."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from model.difference.facts import Fact, Kind
from model.difference.over_ranges.changes import Changes
from model.difference.result import HOLLOW, NO_EFFECT, Change, Difference, PropertyChange, Trend
from model.results.covered import ExcludedSets, in_sets
from model.results.headline import advice_on_rule
from model.results.verdict import Outcome, Verdict
from model.results.wording import listed, listed_briefly


@dataclass(frozen=True, kw_only=True, repr=False)
class DifferenceInRanges(Difference):
    """What a change does at every set. A property has broken if it breaks in any, and healed if it now holds in all.

    ``ranges`` has the counts, and ``scopes`` the sets that were compared plainly.
    """

    _writer = "gangproof.designs.diff.ranges_answer:ranges_text"

    ranges: Changes
    find_rows: Callable[[float | None], list[dict[str, object]]] = field(compare=False)
    command_at: Callable[..., str] = field(default=lambda *_, **__: "", compare=False)
    has_unknown_bases: bool = False
    """Whether a variation that computes the values of its base has rejected a set, which then has no old spec."""

    def rows(self, *, time_limit: float | None = None) -> list[dict[str, object]]:
        """One row for each set that both specs accept, for ``pandas.DataFrame``. This searches the ranges again.

        A row has the parameters with a range, what became of each property, and the cost. Above 100,000 sets, the rows
        are a seeded uniform sample, and a warning says so.
        """
        return self.find_rows(time_limit)

    def with_excluded(self, others: DifferenceInRanges) -> DifferenceInRanges:
        """Add the faults of the new spec in the sets that the assumption excludes, which ``others`` is about."""
        changes = others.ranges
        counts = Counter(changes.tally.violating) + Counter(changes.of(Kind.FAULT_IN_ADDED_SET))
        faulty = dict.fromkeys(change.name for change in others.counterexamples) if changes.ended_by else dict(counts)
        sets = None if changes.ended_by else changes.covered.searched + changes.only_new
        excluded = ExcludedSets(sets=sets, faulty=faulty, in_spec=" in the new spec")
        return replace(self, ranges=replace(self.ranges, covered=replace(self.ranges.covered, excluded=excluded)))

    @property
    def label(self) -> str:
        """The first word of the headline. HOLDS would mislead if the change only avoids a fault."""
        is_avoided = self.ranges.of(Kind.HOLLOW) or self.ranges.count(Kind.FAULT_IN_DROPPED_SET)
        if self.outcome is Outcome.HOLDS and is_avoided:
            return "NO WORSE"
        is_partly_healed = self.outcome is Outcome.HOLDS and self.still_violated and self._healed
        return "BETTER" if is_partly_healed else super().label

    @property
    def reason(self) -> str:
        """What the change heals and breaks, and what makes that mean less."""
        finding = f"{self._finding()} (assuming {self.assumption})" if self.assumption else self._finding()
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
        return self.ranges.tally.examples.get(Fact(Kind.LOSES_RUN))

    def fixed_parameters(self, side: Verdict) -> dict[str, Any]:
        """The parameters of ``old`` or ``new`` that differ from their defaults, and do not follow the ranges."""
        return {name: value for name, value in side.changed_parameters.items() if name not in self.ranges.varied}

    def lead_in(self, name: str) -> str:
        """The sentence before the run of the property ``name``."""
        change = self[name]
        part = self.part_with(change.new or self.new[name])
        where = self.where(part)
        if part.is_newly_accepted:
            return f"{name} is violated {where}, which only the old spec rejects"
        if part[name].holds_only_as_restated:
            return f"The old statement of {name} is violated {where}"
        if change.trend is Trend.WORSE:
            return f"{name} fails in a new way {where}"
        if change.failures and change.failures.added:
            return f"{name} fails in a run that the old spec lacks {where}"
        if change.is_still_violated:
            return f"{name} is still violated {where}"
        if change.new and change.new.outcome is Outcome.VIOLATED:
            return f"{name} {'breaks' if change.change is Change.BROKE else 'is violated'} {where}"
        return f"{name} is not violated {where}"

    def command_of(self, part: Difference, name: str | None = None) -> str:
        """The command or the call in Python for one of the ``scopes``. It shows the run of the property ``name``."""
        if part.is_newly_accepted:
            return self.command_at(part.point, shown=name or part.leading_name, is_new_alone=True)
        return self.command_at(part.point, shown=None if name == part.leading_name else name)

    def remark_on(self, change: PropertyChange) -> str:
        """The row of the table for this property."""
        (_, *headings), rows = self.ranges.table
        counts = next((counts for name, *counts in rows if name == change.name), ())
        cells = [f"{heading} in {count}" for heading, count in zip(headings, counts, strict=False) if count != "0"]
        return f"Of {in_sets(self.ranges.covered.searched)}: {', '.join(cells)}" if cells else ""

    def where(self, part: Difference) -> str:
        """The set of one of the ``scopes``, as in "at quota=2"."""
        return self.ranges.place(part.point) if part.scope else ""

    def _finding(self) -> str:
        gains = [] if self.ranges.ended_by else list(self._gains())
        if self.outcome is Outcome.VIOLATED:
            finding = ", but ".join(" and ".join(words) for words in (gains, list(self._losses())) if words)
        elif self.outcome is Outcome.HOLDS:
            finding = ", and ".join([*gains, "breaks no selected property" if self.new.selected else "breaks nothing"])
        else:
            return "; ".join([super()._finding(), *(f"the change {gain}" for gain in gains)])
        return "; ".join([f"the change {finding}", *self._unhealed()])

    def _gains(self) -> Iterator[str]:
        if wholly := [name for name in self._healed if name in self.healed]:
            yield f"heals {listed_briefly(wholly)}"
        if partly := [name for name in self._healed if name in self.still_violated]:
            yield f"heals {listed_briefly(partly)} in some sets"

    def _losses(self) -> Iterator[str]:
        names = sorted((change.name for change in self.violations), key=self.is_secondary)
        if broken := [name for name in names if name not in (*self.added, *self.worse)]:
            yield f"breaks {listed_briefly(broken)}"
        if added := [name for name in names if name in self.added]:
            yield f"violates the new {listed_briefly(added)}"
        if worse := [name for name in names if name in self.worse]:
            yield f"makes {listed_briefly(worse)} fail in a new way"

    @property
    def _healed(self) -> list[str]:
        """The properties that hold in some set in which they were violated, and that still say what they said."""
        changes = self.ranges
        healed = Counter(changes.of(Kind.HEALED)) - Counter(changes.of(Kind.EMPTIED))
        return sorted((name for name in healed if name not in self._healed_as_redefined), key=self.is_secondary)

    @property
    def _healed_as_redefined(self) -> list[str]:
        """The properties that may have healed only because they say less: their old statement was not checked."""
        return [name for name in self.ranges.of(Kind.HEALED) if self.ranges.tally.example(name, Kind.UNCHECKED)]

    def _reservations(self) -> Iterator[str]:
        changes = self.ranges
        if changes.ended_by and self.outcome is Outcome.VIOLATED:
            yield f"The counts are incomplete: {changes.ended_by}"
        for name, why in changes.tally.unsettled.items():
            yield f"{name} is undecided, because {why}"
        for name, count in changes.of(Kind.HOLLOW).items():
            why = "only because it is no longer tested" if changes.count(Kind.EMPTIED, name) else HOLLOW
            yield f"In {count:,} of {in_sets(changes.count(Kind.HEALED, name))}, {name} has healed {why}"
        held = Counter(changes.of(Kind.BECAME_VACUOUS)) - Counter(changes.of(Kind.EMPTIED))
        if untested := [
            f"{name} in {in_sets(count)}" for name, count in held.items() if name not in self.became_vacuous
        ]:
            yield f"No longer reached or tested: {listed_briefly(untested)}"
        if names := self._healed_as_redefined:
            yield f"Healed only as redefined, without a check of the old statement: {listed_briefly(names)}"
        if rejected := changes.only_old:
            faulty = changes.count(Kind.FAULT_IN_DROPPED_SET)
            uncounted = f"; the {faulty:,} of them with a fault do not count as healed" if faulty else ""
            yield f"The new spec rejects {in_sets(rejected)} that the old one accepts{uncounted}"
        if self.has_unknown_bases:
            yield "The variation rejects some sets, and its base may accept them; to count those, name both specs"
        if self.outcome is Outcome.VACUOUS and changes.only_new:
            yield "This is said of the sets that both specs accept; the others were searched only for faults"
        if self.outcome is Outcome.HOLDS and changes.covered.but_not:
            yield changes.covered.but_not.removeprefix(". ")
        if self.has_no_effect:
            yield NO_EFFECT
        if self.outcome is Outcome.HOLDS and self.new.caution:
            yield self.new.caution
