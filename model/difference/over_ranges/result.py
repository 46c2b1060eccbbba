"""The result of `diff` with ranges."""

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any

from model.difference.facts import Fact, FactKind
from model.difference.over_ranges.changes import RangeCounts
from model.difference.result import Difference
from model.results.covered import ExcludedSets
from model.results.verdict import Verdict


@dataclass(frozen=True, kw_only=True, repr=False)
class DifferenceInRanges(Difference):
    """What a change does at every set. A property has broken if it breaks in any, and healed if it now holds in all.

    ``ranges`` has the counts, and ``scopes`` the sets that were compared plainly.
    """

    ranges: RangeCounts
    find_rows: Callable[[float | None], list[dict[str, object]]] = field(compare=False)
    command_at: Callable[..., str] = field(default=lambda *_, **__: "", compare=False)
    has_unknown_bases: bool = False
    """Whether a variation that computes the values of its base has rejected a set, which then has no old spec."""

    def with_excluded(self, others: DifferenceInRanges) -> DifferenceInRanges:
        """Add the faults of the new spec in the sets that the assumption excludes, which ``others`` is about."""
        changes = others.ranges
        counts = Counter(changes.tally.violating) + Counter(changes.of(FactKind.FAULT_IN_ADDED_SET))
        faulty = dict.fromkeys(change.name for change in others.counterexamples) if changes.ended_by else dict(counts)
        sets = None if changes.ended_by else changes.covered.searched + changes.only_new
        excluded = ExcludedSets(sets=sets, faulty=faulty, in_spec=" in the new spec")
        return replace(self, ranges=replace(self.ranges, covered=replace(self.ranges.covered, excluded=excluded)))

    @property
    def example_of_cost(self) -> Difference | None:
        """The one of the ``scopes`` that is nearest to the defaults, among those that had no fault and lose a run."""
        return self.ranges.tally.examples.get(Fact(FactKind.LOSES_RUN))

    def fixed_parameters(self, side: Verdict) -> dict[str, Any]:
        return {name: value for name, value in side.changed_parameters.items() if name not in self.ranges.varied}

    def command_of(self, part: Difference, name: str | None = None) -> str:
        """The command or the call in Python for one of the ``scopes``. It shows the run of the property ``name``."""
        if part.place.is_newly_accepted:
            return self.command_at(part.point, shown=name or part.leading_name, is_new_alone=True)
        return self.command_at(part.point, shown=None if name == part.leading_name else name)
